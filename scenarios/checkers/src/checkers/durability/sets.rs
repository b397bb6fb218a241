//! Durability of sets. An acknowledged insertion or removal must stay in effect unless an opposite
//! update overrides it.
//!
//! By default, an update overrides any update that may have preceded it in real time. A set that
//! [merges](SetMerge) instead orders updates by what they have *seen*. In an add-wins set, a
//! removal deletes only the insertions that it has seen, so an earlier insertion at another replica
//! can survive. A remove-wins set is the mirror image.
//!
//! The history shows that an update has seen an earlier update in either of these cases:
//! - The same replica acknowledged both, or the same session made both.
//! - A read at that replica or by that session had returned the element, and only that insertion
//!   can have supplied it.
//!
//! Without such evidence, the two updates may have been concurrent. The merge rule may then decide,
//! provided that all replicas reached the same result. An update that the rule favours is checked
//! against real time, as in any other set.

use seedbed_ordered::SortedMap;

use super::{FinalValue, acknowledged};
use crate::history::{Function, History, Operation, SetMerge, Value};

/// Finds an acknowledged insertion whose element is missing from `there`, or an acknowledged
/// removal whose element is still in `there`. Cases that have a valid explanation are ignored.
pub(super) fn lost_update<'a>(
    history: &History,
    updates: &'a [&'a Operation],
    there: &SortedMap<Value, u64>,
    held: &FinalValue<'_>,
) -> Option<&'a Operation> {
    let mut by_element: SortedMap<&Value, Vec<&Operation>> = SortedMap::new();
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

/// Returns whether the set's merge rule lets an earlier update override `update`. `of_element`
/// lists all updates of the same element.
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

/// Returns whether two operations belong to the same session or were answered by the same replica.
fn share_a_view(one: &Operation, other: &Operation) -> bool {
    let replica = |it: &Operation| it.completed.as_ref()?.replica.clone();
    one.session == other.session || replica(one).is_some_and(|it| Some(it) == replica(other))
}

/// Returns whether, before `later` began, a read in the same session or at the same replica had
/// returned the element from `insertion`. `insertions` lists all insertions of the element.
fn was_read_before(
    history: &History,
    insertion: &Operation,
    later: &Operation,
    insertions: &[&Operation],
) -> bool {
    let Function::Insert(element) = &insertion.function else {
        return false;
    };
    // Once another insertion has begun, a read no longer shows which insertion supplied the
    // element.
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

/// Returns whether the replicas agree on the element, meaning that either all of them have it or
/// none does.
fn replicas_agree(held: &FinalValue<'_>, element: &Value) -> bool {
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
