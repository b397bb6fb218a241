//! The native history format, which is JSON Lines with one event per line, in order.
//!
//! ```json
//! {"process":0,"type":"invoke","f":"write","key":"x","value":"1","time":1500000,"index":0,"session":0,"user":"alice"}
//! {"process":0,"type":"ok","f":"write","key":"x","value":"1","time":2500000,"index":1,"node":"l1","session":0,"user":"alice"}
//! ```

use serde::Serialize;

use super::{Completion, Function, History, HistoryEvent, Operation, Place, SetMerge, Value};

/// The JSON representation of one event.
#[derive(Serialize)]
pub(super) struct Line<'a> {
    /// The process number, starting at 0.
    process: u32,
    /// The event type, which is `invoke`, `ok`, `fail` or `info`.
    r#type: &'static str,
    /// The function, which is `read`, `write` or `delete`.
    f: &'static str,
    key: &'a str,
    /// The written value or, on a read's `ok` line, the returned value. It is null for an absent
    /// key or if there is no value.
    value: Option<Value>,
    /// The time in virtual nanoseconds.
    time: u64,
    /// The event's position in the history, starting at 0.
    index: u32,
    /// The replica that responded.
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<&'a str>,
    session: u32,
    user: &'a str,
    /// The reason for a `fail` or `info`.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    /// The planned or the actual accesses of a transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    accesses: Option<&'a Value>,
}

/// The header line that precedes all events.
#[derive(Serialize)]
struct Header {
    schema: u64,
    events: usize,
    /// The store's merge rule for sets. It is omitted if no element is ever removed, because the
    /// rule then makes no difference.
    #[serde(skip_serializing_if = "Option::is_none")]
    sets: Option<&'static str>,
    /// Whether any operation lists its accesses.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    transactions: bool,
}

pub(super) fn header(history: &History) -> String {
    let is_removal = |it: &Operation| matches!(it.function, Function::Remove(_));
    let header = Header {
        schema: super::SCHEMA,
        events: history.len(),
        sets: history
            .set_merge()
            .filter(|_| history.operations().any(is_removal))
            .map(SetMerge::name),
        transactions: history.accesses.len() > 0,
    };
    serde_json::to_string(&header).expect("it holds only numbers and strings")
}

pub(super) fn lines(history: &History) -> impl Iterator<Item = String> + '_ {
    history.events.iter().enumerate().map(|(index, &event)| {
        let place = Place(super::number(index));
        let line = match event {
            HistoryEvent::Invoke(id) => Line {
                accesses: history
                    .accesses
                    .get(id.index())
                    .and_then(|it| it[0].as_ref()),
                ..invocation(history.operation(id), place)
            },
            HistoryEvent::Complete(id) => Line {
                accesses: history.accesses(id),
                ..completion(history.operation(id), place)
            },
        };
        serde_json::to_string(&line).expect("a line holds only numbers and strings")
    })
}

fn invocation(operation: &Operation, place: Place) -> Line<'_> {
    Line {
        process: operation.process.0,
        r#type: "invoke",
        f: operation.function.name(),
        key: &operation.key,
        value: operation.function.argument(),
        time: operation.invoked_at.as_nanos(),
        index: place.0,
        node: None,
        session: operation.session.0,
        user: &operation.user,
        error: None,
        accesses: None,
    }
}

fn completion(operation: &Operation, place: Place) -> Line<'_> {
    let completed = operation
        .completed
        .as_ref()
        .expect("an operation that ended");
    let value = if operation.function.returns() {
        operation.returned().cloned()
    } else {
        operation.function.argument()
    };
    let error = match &completed.completion {
        Completion::Ok(_) => None,
        Completion::Fail(reason) | Completion::Info(reason) => Some(&**reason),
    };
    Line {
        r#type: completed.completion.name(),
        value,
        time: completed.at.as_nanos(),
        node: completed.replica.as_deref(),
        error,
        ..invocation(operation, place)
    }
}
