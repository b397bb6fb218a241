//! The page B-tree, which updates pages in place and uses a redo log to repair them after a crash.
//!
//! Most relational databases use this engine design (InnoDB, SQL Server, PostgreSQL's indexes).
//! Each row has a single location, which a write updates and a lookup reaches by reading one page
//! per level. The difficulty lies in surviving crashes. Pages are overwritten in place, so an
//! interrupted write leaves neither the old page nor the new one, and a split changes several pages
//! that must reach the disk atomically. The solution is a *write-ahead log*, in which page changes
//! are recorded first so that they can be redone after a crash. This engine implements the redo
//! half of *ARIES* (Mohan et al., 1992). An unfinished batch never reaches the file, so there is
//! nothing to undo. The tree and its page format are shared with the [copy-on-write
//! B-tree](super::cow) and are described in [`pages`](super::pages).
//!
//! ```text
//!   write ──► pages in the pool change ──► one frame in the log ──► returns; durable after a sync of the log
//!                      │                          ▲ first
//!                      └── later: room is needed, ┴─────► the page in the file
//!                          or a checkpoint        then
//! ```
//!
//! # Files
//!
//! | file | contents |
//! |---|---|
//! | `PREFIXengine.btree` | 4,096-byte pages: two meta pages, followed by the pages of the tree, its chains and the free list |
//! | `PREFIXengine.redo-N` | a [framed](super::frame) log segment, where N is the number of preceding batches in 16 hexadecimal digits |
//!
//! A meta page starts with the 32-byte header described in `pages`, with the magic string
//! `seedbtre` and version 1. This is followed by the number of batches that redo can skip (u64) and
//! the tree *header*, which every log frame also contains:
//!
//! ```text
//!   0..4    root page u32        8..12   pages of the file u32      24..32  keys u64
//!   4       height u8            12..16  first page of the list     32..40  bytes of keys and values u64
//!                                        of free pages u32          40..48  batches before the first
//!                                16..20  free pages u32                     that can be shipped u64
//! ```
//!
//! A free-list page holds `count` page numbers (at most 1,016, each a u32, starting at byte 32),
//! and itself counts as a free page. The last page listed is allocated first, and the list page
//! itself is allocated once it is empty. The log records are described in `redo.rs`.
//!
//! # Torn pages and full-page images
//!
//! The disk writes individual sectors, so a crash can leave a page of eight sectors only partly
//! updated. A record that sets one cell cannot repair such a page. The first change to a page after
//! a checkpoint begins therefore logs the **whole page** (except its unused space), as with
//! PostgreSQL's `full_page_writes`, and redo installs that image without reading the file. InnoDB
//! instead writes each page twice, using a double-write buffer. Images can be disabled with
//! [`BTreeOptions::full_page_images`] to demonstrate the consequence: a torn page fails its
//! checksum after a crash, and the engine refuses to open.
//!
//! Page images are the second cost of a checkpoint, in addition to the pages that it writes. Each
//! random write to a large tree changes a different page. With a checkpoint after every 16 MiB of
//! log, the log would consist almost entirely of images, and a page would be written for every two
//! or three changes. The log is therefore allowed to grow with the file, so that most pages have
//! had many changes after their image by the time a checkpoint is due. PostgreSQL's `max_wal_size`
//! is a gigabyte for the same reason. The price is disk space and a longer recovery after a crash.
//!
//! # Invariants
//!
//! - A page is written to the file only when the log is durable up to the page's LSN, which is the
//!   number of the last batch that changed it.
//! - A page changed by a running batch stays pinned in the pool until the batch is in the log.
//! - The log reaches back to the start of the last completed checkpoint, and every page changed
//!   since then has its image in the log before any of its other records. Redo can therefore repair
//!   every page. It can also be interrupted and restarted, because it uses the LSN to skip
//!   completed work.
//! - The log becomes durable first, then the pages, then the meta page. Only then are segments
//!   removed.
//!
//! # Snapshots
//!
//! A snapshot is a batch number. When a batch changes a page that a snapshot could read, the old
//! version of the page is kept in memory (see `versions.rs`). Real systems either keep undo records
//! from which they reconstruct older rows (InnoDB), or keep old rows in the pages themselves and
//! clean them out later (PostgreSQL).
//!
//! A salvage reads everything and, if it finds damage, builds a new tree from the remaining rows
//! (see `salvage.rs`).
//!
//! The engine does not detect lost writes, in which the disk acknowledges a page write but keeps
//! the older page with its valid checksum. Detecting them requires storing each page's checksum in
//! its parent, as redb and ZFS do.
//!
//! # Costs
//!
//! | operation | disk | memory |
//! |---|---|---|
//! | write | one log frame with the changes plus about 20 bytes each, or a page image for the first change after a checkpoint; later, one write of each page per checkpoint | a copy of each changed page |
//! | get | one page per level, unless it is in the pool | the pool |
//! | scan | the leaves in the range | rows share their leaf's page instead of being copied |
//! | open | the log since the last checkpoint | the pool |
//! | space | pages are two thirds full after random inserts, and full after ascending inserts and bulk loads | |
//! | snapshot | nothing | one copy per snapshot of each page changed while it is held |
//!
//! Without [maintenance](super::Engine::maintain), the log grows to twice the size at which a
//! checkpoint is due, and a write then performs the whole checkpoint.
//! [`compact`](super::Engine::compact) also performs a checkpoint, which leaves only the part of
//! the log that is kept for shipping. If many pages are free, it also rewrites the tree to a new
//! file (see `compact.rs`), like `VACUUM FULL` and `OPTIMIZE TABLE`.

