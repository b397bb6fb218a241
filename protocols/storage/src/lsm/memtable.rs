//! The memtable: what was written lately, in key order, in memory; the log makes it durable.
//!
//! Sorted chunks that copies share ([`rows`](super::rows)), so that a fork or a snapshot of the world copies pointers. Each
//! key has its newest version in place, and older ones behind it only while a snapshot may see them.
//!
//! Comparing keys is most of the work of a write, and a look at a key is a look at memory far away. Each key stands
//! there with eight of its bytes as a number ([`keyed`](crate::keyed)), and since keys of a store often begin alike,
//! these are the eight behind what all keys of the memtable have in common. A key that begins in another way makes that
//! shorter, and the rows are put in anew: seldom, since it is only ever shortened, and after a few times given up.

use std::sync::Arc;

use bytes::Bytes;

use super::Sequence;
use super::block::common_prefix;
use super::rows::{After, Rows, RowsRange};
use super::tombstones::Tombstones;
use crate::keyed::{Key, Probe, head_of};
use crate::{Bounds, Change};

/// What an entry takes besides its key and value, about: for the bound.
const ENTRY_OVERHEAD_BYTES: u64 = 32;

/// So often the prefix is shortened; then it is given up.
const SHORTENED_MAX: u32 = 16;

/// See the [module](self).
#[derive(Clone, Default)]
pub(super) struct Memtable {
    rows: Rows,
    /// What all keys begin with. The numbers of all keys are taken behind it.
    prefix: Bytes,
    /// How often that has become shorter.
    shortened: u32,
    pub(super) tombstones: Tombstones,
    /// Bytes of what was ever put in, replaced versions too: so that a memtable whose keys are written over and over fills
    /// up, and its log does not grow without end.
    pub(super) bytes: u64,
}

/// The versions of one key.
#[derive(Clone, Debug)]
pub(super) struct Versions {
    newest: Version,
    /// The others, the oldest first.
    older: Option<Arc<Vec<Version>>>,
}

/// A sequence number, and the value it wrote; `None` for a delete.
pub(super) type Version = (Sequence, Option<Bytes>);

impl Versions {
    /// All of them, the newest first.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Version> {
        let older = self.older.iter().flat_map(|older| older.iter().rev());
        std::iter::once(&self.newest).chain(older)
    }

    /// What the newest wrote.
    pub(super) fn newest_value(&self) -> Option<&Bytes> {
        self.newest.1.as_ref()
    }

    /// The newest that is no newer than `most`.
    #[inline]
    pub(super) fn visible(&self, most: Sequence) -> Option<&Version> {
        if self.newest.0 <= most {
            return Some(&self.newest);
        }
        self.iter().find(|(sequence, _)| *sequence <= most)
    }
}

impl Memtable {
    /// Whether nothing was ever put in.
    pub(super) fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.tombstones.is_empty()
    }

    /// Adds a version. What it replaces is kept only if it may be seen by a snapshot, the newest of which is
    /// `newest_snapshot`.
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
            // Without a snapshot nothing older can be seen.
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

    /// Brings what these changes will look at into the processor's caches.
    pub(super) fn warm(&self, batch: &[Change]) {
        let heads = batch.iter().map(|change| match change {
            Change::Put(key, _) | Change::Delete(key) => {
                head_of(key.get(self.prefix.len()..).unwrap_or_default())
            }
            Change::DeleteRange { .. } => 0,
        });
        self.rows.warm(heads);
    }

    /// Puts the rows in anew for a key that begins in another way.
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

    /// Where `key` stands to the keys of the tree.
    #[inline]
    fn seat<'a>(&self, key: &'a [u8]) -> Seat<'a> {
        if key.starts_with(&self.prefix) {
            return Seat::Among(Probe::behind(self.prefix.len(), key));
        }
        match *key < *self.prefix {
            true => Seat::Before,
            false => Seat::After,
        }
    }

    /// Adds a range delete.
    pub(super) fn add_tombstone(&mut self, from: &Bytes, to: Option<&Bytes>, sequence: Sequence) {
        let bytes = from.len() + to.map_or(0, Bytes::len);
        self.bytes += bytes as u64 + ENTRY_OVERHEAD_BYTES;
        self.tombstones.insert(from, to, sequence);
    }

    /// The newest version of `key` that is no newer than `most`.
    #[inline]
    pub(super) fn get(&self, key: &[u8], most: Sequence) -> Option<&Version> {
        match self.seat(key) {
            Seat::Among(probe) => self.rows.get(&probe)?.visible(most),
            Seat::Before | Seat::After => None,
        }
    }

    /// Its keys within bounds, with their versions; from either end.
    pub(super) fn range(&self, bounds: Bounds<'_>) -> MemtableRange<'_> {
        self.range_from(bounds.from.map(|key| (key, After::No)), bounds.to)
    }

    /// Its keys after `key`.
    pub(super) fn range_after(&self, key: &[u8]) -> MemtableRange<'_> {
        self.range_from(Some((key, After::Yes)), None)
    }

    fn range_from(&self, from: Option<(&[u8], After)>, to: Option<&[u8]>) -> MemtableRange<'_> {
        let from = match from.map(|(key, after)| (self.seat(key), after)) {
            None | Some((Seat::Before, _)) => None,
            Some((Seat::Among(probe), after)) => Some((probe, after)),
            Some((Seat::After, _)) => return MemtableRange(None),
        };
        let to = match to.map(|key| self.seat(key)) {
            None | Some(Seat::After) => None,
            Some(Seat::Among(probe)) => Some(probe),
            Some(Seat::Before) => return MemtableRange(None),
        };
        let from = from.as_ref().map(|(probe, after)| (probe, *after));
        MemtableRange(Some(self.rows.range(from, to.as_ref())))
    }

    /// Keys in it.
    pub(super) fn key_count(&self) -> usize {
        self.rows.len()
    }

    /// Bytes it takes in memory, about.
    pub(super) fn memory_bytes(&self) -> u64 {
        self.bytes + (self.rows.len() * size_of::<(Key, Versions)>()) as u64
    }
}

/// Where a key stands to the keys of a memtable.
enum Seat<'a> {
    Before,
    /// It begins as they do.
    Among(Probe<'a>),
    After,
}

/// See [`Memtable::range`]; `None`: nothing is within.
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

    /// Keys that begin alike for longer or shorter, and now and then in another way.
    fn key() -> impl Strategy<Value = Vec<u8>> {
        let tail = prop::collection::vec(0..3_u8, 0..4);
        (prop_oneof![3 => Just(20), 1 => 0..20_usize], tail).prop_map(|(alike, tail)| {
            let mut key = vec![b'k'; alike];
            key.extend(tail.iter().map(|byte| b'j' + byte));
            key
        })
    }

    /// Keys in order, backwards and in no order, of which some begin alike for more than eight bytes.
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
