//! The ordered map, with its entries and iterators.
//!
//! ```text
//!   chunks ─► [ a b d ] [ f g ] [ k m p t ]
//! ```
//!
//! Entries are sorted, and kept in chunks. Only an empty map may have an empty chunk. A search
//! bisects the chunks by their last keys, and then one chunk. A change shifts the entries of one
//! chunk. The limit of a chunk grows with the root of the map's length, which keeps both the chunks
//! and their list short.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::hash::{Hash, Hasher};
use std::mem;
use std::ops::{Bound, Index, RangeBounds};

use crate::walk::{Mutable, Owned, Shared, Walk, cloneable, iterator};

/// The number of entries at which a chunk of a small map is split.
const CHUNK_LEN: usize = 32;

/// An ordered map. Each method behaves like that of `BTreeMap` with the same name.
#[derive(Clone)]
pub struct SortedMap<K, V> {
    chunks: Vec<Vec<(K, V)>>,
    len: usize,
}

/// The position of an entry, or the one at which it would be inserted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    chunk: usize,
    index: usize,
}

impl Position {
    const FIRST: Self = Self { chunk: 0, index: 0 };
}

/// Returns the number of entries at which a chunk is split in a map of `len` entries.
fn chunk_limit(len: usize) -> usize {
    (len.isqrt() / 8).next_power_of_two().max(CHUNK_LEN)
}

#[allow(missing_docs, reason = "the standard map documents these")]
impl<K, V> SortedMap<K, V> {
    pub const fn new() -> Self {
        Self {
            chunks: Vec::new(),
            len: 0,
        }
    }

    pub const fn len(&self) -> usize {
        self.len
    }

    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub fn clear(&mut self) {
        *self = Self::new();
    }

    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter(self.walk())
    }

    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut(Walk::new(self.chunks.iter_mut(), self.len))
    }

    pub fn keys(&self) -> Keys<'_, K, V> {
        Keys(self.walk())
    }

    pub fn values(&self) -> Values<'_, K, V> {
        Values(self.walk())
    }

    pub fn values_mut(&mut self) -> ValuesMut<'_, K, V> {
        ValuesMut(self.iter_mut().0)
    }

    pub fn into_keys(self) -> IntoKeys<K, V> {
        IntoKeys(self.into_iter().0)
    }

    pub fn into_values(self) -> IntoValues<K, V> {
        IntoValues(self.into_iter().0)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.chunks.first()?.first()?;
        Some((key, value))
    }

    pub(crate) fn last_key_value(&self) -> Option<(&K, &V)> {
        let (key, value) = self.chunks.last()?.last()?;
        Some((key, value))
    }

    pub(crate) fn first_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        let at = Position::FIRST;
        (self.len > 0).then_some(OccupiedEntry { map: self, at })
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        Some(self.first_entry()?.remove_entry())
    }

    pub fn pop_last(&mut self) -> Option<(K, V)> {
        let mut at = self.end();
        at.index = at.index.checked_sub(1)?;
        Some(self.remove_at(at))
    }

    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        self.retain_entries(&mut |(key, value)| keep(key, value));
    }

    /// Takes a trait object, so that it is compiled once for all closures.
    fn retain_entries(&mut self, keep: &mut dyn FnMut(&mut (K, V)) -> bool) {
        self.len = 0;
        let mut kept_chunks = 0;
        for index in 0..self.chunks.len() {
            self.chunks[index].retain_mut(&mut *keep);
            let len = self.chunks[index].len();
            self.len += len;
            if len > 0 {
                self.chunks.swap(kept_chunks, index);
                kept_chunks += 1;
            }
        }
        self.chunks.truncate(kept_chunks);
    }

    fn walk(&self) -> Shared<'_, K, V> {
        Walk::new(self.chunks.iter(), self.len)
    }

    /// Returns the position after the last entry.
    fn end(&self) -> Position {
        match self.chunks.last() {
            Some(last) => Position {
                chunk: self.chunks.len() - 1,
                index: last.len(),
            },
            None => Position::FIRST,
        }
    }

    fn entry_at(&self, at: Position) -> &(K, V) {
        &self.chunks[at.chunk][at.index]
    }

    fn entry_at_mut(&mut self, at: Position) -> &mut (K, V) {
        &mut self.chunks[at.chunk][at.index]
    }

    /// Inserts an entry, and returns its position, which a split may have changed.
    fn insert_at(&mut self, mut at: Position, entry: (K, V)) -> Position {
        if self.chunks.is_empty() {
            self.chunks.push(Vec::new());
        }
        let len = self.chunks[at.chunk].len();
        if len >= CHUNK_LEN && len >= chunk_limit(self.len) {
            // Keys often arrive in order. Splitting at the end then leaves full chunks behind.
            let middle = if at.index == len { len } else { len / 2 };
            let upper = self.chunks[at.chunk].split_off(middle);
            self.chunks.insert(at.chunk + 1, upper);
            if at.index >= middle {
                at.chunk += 1;
                at.index -= middle;
            }
        }
        self.chunks[at.chunk].insert(at.index, entry);
        self.len += 1;
        at
    }

    fn remove_at(&mut self, at: Position) -> (K, V) {
        let entry = self.chunks[at.chunk].remove(at.index);
        self.len -= 1;
        let len = self.chunks[at.chunk].len();
        if self.len == 0 {
            // Many maps are filled and emptied all the time, so the last chunk keeps its memory.
        } else if len == 0 {
            self.chunks.remove(at.chunk);
        } else if at.chunk > 0 && len + self.chunks[at.chunk - 1].len() <= CHUNK_LEN / 2 {
            // Otherwise a few long-lived entries could each keep the memory of a whole chunk.
            let mut chunk = self.chunks.remove(at.chunk);
            self.chunks[at.chunk - 1].append(&mut chunk);
        }
        entry
    }
}

