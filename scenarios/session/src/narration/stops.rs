//! Turns the lines of a story into the stops of a walk through the run.

use seedbed_checkers::history::{Operation, OperationId};
use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_report::{Report, StoryLine};
use seedbed_sim::{EventId, Instant, Span};
use seedbed_text::{Text, text};
use seedbed_view::view::StopView;
use seedbed_view::view::values::ValuesView;

use super::{is_generated, narrate, operations};
use crate::core::Core;
use crate::plan::Plan;

/// If an operation takes at least this long, its caption includes its start time.
const LONG_OPERATION: Span = Span::from_millis(10);

/// Returns the main lines of the story.
pub(crate) fn of_report(plan: &Plan, core: &Core) -> Vec<StopView> {
    let report = in_present_tense(plan, core);
    let lines = report.short_story().into_iter();
    let mut stops = Vec::from_iter(lines.map(|(line, caption)| stop(core, line, caption)));
    stops.order_by_key(|stop| (stop.event, stop.at));
    stops
}

/// Returns the stops of `told` that are about something in a picture, together with the picture's
/// faults and generated operations, for which a report has no room.
pub(crate) fn in_picture(
    plan: &Plan,
    core: &Core,
    picture: &ValuesView,
    told: &[StopView],
) -> Vec<StopView> {
    let history = &core.lifecycle.history;
    let begun = picture.requests.iter().map(|request| request.begun.event);
    let invocations = SortedSet::from_iter(begun.map(|event| core.causal_index.origin(event)));
    let is_drawn = |operation: &Operation| invocations.contains(&operation.invoked_by);
    let is_untold =
        |operation: &Operation| is_drawn(operation) && is_generated(&plan.scenario, operation);

    let mut lines = in_present_tense(plan, core).story;
    lines.retain(|line| line.invocation().is_none());
    lines.extend(operations::lines(&plan.scenario, core, &is_untold));
    let mut stops = Vec::from_iter(lines.iter().map(|line| stop(core, line, line.text.clone())));
    stops.retain(|new| told.iter().all(|old| old != new));
    stops.extend_from_slice(told);

    let periods = picture.periods.iter().map(|period| period.from);
    let remarks = picture.remarks.iter().map(|remark| remark.when);
    let marked = SortedSet::from_iter(periods.chain(remarks).map(|when| when.at));
    stops.retain(|stop| match stop.operation {
        Some(operation) => is_drawn(history.operation(operation)),
        None => marked.contains(&stop.at) || stop.is_incident && picture.disagreement.is_some(),
    });
    stops.order_by_key(|stop| (stop.event, stop.at, stop.is_incident));
    stops
}

/// Returns a report in which a fault that nobody has ended has no end. The lab's user may still end it.
fn in_present_tense(plan: &Plan, core: &Core) -> Report {
    narrate(plan, core, Some(Instant::ZERO + plan.scenario.duration))
}

/// Places a line at the event after which it is true. A line on an operation includes its outcome.
fn stop(core: &Core, line: &StoryLine, caption: Text) -> StopView {
    let (trace, history, at) = (core.cluster.trace(), &core.lifecycle.history, line.at());
    let operation = line.invocation().and_then(|event| {
        let earlier = (0..history.count_invoked_by(at)).rev();
        let mut earlier = earlier.map(|index| history.operation(OperationId(index as u32)));
        earlier.find(|operation| operation.invoked_by == event)
    });
    let mut stop = match operation.and_then(|operation| operation.completed.as_ref()) {
        Some(end) if end.at.since(at) >= LONG_OPERATION => {
            StopView::new(end.at, end.by, text!("from {at}, {caption}"))
        }
        Some(end) => StopView::new(end.at, end.by, caption),
        None => {
            let next = trace.first_at(at + Span::from_nanos(1));
            let event = EventId(next.0.saturating_sub(1).max(1));
            let mut stop = StopView::new(at, event, caption);
            stop.is_after_event = trace.get(event).is_some_and(|record| record.at < at);
            stop
        }
    };
    stop.operation = operation.map(|operation| operation.id);
    stop
}
