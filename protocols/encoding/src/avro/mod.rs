//! Avro.

use crate::error::Result;
use crate::input::Input;
use crate::schema::{Schema, Sources, Typed};
use crate::value::Value;

pub(crate) fn load(_sources: &Sources, _paths: &[String]) -> Result<Schema> {
    todo!()
}

pub(crate) fn encode(_typed: Typed<'_>, _value: &Value) -> Result<Vec<u8>> {
    todo!()
}

pub(crate) fn decode(
    _writer: Typed<'_>,
    _reader: Typed<'_>,
    _input: &mut Input<'_, '_>,
) -> Result<Value> {
    todo!()
}
