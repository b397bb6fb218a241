//! The key directory, a sharded hash table that grows one shard at a time. Clones share shards
//! until they write to them.
//!
//! The number of shards grows by *linear hashing* (Litwin, *Linear Hashing: A New Tool for File and
//! Table Addressing*, VLDB 1980). When the average shard is full, the next shard in turn is split
//! in two, so no insertion has to move the whole table.
//!
//! ```text
//!   shards  0  1  2  3 | 4  5           6 shards: 4 of the last round, of which 0 and 1 have been split into 4 and 5
//!           └──┬──┘ └┬┘                 a key's shard is its hash modulo 8 if that exists, and modulo 4 if not
//!            split   split next: 2
//! ```
//!
//! A [shard](super::shard) is a table with open addressing.
//!
//! The first write after a clone copies the list of shards. The first write to each shard copies
//! that shard, which is about 20 KiB for typical key lengths. If nothing is shared, a write
//! modifies its shard in place.
//!
//! In a table that is larger than the processor's caches, a lookup mostly waits for memory. A
//! caller with many keys to look up can prefetch them with [`Directory::warm`], so that the waits
//! overlap.
//!
//! The order of the entries has no observable effect except on the amount of work in a scan, and is
//! the same on every platform.

use seedbed_sim::shared::make_mut;
use triomphe::Arc;
use xxhash_rust::xxh3::xxh3_64;

use super::shard::Shard;

/// The average number of keys in a shard above which the table grows.
const KEYS_PER_SHARD: usize = 512;

/// The number of keys to prefetch at once. It is chosen so that the memory prefetched for them fits
/// easily in the smallest CPU cache.
pub(super) const WARM_KEYS: usize = 64;

/// The number of keys below which the table stays in the processor's caches without prefetching.
const CACHED_KEYS: usize = 16 * 1024;

/// The length of a typical key. Prefetching uses it because a key may extend into the next cache
/// line.
const KEY_BYTES: usize = 16;

/// The location of a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Location {
    pub(super) offset: u64,
    pub(super) segment: u32,
    /// The record's length in bytes.
    pub(super) bytes: u32,
}

/// A map from each key to the location of its newest record. Cloning copies only one pointer.
#[derive(Clone, Debug)]
pub(super) struct Directory {
    shards: Arc<Vec<Arc<Shard>>>,
    keys: usize,
    /// The total size of all shards in bytes.
    bytes: usize,
}

impl Default for Directory {
    fn default() -> Self {
        Self {
            shards: Arc::new(vec![Arc::default()]),
            keys: 0,
            bytes: 0,
        }
    }
}

fn hash_of(key: &[u8]) -> u32 {
    xxh3_64(key) as u32
}

impl Directory {
    pub(super) fn len(&self) -> u64 {
        self.keys as u64
    }

