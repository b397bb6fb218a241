//! Replays a run, and reads the story's keys from a copy of each replica after its events.

use seedbed_base::inspect::{Role, StoredValue};
use seedbed_checkers::history::{Operation, Value};
use seedbed_cluster::values;
use seedbed_file::trace::{TraceEvent, What};
use seedbed_sim::{EventId, NodeId};
use seedbed_view::view::values::When;

use super::scope::Scope;
use super::when;
use crate::evidence::{Evidence, Recording};

/// The limits of a replay, at which the story ends early.
const READS_MAX: usize = 20_000;
const CHANGES_MAX: usize = 120;

/// What one node held under one key.
pub(super) struct Band {
    pub(super) node: NodeId,
    pub(super) key: String,
    /// Whether the story starts with the run. Otherwise, nothing is known before the first state.
    is_whole: bool,
    /// The value at the start of the story, and then each change.
    pub(super) states: Vec<State>,
    /// The node's role at the start, and then each change.
    pub(super) roles: Vec<(When, Role)>,
}

/// A value of a band.
pub(super) struct State {
    /// The handler that stored it, or the start.
    pub(super) when: When,
    /// The event with which the chain of causes of that handler began.
    pub(super) origin: EventId,
    pub(super) stored: StoredValue,
    /// The same, as a client would read it.
    pub(super) value: Option<Value>,
    pub(super) knowledge: Knowledge,
}

/// The source of a state. Only those of real servers can be in doubt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Knowledge {
    Read,
    /// It is what the node last told a client.
    Inferred,
    Unknown,
}

impl Band {
    pub(super) fn of_states(node: NodeId, key: String, states: Vec<State>) -> Self {
        assert!(!states.is_empty(), "a band has a first state");
        Self {
            node,
            key,
            is_whole: false,
            states,
            roles: Vec::new(),
        }
    }

    /// Returns the state just after an event.
    pub(super) fn at(&self, event: EventId) -> &State {
        let count = self
            .states
            .partition_point(|state| state.when.event <= event);
        &self.states[count.saturating_sub(1)]
    }

    /// Returns the changes that an operation's own messages caused.
    pub(super) fn changes_by<'a>(
        &'a self,
        operation: &'a Operation,
    ) -> impl Iterator<Item = &'a State> {
        let changes = self.states[1..].iter();
        changes.filter(|state| state.origin == operation.invoked_by)
    }

    /// Reads the band's value and its node's role, and records any change.
    fn observe(&mut self, now: Evidence<'_>, when: When, origin: EventId) {
        if let Some(role) = now.role(self.node)
            && self.roles.last().is_none_or(|(_, last)| *last != role)
        {
            self.roles.push((when, role));
        }
        // A node that is down keeps its last value.
        let Some(stored) = now.stored(self.node, &self.key) else {
            return;
        };
        if self.states.last().is_none_or(|last| last.stored != stored) {
            let value = match &stored {
                StoredValue::Present(content) => Some(values::value(&content.clone().into_bytes())),
                _ => None,
            };
            // A band that is followed from the start of the run is empty until its first value.
            let is_first = self.states.is_empty() && self.is_whole;
            let when = if is_first && value.is_none() {
                When::START
            } else {
                when
            };
            if is_first && when != When::START {
                self.states.push(State {
                    when: When::START,
                    origin,
                    stored: StoredValue::Absent,
                    value: None,
                    knowledge: Knowledge::Read,
                });
            }
            self.states.push(State {
                when,
                origin,
                stored,
                value,
                knowledge: Knowledge::Read,
            });
        }
    }
}

/// Returns a band for each key on each node that holds it, or should.
pub(super) fn replay(run: &Recording<'_>, scope: &mut Scope<'_>) -> Vec<Band> {
    let is_store = |node: &NodeId| {
        let service = run.scenario.service(*node);
        service.is_some_and(|service| service.kind.stores_values())
    };
    // An outside store goes below the first replica, because leaders write to it from both sides.
    let mut nodes = Vec::from_iter(run.scenario.node_ids().filter(|node| run.is_replica(*node)));
    nodes.splice(1..1, run.scenario.node_ids().filter(is_store));
    let (mut bands, is_whole) = (Vec::new(), scope.first == EventId(1));
    for &node in &nodes {
        bands.extend(scope.keys.iter().map(|key| Band {
            node,
            key: key.clone(),
            is_whole,
            states: Vec::new(),
            roles: Vec::new(),
        }));
    }

    let mut replay = run.session.fork();
    replay.seek_event(scope.first);
    let start = replay.evidence();
    // A story begins with a request, which changes no replica by itself.
    let opening = if is_whole {
        When::START
    } else {
        when(run.event(EventId(scope.first.0 - 1)))
    };
    for band in &mut bands {
        band.observe(start, opening, EventId::OUTSIDE);
    }
    let (mut seen, mut reads) = (start.event_count(), 0);
    let mut fingerprints = vec![None; run.scenario.node_count()];
    while seen < scope.last.0 && reads < READS_MAX && replay.step() {
        let now = replay.evidence();
        let events = run.between(EventId(seen + 1), EventId(now.event_count()));
        for handler in events.filter(|event| event.took().is_some() && nodes.contains(&event.node))
        {
            // Reading is slow, so skip it if the replica reports no change.
            let fingerprint = now.fingerprint(handler.node);
            let before = std::mem::replace(&mut fingerprints[handler.node.index()], fingerprint);
            if before == fingerprint && fingerprint.is_some() && !is_unusual(run, handler) {
                continue;
            }
            for band in bands.iter_mut().filter(|band| band.node == handler.node) {
                band.observe(now, when(handler), run.evidence.origin(handler.event));
                reads += 1;
            }
        }
        seen = now.event_count();
        if bands.iter().map(|band| band.states.len()).sum::<usize>() > CHANGES_MAX {
            break;
        }
    }

    if seen < scope.last.0 {
        scope.last = EventId(seen);
        scope
            .operations
            .retain(|operation| run.reply(operation).event.0 <= seen);
    }

    // A node takes part if it should hold the key, ever does, or stands in for a node that should.
    let reached = Vec::from_iter(
        scope
            .operations
            .iter()
            .flat_map(|operation| run.responses(operation))
            .map(|response| response.node),
    );
    bands.retain(|band| {
        !band.states.is_empty()
            && (band.states.iter().any(|state| state.value.is_some())
                || run.replicas_of(&band.key).contains(&band.node)
                    && !run.scenario.descriptor().moves_keys
                || reached.contains(&band.node) && scope.keys.len() == 1)
    });
    bands
}

/// Returns whether a handler may have changed data without applying a log entry, as a restart or
/// the installation of a copy does.
fn is_unusual(run: &Recording<'_>, handler: TraceEvent) -> bool {
    matches!(handler.what, What::Boot { .. })
        || run.outputs(handler).any(|output| output.what == What::Note)
}
