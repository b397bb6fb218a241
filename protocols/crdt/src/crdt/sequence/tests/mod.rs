//! Laws that hold for every history, published cases, and the examples of the papers.

mod bytes;
mod collection;
mod execution;
mod interleaving;
mod laws;
mod published;

use super::{DecodeError, Document, InsertionOrder, Operation, SequenceError};
use crate::versioning::{ActorId, Dot};
