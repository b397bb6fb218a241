//! Tests of the conflict checkers. Each checker must detect injected anomalies, accept legal
//! histories, and report the histories that it cannot check.

mod objects;
mod reused;
mod split_brain;
mod whole_values;

use super::{ask, holding, list, why};
use crate::checkers::{Setting, Verdict};
use crate::history::Value;
use crate::history::sketch::Sketch;

/// Returns a checker's verdict on a history in which the replicas end with these values for `x`.
fn judged(check: &str, sketch: &Sketch, held: &[Option<Value>]) -> Verdict {
    let state = holding(held);
    ask(check, &sketch.history, Some(&state), &Setting::default())
}

/// Returns a checker's verdict on a history whose final contents are unknown.
fn alone(check: &str, sketch: &Sketch) -> Verdict {
    ask(check, &sketch.history, None, &Setting::default())
}

/// Returns the numbers of the operations in the witness.
fn operations(verdict: &Verdict) -> Vec<u32> {
    let witness = verdict.witness().expect("it falls");
    witness.operations.iter().map(|id| id.0).collect()
}
