//! Table properties, which summarise a table without requiring its data blocks to be read.
//!
//! ```text
//!   entries · tombstones · smallest sequence · greatest · bytes of keys and values · flags (1: the largest key is
//!   excluded) · length of the smallest key · smallest key · length of the largest key · largest key          (varints)
//! ```

use bytes::Bytes;

use super::super::{Sequence, varint};

/// The range of keys that a table covers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyRange {
    /// The smallest key.
    pub smallest: Bytes,
    /// The largest key.
    pub largest: Bytes,
    /// The kind of upper bound.
    pub end: RangeEnd,
}

/// The kind of upper bound of a [`KeyRange`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RangeEnd {
    /// The range includes the largest key.
    #[default]
    Inclusive,
    /// The range excludes the largest key, which is the end of a range delete.
    Exclusive,
    /// The range has no upper bound because it contains an unbounded range delete. The largest key
    /// is meaningless.
    Unbounded,
}

impl KeyRange {
    /// Returns whether the whole range is before `key`.
    #[inline]
    pub(crate) fn is_before(&self, key: &[u8]) -> bool {
        match self.end {
            RangeEnd::Inclusive => *self.largest < *key,
            RangeEnd::Exclusive => *self.largest <= *key,
            RangeEnd::Unbounded => false,
        }
    }

    /// Returns whether the range contains `key`.
    #[inline]
    pub fn contains(&self, key: &[u8]) -> bool {
        *self.smallest <= *key && !self.is_before(key)
    }

    /// Returns whether the two ranges have any keys in common.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        !self.is_before(&other.smallest) && !other.is_before(&self.smallest)
    }

    /// Returns the smallest range that covers both ranges.
    pub(crate) fn hull(&self, other: &Self) -> Self {
        let smallest = self.smallest.clone().min(other.smallest.clone());
        let (largest, end) = match (self.end, other.end) {
            (RangeEnd::Unbounded, _) | (_, RangeEnd::Unbounded) => {
                (Bytes::new(), RangeEnd::Unbounded)
            }
            // An inclusive bound extends further than an exclusive bound at the same key.
            (a, b) => {
                let rank = |end| u8::from(end == RangeEnd::Inclusive);
                let (key, rank) = (&self.largest, rank(a)).max((&other.largest, rank(b)));
                let end = if rank == 1 {
                    RangeEnd::Inclusive
                } else {
                    RangeEnd::Exclusive
                };
                (key.clone(), end)
            }
        };
        Self {
            smallest,
            largest,
            end,
        }
    }
}

/// The properties of a table. See the [module](self) documentation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Properties {
    /// The number of versions, including tombstones.
    pub(crate) entries: u64,
    /// The number of single-key tombstones.
    pub(crate) tombstones: u64,
    /// The lowest sequence number of the table's entries and range deletes.
    pub(crate) oldest: Sequence,
    /// The highest sequence number of the table's entries and range deletes.
    pub(crate) newest: Sequence,
    /// The total size of the keys and values, in bytes.
    pub(crate) raw_bytes: u64,
    /// The range of keys that the table covers.
    pub(crate) range: KeyRange,
}

impl Properties {
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let end = match self.range.end {
            RangeEnd::Inclusive => 0,
            RangeEnd::Exclusive => 1,
            RangeEnd::Unbounded => 2,
        };
        for number in [
            self.entries,
            self.tombstones,
            self.oldest.0,
            self.newest.0,
            self.raw_bytes,
            end,
        ] {
            varint::push(number, out);
        }
        for key in [&self.range.smallest, &self.range.largest] {
            varint::push(key.len() as u64, out);
            out.extend_from_slice(key);
        }
    }

    pub(super) fn decode(bytes: &Bytes) -> Option<Self> {
        let mut at = 0;
        let mut number = || {
            let (number, after) = varint::read(bytes, at)?;
            at = after;
            Some(number)
        };
        let mut properties = Self {
            entries: number()?,
            tombstones: number()?,
            oldest: Sequence(number()?),
            newest: Sequence(number()?),
            raw_bytes: number()?,
            range: KeyRange::default(),
        };
        let end = match number()? {
            0 => RangeEnd::Inclusive,
            1 => RangeEnd::Exclusive,
            2 => RangeEnd::Unbounded,
            _ => return None,
        };
        let mut key = || {
            let (len, after) = varint::read_len(bytes, at)?;
            at = after.checked_add(len).filter(|&end| end <= bytes.len())?;
            Some(bytes.slice(after..at))
        };
        properties.range = KeyRange {
            smallest: key()?,
            largest: key()?,
            end,
        };
        (at == bytes.len()).then_some(properties)
    }
}
