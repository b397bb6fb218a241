//! Estimates of how many rows satisfy a condition, and of what reading them costs.

use super::Condition;
use super::statistics::Statistics;
use crate::catalog::Table;
use crate::{Limits, Value};

/// The cost and the order of a way to read a table. See [`super::Estimate`].
pub(crate) struct Access {
    pub(crate) cost: f64,
    pub(crate) order: Vec<(usize, bool)>,
}

/// Makes estimates for one request on one table. Costs are in microseconds.
pub(crate) struct Estimator<'a> {
    pub(crate) table: &'a Table,
    pub(crate) statistics: &'a Statistics,
    pub(crate) limits: &'a Limits,
    /// Whether an operand is unknown. Such a scan is repeated, so it finds pages in the cache.
    pub(crate) is_repeated: bool,
}

impl Access {
    pub(crate) fn unordered(cost: f64) -> Self {
        let order = Vec::new();
        Self { cost, order }
    }
}

impl Estimator<'_> {
    pub(crate) fn rows(&self) -> f64 {
        todo!()
    }

    /// Returns the share of the rows that satisfy all of the conditions.
    pub(crate) fn selectivity<'c>(
        &self,
        conditions: impl IntoIterator<Item = &'c Condition<Option<Value>>>,
    ) -> f64 {
        todo!()
    }

    /// Returns the average size of a column's values in a row, in bytes.
    pub(crate) fn column_bytes(&self, column: usize) -> f64 {
        todo!()
    }

    /// Returns the cost of reading `ranges` separate ranges that hold `entries` entries in total.
    /// The space has `all_entries` entries of `entry_bytes` bytes each. This includes
    /// [`super::ROW_COST`] for each entry.
    pub(crate) fn read_cost(
        &self,
        ranges: f64,
        entries: f64,
        all_entries: f64,
        entry_bytes: f64,
    ) -> f64 {
        todo!()
    }

    /// Returns the cost of fetching some columns of `rows` rows by their locators.
    pub(crate) fn fetch_cost(&self, columns: &[usize], rows: f64) -> f64 {
        super::layout::of(self.table).fetch_cost(self, columns, rows)
    }
}
