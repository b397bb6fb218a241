//! The memtable, which holds recent writes in memory in key order. The log makes them durable.
//!
//! Rows are stored in sorted chunks that are shared between copies ([`rows`](super::rows)), so a
//! fork or a snapshot of the world copies only pointers. Each key's newest version is stored
//! inline, and older versions are kept only while a snapshot may see them.
//!
//! Key comparisons account for most of the cost of a write, because reading a key requires a
//! distant memory access. Each key therefore caches eight of its bytes as an integer
//! ([`keyed`](crate::keyed)). Keys in a store often share a prefix, so the cached bytes are the
//! eight that follow the prefix common to all keys in the memtable. If a new key does not match the
//! prefix, the prefix is shortened and all rows are reinserted. This is rare, because the prefix
//! only ever shrinks and is abandoned after being shortened a few times.

use std::sync::Arc;

use bytes::Bytes;

use super::Sequence;
use super::block::common_prefix;
use super::rows::{After, Rows, RowsRange};
use super::tombstones::Tombstones;
use crate::keyed::{Key, Probe, head_of};
use crate::{Bounds, Change};

/// The approximate overhead of an entry beyond its key and value, which counts towards the
/// memtable's size limit.
const ENTRY_OVERHEAD_BYTES: u64 = 32;

/// The number of times that the common key prefix may be shortened before the memtable stops using
/// one.
const SHORTENED_MAX: u32 = 16;

/// An in-memory table of recent writes. See the [module](self) documentation.
#[derive(Clone, Default)]
pub(super) struct Memtable {
    rows: Rows,
    /// The prefix common to all keys. The eight bytes cached in each key are those that follow this
    /// prefix.
    prefix: Bytes,
    /// The number of times that the prefix has been shortened.
    shortened: u32,
    pub(super) tombstones: Tombstones,
    /// The total number of bytes ever inserted, including replaced versions. Counting replaced
    /// versions ensures that the memtable fills up even if the same keys are repeatedly
    /// overwritten, which bounds the size of its log.
    pub(super) bytes: u64,
}

/// The versions of one key.
#[derive(Clone, Debug)]
pub(super) struct Versions {
    newest: Version,
    /// The older versions, oldest first.
    older: Option<Arc<Vec<Version>>>,
}

/// A sequence number and the value written, which is `None` for a delete.
pub(super) type Version = (Sequence, Option<Bytes>);

impl Versions {
    /// Iterates over all versions, newest first.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Version> {
        let older = self.older.iter().flat_map(|older| older.iter().rev());
        std::iter::once(&self.newest).chain(older)
    }

    /// Returns the value of the newest version, or `None` if it is a delete.
    pub(super) fn newest_value(&self) -> Option<&Bytes> {
        self.newest.1.as_ref()
    }

    /// Returns the newest version that is no newer than `most`.
    #[inline]
    pub(super) fn visible(&self, most: Sequence) -> Option<&Version> {
        if self.newest.0 <= most {
            return Some(&self.newest);
        }
        self.iter().find(|(sequence, _)| *sequence <= most)
    }
}

