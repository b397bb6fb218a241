//! Mergeable data types (CRDTs), which several replicas can update concurrently and which converge
//! to the same value on every replica.
//!
//! A store that keeps whole values can only choose one of two concurrent writes, or keep both and
//! let the client decide (see [`versioning`](crate::versioning)). However, a user who adds "milk"
//! to a shopping cart does not mean "the cart is now milk and eggs". If the store knows that the
//! value is a set and that the update was an add, it can preserve every user's intent. A data type
//! is *conflict-free* if every pair of concurrent updates has a single defined result, regardless
//! of the order in which replicas receive them.
//!
//! A defined result is not necessarily the result that users want. Each type resolves conflicts by
//! a rule, and every rule is wrong for some applications. The table of types below lists these
//! anomalies.
//!
//! # States, operations and deltas
//!
//! There are three ways to propagate an update to other replicas. In this example, a replica adds
//! "eggs" to a set that contains "milk":
//!
//! ```text
//!   state        {milk 1:1, eggs 1:2}, knows {1:2} ──────►  merge: any order, any number of times,
//!                                                           and one state makes up for all before it
//!
//!   operation    add eggs, after {1:1} ──────────────────►  apply: exactly once, and after everything
//!                                                           that its replica had applied
//!
//!   delta        {eggs 1:2}, knows 1:2 alone ────────────►  merge: any order, any number of times,
//!                                                           but each one has to arrive
//! ```
//!
//! | | sent for an update | the network must | the state contains |
//! |---|---|---|---|
//! | states | the whole state | eventually deliver one state | the value and its causal context |
//! | operations | the update | not lose, duplicate or reorder messages, unless another layer masks this | the value |
//! | deltas | the update | eventually deliver every delta, or a whole state | the value and its causal context |
//!
//! All types in this module merge states and deltas ([`Mergeable`]).
//!
//! Riak sends states, Akka sends states and deltas, and Automerge sends operations.
//!
//! # The types
//!
//! | type | concurrent updates | anomaly | systems |
//! |---|---|---|---|
//! | [`GrowOnlyCounter`] | are summed | a retried request is counted twice | Akka |
//! | [`UpDownCounter`] | are summed | can drop below any limit | Riak, Redis Enterprise, Cassandra, Akka |
//! | [`BoundedCounter`] | are summed, within each replica's rights | rejects decrements although the value is positive | AntidoteDB |
//! | [`LastWriterWinsRegister`] | the latest timestamp wins | loses writes, in part because of clock skew | Cassandra, Redis Enterprise, Akka |
//! | [`MultiValueRegister`] | are all kept | the client has to choose | Riak, Automerge |
//! | [`GrowOnlySet`] | form a union | elements cannot be removed | Akka |
//! | [`TwoPhaseSet`] | a remove wins permanently | removed elements cannot be added again | |
//! | [`TombstoneSet`] | an add wins | grows with each remove, or removed elements reappear | |
//! | [`AddWinsSet`] | an add wins | removes appear to fail | Riak, Redis Enterprise, Akka |
//! | [`RemoveWinsSet`] | a remove wins | adds appear to fail, and tombstones are needed | AntidoteDB |
//! | [text](sequence) | both insertions are kept | the result is a sentence that no user wrote | Automerge |
//! | [`Map`] | an update of a field wins over its removal | part of a removed value reappears | Riak, Redis Enterprise, Akka |
//!
//! [`Value`] holds any of these types except text, so that a store can keep one value per key. It
//! applies a user's [`Update`], returns the delta to send to the other replicas, and merges the
//! deltas that they send.
//!
//! # Removing elements
//!
//! A set that merges by union cannot remove elements, because the next merge with a replica that
//! still has an element restores it. A set must therefore distinguish "not yet added" from
//! "removed". It can either keep a tombstone for each remove, or give each add a
//! [dot](crate::versioning::Dot) and track the dots that it has seen. An element is known to have
//! been removed if it is absent although its dot has been seen. See `dot_store.rs` for details.
//!
//! A tombstone can be discarded once all replicas have seen the remove, which is then *stable*.
//!
//! # Invariants
//!
//! - Merging is commutative, associative and idempotent, and never loses an update. Replicas that
//!   have seen the same updates have equal states and equal encodings.
//! - An observed remove cancels exactly the updates that its replica had seen.
//! - An actor is a single replica and never reuses a dot. A replica must store an update on disk
//!   before sending it. A replica that loses its disk rejoins as a new actor.
//! - Decoding accepts exactly the byte sequences that encoding produces.

mod add_wins_set;
mod bounded_counter;
mod content;
mod context;
mod counter;
mod dot_map;
mod dot_store;
mod dots;
mod encoding;
mod map;
mod mergeable;
mod register;
mod remove_wins_set;
pub mod sequence;
mod simple_sets;

mod tombstone_set;
mod union;
mod update;
mod value;

pub use add_wins_set::{AddWinsElements, AddWinsSet};
pub use bounded_counter::{BoundedCounter, InsufficientRights};
pub use content::Content;
pub use counter::{GrowOnlyCounter, UpDownCounter};
pub use encoding::{DecodeError, Encode};
pub use map::{Fields, Map, NESTING_MAX};
pub use mergeable::Mergeable;
pub use register::{LastWriterWinsRegister, MultiValueRegister};
pub use remove_wins_set::RemoveWinsSet;
pub use simple_sets::{GrowOnlySet, TwoPhaseSet};
pub use tombstone_set::TombstoneSet;
pub use update::{Update, UpdateError};
pub use value::{DataType, Origin, TypeMismatch, Value};
