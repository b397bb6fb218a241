//! Uses the causal graph to attribute each event to the operation that caused it.
//!
//! Every event has exactly one cause, so following the causes from any event leads to a single
//! origin, which is either a client operation or a boot. Events triggered by a replica's timer
//! belong to no operation, even if an operation set the timer. A client's timers trigger its
//! retries, so they belong to the operation that is being retried.

use seedbed_checkers::history::{Operation, OperationId, Source};
use seedbed_model::trace::What;
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_session::Session;
use seedbed_sim::{EventId, NodeId};
use seedbed_view::draw::scene::Part;
use seedbed_view::view::AnomalyView;

/// The operation from which each event originates.
#[derive(Debug)]
pub(super) struct Causes {
    /// The operation number for each event, or [`NO_OPERATION`]. Events are numbered from 1.
    operations: Vec<u32>,
    /// The client node for each invocation event.
    clients: SortedMap<EventId, NodeId>,
    /// The operations of the witness, and the writes whose values they read.
    highlighted: SortedSet<u32>,
    /// The events on the causal paths from the invocations of the witness's operations to their
    /// responses.
    answers: SortedSet<EventId>,
}

/// The placeholder operation number for an event that belongs to no operation.
const NO_OPERATION: u32 = u32::MAX;

impl Causes {
    pub(super) fn new(
        session: &Session,
        operations: &[Operation],
        focus: Option<&AnomalyView>,
    ) -> Self {
        let invoked: SortedMap<EventId, OperationId> = operations
            .iter()
            .map(|operation| (operation.invoked_by, operation.id))
            .collect();
        let mut causes = Self {
            operations: vec![NO_OPERATION],
            clients: SortedMap::new(),
            highlighted: SortedSet::new(),
            answers: SortedSet::new(),
        };
        let mut parents = vec![EventId::OUTSIDE];
        let clients: SortedSet<NodeId> = session
            .events()
            .filter(|event| matches!(event.what, What::Invoke { .. }))
            .map(|event| event.node)
            .collect();
        for event in session.events() {
            let inherited = causes.operations[event.cause.0 as usize];
            let operation = match event.what {
                What::Invoke { .. } => {
                    causes.clients.insert(event.event, event.node);
                    invoked.get(&event.event).map_or(NO_OPERATION, |id| id.0)
                }
                What::Timer { .. } if !clients.contains(&event.node) => NO_OPERATION,
                _ => inherited,
            };
            causes.operations.push(operation);
            parents.push(event.cause);
        }
        let history = session.history();
        for id in focus.iter().flat_map(|focus| &focus.operations) {
            causes.highlighted.insert(id.0);
            if let Some(Source::Write(write)) = history.source(*id) {
                causes.highlighted.insert(write.0);
            }
            let completed = operations[id.index()].completed.as_ref();
            let mut at = completed.map_or(EventId::OUTSIDE, |completed| completed.by);
            while at != EventId::OUTSIDE {
                causes.answers.insert(at);
                at = parents[at.0 as usize];
            }
        }
        causes
    }

    /// Returns the client that invoked an operation.
    pub(super) fn client(&self, operation: &Operation) -> Option<NodeId> {
        self.clients.get(&operation.invoked_by).copied()
    }

    /// Returns the number of the operation from which an event originates.
    pub(super) fn operation(&self, event: EventId) -> Option<u32> {
        let operation = self.operations[event.0 as usize];
        (operation != NO_OPERATION).then_some(operation)
    }

    /// Returns how an event relates to the violation that is being illustrated.
    pub(super) fn part(&self, event: EventId) -> Part {
        self.part_within(self.operation(event), event)
    }

    /// Like [`part`](Self::part), but the caller supplies the event's operation.
    pub(super) fn part_within(&self, operation: Option<u32>, event: EventId) -> Part {
        match operation {
            None => Part::Background,
            Some(_) if self.answers.contains(&event) => Part::Witness,
            Some(operation) if self.highlighted.contains(&operation) => Part::SetOff,
            Some(_) => Part::Other,
        }
    }
}
