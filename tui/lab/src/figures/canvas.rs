//! A drawing surface that clips, merges braille dots, and finds room for labels.

use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;
use ratatui::style::Color;
use seedbed_view::view::marks::Mark;

use super::Hit;
use crate::text;
use crate::theme::{Ink, Theme, Tint};

/// A cell position relative to the top left corner of the canvas. It may lie outside the canvas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Point {
    pub(super) x: i32,
    pub(super) y: i32,
}

/// A position measured in braille dots, which are about as far apart vertically as horizontally.
#[derive(Clone, Copy)]
pub(super) struct Dot {
    pub(super) x: f32,
    pub(super) y: f32,
}

/// The style of a line.
#[derive(Clone, Copy)]
pub(super) struct Pen {
    pub(super) tint: Tint,
    /// The distance between dots, which is 1 for a solid line.
    pub(super) spacing: usize,
    pub(super) hit: Hit,
}

#[derive(Clone, Copy, PartialEq)]
enum Content {
    Empty,
    /// Part of a lane or a frame. Anything may be drawn over it.
    Rule,
    Dots(u8),
    /// Text. Lines pass behind it, and labels avoid it.
    Text,
}

pub(super) struct Canvas<'a> {
    pub(super) width: i32,
    pub(super) height: i32,
    theme: Theme,
    area: Rect,
    buffer: &'a mut Buffer,
    contents: Vec<Content>,
    hits: Vec<(Rect, Hit)>,
}

pub(super) const fn point(x: i32, y: i32) -> Point {
    Point { x, y }
}

pub(super) fn width(text: &str) -> i32 {
    text::width(text) as i32
}

impl Point {
    pub(super) fn offset(self, x: i32, y: i32) -> Self {
        point(self.x + x, self.y + y)
    }

    pub(super) fn centre(self) -> Dot {
        Dot {
            x: self.x as f32 * 2.0 + 1.0,
            y: self.y as f32 * 4.0 + 1.9,
        }
    }
}

impl Dot {
    pub(super) fn cell(self) -> Point {
        point((self.x / 2.0).floor() as i32, (self.y / 4.0).floor() as i32)
    }

    pub(super) fn towards(self, other: Self, share: f32) -> Self {
        Self {
            x: self.x + (other.x - self.x) * share,
            y: self.y + (other.y - self.y) * share,
        }
    }

    /// Returns the number of steps in a line to `other`.
    pub(super) fn steps_to(self, other: Self) -> usize {
        (other.x - self.x)
            .abs()
            .max((other.y - self.y).abs())
            .ceil()
            .max(1.0) as usize
    }
}

impl<'a> Canvas<'a> {
    pub(super) fn new(theme: Theme, area: Rect, buffer: &'a mut Buffer) -> Self {
        let area = area.intersection(buffer.area);
        Self {
            width: area.width.into(),
            height: area.height.into(),
            theme,
            area,
            buffer,
            contents: vec![Content::Empty; area.area() as usize],
            hits: Vec::new(),
        }
    }

    pub(super) fn into_hits(self) -> Vec<(Rect, Hit)> {
        self.hits
    }

    /// Makes `columns` cells of a row clickable.
    pub(super) fn hit(&mut self, at: Point, columns: i32, hit: Hit) {
        if self.index(at).is_some() && columns > 0 {
            let (x, y) = self.on_screen(at);
            let region = (
                Rect::new(x, y, columns.min(self.width - at.x) as u16, 1),
                hit,
            );
            if self.hits.last() != Some(&region) {
                self.hits.push(region);
            }
        }
    }

    /// Draws a glyph that lines and labels may cover.
    pub(super) fn rule(&mut self, at: Point, glyph: &str, ink: impl Into<Ink>) {
        self.put(at, glyph, ink.into(), Content::Rule);
    }

    /// Draws a glyph that lines and labels avoid.
    pub(super) fn glyph(&mut self, at: Point, glyph: &str, ink: impl Into<Ink>) {
        self.put(at, glyph, ink.into(), Content::Text);
    }

    /// Writes text, clipped at the right edge, and returns its width.
    pub(super) fn text(&mut self, at: Point, text: &str, ink: impl Into<Ink>) -> i32 {
        self.write(at, text, ink.into())
    }

    /// Writes a mark's sign and words, and returns their width.
    pub(super) fn mark(&mut self, at: Point, mark: &Mark) -> i32 {
        self.text(at, &mark.to_string(), Tint::from(mark.sign))
    }

    /// Paints `columns` cells of a row in the colour of a value. Without colours, adjacent values
    /// have different patterns.
    pub(super) fn band(&mut self, at: Point, columns: i32, hue: Option<u8>) {
        let pattern = hue.map_or("·", |hue| ["═", "━", "┅"][usize::from(hue % 3)]);
        self.fill(at, columns, pattern, Ink::Fill(hue));
    }

