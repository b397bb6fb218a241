//! Converts a value as a user writes it to the canonical form of a type.

use super::{Schema, Type};
use crate::error::Result;
use crate::value::Value;

impl Schema {
    /// Checks a value against a type, and returns it in [canonical form](Value).
    pub fn conform(&self, _ty: &Type, _value: &Value) -> Result<Value> {
        todo!()
    }
}
