//! Tests that inject every kind of fault and check its effect.

mod catalog;
mod clocks;
mod links;
mod nodes;
mod partitions;
