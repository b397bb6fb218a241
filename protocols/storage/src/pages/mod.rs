//! The page format and the B-tree algorithms shared by the [page B-tree](super::btree) and the
//! [copy-on-write B-tree](super::cow).
//!
//! A B-tree stores its keys in order in fixed-size pages, and finds any key by reading one page per
//! level. The root identifies the child to search, and so on down to a leaf (Bayer and McCreight,
//! *Organization and Maintenance of Large Ordered Indices*, 1972; DDIA chapter 3). All rows are
//! stored in leaves. Inner pages hold *separators*, which only guide the search.
//!
//! ```text
//!                          ┌───────────────────────────┐
//!   inner, level 1         │ ·  "g"  ·  "mango"  ·     │      below "g": the first child; from "g" on: the second; …
//!                          └─┬───────┬───────────┬─────┘
//!             ┌──────────────┘       │           └─────────────┐
//!        ┌────┴────┐            ┌────┴────┐               ┌────┴────┐
//!   leaf │ a  c  f │◄──────────►│ ga kiwi │◄─────────────►│ mango z │     sibling links: in the page B-tree only
//!        └─────────┘            └─────────┘               └─────────┘
//! ```
//!
//! # Page format
//!
//! A page has 4,096 bytes, and page n begins at byte 4,096 × n of its file. Numbers are
//! little-endian, and the CRC is CRC-32 (IEEE).
//!
//! ```text
//! header, 32 bytes                                             slotted page: leaf and inner
//! ┌────────┬─────┬──────────────────────────────────────┐      ┌────────┬───────┬──────────────┬──────────────┐
//! │ 0..4   │ CRC │ of the page's number (u32, not       │      │ header │ slots │ ──►  hole ◄── │ heap: cells  │
//! │        │     │ stored), then bytes 4..4096          │      └────────┴───────┴──────────────┴──────────────┘
//! │ 4..6   │ u16 │ magic 0x5bed                         │      0        32     32 + 2·count    upper        4096
//! │ 6      │ u8  │ type: 1 leaf, 2 inner, 3 overflow,   │
//! │        │     │ 4 list of free pages                 │      slot: u16, the offset of its cell; slots are in key
//! │ 7      │ u8  │ format version: 1                    │      order, and cells in any order
//! │ 8..16  │ u64 │ LSN: the log's end after the last    │
//! │        │     │ change (copy-on-write: the epoch in  │      cell of a leaf
//! │        │     │ which the page was created)          │      0..2   u16  k, bytes of key stored inline; high bit:
//! │ 16..18 │ u16 │ count of slots; bytes of an overflow │                  the key continues in a chain
//! │        │     │ page; entries of a free list         │      2..4   u16  v, bytes of value; 0xffff: it is in a chain
//! │ 18..20 │ u16 │ upper: where the heap begins         │      4..    key, [reference], value or reference
//! │ 20..22 │ u16 │ bytes of the heap no slot refers to  │      cell of an inner page
//! │ 22     │ u8  │ level: 0 for a leaf                  │      0..2   u16  k, as above
//! │ 24..28 │ u32 │ left sibling · leftmost child ·      │      2..6   u32  the child for keys from here on
//! │        │     │ next page of a chain or list         │      6..    key, [reference]
//! │ 28..32 │ u32 │ right sibling                        │      reference: total length u32, first page u32
//! └────────┴─────┴──────────────────────────────────────┘
//! ```
//!
//! - The CRC covers the page's number, so a page is invalid anywhere other than where it was
//!   written.
//! - A cell of at most [`CELL_BYTES_MAX`] bytes is stored in the page. Otherwise its value is moved
//!   to a *chain* of overflow pages. The first [`KEY_INLINE_BYTES`] of a key are stored in the
//!   page, and the rest in a chain. A comparison reads the chain only if the inline part does not
//!   decide the result.
//! - A page is fully validated when it is read from the disk, before any offset in it is used.
//! - A lookup searches the page's bytes directly, without decoding them into another structure.
//!
//! # Splits, merges and rebalancing
//!
//! A cell that does not fit **splits** the leaf. The existing cells and the new one are distributed
//! as evenly as possible across two pages, or across three if a large cell cannot share a page with
//! either neighbour. If the new cell is the last in the tree, the old page stays full, so ascending
//! inserts fill their pages. The separator for the parent is **abbreviated** to the shortest prefix
//! of the right page's first key that is greater than the left page's last key (Bayer and
//! Unterauer, *Prefix B-Trees*, 1977). This lets inner pages have many children. A full parent
//! splits in turn, and so on up to the root. A root split is the only way in which the tree grows
//! taller.
//!
//! A page that is less than a quarter full after a delete **merges** with a sibling if the two
//! together fill at most three quarters of a page. Otherwise their cells are redistributed, which
//! changes the separator. Keys vary in length, so the new separator may not fit in the parent, and
//! a delete can therefore split its ancestors.
//!
//! # Invariants
//!
//! - Keys are strictly ascending within a page. All keys under a child are at least its separator
//!   and less than the next separator.
//! - All leaves are at the same depth. Only the root can be an empty leaf, and every inner page has
//!   at least one separator.
//! - Each page is referenced exactly once, by its parent, its chain or the free list. [`check`]
//!   verifies this.
//!
//! Unlike real systems, this implementation does not compress pages or the shared prefixes of leaf
//! keys, latch pages for concurrent threads (Lehman and Yao's links), defer or skip merges
//! (PostgreSQL frees only empty pages), or use direct I/O.

