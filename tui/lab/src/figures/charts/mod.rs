//! The charts of lessons and panels. They reveal the run as it advances.
//!
//! ```text
//!                             ╭ follower-1: is catching up       caption
//!   follower-1: log entries behind the leader
//!        170 ┤            ▂▄▆█  peak: 166                        plots
//!          0 ┤▁▁▁▁▁▁▁▂▄▆██████▁▁▁▁▁▁▁▁▁▁▁▁▁
//!   follower-1 up to date ✗ down ░░ catches up                   lanes
//!             ┴0──────────┴500 ms─────────►                      axis
//! ```

mod lanes;
pub(crate) mod latency;
pub(crate) mod plot;

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, Span};
use seedbed_view::view::chronicle::{Callout, Lane};
use seedbed_view::view::{Plot, Series, SeriesUnit, SeriesView, Tone, ticks};

use self::plot::{Chart, Layer};
use super::canvas::{Canvas, point, width};
use super::{Detail, Hit};
use crate::theme::{Theme, Tint};

/// The width of the names and of the scale, unless a name is longer.
const GUTTER_MIN: i32 = 9;
/// The height below which a plot cannot be read, with its heading.
const PLOT_LINES_MIN: i32 = 3;
/// The height that a panel's plots keep before it shows the lanes that explain them.
const PANEL_PLOT_LINES: i32 = 4;

/// Quantities over time, with what explains them.
pub(crate) struct TimeChart<'a> {
    /// The plots, whose values divide `period` into `interval_count` intervals.
    pub(crate) charts: Vec<Chart>,
    pub(crate) interval_count: usize,
    pub(crate) period: Range<Instant>,
    /// The series whose values are states.
    pub(crate) states: Vec<Lane>,
    pub(crate) lanes: &'a [Lane],
    pub(crate) callouts: &'a [Callout],
    /// The width of the names and of the scale.
    pub(crate) gutter: i32,
    /// The time up to which the run is revealed.
    pub(crate) now: Instant,
    pub(crate) detail: Detail,
}

/// The columns that stand for a period of the run.
#[derive(Clone, Copy)]
struct Axis {
    left: i32,
    columns: i32,
    from: Instant,
    length_ns: u64,
    now: Instant,
}

impl Axis {
    /// Returns the column of an instant, or the nearest column if the axis does not have it.
    fn x(self, at: Instant) -> i32 {
        let offset = u128::from(at.as_nanos().saturating_sub(self.from.as_nanos()));
        let column = offset * self.columns as u128 / u128::from(self.length_ns);
        self.left + column.min(self.columns as u128 - 1) as i32
    }

    fn end(self) -> Instant {
        self.from + Span::from_nanos(self.length_ns)
    }

    /// Returns the number of columns that the run has reached.
    fn revealed(self) -> usize {
        (self.x(self.now) - self.left) as usize + usize::from(self.now >= self.from)
    }

    /// Returns the highest value in each column that the run has reached.
    fn resample(self, values: &[Option<u64>], count: usize) -> Vec<Option<u64>> {
        let columns = self.columns as usize;
        let highest = |column: usize| {
            let first = if count > columns {
                column * count / columns
            } else {
                (2 * column + 1) * count / (2 * columns)
            };
            let end = ((column + 1) * count / columns).max(first + 1);
            values.iter().take(end).skip(first).copied().max().flatten()
        };
        Vec::from_iter((0..self.revealed()).map(highest))
    }
}

impl<'a> TimeChart<'a> {
    /// Returns the chart of some series over the whole run.
    pub(crate) fn of_series(
        view: &SeriesView,
        lanes: &'a [Lane],
        callouts: &'a [Callout],
        now: Instant,
        detail: Detail,
    ) -> Self {
        let states = lanes::of_states(view);
        let names = states.iter().chain(lanes).map(|lane| width(&lane.name) + 2);
        Self {
            charts: charts(view, detail),
            interval_count: view.interval_count,
            period: Instant::ZERO..Instant::from_nanos(view.length_ns()),
            gutter: names.fold(GUTTER_MIN, i32::max),
            states,
            lanes,
            callouts,
            now,
            detail,
        }
    }

