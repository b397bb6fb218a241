//! The pending timers of one node.
//!
//! Most nodes have only a few timers, and cancel nearly all of them. The first few are therefore
//! kept in an unsorted list, which is faster to change than a tree.

use std::collections::BTreeMap;

use crate::random::PathKey;
use crate::{EventId, LocalInstant, TimerHandle};

/// The maximum number of timers in the unsorted list.
const LISTED_MAX: usize = 16;

#[derive(Clone, Debug)]
pub(super) struct PendingTimer<T> {
    pub(super) timer: T,
    pub(super) cause: EventId,
    /// The `PathKey` of the handler that set the timer, and the timer's index among the timers that
    /// this handler set.
    pub(super) set_by: (PathKey, u32),
    /// Whether the timer is due and queued in the inbox.
    pub(super) queued: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Timers<T> {
    listed: Vec<(TimerHandle, PendingTimer<T>)>,
    /// The timers that were set while the list was full.
    overflow: BTreeMap<TimerHandle, PendingTimer<T>>,
}

impl<T> Timers<T> {
    pub(super) fn new() -> Self {
        Self {
            listed: Vec::new(),
            overflow: BTreeMap::new(),
        }
    }

    #[inline]
    pub(super) fn insert(&mut self, handle: TimerHandle, timer: PendingTimer<T>) {
        if self.listed.len() < LISTED_MAX {
            self.listed.push((handle, timer));
        } else {
            self.overflow.insert(handle, timer);
        }
    }

    #[inline]
    pub(super) fn remove(&mut self, handle: TimerHandle) -> Option<PendingTimer<T>> {
        match self.position(handle) {
            Some(index) => Some(self.listed.swap_remove(index).1),
            None => self.overflow.remove(&handle),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.listed.len() + self.overflow.len()
    }

    pub(super) fn get(&self, handle: TimerHandle) -> Option<&PendingTimer<T>> {
        match self.position(handle) {
            Some(index) => Some(&self.listed[index].1),
            None => self.overflow.get(&handle),
        }
    }

    #[inline]
    fn position(&self, handle: TimerHandle) -> Option<usize> {
        self.listed.iter().position(|(it, _)| *it == handle)
    }

    /// Returns the due time of the earliest timer that is not queued.
    pub(super) fn next_due(&self) -> Option<LocalInstant> {
        let first = self.overflow.iter().find(|(_, timer)| !timer.queued);
        let listed = self.listed.iter().filter(|(_, timer)| !timer.queued);
        let listed = listed.map(|(handle, _)| handle.due);
        listed.chain(first.map(|(handle, _)| handle.due)).min()
    }

    /// Marks the timers that are due at `now` as queued, and fills the empty list `due` with them in
    /// firing order.
    pub(super) fn queue_due(&mut self, now: LocalInstant, due: &mut Vec<TimerHandle>) {
        let listed = self.listed.iter_mut().map(|(it, timer)| (&*it, timer));
        let overflow = self.overflow.iter_mut();
        for (handle, timer) in listed.chain(overflow.take_while(|(it, _)| it.due <= now)) {
            if handle.due <= now && !timer.queued {
                timer.queued = true;
                due.push(*handle);
            }
        }
        sort(due);
    }
}

/// Sorts handles. This function is not generic, so all protocols share one copy of the sort.
fn sort(handles: &mut [TimerHandle]) {
    handles.sort_unstable();
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Span;

    #[test]
    fn timers_fire_in_order_however_many_are_set() {
        let at = |nanos| LocalInstant::ZERO + Span::from_nanos(nanos);
        let handle = |number: u64| TimerHandle {
            due: at(number * 7 % 10),
            number,
        };
        let mut timers = Timers::new();
        let numbers = 0..3 * LISTED_MAX as u64;
        for number in numbers.clone() {
            let timer = PendingTimer {
                timer: number,
                cause: EventId::OUTSIDE,
                set_by: (PathKey(0), 0),
                queued: false,
            };
            timers.insert(handle(number), timer);
        }
        for number in numbers.clone().step_by(3) {
            assert_eq!(timers.remove(handle(number)).unwrap().timer, number);
            assert!(timers.get(handle(number)).is_none());
        }
        let mut expected: Vec<_> = numbers.filter(|it| it % 3 > 0).map(handle).collect();
        expected.sort();
        let (mut fired, mut later) = (Vec::new(), Vec::new());
        timers.queue_due(at(4), &mut fired);
        assert_eq!(timers.next_due(), Some(at(5)));
        timers.queue_due(at(9), &mut later);
        fired.extend(later);
        assert_eq!(fired, expected);
        assert_eq!(timers.next_due(), None);
    }
}
