//! The LSM tree engine. Writes go to a log and to memory, and later reach the disk as sorted files
//! that are merged in the background.
//!
//! A hash-indexed log must keep every key in memory and cannot scan a range. The log-structured
//! merge-tree has neither limitation, and its writes are as sequential as a log's (O'Neil and
//! others, *The Log-Structured Merge-Tree*, 1996). This engine follows the design of Bigtable,
//! LevelDB and RocksDB. A write is appended to a log for durability, and inserted into a sorted
//! in-memory tree, the *memtable*. A full memtable is frozen and written out as a *sorted table*,
//! which is an immutable file. A read searches the memtables and then the tables, newest first,
//! until it finds the key. *Compaction* merges tables so that there are few to search, and drops
//! overwritten and deleted data.
//!
//! ```text
//!   write ──► log (frames)                      get ──► memtable ──► frozen ──► level 0, newest first ──► 1 ──► 2 …
//!     └─────► memtable ──full──► frozen memtables            each table:  range? ─► Bloom filter ─► index ─► one block
//!                                   │ flush
//!                                   ▼
//!                level 0   [table] [table] [table]     each flush is a separate run
//!                                   │ compaction: a policy picks tables, a job merges them
//!                level 1   [table|table|table]         one run: no two tables overlap
//!                level 2   [table|table|table|table|table|table|…]
//! ```
//!
//! # Files
//!
//! | file | contents | format |
//! |---|---|---|
//! | `PREFIXlsm.manifest` | the list of tables, and of the logs that are still needed | `manifest.rs` |
//! | `PREFIXlsm-NNNNNNNN.log` | the log of one memtable | `wal.rs` |
//! | `PREFIXlsm-NNNNNNNN.table` | a sorted table | `table/mod.rs`, with blocks in `block.rs` and the filter in `bloom.rs` |
//! | `….new` | a new manifest or log that has not been renamed into place yet | |
//!
//! File numbers are never reused, even across different kinds of file.
//!
//! # Sequence numbers
//!
//! Changes are numbered consecutively. For each key, a table keeps every version that a reader may
//! still see, with its sequence number. A delete is a version without a value, called a
//! *tombstone*, and a range delete is a single record that covers many keys (`tombstones.rs`). A
//! snapshot is a sequence number, and sees the newest version of each key that is no newer than
//! that number. Taking a snapshot therefore costs nothing, and holding one only retains data that
//! compaction would otherwise drop.
//!
//! # Invariants
//!
//! - Runs are ordered by age. For any key, every version in a newer run is newer than every version
//!   in an older run, including range deletes. Memtables are newer than all runs.
//! - The tables in a run do not overlap, and all versions of a key within a run are in the same
//!   table.
//! - A tombstone is dropped only if no older version of its key exists below it, and no snapshot is
//!   older than it.
//! - The only files present are the tables that the manifest lists, the logs from its oldest log
//!   onwards, and the files of jobs in progress.
//! - Data becomes durable in this order: the table's contents, the directory, the new manifest
//!   under a temporary name, its rename, and the directory again. Only then are obsolete logs and
//!   tables removed. After a failed sync, every operation fails until the engine is reopened.
//!
//! # Recovery
//!
//! The manifest lists the tables, each of which must exist and match its entry. Files that the
//! manifest does not list are left over from an interrupted job, and are removed. The logs are
//! replayed into memtables, starting with the oldest that is still needed. `wal.rs` explains how a
//! torn tail is distinguished from corruption across logs. A salvage loses only the corrupt data
//! itself, namely log frames and tables that cannot be opened.
//!
//! # Background work
//!
//! The engine does no work on its own. Background work runs in slices when the caller invokes
//! [`Engine::maintain`]. If that method is not called often enough, writers do the work themselves
//! once too many memtables or runs have accumulated. This is called a write *stall*, and it
//! prevents memory use and read costs from growing without bound.
//!
//! # Costs
//!
//! | operation | disk cost |
//! |---|---|
//! | write | one append, then about one rewrite for the flush and T/2 for each level, where T is the growth factor |
//! | get | one block for each run that its filter does not rule out: about one in total, or 0.01 for an absent key |
//! | scan | one block for each run, then sequential blocks |
//! | open | the logs, and each table's filter and index |
//! | space | 1 + 1/T times the live data with levelled compaction, and up to twice with size-tiered |
//!
//! A value returned by a read keeps its block in memory for as long as the caller holds the value.
//!
//! Real systems have several features that this engine lacks: multi-threaded compaction, merge
//! operators, separate storage of large values (WiscKey), prefix filters, partitioned indexes and
//! filters that can be evicted from memory, rate limits, and column families.

