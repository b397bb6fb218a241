//! Distributions of latency. The requests stand in a row from the fastest to the slowest, each as
//! high as it took, so a percentile is a place on the axis and a tail is a wall at its end.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_sim::{Instant, Span};
use seedbed_view::view::chronicle::Lane;
use seedbed_view::view::marks::Sign;
use seedbed_view::view::{Distribution, DistributionView, SeriesUnit, Tone, ticks};

use super::plot::{self, Chart, Layer};
use super::{GUTTER_MIN, PLOT_LINES_MIN};
use crate::figures::canvas::{Canvas, point};
use crate::theme::{Theme, Tint};

/// The latencies so far, on the scale of the whole run.
pub(crate) struct LatencyChart<'a> {
    pub(crate) so_far: &'a DistributionView,
    pub(crate) whole: &'a DistributionView,
    /// The lanes whose faults explain the slow requests.
    pub(crate) lanes: &'a [Lane],
    pub(crate) now: Instant,
}

impl LatencyChart<'_> {
    /// Draws the chart so that it fills `area`.
    pub(crate) fn draw(&self, theme: Theme, area: Rect, buffer: &mut Buffer) {
        let canvas = &mut Canvas::new(theme, area, buffer);
        let mut top = 0;
        for lane in self.lanes {
            let mut troubles = lane
                .periods
                .iter()
                .filter(|period| period.mark.sign != Sign::Routine);
            if let Some(period) = troubles.find(|period| period.from <= self.now && top < 2) {
                let length = ticks::short(period.to.min(self.now).since(period.from));
                let words = format!("{}: {}, for {length}", lane.name, period.mark.words);
                canvas.mark(point(0, top), &period.mark.sign.mark(words));
                top += 1;
            }
        }
        let slowest = self.whole.groups.iter().map(|group| group.percentile(100));
        let highest = slowest.max().unwrap_or_default().as_nanos();
        // The threshold for slow requests is at least the highest median.
        let medians = self.whole.groups.iter().map(|group| group.percentile(50));
        let usual = medians.max().unwrap_or_default().as_nanos();
        let limit = Span::from_nanos(ticks::step(usual.max(highest / 10)));
        let columns = (canvas.width - GUTTER_MIN).max(1);
        let bottom = canvas.height - 1;
        let groups = self
            .so_far
            .groups
            .iter()
            .take(((bottom - top) / PLOT_LINES_MIN).max(0) as usize);
        let charts =
            Vec::from_iter(groups.map(|group| chart(group, highest, limit, columns as u64)));
        plot::draw_all(canvas, &charts, GUTTER_MIN, top..bottom);

        for x in GUTTER_MIN..canvas.width {
            canvas.rule(point(x, bottom), "─", Tint::Dim);
        }
        canvas.text(point(GUTTER_MIN, bottom), "┴fastest request", Tint::Dim);
        canvas.text(
            point(GUTTER_MIN + columns / 2, bottom),
            "┴median",
            Tint::Dim,
        );
        canvas.text(
            point(canvas.width - 16, bottom),
            "slowest request┴",
            Tint::Dim,
        );
    }
}

fn chart(group: &Distribution, highest: u64, limit: Span, columns: u64) -> Chart {
    // Each column shows the slowest of its requests.
    let (total, mut values, mut seen) = (group.total(), Vec::new(), 0);
    for (latency, count) in &group.counts {
        seen += count;
        values.resize((seen * columns / total) as usize, Some(latency.as_nanos()));
    }
    let slow = group.counts.iter().filter(|(latency, _)| *latency > limit);
    let slow: u64 = slow.map(|(_, count)| count).sum();
    Chart {
        heading: format!(
            "{}: response times · {slow} of {total} took over {limit}",
            group.name
        ),
        layers: vec![Layer {
            name: String::new(),
            tone: Tone::Plain,
            values,
        }],
        highest,
        unit: SeriesUnit::Nanoseconds,
    }
}
