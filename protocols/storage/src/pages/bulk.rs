//! Bulk loading, which builds a tree from sorted rows. The tree is built from the leaves up, and
//! each page is written once.

use bytes::Bytes;
use seedbed_sim::Disk;

use super::balance::separator;
use super::file::PageFile;
use super::node::{footprint, set_cell_child};
use super::page::{CAPACITY_BYTES, Kind};
use super::read::scan;
use super::write::cell_of;
use super::{
    KEY_INLINE_BYTES, Page, PageNo, PageRef, ReadPages, Root, Touch, WritePages, chain, node,
};
use crate::{Bounds, EngineError, Planted, Row, ScanDirection, bytes_of, check_row};

/// A tree under construction.
#[derive(Debug)]
struct Builder {
    /// The number of bytes to fill in each page before starting the next.
    fill_bytes: usize,
    leaf_no: PageNo,
    leaf: Page,
    /// The inner page currently being filled at each level, lowest first.
    inner: Vec<(PageNo, Page)>,
}

impl Builder {
    /// Creates an empty tree whose pages will be filled to `fill_percent`.
    fn new<S: WritePages>(
        store: &mut S,
        disk: &mut dyn Disk,
        fill_percent: u8,
    ) -> Result<Self, EngineError> {
        Ok(Self {
            fill_bytes: CAPACITY_BYTES * usize::from(fill_percent.clamp(10, 100)) / 100,
            leaf_no: store.allocate(disk)?,
            leaf: Page::new(Kind::Leaf, 0),
            inner: Vec::new(),
        })
    }

    /// Adds a row whose key is greater than all previous keys.
    fn push<S: WritePages>(
        &mut self,
        store: &mut S,
        disk: &mut dyn Disk,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), EngineError> {
        let mut made = Vec::new();
        let key_rest = match key.get(KEY_INLINE_BYTES..) {
            Some(rest) if !rest.is_empty() => {
                Some(chain::write(store, disk, rest, Touch::Shape, &mut made)?)
            }
            _ => None,
        };
        let value_chain = if node::is_inline(key.len(), value.len()) {
            None
        } else {
            Some(chain::write(store, disk, value, Touch::Shape, &mut made)?)
        };
        let cell = cell_of(key, value, key_rest, value_chain);
        let is_full = self.leaf.used() + cell.len() + 2 > self.fill_bytes;
        if is_full && self.leaf.count() > 0 {
            let mut next = Page::new(Kind::Leaf, 0);
            next.put_cell(0, false, &cell);
            let mut between = separator(store, disk, &self.leaf, &next)?;
            let next_no = store.allocate(disk)?;
            set_cell_child(&mut between, next_no);
            if S::LINKED {
                next.set_left(self.leaf_no);
                self.leaf.set_right(next_no);
            }
            let full = std::mem::replace(&mut self.leaf, next);
            let full_no = std::mem::replace(&mut self.leaf_no, next_no);
            store.set(disk, full_no, full, Touch::Shape)?;
            return self.push_separator(store, disk, 0, full_no, &between);
        }
        let fits = self.leaf.put_cell(self.leaf.count(), false, &cell);
        assert!(fits, "a row of {} bytes has room", cell.len());
        Ok(())
    }

    /// Adds a separator cell after the child `left`, in the level above level `below`.
    fn push_separator<S: WritePages>(
        &mut self,
        store: &mut S,
        disk: &mut dyn Disk,
        below: usize,
        left: PageNo,
        cell: &[u8],
    ) -> Result<(), EngineError> {
        let Some((no, page)) = self.inner.get_mut(below) else {
            let mut page = Page::new(Kind::Inner, below as u8 + 1);
            page.set_left(left);
            page.push_cell(cell);
            let no = store.allocate(disk)?;
            self.inner.push((no, page));
            return Ok(());
        };
        let is_full = page.used() + footprint(cell) > self.fill_bytes;
        if !is_full || page.count() < 3 {
            page.push_cell(cell);
            return Ok(());
        }
        // Move the last separator up, so that the next page starts with two children.
        let last = page.count() - 1;
        let mut up = page.cell(last).to_vec();
        page.remove_cell(last);
        let mut next = Page::new(Kind::Inner, page.level());
        next.set_left(node::cell_child(&up));
        next.push_cell(cell);
        let next_no = store.allocate(disk)?;
        set_cell_child(&mut up, next_no);
        let full = std::mem::replace(page, next);
        let full_no = std::mem::replace(no, next_no);
        store.set(disk, full_no, full, Touch::Shape)?;
        self.push_separator(store, disk, below + 1, full_no, &up)
    }

