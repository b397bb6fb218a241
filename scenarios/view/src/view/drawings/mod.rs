//! The typed contents of the pictures that stand for sections in a lesson. Reports and panels keep
//! the section's table, which has more rows.

/// The picture of a [section](super::ProtocolSection).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Drawing {}
