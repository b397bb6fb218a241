//! The effects of a schema change.