    #[inline]
    pub(super) fn get(&self, key: &[u8]) -> Option<Location> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        Some(shard.place(shard.find(key, hash)?))
    }

    /// Returns the location of the first key with the same hash as `key`, which is almost always
    /// `key` itself. This saves a key comparison, because the caller can check the key when it
    /// reads the record.
    #[inline]
    pub(super) fn get_likely(&self, key: &[u8]) -> Option<Location> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        Some(shard.place(shard.first_with(hash)?))
    }

    /// Prefetches the memory that lookups of `keys` will access, without changing anything. If
    /// there are more than [`WARM_KEYS`] keys, the data for the first keys may be evicted from the
    /// cache before it is used.
    ///
    /// A lookup branches on the data that it loads, so the next lookup cannot start until that data
    /// arrives from memory. In contrast, loads whose results are not needed can all be in flight at
    /// once.
    pub(super) fn warm<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
        if self.keys < CACHED_KEYS {
            return;
        }
        let mut hashes = [0; WARM_KEYS];
        let mut count = 0;
        for (hash, key) in hashes.iter_mut().zip(keys) {
            *hash = hash_of(key);
            count += 1;
        }
        let hashes = &hashes[..count];
        let shard = |hash: u32| &self.shards[self.shard_of(hash)];
        let mut loaded = 0;
        for &hash in hashes {
            loaded ^= shard(hash).touch_slots(hash);
        }
        let mut entries: [&[u8]; WARM_KEYS] = [&[]; WARM_KEYS];
        for (entry, &hash) in entries.iter_mut().zip(hashes) {
            *entry = shard(hash).likely_key(hash);
        }
        for entry in &entries[..count] {
            for at in [0, KEY_BYTES] {
                loaded ^= entry.get(at).map_or(0, |&byte| u32::from(byte));
            }
        }
        std::hint::black_box(loaded);
    }

    /// Sets the location of a key, and returns its previous location.
    pub(super) fn insert(&mut self, key: &[u8], place: Location) -> Option<Location> {
        let hash = hash_of(key);
        let before = self.change_shard(hash, |shard| {
            let Some(at) = shard.find(key, hash) else {
                shard.add(key, hash, place);
                return None;
            };
            let before = shard.place(at);
            shard.update(at, key, place);
            Some(before)
        });
        self.keys += usize::from(before.is_none());
        if self.keys > self.shards.len() * KEYS_PER_SHARD {
            self.split();
        }
        before
    }

    /// Removes a key, and returns its previous location.
    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Location> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        let at = shard.find(key, hash)?;
        let place = shard.place(at);
        self.change_shard(hash, |shard| shard.remove(at));
        self.keys -= 1;
        Some(place)
    }

    /// Changes the location of a key to `to` if it is still `from`. Returns whether it was changed.
    pub(super) fn repoint(&mut self, key: &[u8], from: Location, to: Location) -> bool {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        let Some(at) = shard.find(key, hash).filter(|at| shard.place(*at) == from) else {
            return false;
        };
        self.change_shard(hash, |shard| shard.update(at, key, to));
        true
    }

    /// Returns all keys and their locations, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], Location)> {
        self.shards.iter().flat_map(|shard| shard.iter())
    }

    /// Returns the memory use in bytes, excluding allocator overhead. Memory shared with a clone is
    /// counted in both.
    pub(super) fn memory_bytes(&self) -> u64 {
        const COUNTS_BYTES: usize = 2 * size_of::<usize>();
        let shards = self.shards.len() * (COUNTS_BYTES + size_of::<(Arc<Shard>, Shard)>());
        (shards + self.bytes) as u64
    }

    /// Asserts that every key can be found and occurs only once, and that the counts are correct.
    pub(super) fn verify(&self) {
        let (mut keys, mut bytes) = (0, 0);
        for (index, shard) in self.shards.iter().enumerate() {
            shard.verify(hash_of);
            for (key, _) in shard.iter() {
                assert_eq!(self.shard_of(hash_of(key)), index, "the shard of {key:?}");
                keys += 1;
            }
            bytes += shard.bytes();
        }
        assert_eq!((keys, bytes), (self.keys, self.bytes), "the counts");
    }

    fn shard_of(&self, hash: u32) -> usize {
        let count = self.shards.len();
        let round = 1 << count.ilog2();
        let hash = hash as usize;
        let wide = hash & (2 * round - 1);
        if wide < count {
            wide
        } else {
            hash & (round - 1)
        }
    }

    /// Modifies the shard for `hash`, copying it first if it is shared.
    fn change_shard<T>(&mut self, hash: u32, change: impl FnOnce(&mut Shard) -> T) -> T {
        let index = self.shard_of(hash);
        let shard = make_mut(&mut make_mut(&mut self.shards)[index]);
        self.bytes -= shard.bytes();
        let result = change(shard);
        self.bytes += shard.bytes();
        result
    }

    /// Splits the next shard in round-robin order.
    fn split(&mut self) {
        let count = self.shards.len();
        let round = 1 << count.ilog2();
        let moves = |hash: u32| hash as usize & (2 * round - 1) == count;
        let old = &self.shards[count - round];
        let (stays, moved) = (old.filtered(|hash| !moves(hash)), old.filtered(moves));
        self.bytes = self.bytes - old.bytes() + stays.bytes() + moved.bytes();
        let shards = make_mut(&mut self.shards);
        shards[count - round] = Arc::new(stays);
        shards.push(Arc::new(moved));
    }
}
