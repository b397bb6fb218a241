//! Version vectors, which record how many events are known from each actor.

use std::cmp::Ordering;
use std::fmt;

use super::Dot;
use super::encoding::{DecodeError, Reader, push_count};

/// The identifier of an actor. An actor is a replica, or a client in designs where clients have
/// their own entries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ActorId(pub u32);

impl fmt::Display for ActorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The relationship between two causal histories.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Causality {
    /// Both histories contain the same events.
    Equal,
    /// This history is a strict subset of the other.
    Before,
    /// This history is a strict superset of the other.
    After,
    /// Each history contains an event that the other lacks.
    Concurrent,
}

/// A set of events, represented by one counter per actor. A counter is sufficient because a set
/// that contains an event also contains all earlier events of the same actor.
///
/// Vectors are partially ordered by inclusion, and [`join`](Self::join) is the least upper bound.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct VersionVector {
    /// The entries, sorted by actor. No counter is zero, so equal histories have equal
    /// representations.
    entries: Vec<(ActorId, u64)>,
}

/// The encoded size of an entry, in bytes.
const ENTRY_BYTES: usize = 4 + 8;

impl VersionVector {
    /// Returns the counter of `actor`, or zero if none of its events is known.
    pub fn get(&self, actor: ActorId) -> u64 {
        self.position(actor).map_or(0, |at| self.entries[at].1)
    }

    /// Adds the next event of `actor`, and returns its counter.
    ///
    /// # Panics
    /// Panics if the counter is `u64::MAX`.
    pub fn increment(&mut self, actor: ActorId) -> u64 {
        let next = self.get(actor).checked_add(1);
        let next = next.expect("an actor has fewer than 2⁶⁴ events");
        self.set(actor, next);
        next
    }

    /// Sets the counter of `actor`. Setting it to zero removes the entry.
    pub fn set(&mut self, actor: ActorId, counter: u64) {
        match (self.position(actor), counter) {
            (Ok(at), 0) => {
                self.entries.remove(at);
            }
            (Ok(at), _) => self.entries[at].1 = counter,
            (Err(_), 0) => {}
            (Err(at), _) => self.entries.insert(at, (actor, counter)),
        }
    }

    /// Adds all events of `other`. The result is the least vector that dominates both.
    pub fn join(&mut self, other: &Self) {
        let mut at = 0;
        for (actor, counter) in other.iter() {
            // Both vectors are sorted, so each search continues where the last one ended.
            while self.entries.get(at).is_some_and(|own| own.0 < actor) {
                at += 1;
            }
            match self.entries.get_mut(at) {
                Some((own, own_counter)) if *own == actor => {
                    *own_counter = counter.max(*own_counter);
                }
                _ => self.entries.insert(at, (actor, counter)),
            }
        }
    }

    /// Compares this history with `other`. [`Before`](Causality::Before) means that `other` is
    /// newer.
    pub fn compare(&self, other: &Self) -> Causality {
        compare(self.iter(), other.iter())
    }

    /// Returns whether this vector contains all events of `other`. A vector dominates itself.
    pub fn dominates(&self, other: &Self) -> bool {
        let mut own = self.iter();
        other.iter().all(|(actor, counter)| {
            let found = own.find(|(it, _)| *it >= actor);
            found.is_some_and(|(it, own)| it == actor && own >= counter)
        })
    }

    /// Returns whether this vector contains the event `dot`.
    pub fn contains(&self, dot: Dot) -> bool {
        self.get(dot.actor) >= dot.counter
    }

