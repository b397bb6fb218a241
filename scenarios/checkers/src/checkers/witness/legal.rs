//! A search for the results that the offending operation could legally have returned. The search
//! guesses candidates and checks each one.
//!
//! The guesses depend on the model. A register holds its initial value, or the value of an update
//! that no other update has definitely replaced. A text, list, set or number holds the result of
//! applying the updates in order of completion. A guess is accepted only if, with the guess in
//! place of the actual result, the checker can explain all operations that had ended by then. Every
//! reported result is therefore definitely legal, but results that were not guessed or could not be
//! checked are missing.

use seedbed_ordered::{SortSlice, SortedSet};

use crate::checkers::{Model, NullRead};
use crate::history::{Completion, Function, Operation, OperationId, Value};

use super::search::{CoreSearch, SubVerdict, sorted};

/// The maximum number of guesses that are tried.
const GUESSES_MAX: usize = 12;
/// The history size, in operations, above which fewer guesses are tried, because each guess becomes
/// expensive to check.
const MANY_OPERATIONS: usize = 20_000;

impl CoreSearch<'_> {
    /// Returns the results that the culprit could legally have returned, and whether there may be
    /// more. `until` lists the operations up to and including the culprit. `rest` holds the other
    /// operations in the `Core`, whose values are also tried.
    pub(super) fn legal(
        &mut self,
        until: &[OperationId],
        rest: &[OperationId],
        culprit: OperationId,
    ) -> (Vec<Option<Value>>, bool) {
        let operation = self.question.history.operation(culprit);
        let returned = operation.returned();
        let mut guesses = self.guesses(until, culprit);
        guesses.retain(|guess| guess.as_ref() != returned);
        let guesses_max = if until.len() > MANY_OPERATIONS {
            4
        } else {
            GUESSES_MAX
        };
        let mut more = guesses.len() > guesses_max;
        guesses.truncate(guesses_max);
        for told in self.values_in_core(rest, culprit) {
            if told.as_ref() != returned && !guesses.contains(&told) {
                guesses.push(told);
            }
        }
        // Where an empty result stands for an unknown one, it is always legal, and explains nothing.
        if self.question.setting.null_read == NullRead::Any && guesses.iter().any(Option::is_some) {
            guesses.retain(Option::is_some);
        }
        let kept = sorted(until.iter().copied());
        let mut legal = Vec::new();
        for guess in guesses {
            let mut changed = operation.clone();
            if let Some(completed) = &mut changed.completed {
                completed.completion = Completion::Ok(guess.clone());
            }
            match self.verdict_if(&kept, &changed) {
                SubVerdict::Explained => legal.push(guess),
                SubVerdict::Violated(_) => {}
                SubVerdict::Undecided => more = true,
            }
        }
        // The guesses were tried from latest to earliest.
        legal.reverse();
        (legal, more)
    }

    /// Returns the distinct candidate results for the culprit, most likely first.
    fn guesses(&self, until: &[OperationId], culprit: OperationId) -> Vec<Option<Value>> {
        let setting = self.question.setting;
        let operation = self.question.history.operation(culprit);
        let mut guesses = match (&operation.function, setting.model) {
            (Function::Contains(_), _) => {
                [true, false].map(|truth| Some(Value::Bool(truth))).to_vec()
            }
            (Function::Dequeue, _) => self.queued(until, culprit),
            (Function::Read, Model::Register | Model::CasRegister) => {
                self.left_in_register(until, culprit)
            }
            (Function::Read, _) => self.accumulated_values(until, culprit),
            _ => return Vec::new(),
        };
        let mut known = SortedSet::new();
        guesses.retain(|guess| known.insert(guess.clone()));
        guesses
    }

    /// Returns the other updates of the culprit's key that began before it ended, in order of
    /// invocation.
    fn earlier_updates(&self, until: &[OperationId], culprit: OperationId) -> Vec<&Operation> {
        let history = self.question.history;
        let key = history.key_id(culprit);
        let end = history.completed(culprit);
        let speaking: SortedSet<OperationId> = until.iter().copied().collect();
        // Updates that are still open have no result yet, but may have taken effect.
        let mut ids: Vec<OperationId> = self.updates.of_key(key).collect();
        ids.retain(|&id| {
            id != culprit && (speaking.contains(&id) || Some(history.invoked(id)) < end)
        });
        ids.sort_unstable();
        ids.into_iter().map(|id| history.operation(id)).collect()
    }

    /// Returns the values that the operations in `rest` wrote to or read from the culprit's
    /// register.
    fn values_in_core(&self, rest: &[OperationId], culprit: OperationId) -> Vec<Option<Value>> {
        let history = self.question.history;
        let is_register = matches!(
            self.question.setting.model,
            Model::Register | Model::CasRegister
        );
        if !is_register || history.operation(culprit).function != Function::Read {
            return Vec::new();
        }
        let key = history.key_id(culprit);
        let of_key = rest.iter().filter(|&&id| history.key_id(id) == key);
        let told = of_key.map(|&id| {
            let operation = history.operation(id);
            operation
                .written()
                .or_else(|| operation.returned())
                .cloned()
        });
        told.collect()
    }

    fn left_in_register(&self, until: &[OperationId], culprit: OperationId) -> Vec<Option<Value>> {
        let history = self.question.history;
        let updates = self.earlier_updates(until, culprit);
        let began = history.invoked(culprit);
        let ended = |operation: &Operation| {
            let place = history.completed(operation.id);
            place.filter(|_| operation.is_ok())
        };
        // Updates that ended before this update began have been overwritten.
        let floor = updates
            .iter()
            .filter(|update| ended(update).is_some_and(|end| end < began))
            .map(|update| history.invoked(update.id))
            .max();
        let stands = |update: &&&Operation| ended(update).is_none_or(|end| Some(end) > floor);
        let left = updates.iter().filter(stands).rev();
        let left = left.map(|update| update.written().cloned());
        left.chain([self.question.setting.initial.clone()])
            .collect()
    }

    fn queued(&self, until: &[OperationId], culprit: OperationId) -> Vec<Option<Value>> {
        let history = self.question.history;
        let taken: SortedSet<&Value> = until
            .iter()
            .map(|&id| history.operation(id))
            .filter(|operation| operation.function == Function::Dequeue && operation.id != culprit)
            .filter_map(Operation::returned)
            .collect();
        let updates = self.earlier_updates(until, culprit);
        let waiting = updates.iter().filter_map(|update| match &update.function {
            Function::Enqueue(element) if !taken.contains(element) => Some(Some(element.clone())),
            _ => None,
        });
        waiting.chain([None]).collect()
    }

    /// Returns the values produced by applying the updates to the initial value in order of
    /// completion. The first value reflects the updates that ended before the culprit began, and
    /// each subsequent value reflects one more update.
    fn accumulated_values(
        &self,
        until: &[OperationId],
        culprit: OperationId,
    ) -> Vec<Option<Value>> {
        let history = self.question.history;
        let setting = self.question.setting;
        let returned = history.operation(culprit).returned();
        let mut updates = self.earlier_updates(until, culprit);
        updates.order_by_key(|update| {
            let end = history.completed(update.id).filter(|_| update.is_ok());
            (end.is_none(), end)
        });
        let began = history.invoked(culprit);
        let mut value = setting.initial.clone();
        let mut guesses = Vec::new();
        let mut before = true;
        for update in updates {
            let end = history.completed(update.id).filter(|_| update.is_ok());
            if before && end.is_none_or(|end| end > began) {
                guesses.push(value.clone());
                before = false;
            }
            value = after(value, &update.function, setting.model, returned);
            if !before {
                guesses.push(value.clone());
            }
        }
        guesses.push(value);
        guesses
    }
}

