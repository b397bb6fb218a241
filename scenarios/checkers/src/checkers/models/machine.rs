//! The search's view of a model, in which states and calls are numbers.

use std::fmt::Debug;

use crate::history::{Function, Value};

use super::table::{Table, mix};
use super::{Call, Ending, Exchange, Object};

/// The number of an object's state, assigned in order of first use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::checkers) struct StateId(pub(in crate::checkers) u32);

/// The number of a call and its outcome, assigned in order of first use. Calls with the same number
/// are indistinguishable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::checkers) struct CallId(pub(in crate::checkers) u32);

/// The model for the objects of one history. All keys share the same numbering.
pub(in crate::checkers) trait Machine: Debug {
    /// Checks that the model supports the call. The error is a clause that describes the problem.
    fn understands(&self, call: &Call) -> Result<(), String>;

    /// Returns the number of a call, which the model must support.
    fn call(&mut self, call: Call) -> CallId;

    /// Returns the initial state of every object.
    fn initial(&self) -> StateId;

    /// See [`Object::apply`].
    fn step(&mut self, state: StateId, call: CallId) -> Option<StateId>;

    /// See [`Object::answer`].
    fn answer(&self, state: StateId, function: &Function) -> Option<Value>;

    /// See [`Object::is_read_only`].
    fn is_read_only(&self, call: CallId) -> bool;

    /// See [`Object::demands`].
    fn demands(&self, call: CallId) -> Option<StateId>;

    /// See [`Object::leaves`].
    fn leaves(&self, call: CallId) -> Option<StateId>;

    /// See [`Object::is_any`].
    fn is_any(&self, state: StateId) -> bool;

    /// See [`Object::exchange`].
    fn exchange(&self, call: CallId) -> Option<Exchange<'_>>;

    /// See [`Object::elements`].
    fn elements(&self) -> Option<Vec<Value>>;

    /// See [`Object::keeps_order`].
    fn keeps_order(&self) -> bool;

    /// See [`Object::grows`].
    fn grows(&self, call: CallId) -> bool;

    /// See [`Object::goal`].
    fn goal(&self, call: CallId) -> Option<u64>;

    /// See [`Object::reaches`].
    fn reaches(&self, state: StateId, goal: CallId) -> bool;

    /// See [`Object::keeps_to`].
    fn keeps_to(&self, state: StateId, call: CallId, goal: CallId) -> bool;

    /// Returns the number of distinct states so far.
    fn state_count(&self) -> usize;

    /// Returns the memory used by the states, in bytes.
    fn size_bytes(&self) -> u64;
}

/// A [`Machine`] that wraps an [`Object`].
#[derive(Debug)]
pub(super) struct Interned<O: Object> {
    object: O,
    states: Vec<O::State>,
    state_table: Table,
    calls: Vec<InternedCall>,
    call_table: Table,
    size_bytes: u64,
}

#[derive(Debug)]
struct InternedCall {
    call: Call,
    demands: Option<StateId>,
    leaves: Option<StateId>,
    only_asks: bool,
    grows: bool,
    goal: Option<u64>,
}

impl<O: Object + 'static> Interned<O> {
    pub(super) fn boxed(object: O) -> Box<dyn Machine> {
        let initial = object.initial();
        let mut machine = Self {
            object,
            states: Vec::new(),
            state_table: Table::default(),
            calls: Vec::new(),
            call_table: Table::default(),
            size_bytes: 0,
        };
        machine.state(initial);
        Box::new(machine)
    }
}

impl<O: Object> Interned<O> {
    fn state(&mut self, state: O::State) -> StateId {
        let hash = mix(self.object.digest(&state), 1);
        let states = &self.states;
        let known = self.state_table.find(hash, |n| states[n as usize] == state);
        if let Some(number) = known {
            return StateId(number);
        }
        let number = u32::try_from(self.states.len()).expect("memory ends before 2^32 states");
        self.size_bytes += self.object.size_bytes(&state);
        self.state_table.insert(hash, number);
        self.states.push(state);
        StateId(number)
    }

    fn get(&self, state: StateId) -> &O::State {
        &self.states[state.0 as usize]
    }

    fn known(&self, call: CallId) -> &InternedCall {
        &self.calls[call.0 as usize]
    }
}

impl<O: Object> Machine for Interned<O> {
    fn understands(&self, call: &Call) -> Result<(), String> {
        self.object.understands(call)
    }

