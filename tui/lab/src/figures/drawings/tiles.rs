//! Coloured tiles with centred words, from which quorums, logs and versions are drawn.

use seedbed_view::view::marks::Mark;

use crate::figures::canvas::{Canvas, Point, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// A rectangle of cells.
#[derive(Clone, Copy)]
pub(super) struct Tile {
    pub(super) at: Point,
    pub(super) width: i32,
    pub(super) height: i32,
}

/// A line of a tile's text.
pub(super) struct Label {
    pub(super) text: String,
    pub(super) ink: Ink,
}

/// Breaks words into lines of at most `columns`.
pub(super) fn labels(words: &str, columns: i32, ink: impl Into<Ink>) -> Vec<Label> {
    let (ink, lines) = (ink.into(), text::wrap(words, columns.max(1) as usize));
    Vec::from_iter(lines.into_iter().map(|text| Label { text, ink }))
}

pub(super) fn mark_labels(mark: &Mark, columns: i32) -> Vec<Label> {
    labels(&mark.to_string(), columns, Tint::from(mark.sign))
}

impl Tile {
    pub(super) fn new(x: i32, y: i32, width: i32, height: i32) -> Self {
        let at = point(x, y);
        Self { at, width, height }
    }

    pub(super) fn middle(self) -> Point {
        self.at.offset(self.width / 2, (self.height - 1) / 2)
    }

    /// Draws a frame along the edge with a title in it, and returns the inside.
    pub(super) fn frame(self, canvas: &mut Canvas<'_>, title: &str, ink: Ink) -> Self {
        canvas.frame(
            self.at,
            self.at.offset(self.width - 1, self.height - 1),
            ink,
        );
        let top = Self::new(self.at.x + 1, self.at.y, self.width - 2, 1);
        let text = title.to_owned();
        top.write(canvas, &[Label { text, ink }]);
        Self::new(top.at.x, top.at.y + 1, top.width, self.height - 2)
    }

    /// Paints the tile in a value's colour.
    pub(super) fn fill(self, canvas: &mut Canvas<'_>, hue: Option<u8>) {
        for y in 0..self.height {
            canvas.band(self.at.offset(0, y), self.width, hue);
        }
    }

    /// Writes lines in the centre. If there are too many, the last that fits ends in an ellipsis.
    pub(super) fn write(self, canvas: &mut Canvas<'_>, lines: &[Label]) {
        let count = self.height.min(lines.len() as i32);
        for (y, line) in (0..count).zip(lines) {
            let is_cut = y + 1 == count && lines.len() > count as usize;
            let words = format!("{}{}", line.text, if is_cut { "…" } else { "" });
            let mut words = text::fit(&words, self.width.max(0) as usize);
            // Spaces keep the words apart from a frame, or from the pattern of a theme without colours.
            if !words.is_empty() && width(&words) + 2 <= self.width {
                words = format!(" {words} ");
            }
            let (x, top) = ((self.width - width(&words)) / 2, (self.height - count) / 2);
            canvas.text(self.at.offset(x, top + y), &words, line.ink);
        }
    }
}
