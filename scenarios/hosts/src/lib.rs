#![doc = include_str!("../README.md")]

mod nodes;
pub mod recorders;

use seedbed_checkers::{checkers, history};
use seedbed_model::{cluster, families, file};
use seedbed_report::report;
use seedbed_view::view;

pub use nodes::{Nodes, node_type};
