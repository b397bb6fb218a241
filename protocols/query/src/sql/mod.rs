//! SQL.

use std::ops::Range;

use crate::catalog::{Catalog, Definition};
use crate::plan::{Command, Query};
use crate::{Options, Result};

/// A parsed statement.
#[derive(Clone, Debug)]
pub struct Statement {}

/// Parses statements that are separated by semicolons.
///
/// # Errors
/// Returns the first syntax error, with its position in `text`.
pub fn parse(text: &str) -> Result<Vec<Statement>> {
    todo!()
}

impl Statement {
    /// Returns the byte range of the statement in the text that it was parsed from.
    pub fn span(&self) -> Range<usize> {
        todo!()
    }

    /// Returns whether the statement only reads.
    pub fn is_query(&self) -> bool {
        todo!()
    }

    /// Resolves the statement's names and translates it into plans.
    pub(crate) fn bind(&self, catalog: &Catalog, options: &Options) -> Result<Command> {
        todo!()
    }
}

/// Translates the query of a view into a plan.
pub(crate) fn bind_definition(definition: &Definition, catalog: &Catalog) -> Result<Query> {
    todo!()
}
