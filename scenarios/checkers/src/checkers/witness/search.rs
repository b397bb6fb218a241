//! The search for a minimal set of operations that proves a violation. It finds the culprit,
//! selects a sufficient window of earlier operations, and then removes all unnecessary operations.

use std::cmp::Reverse;

use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_sim::ddmin;

use crate::checkers::{Budget, Check, Finding, Question, Setting, Witness};
use crate::history::{Function, History, KeyId, Operation, OperationId, Place, Value};

use super::project::{SubHistory, project};
use super::relevance::Updates;
use super::{Core, SEARCHED};

/// The state of a search for a `Core` in one history, including the cost so far.
pub(super) struct CoreSearch<'a> {
    pub(super) question: &'a Question<'a>,
    check: Check,
    pub(super) updates: Updates<'a>,
    /// The settings for checking sub-histories. Their budget is reduced so that no single check can
    /// use up the total budget.
    setting: Setting,
    pub(super) cost: u64,
    cost_max: u64,
    /// Whether each sub-history gets only the budget for [a few passes](few_passes).
    is_hurried: bool,
}

/// A checker's verdict on a sub-history.
#[derive(Debug)]
pub(super) enum SubVerdict {
    /// The sub-history violates the guarantee no matter how the omitted operations are restored.
    Violated(Box<Witness>),
    Explained,
    Undecided,
}

impl SubVerdict {
    pub(super) fn is_violated(&self) -> bool {
        matches!(self, Self::Violated(_))
    }
}

/// The divisor that limits each sub-history to a fraction of the budget.
const SHARE: u64 = 16;
/// The number of passes over the whole history that the total cost limit allows for.
const PASSES_MAX: u64 = 24;
/// The maximum number of operations in a usable hint. A longer hint is too vague to help in finding
/// the `Core`.
const HINT_MAX: usize = 64;

impl<'a> CoreSearch<'a> {
    pub(super) fn new(question: &'a Question<'a>, check: Check) -> Self {
        let budget = question.setting.budget;
        let share = Budget {
            states: (budget.states / SHARE).max(1),
            bytes: budget.bytes,
        };
        let setting = Setting {
            budget: share,
            ..question.setting.clone()
        };
        let events = question.history.len() as u64;
        Self {
            question,
            check,
            updates: Updates::new(question.history, question.setting),
            setting,
            cost: 0,
            cost_max: (budget.states / 2).saturating_add(events.saturating_mul(PASSES_MAX)),
            is_hurried: false,
        }
    }

    /// Creates the search for a guarantee from the catalogue. A checker that does not search for an
    /// order enumerates the updates that ambiguous reads may have seen. This enumeration exhausts
    /// any budget in all but tiny sub-histories, so such a checker is stopped early.
    pub(super) fn for_guarantee(question: &'a Question<'a>, guarantee: &str, check: Check) -> Self {
        let history = question.history;
        let has_ambiguous_reads = history.first_repeated_write().is_some()
            || history
                .operations()
                .any(|it| it.function == Function::Delete);
        Self {
            is_hurried: has_ambiguous_reads && !SEARCHED.contains(&guarantee),
            ..Self::new(question, check)
        }
    }

    /// Checks the sorted operations in `kept`, allowing all other operations to be restored in any
    /// way.
    pub(super) fn verdict(&mut self, kept: &[OperationId]) -> SubVerdict {
        let optional = self.updates.relevant(kept, None);
        self.ask(&project(self.question.history, kept, &optional, None))
    }

    /// Checks the operations in `kept` as `verdict` does, but with one of them replaced by `changed`.
    pub(super) fn verdict_if(&mut self, kept: &[OperationId], changed: &Operation) -> SubVerdict {
        let optional = self.updates.relevant(kept, Some(changed));
        self.ask(&project(
            self.question.history,
            kept,
            &optional,
            Some(changed),
        ))
    }

    fn ask(&mut self, sub: &SubHistory) -> SubVerdict {
        if self.cost >= self.cost_max {
            return SubVerdict::Undecided;
        }
        let mut setting = self.setting.clone();
        if self.is_hurried {
            setting.budget.states = setting.budget.states.min(few_passes(&sub.history));
        }
        let question = Question {
            history: &sub.history,
            setting: &setting,
            finals: None,
            at: self.question.at,
        };
        let ruled = (self.check)(&question);
        self.cost += sub.history.len() as u64;
        let Ok(ruling) = ruled else {
            return SubVerdict::Undecided;
        };
        self.cost += ruling.states;
        match ruling.finding {
            Finding::Holds => SubVerdict::Explained,
            Finding::Undecided(_) => SubVerdict::Undecided,
            Finding::Violated { first, .. } => SubVerdict::Violated(first),
        }
    }

