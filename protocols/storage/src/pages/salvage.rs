//! Salvage of a damaged tree, which recovers the rows of every readable leaf.
//!
//! The tree is walked from its root, skipping damaged pages. A damaged leaf loses only its own
//! rows. A damaged inner page hides the intact leaves below it, leaving a gap in the key range. To
//! find those leaves, every page of the file is examined, and a leaf that the walk did not reach is
//! recovered if its keys fall within the gap.
//!
//! ```text
//!              ┌─────── root ───────┐
//!          inner                  ✗ inner            gap: from "m" on
//!         /     \                /   |   \
//!      leaf    ✗ leaf         leaf  leaf  leaf       found by looking at all pages
//! ```
//!
//! A freed page also holds rows, but those rows have been deleted or moved. The free list
//! identifies such pages. If the free list is unreadable, or the pages date from different times,
//! the most recently changed leaf takes precedence for its whole key range. This is because no
//! older leaf for those keys has been in use since that change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use seedbed_sim::Disk;

use super::file::PageFile;
use super::page::Kind;
use super::read::row_at;
use super::{HEIGHT_MAX, PAGE_BYTES, PageNo, PageRef, ReadPages, Root, chain};
use crate::salvage::{Salvage, between};
use crate::{Change, EngineError, Planted, text};

/// The maximum number of pages that are cached in memory.
const CACHED_PAGES: usize = 1024;

/// The pages of a damaged file, overlaid with the pages that redo has produced. The file itself is
/// not modified.
pub(crate) struct Damaged {
    name: String,
    /// The file, or `None` if it is missing.
    pub(crate) file: Option<PageFile>,
    redone: BTreeMap<PageNo, PageRef>,
    cached: BTreeMap<PageNo, PageRef>,
    /// The newest LSN of this tree. Pages that were changed later do not belong to it.
    pub(crate) newest: u64,
    planted: Planted,
}

impl Damaged {
    pub(crate) fn new(name: &str, file: Option<PageFile>, planted: Planted) -> Self {
        Self {
            name: name.to_owned(),
            newest: u64::MAX,
            file,
            redone: BTreeMap::new(),
            cached: BTreeMap::new(),
            planted,
        }
    }

    /// Returns the latest known version of a page, or `None` if it is damaged.
    pub(crate) fn get(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
    ) -> Result<Option<PageRef>, EngineError> {
        readable(self.page(disk, no).map(PageRef::clone))
    }

    /// Returns the number of pages, including redone pages that are not in the file yet.
    pub(crate) fn end(&self, disk: &mut dyn Disk) -> Result<u32, EngineError> {
        let in_file = match &self.file {
            Some(file) => (disk.len(file.handle())? / PAGE_BYTES as u64) as u32,
            None => 0,
        };
        let redone = self.redone.last_key_value().map_or(0, |(no, _)| no.0 + 1);
        Ok(in_file.max(redone))
    }

    /// Closes the file.
    pub(crate) fn close(self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        match self.file {
            Some(file) => Ok(disk.close(file.handle())?),
            None => Ok(()),
        }
    }

    /// Overrides the file's version of a page.
    pub(crate) fn put(&mut self, no: PageNo, page: PageRef) {
        self.redone.insert(no, page);
    }
}

impl ReadPages for Damaged {
    const LINKED: bool = false;

