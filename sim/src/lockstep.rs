//! Lockstep comparison, which takes two runs that should be identical and compares them event by
//! event as they execute.
//!
//! The same seed must produce the same run. If it does not, the run depends on something other than
//! the seed, such as a hash table's order, an address or a clock. Final digests show *that* two
//! runs differ. The first differing event shows *where* they diverge, and its chain of causes leads
//! to the source.
//!
//! ```text
//!   one    ──► #1 ─ #2 ─ #3 ─ #4 ─ …      each event: its record, the kind of its datum, the datum's hash
//!               =    =    =    ≠    ──►   a divergence: both events #4, and for each what led to it
//!   other  ──► #1 ─ #2 ─ #3 ─ #4 ─ …
//! ```
//!
//! Only the latest [`REMEMBERED`] events are kept for reporting causes, so runs of any length can
//! be compared. Both runs execute in the same program. A value that varies *between processes*,
//! such as an address or the time of day, is therefore detected only if it also varies within one
//! process. Randomly keyed hash tables are detected, because each table has its own key.
//!
//! [`compare`] treats a run as a function that takes one step and reports the events that it
//! observed. It works with anything that drives a world, and [`compare_worlds`] applies it to
//! worlds that run without outside input.

use std::collections::VecDeque;

use crate::{ChunkedVec, EventId, Instant, Kind, Observer, Process, Record, World};

/// The minimum number of recent events that are kept for explaining a difference.
pub const REMEMBERED: usize = 65_536;

/// The maximum number of causes reported for an event.
const CAUSES_MAX: usize = 64;

/// An event as seen by an observer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heard {
    /// The event's number.
    pub event: EventId,
    /// The event's trace record.
    pub record: Record,
    /// The kind of the `Datum` associated with the event.
    pub kind: Kind,
    /// The [`stable_hash`](crate::stable_hash) of the datum.
    pub hash: u64,
}

/// An observer that records the events that it receives.
#[derive(Clone, Debug, Default)]
pub struct Listener {
    /// The recorded events, in order. The listener's owner drains this list.
    pub heard: Vec<Heard>,
}

impl<P: Process> Observer<P> for Listener {
    fn on_record(&mut self, event: EventId, record: &Record, kind: Kind) {
        self.heard.push(Heard {
            event,
            record: *record,
            kind,
            hash: 0,
        });
    }

    fn on_hash(&mut self, _: EventId, hash: u64) {
        if let Some(last) = self.heard.last_mut() {
            last.hash = hash;
        }
    }
}

/// The point at which two runs diverge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Divergence {
    /// The number of events that were identical.
    pub same: u64,
    /// The first differing event in the first run.
    pub one: Branch,
    /// The first differing event in the second run.
    pub other: Branch,
}

/// The first differing event in one of the runs, with its causes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Branch {
    /// The event, or `None` if this run had already ended.
    pub event: Option<Heard>,
    /// The event's chain of causes, most recent first. They are identical in both runs.
    pub causes: Vec<Heard>,
    /// The ID of the first omitted cause, if the chain was truncated because it was too long or the
    /// earlier events had been discarded.
    pub older: Option<EventId>,
}

/// Advances both runs until they differ or both have ended, and returns the number of events. Each
/// run is a function that takes one step and appends the observed events to a list. It returns
/// `false` if there was no step to take.
///
/// # Errors
/// Returns the point of divergence if the runs differ.
pub fn compare(
    one: impl FnMut(&mut Vec<Heard>) -> bool,
    other: impl FnMut(&mut Vec<Heard>) -> bool,
) -> Result<u64, Box<Divergence>> {
    let (mut one, mut other) = (Side::new(one), Side::new(other));
    let mut past = CommonPrefix::default();
    loop {
        let pair = (one.next(), other.next());
        match pair {
            (None, None) => return Ok(past.count),
            (Some(a), Some(b)) if a == b => past.push(a),
            (a, b) => {
                return Err(Box::new(Divergence {
                    same: past.count,
                    one: past.branch(a),
                    other: past.branch(b),
                }));
            }
        }
    }
}

/// Compares two worlds up to `until` without any outside input, and returns the number of events.
///
/// # Errors
/// Returns the point of divergence if the worlds differ.
///
/// # Panics
/// Panics if a world computes no digest, because it then reports no events.
pub fn compare_worlds<P: Process>(
    one: &mut World<P>,
    other: &mut World<P>,
    until: Instant,
) -> Result<u64, Box<Divergence>> {
    compare(world_steps(one, until), world_steps(other, until))
}

/// Returns a function that steps a world up to `until`.
fn world_steps<P: Process>(
    world: &mut World<P>,
    until: Instant,
) -> impl FnMut(&mut Vec<Heard>) -> bool {
    assert!(
        world.trace().digest().is_some(),
        "a world with its trace off tells nothing"
    );
    move |heard| {
        let mut listener = Listener::default();
        let stepped = !world.time_stands_still() && world.step(until, &mut listener);
        heard.append(&mut listener.heard);
        stepped
    }
}

