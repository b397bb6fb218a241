//! The [recorders](crate::session::sections::recorder) of the families that have sections about past events.

mod changes;
mod quorums;

pub(super) use changes::ChangeLog;
pub(super) use quorums::QuorumLog;

use crate::view::{ColumnStyle, TableColumn};

/// The most replicas that get a column each.
const REPLICA_COLUMNS_MAX: usize = 5;

fn columns(all: &[(&str, ColumnStyle)]) -> Vec<TableColumn> {
    all.iter().map(|it| TableColumn::new(it.0, it.1)).collect()
}
