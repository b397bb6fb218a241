//! Draws memtables, tables, segments and logs as bands of records. Sorted parts share one column for
//! each key, so a merge can be read from top to bottom.

use std::collections::BTreeMap;
use std::ops::Range;

use seedbed_text::words::counted;
use seedbed_view::view::keys::{KeysView, Part, PartKind, Record};
use seedbed_view::view::marks::{Mark, Sign};

use super::{Focus, rule, window};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The columns before a band, for the frame and the part's name.
const NAME_COLUMNS: i32 = 13;
/// The columns at each end of a band that count the records out of view.
const COUNT_COLUMNS: i32 = 5;

#[derive(Clone, Copy)]
enum Row<'a> {
    Rule(&'a str),
    /// A part that the command replaced.
    Before(&'a Part),
    Now(&'a Part),
}

/// A key's place on the screen.
pub(super) struct Column<'a> {
    key: &'a str,
    x: i32,
}

impl<'a> Row<'a> {
    fn part(self) -> Option<&'a Part> {
        match self {
            Self::Rule(_) => None,
            Self::Before(part) | Self::Now(part) => Some(part),
        }
    }

    fn height(self) -> i32 {
        self.part().map_or(1, part_height)
    }
}

/// Returns the lines of a band, its notes and its remark.
pub(super) fn part_height(part: &Part) -> i32 {
    let has_notes = part.records.iter().any(|record| record.note.is_some());
    1 + i32::from(has_notes) + i32::from(part.remark.is_some())
}

/// Draws the parts within `lines`. Returns the first line that it left free, and the legend.
pub(super) fn draw(
    canvas: &mut Canvas<'_>,
    drawing: &KeysView,
    focus: Focus<'_>,
    lines: Range<i32>,
) -> (i32, String) {
    let before = format!("before the {}", drawing.change);
    let mut rows = rows(drawing, &before);
    let folded = fold(&mut rows, focus, lines.len() as i32);
    let needed: i32 = rows.iter().map(|row| row.height()).sum();
    let gap = ((lines.len() as i32 - needed) / rows.len() as i32).clamp(0, 2);

    // The sorted parts share their columns if all keys fit. Otherwise, only changed parts do.
    let shares = |part: &Part, are_all_shared: bool| {
        matches!(part.kind, PartKind::Memtable | PartKind::Table)
            && (are_all_shared || part.is_changed)
    };
    let shared_columns = |are_all_shared: bool| {
        let mut widths = BTreeMap::new();
        for part in rows.iter().filter_map(|row| row.part()) {
            for record in part.records.iter().filter(|_| shares(part, are_all_shared)) {
                let widest = widths.entry(&*record.key).or_default();
                *widest = cell_width(part, record).max(*widest);
            }
        }
        let (count, position) = (widths.len(), widths.range(..focus.key).count());
        let (shown, columns) = columns(canvas, &Vec::from_iter(widths), position);
        (shown.len() == count, columns)
    };
    let (are_all_shared, mut shared) = shared_columns(true);
    if !are_all_shared {
        (_, shared) = shared_columns(false);
    }
    let is_aligned = |part: &Part| shares(part, are_all_shared);

    let (mut y, mut sources) = (lines.start, BTreeMap::new());
    for row in rows {
        match row {
            _ if y + row.height() > lines.end => break,
            Row::Rule(label) => rule(canvas, y, "├", label),
            Row::Before(part) | Row::Now(part) => {
                let placed = draw_part(canvas, part, is_aligned(part).then_some(&shared), focus, y);
                for (x, record) in placed
                    .into_iter()
                    .filter(|_| part.is_changed && is_aligned(part))
                {
                    // An arrow leads from a record's newest copy to the part that now holds it.
                    match (row, sources.get(&x)) {
                        (Row::Now(_), Some(&(top, hue))) => arrow(canvas, x, top..y, hue),
                        (Row::Before(_), None) if !record.is_outdated => {
                            _ = sources.insert(x, (y + 1, hue(part)));
                        }
                        _ => {}
                    }
                }
            }
        }
        y += row.height() + gap;
    }
    (y.min(lines.end), legend(drawing, folded))
}

