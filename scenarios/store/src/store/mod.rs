//! A store by itself: one engine on one directory, as the command `seedbed store` uses it.
//!
//! The same engines, on the same bytes, that replicas run on. A directory says whose it is in a file of its own
//! (`marker`), so that it is never opened by another engine, nor taken from another program.
//!
//! ```text
//!   STORE                       seedbed store, format 1, engine hash
//!   FILES                       which files belong together, while the store is closed (`inventory`)
//!   hash-00000001-00000001.seg  the engine's own files
//! ```
//!
//! Nothing here touches a real file: whoever has a disk, real or simulated, lends it. Background work is done where much
//! is written ([`Store::load`]) and where it is asked for ([`Store::compact`]); a single write leaves it to the next load.

mod batch;
pub mod bench;
pub mod crash;
mod inventory;
mod marker;
mod picture;
pub mod rows;
mod salvage;
mod show;
pub mod simulate;
#[cfg(test)]
mod tests;
#[doc(hidden)]
pub mod view;

use std::ops::ControlFlow;

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError};
use seedbed_storage::{
    BTreeOptions, Bounds, CATALOG, Change, Engine, EngineError, EngineKind, EngineOptions,
    Recovery, Row, ScanDirection,
};
use seedbed_text::near::{alternatives, quoted};
use seedbed_text::synonyms::meant;

use batch::Batch;

pub use salvage::Salvaged;
pub use seedbed_storage::{Durability, Loss};
pub use show::SCHEMA;

/// A load compacts a copy-on-write tree whose file is larger than this share of its rows, unless the file is small anyway.
const BLOATED_PERCENT: u64 = 275;
const BLOATED_BYTES_MIN: u64 = 1 << 20;

/// Rows that a scan reads at first.
const SCAN_ROWS_MIN: usize = 1000;
/// Rows that it reads at once at most.
const SCAN_ROWS_MAX: usize = 1 << 19;
/// A page of a scan grows as long as the one before had less than half as many bytes, and shrinks when it had more.
const SCAN_BYTES: usize = 64 << 20;

/// Why a store can't be opened or used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StoreError {
    /// There is no engine of this name whose content is on the disk.
    #[error(
        "there is no persistent engine {}; expected one of {}{}",
        quoted(name),
        alternatives(engines()),
        near_miss(name)
    )]
    NoSuchEngine {
        /// The name.
        name: String,
    },
    /// The directory has no store, and this command makes none.
    #[error("there is no store in this directory; `put` or `load` with --engine creates one")]
    NoStore,
    /// The engine of a new store must be named.
    #[error("a new store needs --engine, one of {}", alternatives(engines()))]
    NoEngine,
    /// The directory has the files of a store, and not the one that says so.
    #[error(
        "this directory has files of the {0} engine, but its file STORE is missing or damaged; `--salvage` recreates it"
    )]
    Unmarked(EngineKind),
    /// The store's files are gone, or its making was cut short.
    #[error(
        "this store has no file of its engine {0}: they are lost, or its creation was interrupted; `put` and `load` with \
         --engine start over"
    )]
    NoFiles(EngineKind),
    /// A file that the store had when it was closed is not there.
    #[error("the store's file {0:?} is missing; `--salvage` keeps what is left")]
    Gone(String),
    /// The directory holds something else.
    #[error("the directory contains {0:?} and is not a store; choose an empty one")]
    Foreign(String),
    /// What says whose directory this is can't be read by this program.
    #[error("the file {file:?} says {found:?}; this program reads {expected:?}")]
    Marker {
        /// The file.
        file: &'static str,
        /// What it says.
        found: String,
        /// What it should say.
        expected: &'static str,
    },
    /// The store is another engine's.
    #[error("this store uses the engine {found}, not {asked}")]
    OtherEngine {
        /// Whose it is.
        found: EngineKind,
        /// Whose it was taken for.
        asked: EngineKind,
    },
    /// There is no such workload.
    #[error("the workload is invalid: {0}")]
    Workload(String),
    /// The store answered wrongly: a bug in its engine.
    #[error("wrong answer for the key {key:?}: expected {expected}, found {found}")]
    WrongAnswer {
        /// What was asked for.
        key: String,
        /// What is right.
        expected: String,
        /// What came.
        found: String,
    },
    /// What the engine says.
    #[error(transparent)]
    Engine(#[from] EngineError),
}

