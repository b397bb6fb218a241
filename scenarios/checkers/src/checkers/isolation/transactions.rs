//! The checker's input: a compact record of transactions, in which keys and values are numbers.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::checkers::story;
use crate::history::{Completion, History, HistoryEvent, OperationId, Place, SessionId, Value};

use super::anomaly::short_key_name;
use super::bank::Bank;
use super::{Access, NONE, number, tagged, untagged};

/// The outcome of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// The transaction committed.
    Committed,
    /// The transaction definitely had no effect.
    Aborted,
    /// The transaction may have committed, or may still commit.
    Unknown,
}

/// A history of transactions. The calls of [`begin`](Self::begin) and [`end`](Self::end) must be
/// made in real-time order.
#[derive(Debug, Default)]
pub struct Transactions {
    pub(super) all: Vec<Transaction>,
    /// The beginnings and the commits, in real-time order.
    pub(super) events: Vec<HistoryEvent>,
    pub(super) keys: Vec<Key>,
    pub(super) values: Vec<KeyValue>,
    pub(super) bank: Bank,
    /// Whether any transaction was made up by [`assume_writers`](Self::assume_writers).
    pub(super) has_assumed_writers: bool,
    /// The value that every register holds before its first write.
    pub(super) initial: Option<Value>,
    steps: Vec<Step>,
    /// The values of all steps. Reads of a list share their elements where possible.
    elements: Vec<u32>,
    /// The bounds of each scan.
    ranges: Vec<(Value, Value)>,
    key_ids: BTreeMap<Value, u32>,
    /// The latest committed transaction of each session.
    sessions: BTreeMap<SessionId, u32>,
}

#[derive(Debug)]
pub(super) struct Transaction {
    pub(super) outcome: Outcome,
    /// The session's latest committed transaction when this one began.
    pub(super) predecessor: u32,
    steps: Range<u32>,
}

#[derive(Debug)]
pub(super) struct Key {
    pub(super) name: Value,
    /// The value that represents the key before its first write.
    pub(super) initial: u32,
    pub(super) is_list: bool,
    pub(super) is_register: bool,
    value_ids: BTreeMap<Value, u32>,
    /// The most recently stored list of elements.
    latest_list: Range<u32>,
}

/// A value of a register, or an element of a list.
#[derive(Debug)]
pub(super) struct KeyValue {
    pub(super) key: u32,
    /// The value without its tag.
    pub(super) shown: Value,
    /// The position that the store reported for the write of this value.
    pub(super) position: Option<i64>,
}

/// An access to one key.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) kind: StepKind,
    /// The key or, for a scan, the index of its bounds.
    pub(super) key: u32,
    elements: Range<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepKind {
    Read,
    /// A scan's observation that a key in its range was absent.
    Absent,
    /// A write or an append.
    Write,
    /// The end of a scan. The given number of preceding steps are its rows.
    Scan(u32),
}

impl Transactions {
    /// Collects the transactions of a history. They keep the identifiers of their operations.
    ///
    /// # Errors
    /// Returns the reason, as a clause, if an operation is not a transaction.
    pub fn of(history: &History) -> Result<Self, String> {
        let accesses = |id| {
            let operation = history.operation(id);
            let recorded = history.accesses(id);
            let accesses = recorded.map_or_else(|| Access::of(operation), Access::decode);
            accesses.ok_or_else(|| {
                let function = operation.function.name();
                format!("the history does not say which keys `{function}` reads and writes")
            })
        };
        let mut transactions = Self::default();
        for event in (0..history.end().0).filter_map(|place| history.event(Place(place))) {
            match event {
                HistoryEvent::Invoke(id) => {
                    transactions.begin(history.operation(id).session, &accesses(id)?);
                }
                HistoryEvent::Complete(id) => {
                    let outcome = match history.operation(id).completion() {
                        Some(Completion::Ok(_)) => Outcome::Committed,
                        Some(Completion::Fail(_)) => Outcome::Aborted,
                        _ => Outcome::Unknown,
                    };
                    let session = history.operation(id).session;
                    transactions.end(id, session, outcome, &accesses(id)?);
                }
            }
        }
        for id in history.open_operations() {
            let session = history.operation(id).session;
            transactions.end(id, session, Outcome::Unknown, &accesses(id)?);
        }
        Ok(transactions)
    }

    /// Records the beginning of a transaction. Identifiers are assigned in order, starting at 0.
    pub fn begin(&mut self, session: SessionId, planned: &[Access]) -> OperationId {
        // A register may hold a list, which must not be mistaken for a list of appended elements.
        for access in planned {
            if let Access::Write { key, .. } = access {
                let key = self.key_id(key);
                self.keys[key as usize].is_register = true;
            }
        }
        let id = self.push(self.sessions.get(&session).copied().unwrap_or(NONE));
        self.events.push(HistoryEvent::Invoke(id));
        id
    }

