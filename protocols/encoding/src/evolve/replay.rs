//! Sends one value from one version to the other through the real codecs.

use super::{Direction, Options};
use crate::error::{Error, Result};
use crate::schema::Typed;
use crate::value::{Path, Value};

/// A value's trip between two versions.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Replay {
    /// The value that was written.
    pub value: Value,
    /// Its encoding.
    pub bytes: Vec<u8>,
    /// The value that the other version read, unless it failed.
    pub read: Option<Value>,
    /// In a rewrite, the bytes that old code wrote back, unless a step failed.
    pub rewritten: Option<Vec<u8>>,
    /// In a rewrite, the value that new code read at the end, unless a step failed.
    pub reread: Option<Value>,
    /// The harm, if there was any.
    pub harm: Option<Harm>,
}

/// The damage to one value.
#[derive(Clone, Debug, PartialEq)]
pub enum Harm {
    /// The last reader saw something else at this position of the written value.
    Lossy(Path),
    /// The first step whose result is missing from the [`Replay`] failed with this error.
    Error(Error),
}

/// Encodes a value and decodes it with the other version. The value must be in canonical form for
/// its writer, which is `old` in the backward direction and `new` in the others.
pub fn replay(
    _old: Typed<'_>,
    _new: Typed<'_>,
    _direction: Direction,
    _value: &Value,
    _options: &Options,
) -> Result<Replay> {
    todo!()
}
