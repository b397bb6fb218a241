//! The life of a run, whatever host its nodes live on: operations begin and end, faults come and go, and when the scenario's own time is
//! over, everything heals and comes to rest.
//!
//! ```text
//!   Running ── the duration is over ──► Settling ── at rest, or time is up ──► Over
//!      │  steps, loads, faults             │  faults are lifted, who stopped is started
//!      └───────────────┬───────────────────┘
//!                   HostControl: the host, asked to hand over requests, to break and to mend
//! ```

use std::fmt;

use seedbed_protocols::inspect::Rest;
use seedbed_sim::{Fault, FaultId, Instant, NodeId, Seed};

use super::driver::{Driver, Planned};
use super::faults::FaultEntry;
use super::operations::{Operations, due};
use super::plan::Plan;
use super::rest::{are_at_rest, busy};
use crate::checkers::Ladder;
use crate::cluster::{Answer, Call, Invoked};
use crate::file::model::Scenario;
use crate::history::History;

/// How far a run has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// Within the scenario's duration.
    Running,
    /// Faults are lifted; replication comes to rest.
    Settling,
    /// Nothing happens any more.
    Over(Ending),
}

/// Why a run is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// All replicas are up, nobody has anything left to do, and no operation is open.
    Settled,
    /// They did not come so far in the time that the scenario allows; why.
    Unsettled(String),
    /// All nodes are quiet, but replicas differ until a periodic repair that the scenario does not wait for; why.
    AwaitingRepair(String),
    /// A million events happened at one instant.
    TimeStandsStill,
    /// A program has a bug: it panicked.
    Panicked(String),
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Settled => f.write_str("healed and settled"),
            Self::Unsettled(why) | Self::AwaitingRepair(why) => f.write_str(why),
            Self::TimeStandsStill => {
                f.write_str("time is not advancing: a million events happened at one instant")
            }
            Self::Panicked(words) => write!(f, "a program has a bug and panicked: {words}"),
        }
    }
}

/// What the life of a run asks of its host.
pub(super) trait HostControl {
    /// Hands a request to a client.
    fn invoke(&mut self, call: &Call<'_>) -> Invoked;
    /// Begins a fault, and says which one it has become; the error says why it can't.
    fn inject(&mut self, entry: &FaultEntry) -> Result<(FaultId, Fault), String>;
    /// Ends a fault; the error says why it can't.
    fn lift(&mut self, fault: FaultId) -> Result<(), String>;
    /// Whether a node has stopped itself.
    fn has_halted(&self, node: NodeId) -> bool;
    /// Starts a node anew that has stopped itself.
    fn restart(&mut self, node: NodeId);
}

/// What is planned, open and known of a run at one moment.
#[derive(Clone)]
pub(super) struct Lifecycle {
    pub(super) driver: Driver,
    pub(super) phase: Phase,
    pub(super) history: History,
    pub(super) ladder: Ladder,
    pub(super) faults: Vec<FaultEntry>,
    pub(super) open: Operations,
}

impl Lifecycle {
    pub(super) fn new(scenario: &Scenario, seed: Seed) -> Self {
        // The checkers that go along are the standing ones, and those that the scenario asks for.
        let asked = scenario.expectations.iter();
        let asked: Vec<_> = asked.map(|it| (it.check, it.terms)).collect();
        Self {
            driver: Driver::new(scenario, seed),
            phase: Phase::Running,
            history: History::new().with_set_merge(scenario.cluster.protocol.family().set_merge()),
            ladder: Ladder::asked(&asked),
            faults: FaultEntry::all(scenario),
            open: Operations::default(),
        }
    }

    /// Why it is over; `None`: it is not.
    pub(super) fn ending(&self) -> Option<&Ending> {
        match &self.phase {
            Phase::Over(ending) => Some(ending),
            Phase::Running | Phase::Settling => None,
        }
    }

