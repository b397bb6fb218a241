#![doc = include_str!("../README.md")]

pub mod experiment;
pub mod lesson;
pub mod search;
pub mod sweep;

use seedbed_checkers::{bounds, checkers, history, measures};
use seedbed_model::{catalog, cluster, families, file, nemesis, trace};
use seedbed_report::report;
use seedbed_session::session;
use seedbed_store::workload;
use seedbed_text::visible;
use seedbed_view::view;
