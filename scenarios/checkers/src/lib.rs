#![doc = include_str!("../README.md")]

pub mod bounds;
pub mod checkers;
pub mod ddmin;
pub mod failovers;
pub mod history;
pub mod measures;
