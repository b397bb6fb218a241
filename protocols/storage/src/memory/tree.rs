//! A B+tree whose clones share nodes until one of them writes.
//!
//! A node keeps the heads of its keys in an array of their own. A search therefore reads a few
//! adjacent cache lines, and usually only one entry. Nodes are split when they are full and removed
//! when they are empty, but never merged.

use bytes::Bytes;
use seedbed_sim::shared::make_mut;
use triomphe::Arc;

use super::heads::{self, Heads};
use crate::keyed::head_of;
use crate::{Bounds, ScanDirection};

/// The maximum number of entries in a node. It has one more just before it is split.
const ENTRIES_MAX: usize = heads::CAPACITY - 1;

/// A callback that receives a key and its value, and returns whether to continue.
pub(crate) type Visit<'a, V> = &'a mut dyn FnMut(&Bytes, &V) -> bool;

/// An ordered map from keys to values.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tree<V = Bytes> {
    root: Arc<Node<V>>,
    len: usize,
}

#[derive(Clone, Debug, Default)]
struct Node<V> {
    is_branch: bool,
    /// The head of each entry's key. In a branch, the first is 0.
    heads: Heads,
    /// The entries, sorted by key. In a branch, a key is a lower bound for its child, except that
    /// the first key is ignored.
    entries: Vec<(Bytes, Target<V>)>,
}

#[derive(Clone, Debug)]
enum Target<V> {
    Value(V),
    Child(Arc<Node<V>>),
}

impl<V: Clone + Default> Tree<V> {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn get(&self, key: &[u8]) -> Option<&V> {
        let (mut node, head) = (&self.root, head_of(key));
        loop {
            match &node.entries[node.search(head, key).ok()?].1 {
                Target::Value(value) => return Some(value),
                Target::Child(child) => node = child,
            }
        }
    }

    pub(crate) fn get_mut(&mut self, key: &[u8]) -> Option<&mut V> {
        let (mut shared, head) = (&mut self.root, head_of(key));
        loop {
            let node = make_mut(shared);
            let index = node.search(head, key).ok()?;
            match &mut node.entries[index].1 {
                Target::Value(value) => return Some(value),
                Target::Child(child) => shared = child,
            }
        }
    }

    pub(crate) fn insert(&mut self, key: Bytes, value: V) {
        let root = make_mut(&mut self.root);
        self.len += usize::from(root.insert(head_of(&key), key, value));
        if root.entries.len() > ENTRIES_MAX {
            let old = Target::Child(Arc::new(std::mem::take(root)));
            root.is_branch = true;
            root.insert_at(0, Bytes::new(), old);
            root.split_child(0);
        }
    }

    pub(crate) fn remove(&mut self, key: &[u8]) {
        if self.get(key).is_none() {
            return;
        }
        let root = make_mut(&mut self.root);
        root.remove(key);
        root.is_branch &= !root.entries.is_empty();
        self.len -= 1;
    }

    /// Removes the keys within `bounds`.
    pub(crate) fn remove_range(&mut self, bounds: Bounds<'_>) {
        let mut keys = Vec::new();
        self.visit(bounds, ScanDirection::Forward, &mut |key, _| {
            keys.push(key.clone());
            true
        });
        for key in keys {
            self.remove(&key);
        }
    }

    /// Visits the rows within `bounds`, in the given direction.
    pub(crate) fn visit(&self, bounds: Bounds<'_>, direction: ScanDirection, visit: Visit<'_, V>) {
        self.root.visit(bounds, direction, visit);
    }
}

impl<V: Clone> Node<V> {
    /// Returns the index of the entry or the child for `key`. If a leaf lacks the key, the error is
    /// the index at which to insert it.
    #[inline]
    fn search(&self, head: u64, key: &[u8]) -> Result<usize, usize> {
        let start = self.heads.count_below(head);
        let start = start.max(usize::from(self.is_branch));
        let found = match self.entries.get(start) {
            Some((first, _)) if self.heads.get(start) == head => {
                // A short key is determined by its head and its length.
                if key.len() <= 8 && first.len() == key.len() {
                    Ok(start)
                } else {
                    self.search_equal_heads(start, key)
                }
            }
            _ => Err(start),
        };
        found.or_else(|index| {
            if self.is_branch {
                Ok(index - 1)
            } else {
                Err(index)
            }
        })
    }

    /// Searches the keys that have the same head as the key at `start`.
    #[inline(never)]
    fn search_equal_heads(&self, start: usize, key: &[u8]) -> Result<usize, usize> {
        let is_equal = |index: &usize| self.heads.get(*index) == self.heads.get(start);
        let count = (start..self.entries.len()).take_while(is_equal).count();
        let found = self.entries[start..][..count].binary_search_by(|(it, _)| it[..].cmp(key));
        found.map(|it| start + it).map_err(|it| start + it)
    }

