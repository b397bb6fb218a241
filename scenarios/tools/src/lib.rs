#![doc = include_str!("../README.md")]

pub mod check;
pub mod compare;
pub mod disks;
pub mod draw;
pub mod export;
pub mod prediction;
pub mod recorded;
pub mod rehearsal;

use seedbed_checkers::{bounds, checkers, history, measures};
use seedbed_explain::sweep;
use seedbed_import as import;
use seedbed_model::{families, file, trace};
use seedbed_report::report;
use seedbed_session::session;
use seedbed_text::{encoding, visible};
use seedbed_view::view;
