//! Draws replicated logs as rows of boxes, coloured by epoch.
//!
//! ```text
//!   entry        1             2             3
//!   n1           ══ x=1 ═════  ══ y=2 ═════  ··· z=3 ····
//!   follows                 ✗ 1 acknowledged write erased
//!                ╰─────── committed ──────╯
//! ```

use std::ops::RangeInclusive;

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_view::view::drawings::logs::{Entries, Log, LogRole, LogStory, LogsView};
use seedbed_view::view::marks::{Mark, Sign};

use super::tiles::{Label, Tile, labels};
use crate::figures::Detail;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

const NAME_MAX: i32 = 16;
const EVENT_LINES_MAX: i32 = 4;
const BOX_MIN: i32 = 7;
const BOX_MAX: i32 = 36;
/// The length up to which each entry has its own column.
const SINGLE_ENTRIES_MAX: u64 = 8;

/// The cells of a column of boxes. A column that does not fit has no width.
#[derive(Clone, Copy, Default)]
struct Column {
    x: i32,
    width: i32,
}

/// The positions of the entries that one column stands for.
type Positions = RangeInclusive<u64>;

/// An entry, or consecutive entries of one epoch.
struct LogBox {
    column: usize,
    epoch: u64,
    words: String,
}

/// A log, divided into the columns.
struct Row<'a> {
    log: &'a Log,
    held: Vec<LogBox>,
    erased: Vec<LogBox>,
}

pub(in crate::figures) fn draw(canvas: &mut Canvas<'_>, view: &LogsView, detail: Detail) {
    let (no_story, positions) = (LogStory::default(), fold(view));
    let story = view.story.as_ref().unwrap_or(&no_story);
    let rows = Vec::from_iter(view.logs.iter().map(|log| Row {
        log,
        held: boxes(&log.held, &positions, story),
        erased: boxes(&log.erased, &positions, story),
    }));
    let names = view.logs.iter();
    let names = names.map(|log| width(&log.name).max(width(&role(log).to_string())));
    let left = names.max().unwrap_or(0).clamp(BOX_MIN + 1, NAME_MAX) + 1;
    let columns = columns(&rows, &positions, left, canvas.width);
    legend(canvas, &rows, detail);
    let mut rules = labels(&story.rules.join("\n"), canvas.width, Tint::Dim);
    // The rules and the earliest events are left out if a log would get fewer than two lines.
    let free = canvas.height - 3 - 2 * view.logs.len() as i32;
    rules.retain(|_| free > 1);
    let free = free - rules.len() as i32;
    let from = |first: usize| {
        labels(
            &story.events[first..].join(" → "),
            canvas.width,
            Tint::Doubtful,
        )
    };
    let mut candidates = (0..story.events.len()).map(from);
    let fits = |lines: &Vec<Label>| lines.len() as i32 <= free.min(EVENT_LINES_MAX);
    let events = candidates.find(fits).unwrap_or_default();

    // The boxes are as tall as the room allows. Under each log is a line for its mark, which the
    // bracket of the committed entries can take if the last log has no mark.
    let pitch = |row: &Row<'_>, height: i32| height + 1 + i32::from(row.is_overwritten());
    let shares_line = i32::from(view.logs.last().is_some_and(|log| log.mark.is_none()));
    let room = canvas.height - 3 + shares_line - (rules.len() + events.len()) as i32;
    let needed = |height| -> i32 { rows.iter().map(|row| pitch(row, height)).sum() };
    let height = [7, 5, 3, 2]
        .into_iter()
        .find(|height| needed(*height) <= room)
        .unwrap_or(1);
    let spare = room - needed(height);
    let gap = i32::from(spare > view.logs.len() as i32 + 2);

    let mut y = write_lines(canvas, 1, &rules) + i32::from(spare > 1);
    canvas.text(point(0, y), "entry", Tint::Dim);
    for (positions, column) in positions.iter().zip(&columns) {
        let lines = labels(&heading(positions), column.width, Tint::Dim);
        Tile::new(column.x, y, column.width, 1).write(canvas, &lines);
    }
    y += 1;
    for row in &rows {
        draw_row(canvas, row, &columns, Tile::new(left, y, 0, height));
        y += pitch(row, height) + gap;
    }
    y -= gap + shares_line;
    let committed = &columns[..positions.partition_point(|some| *some.end() <= view.committed)];
    if let Some(last) = committed.iter().rfind(|column| column.width > 0) {
        let length = (last.x + last.width - left - 2).max(0) as usize;
        canvas.text(
            point(left, y),
            &format!("╰{:─^length$}╯", " committed "),
            Tint::Dim,
        );
    }
    write_lines(canvas, y + 1 + i32::from(spare > 0), &events);
}

