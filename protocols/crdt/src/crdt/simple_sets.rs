//! Sets that do not track causality and are merged by taking their union.

use bytes::Bytes;
use imbl::OrdMap;

use super::encoding::{DecodeError, Encode, Reader, push_bytes, push_count};
use super::mergeable::Mergeable;
use super::union::unite;

/// A set whose elements are never removed (G-set). It suits events, votes or the identifiers of
/// messages that have been handled.
///
/// Its drawback is that it can only grow. Akka provides it as `GSet`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GrowOnlySet {
    elements: OrdMap<Bytes, ()>,
}

impl GrowOnlySet {
    /// Adds `element`.
    pub fn add(&mut self, element: Bytes) -> Self {
        self.elements.insert(element.clone(), ());
        let elements = OrdMap::unit(element, ());
        Self { elements }
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.elements.contains_key(element)
    }

    /// Returns the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        self.elements.keys()
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.elements.len()
    }

    /// Returns whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.elements.is_empty()
    }
}

impl Mergeable for GrowOnlySet {
    fn merge(&mut self, other: &Self) {
        unite(&mut self.elements, &other.elements);
    }
}

impl Encode for GrowOnlySet {
    /// Appends the number of elements (u32), followed by each element's length (u32) and bytes.
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.len(), out);
        self.iter().for_each(|element| push_bytes(element, out));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(4)?;
        let mut elements: OrdMap<Bytes, ()> = OrdMap::new();
        for _ in 0..count {
            let element = reader.bytes()?;
            if elements
                .get_max()
                .is_some_and(|(last, ())| *last >= element)
            {
                return Err(DecodeError::OutOfOrder);
            }
            elements.insert(element, ());
        }
        Ok(Self { elements })
    }

    fn size_bytes(&self) -> usize {
        4 + self.iter().map(|element| 4 + element.len()).sum::<usize>()
    }
}

/// A set whose elements can be added once and removed once (2P-set). It suits completed tasks or
/// revoked tokens.
///
/// It consists of two grow-only sets. Its anomaly is that a removed element can never be added
/// again by any replica, and takes up space forever.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct TwoPhaseSet {
    added: GrowOnlySet,
    removed: GrowOnlySet,
}

impl TwoPhaseSet {
    /// Adds `element`. This has no effect if any replica has removed the element.
    pub fn add(&mut self, element: Bytes) -> Self {
        Self {
            added: self.added.add(element),
            removed: GrowOnlySet::default(),
        }
    }

    /// Removes `element` permanently, even if it has not been added yet.
    pub fn remove(&mut self, element: Bytes) -> Self {
        Self {
            added: GrowOnlySet::default(),
            removed: self.removed.add(element),
        }
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.added.contains(element) && !self.removed.contains(element)
    }

    /// Returns the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        let added = self.added.iter();
        added.filter(|element| !self.removed.contains(element))
    }
}

impl Mergeable for TwoPhaseSet {
    fn merge(&mut self, other: &Self) {
        self.added.merge(&other.added);
        self.removed.merge(&other.removed);
    }
}

impl Encode for TwoPhaseSet {
    /// Appends the added elements, followed by the removed elements.
    fn encode(&self, out: &mut Vec<u8>) {
        self.added.encode(out);
        self.removed.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (added, removed) = (Encode::read(reader)?, Encode::read(reader)?);
        Ok(Self { added, removed })
    }

    fn size_bytes(&self) -> usize {
        self.added.size_bytes() + self.removed.size_bytes()
    }
}
