//! Aligns text in columns.

pub use seedbed_text::wrap::wrap;
use unicode_width::UnicodeWidthStr;

/// The space between two columns.
pub(crate) const GAP: &str = "  ";

/// The width beyond which a cell does not widen its column. A longer cell is still shown in full.
const WIDTH_MAX: usize = 60;

/// The widths and alignments of a table's columns.
#[derive(Debug, Default)]
pub(crate) struct Grid {
    widths: Vec<usize>,
    pub(crate) is_right_aligned: Vec<bool>,
}

impl Grid {
    /// Widens the columns to fit a row.
    pub(crate) fn fit(&mut self, row: &[impl AsRef<str>]) {
        self.widths.resize(row.len().max(self.widths.len()), 1);
        for (width, cell) in self.widths.iter_mut().zip(row) {
            *width = cell.as_ref().width().clamp(*width, WIDTH_MAX);
        }
    }

    /// Returns the width of a row that fills every column.
    pub(crate) fn width(&self) -> usize {
        let padded: usize = self.widths.iter().map(|width| width + GAP.len()).sum();
        padded.saturating_sub(GAP.len())
    }

    /// Appends a row and a line break.
    pub(crate) fn push_row(&self, row: &[impl AsRef<str>], out: &mut String) {
        // Spaces are written only before text, so that no line ends with padding.
        let mut spaces = 0;
        for (column, (cell, width)) in row.iter().zip(&self.widths).enumerate() {
            let cell = cell.as_ref();
            let padding = width.saturating_sub(cell.width());
            let is_right_aligned = self.is_right_aligned.get(column) == Some(&true);
            let before = if is_right_aligned { padding } else { 0 };
            spaces += before;
            if !cell.is_empty() {
                out.extend(std::iter::repeat_n(' ', std::mem::take(&mut spaces)));
                out.push_str(cell);
            }
            spaces += padding - before + GAP.len();
        }
        out.push('\n');
    }

    /// Appends the line below the headings.
    pub(crate) fn push_rule(&self, out: &mut String) {
        let rules: Vec<String> = self.widths.iter().map(|&it| "─".repeat(it)).collect();
        self.push_row(&rules, out);
    }
}
