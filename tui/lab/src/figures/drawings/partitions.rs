//! Draws the nodes of a partitioned cluster side by side, with the latest requests above them and
//! their load and moves below.

use seedbed_view::view::drawings::partitions::{Block, NodeBox, PartitionsView};
use seedbed_view::view::marks::{Mark, Sign};

use crate::figures::canvas::{Canvas, Point, point, width};
use crate::text::fit;
use crate::theme::{Ink, Tint};

/// The narrowest box, including the gap after it.
const PITCH_MIN: i32 = 12;

/// The lines that the boxes keep before older requests are shown.
const BOX_LINES_MIN: i32 = 8;

/// The space that a node or a partition gets.
#[derive(Clone, Copy)]
struct Room {
    at: Point,
    columns: i32,
    lines: i32,
}

pub(in crate::figures) fn draw(canvas: &mut Canvas<'_>, view: &PartitionsView) {
    let count = (view.nodes.len() as i32)
        .min(canvas.width / PITCH_MIN)
        .max(1);
    let (nodes, pitch) = (
        view.nodes.iter().take(count as usize),
        (canvas.width + 1) / count,
    );
    let mut notes = view.moves.clone();
    if view.nodes.len() > count as usize {
        let hidden = view.nodes.len() - count as usize;
        notes.retain(|note| note.sign == Sign::Harm);
        notes.insert(
            0,
            Sign::Routine.mark(format!("nodes that do not fit: {hidden}")),
        );
    }
    // A low picture keeps the latest steps of a move.
    while notes.len() > 1 && flow(&notes, canvas.width)[notes.len() - 1].0.y >= canvas.height / 4 {
        notes.remove(0);
    }
    let notes = flow(&notes, canvas.width);
    let note_lines = notes.last().map_or(0, |(at, _)| at.y + 1);
    let load_lines = if view.load_total > 0 { 2 } else { 0 };
    // The last line separates the picture from the sentence.
    let bottom = canvas.height - 1 - note_lines - load_lines;
    let top = draw_requests(view, bottom - BOX_LINES_MIN, canvas);
    draw_replies(view, top - 2, pitch, canvas);
    // All blocks grow by the same amount, which the fullest box limits.
    let needed = |growth| {
        nodes
            .clone()
            .map(|node| height(node, growth))
            .max()
            .unwrap_or(0)
    };
    let mut growths = (0..=(canvas.height - 17).max(4)).rev();
    let growth = growths
        .find(|growth| top + needed(*growth) <= bottom)
        .unwrap_or(0);
    let bottom = bottom.min(top + needed(growth));
    for (index, node) in (0..).zip(nodes) {
        let room = Room {
            at: point(index * pitch, top),
            columns: pitch - 1,
            lines: bottom - top,
        };
        draw_node(node, room, growth, canvas);
        if view.load_total > 0 {
            draw_load(node, view.load_total, room, canvas);
        }
    }
    for (at, mark) in notes {
        let at = at.offset(0, bottom + load_lines);
        canvas.text(at.offset(-2, 0), "→", Tint::Dim);
        canvas.text(at, &mark.to_string(), tint(&mark));
    }
}

/// Places marks one after the other with room for an arrow between them, as words are wrapped.
fn flow(marks: &[Mark], columns: i32) -> Vec<(Point, Mark)> {
    let (mut placed, mut at) = (Vec::new(), point(0, 0));
    for mark in marks {
        let length = width(&mark.to_string());
        if at.x > 0 && at.x + length > columns {
            at = point(2, at.y + 1);
        }
        placed.push((at, mark.clone()));
        at.x += length + 3;
    }
    placed
}

/// Lists the latest requests that fit, and returns the first line for the boxes.
fn draw_requests(view: &PartitionsView, lines: i32, canvas: &mut Canvas<'_>) -> i32 {
    let shown = view.requests.len().min((lines - 2).max(1) as usize);
    for (y, request) in (0..).zip(&view.requests[view.requests.len() - shown..]) {
        let is_last = y + 1 == shown as i32;
        let tint = if is_last { Tint::Strong } else { Tint::Plain };
        let mark = request.mark.as_ref();
        let room = canvas.width - mark.map_or(0, |mark| width(&mark.to_string()) + 2);
        let x = canvas.text(point(0, y), &fit(&request.text, room.max(0) as usize), tint);
        if let Some(mark) = mark {
            canvas.mark(point(x + 2, y), mark);
        }
    }
    if shown == 0 { 0 } else { shown as i32 + 2 }
}

