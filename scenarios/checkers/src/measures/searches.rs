//! The wrong results of scans and searches: keys that should not be in a result, and keys that
//! should.
//!
//! `scan FROM TO` should list the keys in a range that have a value, and `find WORD` those whose
//! value contains the word. A query is not atomic, so it may see any value that a key can have had
//! while the query ran. A listed key is a *ghost* if none of those values matches. A key is
//! *missing* if it is not listed although all of them match. This takes O(keys) time per query.

use seedbed_ordered::{SortedMap, SortedSet};

use crate::history::{Function, History, Operation, OperationId, Value};

/// The numbers of wrong keys in the results of all queries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct WrongResults {
    pub(crate) ghosts: u64,
    pub(crate) missing: u64,
}

/// A scan or a search that returned the wrong keys.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WrongQuery {
    /// The query's operation.
    pub operation: OperationId,
    /// The keys that it listed although they did not match.
    pub ghosts: Vec<String>,
    /// The keys that it omitted although they matched.
    pub missing: Vec<String>,
}

/// A query that has begun, with the keys that may match and those that must.
struct OpenQuery<'a> {
    words: Vec<&'a str>,
    possible: SortedSet<&'a str>,
    certain: SortedSet<&'a str>,
}

/// Counts the wrong keys, or returns `None` if no scan or search has succeeded.
pub(crate) fn wrong_results(history: &History) -> Option<WrongResults> {
    history.operations().find(|it| query_words(it).is_some())?;
    let mut wrong = WrongResults::default();
    for query in wrong_queries(history) {
        wrong.ghosts += query.ghosts.len() as u64;
        wrong.missing += query.missing.len() as u64;
    }
    Some(wrong)
}

/// Returns the scans and searches with wrong results, in the order in which they ended.
pub fn wrong_queries(history: &History) -> Vec<WrongQuery> {
    if history.operations().all(|it| query_words(it).is_none()) {
        return Vec::new();
    }
    let mut events = SortedMap::new();
    for operation in history.operations().filter(|it| !it.is_fail()) {
        events.insert(history.invoked(operation.id), operation);
        if operation.is_ok() {
            events.extend(history.completed(operation.id).map(|it| (it, operation)));
        }
    }
    // The updates whose value each key may currently have. `None` is the initial absence.
    let mut current: SortedMap<&str, Vec<Option<&Operation>>> = SortedMap::new();
    let mut open: SortedMap<OperationId, OpenQuery<'_>> = SortedMap::new();
    let mut wrong = Vec::new();
    for (place, operation) in events {
        let is_start = place == history.invoked(operation.id);
        if let Some(query) = open.remove(&operation.id) {
            let listed = operation.returned().and_then(Value::as_list);
            let listed =
                SortedSet::from_iter(listed.into_iter().flatten().filter_map(Value::as_text));
            let only_in = |one: &SortedSet<&str>, other: &SortedSet<&str>| {
                Vec::from_iter(one.difference(other).map(|it| (*it).to_owned()))
            };
            let ghosts = only_in(&listed, &query.possible);
            let missing = only_in(&query.certain, &listed);
            if !ghosts.is_empty() || !missing.is_empty() {
                wrong.push(WrongQuery {
                    operation: operation.id,
                    ghosts,
                    missing,
                });
            }
        } else if let Some(words) = query_words(operation) {
            open.insert(operation.id, OpenQuery::new(words, &current));
        } else if matches!(operation.function, Function::Write(_) | Function::Delete) {
            let updates = current.entry(&operation.key).or_insert_with(|| vec![None]);
            if is_start {
                updates.push(Some(operation));
                for query in open.values_mut() {
                    query.may_see(&operation.key, Some(operation));
                }
            } else {
                // An acknowledged update replaces those that were acknowledged before it began.
                let began = Some(history.invoked(operation.id));
                let remains = |it: &Operation| !it.is_ok() || history.completed(it.id) > began;
                updates.retain(|it| it.is_some_and(remains));
            }
        }
    }
    wrong
}

/// Returns the words of a scan or search that succeeded.
fn query_words(operation: &Operation) -> Option<Vec<&str>> {
    let Function::Execute(statement) = &operation.function else {
        return None;
    };
    let words = Vec::from_iter(statement.as_text()?.split_whitespace());
    let is_query = matches!(words[..], ["scan", _, _] | ["find", _]);
    (is_query && operation.is_ok()).then_some(words)
}

impl<'a> OpenQuery<'a> {
    fn new(words: Vec<&'a str>, current: &SortedMap<&'a str, Vec<Option<&Operation>>>) -> Self {
        let mut query = Self {
            words,
            possible: SortedSet::new(),
            certain: current.keys().copied().collect(),
        };
        for (key, updates) in current {
            updates.iter().for_each(|it| query.may_see(key, *it));
        }
        query
    }

    /// Records that the query may see the value that `update` gave to `key`.
    fn may_see(&mut self, key: &'a str, update: Option<&Operation>) {
        let is_match = match (update.map(|it| &it.function), &self.words[..]) {
            (Some(Function::Write(_)), &[_, from, to]) => (from..to).contains(&key),
            (Some(Function::Write(value)), &[_, word]) => {
                let text = value.as_text().unwrap_or_default();
                text.split(|it: char| !it.is_alphabetic())
                    .any(|it| it == word)
            }
            _ => false,
        };
        if is_match {
            self.possible.insert(key);
        } else {
            self.certain.remove(key);
        }
    }
}
