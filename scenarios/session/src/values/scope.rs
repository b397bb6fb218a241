//! Chooses the keys and the operations that a values picture is about.

use seedbed_checkers::checkers::workloads::is_final;
use seedbed_checkers::history::Operation;
use seedbed_cluster::recorder::StoryScope;
use seedbed_ordered::SortSlice;
use seedbed_sim::EventId;
use seedbed_view::view::IncidentKind;

use super::bands::Band;
use super::servers;
use crate::evidence::{Recording, stored_key};

/// The number of bands up to which further keys are added.
const BANDS_MAX: usize = 8;
/// The number of incidents that choose the keys of a script. Under load, only the first does.
const INCIDENTS_MAX: usize = 4;
/// The number of operations of a script that a story has at most.
const SCRIPTED_MAX: usize = 30;
/// The number of generated operations that a story has at most.
const GENERATED_MAX: usize = 5;

/// The part of a run that is drawn.
pub(super) struct Scope<'a> {
    pub(super) keys: Vec<String>,
    /// The operations on those keys, in order.
    pub(super) operations: Vec<&'a Operation>,
    /// The event before which the bands show no changes.
    pub(super) first: EventId,
    /// The event after which they show none.
    pub(super) last: EventId,
}

fn is_scripted(operation: &Operation) -> bool {
    &*operation.load == "script"
}

/// Returns the keys that an operation names. A statement names none, unless real servers get it.
fn named_keys(run: &Recording<'_>, operation: &Operation) -> Vec<String> {
    match servers::harness(run) {
        Some(harness) => Vec::from_iter(
            harness
                .accesses(operation)
                .into_iter()
                .map(|access| access.key),
        ),
        None => Vec::from_iter((!operation.executes()).then(|| stored_key(operation))),
    }
}

impl<'a> Scope<'a> {
    /// Returns `None` if the run has no key to show.
    pub(super) fn choose(run: &'a Recording<'_>, story: &StoryScope<'_>) -> Option<Self> {
        // An outage says nothing about values, so it is the story only if nothing else is.
        let mut incidents = Vec::from_iter(story.incidents);
        incidents.retain(|incident| incident.kind != IncidentKind::MissedBound);
        if incidents
            .iter()
            .any(|incident| incident.kind != IncidentKind::Outage)
        {
            incidents.retain(|incident| incident.kind != IncidentKind::Outage);
        } else {
            incidents.truncate(usize::from(!run.scenario.loads.is_empty()));
        }
        incidents.truncate(if run.scenario.loads.is_empty() {
            INCIDENTS_MAX
        } else {
            1
        });
        let mut witness = Vec::new();
        for incident in &incidents {
            let proof = incident
                .anomaly
                .iter()
                .flat_map(|anomaly| &anomaly.operations);
            witness.extend(
                incident
                    .operation
                    .iter()
                    .chain(proof)
                    .map(|id| run.history.operation(*id)),
            );
        }
        let keys = match story.keys {
            [] => keys_of(run, &witness),
            given => given.to_vec(),
        };
        let proves = |operation: &Operation| witness.iter().any(|other| other.id == operation.id);
        let mut operations = Vec::from_iter(run.history.operations().filter(|operation| {
            (!is_final(operation) || proves(operation))
                && named_keys(run, operation)
                    .iter()
                    .any(|key| keys.contains(key))
        }));
        let is_generated =
            !(operations.iter()).all(|operation| is_scripted(operation) || is_final(operation));
        let most = if is_generated {
            GENERATED_MAX
        } else {
            SCRIPTED_MAX
        };
        // A long story ends with its incident. Generated reads that prove nothing are left out.
        if operations.iter().any(|operation| proves(operation)) {
            operations.retain(|operation| {
                is_scripted(operation) || operation.is_update() || proves(operation)
            });
        }
        // A read that repeats its client's previous one adds nothing.
        operations.dedup_by(|later, earlier| {
            let outcome = |operation: &Operation| {
                operation
                    .completed
                    .as_ref()
                    .map(|end| (end.completion.clone(), end.replica.clone()))
            };
            !later.is_update()
                && !earlier.is_update()
                && !proves(later)
                && (later.session, &later.key) == (earlier.session, &earlier.key)
                && outcome(later) == outcome(earlier)
        });
        let decisive = operations.iter().rposition(|operation| proves(operation));
        let count = match decisive {
            Some(index) if is_generated => index + 1,
            _ => decisive.map_or(most, |index| most.max(index + 1)),
        };
        let next = operations.get(count).map(|operation| operation.invoked_by);
        operations.truncate(count);
        // The earliest operations go first, but those that prove the incident stay.
        let is_cut = operations.len() > most;
        let mut excess = operations.len().saturating_sub(most);
        operations.retain(|operation| {
            let goes = excess > 0 && !proves(operation);
            excess -= usize::from(goes);
            !goes
        });
        operations.drain(..excess);
        let first = operations.first().filter(|_| is_cut || is_generated);
        let first = first.map_or(EventId(1), |operation| operation.invoked_by);
        let replies = operations
            .iter()
            .map(|operation| run.reply(operation).event);
        let harms = incidents.iter().map(|incident| incident.event);
        let last = replies
            .chain(harms)
            .fold(next.unwrap_or(run.last.event), EventId::max);
        (!keys.is_empty()).then_some(Self {
            first,
            last,
            keys,
            operations,
        })
    }

