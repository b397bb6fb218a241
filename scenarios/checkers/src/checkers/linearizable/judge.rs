//! A checker for one history, which can be run repeatedly on any part of that history.

use crate::checkers::models::{Call, CallId, Ending, Machine};
use crate::checkers::{Budget, InitialState, NullRead, Setting, Unsupported, sequential};
use crate::history::{Completion, Function, History, Operation, OperationId, Place, SessionId};

use super::item::{Duty, Item, without_unneeded_updates};
use super::search::{Outcome, Search};
use super::{fifo, zones};

/// A checker for sub-histories, which holds a history and the model's interpretation of its calls.
/// Omitted operations are treated as never having happened, and each retained operation has a
/// [`Duty`].
#[derive(Debug)]
pub(in crate::checkers) struct Judge<'a> {
    pub(in crate::checkers) history: &'a History,
    machine: Box<dyn Machine>,
    calls: Vec<Meaning>,
    initial_state: InitialState,
    /// The remaining budget. The caller may change it.
    pub(in crate::checkers) budget: Budget,
    /// The number of states visited so far.
    pub(in crate::checkers) states: u64,
}

/// The model's interpretation of an operation.
#[derive(Clone, Copy, Debug, Default)]
struct Meaning {
    /// The call with its actual result, or `None` if the operation did not succeed or its result is
    /// uninformative.
    certain: Option<CallId>,
    /// The call with an unknown result, or `None` if such a call would have no effect.
    unknown: Option<CallId>,
}

/// The retained operations, sorted by id, each with a `Duty` that says whether it must have
/// happened. Regardless of that value, failed operations never happened and operations with an
/// unknown outcome are optional.
pub(in crate::checkers) type Kept = [(OperationId, Duty)];

/// The rule that determines which operations definitely precede which others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::checkers) enum Precedence {
    /// An operation precedes every operation that began after it ended.
    RealTime,
    /// An operation precedes only operations of the same session that began after it ended.
    Session,
}

/// The result of checking a sub-history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::checkers) enum Decision {
    /// A valid order exists.
    Holds,
    /// No valid order exists.
    Violated,
    /// The budget ran out. The reason is given as a sentence fragment.
    Undecided(String),
}

impl<'a> Judge<'a> {
    /// Creates a checker for `history`.
    ///
    /// # Errors
    /// Returns an error if the model does not support a function or the shape of a value.
    pub(in crate::checkers) fn new(
        history: &'a History,
        setting: &Setting,
    ) -> Result<Self, Unsupported> {
        let mut machine =
            (setting.model.entry().machine)(setting, history).map_err(|what| Unsupported {
                place: Place(0),
                what,
            })?;
        let calls = history
            .operations()
            .map(|operation| meaning(history, operation, setting.null_read, &mut *machine))
            .collect::<Result<_, _>>()?;
        Ok(Self {
            history,
            machine,
            calls,
            initial_state: setting.initial_state,
            budget: setting.budget,
            states: 0,
        })
    }

    /// Returns all operations, with their actual outcomes.
    pub(in crate::checkers) fn everything(&self) -> Vec<(OperationId, Duty)> {
        let operations = self.history.operations();
        operations.map(|o| (o.id, Duty::Must)).collect()
    }

    /// Checks whether a valid order explains the operations in `kept`.
    pub(in crate::checkers) fn judge(&mut self, kept: &Kept, by: Precedence) -> Decision {
        self.judge_until(kept, by, Place(u32::MAX))
    }

    /// Checks whether a valid order explains the results returned before `until`. An operation that
    /// ends later is optional, and may take effect at any time after it began. An earlier `until`
    /// therefore means fewer constraints, whichever `Precedence` is used.
    pub(in crate::checkers) fn judge_until(
        &mut self,
        kept: &Kept,
        by: Precedence,
        until: Place,
    ) -> Decision {
        match by {
            Precedence::RealTime => self.decide_each(self.items(kept, by, until)),
            Precedence::Session => sequential::decide(self, kept, until),
        }
    }

