//! The rules of JSON Schema.

use super::{Direction, Finding, UnknownFields};
use crate::schema::Typed;
use crate::value::Value;

/// Lists everything that the rules cannot prove harmless. Each finding has no witness, and its
/// verdict is the worst harm that is possible. It comes with whole values that might show the harm.
pub(super) fn doubts(
    _old: Typed<'_>,
    _new: Typed<'_>,
    _direction: Direction,
    _unknown_fields: UnknownFields,
) -> Vec<(Finding, Vec<Value>)> {
    todo!()
}

/// Removes the properties that the schema does not describe from a valid value.
pub(super) fn drop_unknown(_typed: Typed<'_>, _value: &mut Value) {
    todo!()
}
