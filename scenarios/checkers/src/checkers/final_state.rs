//! The final contents of the replicas, for the checkers that declare that they need them.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use crate::history::Value;

/// The contents of the live replicas after all faults have been lifted and replication has settled.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FinalState {
    /// The reason why replication did not settle, such as `it was still going on after 60 s`, or
    /// `None` if it did. The contents are not meaningful unless replication settled.
    pub unsettled: Option<String>,
    /// The replicas that are up, in the scenario's order.
    pub replicas: Vec<ReplicaContents>,
    /// The results of the probes that clients sent afterwards, or `None` if probing was not
    /// possible.
    pub probes: Option<Vec<Probe>>,
}

/// The result of a request that a client sent after all faults were healed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The client's name.
    pub client: Arc<str>,
    /// A description of the request, such as `a write`.
    pub asked: String,
    /// A description of the failure, or `None` if the request was acknowledged.
    pub failure: Option<String>,
}

/// A half-open range of keys. The default range contains all keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyRange {
    /// The inclusive lower bound.
    pub from: Arc<str>,
    /// The exclusive upper bound, or `None` if there is no upper bound.
    pub to: Option<Arc<str>>,
}

impl KeyRange {
    /// Returns whether the range contains `key`.
    pub fn holds(&self, key: &str) -> bool {
        *self.from <= *key && self.to.as_ref().is_none_or(|to| *key < **to)
    }

    /// Returns whether the range contains no keys.
    fn is_empty(&self) -> bool {
        self.to.as_deref() == Some("")
    }
}

/// The contents of one replica.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicaContents {
    /// The replica's name.
    pub name: Arc<str>,
    /// The range of keys that the replica is responsible for. The absence of other keys is not
    /// significant. If each key has its own set of replicas, this range is empty. The replica is
    /// then responsible for the keys in `contents`, where [`Value::Null`] marks a key for which it
    /// has no value.
    pub keys: KeyRange,
    /// The replica's keys and values. Replicas with identical contents may share this map.
    pub contents: Arc<BTreeMap<Arc<str>, Value>>,
}

impl ReplicaContents {
    /// Returns the value of a key, given its entry in `contents`. The outer `Option` is `None` if
    /// the key does not belong to this replica.
    fn interpret<'a>(&self, key: &str, entry: Option<&'a Value>) -> Option<Option<&'a Value>> {
        if self.keys.is_empty() {
            entry.map(|value| (*value != Value::Null).then_some(value))
        } else {
            self.keys.holds(key).then_some(entry)
        }
    }

    /// Returns whether the replica is responsible for `key`.
    pub fn is_there_for(&self, key: &str) -> bool {
        self.keys.holds(key) || (self.keys.is_empty() && self.contents.contains_key(key))
    }

    /// Returns the replica's value for `key`.
    pub fn get(&self, key: &str) -> Option<&Value> {
        let is_missing = |it: &Value| self.keys.is_empty() && *it == Value::Null;
        self.contents.get(key).filter(|it| !is_missing(it))
    }
}

impl FinalState {
    /// Adds a replica's contents, given as rows in key order. `value` decodes each stored value.
    pub fn add(
        &mut self,
        name: &str,
        keys: KeyRange,
        rows: &[(Bytes, Bytes)],
        value: fn(&Bytes) -> Value,
    ) {
        let known = self.replicas.last().map(|last| &last.contents);
        let contents = match known.filter(|known| are_the_same(known, rows, value)) {
            Some(known) => Arc::clone(known),
            None => {
                // Neighbours with equal bytes share one decoded value.
                let runs = rows.chunk_by(|a, b| a.1 == b.1).flat_map(|run| {
                    let value = value(&run[0].1);
                    let keys = run.iter().map(|(key, _)| String::from_utf8_lossy(key));
                    keys.map(move |key| (key.into(), value.clone()))
                });
                let mut entries = Vec::with_capacity(rows.len());
                entries.extend(runs);
                Arc::new(BTreeMap::from_iter(entries))
            }
        };
        self.replicas.push(ReplicaContents {
            name: name.into(),
            keys,
            contents,
        });
    }