    fn page(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<&PageRef, EngineError> {
        if self.redone.contains_key(&no) {
            return Ok(&self.redone[&no]);
        }
        if !self.cached.contains_key(&no) {
            if self.cached.len() >= CACHED_PAGES {
                self.cached.clear();
            }
            let page = match &mut self.file {
                Some(file) => file.read(disk, no)?,
                None => return Err(self.corrupt(no, "the file is missing")),
            };
            self.cached.insert(no, page);
        }
        Ok(&self.cached[&no])
    }

    fn is_planted(&self, bug: Planted) -> bool {
        self.planted == bug
    }

    fn corrupt(&self, no: PageNo, what: &str) -> EngineError {
        EngineError::corrupt(&self.name, no.offset(), what)
    }
}

/// A range of keys.
#[derive(Clone, Debug, Default)]
struct KeyRange {
    from: Option<Vec<u8>>,
    to: Option<Vec<u8>>,
}

impl KeyRange {
    fn contains(&self, key: &[u8]) -> bool {
        self.from.as_deref().is_none_or(|from| from <= key)
            && self.to.as_deref().is_none_or(|to| key < to)
    }
}

/// The result of a walk through a damaged tree.
#[derive(Debug, Default)]
pub(crate) struct Walk {
    met: BTreeSet<PageNo>,
    /// The leaves that were reached, in key order.
    leaves: Vec<PageNo>,
    /// The pages that could not be read, each with its level and key range.
    lost: Vec<(PageNo, u8, KeyRange)>,
    /// The key ranges whose leaves are hidden by damaged pages.
    gaps: Vec<KeyRange>,
    /// Whether the walk found pages that date from different times.
    is_mixed: bool,
}

/// A leaf that the walk did not reach.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct HiddenLeaf {
    lsn: u64,
    first: Vec<u8>,
    last: Vec<u8>,
    no: PageNo,
    is_free: bool,
}

impl Walk {
    /// Walks the tree from its root, skipping damaged pages.
    pub(crate) fn from(
        pages: &mut Damaged,
        disk: &mut dyn Disk,
        root: Root,
    ) -> Result<Self, EngineError> {
        let mut walk = Self::default();
        let level = root.height.clamp(1, HEIGHT_MAX) - 1;
        walk.subtree(pages, disk, root.page, level, KeyRange::default())?;
        if walk.is_mixed {
            // With pages from different times, the links between pages cannot be trusted.
            Ok(Self::nowhere())
        } else {
            Ok(walk)
        }
    }

    /// Returns the result for a tree whose root is unknown, in which a single gap covers all keys.
    pub(crate) fn nowhere() -> Self {
        Self {
            gaps: vec![KeyRange::default()],
            ..Self::default()
        }
    }

    /// Returns whether all pages were readable.
    pub(crate) fn is_whole(&self) -> bool {
        self.lost.is_empty() && self.gaps.is_empty()
    }

    fn subtree(
        &mut self,
        pages: &mut Damaged,
        disk: &mut dyn Disk,
        no: PageNo,
        level: u8,
        span: KeyRange,
    ) -> Result<(), EngineError> {
        let is_new = self.met.insert(no);
        let page = pages.get(disk, no)?;
        self.is_mixed |= page.as_ref().is_some_and(|page| page.lsn() > pages.newest);
        let page = page.filter(|page| {
            let kind = if level == 0 { Kind::Leaf } else { Kind::Inner };
            is_new && page.kind() == Some(kind) && page.level() == level
        });
        let Some(page) = page else {
            if level > 0 {
                self.gaps.push(span.clone());
            }
            self.lost.push((no, level, span));
            return Ok(());
        };
        if level == 0 {
            self.leaves.push(no);
            return Ok(());
        }
        let mut from = span.from;
        for position in 0..=page.count() {
            let to = if position == page.count() {
                span.to.clone()
            } else {
                // If the end of a separator is damaged, use its prefix, which is no greater than
                // the whole key.
                let key = page.key(position);
                let whole = readable(chain::whole_key(pages, disk, key))?;
                Some(whole.unwrap_or_else(|| key.inline.to_vec()))
            };
            let below = KeyRange {
                from: from.clone(),
                to: to.clone(),
            };
            self.subtree(pages, disk, page.child(position), level - 1, below)?;
            from = to;
        }
        Ok(())
    }

