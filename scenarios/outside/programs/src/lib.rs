#![doc = include_str!("../README.md")]

mod contract;
mod inspection;
#[cfg(not(target_family = "wasm"))]
pub mod native;
mod problem;
mod record;
mod remark;
mod runs;
mod saved;
mod segment;
mod servers;

pub use contract::{Boot, Event, Input, Instance, Output, Program, Tier};
pub use inspection::{Inspection, ServerRole, Subject};
pub use problem::Problem;
pub use record::{Position, Record};
pub use remark::{DiskRules, FileOperation, FileVerb, LostChange, Remark};
pub use runs::{RecordCache, Records, intern};
pub use saved::LoadError;
pub use segment::{Network, Segment, SegmentBody};
pub use servers::{Adapter, AdapterKind, HttpRequest, ServerProcess, Servers, Sign};
