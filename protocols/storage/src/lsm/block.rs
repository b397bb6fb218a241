//! Blocks of entries in key order. Each block is small enough to be read in full for a single
//! lookup.
//!
//! Each entry omits the prefix that its key shares with the previous key, so neighbours such as
//! `user:1001` and `user:1002` take only a few bytes each. At regular intervals, an entry called a
//! *restart point* stores its whole key. The offsets of the restart points are stored at the end of
//! the block. A lookup does a binary search over them, and then reads entries sequentially.
//!
//! ```text
//!   entry   shared · unshared · (length of the value << 1 | 1, or 0 for a tombstone) · sequence       (four varints)
//!           the unshared bytes of the key · the value
//!   block   entry … entry · offset of each restart point (u32) · number of restart points (u32)
//! ```
//!
//! Entries are sorted by key, and the versions of each key from newest to oldest.

use std::ops::Range;

use bytes::Bytes;

use super::{Sequence, varint};

/// A builder for the contents of a block.
#[derive(Clone, Debug, Default)]
pub(super) struct BlockBuilder {
    content: Vec<u8>,
    restarts: Vec<u32>,
    last_key: Vec<u8>,
    since_restart: usize,
    restart_interval: usize,
}

impl BlockBuilder {
    pub(super) fn new(restart_interval: usize) -> Self {
        Self {
            restart_interval: restart_interval.max(1),
            ..Self::default()
        }
    }

    /// Adds an entry, which must sort after the previous entry.
    pub(super) fn add(&mut self, key: &[u8], sequence: Sequence, value: Option<&[u8]>) {
        let is_restart = self.restarts.is_empty() || self.since_restart == self.restart_interval;
        let shared = if is_restart {
            self.restarts.push(self.content.len() as u32);
            self.since_restart = 0;
            0
        } else {
            common_prefix(&self.last_key, key)
        };
        self.since_restart += 1;
        let out = &mut self.content;
        varint::push(shared as u64, out);
        varint::push((key.len() - shared) as u64, out);
        varint::push(value.map_or(0, |value| (value.len() as u64) << 1 | 1), out);
        varint::push(sequence.0, out);
        out.extend_from_slice(&key[shared..]);
        out.extend_from_slice(value.unwrap_or_default());
        self.last_key.truncate(shared);
        self.last_key.extend_from_slice(&key[shared..]);
    }

    /// Returns the most recently added key.
    pub(super) fn last_key(&self) -> &[u8] {
        &self.last_key
    }

    pub(super) fn is_empty(&self) -> bool {
        self.restarts.is_empty()
    }

    /// Returns the size in bytes that the block would have if it were finished now.
    pub(super) fn content_bytes(&self) -> usize {
        self.content.len() + 4 * self.restarts.len() + 4
    }

    /// Finishes the block, passes its contents to `take`, and starts a new block.
    pub(super) fn finish<T>(&mut self, take: impl FnOnce(&[u8]) -> T) -> T {
        for restart in &self.restarts {
            self.content.extend_from_slice(&restart.to_le_bytes());
        }
        let count = self.restarts.len() as u32;
        self.content.extend_from_slice(&count.to_le_bytes());
        let taken = take(&self.content);
        self.content.clear();
        self.restarts.clear();
        self.since_restart = 0;
        taken
    }
}

/// Returns the length in bytes of the common prefix of two keys.
#[inline]
pub(super) fn common_prefix(a: &[u8], b: &[u8]) -> usize {
    let most = a.len().min(b.len());
    let mut at = 0;
    while at + 8 <= most {
        let left = u64::from_le_bytes(a[at..at + 8].try_into().expect("eight bytes"));
        let right = u64::from_le_bytes(b[at..at + 8].try_into().expect("eight bytes"));
        if left != right {
            return at + ((left ^ right).trailing_zeros() / 8) as usize;
        }
        at += 8;
    }
    while at < most && a[at] == b[at] {
        at += 1;
    }
    at
}

/// The memory overhead of a block on a 64-bit machine, in bytes.
const BLOCK_OVERHEAD_BYTES: usize = 40;

