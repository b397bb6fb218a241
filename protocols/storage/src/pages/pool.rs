//! The buffer pool: pages in memory, no more than a bound.
//!
//! A page that is looked up is *referenced*; who needs a frame turns the hand of a clock over the frames, takes the mark
//! from those that have it and the first frame that has none (CLOCK: Corbató, *A Paging Experiment with the Multics
//! System*, 1968). A *pinned* page stays: those that the running batch has changed are pinned until it has ended. So the
//! bound may be passed for the length of one batch, by as many pages as it changes, and where a full disk takes no page.
//!
//! A dirty page is judged like any other. Where the hand comes to one that must go, it and those behind it that nobody has
//! looked at either are written together, and then the hand takes one after the other. A hand that passed dirty pages over
//! in search of a clean one would turn all the way round for each page, in a tree where every page has been changed.

use super::table::PageTable;
use super::{PageNo, PageRef};

/// Dirty pages that are written at once.
pub(crate) const WRITE_BACK_PAGES: usize = 64;
/// How far behind the hand the pages stand that are written with the one that must go.
const WRITE_BACK_FRAMES: usize = 4 * WRITE_BACK_PAGES;
/// How many pages of an operation are remembered, for people.
const TRAIL_MAX: usize = 16;

/// A page in memory.
#[derive(Clone, Debug)]
pub(crate) struct Frame {
    pub(crate) no: PageNo,
    pub(crate) page: PageRef,
    /// Whether the file has something else.
    dirty: bool,
    /// 0: not pinned; else the place in the batch's list of pages, + 1.
    pub(crate) pin: u32,
    referenced: bool,
}

impl Frame {
    /// Whether the file has something else.
    pub(crate) fn is_dirty(&self) -> bool {
        self.dirty
    }
}

/// Whether there is room for one more page.
#[derive(Debug)]
pub(crate) enum Room {
    /// There is.
    Made,
    /// There will be when these pages have been written, which stand in the order of their numbers.
    AfterWriting(Vec<(PageNo, PageRef)>),
    /// None can be made: all pages are pinned.
    Not,
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(crate) struct Pool {
    frames: Vec<Frame>,
    table: PageTable,
    hand: usize,
    /// The pages that have become dirty, some of which may have been written since, or stand here twice.
    made_dirty: Vec<PageNo>,
    /// Lookups that found their page, and those that did not.
    pub(crate) hits: u64,
    pub(crate) misses: u64,
    /// The pages that the last operation looked at, the first of them.
    pub(crate) trail: Vec<PageNo>,
}

impl Pool {
    pub(crate) fn len(&self) -> usize {
        self.frames.len()
    }

    /// The frame of a page, if it is in memory.
    #[inline]
    pub(crate) fn find(&mut self, no: PageNo) -> Option<usize> {
        let index = self.table.get(no.0)?;
        self.frames[index].referenced = true;
        Some(index)
    }

    /// The frame of a page that an operation wants to see, if it is in memory. Is counted, and remembered.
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

    /// The frame of a page, if it is in memory, without counting as a look at it.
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

    /// Takes in a page that is not in memory; the caller has made room. Returns its frame.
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

    /// Says whether the file has something else than the page in this frame.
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

    /// Leaves in `made_dirty` each page that is dirty, once and in order.
    fn forget_clean(&mut self) {
        let mut numbers = std::mem::take(&mut self.made_dirty);
        numbers.retain(|no| self.peek(*no).is_some_and(Frame::is_dirty));
        numbers.sort_unstable();
        numbers.dedup();
        self.made_dirty = numbers;
    }

    /// Gives a frame up.
    pub(crate) fn remove(&mut self, index: usize) {
        let gone = self.frames.swap_remove(index);
        self.table.remove(gone.no.0);
        if let Some(moved) = self.frames.get(index) {
            self.table.set(moved.no.0, index);
        }
    }

    /// Drops the pages from this number on.
    pub(crate) fn forget_from(&mut self, no: PageNo) {
        // From the end: what takes the place of one that goes was looked at already.
        for index in (0..self.frames.len()).rev() {
            if self.frames[index].no >= no {
                self.remove(index);
            }
        }
    }

    /// Nobody will look at this page any more: it goes, unless it is pinned, or dirty.
    pub(crate) fn let_go(&mut self, no: PageNo) {
        if let Some(index) = self.table.get(no.0)
            && self.frames[index].pin == 0
            && !self.frames[index].dirty
        {
            self.remove(index);
        }
    }

    /// Drops pages until there are fewer than `capacity`.
    pub(crate) fn make_room(&mut self, capacity: usize) -> Room {
        let mut steps = 0;
        while self.frames.len() >= capacity.max(1) {
            // Twice round: the first time takes the marks.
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
                // The hand comes back to it.
                self.hand = self.hand.checked_sub(1).unwrap_or(self.frames.len() - 1);
                return Room::AfterWriting(pages);
            }
            // The newest page takes its place, behind the hand.
            self.remove(self.hand);
        }
        Room::Made
    }

    /// The dirty page at the hand and others that nobody has looked at, in the order of their numbers.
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

    /// The file has the page as it is in memory.
    pub(crate) fn mark_clean(&mut self, no: PageNo) {
        if let Some(index) = self.table.get(no.0) {
            self.frames[index].dirty = false;
        }
    }

    /// The numbers of all dirty pages, in order.
    pub(crate) fn dirty(&mut self) -> Vec<PageNo> {
        self.forget_clean();
        self.made_dirty.clone()
    }

    pub(crate) fn dirty_count(&self) -> usize {
        self.frames.iter().filter(|frame| frame.dirty).count()
    }

    /// All frames, in no order that means anything.
    pub(crate) fn frames(&self) -> &[Frame] {
        &self.frames
    }
}
