//! An ordered queue of planned events.
//!
//! A script may have a hundred thousand steps, and a session keeps dozens of checkpoints. Events
//! planned before the run starts are therefore stored in one shared list, in which each checkpoint
//! has its own position. Only the events planned during the run, a few for each client, are copied
//! into a checkpoint.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use seedbed_ordered::SortSlice;
use seedbed_sim::Instant;

/// A queue of future events, ordered by instant and then by the order in which they were planned.
#[derive(Clone, Debug)]
pub(super) struct Agenda<T> {
    /// The events planned before the run started.
    first: Arc<[Entry<T>]>,
    /// The number of events in `first` that have been consumed.
    past: usize,
    /// The events planned during the run.
    later: BinaryHeap<Reverse<Entry<T>>>,
    sequence: u64,
    /// The time of the next event, which a session looks up before every step.
    next_at: Option<Instant>,
}

/// An event with its time and its sequence number.
type Entry<T> = (Instant, u64, T);

impl<T: Copy + Ord> Agenda<T> {
    pub(super) fn new() -> Self {
        Self {
            first: Arc::default(),
            past: 0,
            later: BinaryHeap::new(),
            sequence: 1 << 32,
            next_at: None,
        }
    }

    pub(super) fn plan(&mut self, at: Instant, planned: T) {
        self.sequence += 1;
        self.push(at, self.sequence, planned);
    }

    /// Plans an event as if that had been done before everything else, in the order of `rank`.
    pub(super) fn plan_early(&mut self, at: Instant, rank: u32, planned: T) {
        self.push(at, rank.into(), planned);
    }

    fn push(&mut self, at: Instant, sequence: u64, planned: T) {
        self.later.push(Reverse((at, sequence, planned)));
        self.next_at = Some(self.next_at.map_or(at, |next_at| next_at.min(at)));
    }

    /// Moves all events planned so far into the list that clones share. Call this at the start of a
    /// run.
    pub(super) fn share(&mut self) {
        let rest = self.first[self.past..].iter().copied();
        let later = std::mem::take(&mut self.later).into_iter();
        let mut all: Vec<_> = rest.chain(later.map(|it| it.0)).collect();
        all.order();
        (self.first, self.past) = (all.into(), 0);
        // Whatever is planned from now on comes after any list that may replace this one.
        self.sequence += 1 << 32;
    }

    /// Adopts the shared list of another agenda, which begins with the events that are past.
    pub(super) fn adopt(&mut self, other: &Self) {
        let last_past = |first: &[Entry<T>]| Some(first[self.past.checked_sub(1)?].0);
        assert_eq!(last_past(&self.first), last_past(&other.first));
        self.first = Arc::clone(&other.first);
        self.next_at = self.next().map(|(at, ..)| *at);
    }

    fn next(&self) -> Option<&Entry<T>> {
        match (self.first.get(self.past), self.later.peek()) {
            (Some(first), Some(Reverse(later))) => Some(first.min(later)),
            (first, later) => first.or(later.map(|it| &it.0)),
        }
    }

    /// Returns the time of the next planned event.
    pub(super) fn next_at(&self) -> Option<Instant> {
        self.next_at
    }

    pub(super) fn pop(&mut self) -> Option<(Instant, T)> {
        let (at, sequence, planned) = *self.next()?;
        if self.first.get(self.past).is_some_and(|it| it.1 == sequence) {
            self.past += 1;
        } else {
            self.later.pop();
        }
        self.next_at = self.next().map(|it| it.0);
        Some((at, planned))
    }

    /// Removes all planned events.
    pub(super) fn clear(&mut self) {
        self.past = self.first.len();
        self.later.clear();
        self.next_at = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Instant {
        Instant::from_millis(millis)
    }

    fn drain(mut agenda: Agenda<u32>) -> Vec<u32> {
        std::iter::from_fn(|| agenda.pop().map(|(_, what)| what)).collect()
    }

    #[test]
    fn what_was_planned_first_comes_first_within_an_instant_shared_or_not() {
        let plans = [(30, 1), (10, 2), (20, 3), (10, 4), (30, 5), (5, 6), (20, 7)];
        for shared_after in 0..=plans.len() {
            let mut agenda = Agenda::new();
            for (index, (millis, what)) in plans.iter().enumerate() {
                if index == shared_after {
                    agenda.share();
                }
                agenda.plan(at(*millis), *what);
            }
            assert_eq!(drain(agenda), [6, 2, 4, 3, 7, 1, 5], "{shared_after}");
        }
    }

    #[test]
    fn clones_go_their_own_ways_and_share_the_script() {
        let mut agenda = Agenda::new();
        (0..1_000).for_each(|n| agenda.plan(at(n), n as u32));
        agenda.share();
        (0..500).for_each(|n| assert_eq!(agenda.pop(), Some((at(n), n as u32))));
        let mut clone = agenda.clone();
        assert!(Arc::ptr_eq(&agenda.first, &clone.first));
        agenda.plan(at(0), 7_777);
        assert_eq!(agenda.next_at(), Some(at(0)));
        assert_eq!(clone.pop(), Some((at(500), 500)));
        clone.clear();
        assert_eq!(clone.pop(), None);
        assert_eq!(drain(agenda).len(), 501);
    }
}
