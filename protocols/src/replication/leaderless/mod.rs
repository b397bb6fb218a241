//! Leaderless replication: every replica accepts writes, and quorums decide what a client sees.
//!
//! There is no leader and no log. Each key has `copies` replicas on a consistent-hash ring. A node that coordinates a request, a
//! replica or the client itself, sends it to all of them and waits for as many answers as its [level](crate::kv::Level) asks for.
//! With n copies, a read of r and a write of w replicas overlap in at least one replica if r + w > n. This is the design of Amazon's
//! Dynamo (DeCandia et al., 2007), which Riak, Cassandra and Voldemort follow.
//!
//! ```text
//!   client ──put x──► coordinator ──store──► n0 ✓   n1 ✓   n2 (down)         w = 2 of 3: acknowledged
//!                          └──store, hint for n2──► n3                        only with sloppy quorums
//!   client ──get x──► coordinator ──fetch──► n1: v7   n2: v6                  r = 2 of 3: returns v7
//!                          └──store v7──────────────► n2                      read repair
//! ```
//!
//! # Versions
//!
//! Replicas accept writes in different orders, so each must be able to tell which of two values is newer, or that neither is.
//! [`Conflicts::Siblings`] keeps a [dotted version vector set](crate::versioning) for each key: a write replaces what its client had
//! read, and concurrent writes stay side by side until a client merges them. [`Conflicts::LastWriteWins`] compares wall clocks and
//! silently discards the loser, as Cassandra does.
//!
//! A record is a map of cells, each with its own versions. A plain value is a single cell; a set has a cell for each element, so that an
//! add and a concurrent remove leave the element in the set; a counter keeps a subtotal for each replica that accepted an increment.
//!
//! # How replicas converge
//!
//! - **Read repair** sends the merged record to the replicas whose answer was stale: after the client has its answer, or
//!   [before](ReadRepair::Blocking), so that a later quorum read cannot return an older value (Attiya, Bar-Noy and Dolev, 1995).
//!   That makes a key linearizable only if versions follow the order of writes, which wall-clock timestamps do not guarantee.
//! - **Hinted handoff** (`hints.rs`): a node that stores a write for an unreachable replica hands it over when that replica answers again.
//! - **Anti-entropy** (`anti_entropy.rs`): pairs of replicas compare hash trees, and exchange only the records of buckets that differ.
//!   They do so periodically, or when an operator runs a repair (`maintenance.rs`).
//!
//! `reads.rs` chooses the replicas that a read asks, and `writes.rs` applies an update. `gossip.rs` detects failures, and `tombstones.rs`
//! decides when a delete is forgotten.
//!
//! # Members that join and leave
//!
//! Each change of the [ring](rings) gives some keys to other replicas while requests go on. The new ones copy the records from a majority
//! of the old ones, and writes go to both meanwhile. Everyone takes the same steps, one after the other.
//!
//! # Several data centres
//!
//! The copies of a key are spread over sites, evenly or with a [replication factor](Replication) for each. Levels say how many of them a
//! request waits for in its own site or in each. Or each site is
//! a cluster of its own, and they send their writes to each other afterwards (`clusters.rs`).
//!
//! # Invariants
//!
//! 1. A replica acknowledges a write only when it is durable on its disk, and answers a read that blocks for its repair only when what it
//!    returns is. With the memory engine, it starts empty after a crash.
//! 2. A dot names one write. A replica draws a new actor identifier each time it starts, because what it had not made durable may have
//!    reached others, and each time it removes a record, because the next write of the key would begin to count from 1 again.
//! 3. Merging is commutative, associative and idempotent, so records may arrive in any order, and more than once.
//! 4. A replica answers no coordinator that uses an earlier ring, so quorums overlap while members change. They need not overlap
//!    across a change of the replication factor.
//! 5. A timed-out write is not rolled back. Some replicas may have it, and a later read may return it.
//!
//! # What real systems do and this does not
//!
//! - All nodes know from the beginning in which order replicas will join and leave, and learn from messages when. Cassandra agrees on
//!   that with a consensus protocol, and before version 5.1 left it to gossip, so that two coordinators could use different rings.
//! - A replica removes a tombstone as soon as it may. Cassandra waits for a compaction.
//! - A compare-and-set reads a quorum and then writes one. Cassandra runs Paxos in between, so that nobody else can write meanwhile.

mod anti_entropy;
mod backups;
mod cells;
mod client;
mod clusters;
mod config;
mod coordinator;
mod extensions;
mod gossip;
mod hash_tree;
mod hints;
mod layout;
mod levels;
mod maintenance;
mod membership;
mod message;
mod node;
mod note;
mod outcome;
mod progress;
mod reads;
mod record;
mod replica;
pub mod ring;
pub mod rings;
mod settings;
mod store;
#[cfg(test)]
mod tests;
mod timestamps;
mod tombstones;
mod views;
mod writes;

pub use client::Client;
pub use clusters::Clusters;
pub use config::{
    ClientConfig, Config, Conflicts, Coordination, Hints, Nodes, Planted, ReadRepair, ReadsAsk,
    ReplicaConfig, Restore, Settings, Speculation,
};
pub use extensions::{Extensions, Maintenance, Replication, Timestamps};
pub use message::{Message, Timer};
use node::Cx;
pub use node::Node;
pub use note::Note;
pub use outcome::{Outcome, ReplicaAnswer};
pub use progress::{Overlap, QuorumSizes, ReplicaProgress, RequestProgress, ring_position};
pub use record::Record;
pub use replica::Replica;
pub use rings::Change;
pub use settings::{EXTENSIONS, SETTINGS};
