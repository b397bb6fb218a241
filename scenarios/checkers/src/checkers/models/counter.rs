//! **counter**: a sum. Add changes the sum by a given amount, and read returns it.
//!
//! A sum does not depend on the order of its additions, so a search encounters few states. Its main
//! task is to determine which additions with unknown outcomes took effect.

use crate::history::{Function, History, Value};

use super::table::mix;
use super::{
    Call, Interned, Machine, ModelEntry, Object, initial_of, unknown_function, wrong_shape,
};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::Counter,
    name: "counter",
    promise: "A key holds the sum of all additions, each counted once.",
    functions: &["read", "add"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    let initial = initial_of(setting, "a counter", "is a number", Value::as_int)?;
    let initial = match setting.initial_state {
        InitialState::Given => Some(i128::from(initial)),
        InitialState::Any => None,
    };
    Ok(Interned::boxed(Counter { initial }))
}

#[derive(Debug)]
struct Counter {
    initial: Option<i128>,
}

/// The state of a counter. The sum is wider than the amounts added, so 2^32 operations cannot
/// overflow it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Sum {
    /// The initial value, or `None` if it is unknown.
    initial: Option<i128>,
    added: i128,
}

impl Sum {
    fn whole(self) -> Option<i128> {
        Some(self.initial? + self.added)
    }
}

impl Object for Counter {
    type State = Sum;

    fn initial(&self) -> Sum {
        Sum {
            initial: self.initial,
            added: 0,
        }
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        match (&call.function, call.returned()) {
            (Function::Add(_), _)
            | (Function::Read, None | Some(None) | Some(Some(Value::Int(_)))) => Ok(()),
            (Function::Read, Some(other)) => Err(wrong_shape(
                "a counter's read",
                "returns a number",
                other.as_ref(),
            )),
            (other, _) => Err(unknown_function(&ENTRY, other)),
        }
    }

    /// A read that returned nothing is treated as having found the initial value.
    fn apply(&self, state: &Sum, call: &Call) -> Option<Sum> {
        match (&call.function, call.returned()) {
            (Function::Add(amount), _) => Some(Sum {
                added: state.added + i128::from(*amount),
                ..*state
            }),
            (_, Some(Some(Value::Int(sum)))) => {
                let initial = i128::from(*sum) - state.added;
                state
                    .initial
                    .is_none_or(|known| known == initial)
                    .then_some(Sum {
                        initial: Some(initial),
                        ..*state
                    })
            }
            (_, Some(_)) => (state.added == 0).then_some(*state),
            (_, None) => Some(*state),
        }
    }

    fn answer(&self, state: &Sum, _: &Function) -> Option<Value> {
        i64::try_from(state.whole()?).ok().map(Value::Int)
    }

    fn digest(&self, state: &Sum) -> u64 {
        let initial = state.initial.map_or(7, |it| it.cast_unsigned() as u64);
        mix(state.added.cast_unsigned() as u64, initial)
    }

    fn size_bytes(&self, _: &Sum) -> u64 {
        size_of::<Sum>() as u64
    }

    fn grows(&self, call: &Call) -> bool {
        matches!(call.function, Function::Add(0..))
    }

    fn goal(&self, call: &Call) -> Option<u64> {
        match call.returned() {
            Some(Some(Value::Int(sum))) => Some(sum.cast_unsigned() ^ 1 << 63),
            _ => None,
        }
    }

    fn reaches(&self, state: &Sum, goal: &Call) -> bool {
        match (goal.returned(), state.whole()) {
            (Some(Some(Value::Int(sum))), Some(whole)) => whole <= i128::from(*sum),
            _ => true,
        }
    }

    fn keeps_to(&self, state: &Sum, call: &Call, goal: &Call) -> bool {
        match call.function {
            Function::Add(amount) => {
                let added = state.added + i128::from(amount);
                self.reaches(&Sum { added, ..*state }, goal)
            }
            _ => true,
        }
    }
}
