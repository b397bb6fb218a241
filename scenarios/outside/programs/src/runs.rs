//! The state that the runs of one program share.

#![allow(clippy::disallowed_types, reason = "runs may be on several threads")]

use std::panic::RefUnwindSafe;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use seedbed_ordered::{SortedMap, SortedSet};

use crate::{Input, Output, Program, Record};

/// The source of a [`Record`] for each run.
///
/// Runs with the same seed share a record while any of them exists, so a branch repeats no work.
/// The record and its processes end with the last of those runs.
/// Clones share their records.
#[derive(Clone, Debug)]
pub struct Records(Source);

#[derive(Clone, Debug)]
enum Source {
    Program(Arc<dyn Program>, Arc<Mutex<SortedMap<u64, Weak<Record>>>>),
    Isolated(Arc<dyn Program>),
    Saved(Arc<Record>),
}

// A record only grows, and a panic cannot leave a step half added.
impl RefUnwindSafe for Record {}
impl RefUnwindSafe for Records {}

impl Records {
    /// Returns the program, unless a saved record stands in for it.
    pub fn program(&self) -> Option<&dyn Program> {
        match &self.0 {
            Source::Program(program, _) | Source::Isolated(program) => Some(&**program),
            Source::Saved(_) => None,
        }
    }

    /// Returns the [edition](Record::edition) of the records.
    pub fn edition(&self) -> u8 {
        match &self.0 {
            Source::Program(..) | Source::Isolated(_) => Record::EDITION,
            Source::Saved(record) => record.edition(),
        }
    }

    /// Returns records that run `program`.
    pub fn running(program: Arc<dyn Program>) -> Self {
        Self(Source::Program(program, Arc::default()))
    }

    /// Returns records that run `program` afresh in every run, even with the same seed.
    pub fn isolated(program: Arc<dyn Program>) -> Self {
        Self(Source::Isolated(program))
    }

    /// Returns records that only replay `record`.
    pub fn replaying(record: Record) -> Self {
        Self(Source::Saved(Arc::new(record)))
    }

    /// Returns the record for a run with this seed.
    pub fn for_seed(&self, seed: u64) -> Arc<Record> {
        let (program, by_seed) = match &self.0 {
            Source::Saved(record) => return Arc::clone(record),
            Source::Isolated(program) => {
                let program = program.afresh().unwrap_or_else(|| Arc::clone(program));
                return Arc::new(Record::new(program));
            }
            Source::Program(program, by_seed) => (program, by_seed),
        };
        let mut by_seed = by_seed.lock().unwrap_or_else(PoisonError::into_inner);
        by_seed.retain(|_, record| record.strong_count() > 0);
        let record = by_seed.get(&seed).and_then(Weak::upgrade);
        let record = record.unwrap_or_else(|| Arc::new(Record::new(Arc::clone(program))));
        by_seed.insert(seed, Arc::downgrade(&record));
        record
    }
}

/// Keeps the record of one seed between the runs of a search, so that a node whose inputs are
/// unchanged needs no process.
#[derive(Debug, Default)]
pub struct RecordCache(Mutex<Option<Arc<Record>>>);

impl RecordCache {
    /// The number of steps beyond which later runs get a new record, to bound its memory.
    const STEPS_MAX: usize = 500_000;

    /// Call this before each run.
    pub fn keep(&self, records: Option<&Records>, seed: u64) {
        if let Some(Records(Source::Program(_, by_seed))) = records {
            let mut by_seed = by_seed.lock().unwrap_or_else(PoisonError::into_inner);
            let record = by_seed.get(&seed).and_then(Weak::upgrade);
            if record.is_some_and(|record| record.step_count() >= Self::STEPS_MAX) {
                by_seed.remove(&seed);
            }
        }
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) =
            records.map(|it| it.for_seed(seed));
    }
}

impl Record {
    /// Returns the number of known steps.
    pub(crate) fn step_count(&self) -> usize {
        self.tree().steps.len()
    }

    /// Passes each step to `visit` with the name of its node, in the order in which they were taken.
    pub fn for_each_step(&self, visit: &mut dyn FnMut(&str, &Input, &Output)) {
        let steps = self.tree().steps.clone();
        let mut nodes = Vec::new();
        for step in &steps {
            let own = step.input.event.start().map(|it| it.0);
            let node = own.or(step.parent.map(|it| nodes[it])).unwrap_or_default();
            nodes.push(node);
            visit(node, &step.input, &step.output);
        }
    }
}

/// Returns a copy of a name that lasts as long as the process. Each distinct name is stored once,
/// so callers must limit their number.
pub fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<SortedSet<&'static str>> = Mutex::new(SortedSet::new());
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    let known = names.get(name).copied();
    let name = known.unwrap_or_else(|| Box::leak(name.into()));
    names.insert(name);
    name
}