/// Lists the parts from the newest, with the replaced ones before those that replace them.
fn rows<'a>(drawing: &'a KeysView, before: &'a str) -> Vec<Row<'a>> {
    let mut replaced = Vec::from_iter(
        drawing
            .before
            .iter()
            .filter(|part| part.is_changed)
            .map(Row::Before),
    );
    if !replaced.is_empty() {
        replaced.insert(0, Row::Rule(before));
        replaced.push(Row::Rule("after"));
    }
    let mut rows = Vec::new();
    for (label, is_in_memory) in [("in memory", true), ("on disk", false)] {
        rows.push(Row::Rule(label));
        rows.extend(drawing.log.iter().filter(|_| !is_in_memory).map(Row::Now));
        for part in drawing
            .after
            .iter()
            .filter(|part| part.is_in_memory() == is_in_memory)
        {
            if part.is_changed {
                rows.append(&mut replaced);
            }
            rows.push(Row::Now(part));
        }
    }
    rows.append(&mut replaced);
    // A rule directly above another one labels nothing.
    rows.dedup_by(|next, row| {
        let is_empty = matches!((*row, *next), (Row::Rule(_), Row::Rule(_)));
        *row = if is_empty { *next } else { *row };
        is_empty
    });
    rows
}

/// Removes the least interesting parts until the rest fit, and counts them.
fn fold(rows: &mut Vec<Row<'_>>, focus: Focus<'_>, room: i32) -> usize {
    let interest = |row: &Row<'_>| match row.part() {
        Some(part) if !part.is_in_memory() && part.kind != PartKind::Log => {
            let has_key = part.records.iter().any(|record| record.key == focus.key);
            let is_read = part.remark.is_some() || part.records.iter().any(|record| record.is_used);
            u8::from(has_key) * if focus.is_cursor { 8 } else { 1 }
                + u8::from(is_read) * 2
                + u8::from(part.is_changed) * 4
        }
        _ => u8::MAX,
    };
    let mut order = Vec::from_iter(rows.iter().map(interest).zip((0..rows.len()).rev()));
    order.sort_unstable();
    let mut excess = rows.iter().map(|row| row.height()).sum::<i32>() - room;
    let mut is_folded = vec![false; rows.len()];
    for (_, from_end) in order
        .into_iter()
        .filter(|(interest, _)| *interest < u8::MAX)
    {
        let index = rows.len() - 1 - from_end;
        is_folded[index] = excess > 0;
        excess -= rows[index].height();
    }
    let mut flags = is_folded.iter();
    rows.retain(|_| flags.next() == Some(&false));
    is_folded.len() - rows.len()
}

fn legend(drawing: &KeysView, folded: usize) -> String {
    let files = || drawing.before.iter().chain(&drawing.after);
    let has_tombstone = files()
        .flat_map(|part| &part.records)
        .any(|it| it.value.is_none());
    let has = |kind| files().any(|part| part.kind == kind);
    let mut parts = Vec::new();
    parts.extend((folded > 0).then(|| counted(folded, "more file")));
    parts.extend(has_tombstone.then(|| "† a tombstone: the key was deleted".to_owned()));
    parts.extend(has(PartKind::Index).then(|| "→2 points into segment 2".to_owned()));
    parts.extend(has(PartKind::Table).then(|| "▏ a new block".to_owned()));
    parts.join(" · ")
}

/// Returns the note that all of a long log's records have, which is written only once.
fn common_note(part: &Part) -> Option<&Mark> {
    let is_long_log = part.kind == PartKind::Log && part.records.len() > 2;
    let first = part.records.first().filter(|_| is_long_log)?.note.as_ref();
    first.filter(|_| {
        part.records
            .iter()
            .all(|record| record.note.as_ref() == first)
    })
}

fn cell_width(part: &Part, record: &Record) -> i32 {
    let note = record
        .note
        .as_ref()
        .map_or(0, |note| width(&note.to_string()));
    width(&part.spell(record)).max(note) + 1
}

