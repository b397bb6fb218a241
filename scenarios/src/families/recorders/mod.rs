//! The [recorders](crate::cluster::recorder) for the families whose sections show past events.

mod changes;
pub(crate) mod clock;
mod dataflow;
mod index_entries;
pub(crate) mod latency;
pub(crate) mod load;
mod partitions;
mod quorums;
mod ring;
mod transactions;
mod versions;
pub(crate) mod words;
pub(crate) mod writes;

pub(super) use changes::ChangeLog;
pub(super) use dataflow::DataflowLog;
pub(super) use partitions::RequestCounts;
pub(super) use quorums::QuorumLog;
pub(super) use transactions::TransactionLogs;

use crate::view::{ColumnStyle, TableColumn};

/// The maximum number of replicas that each get their own column.
const REPLICA_COLUMNS_MAX: usize = 5;

pub(super) fn columns(all: &[(&str, ColumnStyle)]) -> Vec<TableColumn> {
    all.iter().map(|it| TableColumn::new(it.0, it.1)).collect()
}
