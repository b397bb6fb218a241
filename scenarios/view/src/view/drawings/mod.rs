//! The typed contents of the pictures that stand for sections in a lesson. Reports and panels keep
//! the section's table, which has more rows.

pub mod engine;
pub mod logs;
pub mod partitions;
pub mod quorums;
pub mod versions;

/// The picture of a [section](super::ProtocolSection).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Drawing {
    /// Replicated logs.
    Logs(logs::LogsDrawing),
    /// Replicas between the quorums of writes and reads.
    Quorums(quorums::QuorumsDrawing),
    /// The graph of a key's writes.
    Versions(versions::VersionsDrawing),
    /// The partitions on their nodes.
    Partitions(partitions::PartitionsDrawing),
}
