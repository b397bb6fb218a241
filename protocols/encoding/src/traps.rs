//! Warnings about values that a format does not carry faithfully.

use crate::codec::Format;
use crate::value::{Path, Value};

/// A way in which a reader may see something other than the value that was written.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Trap {
    /// A name for programs, such as `integer-precision`.
    pub name: &'static str,
    /// The first value that is affected.
    pub path: Path,
    /// The number of values that are affected.
    pub count: usize,
    /// What happens, in full sentences.
    pub message: String,
}

/// Finds the traps that a format has for a value. Each kind of trap is reported once.
pub fn traps(_format: Format, _value: &Value) -> Vec<Trap> {
    todo!()
}
