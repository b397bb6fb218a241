//! Writes a schema for a value that has none.

use super::{Language, SourceFile};
use crate::error::Result;
use crate::value::Value;

/// Writes a Protobuf, Thrift or Avro schema for a record. Its top type is called `Root`.
pub fn infer(_language: Language, _value: &Value) -> Result<SourceFile> {
    todo!()
}