mod bulk;
mod checkpoint;
mod compact;
mod dump;
mod header;
mod recover;
mod redo;
mod salvage;
mod segments;
mod store;
mod versions;

use bytes::Bytes;
use seedbed_sim::{Disk, SyncTicket};

use self::checkpoint::Checkpoints;
use self::redo::CellOp;
use self::store::Store;
use super::batch;
use super::pages::write::{ChangeOutcome, Removed, apply_change};
use super::pages::{Root, read};
use super::shipping::Payloads;
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineOptions, EngineStats, Inspection,
    LogSlice, Lsn, Milestones, Progress, Recovery, Row, ScanDirection, SnapshotId, bytes_of,
    check_batch,
};

pub use self::dump::damaged_pages;
pub(crate) use self::salvage::salvage;
pub use self::segments::LOG_KIND;

/// The name of the file of pages, after any prefix.
pub const FILE_NAME: &str = "engine.btree";

/// The tuning options of a page B-tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BTreeOptions {
    /// The maximum number of 4,096-byte pages kept in memory. The pages changed by a single batch
    /// can exceed this limit.
    pub pool_pages: usize,
    /// The number of log bytes after which a checkpoint is due, for a tree of up to 16 MiB. For a
    /// larger tree, the log can grow to the size of the tree's file.
    pub checkpoint_log_bytes: u64,
    /// The number of log bytes after which a checkpoint is due regardless of the file's size. It
    /// applies only if it exceeds `checkpoint_log_bytes`.
    pub checkpoint_log_bytes_max: u64,
    /// The number of log bytes that are kept for log shipping after redo no longer needs them.
    pub log_kept_bytes: u64,
    /// Whether the first change to a page after a checkpoint logs an image of the page. Without
    /// images, a torn page cannot be repaired, so disabling them is only for teaching.
    pub full_page_images: bool,
    /// The percentage to which a bulk load fills pages.
    pub bulk_fill_percent: u8,
}

impl Default for BTreeOptions {
    fn default() -> Self {
        Self {
            pool_pages: 4096,
            checkpoint_log_bytes: 16 * 1024 * 1024,
            checkpoint_log_bytes_max: 256 * 1024 * 1024,
            log_kept_bytes: 1024 * 1024,
            full_page_images: true,
            bulk_fill_percent: 90,
        }
    }
}

/// The state of the tree that a snapshot refers to.
#[derive(Clone, Copy, Debug)]
struct SnapshotState {
    root: Root,
    /// The last batch that is visible in the snapshot.
    at: u64,
}

/// The page B-tree engine. See the [module](self) documentation.
#[derive(Clone, Debug)]
pub struct BTreeEngine {
    store: Store,
    checkpoints: Checkpoints,
    snapshots: Snapshots<SnapshotState>,
    user_bytes: u64,
    answered_bytes: u64,
}

impl BTreeEngine {
    /// Opens or creates the engine's files and runs recovery. All recovered data is durable when
    /// this function returns.
    pub(crate) fn open(
        disk: &mut dyn Disk,
        options: &EngineOptions,
    ) -> Result<(Self, Recovery), EngineError> {
        let (store, recovery) = recover::open(disk, options)?;
        let engine = Self {
            store,
            checkpoints: Checkpoints::default(),
            snapshots: Snapshots::default(),
            user_bytes: 0,
            answered_bytes: 0,
        };
        Ok((engine, recovery))
    }

