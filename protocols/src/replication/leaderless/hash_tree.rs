//! Hash trees (Merkle trees) over a replica's keys, which are updated on each write.
//!
//! ```text
//!   segment of the ring      root = combination of its buckets
//!     ├── bucket 0           hash = combination of its records
//!     │     └── key ► hash of the record
//!     └── bucket 1 … 15
//! ```
//!
//! Two replicas of a segment hold the same records if their roots are equal. If the roots differ,
//! the bucket hashes show which sixteenths of the keys to compare. The amount of data sent
//! therefore depends on the size of the difference rather than on the size of the data set.

use bytes::Bytes;
use imbl::OrdMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ring::{KeyHash, Segment};

/// The number of buckets in a segment.
pub(super) const BUCKETS: u8 = 16;

/// The hashes of all of a replica's records. Forks of the simulated world share this data.
#[derive(Clone, Debug, Default)]
pub(super) struct HashTree {
    /// The record hashes, ordered by key hash because hashes are faster to compare than keys.
    records: OrdMap<(Segment, KeyHash, Bytes), u64>,
    buckets: OrdMap<Segment, [u64; BUCKETS as usize]>,
}

/// Returns the bucket of a key. The ring orders keys by the upper bits of the same hash.
fn bucket_of(key_hash: KeyHash) -> u8 {
    (key_hash.0 % u64::from(BUCKETS)) as u8
}

impl HashTree {
    /// Sets the hash of a key's record, or removes the key if `hash` is `None`.
    pub(super) fn set(
        &mut self,
        (segment, key_hash): (Segment, KeyHash),
        key: &Bytes,
        hash: Option<u64>,
    ) {
        let bucket = bucket_of(key_hash);
        let place = (segment, key_hash, key.clone());
        let before = match hash {
            Some(hash) => self.records.insert(place, hash),
            None => self.records.remove(&place),
        };
        let change = [before, hash].into_iter().flatten();
        let change = change.fold(0, |sum, hash| sum ^ xxh3_64_with_seed(key, hash));
        self.buckets.entry(segment).or_default()[usize::from(bucket)] ^= change;
    }

    pub(super) fn root(&self, segment: Segment) -> u64 {
        // Each bucket's hash is rotated by a different amount, so that equal changes in two buckets
        // do not cancel out.
        let hashes = (0..).zip(self.buckets(segment));
        hashes.fold(0, |root, (bucket, hash)| root ^ hash.rotate_left(bucket))
    }

    pub(super) fn buckets(&self, segment: Segment) -> [u64; BUCKETS as usize] {
        self.buckets.get(&segment).copied().unwrap_or_default()
    }

    /// Returns the keys in a bucket, sorted, with the hashes of their records.
    pub(super) fn keys(&self, segment: Segment, bucket: u8) -> Vec<(Bytes, u64)> {
        let of_segment = self.records.range((segment, KeyHash(0), Bytes::new())..);
        let of_segment = of_segment.take_while(|((it, _, _), _)| *it == segment);
        let of_bucket = of_segment.filter(|((_, key_hash, _), _)| bucket_of(*key_hash) == bucket);
        let mut keys: Vec<(Bytes, u64)> = of_bucket
            .map(|((_, _, key), hash)| (key.clone(), *hash))
            .collect();
        keys.sort_unstable();
        keys
    }

    pub(super) fn all_keys(&self) -> impl Iterator<Item = &Bytes> {
        self.records.keys().map(|(_, _, key)| key)
    }

    pub(super) fn key_count(&self) -> u64 {
        self.records.len() as u64
    }
}
