//! An append-only list that is shared between forks.

use std::sync::Arc;

const CHUNK: usize = 1024;

/// An append-only list. Full chunks are frozen and shared, so a clone copies one pointer per 1,024
/// items, plus less than one chunk of items.
#[derive(Clone, Debug)]
pub struct ChunkedVec<T> {
    frozen: Vec<Arc<Vec<T>>>,
    tail: Vec<T>,
    /// The number of items that have been discarded from the front.
    skipped: usize,
}

impl<T> Default for ChunkedVec<T> {
    fn default() -> Self {
        Self {
            frozen: Vec::new(),
            tail: Vec::new(),
            skipped: 0,
        }
    }
}

impl<T: Clone> ChunkedVec<T> {
    /// Appends an item.
    #[inline]
    pub fn push(&mut self, item: T) {
        self.tail.push(item);
        if self.tail.len() == CHUNK {
            self.freeze();
        }
    }

    /// Freezes the tail in place, without copying it.
    #[cold]
    fn freeze(&mut self) {
        let full = std::mem::replace(&mut self.tail, Vec::with_capacity(CHUNK));
        self.frozen.push(Arc::new(full));
    }

    /// Returns the number of items ever added, including discarded ones.
    pub fn len(&self) -> usize {
        self.skipped + self.frozen.len() * CHUNK + self.tail.len()
    }

    /// Returns whether no item has ever been added.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the index of the first item that has not been discarded.
    pub fn first_kept(&self) -> usize {
        self.skipped
    }

    /// Returns the item at `index`, or `None` if it has been discarded or not yet added. Indexes
    /// start at 0 and count discarded items.
    #[inline]
    pub fn get(&self, index: usize) -> Option<&T> {
        let index = index.checked_sub(self.skipped)?;
        match self.frozen.get(index / CHUNK) {
            Some(chunk) => chunk.get(index % CHUNK),
            None => self.tail.get(index - self.frozen.len() * CHUNK),
        }
    }

    /// Returns the most recently added item.
    pub fn last(&self) -> Option<&T> {
        self.tail.last().or_else(|| self.frozen.last()?.last())
    }

    /// Iterates over the items from `index` onwards, skipping discarded ones.
    pub fn iter_from(&self, index: usize) -> impl DoubleEndedIterator<Item = &T> {
        let first = index.max(self.skipped).min(self.len());
        (first..self.len()).map(|index| self.get(index).expect("between first and last"))
    }

    /// Iterates over the items that have not been discarded.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.iter_from(0)
    }

    /// Returns the index of the first item for which `is_before` is false. The items must be
    /// partitioned by this predicate.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        let chunk = self
            .frozen
            .partition_point(|chunk| chunk.last().is_some_and(&is_before));
        let within = match self.frozen.get(chunk) {
            Some(chunk) => chunk.partition_point(is_before),
            None => self.tail.partition_point(is_before),
        };
        self.skipped + chunk * CHUNK + within
    }

    /// Discards whole chunks from the front, while keeping at least `keep` items.
    pub fn forget_all_but(&mut self, keep: usize) {
        let kept = self.len() - self.skipped;
        let chunks = (kept.saturating_sub(keep) / CHUNK).min(self.frozen.len());
        self.frozen.drain(..chunks);
        self.skipped += chunks * CHUNK;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counted(len: usize) -> ChunkedVec<usize> {
        let mut list = ChunkedVec::default();
        (0..len).for_each(|n| list.push(n));
        list
    }

    #[test]
    fn every_item_comes_back_in_order_at_every_length() {
        for len in [0, 1, CHUNK - 1, CHUNK, CHUNK + 1, 3 * CHUNK + 7] {
            let list = counted(len);
            assert_eq!(list.len(), len);
            assert!(list.iter().copied().eq(0..len));
            assert_eq!(list.last().copied(), len.checked_sub(1));
            assert_eq!(list.get(len), None);
            for target in [0, 1, CHUNK, len] {
                assert_eq!(list.partition_point(|n| *n < target), target.min(len));
            }
        }
    }

    #[test]
    fn a_fork_goes_its_own_way() {
        let mut list = counted(CHUNK + 5);
        let fork = list.clone();
        list.push(99);
        assert_eq!(fork.len(), CHUNK + 5);
        assert_eq!(list.get(CHUNK + 5), Some(&99));
    }

    #[test]
    fn forgetting_keeps_the_latest_under_their_numbers() {
        let mut list = counted(10 * CHUNK);
        list.forget_all_but(3 * CHUNK + 1);
        assert_eq!(list.first_kept(), 6 * CHUNK);
        assert_eq!(list.len(), 10 * CHUNK);
        assert_eq!(list.get(6 * CHUNK - 1), None);
        assert_eq!(list.get(6 * CHUNK), Some(&(6 * CHUNK)));
        assert!(list.iter().copied().eq(6 * CHUNK..10 * CHUNK));
        assert_eq!(list.partition_point(|n| *n < 7 * CHUNK + 3), 7 * CHUNK + 3);
    }
}
