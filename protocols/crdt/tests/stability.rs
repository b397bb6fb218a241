//! Causal stability, which determines which updates have reached all replicas.

use std::collections::BTreeMap;

use seedbed_crdt::versioning::{ActorId, VersionVector};

/// A record of the updates that each replica is known to have seen.
///
/// An update is *causally stable* once all replicas have it, so that every update that arrives
/// later was written with knowledge of it. No concurrent update can arrive after that point. The
/// metadata kept to resolve such conflicts, mainly tombstones, can then be discarded.
///
/// ```text
///   replica   has seen
///      1      {1:7, 2:4, 3:9}
///      2      {1:5, 2:4, 3:9}       stable: {1:5, 2:3, 3:2}
///      3      {1:7, 2:3, 3:2}
/// ```
///
/// A single replica that is down or partitioned stops stability from advancing on all replicas.
/// Systems with tombstones therefore either let them accumulate, or drop them after a while at the
/// risk that removed data reappears.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Stability {
    known: BTreeMap<ActorId, VersionVector>,
}

impl Stability {
    /// Creates a tracker with no recorded updates. `replicas` must include every replica that
    /// accepts updates.
    pub(crate) fn new(replicas: impl IntoIterator<Item = ActorId>) -> Self {
        let known = replicas.into_iter();
        let known = known.map(|replica| (replica, VersionVector::default()));
        Self {
            known: known.collect(),
        }
    }

    /// Records that `replica` has seen the updates in `seen`. For a remote replica, record only a
    /// vector that came with a merged state or with that replica's last delta. Otherwise, a write
    /// that the replica made before it saw these updates may still be in flight.
    pub(crate) fn record(&mut self, replica: ActorId, seen: &VersionVector) {
        self.known.entry(replica).or_default().join(seen);
    }

    /// Stops waiting for a replica that will never write again.
    pub(crate) fn remove(&mut self, replica: ActorId) {
        self.known.remove(&replica);
    }

    /// Returns the updates that all replicas have seen.
    pub(crate) fn stable(&self) -> VersionVector {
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
