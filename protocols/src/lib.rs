#![doc = include_str!("../README.md")]

pub use seedbed_base::{inspect, kv, settings};
