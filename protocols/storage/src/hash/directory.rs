//! The key directory: a hash table in shards, of which it gets one more at a time, and which copies share until one writes.
//!
//! The number of shards grows by *linear hashing* (Litwin, *Linear Hashing: A New Tool for File and Table Addressing*, VLDB
//! 1980): when shards have become full on average, the next one in turn is split in two, so no insertion has to move the
//! whole table.
//!
//! ```text
//!   shards  0  1  2  3 | 4  5           6 shards: 4 of the last round, of which 0 and 1 have been split into 4 and 5
//!           └──┬──┘ └┬┘                 a key's shard is its hash modulo 8 if that exists, and modulo 4 if not
//!            split   split next: 2
//! ```
//!
//! A [shard](super::shard) is a table with open addressing.
//!
//! The first write after a copy was taken copies the list of shards, and the first write to each shard that shard: some
//! twenty kibibytes of keys of usual lengths. Where nothing is shared a write changes its shard in place.
//!
//! In a table larger than the processor's caches, looking for a key is waiting for memory. Who has many to look for says
//! so first ([`Directory::warm`]), and they wait together.
//!
//! Nothing that can be seen hangs on the order of its entries but the work of a scan, and that order is the same on every
//! platform.

use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64;

use super::shard::Shard;

/// The average number of keys in a shard above which the table grows.
const KEYS_PER_SHARD: usize = 512;

/// How many keys are worth looking for together: so much of the table as the smallest cache holds with ease.
pub(super) const WARM_KEYS: usize = 64;

/// How long a usual key is. It may end in the next cache line.
const KEY_BYTES: usize = 16;

/// Where a record is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Place {
    pub(super) offset: u64,
    pub(super) segment: u32,
    /// Its length.
    pub(super) bytes: u32,
}

/// Each key's newest record. A clone copies one pointer.
#[derive(Clone, Debug)]
pub(super) struct Directory {
    shards: Arc<Vec<Arc<Shard>>>,
    keys: usize,
    /// Bytes of all shards.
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
    pub(super) fn get(&self, key: &[u8]) -> Option<Place> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        Some(shard.place(shard.find(key, hash)?))
    }

    /// The place of the first key with this one's hash, which is most likely this key. The record says whether it is, so a
    /// reader saves a look at the key.
    #[inline]
    pub(super) fn get_likely(&self, key: &[u8]) -> Option<Place> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        Some(shard.place(shard.first_with(hash)?))
    }

    /// Brings what a search for these keys looks at into the processor's caches, and changes nothing. Of more than
    /// [`WARM_KEYS`] the first may be gone again.
    ///
    /// A search takes a branch on what it loads, so that the next one begins when memory has answered. Loads on which
    /// nothing hangs are all under way at once.
    pub(super) fn warm<'a>(&self, keys: impl Iterator<Item = &'a [u8]>) {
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

    /// Sets where a key is; returns where it was.
    pub(super) fn insert(&mut self, key: &[u8], place: Place) -> Option<Place> {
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

    /// Forgets a key; returns where it was.
    pub(super) fn remove(&mut self, key: &[u8]) -> Option<Place> {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        let at = shard.find(key, hash)?;
        let place = shard.place(at);
        self.change_shard(hash, |shard| shard.remove(at));
        self.keys -= 1;
        Some(place)
    }

    /// Sets where a key is, if it still is where it was; returns whether it was.
    pub(super) fn repoint(&mut self, key: &[u8], from: Place, to: Place) -> bool {
        let hash = hash_of(key);
        let shard = &self.shards[self.shard_of(hash)];
        let Some(at) = shard.find(key, hash).filter(|at| shard.place(*at) == from) else {
            return false;
        };
        self.change_shard(hash, |shard| shard.update(at, key, to));
        true
    }

    /// All keys, in no order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], Place)> {
        self.shards.iter().flat_map(|shard| shard.iter())
    }

    /// Bytes of memory it takes, but for what the allocator adds. What is shared with a copy counts in both.
    pub(super) fn memory_bytes(&self) -> u64 {
        const COUNTS_BYTES: usize = 2 * size_of::<usize>();
        let shards = self.shards.len() * (COUNTS_BYTES + size_of::<(Arc<Shard>, Shard)>());
        (shards + self.bytes) as u64
    }

    /// Every key is found and there once, and the counts are right.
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

    /// Changes the shard of a hash, which is copied first if it is shared.
    fn change_shard<T>(&mut self, hash: u32, change: impl FnOnce(&mut Shard) -> T) -> T {
        let index = self.shard_of(hash);
        let shard = Arc::make_mut(&mut Arc::make_mut(&mut self.shards)[index]);
        self.bytes -= shard.bytes();
        let result = change(shard);
        self.bytes += shard.bytes();
        result
    }

    /// Splits the next shard in turn.
    fn split(&mut self) {
        let count = self.shards.len();
        let round = 1 << count.ilog2();
        let moves = |hash: u32| hash as usize & (2 * round - 1) == count;
        let old = &self.shards[count - round];
        let (stays, moved) = (old.filtered(|hash| !moves(hash)), old.filtered(moves));
        self.bytes = self.bytes - old.bytes() + stays.bytes() + moved.bytes();
        let shards = Arc::make_mut(&mut self.shards);
        shards[count - round] = Arc::new(stays);
        shards.push(Arc::new(moved));
    }
}
