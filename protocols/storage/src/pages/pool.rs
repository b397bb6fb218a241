//! The buffer pool, which keeps a bounded number of pages in memory.
//!
//! The pool uses the CLOCK algorithm (Corbató, *A Paging Experiment with the Multics System*,
//! 1968). A lookup marks its page as *referenced*. To free a frame, a clock hand sweeps over the
//! frames, clears their marks, and evicts the first unmarked frame. *Pinned* pages are never
//! evicted, and the pages changed by a batch stay pinned until the batch ends. The pool can
//! therefore exceed its limit by the pages of one batch, or when a full disk accepts no pages.
//!
//! Dirty pages are evicted by the same rule as clean ones. When the hand selects a dirty page for
//! eviction, that page is written together with the unreferenced dirty pages that follow it, and
//! the hand then evicts them in turn. Skipping dirty pages in search of a clean one would cost a
//! full sweep per eviction if every page had been changed.

use super::table::PageTable;
use super::{PageNo, PageRef};

/// The maximum number of dirty pages written at once.
pub(crate) const WRITE_BACK_PAGES: usize = 64;
/// The number of frames ahead of the clock hand that are searched for dirty pages to write together
/// with the evicted page.
const WRITE_BACK_FRAMES: usize = 4 * WRITE_BACK_PAGES;
/// The maximum number of page accesses per operation that are recorded for display.
const TRAIL_MAX: usize = 16;

/// A page in memory.
#[derive(Clone, Debug)]
pub(crate) struct Frame {
    pub(crate) no: PageNo,
    pub(crate) page: PageRef,
    /// Whether the page differs from its copy in the file.
    dirty: bool,
    /// Zero if the page is not pinned. Otherwise, the page's index in the batch's list of pages,
    /// plus one.
    pub(crate) pin: u32,
    referenced: bool,
}

impl Frame {
    /// Returns whether the page differs from its copy in the file.
    pub(crate) fn is_dirty(&self) -> bool {
        self.dirty
    }
}

/// The result of trying to make room for one more page.
#[derive(Debug)]
pub(crate) enum Room {
    /// The pool has room.
    Made,
    /// The pool will have room once these pages, which are sorted by number, have been written.
    AfterWriting(Vec<(PageNo, PageRef)>),
    /// No room can be made because all pages are pinned.
    Not,
}

/// A buffer pool. See the [module](self) documentation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    frames: Vec<Frame>,
    table: PageTable,
    hand: usize,
    /// The pages that have become dirty. The list may contain duplicates and pages that have since
    /// been written.
    made_dirty: Vec<PageNo>,
    /// The number of lookups that found their page in memory. `misses` counts those that did not.
    pub(crate) hits: u64,
    pub(crate) misses: u64,
    /// The first few pages that the last operation accessed.
    pub(crate) trail: Vec<PageNo>,
}

impl Pool {
    pub(crate) fn len(&self) -> usize {
        self.frames.len()
    }

    /// Returns the index of a page's frame, if the page is in memory.
    #[inline]
    pub(crate) fn find(&mut self, no: PageNo) -> Option<usize> {
        let index = self.table.get(no.0)?;
        self.frames[index].referenced = true;
        Some(index)
    }

    /// Returns the index of a page's frame, if the page is in memory. Also records the access in
    /// the statistics and in `trail`.
    #[inline]
    pub(crate) fn look_up(&mut self, no: PageNo) -> Option<usize> {
        if self.trail.len() < TRAIL_MAX && self.trail.last() != Some(&no) {
            self.trail.push(no);
        }
        let found = self.find(no);
        match found {
            Some(_) => self.hits += 1,
            None => self.misses += 1,
        }
        found
    }

    /// Returns a page's frame, if the page is in memory, without marking it as referenced.
    pub(crate) fn peek(&self, no: PageNo) -> Option<&Frame> {
        self.table.get(no.0).map(|index| &self.frames[index])
    }

    #[inline]
    pub(crate) fn frame(&self, index: usize) -> &Frame {
        &self.frames[index]
    }

    #[inline]
    pub(crate) fn frame_mut(&mut self, index: usize) -> &mut Frame {
        &mut self.frames[index]
    }

    /// Adds a page that is not yet in memory, and returns the index of its frame. The caller must
    /// have made room.
    pub(crate) fn insert(&mut self, no: PageNo, page: PageRef, dirty: bool) -> usize {
        let index = self.frames.len();
        self.frames.push(Frame {
            no,
            page,
            dirty: false,
            pin: 0,
            referenced: true,
        });
        self.table.set(no.0, index);
        self.set_dirty(index, dirty);
        index
    }

