//! **No reused number**: what a store names by a number of its own choice is the only one of that name, for all time.
//!
//! Whoever gets such a number (`AUTO_INCREMENT`, a serial, a sequential node) writes it down elsewhere: in a cache, in another database,
//! in a letter. When a store gives it once more, all that was kept under it belongs to the wrong one. The usual way to it: an
//! acknowledged creation is lost in a failover, and the next leader counts on from what it has (GitHub, September 2012).
//!
//! By the history alone: two acknowledged creations under one key that returned one number. Which of the two was lost, and whether any was,
//! is not asked. O(n log n).

use std::collections::BTreeMap;

use crate::history::{Function, Operation, OperationId};

use super::super::story::{object, quote_option, tell};
use super::super::{Question, Ruling, Unsupported, Witness};

/// See the [module](self).
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let is_creation = |function: &Function| matches!(function, Function::Create(_));
    let created = history.operations().filter(|it| is_creation(&it.function));
    let mut created: Vec<OperationId> = created.filter(|it| it.is_ok()).map(|it| it.id).collect();
    if created.is_empty() {
        return Ok(Ruling::undecided("nothing was created".to_owned()));
    }
    created.sort_by_key(|id| history.completed(*id));
    let mut firsts = BTreeMap::new();
    let mut witnesses = Vec::new();
    for id in created {
        let operation = history.operation(id);
        let name = (history.key_id(id), operation.returned());
        match firsts.get(&name) {
            None => {
                firsts.insert(name, id);
            }
            Some(&first) => witnesses.push(told(question, first, id)),
        }
    }
    Ok(Ruling::from_witnesses(witnesses, 0))
}

fn told(question: &Question<'_>, first: OperationId, second: OperationId) -> Witness {
    let history = question.history;
    let (one, other) = (history.operation(first), history.operation(second));
    let number = quote_option(other.returned());
    let story = vec![
        tell(history, first),
        tell(history, second),
        format!(
            "Both are number {number} in {}, so references to one now point to the other: no-reused-number is violated.",
            object(other)
        ),
    ];
    let value = |operation: &Operation| quote_option(operation.function.argument().as_ref());
    let summary = format!(
        "{} and {} were both given number {number} in {}",
        value(one),
        value(other),
        object(other)
    );
    let at = other.completed.as_ref().expect("it was acknowledged").at;
    Witness::new(history, vec![first, second], at, summary, story)
}
