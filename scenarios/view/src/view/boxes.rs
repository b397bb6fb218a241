//! Rows of boxes, and facts in words: what engines and sections are drawn as.
//!
//! ```text
//!   level 1    ██7██ ███9███ ██8██   3.8 of 4 KiB        name, boxes, note
//!   level 2    ██5██  ██6██          2.1 of 40 KiB
//!
//!   cache      hit 93 of 100 reads                       facts
//! ```

use serde::Serialize;

/// Rows of boxes: files, memtables and runs, from what is newest to what is oldest, or what each replica has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BarsView {
    /// What boxes stand for.
    pub legend: Vec<(PartKind, &'static str)>,
    /// What their places and widths mean; may be empty.
    pub scale: String,
    /// The rows from top to bottom.
    pub rows: Vec<RowView>,
}

/// One row of boxes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RowView {
    /// What it is called: `level 1`. A row without a name belongs to the one above it and says more about its places.
    pub name: String,
    /// How large it is, and how far that is from its limit; how a replica stands.
    pub note: String,
    /// Its boxes from left to right.
    #[serde(rename = "boxes")]
    pub parts: Vec<PartView>,
    /// Whether it is one of many like it, and goes before the others where there is little room.
    #[serde(skip)]
    pub may_go: bool,
}

/// One box.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PartView {
    /// What it stands for.
    pub kind: PartKind,
    /// How much it is, in what its row counts: bytes, pages of a file, or entries of a log.
    #[serde(skip)]
    pub size: u64,
    /// Where it begins: in thousandths of the row, or as the section says that it is part of.
    pub from: u64,
    /// Where it ends: the first place that no longer belongs to it.
    pub to: u64,
    /// A name short enough to stand in the box; may be empty.
    pub label: String,
    /// All about it.
    pub words: String,
}

/// What a box stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum PartKind {
    /// What is in use.
    Live,
    /// What is in use too, told apart from what is live beside it: the entries of another epoch.
    Other,
    /// What background work is reading now.
    Busy,
    /// What is there for now: tombstones, changes that are only in memory or not durable yet.
    Mark,
    /// What nobody needs any more.
    Dead,
    /// What contradicts the others.
    Wrong,
}

/// One line about an engine, or about what a section shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FactView {
    /// What it is about, in a word: `holds`, `cache`, `doing`.
    #[serde(rename = "name")]
    pub label: String,
    /// The line.
    #[serde(rename = "value")]
    pub text: String,
    /// Whether it tells of work that is under way.
    #[serde(skip)]
    pub is_under_way: bool,
    /// Lower ranks are kept longer where there is little room.
    #[serde(skip)]
    pub rank: u8,
}
