#![doc = include_str!("../README.md")]
//! Storage engines, which store a node's keys and values on its disk.
//!
//! Every engine implements the [`Engine`] trait. Any engine can run under any protocol, and writes
//! the same bytes to a simulated disk as to a real directory. Methods take the disk as an argument,
//! because a process borrows its disk only for the duration of a handler.
//!
//! ```text
//!   memory   an ordered map; cheap to copy, not durable             the baseline for the other engines
//!   log      append, and scan back from the end                     the simplest design that survives a crash
//!   hash     append, with an in-memory index of keys                one read per get; all keys in memory
//!   lsm      memtables, sorted tables, compaction                   writes as cheap as a log's, and cheap reads
//!   btree    pages updated in place, with a log for recovery        fast reads; small writes cost whole pages later
//!   cow      pages copied on write, with a new root each time       no recovery, free snapshots, whole pages per sync
//! ```
//!
//! Engine files and replicated logs use the same framing. [`frame`] describes it, and explains how
//! recovery distinguishes a write torn by a crash from corruption of durable data. A new engine
//! needs a documented folder, and one line each in the [`CATALOG`] and in `salvage`. It must pass
//! the shared golden scripts, the model test and the crash tests (`tests/src/engines`), in addition
//! to its own tests.

mod batch;
pub mod btree;
mod catalog;
pub mod cow;
pub mod frame;
#[cfg(test)]
mod golden;
pub mod hash;
mod inspection;
mod keyed;
pub mod log;
pub mod lsm;
pub mod memory;
pub mod pages;
mod pieces;
mod planted;
mod positions;
mod salvage;
pub mod settings;
mod setup;
mod shipping;
mod snapshots;
mod stats;
#[cfg(test)]
mod tests;

pub use btree::BTreeOptions;
pub use catalog::{
    CATALOG, Durability, EngineEntry, EngineKind, EngineOptions, Opened, open_engine,
};
pub use cow::CowOptions;
pub use hash::HashOptions;
pub use inspection::{
    Inspection, LogFile, LogShape, PageKind, PageShape, PoolShape, SegmentView, Structure,
    TreeShape,
};
pub use pieces::{Piece, PieceRecord};
pub use planted::Planted;
pub use salvage::{Loss, OnChange, salvage};
pub use setup::{EngineSetup, Maintenance};
pub use shipping::LogSlice;
pub use stats::{EngineStats, Milestones};

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, Halt, SyncTicket};

/// The maximum length of a key, in bytes. Empty keys are allowed.
pub const KEY_BYTES_MAX: usize = 64 * 1024;
/// The maximum length of a value, in bytes. Empty values are allowed.
pub const VALUE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A position in an engine's log, counted from zero at the start. Each engine chooses its unit,
/// such as batches or bytes. The positions of two engines are comparable if one was built from the
/// other's log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Lsn(pub u64);

impl Change {
    /// Returns whether this change overwrites or deletes `key`.
    pub fn touches(&self, key: &[u8]) -> bool {
        match self {
            Self::Put(put, _) => put == key,
            Self::Delete(deleted) => deleted == key,
            Self::DeleteRange { from, to } => range_bounds(from, to.as_ref()).contains(key),
        }
    }
}

/// Returns the bounds of a range delete.
fn range_bounds<'a>(from: &'a [u8], to: Option<&'a Bytes>) -> Bounds<'a> {
    Bounds {
        from: Some(from),
        to: to.map(|to| &to[..]),
    }
}

/// The ID of a snapshot, which is valid until the snapshot is released. The ID is a plain number,
/// so holding or dropping it has no effect on the snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SnapshotId(pub u64);

/// A key and its value.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Row {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
}

/// One change in a batch.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Change {
    /// Sets a key to a value.
    Put(Bytes, Bytes),
    /// Removes a key. Removing an absent key is not an error.
    Delete(Bytes),
    /// Removes every key in a range. The range may be empty or contain any number of keys.
    DeleteRange {
        /// The inclusive lower bound. The empty key sorts first.
        from: Bytes,
        /// The exclusive upper bound, or `None` for no upper bound.
        to: Option<Bytes>,
    },
}

/// The direction of a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScanDirection {
    /// Ascending key order.
    Forward,
    /// Descending key order.
    Backward,
}

