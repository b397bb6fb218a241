//! Dot stores: what the types with observed removes are made of.
//!
//! Everything that such a type holds carries the dot of the update that created it. The causal
//! context beside it has the dots of all updates that are known. What is in the context and not in
//! the store was removed, so no tombstone is needed:
//!
//! ```text
//!   replica 1                    replica 2                    merged
//!   (nothing)                    "milk" 1:1   "eggs" 2:1      "eggs" 2:1
//!   context {1:1, 1:2}           context {1:1, 2:1}           context {1:1, 1:2, 2:1}
//!                 └─ the remove of "milk", which replica 2 doesn't know
//! ```
//!
//! The construction is that of Almeida, Shoker and Baquero, "Delta State Replicated Data Types"
//! (2018), with one difference: removes have dots too, and a context tells which updates it has
//! seen from those that it only knows to be replaced. So what a state holds follows from the
//! updates that it has seen, and comparing contexts is enough to find out that there is nothing to
//! merge, or that the other state can be taken as it is.

use super::context::CausalContext;
use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, Causality, Dot, VersionVector};

/// Values with dots. Users meet it as one of the types that are made of it.
pub trait DotStore: Default + Encode {
    /// Whether it holds no dot. An empty store is not kept as a part of another one.
    fn is_empty(&self) -> bool;

    /// Merges `other`. What both hold stays, and so does what one holds and the other one does not
    /// know yet.
    fn join(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext);

    /// Calls `visit` with each dot.
    fn visit_dots(&self, visit: &mut dyn FnMut(Dot));
}

/// A dot store and the causal context that it is read with: the state of a replica, or a delta.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Causal<S> {
    pub(super) store: S,
    pub(super) context: CausalContext,
}

impl<S: DotStore> Causal<S> {
    /// The updates that are known, up to the first gap of each replica.
    pub fn known(&self) -> &VersionVector {
        self.context.vector()
    }

    /// Applies an update by `actor`. `change` gets the dot of the update, puts it into the store,
    /// and returns what it has changed, with the dots that it has replaced.
    pub(super) fn update(
        &mut self,
        actor: ActorId,
        change: impl FnOnce(&mut S, Dot) -> Change<S>,
    ) -> Self {
        let dot = self.context.next_dot(actor);
        let Change { store, replaced } = change(&mut self.store, dot);
        Self {
            store,
            context: CausalContext::of_update(dot, replaced),
        }
    }
}

/// What an update has changed.
pub(super) struct Change<S> {
    /// What is there now, and was not before.
    pub(super) store: S,
    /// The dots that are no longer there.
    pub(super) replaced: Vec<Dot>,
}

impl<S> Change<S> {
    /// The same change, as one of what `wrap` puts the store into.
    pub(super) fn map<T>(self, wrap: impl FnOnce(S) -> T) -> Change<T> {
        Change {
            store: wrap(self.store),
            replaced: self.replaced,
        }
    }
}

impl<S: DotStore> Mergeable for Causal<S> {
    fn merge(&mut self, other: &Self) {
        match self.context.compare(&other.context) {
            Causality::After => {}
            // A clone shares its memory with the other state, so the next merge has less to do.
            Causality::Before => self.clone_from(other),
            // Equal contexts can still differ in what was collected.
            Causality::Equal | Causality::Concurrent => {
                self.store.join(&self.context, &other.store, &other.context);
                self.context.join(&other.context);
            }
        }
    }

    fn covers(&self, other: &Self) -> bool {
        self.context.covers(&other.context)
    }
}

impl<S: DotStore> Encode for Causal<S> {
    /// Appends the context and then the store.
    fn encode(&self, out: &mut Vec<u8>) {
        out.reserve(self.size_bytes());
        self.context.encode(out);
        self.store.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (context, store) = (CausalContext::read(reader)?, S::read(reader)?);
        let mut unknown = None;
        store.visit_dots(&mut |dot| {
            if !context.contains(dot) {
                unknown = Some(dot);
            }
        });
        match unknown {
            Some(dot) => Err(DecodeError::UnexpectedDot(dot)),
            None => Ok(Self { store, context }),
        }
    }

    fn size_bytes(&self) -> usize {
        self.context.size_bytes() + self.store.size_bytes()
    }
}
