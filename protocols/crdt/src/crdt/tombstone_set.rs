//! The observed-remove set with tombstones: the first design, and what it costs.

use bytes::Bytes;
use imbl::OrdMap;

use super::context::CausalContext;
use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_bytes, push_count, push_dot};
use super::mergeable::Mergeable;
use super::union::unite;
use crate::versioning::{ActorId, Dot, VersionVector};

/// An observed-remove set that remembers each removed add as a tombstone.
///
/// It has the same elements as an [`AddWinsSet`](super::AddWinsSet) after the same updates. But
/// merging is a union of adds and tombstones, and does not look at what the other replica knows. So
/// a tombstone must stay until all replicas have it. If one forgets it too early, the next merge
/// with a replica that still has the add brings the element back, which is its anomaly.
///
/// This is the set of Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive study of Convergent
/// and Commutative Replicated Data Types" (2011). Deletes in Cassandra have the same problem: their
/// tombstones are collected after `gc_grace_seconds`, and a replica that was down for longer brings
/// deleted rows back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TombstoneSet {
    /// For each add, the update that removed it.
    adds: OrdMap<Add, Option<Dot>>,
    /// Numbers the updates and tells which ones have arrived. It decides nothing.
    context: CausalContext,
}

/// One add of an element.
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

    /// Removes `element` at the replica `actor`, with all adds that the replica knows.
    pub fn remove(&mut self, actor: ActorId, element: &Bytes) -> Self {
        let dot = self.context.next_dot(actor);
        Self::delta(self.entomb(element, dot), dot)
    }

    /// Whether it has the element.
    pub fn contains(&self, element: &Bytes) -> bool {
        self.adds_of(element).any(|(_, removal)| removal.is_none())
    }

    /// The elements, sorted.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        let present = self.adds.iter().filter(|(_, removal)| removal.is_none());
        let mut last = None;
        let elements = present.map(|(add, _)| &add.element);
        elements.filter(move |element| last.replace(*element) != Some(*element))
    }

    /// The number of tombstones.
    pub fn tombstone_count(&self) -> usize {
        self.adds
            .values()
            .filter(|removal| removal.is_some())
            .count()
    }

    /// The updates that are known, up to the first gap of each replica.
    pub fn known(&self) -> &VersionVector {
        self.context.vector()
    }

    /// Forgets the tombstones whose removal is [`stable`](super::Stability). States that were sent
    /// before must have arrived, since they can contain the add alone.
    pub fn collect(&mut self, stable: &VersionVector) {
        let is_stable = |removal: &Option<Dot>| removal.is_some_and(|dot| stable.contains(dot));
        let collected = self.adds.iter().filter(|(_, removal)| is_stable(removal));
        let collected: Vec<Add> = collected.map(|(add, _)| add.clone()).collect();
        for add in collected {
            self.adds.remove(&add);
        }
    }

    /// Makes tombstones of all adds of the element that are left, and returns those.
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
        // An add can be removed by several replicas. Any order will do to choose one of them.
        unite(&mut self.adds, &other.adds);
        self.context.join(&other.context);
    }
}

impl Encode for TombstoneSet {
    /// Appends the context, the number of adds (u32), and for each: the length (u32) and the bytes
    /// of the element, the actor (u32) and counter (u64) of its dot, whether it was removed (u8),
    /// and the dot of the removal.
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
            // A delta can remove an add that it has not seen.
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
