//! What a replica keeps its keys in, ready to be drawn: amplification, facts in words, and the engine's structure as rows
//! of boxes or as a tree of pages.
//!
//! ```text
//!   engines whose files are written from front to back     [Bars]     B-trees                              [TreeView]
//!
//!   memtable  ██████▒▒▒▒▒▒   812 of 1024 bytes                        root    [▃]           1 page
//!   level 0   ███14███  ██12█████   2 of 3 runs                       leaves  [▅][▇][▂]     3 pages, 58 % full
//!   level 1   ██7██ ███9███ ██8██   3.8 of 4 KiB                      path    page 1 → page 4
//! ```
//!
//! Rows of boxes are those of [`boxes`](super::boxes); their places are thousandths, so that whoever draws scales them to the room
//! there is.

use seedbed_sim::{Instant, NodeId};

use super::boxes::{BarsView, FactView, RowView};

/// What one replica keeps its keys in.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StorageView {
    /// The replica.
    pub node: NodeId,
    /// Its name.
    pub name: String,
    /// The engine's name, as scenario files have it.
    pub engine: String,
    /// One line on this kind of engine.
    pub about: String,
    /// The engine as it is now; `None` while the replica does not run: its memory is gone then, and what its disk holds
    /// shows when it is opened again.
    pub inside: Option<InsideView>,
    /// What happened inside it of late, such as flushes, merges and checkpoints, the latest first.
    pub events: Vec<EventView>,
}

/// Something that happened inside an engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventView {
    /// When.
    pub at: Instant,
    /// What, in words.
    pub text: String,
}

/// An engine as it is now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InsideView {
    /// Bytes written to files for each byte that users gave.
    pub write: Ratio,
    /// Bytes read from files for each byte that users got.
    pub read: Ratio,
    /// Bytes in files for each byte that lives.
    pub space: Ratio,
    /// More about it, in the order in which it should be read.
    pub facts: Vec<FactView>,
    /// What it is made of.
    pub shape: ShapeView,
}

/// Amplification: how much the disk has to do for what users see, since the engine was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ratio {
    /// So many bytes of the disk …
    pub bytes: u64,
    /// … for so many of users; `None` where the engine does not know.
    pub per_bytes: Option<u64>,
    /// Whether the bytes of users are estimated.
    pub is_estimate: bool,
}

impl Ratio {
    /// The ratio in hundredths; `None` where there is nothing to divide by.
    pub fn hundredths(self) -> Option<u64> {
        let per = self.per_bytes.filter(|&per| per > 0)?;
        let hundredths = u128::from(self.bytes) * 100 / u128::from(per);
        Some(u64::try_from(hundredths).unwrap_or(u64::MAX))
    }
}

/// What an engine is made of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShapeView {
    /// Nothing that could be drawn: a map in memory.
    Plain,
    /// Rows of boxes.
    Bars(BarsView),
    /// A tree of pages.
    Tree(TreeView),
}

/// A tree of pages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TreeView {
    /// The levels, the root's first.
    pub levels: Vec<TreeLevelView>,
    /// The pages that the last operation looked at, one list for each time that it began at the root.
    pub paths: Vec<Vec<PageView>>,
    /// Pages of the file that the tree uses, those that wait for snapshots to go, and those that are free.
    pub use_of_file: RowView,
}

/// One level of a tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TreeLevelView {
    /// `root`, `inner`, `leaves`.
    pub name: String,
    /// How many pages it has and how full they are.
    pub note: String,
    /// Its pages in the order of keys: all, or those around the one that the last operation looked at.
    pub pages: Vec<PageView>,
    /// How many stand before these.
    pub before: u64,
    /// How many stand after these.
    pub after: u64,
    /// How many pages are filled up to a tenth, two tenths, and so on.
    pub fills: [u64; 10],
}

/// A page of a tree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageView {
    /// Its number.
    pub page: u32,
    /// How full it is, in thousandths; `None` for a page that is not in memory.
    pub fill_per_mille: Option<u64>,
    /// Whether the file has something else.
    pub is_dirty: bool,
    /// Whether the last operation looked at it.
    pub is_on_path: bool,
    /// All about it: `leaf, 32 rows, 2.1 KiB of 4.0 KiB`.
    pub words: String,
}

/// Bytes for people: `812 bytes`, `3.4 KiB`.
pub fn bytes(count: u64) -> String {
    let scaled = |shift: u32| count as f64 / (1_u64 << shift) as f64;
    match count {
        1 => "1 byte".to_owned(),
        0..1024 => format!("{count} bytes"),
        1024..0x10_0000 => format!("{:.1} KiB", scaled(10)),
        0x10_0000..0x4000_0000 => format!("{:.1} MiB", scaled(20)),
        _ => format!("{:.1} GiB", scaled(30)),
    }
}
