//! Runs replicas and clients alongside a reference model.
//!
//! In the model, a write is a number, and its causal past is the set of all writes that its client
//! knew of. A replica must hold every write that it knows of, except those in the causal past of
//! another such write, and must hold nothing else.

use std::collections::BTreeSet;

use proptest::prelude::*;

use seedbed_crdt::versioning::{
    ActorId, Causality, DottedVersions, SharedVectorVersions, VectorVersions, VersionVector,
};

pub(super) const REPLICAS: usize = 3;
pub(super) const CLIENTS: usize = 4;

/// One step of an execution.
#[derive(Clone, Copy, Debug)]
pub(super) enum Step {
    /// The client reads, discarding the context of its earlier reads.
    Read { client: usize, replica: usize },
    /// The client reads from an additional replica, as in a quorum read.
    ReadMore { client: usize, replica: usize },
    /// The client writes with its current context.
    Write { client: usize, replica: usize },
    /// A replica receives another replica's full state.
    Replicate { from: usize, to: usize },
}

pub(super) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let at = || (0..CLIENTS, 0..REPLICAS);
    let step = prop_oneof![
        2 => at().prop_map(|(client, replica)| Step::Read { client, replica }),
        1 => at().prop_map(|(client, replica)| Step::ReadMore { client, replica }),
        4 => at().prop_map(|(client, replica)| Step::Write { client, replica }),
        2 => (0..REPLICAS, 0..REPLICAS).prop_map(|(from, to)| Step::Replicate { from, to }),
    ];
    prop::collection::vec(step, 0..40)
}

/// Returns the expected causal relationship between two histories that represent these sets of
/// events.
pub(super) fn inclusion<T: Ord>(left: &BTreeSet<T>, right: &BTreeSet<T>) -> Causality {
    match (left.is_subset(right), right.is_subset(left)) {
        (true, true) => Causality::Equal,
        (true, false) => Causality::Before,
        (false, true) => Causality::After,
        (false, false) => Causality::Concurrent,
    }
}

/// The kind of node that has entries in the vectors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Actors {
    /// Each write counts as an event of the replica that accepts it.
    Replicas,
    /// Each write counts as an event of the client that issues it. A client knows its own earlier
    /// writes and never forgets what it has read.
    Clients,
}

/// The interface of the designs under test.
pub(super) trait Versions: Clone + Default {
    fn context(&self) -> VersionVector;
    fn put(&mut self, context: &VersionVector, value: usize, actor: ActorId);
    fn merge(&mut self, other: &Self);
    fn values(&self) -> Vec<&usize>;
}

macro_rules! designs {
    ($($design:ident),*) => {
        $(impl Versions for $design<usize> {
            fn context(&self) -> VersionVector {
                self.context()
            }
            fn put(&mut self, context: &VersionVector, value: usize, actor: ActorId) {
                self.put(context, value, actor);
            }
            fn merge(&mut self, other: &Self) {
                self.merge(other);
            }
            fn values(&self) -> Vec<&usize> {
                self.values()
            }
        })*
    };
}

designs!(DottedVersions, VectorVersions, SharedVectorVersions);

/// The state of a replica or a client, together with the writes that the model says it has seen.
#[derive(Clone, Debug, Default)]
pub(super) struct Node<S> {
    pub(super) state: S,
    pub(super) known: BTreeSet<usize>,
}

/// A difference between a replica's values and the model.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mismatch {
    pub(super) replica: usize,
    /// The writes that were never replaced but are missing from the replica.
    pub(super) lost: Vec<usize>,
    /// The writes that were replaced but are still on the replica.
    pub(super) false_siblings: Vec<usize>,
}

pub(super) struct Execution<S> {
    actors: Actors,
    /// The causal past of each write.
    pub(super) pasts: Vec<BTreeSet<usize>>,
    pub(super) replicas: Vec<Node<S>>,
    pub(super) clients: Vec<Node<VersionVector>>,
}

impl<S: Versions> Execution<S> {
    pub(super) fn new(actors: Actors) -> Self {
        Self {
            actors,
            pasts: Vec::new(),
            replicas: vec![Node::default(); REPLICAS],
            clients: vec![Node::default(); CLIENTS],
        }
    }

    /// Runs all steps, checking the replicas after each one.
    pub(super) fn run(actors: Actors, steps: &[Step]) -> Result<Self, Mismatch> {
        let mut execution = Self::new(actors);
        for step in steps {
            execution.step(*step);
            (0..REPLICAS).try_for_each(|replica| execution.check(replica))?;
        }
        Ok(execution)
    }

    pub(super) fn step(&mut self, step: Step) {
        match step {
            Step::Read { client, replica } => {
                if self.actors == Actors::Replicas {
                    self.clients[client] = Node::default();
                }
                self.read(client, replica);
            }
            Step::ReadMore { client, replica } => self.read(client, replica),
            Step::Write { client, replica } => self.write(client, replica),
            Step::Replicate { from, to } => {
                let from = self.replicas[from].clone();
                let to = &mut self.replicas[to];
                to.state.merge(&from.state);
                to.known.extend(&from.known);
            }
        }
    }

    fn read(&mut self, client: usize, replica: usize) {
        let (client, replica) = (&mut self.clients[client], &self.replicas[replica]);
        client.state.join(&replica.state.context());
        client.known.extend(&replica.known);
    }

    fn write(&mut self, client: usize, replica: usize) {
        let actor = match self.actors {
            Actors::Replicas => replica,
            Actors::Clients => client,
        };
        let actor = ActorId(actor as u32);
        let (client, replica) = (&mut self.clients[client], &mut self.replicas[replica]);
        let write = self.pasts.len();
        self.pasts.push(client.known.clone());
        replica.state.put(&client.state, write, actor);
        replica.known.extend(&client.known);
        replica.known.insert(write);
        if self.actors == Actors::Clients {
            client.state.increment(actor);
            client.known.insert(write);
        }
    }

    fn check(&self, replica: usize) -> Result<(), Mismatch> {
        let Node { state, known } = &self.replicas[replica];
        let is_replaced =
            |write: &usize| known.iter().any(|newer| self.pasts[*newer].contains(write));
        let expected: BTreeSet<usize> = known
            .iter()
            .copied()
            .filter(|it| !is_replaced(it))
            .collect();
        let values: BTreeSet<usize> = state.values().into_iter().copied().collect();
        if values == expected {
            return Ok(());
        }
        Err(Mismatch {
            replica,
            lost: expected.difference(&values).copied().collect(),
            false_siblings: values.difference(&expected).copied().collect(),
        })
    }
}
