//! Tracks which pages can be reused, and when.
//!
//! Time is measured in *epochs*, and each commit or snapshot starts a new one. A page is allocated
//! (born) in one epoch and freed in another. A snapshot or a meta page *holds* an epoch, which
//! means that it may read every page that existed at the end of that epoch:
//!
//! ```text
//!   born ≤ held < freed    the page is needed
//! ```
//!
//! A page that is allocated and freed in the same epoch was never visible, so it can be reused
//! immediately.
//!
//! The pages allocated and freed since the last commit are recorded, so that a commit can write the
//! [free list](super::list) without examining all pages.

use std::collections::BTreeMap;

use imbl::OrdSet;

use crate::pages::PageNo;

/// A page that the current tree no longer uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Freed {
    pub(super) no: PageNo,
    pub(super) born: u64,
    pub(super) freed: u64,
}

impl Freed {
    /// Returns whether this page is needed by a snapshot or meta page that holds the epoch `held`.
    pub(super) fn is_needed_at(&self, held: u64) -> bool {
        self.born <= held && held < self.freed
    }
}

/// The maximum number of changes that are recorded between commits.
const CHANGES_MAX: usize = 4096;

/// The pages that are not part of the current tree.
#[derive(Clone, Debug)]
pub(super) struct FreePages {
    /// The pages that can be reused.
    pub(super) free: OrdSet<PageNo>,
    /// The pages that a snapshot or a meta page may still need, in the order in which they were
    /// freed.
    pub(super) waiting: Vec<Freed>,
    /// The changes since the last commit, in order, or `None` if there were too many to record.
    /// Each is a page number and a flag that is set if the page is now free or waiting.
    pub(super) changes: Option<Vec<(PageNo, bool)>>,
}

impl Default for FreePages {
    fn default() -> Self {
        Self {
            free: OrdSet::default(),
            waiting: Vec::new(),
            changes: Some(Vec::new()),
        }
    }
}

impl FreePages {
    /// Allocates the lowest-numbered free page, which keeps the file short.
    pub(super) fn take(&mut self) -> Option<PageNo> {
        let no = self.free.remove_min()?;
        self.note(no, false);
        Some(no)
    }

    /// Records that a page is now free or waiting to become free.
    pub(super) fn is_freed(&mut self, no: PageNo) {
        self.note(no, true);
    }

    /// Records that a page has been truncated from the file.
    pub(super) fn is_cut_off(&mut self, no: PageNo) {
        self.free.remove(&no);
        self.note(no, false);
    }

    fn note(&mut self, no: PageNo, is_free: bool) {
        if let Some(changes) = &mut self.changes {
            changes.push((no, is_free));
        }
        if self.noted() > CHANGES_MAX {
            self.changes = None;
        }
    }

    /// Returns the number of recorded changes.
    pub(super) fn noted(&self) -> usize {
        self.changes.as_ref().map_or(0, Vec::len)
    }

    /// Returns the final state of each page that has changed since the last commit, in page order.
    /// The pages in `taken` also count as used.
    pub(super) fn last_changes(&self, taken: &[PageNo]) -> BTreeMap<PageNo, bool> {
        let changes = self.changes.iter().flatten().copied();
        let taken = taken.iter().map(|no| (*no, false));
        changes.chain(taken).collect()
    }

    /// Frees the waiting pages that are not needed by any epoch in `held`, which must be in
    /// ascending order.
    pub(super) fn release(&mut self, held: &[u64]) {
        let free = &mut self.free;
        self.waiting.retain(|page| {
            let first = held.partition_point(|epoch| *epoch < page.born);
            let needed = held
                .get(first)
                .is_some_and(|epoch| page.is_needed_at(*epoch));
            if !needed {
                free.insert(page.no);
            }
            needed
        });
    }

    /// Returns the number of pages that are not part of the current tree.
    pub(super) fn count(&self) -> usize {
        self.free.len() + self.waiting.len()
    }
}

/// Groups ascending page numbers into runs, each given by its first page and its length.
pub(super) fn runs(pages: impl Iterator<Item = PageNo>) -> Vec<(PageNo, u32)> {
    let mut runs: Vec<(PageNo, u32)> = Vec::new();
    for no in pages {
        match runs.last_mut() {
            Some((first, count)) if first.0 + *count == no.0 => *count += 1,
            _ => runs.push((no, 1)),
        }
    }
    runs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_free_once_nobody_holds_an_epoch_in_which_it_was_there() {
        let page = |no, born, freed| Freed {
            no: PageNo(no),
            born,
            freed,
        };
        let mut pages = FreePages {
            waiting: vec![page(3, 1, 4), page(4, 4, 6), page(5, 2, 9)],
            ..FreePages::default()
        };
        pages.release(&[3, 6]);
        assert_eq!(pages.waiting, [page(3, 1, 4), page(5, 2, 9)]);
        assert_eq!(pages.take(), Some(PageNo(4)));
        pages.release(&[9]);
        assert_eq!(pages.waiting, []);
        assert_eq!(
            (pages.take(), pages.take()),
            (Some(PageNo(3)), Some(PageNo(5)))
        );
        assert_eq!(pages.take(), None);
    }

    #[test]
    fn runs_are_as_long_as_can_be() {
        let runs = runs([3, 4, 5, 9, 11, 12].map(PageNo).into_iter());
        assert_eq!(runs, [(PageNo(3), 3), (PageNo(9), 1), (PageNo(11), 2)]);
    }
}
