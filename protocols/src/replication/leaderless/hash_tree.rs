//! Hash trees (Merkle trees) over the keys of a replica, kept up to date with each write.
//!
//! ```text
//!   segment of the ring      root = combination of its buckets
//!     ├── bucket 0           hash = combination of its records
//!     │     └── key ► hash of the record
//!     └── bucket 1 … 15
//! ```
//!
//! Two replicas of a segment hold the same records if their roots are equal. Where roots differ, buckets say which sixteenth of the keys
//! to compare, so that what is sent depends on how much differs, not on how much there is.

use bytes::Bytes;
use imbl::OrdMap;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::ring::{KeyHash, Segment};

/// Buckets of a segment.
pub(super) const BUCKETS: u8 = 16;

/// The hashes of all records of a replica. Forks share them.
#[derive(Clone, Debug, Default)]
pub(super) struct HashTree {
    /// Ordered by the hashes of keys, which are quicker to compare than keys.
    records: OrdMap<(Segment, KeyHash, Bytes), u64>,
    buckets: OrdMap<Segment, [u64; BUCKETS as usize]>,
}

/// The bucket of a key. The ring orders keys by the upper bits of the same hash.
fn bucket_of(key_hash: KeyHash) -> u8 {
    (key_hash.0 % u64::from(BUCKETS)) as u8
}

impl HashTree {
    /// A key has a record with this hash now; `None`: it has none.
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
        // What a root combines depends on the bucket, so that equal changes in two buckets don't cancel out.
        let hashes = (0..).zip(self.buckets(segment));
        hashes.fold(0, |root, (bucket, hash)| root ^ hash.rotate_left(bucket))
    }

    pub(super) fn buckets(&self, segment: Segment) -> [u64; BUCKETS as usize] {
        self.buckets.get(&segment).copied().unwrap_or_default()
    }

    /// The keys of a bucket, in order, with the hashes of their records.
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
