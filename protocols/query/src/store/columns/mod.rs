//! Column storage.

pub(crate) struct ColumnLayout;

pub(crate) struct ColumnCopy;
