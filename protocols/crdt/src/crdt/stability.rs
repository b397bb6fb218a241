//! Causal stability: which updates have reached all replicas.

use std::collections::BTreeMap;

use crate::versioning::{ActorId, VersionVector};

/// What each replica is known to have seen.
///
/// An update is *causally stable* as soon as all replicas have it: everything that arrives from now
/// on was written by somebody who knew of it. Then nothing concurrent to it can come any more, and
/// what was kept to decide such conflicts, above all tombstones, can go.
///
/// ```text
///   replica   has seen
///      1      {1:7, 2:4, 3:9}
///      2      {1:5, 2:4, 3:9}       stable: {1:5, 2:3, 3:2}
///      3      {1:7, 2:3, 3:2}
/// ```
///
/// One replica that is down or cut off stops it for all. That is why systems with tombstones either
/// let them pile up, or drop them after a time and risk that removed data comes back.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stability {
    known: BTreeMap<ActorId, VersionVector>,
}

impl Stability {
    /// Nothing is known of the `replicas`, which must be all that accept updates.
    pub fn new(replicas: impl IntoIterator<Item = ActorId>) -> Self {
        let known = replicas.into_iter();
        let known = known.map(|replica| (replica, VersionVector::default()));
        Self {
            known: known.collect(),
        }
    }

    /// Notes that `replica` has seen these updates. Of another replica, note only what came with a
    /// state that was merged, or with the last of its deltas. Otherwise it may have written
    /// something, before it saw them, that has not arrived.
    pub fn record(&mut self, replica: ActorId, seen: &VersionVector) {
        self.known.entry(replica).or_default().join(seen);
    }

    /// Stops waiting for a replica that will never write again.
    pub fn remove(&mut self, replica: ActorId) {
        self.known.remove(&replica);
    }

    /// The updates that all replicas have seen.
    pub fn stable(&self) -> VersionVector {
        let mut vectors = self.known.values();
        let Some(first) = vectors.next() else {
            return VersionVector::default();
        };
        let least = |actor, counter| {
            let counters = vectors.clone().map(|vector| vector.get(actor));
            counters.fold(counter, u64::min)
        };
        first
            .iter()
            .map(|(actor, counter)| (actor, least(actor, counter)))
            .collect()
    }
}
