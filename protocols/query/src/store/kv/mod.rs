//! Keys and values on the engines, changed in atomic statements.

mod space;

use bytes::Bytes;
use seedbed_storage::Row;

pub(crate) use space::{KeyRange, Space};

use crate::{Limits, Planted, Result};

/// The engines of one disk. Reads see the current statement's changes. All keys are relative to a
/// [`Space`].
pub(crate) struct Kv<'d> {
    disk: &'d mut dyn seedbed_sim::Disk,
    pub(crate) limits: Limits,
    pub(crate) planted: Option<Planted>,
    /// The number of rows and index entries that were decoded. Whoever decodes them adds to it.
    pub(crate) rows_examined: u64,
}

/// A position in a range of keys. Changes may be made while it is in use.
pub(crate) struct Scan {}

impl Kv<'_> {
    pub(crate) fn get(&mut self, space: Space, key: &[u8]) -> Result<Option<Bytes>> {
        todo!()
    }

    /// Returns the first entry in a range.
    pub(crate) fn first(&mut self, space: Space, range: &KeyRange) -> Result<Option<Row>> {
        todo!()
    }

    /// Returns the last entry in a range.
    pub(crate) fn last(&mut self, space: Space, range: &KeyRange) -> Result<Option<Row>> {
        todo!()
    }

    /// Sets a key. Fails if the key or the value is too long for the engines.
    pub(crate) fn put(&mut self, space: Space, key: &[u8], value: impl Into<Bytes>) -> Result<()> {
        todo!()
    }

    pub(crate) fn delete(&mut self, space: Space, key: &[u8]) -> Result<()> {
        todo!()
    }

    pub(crate) fn delete_range(&mut self, space: Space, range: &KeyRange) -> Result<()> {
        todo!()
    }
}

impl Scan {
    pub(crate) fn new(space: Space, range: &KeyRange) -> Self {
        todo!()
    }

    /// Returns the next entries in key order, at most `limit` of them. Returns none only at the end.
    pub(crate) fn next(&mut self, kv: &mut Kv<'_>, limit: usize) -> Result<Vec<Row>> {
        todo!()
    }
}
