//! The copy-on-write B-tree, which never modifies a page that is in use.
//!
//! This is the alternative to the [page B-tree](super::btree), and uses the same
//! [pages](super::pages). Instead of repairing torn pages from a log, it never overwrites a page
//! that may still be needed. A write copies the leaf to a free page, then copies its parent so that
//! it points to the copy, and so on up to the root. The old root still leads to the complete old
//! tree. A commit is a single small write of the **meta page**, which identifies the current root.
//! LMDB (Chu, *MDB: A Memory-Mapped Database*, 2011) and redb are built this way, and the idea goes
//! back to System R's shadow pages.
//!
//! ```text
//!            meta n−1      meta n
//!               │             │
//!             root          root'        copied, like every page on the path to the change
//!             /   \         /   \
//!         inner   inner ◄──┘   inner'    unchanged pages are shared
//!                 / \           /  \
//!             leaf   leaf   leaf    leaf'
//! ```
//!
//! As a result, recovery only has to read a meta page. A snapshot is just a root, so taking one is
//! free, and it stays readable while writes copy pages. There is no log, so there are no
//! checkpoints and no log shipping ([`Engine::log_since`] returns an error). In exchange, each
//! commit writes at least one whole page per level, however small the change, and freed pages
//! cannot be reused until nothing refers to them.
//!
//! # File format
//!
//! The engine uses one file, `PREFIXengine.cow`, with the magic string `seedbcow` and version 1. It
//! holds two meta pages, a page with the seal, and the pages of the tree, its chains and the free
//! lists. After the 32-byte header described in the [`pages` module](super::pages), a meta page has
//! these fields:
//!
//! ```text
//!   0..8    epoch u64               24..32  bytes of keys and values u64     40..44  pages of the file u32
//!   8..16   batches u64             32..36  root page u32                    44..48  first page of the list
//!   16..24  keys u64                36..40  height u32                               of free pages u32; 0: none
//! ```
//!
//! The seal is at the start of page 2. It consists of a 16-byte file header, the CRC of bytes
//! 20..32 (u32), 4 zero bytes and a commit number (u64). A free-list page holds runs of pages, each
//! stored as the first page (u32) and a count (u32). See `commit.rs` for the order of writes and
//! `free.rs` for when a page becomes free.
//!
//! # Invariants
//!
//! - A page is modified in place only in the epoch in which it was created, when no snapshot or
//!   meta page can refer to it.
//! - A page is reused only when neither meta page nor any snapshot needs it. `verify` walks all of
//!   these trees.
//! - The pages and the free list become durable first, then the meta page, then the seal. A commit
//!   overwrites the older of the two meta pages.
//! - There are no sibling links, because copying one leaf would then require copying its neighbour,
//!   and so on through all leaves. A scan remembers its path from the root instead.
//!
//! A salvage reads everything and, if it finds damage, writes the remaining rows to a new file (see
//! `salvage.rs`).
//!
//! The engine does not detect lost writes, in which the disk acknowledges a page write but keeps
//! the older page with its valid checksum. Detecting them requires storing each page's checksum in
//! its parent, as redb and ZFS do.
//!
//! # Costs
//!
//! | operation | disk | memory |
//! |---|---|---|
//! | write | nothing until a sync | a copy of each changed page and of its ancestors |
//! | sync | one write of each changed page, the changed part of the free list, and two syncs | |
//! | get, scan | as in the page B-tree | the pool |
//! | open | the meta pages, the seal and the free list | the numbers of the free pages |
//! | snapshot | its pages cannot be reused, so the file grows | |
//!
//! Unsynced writes exist only in memory and are lost when the process ends, even without a crash. A
//! meta page must not refer to pages that are not durable, so a sync is always a commit with two
//! disk syncs, regardless of the [durability](super::EngineOptions::durability) setting.
//!
//! A commit writes only the changed part of the free list (see `list.rs`), whereas LMDB keeps the
//! list in a separate tree. [`maintain`](super::Engine::maintain) truncates free pages at the end
//! of the file. If many pages are free, [`compact`](super::Engine::compact) rewrites the tree to a
//! new file (see `compact.rs`), as `mdb_copy -c` does for LMDB.

