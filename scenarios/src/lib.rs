//! What is asked of the world: scenario files, workloads, sessions, histories, checkers and reports.

pub mod catalog;
pub mod check;
pub mod compare;
pub mod course;
pub mod draw;
pub mod encoding;
pub mod experiment;
pub mod export;
pub mod families;
pub mod file;
pub mod import;
pub mod nemesis;
pub mod prediction;
pub mod promises;
pub mod report;
pub mod search;
pub mod session;
pub mod store;
pub mod sweep;
pub mod trace;
pub mod view;
pub mod visible;
pub mod workload;

// Apart, so that it compiles while the protocols do.
pub use seedbed_checkers::{bounds, checkers, failovers, history, measures};