    /// Returns whether the key is new. The caller must split this node if it has become too large.
    fn insert(&mut self, head: u64, key: Bytes, value: V) -> bool {
        let index = match self.search(head, &key) {
            Ok(index) => index,
            Err(index) => {
                self.insert_at(index, key, Target::Value(value));
                return true;
            }
        };
        match &mut self.entries[index].1 {
            Target::Value(old) => {
                *old = value;
                false
            }
            Target::Child(child) => {
                let is_new = make_mut(child).insert(head, key, value);
                if child.entries.len() > ENTRIES_MAX {
                    self.split_child(index);
                }
                is_new
            }
        }
    }

    fn insert_at(&mut self, index: usize, key: Bytes, target: Target<V>) {
        self.heads.insert(index, head_of(&key));
        self.entries.insert(index, (key, target));
    }

    fn split_child(&mut self, index: usize) {
        let Target::Child(left) = &mut self.entries[index].1 else {
            unreachable!("only a branch has children");
        };
        let left = make_mut(left);
        let mut right = Self {
            is_branch: left.is_branch,
            heads: left.heads.split_off(ENTRIES_MAX / 2),
            entries: left.entries.split_off(ENTRIES_MAX / 2),
        };
        right.ignore_first_key();
        left.entries.shrink_to_fit();
        let key = right.entries[0].0.clone();
        self.insert_at(index + 1, key, Target::Child(Arc::new(right)));
    }

    fn remove(&mut self, key: &[u8]) {
        let index = self.search(head_of(key), key).expect("the key is present");
        if let Target::Child(child) = &mut self.entries[index].1 {
            make_mut(child).remove(key);
            if !child.entries.is_empty() {
                return;
            }
        }
        self.heads.remove(index);
        self.entries.remove(index);
        self.ignore_first_key();
    }

    /// Sets a branch's first head to 0, so that the heads stay sorted whatever its first child holds.
    fn ignore_first_key(&mut self) {
        if self.is_branch && !self.entries.is_empty() {
            self.heads.set(0, 0);
        }
    }

    /// Returns `false` if the callback has asked to stop.
    fn visit(&self, bounds: Bounds<'_>, direction: ScanDirection, visit: Visit<'_, V>) -> bool {
        let index = |key| self.search(head_of(key), key).unwrap_or_else(|index| index);
        let start = bounds.from.map_or(0, index);
        // The child that would hold the upper bound may also hold smaller keys.
        let end = bounds.to.map(|to| index(to) + usize::from(self.is_branch));
        let mut entries = self.entries[..end.unwrap_or(self.entries.len())]
            .iter()
            .skip(start);
        let mut visit_entry = |(key, target): &(Bytes, Target<V>)| match target {
            Target::Value(value) => visit(key, value),
            Target::Child(child) => child.visit(bounds, direction, visit),
        };
        match direction {
            ScanDirection::Forward => entries.all(&mut visit_entry),
            ScanDirection::Backward => entries.rev().all(&mut visit_entry),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use seedbed_sim::{Seed, Stream};

    use super::*;

    type Model = BTreeMap<Bytes, Bytes>;

    /// Returns a short key, or a long key that shares its head with many others. The least and the
    /// greatest head also mark places in a node.
    fn key(random: &mut Stream) -> Bytes {
        let prefixes: [&[u8]; 5] = [b"", b"k", b"the same head", &[0; 8], &[u8::MAX; 8]];
        let prefix = prefixes[random.below(5) as usize];
        let number = random.below(2_400).to_string();
        [prefix, number.as_bytes()].concat().into()
    }

    fn assert_same(tree: &Tree, model: &Model, random: &mut Stream) {
        assert_eq!(tree.len(), model.len());
        let (from, to) = (key(random), key(random));
        assert_eq!(tree.get(&from), model.get(&from));
        let bounds = Bounds {
            from: Some(&from),
            to: Some(&to),
        };
        let within = model.iter().filter(|(key, _)| (&from..&to).contains(key));
        let mut expected: Vec<_> = within.map(|(k, v)| (k.clone(), v.clone())).collect();
        for direction in [ScanDirection::Forward, ScanDirection::Backward] {
            let mut rows = Vec::new();
            tree.visit(bounds, direction, &mut |key, value| {
                rows.push((key.clone(), value.clone()));
                true
            });
            assert_eq!(rows, expected);
            expected.reverse();
        }
    }

    #[test]
    fn a_tree_and_its_clone_match_a_model_while_it_grows_and_shrinks() {
        let random = &mut Stream::named(Seed(1), "tree");
        let (mut tree, mut model) = (Tree::default(), Model::new());
        for round in 0..40 {
            let clone = (tree.clone(), model.clone());
            for _ in 0..if round % 20 < 10 { 1_000 } else { 20 } {
                let (key, value) = (key(random), key(random));
                tree.insert(key.clone(), value.clone());
                model.insert(key, value);
            }
            // Removing adjacent keys empties whole nodes, and finally the tree.
            let (from, count) = match round % 20 {
                0..10 => (key(random), 100),
                10..19 => (Bytes::new(), 600),
                _ => (Bytes::new(), usize::MAX),
            };
            let keys = model.range(from..).take(count).map(|(key, _)| key.clone());
            for key in Vec::from_iter(keys) {
                tree.remove(&key);
                tree.remove(&key);
                model.remove(&key);
            }
            assert_same(&tree, &model, random);
            assert_same(&clone.0, &clone.1, random);
        }
    }
}
