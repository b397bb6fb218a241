//! Versioning: which of two versions of a key is newer, and which were written concurrently.
//!
//! Without a single leader, each replica accepts writes that the others don't have yet. When
//! replicas exchange data, they have to decide which version to keep. A version whose writer had
//! read the other one replaces it. If neither writer had read the other's version, the writes are
//! *concurrent*, and dropping either one loses a write.
//!
//! Wall clocks can't tell the two cases apart. Counters that travel with the data can. Here Alice
//! and Bob fill a shopping cart, and the replica gives each write a *dot*, the number of the write
//! at this replica:
//!
//! ```text
//!   Alice                      replica 1                             Bob
//!     │                            │                                  │
//!     ├─ put "milk" ──────────────►│ 1:1 "milk"                       │
//!     │                            │                                  │
//!     │                            │◄────────────────── put "eggs" ───┤  has read nothing:
//!     │                            │ 1:1 "milk"   1:2 "eggs"          │  both stay, as siblings
//!     │                            │                                  │
//!     ├─ put "milk, flour" ───────►│ 1:2 "eggs"   1:3 "milk, flour"   │  replaces "milk", which Alice
//!     │  context {1:1}             │                                  │  knows, and not "eggs"
//! ```
//!
//! The *context* is what a client has read: a version vector, which the client gets with each
//! answer and sends back with its next write.
//!
//! # The clocks
//!
//! | clock | size | if a happened before b | if neither knew of the other |
//! |---|---|---|---|
//! | wall clock | one number | usually a < b, but not if a's clock was ahead | an arbitrary order |
//! | [`LamportClock`] | one number | a < b | an arbitrary order |
//! | [`HybridClock`] | a wall time and a number | a < b | close to the order in real time |
//! | [`VersionVector`] by client | a number for each client | before | concurrent |
//! | [`VersionVector`] by replica | a number for each replica | before | concurrent, or before if one replica accepted both |
//! | [`DottedVersions`] | a number for each replica and each value | before | concurrent |
//!
//! The first three give a total order, which is enough for *last write wins*: all replicas keep the
//! same version, and concurrent writes are lost without notice. They can't detect a conflict,
//! because concurrent events have ordered timestamps too.
//!
//! The others give a partial order and detect conflicts. Someone must then resolve them: the
//! client, a rule such as [`DottedVersions::retain_latest`], or a data type that merges.
//!
//! # What real systems use
//!
//! | system | versions | consequence |
//! |---|---|---|
//! | Dynamo | [a vector for each value](VectorVersions), by replica, cut to about 10 entries | a replica's concurrent writes can overwrite each other |
//! | Riak before 1.0 | vectors by client, [pruned](VersionVector::prune) | long vectors, and false siblings |
//! | Riak 1.0 to 1.4 | [one vector for all values](SharedVectorVersions), by replica | sibling explosion |
//! | Riak 2.0 | dotted version vectors | exact |
//! | Cassandra | a wall-clock timestamp for each cell, last write wins | a clock that is behind loses its writes |
//! | CockroachDB | hybrid logical clocks, for the order of transactions | a node whose clock is too far off has to stop |
//!
//! # Invariants
//!
//! - An actor never uses a counter twice. A replica that accepts writes must therefore have a dot
//!   on disk before anybody learns of it. A replica that has lost its disk must come back as a new
//!   actor: reusing its old counters would make other replicas drop its new writes as known and
//!   replaced.
//! - Merging is commutative, associative and idempotent. So replicas that exchange their
//!   [`DottedVersions`] end up equal, with equal encodings and hashes, whatever the order of the
//!   messages. Only [values without a dot](DottedVersions::put_anonymous) can depend on the order.
//! - Decoding accepts exactly the bytes that encoding writes.
//!
//! [`HistoryGraph`] records which version replaced which, for people to look at. No decision
//! depends on it.

mod dotted;
mod encoded;
mod encoding;
mod history_graph;
mod hybrid;
mod lamport;
mod prune;
mod siblings;
#[cfg(test)]
mod tests;
mod vector;

pub use dotted::{Dot, DottedVersions};
pub use encoded::EncodedVersions;
pub use encoding::DecodeError;
pub use history_graph::{HistoryGraph, VersionId};
pub use hybrid::{ClockAheadError, HybridClock, HybridTimestamp};
pub use lamport::{LamportClock, LamportTimestamp};
pub use prune::{PruneLimits, UpdateTimes};
pub use siblings::{SharedVectorVersions, VectorVersions};
pub use vector::{ActorId, Causality, VersionVector};
