//! A brute-force implementation of the definitions. It tries all orders, and its models are plain
//! functions on values.

use std::collections::BTreeSet;

use crate::checkers::linearizable::{Duty, Precedence};
use crate::checkers::{Model, NullRead};
use crate::history::{Completion, Function, History, KeyId, OperationId, SessionId, Value};

/// A key's state after a call, and the call's result.
type Step = (Option<Value>, Option<Value>);

/// Returns the possible states and results after a session makes a call in `state`. Only unordered
/// queues have more than one.
pub(super) fn steps(
    model: Model,
    state: &Option<Value>,
    function: &Function,
    session: SessionId,
) -> Vec<Step> {
    let holder = Some(Value::Int(i64::from(session.0)));
    match (model, function, state) {
        (Model::UnorderedQueue, Function::Dequeue, Some(Value::List(list))) if !list.is_empty() => {
            let each = 0..list.len();
            each.map(|taken| {
                let mut rest = list.to_vec();
                let element = rest.remove(taken);
                (Some(Value::List(rest.into())), Some(element))
            })
            .collect()
        }
        (_, Function::Acquire, None) => vec![(holder, None)],
        (_, Function::Release, held) if *held == holder => vec![(None, None)],
        (_, Function::Acquire | Function::Release, _) => Vec::new(),
        _ => step(model, state, function).into_iter().collect(),
    }
}

fn step(model: Model, state: &Option<Value>, function: &Function) -> Option<Step> {
    let list = || match state {
        Some(Value::List(list)) => list.to_vec(),
        _ => Vec::new(),
    };
    let listed = |list: Vec<Value>| Some(Value::List(list.into()));
    Some(match (model, function) {
        (Model::Set, Function::Read) => (state.clone(), listed(list())),
        (Model::Counter, Function::Read) => {
            (state.clone(), Some(state.clone().unwrap_or(Value::Int(0))))
        }
        (Model::AppendKv, Function::Read) => (
            state.clone(),
            Some(state.clone().unwrap_or(Value::from(""))),
        ),
        (_, Function::Read) => (state.clone(), state.clone()),
        (_, Function::Write(value)) => (Some(value.clone()), None),
        (_, Function::Delete) => (None, None),
        (_, Function::CompareAndSet { expected, new }) => {
            if expected != state {
                return None;
            }
            (Some(new.clone()), None)
        }
        (_, Function::Append(piece)) => {
            let before = state.as_ref().and_then(Value::as_text).unwrap_or("");
            let piece = piece.as_text().expect("texts are appended");
            (Some(Value::from(format!("{before}{piece}"))), None)
        }
        (_, Function::Add(amount)) => {
            let before = state.as_ref().and_then(Value::as_int).unwrap_or(0);
            (Some(Value::Int(before + amount)), None)
        }
        (_, Function::Insert(element)) => {
            let mut elements = list();
            elements.push(element.clone());
            elements.sort();
            elements.dedup();
            (listed(elements), None)
        }
        (_, Function::Remove(element)) => {
            let mut elements = list();
            elements.retain(|e| e != element);
            (listed(elements), None)
        }
        (_, Function::Contains(element)) => {
            (state.clone(), Some(Value::Bool(list().contains(element))))
        }
        (_, Function::Enqueue(element)) => {
            let mut elements = list();
            elements.push(element.clone());
            (listed(elements), None)
        }
        (_, Function::Dequeue) => {
            let mut elements = list();
            if elements.is_empty() {
                (state.clone(), None)
            } else {
                let first = elements.remove(0);
                (listed(elements), Some(first))
            }
        }
        (_, Function::Acquire | Function::Release) => unreachable!("they have a caller"),
        (_, Function::Execute(_) | Function::Create(_)) => {
            unreachable!("no model knows what has no key")
        }
    })
}

/// A checker that tries all orders of the kept operations.
pub(super) struct Oracle<'a> {
    pub(super) history: &'a History,
    pub(super) model: Model,
    pub(super) null_read: NullRead,
    pub(super) by: Precedence,
    /// The possible initial values of each key.
    initial: Vec<Vec<Option<Value>>>,
    /// An operation whose legal results are to be found.
    pub(super) asked: Option<OperationId>,
    /// The results of that operation in the legal orders found.
    pub(super) answers: BTreeSet<Option<Value>>,
}