/// The range of keys that a scan covers, regardless of its direction. `from` is inclusive and `to`
/// is exclusive. A bound of `None` leaves that end open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Bounds<'a> {
    /// The inclusive lower bound.
    pub from: Option<&'a [u8]>,
    /// The exclusive upper bound.
    pub to: Option<&'a [u8]>,
}

impl Bounds<'_> {
    /// Returns whether `key` is within the bounds.
    pub fn contains(&self, key: &[u8]) -> bool {
        self.from.is_none_or(|from| from <= key) && self.to.is_none_or(|to| key < to)
    }

    /// Returns whether the bounds exclude every key.
    pub fn is_empty(&self) -> bool {
        self.to
            .is_some_and(|to| self.from.unwrap_or_default() >= to)
    }
}

/// The progress made by one slice of background work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of bytes read and written.
    pub bytes: u64,
    /// Whether no work remains until more data is written.
    pub is_idle: bool,
}

impl Progress {
    /// The progress reported when there was no work to do.
    pub const IDLE: Self = Self {
        bytes: 0,
        is_idle: true,
    };
}

/// Statistics about the recovery performed when an engine was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovery {
    /// The number of records read.
    pub records: u64,
    /// The number of bytes read.
    pub read_bytes: u64,
    /// The number of bytes truncated from the end of the log because a crash had torn a write.
    pub torn_bytes: u64,
    /// The number of bytes of corrupt records that were skipped during salvage.
    pub corrupt_bytes: u64,
}

/// An error from a storage engine.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EngineError {
    /// A disk operation failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A file contains data that the engine did not write, other than a torn tail. The engine
    /// rejects the file and changes nothing.
    #[error("{file:?} is corrupt at byte {offset}: {what}")]
    Corrupt {
        /// The name of the file.
        file: String,
        /// The byte offset of the corruption in the file.
        offset: u64,
        /// A description of the corruption.
        what: String,
    },
    /// A file has the wrong format or version.
    #[error("{file:?} is {found}; this engine reads {expected}")]
    Format {
        /// The name of the file.
        file: String,
        /// The format that was found.
        found: String,
        /// The format that was expected.
        expected: String,
    },
    /// The key is longer than [`KEY_BYTES_MAX`].
    #[error("a key of {0} bytes exceeds the limit of {KEY_BYTES_MAX}")]
    KeyTooLong(usize),
    /// The value is longer than [`VALUE_BYTES_MAX`].
    #[error("a value of {0} bytes exceeds the limit of {VALUE_BYTES_MAX}")]
    ValueTooLong(usize),
    /// A batch is larger than the maximum size of a log record.
    #[error("a batch of {0} bytes exceeds the limit of {max}", max = frame::PAYLOAD_BYTES_MAX)]
    BatchTooLong(usize),
    /// The engine has no log that can be shipped.
    #[error("this engine keeps no log, so it can't ship or apply one")]
    NoLog,
    /// Background work has discarded the requested part of the log. A copy must start from a
    /// snapshot instead.
    #[error("the log begins at {}, so it can't be read from {}", oldest.0, from.0)]
    LogGone {
        /// The requested position.
        from: Lsn,
        /// The position at which the log now starts.
        oldest: Lsn,
    },
    /// The slice starts past the end of the log to which it would be appended.
    #[error("the log ends at {}; a slice from {} leaves a gap", end.0, from.0)]
    LogGap {
        /// The position at which the log ends.
        end: Lsn,
        /// The position at which the slice starts.
        from: Lsn,
    },
    /// The slice comes from a different engine or version.
    #[error("the log is in {found}, but this engine reads {expected}")]
    LogForeign {
        /// The format that was found.
        found: String,
        /// The format that was expected.
        expected: String,
    },
    /// The slice is corrupt: it fails its checksum or is malformed.
    #[error("the slice of the log fails its checksum or is malformed")]
    LogDamaged,
    /// A precondition of a bulk load was not met.
    #[error("a bulk load needs {0}")]
    BulkLoad(&'static str),
    /// The snapshot has been released or never existed.
    #[error("there is no snapshot {number}", number = .0.0)]
    NoSnapshot(SnapshotId),
    /// An earlier sync failed, so the state of the disk is unknown until the engine is reopened.
    #[error("an earlier sync failed; open the engine again")]
    Poisoned,
}

impl EngineError {
    fn corrupt(file: &str, offset: u64, what: &str) -> Self {
        let (file, what) = (file.to_owned(), what.to_owned());
        Self::Corrupt { file, offset, what }
    }

