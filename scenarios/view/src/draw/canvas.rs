//! A picture, piece by piece: shapes by class, text that knows how wide it is, and where labels still have room.

use seedbed_text::visible;

/// A place in the picture, in its units: to the right and down.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Point {
    /// To the right.
    pub x: f64,
    /// Down.
    pub y: f64,
}

/// A rectangle.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Area {
    /// Its left side.
    pub x: f64,
    /// Its upper side.
    pub y: f64,
    /// From left to right.
    pub width: f64,
    /// From its upper side down.
    pub height: f64,
}

impl Area {
    pub(super) fn meets(&self, other: &Self) -> bool {
        self.x < other.x + other.width
            && other.x < self.x + self.width
            && self.y < other.y + other.height
            && other.y < self.y + self.height
    }
}

/// What is painted, in the picture's units.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// A rectangle.
    Area {
        /// Where it is.
        area: Area,
        /// Of its corners; zero where they are sharp.
        radius: f64,
    },
    /// A rectangle whose colour fades out to the right.
    Tail(Area),
    /// A circle.
    Disc {
        /// Its centre.
        at: Point,
        /// From there to its edge.
        radius: f64,
    },
    /// Lines, each through its points.
    Lines(Vec<Vec<Point>>),
    /// A closed line through these points.
    Polygon(Vec<Point>),
    /// One line of text.
    Text {
        /// Where its anchor is, on the line that letters stand on.
        at: Point,
        /// Which part of the text is there.
        anchor: Anchor,
        /// What it says. Readers see any number of blanks as one.
        words: String,
    },
}

/// A part of a picture.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Piece {
    /// Shapes that belong together begin, with words that appear when a reader points at them.
    Group(String),
    /// And end.
    GroupEnd,
    /// A shape with its classes, which say how it looks.
    Shape { class: String, shape: Shape },
    /// The text of the document goes on in a new line.
    LineEnd,
}

/// The pieces so far, in the order in which they are painted.
#[derive(Debug, Default)]
pub struct Canvas {
    pieces: Vec<Piece>,
}

impl Canvas {
    pub(super) fn finish(self) -> Vec<Piece> {
        self.pieces
    }

    fn push(&mut self, class: &str, shape: Shape) {
        let class = class.to_owned();
        self.pieces.push(Piece::Shape { class, shape });
    }

    /// Ends a line of the document.
    pub fn end_line(&mut self) {
        self.pieces.push(Piece::LineEnd);
    }

    /// Shapes that belong together, with words that appear when a reader points at them.
    pub(super) fn group(&mut self, words: &str, draw: impl FnOnce(&mut Self)) {
        self.pieces.push(Piece::Group(words.to_owned()));
        draw(self);
        self.pieces.push(Piece::GroupEnd);
    }

    /// Draws a straight line in the style that `class` names.
    pub fn line(&mut self, class: &str, from: Point, to: Point) {
        self.push(class, Shape::Lines(vec![vec![from, to]]));
    }

    pub(super) fn area(&mut self, class: &str, area: Area, radius: f64) {
        self.push(class, Shape::Area { area, radius });
    }

    /// An area that fades out.
    pub(super) fn tail(&mut self, area: Area) {
        self.push("tail", Shape::Tail(area));
    }

    /// Draws a filled circle.
    pub fn disc(&mut self, class: &str, at: Point, radius: f64) {
        self.push(class, Shape::Disc { at, radius });
    }

    pub(super) fn polygon(&mut self, class: &str, points: &[Point]) {
        self.push(class, Shape::Polygon(points.to_vec()));
    }

    /// A line through all the points; nothing where there is none.
    pub(super) fn path(&mut self, class: &str, points: &[Point]) {
        if !points.is_empty() {
            self.push(class, Shape::Lines(vec![points.to_vec()]));
        }
    }

    /// The head of an arrow that comes from `from` and ends at `to`.
    pub(super) fn head(&mut self, class: &str, from: Point, to: Point, size: f64) {
        let (dx, dy) = (to.x - from.x, to.y - from.y);
        let length = (dx * dx + dy * dy).sqrt();
        if length < size {
            return;
        }
        let (ux, uy) = (dx / length, dy / length);
        let base = Point {
            x: to.x - ux * size,
            y: to.y - uy * size,
        };
        let side = size * 0.42;
        let corner = |sign: f64| Point {
            x: base.x - uy * side * sign,
            y: base.y + ux * side * sign,
        };
        self.polygon(class, &[to, corner(1.0), corner(-1.0)]);
    }

