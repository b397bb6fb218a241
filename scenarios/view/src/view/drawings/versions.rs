//! The picture of a key's writes, each with the earlier writes that its client had seen.

use crate::view::marks::Mark;

/// The graph of a key's latest writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionsDrawing {
    /// The key.
    pub key: String,
    /// The most siblings that a replica stores, including those of writes before the graph's first.
    pub siblings: usize,
    /// The writes in order. Each is numbered with its index plus one.
    pub versions: Vec<Version>,
}

/// A write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    /// The user who wrote it.
    pub writer: String,
    /// The value.
    pub value: String,
    /// The indexes of the earlier writes that the user had seen.
    pub seen: Vec<usize>,
    /// Whether a replica still stores it.
    pub is_stored: bool,
    /// What became of it.
    pub fate: Mark,
}
