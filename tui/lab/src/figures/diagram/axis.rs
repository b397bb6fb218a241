//! The time axis and the line that marks the present.

use seedbed_sim::{Instant, Span};
use seedbed_view::view::{TimeAxis, ticks};

use super::Plot;
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, point, width};
use crate::theme::Tint;

/// The minimum distance between ticks in a linear section of the axis, in columns.
const TICK_COLUMNS: f32 = 12.0;

pub(super) fn draw(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    let (diagram, row) = (plot.diagram, plot.axis_row);
    for x in plot.left..=plot.right {
        let position =
            i64::from(x - plot.left) * TimeAxis::WIDTH / i64::from(plot.right - plot.left);
        canvas.rule(point(x, row), "─", Tint::Dim);
        canvas.hit(point(x, row), 1, Hit::Time(diagram.axis.instant(position)));
    }
    let now = plot.column(diagram.to);
    for y in 0..row {
        canvas.rule(point(now, y), "│", Tint::Dim);
    }
    canvas.text(point(now, row), "┴ now ", Tint::Accent);

    // Collect the linear sections of the axis, which lie between the compressed sections.
    let mut stretches: Vec<(Instant, Instant)> = Vec::new();
    let mut breaks = Vec::new();
    for pair in diagram.axis.points.windows(2) {
        let (from, to) = (pair[0].at.max(diagram.from), pair[1].at.min(diagram.to));
        match stretches.last_mut() {
            _ if from >= to => {}
            _ if pair[1].is_compressed => {
                let x = (plot.column(to) - 2).max(plot.column(from));
                if x < now {
                    canvas.rule(point(x, row), "≈", Tint::Plain);
                    breaks.push(x);
                }
                stretches.push((to, to));
            }
            Some(last) => last.1 = to,
            None => stretches.push((from, to)),
        }
    }
    // Isolated events between two axis breaks are labelled last.
    for is_single in [false, true] {
        for &(from, to) in &stretches {
            if (plot.column(to) - plot.column(from) < 3) == is_single {
                draw_ticks(canvas, plot, &breaks, from, to);
            }
        }
    }
}

/// Labels the round-numbered times within a linear section of the axis. Also labels the start of
/// the section, unless the edge of the plot cuts it off.
fn draw_ticks(
    canvas: &mut Canvas<'_>,
    plot: &Plot<'_>,
    breaks: &[i32],
    from: Instant,
    to: Instant,
) {
    let columns = (plot.dot(to, 0).x - plot.dot(from, 0).x) / 2.0;
    let least = (to.since(from).as_nanos() as f32 * TICK_COLUMNS / columns.max(0.01)) as u64;
    let power = 10_u64.pow(least.max(1_000).ilog10().min(17));
    let step = ticks::step(least.max(1_000));
    let time = if plot.diagram.to.since(Instant::ZERO) < Span::LONG {
        ticks::decimal_label
    } else {
        ticks::clock_label
    };
    let mut tick = |nanos: u64, precision: u64| {
        let mut label = format!("┴{}", time(nanos / precision * precision));
        let at = point(plot.column(Instant::from_nanos(nanos)), plot.axis_row);
        if breaks
            .iter()
            .any(|x| (at.x + 1..at.x + width(&label)).contains(x))
        {
            label.push('≈');
        }
        if canvas.find_room(&[at], width(&label), 0).is_some() {
            canvas.text(at, &label, Tint::Dim);
        }
    };
    if plot.column(from) > plot.left {
        tick(
            from.as_nanos(),
            if columns < 3.0 && from.as_nanos() >= 10_000_000 {
                1_000_000
            } else {
                power.min(1_000_000)
            },
        );
    }
    if columns >= 3.0 {
        for multiple in (from.as_nanos().div_ceil(step)..=to.as_nanos() / step).take(64) {
            tick(multiple * step, 1);
        }
    }
}