mod block;
mod bloom;
mod cache;
mod compaction;
mod describe;
mod jobs;
mod manifest;
mod memtable;
mod options;
mod recover;
mod rows;
mod salvage;
mod scan;
mod table;
mod tombstones;
mod verify;
mod version;
mod wal;
mod work;

pub mod policy;

#[cfg(test)]
mod tests;

use std::sync::Arc;

use bytes::Bytes;
use seedbed_codec::varint;
use seedbed_sim::{Disk, SyncTicket};

pub use describe::{LsmLevel, LsmMemtable, LsmShape, LsmTable};
pub use options::{Compression, LsmOptions};
pub(crate) use salvage::salvage;
pub use wal::LOG_KIND;

use super::frame::FrameOptions;
use super::positions::Positions;
use super::shipping::Payloads;
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineStats, Inspection, LogSlice, Lsn,
    Milestones, Planted, Progress, Row, ScanDirection, SnapshotId, batch, bytes_of, check_batch,
};
use cache::BlockCache;
use jobs::TableMaker;
use manifest::Manifest;
use memtable::Memtable;
use scan::{Plan, Scan};
use table::Reader;
use version::{Run, Version};
use wal::Wal;
use work::Work;

/// The number of a table, which is part of its file name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId(pub u64);

/// The sequence number of a change. Changes are numbered consecutively, and zero precedes the first
/// change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sequence(pub u64);

impl Sequence {
    const MAX: Self = Self(u64::MAX);
}

/// The number of a log file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct FileNumber(u64);

/// The maximum size in bytes of a log that is considered quick to replay.
const SHORT_LOG_BYTES: u64 = 256 * 1024;

/// Counters for the cost of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadCounts {
    /// The number of tables that point reads have examined.
    tables_asked: u64,
    /// The number of filter checks. The next two fields count negative results and false positives.
    filter_asked: u64,
    filter_denied: u64,
    filter_misled: u64,
    cache_hits: u64,
    block_reads: u64,
    read_bytes: u64,
    answered_bytes: u64,
    /// The number of bytes read by compaction.
    background_read_bytes: u64,
}

/// A frozen memtable and its log.
#[derive(Clone)]
struct Frozen {
    memtable: Arc<Memtable>,
    wal: Wal,
    /// The sequence number of the memtable's last change.
    sequence: Sequence,
}

/// The LSM tree engine. See the [module](self).
#[derive(Clone)]
pub(crate) struct LsmEngine {
    prefix: String,
    options: Arc<LsmOptions>,
    durability: Durability,
    frame_options: FrameOptions,
    maker: TableMaker,
    /// The newest log, which makes the active memtable durable.
    wal: Wal,
    active: Memtable,
    /// The frozen memtables, oldest first.
    frozen: Vec<Frozen>,
    /// The logs of flushed memtables that are kept for log shipping, oldest first.
    kept: Vec<Wal>,
    version: Version,
    manifest: Manifest,
    /// The sequence number of the last change.
    sequence: Sequence,
    /// The end position and the durable position of the log, counted in batches.
    positions: Positions,
    /// The open snapshots, each represented by the sequence number of the last change that it sees.
    snapshots: Snapshots<Sequence>,
    next_file: u64,
    cache: BlockCache,
    work: Work,
    counts: ReadCounts,
    user_bytes: u64,
    /// The number of bytes written to tables, to manifests, and to files that have since been
    /// removed.
    written_bytes: u64,
    poisoned: bool,
}

impl LsmEngine {
    fn log_name(prefix: &str, number: FileNumber) -> String {
        format!("{prefix}lsm-{:08}.log", number.0)
    }

    fn manifest_name(prefix: &str) -> String {
        format!("{prefix}lsm.manifest")
    }

    fn check_poison(&self) -> Result<(), EngineError> {
        let frozen = self.frozen.iter().map(|frozen| &frozen.wal);
        let mut logs = self.kept.iter().chain(frozen);
        let is_poisoned = self.poisoned
            || self.wal.frames.is_poisoned()
            || logs.any(|wal| wal.frames.is_poisoned());
        if is_poisoned {
            Err(EngineError::Poisoned)
        } else {
            Ok(())
        }
    }

    /// Returns the sequence number of the last change that is visible in snapshot `at`, or in the
    /// current state if `at` is `None`.
    fn visible_sequence(&self, at: Option<SnapshotId>) -> Result<Sequence, EngineError> {
        match at {
            None => Ok(self.sequence),
            Some(id) => self.snapshots.get(id).copied(),
        }
    }

    fn newest_snapshot(&self) -> Sequence {
        self.snapshots.contents().copied().max().unwrap_or_default()
    }

