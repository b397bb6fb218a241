#![doc = include_str!("../README.md")]

pub mod b_tree;
#[doc(hidden)]
pub mod playground;
pub mod store;
pub mod workload;
