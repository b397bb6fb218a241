//! Version vectors, and the siblings of one key.

use std::collections::BTreeMap;

/// The number of writes from each replica that a version has seen. Replicas are identified by
/// letters.
#[derive(Clone, Debug, Default)]
pub struct VersionVector(pub BTreeMap<char, u64>);

/// The causal relationship between two versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Causality {
    /// Both versions have seen the same writes.
    Equal,
    /// The other version has seen everything that this version has, and more.
    Before,
    /// This version has seen everything that the other version has, and more.
    After,
    /// Each version has seen a write that the other has not.
    Concurrent,
}

/// A value, with the writes that it has seen, including its own.
#[derive(Clone, Debug)]
pub struct Version {
    pub value: String,
    pub vector: VersionVector,
}

impl VersionVector {
    /// Returns the count for `replica`.
    pub fn get(&self, replica: char) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    /// Records one more write at `replica`.
    pub fn increment(&mut self, replica: char) {
        *self.0.entry(replica).or_default() += 1;
    }

    /// Merges everything that `other` has seen into this vector.
    pub fn merge(&mut self, other: &Self) {
        for (&replica, &count) in &other.0 {
            self.0.insert(replica, self.get(replica).max(count));
        }
    }

    /// Returns the causal relationship of `self` to `other`.
    pub fn compare(&self, other: &Self) -> Causality {
        match (self.covers(other), other.covers(self)) {
            (true, true) => Causality::Equal,
            (false, true) => Causality::Before,
            (true, false) => Causality::After,
            (false, false) => Causality::Concurrent,
        }
    }

    fn covers(&self, other: &Self) -> bool {
        other.0.keys().all(|&id| self.get(id) >= other.get(id))
    }
}

/// Updates the siblings of a key with an incoming version.
pub fn receive(siblings: &mut Vec<Version>, incoming: Version) {
    let is_known = |sibling: &Version| sibling.vector.covers(&incoming.vector);
    if !siblings.iter().any(is_known) {
        siblings.retain(|sibling| !incoming.vector.covers(&sibling.vector));
        siblings.push(incoming);
    }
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
