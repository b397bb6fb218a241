//! Operation-based data types, whose operations are delivered by
//! [`CausalBroadcast`](super::broadcast::CausalBroadcast).

use bytes::Bytes;
use imbl::OrdMap;

use super::broadcast::Operation;
use seedbed_crdt::versioning::Dot;

/// A counter that can be incremented and decremented, stored as a single number.
///
/// [`UpDownCounter`](super::UpDownCounter) needs two numbers per replica to track what it has
/// already counted. This type relies on the delivery layer instead. The anomaly is that a
/// duplicated operation is counted twice, and a lost operation is never recovered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct OperationCounter {
    value: i128,
}

impl OperationCounter {
    /// Adds the operation's amount, which is negative for a decrement.
    pub(super) fn apply(&mut self, operation: &Operation<i64>) {
        self.value += i128::from(operation.payload);
    }

    /// Returns the sum of all increments minus the sum of all decrements.
    pub(super) const fn value(self) -> i128 {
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
pub(super) struct OperationSet {
    /// The sorted dots of each element's adds. Every element has at least one add.
    elements: OrdMap<Bytes, Vec<Dot>>,
}

/// An operation on an [`OperationSet`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct SetOperation {
    element: Bytes,
    /// `true` for an add, and `false` for a remove.
    is_add: bool,
    /// The adds that this operation replaces or removes.
    observed: Vec<Dot>,
}

impl OperationSet {
    /// Returns the operation that adds `element`. The operation must be sent and
    /// [applied](Self::apply) before the next one is created.
    pub(super) fn add(&self, element: &Bytes) -> SetOperation {
        self.operation(element, true)
    }

    /// Returns the operation that removes `element`.
    pub(super) fn remove(&self, element: &Bytes) -> SetOperation {
        self.operation(element, false)
    }

    /// Applies a local or remote operation.
    pub(super) fn apply(&mut self, operation: &Operation<SetOperation>) {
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
    pub(super) fn contains(&self, element: &[u8]) -> bool {
        self.elements.contains_key(element)
    }

    /// Returns the elements in sorted order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Bytes> {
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
