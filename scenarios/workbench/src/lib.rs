#![doc = include_str!("../README.md")]

pub use seedbed_query as query;