    /// Returns whether the error leaves the disk in an unknown state, so that the engine must be
    /// reopened.
    fn poisons(&self) -> bool {
        matches!(self, Self::Disk(DiskError::Sync { .. }) | Self::Poisoned)
    }
}

/// Replicas are fail-stop, so any disk or engine error halts the node.
impl From<EngineError> for Halt {
    fn from(error: EngineError) -> Self {
        match error {
            EngineError::Disk(error) => Self::Disk(error),
            other => Self::Corrupt(other.to_string()),
        }
    }
}

/// The interface that every storage engine implements. A write is visible immediately, and is
/// durable once a sync that started after it has completed.
///
/// `disk` must be the same disk in every call. Errors leave the engine unchanged, except for
/// [`EngineError::Poisoned`].
pub trait Engine: Send + Sync {
    /// Returns the current value of `key`, or its value at the snapshot `at`.
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError>;

    /// Appends at most `limit` rows within `bounds` to `out`, in the given direction. Returns the
    /// key of the first row omitted because of the limit. To continue a forward scan, pass that key
    /// as `from`. To continue a backward scan, set `to` to that key followed by a zero byte, so
    /// that the key itself is included.
    fn scan(
        &mut self,
        disk: &mut dyn Disk,
        at: Option<SnapshotId>,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
        out: &mut Vec<Row>,
    ) -> Result<Option<Bytes>, EngineError>;

    /// Applies a batch of changes in order. A crash preserves either all of the changes or none.
    /// Returns the end position of the log after the batch.
    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError>;

    /// Blocks until all writes so far are durable.
    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError>;

    /// Starts making all writes so far durable. Returns `None` if they are already durable, or if
    /// they never will be, as with an in-memory engine.
    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError>;

    /// Handles the completion of a sync started by [`Engine::sync_later`]. Returns the position up
    /// to which the log is now known to be durable. A ticket that does not belong to this engine is
    /// ignored.
    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn;

    /// Takes a snapshot of the current contents, which remains valid until it is released.
    fn snapshot(&mut self) -> SnapshotId;

    /// Releases a snapshot. Releasing an unknown snapshot is not an error.
    fn release(&mut self, snapshot: SnapshotId);

    /// Performs a slice of any background work that is due, such as merging, compaction or
    /// checkpointing. It takes at least one step if there is work, and stops once about
    /// `budget_bytes` have been read and written. The caller schedules these calls, using a timer
    /// in a simulation or its own loop on a real machine. Background work never changes the results
    /// of reads. An error leaves the work undone and the contents unchanged.
    fn maintain(&mut self, disk: &mut dyn Disk, budget_bytes: u64)
    -> Result<Progress, EngineError>;

    /// Writes a checkpoint so that reopening the engine is fast, since recovery reads the log only
    /// from the last checkpoint. Does nothing if the engine has no such log.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::maintain`].
    fn checkpoint(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let _ = disk;
        Ok(())
    }

    /// Writes the changes that so far exist only in memory and in the log, such as dirty pages and
    /// memtables, to the engine's main files.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::maintain`].
    fn flush(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.checkpoint(disk)
    }

    /// Drops the cached copies of data that is in the engine's files, so that reading it costs disk
    /// reads again. After [`Engine::sync`] and [`Engine::flush`], this leaves no page or block
    /// cached.
    fn empty_cache(&mut self) {}

    /// Performs all possible background work, whether or not it is due, so that reads are as fast
    /// as possible and no space is wasted. This is meant for callers that can afford to wait.
    /// Returns the number of bytes read and written.
    ///
    /// # Errors
    /// Returns the same errors as [`Engine::maintain`].
    fn compact(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        let mut bytes = 0;
        loop {
            let progress = self.maintain(disk, u64::MAX)?;
            bytes += progress.bytes;
            if progress.is_idle {
                return Ok(bytes);
            }
        }
    }

    /// Returns a slice of the log starting at `from`, to pass to [`Engine::apply_log`] on another
    /// engine. The slice contains only whole batches and ends once it reaches `max_bytes`. It
    /// includes at least one batch if any are available. The batches may not be durable on this
    /// engine yet. To find out, check the `durable` field of [`EngineStats`].
    ///
    /// # Errors
    /// Returns [`EngineError::NoLog`] if the engine has no log, [`EngineError::LogGone`] if
    /// background work has discarded that part of it, and [`EngineError::LogGap`] if `from` is past
    /// the end.
    fn log_since(
        &mut self,
        disk: &mut dyn Disk,
        from: Lsn,
        max_bytes: usize,
    ) -> Result<LogSlice, EngineError> {
        let _ = (disk, from, max_bytes);
        Err(EngineError::NoLog)
    }

