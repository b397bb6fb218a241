//! Multi-leader replication: several replicas accept writes, and send them to each other afterwards.
//!
//! A data centre, a phone that was offline for a week and a browser tab all want to write without asking anybody. Each has a leader of
//! its own, which answers at once. The price is a *conflict* whenever two leaders change the same key before they have heard of each other.
//!
//! ```text
//!   client          leader 1                     leader 2          client
//!     ├─ put x=B ──────►│ stores it                  │◄── put x=C ────┤
//!     │◄──── done ──────┤                 stores it ├───── done ─────►│
//!     │                 ├── change 1.1: x=B ────────►│
//!     │                 │◄──────── change 2.1: x=C ──┤
//!     │                 │ neither had seen the other's: a conflict.   │
//!     │                 │ Both apply the same rule, and agree.        │
//! ```
//!
//! # Changes
//!
//! A leader numbers its writes. A [`Change`] carries that number, the changes that its leader had applied before (`after`), and a
//! timestamp. So every replica can tell, without asking, whether a change follows another one or conflicts with it.
//!
//! - **Order** (`delivery.rs`): the changes of one leader are applied in their order. With `causal_order`, which is the default, a change
//!   also waits for those that its leader had applied before it. Without it, a reply can appear before the question.
//! - **Topology** ([`topology`]): each replica sends what it applies to its neighbours. A change carries the replicas that it has passed,
//!   and is not sent back to them. Followers are neighbours that take no writes.
//! - **Loss**: replicas regularly report to their neighbours what they have, and are sent what they lack (`neighbours.rs`). A device that
//!   was offline, a replica that has restarted and one with a new link catch up in the same way. If a neighbour no longer has the changes
//!   in its log, it sends a copy of all records.
//!
//! # Conflicts
//!
//! All replicas find a conflict by themselves, and have to resolve it alike. [`Conflicts`] lists the rules, and `record.rs` applies them.
//! A [handler] is a rule of one's own. Counters, sets and lists need no rule (`data.rs`), and texts can be merged (`texts.rs`), or edited
//! through the first leader (`transform.rs`). Where conflicts must not happen at all:
//!
//! - [`WritesAt::Home`]: all writes of a key go to one leader. When the key moves to another one, both can have writes under way.
//! - [`Detection::Synchronous`] (`claims.rs`): a leader asks all others before it accepts a write. It then needs all of them, and a round
//!   trip, for each write: what multi-leader replication was to avoid. With [`Nodes::evicting_after`], a majority continues without
//!   leaders that are silent (`eviction.rs`).
//!
//! # Invariants
//!
//! 1. A leader answers a write only when it is durable, and a read only when what it returns is. Otherwise a crash could take back
//!    what a client has seen.
//! 2. A dot names one change. A leader draws a new actor identifier each time it starts, so that it never reuses a number that others know
//!    from before the crash.
//! 3. A replica applies the changes of a leader in their order, and each once.
//! 4. Replicas that have applied the same changes hold the same, with every rule but [`Conflicts::LastReceived`], and with handlers that
//!    depend on nothing but the values.
//! 5. No write disappears silently: what a rule discards is in a [note](Note::Conflict).
//! 6. A leader applies a request once, however often it arrives (`requests.rs`).
//!
//! With `causal_order`, a client that stays with one replica gets causal consistency, unless wall clocks decide which write wins. A
//! client that moves on after `retry_after` gives that up to stay available.
//!
//! # What real systems do
//!
//! | system | leaders | conflicts |
//! |---|---|---|
//! | MySQL, circular | ring; a change carries only the ID of its origin | none are detected: what arrives last stays |
//! | MySQL Group Replication | all to all | certified before the commit: the later one fails |
//! | Galera | all to all | certified before the commit; a silent node is dropped after `evs.suspect_timeout` |
//! | PostgreSQL BDR | all to all | the last write wins, or a handler |
//! | Oracle GoldenGate, Tungsten | any | rules by column, or a handler |
//! | CouchDB | any, also devices | all revisions are kept; a read returns one winner, and the application deletes the others |
//!
//! They detect conflicts by row and not by transaction, as this does by key.

mod change;
mod claims;
mod client;
mod clocks;
mod config;
mod data;
mod delivery;
mod eviction;
mod grants;
pub mod handler;
mod message;
mod neighbours;
mod node;
mod note;
mod parts;
mod record;
mod replica;
mod requests;
mod settings;
mod store;
#[cfg(test)]
mod tests;
mod texts;
pub mod topology;
mod transform;
mod views;

pub use change::{Change, Stamp, Update};
pub use client::Client;
pub use config::{
    AutoIncrement, ClientConfig, Clock, Config, Conflicts, Detection, Extensions, HandlerRuns,
    Home, Nodes, Planted, ReadsAt, ReplicaConfig, Settings, WritesAt,
};
pub use data::Data;
pub use message::{Asked, Message, Sent, Timer};
pub use node::Node;
pub use note::Note;
pub use record::{Conflict, Record, Version};
pub use replica::Replica;
pub use settings::{EXTENSIONS, SETTINGS};
pub use texts::Texts;
