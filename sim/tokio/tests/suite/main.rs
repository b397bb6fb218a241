//! Hunts on async nodes.

mod first_test;
mod runtime;
