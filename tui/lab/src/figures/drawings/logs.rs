//! Draws replicated logs as rows of boxes, coloured by epoch.
//!
//! ```text
//!   entry        1             2             3
//!   n1           ══ x=1 ═════  ══ y=2 ═════  ··· z=3 ····
//!   follows                 ✗ 1 acknowledged write erased
//!                ╰─────── committed ──────╯
//! ```

use seedbed_ordered::SortedSet;
use seedbed_view::view::drawings::logs::{Log, LogBox, LogsDrawing};
use seedbed_view::view::marks::Sign;

use super::tiles::{Label, Tile, labels};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

const NAME_MAX: i32 = 16;
const EVENT_LINES_MAX: i32 = 4;
const BOX_MIN: i32 = 7;
const BOX_MAX: i32 = 36;

/// The cells of a column of boxes. A column that does not fit has no width.
#[derive(Clone, Copy, Default)]
struct Column {
    x: i32,
    width: i32,
}

pub(super) fn draw(canvas: &mut Canvas<'_>, drawing: &LogsDrawing) {
    let names = drawing.logs.iter();
    let names = names.map(|log| width(&log.name).max(width(&log.role.to_string())));
    let left = names.max().unwrap_or(0).clamp(BOX_MIN + 1, NAME_MAX) + 1;
    let columns = columns(drawing, left, canvas.width);
    legend(canvas, drawing);
    let mut rules = labels(&drawing.rules.join("\n"), canvas.width, Tint::Dim);
    // The rules and the earliest events are left out if a log would get fewer than two lines.
    let free = canvas.height - 3 - 2 * drawing.logs.len() as i32;
    rules.retain(|_| free > 1);
    let free = free - rules.len() as i32;
    let from = |first: usize| {
        labels(
            &drawing.events[first..].join(" → "),
            canvas.width,
            Tint::Doubtful,
        )
    };
    let mut candidates = (0..drawing.events.len()).map(from);
    let fits = |lines: &Vec<Label>| lines.len() as i32 <= free.min(EVENT_LINES_MAX);
    let events = candidates.find(fits).unwrap_or_default();

    // The boxes are as tall as the room allows. Under each log is a line for its mark, which the
    // bracket of the committed entries can take if the last log has no mark.
    let pitch = |log: &Log, height: i32| height + 1 + i32::from(is_overwritten(log));
    let shares_line = i32::from(drawing.logs.last().is_some_and(|log| log.mark.is_none()));
    let room = canvas.height - 3 + shares_line - (rules.len() + events.len()) as i32;
    let needed = |height| -> i32 { drawing.logs.iter().map(|log| pitch(log, height)).sum() };
    let height = [7, 5, 3, 2]
        .into_iter()
        .find(|height| needed(*height) <= room)
        .unwrap_or(1);
    let spare = room - needed(height);
    let gap = i32::from(spare > drawing.logs.len() as i32 + 2);

    let mut y = write_lines(canvas, 1, &rules) + i32::from(spare > 1);
    canvas.text(point(0, y), "entry", Tint::Dim);
    for (heading, column) in drawing.columns.iter().zip(&columns) {
        let lines = labels(heading, column.width, Tint::Dim);
        Tile::new(column.x, y, column.width, 1).write(canvas, &lines);
    }
    y += 1;
    for log in &drawing.logs {
        row(canvas, log, &columns, Tile::new(left, y, 0, height));
        y += pitch(log, height) + gap;
    }
    y -= gap + shares_line;
    let committed = &columns[..drawing.committed];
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

/// Writes lines at the left edge, and returns the next free line.
fn write_lines(canvas: &mut Canvas<'_>, top: i32, lines: &[Label]) -> i32 {
    for (y, line) in (top..).zip(lines) {
        canvas.text(point(0, y), &line.text, line.ink);
    }
    top + lines.len() as i32
}

/// Names the picture and the colours of the latest epochs.
fn legend(canvas: &mut Canvas<'_>, drawing: &LogsDrawing) {
    let boxes = drawing
        .logs
        .iter()
        .flat_map(|log| log.held.iter().chain(&log.erased));
    let epochs = SortedSet::from_iter(boxes.map(|entry| entry.epoch));
    let title = canvas.text(point(0, 0), "Logs", Tint::Strong);
    let title = title
        + canvas.text(
            point(title, 0),
            " · an epoch is one leader's term",
            Tint::Dim,
        );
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

/// Places the columns around the focus, and shares the width by what their boxes say.
fn columns(drawing: &LogsDrawing, left: i32, right: i32) -> Vec<Column> {
    let count = drawing.columns.len();
    let fitting = ((right - left + 1) / (BOX_MIN + 1)).max(1) as usize;
    let first = count
        .saturating_sub(fitting)
        .min(drawing.focus.saturating_sub(1));
    let shown = first..count.min(first + fitting);
    let mut wanted = Vec::from_iter(drawing.columns.iter().map(|heading| width(heading)));
    for entry in drawing
        .logs
        .iter()
        .flat_map(|log| log.held.iter().chain(&log.erased))
    {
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

/// Returns whether other entries have taken the places of a log's erased ones.
fn is_overwritten(log: &Log) -> bool {
    let ends = log.held.last().zip(log.erased.first());
    ends.is_some_and(|(held, erased)| held.column >= erased.column)
}

/// Draws a log whose boxes begin at `place`, and its mark below them.
fn row(canvas: &mut Canvas<'_>, log: &Log, columns: &[Column], place: Tile) {
    let name_y = place.at.y + (place.height - 2).max(0) / 2;
    let name = text::fit(&log.name, place.at.x as usize - 1);
    canvas.text(point(0, name_y), &name, Tint::Strong);
    canvas.mark(point(0, name_y + 1), &log.role);
    let tile = |entry: &LogBox, y, height| {
        let Column { x, width } = columns[entry.column];
        Tile::new(x, y, width, height)
    };
    for entry in &log.held {
        let (tile, hue) = (tile(entry, place.at.y, place.height), hue(entry.epoch));
        tile.fill(canvas, hue);
        tile.write(canvas, &fitted(&entry.words, tile, Ink::OnBand(hue)));
    }
    // An erased entry leaves a grey box in its place, or below the entry that has replaced it.
    let mut below = place.at.y + place.height;
    let (mut y, mut height) = (place.at.y, place.height);
    if is_overwritten(log) {
        (y, height, below) = (below, 1, below + 1);
    }
    let tint = Tint::from(log.mark.as_ref().map_or(Sign::Routine, |mark| mark.sign));
    for entry in &log.erased {
        let tile = tile(entry, y, height);
        tile.fill(canvas, None);
        tile.write(
            canvas,
            &fitted(&entry.words, tile, Ink::TintOnBand(tint, None)),
        );
    }
    if let Some(mark) = &log.mark {
        // The mark ends under the last entry, which is the one that it is about.
        let last = log
            .erased
            .last()
            .or(log.held.last())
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
