//! The rows of a memtable in key order, stored as chunks of adjacent rows with an index of each
//! chunk's first key.
//!
//! ```text
//!   firsts   7    31    58          heads of the chunks' first keys, stored contiguously
//!   chunks   │    │     └─► heads  58 60 61 77      sorted, each with the index of its row
//!            ▼    ▼         order   2  0  3  1
//!            …    …         rows   [60] [77] [58] [61]      in insertion order
//! ```
//!
//! A lookup searches one contiguous array of integers to find the chunk, and another within the
//! chunk. Existing rows do not move when a row is inserted between them. Memory latency dominates
//! the cost of a write, so a batch first prefetches the data for all of its keys at once
//! ([`Rows::warm`]). A tree of small nodes would instead need a chain of memory accesses, each
//! waiting for the previous one.
//!
//! Cloning copies two pointers. The first write afterwards copies the list of chunks, and each
//! chunk is copied when it is first written.

use std::cmp::Ordering;
use std::sync::Arc;

use bytes::Bytes;

use super::memtable::Versions;
use crate::keyed::{Key, Probe};

/// The number of rows at which a chunk is split.
const CHUNK_ROWS: usize = 128;

/// The maximum number of keys that are worth prefetching together.
pub(super) const WARM_KEYS: usize = 64;

/// A group of rows that are adjacent in key order.
#[derive(Clone, Default)]
struct Chunk {
    /// The cached eight bytes of each key, in key order. `order` holds the index of each key's row.
    heads: Vec<u64>,
    order: Vec<u8>,
    rows: Vec<(Bytes, Versions)>,
}

impl Chunk {
    fn row(&self, at: usize) -> &(Bytes, Versions) {
        &self.rows[usize::from(self.order[at])]
    }

    /// Returns the position of the first key that is not less than the probe, and whether that key
    /// equals the probe.
    #[inline]
    fn seek(&self, probe: &Probe<'_>) -> (usize, bool) {
        let mut low = self.heads.partition_point(|&head| head < probe.head);
        let equal = self.heads[low..]
            .iter()
            .take_while(|&&head| head == probe.head);
        let mut high = low + equal.count();
        while low < high {
            let middle = low.midpoint(high);
            match (*self.row(middle).0).cmp(probe.bytes) {
                Ordering::Less => low = middle + 1,
                Ordering::Equal => return (middle, true),
                Ordering::Greater => high = middle,
            }
        }
        (low, false)
    }

    fn insert(&mut self, at: usize, head: u64, row: (Bytes, Versions)) {
        self.heads.insert(at, head);
        self.order.insert(at, self.rows.len() as u8);
        self.rows.push(row);
    }

    /// Splits off the upper half of the chunk. If the new row goes at the end, as with sequential
    /// inserts, a smaller part is split off.
    fn split_off(&mut self, at: usize) -> Self {
        let half = if at == self.heads.len() {
            CHUNK_ROWS - CHUNK_ROWS / 16
        } else {
            CHUNK_ROWS / 2
        };
        let part = |range: std::ops::Range<usize>| Self {
            heads: self.heads[range.clone()].to_vec(),
            order: (0..range.len() as u8).collect(),
            rows: range.map(|at| self.row(at).clone()).collect(),
        };
        let (lower, upper) = (part(0..half), part(half..self.heads.len()));
        *self = lower;
        upper
    }
}

/// The sorted rows of a memtable. See the [module](self) documentation.
#[derive(Clone, Default)]
pub(super) struct Rows {
    /// The cached eight bytes of each chunk's first key.
    firsts: Arc<Vec<u64>>,
    /// The chunks, none of which is empty.
    chunks: Arc<Vec<Arc<Chunk>>>,
    count: usize,
}

/// A row's position, given as a chunk index and an offset within that chunk.
type RowPosition = (usize, usize);

impl Rows {
    pub(super) fn len(&self) -> usize {
        self.count
    }

    pub(super) fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the last chunk whose first key is not greater than the probe, or the first chunk if
    /// there is none.
    #[inline]
    fn chunk_of(&self, probe: &Probe<'_>) -> usize {
        let low = self.firsts.partition_point(|&first| first < probe.head);
        let equal = self.firsts[low..].partition_point(|&first| first == probe.head);
        let equal = &self.chunks[low..low + equal];
        let low = low + equal.partition_point(|chunk| *chunk.row(0).0 <= *probe.bytes);
        low.saturating_sub(1)
    }

    /// Returns the versions stored for a key.
    #[inline]
    pub(super) fn get(&self, probe: &Probe<'_>) -> Option<&Versions> {
        let chunk = self.chunks.get(self.chunk_of(probe))?;
        let (at, is_there) = chunk.seek(probe);
        is_there.then(|| &chunk.row(at).1)
    }

