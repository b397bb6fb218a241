#![doc = include_str!("../README.md")]

mod fields;
pub mod varint;

pub use fields::{ReadError, Reader, push_bytes, push_count};
