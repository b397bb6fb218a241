//! Manages the tree's pages, which may be in the pool, in the file or free.

use seedbed_sim::{Disk, DiskError, SyncTicket};

use super::CowOptions;
use super::free::{FreePages, Freed};
use super::list::FreeListPage;
use super::meta::Meta;
use crate::pages::file::PageFile;
use crate::pages::pool::{Frame, Pool, Room, WRITE_BACK_PAGES};
use crate::pages::undo::Undo;
use crate::pages::write::Counts;
use crate::pages::{PAGE_BYTES, Page, PageNo, PageRef, ReadPages, Root, Touch, WritePages};
use crate::positions::Positions;
use crate::{Durability, EngineError, EngineOptions, Planted};

/// The state of the tree, apart from its pages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tree {
    pub(super) root: Root,
    /// The number of pages in the file, including the meta pages and the seal.
    pub(super) page_count: u32,
    pub(super) keys: u64,
    /// The total size of the keys and values, in bytes.
    pub(super) live_bytes: u64,
}

/// The state of the inactive meta page in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OtherMeta {
    /// The slot holds the previous meta page.
    Whole,
    /// The slot was torn by a crash.
    Torn,
    /// A write to the slot failed. It may hold the previous meta page, torn data, or the meta page
    /// of an abandoned commit.
    Unknown,
}

/// The page store of a copy-on-write B-tree. See the [module](self) documentation.
#[derive(Clone, Debug)]
pub(super) struct Store {
    pub(super) options: EngineOptions,
    pub(super) file: PageFile,
    pub(super) pool: Pool,
    pub(super) tree: Tree,
    /// The current epoch. Pages created in it are modified in place, because no snapshot or meta
    /// page refers to them.
    pub(super) epoch: u64,
    pub(super) pages: FreePages,
    /// The free list of the newest meta page.
    pub(super) listed: Vec<FreeListPage>,
    /// The newest meta page. `meta_before` holds the previous one if it is intact.
    pub(super) meta: Meta,
    pub(super) meta_before: Option<Meta>,
    /// The state of the inactive meta page.
    pub(super) other_meta: OtherMeta,
    /// The ticket of the sync that will make the newest commit durable, if that sync is still in
    /// progress.
    pub(super) under_way: Option<SyncTicket>,
    /// The commit that the seal marks as durable, or `None` if the seal may be torn.
    pub(super) sealed: Option<u64>,
    /// The epochs held by snapshots, in ascending order.
    pub(super) held: Vec<u64>,
    /// The written and durable positions, measured in batches.
    pub(super) positions: Positions,
    /// Whether anything has changed since the newest meta page was written.
    pub(super) is_dirty: bool,
    pub(super) poisoned: bool,
    batch: Batch,
}

/// The work that the current batch has done so far.
#[derive(Clone, Debug, Default)]
struct Batch {
    /// The state of the tree before the batch.
    tree: Tree,
    changes: usize,
    /// The pages that the batch has allocated or freed, in order.
    moved: Vec<(PageNo, bool)>,
    undo: Undo,
}

impl Store {
    pub(super) fn new(options: &EngineOptions, file: PageFile, meta: Meta) -> Self {
        Self {
            options: options.clone(),
            file,
            pool: Pool::default(),
            tree: meta.tree,
            epoch: meta.epoch + 1,
            pages: FreePages::default(),
            listed: Vec::new(),
            positions: Positions::durable_to(crate::Lsn(meta.batches)),
            meta,
            meta_before: None,
            other_meta: OtherMeta::Whole,
            under_way: None,
            sealed: None,
            held: Vec::new(),
            is_dirty: false,
            poisoned: false,
            batch: Batch::default(),
        }
    }

    pub(super) fn settings(&self) -> &CowOptions {
        &self.options.cow
    }

    pub(super) fn check_poison(&self) -> Result<(), EngineError> {
        if self.poisoned {
            return Err(EngineError::Poisoned);
        }
        Ok(())
    }

    /// Poisons the store if `error` leaves the on-disk state unknown, and returns the error.
    pub(super) fn noted(&mut self, error: EngineError) -> EngineError {
        self.poisoned |= error.poisons();
        error
    }

