//! Tests of the checkers, using hand-written histories, an oracle that enumerates orders, and
//! stores that are correct by construction.

mod availability;
mod bounded_staleness;
mod causal;
mod changed_answers;
mod conflicts;
mod consistent_prefix;
mod durability;
mod final_checks;
mod guarantee;
mod legal_stores;
mod live;
mod oracle;
mod registers;
mod replicated_stores;
mod session_guarantees;
mod visibility;

use std::sync::Arc;

use seedbed_sim::Instant;

use crate::history::sketch::{Sketch, write};
use crate::history::{
    Completion, Function, History, HistoryEvent, Operation, OperationId, Place, Value,
};

use super::{
    Anomaly, Check, FinalState, Finding, Judgement, KeyRange, Ladder, Model, News, Question,
    ReplicaContents, Setting, Terms, Verdict, find,
};

/// Returns the verdict and all anomalies of one online checker.
fn judge(check: &str, history: &History) -> (Verdict, Vec<Anomaly>) {
    let mut ladder = Ladder::new();
    let mut found = Vec::new();
    ladder.observe(history, &mut found);
    let fell = found.into_iter().filter_map(|news| match news {
        News::Fell(anomaly) if anomaly.check == check => Some(*anomaly),
        _ => None,
    });
    let found = fell.collect();
    let verdict = ladder
        .verdicts(history)
        .into_iter()
        .find(|verdict| verdict.check == check)
        .expect("an online checker");
    (verdict, found)
}

/// Returns the verdict of a catalog checker on a finished history, under the given settings.
fn ask(check: &str, history: &History, finals: Option<&FinalState>, setting: &Setting) -> Verdict {
    let entry = find(check).expect("a checker of the catalog");
    let question = Question {
        finals,
        ..asked(history, setting)
    };
    entry.verdict(&question, setting.terms)
}

/// Builds the question for a finished history.
fn asked<'a>(history: &'a History, setting: &'a Setting) -> Question<'a> {
    Question {
        history,
        setting,
        finals: None,
        at: Instant::from_millis(60_000),
    }
}

/// Returns settings that treat keys as registers, or as lists if the history has an append or a
/// read of a list.
fn setting_of(history: &History) -> Setting {
    let appends = |operation: &Operation| matches!(operation.function, Function::Append(_));
    let shows_list = |operation: &Operation| matches!(operation.returned(), Some(Value::List(_)));
    let is_list = history.operations().any(|it| appends(it) || shows_list(it));
    Setting {
        model: if is_list {
            Model::AppendKv
        } else {
            Model::Register
        },
        ..Setting::default()
    }
}

/// Returns the finding of a checker for registers or lists.
fn finding(check: Check, history: &History) -> Finding {
    let ruled = check(&asked(history, &setting_of(history)));
    ruled.expect("registers and lists are known").finding
}

/// Returns whether the guarantee holds. Panics if the result is undecided.
fn holds(check: Check, history: &History) -> bool {
    match finding(check, history) {
        Finding::Holds => true,
        Finding::Violated { .. } => false,
        Finding::Undecided(reason) => panic!("undecided: {reason}"),
    }
}

/// Builds a history of one key, in which one session writes and another reads. Responses arrive at
/// any time, and may return any value written by then. In `moves`, 0 starts a write, 1 and 2 start
/// a read, and any other number completes an open operation.
fn at_any_time(moves: Vec<(u32, usize)>) -> Sketch {
    let mut s = Sketch::new();
    let (mut open, mut written) = (Vec::new(), Vec::<String>::new());
    for (what, which) in moves {
        match what {
            0 => {
                let value = format!("v{}", written.len());
                open.push(s.begin(0, write(&value)));
                written.push(value);
            }
            1 | 2 => open.push(s.begin(1, Function::Read)),
            _ if open.is_empty() => {}
            _ => {
                let id = open.remove(which % open.len());
                if s.history.operation(id).is_update() {
                    s.ok(id);
                } else {
                    let value = written.get(which % (written.len() + 1));
                    s.got(id, value.map(String::as_str));
                }
            }
        }
    }
    s
}

/// Returns the default settings with these terms.
fn on(terms: Terms) -> Setting {
    Setting {
        terms,
        ..Setting::default()
    }
}

/// Returns a final state in which the replicas `r1`, `r2` and so on hold these values for `x`.
fn holding(values: &[Option<Value>]) -> FinalState {
    let replica = |(index, value): (usize, &Option<Value>)| ReplicaContents {
        keys: KeyRange::default(),
        name: format!("r{}", index + 1).into(),
        contents: Arc::new(value.iter().map(|v| ("x".into(), v.clone())).collect()),
    };
    FinalState {
        unsettled: None,
        replicas: values.iter().enumerate().map(replica).collect(),
        probes: None,
    }
}

/// Returns a copy of the history in which one operation has a different result.
pub(super) fn with_answer(
    history: &History,
    which: OperationId,
    answer: Option<&Value>,
) -> History {
    let mut sketch = Sketch::new();
    for n in 0..history.len() {
        let place = Place(u32::try_from(n).expect("small"));
        match history.event(place).expect("a place of the history") {
            HistoryEvent::Invoke(id) => {
                let operation = history.operation(id);
                let function = operation.function.clone();
                sketch.begin_at(&operation.key, operation.session.0, function);
            }
            HistoryEvent::Complete(id) if id == which => {
                sketch.complete(id, Completion::Ok(answer.cloned()));
            }
            HistoryEvent::Complete(id) => {
                let completion = history.operation(id).completion().expect("it ended");
                sketch.complete(id, completion.clone());
            }
        }
    }
    sketch.history
}

/// Builds a list of texts.
fn list(elements: &[&str]) -> Value {
    let elements: Vec<Value> = elements.iter().map(|it| Value::from(*it)).collect();
    Value::List(elements.into())
}

/// Returns the reason why no verdict was given.
fn why(verdict: &Verdict) -> &str {
    match &verdict.judgement {
        Judgement::NotJudged(reason) => reason,
        other => panic!("it was judged: {other:?}"),
    }
}
