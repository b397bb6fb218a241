#![doc = include_str!("../README.md")]

pub mod crdt;
pub mod merge;
pub mod ot;
pub mod versioning;