/// The contents of a block whose checksum has been verified.
#[derive(Clone, Debug)]
pub(super) struct Block {
    content: Bytes,
    /// The offset at which the entries end and the restart points begin.
    entries_end: u32,
    restart_count: u32,
}

/// A decoded block entry, without its reconstructed key.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    shared: usize,
    unshared: Range<usize>,
    pub(super) sequence: Sequence,
    /// The byte range of the value in the block, or `None` for a tombstone.
    pub(super) value: Option<Range<usize>>,
    end: usize,
}

/// The result of looking up a key in a block.
#[derive(Debug)]
pub(super) enum Found {
    /// The requested version was found.
    Version(Sequence, Option<Bytes>),
    /// The block has no matching version. If this is the first block whose separator is not less
    /// than the key, the next block has no matching version either.
    Nothing,
    /// The block ends with versions of the key that are all too new. Older versions may follow in
    /// the next block.
    ReadOn,
}

/// The error for a block that is malformed despite having a valid checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Malformed;

impl Block {
    /// Interprets `content` as a block.
    pub(super) fn new(content: Bytes) -> Result<Self, Malformed> {
        let (rest, count) = content.split_last_chunk::<4>().ok_or(Malformed)?;
        let restart_count = u32::from_le_bytes(*count);
        let restart_bytes = (restart_count as usize).checked_mul(4).ok_or(Malformed)?;
        let entries_end = rest.len().checked_sub(restart_bytes).ok_or(Malformed)?;
        let entries_end = u32::try_from(entries_end).map_err(|_| Malformed)?;
        if restart_count == 0 {
            return Err(Malformed);
        }
        Ok(Self {
            content,
            entries_end,
            restart_count,
        })
    }

    /// Returns the block's size in memory. The result is the same on every platform, because cache
    /// evictions, and therefore disk reads, depend on it.
    pub(super) fn memory_bytes(&self) -> usize {
        self.content.len() + BLOCK_OVERHEAD_BYTES
    }

    fn entries(&self) -> &[u8] {
        &self.content[..self.entries_end as usize]
    }

    fn restart(&self, index: u32) -> usize {
        let at = self.entries_end as usize + 4 * index as usize;
        let offset = &self.content[at..at + 4];
        u32::from_le_bytes(offset.try_into().expect("four bytes")) as usize
    }

    /// Returns the entry at offset `at`, or `None` at the end of the entries.
    #[inline]
    fn entry(&self, at: usize) -> Result<Option<Entry>, Malformed> {
        let entries = self.entries();
        if at == entries.len() {
            return Ok(None);
        }
        Self::decode(entries, at).map(Some).ok_or(Malformed)
    }

    #[inline]
    fn decode(entries: &[u8], at: usize) -> Option<Entry> {
        let (shared, at) = varint::read_len(entries, at)?;
        let (unshared, at) = varint::read_len(entries, at)?;
        let (tag, at) = varint::read_len(entries, at)?;
        let (sequence, at) = varint::read(entries, at)?;
        let key_end = at.checked_add(unshared)?;
        let end = key_end.checked_add(tag >> 1)?;
        if end > entries.len() {
            return None;
        }
        Some(Entry {
            shared,
            unshared: at..key_end,
            sequence: Sequence(sequence),
            value: (tag & 1 == 1).then_some(key_end..end),
            end,
        })
    }

    /// Returns the full key stored at a restart point.
    fn restart_key(&self, index: u32) -> Result<&[u8], Malformed> {
        let entry = self.entry(self.restart(index))?.ok_or(Malformed)?;
        if entry.shared != 0 {
            return Err(Malformed);
        }
        Ok(&self.content[entry.unshared])
    }

    /// Returns the last restart point whose key is less than `key`, or the first restart point if
    /// there is none.
    fn restart_before(&self, key: &[u8]) -> Result<u32, Malformed> {
        let (mut low, mut high) = (0, self.restart_count);
        while high - low > 1 {
            let middle = low.midpoint(high);
            if self.restart_key(middle)? < key {
                low = middle;
            } else {
                high = middle;
            }
        }
        Ok(low)
    }

