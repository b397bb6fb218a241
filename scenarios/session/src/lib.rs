#![doc = include_str!("../README.md")]
//!
//! ```text
//!   Session (run.rs) ── checkpoints of ──► Core ──► dyn Cluster
//!                                            ├────► lifecycle: workload, faults, history, checkers
//!                                            └────► observers: leadership, labels, milestones, …
//! ```
//!
//! Nothing here is generic over a protocol, except [`host`], which runs a scenario on a host other
//! than the `World`. Views, reports and evidence are computed from a `Core`. All handling of
//! leaders, epochs and failovers is in `leadership`, which supplies measures and a section to the
//! other modules.
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

mod agenda;
mod apart;
mod audit;
mod causality;
pub mod changes;
mod checkpoints;
pub mod comparison;
mod contents;
mod control;
mod core;
pub mod determinism;
mod diagram;
pub mod directions;
mod doubts;
mod driver;
pub mod effects;
mod engine_events;
mod engine_runs;
mod event_text;
mod events;
pub mod evidence;
mod excuses;
mod faults;
mod healing;
pub mod host;
mod incidents;
mod insides;
mod inspection;
mod invariants;
mod judgement;
pub(crate) mod labels;
mod latent_damage;
mod leadership;
mod lifecycle;
mod limits;
mod milestones;
mod narration;
mod operations;
mod pacing;
mod plan;
mod probe;
mod promised;
mod read_path;
mod reports;
mod requests;
mod rest;
mod run;
mod sections;
mod start_up;
pub mod steered;
mod storage;
mod store_audit;
mod symptoms;
pub mod timeline;
mod topology;
mod values;
mod view_cache;
mod views;
mod warnings;

use std::any::Any;

use seedbed_checkers::bounds::{MeasureEntry, Subject};
use seedbed_file::model::Scenario;
use seedbed_sim::{Fault, FaultId, Seed, TraceLevel};

pub use self::diagram::focus_on;
pub use self::doubts::{NO_SELF_STOP, accepting_measure};
pub use self::excuses::is_unpromised;
pub use self::incidents::outages_for;
pub use self::labels::NodeLabels;
pub use self::lifecycle::PANICKED;
pub use self::run::Session;

/// An intervention in a run that comes from the user rather than the scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Injection {
    /// Starts a fault, which lasts until it is lifted.
    Inject(Fault),
    /// Ends a fault.
    Lift(FaultId),
}

/// A measure and the subject to which it applies.
pub type Asked = (&'static MeasureEntry, Subject);

/// The level of detail at which a session keeps its trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// Keeps only the digest. Use this if only the report is needed.
    Digest,
    /// Keeps the digest and a record of what happened to each message. Use this to record a run's
    /// random choices.
    Messages,
    /// Keeps every event, including the text of its notes. Use this to inspect a run.
    Everything,
}

/// Opens a run of `scenario` with `seed`, positioned at its start. `name` is the scenario's catalog
/// name or file.
pub fn open(name: &str, scenario: Scenario, seed: Seed, keep: Keep) -> Session {
    open_with_bug(name, scenario, seed, keep, &())
}

/// Opens a run with a planted bug, which tests the checkers and which no scenario file can request.
/// `planted` is a value of the protocol's `Planted` type. Any other value plants nothing.
pub fn open_with_bug(
    name: &str,
    scenario: Scenario,
    seed: Seed,
    keep: Keep,
    planted: &dyn Any,
) -> Session {
    let trace = match keep {
        Keep::Digest | Keep::Messages => TraceLevel::Digest,
        Keep::Everything => TraceLevel::Full,
    };
    let mut plan = plan::Plan::new(name.to_owned(), scenario, seed, trace);
    plan.logs_messages = keep == Keep::Messages;
    Session::new(plan, planted)
}
