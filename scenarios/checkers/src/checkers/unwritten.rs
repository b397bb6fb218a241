//! Why a value that an operation saw comes from no successful write: it is a list of siblings, its write failed, or it has none.

use std::collections::BTreeMap;

use super::story::quote_update;
use crate::history::{Function, History, Operation, OperationId, Value};

/// The writes of the siblings that a read returned. Empty unless the result is a list that nobody wrote whole, and somebody wrote
/// each element.
pub(super) fn sibling_writes(history: &History, read: &Operation) -> Vec<OperationId> {
    let key = history.key_id(read.id);
    let unwritten = read
        .returned()
        .filter(|it| history.find_write(key, it).is_none());
    let siblings = unwritten.and_then(Value::as_list).unwrap_or_default();
    let writes: Option<Vec<OperationId>> = siblings
        .iter()
        .map(|it| history.find_write(key, it))
        .collect();
    writes.unwrap_or_default()
}

/// A failed update whose value or element `observer` saw, although no other update can have supplied it. O(n log n).
pub(super) fn failed_source(
    history: &History,
    observer: &Operation,
    initial: Option<&Value>,
) -> Option<OperationId> {
    let seen = match &observer.function {
        Function::CompareAndSet { expected, .. } => expected.as_ref().filter(|_| observer.is_ok()),
        Function::Contains(element) => {
            (observer.returned() == Some(&Value::Bool(true))).then_some(element)
        }
        _ => observer.returned(),
    }?;
    let mut candidates: BTreeMap<&Value, Option<OperationId>> =
        with_elements(seen).map(|value| (value, None)).collect();
    for value in initial.into_iter().flat_map(with_elements) {
        candidates.remove(value);
    }
    let key = history.key_id(observer.id);
    for update in history.operations() {
        if history.key_id(update.id) != key || update.id == observer.id {
            continue;
        }
        let Some(value) = supplied(update) else {
            continue;
        };
        if !update.is_fail() {
            for value in with_elements(value) {
                candidates.remove(value);
            }
        } else if let Some(failed) = candidates.get_mut(value) {
            // Prefer the latest update that began in time.
            let is_in_time = Some(history.invoked(update.id)) < history.completed(observer.id);
            if is_in_time || failed.is_none() {
                *failed = Some(update.id);
            }
        }
    }
    candidates.into_values().flatten().min()
}

/// Why a read of siblings violates a guarantee of registers, as half a sentence.
pub(super) fn siblings_reason(count: usize) -> String {
    format!("these are {count} siblings, and a register has only one value at a time")
}

/// Why the value of a failed update must not be seen, as half a sentence.
pub(super) fn failed_reason(failed: &Operation) -> String {
    format!("{} failed, so it must have no effect", quote_update(failed))
}

fn supplied(update: &Operation) -> Option<&Value> {
    match &update.function {
        Function::Append(it) | Function::Insert(it) | Function::Enqueue(it) => Some(it),
        function => function.written(),
    }
}

fn with_elements(value: &Value) -> impl Iterator<Item = &Value> {
    std::iter::once(value).chain(value.as_list().unwrap_or_default())
}
