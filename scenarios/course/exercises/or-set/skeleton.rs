//! A replicated set in which an add wins over a concurrent remove.

// Remove this line once you have replaced every `todo!`.
#![allow(unused)]

use std::collections::{BTreeMap, BTreeSet};

/// The state of the set at one replica.
#[derive(Clone, Debug)]
pub struct OrSet {
    replica: char,
    // Add the fields that you need.
}

impl OrSet {
    /// Creates an empty set. Every replica has a different name.
    pub fn new(replica: char) -> Self {
        todo!("start with no elements")
    }

    /// Adds `element` to the set.
    pub fn add(&mut self, element: &str) {
        todo!("record this add")
    }

    /// Cancels the adds of `element` that this replica has seen, if any.
    pub fn remove(&mut self, element: &str) {
        todo!("cancel the adds seen so far")
    }

    /// Returns whether `element` is in the set.
    pub fn contains(&self, element: &str) -> bool {
        todo!("look for an add that is not cancelled")
    }

    /// Merges everything that `other` has seen into this set.
    pub fn merge(&mut self, other: &Self) {
        todo!("combine the two states")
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