    fn call(&mut self, call: Call) -> CallId {
        let hash = hash_call(&call);
        let calls = &self.calls;
        let known = self
            .call_table
            .find(hash, |n| calls[n as usize].call == call);
        if let Some(number) = known {
            return CallId(number);
        }
        let number = u32::try_from(self.calls.len()).expect("fewer calls than operations");
        self.call_table.insert(hash, number);
        let demands = self.object.demands(&call).map(|state| self.state(state));
        let leaves = self.object.leaves(&call).map(|state| self.state(state));
        self.calls.push(InternedCall {
            demands,
            leaves,
            only_asks: self.object.is_read_only(&call),
            grows: self.object.grows(&call),
            goal: self.object.goal(&call),
            call,
        });
        CallId(number)
    }

    fn initial(&self) -> StateId {
        StateId(0)
    }

    fn step(&mut self, state: StateId, call: CallId) -> Option<StateId> {
        let known = &self.calls[call.0 as usize];
        // If the model has declared the state that the call requires or produces, there is no need
        // to apply the call.
        if known.demands.is_some() || known.leaves.is_some() {
            let found = known.demands.unwrap_or(state);
            let possible = found == state || self.object.is_any(self.get(state));
            return possible.then_some(known.leaves.unwrap_or(found));
        }
        let after = self
            .object
            .apply(&self.states[state.0 as usize], &known.call)?;
        if after == self.states[state.0 as usize] {
            return Some(state);
        }
        Some(self.state(after))
    }

    fn answer(&self, state: StateId, function: &Function) -> Option<Value> {
        self.object.answer(self.get(state), function)
    }

    fn is_read_only(&self, call: CallId) -> bool {
        self.known(call).only_asks
    }

    fn demands(&self, call: CallId) -> Option<StateId> {
        self.known(call).demands
    }

    fn leaves(&self, call: CallId) -> Option<StateId> {
        self.known(call).leaves
    }

    fn is_any(&self, state: StateId) -> bool {
        self.object.is_any(self.get(state))
    }

    fn exchange(&self, call: CallId) -> Option<Exchange<'_>> {
        self.object.exchange(&self.known(call).call)
    }

    fn elements(&self) -> Option<Vec<Value>> {
        self.object.elements()
    }

    fn keeps_order(&self) -> bool {
        self.object.keeps_order()
    }

    fn grows(&self, call: CallId) -> bool {
        self.known(call).grows
    }

    fn goal(&self, call: CallId) -> Option<u64> {
        self.known(call).goal
    }

    fn reaches(&self, state: StateId, goal: CallId) -> bool {
        self.object.reaches(self.get(state), &self.known(goal).call)
    }

    fn keeps_to(&self, state: StateId, call: CallId, goal: CallId) -> bool {
        let (call, goal) = (&self.known(call).call, &self.known(goal).call);
        self.object.keeps_to(self.get(state), call, goal)
    }

    fn state_count(&self) -> usize {
        self.states.len()
    }

    fn size_bytes(&self) -> u64 {
        self.size_bytes + self.state_table.size_bytes()
    }
}

fn hash_call(call: &Call) -> u64 {
    let name = call.function.name();
    // The first two letters distinguish most functions, and any collision is resolved by the full
    // comparison.
    let name = u64::from(name.as_bytes()[0]) << 8 | u64::from(name.as_bytes()[1]);
    let argument = match &call.function {
        Function::CompareAndSet { expected, new } => {
            mix(hash_value(expected.as_ref()), hash_value(Some(new)))
        }
        Function::Write(value)
        | Function::Append(value)
        | Function::Insert(value)
        | Function::Remove(value)
        | Function::Contains(value)
        | Function::Enqueue(value)
        | Function::Create(value)
        | Function::Execute(value) => hash_value(Some(value)),
        Function::Add(amount) => amount.cast_unsigned(),
        Function::Read
        | Function::Delete
        | Function::Dequeue
        | Function::Acquire
        | Function::Release => 2,
    };
    let ending = match &call.ending {
        Ending::Returned(value) => hash_value(value.as_ref()),
        Ending::Unknown => 3,
        Ending::Mismatch => 4,
    };
    let caller = call.caller.map_or(0, |session| u64::from(session.0) + 1);
    mix(mix(name, argument), mix(ending, caller))
}

fn hash_value(value: Option<&Value>) -> u64 {
    value.map_or(1, |value| value.fixed_hash(0))
}
