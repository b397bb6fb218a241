//! Dot stores, the building blocks of the data types with observed removes.
//!
//! Every item in such a type carries the dot of the update that created it. The accompanying causal
//! context holds the dots of all known updates. A dot that is in the context but not in the store
//! has been removed, so no tombstone is needed:
//!
//! ```text
//!   replica 1                    replica 2                    merged
//!   (nothing)                    "milk" 1:1   "eggs" 2:1      "eggs" 2:1
//!   context {1:1, 1:2}           context {1:1, 2:1}           context {1:1, 1:2, 2:1}
//!                 └─ the remove of "milk", which replica 2 doesn't know
//! ```
//!
//! The construction follows Almeida, Shoker and Baquero, "Delta State Replicated Data Types"
//! (2018), with one difference. Removes also have dots, and a context distinguishes the updates
//! that it has seen from those that it only knows to have been replaced. The contents of a state
//! are therefore determined by the updates that it has seen. Comparing contexts is then enough to
//! detect that there is nothing to merge, or that the other state can be adopted unchanged.

use super::context::CausalContext;
use super::encoding::{DecodeError, Encode, Reader};
use super::mergeable::Mergeable;
use crate::versioning::{ActorId, Causality, Dot, VersionVector};

/// A collection of values tagged with dots. Callers normally use it through one of the data types
/// built on it.
pub trait DotStore: Default + Encode {
    /// Returns whether the store holds no dots. An empty store is never kept inside another store.
    fn is_empty(&self) -> bool;

    /// Merges `other` into this store. A dot is kept if both stores hold it, or if one holds it and
    /// the other does not know of it yet.
    fn join(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext);

    /// Calls `visit` with each dot.
    fn visit_dots(&self, visit: &mut dyn FnMut(Dot));
}

/// A dot store together with its causal context. It represents either a replica's state or a delta.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Causal<S> {
    pub(super) store: S,
    pub(super) context: CausalContext,
}

impl<S: DotStore> Causal<S> {
    /// Returns the known updates, up to the first gap in each replica's sequence.
    pub fn known(&self) -> &VersionVector {
        self.context.vector()
    }

    /// Applies an update by `actor`. `change` receives the update's dot, inserts it into the store,
    /// and returns the changed data and the replaced dots.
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

/// The effect of an update on a dot store.
pub(super) struct Change<S> {
    /// The data that the update added.
    pub(super) store: S,
    /// The dots that the update removed.
    pub(super) replaced: Vec<Dot>,
}

impl<S> Change<S> {
    /// Converts this change into a change to the enclosing store, which is built by `wrap`.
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
            // A clone shares memory with the other state, which makes the next merge cheaper.
            Causality::Before => self.clone_from(other),
            // States with equal contexts can still differ in what has been garbage-collected.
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
