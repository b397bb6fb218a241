//! Maps from names to dot stores, which hold the elements of a set or the fields of a map.

use bytes::Bytes;
use imbl::OrdMap;
use imbl::ordmap::DiffItem;

use super::context::CausalContext;
use super::dot_store::{Change, DotStore};
use super::encoding::{DecodeError, Encode, Reader, push_bytes, push_count};
use super::union::DELTA_RATIO;
use crate::versioning::Dot;

/// A map from names to the parts of a value, such as the elements of a set. Each part is a
/// non-empty dot store.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DotMap<S: DotStore> {
    parts: OrdMap<Bytes, S>,
}

impl<S: DotStore> Default for DotMap<S> {
    fn default() -> Self {
        Self {
            parts: OrdMap::new(),
        }
    }
}

impl<S: DotStore> DotMap<S> {
    pub(super) fn get(&self, name: &[u8]) -> Option<&S> {
        self.parts.get(name)
    }

    /// Returns the number of parts.
    pub fn len(&self) -> usize {
        self.parts.len()
    }

    /// Returns whether the map has no parts.
    pub fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// Returns the names of the parts in sorted order. For a set, the names are its elements.
    pub fn names(&self) -> impl Iterator<Item = &Bytes> {
        self.parts.keys()
    }

    /// Returns the parts, sorted by name.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Bytes, &S)> {
        self.parts.iter()
    }

    /// Applies `change` to the part called `name`, starting from an empty part if it does not
    /// exist.
    pub(super) fn update(
        &mut self,
        name: &Bytes,
        change: impl FnOnce(&mut S) -> Change<S>,
    ) -> Change<Self> {
        let part = self.parts.entry(name.clone()).or_default();
        let Change { store, replaced } = change(part);
        if part.is_empty() {
            self.parts.remove(name);
        }
        let mut change = Change {
            store: Self::default(),
            replaced,
        };
        change.store.set(name.clone(), store);
        change
    }

    /// Removes the parts with the given names, ignoring names that are not present.
    pub(super) fn remove_all<N: AsRef<[u8]>>(&mut self, names: &[N]) -> Change<Self> {
        let mut replaced = Vec::new();
        for name in names {
            if let Some(part) = self.parts.remove(name.as_ref()) {
                part.visit_dots(&mut |dot| replaced.push(dot));
            }
        }
        Change {
            store: Self::default(),
            replaced,
        }
    }

    /// Stores the new state of a part, or removes the part if it is empty.
    fn set(&mut self, name: Bytes, part: S) {
        if part.is_empty() {
            self.parts.remove(&name);
        } else {
            self.parts.insert(name, part);
        }
    }

    /// Merges a state of similar size. The merge skips tree nodes that the two maps share because
    /// one replica received them from the other.
    fn join_state(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext) {
        let nothing = S::default();
        let joined = |ours: &S, theirs: &S| {
            let mut part = ours.clone();
            part.join(context, theirs, other_context);
            (part != *ours).then_some(part)
        };
        let differences = self.parts.diff(&other.parts);
        let changes = differences.filter_map(|difference| {
            let (name, part) = match difference {
                DiffItem::Add(name, theirs) => (name, joined(&nothing, theirs)),
                DiffItem::Remove(name, ours) => (name, joined(ours, &nothing)),
                DiffItem::Update { old, new } => (old.0, joined(old.1, new.1)),
            };
            Some((name.clone(), part?))
        });
        let changes: Vec<(Bytes, S)> = changes.collect();
        for (name, part) in changes {
            self.set(name, part);
        }
    }

    /// Merges a delta, which is much smaller than this map. The delta's parts are looked up
    /// directly, and the other parts are searched only for dots that the delta removes.
    fn join_delta(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext) {
        // Stop searching once every dot that the delta knows of and this map could hold has been
        // found.
        let mut unseen = context.common_count(other_context);
        let known_dots = |part: &S| {
            let mut count = 0;
            part.visit_dots(&mut |dot| count += u64::from(other_context.contains(dot)));
            count
        };
        let mut removals = Vec::new();
        for (name, theirs) in &other.parts {
            let mut part = self.parts.get(name).cloned().unwrap_or_default();
            unseen = unseen.saturating_sub(known_dots(&part));
            part.join(context, theirs, other_context);
            self.set(name.clone(), part);
        }
        for (name, part) in &self.parts {
            if unseen == 0 {
                break;
            }
            let known = known_dots(part);
            if known > 0 && !other.parts.contains_key(name) {
                unseen = unseen.saturating_sub(known);
                removals.push(name.clone());
            }
        }
        for name in removals {
            let mut part = self.parts[&name].clone();
            part.join(context, &S::default(), other_context);
            self.set(name, part);
        }
    }
}

impl<S: DotStore> DotStore for DotMap<S> {
    fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    fn join(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext) {
        if other.len() * DELTA_RATIO < self.len() {
            self.join_delta(context, other, other_context);
        } else {
            self.join_state(context, other, other_context);
        }
    }

    fn visit_dots(&self, visit: &mut dyn FnMut(Dot)) {
        self.parts.values().for_each(|part| part.visit_dots(visit));
    }
}

impl<S: DotStore> Encode for DotMap<S> {
    fn size_bytes(&self) -> usize {
        let parts = self.iter();
        let parts = parts.map(|(name, part)| 4 + name.len() + part.size_bytes());
        4 + parts.sum::<usize>()
    }

    /// Appends the number of parts (u32). Each part follows as the length (u32) and bytes of its
    /// name, then its own encoding.
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.len(), out);
        for (name, part) in self.iter() {
            push_bytes(name, out);
            part.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(4 + 4)?;
        let mut parts: OrdMap<Bytes, S> = OrdMap::new();
        for _ in 0..count {
            let name = reader.bytes()?;
            if parts.get_max().is_some_and(|(last, _)| *last >= name) {
                return Err(DecodeError::OutOfOrder);
            }
            let part = S::read(reader)?;
            if part.is_empty() {
                return Err(DecodeError::EmptyEntry);
            }
            parts.insert(name, part);
        }
        Ok(Self { parts })
    }
}