    /// Returns whether the vector contains no events.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns the number of actors that have an entry.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Iterates over the actors and their counters, sorted by actor. No counter is zero.
    pub fn iter(&self) -> impl Iterator<Item = (ActorId, u64)> + '_ {
        self.entries.iter().copied()
    }

    /// Returns the length of the encoding, in bytes.
    pub fn size_bytes(&self) -> usize {
        4 + self.entries.len() * ENTRY_BYTES
    }

    /// Appends the encoding, which is the number of entries (u32) followed by each entry's actor
    /// (u32) and counter (u64). Integers are little-endian.
    pub fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.entries.len(), out);
        for (actor, counter) in self.iter() {
            let mut entry = [0; ENTRY_BYTES];
            entry[..4].copy_from_slice(&actor.0.to_le_bytes());
            entry[4..].copy_from_slice(&counter.to_le_bytes());
            out.extend_from_slice(&entry);
        }
    }

    /// Decodes the output of [`encode`](Self::encode). `bytes` must contain exactly one encoding.
    ///
    /// # Errors
    /// Returns an error if `encode` could not have produced these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let vector = Self::read(&mut reader)?;
        reader.finish()?;
        Ok(vector)
    }

    /// Reads an encoded vector that may be followed by other fields.
    pub(super) fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count = reader.count(ENTRY_BYTES)?;
        let mut entries: Vec<(ActorId, u64)> = Vec::with_capacity(count);
        for _ in 0..count {
            let (actor, counter) = (ActorId(reader.u32()?), reader.u64()?);
            if entries.last().is_some_and(|(last, _)| *last >= actor) {
                return Err(DecodeError::ActorOutOfOrder(actor));
            }
            if counter == 0 {
                return Err(DecodeError::ZeroCounter(actor));
            }
            entries.push((actor, counter));
        }
        Ok(Self { entries })
    }

    /// Creates a vector from entries that are sorted by actor and have non-zero counters.
    pub(super) fn from_sorted(entries: impl Iterator<Item = (ActorId, u64)>) -> Self {
        Self {
            entries: entries.collect(),
        }
    }

    /// Returns the index of the entry for `actor`, or the index at which to insert it.
    fn position(&self, actor: ActorId) -> Result<usize, usize> {
        self.entries
            .binary_search_by_key(&actor, |(actor, _)| *actor)
    }
}

/// Builds the least vector that contains all the given events. The pairs may be in any order.
impl FromIterator<(ActorId, u64)> for VersionVector {
    fn from_iter<I: IntoIterator<Item = (ActorId, u64)>>(pairs: I) -> Self {
        let mut vector = Self::default();
        for (actor, counter) in pairs {
            vector.set(actor, counter.max(vector.get(actor)));
        }
        vector
    }
}

/// Formats the vector as `{1:3, 2:1}`, meaning three events of actor 1 and one of actor 2.
impl fmt::Display for VersionVector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("{")?;
        for (index, (actor, counter)) in self.iter().enumerate() {
            let separator = if index == 0 { "" } else { ", " };
            write!(f, "{separator}{actor}:{counter}")?;
        }
        f.write_str("}")
    }
}

/// Compares two histories whose entries are sorted by actor.
pub(super) fn compare(
    left: impl Iterator<Item = (ActorId, u64)>,
    right: impl Iterator<Item = (ActorId, u64)>,
) -> Causality {
    let (mut left, mut right) = (left.peekable(), right.peekable());
    let (mut left_has_more, mut right_has_more) = (false, false);
    loop {
        let order = match (left.peek(), right.peek()) {
            (Some((left, _)), Some((right, _))) => left.cmp(right),
            (Some(_), None) => Ordering::Less,
            (None, Some(_)) => Ordering::Greater,
            (None, None) => break,
        };
        // An actor without an entry has a counter of 0.
        let left_counter = left.next_if(|_| order.is_le()).map_or(0, |entry| entry.1);
        let right_counter = right.next_if(|_| order.is_ge()).map_or(0, |entry| entry.1);
        left_has_more |= left_counter > right_counter;
        right_has_more |= left_counter < right_counter;
    }
    match (left_has_more, right_has_more) {
        (false, false) => Causality::Equal,
        (false, true) => Causality::Before,
        (true, false) => Causality::After,
        (true, true) => Causality::Concurrent,
    }
}
