//! Tests of the text of violation reports.

use seedbed_sim::Instant;

use crate::checkers::witness::{explain, lock};
use crate::checkers::{Clock, Model, NullRead, Order, Question, Setting, Witness};
use crate::history::sketch::{Sketch, write};
use crate::history::{Completion, Function, History, OperationId, Value};

use super::histories;
use super::oracle::{is_violated, judge, setting};

fn told(history: &History, setting: &Setting, clock: Clock<'_>) -> Witness {
    let question = Question {
        history,
        setting,
        finals: None,
        at: Instant::ZERO,
    };
    let all: Vec<OperationId> = history.operations().map(|o| o.id).collect();
    let found = Witness::new(history, all, Instant::ZERO, "wrong".into(), Vec::new());
    explain(&question, "linearizable", judge, &found, clock)
}

fn story(history: &History, model: Model) -> String {
    let witness = told(history, &setting(model, Order::RealTime), Clock::Times);
    format!("{}\n{}", witness.summary, witness.story.join("\n"))
}

#[test]
fn a_stale_read() {
    let mut s = Sketch::new();
    for value in ["1", "2", "3", "4"] {
        s.does(0, write(value));
        s.reads(1, Some(value));
    }
    let open = s.begin(2, write("5"));
    s.reads(1, Some("2"));
    s.ok(open);
    insta::assert_snapshot!("stale_read", story(&s.history, Model::Register));
}

#[test]
fn a_value_from_nowhere_and_one_from_the_future() {
    let mut s = Sketch::new();
    s.does(0, write("1"));
    s.reads(1, Some("7"));
    insta::assert_snapshot!("value_from_nowhere", story(&s.history, Model::Register));
    let mut s = Sketch::new();
    s.does(0, write("1"));
    s.reads(1, Some("2"));
    s.does(0, write("2"));
    insta::assert_snapshot!("value_from_the_future", story(&s.history, Model::Register));
}

#[test]
fn a_new_value_then_an_old_one() {
    let mut s = Sketch::new();
    s.does(0, write("1"));
    let two = s.begin(0, write("2"));
    s.reads(1, Some("2"));
    s.reads(2, Some("1"));
    s.ok(two);
    insta::assert_snapshot!("new_value_then_old_one", story(&s.history, Model::Register));
}

#[test]
fn a_compare_and_set_that_should_have_failed() {
    let mut s = Sketch::new();
    let cas = |from: &str, to: &str| Function::CompareAndSet {
        expected: Some(from.into()),
        new: to.into(),
    };
    s.does(0, write("1"));
    s.does(1, cas("1", "2"));
    s.does(2, cas("1", "3"));
    insta::assert_snapshot!("compare_and_set", story(&s.history, Model::CasRegister));
}

#[test]
fn two_compare_and_sets_from_one_value() {
    let mut s = Sketch::new();
    let [one, other] = ["a", "b"].map(|new| Function::CompareAndSet {
        expected: None,
        new: new.into(),
    });
    let (one, other) = (s.begin(0, one), s.begin(1, other));
    s.ok(one);
    s.ok(other);
    insta::assert_snapshot!("rival_updates", story(&s.history, Model::CasRegister));
}

#[test]
fn siblings_are_quoted_whole_and_traced_to_their_writes() {
    let mut s = Sketch::new();
    let siblings = ["written in the east", "written in the west"];
    s.does(0, write(siblings[0]));
    s.does(1, write(siblings[1]));
    let read = s.begin(2, Function::Read);
    let list = Value::List(siblings.map(Value::from).into());
    s.complete(read, Completion::Ok(Some(list)));
    insta::assert_snapshot!("siblings", story(&s.history, Model::Register));
}