    /// Applies the new batches in a slice in order, and returns the end position of the log. Each
    /// batch is applied atomically. Batches that have already been applied are skipped, so a slice
    /// can safely be delivered twice. An engine that also accepts writes from its own clients has
    /// its own log, and must not be given another engine's.
    ///
    /// # Errors
    /// May return [`EngineError::NoLog`], [`EngineError::LogForeign`], [`EngineError::LogGap`] or
    /// [`EngineError::LogDamaged`].
    fn apply_log(&mut self, disk: &mut dyn Disk, slice: &LogSlice) -> Result<Lsn, EngineError> {
        let _ = (disk, slice);
        Err(EngineError::NoLog)
    }

    /// Returns the engine's statistics.
    fn stats(&self) -> EngineStats;

    /// Returns a few counters of the engine's activity. This is cheap enough to call after every
    /// event.
    fn milestones(&self) -> Milestones {
        Milestones::default()
    }

    /// Returns a description of the engine's internal structure, for display.
    fn inspect(&self) -> Inspection;

    /// Reads all of the engine's data and checks it against every invariant.
    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError>;

    /// Writes a human-readable description of the layout and contents of the engine's files, one
    /// line at a time.
    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError>;

    /// Reads every key, and returns the parts that hold them: memtables and tables in the order in
    /// which a read of `key` visits them, segments from the oldest, or pages from the root. This is
    /// for pictures of small stores.
    ///
    /// # Errors
    /// Returns an error if a file cannot be read.
    fn pieces(&mut self, disk: &mut dyn Disk, key: &[u8]) -> Result<Vec<Piece>, EngineError> {
        let _ = (disk, key);
        Ok(Vec::new())
    }

    /// Clones the engine when the simulation is forked.
    fn clone_box(&self) -> Box<dyn Engine>;

    /// Sets one key.
    fn put(&mut self, disk: &mut dyn Disk, key: Bytes, value: Bytes) -> Result<Lsn, EngineError> {
        self.write(disk, &[Change::Put(key, value)])
    }

    /// Removes one key.
    fn delete(&mut self, disk: &mut dyn Disk, key: Bytes) -> Result<Lsn, EngineError> {
        self.write(disk, &[Change::Delete(key)])
    }
}

impl Clone for Box<dyn Engine> {
    fn clone(&self) -> Self {
        self.clone_box()
    }
}

/// Checks every key and value in a batch against its size limit, before anything is changed.
/// Returns their total size in bytes.
fn check_batch(batch: &[Change]) -> Result<u64, EngineError> {
    let mut user_bytes = 0;
    for change in batch {
        user_bytes += match change {
            Change::Put(key, value) => check_row(key, value.len())?,
            Change::Delete(key) => check_row(key, 0)?,
            Change::DeleteRange { from, to } => {
                check_row(from, 0)? + to.as_ref().map_or(Ok(0), |to| check_row(to, 0))?
            }
        };
    }
    Ok(user_bytes)
}

/// Checks the sizes of a key and its value. Returns their total size in bytes.
fn check_row(key: &[u8], value_bytes: usize) -> Result<u64, EngineError> {
    if key.len() > KEY_BYTES_MAX {
        return Err(EngineError::KeyTooLong(key.len()));
    }
    if value_bytes > VALUE_BYTES_MAX {
        return Err(EngineError::ValueTooLong(value_bytes));
    }
    Ok((key.len() + value_bytes) as u64)
}

/// Returns the total size in bytes of the rows' keys and values.
fn bytes_of(rows: &[Row]) -> u64 {
    let bytes = rows.iter().map(|row| row.key.len() + row.value.len());
    bytes.sum::<usize>() as u64
}

/// Formats a key or value for display. Unprintable bytes are escaped, and long input is truncated
/// and shown with its length.
fn text(bytes: &[u8]) -> String {
    const SHOWN_BYTES_MAX: usize = 64;
    match bytes.get(..SHOWN_BYTES_MAX) {
        Some(head) if bytes.len() > SHOWN_BYTES_MAX => {
            format!("\"{}…\" ({} bytes)", head.escape_ascii(), bytes.len())
        }
        _ => format!("\"{}\"", bytes.escape_ascii()),
    }
}