    /// Adds the statements that changed a band. A statement does not name the rows that it writes.
    pub(super) fn add_statements(&mut self, run: &'a Recording<'_>, bands: &[Band]) {
        let has_effect = |statement: &&Operation| {
            statement.executes()
                && run.reply(statement).event <= self.last
                && bands
                    .iter()
                    .any(|band| band.changes_by(statement).next().is_some())
        };
        let statements = run.history.operations().filter(has_effect);
        self.operations.extend(statements.take(SCRIPTED_MAX));
        self.operations.order_by_key(|operation| operation.id);
    }
}

/// Returns the keys of the first incident, or else of the script, or else the first that was written.
fn keys_of(run: &Recording<'_>, witness: &[&Operation]) -> Vec<String> {
    let named = |operation: &Operation| named_keys(run, operation);
    let mut candidates = Vec::from_iter(witness.iter().flat_map(|operation| named(operation)));
    if candidates.is_empty() {
        let divergent = run
            .evidence
            .divergence()
            .into_iter()
            .flat_map(|divergence| &divergence.first);
        candidates.extend(divergent.map(|differing| differing.key.clone()));
    }
    if candidates.is_empty() {
        // The keys that the script reads are more likely to be its point than those that it only writes.
        let mut script = Vec::from_iter(
            run.history
                .operations()
                .filter(|operation| is_scripted(operation)),
        );
        script.order_by_key(|operation| operation.is_update());
        candidates.extend(script.into_iter().flat_map(named));
    }
    if candidates.is_empty() {
        let mut updates = run
            .history
            .operations()
            .filter(|operation| operation.is_update());
        candidates.extend(updates.find_map(|update| named(update).into_iter().next()));
    }
    if candidates.is_empty() {
        let rows = run
            .scenario
            .node_ids()
            .find_map(|node| run.evidence.rows(node));
        let last = rows.into_iter().flatten().next_back();
        candidates.extend(last.map(|(key, _)| String::from_utf8_lossy(&key).into_owned()));
    }
    let (mut keys, mut band_count) = (Vec::new(), 0);
    for key in candidates {
        if keys.contains(&key) {
            continue;
        }
        band_count += run.replicas_of(&key).len();
        if band_count > BANDS_MAX && !keys.is_empty() {
            break;
        }
        keys.push(key);
    }
    // The bands follow the order in which the keys were first used.
    keys.order_by_key(|key| run.history.find_key(key));
    keys
}