/// Connects the latest request to the nodes that it asked.
fn draw_replies(view: &PartitionsView, y: i32, pitch: i32, canvas: &mut Canvas<'_>) {
    let Some(last) = view.nodes.iter().rposition(|node| node.reply.is_some()) else {
        return;
    };
    let end = last as i32 * pitch;
    for x in 0..end {
        canvas.rule(point(x, y), if x == 0 { "╰" } else { "─" }, Tint::Accent);
    }
    for (index, node) in (0..).zip(&view.nodes) {
        let (x, Some(reply)) = (index * pitch, &node.reply) else {
            continue;
        };
        let glyph = match (x == 0, x == end) {
            (true, true) => "│",
            (true, false) => "├",
            (false, true) => "╮",
            (false, false) => "┬",
        };
        canvas.rule(point(x, y), glyph, Tint::Accent);
        canvas.glyph(point(x, y + 1), "▼", Tint::Accent);
        let words = reply.to_string();
        let words = fit(&words, (pitch - 2).max(0) as usize);
        canvas.text(point(x + 2, y + 1), &words, tint(reply));
    }
    // The label follows the line if there is room, and otherwise interrupts it.
    let label = format!(" {} ", view.reach);
    let fits = end + 1 + width(&label) <= canvas.width;
    canvas.text(
        point(if fits { end + 1 } else { 2 }, y),
        &label,
        Tint::Accent,
    );
}

/// Returns the height of a node's box. The first line that blocks grow by is the gap between them.
fn height(node: &NodeBox, growth: i32) -> i32 {
    let blocks = node.blocks.iter();
    let lines: i32 = blocks
        .map(|block| block.lines.len() as i32 + 1 + growth)
        .sum();
    2 + node.status.len() as i32 + (lines - growth.min(1)).max(0)
}

fn draw_node(node: &NodeBox, room: Room, growth: i32, canvas: &mut Canvas<'_>) {
    let last = room.at.offset(room.columns - 1, room.lines - 1);
    let border = if node.is_hot { Tint::Bad } else { Tint::Dim };
    canvas.frame(room.at, last, border.into());
    let columns = room.columns - 2;
    let clip = |text: String| fit(&text, columns.max(0) as usize).to_string();
    canvas.text(
        room.at.offset(1, 0),
        &clip(format!(" {} ", node.name)),
        Tint::Strong,
    );
    let mut at = room.at.offset(1, 1);
    for mark in node.status.iter().take((room.lines - 3).max(0) as usize) {
        canvas.text(at, &clip(format!(" {mark}")), tint(mark));
        at.y += 1;
    }
    for (index, block) in node.blocks.iter().enumerate() {
        // Each later block needs a line for its name.
        let (later, left) = ((node.blocks.len() - index - 1) as i32, last.y - at.y);
        if left < 1 || left == 1 && later > 0 {
            canvas.text(at, &clip(format!(" {} more", later + 1)), Tint::Dim);
            return;
        }
        let wanted = block.lines.len() as i32 + 1 + (growth - 1).max(0);
        let lines = wanted.min(left - later).max(1);
        draw_block(block, Room { at, columns, lines }, canvas);
        at.y += lines + growth.min(1);
    }
}

fn draw_block(block: &Block, room: Room, canvas: &mut Canvas<'_>) {
    let ink = match block.hue {
        None => Ink::TintOnBand(Tint::Plain, None),
        hue => Ink::OnBand(hue),
    };
    let clip = |text: String| fit(&text, room.columns.max(0) as usize).to_string();
    canvas.band(room.at, room.columns, block.hue);
    for y in 1..room.lines {
        canvas.fill(room.at.offset(0, y), room.columns, " ", ink);
    }
    let pointer = if block.is_asked { "►" } else { " " };
    let name = clip(format!("{pointer}{} ", block.name));
    let used = canvas.text(room.at, &name, Ink::TintOnBand(Tint::Strong, block.hue));
    if !block.size.is_empty() && used + width(&block.size) < room.columns {
        let x = room.columns - width(&block.size) - 2;
        canvas.text(room.at.offset(x, 0), &format!(" {} ", block.size), ink);
    }
    // Marks follow the rows, so a block that is too short leaves out its first lines.
    let hidden = block.lines.len().saturating_sub(room.lines as usize - 1);
    let spacing = if room.lines > 2 * block.lines.len() as i32 + 4 {
        2
    } else {
        1
    };
    for (line, mark) in (1..).zip(&block.lines[hidden..]) {
        let y = line * spacing;
        let ink = match mark.sign {
            Sign::Routine => ink,
            sign => Ink::TintOnBand(sign.into(), None),
        };
        canvas.text(room.at.offset(0, y), &clip(format!(" {mark} ")), ink);
    }
}

/// Draws a node's share of the recent requests under its box.
fn draw_load(node: &NodeBox, total: usize, room: Room, canvas: &mut Canvas<'_>) {
    let at = room.at.offset(0, room.lines);
    let tint = if node.is_hot { Tint::Bad } else { Tint::Plain };
    let filled = (node.load * room.columns.max(0) as usize).div_ceil(total) as i32;
    for x in 0..room.columns {
        let (glyph, tint) = if x < filled {
            ("█", tint)
        } else {
            ("·", Tint::Dim)
        };
        canvas.glyph(at.offset(x, 0), glyph, tint);
    }
    let sign = if node.is_hot { "✗ hot: " } else { "" };
    let mut label = format!("{sign}{} of {total}", node.load);
    if width(&label) + width(" requests") <= room.columns {
        label += " requests";
    }
    canvas.text(at.offset(0, 1), &label, tint);
}

/// Returns a mark's colour. Routine words are the picture's content here, so they are not dimmed.
fn tint(mark: &Mark) -> Tint {
    match mark.sign {
        Sign::Routine => Tint::Plain,
        sign => sign.into(),
    }
}
