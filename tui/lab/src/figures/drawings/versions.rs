//! Draws the writes of a key with a row for each user, as in figure 5-14 of DDIA. An arrow leads
//! from each version to the writes whose users had seen it.

use seedbed_view::view::drawings::versions::{Version, VersionsView};
use seedbed_view::view::marks::Sign;

use super::tiles::{Tile, labels, mark_labels};
use crate::figures::Detail;
use crate::figures::canvas::{Canvas, Point, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

const NAME_MAX: i32 = 12;
/// The columns between two boxes, and the lines between two rows that have frames.
const GUTTER: i32 = 4;
const CHANNEL: i32 = 2;
const BOX_WIDTH_MIN: i32 = 14;
const BOX_WIDTH_MAX: i32 = 36;
const FRAMED_HEIGHT_MIN: i32 = 5;
const BOX_HEIGHT_MAX: i32 = 11;

pub(in crate::figures) fn draw(canvas: &mut Canvas<'_>, view: &VersionsView, detail: Detail) {
    // A write goes to the right of those that its user had seen or made.
    let (mut writers, mut cells): (Vec<&str>, Vec<Point>) = (Vec::new(), Vec::new());
    for version in &view.nodes {
        let row = writers.iter().position(|writer| *writer == version.writer);
        let row = row.unwrap_or(writers.len()) as i32;
        writers.extend((row == writers.len() as i32).then_some(&*version.writer));
        let own = cells.iter().filter(|cell| cell.y == row);
        let earlier = own.chain(version.predecessors.iter().map(|seen| &cells[*seen]));
        cells.push(point(
            earlier.map(|cell| cell.x + 1).max().unwrap_or(0),
            row,
        ));
    }
    let left = writers
        .iter()
        .map(|writer| width(writer))
        .max()
        .unwrap_or(0)
        .min(NAME_MAX)
        + 1;
    let (room, rows) = (canvas.width - left + GUTTER, writers.len().max(1) as i32);
    let columns = cells.iter().map(|cell| cell.x + 1).max().unwrap_or(1);
    // The earliest columns are left out if they do not all fit.
    let first = (columns - room / (BOX_WIDTH_MIN + GUTTER)).clamp(0, columns - 1);
    let box_width = (room / (columns - first) - GUTTER).min(BOX_WIDTH_MAX);
    let mut pitch = ((canvas.height - 3 + CHANNEL) / rows).min(BOX_HEIGHT_MAX + CHANNEL);
    let mut height = pitch - CHANNEL;
    if height < FRAMED_HEIGHT_MIN {
        (pitch, height) = (((canvas.height - 2) / rows).clamp(1, 3), 1);
    }
    let tile = |cell: Point| {
        let x = left + (cell.x - first) * (box_width + GUTTER);
        Tile::new(x, 2 + cell.y * pitch, box_width, height)
    };

    if detail == Detail::Lesson {
        canvas.text(
            point(0, 0),
            &format!("latest writes of {}", view.key),
            Tint::Dim,
        );
    }
    if view.siblings > 1 {
        let words = format!(" {} values are kept, as siblings", view.siblings);
        canvas.text(
            point((canvas.width - width(&words)).max(0), 0),
            &words,
            Tint::Strong,
        );
    }
    for (row, writer) in (0..).zip(&writers) {
        let name = text::fit(writer, left as usize - 1);
        canvas.text(
            point(0, tile(point(0, row)).middle().y),
            &name,
            Tint::Strong,
        );
    }
    for (index, version) in view.nodes.iter().enumerate() {
        if cells[index].x >= first {
            draw_version(canvas, version, index, tile(cells[index]));
        }
    }
    if height > 1 {
        for (version, cell) in view.nodes.iter().zip(&cells) {
            for seen in version
                .predecessors
                .iter()
                .filter(|seen| cells[**seen].x >= first)
            {
                let ink = Ink::Value(Some(*seen as u8));
                arrow(canvas, tile(cells[*seen]), tile(*cell), ink);
            }
        }
    }
    let legend = if height > 1 {
        "An arrow leads to each writer who had seen a version. Only they can replace it."
    } else {
        "Filled writes are still stored. A write replaces only what its writer has read."
    };
    let y = (3 + (rows - 1) * pitch + height).min(canvas.height - 1);
    canvas.text(point(0, y), legend, Tint::Dim);
}

/// Draws a write, which is filled with its colour for as long as it is stored.
fn draw_version(canvas: &mut Canvas<'_>, version: &Version, index: usize, tile: Tile) {
    let hue = Some(index as u8);
    let ink = if version.is_current {
        Ink::OnBand(hue)
    } else {
        Ink::Value(hue)
    };
    let seen = Vec::from_iter(
        version
            .predecessors
            .iter()
            .map(|seen| (seen + 1).to_string()),
    );
    let seen = if seen.is_empty() {
        "nothing".to_owned()
    } else {
        seen.join(" and ")
    };
    let mut body = tile;
    if tile.height > 1 {
        body = tile.frame(canvas, &format!("version {}", index + 1), Ink::Value(hue));
        let mut notes = labels(&format!("had seen {seen}"), body.width, Tint::Dim);
        let status = Sign::Routine.mark(&version.status.text);
        notes.extend(mark_labels(
            version.verdict.as_ref().unwrap_or(&status),
            body.width,
        ));
        let lines = (notes.len() as i32).min(body.height - 1);
        body.height -= lines;
        Tile::new(body.at.x, body.at.y + body.height, body.width, lines).write(canvas, &notes);
    }
    if version.is_current {
        body.fill(canvas, hue);
    }
    body.write(canvas, &labels(&version.label, body.width, ink));
}

/// Draws an arrow between two boxes. Unless they are neighbours, it runs between the rows.
fn arrow(canvas: &mut Canvas<'_>, from: Tile, to: Tile, ink: Ink) {
    let start = point(from.at.x + from.width, from.middle().y);
    if from.at.y == to.at.y && to.at.x == start.x + GUTTER {
        canvas.text(start, "───►", ink);
        return;
    }
    // Arrows that go up and arrows that go down have their own tracks.
    let (track, channel, corners, head) = if from.at.y > to.at.y {
        (
            start.offset(2, -1),
            to.at.y + to.height,
            ["╯", "╭", "╯"],
            point(3, -1),
        )
    } else {
        (
            start.offset(1, 1),
            to.at.y - 1,
            ["╮", "╰", "╮"],
            point(2, 1),
        )
    };
    let (track, corners) = if from.at.y == to.at.y {
        (start.offset(1, -1), ["╯", "╭", "╮"])
    } else {
        (track, corners)
    };
    let end = point(to.at.x + head.x, channel);
    for x in start.x..track.x {
        canvas.rule(point(x, track.y), "─", ink);
    }
    for y in track.y.min(channel)..track.y.max(channel) {
        canvas.rule(point(track.x, y), "│", ink);
    }
    for x in track.x..end.x {
        canvas.rule(point(x, channel), "─", ink);
    }
    for (at, corner) in [track, point(track.x, channel), end]
        .into_iter()
        .zip(corners)
    {
        canvas.rule(at, corner, ink);
    }
    canvas.glyph(
        end.offset(0, head.y),
        if head.y < 0 { "▲" } else { "▼" },
        ink,
    );
}