/// Places as many cells as fit around the one at `focus`. Returns their indexes and their columns.
fn columns<'a>(
    canvas: &Canvas<'_>,
    widths: &[(&'a str, i32)],
    focus: usize,
) -> (Range<usize>, Vec<Column<'a>>) {
    let total = |range: Range<usize>| widths[range].iter().map(|(_, width)| width).sum::<i32>();
    let margin = |is_cut: bool| if is_cut { COUNT_COLUMNS } else { 0 };
    let room = canvas.width - NAME_COLUMNS - 1;
    let needed = |range: Range<usize>| {
        margin(range.start > 0) + margin(range.end < widths.len()) + total(range)
    };
    let shown = if needed(0..widths.len()) <= room {
        0..widths.len()
    } else {
        window(widths.len(), focus, &|_| false, &|range| {
            needed(range) <= room
        })
    };
    let padding = ((room - needed(shown.clone())) / shown.len().max(1) as i32).clamp(0, 2);
    let mut x = NAME_COLUMNS + 1 + margin(shown.start > 0);
    let mut columns = Vec::new();
    for &(key, width) in &widths[shown.clone()] {
        columns.push(Column { key, x });
        x += width + padding;
    }
    (shown, columns)
}

/// Returns the colour of a part. A file keeps its colour for as long as it exists.
fn hue(part: &Part) -> Option<u8> {
    match part.kind {
        PartKind::Log => None,
        PartKind::Memtable | PartKind::Index => Some(3),
        _ => Some([0, 1, 2, 4, 5][part.number as usize % 5]),
    }
}

/// Draws a band with its name, its notes and its remark, in the `shared` columns or in its own.
/// Returns the column of each visible record.
pub(super) fn draw_part<'a>(
    canvas: &mut Canvas<'_>,
    part: &'a Part,
    shared: Option<&[Column<'_>]>,
    focus: Focus<'_>,
    y: i32,
) -> Vec<(i32, &'a Record)> {
    let (records, hue) = (&part.records, hue(part));
    let (shown, places): (Range<usize>, Vec<i32>) = if let Some(shared) = shared {
        let place = |record: &Record| Some(shared.iter().find(|it| it.key == record.key)?.x);
        let first = shared.first().map_or(0, |column| {
            records.partition_point(|it| &*it.key < column.key)
        });
        let places = Vec::from_iter(records[first..].iter().map_while(place));
        (first..first + places.len(), places)
    } else {
        let widths = Vec::from_iter(records.iter().map(|it| (&*it.key, cell_width(part, it))));
        let wanted = match part.kind {
            PartKind::Log if !focus.is_cursor => None,
            PartKind::Log | PartKind::Segment => records.iter().rposition(|it| it.key == focus.key),
            _ => Some(records.partition_point(|it| &*it.key < focus.key)),
        };
        let (shown, columns) = columns(canvas, &widths, wanted.unwrap_or(usize::MAX));
        (shown, columns.iter().map(|column| column.x).collect())
    };

    let name = if part.kind == PartKind::Memtable {
        "memtable"
    } else {
        &part.name
    };
    canvas.text(
        point(2, y),
        &text::fit(name, NAME_COLUMNS as usize - 2),
        Tint::Strong,
    );
    canvas.fill(point(NAME_COLUMNS, y), canvas.width, " ", Ink::Fill(hue));
    if shown.start > 0 {
        canvas.text(
            point(NAME_COLUMNS, y),
            &format!("◄{}", shown.start),
            Ink::OnBand(hue),
        );
    }
    if shown.end < records.len() {
        let count = format!("{}►", records.len() - shown.end);
        canvas.text(
            point(canvas.width - width(&count), y),
            &count,
            Ink::OnBand(hue),
        );
    }
    let common = common_note(part);
    for (index, &x) in shown.clone().zip(&places) {
        let record = &records[index];
        let ink = match record {
            _ if focus.highlights(record) => Ink::Tint(Tint::Selected),
            Record {
                is_outdated: true, ..
            } => Ink::OnBand(None),
            _ => Ink::OnBand(hue),
        };
        if index > 0 && records[index - 1].block != record.block {
            canvas.rule(point(x - 1, y), "▏", Ink::TintOnBand(Tint::Dim, hue));
        }
        canvas.text(point(x, y), &part.spell(record), ink);
        if let Some(note) = record.note.as_ref().filter(|_| common.is_none()) {
            canvas.mark(point(x, y + 1), note);
        }
    }
    if let Some(note) = common {
        let words = format!("all {} {}", records.len(), note.words);
        canvas.mark(point(NAME_COLUMNS + 1, y + 1), &note.sign.mark(words));
    }
    if let Some(remark) = &part.remark {
        let tint = if remark.sign == Sign::Routine {
            Tint::Plain
        } else {
            remark.sign.into()
        };
        canvas.text(
            point(NAME_COLUMNS + 1, y + part_height(part) - 1),
            &remark.to_string(),
            tint,
        );
    }
    places.into_iter().zip(&records[shown]).collect()
}

/// Draws an arrow down through `lines`, just left of a column. It passes behind text and bands.
fn arrow(canvas: &mut Canvas<'_>, x: i32, lines: Range<i32>, hue: Option<u8>) {
    for y in lines.clone() {
        let at = point(x, y);
        if y + 1 == lines.end && canvas.is_free(at) {
            canvas.rule(at, "▼", Ink::Value(hue));
        } else if canvas.is_empty(at) {
            canvas.rule(at, "│", Ink::Value(hue));
        }
    }
}
