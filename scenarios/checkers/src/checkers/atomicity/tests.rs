use std::sync::Arc;

use super::*;
use crate::checkers::isolation::tagged;
use crate::checkers::{FinalState, Finding, Setting};
use crate::history::Function;
use crate::history::sketch::Sketch;

/// Begins a transaction that writes `x` and `y` with one tag.
fn begin(sketch: &mut Sketch, tag: i64, position: Option<i64>) -> OperationId {
    let id = sketch.begin(tag as u32, Function::Execute("put x 1; put y 1".into()));
    let writes = ["x", "y"].map(|key| Access::Write {
        key: key.into(),
        value: tagged(Value::Int(1), tag),
        position,
    });
    sketch.history.set_accesses(id, Access::encode(&writes));
    id
}

/// Checks a history against the final tags of `x` and `y`.
fn holds(sketch: &Sketch, tags: [i64; 2]) -> bool {
    holds_with(sketch, tags, &|_, _| None)
}

fn holds_with(sketch: &Sketch, [x, y]: [i64; 2], records: CommitRecords<'_>) -> bool {
    let row = |(key, tag)| (Arc::from(key), tagged(Value::Int(1), tag));
    let replica = ReplicaContents {
        contents: Arc::new([("x", x), ("y", y)].map(row).into()),
        ..ReplicaContents::default()
    };
    let question = Question {
        history: &sketch.history,
        setting: &Setting::default(),
        finals: Some(&FinalState {
            replicas: vec![replica],
            ..FinalState::default()
        }),
        at: sketch.now(),
    };
    let (ruling, _) = audit(&question, records).expect("it is supported");
    match ruling.finding {
        Finding::Undecided(reason) => panic!("{reason}"),
        finding => finding == Finding::Holds,
    }
}

#[test]
fn the_outcome_determines_whether_all_or_none_of_the_writes_may_be_there() {
    let verdicts = |end: fn(&mut Sketch, OperationId)| {
        let mut sketch = Sketch::new();
        let id = begin(&mut sketch, 1, None);
        end(&mut sketch, id);
        [[1, 1], [1, 0], [0, 0]].map(|tags| holds(&sketch, tags))
    };
    assert_eq!(verdicts(Sketch::ok), [true, false, false]);
    assert_eq!(verdicts(Sketch::fail), [false, false, true]);
    assert_eq!(verdicts(Sketch::info), [true, false, true]);
}

#[test]
fn a_failed_transaction_must_not_commit_even_if_it_is_overwritten() {
    let mut sketch = Sketch::new();
    let failed = begin(&mut sketch, 1, None);
    sketch.fail(failed);
    let later = begin(&mut sketch, 2, None);
    sketch.ok(later);
    assert!(holds_with(&sketch, [2, 2], &|_, it| Some(it.id == later)));
    assert!(!holds_with(&sketch, [2, 2], &|_, _| Some(true)));
}

#[test]
fn positions_order_concurrent_writes() {
    let mut sketch = Sketch::new();
    let both = [
        begin(&mut sketch, 1, Some(20)),
        begin(&mut sketch, 2, Some(10)),
    ];
    both.into_iter().for_each(|id| sketch.ok(id));
    assert!(holds(&sketch, [1, 1]));
    assert!(!holds(&sketch, [1, 2]));
}

#[test]
fn real_time_orders_a_write_with_an_unknown_outcome() {
    for is_concurrent in [false, true] {
        let mut sketch = Sketch::new();
        let first = begin(&mut sketch, 1, Some(10));
        if !is_concurrent {
            sketch.ok(first);
        }
        let second = begin(&mut sketch, 2, None);
        if is_concurrent {
            sketch.ok(first);
        }
        sketch.info(second);
        assert!(holds(&sketch, [1, 1]) && holds(&sketch, [2, 2]));
        assert_eq!(holds(&sketch, [2, 1]), is_concurrent);
    }
}
