//! The on-disk free list, which is a chain of pages that each hold runs of page numbers.
//!
//! The list contains every page that is not in its commit's tree, except for the list's own pages.
//! All of them are free when the file is reopened at that commit, because snapshots no longer exist
//! and the previous meta page no longer matters.
//!
//! A commit that frees five pages must not rewrite a list of a hundred thousand entries. Like all
//! other pages, list pages are never modified in place, so a commit rewrites the first few pages of
//! the list and shares the rest:
//!
//! ```text
//!   before   meta n     ──► A ──► B ──► C ──► D
//!   commit   meta n + 1 ──► A'──► B'──┘              B lists a page that is now in use; A' and B' receive the freed pages
//!                                                   and the numbers of A and B
//! ```
//!
//! The lowest-numbered free page is used first, and rewritten list pages are sorted with the lowest
//! numbers first. The next page to be used is therefore in or near the first page of the list. The
//! whole list is rewritten if it has become much longer than necessary or if it prevents the file
//! from shrinking.

use std::sync::Arc;

use seedbed_sim::Disk;

use super::free::runs;
use super::meta::Meta;
use super::store::Store;
use crate::pages::file::PageFile;
use crate::pages::{CAPACITY_BYTES, HEADER_BYTES, Kind, Page, PageNo, ReadPages};
use crate::{EngineError, Planted};

/// A run of consecutive pages, given by its first page and its length.
type RunOfPages = (PageNo, u32);

/// The maximum number of runs in one list page.
const RUNS_MAX: usize = CAPACITY_BYTES / 8;
/// The target number of runs per page when several pages are written, which leaves room for later
/// runs.
const RUNS_WANTED: usize = RUNS_MAX / 4 * 3;
/// The number of spare pages allowed in a free list. A list is too long if it has more than twice
/// the pages that it needs, plus this number.
const PAGES_SPARE: usize = 4;

/// A free-list page as stored in the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FreeListPage {
    pub(super) no: PageNo,
    /// The runs that the page lists, in ascending order.
    runs: Arc<[RunOfPages]>,
}

impl FreeListPage {
    /// Returns whether the page `no` is listed.
    fn has(&self, no: PageNo) -> bool {
        let after = self.runs.partition_point(|(first, _)| *first <= no);
        let run = after.checked_sub(1).map(|index| self.runs[index]);
        run.is_some_and(|(first, count)| no.0 - first.0 < count)
    }

    /// Returns the listed page numbers.
    pub(super) fn numbers(&self) -> impl Iterator<Item = PageNo> + '_ {
        self.runs.iter().flat_map(|(first, count)| {
            let count = 0..*count;
            count.map(|index| PageNo(first.0.wrapping_add(index)))
        })
    }

    /// Reads the free list that a meta page refers to.
    pub(super) fn read(
        disk: &mut dyn Disk,
        file: &mut PageFile,
        meta: &Meta,
    ) -> Result<Vec<Self>, EngineError> {
        let mut list: Vec<Self> = Vec::new();
        let mut no = meta.list.first().copied().unwrap_or_default();
        let mut count = 0_u64;
        while no.is_some() {
            let page = file.read(disk, no)?;
            if page.kind() != Some(Kind::Free) || page.count() % 2 == 1 {
                return Err(file.corrupt(no, "the free list continues on a page of the wrong type"));
            }
            let mut runs: Vec<RunOfPages> = Vec::with_capacity(page.count() / 2);
            for slot in 0..page.count() / 2 {
                let first = page.u32_at(HEADER_BYTES + 8 * slot);
                let len = page.u32_at(HEADER_BYTES + 8 * slot + 4);
                count += u64::from(len);
                if count > u64::from(meta.tree.page_count) || first.checked_add(len).is_none() {
                    return Err(file.corrupt(no, "the free list has more pages than the file"));
                }
                runs.push((PageNo(first), len));
            }
            runs.sort_unstable();
            list.push(Self {
                no,
                runs: runs.into(),
            });
            if list.len() > meta.tree.page_count as usize {
                return Err(file.corrupt(no, "the free list has a cycle"));
            }
            no = page.left();
        }
        Ok(list)
    }
}