    /// Returns the checker's own witness for the operations in `core`, if the checker finds a
    /// violation in them.
    pub(super) fn judge_of(&mut self, core: &[OperationId]) -> Option<Box<Witness>> {
        match self.verdict(&sorted(core.iter().copied())) {
            SubVerdict::Violated(witness) => Some(witness),
            SubVerdict::Explained | SubVerdict::Undecided => None,
        }
    }

    /// Returns a minimal set of operations that proves a violation found by the check. `hint` lists the
    /// operations in the checker's own proof, with the culprit last. Returns `None` if the check finds no
    /// violation within the budget, or relies on the replicas' final contents.
    pub(super) fn core(&mut self, hint: &[OperationId]) -> Option<Core> {
        let (scope, until, mut window) = self.scopes(hint).into_iter().find_map(|scope| {
            let (until, window) = self.culprit(&scope, hint)?;
            Some((scope, until, window))
        })?;
        let culprit = scope[until];
        // Reads are dropped first, because the write of a value is more informative than another
        // read of it.
        window.order_by_key(|&id| {
            let said_at = Reverse(self.constraint_position(id));
            (!self.question.history.operation(id).is_update(), said_at)
        });
        let rest = ddmin::fewest(window, &mut |count, make| {
            (0..count).find(|&index| self.verdict(&with(make(index), culprit)).is_violated())
        });
        let is_minimal = self.is_minimal(&rest, culprit);
        let (legal, more_legal) = self.legal(&scope[..=until], &rest, culprit);
        let operations = sorted(rest.iter().copied()).into_iter().chain([culprit]);
        Some(Core {
            operations: operations.collect(),
            legal,
            more_legal,
            is_minimal,
            cost: self.cost,
        })
    }

    /// Returns successively wider scopes to search: the key of the hint's culprit, all keys in the
    /// hint, and all keys. Each scope lists its informative operations, sorted by `said_at`. A
    /// wider scope is needed only if the narrower ones prove nothing.
    fn scopes(&self, hint: &[OperationId]) -> Vec<Vec<OperationId>> {
        let history = self.question.history;
        let of_hint: SortedSet<KeyId> = hint.iter().map(|&id| history.key_id(id)).collect();
        let of_culprit = hint.last().map(|&id| SortedSet::from([history.key_id(id)]));
        let all: SortedSet<KeyId> = (0..history.key_count() as u32).map(KeyId).collect();
        let mut scopes: Vec<SortedSet<KeyId>> = Vec::new();
        for keys in of_culprit.into_iter().chain([of_hint, all]) {
            if !keys.is_empty() && !scopes.contains(&keys) {
                scopes.push(keys);
            }
        }
        let operations = |keys: SortedSet<KeyId>| {
            let in_keys = |operation: &&Operation| keys.contains(&history.key_id(operation.id));
            let speaking = history.operations().filter(in_keys).filter(says_something);
            let mut scope: Vec<OperationId> = speaking.map(|operation| operation.id).collect();
            scope.order_by_key(|&id| self.constraint_position(id));
            scope
        };
        scopes.into_iter().map(operations).collect()
    }

    /// Returns the position at which an operation constrains the history. This is its end if it
    /// succeeded, and its start otherwise.
    fn constraint_position(&self, id: OperationId) -> Place {
        let history = self.question.history;
        let ended = history.operation(id).is_ok().then(|| history.completed(id));
        ended.flatten().unwrap_or_else(|| history.invoked(id))
    }

    /// Returns the index in `scope` of the operation whose end made the history impossible, and a
    /// sufficient window of earlier operations. Returns `None` if the scope has no violation.
    fn culprit(
        &mut self,
        scope: &[OperationId],
        hint: &[OperationId],
    ) -> Option<(usize, Vec<OperationId>)> {
        // A checker that names a culprit is usually right, so it is enough to find a window and
        // check all earlier operations once.
        let index_of = |id: &OperationId| scope.iter().position(|other| other == id);
        let named = hint.last().and_then(index_of);
        let window = named.and_then(|index| self.window(&scope[..=index], hint));
        let (mut explained, mut violated) = match (named, window) {
            (Some(index), Some(window)) => {
                if !self.violates_until(scope, index) {
                    return Some((index, window));
                }
                (0, index)
            }
            (named, _) => {
                if !self.violates_until(scope, scope.len()) {
                    return None;
                }
                (named.map_or(0, |index| index + 1), scope.len())
            }
        };
        while explained + 1 < violated {
            let middle = explained + (violated - explained) / 2;
            if self.violates_until(scope, middle) {
                violated = middle;
            } else {
                explained = middle;
            }
        }
        let index = violated.checked_sub(1)?;
        let window = self.window(&scope[..=index], hint)?;
        Some((index, window))
    }