impl From<DiskError> for StoreError {
    fn from(error: DiskError) -> Self {
        Self::Engine(error.into())
    }
}

/// How to open a store.
#[derive(Clone, Debug, Default)]
pub struct Opening {
    /// The engine by name; an existing store knows its own.
    pub engine: Option<String>,
    /// Whether to make a store where there is none.
    pub makes: bool,
    /// Whether to say anew whose directory it is, where that is lost and the engine's files tell.
    pub salvages: bool,
    /// When writes become durable.
    pub durability: Durability,
    /// How the engine is tuned; any store can be opened with any of it.
    pub tuning: EngineOptions,
}

/// Which rows a scan gives.
#[derive(Clone, Debug, Default)]
pub struct Range {
    /// The smallest key, inclusive.
    pub from: Option<Vec<u8>>,
    /// The largest key, exclusive.
    pub to: Option<Vec<u8>>,
    /// At most so many rows.
    pub limit: Option<usize>,
    /// From the largest key down.
    pub is_backward: bool,
}

/// An open store.
pub struct Store<'a> {
    disk: &'a mut dyn Disk,
    engine: Box<dyn Engine>,
    kind: EngineKind,
    recovery: Recovery,
}

/// The names of the engines that keep a store.
pub fn engines() -> Vec<&'static str> {
    let on_disk = CATALOG
        .iter()
        .filter(|entry| entry.kind != EngineKind::Memory);
    on_disk.map(|entry| entry.name).collect()
}

fn near_miss(name: &str) -> String {
    let near = meant(name, engines());
    near.map_or(String::new(), |near| format!("; did you mean `{near}`?"))
}

impl StoreError {
    /// Whether another process has the store.
    pub fn is_in_use(&self) -> bool {
        matches!(self, Self::Engine(EngineError::Disk(DiskError::InUse(_))))
    }

    /// Whether the store was found to be damaged, and nothing else is wrong.
    pub fn is_damage(&self) -> bool {
        matches!(
            self,
            Self::Gone(_) | Self::Engine(EngineError::Corrupt { .. } | EngineError::Format { .. })
        )
    }
}

impl Opening {
    fn kind(&self) -> Result<Option<EngineKind>, StoreError> {
        let Some(name) = &self.engine else {
            return Ok(None);
        };
        let kind = EngineKind::from_name(name).filter(|kind| *kind != EngineKind::Memory);
        let unknown = || StoreError::NoSuchEngine { name: name.clone() };
        kind.map(Some).ok_or_else(unknown)
    }

    /// Looks whether a directory with these names in it can be opened like this, before anything in it is touched. Its
    /// content is looked at by [`Store::open`].
    ///
    /// # Errors
    /// See [`StoreError`].
    pub fn check<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> Result<(), StoreError> {
        let asked = self.kind()?;
        match marker::find(names) {
            Err(StoreError::Unmarked(_)) if self.salvages => Ok(()),
            Err(error) => Err(error),
            Ok(true) => Ok(()),
            Ok(false) if !self.makes => Err(StoreError::NoStore),
            Ok(false) if asked.is_none() => Err(StoreError::NoEngine),
            Ok(false) => Ok(()),
        }
    }
}