/// One of the compared runs, with its step function and the events that have not been compared yet.
struct Side<F> {
    step: F,
    heard: Vec<Heard>,
    queue: VecDeque<Heard>,
    over: bool,
}

impl<F: FnMut(&mut Vec<Heard>) -> bool> Side<F> {
    fn new(step: F) -> Self {
        Self {
            step,
            heard: Vec::new(),
            queue: VecDeque::new(),
            over: false,
        }
    }

    fn next(&mut self) -> Option<Heard> {
        while self.queue.is_empty() && !self.over {
            self.over = !(self.step)(&mut self.heard);
            self.queue.extend(self.heard.drain(..));
        }
        self.queue.pop_front()
    }
}

/// The events that were identical in both runs.
#[derive(Default)]
struct CommonPrefix {
    count: u64,
    events: ChunkedVec<Heard>,
}

impl CommonPrefix {
    fn push(&mut self, heard: Heard) {
        self.count += 1;
        self.events.push(heard);
        self.events.forget_all_but(REMEMBERED);
    }

    fn branch(&self, event: Option<Heard>) -> Branch {
        let mut branch = Branch {
            event,
            causes: Vec::new(),
            older: None,
        };
        let mut next = event.map_or(EventId::OUTSIDE, |heard| heard.record.cause);
        while next != EventId::OUTSIDE {
            // Events are numbered from 1 in the order in which they are observed.
            let index = usize::try_from(next.0 - 1).ok();
            let known = index.and_then(|index| self.events.get(index));
            match known.filter(|_| branch.causes.len() < CAUSES_MAX) {
                Some(cause) => {
                    branch.causes.push(*cause);
                    next = cause.record.cause;
                }
                None => {
                    branch.older = Some(next);
                    break;
                }
            }
        }
        branch
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{NodeId, RecordKind};

    /// Creates the event `number`, which is caused by the previous event unless it is the first.
    fn event(number: u64, hash: u64) -> Heard {
        let at = Instant::from_nanos(number);
        let record = Record::new(RecordKind::Note, at, NodeId(0), EventId(number - 1));
        Heard {
            event: EventId(number),
            record,
            kind: Kind("tick"),
            hash,
        }
    }

    /// Creates a run of `count` events with `at_once` events per step. The event numbered `odd` is
    /// given different data.
    fn run(count: u64, at_once: u64, odd: u64) -> impl FnMut(&mut Vec<Heard>) -> bool {
        let mut next = 1;
        move |heard| {
            let from = next;
            while next <= count && next < from + at_once {
                heard.push(event(next, u64::from(next == odd)));
                next += 1;
            }
            next > from
        }
    }

    #[test]
    fn runs_that_are_one_are_compared_to_their_end_however_they_are_stepped() {
        assert_eq!(compare(run(1000, 1, 0), run(1000, 1, 0)), Ok(1000));
        assert_eq!(compare(run(1000, 3, 0), run(1000, 7, 0)), Ok(1000));
        assert_eq!(compare(run(0, 1, 0), run(0, 1, 0)), Ok(0));
    }

    #[test]
    fn a_datum_that_differs_is_found_where_the_records_are_the_same() {
        let found = compare(run(1000, 5, 0), run(1000, 2, 412)).expect_err("event 412 differs");
        assert_eq!(found.same, 411);
        assert_eq!(found.one.event, Some(event(412, 0)));
        assert_eq!(found.other.event, Some(event(412, 1)));
        assert_eq!(found.one.causes.len(), CAUSES_MAX);
        assert_eq!(found.one.causes[0], event(411, 0));
        assert_eq!(found.one.older, Some(EventId(411 - CAUSES_MAX as u64)));
    }

    #[test]
    fn a_short_chain_is_told_to_its_beginning() {
        let found = compare(run(9, 1, 0), run(9, 1, 4)).expect_err("event 4 differs");
        let numbers: Vec<u64> = found.other.causes.iter().map(|c| c.event.0).collect();
        assert_eq!(numbers, [3, 2, 1]);
        assert_eq!(found.other.older, None);
    }

    #[test]
    fn a_run_that_ends_sooner_differs_by_what_the_other_does_then() {
        let found = compare(run(10, 1, 0), run(12, 1, 0)).expect_err("one is shorter");
        assert_eq!((found.same, found.one.event), (10, None));
        assert_eq!(found.other.event, Some(event(11, 0)));
        assert_eq!(found.one.causes, []);
    }

    #[test]
    fn what_is_long_past_is_forgotten_and_causes_break_off_there() {
        let count = 4 * REMEMBERED as u64;
        // The last event is caused by the first.
        let far = |hash| {
            let mut events = run(count - 1, 100, 0);
            let mut told = false;
            move |heard: &mut Vec<Heard>| {
                if events(heard) {
                    return true;
                }
                let mut last = event(count, hash);
                last.record.cause = EventId(1);
                if !told {
                    heard.push(last);
                }
                !std::mem::replace(&mut told, true)
            }
        };
        let found = compare(far(1), far(2)).expect_err("the last event differs");
        assert_eq!(found.same, count - 1);
        assert_eq!(found.one.causes, []);
        assert_eq!(found.one.older, Some(EventId(1)));
    }
}
