//! The trace, which records every event together with the event that caused it.
//!
//! Every send, delivery, drop, timer, sync, crash, fault, request, reply and note is one [`Record`]
//! of 40 bytes. The records form a causal graph, from which all diagrams and narratives are
//! derived. Payloads are not stored. To see them, rerun the same seed and schedule with an
//! [`Observer`](crate::Observer).
//!
//! Records are numbered from 1 in the order in which they occurred, and are stored in immutable
//! chunks that forks share. The [`TraceLevel`] determines how much is stored. The digest is the
//! same at every level that computes one.

mod digest;
mod record;

pub use digest::{Digest, stable_hash};
pub use record::{DropReason, Record, RecordKind, ReplyKind};

use crate::{ChunkedVec, EventId, Instant, Kind};

/// How much of a run's trace is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TraceLevel {
    /// Nothing is stored, not even the digest. This level is for performance measurements.
    Off,
    /// Only the digest is stored.
    #[default]
    Digest,
    /// The digest and at least this many of the latest records are stored.
    Ring(u32),
    /// The digest and all records are stored.
    Full,
}

/// The records of one run.
#[derive(Clone, Debug)]
pub struct Trace {
    level: TraceLevel,
    digest: Digest,
    count: u64,
    /// The stored records. The record of event n is at index n - 1.
    records: ChunkedVec<Record>,
    kinds: Vec<Kind>,
}

impl Trace {
    pub(crate) fn new(level: TraceLevel) -> Self {
        Self {
            level,
            digest: Digest::EMPTY,
            count: 0,
            records: ChunkedVec::default(),
            kinds: Vec::new(),
        }
    }

    /// Turns tracing off, and discards everything except the event count.
    pub(crate) fn stop(&mut self) {
        *self = Self {
            count: self.count,
            ..Self::new(TraceLevel::Off)
        };
    }

    /// Returns whether data must be hashed for the digest.
    #[inline]
    pub(crate) fn wants_hashes(&self) -> bool {
        !matches!(self.level, TraceLevel::Off)
    }

    /// Adds a record. `hash` and `kind` describe the `Datum` that the record refers to.
    #[inline]
    pub(crate) fn push(&mut self, record: Record, kind: Kind, hash: u64) -> EventId {
        self.count += 1;
        if self.wants_hashes() {
            let place = u64::from(record.node.0) | u64::from(record.peer.0) << 32;
            self.digest
                .absorb(record.at.as_nanos() ^ (record.kind as u64) << 56, place);
            self.digest
                .absorb(record.cause.0 ^ record.detail.rotate_left(32), hash);
            if !matches!(self.level, TraceLevel::Digest) {
                let label = self.intern(kind);
                self.store(Record { label, ..record });
            }
        }
        EventId(self.count)
    }

    /// Returns the index of `kind` in this trace's table. A protocol has only one or two dozen
    /// kinds, so a linear search is best. The search nearly always matches on the string pointer,
    /// without comparing the text.
    #[inline(never)]
    fn intern(&mut self, kind: Kind) -> u16 {
        match self.kinds.iter().position(|k| std::ptr::eq(k.0, kind.0)) {
            Some(index) => index as u16,
            None => self.intern_by_name(kind),
        }
    }

    #[cold]
    fn intern_by_name(&mut self, kind: Kind) -> u16 {
        let known = self.kinds.iter().position(|k| *k == kind);
        let index = known.unwrap_or_else(|| {
            self.kinds.push(kind);
            self.kinds.len() - 1
        });
        u16::try_from(index).expect("a protocol has fewer than 65,536 kinds of datum")
    }

    /// Stores a record. This is not inlined, so that [`push`](Self::push) is small enough to be.
    #[inline(never)]
    fn store(&mut self, record: Record) {
        self.records.push(record);
        if let TraceLevel::Ring(at_least) = self.level {
            self.records.forget_all_but(at_least as usize);
        }
    }

    /// Returns the trace level.
    #[inline]
    pub fn level(&self) -> TraceLevel {
        self.level
    }

    /// Returns the number of events so far, including those whose records are not stored.
    #[inline]
    pub fn count(&self) -> u64 {
        self.count
    }

    /// Returns the digest of all events, or `None` if the level is [`TraceLevel::Off`].
    pub fn digest(&self) -> Option<u64> {
        (self.level != TraceLevel::Off).then_some(self.digest.value())
    }

    /// Returns the record of an event, if it is stored.
    pub fn get(&self, event: EventId) -> Option<&Record> {
        self.records
            .get(usize::try_from(event.0.checked_sub(1)?).ok()?)
    }

    /// Returns the stored records starting at event `from`, with their numbers.
    pub fn records(&self, from: EventId) -> impl DoubleEndedIterator<Item = (EventId, &Record)> {
        let first = (from.0.saturating_sub(1) as usize).max(self.records.first_kept());
        let numbers = first..self.records.len();
        numbers.filter_map(|index| Some((EventId(index as u64 + 1), self.records.get(index)?)))
    }

    /// Returns the first stored event at or after `at`.
    pub fn first_at(&self, at: Instant) -> EventId {
        EventId(self.records.partition_point(|record| record.at < at) as u64 + 1)
    }

    /// Returns the kind of the datum that a record refers to, such as the message's kind for a
    /// send, delivery or drop.
    pub fn kind_of(&self, record: &Record) -> Kind {
        self.kinds
            .get(usize::from(record.label))
            .copied()
            .unwrap_or(Kind("none"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NodeId;

    fn filled(level: TraceLevel, count: u64) -> Trace {
        let mut trace = Trace::new(level);
        for n in 1..=count {
            let record = Record::new(
                RecordKind::Note,
                Instant::from_nanos(n),
                NodeId(0),
                EventId(n - 1),
            );
            trace.push(record, Kind("tick"), n);
        }
        trace
    }

    #[test]
    fn the_digest_is_the_same_at_every_level_that_makes_one() {
        let digests: Vec<_> = [
            TraceLevel::Off,
            TraceLevel::Digest,
            TraceLevel::Ring(10),
            TraceLevel::Full,
        ]
        .map(|level| filled(level, 10_000).digest())
        .into();
        assert_eq!(digests[0], None);
        assert!(digests[1].is_some());
        assert_eq!(digests[1], digests[2]);
        assert_eq!(digests[1], digests[3]);
    }

    #[test]
    fn a_full_trace_gives_every_record_back_by_number() {
        let trace = filled(TraceLevel::Full, 10_000);
        assert_eq!(trace.records(EventId(1)).count(), 10_000);
        for n in [1, 4096, 4097, 8192, 10_000] {
            assert_eq!(trace.get(EventId(n)).unwrap().at, Instant::from_nanos(n));
        }
        assert_eq!(trace.get(EventId(0)), None);
        assert_eq!(trace.get(EventId(10_001)), None);
        assert_eq!(trace.kind_of(trace.get(EventId(7)).unwrap()), Kind("tick"));
    }

    #[test]
    fn a_ring_keeps_the_latest_and_forgets_the_rest() {
        let trace = filled(TraceLevel::Ring(5_000), 50_000);
        let kept: Vec<u64> = trace.records(EventId(1)).map(|(id, _)| id.0).collect();
        assert!(kept.len() >= 5_000, "kept only {}", kept.len());
        assert!(kept.len() <= 5_000 + 2 * 1024, "kept {}", kept.len());
        assert_eq!(*kept.last().unwrap(), 50_000);
        assert_eq!(trace.get(EventId(1)), None);
    }

    #[test]
    fn a_record_takes_40_bytes() {
        assert_eq!(size_of::<Record>(), 40);
    }
}
