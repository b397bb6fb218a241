//! What users read, whatever the type.

use bytes::Bytes;

/// The content of a [`Value`](super::Value), without what only replicas need to know.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Content {
    /// Of a counter.
    Number(i128),
    /// Of a register: none if nobody has written it, and several if writes were concurrent.
    Values(Vec<Bytes>),
    /// Of a set, sorted.
    Elements(Vec<Bytes>),
    /// Of a map, sorted by name. A name comes once for each type that it has.
    Fields(Vec<(Bytes, Content)>),
}

impl Content {
    pub(super) fn values<'a>(values: impl IntoIterator<Item = &'a Bytes>) -> Self {
        Self::Values(values.into_iter().cloned().collect())
    }

    pub(super) fn elements<'a>(elements: impl IntoIterator<Item = &'a Bytes>) -> Self {
        Self::Elements(elements.into_iter().cloned().collect())
    }
}
