//! Chains, each of which holds one actor's events in order.

use std::sync::Arc;

use super::run::{Change, Run, RunKind};
use crate::versioning::{ActorId, Dot};

/// The maximum number of runs in a chunk. A forked document copies a chain's last chunk when it
/// appends to that chain.
const CHUNK_RUNS_MAX: usize = 128;

/// The text size, in bytes, at which a chunk stops accepting characters.
const CHUNK_TEXT_BYTES: usize = 4096;

/// The events of one actor. Each event depends on all of that actor's earlier events.
///
/// The division into runs and chunks depends only on the events, not on how they arrived, because
/// an event joins the preceding run whenever possible. Equal histories therefore have the same
/// representation in memory.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Chain {
    pub(super) actor: ActorId,
    /// The number of events that precede the first stored event.
    offset: u64,
    /// The counter of the last event.
    counter: u64,
    /// The timestamp of the last event.
    lamport: u32,
    full: Vec<Arc<Chunk>>,
    last: Chunk,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Chunk {
    runs: Vec<StoredRun>,
    /// The concatenated text that the runs inserted.
    text: String,
    /// The parents of each run that has any, keyed by the counter of the run's first event.
    parents: Vec<(u32, Arc<[Dot]>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct StoredRun {
    run: Run,
    /// The counter of the first event.
    counter: u32,
    /// The timestamp of the first event.
    lamport: u32,
    /// The offset of the run's inserted text within the chunk's text.
    text_start: u32,
}

impl Chain {
    /// Creates a chain for `actor`, whose first `offset` events are not stored.
    pub(super) fn new(actor: ActorId, offset: u64) -> Self {
        Self {
            actor,
            offset,
            counter: offset,
            lamport: 0,
            full: Vec::new(),
            last: Chunk::default(),
        }
    }

    /// Returns the counter of the last event.
    pub(super) fn counter(&self) -> u64 {
        self.counter
    }

    /// Returns the timestamp of a stored event.
    pub(super) fn lamport(&self, counter: u64) -> u32 {
        if counter == self.counter {
            return self.lamport;
        }
        let (chunk, index) = self.position(counter);
        let stored = self.chunk(chunk).runs[index];
        stored.lamport + (counter - u64::from(stored.counter)) as u32
    }

    /// Appends the events of `change` to the chain.
    pub(super) fn push(&mut self, change: &Change<'_>) {
        self.counter += u64::from(change.run.length);
        self.lamport = change.lamport + change.run.length - 1;
        let mut accepted = self.push_first(change);
        let mut rest = *change;
        while accepted < rest.run.length {
            rest = rest.skip(accepted);
            accepted = self.push_first(&rest);
        }
    }

    /// Appends `run` to the last run if it continues that run and fits in the chunk. Returns
    /// whether it was appended.
    pub(super) fn extend_last_run(&mut self, run: Run, text: &str) -> bool {
        let chunk = &mut self.last;
        let Some(last) = chunk.runs.last_mut() else {
            return false;
        };
        match last.run.join(run) {
            Some(joined) if chunk.text.len() + text.len() <= CHUNK_TEXT_BYTES => {
                last.run = joined;
                chunk.text.push_str(text);
                self.counter += u64::from(run.length);
                self.lamport += run.length;
                true
            }
            _ => false,
        }
    }

    /// Appends the first event of `change` and as many following events as can be stored with it.
    /// Returns the number of events appended.
    fn push_first(&mut self, change: &Change<'_>) -> u32 {
        if self.last.is_full(change) {
            let mut full = std::mem::take(&mut self.last);
            full.shrink();
            self.full.push(Arc::new(full));
        }
        self.last.push(change)
    }

    /// Returns the whole change that contains the event with this counter.
    pub(super) fn change_at(&self, counter: u64) -> Change<'_> {
        let (chunk, index) = self.position(counter);
        self.change(chunk, index)
    }

    /// Returns the changes that follow the event with this counter.
    pub(super) fn changes_since(&self, counter: u64) -> impl Iterator<Item = Change<'_>> {
        let next = counter.max(self.offset) + 1;
        let (first_chunk, first_index) = if next > self.counter() {
            (self.full.len(), self.last.runs.len())
        } else {
            self.position(next)
        };
        (first_chunk..=self.full.len()).flat_map(move |chunk| {
            let start = if chunk == first_chunk { first_index } else { 0 };
            (start..self.chunk(chunk).runs.len()).map(move |index| {
                let change = self.change(chunk, index);
                change.skip(next.saturating_sub(change.first.counter) as u32)
            })
        })
    }

    fn chunk(&self, index: usize) -> &Chunk {
        self.full.get(index).map_or(&self.last, |chunk| chunk)
    }

    /// Returns the indexes of the chunk and the run that contain the event with this counter.
    fn position(&self, counter: u64) -> (usize, usize) {
        assert!(
            (self.offset + 1..=self.counter()).contains(&counter),
            "event {counter} of actor {} is not stored",
            self.actor
        );
        let counter = counter as u32;
        let starts_by =
            |chunk: &Chunk| chunk.runs.first().is_some_and(|run| run.counter <= counter);
        let chunk = if starts_by(&self.last) {
            self.full.len()
        } else {
            self.full.partition_point(|chunk| starts_by(chunk)) - 1
        };
        let runs = &self.chunk(chunk).runs;
        (
            chunk,
            runs.partition_point(|run| run.counter <= counter) - 1,
        )
    }

    fn change(&self, chunk: usize, index: usize) -> Change<'_> {
        let chunk = self.chunk(chunk);
        let stored = chunk.runs[index];
        let next = chunk.runs.get(index + 1);
        let text_end = next.map_or(chunk.text.len(), |next| next.text_start as usize);
        let first = Dot {
            actor: self.actor,
            counter: u64::from(stored.counter),
        };
        Change {
            first,
            lamport: stored.lamport,
            parents: chunk.parents_of(stored.counter),
            run: stored.run,
            text: &chunk.text[stored.text_start as usize..text_end],
        }
    }
}