    /// Fills an empty engine with rows in ascending key order, and returns the end of the log. The
    /// tree is built from the leaves up, and each page is written once without being logged. The
    /// load is atomic with respect to crashes, and is durable once the log is synced.
    ///
    /// # Errors
    /// Returns [`EngineError::BulkLoad`] and leaves the engine unchanged if the engine is not empty
    /// or the keys are not ascending.
    pub fn bulk_load(
        &mut self,
        disk: &mut dyn Disk,
        rows: &mut dyn Iterator<Item = Row>,
    ) -> Result<Lsn, EngineError> {
        self.store.check_poison()?;
        self.user_bytes += bulk::load(&mut self.store, disk, rows)?;
        self.written(disk)
    }

    /// Performs a complete checkpoint immediately, even if none is due.
    pub(crate) fn checkpoint(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.store.check_poison()?;
        if self.checkpoints.under_way.is_some() {
            self.checkpoints.run(&mut self.store, disk)?;
        }
        self.checkpoints.run(&mut self.store, disk)
    }

    /// Returns the root and the batch number at which to read.
    fn view(&self, at: Option<SnapshotId>) -> Result<(Root, Option<u64>), EngineError> {
        self.store.check_poison()?;
        match at {
            None => Ok((self.store.header.root, None)),
            Some(id) => {
                let frozen = self.snapshots.get(id)?;
                Ok((frozen.root, Some(frozen.at)))
            }
        }
    }

    /// Finishes a write whose batch has been logged, syncing the log if the durability mode
    /// requires it.
    fn written(&mut self, disk: &mut dyn Disk) -> Result<Lsn, EngineError> {
        if self.store.options.durability == Durability::EachWrite {
            self.store.force_log(disk)?;
        }
        Ok(self.store.log.positions.end())
    }

    /// Updates the retained page versions after a snapshot has been taken or released.
    fn snapshots_changed(&mut self) {
        let held: Vec<u64> = self.snapshots.contents().map(|frozen| frozen.at).collect();
        self.store.newest_snapshot = held.last().copied();
        self.store.versions.prune(&held);
    }
}

/// Applies a batch's changes to the pages.
fn apply_changes(
    store: &mut Store,
    disk: &mut dyn Disk,
    changes: &[Change],
) -> Result<(), EngineError> {
    for one in changes {
        let change = store.changes().len() as u32;
        batch::encode(std::slice::from_ref(one), store.changes());
        match apply_change(store, disk, one)? {
            ChangeOutcome::Put(put) => store.did(CellOp::Set { change, put }),
            ChangeOutcome::Removed(removed) => {
                for Removed { leaf, slot, .. } in removed {
                    store.did(CellOp::Remove { leaf, slot });
                }
            }
        }
    }
    Ok(())
}

