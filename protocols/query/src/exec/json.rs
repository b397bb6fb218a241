//! Paths into JSON documents.

use crate::Value;

pub(crate) fn extract_scalar(document: &Value, path: &[Value]) -> Value {
    todo!()
}
