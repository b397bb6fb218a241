//! **Sequential consistency**: there is a single order of all operations that preserves each
//! session's order and explains every result.
//!
//! *Lamport, How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs,
//! IEEE Transactions on Computers 28(9), 1979.* This is [linearizability](super::linearizable) with
//! session order instead of real-time order. Each session's operations stay in order, but other
//! sessions may see them arbitrarily late. An operation precedes any operation of the same session
//! that began after it ended. An operation with an unknown outcome follows those that ended before
//! it began, but need not precede any operation, because it may take effect late.
//!
//! ```text
//!   alice   write x = 1  ├───┤
//!   bob                         read x, nothing  ├───┤      legal: bob's read comes first, although it began later
//!   bob                                                read x, 1  ├───┤    read x, nothing  ├───┤  ✗ goes back
//! ```
//!
//! # Algorithm
//!
//! Keys cannot be checked independently, because each may have a legal order of its own while those
//! orders contradict each other through the sessions (Herlihy and Wing 1990, section 3.3). The
//! problem is NP-complete even if the write that each read returned is known (Gibbons and Korach
//! 1997, theorem 4.9). The checker therefore has four steps, of which only the last is an
//! exhaustive search:
//!
//! 1. **Linearizability.** A linearizable history is sequentially consistent, with the same order.
//!    This is cheap to check, one key at a time.
//! 2. **A heuristic order.** If values are written only once, each read identifies the write that
//!    it follows. A [greedy walk](greedy) over all operations that learns from its mistakes then
//!    usually finds an order in a few attempts, each of which takes linear time.
//! 3. **Forced orderings.** The consequences of these read-write pairs [must hold in every
//!    order](forced), so a cycle proves that no order exists. This detects causally impossible
//!    histories and more, subsuming the patterns of causal consistency with convergence. If there
//!    is no cycle, the greedy walk is tried again with all known constraints. If deletes or
//!    repeated values make some reads ambiguous, [fewer rules](registers) apply, and the walk is
//!    skipped.
//! 4. **Exhaustive search.** This is the linearizability search, with one list per session instead
//!    of a single list, and with the forced orderings as constraints. It never visits a position
//!    twice, and never overwrites a value that a read still needs.
//!
//! A long history is first checked in growing prefixes, so an early violation costs about as much
//! as the operations before it.
//!
//! The steps share one budget, and the verdict is *undecided* if it runs out. This happens with
//! non-linearizable histories in which many sessions read and write the same few keys, and values
//! do not identify the write that was read (repeated values, deletes, counters and sets).
//!
//! # Finding the culprit
//!
//! A read may return a value that is written later in the file, because the sessions' clocks need
//! not agree. To find the culprit, the checker therefore requires an explanation only for the
//! operations that ended by a given line. Every other operation may have happened at any time that
//! its session allows. Each additional line strengthens the requirement. The culprit is the
//! operation whose completion first makes the requirement unsatisfiable.

mod forced;
mod greedy;
mod registers;
#[cfg(test)]
mod tests;

use crate::history::Place;

use super::linearizable::{
    CulpritLimits, Decision, Item, Judge, Kept, Precedence, explain, undecided,
    without_unneeded_updates, witness,
};
use super::{Question, Ruling, Unsupported};

use forced::Forced;
use greedy::Greedy;
use registers::{Registers, Unfit};

/// The name of this guarantee.
pub const NAME: &str = "sequential";

/// Checks whether the history is sequentially consistent. See the [module](self).
///
/// # Errors
/// Returns an error if the model does not support a function or the shape of a value.
pub fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let mut judge = Judge::new(question.history, question.setting)?;
    let kept = judge.everything();
    let (decision, until) = match violated_prefix(&mut judge, &kept) {
        Some(until) => (Decision::Violated, until),
        None => (judge.judge(&kept, Precedence::Session), Place(u32::MAX)),
    };
    match decision {
        Decision::Holds => Ok(Ruling::from_witnesses(Vec::new(), judge.states)),
        Decision::Undecided(reason) => Ok(undecided(reason.into(), judge.states)),
        Decision::Violated => {
            // The search for the culprit should cost about as much as the verdict did.
            let events = until.min(question.history.end()).0;
            let looks = CulpritLimits {
                until,
                states_max: LOOK_STATES_MIN + 2 * judge.states + share(events),
            };
            let impossible = explain(&mut judge, &kept, Precedence::Session, looks);
            let proof = witness(question.history, &impossible, &kept, Precedence::Session);
            Ok(Ruling::from_witnesses(vec![proof], judge.states))
        }
    }
}

