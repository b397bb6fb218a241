//! The R-tree.

pub(super) struct RTree;
