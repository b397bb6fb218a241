//! Runs replicas of one value, and tracks which updates each replica has seen.

use std::collections::BTreeSet;

use bytes::Bytes;
use proptest::prelude::*;
use proptest::sample::Index;

use super::{at, bytes};
use seedbed_crdt::crdt::{DataType, Origin, Update, Value};
use seedbed_crdt::versioning::ActorId;

pub(super) const REPLICAS: usize = 3;

/// One step of an execution.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// A user updates the value at a replica.
    Update { replica: usize, update: Update },
    /// A replica receives another replica's full state.
    Send { from: usize, to: usize },
    /// A replica receives the delta of an arbitrary earlier update, possibly as a duplicate.
    Deliver { delta: Index, to: usize },
}

/// An update that was applied at a replica.
pub(super) struct Applied {
    pub(super) replica: usize,
    pub(super) origin: Origin,
    pub(super) update: Update,
    /// The updates that the replica had already seen.
    pub(super) past: BTreeSet<usize>,
    pub(super) delta: Value,
}

/// A replica's value and the updates that it has seen.
#[derive(Clone)]
pub(super) struct Replica {
    pub(super) value: Value,
    pub(super) known: BTreeSet<usize>,
}

pub(super) struct Execution {
    pub(super) updates: Vec<Applied>,
    pub(super) replicas: Vec<Replica>,
}

impl Execution {
    pub(super) fn new(data_type: DataType) -> Self {
        let replica = Replica {
            value: Value::new(data_type),
            known: BTreeSet::new(),
        };
        Self {
            updates: Vec::new(),
            replicas: vec![replica; REPLICAS],
        }
    }

    pub(super) fn run(data_type: DataType, steps: &[Step]) -> Self {
        let mut execution = Self::new(data_type);
        steps.iter().for_each(|step| execution.step(step));
        execution
    }

    pub(super) fn step(&mut self, step: &Step) {
        match step {
            Step::Update { replica, update } => self.update(*replica, update),
            Step::Send { from, to } => {
                let from = self.replicas[*from].clone();
                let to = &mut self.replicas[*to];
                to.value.merge(&from.value).expect("the same type");
                to.known.extend(from.known);
            }
            Step::Deliver { delta, to } => {
                if !self.updates.is_empty() {
                    self.deliver(delta.index(self.updates.len()), *to);
                }
            }
        }
    }

    pub(super) fn deliver(&mut self, update: usize, to: usize) {
        let applied = &self.updates[update];
        let to = &mut self.replicas[to];
        to.value.merge(&applied.delta).expect("the same type");
        to.known.insert(update);
        // A bounded counter's deltas are full states.
        if applied.delta.data_type() == DataType::BoundedCounter {
            to.known.extend(&applied.past);
        }
    }

    fn update(&mut self, replica: usize, update: &Update) {
        let Replica { value, known } = &mut self.replicas[replica];
        let number = self.updates.len();
        let origin = Origin {
            actor: ActorId(replica as u32),
            // The clocks are inaccurate, and sometimes give equal timestamps.
            time: at(number as u64 * 7 % 5),
        };
        // A bounded counter rejects some updates, which must leave it unchanged.
        let before = value.clone();
        let Ok(delta) = value.update(origin, update) else {
            assert_eq!(*value, before);
            return;
        };
        self.updates.push(Applied {
            replica,
            origin,
            update: update.clone(),
            past: known.clone(),
            delta,
        });
        known.insert(number);
    }
}

/// Generates a data type and a list of steps whose updates are valid for that type.
pub(super) fn executions() -> impl Strategy<Value = (DataType, Vec<Step>)> {
    let data_type = prop::sample::select(DataType::ALL);
    data_type.prop_flat_map(|data_type| (Just(data_type), steps(data_type)))
}

pub(super) fn steps(data_type: DataType) -> impl Strategy<Value = Vec<Step>> {
    let replica = || 0..REPLICAS;
    let step = prop_oneof![
        3 => (replica(), updates(data_type))
            .prop_map(|(replica, update)| Step::Update { replica, update }),
        1 => (replica(), replica()).prop_map(|(from, to)| Step::Send { from, to }),
        2 => (any::<Index>(), replica()).prop_map(|(delta, to)| Step::Deliver { delta, to }),
    ];
    prop::collection::vec(step, 0..30)
}

fn updates(data_type: DataType) -> BoxedStrategy<Update> {
    let increment = (0..5_u64).prop_map(Update::Increment);
    let decrement = (0..5_u64).prop_map(Update::Decrement);
    let transfer = (0..REPLICAS as u32, 0..5_u64).prop_map(|(to, amount)| Update::Transfer {
        to: ActorId(to),
        amount,
    });
    let put = name().prop_map(Update::Put);
    let add = name().prop_map(Update::Add);
    let remove = name().prop_map(Update::Remove);
    match data_type {
        DataType::GrowOnlyCounter => increment.boxed(),
        DataType::UpDownCounter => prop_oneof![increment, decrement].boxed(),
        DataType::BoundedCounter => prop_oneof![increment, decrement, transfer].boxed(),
        DataType::LastWriterWinsRegister | DataType::MultiValueRegister => put.boxed(),
        DataType::GrowOnlySet => add.boxed(),
        DataType::TwoPhaseSet
        | DataType::TombstoneSet
        | DataType::AddWinsSet
        | DataType::RemoveWinsSet => prop_oneof![3 => add, 2 => remove].boxed(),
        DataType::Map => {
            let leaf = prop_oneof![increment, decrement, put, add, remove];
            let leaf = leaf.prop_map(Some).boxed();
            field(prop_oneof![4 => leaf.clone(), 1 => Just(None), 2 => field(leaf).prop_map(Some)])
                .boxed()
        }
    }
}

/// Generates an update to a field, or the field's removal if `update` yields `None`.
fn field(update: impl Strategy<Value = Option<Update>>) -> impl Strategy<Value = Update> {
    (name(), update).prop_map(|(name, update)| match update {
        Some(update) => Update::Field {
            name,
            update: Box::new(update),
        },
        None => Update::RemoveField(name),
    })
}

fn name() -> impl Strategy<Value = Bytes> {
    prop::sample::select(vec![bytes("a"), bytes("b"), bytes("c")])
}
