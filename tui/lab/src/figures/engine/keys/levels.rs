//! Draws an LSM tree's memtable and levels on one axis of keys, with the path of a read.
//!
//! ```text
//!             ant      fox      moth      yak          each key has an equal share of the axis
//!   memtable  ab=7     fox=2    ◉                      not here
//!   level 0      bay … yak      ◉                      filter: no
//!   level 1   ant … eel   kid … ◉ owl   pig … zebu     found
//!               index   kid  mole  newt                the first key of each block
//!               block   mole=4  moth=6                 the block that was read
//! ```

use std::ops::Range;

use seedbed_view::view::keys::{KeysView, Part, PartKind, Record, Visit};

use super::{Focus, window};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// The widths of the levels' names, and of what a read did at each.
const NAME_COLUMNS: i32 = 11;
const VERDICT_COLUMNS: i32 = 16;
/// The least room for the records of a part that is alone in its row.
const OVERHANG_COLUMNS: i32 = 24;
/// The most parts that a picture of before and after can show with their records.
const COMPARED_PARTS_MAX: usize = 5;

/// Returns whether this picture suits a drawing. A small merge is better shown record by record.
pub(super) fn suits(drawing: &KeysView) -> bool {
    let is_lsm = drawing
        .after
        .iter()
        .any(|part| part.kind == PartKind::Memtable);
    let is_merge = drawing
        .before
        .iter()
        .any(|part| part.kind == PartKind::Table && part.is_changed);
    is_lsm && !(is_merge && drawing.before.len() + drawing.after.len() <= COMPARED_PARTS_MAX)
}

/// The keys in order, and the columns that they share.
struct Axis<'a> {
    keys: Vec<&'a str>,
    columns: i32,
}

impl Axis<'_> {
    fn x(&self, rank: usize) -> i32 {
        NAME_COLUMNS + (rank * self.columns as usize / self.keys.len().max(1)) as i32
    }

    fn span(&self, key: &str) -> Range<i32> {
        let rank = self.keys.partition_point(|other| *other < key);
        self.x(rank)..self.x(rank + 1)
    }
}

