//! Tests of the disks' guarantees, both individually and with random operations.

mod contract;
mod crash_states;
mod crashes;
mod durability;
mod faults;
mod reference;
mod steps;
mod times;