    /// Returns the height at which every series can be read.
    pub(in crate::figures) fn lines_min(&self) -> usize {
        let plots = self.charts.len() * PANEL_PLOT_LINES as usize;
        usize::from(!self.callouts.is_empty()) + plots + self.states.len() + 1
    }

    /// Draws the chart so that it fills `area`.
    pub(crate) fn draw(&self, theme: Theme, area: Rect, buffer: &mut Buffer) -> Vec<(Rect, Hit)> {
        let mut canvas = Canvas::new(theme, area, buffer);
        self.paint(&mut canvas);
        canvas.into_hits()
    }

    pub(in crate::figures) fn paint(&self, canvas: &mut Canvas<'_>) {
        let is_lesson = self.detail == Detail::Lesson;
        let left = self
            .gutter
            .min(canvas.width / if is_lesson { 3 } else { 2 });
        let axis = Axis {
            left,
            columns: (canvas.width - left).max(1),
            from: self.period.start,
            length_ns: self.period.end.since(self.period.start).as_nanos().max(1),
            now: self.now,
        };
        let mut lanes = Vec::from_iter(self.states.iter().chain(self.lanes));
        let mut charts = self.charts.clone();
        for layer in charts.iter_mut().flat_map(|chart| &mut chart.layers) {
            layer.values = axis.resample(&layer.values, self.interval_count);
        }
        // The caption and the axis always get their lines.
        let top = i32::from(!self.callouts.is_empty());
        let room = canvas.height - top - 1;
        // In a lesson, response times are the first to go if the plots would be cramped.
        if is_lesson && room + 1 - (lanes.len() as i32) < 7 * charts.len() as i32 {
            charts.retain(|chart| chart.unit != SeriesUnit::Nanoseconds);
        }

        // Lanes give way to the plots, and those without periods go first.
        let plots_min = match self.detail {
            Detail::Lesson => (charts.len().min(2) as i32 * PLOT_LINES_MIN).max(room / 3),
            Detail::Panel => charts.len() as i32 * PANEL_PLOT_LINES,
        };
        while lanes.len() as i32 > (room - plots_min).max(0) {
            let quiet = lanes
                .iter()
                .rposition(|lane| lane.periods.is_empty() && lane.usual.is_some());
            lanes.remove(quiet.unwrap_or(lanes.len() - 1));
        }
        let lane_count = lanes.len() as i32;
        let is_roomy = room - 2 * lane_count > 5 * charts.len() as i32;
        let pitch = match charts.len() {
            0 => (room / lane_count.max(1)).max(1),
            _ => 1 + i32::from(is_roomy),
        };
        let plot_lines = room - pitch * lane_count;
        let lines_min = if is_lesson { PLOT_LINES_MIN } else { 1 };
        charts.truncate((plot_lines / lines_min).max(0) as usize);

        plot::draw_all(canvas, &charts, left, top..top + plot_lines);
        for (number, lane) in (1..).zip(&lanes) {
            let y = top + plot_lines + number * pitch - 1;
            lanes::draw(canvas, lane, axis, y, pitch > 1);
        }
        draw_axis(canvas, axis, self.detail);
        lanes::draw_caption(canvas, self.callouts, axis);
    }
}

