//! Tracks the lag of all replicas. Each component has its own log, so a replica's lag is relative
//! to its own component.

use std::sync::Arc;

use seedbed_base::inspect::Positions;
use seedbed_checkers::bounds::Lag;
use seedbed_sim::{Instant, NodeId};

use super::lag::LagLog;

/// The positions of all replicas over time, grouped by component.
#[derive(Clone, Debug)]
pub(crate) struct Lags {
    components: Vec<LagLog>,
    /// For each replica, its component and its index within that component.
    places: Arc<[(usize, usize)]>,
}

impl Lags {
    /// Creates a tracker for the given components, which must contain each replica exactly once.
    pub(crate) fn new(components: &[Vec<NodeId>]) -> Self {
        let mut places = vec![(0, 0); components.iter().map(Vec::len).sum()];
        for (component, replicas) in components.iter().enumerate() {
            for (number, id) in replicas.iter().enumerate() {
                places[id.index()] = (component, number);
            }
        }
        let logs = components
            .iter()
            .map(|replicas| LagLog::new(replicas.len()));
        Self {
            components: logs.collect(),
            places: places.into(),
        }
    }

    /// Records a replica's current positions, and the number of bytes that it has appended to its
    /// log since it started.
    pub(crate) fn observe(
        &mut self,
        replica: usize,
        at: Instant,
        positions: Option<Positions>,
        appended_bytes: u64,
    ) {
        let (component, number) = self.places[replica];
        self.components[component].observe(number, at, positions, appended_bytes);
    }

    /// Records that a replica is the leader of its component in `epoch`.
    pub(crate) fn observe_leader(&mut self, replica: usize, epoch: u64) {
        let (component, number) = self.places[replica];
        self.components[component].observe_leader(number, epoch);
    }

    /// Returns the index of the component to which a replica belongs.
    pub(crate) fn component(&self, replica: usize) -> usize {
        self.places[replica].0
    }

    /// Returns a replica's lag at `at`, or `None` if it was down.
    pub(crate) fn at(&self, replica: usize, at: Instant) -> Option<Lag> {
        let (component, number) = self.places[replica];
        self.components[component].at(number, at)
    }

    /// Returns the number of entries that a replica had not applied at `at`, even if it was down.
    pub(crate) fn backlog(&self, replica: usize, at: Instant) -> u64 {
        let (component, number) = self.places[replica];
        self.components[component].backlog(number, at)
    }

    /// Returns a replica's worst lag between `from` and `to`, or `None` if it was down throughout.
    pub(crate) fn worst(&self, replica: usize, from: Instant, to: Instant) -> Option<Lag> {
        let (component, number) = self.places[replica];
        self.components[component].worst(number, from, to)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_is_behind_its_own_component_only() {
        let components = [vec![NodeId(0), NodeId(3)], vec![NodeId(2), NodeId(1)]];
        let mut lags = Lags::new(&components);
        let has = |entries| {
            Some(Positions {
                written: entries,
                durable: entries,
                applied: entries,
                ..Positions::default()
            })
        };
        lags.observe(0, Instant::from_millis(1), has(5), 500);
        lags.observe(2, Instant::from_millis(2), has(2), 200);
        let entries = |replica| {
            lags.at(replica, Instant::from_millis(3))
                .map(|lag| lag.entries)
        };
        assert_eq!(
            [0, 1, 2, 3].map(entries),
            [Some(0), Some(2), Some(0), Some(5)]
        );
    }
}