    /// Writes the unfinished pages and returns the root.
    fn finish<S: WritePages>(
        self,
        store: &mut S,
        disk: &mut dyn Disk,
    ) -> Result<Root, EngineError> {
        let height = self.inner.len() as u8 + 1;
        let mut root = self.leaf_no;
        store.set(disk, self.leaf_no, self.leaf, Touch::Shape)?;
        for (no, page) in self.inner {
            root = no;
            store.set(disk, no, page, Touch::Shape)?;
        }
        Ok(Root { page: root, height })
    }
}

/// The number of pages written at once.
const RUN_PAGES: usize = 64;

/// The result of a bulk load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Loaded {
    pub(crate) root: Root,
    pub(crate) page_count: u32,
    pub(crate) keys: u64,
    /// The total size of the keys and values, in bytes.
    pub(crate) bytes: u64,
}

/// Builds a tree from rows in ascending key order, and syncs the file. The tree is written to new
/// pages after the file's existing `page_count` pages. Nothing refers to the new pages yet.
///
/// # Errors
/// Returns [`EngineError::BulkLoad`] if the keys are not ascending.
pub(crate) fn load<const LINKED: bool>(
    file: &mut PageFile,
    disk: &mut dyn Disk,
    page_count: u32,
    lsn: u64,
    fill_percent: u8,
    rows: &mut dyn Iterator<Item = Row>,
) -> Result<Loaded, EngineError> {
    let mut load = Load::<LINKED>::begin(file, disk, page_count, lsn, fill_percent)?;
    for row in rows {
        load.push(disk, row)?;
    }
    load.finish(disk)
}

/// Writes the rows of another tree to new pages at the end of a file of `page_count` pages, as
/// [`load`] does.
pub(crate) fn copy<const LINKED: bool, S: ReadPages>(
    store: &mut S,
    root: Root,
    file: &mut PageFile,
    disk: &mut dyn Disk,
    page_count: u32,
    fill_percent: u8,
) -> Result<Loaded, EngineError> {
    let mut load = Load::<LINKED>::begin(file, disk, page_count, 0, fill_percent)?;
    let (mut from, mut rows): (Option<Bytes>, Vec<Row>) = (None, Vec::new());
    let mut at_once = COPIED_ROWS_MIN;
    loop {
        let bounds = Bounds {
            from: from.as_deref(),
            to: None,
        };
        from = scan(
            store,
            disk,
            root,
            bounds,
            ScanDirection::Forward,
            at_once,
            &mut rows,
        )?;
        // Adjust the number of rows per scan so that memory use stays moderate.
        at_once = match bytes_of(&rows) {
            0..COPIED_BYTES => (at_once * 2).min(COPIED_ROWS_MAX),
            _ => COPIED_ROWS_MIN,
        };
        for row in rows.drain(..) {
            load.push(disk, row)?;
        }
        if from.is_none() {
            return load.finish(disk);
        }
    }
}

/// The minimum number of rows that a copy reads at once.
const COPIED_ROWS_MIN: usize = 8;
const COPIED_ROWS_MAX: usize = 1024;
const COPIED_BYTES: u64 = 1 << 20;

/// A bulk load in progress.
struct Load<'a, const LINKED: bool> {
    pages: Loading<'a, LINKED>,
    builder: Builder,
    last: Option<Bytes>,
    keys: u64,
    bytes: u64,
}

