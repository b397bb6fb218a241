//! **Sequential consistency**: there is one order of all operations that keeps the order of every session and explains
//! what was returned.
//!
//! *Lamport, How to Make a Multiprocessor Computer That Correctly Executes Multiprocess Programs, IEEE Transactions on
//! Computers 28(9), 1979.* It asks what [linearizability](super::linearizable) asks, with the order of each session in the
//! place of real time: what one session does is in order, but another one may see it as late as it likes. An operation
//! comes before another one of its session that began after it had ended. One of unknown outcome comes after those that
//! ended before it began, and before nobody: its effect may come late.
//!
//! ```text
//!   alice   write x = 1  ├───┤
//!   bob                         read x, nothing  ├───┤      legal: bob's read comes first, although it began later
//!   bob                                                read x, 1  ├───┤    read x, nothing  ├───┤  ✗ nobody unsees
//! ```
//!
//! # How it is decided
//!
//! Keys can't be judged one by one: each of them may have an order of its own, and the orders may contradict each other
//! through the sessions (Herlihy and Wing 1990, section 3.3). To decide it is NP-complete even where it is known which
//! write every read returned (Gibbons and Korach 1997, theorem 4.9). So there are four steps, and only the last one is
//! an exhaustive search:
//!
//! 1. **An order that is there.** A linearizable history is sequentially consistent, by the same order; to look for it
//!    costs little, key by key.
//! 2. **An order by trial.** Where values are written once, each read tells which write it comes after. Then a [walk](greedy)
//!    through all operations that learns from its mistakes mostly finds an order in a few attempts, each of them linear.
//! 3. **What must come first.** What follows from these pairs [must hold in every order](forced): a cycle proves that there
//!    is none. This finds what is causally impossible, and more: it subsumes the patterns of causal consistency with
//!    convergence. If there is no cycle, an order that keeps to all that is known is tried for once more. Where deletes or
//!    repeated values make some reads ambiguous, [fewer rules](registers) apply, and no order is tried.
//! 4. **The search** of linearizability, with a list for each session instead of one for all, and with what must come
//!    first. It does not enter a place twice, and a key does not leave a value that is still asked for.
//!
//! A long history is first checked in growing prefixes, so an early violation costs about as much as the operations before it.
//!
//! The steps share the budget, past which the verdict is *undecided*. Where that happens: in histories of many sessions
//! that write and read the same few keys, whose values do not tell which write was read (repeated values, deletes,
//! counters, sets), and that are not linearizable.
//!
//! # What is returned
//!
//! A read may return what is written later in the file: nothing says that the sessions' clocks agree. So the culprit is
//! found thus: what ended up to some line has to be explained, and everything else may have happened, at any time that its
//! session allows. That demands more with every line. The culprit is the operation whose end was one demand too many.

mod forced;
mod greedy;
mod registers;
#[cfg(test)]
mod tests;

use crate::history::Place;

use super::linearizable::{
    Decision, Item, Judge, Kept, Looks, Precedence, explain, undecided, without_the_useless,
    witness,
};
use super::{Question, Ruling, Unsupported};

use forced::Forced;
use greedy::Greedy;
use registers::{Registers, Unfit};

/// Its name among the guarantees.
pub const NAME: &str = "sequential";

/// Whether the history is sequentially consistent. See the [module](self).
///
/// # Errors
/// When the model does not know a function or the shape of a value.
pub fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let mut judge = Judge::new(question.history, question.setting)?;
    let kept = judge.everything();
    let (decision, until) = match violated_prefix(&mut judge, &kept) {
        Some(until) => (Decision::Violated, until),
        None => (judge.judge(&kept, Precedence::Session), Place(u32::MAX)),
    };
    match decision {
        Decision::Holds => Ok(Ruling::from_witnesses(Vec::new(), judge.states)),
        Decision::Undecided(reason) => Ok(undecided(reason, judge.states)),
        Decision::Violated => {
            // The search for the culprit should cost about as much as the verdict did.
            let events = until.min(question.history.end()).0;
            let looks = Looks {
                until,
                states_max: LOOK_STATES_MIN + 2 * judge.states + share(events),
            };
            let impossible = explain(&mut judge, &kept, Precedence::Session, looks);
            let proof = witness(question.history, &impossible, &kept, Precedence::Session);
            Ok(Ruling::from_witnesses(vec![proof], judge.states))
        }
    }
}

/// The shortest prefix that is checked by itself, in events, and the factor by which prefixes grow.
const FIRST_PREFIX: u32 = 256;
const PREFIX_GROWTH: u32 = 4;

/// Each step of the search for the culprit may visit at least this many states.
const LOOK_STATES_MIN: u64 = 5_000;

/// The states that are enough for a prefix of this many events, if it is easy.
fn share(events: u32) -> u64 {
    8 * u64::from(events)
}

/// The end of a prefix that has no order, if one is found cheaply. All prefixes together are shorter than a third of the history.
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

/// Whether there is an order of what is kept that explains what was returned by `until`: the steps of the [module](self).
pub(super) fn decide(judge: &mut Judge<'_>, kept: &Kept, until: Place) -> Decision {
    if is_linearizable(judge, kept, until) {
        return Decision::Holds;
    }
    let items: Vec<Item> = judge.items(kept, Precedence::Session, until);
    let items = without_the_useless(items, judge.machine());
    let registers = match Registers::of(&items, judge.machine()) {
        Ok(registers) => registers,
        Err(Unfit::Impossible) => return Decision::Violated,
        Err(Unfit::OtherCalls) => return judge.search(&items, &[]),
    };
    // To learn what is forced costs more than a few walks, and mostly they are enough.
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

/// Looks for an order by trial, with a part of the budget.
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

/// Looks for an order that is there, with a part of the budget.
fn is_linearizable(judge: &mut Judge<'_>, kept: &Kept, until: Place) -> bool {
    let all = judge.budget.states;
    let part = all / 10;
    judge.budget.states = part;
    let decision = judge.judge_until(kept, Precedence::RealTime, until);
    let spent = part - judge.budget.states;
    judge.budget.states = all - spent;
    decision == Decision::Holds
}
