#![doc = include_str!("../README.md")]

pub mod bounds;
pub mod checkers;
pub mod failovers;
pub mod history;
pub mod invariant;
pub mod measures;
