//! The causes of a run's incidents, for its report.

use super::investigate;
use super::narrative::time;
use crate::file::model::Scenario;
use crate::report::Report;
use crate::session::Session;
use crate::session::evidence::Recording;
use crate::view::IncidentView;

// In a release build, tracing an event takes up to 3 µs and reading a row up to 0.7 µs, so the two limits together allow under a second.
/// A run with more events is not traced.
const EVENTS_MAX: u64 = 150_000;
/// The rows that all replays together may read.
const ROWS_MAX: usize = 600_000;
const PARAGRAPHS_MAX: usize = 3;

/// The paragraphs for the [`cause`](crate::report::NarratedReport::cause) of a report: for the first incident of each kind, what
/// [`trace`](super::trace) finds, without repetitions. A report without an anomaly has none, and costs nothing.
///
/// `open` starts the report's run again with [`Keep::Everything`](crate::session::Keep::Everything). If the search would take more than
/// about a second, the only paragraph refers to `lab_command`, which should open that run in the lab. The limit counts work, so the
/// result is the same on every machine.
pub fn causes(
    report: &Report,
    scenario: &Scenario,
    open: &dyn Fn() -> Box<dyn Session>,
    lab_command: &str,
) -> Vec<String> {
    let has_anomaly = report.verdicts.iter().any(|it| it.holds == Some(false))
        || report.failovers.iter().any(|it| it.lost > 0);
    if !has_anomaly {
        return Vec::new();
    }
    let found = (report.events <= EVENTS_MAX).then(|| {
        let mut run = open();
        run.run_to_end();
        paragraphs(&Recording::new(scenario, run.as_ref())?.with_budget(ROWS_MAX))
    });
    found.flatten().unwrap_or_else(|| {
        vec![format!(
            "This run is too large to search for the cause here. To see it, press n and then w in the lab: {lab_command}"
        )]
    })
}

/// `None` if the budget runs out before the first cause is known.
fn paragraphs(run: &Recording<'_>) -> Option<Vec<String>> {
    let incidents = run.incidents();
    let mut firsts: Vec<&IncidentView> = Vec::new();
    for incident in &incidents {
        if firsts.iter().all(|it| it.kind != incident.kind) {
            firsts.push(incident);
        }
    }
    let mut paragraphs = Vec::new();
    let mut stated: Vec<String> = Vec::new();
    for incident in firsts.into_iter().take(PARAGRAPHS_MAX) {
        let mut statements = investigate(run, incident).into_cause();
        if run.is_over_budget() {
            return (!paragraphs.is_empty()).then_some(paragraphs);
        }
        // Later statements refer to the first, so an incident with a known cause is left out as a whole.
        if statements.first().is_none_or(|it| stated.contains(it)) {
            continue;
        }
        statements.retain(|it| !stated.contains(it));
        let mut title = incident.title.clone();
        title[..1].make_ascii_uppercase();
        paragraphs.push(format!(
            "{title} at {}. {}",
            time(incident.at),
            statements.join(" ")
        ));
        stated.extend(statements);
    }
    Some(paragraphs)
}
