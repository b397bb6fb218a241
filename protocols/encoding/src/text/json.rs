//! JSON.

use crate::error::Result;
use crate::input::Input;
use crate::value::Value;

pub(crate) fn encode(_value: &Value) -> Result<Vec<u8>> {
    todo!()
}

pub(crate) fn decode(_input: &mut Input<'_, '_>) -> Result<Value> {
    todo!()
}
