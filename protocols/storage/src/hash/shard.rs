//! One shard of the [key directory](super::directory), implemented as a hash table with open
//! addressing.
//!
//! ```text
//!   slot    hash u32 · where the key starts u32 · place: segment 20 bits, record length 16, offset 28
//!   keys    length (a varint) · key · [place u128] · …
//! ```
//!
//! A key occupies the first free slot at or after the position given by the upper bits of its hash.
//! A removal shifts later slots back, so a search can stop at the first empty slot. A search reads
//! a key only if the whole hash matches.
//!
//! All of a store's keys are held in memory, so every byte used here reduces the store's maximum
//! size. A record's location is packed into its slot, where a read finds it with one cache miss. A
//! location that does not fit, which is rare, is called *wide* and is stored after its key.

use std::ops::Range;

use seedbed_codec::varint;

use super::directory::Location;

/// The number of slots that a shard allocates for its first key.
const SLOTS_MIN: usize = 4;

/// The minimum number of garbage bytes that triggers a rebuild of a shard. The garbage must also
/// exceed half of the shard's buffer.
const GARBAGE_BYTES_MIN: usize = 1024;

const OFFSET_BITS: u32 = 28;
const LENGTH_BITS: u32 = 16;
const SEGMENT_BITS: u32 = u64::BITS - OFFSET_BITS - LENGTH_BITS;

/// Sentinel values for packed locations. They encode a length of zero, so they cannot match any
/// real record.
const EMPTY: u64 = 0;
const WIDE: u64 = 1;

const WIDE_BYTES: usize = size_of::<u128>();

#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    hash: u32,
    key_at: u32,
    place: u64,
}

/// One shard of the key directory (see the [module](self)). Methods identify a key by its slot
/// index, which is valid until the shard changes.
#[derive(Clone, Debug, Default)]
pub(super) struct Shard {
    slots: Vec<Slot>,
    used: usize,
    keys: Vec<u8>,
    /// The number of bytes in `keys` that no slot points to.
    garbage_bytes: usize,
}

impl Shard {
    #[inline]
    pub(super) fn find(&self, key: &[u8], hash: u32) -> Option<usize> {
        let mut at = self.first_with(hash)?;
        while self.keys[self.key_range(at)] != *key {
            at = self.next_with(hash, self.next(at))?;
        }
        Some(at)
    }

    /// Returns the first slot with this hash.
    #[inline]
    pub(super) fn first_with(&self, hash: u32) -> Option<usize> {
        self.next_with(hash, self.home(hash))
    }

    #[inline]
    pub(super) fn place(&self, at: usize) -> Location {
        match self.slots[at].place {
            WIDE => {
                let wide = self.keys[self.key_range(at).end..].first_chunk();
                unpack_wide(*wide.expect("a wide place follows its key"))
            }
            packed => unpack(packed),
        }
    }

    /// Adds a key, which must not be present yet.
    pub(super) fn add(&mut self, key: &[u8], hash: u32, place: Location) {
        if self.used == keys_max(self.slots.len()) {
            self.grow();
        }
        let slot = self.append(key, hash, place);
        self.put(slot);
    }

    /// Sets the record location in the slot for `key`. If the old location was wide (stored after
    /// the key), the new one is stored there too.
    #[inline]
    pub(super) fn update(&mut self, at: usize, key: &[u8], place: Location) {
        match (self.slots[at].place, pack(place)) {
            (WIDE, _) => {
                let start = self.key_range(at).end;
                self.keys[start..start + WIDE_BYTES].copy_from_slice(&pack_wide(place));
            }
            (_, WIDE) => {
                self.garbage_bytes += self.extent(at).len();
                self.slots[at] = self.append(key, self.slots[at].hash, place);
            }
            (_, packed) => self.slots[at].place = packed,
        }
    }

