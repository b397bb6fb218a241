//! Sorted lists of locators, stored in chunks. No list's name may be a prefix of another's. The key
//! of a chunk is the list's name followed by the chunk's first locator.

use bytes::Bytes;
use seedbed_storage::Row;

use crate::Result;
use crate::store::kv::{Kv, Space};
use crate::store::layout::Locator;

/// Changes the lists in a space. Changes are held back, so that a chunk is rewritten once for many.
pub(crate) struct ListWriter {}

impl ListWriter {
    pub(crate) fn new(space: Space) -> Self {
        todo!()
    }

    pub(crate) fn add(&mut self, kv: &mut Kv<'_>, name: &[u8], locator: &Locator) -> Result<()> {
        todo!()
    }

    pub(crate) fn remove(&mut self, kv: &mut Kv<'_>, name: &[u8], locator: &Locator) -> Result<()> {
        todo!()
    }

    /// Writes the changes that were held back.
    pub(crate) fn flush(&mut self, kv: &mut Kv<'_>) -> Result<()> {
        todo!()
    }
}

/// Returns the name of the list to which a chunk belongs.
pub(crate) fn name(chunk: &Row) -> Result<Bytes> {
    todo!()
}

/// Returns the locators in a chunk, in ascending order.
pub(crate) fn locators(chunk: &Row) -> Result<Vec<Locator>> {
    todo!()
}
