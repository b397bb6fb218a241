//! Counts the acknowledged updates that are missing at the end of a run.
//!
//! An acknowledged update is *lost* if **every** replica holds a state that [certainly
//! precedes](History::surely_before) it. That state is either an older value or, if no delete could
//! have followed the update, no value at all. An update that was overwritten by a newer, surviving
//! value is not lost, unless it had [vanished before that](crate::checkers::interim). An update
//! that only one replica lacks is a convergence problem, which has its own checker.
//!
//! If three consecutive updates vanish in one failover, they count as three losses. By contrast,
//! the durability check examines what the replicas hold, and gives one proof per replica and key.
//!
//! The [words that typing clients overwrote](super::lost_words) are counted separately, because a
//! comparison of whole values does not reveal them.
//!
//! Loss can be measured only after the replicas have healed and settled. Counters, sets and lists
//! are not measured, because their values do not identify a write. The `durability` and
//! `no-lost-update` checkers cover those types.

use serde::{Deserialize, Serialize};

use crate::checkers::FinalState;
use crate::checkers::conflicts::objects::shown;
use crate::checkers::interim::Losses;
use crate::history::{Function, History, KeyId, OperationId, Place, Value};

/// The number of acknowledged updates, and how many of them are missing at the end of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Loss {
    /// The number of acknowledged writes and deletes.
    pub acknowledged: u64,
    /// The number of acknowledged updates that no replica reflects.
    pub lost: u64,
}

/// Measures the loss in a closed history. Returns `None` if the replicas did not settle or if reads
/// do not identify their writes. Takes O(operations + replicas × keys) time.
pub fn loss(history: &History, state: &FinalState) -> Option<Loss> {
    lost_updates(history, state, &Losses::default()).map(|lost| Loss::of(history, &lost))
}

impl Loss {
    /// Counts the acknowledged updates of a history, and those that are `lost`.
    pub fn of(history: &History, lost: &[OperationId]) -> Self {
        let updates = history
            .operations()
            .filter(|one| one.is_update() && one.is_ok());
        Self {
            acknowledged: updates.count() as u64,
            lost: lost.len() as u64,
        }
    }
}

/// Returns the updates that [`loss`] counts, and those that were found to be lost `earlier`.
pub fn lost_updates(
    history: &History,
    state: &FinalState,
    earlier: &Losses,
) -> Option<Vec<OperationId>> {
    let unmeasured = state.unsettled.is_some() || state.replicas.is_empty();
    let is_unclear = history
        .first_repeated_write()
        .or(history.first_beyond_keys());
    let accumulates = history.operations().any(|it| {
        matches!(
            it.function,
            Function::Add(_) | Function::Append(_) | Function::Insert(_) | Function::Enqueue(_)
        )
    });
    if unmeasured || accumulates || is_unclear.is_some() {
        return None;
    }
    let deletes = deletes(history);
    // If all replicas have the same contents, it is enough to examine one.
    let telling = if state.is_alike() {
        1
    } else {
        state.replicas.len()
    };
    // For each key, find the position such that every update invoked after it is missing from all
    // replicas.
    let keys = (0..history.key_count() as u32).map(KeyId);
    let kept: Vec<Option<Place>> = keys
        .map(|key| {
            let name = history.key_name(key);
            let deleted = deletes[key.0 as usize];
            let replicas = state.replicas_of(name).take(telling);
            let held = replicas.map(|replica| match replica.get(name) {
                Some(value) => written(history, key, value),
                None => deleted,
            });
            // The most up-to-date replica determines the result. `None` sorts first.
            held.max().flatten()
        })
        .collect();
    let mut lost = Vec::new();
    for update in history.operations().filter(|o| o.is_update() && o.is_ok()) {
        let kept = kept[history.key_id(update.id).0 as usize];
        let is_lost = kept.is_none_or(|place| place < history.invoked(update.id));
        if is_lost || earlier.contains(update.id) {
            lost.push(update.id);
        }
    }
    Some(lost)
}

/// Returns, for each key, the latest position at which a delete may have taken effect, or `None` if
/// there was no delete.
fn deletes(history: &History) -> Vec<Option<Place>> {
    let mut latest = vec![None; history.key_count()];
    let deletes = history
        .operations()
        .filter(|o| matches!(o.function, Function::Delete));
    for delete in deletes.filter(|o| !o.is_fail()) {
        let effective = history.effective_by(delete.id).unwrap_or(history.end());
        let latest: &mut Option<Place> = &mut latest[history.key_id(delete.id).0 as usize];
        *latest = (*latest).max(Some(effective));
    }
    latest
}