    /// Why the run did not come to its end, where it did not.
    pub(super) fn broke_off(&self) -> Option<String> {
        let ending = self.ending()?;
        let is_so = matches!(ending, Ending::TimeStandsStill | Ending::Panicked(_));
        is_so.then(|| ending.to_string())
    }

    /// Lets happen what was planned; `false` when there was nothing to do. How long a run may settle is for its host to say.
    pub(super) fn perform(
        &mut self,
        plan: &Plan,
        planned: Planned,
        now: Instant,
        host: &mut impl HostControl,
    ) -> bool {
        match planned {
            Planned::Step(_) | Planned::Arrival(_) | Planned::Turn(_) => {
                let Some(begins) = due(&mut self.driver, plan, planned, now) else {
                    return false;
                };
                let books = (&mut self.driver, &mut self.history);
                self.open
                    .begin(plan, books, begins, |call| host.invoke(call));
            }
            Planned::FaultBegins(index) => {
                let entry = &mut self.faults[index];
                match host.inject(entry) {
                    Ok((id, fault)) => {
                        (entry.id, entry.active, entry.fault) = (Some(id), true, fault);
                        entry.from = now;
                    }
                    // By itself it makes sense, or the file would have been refused.
                    Err(why) => {
                        entry.refused = Some(why);
                        return false;
                    }
                }
            }
            Planned::FaultEnds(index) => {
                // A person may have lifted it already.
                let Some(id) = self.faults[index].id.filter(|_| self.faults[index].active) else {
                    return false;
                };
                self.lift(id, now, host).expect("it is active");
            }
            // A person may have lifted it, or started the node, in the middle of the healing.
            Planned::Heal(id) => return self.lift(id, now, host).is_ok(),
            Planned::Revive(node) if !host.has_halted(node) => return false,
            Planned::Revive(node) => host.restart(node),
            Planned::EndOfRun => {
                self.heal(plan, now, host);
                return false;
            }
            Planned::Change(_) => unreachable!("its host performs changes"),
            Planned::GiveUp => unreachable!("its host gives up"),
        }
        true
    }

    /// The scenario's own run is over: plans the end of every fault, and that of settling.
    fn heal(&mut self, plan: &Plan, now: Instant, host: &impl HostControl) {
        self.phase = Phase::Settling;
        self.driver.stop();
        for entry in self.faults.iter().filter(|entry| entry.active) {
            let id = entry.id.expect("an active fault has begun");
            self.driver.plan(now, Planned::Heal(id));
        }
        let nodes = plan.scenario.node_ids();
        for id in nodes.filter(|id| host.has_halted(*id)) {
            self.driver.plan(now, Planned::Revive(id));
        }
        self.driver
            .plan(now + plan.scenario.settle, Planned::GiveUp);
    }

    pub(super) fn lift(
        &mut self,
        id: FaultId,
        now: Instant,
        host: &mut impl HostControl,
    ) -> Result<(), String> {
        host.lift(id)?;
        for entry in self.faults.iter_mut().filter(|entry| entry.id == Some(id)) {
            (entry.to, entry.active) = (Some(now), false);
        }
        Ok(())
    }

    /// A request is answered.
    pub(super) fn answered(&mut self, plan: &Plan, answer: Answer) {
        let goes_on = self.phase == Phase::Running;
        let books = (&mut self.driver, &mut self.history);
        self.open.complete(plan, books, answer, goes_on);
    }

    /// Whether no operation is open and no fault holds.
    pub(super) fn is_calm(&self) -> bool {
        self.open.is_empty() && !self.faults.iter().any(|entry| entry.active)
    }

    /// Whether moreover nobody has anything left to do, and replicas of the same keys hold the same. `rest` says how a node is; `None`:
    /// it is down.
    pub(super) fn is_at_rest(&self, plan: &Plan, rest: impl Fn(NodeId) -> Option<Rest>) -> bool {
        self.is_calm() && are_at_rest(&plan.groups, &rest) && busy(plan, &rest).is_none()
    }
}