impl<'a> Oracle<'a> {
    pub(super) fn new(history: &'a History, model: Model, by: Precedence) -> Self {
        Self {
            history,
            model,
            null_read: NullRead::Initial,
            initial: vec![vec![None]; history.key_count()],
            by,
            asked: None,
            answers: BTreeSet::new(),
        }
    }

    /// Creates an oracle for unknown initial values. It tries every initial value that an operation
    /// could have observed.
    pub(super) fn of_any_beginning(history: &'a History, model: Model, by: Precedence) -> Self {
        let keys = (0..history.key_count() as u32).map(KeyId);
        Self {
            initial: keys.map(|key| beginnings(history, model, key)).collect(),
            ..Self::new(history, model, by)
        }
    }

    pub(super) fn holds(&mut self, kept: &[(OperationId, Duty)]) -> bool {
        let left: Vec<(OperationId, Duty)> = kept
            .iter()
            .filter_map(|&(id, duty)| Some((id, self.duty(id, duty)?)))
            .collect();
        let states = vec![None; self.history.key_count()];
        self.explore(&left, &states, None)
    }

    /// Returns whether the complete history has a legal order.
    pub(super) fn holds_all(&mut self) -> bool {
        let all: Vec<_> = self
            .history
            .operations()
            .map(|o| (o.id, Duty::Must))
            .collect();
        self.holds(&all)
    }

    fn duty(&self, id: OperationId, duty: Duty) -> Option<Duty> {
        match self.history.operation(id).completion() {
            Some(Completion::Ok(_)) => Some(duty),
            Some(Completion::Fail(_)) => None,
            _ => Some(Duty::AnyTimeOrNever),
        }
    }

    fn precedes(&self, one: (OperationId, Duty), other: OperationId) -> bool {
        let (id, duty) = one;
        let session = |id| self.history.operation(id).session;
        duty != Duty::AnyTimeOrNever
            && (self.by == Precedence::RealTime || session(id) == session(other))
            && self
                .history
                .completed(id)
                .is_some_and(|end| end < self.history.invoked(other))
    }

    fn explore(
        &mut self,
        left: &[(OperationId, Duty)],
        states: &[Option<Option<Value>>],
        answer: Option<&Option<Value>>,
    ) -> bool {
        if left.iter().all(|&(_, duty)| duty != Duty::Must) {
            if let Some(answer) = answer {
                self.answers.insert(answer.clone());
            }
            return self.asked.is_none();
        }
        for &(next, duty) in left {
            let blocked =
                |&other: &(OperationId, Duty)| other.1 == Duty::Must && self.precedes(other, next);
            if left.iter().any(blocked) {
                continue;
            }
            let key = self.history.key_id(next).0 as usize;
            // An optional operation that has missed its deadline never happened.
            let rest: Vec<(OperationId, Duty)> = left
                .iter()
                .copied()
                .filter(|&other| other.0 != next && !self.precedes(other, next))
                .collect();
            let before = match &states[key] {
                Some(known) => vec![known.clone()],
                None => self.initial[key].clone(),
            };
            let outcomes = before.iter().flat_map(|it| self.outcomes(next, duty, it));
            for (state, told) in outcomes.collect::<Vec<_>>() {
                let mut after = states.to_vec();
                after[key] = Some(state);
                let is_asked = self.asked == Some(next);
                let answer = if is_asked { Some(&told) } else { answer };
                if self.explore(&rest, &after, answer) {
                    return true;
                }
            }
        }
        false
    }

