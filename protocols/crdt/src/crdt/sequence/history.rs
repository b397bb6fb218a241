//! The history of a document, which records each actor's edits and the causal dependencies between
//! them.

use std::sync::Arc;

use super::chain::Chain;
use super::run::{Change, Run};
use crate::versioning::{ActorId, Dot, VersionVector};

/// The events of a document, as one chain for each actor.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct History {
    /// The version up to which events have been collected.
    pub(super) base: CommonVersion,
    /// The timestamp of the latest event in `base`.
    pub(super) base_lamport: u32,
    /// The chains, sorted by actor. No chain is empty.
    chains: Vec<Arc<Chain>>,
    /// The events that no other event depends on, sorted by actor.
    heads: Vec<Dot>,
}

/// A version that all later events depend on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct CommonVersion {
    /// The event that depends on all other events of the version, or `None` for the empty document.
    pub(super) head: Option<Dot>,
    /// All events of the version.
    pub(super) version: VersionVector,
}

/// The identifier, timestamp and parents of an actor's next event.
pub(super) struct NextChange {
    pub(super) first: Dot,
    pub(super) lamport: u32,
    pub(super) parents: Vec<Dot>,
}

impl CommonVersion {
    pub(super) fn contains(&self, event: Dot) -> bool {
        self.version.contains(event)
    }

    /// Returns whether the author of `change` had seen this version. Assumes that all later events
    /// depend on this version.
    pub(super) fn is_known_to(&self, change: &Change<'_>) -> bool {
        let is_after = |event: Dot| !self.contains(event) || Some(event) == self.head;
        let predecessor = change.predecessor();
        self.head.is_none()
            || predecessor.is_some_and(is_after)
            || change.parents.iter().any(|parent| is_after(*parent))
    }
}

impl History {
    /// Creates a history in which all events up to `base` have been collected.
    pub(super) fn new(base: CommonVersion, base_lamport: u32) -> Self {
        Self {
            heads: base.head.into_iter().collect(),
            chains: Vec::new(),
            base,
            base_lamport,
        }
    }

    /// Returns the counter of the last event of `actor`.
    pub(super) fn counter(&self, actor: ActorId) -> u64 {
        self.chain(actor)
            .map_or_else(|| self.base.version.get(actor), Chain::counter)
    }

    pub(super) fn contains(&self, event: Dot) -> bool {
        event.counter <= self.counter(event.actor)
    }

    /// Returns the version vector of all events.
    pub(super) fn version(&self) -> VersionVector {
        let mut version = self.base.version.clone();
        for chain in &self.chains {
            version.set(chain.actor, chain.counter());
        }
        version
    }

    pub(super) fn heads(&self) -> &[Dot] {
        &self.heads
    }

    /// Returns the metadata for the next change by an actor that has seen all events.
    pub(super) fn next_change(&self, actor: ActorId) -> NextChange {
        let counter = self.counter(actor) + 1;
        let heads = &self.heads;
        let has_others = heads.iter().any(|head| head.actor != actor);
        let lamports = heads.iter().map(|head| self.lamport(*head));
        NextChange {
            first: Dot { actor, counter },
            lamport: 1 + lamports.max().unwrap_or(0),
            parents: if has_others {
                heads.clone()
            } else {
                Vec::new()
            },
        }
    }

    /// Returns whether the author of `change` had seen all events in this history.
    pub(super) fn is_known_to(&self, change: &Change<'_>) -> bool {
        let predecessor = change.predecessor();
        let is_known = |head| Some(head) == predecessor || change.parents.contains(&head);
        self.heads.iter().all(|head| is_known(*head))
    }

    /// Returns the Lamport timestamp for an event that directly follows `predecessor` and
    /// `parents`.
    pub(super) fn next_lamport(&self, predecessor: Option<Dot>, parents: &[Dot]) -> u32 {
        let known = predecessor.iter().chain(parents);
        1 + known.map(|event| self.lamport(*event)).max().unwrap_or(0)
    }

    /// Returns the timestamp of an event. For a collected event, returns the timestamp of the base,
    /// which precedes every stored event.
    pub(super) fn lamport(&self, event: Dot) -> u32 {
        if self.base.contains(event) {
            return self.base_lamport;
        }
        let chain = self.chain(event.actor).expect("the event is known");
        chain.lamport(event.counter)
    }

    /// Appends `run` to the actor's last run, provided that `run` continues it and the actor has
    /// seen all events. Returns the first appended event.
    ///
    /// Most keystrokes take this path, which is much cheaper than [`push`](Self::push).
    pub(super) fn extend_last_run(&mut self, actor: ActorId, run: Run, text: &str) -> Option<Dot> {
        let [head] = self.heads.as_mut_slice() else {
            return None;
        };
        let index = self.chains.binary_search_by_key(&actor, |it| it.actor);
        let chain = Arc::make_mut(&mut self.chains[index.ok()?]);
        if head.actor != actor || !chain.extend_last_run(run, text) {
            return None;
        }
        let counter = head.counter + 1;
        head.counter = chain.counter();
        Some(Dot { actor, counter })
    }

    /// Appends a change to its actor's chain.
    pub(super) fn push(&mut self, change: &Change<'_>) {
        let actor = change.first.actor;
        let position = self.chains.binary_search_by_key(&actor, |it| it.actor);
        let index = position.unwrap_or_else(|index| {
            let offset = self.base.version.get(actor);
            self.chains
                .insert(index, Arc::new(Chain::new(actor, offset)));
            index
        });
        Arc::make_mut(&mut self.chains[index]).push(change);
        self.replace_heads(change);
    }

    /// Returns the whole stored change that contains `event`.
    pub(super) fn change_at(&self, event: Dot) -> Change<'_> {
        let chain = self.chain(event.actor).expect("the event is stored");
        chain.change_at(event.counter)
    }

    /// Returns the stored changes that `version` lacks, sorted by actor.
    pub(super) fn changes_by_actor(&self, version: &VersionVector) -> Vec<Change<'_>> {
        let mut changes = Vec::with_capacity(32);
        for chain in &self.chains {
            // Internal iteration is faster than `extend` over the chain's nested iterators.
            let of_chain = chain.changes_since(version.get(chain.actor));
            of_chain.for_each(|change| changes.push(change));
        }
        changes
    }

    /// Returns the stored changes that `version` lacks, in causal order.
    pub(super) fn changes_since(&self, version: &VersionVector) -> Vec<Change<'_>> {
        let mut changes = self.changes_by_actor(version);
        changes.sort_by_key(Change::causal_order);
        changes
    }

    fn chain(&self, actor: ActorId) -> Option<&Chain> {
        let position = self.chains.binary_search_by_key(&actor, |it| it.actor);
        position.ok().map(|index| &*self.chains[index])
    }

    fn replace_heads(&mut self, change: &Change<'_>) {
        let last = change.last();
        if let [head] = self.heads.as_mut_slice()
            && head.actor == last.actor
        {
            *head = last;
            return;
        }
        let predecessor = change.predecessor();
        let heads = &mut self.heads;
        heads.retain(|head| Some(*head) != predecessor && !change.parents.contains(head));
        let index = heads.partition_point(|head| *head < last);
        heads.insert(index, last);
    }
}
