//! The lanes under a chart, and the caption above it.

use std::ops::Range;

use seedbed_sim::Instant;
use seedbed_view::view::chronicle::{Callout, Lane, Period};
use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::{SeriesUnit, SeriesView};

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

/// The words of a state, and the columns that the state covers.
struct Label {
    columns: Range<i32>,
    words: String,
    ink: Ink,
    is_usual: bool,
}

/// Draws a lane up to the current time. Adjacent bands would merge, so the usual state is a line
/// unless the lanes are spaced.
pub(super) fn draw(canvas: &mut Canvas<'_>, lane: &Lane, axis: Axis, y: i32, is_spaced: bool) {
    let marks = marks_by_column(lane, axis);
    if lane.usual.is_some() || marks.iter().any(Option::is_some) {
        let name = text::fit(&lane.name, (axis.left - 1).max(0) as usize);
        canvas.text(point(0, y), &name, Tint::Strong);
    }
    let usual_ink = if is_spaced && lane.usual.is_some() {
        Ink::OnBand(Some(0))
    } else {
        Ink::Value(Some(0))
    };
    let (mut x, mut labels) = (axis.left, Vec::new());
    for stretch in marks.chunk_by(PartialEq::eq) {
        let columns = x..x + stretch.len() as i32;
        x = columns.end;
        let (words, ink) = match (stretch[0], &lane.usual) {
            (Some(mark), _) if mark.sign != Sign::Routine => {
                (mark.to_string(), Tint::from(mark.sign).into())
            }
            (Some(mark), _) => {
                // The colour follows from the words, so that a state has one colour in all lanes.
                let sum: usize = mark.words.bytes().map(usize::from).sum();
                (
                    format!(" {}", mark.words),
                    Ink::OnBand(Some(1 + (sum % 3) as u8)),
                )
            }
            (None, Some(usual)) => (format!(" {usual}"), usual_ink),
            (None, None) => continue,
        };
        for x in columns.clone() {
            match ink {
                Ink::OnBand(hue) => canvas.band(point(x, y), 1, hue),
                Ink::Value(_) => canvas.rule(point(x, y), "─", ink),
                _ => canvas.rule(point(x, y), "░", ink),
            }
        }
        let is_usual = stretch[0].is_none();
        labels.push(Label {
            columns,
            words,
            ink,
            is_usual,
        });
    }
    draw_labels(canvas, &labels, y, usual_ink);
}

/// Returns the state of each column so far. Even the shortest period gets a column.
fn marks_by_column(lane: &Lane, axis: Axis) -> Vec<Option<&Mark>> {
    let column = |at: Instant| (axis.x(at.min(axis.now)) - axis.left) as usize;
    let mut marks = vec![None; axis.revealed()];
    for period in &lane.periods {
        let is_on_axis = period.from < axis.end() && period.to.max(period.from) >= axis.from;
        if period.from <= axis.now && is_on_axis && !marks.is_empty() {
            let (first, last) = (column(period.from), column(period.to.max(period.from)));
            // A fault that ends in the same column would cover a short routine period.
            let extra = usize::from(first == last && period.mark.sign == Sign::Routine);
            marks[first..=(last + extra).min(column(axis.now))].fill(Some(&period.mark));
        }
    }
    marks
}

/// Writes each label at the start of its state. The words of a short period run on over the usual
/// state, whose own words then follow.
fn draw_labels(canvas: &mut Canvas<'_>, labels: &[Label], y: i32, usual_ink: Ink) {
    let mut free = 0;
    for (index, label) in labels.iter().enumerate() {
        let start = label.columns.start.max(free);
        let fitted = |end: i32| {
            let words = text::fit_clauses(&label.words, (end - start).max(0) as usize);
            Some(words).filter(|words| !words.is_empty() && !words.ends_with('…'))
        };
        let next = labels[index + 1..].iter().find(|next| !next.is_usual);
        let limit = next.map_or(canvas.width, |next| next.columns.start);
        if let Some(words) = fitted(label.columns.end) {
            let gap = if start + width(&words) < label.columns.end {
                " "
            } else {
                ""
            };
            free = start + canvas.text(point(start, y), &format!("{words}{gap}"), label.ink);
        } else if let Some(words) = fitted(limit).filter(|_| !label.is_usual) {
            if let Ink::Tint(tint) = label.ink {
                canvas.text(point(start, y), &words, Ink::TintOnBand(tint, None));
            } else {
                canvas.text(point(start, y), &words, usual_ink);
                canvas.glyph(point(start, y), "►", label.ink);
            }
            free = start + width(&words) + 2;
        } else if label.ink == Tint::Bad.into() && start < label.columns.end {
            canvas.glyph(point(start, y), "✗", label.ink);
        }
    }
}

/// Draws one callout on the first line, with a guide down to the axis. It is the one about this very
/// moment, or else the first harm, or else the latest. Harm that recurs is marked each time.
pub(super) fn draw_caption(canvas: &mut Canvas<'_>, callouts: &[Callout], axis: Axis) {
    let passed = callouts
        .iter()
        .filter(|callout| callout.times[0] <= axis.now);
    let is_harm = |callout: &&Callout| callout.mark.sign == Sign::Harm;
    let current = passed
        .clone()
        .filter(|callout| callout.times[0] == axis.now);
    let chosen = current.max_by_key(is_harm).or(passed.clone().find(is_harm));
    let Some(callout) = chosen.or(passed.clone().next_back()) else {
        return;
    };
    let times = &callout.times[..callout.times.partition_point(|at| *at <= axis.now)];
    let (tint, guide) = if is_harm(&callout) {
        (Tint::Bad, Tint::Bad)
    } else {
        (Tint::Plain, Tint::Dim)
    };
    let x = axis.x(times[0]);
    let words = text::fit_clauses(&callout.mark.to_string(), canvas.width as usize);
    let (start, label) = match width(&words) + 2 {
        _ if times.len() > 1 => (x - width(&words) - 1, format!("{words} ")),
        length if x + length <= canvas.width => (x, format!("╭ {words}")),
        length if length <= x + 1 => (x + 1 - length, format!("{words} ╮")),
        length => ((x - length / 2).min(canvas.width + 2 - length), words),
    };
    canvas.text(point(start.max(0), 0), &label, tint);
    for at in times.iter().map(|at| point(axis.x(*at), 0)) {
        if times.len() > 1 && canvas.is_free(at) {
            canvas.glyph(at, "✗", tint);
        }
    }
    for y in 1..canvas.height - 1 {
        if canvas.is_empty(point(x, y)) {
            canvas.rule(point(x, y), "┊", guide);
        }
    }
}
