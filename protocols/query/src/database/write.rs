//! Runs commands.

use super::{Report, Sink};
use crate::catalog::Table;
use crate::plan::Command;
use crate::store::Store;
use crate::{Error, Result, Value};

pub(super) fn run(store: &mut Store<'_>, command: Command, sink: &mut dyn Sink) -> Result<Report> {
    todo!()
}

pub(super) fn load<E: From<Error>>(
    store: &mut Store<'_>,
    table: &Table,
    rows: &mut dyn Iterator<Item = Result<Vec<Value>, E>>,
) -> Result<Report, E> {
    todo!()
}
