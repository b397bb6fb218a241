//! JSON Schema.

use crate::error::Result;
use crate::schema::{Schema, Sources, Typed};
use crate::value::Value;

pub(crate) fn load(_sources: &Sources, _paths: &[String]) -> Result<Schema> {
    todo!()
}

pub(crate) fn validate(_typed: Typed<'_>, _value: &Value) -> Result<()> {
    todo!()
}
