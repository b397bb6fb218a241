//! Finds the version from which a merge must start.

use std::collections::BTreeMap;

use super::super::history::{CommonVersion, History};
use super::super::run::Change;
use crate::versioning::{ActorId, Dot, VersionVector};

/// Returns the latest version that precedes both `change` and all later events in the history, or
/// `None` if `replayed` contains that version.
///
/// The search walks back from the latest events, always continuing with the run that started last.
/// When only one event remains in the queue, every visited event depends on it.
pub(in super::super) fn find_start(
    history: &History,
    change: &Change<'_>,
    replayed: Option<&VersionVector>,
) -> Option<CommonVersion> {
    let mut walk = Walk::new(history);
    walk.push_parents(change);
    while let Some(event) = walk.pop() {
        if replayed.is_some_and(|replayed| replayed.contains(event)) {
            return None;
        }
        if walk.has_one_way_back() {
            return Some(walk.version_of(event));
        }
        walk.visit(event);
    }
    Some(history.base.clone())
}

/// Returns the latest version in `stable` that is an ancestor of all later events in the history.
/// Returns `None` if no such version is newer than the base.
pub(in super::super) fn find_stable(
    history: &History,
    stable: &VersionVector,
) -> Option<CommonVersion> {
    let mut walk = Walk::new(history);
    while let Some(event) = walk.pop() {
        let run = history.change_at(event);
        let counter = event.counter.min(stable.get(event.actor));
        if walk.has_one_way_back() && counter >= run.first.counter {
            return Some(walk.version_of(Dot { counter, ..event }));
        }
        walk.visit(event);
    }
    None
}

/// A backward traversal of the history.
struct Walk<'a> {
    history: &'a History,
    /// The earliest event in each run that a visited event depends on, keyed by the run's timestamp
    /// and actor.
    queue: BTreeMap<(u32, ActorId), Dot>,
    /// Whether some visited event depends only on the base of the history.
    has_reached_base: bool,
    /// The earliest visited event of each actor.
    visited: BTreeMap<ActorId, u64>,
}

impl<'a> Walk<'a> {
    /// Creates a traversal that starts at the latest events.
    fn new(history: &'a History) -> Self {
        let mut walk = Self {
            history,
            queue: BTreeMap::new(),
            has_reached_base: false,
            visited: BTreeMap::new(),
        };
        let heads = history.heads().iter();
        let stored = heads.filter(|head| !history.base.contains(**head));
        stored.for_each(|head| walk.push(*head));
        walk
    }

    fn push(&mut self, event: Dot) {
        let run = self.history.change_at(event);
        let earliest = self.queue.entry(run.causal_order()).or_insert(event);
        *earliest = event.min(*earliest);
    }

    fn push_parents(&mut self, change: &Change<'_>) {
        let base = &self.history.base;
        // If the change has parents, its predecessor is either one of them or an ancestor of one.
        let predecessor = change.predecessor().filter(|_| change.parents.is_empty());
        let known = predecessor
            .into_iter()
            .chain(change.parents.iter().copied());
        let mut stored = known.filter(|event| !base.contains(*event)).peekable();
        self.has_reached_base |= stored.peek().is_none();
        stored.for_each(|event| self.push(event));
    }

    /// Returns whether all visited events depend on the most recently dequeued event.
    fn has_one_way_back(&self) -> bool {
        self.queue.is_empty() && !self.has_reached_base
    }

    /// Dequeues the next event to visit, or returns `None` if only the base remains.
    fn pop(&mut self) -> Option<Dot> {
        self.queue.pop_last().map(|(_, event)| event)
    }

    /// Marks the run that contains `event` as visited, and enqueues its dependencies.
    fn visit(&mut self, event: Dot) {
        let run = self.history.change_at(event);
        self.mark_visited(run.first);
        self.push_parents(&run);
    }

    fn mark_visited(&mut self, event: Dot) {
        let first = self.visited.entry(event.actor).or_insert(event.counter);
        *first = event.counter.min(*first);
    }

    /// Returns the version at the event `head`. All visited events must depend on `head`.
    fn version_of(mut self, head: Dot) -> CommonVersion {
        self.mark_visited(Dot {
            counter: head.counter + 1,
            ..head
        });
        let mut version = self.history.version();
        for (actor, first) in self.visited {
            version.set(actor, first - 1);
        }
        let head = Some(head);
        CommonVersion { head, version }
    }
}