#[test]
fn a_counter_that_lost_an_addition_and_a_queue_that_gave_twice() {
    let mut s = Sketch::new();
    for session in 0..3 {
        s.does(session, Function::Add(1));
    }
    let read = s.begin(3, Function::Read);
    s.complete(read, Completion::Ok(Some(Value::Int(2))));
    insta::assert_snapshot!("counter", story(&s.history, Model::Counter));
    let mut s = Sketch::new();
    s.does(0, Function::Enqueue("a".into()));
    s.does(0, Function::Enqueue("b".into()));
    for session in [1, 2] {
        let take = s.begin(session, Function::Dequeue);
        s.got(take, Some("a"));
    }
    insta::assert_snapshot!("queue", story(&s.history, Model::Queue));
}

#[test]
fn by_lines_in_the_order_of_sessions() {
    let mut s = Sketch::new();
    s.does(0, write("1"));
    s.does(1, write("2"));
    s.reads(2, Some("1"));
    s.reads(2, Some("2"));
    s.reads(3, Some("2"));
    s.reads(3, Some("1"));
    let lines: Vec<u64> = (0..s.history.len() as u64)
        .map(|place| 2 * place + 3)
        .collect();
    let setting = setting(Model::Register, Order::Session);
    let witness = told(&s.history, &setting, Clock::Lines(&lines));
    let story = format!("{}\n{}", witness.summary, witness.story.join("\n"));
    insta::assert_snapshot!("sessions_by_lines", story);
}

#[test]
fn a_lock_with_a_long_past_needs_two_operations() {
    for (last, reason) in [
        ([(0, Function::Acquire), (1, Function::Acquire)], "had held"),
        ([(0, Function::Acquire), (0, Function::Acquire)], "had held"),
        (
            [(1, Function::Release), (0, Function::Release)],
            "already released",
        ),
    ] {
        let mut s = Sketch::new();
        for session in [0, 1, 0, 1] {
            s.does(session, Function::Acquire);
            s.does(session, Function::Release);
        }
        if last[0].1 == Function::Release {
            s.does(1, Function::Acquire);
        }
        for (session, function) in last {
            s.does(session, function);
        }
        let setting = setting(Model::Lock, Order::RealTime);
        let witness = told(&s.history, &setting, Clock::Times);
        assert_eq!(witness.operations.len(), 2, "{:?}", witness.story);
        assert!(witness.story[2].contains(reason), "{:?}", witness.story);
    }
}

#[test]
fn a_pair_of_lock_operations_is_a_proof_only_if_the_oracle_agrees() {
    let (setting, mut proofs) = (setting(Model::Lock, Order::RealTime), 0);
    for seed in 0..2_000 {
        let history = histories::random(seed, Model::Lock, 5);
        if (history.operations()).any(|it| lock::core(&history, it.id).is_some()) {
            assert!(is_violated(&history, &setting), "seed {seed}");
            proofs += 1;
        }
    }
    assert!(proofs > 100, "{proofs}");
}

#[test]
fn a_wrong_total_comes_with_the_last_read_and_the_additions_since() {
    let mut s = Sketch::new();
    let read = |s: &mut Sketch, total| {
        let id = s.begin(0, Function::Read);
        s.complete(id, Completion::Ok(Some(Value::Int(total))));
        id
    };
    s.does(0, Function::Add(5));
    let good = read(&mut s, 5);
    let addition = s.does(0, Function::Add(2));
    let bad = read(&mut s, 9);
    let setting = setting(Model::Counter, Order::RealTime);
    let witness = told(&s.history, &setting, Clock::Times);
    assert_eq!(witness.operations, [good, addition, bad]);
}

#[test]
fn an_empty_result_that_is_always_legal_is_not_offered() {
    let mut s = Sketch::new();
    s.does(0, write("1"));
    s.does(0, write("2"));
    s.reads(1, Some("1"));
    let setting = Setting {
        null_read: NullRead::Any,
        ..setting(Model::Register, Order::RealTime)
    };
    let summary = told(&s.history, &setting, Clock::Times).summary;
    assert!(summary.contains("should have returned"), "{summary}");
    assert!(!summary.contains("nothing"), "{summary}");
}
