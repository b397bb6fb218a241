//! Keys for copy-on-write trees. Each key caches its first eight bytes as an integer, so most
//! comparisons need only that integer and do not touch the heap. Short keys avoid the heap even
//! when they are equal.
//!
//! A key's *head* is its first eight bytes, padded with zeros and read as a big-endian integer. The
//! order of heads is therefore consistent with the order of keys, and keys with equal heads are
//! ordered by their bytes. If all keys in a map share a prefix, the head of every key and probe is
//! taken from the eight bytes after that prefix instead.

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

    /// Creates a key whose cached head is the eight bytes that follow the first `skip` bytes. All
    /// keys in the map must share those first `skip` bytes.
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

/// A borrowed key used for lookups.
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

/// Returns the first eight bytes of a key as an integer that preserves their order.
#[inline]
pub(super) fn head_of(key: &[u8]) -> u64 {
    let head = key.first_chunk::<8>().copied().unwrap_or_else(|| {
        let mut padded = [0; 8];
        padded[..key.len()].copy_from_slice(key);
        padded
    });
    u64::from_be_bytes(head)
}

/// Compares two keys that have equal heads.
#[inline]
fn compare_behind_heads(one: &[u8], other: &[u8]) -> Ordering {
    // Short keys with equal heads can differ only in their length.
    if one.len() <= 8 && other.len() <= 8 {
        return one.len().cmp(&other.len());
    }
    one.cmp(other)
}
