//! **lock**: a lock with one holder at a time. Acquire is acknowledged once the client holds the
//! lock, and only the holder can release it. Knossos and Jepsen call this model `mutex`, and let
//! any client release it.
//!
//! The holder is a session, so a client keeps the lock when it continues as a different process. An
//! acquire with an unknown outcome may have obtained the lock, in which case no other session can
//! acquire the lock until its holder releases it.

use crate::history::{Function, History, SessionId, Value};

use super::table::mix;
use super::{Call, Interned, Machine, ModelEntry, Object, unknown_function, wrong_shape};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::Lock,
    name: "lock",
    promise: "A key is held by one session at a time, and only its holder can release it.",
    functions: &["acquire", "release"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    let initial = match (&setting.initial, setting.initial_state) {
        (_, InitialState::Any) => Holder::Any,
        (None, _) => Holder::Nobody,
        (value, _) => {
            let (what, shape) = ("the initial value of a lock", "is null: nobody holds it");
            return Err(wrong_shape(what, shape, value.as_ref()));
        }
    };
    Ok(Interned::boxed(Lock { initial }))
}

#[derive(Debug)]
struct Lock {
    initial: Holder,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Holder {
    Nobody,
    Session(SessionId),
    /// It is unknown whether the lock is held and, if so, by which session.
    Any,
}

impl Object for Lock {
    type State = Holder;

    fn initial(&self) -> Holder {
        self.initial
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        match call.function {
            Function::Acquire | Function::Release => Ok(()),
            ref other => Err(unknown_function(&ENTRY, other)),
        }
    }

    fn apply(&self, state: &Holder, call: &Call) -> Option<Holder> {
        let is_possible = self.is_any(state) || self.demands(call) == Some(*state);
        self.leaves(call).filter(|_| is_possible)
    }

    fn answer(&self, _: &Holder, _: &Function) -> Option<Value> {
        None
    }

    fn digest(&self, state: &Holder) -> u64 {
        match state {
            Holder::Nobody => 0,
            Holder::Any => 1,
            Holder::Session(session) => mix(u64::from(session.0), 13),
        }
    }

    fn size_bytes(&self, _: &Holder) -> u64 {
        size_of::<Holder>() as u64
    }

    fn demands(&self, call: &Call) -> Option<Holder> {
        Some(match call.function {
            Function::Acquire => Holder::Nobody,
            _ => Holder::Session(call.caller?),
        })
    }

    fn leaves(&self, call: &Call) -> Option<Holder> {
        Some(match call.function {
            Function::Acquire => Holder::Session(call.caller?),
            _ => Holder::Nobody,
        })
    }

    fn is_any(&self, state: &Holder) -> bool {
        *state == Holder::Any
    }
}
