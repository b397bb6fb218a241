//! The effects of a schema change, with proof.
//!
//! [`compare`] gives a [`Verdict`] for each [`Direction`] in which data can cross between an old and
//! a new version. It walks over the pairs of types that meet when one version reads the other's
//! bytes. The rules of the language either prove a pair harmless or raise a *doubt*, which names the
//! worst harm that they cannot exclude and proposes values that might show it.
//!
//! ```text
//! pairs of types ─ rules ─► doubts ─ candidates in a minimal record ─ real codecs ─► findings
//! ```
//!
//! The rules give an upper bound on the harm, and the values that were really encoded and decoded
//! give a lower bound. The verdict is `unknown` unless the two are equal. Each pair of records is
//! visited once, so recursive types are harmless unless some field in the cycle is not.
//!
//! [`replay`] defines harm. A valid value of an enum is one of its symbols, even if the enum is
//! open. Old code that rewrites a record is assumed to change nothing in it.

mod json;
mod replay;
mod report;

pub use replay::{Harm, Replay, replay};
pub use report::{Direction, Finding, Report, Rollout, Root, Verdict, Witness};

use crate::error::Result;
use crate::schema::Schema;

/// The choices that a schema does not make.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The name of the top type, as [`Schema::root`] takes it. By default all roots are compared.
    pub root: Option<String>,
    /// Thrift's protocol. Other languages ignore it.
    pub protocol: ThriftProtocol,
    /// The treatment of unknown fields. By default Protobuf keeps them and the others drop them.
    pub unknown_fields: Option<UnknownFields>,
}

/// A wire format of Thrift.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum ThriftProtocol {
    /// The binary protocol.
    #[default]
    Binary,
    /// The compact protocol.
    Compact,
}

/// The treatment of fields that old code does not know, when it writes a record back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum UnknownFields {
    /// They are written back unchanged.
    Keep,
    /// They are left out.
    Drop,
}

/// Predicts the effects of replacing `old` with `new`.
///
/// It fails if the languages differ, if [`Options::root`] names no type, or if the versions have no
/// root in common.
pub fn compare(_old: &Schema, _new: &Schema, _options: &Options) -> Result<Report> {
    todo!()
}
