//! Turns incidents into marks of harm.

use std::sync::Arc;

use seedbed_checkers::history::Operation;
use seedbed_sim::NodeId;
use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::values::When;
use seedbed_view::view::{IncidentKind, IncidentView};

use super::Timeline;

/// An incident, as a picture marks it.
pub(crate) struct Harm<'a> {
    pub(crate) kind: IncidentKind,
    pub(crate) when: When,
    pub(crate) node: NodeId,
    pub(crate) operation: Option<&'a Operation>,
    pub(crate) mark: Mark,
}

impl<'a> Timeline<'a> {
    /// Returns the marks of a run's incidents. A bound is missed by the run as a whole, so it has none.
    pub(crate) fn harms(&self, incidents: &[Arc<IncidentView>]) -> Vec<Harm<'a>> {
        let harm = |incident: &Arc<IncidentView>| {
            let IncidentView {
                kind, event, at, ..
            } = **incident;
            let record = self
                .trace
                .get(event)
                .filter(|_| kind != IncidentKind::MissedBound)?;
            Some(Harm {
                kind,
                when: When { event, at },
                node: record.node,
                operation: incident.operation.map(|id| self.history.operation(id)),
                mark: Sign::Harm.mark(harm_words(incident)),
            })
        };
        incidents.iter().filter_map(harm).collect()
    }
}

/// Returns the words for an incident at the end of its operation.
pub fn harm_words(incident: &IncidentView) -> &'static str {
    let violates = |start: &str| {
        incident
            .guarantees
            .iter()
            .any(|guarantee| guarantee.name.starts_with(start))
    };
    match incident.kind {
        IncidentKind::StaleRead if violates("read-your-writes") => "stale: misses own write",
        IncidentKind::StaleRead if violates("monotonic-reads") => "older than before",
        IncidentKind::StaleRead if violates("consistent-prefix") || violates("cc") => {
            "cause is missing"
        }
        IncidentKind::StaleRead => "stale",
        IncidentKind::LostWrite => "saved, then lost",
        IncidentKind::UndoneDelete => "undone later",
        IncidentKind::ConflictingWrites => "both succeed",
        IncidentKind::IsolationAnomaly if violates("serializable") => "commits: no serial order",
        IncidentKind::Outage => "not served",
        kind => kind.title(),
    }
}
