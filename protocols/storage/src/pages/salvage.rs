//! What is left of a damaged tree: the rows of every leaf that can be read.
//!
//! The tree is walked from its root, past what is damaged. A damaged leaf costs its own rows. A damaged inner page hides the leaves
//! below it, and these are whole: so every page of the file is looked at, and a leaf that nobody met is taken in if its keys belong
//! into the gap.
//!
//! ```text
//!              ┌─────── root ───────┐
//!          inner                  ✗ inner            gap: from "m" on
//!         /     \                /   |   \
//!      leaf    ✗ leaf         leaf  leaf  leaf       found by looking at all pages
//! ```
//!
//! A page that was freed holds rows too, and those were deleted or have moved. The list of free pages tells; where it can't be read, or pages
//! are of different times, the leaf that was changed last holds for all keys from its first to its last: no older one has been in use since.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use seedbed_sim::Disk;

use super::file::PageFile;
use super::page::Kind;
use super::read::row_at;
use super::{HEIGHT_MAX, PAGE_BYTES, PageNo, PageRef, ReadPages, Root, chain};
use crate::salvage::{Salvage, between};
use crate::{Change, EngineError, Planted, text};

/// Pages that are kept in memory at once.
const CACHED_PAGES: usize = 1024;

/// The pages of a damaged file, and those that redo has made of them. The file is not changed.
pub(crate) struct Damaged {
    name: String,
    /// `None`: it is gone.
    pub(crate) file: Option<PageFile>,
    redone: BTreeMap<PageNo, PageRef>,
    cached: BTreeMap<PageNo, PageRef>,
    /// Pages that were changed later are not of this tree.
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

    /// A page as it is known so far; `None`: it is damaged.
    pub(crate) fn get(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
    ) -> Result<Option<PageRef>, EngineError> {
        readable(self.page(disk, no).map(PageRef::clone))
    }

    /// How many pages there are, those counted that the file does not have yet.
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

    /// Puts a page in the place of what the file has.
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
        EngineError::Corrupt {
            file: self.name.clone(),
            offset: no.offset(),
            what: what.to_owned(),
        }
    }
}

/// Keys from one up to another.
#[derive(Clone, Debug, Default)]
struct Span {
    from: Option<Vec<u8>>,
    to: Option<Vec<u8>>,
}

impl Span {
    fn contains(&self, key: &[u8]) -> bool {
        self.from.as_deref().is_none_or(|from| from <= key)
            && self.to.as_deref().is_none_or(|to| key < to)
    }
}

/// What a walk through a damaged tree has met.
#[derive(Debug, Default)]
pub(crate) struct Walk {
    met: BTreeSet<PageNo>,
    /// In the order of their keys.
    leaves: Vec<PageNo>,
    /// Pages that could not be read, each with its level and the keys below it.
    lost: Vec<(PageNo, u8, Span)>,
    /// Where leaves are hidden.
    gaps: Vec<Span>,
    /// There are pages from another time.
    is_mixed: bool,
}

/// A leaf that nobody met.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Hidden {
    lsn: u64,
    first: Vec<u8>,
    last: Vec<u8>,
    no: PageNo,
    is_free: bool,
}

impl Walk {
    /// Walks the tree from its root, past what is damaged.
    pub(crate) fn from(
        pages: &mut Damaged,
        disk: &mut dyn Disk,
        root: Root,
    ) -> Result<Self, EngineError> {
        let mut walk = Self::default();
        let level = root.height.clamp(1, HEIGHT_MAX) - 1;
        walk.subtree(pages, disk, root.page, level, Span::default())?;
        match walk.is_mixed {
            // Which page leads to which is not known then.
            true => Ok(Self::nowhere()),
            false => Ok(walk),
        }
    }

    /// Of a tree whose root is not known.
    pub(crate) fn nowhere() -> Self {
        Self {
            gaps: vec![Span::default()],
            ..Self::default()
        }
    }

    /// Whether all pages were there.
    pub(crate) fn is_whole(&self) -> bool {
        self.lost.is_empty() && self.gaps.is_empty()
    }

    fn subtree(
        &mut self,
        pages: &mut Damaged,
        disk: &mut dyn Disk,
        no: PageNo,
        level: u8,
        span: Span,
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
            let to = match position == page.count() {
                true => span.to.clone(),
                // Of a separator whose end is damaged the beginning is no greater.
                false => {
                    let key = page.key(position);
                    let whole = readable(chain::whole_key(pages, disk, key))?;
                    Some(whole.unwrap_or_else(|| key.inline.to_vec()))
                }
            };
            let below = Span {
                from: from.clone(),
                to: to.clone(),
            };
            self.subtree(pages, disk, page.child(position), level - 1, below)?;
            from = to;
        }
        Ok(())
    }

    /// Hands on the rows of all leaves that were met, and of those that are hidden. `free` are the pages that nobody uses, if
    /// that is known.
    pub(crate) fn hand_on(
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
        let lost_leaves: Vec<&Span> = lost_leaves.map(|(_, _, span)| span).collect();
        // From the first key of leaves that were looked at to the last, without overlaps.
        let mut seen: BTreeMap<Vec<u8>, Vec<u8>> = BTreeMap::new();
        for leaf in hidden {
            // Rows of a page that was freed have moved or were deleted, but for those of a page that is damaged now.
            let is_meant = |key: &[u8]| {
                let before = seen.range::<[u8], _>((Bound::Unbounded, Bound::Included(key)));
                let is_seen = before.last().is_some_and(|(_, last)| key <= &last[..]);
                !is_seen
                    && (lost_leaves.iter().any(|span| span.contains(key))
                        || !leaf.is_free && self.gaps.iter().any(|gap| gap.contains(key)))
            };
            rows_of(salvage, pages, leaf.no, is_meant)?;
            see(&mut seen, leaf.first, leaf.last);
        }
        Ok(())
    }

    /// The leaves that nobody met, those first that were changed last.
    fn hidden(
        &self,
        salvage: &mut Salvage<'_>,
        pages: &mut Damaged,
        free: Option<&BTreeSet<PageNo>>,
    ) -> Result<Vec<Hidden>, EngineError> {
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
                found.push(Hidden {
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

/// Adds the keys from `first` to `last` to those that were seen.
fn see(seen: &mut BTreeMap<Vec<u8>, Vec<u8>>, mut first: Vec<u8>, mut last: Vec<u8>) {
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

/// Hands on the rows of a leaf whose keys are meant.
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

/// What was read; `None`: it is damaged.
pub(crate) fn readable<T>(read: Result<T, EngineError>) -> Result<Option<T>, EngineError> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(EngineError::Corrupt { .. }) => Ok(None),
        Err(error) => Err(error),
    }
}
