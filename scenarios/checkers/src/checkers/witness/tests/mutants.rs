//! Tests with mutated histories, in which one result is made wrong and must be identified as the
//! culprit.

use seedbed_sim::Instant;
use seedbed_test_size::size;
use seedbed_text::Text;

use crate::checkers::witness::minimise;
use crate::checkers::{Check, Model, Order, Question, Ruling, Unsupported, Witness};
use crate::history::sketch::Sketch;
use crate::history::{Completion, Function, History, OperationId, Source, Value};

use super::histories::Draws;
use super::oracle::{judge, setting};

/// Returns a valid register history, in which each operation takes effect at some moment before it
/// ends. Each value is written once.
fn legal(seed: u64, operations: u32, processes: u32) -> Sketch {
    let mut draws = Draws::new(seed);
    let mut sketch = Sketch::new();
    let mut value = None;
    // Each open operation is stored with its result, once it has taken effect.
    let mut open: Vec<(OperationId, Option<Option<Value>>)> = Vec::new();
    let mut begun = 0;
    while begun < operations || !open.is_empty() {
        let choice = draws.below(3);
        if choice == 0 && begun < operations && (open.len() as u32) < processes {
            let function = match draws.below(2) {
                0 => Function::Write(Value::Int(i64::from(begun))),
                _ => Function::Read,
            };
            let busy = |p: &u32| {
                open.iter()
                    .any(|(id, _)| sketch.history.operation(*id).process.0 == *p)
            };
            let process = (0..processes).find(|p| !busy(p)).expect("fewer are open");
            open.push((sketch.invoke("x", process, process, function), None));
            begun += 1;
        } else if !open.is_empty() {
            let index = draws.below(open.len() as u64) as usize;
            let (id, effect) = open[index].clone();
            let function = sketch.history.operation(id).function.clone();
            match effect {
                None => {
                    if let Some(written) = function.written() {
                        value = Some(written.clone());
                    }
                    let returned = (function == Function::Read).then(|| value.clone());
                    open[index].1 = Some(returned.flatten());
                }
                Some(returned) => {
                    sketch.complete(id, Completion::Ok(returned));
                    open.remove(index);
                }
            }
        }
    }
    sketch
}

/// Returns the history with the result of one read replaced by `value`.
fn with_answer(history: &History, read: OperationId, value: &Value) -> History {
    let mut other = history.clone();
    let end = history.completed(read).expect("it ended");
    other.cut(end.0 as usize);
    // Replay the events that came later.
    for place in end.0..history.len() as u32 {
        match history
            .event(crate::history::Place(place))
            .expect("an event")
        {
            crate::history::HistoryEvent::Invoke(id) => {
                let o = history.operation(id);
                other.invoke(crate::history::Invocation {
                    process: o.process,
                    session: o.session,
                    user: o.user.clone(),
                    load: o.load.clone(),
                    key: o.key.clone(),
                    function: o.function.clone(),
                    intended_at: o.intended_at,
                    invoked_at: o.invoked_at,
                    invoked_by: o.invoked_by,
                });
            }
            crate::history::HistoryEvent::Complete(id) => {
                let mut completed = history.operation(id).completed.clone().expect("it ended");
                if id == read {
                    completed.completion = Completion::Ok(Some(value.clone()));
                }
                other.complete(id, completed);
            }
        }
    }
    other
}

/// Finds a read that began after two consecutive writes, and returns it with the first write's
/// value.
fn stale(history: &History, reads_from: usize) -> Option<(OperationId, Value)> {
    let ok_writes = || history.operations().filter(|o| o.is_ok() && o.is_update());
    let reads = history.operations().filter(|o| o.is_ok() && !o.is_update());
    let ended_before = |one: OperationId, other: OperationId| {
        history.completed(one) < Some(history.invoked(other))
    };
    reads.skip(reads_from).find_map(|read| {
        let newer = ok_writes().rfind(|w| ended_before(w.id, read.id))?;
        let older = ok_writes().rfind(|w| ended_before(w.id, newer.id))?;
        Some((read.id, older.written().expect("a write").clone()))
    })
}

fn culprit(
    history: &History,
    check: Check,
    hint: &[OperationId],
) -> Option<(OperationId, usize, u64)> {
    let setting = setting(Model::Register, Order::RealTime);
    let question = Question {
        history,
        setting: &setting,
        finals: None,
        at: Instant::ZERO,
    };
    let core = minimise(&question, check, hint)?;
    Some((core.culprit(), core.operations.len(), core.cost))
}

