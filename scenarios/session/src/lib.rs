#![doc = include_str!("../README.md")]
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

pub mod session;

use seedbed_checkers::{bounds, checkers, failovers, history, measures};
use seedbed_model::{cluster, families, file, nemesis, trace};
use seedbed_programs as programs;
use seedbed_report::report;
use seedbed_store::{store, workload};
use seedbed_text::visible;
use seedbed_view::view;
