//! A lesson's charts. Their axes are those of the whole run, which they reveal as it advances.
//!
//! ```text
//!                             ╭ follower-1: is catching up       callouts
//!   follower-1: log entries behind the leader
//!        170 ┤            ▂▄▆█  peak: 166                        plots
//!          0 ┤▁▁▁▁▁▁▁▂▄▆██████▁▁▁▁▁▁▁▁▁▁▁▁▁
//!   follower-1 up to date ✗ down ░░ catches up                   lanes
//!             ┴0──────────┴500 ms─────────►                      axis
//! ```

mod lanes;
pub(crate) mod latency;
mod plot;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, Span};
use seedbed_view::view::chronicle::{Callout, Lane};
use seedbed_view::view::{Plot, Series, SeriesUnit, SeriesView, Tone, ticks};

use self::plot::{Chart, Layer};
use super::canvas::{Canvas, point, width};
use crate::theme::{Theme, Tint};

/// The width of the names and of the scale, unless a name is longer.
const GUTTER_MIN: i32 = 9;
/// The height below which a plot cannot be read, with its heading.
const PLOT_LINES_MIN: i32 = 3;

/// Quantities over time, with what explains them.
pub(crate) struct TimeChart<'a> {
    pub(crate) series: &'a SeriesView,
    pub(crate) lanes: &'a [Lane],
    pub(crate) callouts: &'a [Callout],
    /// The time up to which the run is revealed.
    pub(crate) now: Instant,
}

/// The columns that stand for the run's time.
#[derive(Clone, Copy)]
struct Axis {
    left: i32,
    columns: i32,
    length_ns: u64,
    now: Instant,
}

impl Axis {
    /// Returns the column of an instant. A later instant than the axis has is in the last column.
    fn x(self, at: Instant) -> i32 {
        let column = u128::from(at.as_nanos()) * self.columns as u128 / u128::from(self.length_ns);
        self.left + column.min(self.columns as u128 - 1) as i32
    }

    /// Returns the highest value in each column that the run has reached.
    fn resample(self, values: &[Option<u64>], count: usize) -> Vec<Option<u64>> {
        let columns = self.columns as usize;
        let highest = |column: usize| {
            let first = (2 * column + 1) * count / (2 * columns);
            let first = if count > columns {
                column * count / columns
            } else {
                first
            };
            let length = ((column + 1) * count / columns)
                .saturating_sub(first)
                .max(1);
            values
                .iter()
                .skip(first)
                .take(length)
                .copied()
                .max()
                .flatten()
        };
        Vec::from_iter((0..=(self.x(self.now) - self.left) as usize).map(highest))
    }
}

impl TimeChart<'_> {
    /// Draws the chart so that it fills `area`.
    pub(crate) fn draw(&self, theme: Theme, area: Rect, buffer: &mut Buffer) {
        let canvas = &mut Canvas::new(theme, area, buffer);
        let mut lanes = lanes::of_states(self.series);
        lanes.extend_from_slice(self.lanes);
        let names = lanes.iter().map(|lane| width(&lane.name) + 2);
        let left = names.fold(GUTTER_MIN, i32::max).min(canvas.width / 3);
        let axis = Axis {
            left,
            columns: (canvas.width - left).max(1),
            length_ns: self.series.length_ns(),
            now: self.now,
        };
        let mut charts = self.charts(axis);
        // Response times are the first to go if the plots would be cramped.
        if canvas.height - ((self.callouts.len() + lanes.len()) as i32) < 7 * charts.len() as i32 {
            charts.retain(|chart| chart.unit != SeriesUnit::Nanoseconds);
        }

        // The first plot and the axis always get their lines. Lanes without periods go first.
        let callouts = &self.callouts[..self.callouts.len().min(canvas.height as usize / 4)];
        let top = callouts.len() as i32;
        let room = canvas.height - top - 1;
        let plots_min = (charts.len().min(2) as i32 * PLOT_LINES_MIN).max(room / 3);
        while lanes.len() as i32 > (room - plots_min).max(0) {
            let quiet = lanes.iter().rposition(|lane| lane.periods.is_empty());
            lanes.remove(quiet.unwrap_or(lanes.len() - 1));
        }
        let lane_count = lanes.len() as i32;
        let is_roomy = room - 2 * lane_count > 5 * charts.len() as i32;
        let pitch = match charts.len() {
            0 => (room / lane_count.max(1)).max(1),
            _ => 1 + i32::from(is_roomy),
        };
        let plot_lines = room - pitch * lane_count;
        charts.truncate((plot_lines / PLOT_LINES_MIN).max(0) as usize);

        plot::draw_all(canvas, &charts, left, top..top + plot_lines);
        for (number, lane) in (1..).zip(&lanes) {
            lanes::draw(
                canvas,
                lane,
                axis,
                top + plot_lines + number * pitch - 1,
                pitch > 1,
            );
        }
        draw_axis(canvas, axis);
        lanes::draw_callouts(canvas, callouts, axis);
    }

    /// Returns a chart for each plot that says something. Named counts get a chart each.
    fn charts(&self, axis: Axis) -> Vec<Chart> {
        let (view, mut charts) = (self.series, Vec::new());
        let layer = |series: &Series| Layer {
            name: series.caption.clone(),
            tone: series.tone,
            values: axis.resample(&series.values, view.interval_count),
        };
        for plot in view.plots.iter().filter(|plot| !plot.series.is_empty()) {
            let chart = |heading: &str, series: &[Series], highest| Chart {
                heading: heading.to_owned(),
                layers: series.iter().map(layer).collect(),
                highest,
                unit: plot.unit.clone(),
            };
            match plot.unit {
                // Plots with unnamed series are of one quantity, so they share a scale.
                SeriesUnit::Count if plot.series[0].name.is_empty() => {
                    let highest = view.plots.iter().map(Plot::peak).max().unwrap_or(0);
                    charts.push(chart(&plot.title, &plot.series, highest));
                }
                SeriesUnit::Count => {
                    for series in &plot.series {
                        let unnamed = series.clone().with_caption("");
                        charts.push(chart(&series.caption, &[unnamed], plot.peak()));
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
                SeriesUnit::Nanoseconds if has_spike(plot) => {
                    charts.push(chart("Response time", &plot.series, plot.peak()));
                }
                _ => {}
            }
        }
        charts
    }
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

fn draw_axis(canvas: &mut Canvas<'_>, axis: Axis) {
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
    for nanos in (0..axis.length_ns.div_ceil(step)).map(|tick| tick * step) {
        let x = axis.x(Instant::from_nanos(nanos));
        let label = format!("┴{}", ticks::short(Span::from_nanos(nanos)));
        if x + width(&label) < canvas.width {
            canvas.text(point(x, y), &label, Tint::Dim);
        }
    }
}
