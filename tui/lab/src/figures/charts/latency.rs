//! Distributions of latency. The requests stand in a row from the fastest to the slowest, each as
//! high as it took, so a percentile is a place on the axis and a tail is a wall at its end.

use seedbed_sim::{Instant, Span};
use seedbed_text::words::counted;
use seedbed_view::view::chronicle::Lane;
use seedbed_view::view::marks::Sign;
use seedbed_view::view::{Distribution, DistributionView, PERCENTILES, SeriesUnit, Tone, ticks};

use super::plot::{self, Chart, Layer};
use super::{GUTTER_MIN, PANEL_PLOT_LINES, PLOT_LINES_MIN};
use crate::figures::Detail;
use crate::figures::canvas::{Canvas, point};
use crate::theme::Tint;

/// The latencies so far, on the scale of the whole run.
pub(crate) struct LatencyChart<'a> {
    pub(crate) so_far: &'a DistributionView,
    pub(crate) whole: &'a DistributionView,
    /// The lanes whose faults explain the slow requests.
    pub(crate) lanes: &'a [Lane],
    pub(crate) now: Instant,
}

impl LatencyChart<'_> {
    /// Returns the height at which every distribution can be read.
    pub(in crate::figures) fn lines_min(&self) -> usize {
        2 + self.whole.groups.len() * PANEL_PLOT_LINES as usize
    }

    pub(in crate::figures) fn draw(&self, canvas: &mut Canvas<'_>, detail: Detail) {
        // The caption is the first trouble of the first lane that has had any.
        let mut periods = self
            .lanes
            .iter()
            .flat_map(|lane| lane.periods.iter().map(move |period| (lane, period)));
        let trouble = periods
            .find(|(_, period)| period.mark.sign != Sign::Routine && period.from <= self.now);
        if let Some((lane, period)) = trouble {
            let length = ticks::short(period.to.min(self.now).since(period.from));
            let words = format!("{}: {}, for {length}", lane.name, period.mark.words);
            canvas.mark(point(0, 0), &period.mark.sign.mark(words));
        }
        let top = i32::from(trouble.is_some());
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
        let charts = Vec::from_iter(
            groups.map(|group| chart(group, highest, limit, columns as u64, detail)),
        );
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

fn chart(group: &Distribution, highest: u64, limit: Span, columns: u64, detail: Detail) -> Chart {
    // Each column shows the slowest of its requests.
    let (total, mut values, mut seen) = (group.total(), Vec::new(), 0);
    for (latency, count) in &group.counts {
        seen += count;
        values.resize((seen * columns / total) as usize, Some(latency.as_nanos()));
    }
    let slow = group.counts.iter().filter(|(latency, _)| *latency > limit);
    let slow: u64 = slow.map(|(_, count)| count).sum();
    let mut heading = format!(
        "{}: response times · {slow} of {total} took over {limit}",
        group.name
    );
    if detail == Detail::Panel {
        heading = format!("{}: {}", group.name, counted(total as usize, "request"));
        for (name, percent) in PERCENTILES {
            heading += &format!(" · {name} {}", ticks::short(group.percentile(percent)));
        }
    }
    Chart {
        heading,
        follower: None,
        layers: vec![Layer {
            name: String::new(),
            tone: Tone::Plain,
            values,
        }],
        highest,
        unit: SeriesUnit::Nanoseconds,
    }
}