#[test]
fn a_planted_stale_read_is_the_culprit() {
    let mut planted = 0;
    for seed in 0..40 {
        let sketch = legal(seed, 24, 3);
        let all: Vec<OperationId> = sketch.history.operations().map(|o| o.id).collect();
        assert_eq!(culprit(&sketch.history, judge, &all), None, "{seed}");
        if let Some((read, old)) = stale(&sketch.history, 4) {
            let history = with_answer(&sketch.history, read, &old);
            let (found, operations, _) = culprit(&history, judge, &all).expect("it is wrong");
            assert_eq!(found, read, "{seed}");
            assert!(operations <= 3, "{seed}: {operations}");
            planted += 1;
        }
    }
    assert!(planted > 20, "{planted}");
}

#[test]
fn a_planted_value_from_nowhere_is_the_culprit() {
    for seed in 0..40 {
        let sketch = legal(seed, 24, 3);
        let reads = || {
            sketch
                .history
                .operations()
                .filter(|o| o.is_ok() && !o.is_update())
        };
        let Some(read) = reads().nth(5) else { continue };
        let history = with_answer(&sketch.history, read.id, &Value::Int(-1));
        let found = culprit(&history, judge, &[]).expect("it is wrong");
        assert_eq!((found.0, found.1), (read.id, 1), "{seed}");
    }
}

/// A single-pass checker that detects only reads of values that had definitely been replaced. It is
/// for histories that are too large for the oracle.
fn stale_judge(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    // For each position at which a write ends, this holds the most recently invoked of the writes
    // completed so far.
    let mut newest: Vec<(crate::history::Place, OperationId)> = Vec::new();
    let mut writes: Vec<OperationId> = history
        .operations()
        .filter(|o| o.is_ok() && o.is_update())
        .map(|o| o.id)
        .collect();
    writes.sort_by_key(|&id| history.completed(id));
    for id in writes {
        let end = history.completed(id).expect("it ended");
        let best = newest.last().map_or(id, |&(_, best)| best.max(id));
        newest.push((end, best));
    }
    let mut witnesses = Vec::new();
    for read in history.operations().filter(|o| o.is_ok() && !o.is_update()) {
        let Some(Source::Write(source)) = history.source(read.id) else {
            continue;
        };
        let before = newest.partition_point(|&(end, _)| end < history.invoked(read.id));
        let Some(&(_, newer)) = before.checked_sub(1).and_then(|index| newest.get(index)) else {
            continue;
        };
        let done = history.operation(source).is_ok()
            && history.completed(source) < Some(history.invoked(newer));
        if done {
            let operations = vec![source, newer, read.id];
            witnesses.push(Witness::new(
                history,
                operations,
                question.at,
                Text::new(),
                Vec::new(),
            ));
        }
    }
    Ok(Ruling::from_witnesses(witnesses, history.len() as u64))
}

#[test]
fn a_long_history_costs_some_looks_at_its_operations() {
    let sketch = legal(7, size(5_000, 100_000), 20);
    let (read, old) = stale(&sketch.history, size(2_000, 40_000)).expect("a late read");
    let history = with_answer(&sketch.history, read, &old);
    let events = history.len() as u64;
    // The checker names the culprit, so one pass covers the earlier operations and another finds
    // what the culprit could have returned.
    let setting = setting(Model::Register, Order::RealTime);
    let question = Question {
        history: &history,
        setting: &setting,
        finals: None,
        at: Instant::ZERO,
    };
    let ruling = stale_judge(&question).expect("it knows everything");
    let crate::checkers::Finding::Violated { first, .. } = ruling.finding else {
        panic!("it is wrong");
    };
    let (found, operations, cost) =
        culprit(&history, stale_judge, &first.operations).expect("it is wrong");
    assert_eq!((found, operations), (read, 3));
    // Some of the cost is fixed. At the full size, this bound is 12 looks at each event.
    assert!(cost < 100_000 + 23 * events / 2, "{cost} for {events}");
}

#[test]
fn without_a_hint_the_culprit_is_found_by_halves() {
    let sketch = legal(8, 6_000, 20);
    let (read, old) = stale(&sketch.history, 1_000).expect("a late read");
    let history = with_answer(&sketch.history, read, &old);
    let (found, operations, cost) = culprit(&history, stale_judge, &[]).expect("it is wrong");
    assert_eq!((found, operations), (read, 3));
    assert!(cost < 60 * history.len() as u64, "{cost}");
}