impl<'a, const LINKED: bool> Load<'a, LINKED> {
    fn begin(
        file: &'a mut PageFile,
        disk: &mut dyn Disk,
        page_count: u32,
        lsn: u64,
        fill_percent: u8,
    ) -> Result<Self, EngineError> {
        let mut pages = Loading {
            file,
            page_count,
            lsn,
            pages: Vec::new(),
            read: None,
        };
        Ok(Self {
            builder: Builder::new(&mut pages, disk, fill_percent)?,
            pages,
            last: None,
            keys: 0,
            bytes: 0,
        })
    }

    fn push(&mut self, disk: &mut dyn Disk, row: Row) -> Result<(), EngineError> {
        self.bytes += check_row(&row.key, row.value.len())?;
        self.keys += 1;
        if self.last.as_ref().is_some_and(|last| *last >= row.key) {
            return Err(EngineError::BulkLoad("keys in ascending order"));
        }
        self.builder
            .push(&mut self.pages, disk, &row.key, &row.value)?;
        self.last = Some(row.key);
        Ok(())
    }

    fn finish(mut self, disk: &mut dyn Disk) -> Result<Loaded, EngineError> {
        let root = self.builder.finish(&mut self.pages, disk)?;
        self.pages.flush(disk)?;
        self.pages.file.sync(disk)?;
        Ok(Loaded {
            root,
            page_count: self.pages.page_count,
            keys: self.keys,
            bytes: self.bytes,
        })
    }
}

/// The page store for a bulk load, which writes pages directly to the file.
struct Loading<'a, const LINKED: bool> {
    file: &'a mut PageFile,
    page_count: u32,
    lsn: u64,
    /// The pages that have not been written yet.
    pages: Vec<(PageNo, PageRef)>,
    read: Option<PageRef>,
}

impl<const LINKED: bool> Loading<'_, LINKED> {
    fn flush(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.pages.sort_unstable_by_key(|(no, _)| *no);
        let pages = self.pages.iter().map(|(no, page)| (*no, &**page));
        self.file.write(disk, pages, |_| {})?;
        self.pages.clear();
        Ok(())
    }
}

impl<const LINKED: bool> ReadPages for Loading<'_, LINKED> {
    const LINKED: bool = LINKED;

    fn page(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<&PageRef, EngineError> {
        let waiting = self.pages.iter().find(|(waiting, _)| *waiting == no);
        let page = match waiting {
            Some((_, page)) => PageRef::clone(page),
            None => self.file.read(disk, no)?,
        };
        Ok(self.read.insert(page))
    }

    fn is_planted(&self, _: Planted) -> bool {
        false
    }

    fn corrupt(&self, no: PageNo, what: &str) -> EngineError {
        self.file.corrupt(no, what)
    }
}

impl<const LINKED: bool> WritePages for Loading<'_, LINKED> {
    fn root(&self) -> Root {
        unreachable!("the builder makes the root");
    }

    fn set_root(&mut self, _: Root) {
        unreachable!("the builder returns the root");
    }

    fn own(&mut self, _: &mut dyn Disk, no: PageNo) -> Result<PageNo, EngineError> {
        Ok(no)
    }

    fn page_mut(
        &mut self,
        _: &mut dyn Disk,
        _: PageNo,
        _: Touch,
    ) -> Result<&mut Page, EngineError> {
        unreachable!("a page that was loaded does not change");
    }

    fn allocate(&mut self, _: &mut dyn Disk) -> Result<PageNo, EngineError> {
        let no = PageNo(self.page_count);
        let more = self.page_count.checked_add(1);
        self.page_count = more
            .ok_or_else(|| self.corrupt(no, "the file has reached the maximum number of pages"))?;
        Ok(no)
    }

    fn set(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        mut page: Page,
        _: Touch,
    ) -> Result<(), EngineError> {
        page.set_lsn(self.lsn);
        self.pages.push((no, PageRef::new(page)));
        if self.pages.len() == RUN_PAGES {
            self.flush(disk)?;
        }
        Ok(())
    }

    fn free(&mut self, _: &mut dyn Disk, _: PageNo) -> Result<(), EngineError> {
        unreachable!("a page that was loaded is not freed");
    }
}
