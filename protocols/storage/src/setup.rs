//! The setup of a storage engine, which consists of its kind, its settings and the schedule of its
//! background work.

use super::{EngineKind, EngineOptions};

/// A storage engine's kind, options and maintenance schedule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EngineSetup {
    /// The kind of engine.
    pub engine: EngineKind,
    /// The options with which the engine is opened.
    pub options: EngineOptions,
    /// The schedule of the engine's background work.
    pub maintenance: Maintenance,
}

impl From<EngineKind> for EngineSetup {
    /// Returns the default setup for `engine`.
    fn from(engine: EngineKind) -> Self {
        Self {
            engine,
            ..Self::default()
        }
    }
}

/// The schedule on which a replica runs its engine's background work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Maintenance {
    /// The number of entries applied between slices of background work. The default, `None`, runs a
    /// slice at each of the replica's checkpoints.
    pub every_entries: Option<u64>,
    /// The approximate number of bytes that one slice reads and writes. Default: 256 KiB.
    pub slice_bytes: u64,
}

impl Default for Maintenance {
    fn default() -> Self {
        Self {
            every_entries: None,
            slice_bytes: 256 * 1024,
        }
    }
}
