//! The catalog of engines, with the names used in scenario files and on the command line.

use std::fmt;

use seedbed_sim::Disk;

use super::frame::OnCorruption;
use super::lsm::{LsmEngine, LsmOptions};
use super::settings::{Setting, engines};
use super::{BTreeOptions, CowOptions, Engine, EngineError, HashOptions, Planted, Recovery};
use super::{
    btree::BTreeEngine, cow::CowEngine, hash::HashEngine, log::LogEngine, memory::MemoryEngine,
};

/// A kind of storage engine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum EngineKind {
    /// [`MemoryEngine`].
    #[default]
    Memory,
    /// [`LogEngine`].
    Log,
    /// [`HashEngine`].
    Hash,
    /// [`LsmEngine`].
    Lsm,
    /// [`BTreeEngine`].
    BTree,
    /// [`CowEngine`].
    Cow,
}

/// Options for opening an engine.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EngineOptions {
    /// The prefix of the engine's file names. Partitions on the same node share its disk by using
    /// different prefixes.
    pub file_prefix: String,
    /// Whether the engine refuses to open or salvages what it can when previously durable data is
    /// corrupt.
    pub on_corruption: OnCorruption,
    /// The point at which writes become durable.
    pub durability: Durability,
    /// Settings of the hash-indexed log.
    pub hash: HashOptions,
    /// Settings of the LSM tree.
    pub lsm: LsmOptions,
    /// Settings of the page B-tree.
    pub btree: BTreeOptions,
    /// Settings of the copy-on-write B-tree.
    pub cow: CowOptions,
    /// A planted bug, used to check that the tests detect it.
    pub planted: Planted,
}

/// The point at which writes become durable. This does not affect the engine's internal files,
/// which are always synced before anything depends on them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Durability {
    /// Each write is durable before it returns.
    EachWrite,
    /// Writes become durable when the caller syncs. One sync covers all writes since the previous
    /// one (group commit).
    #[default]
    Group,
    /// Syncs do nothing, so writes become durable only when the operating system flushes them. A
    /// crash may lose everything since the engine was opened, but never leaves a gap in the
    /// sequence of writes.
    Never,
}

/// The result of opening an engine.
pub type Opened = Result<(Box<dyn Engine>, Recovery), EngineError>;

/// An entry in the engine [`CATALOG`].
#[derive(Clone, Copy, Debug)]
pub struct EngineEntry {
    /// The kind of engine.
    pub kind: EngineKind,
    /// The engine's name in scenario files and on the command line.
    pub name: &'static str,
    /// A one-line description of the engine.
    pub about: &'static str,
    /// The engine's configurable settings.
    pub settings: &'static [Setting<EngineOptions>],
    /// Opens the engine on a disk, creating its files or recovering their contents.
    pub open: fn(&mut dyn Disk, &EngineOptions) -> Opened,
}

/// All engines. To add an engine, add an entry here.
pub const CATALOG: &[EngineEntry] = &[
    EngineEntry {
        kind: EngineKind::Memory,
        name: "memory",
        about: "an ordered map in memory: fast, but lost in a crash",
        settings: engines::NONE,
        open: |_, _| Ok((Box::new(MemoryEngine::new()), Recovery::default())),
    },
    EngineEntry {
        kind: EngineKind::Log,
        name: "log",
        about: "an append-only log without an index: writes append, reads scan back from the end",
        settings: engines::LOG,
        open: |disk, options| {
            let (engine, recovery) = LogEngine::open(disk, options)?;
            Ok((Box::new(engine), recovery))
        },
    },
    EngineEntry {
        kind: EngineKind::Hash,
        name: "hash",
        about: "a hash-indexed log: writes append, and an index in memory locates each key",
        settings: engines::HASH,
        open: |disk, options| {
            let (engine, recovery) = HashEngine::open(disk, options)?;
            Ok((Box::new(engine), recovery))
        },
    },
    EngineEntry {
        kind: EngineKind::Lsm,
        name: "lsm",
        about: "a log-structured merge-tree: a log and a memtable, sorted tables, compaction",
        settings: engines::LSM,
        open: |disk, options| {
            let (engine, recovery) = LsmEngine::open(disk, options)?;
            Ok((Box::new(engine), recovery))
        },
    },
    EngineEntry {
        kind: EngineKind::BTree,
        name: "btree",
        about: "a page B-tree: pages are updated in place, and a redo log repairs them after a crash",
        settings: engines::BTREE,
        open: |disk, options| {
            let (engine, recovery) = BTreeEngine::open(disk, options)?;
            Ok((Box::new(engine), recovery))
        },
    },
    EngineEntry {
        kind: EngineKind::Cow,
        name: "cow",
        about: "a copy-on-write B-tree: pages in use never change, and a meta page names the current root",
        settings: engines::COW,
        open: |disk, options| {
            let (engine, recovery) = CowEngine::open(disk, options)?;
            Ok((Box::new(engine), recovery))
        },
    },
];

/// Opens an engine on `disk`, creating its files or recovering their contents.
pub fn open_engine(kind: EngineKind, disk: &mut dyn Disk, options: &EngineOptions) -> Opened {
    (kind.entry().open)(disk, options)
}

/// The kind, name, description and settings of an engine.
type Description = (
    EngineKind,
    &'static str,
    &'static str,
    &'static [Setting<EngineOptions>],
);

/// The [`CATALOG`] without its functions. A program that only describes an engine does not link it.
const DESCRIPTIONS: [Description; CATALOG.len()] = {
    let mut all = [(EngineKind::Memory, "", "", engines::NONE); CATALOG.len()];
    let mut index = 0;
    while index < all.len() {
        let entry = &CATALOG[index];
        all[index] = (entry.kind, entry.name, entry.about, entry.settings);
        index += 1;
    }
    all
};

impl EngineKind {
    /// Returns all engines, in the order of the [`CATALOG`].
    pub fn all() -> impl Iterator<Item = Self> {
        DESCRIPTIONS.iter().map(|it| it.0)
    }

    /// Returns the engine with the given name, if there is one.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::all().find(|it| it.name() == name)
    }

    /// Returns the engine's name.
    pub fn name(self) -> &'static str {
        self.description().1
    }

    /// Returns a one-line description of the engine.
    pub fn about(self) -> &'static str {
        self.description().2
    }

    /// Returns the engine's configurable settings.
    pub fn settings(self) -> &'static [Setting<EngineOptions>] {
        self.description().3
    }

    fn description(self) -> &'static Description {
        let found = DESCRIPTIONS.iter().find(|it| it.0 == self);
        found.expect("every kind is in the catalog")
    }

    /// Returns the engine's entry in the [`CATALOG`].
    pub fn entry(self) -> &'static EngineEntry {
        let entry = CATALOG.iter().find(|entry| entry.kind == self);
        entry.expect("every kind is in the catalog")
    }
}

impl fmt::Display for EngineKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
