//! The inference of unknown initial values from the first reads that cannot be explained by any
//! write.
//!
//! Checkers that use `Acts` depend on the source of each read, so every key needs a single initial
//! value before they start. The initial value is taken from the first read that returned a value
//! that is never written. Failing that, it is taken from the first read that ended before any write
//! of its value began. If there is no such read, every read observed an update. The checkers that
//! search for an order leave the initial value open, and so accept slightly more histories.

use seedbed_ordered::SortedMap;

use crate::checkers::{InitialState, NullRead, Question};
use crate::history::{History, KeyId, Operation, Value};

use super::gather::Updates;

/// The initial values of the keys.
pub(super) enum InitialValues<'a> {
    /// All keys have the same given value.
    Given(Option<&'a Value>),
    /// The value inferred for each key.
    Found(SortedMap<KeyId, Option<&'a Value>>),
}

impl<'a> InitialValues<'a> {
    pub(super) fn of(question: &Question<'a>, updates: &Updates<'_>) -> Self {
        if question.setting.initial_state == InitialState::Given {
            return Self::Given(question.setting.initial.as_ref());
        }
        let history = question.history;
        let counts = |value: &Option<&Value>| {
            value.is_some() || question.setting.null_read == NullRead::Initial
        };
        let mut sights: Vec<(KeyId, InitialEvidence, Option<&Value>)> = history
            .operations()
            .filter_map(|operation| {
                let value = operation.observed().filter(counts)?;
                let key = history.key_id(operation.id);
                let standing = standing(history, updates, operation, value)?;
                Some((key, standing, value))
            })
            .collect();
        sights.sort_unstable();
        sights.dedup_by_key(|(key, ..)| *key);
        let found = sights.into_iter().map(|(key, _, value)| (key, value));
        Self::Found(found.collect())
    }

    /// Returns a key's initial value, or `None` if it is unknown.
    pub(super) fn get(&self, key: KeyId) -> Option<Option<&'a Value>> {
        match self {
            Self::Given(value) => Some(*value),
            Self::Found(found) => found.get(&key).copied(),
        }
    }
}

/// The evidence that a read observed the initial value, with the position at which the read ended.
/// The stronger evidence sorts first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum InitialEvidence {
    NeverWritten(crate::history::Place),
    NotYetWritten(crate::history::Place),
}

fn standing(
    history: &History,
    updates: &Updates<'_>,
    operation: &Operation,
    value: Option<&Value>,
) -> Option<InitialEvidence> {
    let end = history.completed(operation.id)?;
    let writers = updates.of_value(history.key_id(operation.id), value);
    let mut others = writers.iter().filter(|&&id| id != operation.id).peekable();
    if others.peek().is_none() {
        return Some(InitialEvidence::NeverWritten(end));
    }
    let is_later = others.all(|&id| history.invoked(id) > end);
    is_later.then_some(InitialEvidence::NotYetWritten(end))
}
