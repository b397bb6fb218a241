//! The full-text index.

pub(super) struct Terms;
