//! Mergeable data types (CRDTs): values that several replicas update at the same time, and that come
//! out equal everywhere.
//!
//! A store that keeps whole values can only choose between two concurrent writes, or keep both and
//! ask the client (see [`versioning`](crate::versioning)). But a user who adds "milk" to a shopping
//! cart does not mean "the cart is now milk and eggs". If the store knows that it is a set, and that
//! this was an add, it can keep what all users meant. A data type is *conflict-free* if every pair of
//! concurrent updates has one defined result, which does not depend on who heard of what first.
//!
//! That is not the same as the result that somebody wanted. Each type decides conflicts by a rule,
//! and each rule is wrong for somebody: that is the anomaly in the table below.
//!
//! # States, operations and deltas
//!
//! There are three ways to tell other replicas of an update. Here a replica adds "eggs" to a set that
//! has "milk":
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
//! | | sent for an update | the network must | the state has |
//! |---|---|---|---|
//! | states | everything | deliver one of them at last | the value, and what it knows |
//! | operations | the update | lose, repeat and reorder nothing, or somebody must hide it | the value |
//! | deltas | the update | deliver each at last, or a whole state | the value, and what it knows |
//!
//! All types here merge states and deltas ([`Mergeable`]). [`OperationCounter`] and [`OperationSet`]
//! show what operations save, and [`CausalBroadcast`] what they need for it.
//!
//! Riak sends states, Akka states and deltas, and Automerge operations.
//!
//! # The types
//!
//! | type | concurrent updates | anomaly | systems |
//! |---|---|---|---|
//! | [`GrowOnlyCounter`] | add up | a repeated request counts twice | Akka |
//! | [`UpDownCounter`] | add up | falls below any limit | Riak, Redis Enterprise, Cassandra, Akka |
//! | [`BoundedCounter`] | add up, as far as rights go | refuses although there is something left | AntidoteDB |
//! | [`LastWriterWinsRegister`] | the latest timestamp wins | loses writes, also to wrong clocks | Cassandra, Redis Enterprise, Akka |
//! | [`MultiValueRegister`] | all stay | the client has to choose | Riak, Automerge |
//! | [`GrowOnlySet`] | union | nothing can be removed | Akka |
//! | [`TwoPhaseSet`] | a remove wins for ever | nothing can be added again | |
//! | [`TombstoneSet`] | an add wins | grows with each remove, or removed elements come back | |
//! | [`AddWinsSet`] | an add wins | removes seem to fail | Riak, Redis Enterprise, Akka |
//! | [`RemoveWinsSet`] | a remove wins | adds seem to fail; needs tombstones | AntidoteDB |
//! | [text](sequence) | both insertions stay | nobody has written the sentence that results | Automerge |
//! | [`Map`] | an update of a field wins against its removal | half of a removed value comes back | Riak, Redis Enterprise, Akka |
//!
//! [`Value`] is any of them but text, for a store that holds one for each key: it takes an [`Update`] of a
//! user, returns the delta for the other replicas, and merges theirs.
//!
//! # Removing
//!
//! Union can't remove anything: the element comes back from the next replica that still has it. So a
//! set must tell "not yet added" from "removed". Either it keeps a tombstone for each remove, or it
//! gives each add a [dot](crate::versioning::Dot) and knows which dots it has seen. An element whose
//! dot was seen and that is not there was removed. `dot_store.rs` tells how.
//!
//! Tombstones can go as soon as all replicas know of the remove, which [`Stability`] finds out.
//!
//! # Invariants
//!
//! - Merging is commutative, associative and idempotent, and never forgets an update. Replicas that
//!   know the same updates are equal, with equal encodings.
//! - An observed remove takes away the updates that its replica knew, and no other.
//! - An actor is one replica and never uses a dot twice. A replica must have an update on disk before
//!   it sends it. If it has lost its disk, it comes back as a new actor.
//! - Decoding accepts exactly the bytes that encoding writes.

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
mod operation_based;
mod operations;
mod register;
mod remove_wins_set;
pub mod sequence;
mod simple_sets;
mod stability;
#[cfg(test)]
mod tests;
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
pub use operation_based::{OperationCounter, OperationSet, SetOperation};
pub use operations::{CausalBroadcast, Operation};
pub use register::{LastWriterWinsRegister, MultiValueRegister};
pub use remove_wins_set::RemoveWinsSet;
pub use simple_sets::{GrowOnlySet, TwoPhaseSet};
pub use stability::Stability;
pub use tombstone_set::TombstoneSet;
pub use update::{Update, UpdateError};
pub use value::{DataType, Origin, TypeMismatch, Value};
