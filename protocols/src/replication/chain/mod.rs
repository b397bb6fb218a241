//! Chain replication.
//!
//! The replicas stand in a row. Writes enter at the **head** and go from one to the next; what the **tail** has, all have, so
//! the tail acknowledges them, and answers the reads (van Renesse and Schneider, "Chain Replication for Supporting High
//! Throughput and Availability", OSDI 2004). There is no quorum and no vote: a write that is acknowledged is on every
//! replica of the chain, and a read needs one. Azure Storage keeps its streams on replicas like these, HDFS writes its
//! blocks through such a pipeline, and Meta's Delta is a chain of its own.
//!
//! ```text
//!   client          head              middle             tail
//!     │ put x        │                  │                  │
//!     ├─────────────►│ to the log, sync │                  │
//!     │              ├─ append 17 ─────►│ to the log, sync │
//!     │              │                  ├─ append 17 ─────►│ to the log, sync: it is on all disks
//!     │              │                  │                  │ apply
//!     │◄─────────────┼────────────────── write-ok ─────────┤
//!     │              │                  │◄─ acknowledged ──┤
//!     │              │◄─ acknowledged ──┤ apply            │
//!     │ get x        │ apply            │                  │
//!     ├──────────────┼──────────────────┼─────────────────►│
//!     │◄─────────────┼────────────────── get-ok ───────────┤
//! ```
//!
//! What it costs shows in the picture: a write takes as long as *all* hops and *all* syncs, one after the other, and a replica
//! that is slow or gone stops all writes until it is taken out. What it gives: each replica sends each write once, whatever
//! their number, where a leader sends it to every follower; and whoever is left has everything.
//!
//! # Who is who
//!
//! - [`master`]: takes out who is silent, adds who has caught up. It is outside: a chain can't decide by itself who is in it.
//! - [`replica`]: its place in the chain, what it makes of what is durable and acknowledged.
//! - [`upstream`] and [`downstream`]: what it has to do with the one before it and the one after it.
//! - [`reads`]: who answers a read, and from which version.
//! - [`client`]: learns who is in the chain, asks, and asks again.
//!
//! # Epochs
//!
//! Each configuration of the chain has a number, its **epoch**. The master makes it durable before it tells anybody.
//! Replicas listen to each other only within an epoch. When another begins, each replica *joins* the one before it anew: it says how its
//! log ends, and is sent what comes next.
//!
//! ```text
//!   the head is gone      the next one is the head. It has all that any other has.
//!   a middle one is gone  the one before it is joined by the one after it, and resends what that lacks: the sent list is what its
//!                         log has and that one's has not.
//!   the tail is gone      the one before it is the tail. All that it has is on all that are left: it acknowledges it.
//!   one comes back        it joins the tail from outside: cuts off what the chain does not have, is sent what it lacks while
//!                         writes go on, and is put behind the tail when it has nearly everything.
//! ```
//!
//! # Invariants
//!
//! 1. The log of each replica is a beginning of the log of the one before it. Only what is durable is sent on. (A choice: HDFS sends
//!    a block on before it is on disk, and syncs only if its writer asks for it. That is quicker by a sync for each replica,
//!    and a power cut that takes all of them takes what was acknowledged.)
//! 2. An entry is acknowledged when it is durable at the tail: then it is durable on all. Replicas apply only what is
//!    acknowledged, so nobody ever has to take back what a reader saw.
//! 3. In each new epoch a replica serves reads only when it has *settled*: it has everything that the one before it had when it
//!    was joined. For that one may have sent it to another tail, which has acknowledged it.
//! 4. A chain is never left to replicas that may lack something acknowledged: not to nobody, and not to a newcomer that has not
//!    settled. Then the others are waited for.
//! 5. A call takes effect once, however often it is sent, and whoever is the head: it knows the calls in its log.
//! 6. A replica is known by its disk. Who comes back with an empty one is a stranger, and begins at the end.
//!
//! # Leases
//!
//! A tail that is cut off from the master, or was paused, does not know that it has been taken out. It can acknowledge nothing
//! any more, since the replica before it does not speak to it; but it could answer reads from what it has, while another tail
//! acknowledges new writes. So who answers reads needs a *lease*: the master's promise not to take it out for a while.
//!
//! ```text
//!   replica     ├── report ──────────────── lease: 400 ms by its own clock ──┤ answers no reads
//!                      ╲       ╱ chain
//!   master              ├─────╱──────── patience: 500 ms by its own clock ──────────┤ takes it out
//! ```
//!
//! The lease counts from when the report left, and the patience from when it came. So only the *speed* of the two clocks
//! matters, and only over half a second: the promise holds as long as the replica's clock loses less than a fifth against the
//! master's ([`Settings::lease`] against [`Settings::timeout`]). What a clock says the time is does not matter. While the master is
//! down leases run out, and reads wait; writes go on.
//!
//! # CRAQ
//!
//! With [`Reads::Anywhere`] all replicas answer reads (Terrace and Freedman, "Object Storage on CRAQ", USENIX ATC 2009). A replica that
//! has no entry for the key on its way is sure to have the latest version, since each write passes it before it is
//! acknowledged. Otherwise it asks the tail how far that has acknowledged, and answers with the version that was the latest there. So
//! reads that meet no writes scale with the number of replicas, and stay linearizable. [`Reads::Relaxed`] asks nobody.
//!
//! # Bounds
//!
//! - [`UNACKNOWLEDGED_MAX`] entries are on their way down the chain; the head refuses more writes.
//! - One replica at a time joins from outside. Others ask again.
//! - A client has one write open; up to [`WAITING_WRITES_MAX`] more wait, and one beyond fails as overloaded.
//!
//! # What real systems do and this does not
//!
//! - The master is one node, with one disk. Real ones are replicated themselves (by Paxos in the paper; ZooKeeper for CRAQ). While
//!   it is down nobody is taken out, so that one more crash stops all writes. Its disk must not be lost: it would make a new first chain.
//! - A newcomer gets the log from its beginning, or from where it parts from its own: the log is never cut at its front. Real
//!   systems copy a snapshot first.
//! - There is one chain. Real systems have many, and place each object by hashing, so that heads and tails are spread over the nodes.

mod client;
mod config;
mod downstream;
mod ledger;
mod life;
mod master;
mod members;
mod message;
mod node;
mod note;
mod reads;
mod replica;
mod settings;
#[cfg(test)]
mod tests;
mod upstream;

pub use super::calls::WAITING_WRITES_MAX;
pub use client::Client;
pub use config::{Config, Planted, Reads, ReplicaConfig, Settings};
pub use master::Master;
pub use members::{Chain, DiskId, Member, Role};
pub use message::{Beat, Message, Report, Timer};
pub use node::Node;
use node::{Cx, Handled};
pub use note::Note;
pub use replica::{Replica, UNACKNOWLEDGED_MAX};
pub use settings::SETTINGS;

/// An earlier name of [`Role`].
#[deprecated(note = "use `Role`")]
pub type Place = Role;
/// The master's part of the [`Settings`].
#[deprecated(note = "use `Settings`, and `Settings::master` to configure the node")]
pub type MasterConfig = Settings;