    /// Inserts a batch into the memtable, once it has been appended to the log.
    fn insert(&mut self, batch: &[Change]) {
        let newest_snapshot = self.newest_snapshot();
        for some in batch.chunks(rows::WARM_KEYS) {
            if batch.len() > 1 {
                self.active.warm(some);
            }
            for change in some {
                self.sequence.0 += 1;
                apply(
                    &mut self.active,
                    change.clone(),
                    self.sequence,
                    newest_snapshot,
                );
            }
        }
    }

    /// Appends a batch to the log and inserts it into the memtable.
    fn append(
        &mut self,
        disk: &mut dyn Disk,
        batch: &[Change],
        user_bytes: u64,
    ) -> Result<Lsn, EngineError> {
        self.make_room(disk)?;
        let first = Sequence(self.sequence.0 + 1);
        let appended = self.wal.append(disk, first, batch);
        self.poisoned |= self.wal.frames.is_poisoned();
        appended?;
        self.insert(batch);
        self.user_bytes += user_bytes;
        self.positions.advance(1);
        if self.durability == Durability::EachWrite {
            self.sync_logs(disk)?;
        }
        Ok(self.positions.end())
    }

    /// Syncs all logs, oldest first.
    fn sync_logs(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.sync_older_logs(disk)?;
        let synced = self.wal.frames.sync(disk);
        self.poisoned |= self.wal.frames.is_poisoned();
        synced?;
        self.positions.synced();
        Ok(())
    }

    fn sync_older_logs(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if self.maker.planted == Planted::LsmSyncsNewestLogOnly {
            return Ok(());
        }
        for frozen in &mut self.frozen {
            if !frozen.wal.is_durable() {
                let synced = frozen.wal.frames.sync(disk);
                self.poisoned |= frozen.wal.frames.is_poisoned();
                synced?;
            }
        }
        Ok(())
    }

    /// Returns the log that contains the batch after position `from`.
    fn log_with(&mut self, from: Lsn) -> Option<&mut Wal> {
        let frozen = self.frozen.iter_mut().map(|frozen| &mut frozen.wal);
        let logs = self.kept.iter_mut().chain(frozen).chain([&mut self.wal]);
        let mut logs = logs.filter(|wal| wal.begin.lsn <= from && from < wal.end());
        logs.next()
    }

    /// Returns the position at which the oldest remaining log starts.
    fn oldest_lsn(&self) -> Lsn {
        let kept = self.kept.first();
        let frozen = self.frozen.first().map(|frozen| &frozen.wal);
        kept.or(frozen).unwrap_or(&self.wal).begin.lsn
    }
}

/// Applies a change to a memtable.
fn apply(memtable: &mut Memtable, change: Change, sequence: Sequence, newest_snapshot: Sequence) {
    match change {
        Change::Put(key, value) => memtable.add(key, sequence, Some(value), newest_snapshot),
        Change::Delete(key) => memtable.add(key, sequence, None, newest_snapshot),
        Change::DeleteRange { from, to } => {
            memtable.add_tombstone(&from, to.as_ref(), sequence);
        }
    }
}

