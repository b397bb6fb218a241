//! Draws a tree of pages and the path of the last operation. Each page is a block whose height
//! shows how full it is.

use std::ops::Range;

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use seedbed_view::view::{PageView, TreeLevelView, TreeView, bars};

use super::{LABEL, labelled};
use crate::canvas::Canvas;
use crate::model::Model;
use crate::panels::boxes::fit_note;
use crate::text;
use crate::theme::Tint;

/// The maximum width of a page's block.
const BLOCK_MAX: usize = 4;

/// Returns the preferred and the minimum number of lines for a tree.
pub(super) fn lines(tree: &TreeView) -> (usize, usize) {
    let levels = tree.levels.len();
    // Each level takes two lines. The path, each of its pages and the leaf histogram take one line
    // each.
    let pages = distinct(tree).len();
    (2 * levels + 1 + pages + 1, levels + 1)
}

/// Returns the height of a leaf's block.
pub(super) fn leaf_lines(model: &Model) -> usize {
    let is_alone = super::lesson(model).is_some_and(|lab| !lab.lesson.has_keys);
    if is_alone { 4 } else { 1 }
}

pub(super) fn legend(model: &Model, width: usize) -> Vec<Line<'static>> {
    let mut words =
        "each block is a page, as high as it is full; ▲ last visited, * not yet written".to_owned();
    words.extend(
        super::lesson(model)
            .is_none()
            .then_some(", ░ not in memory"),
    );
    labelled(model, "legend", &words, Tint::Dim, width)
}

pub(super) fn draw(model: &Model, tree: &TreeView, area: Rect, canvas: &mut Canvas<'_>) {
    let width = usize::from(area.width);
    let room = usize::from(area.height);
    let levels = tree.levels.len();
    let has_marks = room > 2 * levels || room == 2 * levels && super::lesson(model).is_some();
    let notes = tree.levels.iter().map(|level| text::width(&level.note));
    let note = notes.max().unwrap_or(0).min(width / 3);
    let mut lines = Vec::new();
    for (depth, level) in (1..).zip(&tree.levels) {
        // A lesson is about how full the pages are, which is known only for those in memory.
        let mut level = level.clone();
        if super::lesson(model).is_some() {
            level.pages.retain(|page| page.fill_per_mille.is_some());
        }
        let columns = width.saturating_sub(LABEL + note + 1);
        let most = if depth == levels {
            leaf_lines(model)
        } else {
            1
        };
        let rows = most.min((room + 1).saturating_sub(2 * levels)).max(1) as u16;
        for row in 0..rows {
            let [blocks, marks] = level_lines(model, &level, columns, note, row..rows);
            lines.push(blocks);
            lines.extend((has_marks && row + 1 == rows).then_some(marks));
        }
    }
    if super::lesson(model).is_none() {
        lines.push(path(model, tree, width));
        for page in distinct(tree) {
            lines.push(page_line(model, page, width));
        }
        lines.push(fills(model, tree, width));
    }
    for (row, line) in lines.iter().enumerate() {
        canvas.put(area, row as u16, line);
    }
}

/// Returns the distinct pages that the last operation visited.
fn distinct(tree: &TreeView) -> Vec<&PageView> {
    let mut pages: Vec<&PageView> = Vec::new();
    for page in tree.paths.iter().flatten() {
        if pages.iter().all(|known| known.page != page.page) {
            pages.push(page);
        }
    }
    pages
}

