#![doc = include_str!("../README.md")]
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

pub mod report;

use seedbed_checkers::{bounds, checkers, failovers, history, measures};
use seedbed_view::view;