    /// Empties a slot, and shifts back any later slots that a search could no longer reach.
    pub(super) fn remove(&mut self, at: usize) {
        let count = self.slots.len();
        let distance = |from: usize, to: usize| (to + count - from) % count;
        self.garbage_bytes += self.extent(at).len();
        self.used -= 1;
        let (mut hole, mut next) = (at, self.next(at));
        while self.slots[next].place != EMPTY {
            // A slot must never be moved to a position before its home position, where the search
            // for its key starts.
            if distance(self.home(self.slots[next].hash), next) >= distance(hole, next) {
                self.slots[hole] = self.slots[next];
                hole = next;
            }
            next = self.next(next);
        }
        self.slots[hole] = Slot::default();
        if self.garbage_bytes >= GARBAGE_BYTES_MIN && self.garbage_bytes * 2 > self.keys.len() {
            *self = self.filtered(|_| true);
        }
    }

    /// Returns a new, garbage-free shard with the keys whose hashes satisfy `is_wanted`.
    pub(super) fn filtered(&self, is_wanted: impl Fn(u32) -> bool) -> Self {
        let wanted = self.used_slots(is_wanted);
        let mut shard = self.empty_with_room(wanted.len());
        for at in wanted {
            let key_at = shard.keys.len() as u32;
            shard.keys.extend_from_slice(&self.keys[self.extent(at)]);
            shard.put(Slot {
                key_at,
                ..self.slots[at]
            });
        }
        shard
    }

    /// Returns all keys and their locations, in slot order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], Location)> {
        let used = self.used_slots(|_| true).into_iter();
        used.map(|at| (&self.keys[self.key_range(at)], self.place(at)))
    }

    /// Prefetches the first slots that a search for `hash` reads. The return value is meaningless.
    #[inline]
    pub(super) fn touch_slots(&self, hash: u32) -> u32 {
        let load = |at: usize| self.slots.get(at).map_or(0, |slot| slot.hash);
        // The fourth slot may be in the next cache line.
        load(self.home(hash)) ^ load(self.home(hash) + 3)
    }

    /// Returns the part of the buffer that starts at the first key with this hash. If there is no
    /// such key, returns the buffer's last byte, because a new key would be stored just after it.
    #[inline]
    pub(super) fn likely_key(&self, hash: u32) -> &[u8] {
        let start = match self.first_with(hash) {
            Some(at) => self.slots[at].key_at as usize,
            None => self.keys.len().saturating_sub(1),
        };
        &self.keys[start..]
    }

    /// Returns the memory use in bytes. Spare capacity is excluded, so that every clone reports the
    /// same value.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * size_of::<Slot>() + self.keys.len()
    }

    /// Asserts that every key can be found and occurs only once, and that the counts are correct.
    pub(super) fn verify(&self, hash_of: impl Fn(&[u8]) -> u32) {
        let mut bytes = self.garbage_bytes;
        for at in self.used_slots(|_| true) {
            bytes += self.extent(at).len();
            let key = &self.keys[self.key_range(at)];
            assert_eq!(self.find(key, hash_of(key)), Some(at), "{key:?} is found");
        }
        assert_eq!(self.iter().count(), self.used, "keys of a shard");
        assert!(self.used <= keys_max(self.slots.len()), "a shard is full");
        assert_eq!(bytes, self.keys.len(), "bytes of a shard's keys");
    }

    /// Returns the slot at which the search for `hash` starts.
    #[inline]
    fn home(&self, hash: u32) -> usize {
        ((u64::from(hash) * self.slots.len() as u64) >> u32::BITS) as usize
    }

    #[inline]
    fn next(&self, at: usize) -> usize {
        if at + 1 == self.slots.len() {
            0
        } else {
            at + 1
        }
    }

    /// Returns the first slot with this hash between `at` and the next empty slot.
    #[inline]
    fn next_with(&self, hash: u32, mut at: usize) -> Option<usize> {
        while self.slots.get(at).filter(|slot| slot.place != EMPTY)?.hash != hash {
            at = self.next(at);
        }
        Some(at)
    }

    fn used_slots(&self, is_wanted: impl Fn(u32) -> bool) -> Vec<usize> {
        let (mut found, mut count) = (vec![0; self.used + 1], 0);
        // This loop avoids a branch, which would be mispredicted for about half of the slots.
        for (at, slot) in self.slots.iter().enumerate() {
            found[count] = at;
            count += usize::from((slot.place != EMPTY) & is_wanted(slot.hash));
        }
        found.truncate(count);
        found
    }

    #[inline]
    fn key_range(&self, at: usize) -> Range<usize> {
        let length = varint::read_len(&self.keys, self.slots[at].key_at as usize);
        let (length, start) = length.expect("a key follows its length");
        start..start + length
    }

    /// Returns the range of the buffer that belongs to a slot.
    #[inline]
    fn extent(&self, at: usize) -> Range<usize> {
        let slot = self.slots[at];
        let wide_bytes = if slot.place == WIDE { WIDE_BYTES } else { 0 };
        slot.key_at as usize..self.key_range(at).end + wide_bytes
    }

    /// Appends a key to the buffer and returns a slot for it.
    #[inline]
    fn append(&mut self, key: &[u8], hash: u32, place: Location) -> Slot {
        let key_at = u32::try_from(self.keys.len()).expect("a shard has few keys");
        let slot = Slot {
            hash,
            key_at,
            place: pack(place),
        };
        varint::push(key.len() as u64, &mut self.keys);
        self.keys.extend_from_slice(key);
        if slot.place == WIDE {
            self.keys.extend_from_slice(&pack_wide(place));
        }
        slot
    }

    /// Stores `slot` in the first free position at or after its home position.
    #[inline]
    fn put(&mut self, slot: Slot) {
        let mut at = self.home(slot.hash);
        while self.slots[at].place != EMPTY {
            at = self.next(at);
        }
        self.slots[at] = slot;
        self.used += 1;
    }

    fn grow(&mut self) {
        let mut grown = self.empty_with_room(self.used + 1);
        grown.keys.extend_from_slice(&self.keys);
        grown.garbage_bytes = self.garbage_bytes;
        for at in self.used_slots(|_| true) {
            grown.put(self.slots[at]);
        }
        *self = grown;
    }

    /// Returns an empty shard with room for at least `keys` keys of this shard's average length.
    /// Sizes grow as 4, 6, 8, 12, 16 and so on, because doubling wastes too much space. The slots
    /// and the buffer are allocated together, so that they are also freed together and the
    /// allocator can reuse the space.
    fn empty_with_room(&self, keys: usize) -> Self {
        let mut slots = SLOTS_MIN;
        while keys_max(slots) < keys {
            slots += 1 << (slots.ilog2() - 1);
        }
        let key_bytes = (self.keys.len() - self.garbage_bytes).div_ceil(self.used.max(1));
        Self {
            slots: vec![Slot::default(); slots],
            keys: Vec::with_capacity(keys_max(slots) * key_bytes),
            ..Self::default()
        }
    }
}