/// Returns the result of applying `function` to `value`. `like` is a sample that shows the shape of
/// the values.
fn after(
    value: Option<Value>,
    function: &Function,
    model: Model,
    like: Option<&Value>,
) -> Option<Value> {
    match (function, model) {
        (Function::Write(new) | Function::CompareAndSet { new, .. }, _) => Some(new.clone()),
        (Function::Delete, _) => None,
        (Function::Add(amount), _) => {
            let before = value.as_ref().and_then(Value::as_int).unwrap_or(0);
            Some(Value::Int(before.saturating_add(*amount)))
        }
        (Function::Append(Value::Text(part)), _) if !matches!(like, Some(Value::List(_))) => {
            let before = value.as_ref().and_then(Value::as_text).unwrap_or("");
            Some(Value::from(format!("{before}{part}")))
        }
        (Function::Append(part), _) => {
            let mut list = elements(value.as_ref());
            list.push(part.clone());
            Some(Value::List(list.into()))
        }
        (Function::Insert(element), Model::Set) => {
            let mut set: SortedSet<Value> = elements(value.as_ref()).into_iter().collect();
            set.insert(element.clone());
            Some(Value::List(set.into_iter().collect()))
        }
        (Function::Remove(element), Model::Set) => {
            let mut list = elements(value.as_ref());
            list.retain(|other| other != element);
            Some(Value::List(list.into()))
        }
        _ => value,
    }
}

fn elements(value: Option<&Value>) -> Vec<Value> {
    value.and_then(Value::as_list).unwrap_or_default().to_vec()
}