    /// Assigns each key to the replicas that `replicas_of` names, and ignores copies on other
    /// replicas. `used` lists the keys that clients have used, which may be missing from every
    /// replica.
    pub fn place<'a>(
        &mut self,
        used: impl Iterator<Item = Arc<str>>,
        replicas_of: impl Fn(&str) -> Vec<&'a str>,
    ) {
        let held = self.replicas.iter().flat_map(|it| it.contents.keys());
        let mut keys = Vec::from_iter(held.cloned().chain(used));
        // This sort merges the replicas' sorted runs.
        keys.sort();
        keys.dedup();
        let placed = keys.into_iter().map(|key| (replicas_of(&key), key));
        let placed: Vec<_> = placed.collect();
        for replica in &mut self.replicas {
            let own = placed
                .iter()
                .filter(|(replicas, _)| replicas.contains(&&*replica.name));
            let held = |key: &Arc<str>| replica.contents.get(key).cloned().unwrap_or(Value::Null);
            let contents = own.map(|(_, key)| (Arc::clone(key), held(key))).collect();
            replica.contents = Arc::new(contents);
            replica.keys.to = Some("".into());
        }
    }

    /// Returns whether all replicas have identical contents, so that there is nothing to compare.
    /// This is fast if they share the same map.
    pub fn is_alike(&self) -> bool {
        let mut pairs = self.replicas.windows(2);
        pairs.all(|it| it[0].keys == it[1].keys && it[0].contents == it[1].contents)
    }

    /// Returns the keys on which the responsible replicas differ, in order. This takes O(replicas ×
    /// keys) time.
    pub fn differing_keys(&self) -> Vec<&Arc<str>> {
        if self.is_alike() {
            return Vec::new();
        }
        // All contents are in key order, so one pass over each finds the values of every key.
        let contents = self.replicas.iter().map(|it| it.contents.iter().peekable());
        let mut contents = Vec::from_iter(contents);
        let (mut differing, mut values) = (Vec::new(), Vec::new());
        while let Some(key) = contents
            .iter_mut()
            .filter_map(|it| Some(it.peek()?.0))
            .min()
        {
            values.clear();
            for (replica, rows) in self.replicas.iter().zip(&mut contents) {
                let stored = rows.next_if(|(it, _)| *it == key).map(|(_, value)| value);
                values.extend(replica.interpret(key, stored));
            }
            if values.windows(2).any(|pair| pair[0] != pair[1]) {
                differing.push(key);
            }
        }
        differing
    }

    /// Returns the replicas that are responsible for `key`.
    pub(crate) fn replicas_of<'a>(
        &'a self,
        key: &'a str,
    ) -> impl Iterator<Item = &'a ReplicaContents> {
        let replicas = self.replicas.iter();
        replicas.filter(move |replica| replica.is_there_for(key))
    }

    /// Returns the value of `key` at each of its [replicas](Self::replicas_of).
    pub fn values_of<'a>(&'a self, key: &'a str) -> impl Iterator<Item = Option<&'a Value>> {
        let value = move |replica: &'a ReplicaContents| {
            let may_have_it = replica.keys.is_empty() || replica.keys.holds(key);
            may_have_it.then(|| replica.interpret(key, replica.contents.get(key)))?
        };
        self.replicas.iter().filter_map(value)
    }

    /// Returns the reason why these contents cannot be checked, if there is one.
    pub(super) fn why_not_judged(&self) -> Option<String> {
        if let Some(reason) = &self.unsettled {
            return Some(format!("the replicas did not settle: {reason}"));
        }
        self.replicas
            .is_empty()
            .then(|| "no replica is up".to_owned())
    }
}

fn are_the_same(
    known: &BTreeMap<Arc<str>, Value>,
    rows: &[(Bytes, Bytes)],
    value: fn(&Bytes) -> Value,
) -> bool {
    let is_same = |((key, known), row): ((&Arc<str>, &Value), &(Bytes, Bytes))| {
        key.as_bytes() == row.0
            && match known {
                Value::Text(text) => text.as_bytes() == row.1,
                other => *other == value(&row.1),
            }
    };
    known.len() == rows.len() && known.iter().zip(rows).all(is_same)
}