/// Returns the maximum number of keys that fit in `slots` slots. One sixth of the slots stay empty
/// to keep searches short.
#[inline]
fn keys_max(slots: usize) -> usize {
    slots * 5 / 6
}

/// Packs a location for storage in a slot, or returns [`WIDE`] if it does not fit.
#[inline]
fn pack(place: Location) -> u64 {
    assert!(place.bytes > 0, "a record without bytes");
    let (segment, length) = (u64::from(place.segment), u64::from(place.bytes));
    if (segment >> SEGMENT_BITS) | (length >> LENGTH_BITS) | (place.offset >> OFFSET_BITS) != 0 {
        return WIDE;
    }
    (segment << (LENGTH_BITS + OFFSET_BITS)) | (length << OFFSET_BITS) | place.offset
}

#[inline]
fn unpack(packed: u64) -> Location {
    Location {
        segment: (packed >> (LENGTH_BITS + OFFSET_BITS)) as u32,
        bytes: (packed >> OFFSET_BITS) as u32 & ((1 << LENGTH_BITS) - 1),
        offset: packed & ((1 << OFFSET_BITS) - 1),
    }
}

fn pack_wide(place: Location) -> [u8; WIDE_BYTES] {
    ((u128::from(place.segment) << 96) | (u128::from(place.bytes) << 64) | u128::from(place.offset))
        .to_ne_bytes()
}

fn unpack_wide(bytes: [u8; WIDE_BYTES]) -> Location {
    let wide = u128::from_ne_bytes(bytes);
    Location {
        segment: (wide >> 96) as u32,
        bytes: (wide >> 64) as u32,
        offset: wide as u64,
    }
}