impl Chunk {
    fn last_run(&self) -> Option<&StoredRun> {
        self.runs.last()
    }

    fn parents_of(&self, counter: u32) -> &[Dot] {
        let found = self.parents.binary_search_by_key(&counter, |entry| entry.0);
        found.map_or(&[], |index| &self.parents[index].1)
    }

    /// Returns whether the chunk has no room even for the first event of `change`.
    fn is_full(&self, change: &Change<'_>) -> bool {
        let has_text = change.run.kind == RunKind::Insert && self.text.len() >= CHUNK_TEXT_BYTES;
        has_text || (self.runs.len() == CHUNK_RUNS_MAX && self.joined_to_last(change).is_none())
    }

    /// Extends a copy of the last run with as many events of `change` as possible. Returns the
    /// extended run and the number of events added.
    fn joined_to_last(&self, change: &Change<'_>) -> Option<(Run, u32)> {
        if !change.parents.is_empty() {
            return None;
        }
        let last = self.last_run()?.run;
        let whole = last.join(change.run).map(|run| (run, change.run.length));
        // A deletion can start where a deletion in the opposite direction ends.
        whole.or_else(|| Some((last.join(change.run.first(1))?, 1)))
    }

    /// Appends as many events of `change` as fit in the chunk and form a single run. Returns the
    /// number appended, which is at least one.
    fn push(&mut self, change: &Change<'_>) -> u32 {
        let room = CHUNK_TEXT_BYTES.saturating_sub(self.text.len());
        if change.text.len() > room {
            let fitting = change.text.char_indices();
            let length = fitting.take_while(|(offset, _)| *offset < room).count();
            if length < change.run.length as usize {
                return self.push(&change.first(length as u32));
            }
        }
        let text_start = self.text.len() as u32;
        self.text.push_str(change.text);
        if let Some((joined, count)) = self.joined_to_last(change) {
            let last = self.runs.last_mut().expect("joined to a run");
            last.run = joined;
            return count;
        }
        let counter = u32::try_from(change.first.counter).expect("an actor has under 2³² events");
        if !change.parents.is_empty() {
            self.parents.push((counter, change.parents.into()));
        }
        self.runs.push(StoredRun {
            run: change.run,
            counter,
            lamport: change.lamport,
            text_start,
        });
        change.run.length
    }

    fn shrink(&mut self) {
        self.runs.shrink_to_fit();
        self.text.shrink_to_fit();
        self.parents.shrink_to_fit();
    }
}
