//! Small collections of values tagged with dots. Each collection represents a set element, a
//! register or a counter in a map.

use std::sync::Arc;

use super::context::CausalContext;
use super::dot_store::{Change, DotStore};
use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_count, push_dot};
use crate::versioning::Dot;

/// A small collection of dots, each with a value. An update replaces earlier updates by the same
/// actor, so there is at most one dot per actor unless deltas have arrived out of order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Dots<V> {
    entries: Entries<V>,
}

/// The entries, sorted by dot. Almost all set elements have a single entry, which is stored without
/// a separate allocation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Entries<V> {
    One((Dot, V)),
    /// Either no entries or several entries.
    Other(Arc<[(Dot, V)]>),
}

impl<V> Default for Dots<V> {
    fn default() -> Self {
        Vec::new().into()
    }
}

impl<V> From<Vec<(Dot, V)>> for Dots<V> {
    fn from(mut entries: Vec<(Dot, V)>) -> Self {
        let entries = match entries.len() {
            1 => Entries::One(entries.remove(0)),
            _ => Entries::Other(entries.into()),
        };
        Self { entries }
    }
}

impl<V: Encode> Dots<V> {
    /// Replaces all dots with `dot`.
    pub(super) fn replace(&mut self, dot: Dot, value: V) -> Change<Self> {
        let replaced = self.iter().map(|(dot, _)| *dot).collect();
        self.entries = Entries::One((dot, value));
        Change {
            store: self.clone(),
            replaced,
        }
    }

    /// Replaces the dots of the same actor with `dot`, and leaves other actors' dots unchanged.
    pub(super) fn replace_own(&mut self, dot: Dot, value: V) -> Change<Self> {
        let entries = self.iter().cloned();
        let (own, mut entries): (Vec<_>, Vec<_>) =
            entries.partition(|(other, _)| other.actor == dot.actor);
        let at = entries.partition_point(|(other, _)| *other < dot);
        entries.insert(at, (dot, value.clone()));
        *self = entries.into();
        Change {
            store: vec![(dot, value)].into(),
            replaced: own.iter().map(|(dot, _)| *dot).collect(),
        }
    }

    pub(super) fn iter(&self) -> std::slice::Iter<'_, (Dot, V)> {
        self.as_slice().iter()
    }

    fn as_slice(&self) -> &[(Dot, V)] {
        match &self.entries {
            Entries::One(entry) => std::slice::from_ref(entry),
            Entries::Other(entries) => entries,
        }
    }
}

impl<V: Encode> DotStore for Dots<V> {
    fn is_empty(&self) -> bool {
        self.as_slice().is_empty()
    }

    fn join(&mut self, context: &CausalContext, other: &Self, other_context: &CausalContext) {
        let in_store = |store: &Self, dot: Dot| store.iter().any(|(held, _)| *held == dot);
        let stays = |dot: Dot| !other_context.contains(dot) || in_store(other, dot);
        let is_new = |dot: Dot| !context.contains(dot);
        let is_changed =
            !self.iter().all(|(dot, _)| stays(*dot)) || other.iter().any(|(dot, _)| is_new(*dot));
        if !is_changed {
            return;
        }
        let ours = self.iter().filter(|(dot, _)| stays(*dot));
        let theirs = other.iter().filter(|(dot, _)| is_new(*dot));
        let mut entries: Vec<(Dot, V)> = ours.chain(theirs).cloned().collect();
        entries.sort_unstable_by_key(|(dot, _)| *dot);
        *self = entries.into();
    }

    fn visit_dots(&self, visit: &mut dyn FnMut(Dot)) {
        self.iter().for_each(|(dot, _)| visit(*dot));
    }
}

impl<V: Encode> Encode for Dots<V> {
    fn size_bytes(&self) -> usize {
        let entries = self.iter().map(|(_, value)| DOT_BYTES + value.size_bytes());
        4 + entries.sum::<usize>()
    }

    /// Appends the number of dots (u32), then the actor (u32), counter (u64) and value of each.
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.as_slice().len(), out);
        for (dot, value) in self.iter() {
            push_dot(*dot, out);
            value.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(DOT_BYTES)?;
        let mut entries: Vec<(Dot, V)> = Vec::with_capacity(count);
        for _ in 0..count {
            let dot = reader.dot()?;
            if entries.last().is_some_and(|(last, _)| *last >= dot) {
                return Err(DecodeError::OutOfOrder);
            }
            entries.push((dot, V::read(reader)?));
        }
        Ok(entries.into())
    }
}
