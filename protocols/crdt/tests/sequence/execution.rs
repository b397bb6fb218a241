//! Runs replicas that edit one text and exchange operations.

use proptest::prelude::*;

use super::{ActorId, Document, InsertionOrder, Operation};
use crate::stability::Stability;

pub(super) const REPLICAS: usize = 4;

/// One step of an execution.
#[derive(Clone, Debug)]
pub(super) enum Step {
    /// A user edits the replica's text at `position`, modulo the length of the text.
    Edit {
        replica: usize,
        position: usize,
        deleted: usize,
        inserted: String,
    },
    /// One replica sends another the operations that the receiver is missing.
    Send { from: usize, to: usize },
}

pub(super) fn steps() -> impl Strategy<Value = Vec<Step>> {
    let edit = (0..REPLICAS, 0..20_usize, 0..4_usize, "[a-dä€😀]{0,4}").prop_map(
        |(replica, position, deleted, inserted)| Step::Edit {
            replica,
            position,
            deleted,
            inserted,
        },
    );
    let send = (0..REPLICAS, 0..REPLICAS).prop_map(|(from, to)| Step::Send { from, to });
    prop::collection::vec(prop_oneof![3 => edit, 2 => send], 0..40)
}

pub(super) fn orders() -> impl Strategy<Value = InsertionOrder> {
    prop_oneof![Just(InsertionOrder::Rga), Just(InsertionOrder::Fugue)]
}

/// The document of each replica, and all operations in order of creation.
pub(super) struct Execution {
    pub(super) replicas: Vec<Document>,
    /// Each replica's knowledge of the other replicas' progress.
    pub(super) stability: Vec<Stability>,
    pub(super) operations: Vec<Operation>,
}

impl Execution {
    pub(super) fn new(order: InsertionOrder) -> Self {
        Self {
            replicas: vec![Document::new(order); REPLICAS],
            stability: vec![Stability::new((0..REPLICAS as u32).map(ActorId)); REPLICAS],
            operations: Vec::new(),
        }
    }

    pub(super) fn run(order: InsertionOrder, steps: &[Step]) -> Self {
        let mut execution = Self::new(order);
        steps.iter().for_each(|step| execution.step(step));
        execution
    }

    pub(super) fn step(&mut self, step: &Step) {
        match step {
            Step::Edit {
                replica,
                position,
                deleted,
                inserted,
            } => {
                let document = &mut self.replicas[*replica];
                let position = position % (document.len() + 1);
                let deleted = (*deleted).min(document.len() - position);
                let actor = ActorId(*replica as u32);
                let operation = document.edit(actor, position, deleted, inserted);
                self.operations
                    .push(operation.expect("the position exists"));
            }
            Step::Send { from, to } => {
                let version = self.replicas[*to].version();
                let operations = self.replicas[*from].operations_since(&version);
                for operation in operations.expect("the replica has them") {
                    let applied = self.replicas[*to].apply(&operation);
                    applied.expect("operations come in causal order");
                }
                for replica in [*from, *to] {
                    let seen = self.replicas[replica].version();
                    self.stability[*to].record(ActorId(replica as u32), &seen);
                }
            }
        }
    }

    /// Delivers every operation to every replica.
    pub(super) fn synchronize(&mut self) {
        for (from, to) in (1..REPLICAS)
            .map(|from| (from, 0))
            .chain((1..REPLICAS).map(|to| (0, to)))
        {
            self.step(&Step::Send { from, to });
        }
    }
}

pub(super) fn encoding(document: &Document) -> Vec<u8> {
    let mut bytes = Vec::new();
    document.encode(&mut bytes);
    bytes
}

/// Applies an edit to a plain string and returns the result.
pub(super) fn spliced(text: &str, position: usize, deleted: usize, inserted: &str) -> String {
    let before = text.chars().take(position);
    let after = text.chars().skip(position + deleted);
    before.chain(inserted.chars()).chain(after).collect()
}
