#![doc = include_str!("../README.md")]
//!
//! Single-leader replication.
//!
//! One replica, the **leader**, accepts all writes and orders them in its [replicated
//! log](seedbed_base::replication::log). It ships the log to the other replicas, the **followers**, which apply it in
//! the same order. The point at which the leader acknowledges a write is
//! [configurable](acknowledgement). By default, it acknowledges a write as soon as the write is
//! durable *on its own disk*, without waiting for any follower. PostgreSQL and MySQL do the same by
//! default, as does MongoDB with `w: 1, j: true`. A follower may then return very stale data (DDIA
//! chapter 5, "Leaders and Followers", "Problems with Replication Lag").
//!
//! ```text
//!   client             leader                     follower            follower's disk
//!     │ put x             │                           │                    │
//!     ├──────────────────►│ append to the log         │                    │
//!     │                   │ sync ─ ─ ┐ (one for all   │                    │
//!     │                   │◄ ─ ─ ─ ─ ┘  that came)    │                    │
//!     │                   │ apply                     │                    │
//!     │          write-ok │                           │                    │
//!     │◄──────────────────┤ append 17 … 19            │                    │
//!     │                   ├──────────────────────────►│ append to the log  │
//!     │ get x             │                           │ sync ─ ─ ─ ─ ─ ─ ─►│
//!     ├───────────────────┼──────────────────────────►│  (answers from what is applied:
//!     │            get-ok │                           │   x is not there yet)
//!     │◄──────────────────┼───────────────────────────┤                    │
//!     │                   │                 append-ok │◄─ ─ ─ ─ ─ ─ ─ ─ ─ ─┤
//!     │                   │◄──────────────────────────┤ apply              │
//! ```
//!
//! # Roles
//!
//! - [`requests`] handles client requests, and [`following`] handles messages from a leader.
//! - [`leader`] accepts writes, syncs them in groups, and then applies, acknowledges and ships
//!   them.
//! - [`commits`] tracks the writes for which a leader is still awaiting confirmation from
//!   followers.
//! - [`election`] elects a leader, replaces an unresponsive one, and repairs a follower's log that
//!   has diverged from the new leader's.
//! - [`parking`] handles writes that exist only on a former leader.
//! - [`arbiter`] lets an external node choose the leader instead. [`candidates`] determines which
//!   replica the arbiter chooses and what it waits for, and [`known_positions`] holds the arbiter's
//!   estimate of each replica's lag.
//! - [`panel`] lets several arbiters agree on a failover.
//! - [`voters`] adds and removes the members whose votes count.
//! - [`conditional`] decides compare-and-set, and [`forwarding`] lets followers serve any request.
//! - [`volatile`] makes a restart lose part of the log.
//! - [`detector`] decides when a silent node is considered dead.
//! - [`retention`] determines how much of its log a replica keeps, and for which followers.
//!   [`copies`] handles a follower that needs older entries.
//! - [`cascade`] lets followers ship their log to other followers.
//! - [`handover`] transfers leadership without losing writes.
//! - [`outside_store`] is an external store that the leader also writes to, and which rejects a
//!   deposed leader.
//! - [`reads`] lets an elected leader confirm that it is still the leader before responding.
//! - [`follower`] appends entries in order, syncs them in groups, acknowledges and applies them,
//!   and detects missing entries.
//! - [`apply`] determines when a follower applies entries: immediately, on several workers that
//!   each take time, or after a deliberate delay.
//! - [`long_reads`] handles long-running reads, and the behaviour of a follower that cannot apply
//!   entries during them.
//! - [`client`] routes and retries requests, and times them out. A client runs on its own node,
//!   with its own location in the network.
//! - [`routing`] chooses where a client reads, which determines the client's guarantees.
//!   [`waiting`] holds reads until a replica has caught up far enough. [`sharing`] and
//!   [`token_store`] let one user's devices share what they have seen.
//!
//! The settings in [`Extensions`] need an [`extended::Node`]; [`host`] explains why.
//!
//! A cluster may have several [groups](Group) of replicas, each with its own leader, followers, log
//! and share of the keys. Groups are unaware of each other, and only clients know about all of
//! them.
//!
//! # Invariants
//!
//! If the leader is elected, invariants 1 and 2 do not carry over a change of leader. [`election`]
//! describes the invariants that replace them.
//!
//! 1. The leader applies, acknowledges and ships only entries that are durable in its log, just as
//!    real leaders ship only what they have flushed. A leader that crashes and restarts therefore
//!    has every entry that any follower received. No two logs disagree, and no acknowledged write
//!    is lost. A follower can be ahead of its leader only if a disk has violated its durability
//!    guarantee, and in that case the leader halts.
//! 2. A follower's log is a prefix of the leader's durable log, because the follower accepts
//!    entries only in order and without gaps.
//! 3. A replica applies only entries that are durable in its own log. It applies them in order and
//!    exactly once, even across crashes ([`State`](seedbed_base::replication::state::State)). Data that a client has
//!    read from a replica therefore survives that replica's crash.
//! 4. The leader applies a write before acknowledging it, so a client that reads from the leader
//!    sees its own writes. A leader that waits for followers acknowledges only writes that enough
//!    of them have confirmed, even after a restart, unless it has fallen back to asynchronous
//!    replication.
//! 5. A client's call takes effect only once, however often it is sent, and never after a later
//!    call from the same client.
//!
//! # Catching up
//!
//! A follower can discover that it is missing entries in three ways. In each case it sends a `want`
//! message that states which entries it *has*. The leader continues from that position, and the
//! follower skips any duplicates.
//!
//! ```text
//!   it boots with a log   ────────────────────────────────────► want: have 16 ─► append 17 … 19, append 20 …
//!   an append arrives that leaves a gap in its log   ─────────► want
//!   a heartbeat shows that more was shipped than it has ──────► want
//! ```
//!
//! The leader sends a heartbeat to each follower to which it has sent nothing for a while. The
//! follower responds with its durable position, which compensates for lost acknowledgements. A
//! leader that has just booted assumes that every follower has the entire log. Any follower that is
//! missing entries will detect a gap.
//!
//! # Bounds
//!
//! - The unacknowledged data shipped to each follower is limited, in both entries and bytes
//!   ([`Settings::window`]). At the limit, nothing more is sent until an acknowledgement arrives. A
//!   follower that is far behind costs the leader reads of its log file, but no memory.
//! - The number of entries awaiting confirmation from followers is limited
//!   ([`acknowledgement::UNACKNOWLEDGED_MAX`]). Further writes are rejected.
//! - The number of reads waiting at a replica is limited ([`WAITING_READS_MAX`]). Further reads
//!   immediately get the response that the replica is behind. The number of [long
//!   reads](long_reads) is also limited. These may block a follower from applying entries for as
//!   long as they run.
//! - A follower requests the same missing entries at most once per [`Settings::ask_again_after`].
//! - A client has one write in progress at a time. Up to [`WAITING_WRITES_MAX`] more are queued,
//!   and further writes fail as overloaded.
//! - The host limits the size of inboxes. A message dropped by a full inbox is retried or detected
//!   as missing, as if the network had lost it.
//!
//! # Calls and retries
//!
//! A client's call is identified by (client, session, number). The session is the client's
//! incarnation number, which is durable on the client's disk before its first call is sent. A retry
//! ([`Settings::retry_after`]) has the same identifier as the original call. The leader stores each
//! client's last write along with its applied state, so it can distinguish a retry from a new write
//! even after a restart. It responds to a retry with the write's existing log position. One number
//! per client is enough, since a client sends a write only after the previous one has ended. An
//! abandoned write that arrives after a later write is ignored.
//!
//! If the leader can change, a client that receives no response tries another replica. The client
//! switches replicas when it retries the call or, if it has abandoned the call, when it makes the
//! next one.
//!
//! A call that times out ends as *info*, because a write that was sent may be in the log or may
//! still be added to it. The same applies to a rejected write that was sent more than once, since
//! another copy may be accepted. A read that times out also ends as *info*, although it certainly
//! has no effect, because a timeout is not a response. (Jepsen's clients record such reads as
//! failed, which frees the process for its next operation. Here, a client's process continues
//! regardless.) A write sent to a follower fails, and is guaranteed to have no effect.
//!
//! # Differences from real systems
//!
//! - Without an [election] or an [arbiter], the leader never changes, so no writes are possible
//!   while it is down.
//! - Groups of replicas are disjoint, and keys never move between them. Real systems put many
//!   partitions on each node, and split and move them under load.
//! - Users change keys, and the log records those changes. `tables` covers the
//!   other things that a log can contain when users run statements on the rows of tables.
//! - A leader's replication log is separate from its engine's log. In PostgreSQL, the write-ahead
//!   log serves as both. MySQL keeps its binary log and InnoDB's redo log consistent with a
//!   two-phase commit. Here, each engine batch records the log position instead.
//! - A replica halts if a disk write fails, as PostgreSQL does when the disk holding its log is
//!   full.

