//! The lanes under a chart, and the callouts above it.

use seedbed_scenarios::view::chronicle::{Callout, Lane, Period};
use seedbed_scenarios::view::marks::Sign;
use seedbed_scenarios::view::{SeriesUnit, SeriesView};
use seedbed_sim::Instant;

use super::Axis;
use crate::figures::canvas::{Canvas, point, width};
use crate::text;
use crate::theme::{Ink, Tint};

/// Returns a lane for each series whose values are states.
pub(super) fn of_states(view: &SeriesView) -> Vec<Lane> {
    let mut lanes = Vec::new();
    for (plot, series) in view.all_series() {
        let SeriesUnit::States(states) = &plot.unit else {
            continue;
        };
        let (mut periods, mut to) = (Vec::new(), Instant::ZERO);
        for alike in series.values.chunk_by(PartialEq::eq) {
            let from = to;
            to = Instant::from_nanos(from.as_nanos() + view.interval_ns * alike.len() as u64);
            let mark = alike[0].map(|state| Sign::Routine.mark(&states[state as usize].1));
            periods.extend(mark.map(|mark| Period { from, to, mark }));
        }
        lanes.push(Lane {
            name: series.name.clone(),
            usual: None,
            periods,
        });
    }
    lanes
}

/// Draws a lane up to the current time, with the words of each state at its start.
pub(super) fn draw(canvas: &mut Canvas<'_>, lane: &Lane, axis: Axis, y: i32) {
    // Each column has the last period that covers it, so that even the shortest one shows.
    let mut columns: Vec<Option<&Period>> = vec![None; (axis.x(axis.now) + 1 - axis.left) as usize];
    let begun = lane.periods.iter().filter(|period| period.from <= axis.now);
    for period in begun.filter(|period| period.from.as_nanos() < axis.length_ns) {
        let (first, last) = (
            axis.x(period.from),
            axis.x(period.to.max(period.from).min(axis.now)),
        );
        // A routine period that ends under another would be hidden by it.
        let last = last + i32::from(first == last && period.mark.sign == Sign::Routine);
        let covered = columns.iter_mut().take((last + 1 - axis.left) as usize);
        covered
            .skip((first - axis.left) as usize)
            .for_each(|column| *column = Some(period));
    }
    if lane.usual.is_some() || columns.iter().any(Option::is_some) {
        let name = text::fit(&lane.name, (axis.left - 1).max(0) as usize);
        canvas.text(point(0, y), &name, Tint::Strong);
    }
    let (mut x, mut labels) = (axis.left, Vec::new());
    for stretch in columns.chunk_by(|one, next| one.map(|it| &it.mark) == next.map(|it| &it.mark)) {
        let length = stretch.len() as i32;
        match (stretch[0].map(|period| &period.mark), &lane.usual) {
            (Some(mark), _) if mark.sign != Sign::Routine => {
                (x..x + length).for_each(|x| canvas.rule(point(x, y), "░", Tint::from(mark.sign)));
                labels.push((
                    x,
                    length,
                    mark.to_string(),
                    Ink::from(Tint::from(mark.sign)),
                ));
            }
            (Some(mark), _) => {
                // Equal states have equal colours, none of which is that of the usual state.
                let first = lane
                    .periods
                    .iter()
                    .filter(|period| period.mark.sign == Sign::Routine);
                let number = first.take_while(|period| period.mark != *mark).count();
                let hue = Some(1 + (number % 5) as u8);
                canvas.band(point(x, y), length, hue);
                labels.push((x, length, format!(" {}", mark.words), Ink::OnBand(hue)));
            }
            (None, Some(usual)) => {
                canvas.band(point(x, y), length, Some(0));
                labels.push((x, length, format!(" {usual}"), Ink::OnBand(Some(0))));
            }
            (None, None) => {}
        }
        x += length;
    }
    // The words of a short period may run on over the usual state, whose own words then follow.
    let mut free = axis.left;
    let usual = Ink::OnBand(Some(0));
    for (index, (start, length, words, ink)) in labels.iter().enumerate() {
        let next = labels[index + 1..].iter().find(|(.., ink)| *ink != usual);
        let end = if *ink == usual {
            start + length
        } else {
            next.map_or(canvas.width, |next| next.0)
        };
        let start = free.max(*start);
        let inside = text::fit_clauses(words, (*length).max(0) as usize);
        let words = if inside.ends_with('…') {
            text::fit_clauses(words, (end - start).max(0) as usize)
        } else {
            inside
        };
        if !words.ends_with('…') && !words.is_empty() && start + width(&words) <= end {
            let gap = if start + width(&words) < end { " " } else { "" };
            free = start + canvas.text(point(start, y), &format!("{words}{gap}"), *ink);
        }
    }
}

/// Draws each callout on a line of its own, with a guide down to the axis. Harm that recurs is
/// marked each time.
pub(super) fn draw_callouts(canvas: &mut Canvas<'_>, callouts: &[Callout], axis: Axis) {
    let mut guides = Vec::new();
    for (y, callout) in (0..).zip(callouts) {
        let times = &callout.times[..callout.times.partition_point(|at| *at <= axis.now)];
        let Some(x) = times.first().map(|at| axis.x(*at)) else {
            continue;
        };
        let is_harm = callout.mark.sign == Sign::Harm;
        let tint = if is_harm { Tint::Bad } else { Tint::Strong };
        let words = callout.mark.to_string();
        let (start, label) = match width(&words) + 2 {
            _ if times.len() > 1 => (x - width(&words) - 1, format!("{words} ")),
            length if x + length <= canvas.width => (x, format!("╭ {words}")),
            length if length <= x + 1 => (x + 1 - length, format!("{words} ╮")),
            length => ((x - length / 2).min(canvas.width + 2 - length), words),
        };
        canvas.text(point(start.max(0), y), &label, tint);
        if times.len() > 1 {
            for x in times.iter().map(|at| axis.x(*at)) {
                if canvas.is_free(point(x, y)) {
                    canvas.glyph(point(x, y), "✗", tint);
                }
            }
        }
        guides.push((point(x, y), if is_harm { Tint::Bad } else { Tint::Dim }));
    }
    for (top, tint) in guides {
        for y in top.y + 1..canvas.height - 1 {
            if canvas.is_empty(point(top.x, y)) {
                canvas.rule(point(top.x, y), "┊", tint);
            }
        }
    }
}
