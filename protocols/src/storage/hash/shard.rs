//! One shard of the [key directory](super::directory): a hash table with open addressing.
//!
//! ```text
//!   slots     upper bits of the hash u16 · where the entry starts u32           at least a quarter are empty
//!   entries   key length · key · segment · record length · offset · …           numbers are varints
//! ```
//!
//! A key's slot is the first free one from the position that the upper bits of its hash name. A removal moves later slots
//! forward, so a search ends at the first empty slot, and it reads an entry only if those bits match.
//!
//! Every key of a store is in memory, so each byte here limits how large the store can grow. Slots are small because many
//! are empty; entries are packed into one buffer. A new place overwrites the old one if it fits. Otherwise the entry is
//! appended again, and the old one is garbage until the shard is rebuilt.

use std::ops::Range;

use super::directory::Place;
use crate::storage::lsm::varint;

/// Slots of a shard with its first key.
const SLOTS_MIN: usize = 4;

/// A shard is rebuilt when its garbage has at least this many bytes and is a quarter of its entries.
const GARBAGE_BYTES_MIN: usize = 512;

/// Offsets are padded to this length, which covers 256 MiB, so that a key's next place usually fits.
const OFFSET_BYTES_MIN: usize = 4;

#[derive(Clone, Copy, Debug)]
#[repr(C, packed(2))]
struct Slot {
    tag: u16,
    entry_at: u32,
}

impl Slot {
    const EMPTY: Self = Self {
        tag: 0,
        entry_at: u32::MAX,
    };

    fn is_empty(self) -> bool {
        self.entry_at == u32::MAX
    }
}

/// A key that is in a shard. It is valid until the shard changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) place: Place,
    slot: usize,
    /// Where the place is encoded.
    encoded: Range<usize>,
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(super) struct Shard {
    /// A power of two of them, or none.
    slots: Vec<Slot>,
    used: usize,
    entries: Vec<u8>,
    /// Bytes of `entries` that no slot points to.
    garbage_bytes: usize,
}

impl Shard {
    #[inline]
    pub(super) fn find(&self, key: &[u8], hash: u64) -> Option<Entry> {
        let tag = tag_of(hash);
        let mut at = self.home(tag);
        loop {
            at = self.next_with(tag, at)?;
            let stored = self.key_range(at);
            if self.entries[stored.clone()] == *key {
                return Some(self.entry(at, stored.end));
            }
            at = self.next(at);
        }
    }

    /// Adds a key that is not there.
    pub(super) fn add(&mut self, key: &[u8], hash: u64, place: Place) {
        if (self.used + 1) * 4 > self.slots.len() * 3 {
            self.resize((self.slots.len() * 2).max(SLOTS_MIN));
        }
        let entry_at = self.append(key, place);
        self.put(Slot {
            tag: tag_of(hash),
            entry_at,
        });
    }

    /// Gives the entry of `key` another place.
    #[inline]
    pub(super) fn update(&mut self, entry: &Entry, key: &[u8], place: Place) {
        if encoded_len(place) <= entry.encoded.len() {
            encode(place, &mut self.entries[entry.encoded.clone()]);
            return;
        }
        self.garbage_bytes += self.extent(entry).len();
        self.slots[entry.slot].entry_at = self.append(key, place);
        self.collect_garbage();
    }

    /// Empties a slot, and moves forward the slots that a search would no longer reach.
    pub(super) fn remove(&mut self, entry: &Entry) {
        let mask = self.slots.len() - 1;
        self.garbage_bytes += self.extent(entry).len();
        self.used -= 1;
        let (mut hole, mut next) = (entry.slot, self.next(entry.slot));
        while !self.slots[next].is_empty() {
            let home = self.home(self.slots[next].tag);
            // It may go no further forward than its home.
            if (next.wrapping_sub(home) & mask) >= (next.wrapping_sub(hole) & mask) {
                self.slots[hole] = self.slots[next];
                hole = next;
            }
            next = self.next(next);
        }
        self.slots[hole] = Slot::EMPTY;
        self.collect_garbage();
    }

    /// A new shard with the wanted keys, and no garbage.
    pub(super) fn filtered(&self, is_wanted: impl Fn(&[u8]) -> bool) -> Self {
        let wanted: Vec<(u16, Range<usize>)> = self
            .used_slots()
            .filter(|at| is_wanted(&self.entries[self.key_range(*at)]))
            .map(|at| self.entry(at, self.key_range(at).end))
            .map(|entry| (self.slots[entry.slot].tag, self.extent(&entry)))
            .collect();
        let slots = (wanted.len() * 4).div_ceil(3).next_power_of_two();
        let mut shard = Self {
            slots: vec![Slot::EMPTY; slots.max(SLOTS_MIN)],
            entries: Vec::with_capacity(wanted.iter().map(|(_, extent)| extent.len()).sum()),
            ..Self::default()
        };
        for (tag, extent) in wanted {
            let entry_at = shard.entries.len() as u32;
            shard.entries.extend_from_slice(&self.entries[extent]);
            shard.put(Slot { tag, entry_at });
        }
        shard
    }