    fn violates_until(&mut self, scope: &[OperationId], count: usize) -> bool {
        self.verdict(&sorted(scope[..count].iter().copied()))
            .is_violated()
    }

    /// Returns operations that violate the guarantee together with the last operation in `until`.
    /// Uses the hint if that is enough, and otherwise as many of the most recent operations as are
    /// needed.
    fn window(&mut self, until: &[OperationId], hint: &[OperationId]) -> Option<Vec<OperationId>> {
        let (&culprit, before) = until.split_last()?;
        let is_before = |id: &OperationId| {
            let place = self.constraint_position(*id);
            before
                .binary_search_by_key(&place, |&other| self.constraint_position(other))
                .is_ok()
        };
        // A long hint is not useful.
        let hint = hint.iter().take(HINT_MAX + 1).copied();
        let hinted: Vec<OperationId> = hint.filter(is_before).collect();
        if hinted.len() <= HINT_MAX && self.verdict(&with(hinted.clone(), culprit)).is_violated() {
            return Some(hinted);
        }
        let mut count = 1;
        loop {
            let near: Vec<OperationId> = before.iter().rev().take(count).copied().collect();
            let window = self.with_sources(near, culprit, before);
            if self.verdict(&with(window.clone(), culprit)).is_violated() {
                return Some(window);
            }
            if count >= before.len() {
                return None;
            }
            count *= 2;
        }
    }

    /// Returns the operations in `near`, followed by the earlier updates whose values they or the
    /// culprit saw.
    fn with_sources(
        &self,
        near: Vec<OperationId>,
        culprit: OperationId,
        before: &[OperationId],
    ) -> Vec<OperationId> {
        let history = self.question.history;
        let mut known: SortedSet<OperationId> = near.iter().copied().chain([culprit]).collect();
        let last = before.last().map(|&id| self.constraint_position(id));
        let mut window = near;
        let mut index = 0;
        // The added updates may have sources too.
        let mut next = Some(culprit);
        while let Some(id) = next {
            for value in seen(history.operation(id)) {
                let sources = self.updates.of(history.key_id(id), value);
                // If many updates produce the same value, take only the last few.
                let in_time = |id: &&OperationId| Some(self.constraint_position(**id)) <= last;
                for &source in sources.iter().rev().filter(in_time).take(4) {
                    if known.insert(source) {
                        window.push(source);
                    }
                }
            }
            next = window.get(index).copied();
            index += 1;
        }
        window
    }

    /// Returns whether every operation in `rest` is definitely needed.
    fn is_minimal(&mut self, rest: &[OperationId], culprit: OperationId) -> bool {
        (0..rest.len()).all(|left_out| {
            let mut others = rest.to_vec();
            others.remove(left_out);
            matches!(self.verdict(&with(others, culprit)), SubVerdict::Explained)
        })
    }
}

/// Returns a budget of about three passes over the history for each session that reads. This is
/// enough for the most expensive checker that does not search, and for trying all choices in a tiny
/// history.
fn few_passes(history: &History) -> u64 {
    const STATES_MIN: usize = 2_000;
    let reads = history.operations().filter(|it| !it.is_update());
    let readers: SortedSet<_> = reads.map(|it| it.session).collect();
    (STATES_MIN + 3 * (readers.len() + 1) * history.operation_count()) as u64
}

/// Returns whether an operation is informative, meaning that it succeeded or is an update that may
/// have taken effect.
fn says_something(operation: &&Operation) -> bool {
    operation.is_ok() || operation.is_update() && !operation.is_fail()
}

/// Returns the values that, according to an operation, its key held.
fn seen(operation: &Operation) -> Vec<Option<&Value>> {
    let mut values = Vec::new();
    if let Function::CompareAndSet { expected, .. } = &operation.function {
        values.push(expected.as_ref());
    }
    if operation.is_ok() && (!operation.is_update() || operation.function == Function::Dequeue) {
        let returned = operation.returned();
        values.extend(
            returned
                .and_then(Value::as_list)
                .unwrap_or_default()
                .iter()
                .map(Some),
        );
        values.push(returned);
    }
    if let Function::Contains(element) = &operation.function {
        values.push(Some(element));
    }
    values
}

/// Returns `operations` and the culprit, sorted.
fn with(mut operations: Vec<OperationId>, culprit: OperationId) -> Vec<OperationId> {
    operations.push(culprit);
    sorted(operations)
}

pub(super) fn sorted(ids: impl IntoIterator<Item = OperationId>) -> Vec<OperationId> {
    let mut ids: Vec<OperationId> = ids.into_iter().collect();
    ids.sort_unstable();
    ids
}
