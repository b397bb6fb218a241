//! Version vectors: for each actor, the number of its events that are known.

use std::cmp::Ordering;
use std::fmt;

use super::Dot;
use super::encoding::{DecodeError, Reader, push_count};

/// Identifies an actor: a replica, or a client where clients have entries of their own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ActorId(pub u32);

impl fmt::Display for ActorId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// How one causal history relates to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Causality {
    /// Both contain the same events.
    Equal,
    /// The other one contains all events of this one, and more.
    Before,
    /// This one contains all events of the other one, and more.
    After,
    /// Each contains an event that the other one lacks.
    Concurrent,
}

/// A set of events that contains, with each event, all earlier events of the same actor. One
/// counter for each actor is enough to describe it.
///
/// Vectors are partially ordered by inclusion, and [`join`](Self::join) is the least upper bound.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct VersionVector {
    /// Sorted by actor. No counter is zero, so equal histories are equal vectors.
    entries: Vec<(ActorId, u64)>,
}

/// Bytes of an entry in the encoding.
const ENTRY_BYTES: usize = 4 + 8;

impl VersionVector {
    /// The counter of `actor`; zero if none of its events is known.
    pub fn get(&self, actor: ActorId) -> u64 {
        self.position(actor).map_or(0, |at| self.entries[at].1)
    }

    /// Adds the next event of `actor`, and returns its counter.
    ///
    /// # Panics
    /// If the counter is `u64::MAX`.
    pub fn increment(&mut self, actor: ActorId) -> u64 {
        let next = self.get(actor).checked_add(1);
        let next = next.expect("an actor has fewer than 2⁶⁴ events");
        self.set(actor, next);
        next
    }

    /// Replaces the counter of `actor`. Zero removes its entry.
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

    /// Adds all events of `other`: the result is the least vector that dominates both.
    pub fn join(&mut self, other: &Self) {
        for (actor, counter) in other.iter() {
            if counter > self.get(actor) {
                self.set(actor, counter);
            }
        }
    }

    /// How this history relates to `other`: [`Before`](Causality::Before) means that `other` is
    /// newer.
    pub fn compare(&self, other: &Self) -> Causality {
        compare(self.iter(), other.iter())
    }

    /// Whether this vector contains all events of `other`. A vector dominates itself.
    pub fn dominates(&self, other: &Self) -> bool {
        matches!(self.compare(other), Causality::Equal | Causality::After)
    }

    /// Whether this vector contains the event `dot`.
    pub fn contains(&self, dot: Dot) -> bool {
        self.get(dot.actor) >= dot.counter
    }

    /// Whether it contains no event.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The number of actors with an entry.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// The actors and their counters, sorted by actor. No counter is zero.
    pub fn iter(&self) -> impl Iterator<Item = (ActorId, u64)> + '_ {
        self.entries.iter().copied()
    }

    /// The length of the encoding.
    pub fn size_bytes(&self) -> usize {
        4 + self.entries.len() * ENTRY_BYTES
    }

    /// Appends the encoding: the number of entries (u32), then the actor (u32) and counter (u64) of
    /// each. Integers are little-endian.
    pub fn encode(&self, out: &mut Vec<u8>) {
        push_count(self.entries.len(), out);
        for (actor, counter) in self.iter() {
            out.extend_from_slice(&actor.0.to_le_bytes());
            out.extend_from_slice(&counter.to_le_bytes());
        }
    }

    /// Reads what [`encode`](Self::encode) wrote. `bytes` must hold the encoding and nothing else.
    ///
    /// # Errors
    /// If `encode` never writes these bytes.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let vector = Self::read(&mut reader)?;
        reader.finish()?;
        Ok(vector)
    }

    /// Reads an encoding that other fields may follow.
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

    /// A vector of entries that are sorted by actor and have no counter of zero.
    pub(super) fn from_sorted(entries: impl Iterator<Item = (ActorId, u64)>) -> Self {
        Self {
            entries: entries.collect(),
        }
    }

    /// The index of the entry of `actor`, or the index at which to insert it.
    fn position(&self, actor: ActorId) -> Result<usize, usize> {
        self.entries
            .binary_search_by_key(&actor, |(actor, _)| *actor)
    }
}

/// The least vector that contains all these events. The pairs can come in any order.
impl FromIterator<(ActorId, u64)> for VersionVector {
    fn from_iter<I: IntoIterator<Item = (ActorId, u64)>>(pairs: I) -> Self {
        let mut vector = Self::default();
        for (actor, counter) in pairs {
            vector.set(actor, counter.max(vector.get(actor)));
        }
        vector
    }
}

/// Prints as `{1:3, 2:1}`: three events of actor 1, and one of actor 2.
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
        // An actor without an entry has the counter 0.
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
