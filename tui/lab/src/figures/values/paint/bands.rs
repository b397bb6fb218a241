//! Draws the bands, with their values and the lines that land on them.

use seedbed_ordered::SortSlice;
use seedbed_view::view::values::{Change, PeriodKind};

use super::lines::landing_glyph;
use super::{Layout, Painter};
use crate::figures::canvas::{point, width};
use crate::figures::values::labels::{Owner, SIBLING_GAP, is_on_band, shorten};
use crate::figures::values::rows::LaneRows;
use crate::text;
use crate::theme::Ink;

/// A stretch of a band with one value.
pub(super) struct Segment<'a> {
    change: &'a Change,
    /// The value, or its siblings.
    text: &'a str,
    row: i32,
    from: i32,
    to: i32,
}

impl<'a> Painter<'a, '_> {
    /// Returns the segments of a band so far, from left to right.
    fn segments(&self, lane: usize) -> Vec<Segment<'a>> {
        let mut segments = Vec::new();
        for label in &self.layout.spacing.labels {
            let Owner::Change(index) = label.owner else {
                continue;
            };
            let change = &self.layout.view.changes[index];
            if change.lane == lane && self.has_come(change.when) {
                let (from, to, text) = (self.x(label.column), self.front, &*label.text);
                segments.push(Segment {
                    change,
                    text,
                    row: label.row,
                    from,
                    to,
                });
            }
        }
        segments.order_by_key(|segment| (segment.from, segment.change.when));
        for index in 1..segments.len() {
            segments[index - 1].to = segments[index].from;
        }
        segments
    }

    /// Draws a band without its values, and returns its segments.
    pub(super) fn band(&mut self, lane: usize) -> Vec<Segment<'a>> {
        let Some(rows) = self.layout.rows.lanes[lane] else {
            return Vec::new();
        };
        let segments = self.segments(lane);
        for segment in &segments {
            self.fill(segment, rows);
        }
        let hue_at = |x: i32| {
            let segment = segments.iter().rfind(|segment| segment.from <= x);
            segment.and_then(|segment| segment.change.values.first()?.hue)
        };
        if self.layout.view.lanes[lane].is_band {
            self.landings(lane, rows, &segments, &hue_at);
            self.stoppages(lane, rows, &hue_at);
        }
        segments
    }

    fn fill(&mut self, segment: &Segment<'_>, rows: LaneRows) {
        let values = &segment.change.values;
        let hue = |index: usize| {
            values
                .get(index % values.len().max(1))
                .and_then(|value| value.hue)
        };
        for y in rows.main - rows.reach..=rows.main + rows.reach {
            let (start, length) = (point(segment.from, y), segment.to - segment.from);
            // Siblings split the band into an upper and a lower half.
            if values.len() > 1 && y == rows.main {
                for x in 0..length {
                    self.canvas
                        .rule(start.offset(x, 0), "▀", Ink::Halves([hue(0), hue(1)]));
                }
            } else {
                self.canvas
                    .band(start, length, hue(usize::from(y > rows.main)));
            }
            if segment.from < segment.to {
                let edge = Ink::Mixed {
                    glyph: hue(0),
                    band: hue(0),
                };
                self.canvas.rule(point(segment.from, y), "▏", edge);
            }
        }
    }

    fn landings(
        &mut self,
        lane: usize,
        rows: LaneRows,
        segments: &[Segment<'_>],
        hue_at: &dyn Fn(i32) -> Option<u8>,
    ) {
        let layout = self.layout;
        for (index, line) in layout.view.lines.iter().enumerate() {
            let column = layout.columns.lines[index].to;
            let Some(from) = layout.rows.lanes[line.from] else {
                continue;
            };
            if line.to != lane || !layout.columns.shows(column) || !self.has_come(line.arrived) {
                continue;
            }
            let (x, goes_down) = (self.x(column), from.main < rows.main);
            let ink = match self.line_ink(line) {
                Ink::Tint(tint) => Ink::TintOnBand(tint, hue_at(x)),
                Ink::Value(glyph) => Ink::Mixed {
                    glyph,
                    band: hue_at(x),
                },
                ink => ink,
            };
            let takes_effect = segments.iter().any(|segment| segment.from == x);
            self.canvas.glyph(
                point(x, rows.main),
                landing_glyph(line, goes_down, takes_effect),
                ink,
            );
            if rows.reach > 0 {
                self.canvas.rule(
                    point(x, rows.main + if goes_down { -1 } else { 1 }),
                    "│",
                    ink,
                );
            }
        }
    }

    /// Shades a band while its node is down or paused.
    fn stoppages(&mut self, lane: usize, rows: LaneRows, hue_at: &dyn Fn(i32) -> Option<u8>) {
        let Layout { view, columns, .. } = self.layout;
        for (period, extent) in view.periods.iter().zip(&columns.periods) {
            if !is_on_band(view, period)
                || period.lane != lane
                || !columns.overlaps(*extent)
                || !self.has_come(period.from)
            {
                continue;
            }
            let from = self.x(extent.from);
            for x in from..self.end(extent.to, period.to).max(from + 1) {
                let is_down = period.kind == PeriodKind::Down;
                let ink = Ink::Mixed {
                    glyph: None,
                    band: hue_at(x).filter(|_| !is_down),
                };
                for y in rows.main - rows.reach..=rows.main + rows.reach {
                    if self.canvas.is_free(point(x, y)) {
                        self.canvas.glyph(point(x, y), "░", ink);
                    }
                }
            }
        }
    }

    /// Writes a segment's value in the first stretch that is long enough, or else in the longest.
    pub(super) fn value(&mut self, segment: &Segment<'_>) {
        let y = segment.row;
        let cells = Vec::from_iter(segment.from + 1..segment.to);
        let is_free = |x: &i32| self.canvas.is_free(point(*x, y));
        let stretches = cells
            .split(|x| !is_free(x))
            .filter(|stretch| stretch.len() > 3);
        let needed = width(segment.text) as usize + 2;
        let Some(stretch) = stretches
            .rev()
            .max_by_key(|stretch| stretch.len().min(needed))
        else {
            return;
        };
        // A fragment of a value would mislead, and its colour says as much.
        if stretch.len() < needed.min(10) {
            return;
        }
        let words = self.abbreviate(segment, stretch.len() - 2);
        let padded = format!(" {words} ");
        let (mut at, mut rest) = (point(stretch[0], y), &*padded);
        // Each sibling is written on its own colour.
        for (index, value) in segment.change.values.iter().enumerate() {
            let is_last = index + 1 == segment.change.values.len();
            let length = (1 + value.text.len() + SIBLING_GAP.len() - 1).min(rest.len());
            let (own, later) = rest
                .split_at_checked(length)
                .filter(|_| !is_last)
                .unwrap_or((rest, ""));
            at.x += self.canvas.text(at, own, Ink::OnBand(value.hue));
            rest = later;
        }
    }

    /// Shortens a value. If the start that fits is also another value's, the end is kept instead.
    fn abbreviate(&self, segment: &Segment<'_>, columns: usize) -> String {
        let start = shorten(segment.text, columns);
        let changes = self.layout.view.changes.iter();
        let mut others = changes.flat_map(|change| &change.values);
        let is_alike = |text: &str| text != segment.text && shorten(text, columns) == start;
        if segment.change.values.len() > 1 || !others.any(|other| is_alike(&other.text)) {
            return start;
        }
        let whole = text::fit(segment.text, usize::MAX);
        let opening = if whole.starts_with(['"', '[']) {
            &whole[..1]
        } else {
            ""
        };
        let ends = whole.char_indices().map(|(index, _)| {
            format!(
                "{opening}…{}",
                whole[index..].trim_start_matches([' ', '…'])
            )
        });
        { ends }
            .find(|end| text::width(end) <= columns)
            .unwrap_or(start)
    }
}
