//! The heads of the keys in one node of the [tree](super::tree), laid out for a search without
//! branches.

/// The number of heads in a cache line.
const LINE: usize = 8;

/// The maximum number of heads.
pub(super) const CAPACITY: usize = LINE * LINE;

/// Heads in ascending order. Unused slots hold `u64::MAX`, so a search needs no length.
#[derive(Clone, Debug)]
pub(super) struct Heads([u64; CAPACITY]);

impl Default for Heads {
    fn default() -> Self {
        Self([u64::MAX; CAPACITY])
    }
}

impl Heads {
    /// Returns the number of heads that are less than `head`.
    #[inline]
    pub(super) fn count_below(&self, head: u64) -> usize {
        // Find the line by its last head, and then count within it. Unlike the loads of a binary
        // search, those of each step do not wait for each other.
        let (lines, _) = self.0.as_chunks::<LINE>();
        let below = |it: u64| usize::from(it < head);
        let passed: usize = lines[..LINE - 1].iter().map(|it| below(it[LINE - 1])).sum();
        passed * LINE + lines[passed].iter().map(|it| below(*it)).sum::<usize>()
    }

    #[inline]
    pub(super) fn get(&self, index: usize) -> u64 {
        self.0[index]
    }

    pub(super) fn set(&mut self, index: usize, head: u64) {
        self.0[index] = head;
    }

    /// Inserts a head. The last slot must be unused.
    pub(super) fn insert(&mut self, index: usize, head: u64) {
        self.0.copy_within(index..CAPACITY - 1, index + 1);
        self.0[index] = head;
    }

    pub(super) fn remove(&mut self, index: usize) {
        self.0.copy_within(index + 1.., index);
        self.0[CAPACITY - 1] = u64::MAX;
    }

    /// Removes and returns the heads at and after `index`.
    pub(super) fn split_off(&mut self, index: usize) -> Self {
        let mut right = Self::default();
        right.0[..CAPACITY - index].swap_with_slice(&mut self.0[index..]);
        right
    }
}
