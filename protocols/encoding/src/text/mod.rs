//! The text formats.

pub(crate) mod csv;
pub(crate) mod json;
pub mod notation;
pub(crate) mod tree;
pub(crate) mod xml;
