//! The user-visible content of a value of any data type.

use bytes::Bytes;

/// The content of a [`Value`](super::Value), without its replication metadata.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Content {
    /// The value of a counter.
    Number(i128),
    /// The values of a register. The list is empty if the register was never written, and has
    /// several values if writes were concurrent.
    Values(Vec<Bytes>),
    /// The elements of a set, in sorted order.
    Elements(Vec<Bytes>),
    /// The fields of a map, sorted by name. A name appears once for each type that it is used with.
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
