//! The picture of replicated logs, with the same entries of each log in one column.

use crate::view::marks::Mark;

/// Logs whose positions are aligned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogsDrawing {
    /// The rules that explain the outcome, such as when a write is acknowledged.
    pub rules: Vec<String>,
    /// The positions that each column stands for, such as `3` or `4–29`.
    pub columns: Vec<String>,
    /// The column that must stay visible if not all of them fit.
    pub focus: usize,
    /// The number of columns, from the first, whose entries are committed.
    pub committed: usize,
    /// The logs.
    pub logs: Vec<Log>,
    /// The faults and changes of leader so far, in order and in a few words each.
    pub events: Vec<String>,
}

/// One replica's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Log {
    /// The replica's name.
    pub name: String,
    /// Its role or its fault.
    pub role: Mark,
    /// The entries that it holds.
    pub held: Vec<LogBox>,
    /// The entries that it has erased.
    pub erased: Vec<LogBox>,
    /// What the erased entries mean, or else what sets this log apart.
    pub mark: Option<Mark>,
}

/// An entry, or consecutive entries of one epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogBox {
    /// The column.
    pub column: usize,
    /// The epoch, which decides the colour.
    pub epoch: u64,
    /// The write, or the number of entries.
    pub words: String,
}
