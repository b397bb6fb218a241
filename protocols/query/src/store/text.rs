//! Full-text queries.

use crate::Result;

/// A parsed full-text query, such as `quick AND (fox OR dog*) AND colour~1`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TextQuery {}

impl TextQuery {
    /// Parses a query. The position of an error is relative to `query`.
    pub(crate) fn parse(query: &str) -> Result<Self> {
        todo!()
    }

    /// Returns whether a text satisfies the query.
    pub(crate) fn matches(&self, text: &str) -> bool {
        todo!()
    }
}
