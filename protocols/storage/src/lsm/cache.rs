//! The block cache, which holds recently read data blocks up to a limit in bytes.
//!
//! Blocks are evicted by the second-chance (CLOCK) policy. A hand sweeps over the slots, sparing
//! each block that has been accessed since its last pass and evicting any other. A full scan
//! accesses each block only once, so it cannot displace frequently used blocks. See Corbató, *A
//! Paging Experiment with the Multics System*, 1968.
//!
//! The contents of the cache determine how long a read takes in virtual time, so they must be the
//! same in a fork of the simulation. A clone shares the contents until either copy changes them.
//!
//! Each table has an array with one slot number per block, so a lookup costs a search among the
//! tables and one array access.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::TableId;
use super::block::Block;

const NO_SLOT: u32 = u32::MAX;

/// See the [module](self).
#[derive(Clone, Debug)]
pub(super) struct BlockCache {
    state: Arc<State>,
    capacity_bytes: usize,
}

#[derive(Clone, Debug, Default)]
struct State {
    slots: Vec<Slot>,
    free: Vec<u32>,
    /// For each table, the cache slot that holds each of the table's blocks.
    places: BTreeMap<TableId, Vec<u32>>,
    held_bytes: usize,
    hand: usize,
}

#[derive(Clone, Debug)]
struct Slot {
    table: TableId,
    index: u32,
    /// The cached block, or `None` if the slot is free.
    block: Option<Block>,
    was_asked_for: bool,
}

impl BlockCache {
    pub(super) fn new(capacity_bytes: usize) -> Self {
        Self {
            state: Arc::default(),
            capacity_bytes,
        }
    }

    /// Returns the total size of the cached blocks, in bytes.
    pub(super) fn held_bytes(&self) -> usize {
        self.state.held_bytes
    }

    /// Returns the cache's total size in memory, in bytes.
    pub(super) fn memory_bytes(&self) -> usize {
        let places: usize = self
            .state
            .places
            .values()
            .map(|places| 4 * places.len())
            .sum();
        self.state.held_bytes + places + self.state.slots.len() * size_of::<Slot>()
    }

    /// Returns a block if it is cached.
    #[inline]
    pub(super) fn get(&mut self, table: TableId, index: usize) -> Option<Block> {
        let slot = *self.state.places.get(&table)?.get(index)?;
        if slot == NO_SLOT {
            return None;
        }
        let slot = &self.state.slots[slot as usize];
        let block = slot.block.clone();
        if !slot.was_asked_for {
            self.mark(table, index);
        }
        block
    }

    fn mark(&mut self, table: TableId, index: usize) {
        let state = Arc::make_mut(&mut self.state);
        let slot = state.places[&table][index];
        state.slots[slot as usize].was_asked_for = true;
    }

    /// Inserts a block that is not yet cached, evicting others to make room. A block that is larger
    /// than the whole cache is not inserted.
    pub(super) fn insert(
        &mut self,
        table: TableId,
        index: usize,
        blocks_of_table: usize,
        block: Block,
    ) {
        let bytes = block.memory_bytes();
        if bytes > self.capacity_bytes {
            return;
        }
        let capacity_bytes = self.capacity_bytes;
        let state = Arc::make_mut(&mut self.state);
        while state.held_bytes + bytes > capacity_bytes {
            state.evict();
        }
        let slot = Slot {
            table,
            index: index as u32,
            block: Some(block),
            was_asked_for: false,
        };
        let number = match state.free.pop() {
            Some(number) => {
                state.slots[number as usize] = slot;
                number
            }
            None => {
                state.slots.push(slot);
                (state.slots.len() - 1) as u32
            }
        };
        let places = state.places.entry(table).or_default();
        places.resize(blocks_of_table, NO_SLOT);
        places[index] = number;
        state.held_bytes += bytes;
    }

    /// Evicts all blocks of a table that has been removed.
    pub(super) fn forget(&mut self, table: TableId) {
        if !self.state.places.contains_key(&table) {
            return;
        }
        let state = Arc::make_mut(&mut self.state);
        for slot in state.places.remove(&table).unwrap_or_default() {
            if slot != NO_SLOT {
                state.clear(slot);
            }
        }
    }

    pub(super) fn clear(&mut self) {
        self.state = Arc::default();
    }
}

impl State {
    /// Evicts one block. The cache must not be empty.
    fn evict(&mut self) {
        loop {
            let number = self.hand;
            self.hand = (self.hand + 1) % self.slots.len();
            let slot = &mut self.slots[number];
            if slot.block.is_none() {
                continue;
            }
            if std::mem::take(&mut slot.was_asked_for) {
                continue;
            }
            let (table, index) = (slot.table, slot.index);
            if let Some(places) = self.places.get_mut(&table) {
                places[index as usize] = NO_SLOT;
            }
            self.clear(number as u32);
            return;
        }
    }

    fn clear(&mut self, number: u32) {
        if let Some(block) = self.slots[number as usize].block.take() {
            self.held_bytes -= block.memory_bytes();
            self.free.push(number);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::Sequence;
    use super::super::block::BlockBuilder;
    use super::*;

    fn block(byte: u8) -> Block {
        let mut builder = BlockBuilder::new(16);
        builder.add(&[byte], Sequence(1), Some(&[byte; 100]));
        Block::new(builder.finish(bytes::Bytes::copy_from_slice)).unwrap()
    }

    #[test]
    fn the_bound_holds_and_what_is_asked_for_stays() {
        let bytes = block(0).memory_bytes();
        let mut cache = BlockCache::new(4 * bytes + 1);
        for index in 0..100 {
            cache.insert(
                TableId(index / 10),
                index as usize % 10,
                10,
                block(index as u8),
            );
            assert!(cache.get(TableId(0), 0).is_some(), "asked for all the time");
            assert!(cache.held_bytes() <= 4 * bytes);
        }
        assert_eq!(cache.held_bytes(), 4 * bytes);
        assert!(cache.get(TableId(9), 9).is_some(), "the newest");
        assert!(cache.get(TableId(5), 5).is_none());
        assert!(cache.get(TableId(77), 0).is_none());
    }

    #[test]
    fn a_clone_does_not_see_the_others_changes() {
        let mut cache = BlockCache::new(1 << 20);
        cache.insert(TableId(1), 0, 2, block(1));
        let mut other = cache.clone();
        other.insert(TableId(1), 1, 2, block(2));
        other.forget(TableId(1));
        assert_eq!(other.held_bytes(), 0);
        assert!(cache.get(TableId(1), 0).is_some());
        assert!(cache.get(TableId(1), 1).is_none());
    }

    #[test]
    fn a_block_larger_than_the_cache_is_not_taken_in() {
        let mut cache = BlockCache::new(10);
        cache.insert(TableId(1), 0, 1, block(1));
        assert_eq!(cache.held_bytes(), 0);
        assert!(cache.get(TableId(1), 0).is_none());
    }
}