impl Engine for LsmEngine {
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        self.check_poison()?;
        let most = self.visible_sequence(at)?;
        let frozen = self.frozen.iter().rev().map(|frozen| &*frozen.memtable);
        for memtable in std::iter::once(&self.active).chain(frozen) {
            let covered = memtable.tombstones.newest_over(key, most);
            let version = memtable.get(key, most);
            if let Some((_, value)) = version.filter(|(sequence, _)| *sequence > covered) {
                self.counts.answered_bytes +=
                    value.as_ref().map_or(0, |value| key.len() + value.len()) as u64;
                return Ok(value.clone());
            }
            // Any version in an older memtable or table is superseded by the delete.
            if version.is_some() || covered > Sequence(0) {
                return Ok(None);
            }
        }
        let mut reader = Reader {
            disk,
            cache: &mut self.cache,
            counts: &mut self.counts,
        };
        let value = self.version.get(&mut reader, key, most)?;
        self.counts.answered_bytes +=
            value.as_ref().map_or(0, |value| key.len() + value.len()) as u64;
        Ok(value)
    }

    fn scan(
        &mut self,
        disk: &mut dyn Disk,
        at: Option<SnapshotId>,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
        out: &mut Vec<Row>,
    ) -> Result<Option<Bytes>, EngineError> {
        self.check_poison()?;
        let most = self.visible_sequence(at)?;
        if bounds.is_empty() {
            return Ok(None);
        }
        let plan = Plan {
            bounds,
            direction,
            most,
            limit,
        };
        let mut reader = Reader {
            disk,
            cache: &mut self.cache,
            counts: &mut self.counts,
        };
        let frozen = self.frozen.iter().rev().map(|frozen| &*frozen.memtable);
        let memtables = std::iter::once(&self.active).chain(frozen);
        let scan = Scan::new(memtables, &self.version, plan, &mut reader)?;
        let before = out.len();
        let read = scan.read(&mut reader, out);
        if read.is_err() {
            out.truncate(before);
        }
        self.counts.answered_bytes += bytes_of(&out[before..]);
        read
    }

    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        self.check_poison()?;
        let user_bytes = check_batch(batch)?;
        if batch.is_empty() {
            return Ok(self.positions.end());
        }
        self.append(disk, batch, user_bytes)
    }

    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        match self.durability {
            Durability::Never => Ok(()),
            _ => self.sync_logs(disk),
        }
    }

    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        self.check_poison()?;
        if self.durability == Durability::Never {
            return Ok(None);
        }
        self.sync_older_logs(disk)?;
        let ticket = self.wal.frames.sync_later(disk);
        self.poisoned |= self.wal.frames.is_poisoned();
        match ticket? {
            Some(ticket) => {
                self.positions.sync_begun(ticket);
                Ok(Some(ticket))
            }
            None => {
                self.positions.synced();
                Ok(None)
            }
        }
    }

    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn {
        self.wal.on_synced(ticket);
        for frozen in &mut self.frozen {
            frozen.wal.on_synced(ticket);
        }
        self.positions.on_synced(ticket);
        self.positions.durable()
    }

    fn snapshot(&mut self) -> SnapshotId {
        self.snapshots.take(self.sequence)
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
    }

    fn maintain(
        &mut self,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<Progress, EngineError> {
        self.check_poison()?;
        self.work_for(disk, budget_bytes)
    }

    /// Flushes the memtables unless the log is short enough to replay quickly. Also merges all runs
    /// once their total size is more than twice that of the largest run. Without this merge, a
    /// small store that is rewritten repeatedly would grow to several times the size of its data.
    fn checkpoint(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        if self.wal.frames.end() > SHORT_LOG_BYTES {
            self.flush_all(disk)?;
        }
        let bytes = |run: &Run| -> u64 { run.tables.iter().map(|table| table.file_bytes).sum() };
        let runs = self.version.runs.iter().map(bytes);
        let (sum, largest) = runs.fold((0, 0), |(sum, most), it| (sum + it, it.max(most)));
        if sum > 2 * largest {
            self.compact_all(disk)?;
        }
        Ok(())
    }

    fn flush(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        self.flush_all(disk).map(drop)
    }

    fn empty_cache(&mut self) {
        self.cache.clear();
    }

    fn compact(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        self.check_poison()?;
        self.compact_all(disk)
    }

    fn log_since(
        &mut self,
        disk: &mut dyn Disk,
        from: Lsn,
        max_bytes: usize,
    ) -> Result<LogSlice, EngineError> {
        self.check_poison()?;
        self.positions.check_from(from, self.oldest_lsn())?;
        let mut payloads = Payloads::default();
        let mut to = from;
        while let Some(wal) = self.log_with(to) {
            if !wal.ship(disk, &mut to, &mut payloads, max_bytes)? {
                break;
            }
        }
        Ok(LogSlice::new(&LOG_KIND, from, to, payloads.into_bytes()))
    }

    fn apply_log(&mut self, disk: &mut dyn Disk, slice: &LogSlice) -> Result<Lsn, EngineError> {
        self.check_poison()?;
        let end = self.positions.end();
        slice.check(&LOG_KIND, end)?;
        let known = end.0 - slice.from.0;
        for payload in Payloads::iter(&slice.bytes).skip(known as usize) {
            let changes = batch::changes(payload?);
            let changes =
                changes.map(|change| change.map(|change| recover::owned(change, &slice.bytes)));
            let changes: Result<Vec<Change>, String> = changes.collect();
            let changes = changes.map_err(|_| EngineError::LogDamaged)?;
            let user_bytes = check_batch(&changes)?;
            self.append(disk, &changes, user_bytes)?;
        }
        Ok(self.positions.end())
    }

    fn stats(&self) -> EngineStats {
        self.describe_stats()
    }

    fn milestones(&self) -> Milestones {
        self.count_milestones()
    }

    fn inspect(&self) -> Inspection {
        self.describe()
    }

    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        self.verify_all(disk)
    }

    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        self.check_poison()?;
        self.dump_all(disk, line)
    }

    fn pieces(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
    ) -> Result<Vec<crate::Piece>, EngineError> {
        self.list_pieces(disk, key)
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}
