//! Draws an engine's structure: rows of files, or the levels of a tree.

use std::ops::Range;

use seedbed_text::words::counted;
use seedbed_view::view::engine_run::Aspect;
use seedbed_view::view::{
    BarsView, Columns, InsideView, PartKind, RowView, ShapeView, TreeView, Work, bars, bytes,
};

use super::{Detail, Engines, LABEL_COLUMNS};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The height of a leaf, if there is room.
const LEAF_LINES_MAX: i32 = 4;

/// Returns the number of lines that show the whole structure.
pub(super) fn lines(inside: &InsideView) -> i32 {
    match &inside.shape {
        ShapeView::Plain => 0,
        ShapeView::Bars(bars) => bars.rows.len() as i32,
        ShapeView::Tree(tree) => 2 * tree.levels.len() as i32,
    }
}

/// Returns the few words that explain the structure in a lesson.
pub(super) fn caption(inside: &InsideView, aspect: Aspect) -> &'static str {
    match inside.work {
        Work::Memory | Work::Log => "",
        Work::Segments { .. } => "records in each file",
        Work::Lsm(_) if aspect == Aspect::Reads && has_path(inside) => "the latest read",
        Work::Lsm(_) => "sorted runs, by size",
        Work::Tree(_) => "pages, and how full",
    }
}

/// Explains the symbols that the structure has in a panel.
pub(super) fn legend(inside: &InsideView) -> Option<String> {
    match &inside.shape {
        ShapeView::Plain => None,
        ShapeView::Bars(bars) => {
            let used = bars.legend.iter().filter(|(kind, _)| has_kind(bars, *kind));
            let kinds =
                Vec::from_iter(used.map(|(kind, words)| format!("{} {words}", kind.sign())));
            Some(format!("{}; {}", kinds.join(", "), bars.scale)).filter(|_| !kinds.is_empty())
        }
        ShapeView::Tree(_) => Some(
            "a page is as high as it is full; ▲ last visited, * not yet written, ░ not in memory"
                .to_owned(),
        ),
    }
}

fn has_kind(bars: &BarsView, kind: PartKind) -> bool {
    bars.rows
        .iter()
        .flat_map(|row| &row.parts)
        .any(|part| part.kind == kind)
}

/// Returns whether the tables of a read are marked.
fn has_path(inside: &InsideView) -> bool {
    matches!(&inside.shape, ShapeView::Bars(bars) if has_kind(bars, PartKind::Other))
}

/// Draws the structure within `lines`.
pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    engines: &Engines<'_>,
    inside: &InsideView,
    lines: Range<i32>,
) {
    match &inside.shape {
        ShapeView::Plain => {}
        ShapeView::Bars(bars) => draw_rows(canvas, engines, inside, &bars.rows, lines),
        ShapeView::Tree(tree) => draw_tree(canvas, tree, engines.detail, lines),
    }
}

/// Draws as many rows as fit. It omits repetitive rows first, and then those at the bottom.
fn draw_rows(
    canvas: &mut Canvas<'_>,
    engines: &Engines<'_>,
    inside: &InsideView,
    all: &[RowView],
    lines: Range<i32>,
) {
    let mut rows = Vec::from_iter(all);
    while all.len() > lines.len() && rows.len() >= lines.len().max(1) {
        let spare = rows.iter().rposition(|row| row.may_go);
        rows.remove(spare.unwrap_or(rows.len() - 1));
    }
    if rows.len() < all.len() && !lines.is_empty() {
        let words = format!("… and {} more", all.len() - rows.len());
        canvas.text(point(0, lines.end - 1), &words, Tint::Dim);
    }
    let is_lesson = engines.detail == Detail::Lesson;
    let note = |row: &RowView| {
        if is_lesson {
            short_note(row, inside, engines.aspect)
        } else {
            row.note.clone()
        }
    };
    // The boxes get at least half of the rest. In a lesson, the engines share one scale.
    let scaled = if is_lesson {
        all_rows(engines)
    } else {
        all.iter().collect()
    };
    let left = scaled
        .iter()
        .map(|row| width(&row.name) + 1)
        .fold(0, i32::max);
    let room = (canvas.width - left).max(0);
    let longest = all
        .iter()
        .map(|row| width(&note(row)) + 1)
        .max()
        .unwrap_or(0);
    let note_columns = if is_lesson { NOTE_COLUMNS } else { longest }.min(room / 2);
    let columns = Columns::thousandths((room - note_columns) as usize);
    let largest = scaled.into_iter().map(row_bytes).fold(1, u64::max);

    for (y, row) in lines.zip(rows) {
        canvas.text(point(0, y), &row.name, Tint::Plain);
        let cells = if is_lesson {
            columns.cells(&by_size(row, largest))
        } else {
            columns.cells(row)
        };
        for (x, cell) in (left..).zip(cells) {
            let ink = match cell.kind {
                None if is_lesson => continue,
                None | Some(PartKind::Dead) => Ink::Tint(Tint::Dim),
                Some(PartKind::Live) => Ink::Value(Some(0)),
                Some(PartKind::Busy) => Ink::Value(Some(1)),
                Some(PartKind::Mark) => Ink::Value(Some(3)),
                Some(PartKind::Other | PartKind::Wrong) => Ink::Value(Some(2)),
            };
            canvas.glyph(point(x, y), cell.sign.encode_utf8(&mut [0; 4]), ink);
        }
        let note = text::fit_clauses(&note(row), (note_columns - 1).max(0) as usize);
        canvas.text(point(canvas.width - note_columns + 1, y), &note, Tint::Dim);
    }
}

