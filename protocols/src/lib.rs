#![doc = include_str!("../README.md")]

pub mod replication;

pub use seedbed_base::{inspect, kv, settings};
pub use seedbed_crdt::{crdt, merge, ot, versioning};
#[doc(hidden)]
pub use seedbed_layers as layers;
pub use seedbed_partitioning as partitioning;
pub use seedbed_services as services;
pub use seedbed_storage as storage;
pub use seedbed_transactions as transactions;