#[allow(missing_docs, reason = "the standard map documents these")]
impl<K: Ord, V> SortedMap<K, V> {
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            Ok(at) => Some(&self.entry_at(at).1),
            Err(_) => None,
        }
    }

    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        let (key, value) = self.entry_at(self.find(key).ok()?);
        Some((key, value))
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            Ok(at) => Some(&mut self.entry_at_mut(at).1),
            Err(_) => None,
        }
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find(&key) {
            Ok(at) => Some(mem::replace(&mut self.entry_at_mut(at).1, value)),
            Err(at) => {
                self.insert_at(at, (key, value));
                None
            }
        }
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            Ok(at) => Some(self.remove_at(at).1),
            Err(_) => None,
        }
    }

    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        let at = self.find(key).ok()?;
        Some(self.remove_at(at))
    }

    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        match self.find(&key) {
            Ok(at) => Entry::Occupied(OccupiedEntry { map: self, at }),
            Err(at) => Entry::Vacant(VacantEntry { map: self, at, key }),
        }
    }

    /// Unlike the standard map, returns nothing if the range ends before it starts.
    pub fn range<Q: Ord + ?Sized, R: RangeBounds<Q>>(&self, range: R) -> Range<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let start = match range.start_bound() {
            Bound::Included(key) => self.before(key),
            Bound::Excluded(key) => self.after(key),
            Bound::Unbounded => Position::FIRST,
        };
        let end = match range.end_bound() {
            Bound::Included(key) => self.after(key),
            Bound::Excluded(key) => self.before(key),
            Bound::Unbounded => self.end(),
        };
        Range(self.walk_between(start, end))
    }

    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let at = self.before(key);
        if at == self.end() {
            return Self::new();
        }
        let mut chunks = self.chunks.split_off(at.chunk);
        if at.index > 0 {
            let upper = chunks[0].split_off(at.index);
            self.chunks.push(mem::replace(&mut chunks[0], upper));
        }
        let mut kept = 0;
        for chunk in &self.chunks {
            kept += chunk.len();
        }
        let len = mem::replace(&mut self.len, kept) - kept;
        Self { chunks, len }
    }

    pub fn append(&mut self, other: &mut Self) {
        self.extend(mem::take(other));
    }

    /// Returns the position of `key`. If it is absent, `Err` holds its insertion position.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<Position, Position>
    where
        K: Borrow<Q>,
    {
        let chunks: &[Vec<(K, V)>] = &self.chunks;
        if chunks.is_empty() {
            return Err(Position::FIRST);
        }
        // Find the first chunk that does not end before the key, or else the last one.
        let (mut chunk, mut high) = (0, chunks.len() - 1);
        while chunk < high {
            let middle = (chunk + high) / 2;
            let entries: &[(K, V)] = &chunks[middle];
            match key.cmp(entries[entries.len() - 1].0.borrow()) {
                Ordering::Greater => chunk = middle + 1,
                _ => high = middle,
            }
        }
        let entries: &[(K, V)] = &chunks[chunk];
        let (mut low, mut high) = (0, entries.len());
        while low < high {
            let index = (low + high) / 2;
            match key.cmp(entries[index].0.borrow()) {
                Ordering::Greater => low = index + 1,
                Ordering::Less => high = index,
                Ordering::Equal => return Ok(Position { chunk, index }),
            }
        }
        Err(Position { chunk, index: low })
    }

    fn before<Q: Ord + ?Sized>(&self, key: &Q) -> Position
    where
        K: Borrow<Q>,
    {
        let (Ok(at) | Err(at)) = self.find(key);
        at
    }

    fn after<Q: Ord + ?Sized>(&self, key: &Q) -> Position
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            Ok(Position { chunk, index }) => Position {
                chunk,
                index: index + 1,
            },
            Err(at) => at,
        }
    }

    fn walk_between(&self, start: Position, end: Position) -> Shared<'_, K, V> {
        let mut walk = Walk::new([].iter(), self.len);
        if start.chunk < end.chunk {
            walk.front = self.chunks[start.chunk][start.index..].iter();
            walk.middle = self.chunks[start.chunk + 1..end.chunk].iter();
            walk.back = self.chunks[end.chunk][..end.index].iter();
        } else if start < end {
            walk.front = self.chunks[start.chunk][start.index..end.index].iter();
        }
        walk
    }

    /// Adds an entry for `collect`. It replaces both the key and the value of an equal entry.
    pub(crate) fn replace(&mut self, entry: (K, V)) {
        let found = match self.last_key_value() {
            Some((last, _)) if *last < entry.0 => Err(self.end()),
            _ => self.find(&entry.0),
        };
        match found {
            Ok(at) => *self.entry_at_mut(at) = entry,
            Err(at) => {
                self.insert_at(at, entry);
            }
        }
    }
}