impl Memtable {
    /// Returns whether nothing has been inserted.
    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.tombstones.is_empty()
    }

    /// Adds a version. The version that it replaces is kept only if a snapshot may see it.
    /// `newest_snapshot` is the sequence number of the newest snapshot.
    #[inline]
    pub(super) fn add(
        &mut self,
        key: Bytes,
        sequence: Sequence,
        value: Option<Bytes>,
        newest_snapshot: Sequence,
    ) {
        let value_bytes = value.as_ref().map_or(0, Bytes::len);
        self.bytes += (key.len() + value_bytes) as u64 + ENTRY_OVERHEAD_BYTES;
        if self.rows.is_empty() {
            self.prefix = key.clone();
        } else if !key.starts_with(&self.prefix) {
            self.shorten_prefix(&key);
        }
        let skip = self.prefix.len();
        let key = Key::behind(skip, key);
        let versions = Versions {
            newest: (sequence, value),
            older: None,
        };
        self.rows.put(key, versions, |held, new| {
            // If there are no snapshots, no reader can see an older version.
            if newest_snapshot == Sequence(0) {
                *held = new;
                return;
            }
            let replaced = std::mem::replace(&mut held.newest, new.newest);
            if replaced.0 <= newest_snapshot {
                Arc::make_mut(held.older.get_or_insert_default()).push(replaced);
            }
        });
    }

    /// Prefetches into the CPU caches the rows that these changes will access.
    pub(super) fn warm(&self, batch: &[Change]) {
        let heads = batch.iter().map(|change| match change {
            Change::Put(key, _) | Change::Delete(key) => {
                head_of(key.get(self.prefix.len()..).unwrap_or_default())
            }
            Change::DeleteRange { .. } => 0,
        });
        self.rows.warm(heads);
    }

    /// Shortens the common prefix to accommodate `key`, and reinserts all rows.
    #[cold]
    fn shorten_prefix(&mut self, key: &[u8]) {
        self.shortened += 1;
        let skip = match self.shortened {
            ..=SHORTENED_MAX => common_prefix(&self.prefix, key),
            _ => 0,
        };
        self.prefix.truncate(skip);
        let rows = std::mem::take(&mut self.rows);
        for (key, versions) in rows.range(None, None) {
            let key = Key::behind(skip, key.clone());
            self.rows.put(key, versions.clone(), |_, _| {});
        }
    }

    /// Locates `key` relative to the common prefix of the memtable's keys.
    #[inline]
    fn seat<'a>(&self, key: &'a [u8]) -> PrefixPosition<'a> {
        if key.starts_with(&self.prefix) {
            return PrefixPosition::Among(Probe::behind(self.prefix.len(), key));
        }
        if *key < *self.prefix {
            PrefixPosition::Before
        } else {
            PrefixPosition::After
        }
    }

    /// Adds a range delete.
    pub(super) fn add_tombstone(&mut self, from: &Bytes, to: Option<&Bytes>, sequence: Sequence) {
        let bytes = from.len() + to.map_or(0, Bytes::len);
        self.bytes += bytes as u64 + ENTRY_OVERHEAD_BYTES;
        self.tombstones.insert(from, to, sequence);
    }

    /// Returns the newest version of `key` that is no newer than `most`.
    #[inline]
    pub(super) fn get(&self, key: &[u8], most: Sequence) -> Option<&Version> {
        match self.seat(key) {
            PrefixPosition::Among(probe) => self.rows.get(&probe)?.visible(most),
            PrefixPosition::Before | PrefixPosition::After => None,
        }
    }

    /// Returns a double-ended iterator over the keys within `bounds` and their versions.
    pub(super) fn range(&self, bounds: Bounds<'_>) -> MemtableRange<'_> {
        self.range_from(bounds.from.map(|key| (key, After::No)), bounds.to)
    }

    /// Returns an iterator over the keys after `key`.
    pub(super) fn range_after(&self, key: &[u8]) -> MemtableRange<'_> {
        self.range_from(Some((key, After::Yes)), None)
    }

    fn range_from(&self, from: Option<(&[u8], After)>, to: Option<&[u8]>) -> MemtableRange<'_> {
        let from = match from.map(|(key, after)| (self.seat(key), after)) {
            None | Some((PrefixPosition::Before, _)) => None,
            Some((PrefixPosition::Among(probe), after)) => Some((probe, after)),
            Some((PrefixPosition::After, _)) => return MemtableRange(None),
        };
        let to = match to.map(|key| self.seat(key)) {
            None | Some(PrefixPosition::After) => None,
            Some(PrefixPosition::Among(probe)) => Some(probe),
            Some(PrefixPosition::Before) => return MemtableRange(None),
        };
        let from = from.as_ref().map(|(probe, after)| (probe, *after));
        MemtableRange(Some(self.rows.range(from, to.as_ref())))
    }

    /// Returns the number of keys.
    pub(super) fn key_count(&self) -> usize {
        self.rows.len()
    }

    /// Returns the approximate size in memory, in bytes.
    pub(super) fn memory_bytes(&self) -> u64 {
        self.bytes + (self.rows.len() * size_of::<(Key, Versions)>()) as u64
    }
}

/// The position of a key relative to the common prefix of a memtable's keys.
enum PrefixPosition<'a> {
    Before,
    /// The key starts with the common prefix.
    Among(Probe<'a>),
    After,
}

/// The iterator returned by [`Memtable::range`]. It holds `None` if no key is within the bounds.
#[derive(Clone)]
pub(super) struct MemtableRange<'a>(Option<RowsRange<'a>>);

impl<'a> Iterator for MemtableRange<'a> {
    type Item = (&'a Bytes, &'a Versions);

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        self.0.as_mut()?.next()
    }
}

