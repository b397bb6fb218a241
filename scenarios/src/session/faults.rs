//! The faults of a run: those of its scenario, those of a person, and nodes that other nodes had switched off.

use seedbed_sim::{ActiveFault, Fault, FaultId, Instant, NodeId};

use super::event_text;
use crate::file::model::{Scenario, TimedFault};

/// A fault of a run.
#[derive(Clone, Debug)]
pub(super) struct FaultEntry {
    /// `None` while it has not begun.
    pub(super) id: Option<FaultId>,
    pub(super) fault: Fault,
    pub(super) from: Instant,
    pub(super) to: Option<Instant>,
    pub(super) active: bool,
    /// See [`TimedFault::keep_draws`].
    pub(super) keep_draws: bool,
    /// Why the world would not let it begin, if so: with what a person has done it makes no sense.
    pub(super) refused: Option<String>,
    /// The node that had another one switched off, if that is what it is: the cluster's own doing, and no disturbance of it.
    pub(super) by: Option<NodeId>,
}

impl FaultEntry {
    /// The faults of a scenario, none of which has begun.
    pub(super) fn all(scenario: &Scenario) -> Vec<Self> {
        let entry = |timed: &TimedFault, fault: &Fault| Self {
            id: None,
            fault: fault.clone(),
            from: Instant::ZERO + timed.at,
            to: timed.until.map(|until| Instant::ZERO + until),
            active: false,
            keep_draws: timed.keep_draws,
            refused: None,
            by: None,
        };
        let faults = scenario.faults.iter();
        faults
            .flat_map(|timed| timed.faults.iter().map(move |one| entry(timed, one)))
            .collect()
    }

    /// One that holds from now on.
    pub(super) fn begun(id: FaultId, fault: Fault, from: Instant) -> Self {
        Self {
            id: Some(id),
            fault,
            from,
            to: None,
            active: true,
            keep_draws: false,
            refused: None,
            by: None,
        }
    }

    /// In a few words: `crash f2`, `arbiter switches l1 off`.
    pub(super) fn what(&self, names: &[String]) -> String {
        match (self.by, &self.fault) {
            (Some(by), Fault::Crash { node }) => {
                let (by, node) = (&names[by.index()], &names[node.index()]);
                format!("{by} switches {node} off")
            }
            _ => event_text::fault(&self.fault, names),
        }
    }
}

/// Takes in whom nodes have switched off, and whose power has come back by itself. Returns the faults that began.
pub(super) fn follow_switches(
    entries: &mut Vec<FaultEntry>,
    holding: &[ActiveFault],
    now: Instant,
) -> Vec<FaultId> {
    let is_over = |entry: &FaultEntry| !holding.iter().any(|it| Some(it.id) == entry.id);
    for entry in entries.iter_mut().filter(|it| it.active && it.by.is_some()) {
        if is_over(entry) {
            (entry.to, entry.active) = (Some(now), false);
        }
    }
    let mut begun = Vec::new();
    for active in holding {
        let is_known = entries.iter().any(|it| it.id == Some(active.id));
        if let Some(switched) = active.switched.filter(|_| !is_known) {
            entries.push(FaultEntry {
                by: Some(switched.by),
                ..FaultEntry::begun(active.id, active.fault.clone(), active.since)
            });
            begun.push(active.id);
        }
    }
    begun
}