mod commit;
mod compact;
mod dump;
mod free;
mod list;
mod meta;
mod salvage;
mod store;

use bytes::Bytes;
use seedbed_sim::{Disk, SyncTicket};

use self::store::Store;
use super::pages::write::apply_change;
use super::pages::{PAGE_BYTES, Root, WritePages, bulk, read};
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineOptions, EngineStats, Inspection, Lsn,
    Milestones, Progress, Recovery, Row, ScanDirection, SnapshotId, bytes_of, check_batch,
};

pub(crate) use self::salvage::salvage;

/// The tuning options of a copy-on-write B-tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CowOptions {
    /// The maximum number of 4,096-byte pages kept in memory. The pages changed by a single batch
    /// can exceed this limit.
    pub pool_pages: usize,
    /// The percentage to which a bulk load fills pages.
    pub bulk_fill_percent: u8,
}

impl Default for CowOptions {
    fn default() -> Self {
        Self {
            pool_pages: 4096,
            bulk_fill_percent: 90,
        }
    }
}

/// The state of the tree that a snapshot refers to.
#[derive(Clone, Copy, Debug)]
struct SnapshotState {
    root: Root,
    epoch: u64,
}

/// The copy-on-write B-tree engine. See the [module](self) documentation.
#[derive(Clone, Debug)]
pub struct CowEngine {
    store: Store,
    snapshots: Snapshots<SnapshotState>,
    user_bytes: u64,
    answered_bytes: u64,
}

impl CowEngine {
    /// Opens or creates the engine's file. All recovered data is durable when this function
    /// returns.
    pub(crate) fn open(
        disk: &mut dyn Disk,
        options: &EngineOptions,
    ) -> Result<(Self, Recovery), EngineError> {
        let (store, recovery) = commit::open(disk, options)?;
        let engine = Self {
            store,
            snapshots: Snapshots::default(),
            user_bytes: 0,
            answered_bytes: 0,
        };
        Ok((engine, recovery))
    }

    /// Fills an empty engine with rows in ascending key order. The tree is built from the leaves
    /// up, and each page is written once. The load counts as one batch.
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
        let store = &mut self.store;
        if store.tree.keys > 0 {
            return Err(EngineError::BulkLoad("an empty engine"));
        }
        store.repair_other_meta(disk)?;
        let (page_count, fill_percent) =
            (store.tree.page_count, store.settings().bulk_fill_percent);
        let epoch = store.epoch;
        let file = &mut store.file;
        let loaded = bulk::load::<false>(file, disk, page_count, epoch, fill_percent, rows);
        let loaded = loaded.map_err(|error| store.noted(error))?;
        store.begin();
        let empty_root = store.tree.root.page;
        if let Err(error) = store.free(disk, empty_root) {
            store.roll_back();
            return Err(store.noted(error));
        }
        store.tree = store::Tree {
            root: loaded.root,
            page_count: loaded.page_count,
            keys: loaded.keys,
            live_bytes: loaded.bytes,
        };
        self.store.settle(disk)?;
        self.user_bytes += loaded.bytes;
        Ok(self.store.positions.end())
    }

    /// Returns the root of the given snapshot, or the current root.
    fn root(&self, at: Option<SnapshotId>) -> Result<Root, EngineError> {
        self.store.check_poison()?;
        match at {
            None => Ok(self.store.tree.root),
            Some(id) => Ok(self.snapshots.get(id)?.root),
        }
    }
}

