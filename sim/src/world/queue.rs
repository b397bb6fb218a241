//! The event queue, implemented as a heap of small keys over a slab of items.
//!
//! Events are ordered only by (instant, sequence), so events at the same instant run in the order
//! in which they were scheduled.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use slab::Slab;

use crate::Instant;

/// The number of key bits that identify the slot, which allows 16 million pending events.
const SLOT_BITS: u32 = 24;

/// A queue key that packs the instant, a 40-bit sequence number (about 10¹² values) and the slot,
/// from most to least significant. A single 128-bit comparison orders keys by instant and then by
/// sequence. The slot never affects the order, because sequence numbers are unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key(u128);

impl Key {
    #[inline]
    fn new(at: Instant, sequence: u64, slot: usize) -> Self {
        assert!(slot < 1 << SLOT_BITS, "more than 16 million things to come");
        let order = u128::from(sequence) << SLOT_BITS | slot as u128;
        Self(u128::from(at.as_nanos()) << 64 | order)
    }

    #[inline]
    fn at(self) -> Instant {
        Instant::from_nanos((self.0 >> 64) as u64)
    }

    #[inline]
    fn slot(self) -> usize {
        self.0 as usize & ((1 << SLOT_BITS) - 1)
    }
}

#[derive(Clone, Debug)]
pub(super) struct Queue<T> {
    keys: BinaryHeap<Reverse<Key>>,
    /// The queued items. An item that was removed early leaves `None`, and its key is skipped when
    /// it is reached.
    items: Slab<Option<T>>,
    sequence: u64,
}

impl<T> Queue<T> {
    pub(super) fn new() -> Self {
        Self {
            keys: BinaryHeap::new(),
            items: Slab::new(),
            sequence: 0,
        }
    }

    #[inline]
    pub(super) fn push(&mut self, at: Instant, item: T) {
        self.sequence += 1;
        let slot = self.items.insert(Some(item));
        self.keys.push(Reverse(Key::new(at, self.sequence, slot)));
    }

    /// Returns the time at which the next item is due.
    #[inline]
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.keys.peek().map(|Reverse(key)| key.at())
    }

    /// Removes and returns the next item, unless it is due after `until`. An item that was removed
    /// early is returned as `Some((at, None))`.
    #[inline]
    pub(super) fn pop(&mut self, until: Instant) -> Option<(Instant, Option<T>)> {
        let Reverse(key) = *self.keys.peek()?;
        if key.at() > until {
            return None;
        }
        self.keys.pop();
        Some((key.at(), self.items.remove(key.slot())))
    }

    /// Removes the items that satisfy `wanted`, and returns them in order with their due times.
    pub(super) fn take(&mut self, wanted: impl Fn(&T) -> bool) -> Vec<(Instant, T)> {
        let mut keys: Vec<Key> = self.keys.iter().map(|Reverse(key)| *key).collect();
        keys.retain(|key| self.items[key.slot()].as_ref().is_some_and(&wanted));
        keys.sort_unstable();
        keys.into_iter()
            .filter_map(|key| Some((key.at(), self.items[key.slot()].take()?)))
            .collect()
    }

    /// Returns all items with their due times, in arbitrary order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Instant, &T)> {
        self.keys
            .iter()
            .filter_map(|Reverse(key)| Some((key.at(), self.items[key.slot()].as_ref()?)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_instants_come_in_the_order_they_were_scheduled() {
        let mut queue = Queue::new();
        for (at, name) in [(5, 'c'), (1, 'a'), (5, 'd'), (1, 'b')] {
            queue.push(Instant::from_nanos(at), name);
        }
        let mut order = String::new();
        while let Some((_, item)) = queue.pop(Instant::NEVER) {
            order.extend(item);
        }
        assert_eq!(order, "abcd");
    }

    #[test]
    fn what_was_taken_out_does_not_come() {
        let mut queue = Queue::new();
        for n in 0..6_u64 {
            queue.push(Instant::from_nanos(6 - n), n);
        }
        let taken: Vec<u64> = queue
            .take(|n| n % 2 == 0)
            .into_iter()
            .map(|(_, n)| n)
            .collect();
        assert_eq!(taken, [4, 2, 0]);
        let mut left = Vec::new();
        while let Some((_, item)) = queue.pop(Instant::from_nanos(4)) {
            left.extend(item);
        }
        assert_eq!(left, [5, 3]);
        assert_eq!(queue.next_at(), Some(Instant::from_nanos(5)));
    }
}