pub(super) fn draw(canvas: &mut Canvas<'_>, drawing: &KeysView, focus: Focus<'_>, top: i32) {
    let runs = Vec::from_iter(
        drawing
            .after
            .chunk_by(|one, next| one.run.is_some() && one.run == next.run),
    );
    let is_read = drawing.after.iter().any(|part| part.visit.is_some());
    let mut keys = Vec::from_iter(
        drawing
            .after
            .iter()
            .flat_map(|part| &part.records)
            .map(|record| &*record.key),
    );
    keys.extend(is_read.then_some(focus.key));
    keys.sort_unstable();
    keys.dedup();
    let columns = (canvas.width - NAME_COLUMNS - VERDICT_COLUMNS)
        .min(keys.len() as i32 * 14)
        .max(1);
    let axis = Axis { keys, columns };
    let mut next_x = 0;
    for (rank, key) in axis.keys.iter().enumerate() {
        if axis.x(rank) >= next_x && axis.x(rank) + width(key) <= canvas.width {
            next_x =
                axis.x(rank) + canvas.text(point(axis.x(rank), top), key, Tint::Dim).max(6) + 2;
        }
    }
    canvas.text(point(1, top), "keys", Tint::Dim);

    // The table that is opened up is the one under the cursor, or else the last that was read.
    let has_focus = |part: &&Part| {
        part.run.is_some() && part.records.iter().any(|record| record.key == focus.key)
    };
    let was_read = |part: &&Part| {
        part.run.is_some() && part.visit.is_some_and(|visit| visit != Visit::Filtered)
    };
    let opened = if focus.is_cursor {
        drawing.after.iter().find(has_focus)
    } else {
        drawing.after.iter().rfind(was_read)
    };
    let level = |run: &[Part]| run[0].run.map(|run| run.level);
    let bottom = canvas.height - i32::from(drawing.log.is_some());
    let needed = top + 1 + runs.len() as i32 + if opened.is_some() { 2 } else { 0 };
    let level_count = runs.chunk_by(|one, next| level(one) == level(next)).count() as i32;
    let gap = i32::from(needed + level_count <= bottom);

    let (mut y, mut is_answered) = (top + 1, false);
    for (index, run) in runs.iter().enumerate() {
        if y + 1 >= bottom && index + 1 < runs.len() {
            canvas.text(
                point(1, y),
                &format!("{} more sorted runs", runs.len() - index),
                Tint::Dim,
            );
            y += 1;
            break;
        }
        if index == 0 || level(runs[index - 1]) != level(run) {
            y += if index > 0 { gap } else { 0 };
            let name = level(run).map_or("memtable".to_owned(), |level| format!("level {level}"));
            canvas.text(point(1, y), &name, Tint::Strong);
        }
        let hue = level(run).map_or(1, |level| [0, 2, 3, 4, 5][level as usize % 5]);
        run.iter()
            .for_each(|part| draw_part(canvas, &axis, part, focus, y, hue, run.len() == 1));
        let verdict = match run.iter().filter_map(|part| part.visit).next_back() {
            Some(Visit::Filtered) => ("filter: no".to_owned(), Tint::Good),
            Some(Visit::Missed(_)) if level(run).is_none() => ("not here".to_owned(), Tint::Dim),
            Some(Visit::Missed(_)) => ("read in vain".to_owned(), Tint::Doubtful),
            Some(Visit::Found(_)) => ("found".to_owned(), Tint::Accent),
            Some(Visit::Scanned(..)) => ("scanned".to_owned(), Tint::Accent),
            None if is_read && is_answered => ("not needed".to_owned(), Tint::Dim),
            None if is_read => ("out of range".to_owned(), Tint::Dim),
            None => match run
                .iter()
                .filter(|part| part.is_changed && part.run.is_some())
                .count()
            {
                0 => (String::new(), Tint::Dim),
                count => (format!("{count} new"), Tint::Accent),
            },
        };
        canvas.text(
            point(NAME_COLUMNS + axis.columns + 2, y),
            &verdict.0,
            verdict.1,
        );
        is_answered |= run
            .iter()
            .any(|part| matches!(part.visit, Some(Visit::Found(_))));
        y += 1;
        if let Some(part) = opened
            .filter(|opened| y + 2 <= bottom && run.iter().any(|part| std::ptr::eq(part, *opened)))
        {
            draw_blocks(canvas, &axis, part, focus, y, hue);
            y += 2;
        }
    }
    if let Some(log) = &drawing.log {
        let y = (y + gap).min(bottom);
        canvas.text(point(1, y), "log", Tint::Strong);
        let records = Vec::from_iter(log.records.iter().map(|record| log.spell(record)));
        let remark = log
            .remark
            .as_ref()
            .map_or("a restart replays it".to_owned(), ToString::to_string);
        let records = if records.is_empty() {
            "empty".to_owned()
        } else {
            records.join(" ")
        };
        let room = (canvas.width - NAME_COLUMNS - width(&remark) - 3).max(1) as usize;
        let x = NAME_COLUMNS
            + canvas.text(
                point(NAME_COLUMNS, y),
                &text::fit(&records, room),
                Tint::Plain,
            );
        canvas.text(
            point(x + 3, y),
            &remark,
            log.remark
                .as_ref()
                .map_or(Tint::Dim, |mark| mark.sign.into()),
        );
    }
}

/// Draws a part as a band over its range. It has its records if all fit, or else its first and last key.
fn draw_part(
    canvas: &mut Canvas<'_>,
    axis: &Axis<'_>,
    part: &Part,
    focus: Focus<'_>,
    y: i32,
    hue: u8,
    is_alone: bool,
) {
    let (Some(first), Some(last)) = (part.records.first(), part.records.last()) else {
        canvas.text(point(NAME_COLUMNS, y), "empty", Tint::Dim);
        return;
    };
    let hue = Some(hue);
    let range = axis.span(&first.key).start..axis.span(&last.key).end;
    // The last column stays empty, and parts the table from the next.
    let columns = (range.end - range.start - 1).max(1);
    canvas.band(point(range.start, y), columns, hue);
    // A part that is alone in its row may write a few records beyond its range.
    let row = NAME_COLUMNS..NAME_COLUMNS + axis.columns + 1;
    let start = range.start.min(row.end - OVERHANG_COLUMNS).max(row.start);
    let room = if is_alone {
        start..row.end
    } else {
        range.clone()
    };
    if let Some(starts) = places(axis, part, room) {
        for (record, x) in part.records.iter().zip(starts) {
            canvas.text(point(x, y), &part.spell(record), ink_of(record, focus, hue));
        }
    } else {
        let labels = [
            format!("{} … {}", first.key, last.key),
            format!("{}…{}", first.key, last.key),
            format!("{}…", first.key),
        ];
        if let Some(label) = labels.iter().find(|label| width(label) <= columns) {
            canvas.text(point(range.start, y), label, Ink::OnBand(hue));
        }
        let mut path = Vec::from_iter(
            part.records
                .iter()
                .filter(|record| focus.highlights(record))
                .map(|record| &*record.key),
        );
        path.extend(
            part.visit
                .filter(|visit| !matches!(visit, Visit::Scanned(..)))
                .map(|_| focus.key),
        );
        for at in path.into_iter().map(|key| point(axis.span(key).start, y)) {
            if canvas.is_free(at) && range.contains(&at.x) {
                canvas.glyph(at, "◉", Ink::TintOnBand(Tint::Strong, hue));
            }
        }
    }
}

