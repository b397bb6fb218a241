//! The statistics of a table.

use crate::Value;

pub(crate) struct Statistics {
    pub(crate) rows: u64,
    pub(crate) columns: Vec<ColumnStatistics>,
}

pub(crate) struct ColumnStatistics {
    /// Approximately the smallest value other than NULL, or NULL if there is none.
    pub(crate) min: Value,
    pub(crate) max: Value,
    pub(crate) nulls: u64,
}

impl Statistics {
    /// Returns the estimated number of different values in a column, which is at least 1.
    pub(crate) fn distinct(&self, column: usize) -> f64 {
        todo!()
    }
}