    /// Recovers the rows of all leaves, whether or not the walk reached them. `free` is the set of
    /// unused pages, if it is known.
    pub(crate) fn recover_rows(
        self,
        salvage: &mut Salvage<'_>,
        pages: &mut Damaged,
        free: Option<&BTreeSet<PageNo>>,
    ) -> Result<(), EngineError> {
        let hidden = self.hidden(salvage, pages, free)?;
        let name = pages.name.clone();
        for (no, level, span) in &self.lost {
            let what = between(span.from.as_deref(), span.to.as_deref());
            let what = match level {
                0 => format!("this page held {what}; older versions are kept where they exist"),
                _ => format!("this page led to {what}; those that were found without it are kept"),
            };
            salvage.lost(&name, place_of(*no), what);
        }
        for no in self.leaves {
            rows_of(salvage, pages, no, |_| true)?;
        }
        let lost_leaves = self.lost.iter().filter(|(_, level, _)| *level == 0);
        let lost_leaves: Vec<&KeyRange> = lost_leaves.map(|(_, _, span)| span).collect();
        // This holds the non-overlapping key ranges of the leaves examined so far.
        let mut seen: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
        for leaf in hidden {
            // The rows of a freed page were moved or deleted, so they are used only to stand in for
            // a leaf that is now damaged.
            let is_meant = |key: &[u8]| {
                let before = seen.range::<[u8], _>((Bound::Unbounded, Bound::Included(key)));
                let is_seen = before.last().is_some_and(|(_, last)| key <= &last[..]);
                !is_seen
                    && (lost_leaves.iter().any(|span| span.contains(key))
                        || !leaf.is_free && self.gaps.iter().any(|gap| gap.contains(key)))
            };
            rows_of(salvage, pages, leaf.no, is_meant)?;
            add_seen_range(&mut seen, leaf.first, leaf.last);
        }
        Ok(())
    }

    /// Returns the leaves that the walk did not reach, most recently changed first.
    fn hidden(
        &self,
        salvage: &mut Salvage<'_>,
        pages: &mut Damaged,
        free: Option<&BTreeSet<PageNo>>,
    ) -> Result<Vec<HiddenLeaf>, EngineError> {
        if self.is_whole() {
            return Ok(Vec::new());
        }
        let disk = &mut *salvage.disk;
        let end = pages.end(disk)?;
        let mut found = Vec::new();
        for no in (1..end).map(PageNo).filter(|no| !self.met.contains(no)) {
            let page = pages.get(disk, no)?;
            let Some(page) = page.filter(|it| it.kind() == Some(Kind::Leaf) && it.count() > 0)
            else {
                continue;
            };
            let first = readable(chain::whole_key(pages, disk, page.key(0)))?;
            let last = readable(chain::whole_key(pages, disk, page.key(page.count() - 1)))?;
            if let (Some(first), Some(last)) = (first, last) {
                found.push(HiddenLeaf {
                    lsn: page.lsn(),
                    first,
                    last,
                    no,
                    is_free: free.is_some_and(|free| free.contains(&no)),
                });
            }
        }
        found.sort_unstable_by(|a, b| b.cmp(a));
        Ok(found)
    }
}

/// Adds the range from `first` to `last` to `seen`, merging it with any overlapping ranges.
fn add_seen_range(seen: &mut BTreeMap<Vec<u8>, Vec<u8>>, mut first: Vec<u8>, mut last: Vec<u8>) {
    while let Some((from, to)) = seen.range(..=last.clone()).next_back()
        && *to >= first
    {
        let (from, to) = (from.clone(), to.clone());
        seen.remove(&from);
        first = first.min(from);
        last = last.max(to);
    }
    seen.insert(first, last);
}

/// Recovers the rows of a leaf whose keys satisfy `is_meant`.
fn rows_of(
    salvage: &mut Salvage<'_>,
    pages: &mut Damaged,
    no: PageNo,
    is_meant: impl Fn(&[u8]) -> bool,
) -> Result<(), EngineError> {
    let Some(page) = pages.get(salvage.disk, no)? else {
        return Ok(());
    };
    for index in 0..page.count() {
        match readable(row_at(pages, salvage.disk, &page, index))? {
            Some(row) if is_meant(&row.key) => {
                (salvage.on_change)(Change::Put(row.key, row.value))?;
            }
            Some(_) => {}
            None => {
                let begin = page.key(index).inline;
                let what = format!("the row {} continues on damaged pages", text(begin));
                let bytes = page.cell(index).len() as u64;
                let at = no.offset();
                salvage.lost(&pages.name, at..at + bytes, what);
            }
        }
    }
    Ok(())
}

fn place_of(no: PageNo) -> std::ops::Range<u64> {
    no.offset()..no.offset() + PAGE_BYTES as u64
}

/// Converts the result of a read to an option that is `None` if the data is corrupt. Other errors
/// are passed on.
pub(crate) fn readable<T>(read: Result<T, EngineError>) -> Result<Option<T>, EngineError> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(EngineError::Corrupt { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}