/// Returns a column for each record, as near to its key's as the others allow, if all fit in `room`.
fn places(axis: &Axis<'_>, part: &Part, room: Range<i32>) -> Option<Vec<i32>> {
    let widths = Vec::from_iter(
        part.records
            .iter()
            .map(|record| width(&part.spell(record)) + 1),
    );
    let (mut free, mut rest) = (room.start, widths.iter().sum::<i32>());
    let places = part.records.iter().zip(widths).map(|(record, columns)| {
        let x = axis.span(&record.key).start.min(room.end - rest).max(free);
        (free, rest) = (x + columns, rest - columns);
        (free <= room.end).then_some(x)
    });
    places.collect()
}

fn ink_of(record: &Record, focus: Focus<'_>, hue: Option<u8>) -> Ink {
    match record {
        _ if focus.highlights(record) => Tint::Selected.into(),
        Record {
            is_outdated: true, ..
        } => Ink::TintOnBand(Tint::Dim, hue),
        _ => Ink::OnBand(hue),
    }
}

/// Draws a table's sparse index, and the blocks to which it led, in two rows below the table.
fn draw_blocks(
    canvas: &mut Canvas<'_>,
    axis: &Axis<'_>,
    part: &Part,
    focus: Focus<'_>,
    y: i32,
    hue: u8,
) {
    let under_cursor = part
        .records
        .iter()
        .find(|record| focus.is_cursor && record.key == focus.key);
    let blocks = match (under_cursor, part.visit) {
        (Some(record), _) => record.block..=record.block,
        (_, Some(Visit::Missed(block) | Visit::Found(block))) => block..=block,
        (_, Some(Visit::Scanned(first, last))) => first..=last,
        _ => return,
    };
    let index = part
        .records
        .chunk_by(|one, next| one.block == next.block)
        .map(|block| {
            let is_chosen = blocks.contains(&block[0].block);
            (
                block[0].key.clone(),
                is_chosen,
                if is_chosen {
                    Tint::Selected.into()
                } else {
                    Ink::Value(Some(hue))
                },
            )
        });
    let records = part
        .records
        .iter()
        .filter(|record| blocks.contains(&record.block));
    let records = records.map(|record| {
        (
            part.spell(record),
            focus.highlights(record),
            ink_of(record, focus, Some(hue)),
        )
    });
    let rows = [
        ("├ index ", Vec::from_iter(index)),
        ("╰ block ", Vec::from_iter(records)),
    ];
    let columns = |items: &[(String, bool, Ink)]| {
        8 + items.iter().map(|item| width(&item.0) + 2).sum::<i32>()
    };
    let widest = rows
        .iter()
        .map(|(_, items)| columns(items))
        .max()
        .unwrap_or(0);
    let left = axis
        .span(&part.records[0].key)
        .start
        .min(canvas.width - widest)
        .max(NAME_COLUMNS);
    for (y, (name, items)) in (y..).zip(rows) {
        let mut x = left + canvas.text(point(left, y), name, Tint::Dim);
        let chosen = items.iter().position(|item| item.1).unwrap_or(0);
        let fits = |range: Range<usize>| left + columns(&items[range]) <= canvas.width;
        for (words, _, ink) in &items[window(items.len(), chosen, &|index| items[index].1, &fits)] {
            x += canvas.text(point(x, y), words, *ink) + 2;
        }
    }
}
