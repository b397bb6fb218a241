//! Checks that one hard key does not prevent the other keys from being checked, and that the
//! earliest violation is reported.

use crate::checkers::linearizable::CulpritLimits;
use proptest::prelude::*;
use seedbed_test_size::size;

use super::{Kind, on_kinds, question, setting, show};
use crate::checkers::linearizable::{self, Judge, Precedence, explain};
use crate::checkers::{Finding, Model, Ruling, models};
use crate::history::sketch::Sketch;
use crate::history::{Completion, Function, History, OperationId, Value};

/// The number of elements in the key that is hard to check. Each element is enqueued twice, and all
/// enqueues are concurrent. The elements are dequeued in an order that only a long search can
/// explain or refute.
const HARD: i64 = 12;

fn hard_queue(s: &mut Sketch, key: &str) {
    let open: Vec<OperationId> = (0..2 * HARD)
        .map(|n| s.begin_at(key, 100 + n as u32, Function::Enqueue(Value::Int(n % HARD))))
        .collect();
    for id in open {
        s.ok(id);
    }
    put(s, key, 99);
    for n in (0..HARD).chain([99]) {
        take(s, key, n);
    }
}

fn put(s: &mut Sketch, key: &str, element: i64) {
    let id = s.begin_at(key, 0, Function::Enqueue(Value::Int(element)));
    s.ok(id);
}

fn take(s: &mut Sketch, key: &str, element: i64) -> OperationId {
    let id = s.begin_at(key, 0, Function::Dequeue);
    s.complete(id, Completion::Ok(Some(Value::Int(element))));
    id
}

fn judged(history: &History, budget: u64) -> Ruling {
    let mut setting = setting(Model::Queue);
    setting.budget.states = budget;
    linearizable::check(&question(history, &setting)).expect("queues")
}

fn culprit(finding: &Finding) -> OperationId {
    let Finding::Violated { first, .. } = finding else {
        panic!("{finding:?}");
    };
    *first.operations.last().expect("a culprit")
}

#[test]
fn what_falls_early_is_found_without_searching_a_hard_key_to_its_end() {
    let mut s = Sketch::new();
    put(&mut s, "easy", 1);
    let wrong = take(&mut s, "easy", 2);
    hard_queue(&mut s, "hard");
    let ruling = judged(&s.history, 10_000_000);
    assert_eq!(culprit(&ruling.finding), wrong);
    assert!(ruling.states < 10_000, "{} states", ruling.states);
}

#[test]
fn a_hard_key_leaves_others_enough_of_the_budget() {
    let budget = size(5_000, 50_000);
    for keys in [1, 3] {
        let mut s = Sketch::new();
        for key in 0..keys {
            hard_queue(&mut s, &format!("hard {key}"));
        }
        assert!(matches!(
            judged(&s.history, budget).finding,
            Finding::Undecided(_)
        ));
        // The same element is enqueued twice, so the fast path cannot decide this key.
        put(&mut s, "easy", 1);
        put(&mut s, "easy", 1);
        put(&mut s, "easy", 2);
        let wrong = take(&mut s, "easy", 2);
        assert_eq!(culprit(&judged(&s.history, budget).finding), wrong);
    }
}

/// Returns the earliest culprit found by searching each whole key in turn.
fn first_of_all(history: &History, model: Model) -> Option<OperationId> {
    let mut judge = Judge::new(history, &setting(model)).expect("known functions");
    let mut culprits = Vec::new();
    for key in 0..history.key_count() {
        let mut kept = judge.everything();
        kept.retain(|&(id, _)| history.key_id(id).0 as usize == key);
        if judge.judge(&kept, Precedence::RealTime) == linearizable::Decision::Violated {
            culprits
                .push(explain(&mut judge, &kept, Precedence::RealTime, CulpritLimits::ALL).culprit);
        }
    }
    culprits.into_iter().min_by_key(|&id| history.completed(id))
}

#[test]
fn the_first_fall_of_all_keys_is_the_one_that_is_told() {
    for model in models::all() {
        let mut fell = 0;
        let kinds = [2, 4].map(|keys| Kind {
            model,
            keys,
            unique: false,
            wrong: 4,
            one_at_a_time: false,
            sessions: 4,
            operations_max: 20,
        });
        on_kinds(size(20, 100), kinds, |_, history| {
            let setting = setting(model);
            let ruling = linearizable::check(&question(history, &setting)).expect("supported");
            let told = match &ruling.finding {
                Finding::Violated { first, .. } => first.operations.last().copied(),
                _ => None,
            };
            prop_assert_eq!(told, first_of_all(history, model), "{}", show(history));
            fell += usize::from(told.is_some());
            Ok(())
        });
        assert!(fell > size(10, 50), "{model:?}: {fell} fell");
    }
}
