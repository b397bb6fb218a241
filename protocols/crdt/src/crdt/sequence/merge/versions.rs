//! Versions of a document while edits are merged, and what differs between two of them.

use std::collections::BinaryHeap;
use std::ops::Range;

/// The number of an event, in the order in which the merge has met them: every event comes after
/// those that it depends on.
pub(super) type EventNumber = u32;

/// Which events depend on which.
#[derive(Clone, Debug, Default)]
pub(super) struct Versions {
    /// Sorted. No number is missing.
    spans: Vec<Span>,
}

/// Events each of which directly depends on the one before.
#[derive(Clone, Debug)]
struct Span {
    events: Range<EventNumber>,
    /// What the first one depends on. If that is nothing, it only knows where the merge started.
    parents: Vec<EventNumber>,
}

/// What one of two versions has, and the other one lacks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Difference {
    pub(super) only_left: Vec<Range<EventNumber>>,
    pub(super) only_right: Vec<Range<EventNumber>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Left,
    Right,
    Both,
}

impl Versions {
    /// The number of the next event.
    pub(super) fn next(&self) -> EventNumber {
        self.spans.last().map_or(0, |span| span.events.end)
    }

    /// Adds events, the first of which depends on `parents`.
    pub(super) fn push(&mut self, length: u32, parents: &[EventNumber]) {
        let start = self.next();
        let end = start + length;
        match self.spans.last_mut() {
            Some(span) if parents == [start - 1] => span.events.end = end,
            _ => self.spans.push(Span {
                events: start..end,
                parents: parents.to_vec(),
            }),
        }
    }

    /// Compares two versions, each given by events that know all its others.
    ///
    /// Walks back from both, the latest event first, until all that is left belongs to both.
    pub(super) fn difference(&self, left: &[EventNumber], right: &[EventNumber]) -> Difference {
        let mut difference = Difference::default();
        if left == right {
            return difference;
        }
        let mut queue = Queue::default();
        left.iter().for_each(|event| queue.push(*event, Side::Left));
        right
            .iter()
            .for_each(|event| queue.push(*event, Side::Right));
        while queue.has_one_sided() {
            let Some((mut event, mut side)) = queue.pop() else {
                break;
            };
            let span = &self.spans[self.span_of(event)];
            while let Some((earlier, other_side)) = queue.pop_from(span.events.start) {
                if other_side != side {
                    difference.add(earlier + 1..event + 1, side);
                    (event, side) = (earlier, Side::Both);
                }
            }
            difference.add(span.events.start..event + 1, side);
            for parent in &span.parents {
                queue.push(*parent, side);
            }
        }
        difference
    }

    fn span_of(&self, event: EventNumber) -> usize {
        self.spans.partition_point(|span| span.events.end <= event)
    }
}

impl Difference {
    fn add(&mut self, events: Range<EventNumber>, side: Side) {
        if events.is_empty() {
            return;
        }
        match side {
            Side::Left => self.only_left.push(events),
            Side::Right => self.only_right.push(events),
            Side::Both => {}
        }
    }
}

/// Events that are still to be visited, the latest first.
#[derive(Default)]
struct Queue {
    events: BinaryHeap<(EventNumber, Side)>,
    one_sided: usize,
}

impl Queue {
    fn push(&mut self, event: EventNumber, side: Side) {
        self.events.push((event, side));
        self.one_sided += usize::from(side != Side::Both);
    }

    fn pop(&mut self) -> Option<(EventNumber, Side)> {
        let (event, side) = self.events.pop()?;
        self.one_sided -= usize::from(side != Side::Both);
        Some((event, side))
    }

    /// The latest event, if it is not before `start`.
    fn pop_from(&mut self, start: EventNumber) -> Option<(EventNumber, Side)> {
        let (event, _) = self.events.peek()?;
        if *event < start { None } else { self.pop() }
    }

    fn has_one_sided(&self) -> bool {
        self.one_sided > 0
    }
}
