//! **lock**: one holder at a time. Acquire is acknowledged once the client holds the lock, and release gives it back; only
//! its holder can (Knossos and Jepsen call this model `mutex`, and let anybody release).
//!
//! A holder is a session, so that a client goes on holding the lock when it continues as another process. An acquire of
//! unknown outcome may have got the lock, and then keeps it from everybody until the same session releases it.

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
    /// Nobody knows who, if anybody.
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
