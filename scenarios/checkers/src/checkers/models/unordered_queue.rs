//! **unordered-queue**: a queue that returns each enqueued element once, in any order. Many queues
//! guarantee no more than this, and Jepsen recommends this model for them. A dequeue returns
//! nothing only if the queue is empty.
//!
//! If no element is enqueued twice, linearizability is decided [without a
//! search](crate::checkers::linearizable), as it is for ordered [queues](super::queue).
//!
//! # Dequeues with unknown results
//!
//! A dequeue with an unknown result is called a *taker*, and a state does not record which element
//! it removed. Instead, the state keeps elements in layers. Each layer counts the takers that came
//! after it and before the next layer:
//!
//! ```text
//!   enqueue a, enqueue b, ?, enqueue c       {a b} 1 taker, {c} none        the taker removed a or b
//!   … dequeue b                              {a} 1 taker, {c} none          so it removed a, and only c is left
//! ```
//!
//! A taker removed an element from its own layer or an earlier one. This is possible as long as
//! every prefix of the layers has at least as many elements as takers (Hall 1935). If several
//! elements are equal, a dequeue removes the latest, since fewer takers could have removed that
//! one.

use imbl::{OrdMap, Vector};

use crate::history::{Function, History, Value};

use super::table::mix;
use super::{Call, Exchange, Interned, Machine, ModelEntry, Object, initial_of, unknown_function};
use crate::checkers::{InitialState, Model, Setting};

pub(super) const ENTRY: ModelEntry = ModelEntry {
    model: Model::UnorderedQueue,
    name: "unordered-queue",
    promise: "Each enqueued element is dequeued once, in any order.",
    functions: &["enqueue", "dequeue"],
    machine,
};

fn machine(setting: &Setting, _: &History) -> Result<Box<dyn Machine>, String> {
    let elements = initial_of(setting, "a queue", "is a list", Value::as_list)?;
    let mut initial = Bag {
        holds_others: setting.initial_state == InitialState::Any,
        ..Bag::default()
    };
    for element in elements {
        initial.put(element);
    }
    let elements = elements.to_vec();
    Ok(Interned::boxed(UnorderedQueue { initial, elements }))
}

#[derive(Debug)]
struct UnorderedQueue {
    initial: Bag,
    elements: Vec<Value>,
}

/// The elements that have been enqueued and not yet returned.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Bag {
    /// The sum of the elements' hashes.
    digest: u64,
    layers: Vector<Layer>,
    /// Whether the queue may also hold unknown elements, because its initial contents are unknown.
    holds_others: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Layer {
    /// The number of occurrences of each element.
    elements: OrdMap<Value, u32>,
    count: u32,
    /// The number of dequeues with unknown results that came after these elements.
    takers: u32,
}

fn hash(element: &Value) -> u64 {
    mix(element.fixed_hash(0), 15)
}

impl Bag {
    fn put(&mut self, element: &Value) {
        if self.layers.last().is_none_or(|layer| layer.takers > 0) {
            self.layers.push_back(Layer::default());
        }
        let layer = self.layers.back_mut().expect("there is one");
        *layer.elements.entry(element.clone()).or_default() += 1;
        layer.count += 1;
        self.digest = self.digest.wrapping_add(hash(element));
    }

    /// Yields, for each layer, the number of elements remaining in that layer and all earlier
    /// layers after subtracting the dequeues with unknown results.
    fn left(&self) -> impl Iterator<Item = u32> + '_ {
        self.layers.iter().scan(0_u32, |left, layer| {
            *left = (*left + layer.count).saturating_sub(layer.takers);
            Some(*left)
        })
    }

    /// Returns the state after `element` is dequeued, or `None` if that is impossible.
    fn without(&self, element: &Value) -> Option<Self> {
        let mut layers = self.layers.iter();
        let Some(index) = layers.rposition(|layer| layer.elements.contains_key(element)) else {
            return self.holds_others.then(|| self.clone());
        };
        // If the dequeues with unknown results could have removed unknown elements instead, assume
        // that they did.
        if !self.holds_others && self.left().skip(index).any(|left| left == 0) {
            return None;
        }
        let mut after = self.clone();
        let layer = &mut after.layers[index];
        match layer.elements.get_mut(element) {
            Some(times) if *times > 1 => *times -= 1,
            _ => {
                layer.elements.remove(element);
            }
        }
        layer.count -= 1;
        after.digest = after.digest.wrapping_sub(hash(element));
        after.forget_taken();
        Some(after)
    }

    /// Returns the state after a dequeue with an unknown result, which removed an element if there
    /// was one.
    fn with_taker(&self) -> Self {
        let mut after = self.clone();
        if let Some(last) = after.layers.back_mut() {
            last.takers += 1;
            after.forget_taken();
        }
        after
    }

    /// Drops the layers that are certainly empty.
    fn forget_taken(&mut self) {
        let gone = if self.holds_others {
            self.layers
                .iter()
                .take_while(|layer| layer.count == 0)
                .count()
        } else {
            self.left()
                .enumerate()
                .filter(|&(_, left)| left == 0)
                .map(|it| it.0 + 1)
                .last()
                .unwrap_or(0)
        };
        for layer in self.layers.slice(..gone) {
            for (element, times) in &layer.elements {
                let part = hash(element).wrapping_mul(u64::from(*times));
                self.digest = self.digest.wrapping_sub(part);
            }
        }
    }

    /// Returns whether the queue may be empty. This requires each element to be matched by a later
    /// dequeue with an unknown result.
    fn may_be_empty(&self) -> bool {
        let mut free = 0;
        self.layers.iter().rev().all(|layer| {
            free += layer.takers;
            let is_enough = layer.count <= free;
            free = free.saturating_sub(layer.count);
            is_enough
        })
    }
}

impl Object for UnorderedQueue {
    type State = Bag;

    fn initial(&self) -> Bag {
        self.initial.clone()
    }

    fn understands(&self, call: &Call) -> Result<(), String> {
        match call.function {
            Function::Enqueue(_) | Function::Dequeue => Ok(()),
            ref other => Err(unknown_function(&ENTRY, other)),
        }
    }

    fn apply(&self, state: &Bag, call: &Call) -> Option<Bag> {
        match (&call.function, call.returned()) {
            (Function::Enqueue(element), _) => {
                let mut after = state.clone();
                after.put(element);
                Some(after)
            }
            (_, Some(Some(element))) => state.without(element),
            (_, Some(None)) => state.may_be_empty().then(Bag::default),
            (_, None) => Some(state.with_taker()),
        }
    }

    fn is_read_only(&self, call: &Call) -> bool {
        matches!(call.function, Function::Dequeue) && call.returned() == Some(&None)
    }

    fn exchange<'a>(&self, call: &'a Call) -> Option<Exchange<'a>> {
        Some(Exchange::of(call))
    }

    fn elements(&self) -> Option<Vec<Value>> {
        (!self.initial.holds_others).then(|| self.elements.clone())
    }

    fn keeps_order(&self) -> bool {
        false
    }

    /// Returns one of the elements that could be dequeued next.
    fn answer(&self, state: &Bag, _: &Function) -> Option<Value> {
        let mut elements = state.layers.iter().flat_map(|layer| layer.elements.keys());
        elements.next().cloned()
    }

    fn digest(&self, state: &Bag) -> u64 {
        state.digest
    }

    /// Queues share structure, so each additional state costs only one path in a tree.
    fn size_bytes(&self, state: &Bag) -> u64 {
        64 * (1 + state.layers.len() as u64)
    }
}
