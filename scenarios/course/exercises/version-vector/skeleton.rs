//! Version vectors, and the siblings of one key.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

use std::collections::BTreeMap;

/// How many writes of each replica a version has seen. Replicas are named by letters.
#[derive(Clone, Debug, Default)]
pub struct VersionVector(pub BTreeMap<char, u64>);

/// How one version relates to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Causality {
    /// Both have seen the same writes.
    Equal,
    /// The other has seen everything that this one has, and more.
    Before,
    /// This one has seen everything that the other has, and more.
    After,
    /// Each has seen a write that the other has not.
    Concurrent,
}

/// A value, with the writes that it has seen, including its own.
#[derive(Clone, Debug)]
pub struct Version {
    pub value: String,
    pub vector: VersionVector,
}

impl VersionVector {
    /// The count for `replica`.
    pub fn get(&self, replica: char) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    /// Records one more write at `replica`.
    pub fn increment(&mut self, replica: char) {
        todo!("count the write")
    }

    /// Adds everything that `other` has seen.
    pub fn merge(&mut self, other: &Self) {
        todo!("combine the counts")
    }

    /// How `self` relates to `other`.
    pub fn compare(&self, other: &Self) -> Causality {
        todo!("find out which has seen a write that the other has not")
    }
}

/// Updates the siblings of a key with a version that has arrived.
pub fn receive(siblings: &mut Vec<Version>, incoming: Version) {
    todo!("keep the versions that nothing has replaced")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_writes_at(replicas: &str) -> VersionVector {
        let mut vector = VersionVector::default();
        replicas
            .chars()
            .for_each(|replica| vector.increment(replica));
        vector
    }

    #[test]
    fn writes_that_have_not_seen_each_other_are_concurrent() {
        let (mut left, right) = (after_writes_at("ABA"), after_writes_at("ABB"));
        assert_eq!(left.compare(&right), Causality::Concurrent);
        left.merge(&right);
        assert_eq!(left.compare(&right), Causality::After);
    }

    #[test]
    fn a_later_version_replaces_an_earlier_one() {
        let mut siblings = Vec::new();
        for (value, writes) in [("milk", "A"), ("eggs", "AA")] {
            receive(
                &mut siblings,
                Version {
                    value: value.to_owned(),
                    vector: after_writes_at(writes),
                },
            );
        }
        assert_eq!(siblings.len(), 1);
        assert_eq!(siblings[0].value, "eggs");
    }
}
