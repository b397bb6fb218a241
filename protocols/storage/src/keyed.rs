//! Keys as copy-on-write trees hold them: with their first eight bytes as a number. Most comparisons end there, without a
//! look at the heap; those of short keys do so even if the keys are equal.
//!
//! A key's head is its first eight bytes, padded with zeros, as a big-endian number; so heads never contradict the order of
//! keys, and keys of equal heads are ordered by their bytes. A map whose keys all begin alike takes the eight bytes behind
//! that instead, of every key and probe.

use std::cmp::Ordering;

use bytes::Bytes;
use equivalent::{Comparable, Equivalent};

/// A key in a map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Key {
    pub(super) head: u64,
    pub(super) bytes: Bytes,
}

impl Key {
    #[inline]
    pub(super) fn new(bytes: Bytes) -> Self {
        Self::behind(0, bytes)
    }

    /// With the eight bytes behind the first `skip`, which are the same in all keys of the map.
    #[inline]
    pub(super) fn behind(skip: usize, bytes: Bytes) -> Self {
        let head = head_of(&bytes[skip..]);
        Self { head, bytes }
    }
}

impl Ord for Key {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        let heads = self.head.cmp(&other.head);
        heads.then_with(|| compare_behind_heads(&self.bytes, &other.bytes))
    }
}

impl PartialOrd for Key {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// A key that is looked for.
pub(super) struct Probe<'a> {
    pub(super) head: u64,
    pub(super) bytes: &'a [u8],
}

impl<'a> Probe<'a> {
    #[inline]
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Self::behind(0, bytes)
    }

    /// See [`Key::behind`].
    #[inline]
    pub(super) fn behind(skip: usize, bytes: &'a [u8]) -> Self {
        let head = head_of(&bytes[skip..]);
        Self { head, bytes }
    }
}

impl Equivalent<Key> for Probe<'_> {
    fn equivalent(&self, key: &Key) -> bool {
        self.bytes == key.bytes
    }
}

impl Comparable<Key> for Probe<'_> {
    #[inline]
    fn compare(&self, key: &Key) -> Ordering {
        let heads = self.head.cmp(&key.head);
        heads.then_with(|| compare_behind_heads(self.bytes, &key.bytes))
    }
}

/// The first eight bytes as a number of the same order.
#[inline]
pub(super) fn head_of(key: &[u8]) -> u64 {
    let head = key.first_chunk::<8>().copied().unwrap_or_else(|| {
        let mut padded = [0; 8];
        padded[..key.len()].copy_from_slice(key);
        padded
    });
    u64::from_be_bytes(head)
}

/// The order of two keys with equal heads.
#[inline]
fn compare_behind_heads(one: &[u8], other: &[u8]) -> Ordering {
    // Nothing but the padding of their heads can tell short keys apart.
    if one.len() <= 8 && other.len() <= 8 {
        return one.len().cmp(&other.len());
    }
    one.cmp(other)
}
