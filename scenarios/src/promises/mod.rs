//! What each mode of replication promises, and inside which faults it keeps that.
//!
//! A promise without its conditions is advertising. A mode of the [`CATALOG`] says both, as data: people read it in the book
//! (*Promises and budgets*), and tests draw clusters and faults inside the budget, where every promise must hold, and one step
//! beyond it, where the promise that is named must fall.
//!
//! ```text
//!   Mode ── cluster ───► how a scenario file asks for it
//!      ├─── service ───► who has to watch over it, if anybody
//!      ├─── promises ──► the judges that must find nothing
//!      ├─── copies ────► who else has what was acknowledged, should the leader's disk burn
//!      ├─── budget ────► the faults that may strike, any number at a time
//!      └─── beyond ────► one step too far, and what falls there
//! ```
//!
//! Promises are about safety, and hold however many replicas are struck. How many may be *down* while writes go on is told by
//! [`Mode::down_max`]: with more, clients wait, and nothing is lost.
//!
//! A new mode is an entry of the catalog and a row of the book's table.

mod modes;

use std::fmt;

use seedbed_sim::{DiskFaultKind, Fault, NodeId};

pub use modes::CATALOG;

/// A way to replicate.
#[derive(Debug)]
pub struct Mode {
    /// Its name.
    pub name: &'static str,
    /// What real systems call it.
    pub known_as: &'static str,
    /// Its protocol, as scenario files call it.
    pub protocol: &'static str,
    /// What stands in `[cluster]` of a scenario file that asks for it, besides protocol and replicas.
    pub cluster: &'static str,
    /// What stands in a `[[service]]` that it needs, besides its name; empty where it needs none.
    pub service: &'static str,
    /// Whether each key has one writer: others only read it.
    pub single_writers: bool,
    /// The judges that find nothing wrong inside the budget, by their names in the
    /// [catalog](crate::checkers::CATALOG).
    pub promises: &'static [&'static str],
    /// How many followers have what was acknowledged.
    pub copies: Copies,
    /// Of three replicas, who may be down while writes go on.
    pub down_max: Down,
    /// What it can bear.
    pub budget: Budget,
    /// What it can't.
    pub beyond: &'static [Beyond],
}

/// How many followers have whatever was acknowledged, durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Copies {
    /// Perhaps none.
    None,
    /// One at least.
    One,
    /// All.
    All,
}

/// Who may be down while writes go on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Down {
    /// The leader, once another has taken its place.
    pub leader: bool,
    /// So many followers, while the leader is up.
    pub followers: usize,
}

/// Faults inside which a mode keeps its promises. Links, pauses, crashes and the dates of clocks are in every budget: any
/// number of them, at any time, as long as disks keep what they have made durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// Whether a follower may lose its disk, and come back with nothing.
    pub followers_are_replaced: bool,
    /// By how much clocks may run too fast or too slow, in millionths; `None`: by any factor.
    pub clock_error_ppm: Option<u32>,
}

/// One step out of a budget.
#[derive(Debug)]
pub struct Beyond {
    /// The step.
    pub step: Step,
    /// The promise that falls, by the name of its judge.
    pub falls: &'static str,
}

/// What is done that a mode can't bear.
#[derive(Debug)]
pub enum Step {
    /// Faults of this kind strike too.
    Fault(&'static str),
    /// The clock of the first leader runs too fast by so many millionths; below zero: too slow.
    Clock(i32),
    /// The cluster is told something else.
    Setting {
        /// A part of [`Mode::cluster`] or [`Mode::service`].
        instead_of: &'static str,
        /// What stands there.
        is: &'static str,
    },
}

impl Budget {
    /// Whether a fault is inside it, in a cluster that this replica leads at first.
    pub fn allows(&self, fault: &Fault, leader: NodeId) -> bool {
        match fault {
            Fault::Replace { node } => self.followers_are_replaced && *node != leader,
            Fault::ClockDrift { ppm, .. } => self
                .clock_error_ppm
                .is_none_or(|most| ppm.unsigned_abs() <= most),
            Fault::Disk(fault) => is_honest(&fault.kind),
            _ => true,
        }
    }
}

/// Whether a disk that does so still has what it has said to be durable, and says so where it can't do something.
fn is_honest(kind: &DiskFaultKind) -> bool {
    match kind {
        DiskFaultKind::Crashes(_)
        | DiskFaultKind::ReadErrors(_)
        | DiskFaultKind::WriteErrors(_)
        | DiskFaultKind::SyncErrors(_)
        | DiskFaultKind::Full { .. }
        | DiskFaultKind::Slow { .. }
        | DiskFaultKind::Stall { .. } => true,
        DiskFaultKind::BitRot { .. }
        | DiskFaultKind::Truncation { .. }
        | DiskFaultKind::MisdirectedWrites(_)
        | DiskFaultKind::LostWrites(_)
        | DiskFaultKind::StaleReads(_)
        | DiskFaultKind::LyingSyncs(_) => false,
    }
}

impl fmt::Display for Copies {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::None => "perhaps nobody",
            Self::One => "another replica",
            Self::All => "all replicas",
        })
    }
}

impl fmt::Display for Down {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.leader, self.followers) {
            (true, followers) => write!(f, "any {followers}"),
            (false, 0) => f.write_str("nobody"),
            (false, 1) => f.write_str("a follower"),
            (false, followers) => write!(f, "{followers} followers"),
        }
    }
}

impl fmt::Display for Budget {
    /// What it has besides what every budget has, and what it has not.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let replaced = match self.followers_are_replaced {
            true => "followers that lose their disks",
            false => "no disk is lost",
        };
        match self.clock_error_ppm {
            None => f.write_str(replaced),
            Some(ppm) => write!(
                f,
                "{replaced}, clocks are accurate within {} %",
                ppm / 10_000
            ),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fault(kind) => write!(f, "`{kind}`"),
            Self::Setting { is, .. } => write!(f, "`{is}`"),
            Self::Clock(ppm) => {
                let how = if *ppm < 0 { "slow" } else { "fast" };
                let percent = ppm.unsigned_abs() / 10_000;
                write!(f, "a leader's clock that is {percent} % too {how}")
            }
        }
    }
}

/// The mode of this name.
pub fn find(name: &str) -> Option<&'static Mode> {
    CATALOG.iter().find(|mode| mode.name == name)
}