/// Returns a chart for each plot, unless it says nothing in a lesson. Named counts get a chart each.
fn charts(view: &SeriesView, detail: Detail) -> Vec<Chart> {
    // A panel's table and notes use the names, and a lesson has neither.
    let name = |series: &Series| match detail {
        Detail::Lesson => series.caption.clone(),
        Detail::Panel => series.name.clone(),
    };
    let mut charts = Vec::new();
    for plot in view.plots.iter().filter(|plot| !plot.series.is_empty()) {
        let chart = |heading: &str, series: &[Series], highest| {
            let layer = |series: &Series| Layer {
                name: name(series),
                tone: series.tone,
                values: series.values.clone(),
            };
            Chart {
                heading: heading.to_owned(),
                layers: series.iter().map(layer).collect(),
                highest,
                unit: plot.unit.clone(),
                follower: None,
            }
        };
        match plot.unit {
            // Plots with unnamed series are of one quantity, so they share a scale.
            SeriesUnit::Count if plot.series[0].name.is_empty() => {
                let highest = view.plots.iter().map(Plot::peak).max().unwrap_or(0);
                charts.push(chart(&plot.title, &plot.series, highest));
            }
            SeriesUnit::Count => {
                for series in &plot.series {
                    let unnamed = Series::new("", series.tone, series.values.clone());
                    charts.push(chart(&name(series), &[unnamed], plot.peak()));
                }
            }
            SeriesUnit::PerInterval => {
                let rates = stacked_rates(view, plot);
                let highest = rates.iter().filter_map(Series::peak).max().unwrap_or(0);
                charts.push(chart(
                    &format!("{} per second", plot.title),
                    &rates,
                    highest,
                ));
            }
            SeriesUnit::Nanoseconds if detail == Detail::Panel || has_spike(plot) => {
                charts.push(chart("Response time", &plot.series, plot.peak()));
            }
            _ => {}
        }
    }
    charts
}

/// Converts a plot to rates per second. Failures stand on the first series, and in front of the rest.
fn stacked_rates(view: &SeriesView, plot: &Plot) -> Vec<Series> {
    let mut rates = plot.series.clone();
    rates[1..].order_by_key(|series| series.tone != Tone::Bad);
    for series in &mut rates {
        for (value, first) in series.values.iter_mut().zip(&plot.series[0].values) {
            let base = first.filter(|_| series.tone == Tone::Bad).unwrap_or(0);
            *value = value.map(|count| view.rate(base + count).ceil() as u64);
        }
    }
    for series in rates[1..]
        .iter_mut()
        .filter(|series| series.tone == Tone::Plain)
    {
        series.tone = Tone::Quiet;
    }
    rates
}

/// Returns whether a plot rises far above its usual values. Otherwise it explains nothing.
fn has_spike(plot: &Plot) -> bool {
    let mut values = Vec::from_iter(plot.series[0].values.iter().flatten());
    values.order();
    let usual = values.get(values.len() / 4);
    usual.is_some_and(|usual| plot.peak() / 10 > **usual)
}

/// Draws the time axis. In a panel, it also points to the current time.
fn draw_axis(canvas: &mut Canvas<'_>, axis: Axis, detail: Detail) {
    const LABEL_COLUMNS: i32 = 10;
    let y = canvas.height - 1;
    for x in axis.left..canvas.width {
        canvas.rule(
            point(x, y),
            if x + 1 < canvas.width { "─" } else { "►" },
            Tint::Dim,
        );
    }
    let step = ticks::step(axis.length_ns / (axis.columns / LABEL_COLUMNS).max(1) as u64);
    let ticks = axis.from.as_nanos().div_ceil(step)..axis.end().as_nanos().div_ceil(step);
    // The pointer must not cover part of a label.
    let pointer = (detail == Detail::Panel).then(|| axis.x(axis.now));
    let mut free = 0;
    for nanos in ticks.map(|tick| tick * step) {
        let x = axis.x(Instant::from_nanos(nanos));
        let label = match axis.from {
            Instant::ZERO => format!("┴{}", ticks::short(Span::from_nanos(nanos))),
            // Three digits cannot tell the ticks of a short, late period apart.
            _ => format!("┴{}", ticks::clock_label(nanos)),
        };
        let end = x + width(&label);
        if x >= free && end < canvas.width && pointer.is_none_or(|at| at <= x || at >= end) {
            free = x + canvas.text(point(x, y), &label, Tint::Dim);
        }
    }
    if let Some(x) = pointer {
        let glyph = match axis.now {
            now if now < axis.from => "←",
            now if now > axis.end() => "→",
            _ => "▲",
        };
        canvas.glyph(point(x, y), glyph, Tint::Accent);
    }
}