    /// Prefetches into the processor's caches the data that writing these keys will access. Only
    /// the first [`WARM_KEYS`] keys are prefetched.
    pub(super) fn warm(&self, heads: impl Iterator<Item = u64>) {
        let mut places = [(0, 0); WARM_KEYS];
        let mut count = 0;
        for (place, head) in places.iter_mut().zip(heads) {
            let chunk = self.firsts.partition_point(|&first| first <= head);
            *place = (chunk.saturating_sub(1), head);
            count += 1;
        }
        let mut loaded = 0;
        for &(chunk, _) in &places[..count] {
            loaded ^= self.chunks.get(chunk).map_or(0, |chunk| chunk.rows.len());
        }
        // No load depends on the result of another, so they can all be in flight at once.
        const LINE_HEADS: usize = 8;
        for &(chunk, _) in &places[..count] {
            let Some(chunk) = self.chunks.get(chunk) else {
                continue;
            };
            for head in chunk.heads.iter().step_by(LINE_HEADS) {
                loaded ^= *head as usize;
            }
            loaded ^= usize::from(chunk.order[0]);
            loaded ^= chunk.rows.last().map_or(0, |(key, _)| key.len());
        }
        std::hint::black_box(loaded);
    }

    /// Inserts a row. If the key already exists, `change` receives its current versions and the new
    /// ones.
    pub(super) fn put(
        &mut self,
        key: Key,
        versions: Versions,
        change: impl FnOnce(&mut Versions, Versions),
    ) {
        let probe = Probe {
            head: key.head,
            bytes: &key.bytes,
        };
        let mut index = self.chunk_of(&probe);
        let chunks = Arc::make_mut(&mut self.chunks);
        if chunks.is_empty() {
            chunks.push(Arc::default());
            Arc::make_mut(&mut self.firsts).push(key.head);
        }
        let mut chunk = Arc::make_mut(&mut chunks[index]);
        let (mut at, is_there) = chunk.seek(&probe);
        if is_there {
            let row = usize::from(chunk.order[at]);
            return change(&mut chunk.rows[row].1, versions);
        }
        if chunk.heads.len() == CHUNK_ROWS {
            let upper = chunk.split_off(at);
            let lower_rows = chunk.heads.len();
            Arc::make_mut(&mut self.firsts).insert(index + 1, upper.heads[0]);
            chunks.insert(index + 1, Arc::new(upper));
            if at > lower_rows {
                index += 1;
                at -= lower_rows;
            }
            chunk = Arc::make_mut(&mut chunks[index]);
        }
        chunk.insert(at, key.head, (key.bytes, versions));
        if at == 0 {
            Arc::make_mut(&mut self.firsts)[index] = key.head;
        }
        self.count += 1;
    }

    /// Returns the position of the first key that is greater than or equal to the probe. If
    /// `is_after` is set, the key must be strictly greater.
    fn seat_of(&self, probe: &Probe<'_>, is_after: bool) -> RowPosition {
        let index = self.chunk_of(probe);
        let Some(chunk) = self.chunks.get(index) else {
            return (0, 0);
        };
        let (at, is_there) = chunk.seek(probe);
        self.seat(index, at + usize::from(is_there && is_after))
    }

    /// Normalises a position, so that the end of a chunk becomes the start of the next.
    fn seat(&self, chunk: usize, at: usize) -> RowPosition {
        if self
            .chunks
            .get(chunk)
            .is_some_and(|held| at < held.heads.len())
        {
            (chunk, at)
        } else {
            (chunk + 1, 0)
        }
    }

    /// Returns the rows from `from` up to but excluding `to`. The start key can be included or
    /// excluded.
    pub(super) fn range(
        &self,
        from: Option<(&Probe<'_>, After)>,
        to: Option<&Probe<'_>>,
    ) -> RowsRange<'_> {
        RowsRange {
            rows: self,
            front: from.map_or((0, 0), |(probe, after)| {
                self.seat_of(probe, after == After::Yes)
            }),
            back: to.map_or((self.chunks.len(), 0), |probe| self.seat_of(probe, false)),
        }
    }
}

/// Whether a range excludes its start key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum After {
    Yes,
    No,
}

/// The iterator returned by [`Rows::range`].
#[derive(Clone)]
pub(super) struct RowsRange<'a> {
    rows: &'a Rows,
    front: RowPosition,
    back: RowPosition,
}

impl<'a> RowsRange<'a> {
    fn at(&self, (chunk, at): RowPosition) -> (&'a Bytes, &'a Versions) {
        let (key, versions) = self.rows.chunks[chunk].row(at);
        (key, versions)
    }
}

impl<'a> Iterator for RowsRange<'a> {
    type Item = (&'a Bytes, &'a Versions);

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        if self.front >= self.back {
            return None;
        }
        let (chunk, at) = self.front;
        self.front = self.rows.seat(chunk, at + 1);
        Some(self.at((chunk, at)))
    }
}

impl DoubleEndedIterator for RowsRange<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.front >= self.back {
            return None;
        }
        let (chunk, at) = self.back;
        self.back = match at.checked_sub(1) {
            Some(before) => (chunk, before),
            None => (chunk - 1, self.rows.chunks[chunk - 1].heads.len() - 1),
        };
        Some(self.at(self.back))
    }
}