impl DoubleEndedIterator for MemtableRange<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.as_mut()?.next_back()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    /// Generates keys that match a common prefix to varying lengths and occasionally diverge from
    /// it.
    fn key() -> impl Strategy<Value = Vec<u8>> {
        let tail = prop::collection::vec(0..3_u8, 0..4);
        (prop_oneof![3 => Just(20), 1 => 0..20_usize], tail).prop_map(|(alike, tail)| {
            let mut key = vec![b'k'; alike];
            key.extend(tail.iter().map(|byte| b'j' + byte));
            key
        })
    }

    /// Returns keys in ascending, descending and scrambled order. Some share a prefix longer than
    /// eight bytes.
    fn many() -> Vec<Vec<u8>> {
        let in_order = (0..2_000).map(|i| format!("user:{i:08}"));
        let backwards = (0..2_000).map(|i| format!("a long beginning of {:05}", 2_000 - i));
        let mixed =
            (0..4_000_u32).map(|i| format!("user:{:08}", i.wrapping_mul(2_654_435_761) % 5_000));
        let texts = in_order.chain(backwards).chain(mixed);
        texts.map(String::into_bytes).collect()
    }

    #[test]
    fn many_rows_are_found_and_walked_both_ways_and_a_copy_keeps_its_own() {
        let mut memtable = Memtable::default();
        let mut model = BTreeMap::new();
        let mut copies = Vec::new();
        for (key, number) in many().into_iter().zip(1..) {
            if number % 1_500 == 0 {
                copies.push((memtable.clone(), model.clone()));
            }
            memtable.add(key.clone().into(), Sequence(number), None, Sequence(0));
            model.insert(key, number);
        }
        copies.push((memtable, model));
        for (memtable, model) in copies {
            assert_eq!(memtable.key_count(), model.len());
            let all = |range: MemtableRange<'_>| -> Vec<(Vec<u8>, u64)> {
                let rows = range.map(|(key, versions)| (key.to_vec(), versions.newest.0.0));
                rows.collect()
            };
            let expected: Vec<_> = model.clone().into_iter().collect();
            assert_eq!(all(memtable.range(Bounds::default())), expected);
            let back = memtable.range(Bounds::default()).rev();
            let back = back.map(|(key, _)| key.to_vec());
            assert!(back.eq(model.keys().rev().cloned()));
            for (at, (key, number)) in expected.iter().enumerate() {
                let got = memtable
                    .get(key, Sequence::MAX)
                    .map(|(sequence, _)| sequence.0);
                assert_eq!(got, Some(*number));
                let missing = [&key[..], b"!"].concat();
                assert!(memtable.get(&missing, Sequence::MAX).is_none());
                if at % 97 == 0 {
                    assert_eq!(all(memtable.range_after(key)), expected[at + 1..]);
                    let to = &expected[(at + 300).min(expected.len() - 1)].0;
                    let bounds = Bounds {
                        from: Some(&missing),
                        to: Some(to),
                    };
                    let until = (at + 300).min(expected.len() - 1).max(at + 1);
                    assert_eq!(all(memtable.range(bounds)), expected[at + 1..until]);
                }
            }
        }
    }

    proptest! {
        #[test]
        fn a_memtable_does_what_a_map_does_however_its_keys_begin(
            keys in prop::collection::vec(key(), 1..80),
            asked in prop::collection::vec((key(), key()), 20),
        ) {
            let mut memtable = Memtable::default();
            let mut model = BTreeMap::new();
            for (key, number) in keys.into_iter().zip(1..) {
                memtable.add(key.clone().into(), Sequence(number), None, Sequence(0));
                model.insert(key, number);
            }
            prop_assert_eq!(memtable.key_count(), model.len());
            let all: Vec<_> = memtable.range(Bounds::default()).map(|(key, _)| key.to_vec()).collect();
            prop_assert!(all.iter().eq(model.keys()));
            for (one, other) in asked {
                let got = memtable.get(&one, Sequence::MAX).map(|(sequence, _)| sequence.0);
                prop_assert_eq!(got, model.get(&one).copied());
                let after: Vec<_> = memtable.range_after(&one).map(|(key, _)| key.to_vec()).collect();
                prop_assert!(after.iter().eq(model.keys().filter(|key| **key > one)));
                let (from, to) = (one.clone().min(other.clone()), one.max(other));
                let bounds = Bounds { from: Some(&from), to: Some(&to) };
                let within: Vec<_> = memtable.range(bounds).rev().map(|(key, _)| key.to_vec()).collect();
                let expected = model.range(from.clone()..to.clone()).rev().map(|(key, _)| key);
                prop_assert!(within.iter().eq(expected));
            }
        }
    }
}
