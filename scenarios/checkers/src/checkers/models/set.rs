//! **set**: a collection of distinct elements. Insert and remove change the set, and their results
//! are not checked. Contains tests for one element, read returns all elements in any order, and
//! write replaces them all.
//!
//! An absent key is equivalent to an empty set.

use imbl::OrdSet;

use crate::history::{Function, History, Value};

use super::table::mix;
use super::{
    Call, Interned, Machine, ModelEntry, Object, initial_of, unknown_function, wrong_shape,
};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::Set,
    name: "set",
    promise: "A key holds the elements that were inserted and not removed since.",
    functions: &["read", "write", "insert", "remove", "contains"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    let initial = initial_of(setting, "a set", "is a list", Value::as_list)?;
    let mut initial = Elements::of(initial);
    initial.missing = match setting.initial_state {
        InitialState::Given => None,
        InitialState::Any => Some(OrdSet::new()),
    };
    Ok(Interned::boxed(Set { initial }))
}

#[derive(Debug)]
struct Set {
    initial: Elements,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Elements {
    /// The sum of the elements' hashes, which does not depend on their insertion order.
    digest: u64,
    elements: OrdSet<Value>,
    /// The elements known to be absent, if the set may contain unknown elements.
    missing: Option<OrdSet<Value>>,
}

impl Elements {
    fn of(elements: &[Value]) -> Self {
        let elements: OrdSet<Value> = elements.iter().cloned().collect();
        let digest = elements
            .iter()
            .fold(0u64, |sum, e| sum.wrapping_add(hash(e)));
        Self {
            digest,
            elements,
            missing: None,
        }
    }

    fn with(&self, element: &Value) -> Self {
        let mut after = self.clone();
        if after.elements.insert(element.clone()).is_none() {
            after.digest = after.digest.wrapping_add(hash(element));
        }
        if let Some(missing) = &mut after.missing {
            missing.remove(element);
        }
        after
    }

    fn without(&self, element: &Value) -> Self {
        let mut after = self.clone();
        if after.elements.remove(element).is_some() {
            after.digest = after.digest.wrapping_sub(hash(element));
        }
        if let Some(missing) = &mut after.missing {
            missing.insert(element.clone());
        }
        after
    }

    /// Returns the state after a read has listed every element exactly once, or `None` if that
    /// result is impossible.
    fn listed(&self, listed: &[Value]) -> Option<Self> {
        let Some(missing) = &self.missing else {
            let are_all = listed.len() == self.elements.len() && Self::of(listed) == *self;
            return are_all.then(|| self.clone());
        };
        let all = Self::of(listed);
        let is_possible = listed.len() == all.elements.len()
            && self.elements.is_subset(&all.elements)
            && !listed.iter().any(|element| missing.contains(element));
        is_possible.then_some(all)
    }

    /// Returns the state after learning whether `element` is present, or `None` if that result is
    /// impossible.
    fn after_membership_test(&self, element: &Value, is_there: bool) -> Option<Self> {
        let knows_missing = match &self.missing {
            None => true,
            Some(missing) => missing.contains(element),
        };
        match (self.elements.contains(element), is_there) {
            (true, true) => Some(self.clone()),
            (false, false) if knows_missing => Some(self.clone()),
            (false, false) => Some(self.without(element)),
            (false, true) if !knows_missing => Some(self.with(element)),
            _ => None,
        }
    }
}

fn hash(element: &Value) -> u64 {
    mix(element.fixed_hash(0), 3)
}

impl Object for Set {
    type State = Elements;

    fn initial(&self) -> Elements {
        self.initial.clone()
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        match (&call.function, call.returned()) {
            (Function::Insert(_) | Function::Remove(_), _)
            | (Function::Write(Value::List(_)), _)
            | (Function::Read, None | Some(None) | Some(Some(Value::List(_))))
            | (Function::Contains(_), None | Some(Some(Value::Bool(_)))) => Ok(()),
            (Function::Write(other), _) => {
                Err(wrong_shape("a set", "is written as a list", Some(other)))
            }
            (Function::Read, Some(other)) => Err(wrong_shape(
                "a set's read",
                "returns a list",
                other.as_ref(),
            )),
            (Function::Contains(_), Some(other)) => Err(wrong_shape(
                "a set's contains",
                "returns true or false",
                other.as_ref(),
            )),
            (other, _) => Err(unknown_function(&ENTRY, other)),
        }
    }

    fn apply(&self, state: &Elements, call: &Call) -> Option<Elements> {
        match (&call.function, call.returned()) {
            (Function::Insert(element), _) => Some(state.with(element)),
            (Function::Remove(element), _) => Some(state.without(element)),
            (Function::Write(value), _) => Some(Elements::of(value.as_list().unwrap_or_default())),
            (Function::Contains(element), Some(Some(Value::Bool(answer)))) => {
                state.after_membership_test(element, *answer)
            }
            (_, Some(Some(Value::List(listed)))) => state.listed(listed),
            (_, Some(_)) => state.listed(&[]),
            (_, None) => Some(state.clone()),
        }
    }

    fn answer(&self, state: &Elements, function: &Function) -> Option<Value> {
        Some(match function {
            Function::Contains(element) => Value::Bool(state.elements.contains(element)),
            _ => Value::List(state.elements.iter().cloned().collect()),
        })
    }

    fn digest(&self, state: &Elements) -> u64 {
        state.digest
    }

    /// Sets share structure, so each additional state costs only one path in a tree.
    fn size_bytes(&self, state: &Elements) -> u64 {
        64 + 24 * state.elements.len().min(64) as u64
    }

    fn grows(&self, call: &Call) -> bool {
        matches!(call.function, Function::Insert(_))
    }

    fn goal(&self, call: &Call) -> Option<u64> {
        match (&call.function, call.returned()?) {
            (Function::Contains(_), Some(Value::Bool(false))) => Some(0),
            (Function::Read, Some(Value::List(listed))) => Some(listed.len() as u64),
            (Function::Read, None) => Some(0),
            _ => None,
        }
    }

    fn reaches(&self, state: &Elements, goal: &Call) -> bool {
        match (&goal.function, goal.returned()) {
            (Function::Contains(element), _) => !state.elements.contains(element),
            (_, Some(Some(Value::List(listed)))) => {
                state.elements.len() <= listed.len()
                    && state.elements.iter().all(|e| listed.contains(e))
            }
            _ => state.elements.is_empty(),
        }
    }

    fn keeps_to(&self, _: &Elements, call: &Call, goal: &Call) -> bool {
        let Function::Insert(element) = &call.function else {
            return true;
        };
        match (&goal.function, goal.returned()) {
            (Function::Contains(missing), _) => element != missing,
            (_, Some(Some(Value::List(listed)))) => listed.contains(element),
            _ => false,
        }
    }
}