/// The free list that a commit is about to write.
#[derive(Debug)]
pub(super) struct NewList {
    /// The newly written pages at the front of the list.
    made: Vec<FreeListPage>,
    /// The remaining pages, which are unchanged.
    kept: Vec<FreeListPage>,
}

impl NewList {
    /// Builds the free list for a new commit, allocating its pages from those that are currently
    /// free.
    pub(super) fn make(store: &mut Store) -> Self {
        let rewrites = store.pages.changes.is_none() || is_in_the_way(store);
        let mut taken = Vec::new();
        loop {
            let (stale, entries) = if rewrites {
                (store.listed.len(), everything(store))
            } else {
                changed(store, &taken)
            };
            let wanted = pages_for(entries.len());
            if taken.len() >= wanted {
                let made = Self::deal(&taken, &entries);
                let kept = store.listed[stale..].to_vec();
                let list = Self { made, kept };
                if rewrites || !list.is_too_long() {
                    return list;
                }
                store.pages.changes = None;
                list.give_back(store);
                return Self::make(store);
            }
            while taken.len() < wanted {
                taken.push(take(store));
            }
        }
    }

    /// Distributes `entries` across the given pages.
    fn deal(pages: &[PageNo], entries: &[RunOfPages]) -> Vec<FreeListPage> {
        let at_once = entries.len().div_ceil(pages.len().max(1));
        assert!(at_once <= RUNS_MAX, "the list has room for every run");
        let mut chunks = entries.chunks(at_once.max(1));
        let pages = pages.iter().map(|no| FreeListPage {
            no: *no,
            runs: chunks.next().unwrap_or_default().into(),
        });
        pages.collect()
    }

    /// Returns whether the list has far more pages than its runs need.
    fn is_too_long(&self) -> bool {
        let count: usize = self.pages().map(|page| page.runs.len()).sum();
        self.pages().count() > 2 * pages_for(count) + PAGES_SPARE
    }

    fn pages(&self) -> impl Iterator<Item = &FreeListPage> {
        self.made.iter().chain(&self.kept)
    }

    /// Returns the numbers of the list's own pages.
    pub(super) fn numbers(&self) -> Vec<PageNo> {
        self.pages().map(|page| page.no).collect()
    }

    /// Returns the list's pages as they will be stored in the file.
    pub(super) fn into_pages(self) -> Vec<FreeListPage> {
        let (mut pages, kept) = (self.made, self.kept);
        pages.extend(kept);
        pages
    }

    /// Returns the pages to write, sorted by page number.
    pub(super) fn content(&self, epoch: u64) -> Vec<(PageNo, Page)> {
        let numbers = self.numbers();
        let mut pages: Vec<_> = (0..)
            .zip(&self.made)
            .map(|(index, listed): (usize, _)| {
                let mut page = Page::new(Kind::Free, 0);
                page.set_lsn(epoch);
                page.set_left(numbers.get(index + 1).copied().unwrap_or_default());
                for (slot, (first, count)) in listed.runs.iter().enumerate() {
                    page.put_u32(HEADER_BYTES + 8 * slot, first.0);
                    page.put_u32(HEADER_BYTES + 8 * slot + 4, *count);
                }
                page.set_count(2 * listed.runs.len());
                (listed.no, page)
            })
            .collect();
        pages.sort_unstable_by_key(|(no, _)| *no);
        pages
    }

    /// Frees the pages that were allocated for the list.
    pub(super) fn give_back(self, store: &mut Store) {
        let made = self.made.into_iter();
        store.pages.free.extend(made.map(|page| page.no));
    }
}

/// Returns the number of list pages needed for the given number of runs.
fn pages_for(runs: usize) -> usize {
    match runs {
        0..=RUNS_MAX => runs.min(1),
        _ => runs.div_ceil(RUNS_WANTED),
    }
}

/// Allocates a page for the list.
fn take(store: &mut Store) -> PageNo {
    store.pages.free.remove_min().unwrap_or_else(|| {
        let no = PageNo(store.tree.page_count);
        store.tree.page_count += 1;
        no
    })
}