    /// Repeats a glyph in `columns` cells of a row, which lines and labels may cover.
    pub(super) fn fill(&mut self, at: Point, columns: i32, glyph: &str, ink: Ink) {
        let style = self.theme.ink(ink);
        for at in (0..columns).map(|x| at.offset(x, 0)) {
            if let Some(index) = self.index(at) {
                self.contents[index] = Content::Rule;
                self.cell(at).set_symbol(glyph).set_style(style);
            }
        }
    }

    /// Draws a frame with rounded corners, given its top left and bottom right cells.
    pub(super) fn frame(&mut self, first: Point, last: Point, ink: Ink) {
        for x in first.x + 1..last.x {
            self.rule(point(x, first.y), "─", ink);
            self.rule(point(x, last.y), "─", ink);
        }
        for y in first.y + 1..last.y {
            self.rule(point(first.x, y), "│", ink);
            self.rule(point(last.x, y), "│", ink);
        }
        self.rule(first, "╭", ink);
        self.rule(point(last.x, first.y), "╮", ink);
        self.rule(point(first.x, last.y), "╰", ink);
        self.rule(last, "╯", ink);
    }

    fn write(&mut self, at: Point, text: &str, ink: Ink) -> i32 {
        let Some(index) = self.index(at) else {
            return 0;
        };
        let room = (self.width - at.x) as usize;
        let (x, y) = self.on_screen(at);
        let (end, _) =
            self.buffer
                .set_stringn(x, y, text::fit(text, room), room, self.theme.ink(ink));
        self.contents[index..][..usize::from(end - x)].fill(Content::Text);
        i32::from(end - x)
    }

    /// Gives a cell the background colour that marks a fault.
    pub(super) fn shade(&mut self, at: Point) {
        let colour = match self.theme {
            Theme::Dark => Color::Indexed(236),
            Theme::Light => Color::Indexed(230),
            Theme::Mono => return,
        };
        if self.index(at).is_some() {
            self.cell(at).set_bg(colour);
        }
    }

    pub(super) fn line(&mut self, from: Dot, to: Dot, pen: Pen) {
        let steps = from.steps_to(to);
        for step in (0..=steps).step_by(pen.spacing) {
            self.dot(from.towards(to, step as f32 / steps as f32), pen);
        }
    }

    pub(super) fn dot(&mut self, dot: Dot, pen: Pen) {
        const BITS: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];
        let at = dot.cell();
        let bits = match self.index(at).map(|index| self.contents[index]) {
            None | Some(Content::Text) => return,
            Some(Content::Dots(bits)) => bits,
            Some(Content::Empty | Content::Rule) => 0,
        } | BITS[dot.x as usize % 2][dot.y as usize % 4];
        let glyph = char::from_u32(0x2800 + u32::from(bits)).unwrap_or(' ');
        self.put(
            at,
            glyph.encode_utf8(&mut [0; 4]),
            pen.tint.into(),
            Content::Dots(bits),
        );
        self.hit(at, 1, pen.hit);
    }

    /// Returns whether a cell is on the canvas and contains no text.
    pub(super) fn is_free(&self, at: Point) -> bool {
        self.index(at)
            .is_some_and(|index| self.contents[index] != Content::Text)
    }

    /// Returns whether a cell is on the canvas and nothing is drawn in it.
    pub(super) fn is_empty(&self, at: Point) -> bool {
        self.index(at)
            .is_some_and(|index| self.contents[index] == Content::Empty)
    }

    /// Returns the position in `places` at which a label `columns` wide covers the fewest cells
    /// that contain lines, preferring the first on a tie. The label may cover at most `covered_max`
    /// such cells, and never touches other text.
    pub(super) fn find_room(
        &self,
        places: &[Point],
        columns: i32,
        covered_max: usize,
    ) -> Option<Point> {
        let covered = |at: Point| {
            let cells = self
                .contents
                .get(self.index(at)?..=self.index(at.offset(columns - 1, 0))?)?;
            let is_text = |x| {
                self.index(at.offset(x, 0))
                    .is_some_and(|index| self.contents[index] == Content::Text)
            };
            if (-1..=columns).any(is_text) {
                return None;
            }
            Some(
                cells
                    .iter()
                    .filter(|it| matches!(it, Content::Dots(_)))
                    .count(),
            )
        };
        let (covered, at) = places
            .iter()
            .filter_map(|at| Some((covered(*at)?, *at)))
            .min_by_key(|it| it.0)?;
        (covered <= covered_max).then_some(at)
    }

    fn put(&mut self, at: Point, glyph: &str, ink: Ink, content: Content) {
        if let Some(index) = self.index(at) {
            self.contents[index] = content;
            let style = self.theme.ink(ink);
            self.cell(at).set_symbol(glyph).set_style(style);
        }
    }

    fn cell(&mut self, at: Point) -> &mut Cell {
        let position = self.on_screen(at);
        &mut self.buffer[position]
    }

    fn on_screen(&self, at: Point) -> (u16, u16) {
        (self.area.x + at.x as u16, self.area.y + at.y as u16)
    }

    fn index(&self, at: Point) -> Option<usize> {
        let is_inside = (0..self.width).contains(&at.x) && (0..self.height).contains(&at.y);
        is_inside.then(|| (at.y * self.width + at.x) as usize)
    }
}
