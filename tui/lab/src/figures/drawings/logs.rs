//! Draws replicated logs as rows of boxes, coloured by epoch.
//!
//! ```text
//!   entry        1             2             3
//!   n1           ▇▇▇▇▇▇▇▇▇▇▇▇  ▇▇▇ x=1 ▇▇▇▇  ▇▇▇▇▇▇▇▇▇▇▇▇
//!   follows      ✗ 1 acknowledged write erased [ y=2 ]
//!                ╰─────────────── committed ────────────╯
//! ```

use seedbed_ordered::SortedSet;
use seedbed_scenarios::view::drawings::logs::{Log, LogBox, LogsDrawing};
use seedbed_scenarios::view::marks::Sign;

use super::tiles::{Tile, labels};
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

const NAME_MAX: i32 = 16;
const BOX_MIN: i32 = 7;
const BOX_MAX: i32 = 28;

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
    let mut y = legend(canvas, drawing);
    for rule in &drawing.rules {
        canvas.text(point(0, y), rule, Tint::Dim);
        y += 1;
    }
    let events = event_lines(&drawing.events, canvas.width);
    // The boxes are as tall as the room allows, and the lines that remain separate the parts.
    let room = canvas.height - y - 2 - events.len() as i32;
    let pitch = |log: &Log, height: i32| {
        let below = 1 + i32::from(!log.erased.is_empty() && mark_x(log, &columns, left).is_none());
        height + below
    };
    let needed = |height| {
        drawing
            .logs
            .iter()
            .map(|log| pitch(log, height))
            .sum::<i32>()
    };
    let height = [5, 3, 2]
        .into_iter()
        .find(|height| needed(*height) <= room)
        .unwrap_or(1);
    let spare = room - needed(height);
    let has_second_line = |log: &&Log| log.mark.is_some();
    let gap = i32::from(spare >= drawing.logs.iter().filter(has_second_line).count() as i32);
    y += i32::from(spare > drawing.logs.len() as i32);

    canvas.text(point(0, y), "entry", Tint::Dim);
    for (heading, column) in drawing.columns.iter().zip(&columns) {
        let lines = labels(heading, column.width, Tint::Dim);
        Tile::new(column.x, y, column.width, 1).write(canvas, &lines);
    }
    y += 1;
    for log in &drawing.logs {
        row(canvas, log, &columns, Tile::new(left, y, 0, height));
        y += pitch(log, height) + gap * i32::from(log.mark.is_some());
    }
    // The bracket can use the empty line under the last log.
    y -= i32::from(
        drawing
            .logs
            .last()
            .is_some_and(|log| log.mark.is_none() || gap == 1),
    );
    if let Some(last) = columns[..drawing.committed]
        .iter()
        .rfind(|column| column.width > 0)
    {
        let length = last.x + last.width - left;
        let bracket = format!("╰{:─^1$}╯", " committed ", (length - 2).max(0) as usize);
        canvas.text(point(left, y), &bracket, Tint::Dim);
    }
    let top = (y + 2).min(canvas.height - events.len() as i32).max(y + 1);
    for (y, line) in (top..).zip(&events) {
        canvas.text(point(0, y), line, Tint::Doubtful);
    }
}

/// Names the picture and the colours of the latest epochs, and returns the next free line.
fn legend(canvas: &mut Canvas<'_>, drawing: &LogsDrawing) -> i32 {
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
    1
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

/// Returns where a log's mark begins if it fits on the line of the erased entries.
fn mark_x(log: &Log, columns: &[Column], left: i32) -> Option<i32> {
    let length = width(&log.mark.as_ref()?.to_string());
    Some(columns[log.erased.first()?.column].x - 1 - length).filter(|x| *x >= left)
}

/// Draws a log whose boxes begin at `place`, and below it the erased entries and the mark.
fn row(canvas: &mut Canvas<'_>, log: &Log, columns: &[Column], place: Tile) {
    let (left, below) = (place.at.x, place.at.y + place.height);
    let name_y = place.at.y + (place.height - 1) / 2 - i32::from(place.height == 3);
    canvas.text(
        point(0, name_y),
        &text::fit(&log.name, left as usize - 1),
        Tint::Strong,
    );
    canvas.mark(point(0, name_y + 1), &log.role);
    let tile = |entry: &LogBox, y, height| {
        let Column { x, width } = columns[entry.column];
        Tile::new(x, y, width, height)
    };
    for entry in &log.held {
        let tile = tile(entry, place.at.y, place.height);
        tile.fill(canvas, hue(entry.epoch));
        tile.write(
            canvas,
            &labels(
                &fitted(&entry.words, tile),
                tile.width,
                Ink::OnBand(hue(entry.epoch)),
            ),
        );
    }
    let sign = log.mark.as_ref().map_or(Sign::Routine, |mark| mark.sign);
    for entry in &log.erased {
        let tile = tile(entry, below, 1);
        for x in 0..tile.width {
            canvas.rule(tile.at.offset(x, 0), "░", Ink::Value(hue(entry.epoch)));
        }
        tile.write(
            canvas,
            &labels(&fitted(&entry.words, tile), tile.width, Tint::from(sign)),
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
        let under = (end - width(&mark.to_string())).max(left);
        let at = match mark_x(log, columns, left) {
            Some(x) => point(x, below),
            None => point(under, below + i32::from(!log.erased.is_empty())),
        };
        canvas.mark(at, mark);
    }
}

/// Breaks a long write after its key. A key alone reads better than a key with part of its value.
fn fitted(words: &str, tile: Tile) -> String {
    match words.split_once('=') {
        Some((key, _)) if width(words) > tile.width && tile.height == 1 => key.to_owned(),
        Some((key, value)) if width(words) > tile.width => format!("{key}=\n{value}"),
        _ => words.to_owned(),
    }
}

/// Joins the events with arrows, on at most three lines. The earliest are left out if necessary.
fn event_lines(events: &[String], columns: i32) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for event in events {
        match lines.last_mut() {
            Some(line) if width(line) + width(event) + 3 <= columns => {
                *line += &format!(" → {event}")
            }
            Some(_) => lines.push(format!("→ {event}")),
            None => lines.push(event.clone()),
        }
    }
    lines.split_off(lines.len().saturating_sub(3))
}
