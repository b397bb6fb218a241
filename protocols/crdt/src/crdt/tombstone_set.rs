//! The original, tombstone-based design of the observed-remove set, and the costs of that design.

use bytes::Bytes;
use imbl::OrdMap;

use super::context::CausalContext;
use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_bytes, push_count, push_dot};
use super::mergeable::Mergeable;
use super::union::unite;
use crate::versioning::{ActorId, Dot, VersionVector};

/// An observed-remove set that remembers each removed add as a tombstone.
///
/// After the same updates, it has the same elements as an [`AddWinsSet`](super::AddWinsSet).
/// However, merging takes the union of the adds and tombstones and ignores what the other replica
/// has seen, so a tombstone must be kept until all replicas have it. The set's anomaly occurs when
/// a replica discards a tombstone too early: the next merge with a replica that still has the add
/// resurrects the element.
///
/// This set is described by Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive study of
/// Convergent and Commutative Replicated Data Types" (2011). Deletes in Cassandra have the same
/// problem. Their tombstones are collected after `gc_grace_seconds`, and a replica that was down
/// for longer resurrects deleted rows.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TombstoneSet {
    /// Maps each add to the update that removed it, if any.
    adds: OrdMap<Add, Option<Dot>>,
    /// The causal context, which numbers updates and tracks which of them have arrived. It is not
    /// used to resolve conflicts.
    context: CausalContext,
}

/// A single add operation for an element.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Add {
    element: Bytes,
    dot: Dot,
}

impl TombstoneSet {
    /// Adds `element` at the replica `actor`.
    pub fn add(&mut self, actor: ActorId, element: &Bytes) -> Self {
        let dot = self.context.next_dot(actor);
        let element = element.clone();
        // The earlier adds are superseded, as if they had been removed.
        let mut adds = self.entomb(&element, dot);
        let add = Add { element, dot };
        self.adds.insert(add.clone(), None);
        adds.insert(add, None);
        Self::delta(adds, dot)
    }

    /// Removes `element` at the replica `actor`, cancelling every add of it that the replica has
    /// seen.
    pub fn remove(&mut self, actor: ActorId, element: &Bytes) -> Self {
        let dot = self.context.next_dot(actor);
        Self::delta(self.entomb(element, dot), dot)
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &Bytes) -> bool {
        self.adds_of(element).any(|(_, removal)| removal.is_none())
    }

    /// Returns the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        let present = self.adds.iter().filter(|(_, removal)| removal.is_none());
        let mut last = None;
        let elements = present.map(|(add, _)| &add.element);
        elements.filter(move |element| last.replace(*element) != Some(*element))
    }

    /// Returns the number of tombstones.
    pub fn tombstone_count(&self) -> usize {
        self.adds
            .values()
            .filter(|removal| removal.is_some())
            .count()
    }

    /// Returns the known updates, up to the first gap in each replica's sequence.
    pub fn known(&self) -> &VersionVector {
        self.context.vector()
    }

    /// Discards the tombstones whose removal is `stable`. All states sent
    /// earlier must already have arrived, because they may contain an add without its tombstone.
    pub fn collect(&mut self, stable: &VersionVector) {
        let is_stable = |removal: &Option<Dot>| removal.is_some_and(|dot| stable.contains(dot));
        let collected = self.adds.iter().filter(|(_, removal)| is_stable(removal));
        let collected: Vec<Add> = collected.map(|(add, _)| add.clone()).collect();
        for add in collected {
            self.adds.remove(&add);
        }
    }

    /// Turns all remaining adds of `element` into tombstones, and returns the new tombstones.
    fn entomb(&mut self, element: &Bytes, removal: Dot) -> OrdMap<Add, Option<Dot>> {
        let present = self
            .adds_of(element)
            .filter(|(_, removal)| removal.is_none());
        let entombed = present.map(|(add, _)| (add.clone(), Some(removal)));
        let entombed: OrdMap<Add, Option<Dot>> = entombed.collect();
        self.adds.extend(entombed.clone());
        entombed
    }

    fn adds_of(&self, element: &Bytes) -> impl Iterator<Item = (&Add, &Option<Dot>)> {
        let first = Add {
            element: element.clone(),
            dot: Dot {
                actor: ActorId(0),
                counter: 0,
            },
        };
        let from_first = self.adds.range(first..);
        from_first.take_while(move |(add, _)| add.element == *element)
    }

    fn delta(adds: OrdMap<Add, Option<Dot>>, dot: Dot) -> Self {
        let context = CausalContext::of_update(dot, Vec::new());
        Self { adds, context }
    }
}

impl Mergeable for TombstoneSet {
    fn merge(&mut self, other: &Self) {
        // Several replicas can remove the same add. Any ordering can be used to pick one of the
        // removals.
        unite(&mut self.adds, &other.adds);
        self.context.join(&other.context);
    }
}

impl Encode for TombstoneSet {
    /// Appends the context and the number of adds (u32), followed by each add. An add consists of
    /// the element's length (u32) and bytes, its dot's actor (u32) and counter (u64), a removal
    /// flag (u8), and the dot of the removal, if any.
    fn encode(&self, out: &mut Vec<u8>) {
        self.context.encode(out);
        push_count(self.adds.len(), out);
        for (add, removal) in &self.adds {
            push_bytes(&add.element, out);
            push_dot(add.dot, out);
            out.push(u8::from(removal.is_some()));
            if let Some(dot) = removal {
                push_dot(*dot, out);
            }
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let context = CausalContext::read(reader)?;
        let count = reader.count(4 + DOT_BYTES + 1)?;
        let mut adds: OrdMap<Add, Option<Dot>> = OrdMap::new();
        for _ in 0..count {
            let (element, dot) = (reader.bytes()?, reader.dot()?);
            let add = Add { element, dot };
            if adds.get_max().is_some_and(|(last, _)| *last >= add) {
                return Err(DecodeError::OutOfOrder);
            }
            let is_removed = reader.flag()?;
            let removal = is_removed.then(|| reader.dot()).transpose()?;
            // A delta can remove an add that is not in the delta's own context.
            let newest = removal.unwrap_or(dot);
            if !context.contains(newest) {
                return Err(DecodeError::UnexpectedDot(newest));
            }
            adds.insert(add, removal);
        }
        Ok(Self { adds, context })
    }

    fn size_bytes(&self) -> usize {
        let adds = self.adds.iter().map(|(add, removal)| {
            let dot_count = 1 + usize::from(removal.is_some());
            4 + add.element.len() + dot_count * DOT_BYTES + 1
        });
        self.context.size_bytes() + 4 + adds.sum::<usize>()
    }
}