    /// Records the outcome and the accesses of a transaction. This must also be called for a
    /// transaction that never ended, with an unknown outcome.
    pub fn end(
        &mut self,
        id: OperationId,
        session: SessionId,
        outcome: Outcome,
        accesses: &[Access],
    ) {
        let is_committed = outcome == Outcome::Committed;
        let first = number(self.steps.len());
        for access in accesses {
            match access {
                Access::Write {
                    key,
                    value,
                    position,
                } => {
                    let (key, value) = self.write(key, value);
                    self.keys[key].is_register = true;
                    self.values[value].position = position.or(self.values[value].position);
                }
                Access::Append { key, value } => {
                    let (key, _) = self.write(key, value);
                    self.keys[key].is_list = true;
                }
                _ if !is_committed => {}
                Access::Read { key, value } => self.read(StepKind::Read, key, value),
                Access::Scan { from, to, rows } => self.scan(from, to, rows),
            }
        }
        let transaction = &mut self.all[id.index()];
        transaction.outcome = outcome;
        transaction.steps = first..number(self.steps.len());
        if is_committed {
            self.sessions.insert(session, id.0);
            self.events.push(HistoryEvent::Complete(id));
        }
    }

    /// If the history has reads alone, adds a writer for each value that was read. An excerpt of a
    /// history can then prove a violation, although it cannot prove that a level holds.
    pub fn assume_writers(&mut self) {
        if self.steps.iter().any(|step| step.kind == StepKind::Write) {
            return;
        }
        for value in 0..number(self.values.len()) {
            let key = self.values[value as usize].key;
            if value != self.keys[key as usize].initial {
                let (id, first) = (self.push(NONE), number(self.steps.len()));
                self.push_step(StepKind::Write, key, value);
                self.all[id.index()].steps = first..first + 1;
                self.has_assumed_writers = true;
            }
        }
    }

    /// Declares the value that every register holds before its first write. Call this after the last
    /// transaction has ended.
    pub fn set_initial(&mut self, initial: Value) {
        for key in self.keys.iter().filter(|key| !key.is_list) {
            self.values[key.initial as usize].shown = initial.clone();
        }
        self.initial = Some(initial);
    }

    /// Returns whether any committed transaction read a key.
    pub fn has_reads(&self) -> bool {
        self.steps.iter().any(|step| step.kind != StepKind::Write)
    }

    /// Lists the first accesses of a transaction, as in `r x [1 2], append y 3`.
    pub fn describe(&self, id: OperationId) -> String {
        const SHOWN_MAX: usize = 8;
        let describe = |step: &Step| {
            if let StepKind::Scan(_) = step.kind {
                return "end of scan".to_owned();
            }
            let (key, elements) = (&self.keys[step.key as usize], self.elements(step));
            let name = short_key_name(&key.name);
            let last = self.show(*elements.last().unwrap_or(&key.initial));
            match (step.kind, key.is_list) {
                (StepKind::Write, true) => format!("append {name} {last}"),
                (StepKind::Write, false) => format!("w {name} {last}"),
                (_, true) => {
                    let hidden = elements.len().saturating_sub(SHOWN_MAX / 2);
                    let shown = elements[hidden..].iter().map(|&value| self.show(value));
                    let parts: Vec<String> = (hidden > 0)
                        .then(|| "…".to_owned())
                        .into_iter()
                        .chain(shown)
                        .collect();
                    format!("r {name} [{}]", parts.join(" "))
                }
                (_, false) => format!("r {name} {last}"),
            }
        };
        let steps = self.steps(id.0);
        let mut parts: Vec<String> = steps.iter().take(SHOWN_MAX).map(describe).collect();
        if steps.len() > SHOWN_MAX {
            parts.push(format!("{} more", steps.len() - SHOWN_MAX));
        }
        if self.all[id.index()].outcome == Outcome::Aborted {
            parts.push("abort".to_owned());
        }
        parts.join(", ")
    }

    /// Returns the number of transactions with the given outcome, without assumed writers.
    pub fn count(&self, outcome: Outcome) -> usize {
        let has_outcome = |event: &&HistoryEvent| match event {
            HistoryEvent::Invoke(id) => self.all[id.index()].outcome == outcome,
            HistoryEvent::Complete(_) => false,
        };
        self.events.iter().filter(has_outcome).count()
    }

    /// Returns the steps of a transaction as they were recorded.
    pub(super) fn steps(&self, transaction: u32) -> &[Step] {
        let Range { start, end } = self.all[transaction as usize].steps;
        &self.steps[start as usize..end as usize]
    }

    /// Replaces the contents of `steps` with a transaction's steps, in which each scan has become
    /// an observation of every known key in its range.
    pub(super) fn expand_steps(&self, transaction: u32, steps: &mut Vec<Step>) {
        steps.clear();
        for step in self.steps(transaction) {
            let StepKind::Scan(row_count) = step.kind else {
                steps.push(step.clone());
                continue;
            };
            let rows = &steps[steps.len() - row_count as usize..];
            let mut found: Vec<u32> = rows.iter().map(|row| row.key).collect();
            found.sort_unstable();
            let (from, to) = &self.ranges[step.key as usize];
            let keys = self.key_ids.range(from..);
            let absent = keys
                .take_while(|(name, _)| *to == Value::Null || *name < to)
                .filter(|(_, key)| found.binary_search(key).is_err());
            steps.extend(absent.map(|(_, &key)| Step {
                kind: StepKind::Absent,
                key,
                elements: 0..0,
            }));
        }
    }

