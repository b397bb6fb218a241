//! **Linearizability**: every operation appears to take effect at a single instant between its
//! start and its end.
//!
//! The definition is from *Herlihy and Wing, Linearizability: A Correctness Condition for
//! Concurrent Objects, ACM TOPLAS 12(3), 1990.* A history is linearizable if its operations can be
//! put in a single order such that:
//! - an operation that ended before another began comes first, and
//! - each operation returned what the [model](super::models) returns in that order.
//!
//! Failed operations are not part of the order. An operation with an unknown outcome (info, or
//! still open at the end) may be omitted, or placed anywhere after its start. There is no upper
//! limit, because a lost request can take effect at any later time.
//!
//! ```text
//!   write 1  ├─────┤
//!   write 2      ├───────────────┤            Read 2 shows that write 2 has taken effect, yet the later read 1
//!   read 2          ├────┤                    returns the older value. No order explains the second read.
//!   read 1                   ├────┤  ✗        It is the culprit, because a valid order exists without it.
//! ```
//!
//! # Algorithms
//!
//! Each key is checked separately, because a history is linearizable if and only if the sub-history
//! of each object is (theorem 1, *locality*). The keys share one budget, and no key is searched
//! beyond the position of the [earliest violation](earliest) found in another key.
//!
//! **Registers whose values are each written once** need no search. Their [`zones`] decide the
//! question in O(n log n) time, regardless of the number of clients. This covers all simulated
//! workloads without deletes.
//!
//! **Queues whose elements are each enqueued once** need no search either. The start and end times
//! of each element's enqueue and dequeue decide the question in O(n log n) time, for both
//! [FIFO](fifo) and unordered queues.
//!
//! **Everything else** is [searched](search). Deciding whether a valid order exists is NP-complete
//! (Gibbons and Korach 1997). The search is exponential in the number of overlapping operations,
//! but linear in the total number as long as few overlap. It uses the algorithm of Wing and Gong
//! (*Testing and Verifying Concurrent Objects*, Journal of Parallel and Distributed Computing
//! 17, 1993) with Lowe's memoisation (*Testing for Linearizability*, Concurrency and Computation
//! 29(4), 2017).
//!
//! The starts and ends of all operations form one chronological list. Any operation that starts
//! before the first end in the list can be linearized next, and is then removed from the list. If
//! the search reaches the first end and no operation can be linearized, it backtracks and restores
//! the removed operations. It never revisits a *configuration*, which consists of the remaining
//! operations and the state.
//!
//! This implementation adds the following optimisations, each of which is justified in the code:
//! - Read-only operations that can be linearized now *are* linearized now, all at once, and are
//!   never tried elsewhere.
//! - Among indistinguishable operations, only the most urgent is tried.
//! - Optional operations are tried last, and only if a remaining operation requires their effect.
//!   If two configurations differ only in the optional operations used, the one that used fewer
//!   makes the other redundant.
//! - A register's value is not overwritten if it is still required and no operation can restore it.
//! - A text, set or counter does not grow beyond what a later read returned, unless an operation
//!   can shrink it before that read.
//!
//! The last two make valid histories with many clients easy to check, and invalid histories quick
//! to reject.
//!
//! **The budget** limits the number of configurations visited and the bytes of memoised data, but
//! never time, so a verdict does not depend on the machine. If the budget is exceeded, the verdict
//! is *undecided*.
//!
//! # Results
//!
//! The culprit is the first operation whose completion makes the history non-linearizable. The
//! operations that ended before it have a valid order (those still open may have had any outcome),
//! but no valid order includes it. It is found by binary search, which is sound because each
//! completion only adds a constraint. The culprit's result is then removed, and the search runs
//! through all orders again to find what it could have returned.
//!
//! [`judge`] is the entry point for checking part of a history. Each retained operation either
//! definitely happened, or may have happened by its end, or may have happened at any time after its
//! start. Making an operation optional only removes constraints, so it can never create a false
//! violation.

mod earliest;
mod explain;
mod fifo;
mod item;
mod judge;
mod links;
mod memo;
mod product;
mod search;
#[cfg(test)]
mod tests;
mod zones;

use seedbed_text::Text;

pub(super) use explain::{CulpritLimits, explain, witness};
pub(super) use item::{Duty, Item, without_unneeded_updates};
pub(super) use judge::{Decision, Judge, Kept, Precedence};

use crate::history::OperationId;

use explain::explain_culprit;

use super::{Finding, InitialState, Model, Order, Question, Ruling, Unsupported};

/// The name of this guarantee.
pub const NAME: &str = "linearizable";

/// Checks whether the history is linearizable. See the [module](self).
///
/// # Errors
/// Returns an error if the model does not support a function or the shape of a value.
pub fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let setting = question.setting;
    let is_plain = setting.model == Model::Register
        && setting.order == Order::RealTime
        && (setting.initial_state == InitialState::Given && setting.initial.is_none());
    if is_plain && zones::prove_linearizable(question.history) {
        return Ok(Ruling::from_witnesses(Vec::new(), 0));
    }
    let mut judge = Judge::new(question.history, question.setting)?;
    if question.setting.order == Order::Session {
        let reason = "the history has only the order of its sessions, and this is about real time";
        return Ok(undecided(reason.into(), 0));
    }
    let keys = by_key(&judge);
    let keys: Vec<&Kept> = keys.iter().map(Vec::as_slice).collect();
    let falls = earliest::find(&mut judge, &keys);
    let Some((key, culprit)) = falls.first else {
        return Ok(match falls.unclear {
            Some(reason) => undecided(reason, judge.states),
            None => Ruling::from_witnesses(Vec::new(), judge.states),
        });
    };
    let by = Precedence::RealTime;
    let impossible = explain_culprit(&mut judge, keys[key], by, culprit);
    let proof = witness(question.history, &impossible, keys[key], by);
    let mut ruling = Ruling::from_witnesses(vec![proof], judge.states);
    ruling.count(falls.count);
    Ok(ruling)
}

/// Returns an undecided ruling with the given reason.
pub(super) fn undecided(reason: Text, states: u64) -> Ruling {
    Ruling {
        finding: Finding::Undecided(reason),
        states,
    }
}

/// Groups the operations by key.
fn by_key(judge: &Judge<'_>) -> Vec<Vec<(OperationId, Duty)>> {
    let mut keys = vec![Vec::new(); judge.history.key_count()];
    for (id, duty) in judge.everything() {
        keys[judge.history.key_id(id).0 as usize].push((id, duty));
    }
    keys
}