impl<'a> Store<'a> {
    /// Opens the store on `disk`, or makes one there.
    ///
    /// # Errors
    /// See [`StoreError`]. Nothing is changed then.
    pub fn open(disk: &'a mut dyn Disk, opening: &Opening) -> Result<Self, StoreError> {
        let names = disk.list()?;
        opening.check(names.iter().map(String::as_str))?;
        let owner = marker::owner(names.iter().map(String::as_str));
        let marked = marker::read(disk);
        let is_lost = match &marked {
            Ok(marked) => marked.is_none(),
            Err(StoreError::Marker { found, .. }) => !marker::is_of_another_version(found),
            Err(_) => false,
        };
        let marked = match owner {
            // The engine's own files say whose they are.
            Some(owner) if opening.salvages && is_lost => {
                marker::write(disk, owner)?;
                Some(owner)
            }
            _ => marked?,
        };
        if let (Some(marked), None) = (marked, owner)
            && (!opening.makes || opening.engine.is_none())
        {
            return Err(StoreError::NoFiles(marked));
        }
        let kind = match (marked, opening.kind()?) {
            (Some(found), Some(asked)) if found != asked => {
                return Err(StoreError::OtherEngine { found, asked });
            }
            (Some(found), _) => found,
            (None, None) => return Err(StoreError::NoEngine),
            (None, Some(asked)) => {
                marker::write(disk, asked)?;
                asked
            }
        };
        // A store whose files are all gone begins anew.
        if owner.is_some() {
            inventory::check(disk, &names)?;
        }
        let was_closed = inventory::forget(disk)?;
        let options = EngineOptions {
            durability: opening.durability,
            btree: BTreeOptions {
                // Nobody asks a store for its log.
                log_kept_bytes: 0,
                ..opening.tuning.btree
            },
            ..opening.tuning.clone()
        };
        let (engine, recovery) = match (kind.entry().open)(disk, &options) {
            Ok(opened) => opened,
            Err(error) => {
                // Nothing was changed.
                if was_closed {
                    inventory::write(disk)?;
                }
                return Err(error.into());
            }
        };
        Ok(Self {
            disk,
            engine,
            kind,
            recovery,
        })
    }

    /// Leaves a list of the store's files behind, so that its next opening finds out if one is gone. A store that is dropped instead is
    /// whole too, and nothing is found out.
    ///
    /// # Errors
    /// What the disk says.
    pub fn close(self) -> Result<(), StoreError> {
        inventory::write(self.disk)
    }

    /// How many rows a range has.
    ///
    /// # Errors
    /// What the engine says.
    pub fn count(&mut self, range: &Range) -> Result<u64, StoreError> {
        let mut rows = 0;
        self.scan(range, |_, _| {
            rows += 1;
            ControlFlow::Continue(())
        })?;
        Ok(rows)
    }

    /// The value of a key.
    ///
    /// # Errors
    /// What the engine says.
    pub fn get(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        let value = self.engine.get(self.disk, key, None)?;
        Ok(value.map(|value| value.to_vec()))
    }

