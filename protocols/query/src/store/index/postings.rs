//! The postings index.

pub(super) struct Postings;