impl Engine for CowEngine {
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        let root = self.root(at)?;
        self.store.pool.trail.clear();
        let found = read::get(&mut self.store, disk, root, key)?;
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
        let root = self.root(at)?;
        self.store.pool.trail.clear();
        let before = out.len();
        let scanned = read::scan(&mut self.store, disk, root, bounds, direction, limit, out);
        let resume = scanned.inspect_err(|_| out.truncate(before))?;
        self.answered_bytes += bytes_of(&out[before..]);
        Ok(resume)
    }

    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        self.store.check_poison()?;
        let user_bytes = check_batch(batch)?;
        if batch.is_empty() {
            return Ok(self.store.positions.end());
        }
        let store = &mut self.store;
        store.pool.trail.clear();
        store.begin();
        let mut changes = batch.iter();
        let apply = |change| apply_change(store, disk, change).map(drop);
        if let Err(error) = changes.try_for_each(apply) {
            store.roll_back();
            return Err(store.noted(error));
        }
        self.store.settle(disk)?;
        self.user_bytes += user_bytes;
        Ok(self.store.positions.end())
    }

    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.store.check_poison()?;
        self.store.sync(disk)
    }

    /// Starts a commit. The pages are synced before this method returns, and only the meta page's
    /// sync completes later.
    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        self.store.check_poison()?;
        if self.store.options.durability == Durability::Never {
            self.store.sync(disk)?;
            return Ok(None);
        }
        self.store.sync_later(disk)
    }

    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn {
        self.store.on_synced(ticket);
        self.store.positions.durable()
    }

    fn snapshot(&mut self) -> SnapshotId {
        let frozen = SnapshotState {
            root: self.store.tree.root,
            epoch: self.store.epoch,
        };
        self.store.held.push(frozen.epoch);
        self.store.epoch += 1;
        self.snapshots.take(frozen)
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
        self.store.held = self
            .snapshots
            .contents()
            .map(|frozen| frozen.epoch)
            .collect();
        self.store.release();
    }

    /// Truncates free pages at the end of the file.
    fn maintain(&mut self, disk: &mut dyn Disk, _: u64) -> Result<Progress, EngineError> {
        self.store.check_poison()?;
        self.store.cut_off(disk)?;
        Ok(Progress::IDLE)
    }

    fn empty_cache(&mut self) {
        self.store.pool.forget_clean_pages();
    }

    /// Truncates the file, or rewrites it if many pages are free. All writes are durable
    /// afterwards.
    fn compact(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        self.store.check_poison()?;
        let moved = |store: &Store| store.file.read_bytes + store.file.written_bytes;
        let before = moved(&self.store);
        self.store.compact(disk)?;
        Ok(moved(&self.store) - before)
    }

    fn stats(&self) -> EngineStats {
        let store = &self.store;
        EngineStats {
            durability: store.options.durability,
            written: store.positions.end(),
            durable: store.positions.durable(),
            keys: Some(store.tree.keys),
            live_bytes: Some(store.tree.live_bytes),
            user_bytes: self.user_bytes,
            written_bytes: store.file.written_bytes,
            stored_bytes: u64::from(store.tree.page_count) * PAGE_BYTES as u64,
            read_bytes: store.file.read_bytes,
            answered_bytes: self.answered_bytes,
            files: 1,
            memory_bytes: store.memory_bytes(),
        }
    }

    fn milestones(&self) -> Milestones {
        Milestones {
            commits: self.store.meta.number,
            height: u64::from(self.store.tree.root.height),
            ..Milestones::default()
        }
    }

    fn inspect(&self) -> Inspection {
        dump::inspect(self)
    }

    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.store.check_poison()?;
        let roots: Vec<Root> = self
            .snapshots
            .contents()
            .map(|frozen| frozen.root)
            .collect();
        dump::verify(&mut self.store, disk, &roots).map(|_| ())
    }

    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        self.store.check_poison()?;
        dump::dump(&mut self.store, disk, line)
    }

    fn pieces(&mut self, disk: &mut dyn Disk, _: &[u8]) -> Result<Vec<crate::Piece>, EngineError> {
        let root = self.store.tree.root.page;
        crate::pieces::of_tree(&mut self.store, disk, root)
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}
