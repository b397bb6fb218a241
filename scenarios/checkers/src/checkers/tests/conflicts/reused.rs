//! Tests of the numbers that a store assigns.

use super::{alone, operations, why};
use crate::history::sketch::Sketch;
use crate::history::{Completion, Function, OperationId, Value};

const CHECK: &str = "no-reused-number";

fn creates(s: &mut Sketch, key: &str, user: u32, number: i64) -> OperationId {
    let id = s.begin_at(key, user, Function::Create(format!("u{user}").into()));
    s.complete(id, Completion::Ok(Some(Value::Int(number))));
    id
}

#[test]
fn a_number_that_is_given_twice_is_reused() {
    let mut s = Sketch::new();
    creates(&mut s, "users", 0, 1);
    creates(&mut s, "users", 1, 2);
    creates(&mut s, "users", 2, 2);
    let fell = alone(CHECK, &s);
    assert_eq!(operations(&fell), [1, 2]);
    let witness = fell.witness().expect("it falls");
    assert_eq!(
        witness.summary,
        "\"u1\" and \"u2\" were both given number 2 in users"
    );
}

#[test]
fn numbers_of_other_things_and_of_refused_ones_are_no_matter() {
    let mut s = Sketch::new();
    creates(&mut s, "users", 0, 1);
    creates(&mut s, "orders", 1, 1);
    creates(&mut s, "users", 0, 2);
    let refused = s.begin_at("users", 2, Function::Create("late".into()));
    s.fail(refused);
    assert_eq!(alone(CHECK, &s).holds(), Some(true));
    assert_eq!(why(&alone(CHECK, &Sketch::new())), "nothing was created");
}
