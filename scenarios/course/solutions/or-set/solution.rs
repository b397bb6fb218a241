//! A replicated set in which an add wins over a concurrent remove.

use std::collections::{BTreeMap, BTreeSet};

/// The state of the set at one replica.
#[derive(Clone, Debug)]
pub struct OrSet {
    replica: char,
    add_count: u64,
    added: BTreeMap<String, BTreeSet<Tag>>,
    removed: BTreeSet<Tag>,
}

/// A unique identifier for an add, consisting of its replica and its sequence number on that
/// replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Tag(char, u64);

impl OrSet {
    /// Creates an empty set. Every replica has a different name.
    pub fn new(replica: char) -> Self {
        Self {
            replica,
            add_count: 0,
            added: BTreeMap::new(),
            removed: BTreeSet::new(),
        }
    }

    /// Adds `element` to the set.
    pub fn add(&mut self, element: &str) {
        self.add_count += 1;
        let tag = Tag(self.replica, self.add_count);
        self.added
            .entry(element.to_owned())
            .or_default()
            .insert(tag);
    }

    /// Cancels the adds of `element` that this replica has seen, if any.
    pub fn remove(&mut self, element: &str) {
        if let Some(tags) = self.added.get(element) {
            self.removed.extend(tags);
        }
    }

    /// Returns whether `element` is in the set.
    pub fn contains(&self, element: &str) -> bool {
        self.added
            .get(element)
            .is_some_and(|tags| !tags.is_subset(&self.removed))
    }

    /// Merges everything that `other` has seen into this set.
    pub fn merge(&mut self, other: &Self) {
        for (element, tags) in &other.added {
            self.added.entry(element.clone()).or_default().extend(tags);
        }
        self.removed.extend(&other.removed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_element_can_be_added_again() {
        let mut cart = OrSet::new('A');
        cart.add("milk");
        cart.remove("milk");
        assert!(!cart.contains("milk"));
        cart.add("milk");
        assert!(cart.contains("milk"));
    }

    #[test]
    fn an_add_wins_over_a_concurrent_remove() {
        let (mut phone, mut laptop) = (OrSet::new('A'), OrSet::new('B'));
        phone.add("milk");
        laptop.merge(&phone);
        laptop.remove("milk");
        phone.add("milk");
        laptop.merge(&phone);
        assert!(laptop.contains("milk"));
    }
}