    /// Marks the page in a frame as dirty or clean.
    pub(crate) fn set_dirty(&mut self, index: usize, dirty: bool) {
        let frame = &mut self.frames[index];
        if dirty && !frame.dirty {
            self.made_dirty.push(frame.no);
        }
        frame.dirty = dirty;
        if self.made_dirty.len() > 2 * self.frames.len() + WRITE_BACK_PAGES {
            self.forget_clean();
        }
    }

    /// Reduces `made_dirty` to the pages that are still dirty, sorted and without duplicates.
    fn forget_clean(&mut self) {
        let mut numbers = std::mem::take(&mut self.made_dirty);
        numbers.retain(|no| self.peek(*no).is_some_and(Frame::is_dirty));
        numbers.sort_unstable();
        numbers.dedup();
        self.made_dirty = numbers;
    }

    /// Removes a frame from the pool.
    pub(crate) fn remove(&mut self, index: usize) {
        let gone = self.frames.swap_remove(index);
        self.table.remove(gone.no.0);
        if let Some(moved) = self.frames.get(index) {
            self.table.set(moved.no.0, index);
        }
    }

    /// Drops all pages whose number is at least `no`.
    pub(crate) fn forget_from(&mut self, no: PageNo) {
        // Iterate backwards, so that the frame that replaces a removed one has already been
        // examined.
        for index in (0..self.frames.len()).rev() {
            if self.frames[index].no >= no {
                self.remove(index);
            }
        }
    }

    /// Evicts a page that will not be used again, unless it is pinned or dirty.
    pub(crate) fn let_go(&mut self, no: PageNo) {
        if let Some(index) = self.table.get(no.0)
            && self.frames[index].pin == 0
            && !self.frames[index].dirty
        {
            self.remove(index);
        }
    }

    /// Evicts pages until there are fewer than `capacity`.
    pub(crate) fn make_room(&mut self, capacity: usize) -> Room {
        let mut steps = 0;
        while self.frames.len() >= capacity.max(1) {
            // Allow two full sweeps, because the first may only clear the marks.
            if steps > 2 * self.frames.len() {
                return Room::Not;
            }
            steps += 1;
            self.hand = (self.hand + 1) % self.frames.len();
            let frame = &mut self.frames[self.hand];
            if frame.pin != 0 || std::mem::take(&mut frame.referenced) {
                continue;
            }
            if frame.dirty {
                let pages = self.dirty_from_hand();
                // Move the hand back so that it returns to this frame.
                self.hand = self.hand.checked_sub(1).unwrap_or(self.frames.len() - 1);
                return Room::AfterWriting(pages);
            }
            // The newest page moves into this frame, just behind the hand.
            self.remove(self.hand);
        }
        Room::Made
    }

    /// Returns the dirty page at the clock hand, together with other unreferenced dirty pages,
    /// sorted by page number.
    fn dirty_from_hand(&self) -> Vec<(PageNo, PageRef)> {
        let (before, after) = self.frames.split_at(self.hand);
        let mut pages: Vec<_> = after
            .iter()
            .chain(before)
            .take(WRITE_BACK_FRAMES)
            .filter(|frame| frame.dirty && frame.pin == 0 && !frame.referenced)
            .take(WRITE_BACK_PAGES)
            .map(|frame| (frame.no, PageRef::clone(&frame.page)))
            .collect();
        pages.sort_unstable_by_key(|(no, _)| *no);
        pages
    }

    /// Marks a page as clean after it has been written to the file.
    pub(crate) fn mark_clean(&mut self, no: PageNo) {
        if let Some(index) = self.table.get(no.0) {
            self.frames[index].dirty = false;
        }
    }

    /// Returns the numbers of all dirty pages, in order.
    pub(crate) fn dirty(&mut self) -> Vec<PageNo> {
        self.forget_clean();
        self.made_dirty.clone()
    }

    pub(crate) fn dirty_count(&self) -> usize {
        self.frames.iter().filter(|frame| frame.dirty).count()
    }

    /// Returns all frames, in arbitrary order.
    pub(crate) fn frames(&self) -> &[Frame] {
        &self.frames
    }

    /// Removes every page that is neither dirty nor pinned.
    pub(crate) fn forget_clean_pages(&mut self) {
        for index in (0..self.frames.len()).rev() {
            self.let_go(self.frames[index].no);
        }
    }
}
