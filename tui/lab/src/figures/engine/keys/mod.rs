//! The picture of a storage engine's keys, before and after one command.
//!
//! ```text
//!   LSM tree · wrote 7.6 KiB …        the heading, with the costs
//!   ┌─ in memory ───────────────
//!   │ memtable   pear=10              rows.rs draws memtables, tables, segments and the log;
//!   ├─ before ──────────────────      tree.rs draws pages
//!   …
//!   └─ † a tombstone ───────────      the legend, and what did not fit
//!   put grape 11: a merge …           the sentence
//! ```

mod levels;
mod rows;
mod tree;

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_view::view::keys::{KeysView, Record};

use super::Detail;
use crate::figures::canvas::{Canvas, point};
use crate::text;
use crate::theme::{Theme, Tint};

/// Draws engines side by side, each with its command and what that did.
pub(crate) fn draw(
    theme: Theme,
    drawings: &[KeysView],
    detail: Detail,
    area: Rect,
    buffer: &mut Buffer,
) {
    for (drawing, area) in side_by_side(drawings, area) {
        let focus = Focus {
            key: &drawing.focus,
            is_cursor: false,
        };
        draw_one(
            &mut Canvas::new(theme, area, buffer),
            drawing,
            focus,
            detail,
            &drawing.caption(),
        );
    }
}

/// Draws the engines of the play screen. Each scrolls to the key at the `cursor`, or else to its own focus.
pub(crate) fn draw_played(
    theme: Theme,
    drawings: &[KeysView],
    cursor: Option<&str>,
    area: Rect,
    buffer: &mut Buffer,
) {
    for (drawing, area) in side_by_side(drawings, area) {
        let focus = Focus {
            key: cursor.unwrap_or(&drawing.focus),
            is_cursor: cursor.is_some(),
        };
        let canvas = &mut Canvas::new(theme, area, buffer);
        if drawings.len() == 1 && levels::suits(drawing) {
            canvas.text(point(1, 0), &drawing.costs, Tint::Dim);
            levels::draw(canvas, drawing, focus, 2);
        } else {
            draw_one(canvas, drawing, focus, Detail::Panel, "");
        }
    }
}

fn side_by_side(drawings: &[KeysView], area: Rect) -> impl Iterator<Item = (&KeysView, Rect)> {
    let step = ((area.width + 2) / drawings.len() as u16).max(2);
    let areas =
        (0..).map(move |index| Rect::new(area.x + index * step, area.y, step - 2, area.height));
    drawings.iter().zip(areas)
}

/// The key that must be visible.
#[derive(Clone, Copy)]
struct Focus<'a> {
    key: &'a str,
    /// Whether the user has moved there.
    is_cursor: bool,
}

impl Focus<'_> {
    fn highlights(self, record: &Record) -> bool {
        if self.is_cursor {
            record.key == self.key
        } else {
            record.is_used
        }
    }
}

fn draw_one(
    canvas: &mut Canvas<'_>,
    drawing: &KeysView,
    focus: Focus<'_>,
    detail: Detail,
    caption: &str,
) {
    let columns = canvas.width as usize;
    let heading = match detail {
        Detail::Lesson => vec![String::new()],
        Detail::Panel => text::wrap(&format!("{} · {}", drawing.title, drawing.costs), columns),
    };
    for (y, line) in (0..).zip(&heading) {
        canvas.text(point(0, y), line, Tint::Dim);
    }
    canvas.text(point(0, 0), drawing.title, Tint::Strong);

    let mut sentence = text::wrap(caption, columns);
    sentence.retain(|line| !line.is_empty());
    let lines = heading.len() as i32..canvas.height - sentence.len() as i32 - 1;
    let (end, legend) = if drawing.after[0].is_page() {
        tree::draw(canvas, drawing, focus, lines)
    } else {
        rows::draw(canvas, drawing, focus, lines)
    };
    for y in heading.len() as i32..end {
        if canvas.is_empty(point(0, y)) {
            canvas.rule(point(0, y), "│", Tint::Dim);
        }
    }
    rule(canvas, heading.len() as i32, "┌", "");
    rule(canvas, end, "└", &legend);
    for (y, line) in (end + 1..).zip(&sentence) {
        canvas.text(point(0, y), line, Tint::Plain);
    }
}

/// Draws a horizontal line of the frame, with a label. It keeps any label that is there.
fn rule(canvas: &mut Canvas<'_>, y: i32, corner: &str, label: &str) {
    for x in 1..canvas.width {
        if canvas.is_empty(point(x, y)) {
            canvas.rule(point(x, y), "─", Tint::Dim);
        }
    }
    canvas.rule(point(0, y), corner, Tint::Dim);
    if !label.is_empty() {
        let tint = if corner == "└" {
            Tint::Dim
        } else {
            Tint::Strong
        };
        canvas.text(point(2, y), &format!(" {label} "), tint);
    }
}

/// Returns the longest range around `focus` that `fits`. It grows first towards the items that are
/// `wanted`, and otherwise towards both sides in turn.
fn window(
    count: usize,
    focus: usize,
    wanted: &dyn Fn(usize) -> bool,
    fits: &dyn Fn(Range<usize>) -> bool,
) -> Range<usize> {
    let focus = focus.min(count.saturating_sub(1));
    let mut shown = focus..count.min(focus + 1);
    loop {
        let left = (shown.start > 0).then(|| shown.start - 1..shown.end);
        let right = (shown.end < count).then(|| shown.start..shown.end + 1);
        let wants_left = left.as_ref().is_some_and(|left| wanted(left.start));
        let wants_right = right.is_some() && wanted(shown.end);
        let is_left_first = if wants_left == wants_right {
            focus - shown.start + 1 < shown.end - focus
        } else {
            wants_left
        };
        let wider = if is_left_first {
            [left, right]
        } else {
            [right, left]
        };
        match wider
            .into_iter()
            .flatten()
            .find(|range| fits(range.clone()))
        {
            Some(range) => shown = range,
            None => return shown,
        }
    }
}
