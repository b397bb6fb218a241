//! How an owner of an engine uses it: which one, with what settings, and when its background work is done.

use super::{EngineKind, EngineOptions};

/// An engine, and how its owner uses it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EngineSetup {
    /// The engine.
    pub engine: EngineKind,
    /// How it is opened.
    pub options: EngineOptions,
    /// When its background work is done.
    pub maintenance: Maintenance,
}

impl From<EngineKind> for EngineSetup {
    /// The engine with everything as by default.
    fn from(engine: EngineKind) -> Self {
        Self {
            engine,
            ..Self::default()
        }
    }
}

/// When a replica does the background work of its engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Maintenance {
    /// Each time that so many entries were applied. `None`, the default: with each checkpoint of the replica.
    pub every_entries: Option<u64>,
    /// A slice reads and writes about so many bytes. Default: 256 KiB.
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