/// Returns whether the file's last page is a list page that could be moved to an earlier free page.
fn is_in_the_way(store: &Store) -> bool {
    let last = store.tree.page_count - 1;
    let has_room = store.pages.free.get_min().is_some_and(|no| no.0 < last);
    has_room && store.listed.iter().any(|page| page.no.0 == last)
}

/// Returns all the runs to list when the whole list is rewritten.
fn everything(store: &Store) -> Vec<RunOfPages> {
    let waiting = store.pages.waiting.iter().map(|page| page.no);
    let before = store.listed.iter().map(|page| page.no);
    let mut numbers: Vec<PageNo> = waiting.chain(before).collect();
    numbers.extend(store.pages.free.iter());
    numbers.sort_unstable();
    runs(numbers.into_iter())
}

/// Returns the number of old list pages that must be rewritten, and the runs to store in the pages
/// that replace them. `taken` holds the replacement pages.
fn changed(store: &Store, taken: &[PageNo]) -> (usize, Vec<RunOfPages>) {
    let list = &store.listed;
    let (mut stale, mut come, mut gone) = (0, Vec::new(), Vec::new());
    for (no, is_free) in store.pages.last_changes(taken) {
        let listed = list.iter().position(|page| page.has(no));
        match (listed, is_free) {
            (None, true) => come.push(no),
            (Some(index), false) => {
                gone.push(no);
                stale = stale.max(index + 1);
            }
            (Some(_), true) | (None, false) => {}
        }
    }
    if store.is_planted(Planted::CowListsUsedPages) {
        gone.clear();
    }
    // New entries go into the first page if it has room. Otherwise a new page is prepended.
    let has_room = |page: &FreeListPage| page.runs.len() + come.len() < RUNS_MAX;
    if stale == 0 && !come.is_empty() && list.first().is_some_and(has_room) {
        stale = 1;
    }
    let (old, _) = list.split_at(stale);
    gone.sort_unstable();
    let mut entries: Vec<RunOfPages> = old.iter().flat_map(|page| page.runs.to_vec()).collect();
    entries.sort_unstable();
    let mut entries = without(&entries, &gone);
    let come = come.into_iter().chain(old.iter().map(|page| page.no));
    entries.extend(come.map(|no| (no, 1)));
    (stale, joined(entries))
}

/// Removes the pages in `gone` from `runs`. Both must be in ascending order. A run can be as long
/// as the file, so this function never iterates over a run's pages.
fn without(runs: &[RunOfPages], gone: &[PageNo]) -> Vec<RunOfPages> {
    let mut left = Vec::with_capacity(runs.len() + gone.len());
    let mut gone = gone.iter().copied().peekable();
    for &(mut first, count) in runs {
        let end = first.0 + count;
        while let Some(no) = gone.next_if(|no| no.0 < end) {
            if first < no {
                left.push((first, no.0 - first.0));
            }
            first = first.max(PageNo(no.0 + 1));
        }
        if first.0 < end {
            left.push((first, end - first.0));
        }
    }
    left
}

/// Sorts `runs` and merges adjacent ones.
fn joined(mut runs: Vec<RunOfPages>) -> Vec<RunOfPages> {
    runs.sort_unstable();
    runs.dedup_by(|next, last| {
        let follows = last.0.0 + last.1 == next.0.0;
        if follows {
            last.1 += next.1;
        }
        follows
    });
    runs
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(first: u32, count: u32) -> RunOfPages {
        (PageNo(first), count)
    }

    #[test]
    fn pages_are_taken_out_of_runs_wherever_they_stand() {
        let runs = [run(3, 4), run(10, 1), run(20, 5)];
        let gone = [3, 5, 10, 22, 24].map(PageNo);
        let left = [run(4, 1), run(6, 1), run(20, 2), run(23, 1)];
        assert_eq!(without(&runs, &gone), left);
        assert_eq!(without(&runs, &[]), runs);
        assert_eq!(without(&left, &[4, 6, 20, 21, 23].map(PageNo)), []);
    }

    #[test]
    fn runs_that_follow_each_other_are_one() {
        let runs = vec![run(20, 1), run(3, 4), run(8, 2), run(7, 1), run(21, 3)];
        assert_eq!(joined(runs), [run(3, 7), run(20, 4)]);
    }
}
