//! Values that can be merged: what two users made of a third value.

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::Hash;

use bytes::Bytes;
use imbl::{OrdMap, OrdSet, ordmap, ordset};

/// A value that can be merged three ways. The default is the value that everything starts from.
pub trait ThreeWayMerge: Clone + Debug + Default + Eq + Hash {
    /// A place where both sides made different changes.
    type Conflict: Clone + Debug + Eq + Hash;

    /// Applies to `base` what changed on the way to `left` and what changed on the way to `right`.
    /// The result is the same if the sides are exchanged.
    ///
    /// There is always a result. Where both sides are in conflict it has both, or the one that kept
    /// more.
    fn merge(base: &Self, left: &Self, right: &Self) -> Merged<Self>;

    /// Adapts a conflict in `old` to `new`, which has further changes.
    fn relocate(conflict: Self::Conflict, old: &Self, new: &Self) -> Self::Conflict;

    /// The size of the value in bytes.
    fn size_bytes(&self) -> usize;

    /// The size in bytes of what changed since `old`, as a packed history stores it.
    fn delta_bytes(&self, old: &Self) -> usize;
}

/// The result of a merge.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Merged<V: ThreeWayMerge> {
    /// The merged value.
    pub value: V,
    /// Where both sides made different changes. An ordinary edit resolves a conflict, and nobody
    /// has to: the value is usable as it is.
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

/// A number to which users add. Nothing that is added gets lost, so there are no conflicts.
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

/// An element is in the merged set if both sides have it, or if one side has added it. There are no
/// conflicts: if only one side removed an element, the other one had not touched it.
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
    /// One side removed the key, and the other one changed its value. The merged map has the value.
    Removed {
        /// The key.
        key: Bytes,
    },
    /// Both sides changed the value, and it has a conflict of its own.
    Value {
        /// The key.
        key: Bytes,
        /// The conflict in the value.
        conflict: V::Conflict,
    },
}

/// Each key is merged by itself. A key that both sides added had the default value before.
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