    /// Sets a key; durable when it returns, unless the store's durability is *never*.
    ///
    /// # Errors
    /// What the engine says.
    pub fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        let copy = Bytes::copy_from_slice;
        self.engine.put(self.disk, copy(key), copy(value))?;
        self.engine.sync(self.disk)?;
        Ok(())
    }

    /// Removes a key; durable when it returns, unless the store's durability is *never*. Returns whether it was there.
    ///
    /// # Errors
    /// What the engine says.
    pub fn delete(&mut self, key: &[u8]) -> Result<bool, StoreError> {
        let was_there = self.engine.get(self.disk, key, None)?.is_some();
        self.engine.delete(self.disk, Bytes::copy_from_slice(key))?;
        self.engine.sync(self.disk)?;
        Ok(was_there)
    }

    /// Writes all rows, in batches that are each synced; `progress` is told how many are written after each. They are
    /// durable then, unless the store's durability is *never*.
    ///
    /// # Errors
    /// What the engine says. What was told to `progress` stays.
    pub fn load(
        &mut self,
        rows: impl IntoIterator<Item = rows::KeyValue>,
        mut progress: impl FnMut(usize),
    ) -> Result<(), StoreError> {
        self.load_and(rows, |_, written| {
            progress(written);
            Ok(())
        })
    }

    /// As [`load`](Self::load), where something can be done with the store after each batch.
    ///
    /// # Errors
    /// What the engine says, and `after_batch`.
    pub fn load_and(
        &mut self,
        rows: impl IntoIterator<Item = rows::KeyValue>,
        mut after_batch: impl FnMut(&mut Self, usize) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut batch = Batch::default();
        let mut written = 0;
        let mut rows = rows.into_iter().peekable();
        while let Some(row) = rows.next() {
            batch.push(Change::Put(row.key, row.value));
            if batch.is_full() || rows.peek().is_none() {
                written += batch.len();
                batch.write(self)?;
                self.engine.sync(self.disk)?;
                after_batch(self, written)?;
                Batch::maintain(self)?;
            }
        }
        self.finish_work()
    }

    /// Does the background work that is due, so that the next command does not begin with what this one has left.
    fn finish_work(&mut self) -> Result<(), StoreError> {
        while !Batch::maintain(self)? {}
        self.engine.checkpoint(self.disk)?;
        if !self.is_bloated() {
            return Ok(());
        }
        match self.engine.compact(self.disk) {
            // The rows are stored, whether or not there is room for a second file.
            Ok(_) | Err(EngineError::Disk(DiskError::Full(_))) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Scattered keys make a copy-on-write tree copy nearly every leaf, and its background work frees only the end of the file.
    fn is_bloated(&self) -> bool {
        let stats = self.engine.stats();
        let allowed = stats.live_bytes.unwrap_or_default() * BLOATED_PERCENT / 100;
        self.kind == EngineKind::Cow && stats.stored_bytes > allowed.max(BLOATED_BYTES_MIN)
    }

    /// Removes all rows from one key up to another, which stays; durable when it returns, unless the store's durability is *never*.
    ///
    /// # Errors
    /// What the engine says.
    pub fn delete_range(&mut self, from: &[u8], to: Option<&[u8]>) -> Result<(), StoreError> {
        let change = Change::DeleteRange {
            from: Bytes::copy_from_slice(from),
            to: to.map(Bytes::copy_from_slice),
        };
        self.engine.write(self.disk, &[change])?;
        self.engine.sync(self.disk)?;
        Ok(())
    }

    /// Hands rows to `on_row`, in order of keys, until it breaks.
    ///
    /// # Errors
    /// What the engine says.
    pub fn scan(
        &mut self,
        range: &Range,
        mut on_row: impl FnMut(&[u8], &[u8]) -> ControlFlow<()>,
    ) -> Result<(), StoreError> {
        let (mut from, mut to) = (range.from.clone(), range.to.clone());
        let mut left = range.limit.unwrap_or(usize::MAX);
        let direction = if range.is_backward {
            ScanDirection::Backward
        } else {
            ScanDirection::Forward
        };
        let mut page: Vec<Row> = Vec::new();
        let mut page_rows = match self.kind {
            // Each page reads all of its file, and holds what it gives anyway.
            EngineKind::Log => usize::MAX,
            _ => SCAN_ROWS_MIN,
        };
        while left > 0 {
            page.clear();
            let bounds = Bounds {
                from: from.as_deref(),
                to: to.as_deref(),
            };
            let limit = left.min(page_rows);
            let resume = self
                .engine
                .scan(self.disk, None, bounds, direction, limit, &mut page)?;
            left -= page.len();
            for row in &page {
                if on_row(&row.key, &row.value).is_break() {
                    return Ok(());
                }
            }
            page_rows = next_page(page_rows, &page);
            match resume {
                None => return Ok(()),
                Some(key) if range.is_backward => to = Some([&key[..], b"\0"].concat()),
                Some(key) => from = Some(key.to_vec()),
            }
        }
        Ok(())
    }

    /// Does all the background work that there can be. Returns how many bytes it read and wrote.
    ///
    /// # Errors
    /// What the engine says.
    pub fn compact(&mut self) -> Result<u64, StoreError> {
        Ok(self.engine.compact(self.disk)?)
    }

    /// Reads and checks everything.
    ///
    /// # Errors
    /// The first damage that is found.
    pub fn verify(&mut self) -> Result<(), StoreError> {
        Ok(self.engine.verify(self.disk)?)
    }

    /// The store's files as text, line by line.
    ///
    /// # Errors
    /// The first damage that is found.
    pub fn dump(&mut self, mut line: impl FnMut(&str)) -> Result<(), StoreError> {
        Ok(self.engine.dump(self.disk, &mut line)?)
    }
}

/// How many rows a scan reads after a page.
fn next_page(rows: usize, page: &[Row]) -> usize {
    let bytes: usize = page.iter().map(|row| row.key.len() + row.value.len()).sum();
    match bytes {
        0..SCAN_BYTES if bytes * 2 < SCAN_BYTES => rows.saturating_mul(2).min(SCAN_ROWS_MAX),
        0..SCAN_BYTES => rows,
        _ => (rows / 2).max(1),
    }
}
