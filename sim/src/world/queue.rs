//! The event queue, implemented as small sorted keys over a slab of items.
//!
//! Events are ordered only by (instant, sequence), so events at the same instant run in the order
//! in which they were scheduled.
//!
//! Most worlds have few pending events, and most new events are due soon. A short sorted list
//! handles that case faster than a heap, so the heap holds only the keys that the list has no room
//! for.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::Instant;

/// The number of key bits that identify the slot, which allows 16 million pending events.
const SLOT_BITS: u32 = 24;

/// The maximum number of keys in the sorted list.
const SOON_MAX: usize = 128;

/// The maximum number of keys that an insertion moves one by one.
const SHIFTED_MAX: usize = 10;

/// A queue key that packs the instant, a 40-bit sequence number (about 10¹² values) and the slot,
/// from most to least significant. A single 128-bit comparison orders keys by instant and then by
/// sequence. The slot never affects the order, because sequence numbers are unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key(u128);

impl Key {
    #[inline]
    fn new(at: Instant, sequence: u64, slot: usize) -> Self {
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

/// The keys of the pending events.
#[derive(Clone, Debug, Default)]
struct Keys {
    /// The sorted list, with the earliest key last.
    soon: Vec<Key>,
    /// The keys that were later than all those in the list when it was full.
    later: BinaryHeap<Reverse<Key>>,
}

impl Keys {
    /// Adds a key whose sequence number is the highest so far.
    #[inline]
    fn push(&mut self, key: Key) {
        if self.soon.len() == SOON_MAX && !self.make_room(key) {
            return;
        }
        let is_later = |it: &Key| it.at() > key.at();
        let len = self.soon.len();
        if len > SHIFTED_MAX && !is_later(&self.soon[len - SHIFTED_MAX]) {
            return self.soon.insert(self.soon.partition_point(is_later), key);
        }
        // Most keys belong near the end, where one step of an insertion sort is fastest.
        self.soon.push(key);
        let soon = &mut self.soon[..];
        let mut index = len;
        while index > 0 && !is_later(&soon[index - 1]) {
            soon[index] = soon[index - 1];
            index -= 1;
        }
        soon[index] = key;
    }

    /// Moves the latest key of the full list to the heap and returns `true`. If `key` is even later,
    /// adds it to the heap instead.
    fn make_room(&mut self, key: Key) -> bool {
        let is_soon = key < self.soon[0];
        let latest = if is_soon { self.soon.remove(0) } else { key };
        self.later.push(Reverse(latest));
        is_soon
    }

    #[inline]
    fn first(&self) -> Option<Key> {
        match (self.soon.last(), self.later.peek()) {
            (Some(soon), Some(Reverse(later))) => Some(*soon.min(later)),
            (Some(key), None) | (None, Some(Reverse(key))) => Some(*key),
            (None, None) => None,
        }
    }

    /// Removes and returns the earliest key, unless it is due after `until`.
    #[inline]
    fn pop(&mut self, until: Instant) -> Option<Key> {
        match (self.soon.last(), self.later.peek()) {
            (Some(soon), later) if later.is_none_or(|Reverse(later)| soon < later) => {
                self.soon.pop_if(|key| key.at() <= until)
            }
            _ => self.pop_later(until),
        }
    }

    fn pop_later(&mut self, until: Instant) -> Option<Key> {
        let Reverse(key) = *self.later.peek().filter(|it| it.0.at() <= until)?;
        self.later.pop();
        Some(key)
    }

    fn iter(&self) -> impl Iterator<Item = Key> {
        let later = self.later.iter().map(|Reverse(key)| key);
        self.soon.iter().chain(later).copied()
    }
}

#[derive(Clone, Debug)]
pub(super) struct Queue<T> {
    keys: Keys,
    /// The queued items. An item that was removed early leaves `None`, and its key is skipped when
    /// it is reached.
    items: Vec<Option<T>>,
    /// The slots that no key refers to.
    free: Vec<usize>,
    sequence: u64,
}

/// A reserved slot in the queue that has not been filled yet.
#[must_use]
pub(super) struct Slot<'a, T>(&'a mut Option<T>);

impl<T> Slot<'_, T> {
    #[inline]
    pub(super) fn fill(self, item: T) {
        // The slot holds `None`, so there is nothing to drop.
        std::mem::forget(self.0.replace(item));
    }
}

impl<T> Queue<T> {
    pub(super) fn new() -> Self {
        Self {
            keys: Keys::default(),
            items: Vec::new(),
            free: Vec::new(),
            sequence: 0,
        }
    }

    pub(super) fn push(&mut self, at: Instant, item: T) {
        self.reserve(at).fill(item);
    }

    /// Makes room for an item. An item that is built after this call is built in its slot, which
    /// saves copying it.
    #[inline]
    pub(super) fn reserve(&mut self, at: Instant) -> Slot<'_, T> {
        // The sequence number breaks ties, so the order of events never depends on the data
        // structure.
        self.sequence += 1;
        let slot = self.free.pop().unwrap_or_else(|| self.add_slot());
        self.keys.push(Key::new(at, self.sequence, slot));
        Slot(&mut self.items[slot])
    }

    #[cold]
    fn add_slot(&mut self) -> usize {
        let slot = self.items.len();
        assert!(slot < 1 << SLOT_BITS, "more than 16 million pending events");
        self.items.push(None);
        slot
    }

    /// Returns the number of occupied slots, including those whose items were removed early.
    pub(super) fn len(&self) -> usize {
        self.items.len() - self.free.len()
    }

    /// Returns the time at which the next item is due.
    #[inline]
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.keys.first().map(Key::at)
    }

    /// Removes the next item, unless it is due after `until`, and returns its due time and its slot.
    /// The caller must take the item from the slot, which is empty if the item was removed early.
    #[inline]
    pub(super) fn pop(&mut self, until: Instant) -> Option<(Instant, &mut Option<T>)> {
        let key = self.keys.pop(until)?;
        self.free.push(key.slot());
        Some((key.at(), &mut self.items[key.slot()]))
    }

    /// Removes the items that satisfy `wanted`, and returns them in order with their due times.
    pub(super) fn take(&mut self, wanted: impl Fn(&T) -> bool) -> Vec<(Instant, T)> {
        let mut keys: Vec<Key> = self.keys.iter().collect();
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
            .filter_map(|key| Some((key.at(), self.items[key.slot()].as_ref()?)))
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
            order.extend(item.take());
        }
        assert_eq!(order, "abcd");
    }

    proptest::proptest! {
        #[test]
        fn a_long_queue_keeps_the_order(steps: [[u8; 32]; 32]) {
            let mut queue = Queue::new();
            let mut model = std::collections::BTreeSet::new();
            let pop = |queue: &mut Queue<usize>| {
                let (at, item) = queue.pop(Instant::NEVER)?;
                Some((at, item.take()?))
            };
            for (sequence, step) in steps.into_iter().flatten().enumerate() {
                if step % 3 == 0 {
                    assert_eq!(pop(&mut queue), model.pop_first());
                } else {
                    let at = Instant::from_nanos(u64::from(step));
                    queue.push(at, sequence);
                    model.insert((at, sequence));
                }
                assert_eq!(queue.next_at(), model.first().map(|(at, _)| *at));
            }
            assert!(std::iter::from_fn(|| pop(&mut queue)).eq(model));
        }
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
            left.extend(item.take());
        }
        assert_eq!(left, [5, 3]);
        assert_eq!(queue.next_at(), Some(Instant::from_nanos(5)));
    }
}