    /// Works like `judge_until`, but uses at most `states_max` states of the budget. An
    /// inconclusive attempt is not charged to the budget, because the caller will try again.
    pub(in crate::checkers) fn judge_within(
        &mut self,
        kept: &Kept,
        by: Precedence,
        until: Place,
        states_max: u64,
    ) -> Decision {
        let left = self.budget.states;
        let part = left.min(states_max);
        self.budget.states = part;
        let decision = self.judge_until(kept, by, until);
        let is_charged = part == left || !matches!(decision, Decision::Undecided(_));
        let spent = if is_charged {
            part - self.budget.states
        } else {
            0
        };
        self.budget.states = left - spent;
        decision
    }

    /// Checks each object separately. A history is linearizable if and only if each of its objects
    /// is (Herlihy and Wing 1990, theorem 1).
    fn decide_each(&mut self, mut items: Vec<Item>) -> Decision {
        items.sort_by_key(|item| item.object);
        let mut undecided = None;
        let mut rest = &mut items[..];
        while let Some(first) = rest.first() {
            let object = first.object;
            let count = rest.partition_point(|item| item.object == object);
            let (own, others) = rest.split_at_mut(count);
            rest = others;
            for item in own.iter_mut() {
                item.object = 0;
            }
            let decision = decide_at_once(own, &*self.machine);
            let decision = decision.unwrap_or_else(|| self.decide(own.to_vec()));
            match decision {
                Decision::Holds => {}
                Decision::Violated => return decision,
                Decision::Undecided(reason) => {
                    undecided.get_or_insert(reason);
                }
            }
        }
        undecided.map_or(Decision::Holds, Decision::Undecided)
    }

    /// Checks the items of one object.
    fn decide(&mut self, items: Vec<Item>) -> Decision {
        let items = without_unneeded_updates(items, &*self.machine);
        decide_at_once(&items, &*self.machine).unwrap_or_else(|| self.search(&items, &[]))
    }

    /// Searches for a valid order within the remaining budget.
    pub(in crate::checkers) fn search(
        &mut self,
        items: &[Item],
        earlier: &[(u32, u32)],
    ) -> Decision {
        let mut search = Search::new(items, earlier, &mut *self.machine, self.budget, None);
        let outcome = search.run();
        let states = search.states;
        drop(search);
        self.spend(states);
        match outcome {
            Outcome::Found => Decision::Holds,
            Outcome::Exhausted => Decision::Violated,
            Outcome::OutOfBudget(what) => Decision::Undecided(format!(
                "the search for an order ran out of its budget of {what}"
            )),
        }
    }

    pub(in crate::checkers) fn spend(&mut self, states: u64) {
        self.states += states;
        self.budget.states = self.budget.states.saturating_sub(states);
    }

    pub(in crate::checkers) fn machine(&mut self) -> &mut dyn Machine {
        &mut *self.machine
    }

    /// Converts the operations in `kept` to items for the search.
    pub(in crate::checkers) fn items(
        &self,
        kept: &Kept,
        by: Precedence,
        until: Place,
    ) -> Vec<Item> {
        let mut sessions: Vec<SessionId> = Vec::new();
        if by == Precedence::Session {
            let session = |&(id, _): &(OperationId, Duty)| self.history.operation(id).session;
            sessions.extend(kept.iter().map(session));
            sessions.sort_unstable();
            sessions.dedup();
        }
        let mut items: Vec<Item> = kept
            .iter()
            .filter_map(|&(id, duty)| {
                let lane = match by {
                    Precedence::RealTime => 0,
                    Precedence::Session => {
                        let session = self.history.operation(id).session;
                        sessions.partition_point(|&other| other < session) as u32
                    }
                };
                let item = self.item(id, duty, until)?;
                // Under real-time order, an operation that began after `until` cannot affect the
                // results being checked.
                (by == Precedence::Session || item.invoked < until.0)
                    .then_some(Item { lane, ..item })
            })
            .collect();
        number_objects(&mut items);
        items
    }

