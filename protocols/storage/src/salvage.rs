//! Salvage: every row that can still be read of an engine's files, however damaged they are.
//!
//! An engine refuses files in which something is not as it was written, since it can't know what hangs on it. A salvage asks another
//! question: which rows stand in what is left? It reads the files of an engine, changes none of them, and hands on what it finds.
//! Whoever called it writes that to a new store. So a salvage that goes wrong costs nothing, and can be done again.
//!
//! ```text
//!   damaged files ──► salvage ──► changes, the later wins ──► a new engine, in another directory
//!                        └──────► losses: where nothing could be read, and which keys stood there
//! ```
//!
//! Each engine finds its rows by what has a checksum of its own, and needs nothing else where that is damaged:
//!
//! | engine | what is read | without |
//! |---|---|---|
//! | `log` | every whole frame, in order | |
//! | `hash` | every whole frame, and every whole record in what is left of others | hints, footers, segments that are gone |
//! | `lsm` | tables block by block, and logs; of each key the greatest sequence number | the manifest, indexes, filters |
//! | `btree`, `cow` | the tree from its root; where a page on the way is damaged, the leaves that were below it | meta pages, inner pages |
//!
//! # Invariants
//!
//! - What is handed on was written once. What is damaged is never guessed.
//! - Damage to one place costs what stood in that place: a frame, a block, a page, a value.
//! - Where rows are whole, and what told old ones from new ones is lost, a row that was deleted can come back: a tombstone, the list of
//!   free pages, a manifest. The losses name it.
//!
//! Real systems do so too: LevelDB's `RepairDB` reads tables without their manifest, `innodb_force_recovery` dumps a table past its
//! damaged pages, and `pg_resetwal` begins again without a log.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError};

use super::frame::{Piece, Remains};
use super::{Change, EngineError, EngineKind, EngineOptions, btree, cow, hash, log, lsm, text};

/// What could not be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// The file.
    pub file: String,
    /// Where in it.
    pub offset: u64,
    /// How many bytes; zero for a file that is gone.
    pub bytes: u64,
    /// What is wrong, and what stood there as far as that is known.
    pub what: String,
}

impl fmt::Display for Loss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            file,
            offset,
            bytes,
            what,
        } = self;
        match bytes {
            0 => write!(f, "{file}: {what}"),
            _ => write!(f, "{file}, {bytes} bytes from byte {offset} on: {what}"),
        }
    }
}

/// What is done with each change that is found.
pub type OnChange<'a> = dyn FnMut(Change) -> Result<(), EngineError> + 'a;

/// Hands every row that can still be read of an engine's files to `on_change`, as changes to an empty engine of which the later
/// wins. No file is changed. Returns what could not be read.
///
/// # Errors
/// Those of the disk, and those of `on_change`.
pub fn salvage(
    kind: EngineKind,
    disk: &mut dyn Disk,
    options: &EngineOptions,
    on_change: &mut OnChange<'_>,
) -> Result<Vec<Loss>, EngineError> {
    let mut salvage = Salvage {
        disk,
        options,
        losses: Vec::new(),
        on_change,
    };
    match kind {
        EngineKind::Memory => {}
        EngineKind::Log => log::salvage(&mut salvage)?,
        EngineKind::Hash => hash::salvage(&mut salvage)?,
        EngineKind::Lsm => lsm::salvage(&mut salvage)?,
        EngineKind::BTree => {
            btree::salvage(&mut salvage)?;
        }
        EngineKind::Cow => cow::salvage(&mut salvage)?,
    }
    Ok(salvage.losses)
}

/// The rows that such changes leave.
pub(super) fn apply(change: Change, rows: &mut BTreeMap<Bytes, Bytes>) {
    match change {
        Change::Put(key, value) => {
            rows.insert(key, value);
        }
        Change::Delete(key) => {
            rows.remove(&key);
        }
        range @ Change::DeleteRange { .. } => rows.retain(|key, _| !range.touches(key)),
    }
}

/// A salvage under way.
pub(super) struct Salvage<'a> {
    pub(super) disk: &'a mut dyn Disk,
    pub(super) options: &'a EngineOptions,
    pub(super) losses: Vec<Loss>,
    pub(super) on_change: &'a mut OnChange<'a>,
}

impl Salvage<'_> {
    /// The name of a file of the engine.
    pub(super) fn name(&self, name: &str) -> String {
        format!("{}{name}", self.options.file_prefix)
    }

    pub(super) fn lost(&mut self, file: &str, place: Range<u64>, what: impl Into<String>) {
        self.losses.push(Loss {
            file: file.to_owned(),
            offset: place.start,
            bytes: place.end - place.start,
            what: what.into(),
        });
    }

    /// Opens a file of frames; `None`: it is gone, which is noted.
    pub(super) fn frames(&mut self, name: &str) -> Result<Option<Remains>, EngineError> {
        match Remains::open(self.disk, name, self.options.planted) {
            Err(EngineError::Disk(DiskError::NotFound(_))) => {
                self.lost(name, 0..0, "the file is missing");
                Ok(None)
            }
            opened => opened.map(Some),
        }
    }
}

/// What stood between two keys.
pub(super) fn between(from: Option<&[u8]>, to: Option<&[u8]>) -> String {
    match (from, to) {
        (None, None) => "rows".to_owned(),
        (Some(from), None) => format!("rows from {} on", text(from)),
        (None, Some(to)) => format!("rows before {}", text(to)),
        (Some(from), Some(to)) => format!("rows from {} to before {}", text(from), text(to)),
    }
}

/// Hands the changes of every whole frame of a file on, where `on_payload` takes a payload apart.
pub(super) fn each_payload(
    salvage: &mut Salvage<'_>,
    name: &str,
    mut on_payload: impl FnMut(&[u8], &mut OnChange<'_>) -> Result<(), EngineError>,
) -> Result<(), EngineError> {
    let Some(mut frames) = salvage.frames(name)? else {
        return Ok(());
    };
    while let Some(piece) = frames.next(salvage.disk)? {
        match piece {
            Piece::Payload(payload) => on_payload(payload, salvage.on_change)?,
            Piece::Gap(gap) => salvage.lost(name, gap, "no complete record begins here"),
        }
    }
    Ok(())
}
