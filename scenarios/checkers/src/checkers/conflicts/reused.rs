//! **No reused number**: a store never assigns the same generated number twice.
//!
//! A client that receives such a number (from `AUTO_INCREMENT`, a serial column or a sequential
//! node) records it elsewhere, such as in a cache, another database or a letter. If the store
//! assigns the number again, everything recorded under it refers to the wrong object. Typically, an
//! acknowledged creation is lost in a failover and the new leader continues counting from its own
//! state (GitHub, September 2012).
//!
//! The check uses only the history. It looks for two acknowledged creations under the same key that
//! returned the same number, and does not consider whether either was lost. It takes O(n log n)
//! time.

use seedbed_ordered::{SortSlice, SortedMap};
use seedbed_text::text;

use crate::history::{Function, Operation, OperationId};

use super::super::story::{object, quote_option, tell};
use super::super::{Question, Ruling, Unsupported, Witness};

/// Checks that no generated number was assigned twice. See the [module](self).
pub(in crate::checkers) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let history = question.history;
    let is_creation = |function: &Function| matches!(function, Function::Create(_));
    let created = history.operations().filter(|it| is_creation(&it.function));
    let mut created: Vec<OperationId> = created.filter(|it| it.is_ok()).map(|it| it.id).collect();
    if created.is_empty() {
        return Ok(Ruling::undecided("nothing was created"));
    }
    created.order_by_key(|id| history.completed(*id));
    let mut firsts = SortedMap::new();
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
        text!(
            "Both are number {number} in {}, so references to one now point to the other: no-reused-number is violated.",
            object(other)
        ),
    ];
    let value = |operation: &Operation| quote_option(operation.function.argument().as_ref());
    let summary = text!(
        "{} and {} were both given number {number} in {}",
        value(one),
        value(other),
        object(other)
    );
    let at = other.completed.as_ref().expect("it was acknowledged").at;
    Witness::new(history, vec![first, second], at, summary, story)
}
