//! Delivers operations to each replica exactly once and in causal order.

use std::collections::BTreeMap;

use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_dot};
use crate::versioning::{ActorId, Dot, VersionVector};

/// An operation on its way to the other replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Operation<P> {
    /// Its number at the replica where a user did it.
    pub dot: Dot,
    /// The operations that this replica had applied before. They must come first everywhere.
    pub past: VersionVector,
    /// What to do.
    pub payload: P,
}

/// The end of a causal broadcast at one replica.
///
/// One is enough for all values of the replica, which is the advantage over states: those carry
/// their own causal context, each of them.
///
/// ```text
///   from the network      3:2        1:1        1:1        3:1
///                          │          │          │          │
///                       waits for  applied    dropped    applied,
///                       3:1                              and 3:2 after it
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CausalBroadcast<P> {
    applied: VersionVector,
    /// Operations that came before one of their past. A lost message holds up all that follow from
    /// it, so there can be as many as others send until it is sent again.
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
    /// Gives an operation of the replica `actor` its place. The replica applies it at once, and
    /// sends it to all others.
    pub fn send(&mut self, actor: ActorId, payload: P) -> Operation<P> {
        let past = self.applied.clone();
        let counter = self.applied.increment(actor);
        Operation {
            dot: Dot { actor, counter },
            past,
            payload,
        }
    }

    /// Takes an operation of another replica, and returns what can be applied now, in order. That is
    /// nothing if the operation has come before, or has to wait.
    pub fn receive(&mut self, operation: Operation<P>) -> Vec<Operation<P>> {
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

    /// The operations that were applied.
    pub fn applied(&self) -> &VersionVector {
        &self.applied
    }

    /// The number of operations that wait for others.
    pub fn waiting_count(&self) -> usize {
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

impl<P: Encode> Encode for Operation<P> {
    fn size_bytes(&self) -> usize {
        DOT_BYTES + self.past.size_bytes() + self.payload.size_bytes()
    }

    /// Appends the actor (u32) and counter (u64) of the dot, the [past](VersionVector::encode) and
    /// the payload.
    fn encode(&self, out: &mut Vec<u8>) {
        push_dot(self.dot, out);
        self.past.encode(out);
        self.payload.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (dot, past) = (reader.dot()?, reader.vector()?);
        // A replica applies all of its own operations, one after the other.
        if dot.counter.checked_sub(1) != Some(past.get(dot.actor)) {
            return Err(DecodeError::UnexpectedDot(dot));
        }
        let payload = P::read(reader)?;
        Ok(Self { dot, past, payload })
    }
}
