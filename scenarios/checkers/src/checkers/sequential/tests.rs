//! Tests on long histories of a store with a single log and stale reads. These histories are
//! sequentially consistent by construction, but not linearizable.

use std::sync::Arc;

use seedbed_sim::{EventId, Instant};
use seedbed_test_size::size;

use super::check;
use crate::checkers::models::table::mix;
use crate::checkers::{Finding, Question, Setting, linearizable};
use crate::history::{
    Completed, Completion, Function, History, Invocation, OperationId, ProcessId, SessionId, Value,
};

#[derive(Clone, Copy, Debug)]
struct Kind {
    seed: u64,
    sessions: usize,
    keys: u64,
    operations: usize,
    late: Late,
}

/// The reads that are served by a lagging replica.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Late {
    /// A single read in the middle of the history.
    One,
    /// Any read, at random.
    Any,
}

/// An open operation, its key, and the value that it will return if it is a read.
type Open = (OperationId, u64, Option<Option<Value>>);

/// A store with a single log of all writes. Each session has seen a prefix of the log, which never
/// shrinks.
struct Store {
    kind: Kind,
    draws: u64,
    history: History,
    log: Vec<(u64, i64)>,
    seen: Vec<usize>,
    open: Vec<Option<Open>>,
    /// Whether the single stale read has happened.
    was_late: bool,
}

impl Store {
    fn run(kind: Kind) -> History {
        let mut store = Self {
            kind,
            draws: 0,
            history: History::new(),
            log: Vec::new(),
            seen: vec![0; kind.sessions],
            open: vec![None; kind.sessions],
            was_late: false,
        };
        while store.history.operation_count() < kind.operations
            || store.open.iter().any(Option::is_some)
        {
            let session = store.below(kind.sessions as u64) as usize;
            store.go_on(session);
        }
        assert!(store.was_late, "{kind:?}");
        store.history
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.draws += 1;
        mix(self.draws, self.kind.seed) % bound
    }

    fn go_on(&mut self, session: usize) {
        match self.open[session].take() {
            None if self.history.operation_count() < self.kind.operations => self.begin(session),
            None => {}
            Some((id, key, None)) => {
                let returned = self.take_effect(session, id, key);
                self.open[session] = Some((id, key, Some(returned)));
            }
            Some((id, _, Some(returned))) => {
                let completed = Completed {
                    completion: Completion::Ok(returned),
                    at: Instant::from_nanos(self.history.len() as u64),
                    by: EventId::OUTSIDE,
                    replica: None,
                    position: 0,
                };
                self.history.complete(id, completed);
            }
        }
    }

    fn begin(&mut self, session: usize) {
        let key = self.below(self.kind.keys);
        let at = Instant::from_nanos(self.history.len() as u64);
        let function = match self.below(2) {
            0 => Function::Read,
            _ => Function::Write(Value::Int(self.history.operation_count() as i64)),
        };
        let id = self.history.invoke(Invocation {
            process: ProcessId(session as u32),
            session: SessionId(session as u32),
            user: Arc::from(""),
            load: Arc::from("test"),
            key: Arc::from(format!("k{key}")),
            function,
            intended_at: at,
            invoked_at: at,
            invoked_by: EventId::OUTSIDE,
        });
        self.open[session] = Some((id, key, None));
    }

    fn take_effect(&mut self, session: usize, id: OperationId, key: u64) -> Option<Value> {
        let newest = self.log.len();
        if let Some(&Value::Int(value)) = self.history.operation(id).written() {
            self.log.push((key, value));
            self.seen[session] = newest + 1;
            return None;
        }
        let until = match self.kind.late {
            Late::One if self.is_due(session, id, key) => self.seen[session],
            Late::One => newest,
            Late::Any => {
                let behind = (newest - self.seen[session]) as u64;
                newest - self.below(behind + 1) as usize
            }
        };
        let found = self.held(key, until);
        self.was_late |= found != self.held(key, newest);
        self.seen[session] = until;
        found.map(Value::Int)
    }

    /// Returns a key's value after the first `until` log entries. Each write stores its own
    /// operation number.
    fn held(&self, key: u64, until: usize) -> Option<i64> {
        let entry = self.log[..until].iter().rfind(|(of, _)| *of == key);
        entry.map(|&(_, value)| value)
    }

    /// Returns whether this read should be the single stale read. This requires that, in real-time
    /// order, the key definitely holds a newer value than the session has seen.
    fn is_due(&self, session: usize, read: OperationId, key: u64) -> bool {
        let write = |number: i64| OperationId(number as u32);
        let old = self.held(key, self.seen[session]).map(write);
        let newer = self.log[self.seen[session]..].iter();
        let mut newer = newer.filter(|(of, _)| *of == key).map(|&(_, it)| write(it));
        read.index() > self.kind.operations / 2
            && !self.was_late
            && newer.any(|newer| {
                let is_after = old.is_none_or(|old| self.history.surely_before(old, newer));
                is_after && self.history.surely_before(newer, read)
            })
    }
}

/// The maximum number of states that may be explored per operation.
const STATES_PER_OPERATION: u64 = 20;

fn is_judged_quickly(kind: Kind) {
    let history = Store::run(kind);
    let setting = Setting::default();
    let question = Question {
        history: &history,
        setting: &setting,
        finals: None,
        at: Instant::from_nanos(history.len() as u64),
    };
    let ruling = check(&question).expect("registers");
    assert_eq!(ruling.finding, Finding::Holds, "{kind:?}");
    let states_max = STATES_PER_OPERATION * kind.operations as u64;
    assert!(
        ruling.states <= states_max,
        "{} states: {kind:?}",
        ruling.states
    );
    let in_real_time = linearizable::check(&question).expect("registers").finding;
    assert!(matches!(in_real_time, Finding::Violated { .. }), "{kind:?}");
}

#[test]
fn one_stale_read_in_a_long_history_is_explained_without_a_search() {
    let runs = (0..).zip([150, 1_000, 1_000, 2_000, 3_000, 5_000, 10_000]);
    for (seed, operations) in runs.take(size(4, 7)) {
        for (sessions, keys) in [(5, 3), (25, 15)] {
            is_judged_quickly(Kind {
                seed,
                sessions,
                keys,
                operations,
                late: Late::One,
            });
        }
    }
}

#[test]
fn clients_of_replicas_that_lag_are_explained_without_a_search() {
    let runs = (100..).zip([150, 150, 150, 500, 1_000, 2_000, 4_000]);
    for (seed, operations) in runs.take(size(5, 7)) {
        for (sessions, keys) in [(5, 3), (10, 2), (25, 15)] {
            is_judged_quickly(Kind {
                seed,
                sessions,
                keys,
                operations,
                late: Late::Any,
            });
        }
    }
}