impl Engine for BTreeEngine {
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        let (root, at) = self.view(at)?;
        self.store.pool.trail.clear();
        let found = match at {
            None => read::get(&mut self.store, disk, root, key)?,
            at => read::get(&mut self.store.view(at), disk, root, key)?,
        };
        if let Some(value) = &found {
            self.answered_bytes += (key.len() + value.len()) as u64;
        }
        Ok(found)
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
        let (root, at) = self.view(at)?;
        self.store.pool.trail.clear();
        let before = out.len();
        let pages = &mut self.store.view(at);
        let scanned = read::scan(pages, disk, root, bounds, direction, limit, out);
        let resume = scanned.inspect_err(|_| out.truncate(before))?;
        self.answered_bytes += bytes_of(&out[before..]);
        Ok(resume)
    }

    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        self.store.check_poison()?;
        let user_bytes = check_batch(batch)?;
        if batch.is_empty() {
            return Ok(self.store.log.positions.end());
        }
        // If maintenance has fallen behind, the writer pays for the checkpoint that bounds the log.
        self.checkpoints.keep_up(&mut self.store, disk)?;
        let store = &mut self.store;
        store.pool.trail.clear();
        store.begin();
        // The changed pages stay in memory until the whole batch is in the log, so a failure in the
        // middle of a split is undone without touching the file.
        let made = apply_changes(store, disk, batch).and_then(|()| store.commit(disk));
        if let Err(error) = made {
            store.roll_back();
            return Err(store.noted(error));
        }
        self.user_bytes += user_bytes;
        self.written(disk)
    }

    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.store.check_poison()?;
        if self.store.options.durability == Durability::Never {
            return Ok(());
        }
        self.store.force_log(disk)
    }

    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        self.store.check_poison()?;
        if self.store.options.durability == Durability::Never {
            return Ok(None);
        }
        let ticket = self.store.log.sync_later(disk);
        ticket.map_err(|error| self.store.noted(error))
    }

    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn {
        self.store.log.on_synced(ticket);
        self.store.log.positions.durable()
    }

    fn snapshot(&mut self) -> SnapshotId {
        let frozen = SnapshotState {
            root: self.store.header.root,
            at: self.store.log.positions.end().0,
        };
        self.store.newest_snapshot = Some(frozen.at);
        self.snapshots.take(frozen)
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
        self.snapshots_changed();
    }

    /// Advances a checkpoint if one is due. A checkpoint writes the pages that were dirty when it
    /// began, and then the meta page.
    fn maintain(
        &mut self,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<Progress, EngineError> {
        self.store.check_poison()?;
        self.checkpoints
            .maintain(&mut self.store, disk, budget_bytes)
    }

    fn checkpoint(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        Self::checkpoint(self, disk)
    }

    fn empty_cache(&mut self) {
        self.store.pool.forget_clean_pages();
    }

    /// Forces a checkpoint to shorten the log, and rewrites the file if many pages are free.
    fn compact(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        let moved = |store: &Store| {
            let pages = store.file.read_bytes + store.file.written_bytes;
            pages + store.log.read_bytes() + store.log.written_bytes()
        };
        let before = moved(&self.store);
        Self::checkpoint(self, disk)?;
        if self.store.newest_snapshot.is_none() {
            self.store.compact(disk)?;
        }
        Ok(moved(&self.store) - before)
    }

    fn log_since(
        &mut self,
        disk: &mut dyn Disk,
        from: Lsn,
        max_bytes: usize,
    ) -> Result<LogSlice, EngineError> {
        self.store.check_poison()?;
        let log = &mut self.store.log;
        let oldest = Lsn(log.oldest().max(self.store.header.shippable));
        log.positions.check_from(from, oldest)?;
        let mut payloads = Payloads::default();
        let mut to = from;
        log.batches_after(disk, from.0, |changes| {
            let fits = payloads.has_room_for(changes.len(), max_bytes);
            if fits {
                payloads.push(changes);
                to.0 += 1;
            }
            fits
        })?;
        Ok(LogSlice::new(&LOG_KIND, from, to, payloads.into_bytes()))
    }

    fn apply_log(&mut self, disk: &mut dyn Disk, slice: &LogSlice) -> Result<Lsn, EngineError> {
        self.store.check_poison()?;
        let end = self.store.log.positions.end();
        slice.check(&LOG_KIND, end)?;
        let known = end.0 - slice.from.0;
        for payload in Payloads::iter(&slice.bytes).skip(known as usize) {
            let changes = batch::owned(payload?).map_err(|_| EngineError::LogDamaged)?;
            self.write(disk, &changes)?;
        }
        Ok(self.store.log.positions.end())
    }

    fn stats(&self) -> EngineStats {
        let store = &self.store;
        EngineStats {
            durability: store.options.durability,
            written: store.log.positions.end(),
            durable: store.log.positions.durable(),
            keys: Some(store.header.keys),
            live_bytes: Some(store.header.live_bytes),
            user_bytes: self.user_bytes,
            written_bytes: store.file.written_bytes + store.log.written_bytes(),
            stored_bytes: store.file_bytes() + store.log.stored_bytes(),
            read_bytes: store.file.read_bytes + store.log.read_bytes(),
            answered_bytes: self.answered_bytes,
            files: 1 + store.log.count(),
            memory_bytes: store.memory_bytes(),
        }
    }

    fn milestones(&self) -> Milestones {
        Milestones {
            checkpoints: self.checkpoints.count,
            height: u64::from(self.store.header.root.height),
            pages: u64::from(self.store.header.page_count),
            ..Milestones::default()
        }
    }

    fn inspect(&self) -> Inspection {
        dump::inspect(self)
    }

    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.store.check_poison()?;
        dump::verify(&mut self.store, disk).map(|_| ())
    }

    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        self.store.check_poison()?;
        dump::dump(&mut self.store, disk, line)
    }

    fn pieces(&mut self, disk: &mut dyn Disk, _: &[u8]) -> Result<Vec<crate::Piece>, EngineError> {
        let root = self.store.header.root.page;
        crate::pieces::of_tree(&mut self.store, disk, root)
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}
