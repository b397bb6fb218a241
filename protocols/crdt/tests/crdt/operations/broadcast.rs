//! Causal broadcast, which delivers operations to each replica exactly once and in causal order.

use std::collections::BTreeMap;

use seedbed_crdt::versioning::{ActorId, Dot, VersionVector};

/// An operation that is being broadcast to the other replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Operation<P> {
    /// The dot that the originating replica assigned to the operation.
    pub(super) dot: Dot,
    /// The operations that the originating replica had already applied. Every replica must apply
    /// them before this operation.
    pub(super) past: VersionVector,
    /// The update to apply.
    pub(super) payload: P,
}

/// One replica's endpoint of a causal broadcast.
///
/// A single endpoint serves all of a replica's values. This is an advantage over state-based types,
/// in which each value carries its own causal context.
///
/// ```text
///   from the network      3:2        1:1        1:1        3:1
///                          │          │          │          │
///                       waits for  applied    dropped    applied,
///                       3:1                              and 3:2 after it
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct CausalBroadcast<P> {
    applied: VersionVector,
    /// The operations that arrived before one of their dependencies. A lost message blocks every
    /// operation that depends on it, so this buffer can keep growing until the message is resent.
    waiting: BTreeMap<Dot, Operation<P>>,
}

impl<P> Default for CausalBroadcast<P> {
    fn default() -> Self {
        Self {
            applied: VersionVector::default(),
            waiting: BTreeMap::new(),
        }
    }
}

impl<P> CausalBroadcast<P> {
    /// Assigns a dot and causal dependencies to a new operation of the replica `actor`. The replica
    /// applies the operation immediately and sends it to all other replicas.
    pub(super) fn send(&mut self, actor: ActorId, payload: P) -> Operation<P> {
        let past = self.applied.clone();
        let counter = self.applied.increment(actor);
        Operation {
            dot: Dot { actor, counter },
            past,
            payload,
        }
    }

    /// Receives an operation from another replica, and returns the operations that can now be
    /// applied, in order. The result is empty if the operation is a duplicate or must wait for its
    /// dependencies.
    pub(super) fn receive(&mut self, operation: Operation<P>) -> Vec<Operation<P>> {
        if !self.applied.contains(operation.dot) {
            self.waiting.insert(operation.dot, operation);
        }
        let mut ready = Vec::new();
        while let Some(operation) = self.next_ready() {
            self.applied.increment(operation.dot.actor);
            ready.push(operation);
        }
        ready
    }

    /// Returns the version vector of the operations that have been applied.
    pub(super) fn applied(&self) -> &VersionVector {
        &self.applied
    }

    /// Returns the number of operations that are waiting for their dependencies.
    pub(super) fn waiting_count(&self) -> usize {
        self.waiting.len()
    }

    fn next_ready(&mut self) -> Option<Operation<P>> {
        let applied = &self.applied;
        let mut waiting = self.waiting.values();
        let ready = waiting.find(|operation| applied.dominates(&operation.past))?;
        let dot = ready.dot;
        self.waiting.remove(&dot)
    }
}