    /// Returns the possible states after an operation, each with the result to report for it.
    fn outcomes(&self, id: OperationId, duty: Duty, before: &Option<Value>) -> Vec<Step> {
        let operation = self.history.operation(id);
        let steps = steps(self.model, before, &operation.function, operation.session);
        if self.asked != Some(id) {
            let agrees = |step: &Step| duty != Duty::Must || self.agrees(id, step.1.as_ref());
            return steps.into_iter().filter(agrees).collect();
        }
        match operation.function {
            // A queried operation that is rejected changes nothing.
            Function::CompareAndSet { .. } => vec![(before.clone(), before.clone())],
            Function::Acquire | Function::Release => vec![(before.clone(), None)],
            _ => steps,
        }
    }

    fn agrees(&self, id: OperationId, would: Option<&Value>) -> bool {
        let operation = self.history.operation(id);
        let returned = operation.returned();
        let asks = matches!(
            operation.function,
            Function::Read | Function::Contains(_) | Function::Dequeue
        );
        if !asks || (returned.is_none() && self.null_read == NullRead::Any) {
            return true;
        }
        // A read that returns nothing has found the initial value.
        let empty = match self.model {
            Model::Counter => Value::Int(0),
            Model::AppendKv => Value::from(""),
            _ => Value::List([].into()),
        };
        match (returned, would) {
            (None, Some(value)) => operation.function == Function::Read && empty == *value,
            (Some(Value::List(listed)), Some(Value::List(held))) => {
                let mut listed = listed.to_vec();
                listed.sort();
                listed[..] == held[..]
            }
            _ => returned == would,
        }
    }
}

/// Returns the observable candidates for a key's initial value. These are the values that were
/// seen, both as they are and with any additions removed.
fn beginnings(history: &History, model: Model, key: KeyId) -> Vec<Option<Value>> {
    let operations = || {
        history
            .operations()
            .filter(|it| history.key_id(it.id) == key)
    };
    let seen: Vec<Value> = operations()
        .flat_map(|operation| match &operation.function {
            Function::CompareAndSet { expected, .. } => expected.clone(),
            Function::Contains(element) => Some(element.clone()),
            _ => operation.returned().cloned(),
        })
        .collect();
    let mut found: Vec<Option<Value>> = vec![None];
    match model {
        Model::Register | Model::CasRegister => found.extend(seen.into_iter().map(Some)),
        Model::Counter => found.extend((-16..=16).map(|it| Some(Value::Int(it)))),
        Model::Lock => found.extend((0..4).map(|it| Some(Value::Int(it)))),
        Model::AppendKv => {
            let texts = seen.iter().filter_map(Value::as_text);
            let starts = texts.flat_map(|text| (1..=text.len()).map(|len| &text[..len]));
            found.extend(starts.map(|start| Some(Value::from(start))));
        }
        Model::Set => {
            let mut elements: Vec<Value> = Vec::new();
            for value in seen {
                match value {
                    Value::List(list) => elements.extend(list.iter().cloned()),
                    other => elements.push(other),
                }
            }
            elements.sort();
            elements.dedup();
            found.extend(subsets(&elements).map(|it| Some(Value::List(it.into()))));
        }
        Model::UnorderedQueue => {
            found.extend(subsets(&seen).map(|it| Some(Value::List(it.into()))));
        }
        Model::Queue => {
            // Elements are dequeued in their initial order, which could be any permutation.
            let mut orders: Vec<Vec<Value>> = Vec::new();
            for subset in subsets(&seen) {
                permute(&mut subset.clone(), 0, &mut orders);
            }
            found.extend(orders.into_iter().map(|it| Some(Value::List(it.into()))));
        }
    }
    found.sort();
    found.dedup();
    found
}

fn subsets(values: &[Value]) -> impl Iterator<Item = Vec<Value>> + '_ {
    (0_u32..1 << values.len()).map(|chosen| {
        let is_chosen = |n: &usize| chosen >> n & 1 == 1;
        let numbers = (0..values.len()).filter(is_chosen);
        numbers.map(|n| values[n].clone()).collect()
    })
}

fn permute(values: &mut Vec<Value>, from: usize, orders: &mut Vec<Vec<Value>>) {
    if from >= values.len() {
        orders.push(values.clone());
    }
    for other in from..values.len() {
        values.swap(from, other);
        permute(values, from + 1, orders);
        values.swap(from, other);
    }
}
