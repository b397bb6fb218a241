//! Values that can merge the changes that two users have made to a common base.

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::Hash;

use bytes::Bytes;
use imbl::{OrdMap, OrdSet, ordmap, ordset};

/// A value that supports three-way merging. Every history starts from the default value.
pub trait ThreeWayMerge: Clone + Debug + Default + Eq + Hash {
    /// A location at which the two sides made different changes.
    type Conflict: Clone + Debug + Eq + Hash;

    /// Merges the changes from `base` to `left` with the changes from `base` to `right`. Swapping
    /// the sides gives the same result.
    ///
    /// Merging never fails. Where the sides conflict, the result contains both versions, or the
    /// version that preserves more data.
    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self>;

    /// Maps a conflict in `old` to its equivalent in `new`, which contains further changes.
    fn relocate(conflict: Self::Conflict, old: &Self, new: &Self) -> Self::Conflict;

    /// Returns the size of the value in bytes.
    fn size_bytes(&self) -> usize;

    /// Returns the size in bytes of the changes since `old`, as stored in a packed history.
    fn delta_bytes(&self, old: &Self) -> usize;
}

/// The result of a merge.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Merged<V: ThreeWayMerge> {
    /// The merged value.
    pub value: V,
    /// The locations at which the two sides made different changes. A conflict is resolved by an
    /// ordinary edit. Resolving it is optional, because the value is usable as it is.
    pub conflicts: Vec<V::Conflict>,
}

impl<V: ThreeWayMerge> Merged<V> {
    pub(super) fn clean(value: V) -> Self {
        Self {
            value,
            conflicts: Vec::new(),
        }
    }
}

/// A counter to which users add values. No addition is ever lost, so there are no conflicts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Counter(pub i64);

impl ThreeWayMerge for Counter {
    type Conflict = Infallible;

    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self> {
        let added = right.0.wrapping_sub(base.0);
        Merged::clean(Self(left.0.wrapping_add(added)))
    }

    fn relocate(conflict: Infallible, _: &Self, _: &Self) -> Infallible {
        conflict
    }

    fn size_bytes(&self) -> usize {
        size_of::<i64>()
    }

    fn delta_bytes(&self, _: &Self) -> usize {
        self.size_bytes()
    }
}

/// An element is in the merged set if both sides have it or if one side added it. There are no
/// conflicts, because if only one side removed an element, the other side left it unchanged.
impl ThreeWayMerge for OrdSet<Bytes> {
    type Conflict = Infallible;

    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self> {
        let mut merged = left.clone();
        for change in base.diff(right) {
            match change {
                ordset::DiffItem::Add(element) => {
                    merged.insert(element.clone());
                }
                ordset::DiffItem::Remove(element) => {
                    merged.remove(element);
                }
            }
        }
        Merged::clean(merged)
    }

    fn relocate(conflict: Infallible, _: &Self, _: &Self) -> Infallible {
        conflict
    }

    fn size_bytes(&self) -> usize {
        self.iter().map(Bytes::len).sum()
    }

    fn delta_bytes(&self, old: &Self) -> usize {
        let changes = old.diff(self).map(|change| match change {
            ordset::DiffItem::Add(element) | ordset::DiffItem::Remove(element) => element.len(),
        });
        changes.sum()
    }
}

/// A conflict at one key of a map.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum MapConflict<V: ThreeWayMerge> {
    /// One side removed the key while the other changed its value. The merged map keeps the value.
    Removed {
        /// The key that was removed.
        key: Bytes,
    },
    /// Both sides changed the value, and merging the two values produced a conflict.
    Value {
        /// The key whose value has the conflict.
        key: Bytes,
        /// The conflict in the value.
        conflict: V::Conflict,
    },
}

/// Each key is merged independently. If both sides added a key, the default value serves as its
/// base.
impl<V: ThreeWayMerge> ThreeWayMerge for OrdMap<Bytes, V> {
    type Conflict = MapConflict<V>;

    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self> {
        let mut merged = Merged::clean(left.clone());
        for change in base.diff(right) {
            let key = match change {
                ordmap::DiffItem::Add(key, _) | ordmap::DiffItem::Remove(key, _) => key,
                ordmap::DiffItem::Update { new: (key, _), .. } => key,
            };
            let (old, left, right) = (base.get(key), left.get(key), right.get(key));
            let value = match (left, right) {
                _ if left == old => right.cloned(),
                (Some(left), Some(right)) => {
                    let old = old.cloned().unwrap_or_default();
                    let value = V::merge(&old, left, right);
                    let conflicts = value.conflicts.into_iter();
                    merged.conflicts.extend(conflicts.map(|conflict| {
                        let key = key.clone();
                        MapConflict::Value { key, conflict }
                    }));
                    Some(value.value)
                }
                (None, None) => None,
                (Some(kept), None) | (None, Some(kept)) => {
                    let key = key.clone();
                    merged.conflicts.push(MapConflict::Removed { key });
                    Some(kept.clone())
                }
            };
            match value {
                Some(value) => merged.value.insert(key.clone(), value),
                None => merged.value.remove(key),
            };
        }
        merged
    }

    fn relocate(conflict: Self::Conflict, old: &Self, new: &Self) -> Self::Conflict {
        match conflict {
            MapConflict::Value { key, conflict } => {
                let conflict = match (old.get(&key), new.get(&key)) {
                    (Some(old), Some(new)) => V::relocate(conflict, old, new),
                    _ => conflict,
                };
                MapConflict::Value { key, conflict }
            }
            MapConflict::Removed { .. } => conflict,
        }
    }

    fn size_bytes(&self) -> usize {
        let sizes = self
            .iter()
            .map(|(key, value)| key.len() + value.size_bytes());
        sizes.sum()
    }

    fn delta_bytes(&self, old: &Self) -> usize {
        let changes = old.diff(self).map(|change| match change {
            ordmap::DiffItem::Add(key, value) => key.len() + value.size_bytes(),
            ordmap::DiffItem::Remove(key, _) => key.len(),
            ordmap::DiffItem::Update {
                old: (key, old),
                new: (_, new),
            } => key.len() + new.delta_bytes(old),
        });
        changes.sum()
    }
}
