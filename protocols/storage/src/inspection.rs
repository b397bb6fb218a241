//! Plain data that describes an engine's internals, for use by panels, commands and pictures.

use super::lsm::LsmShape;
use super::pages::pool::{Frame, Pool};
use super::pages::{CAPACITY_BYTES, Kind, PageNo};
use super::{EngineStats, Lsn};

/// A description of an engine's current internal state. Producing it needs no disk access and has
/// no side effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Inspection {
    /// The engine's name in the catalog.
    pub engine: &'static str,
    /// The engine's statistics.
    pub stats: EngineStats,
    /// The engine's data structures, in an engine-specific form.
    pub structure: Structure,
}

/// The data structures of an engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Structure {
    /// An ordered map in memory.
    Map,
    /// A single file of batches.
    Log(LogFile),
    /// Segment files and an in-memory key directory. The size of the directory is reported in the
    /// statistics.
    Segments {
        /// The segments, oldest first. The last is the active segment.
        segments: Vec<SegmentView>,
        /// The number of files that merges have replaced but that snapshots still need.
        kept_for_snapshots: u64,
        /// The number of input segments and the output size in bytes for the current merge, or
        /// `None` if no merge is in progress.
        merging: Option<(u64, u64)>,
    },
    /// Memtables and sorted tables.
    Lsm(Box<LsmShape>),
    /// A B-tree whose pages are either updated in place or copied on write.
    Tree(Box<TreeShape>),
}

/// The file of the append-only log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFile {
    /// The name of the file.
    pub file: String,
    /// The length of the file, in bytes.
    pub bytes: u64,
    /// The number of bytes that are known to be durable.
    pub durable_bytes: u64,
    /// The number of batches in the file.
    pub batches: u64,
    /// The open snapshots, each represented by a file length.
    pub snapshots: Vec<u64>,
}

/// A segment of the hash-indexed log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SegmentView {
    /// The name of the file.
    pub file: String,
    /// The first segment number that this segment covers.
    pub first: u64,
    /// The last segment number that this segment covers.
    pub last: u64,
    /// The log position at which the segment's batches start.
    pub from: Lsn,
    /// The log position at which the segment's batches end.
    pub to: Lsn,
    /// The length of the file, in bytes.
    pub bytes: u64,
    /// The size in bytes of the records that the key directory points to.
    pub live_bytes: u64,
    /// The size in bytes of the tombstones.
    pub tombstone_bytes: u64,
    /// The size in bytes of the records that have been replaced or deleted.
    pub dead_bytes: u64,
    /// Whether this is the segment that is being written.
    pub is_active: bool,
    /// Whether the segment was produced by a merge.
    pub is_merged: bool,
    /// Whether the segment has a hint file.
    pub has_hint: bool,
    /// Whether a merge in progress is reading the segment.
    pub is_merging: bool,
}

/// The structure of a B-tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TreeShape {
    /// The name of the page file.
    pub file: String,
    /// The number of the root page.
    pub root: u32,
    /// The number of levels. This is 1 if the root is a leaf.
    pub height: u8,
    /// The number of pages in the file, including the two meta pages.
    pub page_count: u32,
    /// The number of unused pages.
    pub free_pages: u32,
    /// Two lists of page numbers: the free pages, and the pages that are still needed only by
    /// snapshots and meta pages. This is `None` if the engine does not have these lists in memory.
    pub free_list: Option<(Vec<u32>, Vec<u32>)>,
    /// The total size of the keys and values as a fraction of the size of the pages in use, in
    /// thousandths.
    pub fill_per_mille: u64,
    /// The buffer pool.
    pub pool: PoolShape,
    /// The pages that the last operation visited, in order. Only pages that are in memory are
    /// included.
    pub path: Vec<PageShape>,
    /// The pages in memory, ordered by page number.
    pub pages: Vec<PageShape>,
    /// The number of the newest meta page.
    pub meta_number: u64,
    /// The open snapshots, each represented by a batch count or an epoch.
    pub snapshots: Vec<u64>,
    /// The number of pages that are kept only for snapshots.
    pub old_pages: u64,
    /// The redo log, if there is one.
    pub log: Option<LogShape>,
}

