//! Draws messages as labelled, slanted lines between lanes.

use seedbed_ordered::SortedMap;
use seedbed_sim::EventId;
use seedbed_view::view::{ArrowView, Delivery, Emphasis, MessageKind};

use super::Plot;
use crate::figures::Hit;
use crate::figures::canvas::{Canvas, Dot, Pen, Point, point, width};
use crate::figures::symbols::kind_tint;
use crate::text;
use crate::theme::Tint;

/// The maximum number of messages in flight for which arrival times are shown.
const COUNTDOWNS_MAX: usize = 4;

/// The maximum width of a label.
const LABEL_COLUMNS_MAX: i32 = 32;

/// The visible part of a message's line.
struct Course {
    start: Dot,
    /// The point that the message has reached.
    tip: Dot,
    /// The point at which the line ends, will end, or leaves the plot.
    end: Dot,
}

impl Course {
    fn new(plot: &Plot<'_>, message: &ArrowView) -> Option<Self> {
        let start = plot.dot(message.left_at, plot.row(message.from)?);
        let mut end = plot.dot(message.ends_at, plot.row(message.to)?);
        if matches!(message.delivery, Delivery::Lost | Delivery::Held) {
            // The line stops short of the receiver. Even a message that is lost immediately needs a
            // line long enough to show its direction.
            let rows = (end.y - start.y) / 4.0;
            if rows.abs() > 1.5 {
                end.y -= 4.0 * rows.signum();
            }
            end.x = end.x.max(start.x + 3.0);
        }
        let (left, right) = (plot.left as f32 * 2.0 + 0.1, plot.right as f32 * 2.0 + 1.0);
        let at_x = |x: f32| {
            start.towards(
                end,
                ((x - start.x) / (end.x - start.x).max(0.01)).clamp(0.0, 1.0),
            )
        };
        let mut tip = at_x(right);
        if message.delivery == Delivery::InFlight {
            tip = at_x(plot.dot(plot.diagram.to, 0).x);
            // If the tip were drawn on a lane, the message would appear to have arrived, so keep
            // the tip in the last gap between lanes that it crossed.
            let back = 4.0 * (start.y - end.y).signum();
            let mut rows =
                (0..((start.y - tip.y) / back).ceil() as i32).map(|it| tip.y + it as f32 * back);
            tip.y = rows
                .find(|y| plot.is_gap((y / 4.0) as i32))
                .unwrap_or(tip.y);
        }
        let visible = ((left - start.x) / (tip.x - start.x).max(0.01)).clamp(0.0, 1.0);
        (tip.x >= left && start.x <= right).then(|| Self {
            start: start.towards(tip, visible),
            tip,
            end: at_x(right),
        })
    }
}

fn tint(message: &ArrowView) -> Tint {
    if message.emphasis == Emphasis::Dimmed {
        Tint::Dim
    } else {
        kind_tint(message.kind)
    }
}

/// Returns the visible messages, with dimmed messages first.
fn courses<'a>(plot: &Plot<'a>) -> Vec<(&'a ArrowView, Course)> {
    let messages = plot.diagram.messages.iter();
    let is_dimmed = |it: &&ArrowView| it.emphasis == Emphasis::Dimmed;
    let ordered = messages
        .clone()
        .filter(is_dimmed)
        .chain(messages.filter(|it| !is_dimmed(it)));
    ordered
        .filter_map(|it| Some((it, Course::new(plot, it)?)))
        .collect()
}

pub(super) fn draw(canvas: &mut Canvas<'_>, plot: &Plot<'_>) {
    let courses = courses(plot);
    for (message, course) in &courses {
        let spacing = if message.emphasis == Emphasis::Dimmed {
            2
        } else {
            1
        };
        let pen = Pen {
            tint: tint(message),
            spacing,
            hit: Hit::Event(message.event),
        };
        canvas.line(course.start, course.tip, pen);
        canvas.line(course.tip, course.end, Pen { spacing: 3, ..pen });
    }
    for (message, course) in courses.iter().rev() {
        draw_head(canvas, plot, message, course);
    }
}

fn draw_head(canvas: &mut Canvas<'_>, plot: &Plot<'_>, message: &ArrowView, course: &Course) {
    let goes_down = plot.row(message.to) > plot.row(message.from);
    let (solid, hollow) = if goes_down {
        ("▼", "▽")
    } else {
        ("▲", "△")
    };
    let mut at = course.end.cell();
    let (glyph, tint) = match message.delivery {
        Delivery::Delivered => (solid, tint(message)),
        Delivery::InFlight if Some(at.y) == plot.row(message.to) => (hollow, tint(message)),
        Delivery::InFlight => ("▷", tint(message)),
        Delivery::Lost | Delivery::Rejected => ("✗", Tint::Bad),
        Delivery::Held | Delivery::Queued => ("‖", Tint::Doubtful),
    };
    // If an operation's bar occupies the cell, the arrowhead goes in the preceding row.
    let before = course
        .end
        .towards(
            course.start,
            (3.0 / (course.end.y - course.start.y).abs().max(3.0)).min(1.0),
        )
        .cell();
    if !canvas.is_free(at) && plot.is_gap(before.y) && at.x - before.x <= 3 {
        at = before;
    }
    let tip = (message.delivery == Delivery::InFlight).then(|| (course.tip.cell(), "•"));
    for (at, glyph) in [(at, glyph)].into_iter().chain(tip) {
        if canvas.is_free(at) {
            canvas.glyph(at, glyph, tint);
            canvas.hit(at, 1, Hit::Event(message.event));
        }
    }
}

