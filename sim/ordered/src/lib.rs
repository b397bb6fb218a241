#![doc = include_str!("../README.md")]

pub mod map;
pub mod set;
mod sort;
#[cfg(test)]
mod tests;
mod walk;

pub use map::SortedMap;
pub use set::SortedSet;
pub use sort::SortSlice;
