//! Draws replicas as boxes, with the quorums of writes above them and those of reads below.
//!
//! A bracket has a leg for each replica in its quorum, and is dotted where it passes another.

use seedbed_view::view::drawings::quorums::{Quorum, QuorumsView, Replica};

use super::tiles::{Tile, labels, mark_labels};
use crate::figures::Detail;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

const BOX_WIDTH_MAX: i32 = 34;
/// The height from which answers are wrapped instead of shortened.
const TALL_LINES: i32 = 15;
const BOX_HEIGHT_MIN: i32 = 5;
const BOX_HEIGHT_MAX: i32 = 13;

/// The side of the boxes on which a quorum is drawn.
#[derive(Clone, Copy, PartialEq)]
enum Side {
    Above,
    Below,
}

/// The columns of the boxes.
#[derive(Clone, Copy)]
struct Grid {
    left: i32,
    pitch: i32,
    width: i32,
    /// The most lines that a replica's answer may take.
    answer_lines_max: i32,
}

pub(in crate::figures) fn draw(canvas: &mut Canvas<'_>, view: &QuorumsView, detail: Detail) {
    let sizes = if detail == Detail::Lesson {
        &*view.sizes
    } else {
        ""
    };
    let sizes_x = (canvas.width - width(sizes)).max(0);
    let key = format!("key {}", view.key);
    let room = (sizes_x - 2).max(0) as usize * usize::from(!view.key.is_empty());
    canvas.text(point(0, 0), &text::fit(&key, room), Tint::Dim);
    canvas.text(point(sizes_x, 0), sizes, Tint::Strong);

    let count = view.replicas.len().max(1) as i32;
    let gap = if canvas.width / count > 20 { 3 } else { 1 };
    let pitch = ((canvas.width + gap) / count).min(BOX_WIDTH_MAX + gap);
    let (left, width) = ((canvas.width + gap - pitch * count) / 2, pitch - gap);
    let grid = Grid {
        left,
        pitch,
        width,
        answer_lines_max: 1 + i32::from(canvas.height >= TALL_LINES),
    };

    // The earlier requests are left out if the boxes would become too small.
    let (mut writes, mut reads) = (&view.writes[..], &view.reads[..]);
    let room = |writes: &[Quorum], reads: &[Quorum]| {
        let lines = writes.iter().chain(reads).map(|quorum| grid.lines(quorum));
        canvas.height - 1 - lines.sum::<i32>()
    };
    while room(writes, reads) < BOX_HEIGHT_MIN && writes.len().max(reads.len()) > 1 {
        if reads.len() > 1 && writes.len() < 2 {
            reads = &reads[1..];
        } else {
            writes = &writes[1..];
        }
    }
    let room = room(writes, reads);
    let usual = (canvas.height * 2 / 5).clamp(BOX_HEIGHT_MIN + 1, BOX_HEIGHT_MAX);
    let needed = view.replicas.iter().map(|replica| grid.box_height(replica));
    let height = needed.fold(usual, i32::max).min(room).max(3);
    // Lines are kept for a write that has not come yet, so that the boxes stay in their place.
    let above = writes.iter().map(|write| grid.lines(write)).sum::<i32>();
    let centred = (canvas.height - height) / 2 - above;
    let gap = i32::from(room - height >= (writes.len() + reads.len()) as i32);
    let gaps = gap * (writes.len().saturating_sub(1) + reads.len().saturating_sub(1)) as i32;
    let mut y = centred.min(1 + room - height - gaps).max(1 + gap);
    for (index, write) in writes.iter().enumerate() {
        y = grid.quorum(canvas, write, y + gap * index as i32, Side::Above);
    }
    for (index, replica) in view.replicas.iter().enumerate() {
        draw_replica(canvas, replica, grid.tile(index, y, height));
    }
    y += height;
    for read in reads {
        y = grid.quorum(canvas, read, y, Side::Below) + gap;
    }
}

