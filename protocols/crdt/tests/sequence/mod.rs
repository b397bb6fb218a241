//! Tests of the laws that hold for every history, the definition of Fugue order, and the examples
//! from the papers.

mod bytes;
mod collection;
mod execution;
mod fugue_tree;
mod interleaving;
mod laws;

use seedbed_crdt::crdt::sequence::{
    DecodeError, Document, InsertionOrder, Operation, SequenceError,
};
use seedbed_crdt::versioning::{ActorId, Dot};
