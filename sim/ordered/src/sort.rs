//! A stable sort that is compiled once.
//!
//! The algorithm sorts indexes, and reaches the elements only through two functions that compare
//! and swap them. Each call site therefore adds a few instructions instead of a copy of the sort.

use std::cmp::Ordering;

/// Up to this length, elements are sorted in place by insertion, which allocates nothing.
const INSERTION_MAX: usize = 12;

/// Stable sorts, with the same results as those of a slice.
pub trait SortSlice<T> {
    /// Like [`slice::sort`].
    fn order(&mut self)
    where
        T: Ord;

    /// Like [`slice::sort_by`].
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Like [`slice::sort_by_key`].
    fn order_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);
}

impl<T> SortSlice<T> for [T] {
    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }

    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let len = self.len();
        let compare = &mut compare;
        sort(len, &mut Comparable { all: self, compare });
    }

    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|one, other| key(one).cmp(&key(other)));
    }
}

/// The elements to sort, without their type.
trait Elements {
    fn compare(&mut self, one: usize, other: usize) -> Ordering;
    fn swap(&mut self, one: usize, other: usize);
}

struct Comparable<'a, T> {
    all: &'a mut [T],
    compare: &'a mut dyn FnMut(&T, &T) -> Ordering,
}

impl<T> Elements for Comparable<'_, T> {
    fn compare(&mut self, one: usize, other: usize) -> Ordering {
        (self.compare)(&self.all[one], &self.all[other])
    }

    fn swap(&mut self, one: usize, other: usize) {
        self.all.swap(one, other);
    }
}

fn sort(len: usize, elements: &mut dyn Elements) {
    // The input is often sorted already, such as operations by their times.
    let Some(first_unsorted) = (1..len).find(|&it| elements.compare(it - 1, it).is_gt()) else {
        return;
    };
    if len <= INSERTION_MAX {
        for mut index in first_unsorted..len {
            while index > 0 && elements.compare(index - 1, index).is_gt() {
                elements.swap(index - 1, index);
                index -= 1;
            }
        }
        return;
    }
    let mut sources = Vec::from_iter(0..len);
    sources.sort_by(|&one, &other| elements.compare(one, other));
    // Place `p` must receive the element at `sources[p]`. Follow each cycle of that permutation
    // once, and mark a finished place by making it its own source.
    for start in 0..len {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut sources[place], place);
            if source == start {
                break;
            }
            elements.swap(place, source);
            place = source;
        }
    }
}
