//! Versioning, which determines whether one version of a key is newer than another or concurrent
//! with it.
//!
//! Without a single leader, each replica accepts writes that the others do not have yet. When
//! replicas exchange data, they must decide which version to keep. A version replaces any version
//! that its writer had read. If neither writer had read the other's version, the writes are
//! *concurrent*, and dropping either version loses a write.
//!
//! Wall clocks cannot distinguish the two cases, but counters that travel with the data can. In
//! this example, Alice and Bob fill a shopping cart. The replica gives each write a *dot*, which is
//! the write's sequence number at that replica:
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
//! The *context* is a version vector that describes what a client has read. The client receives it
//! with each response and sends it back with its next write.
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
//! The first three clocks give a total order, which is enough for *last write wins*: all replicas
//! keep the same version, and concurrent writes are silently lost. These clocks cannot detect a
//! conflict, because they order concurrent events too.
//!
//! The other clocks give a partial order and can detect conflicts. The conflicts must then be
//! resolved by the client, by a rule such as [`DottedVersions::retain_latest`], or by a data type
//! that merges.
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
//! - An actor never uses a counter twice. A replica that accepts writes must therefore make a dot
//!   durable before any other node learns of it. A replica that has lost its disk must return as a
//!   new actor. If it reused its old counters, other replicas would drop its new writes as already
//!   known and replaced.
//! - Merging is commutative, associative and idempotent. Replicas that exchange their
//!   [`DottedVersions`] therefore converge, with equal encodings and hashes, regardless of the
//!   order of the messages. Only [values without a dot](DottedVersions::put_anonymous) can depend
//!   on the order.
//! - Decoding accepts exactly the bytes that encoding produces.

mod dotted;
mod encoded;
mod encoding;
mod hybrid;
mod lamport;
mod prune;
mod siblings;

mod vector;

pub use dotted::{Dot, DottedVersions};
pub use encoded::EncodedVersions;
pub use encoding::DecodeError;
pub use hybrid::{ClockAheadError, HybridClock, HybridTimestamp};
pub use lamport::{LamportClock, LamportTimestamp};
pub use prune::{PruneLimits, UpdateTimes};
pub use siblings::{SharedVectorVersions, VectorVersions};
pub use vector::{ActorId, Causality, VersionVector};
