//! Witnesses, which reduce a history that violates a guarantee to the few operations that prove the
//! violation, and explain how those operations prove it.
//!
//! A bare verdict of "not linearizable" for 100,000 operations is of little use. A useful report
//! shows the point at which the history became impossible, with as little context as is needed:
//!
//! ```text
//!   line 3   process 0 writes x = 1; acknowledged at line 4          a witness: operations of the history ...
//!   line 7   process 1 writes x = 2; acknowledged at line 9
//!   line 12  process 3 reads x and gets 1 at line 13                 ... the culprit last ...
//!   2 had replaced 1 before the read began; the read should have     ... and why no order explains them
//!   returned 2.
//! ```
//!
//! # What a witness proves
//!
//! Operations cannot simply be deleted. A history that lacks the write of a value that was read
//! violates nearly every guarantee, and proves nothing. A witness therefore makes no claim about
//! the operations that it omits. **A witness violates its guarantee no matter how the omitted
//! operations are restored.** An omitted update may have taken effect at any time after its
//! invocation, in a session of its own, or not at all, and its result is ignored. An omitted read
//! is simply absent ([`project`]). What really happened to the omitted operations is one of these
//! possibilities, so the whole history violates the guarantee too. (Failed operations never
//! happened, and are never in a core. A witness adds a failed update if the culprit saw its value.)
//!
//! Under this definition, violation is *monotone*: an order that explains a set of operations also
//! explains any subset. This has three consequences.
//!
//! 1. **The culprit is well defined.** There is a first position at which the completed operations
//!    violate the guarantee however everything else is restored. The culprit is the operation that
//!    ends there. Until then, the store could still have been correct. Every witness drawn from the
//!    operations completed by then includes the culprit. It is found by bisection, or with two
//!    checks if the checker has already named it.
//! 2. **Windows are enough.** The last 2, 4, 8, … operations that ended before the culprit are
//!    checked, along with the updates whose values they saw, until they violate the guarantee
//!    ([`search`]). Once the culprit is known, the work depends on the length of the story rather
//!    than of the history, even with 100,000 operations.
//! 3. **The result is minimal.** Delta debugging (`search::ddmin`, which also shrinks scenarios)
//!    removes parts of the window until no single operation can be removed. By monotonicity, no
//!    group of operations can be removed either.
//!
//! The method is generic. It works with any [`Check`], which receives each sub-history as an
//! ordinary history. The checks share a budget of states and events. A sub-history that is
//! undecided within the budget counts as not violating the guarantee, which keeps witnesses sound.
//! [`Core::is_minimal`] reports whether any of the final checks was undecided.
//!
//! # Legal results
//!
//! If the culprit returned a result, alternative results are checked together with all operations
//! that ended before it ([`legal`]). Those for which the guarantee holds are reported as what it
//! should have returned.
//!
//! # Limitations
//!
//! A witness is minimal but not necessarily the smallest, so another witness may have fewer
//! operations. Checkers that examine the replicas' final contents (convergence and durability) need
//! only one or two operations as proof, and do not use this module. Most violations of a lock have
//! a shorter proof of another kind ([`lock`]).

mod legal;
mod lock;
mod project;
mod reason;
mod relevance;
mod search;
#[cfg(test)]
mod tests;

use crate::history::{Function, History, Operation, OperationId, Value};

use super::fingerprint::Fingerprints;
use super::story::{Clock, StoryFormat, describe_in_story, describe_with_clock, tell, values};
use super::unwritten::failed_source;
use super::{Check, InitialState, Model, Order, Question, Witness, linearizable, sequential};
use reason::Explanation;
use search::CoreSearch;

/// The guarantees whose checkers search for an order. These checkers can report only that no order
/// exists, with no better explanation.
const SEARCHED: [&str; 2] = [linearizable::NAME, sequential::NAME];

/// A minimal set of operations that proves a violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Core {
    /// The operations in order of invocation, except that the offending operation comes last. If
    /// any operation is removed, the remaining ones no longer prove a violation.
    pub operations: Vec<OperationId>,
    /// The results that were tried and that the offending operation could legally have returned.
    /// `None` stands for an absent value. The list is empty if the operation has no result that
    /// could have differed.
    pub legal: Vec<Option<Value>>,
    /// Whether there may be more legal results than those that were tried.
    pub more_legal: bool,
    /// Whether it is certain that no operation can be removed. This is false if the budget ran out.
    pub is_minimal: bool,
    /// The number of events and states that were examined.
    pub cost: u64,
}

