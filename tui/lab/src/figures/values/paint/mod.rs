//! Draws a story that has been laid out, up to the present.

mod bands;
mod legend;
mod lines;

use seedbed_sim::Instant;
use seedbed_text::words::counted;
use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::values::{PeriodKind, Request, When};

use super::Layout;
use super::labels::{BAR_LENGTH, Label, Owner, is_on_band, outcome_words, period_words, success};
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

struct Painter<'a, 'c> {
    canvas: &'a mut Canvas<'c>,
    layout: &'a Layout<'a>,
    /// The position of the left edge, after the names.
    left: i32,
    /// The position up to which the bands are drawn.
    front: i32,
    now: When,
}

/// Draws everything up to `now`. Later layers cover earlier ones, and no line covers a text.
pub(super) fn paint(canvas: &mut Canvas<'_>, layout: &Layout<'_>, left: i32, now: When) {
    let mut painter = Painter {
        canvas,
        layout,
        left,
        front: 0,
        now,
    };
    painter.front = painter.find_front();
    painter.names();
    painter.axis();
    painter.legend(layout.rows.axis + 1);
    painter.request_bars();
    painter.period_lines();
    painter.lines();
    let bands = Vec::from_iter((0..layout.view.lanes.len()).map(|lane| painter.band(lane)));
    painter.disagreement();
    for label in &layout.spacing.labels {
        painter.label(label);
    }
    // The values come last, and take the stretches of their bands that are left.
    for segment in bands.iter().flatten() {
        painter.value(segment);
    }
}

