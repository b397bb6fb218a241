//! Replication: how several nodes hold the same data.
//!
//! ```text
//!   calls       what the clients of all protocols do alike: calls, their turns, their time-outs
//!   log         the replicated log: the order of all changes, durable on every replica
//!   copy        a replica's state on its way into another, which no log can bring up
//!   journal     large texts and sets, stored as a snapshot and the changes since
//!   notes       how a protocol declares its notes, and the notes that several protocols share
//!   receipts    what a replica does once its writes are durable, where there is no replicated log
//!   state       what the log's changes add up to: an engine, the position it stands at, and what each client did last
//!   vocabulary  what their messages and notes have in common
//!   …           one folder for each protocol
//! ```
//!
//! A protocol is a [`Process`](seedbed_sim::Process) whose nodes are replicas and clients alike: where a client sends a
//! read is part of what a protocol promises. All protocols answer the requests of [`kv`](crate::kv) and let themselves
//! be seen by [`Inspect`](crate::inspect::Inspect).

mod calls;
pub mod chain;
pub mod copy;
mod journal;
pub mod leaderless;
pub mod log;
pub mod multi_leader;
mod node_role;
mod notes;
mod receipts;
mod session;
pub mod single_leader;
pub mod state;
pub mod tables;
mod vocabulary;

#[cfg(test)]
mod chances;
#[cfg(test)]
mod harness;
#[cfg(test)]
mod scripts;
#[cfg(test)]
mod test_cluster;

/// The most entries that a replica may apply before it makes its engine durable.
pub const CHECKPOINT_ENTRIES_MAX: u64 = 1_000_000_000;