impl Core {
    /// Returns the operation that made the history impossible.
    ///
    /// # Panics
    /// Never panics, because a core always has at least one operation.
    pub fn culprit(&self) -> OperationId {
        *self.operations.last().expect("a core has a culprit")
    }
}

/// See [`CoreSearch::core`].
#[cfg(test)]
pub(crate) fn minimise(
    question: &Question<'_>,
    check: Check,
    hint: &[OperationId],
) -> Option<Core> {
    CoreSearch::new(question, check).core(hint)
}

/// Reduces a violation found by `check` to a minimal set of operations, and explains it. The
/// explanation has one sentence per operation, followed by the reason why no order explains the
/// operations. `guarantee` is the name of the guarantee. A violation that cannot be reduced keeps
/// the checker's own explanation.
pub fn explain(
    question: &Question<'_>,
    guarantee: &str,
    check: Check,
    found: &Witness,
    clock: Clock<'_>,
) -> Witness {
    let mut bench = CoreSearch::for_guarantee(question, guarantee, check);
    let (history, setting) = (question.history, question.setting);
    let is_timed_lock = setting.model == Model::Lock
        && setting.order == Order::RealTime
        && guarantee == linearizable::NAME;
    let named = found.operations.last().filter(|_| is_timed_lock);
    let pair = named.and_then(|culprit| lock::core(history, *culprit));
    let Some(core) = pair.or_else(|| bench.core(&found.operations)) else {
        return retell(question, found, clock);
    };
    let culprit = history.operation(core.culprit());
    let failed = (setting.initial_state == InitialState::Given)
        .then(|| failed_source(history, culprit, setting.initial.as_ref()))
        .flatten();
    let mut operations = core.operations.clone();
    if let Some(failed) = failed {
        let before = operations[..operations.len() - 1].partition_point(|&id| id < failed);
        operations.insert(before, failed);
    }
    if let [_] = operations[..] {
        operations.splice(..0, basis_of_total(history, culprit));
    }
    let shown = operations
        .iter()
        .flat_map(|&id| values(history.operation(id)))
        .chain(core.legal.iter().flatten());
    let format = &StoryFormat::new(clock, shown);
    let judge = bench.judge_of(&core.operations);
    let explanation = Explanation {
        question,
        guarantee,
        core: &core,
        judge: judge.as_deref(),
        failed,
        format,
    };
    let story = operations
        .iter()
        .map(|&id| describe_in_story(history, id, format))
        .chain(explanation.reasons())
        .collect();
    let at = culprit.completed.as_ref().map_or(found.at, |c| c.at);
    Witness::new(history, operations, at, explanation.summary(), story)
}

/// Returns the operations from which the total that a counter's read should have returned follows:
/// the last read before it, and the latest additions since.
fn basis_of_total(history: &History, read: &Operation) -> Vec<OperationId> {
    const ADDITIONS_MAX: usize = 8;
    let is_related = |it: &&Operation| it.key == read.key && it.id != read.id && !it.is_fail();
    let related = || history.operations().filter(is_related);
    let ends_before = |it: &Operation, other| {
        it.is_ok() && history.completed(it.id) < Some(history.invoked(other))
    };
    let last = related().rfind(|it| it.function == Function::Read && ends_before(it, read.id));
    let mut additions = Vec::from_iter(related().filter(|it| {
        matches!(it.function, Function::Add(_))
            && Some(history.invoked(it.id)) < history.completed(read.id)
            && last.is_none_or(|last| !ends_before(it, last.id))
    }));
    if read.function != Function::Read
        || !related().any(|it| matches!(it.function, Function::Add(_)))
    {
        return Vec::new();
    }
    additions.drain(..additions.len().saturating_sub(ADDITIONS_MAX));
    search::sorted(last.into_iter().chain(additions).map(|it| it.id))
}

/// Returns the checker's own account of the violation, with times expressed according to `clock`.
pub(crate) fn retell(question: &Question<'_>, found: &Witness, clock: Clock<'_>) -> Witness {
    let mut found = found.clone();
    if clock == Clock::Times {
        return found;
    }
    let mut lines = found.story.clone();
    lines.extend(
        found
            .operations
            .iter()
            .map(|&id| tell(question.history, id)),
    );
    let fingerprints =
        Fingerprints::of(question.history, &found.operations, &lines).unwrap_or_default();
    for &id in &found.operations {
        let told = fingerprints.remove_unneeded(&tell(question.history, id));
        for line in found.story.iter_mut().filter(|line| **line == told) {
            *line = fingerprints.remove_unneeded(&describe_with_clock(question.history, id, clock));
        }
    }
    found
}
