//! Causal contexts, which record the updates known to a state or a delta.

use super::encoding::{DOT_BYTES, DecodeError, Encode, Reader, push_count, push_dot};
use crate::versioning::{ActorId, Causality, Dot, VersionVector};

/// The updates that a state or a delta has seen, and the updates that it knows have been replaced.
///
/// A replica that merges whole states sees each update together with all earlier updates by the
/// same actor, so a [`VersionVector`] is enough to describe its context. Deltas, however, arrive
/// one at a time and in any order. Dots that follow a gap are therefore stored individually, and
/// move into the vector when the gap is filled:
///
/// ```text
///   actor 1:  1 2 3 4 5 . . 8 9        vector {1:5}, beyond the gap 1:8 and 1:9
/// ```
///
/// An update can replace another update that has not arrived yet. The replaced update is recorded
/// so that it has no effect when it arrives. It does not count as seen until then, because it may
/// itself replace other updates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct CausalContext {
    vector: VersionVector,
    /// The dots that have been seen but are not in the vector, in sorted order. An actor's next dot
    /// always goes into the vector instead, so equal sets of updates have equal contexts.
    beyond: Vec<Dot>,
    /// The dots that were replaced before they were seen, in sorted order.
    replaced: Vec<Dot>,
}

impl CausalContext {
    /// Creates the context of a delta that contains one update.
    pub(super) fn of_update(dot: Dot, mut replaced: Vec<Dot>) -> Self {
        replaced.sort_unstable();
        let mut context = Self {
            vector: VersionVector::default(),
            beyond: vec![dot],
            replaced,
        };
        context.normalize();
        context
    }

    /// Returns the updates that have been seen, up to the first gap in each actor's sequence.
    pub(super) fn vector(&self) -> &VersionVector {
        &self.vector
    }

    /// Returns whether the update has been seen or is known to have been replaced.
    pub(super) fn contains(&self, dot: Dot) -> bool {
        self.has_seen(dot) || self.replaced.binary_search(&dot).is_ok()
    }

    /// Compares the updates seen by this context with those seen by `other`.
    pub(super) fn compare(&self, other: &Self) -> Causality {
        match (self.covers(other), other.covers(self)) {
            (true, true) => Causality::Equal,
            (true, false) => Causality::After,
            (false, true) => Causality::Before,
            (false, false) => Causality::Concurrent,
        }
    }

    /// Returns whether this context has seen every update that `other` has seen.
    pub(super) fn covers(&self, other: &Self) -> bool {
        self.vector.dominates(&other.vector) && other.beyond.iter().all(|dot| self.has_seen(*dot))
    }

    /// Merges `other` into this context.
    pub(super) fn join(&mut self, other: &Self) {
        self.vector.join(&other.vector);
        add_sorted(&mut self.beyond, &other.beyond);
        add_sorted(&mut self.replaced, &other.replaced);
        self.normalize();
    }

    /// Adds the next update of `actor`, which must be the replica that holds this context.
    ///
    /// # Panics
    /// Panics if there is a gap in the actor's updates. A replica knows all of its own updates, so
    /// a gap means that this is the context of a delta.
    pub(super) fn next_dot(&mut self, actor: ActorId) -> Dot {
        let has_gap = self.beyond.iter().any(|dot| dot.actor == actor);
        assert!(!has_gap, "actor {actor} lacks some of its own updates");
        let counter = self.vector.increment(actor);
        Dot { actor, counter }
    }

    /// Returns the number of updates that have been seen by this context and are also contained in
    /// `other`.
    pub(super) fn common_count(&self, other: &Self) -> u64 {
        let common = |(actor, counter)| self.vector.get(actor).min(counter);
        let in_vectors = other.vector.iter().map(common).fold(0, u64::saturating_add);
        let beyond = self
            .beyond
            .iter()
            .filter(|dot| other.vector.contains(**dot));
        let theirs = other.beyond.iter().chain(&other.replaced);
        let theirs = theirs.filter(|dot| self.has_seen(**dot));
        in_vectors.saturating_add((beyond.count() + theirs.count()) as u64)
    }

    fn has_seen(&self, dot: Dot) -> bool {
        self.vector.contains(dot) || self.beyond.binary_search(&dot).is_ok()
    }

    fn normalize(&mut self) {
        let vector = &mut self.vector;
        self.beyond.retain(|dot| {
            let ahead = dot.counter.saturating_sub(vector.get(dot.actor));
            if ahead == 1 {
                vector.set(dot.actor, dot.counter);
            }
            ahead > 1
        });
        let (vector, beyond) = (&self.vector, &self.beyond);
        self.replaced
            .retain(|dot| !vector.contains(*dot) && beyond.binary_search(dot).is_err());
    }
}

impl Encode for CausalContext {
    fn size_bytes(&self) -> usize {
        let dots = self.beyond.len() + self.replaced.len();
        self.vector.size_bytes() + 4 + 4 + dots * DOT_BYTES
    }

    /// Appends the [vector](VersionVector::encode), the dots beyond the vector, and the replaced
    /// dots. Each list of dots is written as its length (u32), followed by the actor (u32) and
    /// counter (u64) of each dot.
    fn encode(&self, out: &mut Vec<u8>) {
        self.vector.encode(out);
        for dots in [&self.beyond, &self.replaced] {
            push_count(dots.len(), out);
            dots.iter().for_each(|dot| push_dot(*dot, out));
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let vector = reader.vector()?;
        let (beyond, replaced) = (read_dots(reader)?, read_dots(reader)?);
        let context = Self {
            vector,
            beyond,
            replaced,
        };
        // An actor's next dot belongs in the vector, as do all of its earlier dots.
        let is_next = |dot: &&Dot| dot.counter <= context.vector.get(dot.actor).saturating_add(1);
        let is_seen = |dot: &&Dot| context.has_seen(**dot);
        let misplaced = context.beyond.iter().find(is_next);
        match misplaced.or_else(|| context.replaced.iter().find(is_seen)) {
            Some(dot) => Err(DecodeError::UnexpectedDot(*dot)),
            None => Ok(context),
        }
    }
}

fn add_sorted(dots: &mut Vec<Dot>, new: &[Dot]) {
    if !new.is_empty() {
        dots.extend(new);
        dots.sort_unstable();
        dots.dedup();
    }
}

fn read_dots(reader: &mut Reader<'_>) -> Result<Vec<Dot>, DecodeError> {
    let count = reader.count(DOT_BYTES)?;
    let mut dots: Vec<Dot> = Vec::with_capacity(count);
    for _ in 0..count {
        let dot = reader.dot()?;
        if dots.last().is_some_and(|last| *last >= dot) {
            return Err(DecodeError::OutOfOrder);
        }
        dots.push(dot);
    }
    Ok(dots)
}