    /// Finds the newest version of `key` that is no newer than `most`. The search does not
    /// reconstruct any keys. Instead, it relies on the fact that an entry must also sort before
    /// `key` if it shares a longer prefix with the previous entry than the previous entry shares
    /// with `key`.
    pub(super) fn find(&self, key: &[u8], most: Sequence) -> Result<Found, Malformed> {
        let mut at = self.restart(self.restart_before(key)?);
        let mut matched = 0;
        while let Some(entry) = self.entry(at)? {
            at = entry.end;
            if entry.shared > matched {
                continue;
            }
            if entry.shared < matched {
                if entry.shared > 0 {
                    return Ok(Found::Nothing);
                }
                // A restart point stores its whole key, so its shared length of zero says nothing
                // about how it compares with the previous entry.
                matched = 0;
            }
            let unshared = &self.content[entry.unshared.clone()];
            let rest = &key[matched..];
            let common = common_prefix(unshared, rest);
            match (unshared.get(common), rest.get(common)) {
                (None, None) => return self.version(key, entry, most),
                (Some(theirs), Some(ours)) if theirs > ours => return Ok(Found::Nothing),
                (Some(_), None) => return Ok(Found::Nothing),
                _ => matched += common,
            }
        }
        Ok(Found::Nothing)
    }

    /// Finds the newest version of `key` that is no newer than `most`. The search starts at
    /// `entry`, which is the key's newest version in this block.
    fn version(&self, key: &[u8], mut entry: Entry, most: Sequence) -> Result<Found, Malformed> {
        while entry.sequence > most {
            let Some(next) = self.entry(entry.end)? else {
                return Ok(Found::ReadOn);
            };
            let is_same = if next.shared == 0 {
                self.content[next.unshared.clone()] == *key
            } else {
                next.shared == key.len() && next.unshared.is_empty()
            };
            if !is_same {
                return Ok(Found::Nothing);
            }
            entry = next;
        }
        let value = entry.value.map(|range| self.content.slice(range));
        Ok(Found::Version(entry.sequence, value))
    }

    /// Returns the bytes of a value.
    pub(super) fn slice(&self, range: Range<usize>) -> Bytes {
        self.content.slice(range)
    }

    /// Borrows the bytes of a value.
    pub(super) fn bytes(&self, range: Range<usize>) -> &[u8] {
        &self.content[range]
    }
}

/// A cursor over the entries of a block, in ascending order.
#[derive(Clone, Debug)]
pub(super) struct ForwardCursor {
    pub(super) block: Block,
    /// The key of the current entry.
    pub(super) key: Vec<u8>,
    /// The current entry.
    entry: Option<Entry>,
}

impl ForwardCursor {
    /// Creates a cursor positioned at the first entry.
    pub(super) fn new(block: Block, mut key: Vec<u8>) -> Result<Self, Malformed> {
        key.clear();
        let mut ascent = Self {
            block,
            key,
            entry: None,
        };
        ascent.go_to(0)?;
        Ok(ascent)
    }

    /// Moves to the first entry whose key is not less than `from`.
    pub(super) fn seek(&mut self, from: &[u8]) -> Result<(), Malformed> {
        let restart = self.block.restart(self.block.restart_before(from)?);
        self.go_to(restart)?;
        while self.entry.is_some() && *self.key < *from {
            self.advance()?;
        }
        Ok(())
    }

    /// Returns the current entry, or `None` if the cursor is past the last entry.
    #[inline]
    pub(super) fn entry(&self) -> Option<&Entry> {
        self.entry.as_ref()
    }

    /// Moves to the next entry.
    #[inline]
    pub(super) fn advance(&mut self) -> Result<(), Malformed> {
        match &self.entry {
            Some(entry) => self.go_to(entry.end),
            None => Ok(()),
        }
    }

    #[inline]
    fn go_to(&mut self, at: usize) -> Result<(), Malformed> {
        self.entry = self.block.entry(at)?;
        if let Some(entry) = &self.entry {
            if entry.shared > self.key.len() {
                return Err(Malformed);
            }
            self.key.truncate(entry.shared);
            let unshared = &self.block.content[entry.unshared.clone()];
            self.key.extend_from_slice(unshared);
        }
        Ok(())
    }
}