/// Draws a box with a stripe for each value, and the note below them.
fn draw_replica(canvas: &mut Canvas<'_>, replica: &Replica, tile: Tile) {
    let hue = replica.values.last().and_then(|value| value.hue);
    let inside = tile.frame(canvas, &replica.name, Ink::Value(hue));
    let note = replica
        .note
        .iter()
        .flat_map(|note| mark_labels(note, inside.width));
    let note = Vec::from_iter(note);
    let count = replica.values.len() as i32;
    let height = inside.height - (note.len() as i32).min(inside.height - count).max(0);
    for (index, value) in (0..).zip(&replica.values) {
        let (top, end) = (height * index / count, height * (index + 1) / count);
        let stripe = Tile::new(inside.at.x, inside.at.y + top, inside.width, end - top);
        let mut lines = labels(&value.text, stripe.width, Ink::OnBand(value.hue));
        if let Some(version) = replica
            .version
            .filter(|_| stripe.height > lines.len() as i32)
        {
            let text = format!("version {version}");
            lines.extend(
                labels(&text, stripe.width, Ink::OnBand(value.hue))
                    .into_iter()
                    .take(1),
            );
        }
        stripe.fill(canvas, value.hue);
        stripe.write(canvas, &lines);
    }
    let y = inside.at.y + height;
    Tile::new(inside.at.x, y, inside.width, inside.height - height).write(canvas, &note);
}

impl Grid {
    fn tile(self, index: usize, y: i32, height: i32) -> Tile {
        Tile::new(self.left + self.pitch * index as i32, y, self.width, height)
    }

    fn box_height(self, replica: &Replica) -> i32 {
        let values = replica.values.iter();
        let values = values.map(|value| labels(&value.text, self.width - 2, Tint::Plain).len());
        let note = replica
            .note
            .iter()
            .map(|note| mark_labels(note, self.width - 2).len());
        2 + i32::from(replica.version.is_some()) + values.chain(note).sum::<usize>() as i32
    }

    fn answer_lines(self, quorum: &Quorum) -> i32 {
        let answers = quorum.answers.iter();
        let lines = answers.map(|answer| mark_labels(&answer.mark, self.width).len());
        lines
            .max()
            .unwrap_or(0)
            .clamp(1, self.answer_lines_max as usize) as i32
    }

    fn lines(self, quorum: &Quorum) -> i32 {
        self.answer_lines(quorum) + 2 + i32::from(quorum.verdict.is_some())
    }

    /// Draws a quorum from line `y` on, with its answers nearest to the boxes. Returns the next line.
    fn quorum(self, canvas: &mut Canvas<'_>, quorum: &Quorum, y: i32, side: Side) -> i32 {
        let (lines, end) = (self.answer_lines(quorum), y + self.lines(quorum));
        let (caption_y, bracket_y, answers_y) = match side {
            Side::Above => (y, end - lines - 1, end - lines),
            Side::Below => (y + lines + 1, y + lines, y),
        };
        let mut legs = Vec::new();
        for (index, answer) in quorum.answers.iter().enumerate() {
            let tile = self.tile(index, answers_y, lines);
            tile.write(canvas, &mark_labels(&answer.mark, self.width));
            legs.extend(answer.is_counted.then_some(tile));
        }
        let ink = Ink::Value(quorum.caption.hue);
        let mut centre = canvas.width / 2;
        if let (Some(first), Some(last)) = (legs.first(), legs.last()) {
            let (from, to) = (first.at.x, last.at.x + last.width - 1);
            let [start, leg, finish] = match side {
                Side::Above => ["╭", "┬", "╮"],
                Side::Below => ["╰", "┴", "╯"],
            };
            for x in from..=to {
                let reach = self.pitch - self.width;
                let is_over = |tile: &Tile| (-reach..self.pitch).contains(&(x - tile.at.x));
                let glyph = match x {
                    _ if x == from => start,
                    _ if x == to => finish,
                    _ if legs.iter().any(|tile| tile.middle().x == x) => leg,
                    _ if legs.iter().any(is_over) => "─",
                    _ => "·",
                };
                canvas.rule(point(x, bracket_y), glyph, ink);
            }
            centre = (from + to) / 2;
        }
        // The words are centred on the bracket, as far as the edges allow.
        let right = canvas.width;
        let centred = |length: i32| (centre - length / 2).min(right - length).max(0);
        let outcome = width(&quorum.outcome.to_string());
        let caption = text::fit(&quorum.caption.text, (right - outcome - 2).max(0) as usize);
        let x = centred(width(&caption) + 2 + outcome);
        let x = x + canvas.text(point(x, caption_y), &caption, ink) + 2;
        canvas.mark(point(x, caption_y), &quorum.outcome);
        if let Some(verdict) = &quorum.verdict {
            canvas.mark(
                point(centred(width(&verdict.to_string())), caption_y + 1),
                verdict,
            );
        }
        end
    }
}
