//! Finds what went wrong in a run without violating a guarantee: outages, wrong results of queries,
//! and measures on the worse side of their bounds.

use std::sync::Arc;

use seedbed_checkers::bounds::Bound;
use seedbed_checkers::history::{History, Operation};
use seedbed_checkers::measures::{self, Outage, Selection, WrongQuery, without_success};
use seedbed_ordered::SortSlice;
use seedbed_report::is_right_refusal;
use seedbed_sim::{EventId, Instant, Span, TraceLevel};
use seedbed_text::words::list;
use seedbed_text::{Text, text};
use seedbed_view::view::{IncidentKind, IncidentView, ticks};

use super::Session;
use super::core::Core;
use super::directions::{amount_text, measure_label, missed_limit};
use super::plan::Plan;

/// The shortest outage that counts.
const OUTAGE_MIN: Span = Span::from_millis(100);
/// The number of wrong keys that a summary names.
const KEYS_MAX: usize = 3;

pub(super) fn symptoms(plan: &Plan, core: &Core, run: &Session) -> Vec<Arc<IncidentView>> {
    if plan.trace != TraceLevel::Full || !core.is_over() || core.lifecycle.is_over_limit() {
        return Vec::new();
    }
    let history = &core.lifecycle.history;
    let outages = measures::outages_by_group(history, None, OUTAGE_MIN).into_iter();
    let mut all =
        Vec::from_iter(outages.filter_map(|(one, selection)| outage(core, one, selection)));
    let wrong = measures::wrong_queries(history);
    all.extend(wrong.iter().filter_map(|it| wrong_result(history, it)));
    let bounds = plan.scenario.bounds.iter().zip(&*core.bounds);
    let missed = bounds.filter(|it| it.1.met() == Some(false));
    all.extend(missed.filter_map(|it| missed_bound(run, it.0)));
    all.order_by_key(|it| it.event);
    all.into_iter().map(Arc::new).collect()
}

fn symptom(kind: IncidentKind, (at, event): (Instant, EventId), summary: Text) -> IncidentView {
    IncidentView {
        at,
        event,
        kind,
        title: kind.title().to_owned(),
        summary,
        guarantees: Vec::new(),
        anomaly: None,
        operation: None,
    }
}

/// Places an outage at its end, where a picture of the run so far shows all of it. A period in which
/// requests were only slow does not count.
fn outage(core: &Core, outage: Outage, selection: Selection<'_>) -> Option<IncidentView> {
    if outage.length() < OUTAGE_MIN {
        return None;
    }
    let is_affected = |it: &&Operation| {
        let ended_at = it.completed.as_ref().map_or(Instant::NEVER, |it| it.at);
        let is_included = selection.includes(&core.lifecycle.history, it);
        let is_served = it.is_ok() || is_right_refusal(it);
        is_included && !is_served && it.intended_at <= outage.to && ended_at > outage.from
    };
    let first = core.lifecycle.history.operations().find(is_affected)?;
    let trace = core.cluster.trace();
    let last = EventId(trace.first_at(outage.to + Span::from_nanos(1)).0 - 1);
    let outage = without_success(&core.lifecycle.history, outage, selection);
    let summary = text!(
        "no {}{selection} was served for {}, since {}",
        selection.noun(),
        ticks::short(outage.length()),
        outage.from
    );
    Some(IncidentView {
        operation: Some(first.id),
        ..symptom(IncidentKind::Outage, (trace.get(last)?.at, last), summary)
    })
}

fn wrong_result(history: &History, query: &WrongQuery) -> Option<IncidentView> {
    let operation = history.operation(query.operation);
    let end = operation.completed.as_ref()?;
    let clause = |verb: &str, keys: &[String], remark: [&str; 2]| {
        let mut named = Vec::from_iter(keys.iter().take(KEYS_MAX).cloned());
        named.extend((keys.len() > KEYS_MAX).then(|| format!("{} more", keys.len() - KEYS_MAX)));
        let remark = remark[usize::from(keys.len() > 1)];
        (!keys.is_empty()).then(|| text!("{verb} {}, which {remark}", list(&named)))
    };
    let clauses = [
        clause("lists", &query.ghosts, ["does not match", "do not match"]),
        clause("omits", &query.missing, ["matches", "match"]),
    ];
    let summary = text!(
        "{}'s query `{}` {}",
        operation.user,
        operation.function.argument()?,
        Text::join(clauses.into_iter().flatten(), ", and ")
    );
    Some(IncidentView {
        operation: Some(operation.id),
        ..symptom(IncidentKind::WrongResult, (end.at, end.by), summary)
    })
}

fn missed_bound(run: &Session, bound: &Bound) -> Option<IncidentView> {
    let entry = bound.entry();
    let number = run.measure(&[(entry, bound.subject.clone())]).ok()?[0]?;
    let limit = missed_limit(bound, number)?;
    let side = if number > limit { "above" } else { "below" };
    let summary = text!(
        "{} is {}, {side} its bound of {}",
        measure_label(entry, &bound.subject),
        amount_text(entry, number),
        amount_text(entry, limit)
    );
    let end = (run.now(), EventId(run.event_count()));
    Some(symptom(IncidentKind::MissedBound, end, summary))
}
