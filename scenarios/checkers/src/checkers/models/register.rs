//! **register**: a single value that can be read and written. See *Herlihy and Wing,
//! Linearizability: A Correctness Condition for Concurrent Objects, ACM TOPLAS 12(3), 1990, section
//! 2.* A delete makes the value absent, and a read then returns nothing.
//!
//! A read can happen in only one state, and a write produces the same state regardless of the
//! previous one. A search therefore always knows whether the state that a later read requires can
//! still be produced.

use crate::history::{Function, History, Value};

use super::{Call, Ending, Interned, Machine, ModelEntry, Object, unknown_function};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::Register,
    name: "register",
    promise: "A key holds the last value written.",
    functions: &["read", "write", "delete"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    Ok(Interned::boxed(Register {
        initial: Held::first(setting),
        entry: &ENTRY,
        has_mismatches: false,
    }))
}

/// See the [module](self).
#[derive(Debug)]
pub(super) struct Register {
    pub(super) initial: Held,
    /// The catalog entry of either this model or the compare-and-set register.
    pub(super) entry: &'static ModelEntry,
    /// Whether any compare-and-set is known to have found a value other than the expected one. Any
    /// update could then have caused the mismatch, so calls cannot be described without examining
    /// states.
    pub(super) has_mismatches: bool,
}

impl Register {
    /// Returns the state in which a call can happen, if there is exactly one.
    fn found(&self, call: &Call) -> Option<Option<Value>> {
        match (&call.function, &call.ending) {
            (Function::Read, Ending::Returned(value)) => Some(value.clone()),
            (Function::CompareAndSet { .. }, Ending::Mismatch) => None,
            (Function::CompareAndSet { expected, .. }, _) => Some(expected.clone()),
            _ => None,
        }
    }

    /// Returns the state after a call, if the call changes anything.
    fn left(&self, call: &Call) -> Option<Option<Value>> {
        match (&call.function, &call.ending) {
            (_, Ending::Mismatch) => None,
            (Function::Write(value), _) => Some(Some(value.clone())),
            (Function::Delete, _) => Some(None),
            // A compare-and-set whose new value equals the expected value changes nothing.
            (Function::CompareAndSet { expected, new }, _) => {
                (expected.as_ref() != Some(new)).then(|| Some(new.clone()))
            }
            _ => None,
        }
    }
}

/// The state of a register.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Held {
    /// The register is known to hold this value, or is known to be empty.
    Known(Option<Value>),
    /// An unknown initial value that has not been read. The sorted list gives the values that have
    /// been ruled out.
    Any(Vec<Option<Value>>),
}

impl Held {
    pub(super) fn first(setting: &Setting) -> Self {
        match setting.initial_state {
            InitialState::Given => Self::Known(setting.initial.clone()),
            InitialState::Any => Self::Any(Vec::new()),
        }
    }

    /// Returns the state after learning that the register holds `value`, if that is possible.
    fn found(&self, value: Option<Value>) -> Option<Self> {
        let possible = match self {
            Self::Known(held) => *held == value,
            Self::Any(others) => !others.contains(&value),
        };
        possible.then_some(Self::Known(value))
    }

    /// Returns the state after learning that the register does not hold `value`, if that is
    /// possible.
    fn is_not(&self, value: &Option<Value>) -> Option<Self> {
        match self {
            Self::Known(held) => (held != value).then(|| self.clone()),
            Self::Any(others) => {
                let mut others = others.clone();
                if let Err(place) = others.binary_search(value) {
                    others.insert(place, value.clone());
                }
                Some(Self::Any(others))
            }
        }
    }
}

impl Object for Register {
    type State = Held;

    fn initial(&self) -> Held {
        self.initial.clone()
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        if self.entry.functions.contains(&call.function.name()) {
            Ok(())
        } else {
            Err(unknown_function(self.entry, &call.function))
        }
    }

    fn apply(&self, state: &Held, call: &Call) -> Option<Held> {
        let found = match (&call.function, &call.ending) {
            (Function::CompareAndSet { expected, .. }, Ending::Mismatch) => state.is_not(expected),
            _ => match self.found(call) {
                Some(value) => state.found(value),
                None => Some(state.clone()),
            },
        };
        found.map(|found| self.left(call).map_or(found, Held::Known))
    }

    fn answer(&self, state: &Held, _: &Function) -> Option<Value> {
        match state {
            Held::Known(value) => value.clone(),
            Held::Any(_) => None,
        }
    }

    fn digest(&self, state: &Held) -> u64 {
        let hash = |value: &Option<Value>| value.as_ref().map_or(0, |value| value.fixed_hash(0));
        match state {
            Held::Known(value) => hash(value),
            Held::Any(others) => others
                .iter()
                .fold(1, |sum, value| sum.rotate_left(5) ^ hash(value)),
        }
    }

    fn size_bytes(&self, state: &Held) -> u64 {
        let others = match state {
            Held::Known(_) => 0,
            Held::Any(others) => size_of_val(&others[..]),
        };
        (size_of::<Held>() + others) as u64
    }

    /// If the history contains compare-and-set mismatches, no call [requires](Object::demands) a
    /// particular state, so no call can reveal the unknown state in that way.
    fn is_any(&self, state: &Held) -> bool {
        matches!(state, Held::Any(_)) && !self.has_mismatches
    }

    fn is_read_only(&self, call: &Call) -> bool {
        self.left(call).is_none()
    }

    fn demands(&self, call: &Call) -> Option<Held> {
        let found = self.found(call).filter(|_| !self.has_mismatches);
        found.map(Held::Known)
    }

    fn leaves(&self, call: &Call) -> Option<Held> {
        let left = self.left(call).filter(|_| !self.has_mismatches);
        left.map(Held::Known)
    }
}