    /// Returns the value that a step wrote, or the values that it read. An absent key has none.
    pub(super) fn elements(&self, step: &Step) -> &[u32] {
        &self.elements[step.elements.start as usize..step.elements.end as usize]
    }

    pub(super) fn has_scans(&self) -> bool {
        !self.ranges.is_empty()
    }

    /// Returns the key that a value belongs to.
    pub(super) fn key_of(&self, value: u32) -> &Key {
        &self.keys[self.values[value as usize].key as usize]
    }

    /// Formats a value for an explanation.
    pub(super) fn show(&self, value: u32) -> String {
        match &self.values[value as usize].shown {
            Value::Null => "nothing".to_owned(),
            value => story::abbreviate(value).into(),
        }
    }

    fn push(&mut self, predecessor: u32) -> OperationId {
        self.all.push(Transaction {
            outcome: Outcome::Unknown,
            predecessor,
            steps: 0..0,
        });
        OperationId(number(self.all.len() - 1))
    }

    /// Records a write or an append, and returns the indices of its key and its value.
    fn write(&mut self, key: &Value, value: &Value) -> (usize, usize) {
        let key = self.key_id(key);
        let value = self.value_id(key, value);
        self.push_step(StepKind::Write, key, value);
        (key as usize, value as usize)
    }

    fn scan(&mut self, from: &Value, to: &Value, rows: &[(Value, Value)]) {
        for (key, value) in rows {
            let kind = match untagged(value) {
                (Value::Null, _) => StepKind::Absent,
                _ => StepKind::Read,
            };
            self.read(kind, key, value);
        }
        self.steps.push(Step {
            kind: StepKind::Scan(number(rows.len())),
            key: number(self.ranges.len()),
            elements: 0..0,
        });
        self.ranges.push((from.clone(), to.clone()));
    }

    fn read(&mut self, kind: StepKind, key: &Value, value: &Value) {
        let key = self.key_id(key);
        let is_whole = self.keys[key as usize].is_register || untagged(value).1.is_some();
        let elements = match value {
            Value::Null => 0..0,
            Value::List(list) if !is_whole => self.list(key, list),
            _ => {
                let value = self.value_id(key, value);
                return self.push_step(kind, key, value);
            }
        };
        self.steps.push(Step {
            kind,
            key,
            elements,
        });
    }

    /// Stores a list. Most lists share a prefix with the previous one, which needs no look-ups.
    fn list(&mut self, key: u32, list: &[Value]) -> Range<u32> {
        let Range { start, end } = self.keys[key as usize].latest_list;
        let latest = &self.elements[start as usize..end as usize];
        let is_same = |(id, value): &(&u32, &Value)| self.values[**id as usize].shown == **value;
        let shared = latest.iter().zip(list).take_while(is_same).count();
        if shared == list.len() {
            return start..start + number(shared);
        }
        let first = number(self.elements.len());
        self.elements
            .extend_from_within(start as usize..start as usize + shared);
        for value in &list[shared..] {
            let value = self.value_id(key, value);
            self.elements.push(value);
        }
        let stored = first..number(self.elements.len());
        self.keys[key as usize].latest_list = stored.clone();
        stored
    }

    fn push_step(&mut self, kind: StepKind, key: u32, value: u32) {
        let first = number(self.elements.len());
        self.elements.push(value);
        self.steps.push(Step {
            kind,
            key,
            elements: first..first + 1,
        });
    }

    fn key_id(&mut self, name: &Value) -> u32 {
        if let Some(&key) = self.key_ids.get(name) {
            return key;
        }
        let key = number(self.keys.len());
        self.key_ids.insert(name.clone(), key);
        let initial = self.push_value(key);
        self.keys.push(Key {
            name: name.clone(),
            initial,
            is_list: false,
            is_register: false,
            value_ids: BTreeMap::new(),
            latest_list: 0..0,
        });
        key
    }

    fn value_id(&mut self, key: u32, value: &Value) -> u32 {
        let (shown, tag) = untagged(value);
        let id = if tag == Some(0) || *value == Value::Null {
            self.keys[key as usize].initial
        } else {
            let identity = tag.map_or_else(|| value.clone(), |tag| tagged(Value::Null, tag));
            let next = number(self.values.len());
            let ids = &mut self.keys[key as usize].value_ids;
            match *ids.entry(identity).or_insert(next) {
                id if id == next => self.push_value(key),
                id => id,
            }
        };
        if *shown != Value::Null {
            self.values[id as usize].shown = shown.clone();
        }
        id
    }

    fn push_value(&mut self, key: u32) -> u32 {
        self.values.push(KeyValue {
            key,
            shown: Value::Null,
            position: None,
        });
        number(self.values.len() - 1)
    }
}