    fn fetch(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<usize, EngineError> {
        if let Some(index) = self.pool.look_up(no) {
            return Ok(index);
        }
        self.make_room(disk)?;
        let page = self.file.read(disk, no)?;
        if page.lsn() > self.epoch && !self.is_planted(Planted::TreeTakesNewerPages) {
            let what = "the page is newer than the tree: the file mixes pages from different times";
            return Err(self.corrupt(no, what));
        }
        Ok(self.pool.insert(no, page, false))
    }

    /// Tries to make room in the pool for one more page. No meta page refers to a dirty page yet,
    /// so dirty pages can be written at any time.
    fn make_room(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let capacity = self.settings().pool_pages;
        while let Room::AfterWriting(pages) = self.pool.make_room(capacity) {
            match self.write_pages(disk, &pages) {
                Ok(()) => {}
                // If the disk is full, the pool simply stays too large.
                Err(EngineError::Disk(DiskError::Full(_) | DiskError::Write { .. })) => break,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn write_pages(
        &mut self,
        disk: &mut dyn Disk,
        pages: &[(PageNo, PageRef)],
    ) -> Result<(), EngineError> {
        self.repair_other_meta(disk)?;
        let pool = &mut self.pool;
        let pages = pages.iter().map(|(no, page)| (*no, &**page));
        self.file.write(disk, pages, |no| pool.mark_clean(no))?;
        Ok(())
    }

    /// Writes all dirty pages to the file.
    pub(super) fn write_dirty(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        for numbers in self.pool.dirty().chunks(WRITE_BACK_PAGES) {
            let frames = numbers.iter().filter_map(|no| self.pool.peek(*no));
            let pages: Vec<_> = frames
                .map(|frame| (frame.no, PageRef::clone(&frame.page)))
                .collect();
            self.write_pages(disk, &pages)?;
        }
        Ok(())
    }

    /// Begins a batch.
    pub(super) fn begin(&mut self) {
        self.batch.tree = self.tree;
        self.batch.changes = self.pages.noted();
        self.batch.moved.clear();
    }

    /// Undoes all changes of a failed batch.
    pub(super) fn roll_back(&mut self) {
        self.tree = self.batch.tree;
        if let Some(changes) = &mut self.pages.changes {
            changes.truncate(self.batch.changes);
        }
        for (no, was_taken) in self.batch.moved.drain(..).rev() {
            let pages = &mut self.pages;
            if was_taken {
                pages.free.insert(no);
            } else if pages.waiting.last().is_some_and(|page| page.no == no) {
                pages.waiting.pop();
            } else {
                // The page is not on the waiting list, because it either became free immediately or
                // has been released since.
                pages.free.remove(&no);
            }
        }
        self.batch.undo.roll_back(&mut self.pool);
    }

    /// Completes a batch. If every write must be durable, the sync is part of the batch.
    pub(super) fn settle(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let touched = self.batch.undo.settle(&mut self.pool);
        let was_dirty = std::mem::replace(&mut self.is_dirty, true);
        self.positions.advance(1);
        if self.options.durability != Durability::EachWrite {
            return Ok(());
        }
        let synced = self.sync(disk);
        if synced.is_err() && !self.poisoned {
            self.positions.take_back(1);
            self.is_dirty = was_dirty;
            Undo::take_back(&mut self.pool, touched);
            self.roll_back();
        }
        synced
    }

    /// Returns the epochs held by snapshots and meta pages, in ascending order.
    pub(super) fn epochs_held(&self) -> Vec<u64> {
        let metas = [Some(&self.meta), self.meta_before.as_ref()];
        let mut held: Vec<u64> = metas.into_iter().flatten().map(|meta| meta.epoch).collect();
        if self.is_planted(Planted::CowReusesPagesEarly) {
            held.clear();
        }
        if !self.is_planted(Planted::CowReusesUnderSnapshots) {
            held.extend(&self.held);
        }
        held.sort_unstable();
        held
    }

    /// Frees the waiting pages that are no longer needed.
    pub(super) fn release(&mut self) {
        let held = self.epochs_held();
        self.pages.release(&held);
    }

    /// Returns the memory used by pages, in bytes.
    pub(super) fn memory_bytes(&self) -> u64 {
        let pages = self.pool.len() * (PAGE_BYTES + size_of::<Frame>());
        let free = self.pages.free.len() * size_of::<PageNo>();
        (pages + free + self.pages.waiting.len() * size_of::<Freed>()) as u64
    }
}

impl ReadPages for Store {
    const LINKED: bool = false;

    #[inline]
    fn page(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<&PageRef, EngineError> {
        let index = self.fetch(disk, no)?;
        Ok(&self.pool.frame(index).page)
    }

    fn is_planted(&self, bug: Planted) -> bool {
        self.options.planted == bug
    }

    fn corrupt(&self, no: PageNo, what: &str) -> EngineError {
        self.file.corrupt(no, what)
    }
}

impl Counts for Store {
    fn counts(&mut self) -> (&mut u64, &mut u64) {
        (&mut self.tree.keys, &mut self.tree.live_bytes)
    }
}

impl WritePages for Store {
    fn root(&self) -> Root {
        self.tree.root
    }

    fn set_root(&mut self, root: Root) {
        self.tree.root = root;
    }

    /// Returns a writable version of a page. A page from the current epoch is used directly,
    /// whereas an older page is copied.
    fn own(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<PageNo, EngineError> {
        let page = self.page(disk, no)?;
        if page.lsn() == self.epoch {
            return Ok(no);
        }
        let copy = Page::clone(self.page(disk, no)?);
        let own = self.allocate(disk)?;
        self.set(disk, own, copy, Touch::Shape)?;
        self.free(disk, no)?;
        Ok(own)
    }

    fn page_mut(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        touch: Touch,
    ) -> Result<&mut Page, EngineError> {
        let index = self.fetch(disk, no)?;
        self.batch.undo.touch(&mut self.pool, index, touch, false);
        let page = PageRef::make_mut(&mut self.pool.frame_mut(index).page);
        assert_eq!(page.lsn(), self.epoch, "page {} is not owned", no.0);
        Ok(page)
    }

    fn allocate(&mut self, _: &mut dyn Disk) -> Result<PageNo, EngineError> {
        if let Some(no) = self.pages.take() {
            self.batch.moved.push((no, true));
            return Ok(no);
        }
        let no = PageNo(self.tree.page_count);
        let more = self.tree.page_count.checked_add(1);
        self.tree.page_count = more
            .ok_or_else(|| self.corrupt(no, "the file has reached the maximum number of pages"))?;
        Ok(no)
    }

    fn set(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        mut page: Page,
        touch: Touch,
    ) -> Result<(), EngineError> {
        page.set_lsn(self.epoch);
        if self.pool.find(no).is_none() {
            self.make_room(disk)?;
        }
        self.batch.undo.set(&mut self.pool, no, page, touch);
        Ok(())
    }

    fn free(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<(), EngineError> {
        let born = self.page(disk, no)?.lsn();
        self.pages.is_freed(no);
        self.batch.moved.push((no, false));
        if born == self.epoch {
            self.pages.free.insert(no);
        } else {
            self.pages.waiting.push(Freed {
                no,
                born,
                freed: self.epoch,
            });
            self.pool.let_go(no);
        }
        Ok(())
    }
}
