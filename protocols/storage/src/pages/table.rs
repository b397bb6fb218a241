//! The page table, a hash table that maps a page number to the pool frame that holds the page.
//!
//! Every page access goes through this table, three or four times per key lookup, so it must be
//! fast. It is never iterated, so the hash order is not observable.

/// An open-addressing table with linear probing, at most half full.
#[derive(Clone, Debug, Default)]
pub(super) struct PageTable {
    /// The slots, each holding a page number and a frame number plus one. A frame value of 0 marks
    /// an empty slot. The number of slots is 0 or a power of two.
    places: Vec<(u32, u32)>,
    len: usize,
}

impl PageTable {
    fn home(&self, page: u32) -> usize {
        // This is Fibonacci hashing, in which the high bits of the product are well mixed.
        let shift = 64 - self.places.len().trailing_zeros();
        (u64::from(page).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> shift) as usize
    }

    /// Returns the slot that holds `page`, or the empty slot where it would be inserted.
    fn place(&self, page: u32) -> usize {
        let mask = self.places.len() - 1;
        let mut at = self.home(page);
        while self.places[at].1 != 0 && self.places[at].0 != page {
            at = (at + 1) & mask;
        }
        at
    }

    /// Returns the frame that holds `page`.
    #[inline]
    pub(super) fn get(&self, page: u32) -> Option<usize> {
        if self.places.is_empty() {
            return None;
        }
        let frame = self.places[self.place(page)].1;
        frame.checked_sub(1).map(|frame| frame as usize)
    }

    /// Records that `page` is in `frame`.
    pub(super) fn set(&mut self, page: u32, frame: usize) {
        if (self.len + 1) * 2 > self.places.len() {
            self.grow();
        }
        let at = self.place(page);
        if self.places[at].1 == 0 {
            self.len += 1;
        }
        self.places[at] = (page, frame as u32 + 1);
    }

    /// Removes the entry for `page`.
    pub(super) fn remove(&mut self, page: u32) {
        if self.get(page).is_none() {
            return;
        }
        let mask = self.places.len() - 1;
        let mut hole = self.place(page);
        self.len -= 1;
        // Each later entry moves into the hole, unless that would put it before its home slot.
        let mut at = (hole + 1) & mask;
        while self.places[at].1 != 0 {
            let home = self.home(self.places[at].0);
            if (at.wrapping_sub(home) & mask) >= (at.wrapping_sub(hole) & mask) {
                self.places[hole] = self.places[at];
                hole = at;
            }
            at = (at + 1) & mask;
        }
        self.places[hole] = (0, 0);
    }

    fn grow(&mut self) {
        let len = (self.places.len() * 2).max(16);
        let old = std::mem::replace(&mut self.places, vec![(0, 0); len]);
        for (page, frame) in old {
            if frame != 0 {
                let at = self.place(page);
                self.places[at] = (page, frame);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn the_table_is_a_map() {
        let mut table = PageTable::default();
        let mut model = BTreeMap::new();
        let mut random = seedbed_sim::Stream::named(seedbed_sim::Seed(1), "table");
        for step in 0..20_000 {
            let page = random.below(300) as u32;
            if random.below(2) == 0 {
                table.remove(page);
                model.remove(&page);
            } else {
                table.set(page, step);
                model.insert(page, step);
            }
            let probe = random.below(300) as u32;
            assert_eq!(table.get(probe), model.get(&probe).copied());
        }
        for page in 0..300 {
            assert_eq!(table.get(page), model.get(&page).copied());
        }
    }
}