/// The columns for the note of a row in a lesson.
const NOTE_COLUMNS: i32 = 13;

fn row_bytes(row: &RowView) -> u64 {
    row.parts.iter().map(|part| part.size).sum()
}

fn all_rows<'a>(engines: &Engines<'a>) -> Vec<&'a RowView> {
    let mut rows = Vec::new();
    for inside in engines.stores.iter().flat_map(|store| &store.inside) {
        if let ShapeView::Bars(bars) = &inside.shape {
            rows.extend(&bars.rows);
        }
    }
    rows
}

/// Returns a row whose boxes stand side by side, as wide as they are large. They only distinguish
/// live data from dead data.
fn by_size(row: &RowView, largest: u64) -> RowView {
    let (mut row, mut sum) = (row.clone(), 0);
    for part in &mut row.parts {
        part.from = sum * 1000 / largest;
        sum += part.size;
        part.to = sum * 1000 / largest;
        part.label.clear();
        if part.kind != PartKind::Dead {
            part.kind = PartKind::Live;
        }
    }
    row.parts.dedup_by(|next, part| {
        part.to = if next.kind == part.kind {
            next.to
        } else {
            part.to
        };
        next.kind == part.kind
    });
    row
}

/// Returns what the latest read does with a row if the lesson is about reads, and else the row's size.
fn short_note(row: &RowView, inside: &InsideView, aspect: Aspect) -> String {
    let is_on_path = |row: &RowView| row.parts.iter().any(|part| part.kind == PartKind::Other);
    match (inside.work, &inside.shape) {
        (Work::Lsm(lsm), ShapeView::Bars(bars)) if aspect == Aspect::Reads && has_path(inside) => {
            let checked = bars.rows.iter().filter(|row| is_on_path(row)).count() as u64;
            let words = match lsm.skipped_on_path {
                _ if !is_on_path(row) => "",
                0 => "read a block",
                skipped if skipped == checked => "filter: no",
                _ => "checked",
            };
            words.to_owned()
        }
        _ => bytes(row_bytes(row)),
    }
}

/// Draws each level as a row of pages, around the one that was last visited. A lesson has only the
/// pages in memory, because only their fill is known.
fn draw_tree(canvas: &mut Canvas<'_>, tree: &TreeView, detail: Detail, lines: Range<i32>) {
    let (count, room) = (tree.levels.len() as i32, lines.len() as i32);
    let is_lesson = detail == Detail::Lesson;
    let pitch = if room >= 2 * count { 2 } else { 1 };
    let mut y = lines.start;
    for (depth, level) in (1..).zip(&tree.levels) {
        let height = if depth == count {
            (room - pitch * count + 1).clamp(1, LEAF_LINES_MAX)
        } else {
            1
        };
        let total = level.before + level.pages.len() as u64 + level.after;
        let note = if is_lesson {
            counted(total as usize, "page")
        } else {
            level.note.clone()
        };
        let note = text::fit_clauses(&note, canvas.width as usize / 3);
        let columns = (canvas.width - LABEL_COLUMNS - width(&note) - 1).max(0) as usize;
        let known = level
            .pages
            .iter()
            .filter(|page| page.fill_per_mille.is_some() || !is_lesson);
        let pages = Vec::from_iter(known);
        let step = (columns / pages.len().max(1)).clamp(1 + usize::from(is_lesson), 4);
        // A replica's own keys sort first, so the last path is that of the user's key.
        let (visited, fitting) = (
            pages.iter().rposition(|page| page.is_on_path),
            columns / step,
        );
        let first = (visited.unwrap_or(0).saturating_sub(fitting / 2))
            .min(pages.len().saturating_sub(fitting));

        let bottom = y + height - 1;
        if bottom >= lines.end {
            return;
        }
        canvas.text(point(0, bottom), &level.name, Tint::Plain);
        canvas.text(point(canvas.width - width(&note), bottom), &note, Tint::Dim);
        for (x, page) in (LABEL_COLUMNS..)
            .step_by(step)
            .zip(pages.iter().skip(first).take(fitting))
        {
            let xs = x..x + (step as i32 - 1).max(1);
            match page.fill_per_mille {
                Some(fill) => draw_column(
                    canvas,
                    xs,
                    y..bottom + 1,
                    fill.max(1),
                    1000,
                    Ink::Value(Some(0)),
                ),
                None => canvas.fill(point(x, bottom), xs.len() as i32, "░", Tint::Dim.into()),
            }
            let mark = if page.is_on_path {
                Some("▲")
            } else {
                page.is_dirty.then_some("*")
            };
            if let Some(mark) = mark.filter(|_| pitch > 1 && !is_lesson) {
                canvas.glyph(point(x, bottom + 1), mark, Tint::Accent);
            }
        }
        y = bottom + pitch;
    }
}

/// Draws a vertical bar whose full height stands for `most`.
pub(super) fn draw_column(
    canvas: &mut Canvas<'_>,
    xs: Range<i32>,
    ys: Range<i32>,
    value: u64,
    most: u64,
    ink: Ink,
) {
    for (row, y) in (0..).zip(ys.clone()) {
        let glyph = bars::cell(value, most, row, ys.len() as u16);
        canvas.fill(point(xs.start, y), xs.len() as i32, glyph, ink);
    }
}
