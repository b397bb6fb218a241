#![doc = include_str!("../README.md")]

mod exhaustive;
mod hunt;
mod node;
#[doc(hidden)]
pub mod panics;
mod problem;
mod replayed;
mod shared_disk;
#[doc(hidden)]
pub mod strategy;

pub use exhaustive::{Counterexample, Exhaustive, Explored, Links};
pub use hunt::{Failure, Hunt, Summary};
pub use node::{Adapter, Cx, Handled, Node, Plain};
pub use panics::Panic;
pub use problem::Problem;
pub use replayed::Replayed;
pub use seedbed_sim::*;
pub use shared_disk::SharedDisk;
pub use strategy::Hazard;
