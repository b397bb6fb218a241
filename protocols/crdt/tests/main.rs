//! The tests of version vectors, CRDTs and text merging.

mod crdt;
mod merge;
mod ot;
mod sequence;
mod stability;
mod versioning;
