//! Experiments with the B-tree's real algorithms, on pages in memory. They leave their disk untouched.
//!
//! The engines have one thread, and always abbreviate their keys. Here a lookup runs between the
//! page writes of a split, and a tree can be built with whole keys or without sibling links.

use std::collections::BTreeSet;

use seedbed_sim::Disk;

use super::{Kind, Page, PageNo, PageRef, ReadPages, Root, Touch, WritePages, read, write};
use crate::{Bounds, EngineError, Planted, ScanDirection};

const ROWS: [&str; 9] = [
    "apple", "fig", "lime", "plum", "quince", "raisin", "sloe", "yuzu", "date",
];

/// The key that the reader looks up, and that the split moves.
pub const WANTED: &str = "plum";

/// The key that the writer inserts.
pub const INSERTED: &str = ROWS[8];

/// One order in which a reader and a writer can take their steps.
#[derive(Clone, Debug, Default)]
pub struct Interleaving {
    /// Each step: whether it is the writer's, and the number and the keys of its page.
    pub steps: Vec<(bool, u32, Vec<String>)>,
    /// Whether the reader finds its key.
    pub is_found: bool,
    /// Whether latches allow this order. A reader releases a page once it has latched the child, and
    /// the writer latches the root before it changes anything, and the leaf before it changes that.
    pub is_possible_with_latches: bool,
}

/// The size of a tree, and the cost of reading all of it in order.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    /// The number of levels, which is the number of pages that a lookup reads.
    pub levels: u8,
    /// The number of leaves.
    pub leaves: usize,
    /// The number of other pages.
    pub inner_pages: usize,
    /// The number of different pages that a scan of all rows reads.
    pub scanned_pages: usize,
    /// The number of page writes that the inserts made.
    pub writes: usize,
}

#[derive(Clone, Default)]
struct Memory<const LINKED: bool> {
    /// The pages, from number 1 on.
    pages: Vec<PageRef>,
    root: Root,
    abbreviates: bool,
    reads: Vec<PageNo>,
    writes: Vec<PageNo>,
}

/// Runs a lookup during a split, in every order of their page accesses.
pub fn reader_during_split(disk: &mut dyn Disk) -> Result<Vec<Interleaving>, EngineError> {
    let mut before = Memory::<false>::new(true);
    // Four of these rows fill a leaf.
    let value = [0; 950];
    for key in &ROWS[..8] {
        before.put(disk, key.as_bytes(), &value)?;
    }
    let mut after = before.clone();
    after.writes.clear();
    after.put(disk, INSERTED.as_bytes(), &value)?;
    after.writes.dedup();
    assert_eq!(
        (before.root, before.root.height),
        (after.root, 2),
        "the split is below the root"
    );
    before
        .pages
        .resize(after.pages.len(), Page::new(Kind::Leaf, 0).into());

    // The reader takes the root after `first` writes, and the leaf after `second`.
    let mut all = Vec::new();
    for first in 0..=after.writes.len() {
        for second in first..=after.writes.len() {
            let (mut tree, mut order) = (before.clone(), Interleaving::default());
            let mut no = tree.root.page;
            for done in 0..=after.writes.len() {
                if done == first {
                    order.steps.push((false, no.0, tree.keys(no)));
                    no = read::step_down(&mut tree, disk, no, 1, WANTED.as_bytes())?.1;
                }
                if done == second {
                    order.steps.push((false, no.0, tree.keys(no)));
                    order.is_found = read::locate(&mut tree, disk, no, WANTED.as_bytes())?.is_ok();
                }
                if let Some(&written) = after.writes.get(done) {
                    tree.pages[index(written)] = PageRef::clone(&after.pages[index(written)]);
                    order.steps.push((true, written.0, tree.keys(written)));
                }
            }
            // The reader always holds a latch on the root or the leaf. The writer holds one on the root.
            let is_root_free = first == 0 || first == after.writes.len();
            order.is_possible_with_latches =
                is_root_free && !after.writes[first..second].contains(&no);
            all.push(order);
        }
    }
    Ok(all)
}