    pub(super) fn cross(&mut self, class: &str, at: Point) {
        const ARM: f64 = 5.0;
        for (from, to) in [((-ARM, -ARM), (ARM, ARM)), ((-ARM, ARM), (ARM, -ARM))] {
            let corner = |(x, y): (f64, f64)| Point {
                x: at.x + x,
                y: at.y + y,
            };
            self.line(class, corner(from), corner(to));
        }
    }

    /// Slanting lines over an area.
    pub(super) fn hatch(&mut self, class: &str, area: Area) {
        const STEP: f64 = 9.0;
        let mut lines = Vec::new();
        let mut x = area.x - area.height;
        while x < area.x + area.width {
            // From the bottom up to the right, cut off at both sides of the area.
            let left = x.max(area.x);
            let right = (x + area.height).min(area.x + area.width);
            if right > left {
                let bottom = area.y + area.height;
                let at = |it: f64| Point {
                    x: it,
                    y: bottom - (it - x),
                };
                lines.push(vec![at(left), at(right)]);
            }
            x += STEP;
        }
        if !lines.is_empty() {
            self.push(class, Shape::Lines(lines));
        }
    }

    /// Writes one line of text, with control characters escaped.
    pub fn text(&mut self, class: &str, at: Point, anchor: Anchor, words: &str) {
        let words = readable(words);
        self.push(class, Shape::Text { at, anchor, words });
    }
}

/// Text without control characters, most of which XML can't hold: they are written out, and white space is a blank.
pub(super) fn readable(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' | '\r' | '\t' | '\u{fffe}' | '\u{ffff}' => out.push(' '),
            c if visible::acts(c) => visible::push_written_out(&mut out, c),
            c => out.push(c),
        }
    }
    out
}

/// Which part of a text stands at its place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Anchor {
    /// Its left end.
    Start,
    /// Its middle.
    Middle,
    /// Its right end.
    End,
}

/// About how wide a text is at a size, whatever sans-serif font the reader has: rather too wide than too narrow.
pub(super) fn width(text: &str, size: f64) -> f64 {
    let ems: f64 = text
        .chars()
        .map(|c| match c {
            'i' | 'j' | 'l' | '.' | ',' | ':' | ';' | '\'' | '|' | '!' | ' ' => 0.34,
            'f' | 't' | 'r' | '(' | ')' | '-' | '"' => 0.43,
            'm' | 'w' | 'M' | 'W' | '→' | '…' | '⇄' | '=' => 0.9,
            c if c.is_ascii_uppercase() => 0.72,
            // It is written out.
            c if visible::acts(c) => 2.4,
            c if c.is_ascii() => 0.63,
            _ => 1.0,
        })
        .sum();
    ems * size
}

/// Breaks a text into lines of at most `width_max`, at blanks.
pub fn wrap(text: &str, size: f64, width_max: f64) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split_whitespace() {
        let line = lines.last_mut().expect("there is a line");
        if line.is_empty() {
            line.push_str(word);
        } else if width(line, size) + width(word, size) + 0.34 * size <= width_max {
            line.push(' ');
            line.push_str(word);
        } else {
            lines.push(word.to_owned());
        }
    }
    lines
}

/// What labels and marks have taken, and how many labels found no room.
#[derive(Debug, Default)]
pub(super) struct Room {
    taken: Vec<Area>,
    pub(super) left_out: usize,
}

impl Room {
    /// Keeps an area free of labels.
    pub(super) fn keep(&mut self, area: Area) {
        self.taken.push(area);
    }

    /// Takes the first of some areas that is free; counts a label as left out where none is.
    pub(super) fn take(&mut self, areas: impl IntoIterator<Item = Area>) -> Option<Area> {
        let free = |area: &Area| !self.taken.iter().any(|taken| taken.meets(area));
        let found = areas.into_iter().find(free);
        match found {
            Some(area) => self.taken.push(area),
            None => self.left_out += 1,
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_broken_at_blanks_and_a_long_word_stays_whole() {
        let text = "one two three";
        assert_eq!(wrap(text, 10.0, 1_000.0), [text]);
        assert_eq!(wrap(text, 10.0, 1.0), ["one", "two", "three"]);
        assert_eq!(wrap("", 10.0, 1.0), [""]);
    }

    #[test]
    fn labels_take_the_first_free_place_or_are_counted() {
        let at = |x: f64| Area {
            x,
            y: 0.0,
            width: 10.0,
            height: 10.0,
        };
        let mut room = Room::default();
        room.keep(at(0.0));
        assert_eq!(room.take([at(5.0), at(10.0)]), Some(at(10.0)));
        assert_eq!(room.take([at(5.0), at(15.0)]), None);
        assert_eq!(room.left_out, 1);
    }
}