/// A cursor over the entries of a block, in descending order. It decodes each restart interval (the
/// entries between two restart points) forwards, and then yields those entries in reverse.
#[derive(Clone, Debug)]
pub(super) struct BackwardCursor {
    pub(super) block: Block,
    /// The restart point at which the current restart interval begins.
    restart: u32,
    /// The entries of the current restart interval up to the current entry, each with the offset of
    /// its key in `keys`.
    stretch: Vec<(Entry, usize)>,
    keys: Vec<u8>,
}

impl BackwardCursor {
    /// Creates a cursor positioned at the last entry whose key is less than `to`, or at the block's
    /// last entry if `to` is `None`.
    pub(super) fn new(block: Block, to: Option<&[u8]>) -> Result<Self, Malformed> {
        let restart = match to {
            Some(to) => block.restart_before(to)?,
            None => block.restart_count - 1,
        };
        let mut descent = Self {
            block,
            restart,
            stretch: Vec::new(),
            keys: Vec::new(),
        };
        descent.read_stretch(to)?;
        Ok(descent)
    }

    /// Returns the current entry and its key, or `None` if the cursor is before the first entry.
    pub(super) fn entry(&self) -> Option<(&[u8], &Entry)> {
        let (entry, begin) = self.stretch.last()?;
        Some((&self.keys[*begin..], entry))
    }

    /// Moves to the previous entry.
    pub(super) fn advance(&mut self) -> Result<(), Malformed> {
        if let Some((_, begin)) = self.stretch.pop() {
            self.keys.truncate(begin);
        }
        if self.stretch.is_empty() && self.restart > 0 {
            self.restart -= 1;
            self.read_stretch(None)?;
        }
        Ok(())
    }

