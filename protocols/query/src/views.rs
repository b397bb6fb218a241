//! Materialised views.

use std::sync::Arc;

use crate::catalog::Table;
use crate::store::Store;
use crate::{Result, Step, Value};

/// Creates a materialised view and fills it.
pub(crate) fn create(store: &mut Store<'_>, view: Table) -> Result<Step> {
    todo!()
}

/// Recomputes all rows of a materialised view.
pub(crate) fn refresh(store: &mut Store<'_>, view: &Arc<Table>) -> Result<Step> {
    todo!()
}

/// Returns whether any view is updated when `table` changes.
pub(crate) fn follow(store: &Store<'_>, table: &Table) -> bool {
    todo!()
}

/// Updates the views that are kept on write, after rows of `table` were removed and added.
pub(crate) fn apply(
    store: &mut Store<'_>,
    table: &Table,
    removed: &[Vec<Value>],
    added: &[Vec<Value>],
) -> Result<()> {
    todo!()
}

/// Checks that a view that is kept on write holds the rows of its query.
pub(crate) fn verify(store: &mut Store<'_>, view: &Arc<Table>) -> Result<()> {
    todo!()
}