pub mod acknowledgement;
pub mod apply;
mod appointed;
pub mod arbiter;
mod candidates;
pub mod cascade;
mod client;
mod cluster;
mod commits;
mod conditional;
mod config;
pub mod copies;
mod detector;
pub mod election;
pub mod extended;
mod extensions;
mod files;
mod follower;
mod following;
mod forwarding;
pub mod handover;
mod host;
mod in_sync;
mod known_positions;
mod leader;
pub mod long_reads;
mod member;
mod message;
mod node;
mod note;
mod open_reads;
mod options;
pub mod outside_store;
mod panel;
pub mod parking;
mod planted;
mod progress;
pub mod reads;
mod receive;
mod reign;
mod replica;
mod replica_core;
mod requests;
pub mod retention;
pub mod routing;
mod settings;
mod sharing;
#[cfg(test)]
mod tests;
mod token_store;
mod volatile;
mod voters;
mod waiting;
mod witness;

pub use acknowledgement::{Acknowledgement, CommitPoint, Level, Wait};
pub use apply::Apply;
pub use arbiter::{Arbiter, Arbitration, Choose};
pub use cascade::{Cascade, Upstream};
pub use client::Client;
pub use cluster::Settings;
pub use config::{
    ArbiterConfig, ClientConfig, Config, Group, OutsideStoreConfig, Part, ReplicaConfig,
    TokenStoreConfig,
};
pub use copies::Setup;
pub use detector::PHI_MAX;
pub use election::Election;
pub use extensions::{EXTENSIONS, Extensions, VoterChange};
pub use handover::Switchover;
use host::Cx;
pub use long_reads::LongReads;
pub use message::{AnsweredBy, LongRead, Message, ReadAfter, ShareTokens, Timer};
use node::Handled;
pub use node::Node;
pub use note::Note;
pub use outside_store::{Outside, OutsideStore};
pub use parking::Rewound;
pub use planted::Planted;
pub use reads::Reads;
pub use replica::Replica;
pub use retention::{Keep, Retention};
pub use routing::{Choice, Guard, Guarded, Routing, Tokens};
pub use seedbed_base::replication::calls::WAITING_WRITES_MAX;
pub use settings::{ARBITER, SETTINGS};
pub use token_store::TokenStore;
pub use waiting::WAITING_READS_MAX;
