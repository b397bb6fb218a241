#![doc = include_str!("../README.md")]
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

pub mod catalog;
pub mod cluster;
pub mod families;
pub mod fault_words;
pub mod file;
pub mod nemesis;
pub mod promises;
pub mod trace;
