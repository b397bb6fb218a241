//! Operation-based data types, whose operations are delivered by
//! [`CausalBroadcast`](super::CausalBroadcast).

use bytes::Bytes;
use imbl::OrdMap;

use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_count, push_dot};
use super::operations::Operation;
use crate::versioning::Dot;

/// A counter that can be incremented and decremented, stored as a single number.
///
/// [`UpDownCounter`](super::UpDownCounter) needs two numbers per replica to track what it has
/// already counted. This type relies on the delivery layer instead. The anomaly is that a
/// duplicated operation is counted twice, and a lost operation is never recovered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct OperationCounter {
    value: i128,
}

impl OperationCounter {
    /// Adds the operation's amount, which is negative for a decrement.
    pub fn apply(&mut self, operation: &Operation<i64>) {
        self.value += i128::from(operation.payload);
    }

    /// Returns the sum of all increments minus the sum of all decrements.
    pub const fn value(self) -> i128 {
        self.value
    }
}

/// An observed-remove set in which adds win, without tombstones and without a causal context.
///
/// Given the same updates, it has the same elements as an [`AddWinsSet`](super::AddWinsSet). A
/// remove lists the adds that it has seen, and causal delivery guarantees that those adds have
/// already been applied. The anomaly is that a remove delivered before its add has no effect, so
/// the element stays permanently.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OperationSet {
    /// The sorted dots of each element's adds. Every element has at least one add.
    elements: OrdMap<Bytes, Vec<Dot>>,
}

/// An operation on an [`OperationSet`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct SetOperation {
    element: Bytes,
    /// `true` for an add, and `false` for a remove.
    is_add: bool,
    /// The adds that this operation replaces or removes.
    observed: Vec<Dot>,
}

impl OperationSet {
    /// Returns the operation that adds `element`. The operation must be sent and
    /// [applied](Self::apply) before the next one is created.
    pub fn add(&self, element: &Bytes) -> SetOperation {
        self.operation(element, true)
    }

    /// Returns the operation that removes `element`.
    pub fn remove(&self, element: &Bytes) -> SetOperation {
        self.operation(element, false)
    }

    /// Applies a local or remote operation.
    pub fn apply(&mut self, operation: &Operation<SetOperation>) {
        let SetOperation {
            element,
            is_add,
            observed,
        } = &operation.payload;
        let adds = self.elements.get(element).into_iter().flatten();
        let adds = adds.filter(|dot| !observed.contains(dot)).copied();
        let mut adds: Vec<Dot> = adds.chain(is_add.then_some(operation.dot)).collect();
        adds.sort_unstable();
        if adds.is_empty() {
            self.elements.remove(element);
        } else {
            self.elements.insert(element.clone(), adds);
        }
    }

    /// Returns whether the set contains `element`.
    pub fn contains(&self, element: &[u8]) -> bool {
        self.elements.contains_key(element)
    }

    /// Returns the elements in sorted order.
    pub fn iter(&self) -> impl Iterator<Item = &Bytes> {
        self.elements.keys()
    }

    fn operation(&self, element: &Bytes, is_add: bool) -> SetOperation {
        SetOperation {
            element: element.clone(),
            is_add,
            observed: self.elements.get(element).cloned().unwrap_or_default(),
        }
    }
}

impl Encode for OperationCounter {
    fn size_bytes(&self) -> usize {
        16
    }

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.value.to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let value = reader.array().map(i128::from_le_bytes)?;
        Ok(Self { value })
    }
}

impl Encode for OperationSet {
    fn size_bytes(&self) -> usize {
        let elements = self.elements.iter();
        let elements = elements.map(|(element, adds)| element.size_bytes() + adds.size_bytes());
        4 + elements.sum::<usize>()
    }

    /// Appends the number of elements (u32). Each element follows as its length (u32), its bytes
    /// and the dots of its adds.
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.elements.len(), out);
        for (element, adds) in &self.elements {
            element.encode(out);
            adds.encode(out);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(4 + 4)?;
        let mut elements: OrdMap<Bytes, Vec<Dot>> = OrdMap::new();
        for _ in 0..count {
            let (element, adds) = (reader.bytes()?, Vec::read(reader)?);
            if elements.get_max().is_some_and(|(last, _)| *last >= element) {
                return Err(DecodeError::OutOfOrder);
            }
            if adds.is_empty() {
                return Err(DecodeError::EmptyEntry);
            }
            elements.insert(element, adds);
        }
        Ok(Self { elements })
    }
}

/// The encoding of the amount in a counter operation.
impl Encode for i64 {
    fn size_bytes(&self) -> usize {
        8
    }

    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.to_le_bytes());
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        reader.u64().map(u64::cast_signed)
    }
}

impl Encode for SetOperation {
    fn size_bytes(&self) -> usize {
        self.element.size_bytes() + 1 + self.observed.size_bytes()
    }

    /// Appends the element with its length (u32), a flag that indicates an add (u8), and the
    /// replaced dots.
    fn encode(&self, out: &mut Vec<u8>) {
        self.element.encode(out);
        out.push(u8::from(self.is_add));
        self.observed.encode(out);
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let element = reader.bytes()?;
        let (is_add, observed) = (reader.flag()?, Vec::read(reader)?);
        Ok(Self {
            element,
            is_add,
            observed,
        })
    }
}

/// The encoding of a sorted list of dots.
impl Encode for Vec<Dot> {
    fn size_bytes(&self) -> usize {
        4 + self.len() * DOT_BYTES
    }

    /// Appends the number of dots (u32), then the actor (u32) and counter (u64) of each dot.
    fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.len(), out);
        self.iter().for_each(|dot| push_dot(*dot, out));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        super::context::read_dots(reader)
    }
}