mod balance;
pub(super) mod bulk;
pub(super) mod chain;
pub(super) mod check;
pub(super) mod file;
pub mod lessons;
pub(super) mod meta;
pub(super) mod node;
mod page;
pub(super) mod pool;
pub(super) mod read;
pub(super) mod salvage;
mod table;
pub(super) mod undo;
pub(super) mod write;

pub(super) use page::{CAPACITY_BYTES, HEADER_BYTES, Kind, Page, PageRef};

use seedbed_sim::Disk;

use super::{EngineError, Planted};

/// The size of a page, in bytes.
pub const PAGE_BYTES: usize = 4096;
/// The maximum size of a cell that is stored entirely in its page. The value of a larger cell is
/// moved to overflow pages.
pub(crate) const CELL_BYTES_MAX: usize = 3072;
/// The maximum number of bytes of a key that are stored in its page.
pub const KEY_INLINE_BYTES: usize = 512;
/// The maximum height of a tree. Even with only two children per page, a taller tree would need
/// more pages than a file can have.
const HEIGHT_MAX: u8 = 32;

/// The number of a page in its file. Page 0 is never part of a tree, so 0 is used to mean "no
/// page".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PageNo(pub u32);

impl PageNo {
    /// The sentinel value that means "no page".
    pub const NONE: Self = Self(0);

    /// Returns whether this number refers to a page.
    pub fn is_some(self) -> bool {
        self != Self::NONE
    }

    /// Returns the page's byte offset in its file.
    pub fn offset(self) -> u64 {
        u64::from(self.0) * PAGE_BYTES as u64
    }
}

/// The root and height of a tree.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Root {
    /// The root page.
    pub page: PageNo,
    /// The number of levels, which is 1 if the root is a leaf.
    pub height: u8,
}

/// Returns whether there are enough free pages to justify compacting the tree into a new file.
pub(super) fn is_worth_writing_anew(free: u32, page_count: u32) -> bool {
    free > 32 && free > page_count / 8
}

/// The kind of change made to a page, which determines how it is logged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Touch {
    /// An overflow page was created, containing bytes of the row being written.
    Chain,
    /// One cell of a leaf was set or removed.
    Cell,
    /// Any other change.
    Shape,
}

/// Read access to a tree's pages.
pub(super) trait ReadPages {
    /// Whether leaves have links to their siblings.
    const LINKED: bool;

    /// Returns a page, reading it from the disk and validating it if it is not in memory.
    fn page(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<&PageRef, EngineError>;

    /// Returns whether the given bug has been deliberately planted.
    fn is_planted(&self, bug: Planted) -> bool;

    /// Returns the error that reports a corrupt page.
    fn corrupt(&self, no: PageNo, what: &str) -> EngineError;
}

/// Write access to a tree's pages. If any change in a batch fails, the whole batch is rolled back.
pub(super) trait WritePages: ReadPages {
    /// Returns whether separators are abbreviated. Only a [lesson](lessons) turns this off.
    fn abbreviates(&self) -> bool {
        true
    }

    /// Returns the root of the tree being modified.
    fn root(&self) -> Root;

    /// Sets the root of the tree.
    fn set_root(&mut self, root: Root);

    /// Makes a page writable, and returns the number under which it can be modified. With in-place
    /// updates, this is the same number. Otherwise the page has been copied, and the caller must
    /// update the parent.
    fn own(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<PageNo, EngineError>;

    /// Returns a mutable reference to a page that has been made writable.
    fn page_mut(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        touch: Touch,
    ) -> Result<&mut Page, EngineError>;

    /// Allocates an unused page. It has no contents until [`WritePages::set`] is called.
    fn allocate(&mut self, disk: &mut dyn Disk) -> Result<PageNo, EngineError>;

    /// Sets the contents of an allocated page.
    fn set(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        page: Page,
        touch: Touch,
    ) -> Result<(), EngineError>;

    /// Frees a page that is no longer used.
    fn free(&mut self, disk: &mut dyn Disk, no: PageNo) -> Result<(), EngineError>;
}
