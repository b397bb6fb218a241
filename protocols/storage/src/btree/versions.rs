//! Old page versions, which a snapshot reads if a page has changed since the snapshot was taken.
//!
//! When a batch changes a page, the old version is kept if an open snapshot could read it. A page's
//! versions cover consecutive periods up to its last change:
//!
//! ```text
//!   batch      3            7                 12               now
//!   page 5   ──┤ replaced 3 ├── replaced 7 ───┤── replaced 12 ─┤── in the pool or the file
//!                      ▲ a snapshot at 5 reads the version replaced by batch 7
//! ```
//!
//! Like snapshots, old versions exist only in memory. Their number grows with the pages changed
//! since the oldest snapshot.

use std::collections::BTreeMap;

use crate::pages::{PageNo, PageRef};

/// The retained old versions of pages. See the [module](self) documentation.
#[derive(Clone, Debug, Default)]
pub(super) struct Versions {
    /// The old versions, keyed by page and by the number of the batch that replaced them.
    old: BTreeMap<(PageNo, u64), PageRef>,
}

impl Versions {
    /// Saves a page that the batch `replaced_by` is about to change, if the newest open snapshot
    /// needs this version.
    pub(super) fn keep(&mut self, no: PageNo, replaced_by: u64, newest: u64, page: &PageRef) {
        let versions = self.old.range((no, 0)..=(no, u64::MAX));
        let last = versions.map(|((_, by), _)| *by).next_back();
        if last.is_none_or(|last| last <= newest) {
            self.old.insert((no, replaced_by), PageRef::clone(page));
        }
    }

    /// Returns the page as it was after the batch `at`, or `None` if it has not changed since.
    pub(super) fn get(&self, no: PageNo, at: u64) -> Option<&PageRef> {
        let versions = self.old.range((no, at + 1)..=(no, u64::MAX));
        versions.map(|(_, page)| page).next()
    }

    /// Drops the versions that none of the open snapshots can read. `held` lists the snapshots,
    /// oldest first.
    pub(super) fn prune(&mut self, held: &[u64]) {
        if held.is_empty() {
            self.old.clear();
            return;
        }
        let mut before = (PageNo::NONE, 0);
        self.old.retain(|&(no, by), _| {
            let from = if before.0 == no { before.1 } else { 0 };
            before = (no, by);
            // Keep the version if any snapshot lies in the range `from..by`.
            let index = held.partition_point(|at| *at < from);
            held.get(index).is_some_and(|at| *at < by)
        });
    }

    pub(super) fn len(&self) -> usize {
        self.old.len()
    }
}
