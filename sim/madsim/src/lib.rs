//! The second host, which runs the same processes as tasks in [madsim](https://docs.rs/madsim), an
//! independent simulator for async Rust.
//!
//! A test that runs in Seedbed's own simulator (the *world*) cannot find a bug in that simulator.
//! The same nodes therefore also run here, under a scheduler that shares no code with the world,
//! and the scenarios in the catalog must reach the same verdicts. Processes need no changes,
//! because any host can supply a [`Context`](seedbed_sim::Context).
//!
//! ```text
//!   supervisor ──► ask · inject · lift ──┐                         one madsim node for each node:
//!        ▲                               ▼                           receive  a message from the socket ──► inbox
//!        │   answers              machine: memory, disk,             life     inbox, timers, syncs ──► handler ──► orders,
//!        └───────────────────────── clock, inbox, timers  ◄────────────────        each at its stamped time
//!                                        │ send
//!                                        ▼
//!                                  wire: delay, loss, order, cuts ──► sleep ──► socket ──► the receiver's socket
//! ```
//!
//! madsim provides tasks, random task scheduling, timers and sockets, and can kill, restart and
//! pause a node's tasks. An action that is still pending when its task is killed is never carried
//! out, so it needs no explicit cancellation. However, madsim has a single latency for all links,
//! rounds each wait up to one millisecond, and keeps unsynced data. This crate therefore provides
//! the following itself:
//!
//! - **Links** (`wire`). As in the world, [`LinkModel`](seedbed_sim::LinkModel) determines how a
//!   link and its faults affect a message. The wire implements ordering, cuts that drop or hold
//!   messages, and delays. Random samples are keyed by a message's sequence number on its link, so
//!   the same seed gives different delays here than in the world, from the same distributions.
//! - **Disks** are [`SimDisk`](seedbed_sim::SimDisk), driven by madsim's time. A crash loses
//!   unsynced data.
//! - **Power switches** cause a crash that lasts until the power is restored, as in the world.
//! - **Clocks** are [`NodeClock`](seedbed_sim::NodeClock), with offset and drift.
//!
//! Three properties of madsim shape the design. First, `select!` over a socket and a timer loses
//! messages, and a socket waits a millisecond before yielding a message, so each message has a
//! dedicated task that only receives it. Second, hash map order differs in a second run on the same
//! thread, so every run uses a fresh thread ([`on_fresh_thread`]). Third, sockets wait a
//! millisecond at each end, so a message takes at least [`TRAVEL_MIN`] regardless of its link, and
//! a restart takes a millisecond to bind a socket.
//!
//! This host does not support stepping, forking, rewinding, tracing, or controlling what happens to
//! individual messages. Faults that it does not support are [rejected with an error that names
//! them](Cluster::inject).

#[cfg(not(madsim))]
compile_error!("build this crate with `cargo madsim`: it needs `--cfg madsim` everywhere");

#[cfg(madsim)]
mod cluster;
#[cfg(madsim)]
mod faults;
#[cfg(madsim)]
mod life;
#[cfg(madsim)]
mod machine;
#[cfg(madsim)]
mod run;
#[cfg(madsim)]
mod time;
#[cfg(madsim)]
mod wire;

#[cfg(madsim)]
pub use cluster::{Answer, Cluster, ClusterSpec, Noted, on_fresh_thread};
#[cfg(madsim)]
pub use run::run;
#[cfg(madsim)]
pub use wire::TRAVEL_MIN;
