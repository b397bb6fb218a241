//! Clustered rows.

pub(super) struct Clustered;
