//! The [recorders](crate::cluster::recorder) of the families that have sections about past events.

mod changes;
mod quorums;
mod ring;
mod versions;
pub(crate) mod words;
pub(crate) mod writes;

pub(super) use changes::ChangeLog;
pub(super) use quorums::QuorumLog;

use crate::view::{ColumnStyle, TableColumn};

/// The most replicas that get a column each.
const REPLICA_COLUMNS_MAX: usize = 5;

fn columns(all: &[(&str, ColumnStyle)]) -> Vec<TableColumn> {
    all.iter().map(|it| TableColumn::new(it.0, it.1)).collect()
}
