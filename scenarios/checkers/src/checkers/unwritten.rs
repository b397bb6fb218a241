//! Explanations for an observed value that no successful write produced. Such a value is a list of
//! siblings, the value of a failed write, or a value that was never written.

use seedbed_ordered::SortedMap;
use seedbed_text::{Text, text};

use super::story::quote_update;
use crate::history::{Function, History, Operation, OperationId, Value};

/// Returns the writes that produced the siblings in a read's result. The result counts as siblings
/// if it is a list whose elements were each written separately but never as a whole list.
/// Otherwise, no writes are returned.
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

/// Returns a failed update if `observer` saw its value or element and no other update could have
/// supplied that value or element. This takes O(n log n) time.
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
    let mut candidates: SortedMap<&Value, Option<OperationId>> =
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
            // Prefer the latest update that began before the observer completed.
            let is_in_time = Some(history.invoked(update.id)) < history.completed(observer.id);
            if is_in_time || failed.is_none() {
                *failed = Some(update.id);
            }
        }
    }
    candidates.into_values().flatten().min()
}

/// Returns a sentence fragment that explains why a read of siblings violates a register's
/// guarantee.
pub(super) fn siblings_reason(count: usize) -> Text {
    text!("these are {count} siblings, and a register has only one value at a time")
}

/// Returns a sentence fragment that explains why the value of a failed update must not be visible.
pub(super) fn failed_reason(failed: &Operation) -> Text {
    text!("{} failed, so it must have no effect", quote_update(failed))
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
