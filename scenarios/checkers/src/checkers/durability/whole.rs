//! Durability of whole values, which are written, compared and deleted.

use std::sync::Arc;

use seedbed_ordered::SortedMap;

use crate::checkers::conflicts::objects::shown;
use crate::history::{Completion, History, KeyId, Operation, OperationId, Place, Value};

use super::{Defect, FinalState, FinalValue, lost_update, phantom};

/// The facts that the history establishes about one key.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct KeyFacts {
    /// The most recently invoked acknowledged update.
    pub(super) floor: Option<OperationId>,
    /// The latest position at which a delete may have taken effect.
    pub(super) deleted: Option<Place>,
    /// Whether `floor` was found to be lost during the run.
    pub(super) is_lost: bool,
}

/// Returns the facts about each key that was used or is stored, sorted by name.
pub(super) fn gather<'a>(
    history: &'a History,
    state: &'a FinalState,
) -> SortedMap<&'a str, KeyFacts> {
    let mut by_id = vec![KeyFacts::default(); history.key_count()];
    for operation in history.operations().filter(|o| o.is_update()) {
        let facts = &mut by_id[history.key_id(operation.id).0 as usize];
        if operation.is_ok() {
            facts.floor = Some(operation.id);
        }
        if operation.written().is_none() {
            facts.deleted = facts.deleted.max(may_take_effect_until(history, operation));
        }
    }
    let used = (0_u32..).map(KeyId).zip(&by_id);
    let mut keys: SortedMap<&str, KeyFacts> = used
        .map(|(id, facts)| (&**history.key_name(id), *facts))
        .collect();
    // Replicas that agree share their contents.
    let runs = state
        .replicas
        .chunk_by(|a, b| Arc::ptr_eq(&a.contents, &b.contents));
    for key in runs.flat_map(|run| run[0].contents.keys()) {
        keys.entry(key).or_default();
    }
    keys
}

/// Returns the latest position at which an operation may take effect, or `None` if it failed. If
/// its outcome is unknown, this is the end of the history.
fn may_take_effect_until(history: &History, operation: &Operation) -> Option<Place> {
    match operation.completion() {
        Some(Completion::Fail(_)) => None,
        Some(Completion::Ok(_)) => history.completed(operation.id),
        Some(Completion::Info(_)) | None => Some(history.end()),
    }
}

/// Returns the violation in a replica's value for a key, if there is one.
pub(super) fn judge(
    history: &History,
    facts: KeyFacts,
    held: &FinalValue<'_>,
    is_initial: bool,
) -> Option<Defect> {
    let Some(value) = held.holding.value else {
        let floor = facts.floor?;
        let lost = facts.deleted < Some(history.invoked(floor));
        return lost.then(|| lost_update(history, floor, None, held));
    };
    let key = history.find_key(held.holding.key);
    let writes = key.map_or_else(Vec::new, |key| shown(history, key, Some(value)));
    if writes.is_empty() && is_initial {
        return facts
            .floor
            .map(|floor| lost_update(history, floor, None, held));
    }
    if let Some(wrong) = find_phantom(history, held, value, &writes) {
        return Some(wrong);
    }
    let floor = facts.floor?;
    // With several siblings, the newest one counts.
    let older = writes.iter().copied().max()?;
    let all_older = writes.iter().all(|it| history.surely_before(*it, floor));
    all_older.then(|| lost_update(history, floor, Some(older), held))
}

fn find_phantom(
    history: &History,
    held: &FinalValue<'_>,
    value: &Value,
    writes: &[OperationId],
) -> Option<Defect> {
    let failed = writes.iter().find(|it| history.operation(**it).is_fail());
    if let Some(failed) = failed {
        let written = history.operation(*failed).written();
        return Some(phantom(history, written?, Some(*failed), held));
    }
    let is_written = |it: &Value| {
        let written = writes
            .iter()
            .filter_map(|id| history.operation(*id).written());
        written.into_iter().any(|written| written == it)
    };
    if is_written(value) {
        return None;
    }
    // A list that was never written as a whole consists of siblings, each of which must have been
    // written.
    let siblings = value.as_list().filter(|it| !it.is_empty());
    let nobodys = match siblings {
        Some(siblings) => siblings.iter().find(|it| !is_written(it))?,
        None => value,
    };
    Some(phantom(history, nobodys, None, held))
}
