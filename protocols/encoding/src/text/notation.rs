//! Seedbed's notation for values: JSON with exact integers.
//!
//! Bytes are `{"$hex":"ff"}`, a map is a list of `[key, value]` pairs, and a float that is not
//! finite is `"NaN"`, `"Infinity"` or `"-Infinity"`. A record's unknown Protobuf fields are the
//! bytes in its member `$unknown`.

use std::ops::Range;

use crate::error::Result;
use crate::value::{Path, Value};

/// Reads a value. Maps and floats that are not finite need [`Schema::conform`](crate::Schema::conform).
pub fn parse(_text: &str) -> Result<Value> {
    todo!()
}

/// Finds the value at `path` in a text that [`parse`] accepts, or the nearest value around it.
pub fn locate(_text: &str, _path: &Path) -> Range<usize> {
    todo!()
}

/// Writes a value on one line.
pub fn write(_value: &Value) -> String {
    todo!()
}

/// Writes a value with indentation. Parts that fit in `width` columns stay on one line.
pub fn write_indented(_value: &Value, _width: usize) -> String {
    todo!()
}

/// Writes bytes as lower-case hexadecimal digits.
pub fn hex(_bytes: &[u8]) -> String {
    todo!()
}

/// Reads hexadecimal digits. White space, commas, colons, `0x` and `\x` may separate the bytes.
pub fn parse_hex(_text: &str) -> Result<Vec<u8>> {
    todo!()
}