    fn read_stretch(&mut self, to: Option<&[u8]>) -> Result<(), Malformed> {
        self.stretch.clear();
        self.keys.clear();
        let mut at = self.block.restart(self.restart);
        let end = if self.restart + 1 < self.block.restart_count {
            self.block.restart(self.restart + 1)
        } else {
            self.block.entries_end as usize
        };
        let mut last = 0..0;
        while at < end {
            let entry = self.block.entry(at)?.ok_or(Malformed)?;
            at = entry.end;
            if entry.shared > last.len() {
                return Err(Malformed);
            }
            let begin = self.keys.len();
            self.keys
                .extend_from_within(last.start..last.start + entry.shared);
            let unshared = &self.block.content[entry.unshared.clone()];
            self.keys.extend_from_slice(unshared);
            last = begin..self.keys.len();
            if to.is_some_and(|to| &self.keys[begin..] >= to) {
                self.keys.truncate(begin);
                break;
            }
            self.stretch.push((entry, begin));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    type Version = (Vec<u8>, u64, Option<Vec<u8>>);

    fn build(entries: &[Version], restart_interval: usize) -> Block {
        let mut builder = BlockBuilder::new(restart_interval);
        for (key, sequence, value) in entries {
            builder.add(key, Sequence(*sequence), value.as_deref());
        }
        let content = builder.finish(Bytes::copy_from_slice);
        Block::new(content).unwrap()
    }

    fn upwards(block: &Block) -> Vec<Version> {
        let mut ascent = ForwardCursor::new(block.clone(), Vec::new()).unwrap();
        let mut out = Vec::new();
        while let Some(entry) = ascent.entry() {
            let value = entry.value.clone().map(|range| block.bytes(range).to_vec());
            out.push((ascent.key.clone(), entry.sequence.0, value));
            ascent.advance().unwrap();
        }
        out
    }

    fn downwards(block: &Block, to: Option<&[u8]>) -> Vec<Version> {
        let mut descent = BackwardCursor::new(block.clone(), to).unwrap();
        let mut out = Vec::new();
        while let Some((key, entry)) = descent.entry() {
            let value = entry.value.clone().map(|range| block.bytes(range).to_vec());
            out.push((key.to_vec(), entry.sequence.0, value));
            descent.advance().unwrap();
        }
        out
    }

    /// Generates versions, sorted as they are in a block.
    fn some_versions() -> impl Strategy<Value = Vec<Version>> {
        let key = proptest::collection::vec(prop_oneof![Just(0_u8), Just(b'a'), Just(0xff)], 0..6);
        let value = proptest::option::of(proptest::collection::vec(any::<u8>(), 0..40));
        proptest::collection::btree_map((key, 0..8_u64), value, 1..60).prop_map(|versions| {
            let mut list: Vec<_> = versions
                .into_iter()
                .map(|((key, sequence), value)| (key, sequence, value))
                .collect();
            list.sort_by(|a, b| a.0.cmp(&b.0).then(b.1.cmp(&a.1)));
            list
        })
    }

    proptest! {
        #[test]
        fn a_block_gives_back_what_was_put_in_both_ways_and_by_search(
            versions in some_versions(),
            restart_interval in 1..8_usize,
            probe in proptest::collection::vec(prop_oneof![Just(0_u8), Just(b'a'), Just(b'b'), Just(0xff)], 0..6),
            most in 0..9_u64,
        ) {
            let block = build(&versions, restart_interval);
            prop_assert_eq!(upwards(&block), versions.clone());
            let mut reversed = versions.clone();
            reversed.reverse();
            prop_assert_eq!(downwards(&block, None), reversed.clone());
            reversed.retain(|(key, ..)| *key < probe);
            prop_assert_eq!(downwards(&block, Some(&probe)), reversed);

            let mut ascent = ForwardCursor::new(block.clone(), Vec::new()).unwrap();
            ascent.seek(&probe).unwrap();
            let first = versions.iter().find(|(key, ..)| *key >= probe);
            let at = ascent.entry().map(|entry| (ascent.key.clone(), entry.sequence.0));
            prop_assert_eq!(at, first.map(|(key, sequence, _)| (key.clone(), *sequence)));

            let expected = versions.iter().find(|(key, sequence, _)| *key == probe && *sequence <= most);
            let ends_in_key = versions.last().is_some_and(|(key, ..)| *key == probe);
            match (block.find(&probe, Sequence(most)).unwrap(), expected) {
                (Found::Version(sequence, value), Some((_, expected, expected_value))) => {
                    prop_assert_eq!(sequence.0, *expected);
                    prop_assert_eq!(value.as_deref(), expected_value.as_deref());
                }
                (Found::Nothing, None) => prop_assert!(!ends_in_key),
                (Found::ReadOn, None) => prop_assert!(ends_in_key),
                (found, expected) => panic!("{found:?} instead of {expected:?}"),
            }
        }

        #[test]
        fn any_bytes_are_a_block_or_malformed_and_never_a_panic(
            content in proptest::collection::vec(any::<u8>(), 0..80),
            restarts in 1..4_u32,
            probe in proptest::collection::vec(any::<u8>(), 0..4),
        ) {
            let mut content = content;
            content.extend_from_slice(&restarts.to_le_bytes());
            let Ok(block) = Block::new(content.into()) else { return Ok(()) };
            let _ = block.find(&probe, Sequence(3));
            if let Ok(mut ascent) = ForwardCursor::new(block.clone(), Vec::new()) {
                let _ = ascent.seek(&probe);
                while ascent.entry().is_some() && ascent.advance().is_ok() {}
            }
            if let Ok(mut descent) = BackwardCursor::new(block, Some(&probe)) {
                while descent.entry().is_some() && descent.advance().is_ok() {}
            }
        }
    }

    #[test]
    fn neighbours_share_their_beginning_and_restart_points_do_not() {
        let versions: Vec<Version> = (0..32_u64)
            .map(|i| {
                (
                    format!("a-long-common-beginning-{i:04}").into_bytes(),
                    1,
                    Some(vec![]),
                )
            })
            .collect();
        let plain = build(&versions, 1).content.len();
        let shared = build(&versions, 16).content.len();
        assert!(shared * 3 < plain, "{shared} bytes of {plain}");
    }
}
