//! Durability of sets: an acknowledged insertion or removal stays in effect unless an opposite update overrides it.
//!
//! By default an update overrides those that may have come before it in real time. A set that [merges](SetMerge) orders updates by
//! what they have *seen*. In an add-wins set, a removal deletes only the insertions that it has seen, so an insertion that was made
//! earlier at another replica can survive. A remove-wins set is the mirror image.
//!
//! The history shows that an update has seen an earlier one if
//! - the same replica acknowledged both, or the same session made both; or
//! - a read at that replica, or by that session, had returned the element, and only that insertion can have supplied it.
//!
//! Without such evidence the two updates may have been concurrent, and the merge rule may decide, provided that all replicas decided
//! alike. An update that the rule favours is checked by real time, as in any set.

use std::collections::BTreeMap;

use super::{Held, acknowledged};
use crate::history::{Function, History, Operation, SetMerge, Value};

/// An acknowledged insertion whose element is missing from `there`, or an acknowledged removal whose element is in it, for no legal
/// reason.
pub(super) fn lost_update<'a>(
    history: &History,
    updates: &'a [&'a Operation],
    there: &BTreeMap<Value, u64>,
    held: &Held<'_>,
) -> Option<&'a Operation> {
    let mut by_element: BTreeMap<&Value, Vec<&Operation>> = BTreeMap::new();
    for update in updates.iter().filter(|it| !it.is_fail()) {
        if let Some(element) = element(update) {
            by_element.entry(element).or_default().push(update);
        }
    }
    acknowledged(updates).find(|update| {
        let Some(element) = element(update) else {
            return false;
        };
        if is_insertion(update) == there.contains_key(element) {
            return false;
        }
        let of_element = &by_element[element];
        let mut opposite = of_element
            .iter()
            .filter(|it| it.function != update.function);
        opposite.all(|it| history.surely_before(it.id, update.id))
            && !(replicas_agree(held, element) && may_lose_merge(history, update, of_element))
    })
}

/// Whether the set's merge rule lets an earlier update override `update`. `of_element` are all updates of its element.
fn may_lose_merge(history: &History, update: &Operation, of_element: &[&Operation]) -> bool {
    let (same, opposite): (Vec<&Operation>, Vec<&Operation>) = of_element
        .iter()
        .partition(|it| it.function == update.function);
    let has_seen = |later: &Operation, earlier: &Operation| {
        later.is_ok()
            && history.surely_before(earlier.id, later.id)
            && (share_a_view(earlier, later) || was_read_before(history, earlier, later, &opposite))
    };
    match (history.set_merge(), is_insertion(update)) {
        // An insertion survives unless some removal has seen it.
        (Some(SetMerge::AddWins), false) => opposite
            .iter()
            .any(|insertion| !same.iter().any(|removal| has_seen(removal, insertion))),
        // An insertion counts only if it has seen every removal.
        (Some(SetMerge::RemoveWins), true) => {
            opposite.iter().any(|removal| !has_seen(update, removal))
        }
        _ => false,
    }
}

/// Whether two operations belong to one session or were answered by one replica.
fn share_a_view(one: &Operation, other: &Operation) -> bool {
    let replica = |it: &Operation| it.completed.as_ref()?.replica.clone();
    one.session == other.session || replica(one).is_some_and(|it| Some(it) == replica(other))
}

/// Whether a read that shares a view with `later` had shown `insertion`, one of the element's `insertions`, before `later` began.
fn was_read_before(
    history: &History,
    insertion: &Operation,
    later: &Operation,
    insertions: &[&Operation],
) -> bool {
    let Function::Insert(element) = &insertion.function else {
        return false;
    };
    // Once another insertion has begun, a read does not say which of them it shows.
    let other = insertions.iter().find(|it| it.id != insertion.id);
    let until = history.invoked(other.map_or(later.id, |it| it.id.min(later.id)));
    history
        .operations()
        .take(later.id.index())
        .filter(|it| it.key == later.key && history.completed(it.id) < Some(until))
        .filter(|it| share_a_view(it, later))
        .any(|it| match &it.function {
            Function::Read => contains(it.returned(), element),
            Function::Contains(asked) => {
                asked == element && it.returned() == Some(&Value::Bool(true))
            }
            _ => false,
        })
}

/// Whether the element is on all replicas or on none.
fn replicas_agree(held: &Held<'_>, element: &Value) -> bool {
    let is_here = contains(held.holding.value, element);
    held.all
        .iter()
        .all(|it| contains(it.value, element) == is_here)
}

fn contains(set: Option<&Value>, element: &Value) -> bool {
    set.and_then(Value::as_list)
        .is_some_and(|it| it.contains(element))
}

fn element(update: &Operation) -> Option<&Value> {
    match &update.function {
        Function::Insert(element) | Function::Remove(element) => Some(element),
        _ => None,
    }
}

fn is_insertion(update: &Operation) -> bool {
    matches!(update.function, Function::Insert(_))
}