/// Returns the position by which the write of a stored value, or of its newest sibling, had
/// certainly taken effect. If the value was never written, or its write was never seen to succeed,
/// it proves nothing and the end of the history is returned.
pub(crate) fn written(history: &History, key: KeyId, value: &Value) -> Option<Place> {
    let end = history.end();
    let writes = shown(history, key, Some(value)).into_iter();
    let places = writes.map(|it| history.effective_by(it).unwrap_or(end));
    Some(places.max().unwrap_or(end))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::checkers::{KeyRange, ReplicaContents};
    use crate::history::sketch::{Sketch, write};

    fn holding(values: &[Option<&str>]) -> FinalState {
        let replica = |value: &Option<&str>| ReplicaContents {
            keys: KeyRange::default(),
            name: Arc::from("r"),
            contents: Arc::new(
                value
                    .iter()
                    .map(|v| (Arc::from("x"), (*v).into()))
                    .collect(),
            ),
        };
        FinalState {
            unsettled: None,
            replicas: values.iter().map(replica).collect(),
            probes: None,
        }
    }

    /// Returns the number of lost updates if the replicas hold the given values.
    fn lost(sketch: &Sketch, values: &[Option<&str>]) -> u64 {
        loss(&sketch.history, &holding(values))
            .expect("it can be measured")
            .lost
    }

    fn three_writes() -> Sketch {
        let mut sketch = Sketch::new();
        for value in ["a", "b", "c"] {
            sketch.does(0, write(value));
        }
        sketch
    }

    #[test]
    fn every_acknowledged_update_after_what_is_held_is_lost() {
        let sketch = three_writes();
        assert_eq!(lost(&sketch, &[Some("c"), Some("c")]), 0);
        assert_eq!(lost(&sketch, &[Some("b"), Some("b")]), 1);
        assert_eq!(lost(&sketch, &[Some("a"), Some("a")]), 2);
        assert_eq!(lost(&sketch, &[None, None]), 3);
        let all = loss(&sketch.history, &holding(&[None])).expect("it can be measured");
        assert_eq!(all.acknowledged, 3);
    }

    #[test]
    fn a_counter_that_lacks_an_increment_is_not_reported_as_lossless() {
        let mut sketch = Sketch::new();
        sketch.does(0, Function::Add(1));
        sketch.does(0, Function::Add(1));
        assert_eq!(loss(&sketch.history, &holding(&[Some("1")])), None);
    }

    #[test]
    fn what_one_replica_still_has_is_not_lost() {
        assert_eq!(lost(&three_writes(), &[Some("a"), Some("c"), None]), 0);
        assert_eq!(lost(&three_writes(), &[None, Some("b")]), 1);
    }

    #[test]
    fn a_delete_explains_what_is_gone_and_can_be_lost_itself() {
        let mut sketch = three_writes();
        sketch.does(0, Function::Delete);
        assert_eq!(lost(&sketch, &[None]), 0);
        assert_eq!(lost(&sketch, &[Some("c")]), 1);
        sketch.does(0, write("d"));
        assert_eq!(lost(&sketch, &[None]), 1);
        assert_eq!(lost(&sketch, &[Some("d")]), 0);
    }

    #[test]
    fn what_was_never_acknowledged_is_never_lost_and_proves_nothing() {
        let mut sketch = three_writes();
        for (value, ends) in [("refused", true), ("unknown", false)] {
            let id = sketch.begin(0, write(value));
            if ends {
                sketch.fail(id);
            } else {
                sketch.info(id);
            }
        }
        assert_eq!(lost(&sketch, &[Some("c")]), 0);
        assert_eq!(lost(&sketch, &[Some("unknown")]), 0);
        assert_eq!(lost(&sketch, &[Some("a phantom")]), 0);
        let open = sketch.begin(0, Function::Delete);
        sketch.info(open);
        assert_eq!(lost(&sketch, &[None]), 0);
    }

    #[test]
    fn writes_at_the_same_time_may_be_in_either_order() {
        let mut sketch = Sketch::new();
        let (a, b) = (sketch.begin(0, write("a")), sketch.begin(1, write("b")));
        sketch.ok(a);
        sketch.ok(b);
        assert_eq!(lost(&sketch, &[Some("a")]), 0);
        assert_eq!(lost(&sketch, &[Some("b")]), 0);
    }

    #[test]
    fn there_is_nothing_to_measure_on_where_replicas_did_not_settle() {
        let sketch = three_writes();
        let mut state = holding(&[Some("c")]);
        state.unsettled = Some("a fault still holds".to_owned());
        assert_eq!(loss(&sketch.history, &state), None);
        assert_eq!(loss(&sketch.history, &FinalState::default()), None);
    }
}
