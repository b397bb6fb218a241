//! Draws the lines between lanes.

use seedbed_view::view::values::{Landing, Line};

use super::{Layout, Painter};
use crate::figures::canvas::point;
use crate::theme::Ink;

impl Painter<'_, '_> {
    /// Returns the colour of a line. The lines of one request overlap, so they share its colour.
    pub(super) fn line_ink(&self, line: &Line) -> Ink {
        let mut requests = self.layout.view.requests.iter();
        let own = requests.rfind(|request| request.lane == line.from && request.begun <= line.left);
        match own {
            Some(read) if read.is_result && line.landing == Landing::Read => self.request_ink(read),
            _ => Ink::Value(line.carries.hue),
        }
    }

    /// Draws the lines between lanes. Their landings are drawn with the bands.
    pub(super) fn lines(&mut self) {
        let Layout {
            view,
            columns,
            rows,
            ..
        } = self.layout;
        let (mut verticals, mut corners) = (Vec::new(), Vec::new());
        for ((line, route), extent) in view.lines.iter().zip(&rows.routes).zip(&columns.lines) {
            let (Some(route), Some(from), Some(to)) =
                (route, rows.lanes[line.from], rows.lanes[line.to])
            else {
                continue;
            };
            let has_arrived = self.has_come(line.arrived) && columns.shows(extent.to);
            let (ink, x) = (self.line_ink(line), self.x(extent.to));
            let goes_down = from.main < to.main;
            match route.track.filter(|_| route.is_elbow) {
                Some(track) if self.has_come(line.left) => {
                    let start = self.x(extent.from) + 1;
                    let end = if has_arrived {
                        x
                    } else {
                        self.front.min(x) - 1
                    };
                    for x in start..end {
                        self.canvas.rule(point(x, track), "─", ink);
                    }
                    if columns.shows(extent.from) {
                        verticals.push(Vertical::new(start, [from.main, track], ink));
                        corners.push((
                            point(start, track),
                            if goes_down { "╰" } else { "╭" },
                            "├",
                            ink,
                        ));
                    }
                    if has_arrived {
                        verticals.push(Vertical::new(x, [track, to.main], ink));
                        corners.push((
                            point(x, track),
                            if goes_down { "╮" } else { "╯" },
                            "┤",
                            ink,
                        ));
                    } else if end > start {
                        self.canvas.rule(point(end, track), "►", ink);
                    }
                }
                None if has_arrived => verticals.push(Vertical::new(x, [from.main, to.main], ink)),
                _ => {}
            }
            if has_arrived && !view.lanes[line.to].is_band {
                self.canvas
                    .glyph(point(x, to.main), landing_glyph(line, goes_down, true), ink);
            }
        }
        for vertical in &verticals {
            for y in vertical.rows.clone() {
                if self.canvas.is_free(point(vertical.x, y)) {
                    self.canvas.rule(point(vertical.x, y), "│", vertical.ink);
                }
            }
        }
        for (at, corner, junction, ink) in corners {
            let is_passed = verticals
                .iter()
                .any(|other| other.x == at.x && other.rows.contains(&at.y));
            self.canvas
                .rule(at, if is_passed { junction } else { corner }, ink);
        }
    }
}

/// The cells of a vertical line, between the rows that it joins.
struct Vertical {
    x: i32,
    rows: std::ops::Range<i32>,
    ink: Ink,
}

impl Vertical {
    fn new(x: i32, [start, end]: [i32; 2], ink: Ink) -> Self {
        let rows = start.min(end) + 1..start.max(end);
        Self { x, rows, ink }
    }
}

pub(super) fn landing_glyph(line: &Line, goes_down: bool, takes_effect: bool) -> &'static str {
    let [down, up] = match line.landing {
        Landing::Written if takes_effect => ["▼", "▲"],
        Landing::Written => ["▽", "△"],
        Landing::Read => ["◉", "◉"],
        Landing::Refused => ["┴", "┬"],
        Landing::Lost => ["╳", "╳"],
    };
    if goes_down { down } else { up }
}