/// Divides the positions into columns. In long logs, a column ends only where something changes.
fn fold(view: &LogsView) -> Vec<Positions> {
    let mut starts = SortedSet::new();
    for log in &view.logs {
        for entries in log.held.iter().chain(&log.erased).chain(&log.astray) {
            starts.extend([entries.first, entries.last + 1]);
        }
    }
    let mut starts = Vec::from_iter(starts);
    if let [first, .., end] = starts[..] {
        starts.push((view.committed + 1).clamp(first, end));
        if end <= SINGLE_ENTRIES_MAX + 1 {
            starts.extend(first..end);
        }
    }
    starts.order();
    starts.dedup();
    Vec::from_iter(starts.windows(2).map(|pair| pair[0]..=pair[1] - 1))
}

fn heading(positions: &Positions) -> String {
    match (positions.start(), positions.end()) {
        (first, last) if first == last => first.to_string(),
        (first, last) => format!("{first}–{last}"),
    }
}

fn boxes(entries: &[Entries], columns: &[Positions], story: &LogStory) -> Vec<LogBox> {
    let mut boxes = Vec::new();
    for (column, positions) in columns.iter().enumerate() {
        let (first, last) = (*positions.start(), *positions.end());
        let Some(epoch) = Entries::epoch_at(entries, first) else {
            continue;
        };
        let words = match story.write(first, epoch) {
            _ if first < last => format!("{} entries", last + 1 - first),
            Some(write) => write.to_owned(),
            None if story.beginnings.contains(&(first, epoch)) => format!("epoch {epoch} begins"),
            None => "1 entry".to_owned(),
        };
        boxes.push(LogBox {
            column,
            epoch,
            words,
        });
    }
    boxes
}

fn role(log: &Log) -> Mark {
    match log.role {
        LogRole::Starting => Sign::Routine.mark("starting"),
        LogRole::Down => Sign::Trouble.mark("down"),
        LogRole::Leads { is_paused: true } | LogRole::Follows { is_paused: true } => {
            Sign::Trouble.mark("paused")
        }
        LogRole::Leads { .. } if log.astray.is_empty() => Sign::Routine.mark("★ leads"),
        LogRole::Leads { .. } => Sign::Trouble.mark("★ deposed"),
        LogRole::Follows { .. } => Sign::Routine.mark("follows"),
    }
}

/// Writes lines at the left edge, and returns the next free line.
fn write_lines(canvas: &mut Canvas<'_>, top: i32, lines: &[Label]) -> i32 {
    for (y, line) in (top..).zip(lines) {
        canvas.text(point(0, y), &line.text, line.ink);
    }
    top + lines.len() as i32
}

/// Names the picture and the colours of the latest epochs.
fn legend(canvas: &mut Canvas<'_>, rows: &[Row<'_>], detail: Detail) {
    let epochs = SortedSet::from_iter(rows.iter().flat_map(Row::boxes).map(|entry| entry.epoch));
    let mut title = 0;
    if detail == Detail::Lesson {
        title += canvas.text(point(0, 0), "Logs", Tint::Strong);
        title += canvas.text(point(title, 0), " · ", Tint::Dim);
    }
    title += canvas.text(point(title, 0), "an epoch is one leader's term", Tint::Dim);
    let mut x = canvas.width + 1;
    for epoch in Vec::from_iter(epochs).into_iter().rev() {
        let words = format!("epoch {epoch}");
        x -= width(&words) + 3;
        if x > title {
            canvas.band(point(x, 0), width(&words) + 2, hue(epoch));
            canvas.text(point(x + 1, 0), &words, Ink::OnBand(hue(epoch)));
        }
    }
}

fn hue(epoch: u64) -> Option<u8> {
    Some(epoch.saturating_sub(1) as u8)
}