/// Inserts keys into an empty tree, and then scans it.
pub fn shape(
    disk: &mut dyn Disk,
    keys: &[String],
    abbreviates: bool,
    has_links: bool,
) -> Result<Shape, EngineError> {
    if has_links {
        Memory::<true>::new(abbreviates).measure(disk, keys)
    } else {
        Memory::<false>::new(abbreviates).measure(disk, keys)
    }
}

fn index(no: PageNo) -> usize {
    no.0 as usize - 1
}

impl<const LINKED: bool> Memory<LINKED> {
    fn new(abbreviates: bool) -> Self {
        let (pages, root) = (
            vec![Page::new(Kind::Leaf, 0).into()],
            Root {
                page: PageNo(1),
                height: 1,
            },
        );
        Self {
            pages,
            root,
            abbreviates,
            ..Self::default()
        }
    }

    fn put(&mut self, disk: &mut dyn Disk, key: &[u8], value: &[u8]) -> Result<(), EngineError> {
        self.reads.clear();
        write::put(self, disk, key, value).map(drop)
    }

    fn keys(&self, no: PageNo) -> Vec<String> {
        let page = &self.pages[index(no)];
        Vec::from_iter(
            (0..page.count()).map(|it| String::from_utf8_lossy(page.key(it).inline).into()),
        )
    }

    fn measure(mut self, disk: &mut dyn Disk, keys: &[String]) -> Result<Shape, EngineError> {
        let mut writes = 0;
        for key in keys {
            self.put(disk, key.as_bytes(), &[0; 100])?;
            writes += BTreeSet::from_iter(self.writes.drain(..)).len();
        }
        self.reads.clear();
        let (root, bounds) = (
            self.root,
            Bounds {
                from: None,
                to: None,
            },
        );
        read::scan(
            &mut self,
            disk,
            root,
            bounds,
            ScanDirection::Forward,
            usize::MAX,
            &mut Vec::new(),
        )?;
        let leaves = self
            .pages
            .iter()
            .filter(|it| it.kind() == Some(Kind::Leaf))
            .count();
        let scanned_pages = BTreeSet::from_iter(self.reads).len();
        Ok(Shape {
            levels: root.height,
            leaves,
            inner_pages: self.pages.len() - leaves,
            scanned_pages,
            writes,
        })
    }
}

impl<const LINKED: bool> ReadPages for Memory<LINKED> {
    const LINKED: bool = LINKED;

    fn page(&mut self, _: &mut dyn Disk, no: PageNo) -> Result<&PageRef, EngineError> {
        self.reads.push(no);
        Ok(&self.pages[index(no)])
    }

    fn is_planted(&self, _: Planted) -> bool {
        false
    }

    fn corrupt(&self, no: PageNo, what: &str) -> EngineError {
        EngineError::corrupt("memory", no.offset(), what)
    }
}

impl<const LINKED: bool> WritePages for Memory<LINKED> {
    fn abbreviates(&self) -> bool {
        self.abbreviates
    }

    fn root(&self) -> Root {
        self.root
    }

    fn set_root(&mut self, root: Root) {
        self.root = root;
    }

    fn own(&mut self, _: &mut dyn Disk, no: PageNo) -> Result<PageNo, EngineError> {
        Ok(no)
    }

    fn page_mut(
        &mut self,
        _: &mut dyn Disk,
        no: PageNo,
        _: Touch,
    ) -> Result<&mut Page, EngineError> {
        self.writes.push(no);
        Ok(PageRef::make_mut(&mut self.pages[index(no)]))
    }

    fn allocate(&mut self, _: &mut dyn Disk) -> Result<PageNo, EngineError> {
        self.pages.push(Page::zeroed().into());
        Ok(PageNo(self.pages.len() as u32))
    }

    fn set(
        &mut self,
        disk: &mut dyn Disk,
        no: PageNo,
        page: Page,
        touch: Touch,
    ) -> Result<(), EngineError> {
        *self.page_mut(disk, no, touch)? = page;
        Ok(())
    }

    fn free(&mut self, _: &mut dyn Disk, _: PageNo) -> Result<(), EngineError> {
        Ok(())
    }
}
