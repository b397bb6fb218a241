//! **queue**: a first-in, first-out queue. Enqueue adds an element at the end. Dequeue removes and
//! returns the first element, or returns nothing if the queue is empty (*Herlihy and Wing 1990,
//! section 2*).
//!
//! If no element is enqueued twice, linearizability is decided [without a
//! search](crate::checkers::linearizable), for any number of clients. Otherwise, the search has no
//! early evidence of the order in which elements were enqueued. It must try the orders of
//! overlapping enqueues until a dequeue rules some out. This is fast for a few concurrent clients,
//! but long histories with many busy clients exhaust the budget and are undecided.
//!
//! A dequeue with an unknown outcome may have removed an element that no client ever sees.

use imbl::Vector;

use crate::history::{Function, History, Value};

use super::table::mix;
use super::{Call, Exchange, Interned, Machine, ModelEntry, Object, initial_of, unknown_function};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::Queue,
    name: "queue",
    promise: "Each enqueued element is dequeued once, oldest first.",
    functions: &["enqueue", "dequeue"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    let mut initial = QueueState {
        gone: match setting.initial_state {
            InitialState::Given => None,
            InitialState::Any => Some(Vec::new()),
        },
        ..QueueState::default()
    };
    for element in initial_of(setting, "a queue", "is a list", Value::as_list)? {
        initial.push(element);
    }
    Ok(Interned::boxed(Queue { initial }))
}

#[derive(Debug)]
struct Queue {
    initial: QueueState,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct QueueState {
    /// A polynomial hash of the elements, in which the last element has a factor of 1.
    digest: u64,
    elements: Vector<Value>,
    /// `Some` if the initial contents are unknown. In that case, unknown elements may still precede
    /// `elements`, or they may all have been removed along with the first few of `elements`. The
    /// vector lists the possible numbers of known elements removed. Zero is always possible and is
    /// not listed.
    gone: Option<Vec<u32>>,
}

const BASE: u64 = 0x9E37_79B9_7F4A_7C15;

impl QueueState {
    fn push(&mut self, element: &Value) {
        self.digest = self.digest.wrapping_mul(BASE).wrapping_add(hash(element));
        self.elements.push_back(element.clone());
    }

    /// Returns the state after a dequeue with the result `returned`, if the initial contents are
    /// unknown.
    fn taken(&self, gone: &[u32], returned: Option<&Option<Value>>) -> Option<Self> {
        let len = u32::try_from(self.elements.len()).expect("fewer elements than operations");
        let counts = || std::iter::once(0).chain(gone.iter().copied());
        let next = |count: u32| self.elements.get(count as usize);
        let mut gone: Vec<u32> = match returned {
            Some(None) => return counts().any(|count| count == len).then(Self::default),
            Some(element) => counts()
                .filter(|&count| next(count).is_some() && next(count) == element.as_ref())
                .map(|count| count + 1)
                .collect(),
            None => counts().map(|count| (count + 1).min(len)).collect(),
        };
        gone.retain(|&count| count > 0);
        gone.sort_unstable();
        gone.dedup();
        Some(Self {
            gone: Some(gone),
            ..self.clone()
        })
    }

    fn pop(&mut self) -> Option<Value> {
        let first = self.elements.pop_front()?;
        let power = u32::try_from(self.elements.len()).expect("fewer elements than operations");
        let part = hash(&first).wrapping_mul(BASE.wrapping_pow(power));
        self.digest = self.digest.wrapping_sub(part);
        Some(first)
    }
}

fn hash(element: &Value) -> u64 {
    mix(element.fixed_hash(0), 5)
}

impl Object for Queue {
    type State = QueueState;

    fn initial(&self) -> QueueState {
        self.initial.clone()
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        match call.function {
            Function::Enqueue(_) | Function::Dequeue => Ok(()),
            ref other => Err(unknown_function(&ENTRY, other)),
        }
    }

    fn apply(&self, state: &QueueState, call: &Call) -> Option<QueueState> {
        if let Function::Enqueue(element) = &call.function {
            let mut after = state.clone();
            after.push(element);
            return Some(after);
        }
        if let Some(gone) = &state.gone {
            return state.taken(gone, call.returned());
        }
        let first = state.elements.front();
        let agrees = call.returned().is_none_or(|taken| taken.as_ref() == first);
        agrees.then(|| {
            let mut after = state.clone();
            after.pop();
            after
        })
    }

    fn is_read_only(&self, call: &Call) -> bool {
        matches!(call.function, Function::Dequeue) && call.returned() == Some(&None)
    }

    fn exchange<'a>(&self, call: &'a Call) -> Option<Exchange<'a>> {
        Some(Exchange::of(call))
    }

    fn elements(&self) -> Option<Vec<Value>> {
        let is_known = self.initial.gone.is_none();
        is_known.then(|| self.initial.elements.iter().cloned().collect())
    }

    fn answer(&self, state: &QueueState, _: &Function) -> Option<Value> {
        state.elements.front().cloned()
    }

    fn digest(&self, state: &QueueState) -> u64 {
        state.digest
    }

    /// Queues share structure, so each additional state costs only one path in a tree.
    fn size_bytes(&self, state: &QueueState) -> u64 {
        64 + 24 * state.elements.len().min(64) as u64
    }
}
