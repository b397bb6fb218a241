//! Tables. `table_layout.rs` lays them out as text.

use serde::Serialize;

/// Rows and columns of text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct TableView {
    /// From left to right.
    pub columns: Vec<TableColumn>,
    /// From the top. Each has a cell for each column.
    pub rows: Vec<TableRow>,
}

/// A column of a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
#[non_exhaustive]
pub struct TableColumn {
    /// Its heading.
    pub title: String,
    /// How it is laid out.
    #[serde(skip)]
    pub style: ColumnStyle,
}

/// How a column is laid out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ColumnStyle {
    /// Words, which may wrap.
    Text,
    /// Words that are left out if the table is too wide.
    Optional,
    /// A time or a number, on one line and aligned to the right.
    Number,
    /// Characters that form a drawing. A cell's second line is repeated while the other cells wrap.
    Drawing,
}

/// A row of a table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
#[non_exhaustive]
pub struct TableRow {
    /// From left to right.
    pub cells: Vec<TableCell>,
    /// Whether it is kept longer than the others if there are too few lines.
    #[serde(skip)]
    pub is_notable: bool,
}

/// A text that can be understood without its tone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct TableCell {
    /// What it says.
    pub text: String,
    /// What colour adds to it.
    pub tone: Tone,
}

/// The kind of news that a text gives. A greater one deserves more attention.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Tone {
    /// Of little importance.
    Quiet,
    /// Neither good nor bad.
    #[default]
    Plain,
    /// As it should be.
    Good,
    /// Unusual, or not decided yet.
    Warning,
    /// Something went wrong.
    Bad,
}

/// A table as lines of text.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TableLines {
    /// The pieces of each line, including their padding. Control characters are written out.
    pub lines: Vec<Vec<TableCell>>,
    /// How many rows were left out.
    pub omitted_rows: usize,
}

impl TableColumn {
    /// A column with this heading.
    pub fn new(title: impl Into<String>, style: ColumnStyle) -> Self {
        let title = title.into();
        Self { title, style }
    }
}

impl TableRow {
    /// A row that is not notable.
    pub fn new(cells: Vec<TableCell>) -> Self {
        Self {
            cells,
            is_notable: false,
        }
    }

    /// Sets whether the row is kept longer than others when there are too few lines.
    pub fn with_notable(self, is_notable: bool) -> Self {
        Self { is_notable, ..self }
    }
}

impl TableCell {
    /// A cell with this text.
    pub fn new(text: impl Into<String>, tone: Tone) -> Self {
        let text = text.into();
        Self { text, tone }
    }
}

impl TableView {
    /// A table with these columns and rows.
    pub fn new(columns: Vec<TableColumn>, rows: Vec<TableRow>) -> Self {
        Self { columns, rows }
    }

    /// All cells, row by row.
    pub fn cells(&self) -> impl Iterator<Item = &TableCell> + Clone {
        self.rows.iter().flat_map(|it| &it.cells)
    }
}