/// The length in events of the shortest prefix that is checked separately. Each later prefix is
/// `PREFIX_GROWTH` times longer.
const FIRST_PREFIX: u32 = 256;
const PREFIX_GROWTH: u32 = 4;

/// The minimum budget, in states, for each step of the search for the culprit.
const LOOK_STATES_MIN: u64 = 5_000;

/// Returns a budget of states that is sufficient for an easy prefix of `events` events.
fn share(events: u32) -> u64 {
    8 * u64::from(events)
}

/// Returns the end of a prefix that has no legal order, if one can be found cheaply. The total
/// length of the prefixes tried is less than a third of the history.
fn violated_prefix(judge: &mut Judge<'_>, kept: &Kept) -> Option<Place> {
    let mut events = FIRST_PREFIX;
    while events <= judge.history.end().0 / PREFIX_GROWTH {
        match judge.judge_within(kept, Precedence::Session, Place(events), share(events)) {
            Decision::Violated => return Some(Place(events)),
            Decision::Holds | Decision::Undecided(_) => events *= PREFIX_GROWTH,
        }
    }
    None
}

/// Decides whether some order of the kept operations explains the results returned by `until`,
/// using the steps described in the [module](self).
pub(super) fn decide(judge: &mut Judge<'_>, kept: &Kept, until: Place) -> Decision {
    if is_linearizable(judge, kept, until) {
        return Decision::Holds;
    }
    let items: Vec<Item> = judge.items(kept, Precedence::Session, until);
    let items = without_unneeded_updates(items, judge.machine());
    let registers = match Registers::of(&items, judge.machine()) {
        Ok(registers) => registers,
        Err(Unfit::Impossible) => return Decision::Violated,
        Err(Unfit::OtherCalls) => return judge.search(&items, &[]),
    };
    // Computing the forced orderings costs more than a few greedy attempts, which are usually
    // enough.
    if registers.is_exact && finds_order(judge, &items, &registers, &registers.pairs, FEW_WALKS) {
        return Decision::Holds;
    }
    let forced = match forced::find(items.len(), &registers) {
        Some(Forced::Contradiction) => return Decision::Violated,
        Some(Forced::Pairs(pairs)) => pairs,
        None => registers.session_pairs().to_vec(),
    };
    let pairs = [&forced[..], &registers.pairs].concat();
    if registers.is_exact && finds_order(judge, &items, &registers, &pairs, MANY_WALKS) {
        return Decision::Holds;
    }
    judge.search(&items, &forced)
}

const FEW_WALKS: u64 = 12;
const MANY_WALKS: u64 = 240;

/// Looks for an order with the greedy walk, using part of the budget.
fn finds_order(
    judge: &mut Judge<'_>,
    items: &[Item],
    registers: &Registers,
    pairs: &[(u32, u32)],
    walks: u64,
) -> bool {
    let greedy = Greedy::new(items, registers, pairs);
    let (is_found, states) = greedy.finds_order(walks, judge.budget.states / 10);
    judge.spend(states);
    is_found
}

/// Looks for a linearizable order, using part of the budget.
fn is_linearizable(judge: &mut Judge<'_>, kept: &Kept, until: Place) -> bool {
    let all = judge.budget.states;
    let part = all / 10;
    judge.budget.states = part;
    let decision = judge.judge_until(kept, Precedence::RealTime, until);
    let spent = part - judge.budget.states;
    judge.budget.states = all - spent;
    decision == Decision::Holds
}
