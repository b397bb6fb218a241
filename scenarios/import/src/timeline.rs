//! Events on their way to the history, in the order of their times.
//!
//! ```text
//!  line by line ──► in order so far ─────────────────────────────► Builder
//!                          │ a time goes back, or something does not fit
//!                          ▼
//!                   all events, from the first ──► sorted at the end ──► Builder
//! ```
//!
//! Recorders with several threads write lines that are out of order, and their line order is not the order in which things
//! happened. So such a file is sorted by `time`. Only then all of its events are in memory besides the history: a file in
//! order goes straight through.
//!
//! **At one instant beginnings come before ends**, so that operations which touch are concurrent: the lines of such a file can't
//! say more. Only the events of one process keep their order.

use std::collections::BTreeMap;

use seedbed_text::diagnostic::Origin;

use super::builder::{Builder, Ends, without_time};
use super::event::{Event, Kind, Wrong};
use super::{Add, Mistake};

/// See the [module](self).
#[derive(Debug)]
pub(super) struct Timeline {
    builder: Builder,
    /// All events, once some stand out of order, or may do so.
    unsorted: Vec<Unsorted>,
    /// The latest time so far.
    latest: u64,
    /// Whether a time went back.
    is_disordered: bool,
    /// What is wrong with the file unless its lines are out of order.
    doubt: Option<Box<Mistake>>,
}

#[derive(Debug)]
struct Unsorted {
    event: Event<'static>,
    line: usize,
    /// Its place among the events of its instant.
    rank: u32,
}

impl Unsorted {
    fn new(event: Event<'_>, line: usize) -> Self {
        let mut event = event.into_owned();
        // Indices count lines as they were written.
        event.index = None;
        Self {
            event,
            line,
            rank: 0,
        }
    }
}

impl Timeline {
    pub(super) fn new(add: Add, ends: Ends) -> Self {
        Self {
            builder: Builder::new(add, ends),
            unsorted: Vec::new(),
            latest: 0,
            is_disordered: false,
            doubt: None,
        }
    }

    /// The latest time so far.
    pub(super) fn latest(&self) -> u64 {
        self.latest
    }

    /// A line about the system's faults.
    pub(super) fn fault(&mut self, line: usize, time: Option<u64>, what: String) {
        let time = time.or_else(|| (!self.unsorted.is_empty()).then_some(self.latest));
        self.builder.fault(line, time, what);
    }

    /// The next event. What is wrong with it is told by `mistake`.
    pub(super) fn take(
        &mut self,
        event: Event<'_>,
        line: usize,
        mistake: impl FnOnce(Wrong) -> Box<Mistake>,
    ) -> Result<(), Box<Mistake>> {
        let goes_back = event.time.is_some_and(|time| time < self.latest);
        if self.unsorted.is_empty() && !goes_back {
            match self.builder.take(&event, line) {
                Ok(_) => {
                    self.latest = self.builder.now();
                    return Ok(());
                }
                // The line that it misses may still come.
                Err(wrong) if wrong.is_about_order && event.time.is_some() => {
                    self.doubt = Some(mistake(wrong));
                }
                Err(wrong) => return Err(mistake(wrong)),
            }
        } else if let Err(wrong) = self.check(&event) {
            return Err(mistake(wrong));
        }
        if self.unsorted.is_empty() {
            let taken = self.builder.take_back().into_iter();
            self.unsorted = taken
                .map(|(event, line)| Unsorted::new(event, line))
                .collect();
        }
        self.is_disordered |= goes_back;
        self.latest = self.latest.max(event.time.unwrap_or_default());
        self.unsorted.push(Unsorted::new(event, line));
        Ok(())
    }

    fn check(&self, event: &Event<'_>) -> Result<(), Wrong> {
        match (event.time, self.unsorted.first()) {
            (None, Some(first)) => Err(without_time(first.line)),
            _ => self.builder.check_alone(event),
        }
    }

    /// The mistake that is told of a file in which `next` is wrong: an earlier one, if there was one.
    pub(super) fn first_mistake(&mut self, next: Box<Mistake>) -> Box<Mistake> {
        let doubt = self.doubt.take().filter(|_| !self.is_disordered);
        doubt.unwrap_or(next)
    }

    /// The file is at its end.
    pub(super) fn finish(mut self) -> Result<Builder, Box<Mistake>> {
        if let Some(doubt) = self.doubt.filter(|_| !self.is_disordered) {
            return Err(doubt);
        }
        if self.unsorted.is_empty() {
            return Ok(self.builder);
        }
        sort(&mut self.unsorted);
        for Unsorted { event, line, .. } in self.unsorted {
            self.builder.take(&event, line).map_err(|wrong| {
                let origin = Origin {
                    line,
                    ..Origin::START
                };
                Mistake::new(wrong.at(0..0), "", origin)
            })?;
        }
        self.builder.place_faults();
        Ok(self.builder)
    }
}

/// Sorts by time; see the [module](self) for events of one instant.
fn sort(events: &mut [Unsorted]) {
    events.sort_by_key(|it| it.event.time);
    let mut last: BTreeMap<i64, (i64, u32)> = BTreeMap::new();
    for it in &mut *events {
        let time = it.event.time.unwrap_or_default().cast_signed();
        let is_end = it.event.kind != Kind::Invoke;
        it.rank = rank(last.get(&it.event.process).copied(), time, is_end);
        last.insert(it.event.process, (time, it.rank));
    }
    events.sort_by_key(|it| (it.event.time, it.rank, it.event.kind != Kind::Invoke));
}

/// The place of an event among those of one instant: beginnings come before ends, and a process's own events follow each
/// other. `last` is the time and rank of the process's event before.
pub(super) fn rank(last: Option<(i64, u32)>, time: i64, is_end: bool) -> u32 {
    match last {
        Some((then, rank)) if then == time => rank + 1,
        _ => u32::from(is_end),
    }
}