    /// All keys, in the order of their slots.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&[u8], Entry)> {
        self.used_slots().map(|at| {
            let key = self.key_range(at);
            (&self.entries[key.clone()], self.entry(at, key.end))
        })
    }

    /// Loads the first slot that a search for this hash reads. The result means nothing.
    #[inline]
    pub(super) fn touch_slot(&self, hash: u64) -> u32 {
        self.slots
            .get(self.home(tag_of(hash)))
            .map_or(0, |slot| slot.tag.into())
    }

    /// Where the entry with this hash starts, or else the end of the buffer, where a new one goes.
    #[inline]
    pub(super) fn likely_entry(&self, hash: u64) -> &[u8] {
        let tag = tag_of(hash);
        let start = match self.next_with(tag, self.home(tag)) {
            Some(at) => self.slots[at].entry_at as usize,
            None => self.entries.len().saturating_sub(1),
        };
        &self.entries[start..]
    }

    /// Bytes of memory, the same in every copy: spare capacity is left out.
    pub(super) fn bytes(&self) -> usize {
        self.slots.len() * size_of::<Slot>() + self.entries.len()
    }

    /// Every key is found and there once, and the counts are right.
    pub(super) fn verify(&self, hash_of: impl Fn(&[u8]) -> u64) {
        let mut bytes = self.garbage_bytes;
        for (key, entry) in self.iter() {
            bytes += self.extent(&entry).len();
            assert_eq!(self.find(key, hash_of(key)), Some(entry), "{key:?}");
        }
        assert_eq!(self.iter().count(), self.used, "keys of a shard");
        assert!(self.used * 4 <= self.slots.len() * 3, "a shard is full");
        assert_eq!(bytes, self.entries.len(), "bytes of a shard's entries");
    }

    /// The slot where the search for a tag begins.
    #[inline]
    fn home(&self, tag: u16) -> usize {
        ((u64::from(tag) * self.slots.len() as u64) >> u16::BITS) as usize
    }

    #[inline]
    fn next(&self, at: usize) -> usize {
        (at + 1) & (self.slots.len() - 1)
    }

    /// The first slot with this tag between `at` and the next empty slot.
    #[inline]
    fn next_with(&self, tag: u16, mut at: usize) -> Option<usize> {
        while self.slots.get(at).filter(|slot| !slot.is_empty())?.tag != tag {
            at = self.next(at);
        }
        Some(at)
    }

    fn used_slots(&self) -> impl Iterator<Item = usize> {
        (0..self.slots.len()).filter(|at| !self.slots[*at].is_empty())
    }

    #[inline]
    fn number(&self, at: usize) -> (u64, usize) {
        varint::read(&self.entries, at).expect("an entry is whole")
    }

    #[inline]
    fn key_range(&self, slot: usize) -> Range<usize> {
        let (length, start) = self.number(self.slots[slot].entry_at as usize);
        start..start + length as usize
    }

    #[inline]
    fn entry(&self, slot: usize, key_end: usize) -> Entry {
        let (segment, at) = self.number(key_end);
        let (bytes, at) = self.number(at);
        let (offset, end) = self.number(at);
        Entry {
            place: Place {
                offset,
                segment: segment as u32,
                bytes: bytes as u32,
            },
            slot,
            encoded: key_end..end,
        }
    }

    /// All bytes of an entry.
    fn extent(&self, entry: &Entry) -> Range<usize> {
        self.slots[entry.slot].entry_at as usize..entry.encoded.end
    }

    /// Appends an entry and returns where it starts.
    fn append(&mut self, key: &[u8], place: Place) -> u32 {
        let start = self.entries.len();
        let bytes = varint::len(key.len() as u64) + key.len() + encoded_len(place);
        if start + bytes > self.entries.capacity() {
            // Doubling would leave a third of the directory unused.
            self.entries.reserve_exact(bytes + start / 8);
            // All shards grow in step, so a freed buffer is too small for any of them until it merges with its neighbours. Slots that
            // stayed in place would keep such holes apart, which costs glibc's allocator 13 % more memory at ten million keys.
            self.slots = self.slots.clone();
        }
        varint::push(key.len() as u64, &mut self.entries);
        self.entries.extend_from_slice(key);
        let key_end = self.entries.len();
        self.entries.resize(start + bytes, 0);
        encode(place, &mut self.entries[key_end..]);
        u32::try_from(start).expect("a shard has few keys")
    }

    /// Fills the first free slot from this one's home.
    fn put(&mut self, slot: Slot) {
        let mut at = self.home(slot.tag);
        while !self.slots[at].is_empty() {
            at = self.next(at);
        }
        self.slots[at] = slot;
        self.used += 1;
    }

    fn resize(&mut self, slots: usize) {
        let old = std::mem::replace(&mut self.slots, vec![Slot::EMPTY; slots]);
        self.used = 0;
        for slot in old.into_iter().filter(|slot| !slot.is_empty()) {
            self.put(slot);
        }
    }

    fn collect_garbage(&mut self) {
        if self.garbage_bytes >= GARBAGE_BYTES_MIN && self.garbage_bytes * 4 > self.entries.len() {
            *self = self.filtered(|_| true);
        }
    }
}

/// The part of a hash that a slot keeps. The lower bits choose the shard.
#[inline]
fn tag_of(hash: u64) -> u16 {
    (hash >> (u64::BITS - u16::BITS)) as u16
}

#[inline]
fn encoded_len(place: Place) -> usize {
    varint::len(place.segment.into())
        + varint::len(place.bytes.into())
        + varint::len(place.offset).max(OFFSET_BYTES_MIN)
}

/// Fills `out`, which some place has filled before and which is long enough for this one.
#[inline]
fn encode(place: Place, out: &mut [u8]) {
    let (segment, rest) = out.split_at_mut(varint::len(place.segment.into()));
    // The offset takes the padding, as far as one number can.
    let overflow = rest.len().saturating_sub(varint::BYTES_MAX);
    let (bytes, offset) = rest.split_at_mut(varint::len(place.bytes.into()).max(overflow));
    varint::fill(place.segment.into(), segment);
    varint::fill(place.bytes.into(), bytes);
    varint::fill(place.offset, offset);
}
