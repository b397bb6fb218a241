//! Tables and indexes as keys in storage engines.

mod columns;
mod estimate;
mod index;
mod key;
mod kv;
mod layout;
mod request;
mod row;
mod statistics;
pub(crate) mod text;

use std::sync::Arc;

use seedbed_sim::Disk;

pub use columns::encodings;
pub(crate) use request::{Condition, Estimate, Path, ROW_COST, ROW_NUMBER, Request, Test};

use crate::batch::Batch;
use crate::catalog::{Catalog, Column, Index, Table, View};
use crate::{Cost, Footprint, Options, Region, Result, Value};

/// The tables on one disk.
///
/// Changes belong to the current statement. Reads see them at once, and they become durable together
/// in [`Store::commit`]. After an error, the caller must call [`Store::roll_back`].
pub(crate) struct Store<'d> {
    kv: kv::Kv<'d>,
    pub(crate) options: Options,
    catalog: Catalog,
}

/// A scan in progress. Its table must not change while it is in use, but other tables may.
pub(crate) trait Cursor {
    /// Returns the next rows, or `None` at the end. A batch may be empty. The first batches are
    /// small where that is cheaper, because a caller may stop early.
    fn next(&mut self, store: &mut Store<'_>) -> Result<Option<Batch>>;
}

/// A row as it is stored.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct StoredRow {
    pub(crate) values: Vec<Value>,
    /// The value of the column [`ROW_NUMBER`].
    pub(crate) number: i64,
}

impl<'d> Store<'d> {
    /// Opens the tables on a disk, and undoes a statement that a crash interrupted.
    pub(crate) fn open(disk: &'d mut dyn Disk, options: Options) -> Result<Self> {
        todo!()
    }

    pub(crate) fn catalog(&self) -> &Catalog {
        &self.catalog
    }

    /// Returns the number of rows in a table.
    pub(crate) fn row_count(&self, table: &Table) -> u64 {
        todo!()
    }

    /// Returns the estimated number of different values in a column, which is at least 1.
    pub(crate) fn distinct_count(&self, table: &Table, column: usize) -> f64 {
        todo!()
    }

    /// Returns the estimated share of a table's rows that satisfy all of the conditions.
    pub(crate) fn selectivity(
        &self,
        table: &Table,
        conditions: &[Condition<Option<Value>>],
    ) -> f64 {
        todo!()
    }

    /// Returns the paths that can serve a request, starting with [`Path::Table`]. Reads nothing.
    pub(crate) fn paths(&self, table: &Table, request: &Request<Option<Value>>) -> Vec<Estimate> {
        todo!()
    }

    /// Describes a path for a plan, such as `heap` or `covering index by_date`.
    pub(crate) fn describe(
        &self,
        table: &Table,
        path: Path,
        request: &Request<Option<Value>>,
    ) -> String {
        todo!()
    }

    /// Starts a scan along one of the [`Store::paths`].
    pub(crate) fn scan(
        &mut self,
        table: &Arc<Table>,
        path: Path,
        request: Request<Value>,
    ) -> Result<Box<dyn Cursor>> {
        todo!()
    }

    /// Creates a table with its indexes, and returns its definition as the catalog holds it.
    pub(crate) fn create_table(&mut self, table: Table) -> Result<Arc<Table>> {
        todo!()
    }

    /// Drops a table and its indexes. Fails if a foreign key or a view refers to it.
    pub(crate) fn drop_table(&mut self, table: &Table) -> Result<()> {
        todo!()
    }

    /// Adds a column without rewriting any row.
    pub(crate) fn add_column(&mut self, table: &Table, column: Column) -> Result<()> {
        todo!()
    }

    pub(crate) fn create_index(&mut self, table: &Table, index: Index) -> Result<()> {
        todo!()
    }

    pub(crate) fn drop_index(&mut self, name: &str) -> Result<()> {
        todo!()
    }

    pub(crate) fn create_view(&mut self, view: View) -> Result<()> {
        todo!()
    }

    /// Drops a virtual view. Fails if another view refers to it.
    pub(crate) fn drop_view(&mut self, name: &str) -> Result<()> {
        todo!()
    }

    /// Inserts a row, after converting its values in place to the types of the columns and checking
    /// the constraints. NULL in a single INTEGER primary key becomes the next unused number.
    pub(crate) fn insert(&mut self, table: &Arc<Table>, row: &mut [Value]) -> Result<()> {
        todo!()
    }

    /// Replaces rows, and converts the new values in place. Constraints apply to the final state, so
    /// the order of the rows does not matter.
    pub(crate) fn update(
        &mut self,
        table: &Arc<Table>,
        rows: &mut [(StoredRow, Vec<Value>)],
    ) -> Result<()> {
        todo!()
    }

    /// Deletes rows. Constraints apply to the final state.
    pub(crate) fn delete(&mut self, table: &Arc<Table>, rows: &[StoredRow]) -> Result<()> {
        todo!()
    }

    /// Deletes all rows of a materialised view.
    pub(crate) fn clear(&mut self, table: &Arc<Table>) -> Result<()> {
        todo!()
    }

    /// Merges a table's buffered rows, commits, and compacts the table's engine.
    pub(crate) fn vacuum(&mut self, table: &Arc<Table>) -> Result<()> {
        todo!()
    }

    /// Makes the current statement's changes durable, and does the engine's due background work.
    /// Returns the size of the keys and values that the statement wrote to each region.
    pub(crate) fn commit(&mut self) -> Result<Vec<(Region, u64)>> {
        todo!()
    }

    /// Discards the current statement's changes, including those to the catalog.
    pub(crate) fn roll_back(&mut self) -> Result<()> {
        todo!()
    }

    /// Returns the total cost since the store was opened. This is cheap.
    pub(crate) fn cost(&self) -> Cost {
        todo!()
    }

    /// Writes everything that the engines have deferred, such as dirty pages and memtables.
    pub(crate) fn settle(&mut self) -> Result<()> {
        todo!()
    }

    /// Settles the engines and empties their caches.
    pub(crate) fn empty_caches(&mut self) -> Result<()> {
        todo!()
    }

    /// Returns the total size of the files on the disk.
    pub(crate) fn stored_bytes(&self) -> u64 {
        todo!()
    }

    /// Forgets which keys have been read, and records those that are read from now on.
    pub(crate) fn trace_reads(&mut self) {
        todo!()
    }

    /// Returns the regions of a table, with the parts that were read since [`Store::trace_reads`].
    pub(crate) fn footprints(&mut self, table: &Table) -> Result<Vec<Footprint>> {
        todo!()
    }

    /// Checks that a table's indexes hold exactly its rows, and that its row count is right.
    pub(crate) fn verify(&mut self, table: &Arc<Table>) -> Result<()> {
        todo!()
    }
}