    fn item(&self, id: OperationId, duty: Duty, until: Place) -> Option<Item> {
        let meaning = self.calls[id.index()];
        let ended = self
            .history
            .completed(id)
            .filter(|&place| place <= until && meaning.certain.is_some());
        let (call, due, duty) = match (ended, duty) {
            (Some(due), Duty::Must) => (meaning.certain?, due.0, Duty::Must),
            (Some(due), Duty::InTimeOrNever) => (meaning.unknown?, due.0, duty),
            _ => (meaning.unknown?, u32::MAX, Duty::AnyTimeOrNever),
        };
        Some(Item {
            call,
            lane: 0,
            object: self.history.key_id(id).0,
            invoked: self.history.invoked(id).0,
            due,
            duty,
        })
    }

    /// Returns the call that represents an operation when searching for that operation's possible
    /// results.
    pub(super) fn asked_call(&self, id: OperationId) -> Option<CallId> {
        let meaning = self.calls[id.index()];
        meaning.unknown.or(meaning.certain)
    }

    /// Returns whether the initial contents of the objects are unknown.
    pub(super) fn knows_nothing_of_initial(&self) -> bool {
        self.initial_state == InitialState::Any
    }

    /// Returns whether an operation's result carries any information.
    pub(super) fn says_something(&self, id: OperationId) -> bool {
        self.calls[id.index()].certain.is_some()
    }
}

/// Checks one object without a search, or returns `None` if that is not possible for this kind of
/// object.
fn decide_at_once(items: &[Item], machine: &dyn Machine) -> Option<Decision> {
    let holds = fifo::decide(items, machine).or_else(|| zones::decide(items, machine))?;
    Some(if holds {
        Decision::Holds
    } else {
        Decision::Violated
    })
}

/// Renumbers the objects consecutively from 0.
fn number_objects(items: &mut [Item]) {
    let mut objects: Vec<u32> = items.iter().map(|item| item.object).collect();
    objects.sort_unstable();
    objects.dedup();
    for item in items {
        item.object = objects.partition_point(|&other| other < item.object) as u32;
    }
}

fn meaning(
    history: &History,
    operation: &Operation,
    null_read: NullRead,
    machine: &mut dyn Machine,
) -> Result<Meaning, Unsupported> {
    let is_of_lock = matches!(operation.function, Function::Acquire | Function::Release);
    let call = |ending| Call {
        function: operation.function.clone(),
        ending,
        caller: is_of_lock.then_some(operation.session),
    };
    let with_any_result = call(Ending::Unknown);
    machine
        .understands(&with_any_result)
        .map_err(|what| Unsupported {
            place: history.invoked(operation.id),
            what,
        })?;
    if operation.is_fail() {
        let certain = history.is_mismatch(operation.id);
        return Ok(Meaning {
            certain: certain.then(|| machine.call(call(Ending::Mismatch))),
            unknown: None,
        });
    }
    let is_update = operation.function.is_update();
    let unknown = is_update.then(|| machine.call(with_any_result));
    let Some(Completion::Ok(returned)) = operation.completion() else {
        return Ok(Meaning {
            certain: None,
            unknown,
        });
    };
    let asks = !is_update || operation.function == Function::Dequeue;
    if asks && returned.is_none() && null_read == NullRead::Any {
        // Under `NullRead::Any`, a read that returns nothing is uninformative, and a dequeue that
        // returns nothing may or may not have removed an element.
        return Ok(Meaning {
            certain: unknown,
            unknown,
        });
    }
    let with_result = call(Ending::Returned(returned.clone().filter(|_| asks)));
    machine
        .understands(&with_result)
        .map_err(|what| Unsupported {
            place: history
                .completed(operation.id)
                .expect("an operation that ended"),
            what,
        })?;
    Ok(Meaning {
        certain: Some(machine.call(with_result)),
        unknown,
    })
}
