#![doc = include_str!("../README.md")]
//!
//! ```
#![doc = include_str!("../examples/ping.rs")]
//! ```
//!
//! A node's program is a [`Process`]: a state machine that sends messages, sets timers and uses its
//! [`Disk`] through a [`Context`]. A [`World`] runs the nodes and draws every delay from one [`Seed`],
//! so the same seed always gives the same run.
//!
//! | To | Use |
//! |---|---|
//! | submit a request and get its reply | [`World::invoke`], [`Observer::on_reply`] |
//! | crash a node, cut a link or damage a disk | [`World::inject`], [`World::lift`], [`Fault`] |
//! | look at a node's state | [`World::process`] |
//! | state a rule that must always hold | [`Invariant`] |
//! | search for bugs from a `#[test]` | the crate `seedbed-search` |
//! | fork a run | `World::clone` |
//! | compare two runs | [`Trace::digest`] |
//!
//! This crate names no protocol. The book's chapter "A protocol of your own" builds one, a replicated
//! counter. Its code is in `examples/counter`.

mod chunked;
mod clock;
mod context;
#[doc(hidden)]
pub mod ddmin;
#[doc(hidden)]
pub mod describe;
pub mod disk;
pub mod fault;
mod ids;
pub mod invariant;
pub mod lockstep;
mod network;
mod observer;
mod passage;
mod payload;
pub mod power;
mod process;
mod random;
mod schedule;
#[doc(hidden)]
pub mod shared;
mod time;
mod trace;
mod world;

pub use chunked::ChunkedVec;
pub use clock::{ClockConfig, NodeClock};
pub use context::{Action, Clocks, Context, Loan, Order, Stamp, TimerHandle};
pub use disk::{
    CrashImages, CrashPolicy, Disk, DiskConfig, DiskCounters, DiskError, DiskTimes, FailedSync,
    OpenMode, RecordingDisk, SimDisk, Spent, Syncs,
};
#[cfg(not(target_family = "wasm"))]
pub use disk::{FileDisk, ReadOnlyDisk};
pub use fault::{
    Barrier, Chance, Direction, DiskFault, DiskFaultKind, Fault, FilePattern, Group, InFlight,
    LinkTarget, PartitionShape, SlowOperations, Strobe,
};
pub use ids::{EventId, FaultId, FileHandle, Incarnation, NodeId, RequestId, SyncTicket};
pub use invariant::Invariant;
pub use network::{
    Impairments, LinkKind, LinkRule, LinkSpec, LinkState, NetworkSpec, Rate, TRANSMISSIONS_MAX,
};
pub use observer::Observer;
pub use passage::{Impairment, Journey, LinkModel};
pub use payload::{Datum, Kind, Payload};
pub use power::{Power, Switched};
pub use process::{Halt, Outcome, Process, Reason};
#[doc(hidden)]
pub use random::Choices;
pub use random::{
    Distribution, DistributionError, Fate, PathKey, Purpose, Seed, Shape, Stream, Table, Zipf,
    ZipfError, fate, happens,
};
pub use schedule::{FateChooser, MessageFate, MessageName, MessageSent, ScheduledMessage};
pub use time::{Instant, LocalInstant, Span, WallTime};
pub use trace::{
    Digest, DropReason, Record, RecordKind, ReplyKind, Trace, TraceLevel, stable_hash,
};
pub use world::{
    ActiveFault, Effects, FaultError, MessageAction, MessageInFlight, NodeSpec, NodeState, Sent,
    Stop, World, WorldSpec,
};
