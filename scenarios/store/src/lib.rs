#![doc = include_str!("../README.md")]

pub mod b_tree;
pub mod store;
pub mod workload;
