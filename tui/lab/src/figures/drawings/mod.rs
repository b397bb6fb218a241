//! The figures of logs, quorums, versions and partitions.

pub(super) mod logs;
pub(super) mod partitions;
pub(super) mod quorums;
mod tiles;
pub(super) mod versions;
