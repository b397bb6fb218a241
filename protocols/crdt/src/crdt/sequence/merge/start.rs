//! Where a merge has to start.

use std::collections::BTreeMap;

use super::super::history::{CommonVersion, History};
use super::super::run::Change;
use crate::versioning::{ActorId, Dot, VersionVector};

/// The latest version that the change and all events of the history after it know. `None` if it is
/// a version that `replayed` contains.
///
/// Walks back from the latest events, and always from the run that started last. When only one
/// event is left to go on from, all that were visited know it.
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

/// The latest version that `stable` contains and that all later events of the history know, if it
/// is later than the base.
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

/// A walk back through the history.
struct Walk<'a> {
    history: &'a History,
    /// The earliest event of each run that something visited depends on, by the timestamp and the
    /// actor of the run.
    queue: BTreeMap<(u32, ActorId), Dot>,
    /// Whether something visited depends on the base of the history alone.
    has_reached_base: bool,
    /// The first event of each actor that was visited.
    visited: BTreeMap<ActorId, u64>,
}

impl<'a> Walk<'a> {
    /// A walk that starts at the latest events.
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
        // If there are parents, they know the event before, or it is one of them.
        let predecessor = change.predecessor().filter(|_| change.parents.is_empty());
        let known = predecessor
            .into_iter()
            .chain(change.parents.iter().copied());
        let mut stored = known.filter(|event| !base.contains(*event)).peekable();
        self.has_reached_base |= stored.peek().is_none();
        stored.for_each(|event| self.push(event));
    }

    /// Whether all that was visited knows the event that was taken from the queue last.
    fn has_one_way_back(&self) -> bool {
        self.queue.is_empty() && !self.has_reached_base
    }

    /// The next event to go on from. There is none if only the base is left.
    fn pop(&mut self) -> Option<Dot> {
        self.queue.pop_last().map(|(_, event)| event)
    }

    /// Goes on to what the run of this event depends on.
    fn visit(&mut self, event: Dot) {
        let run = self.history.change_at(event);
        self.mark_visited(run.first);
        self.push_parents(&run);
    }

    fn mark_visited(&mut self, event: Dot) {
        let first = self.visited.entry(event.actor).or_insert(event.counter);
        *first = event.counter.min(*first);
    }

    /// The version of `head`, which all visited events know.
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
