#![doc = include_str!("../README.md")]

pub mod cli;
mod crash;
