//! Tests of each rule of the world.

mod crashes;
mod network;
mod nodes;
mod one_seed;
mod power;
mod properties;
mod schedules;