/// Returns two lines for a tree level: the first of the remaining `rows` of its page blocks, and the
/// markers below them.
fn level_lines(
    model: &Model,
    level: &TreeLevelView,
    columns: usize,
    note: usize,
    rows: Range<u16>,
) -> [Line<'static>; 2] {
    let style = |tint| model.theme.style(tint);
    let wide = (columns / level.pages.len().max(1)).clamp(1, BLOCK_MAX);
    // Reserve a column at each end for a mark that indicates more pages.
    let fitting = columns.saturating_sub(2) / wide;
    // A replica's own keys sort first, so the last path is that of the user's key.
    let middle = level.pages.iter().rposition(|page| page.is_on_path);
    let last_first = level.pages.len().saturating_sub(fitting);
    let first = middle
        .unwrap_or(0)
        .saturating_sub(fitting / 2)
        .min(last_first);
    let shown = &level.pages[first..(first + fitting).min(level.pages.len())];
    let more_before = level.before + first as u64 > 0;
    let more_after = level.after > 0 || first + shown.len() < level.pages.len();
    let end = |more: bool| if more && rows.len() == 1 { "…" } else { " " };
    let is_last = rows.len() == 1;
    let (name, remark) = if is_last {
        (&*level.name, &*level.note)
    } else {
        ("", "")
    };
    let mut blocks = vec![
        Span::styled(text::left(name, LABEL - 1), style(Tint::Strong)),
        Span::styled(end(more_before), style(Tint::Dim)),
    ];
    let mut marks = vec![Span::raw(" ".repeat(LABEL))];
    for page in shown {
        let (block, tint) = block(page, &rows);
        let gap = usize::from(wide > 1);
        blocks.push(Span::styled(block.repeat(wide - gap), style(tint)));
        blocks.push(Span::raw(" ".repeat(gap)));
        let (mark, tint) = match page {
            page if page.is_on_path => ("▲", Tint::Accent),
            page if page.is_dirty => ("*", Tint::Doubtful),
            _ => (" ", Tint::Plain),
        };
        marks.push(Span::styled(text::left(mark, wide), style(tint)));
    }
    blocks.push(Span::styled(end(more_after), style(Tint::Dim)));
    let taken = Line::from(blocks.clone()).width();
    let filler = (LABEL + columns + 1).saturating_sub(taken);
    blocks.push(Span::raw(" ".repeat(filler)));
    blocks.push(Span::raw(fit_note(remark, note)));
    [Line::from(blocks), Line::from(marks)]
}

fn block(page: &PageView, rows: &Range<u16>) -> (&'static str, Tint) {
    let Some(fill) = page.fill_per_mille else {
        return ("░", Tint::Dim);
    };
    let tint = match (page.is_on_path, page.is_dirty) {
        (true, _) => Tint::Accent,
        (false, true) => Tint::Doubtful,
        (false, false) => Tint::Good,
    };
    (bars::cell(fill.max(1), 1000, rows.start, rows.end), tint)
}

/// Returns a line with the numbers of the pages that the last operation visited.
fn path(model: &Model, tree: &TreeView, width: usize) -> Line<'static> {
    let way = |pages: &Vec<PageView>| {
        let numbers: Vec<String> = pages.iter().map(|page| page.page.to_string()).collect();
        numbers.join(" → ")
    };
    let ways: Vec<String> = tree.paths.iter().map(way).collect();
    let words = if ways.is_empty() {
        "no operation yet".to_owned()
    } else {
        format!("page {}", ways.join(", then "))
    };
    Line::from(vec![
        Span::styled(text::left("last path", LABEL), model.theme.style(Tint::Dim)),
        Span::styled(
            text::fit(&words, width.saturating_sub(LABEL)),
            model.theme.style(Tint::Accent),
        ),
    ])
}

fn page_line(model: &Model, page: &PageView, width: usize) -> Line<'static> {
    let style = |tint| model.theme.style(tint);
    let fill = page.fill_per_mille.unwrap_or(0);
    let dirty = if page.is_dirty { ", dirty" } else { "" };
    let percent = text::right(&format!("{} %", fill / 10), 5);
    let name = text::left(&format!("  page {}", page.page), LABEL);
    let words = format!("{percent} full: {}{dirty}", page.words);
    let (block, tint) = block(page, &(0..1));
    Line::from(vec![
        Span::raw(name),
        Span::styled(block, style(tint)),
        Span::raw(fit_note(&words, width.saturating_sub(LABEL + 1))),
    ])
}

/// Returns a histogram of how full the leaves are.
fn fills(model: &Model, tree: &TreeView, width: usize) -> Line<'static> {
    let fills = tree.levels.last().map_or([0; 10], |level| level.fills);
    let most = fills.iter().max().copied().unwrap_or(0);
    let bars: String = fills
        .iter()
        .map(|count| bars::cell(*count, most, 0, 1))
        .collect();
    let rest = " 100 %, bar height is the number of leaves";
    Line::from(vec![
        Span::styled(text::left("leaf fill", LABEL), model.theme.style(Tint::Dim)),
        Span::raw("0 % "),
        Span::styled(bars, model.theme.style(Tint::Good)),
        Span::styled(
            text::fit(rest, width.saturating_sub(LABEL + 14)),
            model.theme.style(Tint::Dim),
        ),
    ])
}