/// A view of a single entry, which is either vacant or occupied.
pub enum Entry<'a, K, V> {
    /// The key is absent.
    Vacant(VacantEntry<'a, K, V>),
    /// The key is present.
    Occupied(OccupiedEntry<'a, K, V>),
}

/// A view of a vacant entry.
pub struct VacantEntry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    at: Position,
    key: K,
}

/// A view of an occupied entry.
pub struct OccupiedEntry<'a, K, V> {
    map: &'a mut SortedMap<K, V>,
    at: Position,
}

#[allow(missing_docs, reason = "the standard map documents these")]
impl<'a, K, V> Entry<'a, K, V> {
    pub fn or_insert(self, value: V) -> &'a mut V {
        match self {
            Self::Vacant(entry) => entry.insert(value),
            Self::Occupied(entry) => entry.into_mut(),
        }
    }

    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        match self {
            Self::Vacant(entry) => entry.insert(value()),
            Self::Occupied(entry) => entry.into_mut(),
        }
    }

    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    pub fn and_modify(mut self, change: impl FnOnce(&mut V)) -> Self {
        if let Self::Occupied(entry) = &mut self {
            change(entry.get_mut());
        }
        self
    }
}

#[allow(missing_docs, reason = "the standard map documents these")]
impl<'a, K, V> VacantEntry<'a, K, V> {
    pub fn insert(self, value: V) -> &'a mut V {
        let at = self.map.insert_at(self.at, (self.key, value));
        &mut self.map.entry_at_mut(at).1
    }
}

#[allow(missing_docs, reason = "the standard map documents these")]
impl<'a, K, V> OccupiedEntry<'a, K, V> {
    pub fn key(&self) -> &K {
        &self.map.entry_at(self.at).0
    }

    pub fn get(&self) -> &V {
        &self.map.entry_at(self.at).1
    }

    pub fn get_mut(&mut self) -> &mut V {
        &mut self.map.entry_at_mut(self.at).1
    }

    pub(crate) fn into_mut(self) -> &'a mut V {
        &mut self.map.entry_at_mut(self.at).1
    }

    pub(crate) fn remove_entry(self) -> (K, V) {
        self.map.remove_at(self.at)
    }

    pub fn remove(self) -> V {
        self.remove_entry().1
    }
}

iterator! {
    /// The entries of a map.
    exact Iter<'a, K, V>(Shared<'a, K, V>): (key, value) => (key, value) => (&'a K, &'a V)
}
iterator! {
    /// The entries in a range of keys.
    bound Range<'a, K, V>(Shared<'a, K, V>): (key, value) => (key, value) => (&'a K, &'a V)
}
iterator! {
    /// The keys of a map.
    exact Keys<'a, K, V>(Shared<'a, K, V>): (key, _) => key => &'a K
}
iterator! {
    /// The values of a map.
    exact Values<'a, K, V>(Shared<'a, K, V>): (_, value) => value => &'a V
}
iterator! {
    /// The entries of a map, with mutable values.
    exact IterMut<'a, K, V>(Mutable<'a, K, V>): (key, value) => (key, value) => (&'a K, &'a mut V)
}
iterator! {
    /// The mutable values of a map.
    exact ValuesMut<'a, K, V>(Mutable<'a, K, V>): (_, value) => value => &'a mut V
}
iterator! {
    /// The entries of a consumed map.
    exact IntoIter<K, V>(Owned<K, V>): entry => entry => (K, V)
}
iterator! {
    /// The keys of a consumed map.
    exact IntoKeys<K, V>(Owned<K, V>): (key, _) => key => K
}
iterator! {
    /// The values of a consumed map.
    exact IntoValues<K, V>(Owned<K, V>): (_, value) => value => V
}
cloneable!(Iter<K, V>, Range<K, V>, Keys<K, V>, Values<K, V>);

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> IntoIter<K, V> {
        IntoIter(Walk::new(self.chunks.into_iter(), self.len))
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut SortedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> IterMut<'a, K, V> {
        self.iter_mut()
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        for entry in entries {
            map.replace(entry);
        }
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        Self::from_iter(entries)
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord + Borrow<Q>, Q: Ord + ?Sized, V> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    #[track_caller]
    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the map has the key")
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

// Equal maps may be split into different chunks, so the following traits cannot be derived.

impl<K: Debug, V: Debug> Debug for SortedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self).finish()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        let mut others = other.iter();
        self.len == other.len && self.iter().all(|entry| Some(entry) == others.next())
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for SortedMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.iter().partial_cmp(other)
    }
}

impl<K: Ord, V: Ord> Ord for SortedMap<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other)
    }
}

/// Digests depend on this being the same as for `BTreeMap`.
impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len.hash(state);
        for entry in self {
            entry.hash(state);
        }
    }
}