/// Places the columns around the first entry that is erased or doomed, or else at the end. They share
/// the width by what their boxes say.
fn columns(rows: &[Row<'_>], positions: &[Positions], left: i32, right: i32) -> Vec<Column> {
    let count = positions.len();
    let doomed = rows
        .iter()
        .filter_map(|row| row.log.astray.iter().chain(&row.log.erased).next());
    let doomed = doomed
        .map(|entries| entries.first)
        .min()
        .unwrap_or(u64::MAX);
    let focus = positions
        .partition_point(|some| *some.end() < doomed)
        .min(count.saturating_sub(1));
    let fitting = ((right - left + 1) / (BOX_MIN + 1)).max(1) as usize;
    let first = count.saturating_sub(fitting).min(focus.saturating_sub(1));
    let shown = first..count.min(first + fitting);
    let mut wanted = Vec::from_iter(positions.iter().map(|some| width(&heading(some))));
    for entry in rows.iter().flat_map(Row::boxes) {
        wanted[entry.column] = wanted[entry.column].max(width(&entry.words) + 2);
    }
    let mut columns = vec![Column::default(); count];
    for _ in 0..right - left + 1 - shown.len() as i32 {
        let need = |index: &usize| match columns[*index].width {
            BOX_MAX.. => i32::MIN,
            narrow @ ..BOX_MIN => i32::MAX - narrow,
            width => wanted[*index].min(BOX_MAX) * 100 / width,
        };
        if let Some(neediest) = shown.clone().max_by_key(need) {
            columns[neediest].width = BOX_MAX.min(columns[neediest].width + 1);
        }
    }
    let mut x = left;
    for column in &mut columns[shown] {
        column.x = x;
        x += column.width + 1;
    }
    columns
}

impl Row<'_> {
    fn boxes(&self) -> impl Iterator<Item = &LogBox> {
        self.held.iter().chain(&self.erased)
    }

    /// Returns whether other entries have taken the places of the erased ones.
    fn is_overwritten(&self) -> bool {
        let ends = self.held.last().zip(self.erased.first());
        ends.is_some_and(|(held, erased)| held.column >= erased.column)
    }
}

/// Draws a log whose boxes begin at `place`, and its mark below them.
fn draw_row(canvas: &mut Canvas<'_>, row: &Row<'_>, columns: &[Column], place: Tile) {
    let log = row.log;
    let name_y = place.at.y + (place.height - 2).max(0) / 2;
    let name = text::fit(&log.name, place.at.x as usize - 1);
    canvas.text(point(0, name_y), &name, Tint::Strong);
    canvas.mark(point(0, name_y + 1), &role(log));
    let tile = |entry: &LogBox, y, height| {
        let Column { x, width } = columns[entry.column];
        Tile::new(x, y, width, height)
    };
    for entry in &row.held {
        let (tile, hue) = (tile(entry, place.at.y, place.height), hue(entry.epoch));
        tile.fill(canvas, hue);
        tile.write(canvas, &fitted(&entry.words, tile, Ink::OnBand(hue)));
    }
    // An erased entry leaves a grey box in its place, or below the entry that has replaced it.
    let mut below = place.at.y + place.height;
    let (mut y, mut height) = (place.at.y, place.height);
    if row.is_overwritten() {
        (y, height, below) = (below, 1, below + 1);
    }
    let tint = Tint::from(log.mark.as_ref().map_or(Sign::Routine, |mark| mark.sign));
    for entry in &row.erased {
        let tile = tile(entry, y, height);
        tile.fill(canvas, None);
        tile.write(
            canvas,
            &fitted(&entry.words, tile, Ink::TintOnBand(tint, None)),
        );
    }
    if let Some(mark) = &log.mark {
        // The mark ends under the last entry, which is the one that it is about.
        let last = row
            .erased
            .last()
            .or(row.held.last())
            .map(|entry| columns[entry.column]);
        let end = last.map_or(0, |column| column.x + column.width);
        let words = format!("{mark} ↑");
        let x = (end - width(&words)).max(place.at.x);
        canvas.text(point(x, below), &words, tint);
    }
}

/// Breaks a long write after its key. A key alone reads better than a key with part of its value.
fn fitted(words: &str, tile: Tile, ink: Ink) -> Vec<Label> {
    let words = match words
        .split_once('=')
        .filter(|_| width(words) > tile.width - 2)
    {
        Some((key, value)) if tile.height > 1 => format!("{key}=\n{value}"),
        Some((key, _)) if width(words) > tile.width => key.to_owned(),
        _ => words.to_owned(),
    };
    let margins = if tile.height > 1 && tile.width > BOX_MIN + 3 {
        2
    } else {
        0
    };
    labels(&words, tile.width - margins, ink)
}