/// The state of a buffer pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PoolShape {
    /// The target maximum number of pages in the pool.
    pub capacity: u64,
    /// The number of pages in the pool.
    pub pages: u64,
    /// The number of pages that differ from their copy in the file.
    pub dirty: u64,
    /// The number of page accesses that were served from the pool.
    pub hits: u64,
    /// The number of page accesses that required a disk read.
    pub misses: u64,
}

/// The redo log of a B-tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogShape {
    /// The number of log files.
    pub segments: u64,
    /// The total size of the log files, in bytes.
    pub bytes: u64,
    /// The number of bytes written to the log since the engine was opened.
    pub written_bytes: u64,
    /// The batch after which recovery would start replaying the log.
    pub redo_after: u64,
    /// The number of log bytes that recovery would replay.
    pub redo_bytes: u64,
    /// The number of checkpoints since the engine was opened.
    pub checkpoints: u64,
    /// The number of pages that the current checkpoint has yet to write, or `None` if no checkpoint
    /// is in progress.
    pub checkpoint_pages_left: Option<u64>,
    /// Whether the first change to a page after a checkpoint writes the full page image to the log.
    pub full_page_images: bool,
}

/// A page of a B-tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageShape {
    /// The page number.
    pub page: u32,
    /// The kind of page.
    pub kind: PageKind,
    /// The page's level in the tree. This is 0 for leaves and for pages outside the tree structure.
    pub level: u8,
    /// The number of rows in a leaf, separators in an inner page, entries in a list page, or bytes
    /// in an overflow page.
    pub count: u64,
    /// The number of bytes in use.
    pub used_bytes: u64,
    /// The number of usable bytes.
    pub capacity_bytes: u64,
    /// Whether the page differs from its copy in the file.
    pub is_dirty: bool,
    /// The children of an inner page.
    pub children: Vec<u32>,
}

/// The kind of a B-tree page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PageKind {
    /// A page of rows.
    Leaf,
    /// A page of separators and child pointers.
    Inner,
    /// A page that holds part of a long key or value.
    Overflow,
    /// A page that holds part of the free list.
    FreeList,
}

impl PoolShape {
    pub(super) fn of(pool: &Pool, capacity: usize) -> Self {
        Self {
            capacity: capacity as u64,
            pages: pool.len() as u64,
            dirty: pool.dirty_count() as u64,
            hits: pool.hits,
            misses: pool.misses,
        }
    }
}

impl PageShape {
    fn of(frame: &Frame) -> Option<Self> {
        let page = &frame.page;
        let (kind, used_bytes) = match page.kind()? {
            Kind::Leaf => (PageKind::Leaf, page.used()),
            Kind::Inner => (PageKind::Inner, page.used()),
            Kind::Overflow => (PageKind::Overflow, page.count()),
            Kind::Free => (PageKind::FreeList, 4 * page.count()),
        };
        let children = match kind {
            PageKind::Inner => (0..=page.count()).map(|at| page.child(at).0).collect(),
            _ => Vec::new(),
        };
        Some(Self {
            page: frame.no.0,
            kind,
            level: page.level(),
            count: page.count() as u64,
            used_bytes: used_bytes as u64,
            capacity_bytes: CAPACITY_BYTES as u64,
            is_dirty: frame.is_dirty(),
            children,
        })
    }

    pub(super) fn of_path(pool: &Pool, path: &[PageNo]) -> Vec<Self> {
        let frames = path.iter().filter_map(|no| pool.peek(*no));
        frames.filter_map(Self::of).collect()
    }

    pub(super) fn of_pool(pool: &Pool) -> Vec<Self> {
        let mut pages: Vec<_> = pool.frames().iter().filter_map(Self::of).collect();
        pages.sort_unstable_by_key(|page| page.page);
        pages
    }
}