/// Labels each message beside its line, with its entry in `labels` or else its kind. A label that does
/// not fit is omitted, and never cut. Returns the kinds that got a label.
pub(super) fn label(
    canvas: &mut Canvas<'_>,
    plot: &Plot<'_>,
    labels: &SortedMap<EventId, String>,
) -> Vec<MessageKind> {
    let mut courses = courses(plot);
    if courses.iter().any(|it| it.0.emphasis != Emphasis::Dimmed) {
        courses.retain(|it| it.0.emphasis != Emphasis::Dimmed);
    }
    let (from, now) = (plot.diagram.from, plot.diagram.to);
    let in_flight = courses.iter().filter(|(it, _)| {
        let is_late = || it.ends_at.since(now).as_nanos() > now.since(from).as_nanos() / 4;
        it.delivery == Delivery::InFlight && (!plot.is_lesson || is_late())
    });
    if in_flight.clone().count() <= COUNTDOWNS_MAX {
        for (message, course) in in_flight {
            label_arrival(canvas, plot, message, course);
        }
    }
    // One label serves all messages of a broadcast.
    let mut named: Option<(&ArrowView, Option<&String>)> = None;
    let mut kinds = Vec::new();
    for (message, course) in &courses {
        let own = labels.get(&message.event);
        if named.is_some_and(|(it, label)| {
            (it.kind, it.from, it.left_at, label)
                == (message.kind, message.from, message.left_at, own)
        }) || plot.is_lesson && own.is_none() && kinds.contains(&message.kind)
        {
            continue;
        }
        let candidates = own
            .map(String::as_str)
            .into_iter()
            .chain([message.kind.name]);
        let mut candidates = candidates.filter(|it| width(it) <= LABEL_COLUMNS_MAX);
        if candidates.any(|label| place_label(canvas, plot, (message, course), label)) {
            named = Some((message, own));
            kinds.push(message.kind);
        }
    }
    kinds
}

/// Writes a label beside a message's line, and returns whether there was room for all of it.
fn place_label(
    canvas: &mut Canvas<'_>,
    plot: &Plot<'_>,
    (message, course): (&ArrowView, &Course),
    label: &str,
) -> bool {
    let (columns, length) = (width(label), course.tip.x - course.start.x);
    let is_shallow = length > 6.0 * (course.tip.y - course.start.y).abs();
    let mut places = Vec::new();
    for share in [0.5, 0.35, 0.65, 0.2, 0.8] {
        let at = course.start.towards(course.tip, share).cell();
        if is_shallow {
            places.extend([-1, 1, 0].map(|y| at.offset(-columns / 2, y)));
        } else {
            places.extend([1, -columns, 2, -columns - 1, 3].map(|x| at.offset(x, 0)));
        }
    }
    let (from, to) = (plot.row(message.from), plot.row(message.to));
    places.retain(|at| {
        at.x >= plot.left && plot.is_gap(at.y) && (from.min(to)..from.max(to)).contains(&Some(at.y))
    });
    // A label may cover dimmed lines, and a part of its own line if that is long. A message's
    // contents matter more than any line.
    let may_cover = message.emphasis == Emphasis::Stressed && !plot.is_lesson
        || label != message.kind.name
        || (is_shallow && length > 6.0 * columns as f32);
    let clear = canvas.find_room(&places, columns, 0);
    let covering = || {
        canvas
            .find_room(&places, columns, usize::MAX)
            .filter(|_| may_cover)
    };
    let Some(at) = clear.or_else(covering) else {
        return false;
    };
    canvas.text(at, label, tint(message));
    canvas.hit(at, columns, Hit::Event(message.event));
    true
}

fn label_arrival(canvas: &mut Canvas<'_>, plot: &Plot<'_>, message: &ArrowView, course: &Course) {
    let label = format!("+{}", text::short(message.ends_at.since(plot.diagram.to)));
    let (end, columns) = (course.end.cell(), width(&label));
    let x = (end.x - columns / 2).min(plot.right + 1 - columns);
    let mut places: Vec<Point> = [1, -1].map(|y| point(x, end.y + y)).into();
    places.retain(|at| at.x > plot.column(plot.diagram.to) && plot.is_gap(at.y));
    places.insert(0, end.offset(2, 0));
    let before = Some(end.offset(-columns, 0)).filter(|at| {
        at.x >= plot.column(plot.diagram.to)
            && (0..columns).all(|x| canvas.is_free(at.offset(x, 0)))
    });
    if let Some(at) = canvas.find_room(&places, columns, 0).or(before) {
        canvas.text(at, &label, tint(message));
    }
}
