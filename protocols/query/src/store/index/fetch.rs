//! Fetches the rows that an index has found.

use std::sync::Arc;

use crate::Result;
use crate::catalog::Table;
use crate::store::Cursor;
use crate::store::kv::Kv;
use crate::store::layout::Locator;

/// The locators that a search finds, in any order, each once.
pub(crate) trait Locators {
    /// Returns more locators, preferably about `wanted` of them, or `None` at the end.
    fn next(&mut self, kv: &mut Kv<'_>, wanted: usize) -> Result<Option<Vec<Locator>>>;
}

impl Locators for Vec<Locator> {
    fn next(&mut self, _: &mut Kv<'_>, _: usize) -> Result<Option<Vec<Locator>>> {
        Ok((!self.is_empty()).then(|| std::mem::take(self)))
    }
}

/// Returns a cursor over some columns of the rows that a search finds.
pub(crate) fn rows(
    table: &Arc<Table>,
    columns: Vec<usize>,
    locators: impl Locators + 'static,
) -> Box<dyn Cursor> {
    todo!()
}
