//! What may be wrong with how a history was written down or read, rather than with the store.

use std::collections::BTreeSet;

use crate::checkers::story::{object, quote_or_nothing};
use crate::checkers::{Finding, InitialState, Model, Question, Setting, find};
use crate::history::{Function, KeyId, Operation, OperationId, Place, Value};

use super::{Case, Rung, Verdict};

/// Sentences that say what to look at, the likeliest cause first.
pub(super) fn of(case: &Case<'_>, rungs: &[Rung], verdict: Verdict) -> Vec<String> {
    let mixed = mixed_types(case);
    let mut help: Vec<String> = mixed.iter().map(|it| it.tell(case)).collect();
    if verdict == Verdict::Violated && mixed.is_none() {
        help.extend(unknown_beginning(case));
        help.extend(only_out_of_order(case, rungs));
    }
    help
}

/// Whether a queue does nothing wrong but that it keeps no order, which many do not promise.
fn only_out_of_order(case: &Case<'_>, rungs: &[Rung]) -> Option<String> {
    if case.setting.model != Model::Queue {
        return None;
    }
    let models = |rung: &&Rung| ["linearizable", "sequential"].contains(&rung.guarantee);
    let mut fallen = rungs
        .iter()
        .filter(|rung| rung.verdict == Verdict::Violated);
    let guarantee = fallen.rfind(models)?.guarantee;
    let setting = Setting {
        model: Model::UnorderedQueue,
        ..case.setting.clone()
    };
    let question = Question {
        setting: &setting,
        ..case.question()
    };
    let ruling = find(guarantee)?.judge(&question).ok()?;
    (ruling.finding == Finding::Holds).then(|| {
        format!(
            "only the order is wrong: with `--model unordered-queue`, whose elements may come out in any order, the history is \
             {guarantee}"
        )
    })
}

/// A value that was written as one type and read as another.
struct MixedTypes {
    reader: OperationId,
    read: Value,
    written: Value,
}

impl MixedTypes {
    fn tell(&self, case: &Case<'_>) -> String {
        let name = |value: &Value| match value {
            Value::Int(_) => format!("the number {value}"),
            Value::Text(_) => format!("the text {}", quote_or_nothing(Some(value))),
            _ => format!("the truth {value}"),
        };
        format!(
            "line {} has {} where {} was written: the checker treats these as different values; write both the same way",
            line_of_end(case, self.reader),
            name(&self.read),
            name(&self.written),
        )
    }
}

/// The first value that was read and never written, while another type of the same was. Clients of many stores return texts,
/// whatever was written.
fn mixed_types(case: &Case<'_>) -> Option<MixedTypes> {
    let history = &case.imported.history;
    let operations = || history.operations().filter(|it| !it.is_fail());
    let written = || operations().flat_map(|it| put(it).into_iter().map(move |value| (it, value)));
    let seen = || operations().flat_map(|it| found(it).into_iter().map(move |value| (it, value)));
    // Nearly all histories have values of one type, and need no more than this look.
    let are_texts: BTreeSet<bool> = written()
        .chain(seen())
        .map(|(_, value)| matches!(value, Value::Text(_)))
        .collect();
    if are_texts.len() < 2 {
        return None;
    }
    let known: BTreeSet<(KeyId, &Value)> = written()
        .map(|(operation, value)| (history.key_id(operation.id), value))
        .collect();
    seen().find_map(|(operation, value)| {
        let key = history.key_id(operation.id);
        let twin = twin(value)?;
        let is_mixed = !known.contains(&(key, value)) && known.contains(&(key, &twin));
        is_mixed.then(|| MixedTypes {
            reader: operation.id,
            read: value.clone(),
            written: twin,
        })
    })
}

/// The same as another type: the text of a number or truth, and what a text spells.
fn twin(value: &Value) -> Option<Value> {
    match value {
        Value::Int(_) | Value::Bool(_) => Some(Value::from(value.to_string())),
        Value::Text(text) => {
            let number = text.parse().map(Value::Int).ok();
            let truth = || text.parse().map(Value::Bool).ok();
            let other = number.or_else(truth)?;
            (other.to_string() == **text).then_some(other)
        }
        Value::Null | Value::List(_) => None,
    }
}

/// What an update puts there: a value, an element, or several.
fn put(operation: &Operation) -> Vec<&Value> {
    match &operation.function {
        Function::Append(value) | Function::Insert(value) | Function::Enqueue(value) => vec![value],
        function => function.written().map(parts).unwrap_or_default(),
    }
}

/// What an operation found there or asks for.
fn found(operation: &Operation) -> Vec<&Value> {
    match &operation.function {
        Function::Read | Function::Dequeue => operation.returned().map(parts).unwrap_or_default(),
        Function::CompareAndSet { expected, .. } => expected.iter().collect(),
        Function::Contains(element) | Function::Remove(element) => vec![element],
        _ => Vec::new(),
    }
}

/// The elements of a list, or the value itself.
fn parts(value: &Value) -> Vec<&Value> {
    match value {
        Value::List(list) => list.iter().collect(),
        other => vec![other],
    }
}

/// A read of what nobody can have put there: perhaps it was there before the history began.
fn unknown_beginning(case: &Case<'_>) -> Option<String> {
    let (history, setting) = (&case.imported.history, case.setting);
    if setting.initial_state == InitialState::Any {
        return None;
    }
    let mut first_updates: Vec<Option<Place>> = vec![None; history.key_count()];
    for operation in history.operations().filter(|it| it.is_update()) {
        let first = &mut first_updates[history.key_id(operation.id).0 as usize];
        first.get_or_insert(history.invoked(operation.id));
    }
    let is_register = matches!(setting.model, Model::Register | Model::CasRegister);
    let is_from_before = |operation: &&Operation| {
        let (id, key) = (operation.id, history.key_id(operation.id));
        let value = match &operation.function {
            Function::Read | Function::Dequeue => operation.returned(),
            Function::CompareAndSet { expected, .. } if operation.is_ok() => expected.as_ref(),
            _ => None,
        };
        let Some(value) = value.filter(|&it| !is_empty(it) && setting.initial.as_ref() != Some(it))
        else {
            return false;
        };
        let first = first_updates[key.0 as usize].filter(|&place| place < history.invoked(id));
        let is_untouched = first.is_none_or(|place| Some(place) > history.completed(id));
        is_untouched || is_register && history.find_write(key, value).is_none()
    };
    let operation = history.operations().find(is_from_before)?;
    let value = match &operation.function {
        Function::CompareAndSet { expected, .. } => expected.as_ref(),
        _ => operation.returned(),
    };
    Some(format!(
        "line {} found {} in {}, which was never written: if keys had values before the history began, give them with \
         `--initial`, or use `--initial any` if they are unknown",
        line_of_end(case, operation.id),
        quote_or_nothing(value),
        object(operation),
    ))
}

/// Whether a value is what models hold where there is nothing.
fn is_empty(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.is_empty(),
        Value::List(list) => list.is_empty(),
        Value::Int(number) => *number == 0,
        Value::Null | Value::Bool(_) => false,
    }
}

fn line_of_end(case: &Case<'_>, id: OperationId) -> usize {
    let history = &case.imported.history;
    let place = history.completed(id).unwrap_or_else(|| history.invoked(id));
    case.imported.line(place)
}
