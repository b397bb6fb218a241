//! Describes what happened in a graded run, and picks the moment that is most worth examining.

use seedbed_checkers::bounds::{self, Bound, Subject};
use seedbed_checkers::checkers::CheckId;
use seedbed_checkers::checkers::isolation::describe_transaction;
use seedbed_checkers::history::{Completion, Operation};
use seedbed_ordered::SortSlice;
use seedbed_report::text::paragraph;
use seedbed_report::{FaultReport, VerdictReport};
use seedbed_session::{NodeLabels, Session};
use seedbed_sim::{Instant, Span};
use seedbed_text::layout::shorten;

/// A run with more operations than this is summarised instead of listed.
const LISTED_MAX: usize = 16;

pub(super) struct Story {
    pub(super) text: String,
    pub(super) at_ms: f64,
}

impl Story {
    /// Returns the checker's account of a violation, or the timeline if the guarantee was not
    /// violated.
    pub(super) fn of_check(session: &Session, check: CheckId) -> Self {
        let report = session.report();
        let Some(violation) = report.verdict(check).and_then(VerdictReport::violation) else {
            return Self::timeline(session);
        };
        let (mut text, at_ms) = (String::new(), violation.at.as_millis_f64());
        for line in &violation.story {
            paragraph(&mut text, "  ", line);
        }
        // A checker sees only what clients saw, so its account does not include the causes.
        let causes: Vec<_> = report
            .faults
            .iter()
            .filter(|it| it.from_ms <= at_ms)
            .take(LISTED_MAX)
            .map(|it| format!("{} at {}", it.fault, time(it.from_ms)))
            .collect();
        if !causes.is_empty() {
            paragraph(&mut text, "  Faults up to then: ", &causes.join("; "));
        }
        Self { text, at_ms }
    }

    /// Returns the timeline, focused on the event that best explains why a bound was missed.
    pub(super) fn of_bound(session: &Session, bound: &Bound) -> Self {
        let mut story = match bound.measure {
            "unserved-operations" => {
                let unserved = session.operations().into_iter().find(|it| !it.is_ok());
                Self::around(session, unserved.as_ref(), "the first that was not served")
            }
            "failovers" | "failover-outage" | "two-leaders" => Self::of_failovers(session),
            _ => Self::of_measure(session, &bound.subject),
        };
        let definition = format!("What {} measures: {}.", bound.measure, bound.entry().about);
        paragraph(&mut story.text, "  ", &definition);
        story
    }

    /// Returns the timeline, focused on the slowest operation if operations were measured.
    pub(super) fn of_measure(session: &Session, subject: &Subject) -> Self {
        let Subject::Operations { function, load, .. } = subject else {
            return Self::timeline(session);
        };
        let slowest = session
            .operations()
            .into_iter()
            .filter(|it| it.is_ok() && function.is_none_or(|name| it.function.name() == name))
            .filter(|it| load.as_deref().is_none_or(|name| *it.load == *name))
            .max_by_key(Operation::latency);
        Self::around(session, slowest.as_ref(), "the slowest")
    }

    fn of_failovers(session: &Session) -> Self {
        let mut story = Self::timeline(session);
        if let Some(first) = session.outcome().failovers.first() {
            story.at_ms = first.elected_ms;
        }
        story
    }

    /// Lists the faults, failovers and operations of a run in chronological order.
    pub(super) fn timeline(session: &Session) -> Self {
        Self::around(session, None, "")
    }

    /// Returns the timeline, with the `focus` operation marked by `label`.
    pub(super) fn around(session: &Session, focus: Option<&Operation>, label: &str) -> Self {
        let report = session.outcome();
        let operations = session.operations();
        let (labels, history) = (session.labels(), session.history());
        let describe = |operation: &Operation| match history.accesses(operation.id) {
            Some(_) => describe_transaction(&history, operation.id),
            None => describe(operation, &labels).into(),
        };
        let is_short = operations.len() <= LISTED_MAX;
        let mut events = Vec::new();
        for fault in report.faults.iter().take(LISTED_MAX) {
            events.push((fault.from_ms, describe_fault(fault)));
        }
        for failover in report.failovers.iter().take(LISTED_MAX) {
            events.push((
                failover.elected_ms,
                format!("{} becomes the leader", failover.leader),
            ));
        }
        for operation in &operations {
            let at_ms = operation.intended_at.as_millis_f64();
            if focus.is_some_and(|it| it.id == operation.id) {
                events.push((at_ms, format!("{} ({label})", describe(operation))));
            } else if is_short {
                events.push((at_ms, describe(operation).into()));
            }
        }
        events.order_by(|a, b| a.0.total_cmp(&b.0));
        let mut text = String::new();
        for (at_ms, event) in &events {
            paragraph(&mut text, &format!("{:>11}  ", time(*at_ms)), event);
        }
        if !is_short {
            let counts = report.operations;
            text += &format!(
                "  Of {} operations, {} succeeded, {} failed and {} have an unknown outcome.\n",
                operations.len(),
                counts.ok,
                counts.fail,
                counts.info
            );
        }
        let never_begun = bounds::find("operations-never-begun").expect("a measure");
        if let Ok([Some(count @ 1..)]) = session.measure(&[(never_begun, Subject::Run)]).as_deref()
        {
            text += &format!(
                "  Another {count} never began, because the clients were still waiting for answers.\n"
            );
        }
        let completed = focus
            .or(operations.last())
            .and_then(|it| it.completed.as_ref());
        Self {
            text,
            at_ms: completed.map_or(report.virtual_ms, |it| it.at.as_millis_f64()),
        }
    }
}

fn describe_fault(fault: &FaultReport) -> String {
    match fault.to_ms {
        Some(ms) => format!("fault: {}, until {}", fault.fault, time(ms)),
        None => format!("fault: {}", fault.fault),
    }
}

fn describe(operation: &Operation, labels: &NodeLabels) -> String {
    let quote = |value: &seedbed_checkers::history::Value| {
        format!("\"{}\"", shorten(&operation.show(value), 60))
    };
    let argument = operation
        .function
        .argument()
        .as_ref()
        .map(quote)
        .unwrap_or_default();
    let request = format!(
        "{}: {} {} {argument}",
        operation.user,
        operation.function.name(),
        operation.key
    );
    let Some(completed) = &operation.completed else {
        return format!("{request} is never answered");
    };
    let outcome = match &completed.completion {
        Completion::Ok(_) if operation.is_update() => "is acknowledged".to_owned(),
        Completion::Ok(_) => format!(
            "returns {}",
            operation.returned().map_or("nothing".to_owned(), quote)
        ),
        Completion::Fail(why) => format!("fails ({why})"),
        Completion::Info(why) => format!("ends with an unknown outcome ({why})"),
    };
    let replica = labels
        .answered_by(operation)
        .map(|name| format!(", answered by {name}"))
        .unwrap_or_default();
    format!(
        "{request} {outcome} at {}{replica}",
        time(completed.at.as_millis_f64())
    )
}

/// Formats a time in milliseconds with one decimal place or, if the time is large, in minutes,
/// hours and days.
fn time(ms: f64) -> String {
    let span = Span::from_micros((ms * 10.0).round() as u64 * 100);
    if span < Span::LONG {
        format!("{ms:.1} ms")
    } else {
        (Instant::ZERO + span).to_string()
    }
}

/// Returns the timeline that a grade shows for a run. It is public for the integration tests.
pub fn timeline(session: &Session) -> String {
    Story::timeline(session).text
}
