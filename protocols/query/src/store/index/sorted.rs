//! The sorted index.

pub(super) struct Sorted;
