//! The versions of a document during a merge, and the differences between them.

use std::collections::BinaryHeap;
use std::ops::Range;

/// An event's sequence number, in the order in which the merge encountered the events. Every event
/// comes after its dependencies.
pub(super) type EventNumber = u32;

/// The dependency graph of the events.
#[derive(Clone, Debug, Default)]
pub(super) struct Versions {
    /// The spans in ascending order, with no gaps between their event numbers.
    spans: Vec<Span>,
}

/// A range of events, each of which depends directly on the previous one.
#[derive(Clone, Debug)]
struct Span {
    events: Range<EventNumber>,
    /// The dependencies of the first event. If this is empty, the event depends only on the version
    /// that the merge started from.
    parents: Vec<EventNumber>,
}

/// The events that belong to one of two versions but not to the other.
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
    /// Returns the number that the next event will be given.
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

    /// Compares two versions. Each is given by its heads, from which all its other events are
    /// reachable.
    ///
    /// The comparison walks back from both versions, latest event first, until all remaining events
    /// belong to both.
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

/// The events that remain to be visited, latest first.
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

    /// Removes and returns the latest event, unless it is before `start`.
    fn pop_from(&mut self, start: EventNumber) -> Option<(EventNumber, Side)> {
        let (event, _) = self.events.peek()?;
        if *event < start { None } else { self.pop() }
    }

    fn has_one_sided(&self) -> bool {
        self.one_sided > 0
    }
}