impl<'a> Painter<'a, '_> {
    fn has_come(&self, when: When) -> bool {
        when.event <= self.now.event
    }

    /// Returns the position of a column, or of the edge that it is beyond.
    fn x(&self, column: usize) -> i32 {
        let spacing = &self.layout.spacing;
        self.left + spacing.x.get(column).unwrap_or(&spacing.width)
    }

    /// Returns the position at which something ends, or the front if that is still to come.
    fn end(&self, column: usize, when: Option<When>) -> i32 {
        match when {
            Some(when) if self.has_come(when) => self.x(column).min(self.front),
            _ => self.front,
        }
    }

    /// Returns the position of the next column, or further right if a value needs the room.
    fn find_front(&self) -> i32 {
        let Layout {
            view,
            columns,
            spacing,
            ..
        } = self.layout;
        let count = columns.disagreement.unwrap_or(columns.times.len());
        let last = self.x(count) - if columns.disagreement.is_some() { 1 } else { 0 };
        let next = (0..count).find(|column| !self.has_come(columns.times[*column]));
        let Some(next) = next else { return last };
        let mut front = (self.x(next) - 1).max(self.x(next.saturating_sub(1)) + BAR_LENGTH + 1);
        for label in &spacing.labels {
            if matches!(label.owner, Owner::Change(index) if self.has_come(view.changes[index].when))
            {
                front = front.max(self.x(label.column) + label.width + 1);
            }
        }
        front.min(last)
    }

    fn names(&mut self) {
        let Layout { view, rows, .. } = self.layout;
        let room = self.left as usize - 1;
        let mut previous = None;
        for (lane, rows) in view.lanes.iter().zip(&rows.lanes) {
            let Some(rows) = rows else { continue };
            let mut at = point(0, rows.main);
            if let Some(key) = &lane.key {
                self.canvas
                    .text(at.offset(1, 0), &text::fit(key, room - 1), Tint::Dim);
                at.y = rows.notes;
            }
            if lane.key.is_none() || previous != Some(&lane.name) {
                let columns = self
                    .canvas
                    .text(at, &text::fit(&lane.name, room), Tint::Strong);
                if let Some(node) = lane.node {
                    self.canvas.hit(at, columns, Hit::Node(node));
                }
            }
            previous = lane.key.as_ref().map(|_| &lane.name);
        }
    }

    fn axis(&mut self) {
        let (columns, y) = (&self.layout.columns, self.layout.rows.axis);
        self.canvas.text(point(0, y), "not to scale", Tint::Dim);
        for x in self.left..self.canvas.width {
            self.canvas.rule(point(x, y), "─", Tint::Dim);
        }
        self.canvas
            .glyph(point(self.canvas.width - 1, y), "►", Tint::Dim);
        // The story began before the left edge.
        let mut free = self.left;
        if columns.edge > 0 {
            free += self.canvas.text(point(self.left, y), "◄ more", Tint::Dim) + 1;
        }
        let mut end = self.canvas.width;
        if let omitted @ 1.. = self.layout.rows.omitted {
            let words = format!("► {} hidden", counted(omitted, "lane"));
            end -= width(&words);
            self.canvas.text(point(end, y), &words, Tint::Dim);
        }
        let mut previous = String::new();
        for column in columns.edge + 1..columns.disagreement.unwrap_or(columns.times.len()) {
            let (when, x) = (columns.times[column], self.x(column));
            let tick = format!("┴{}", text::short(when.at.since(Instant::ZERO)));
            if self.has_come(when) && x >= free && x + width(&tick) < end && tick != previous {
                let columns = self.canvas.text(point(x, y), &tick, Tint::Dim);
                self.canvas.hit(point(x, y), columns, Hit::Time(when.at));
                (free, previous) = (x + columns + 1, tick);
            }
        }
    }

    /// Draws the dashes that follow the words of a fault or a lock.
    fn period_lines(&mut self) {
        let Layout {
            view,
            columns,
            rows,
            ..
        } = self.layout;
        for (period, extent) in view.periods.iter().zip(&columns.periods) {
            let Some(rows) = rows.lanes[period.lane] else {
                continue;
            };
            let is_band = view.lanes[period.lane].is_band;
            let glyph = match period.kind {
                PeriodKind::Fault if !period.words.is_empty() => "╌",
                PeriodKind::Held if !period.words.is_empty() => "┈",
                PeriodKind::Down | PeriodKind::Paused if !is_band => "░",
                _ => continue,
            };
            if columns.overlaps(*extent) && self.has_come(period.from) {
                let y = if glyph == "░" {
                    rows.main
                } else {
                    rows.notes
                };
                for x in self.x(extent.from)..self.end(extent.to, period.to) {
                    if self.canvas.is_free(point(x, y)) {
                        self.canvas.rule(point(x, y), glyph, period_words(period).1);
                    }
                }
            }
        }
    }

    fn request_bars(&mut self) {
        let Layout {
            view,
            columns,
            rows,
            ..
        } = self.layout;
        for (index, (request, extent)) in view.requests.iter().zip(&columns.requests).enumerate() {
            let Some(rows) = rows.lanes[request.lane] else {
                continue;
            };
            if !columns.overlaps(*extent) || !self.has_come(request.begun) {
                continue;
            }
            let (start, ink) = (
                point(self.x(extent.from), rows.main),
                self.request_ink(request),
            );
            let mut labels = self.layout.spacing.labels.iter();
            let ending = labels.find(|label| label.owner == Owner::Ending(index));
            let end = self.x(extent.to) + ending.map_or(0, |label| label.offset);
            let end = if self.has_come(request.ended) {
                end
            } else {
                end.min(self.front)
            };
            for x in start.x..end {
                self.canvas.rule(point(x, rows.main), "━", ink);
            }
            if columns.shows(extent.from) {
                self.canvas.glyph(start, "●", ink);
                self.canvas
                    .hit(start, end - start.x, Hit::Event(request.begun.event));
            }
        }
    }

    /// Returns the mark that ends a request now, if it is not a plain tick.
    fn ending(&self, request: &'a Request) -> Option<&'a Mark> {
        let verdict = request
            .verdict
            .as_ref()
            .filter(|(when, _)| self.has_come(*when));
        verdict.map(|(_, mark)| mark).or(request.failure.as_ref())
    }

    fn request_ink(&self, request: &'a Request) -> Ink {
        let has_ended = self.has_come(request.ended);
        match self.ending(request) {
            _ if request.is_result && !has_ended => Tint::Plain.into(),
            // A write keeps the colour of its value, which leads the eye to its bands.
            Some(mark) if mark.sign == Sign::Harm && request.is_result => Tint::Bad.into(),
            _ if request.object.hue.is_none() => Tint::Plain.into(),
            _ => Ink::Value(request.object.hue),
        }
    }

    fn disagreement(&mut self) {
        let Layout {
            view,
            columns,
            rows,
            ..
        } = self.layout;
        let (Some(disagreement), Some(column)) = (&view.disagreement, columns.disagreement) else {
            return;
        };
        let [Some(first), Some(second)] = disagreement.lanes.map(|lane| rows.lanes[lane]) else {
            return;
        };
        if self.has_come(disagreement.when) {
            let (x, top, bottom) = (
                self.x(column),
                first.main.min(second.main),
                first.main.max(second.main),
            );
            for y in top + 1..bottom {
                self.canvas.rule(point(x, y), "│", Tint::Bad);
            }
            self.canvas.text(point(x - 1, top), "─╮", Tint::Bad);
            self.canvas.text(point(x - 1, bottom), "─╯", Tint::Bad);
        }
    }

    fn label(&mut self, label: &Label) {
        let view = self.layout.view;
        let at = point(self.x(label.column) + label.offset, label.row);
        let mut words = label.text.clone();
        let (when, ink) = match label.owner {
            Owner::Change(_) | Owner::Glyph => return,
            Owner::Request(index) => {
                let request = &view.requests[index];
                if request.is_result && !self.has_come(request.ended) {
                    words = text::fit(&request.verb, label.width as usize);
                }
                (request.begun, self.request_ink(request))
            }
            Owner::Ending(index) => {
                let request = &view.requests[index];
                let tick = success(request);
                let mark = self.ending(request).unwrap_or(&tick);
                words = outcome_words(mark, label.width);
                // A plain success is routine, so its tick is not green.
                let ink = if *mark == tick {
                    self.request_ink(request)
                } else {
                    Tint::from(mark.sign).into()
                };
                (request.ended, ink)
            }
            Owner::Line(index) => {
                let line = &view.lines[index];
                let is_elbow = self.layout.rows.routes[index].is_some_and(|route| route.is_elbow);
                if !self.has_come(line.arrived) && !words.is_empty() {
                    words = text::fit(&format!(" {} ", label.early), label.width as usize);
                }
                (
                    if is_elbow && !label.early.is_empty() {
                        line.left
                    } else {
                        line.arrived
                    },
                    self.line_ink(line),
                )
            }
            Owner::Period(index) => {
                let period = &view.periods[index];
                let tint = period_words(period).1;
                words.push(' ');
                (
                    period.from,
                    if is_on_band(view, period) {
                        Ink::TintOnBand(tint, None)
                    } else {
                        tint.into()
                    },
                )
            }
            Owner::Remark(index) => {
                let remark = &view.remarks[index];
                (remark.when, Tint::from(remark.mark.sign).into())
            }
            Owner::Disagreement => {
                let parting = view
                    .disagreement
                    .as_ref()
                    .map(|disagreement| disagreement.when);
                (parting.unwrap_or(When::START), Tint::Bad.into())
            }
        };
        if self.has_come(when) {
            let room = (self.canvas.width - at.x).max(0) as usize;
            let words = if width(&words) as usize > room {
                words.trim_end()
            } else {
                &words
            };
            self.canvas.text(at, words, ink);
        }
    }
}
