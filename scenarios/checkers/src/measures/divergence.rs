//! Measures how the replicas differ at the end of a run.
//!
//! The [convergence](crate::checkers) check reports whether the replicas differ, and gives one key
//! as proof. This measure reports how many keys differ, and which ones. A key differs if one
//! replica holds a value for it and another holds a different value or none.
//!
//! Divergence is measured only after the replicas have healed and settled, because until then they
//! may still converge.

use serde::Serialize;

use crate::checkers::FinalState;

/// The maximum number of differing keys to report. The first keys in name order are chosen.
const REPORTED_KEYS_MAX: usize = 12;

/// The differences between the replicas at the end of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Divergence {
    /// The number of keys on which the replicas disagree.
    pub keys: u64,
    /// The first few keys on which the replicas disagree.
    pub first: Vec<DifferingKey>,
}

/// A key on which the replicas disagree.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DifferingKey {
    /// The key. For tables, it consists of the table and the row.
    pub key: String,
    /// The value at each replica, in replica order. Null means that the replica has no value.
    pub held: Vec<HeldValue>,
}

/// One replica's value for a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct HeldValue {
    /// The name of the replica.
    pub node: String,
    /// The value, or `None` if the replica does not hold the key.
    pub value: Option<String>,
}

/// Compares the replicas' final contents, or returns `None` if the replicas did not settle. Takes
/// O(replicas × keys) time.
pub fn divergence(state: &FinalState) -> Option<Divergence> {
    if state.unsettled.is_some() || state.replicas.is_empty() {
        return None;
    }
    let keys = state.differing_keys();
    let first = keys.iter().take(REPORTED_KEYS_MAX).map(|key| {
        let held = state.replicas_of(key).map(|replica| HeldValue {
            node: replica.name.to_string(),
            value: replica.get(key).map(ToString::to_string),
        });
        DifferingKey {
            key: key.to_string(),
            held: held.collect(),
        }
    });
    Some(Divergence {
        keys: keys.len() as u64,
        first: first.collect(),
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::checkers::{KeyRange, ReplicaContents};

    fn holding(name: &str, rows: &[(&str, &str)]) -> ReplicaContents {
        let rows = rows.iter();
        ReplicaContents {
            name: name.into(),
            keys: KeyRange::default(),
            contents: Arc::new(
                rows.map(|(key, value)| (Arc::from(*key), (*value).into()))
                    .collect(),
            ),
        }
    }

    #[test]
    fn keys_that_differ_are_counted_and_the_first_are_named() {
        let state = FinalState {
            replicas: vec![
                holding("leader", &[("a", "1"), ("b", "2")]),
                holding("follower", &[("a", "1"), ("b", "3"), ("c", "4")]),
            ],
            ..FinalState::default()
        };
        let found = divergence(&state).expect("they have settled");
        let first: Vec<&str> = found.first.iter().map(|it| it.key.as_str()).collect();
        assert_eq!((found.keys, first), (2, vec!["b", "c"]));
        let held: Vec<Option<&str>> = found.first[1]
            .held
            .iter()
            .map(|it| it.value.as_deref())
            .collect();
        assert_eq!(held, [None, Some("4")]);
    }

    #[test]
    fn who_has_not_settled_may_yet_agree() {
        let state = FinalState {
            unsettled: Some("it goes on".to_owned()),
            replicas: vec![holding("a", &[]), holding("b", &[("x", "1")])],
            probes: None,
        };
        assert_eq!(divergence(&state), None);
    }
}
