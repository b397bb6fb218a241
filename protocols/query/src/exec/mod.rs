//! The executor.

pub(crate) mod json;

use std::ops::ControlFlow;

use crate::batch::Batch;
use crate::plan::{Expr, Query};
use crate::store::Store;
use crate::{Result, Step, Value};

/// Receives the batches of a result. It also gets an empty batch now and then while a step is busy.
/// It may write to tables that the query does not read.
pub(crate) type Consumer<'a> = dyn FnMut(&mut Store<'_>, Batch) -> Result<ControlFlow<()>> + 'a;

/// Plans and runs a query, and returns its steps.
pub(crate) fn run(
    store: &mut Store<'_>,
    query: Query,
    consumer: &mut Consumer<'_>,
) -> Result<Step> {
    todo!()
}

/// Returns the value of an expression that has no variables or subqueries.
pub(crate) fn constant(expr: &Expr) -> Option<Value> {
    todo!()
}
