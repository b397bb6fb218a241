//! The invariants of the built-in protocols. Each says that something is decided only once.
//!
//! Leaderless and multi-leader replicas agree on nothing while they run, so they have none.

use std::hash::Hash;
use std::sync::Arc;

use imbl::OrdMap;
use seedbed_base::replication::log::{Call, Entries, Epoch, LogIndex};
use seedbed_chain as chain;
use seedbed_checkers::checkers::invariants::{
    LOG_MATCHING, ONE_DECISION, ONE_LEADER, ONE_VOTE, ONE_WRITE,
};
use seedbed_partitioning as partitioning;
use seedbed_sim::invariant::Checked;
use seedbed_sim::{Invariant, NodeId, stable_hash};
use seedbed_single_leader as single_leader;
use seedbed_transactions as transactions;

use super::checks::Promise;
use crate::file::Scenario;

/// The first answer to each question, and the node that it came from or names. Questions and
/// answers are kept as hashes.
#[derive(Clone, Default, Hash)]
struct Decisions {
    first: OrdMap<u64, (u64, NodeId)>,
    /// The replicas of each partition, which has its own epochs and log.
    groups: Arc<[Vec<NodeId>]>,
}

impl Decisions {
    fn of(scenario: &Scenario) -> Self {
        Self {
            groups: scenario.groups().into(),
            ..Self::default()
        }
    }

    /// Records an answer. If it differs from the first, `describe` gets the node of that one.
    fn record(
        &mut self,
        question: impl Hash,
        answer: impl Hash,
        node: NodeId,
        describe: impl FnOnce(NodeId) -> String,
    ) -> Checked {
        let answer = stable_hash(&answer);
        let (first, other) = *self
            .first
            .entry(stable_hash(&question))
            .or_insert((answer, node));
        if first == answer {
            Ok(())
        } else {
            Err(describe(other))
        }
    }

    fn group(&self, node: NodeId) -> Option<usize> {
        self.groups.iter().position(|it| it.contains(&node))
    }

    fn leader(&mut self, node: NodeId, epoch: Epoch) -> Checked {
        self.record((self.group(node), epoch), node, node, |other| {
            format!("{other} and {node} both lead in epoch {epoch}")
        })
    }

    fn entries(&mut self, from: NodeId, entries: &Entries) -> Checked {
        entries.as_slice().iter().try_for_each(|it| {
            self.record(
                (self.group(from), it.epoch, it.index),
                &it.proposal,
                from,
                |other| {
                    format!(
                        "{from} sends an entry {} of epoch {} that differs from the one that \
                         {other} sent earlier",
                        it.index, it.epoch
                    )
                },
            )
        })
    }

    fn write(&mut self, from: NodeId, client: NodeId, call: Call, index: LogIndex) -> Checked {
        self.record((self.group(from), index), (client, call), from, |other| {
            format!(
                "{from} acknowledges a write as entry {index}, where {other} had acknowledged \
                 another"
            )
        })
    }
}

pub(super) fn single_leader(scenario: &Scenario) -> Vec<Invariant<single_leader::Node>> {
    use single_leader::{Message, Note};
    let on_message = |name, check: fn(&mut Decisions, NodeId, NodeId, &Message) -> Checked| {
        Invariant::<single_leader::Node>::on_message(name, Decisions::of(scenario), check)
    };
    let mut all = vec![on_message(
        LOG_MATCHING,
        |known, from, _, message| match message {
            Message::Append { entries, .. } => known.entries(from, entries),
            _ => Ok(()),
        },
    )];
    if scenario.descriptor().elects {
        all.push(Invariant::on_note(
            ONE_LEADER,
            Decisions::of(scenario),
            |known, node, note: &Note| match note {
                Note::Elected { epoch, .. } => known.leader(node, *epoch),
                _ => Ok(()),
            },
        ));
        all.push(on_message(
            ONE_VOTE,
            |known, from, to, message| match message {
                Message::Vote { epoch } => known.record((from, epoch), to, to, |other| {
                    format!("{from} votes for both {other} and {to} in epoch {epoch}")
                }),
                _ => Ok(()),
            },
        ));
    }
    if scenario
        .family()
        .promises(scenario)
        .contains(&Promise::Linearizable)
    {
        all.push(on_message(
            ONE_WRITE,
            |known, from, to, message| match message {
                Message::WriteOk { call, index } => known.write(from, to, *call, *index),
                _ => Ok(()),
            },
        ));
    }
    all
}

pub(super) fn chain(scenario: &Scenario) -> Vec<Invariant<chain::Node>> {
    use chain::{Message, Note};
    let known = Decisions::of(scenario);
    vec![
        Invariant::on_note(
            ONE_LEADER,
            known.clone(),
            |known, node, note: &Note| match note {
                Note::TookPlace { role, epoch } if role.is_head() => known.leader(node, *epoch),
                _ => Ok(()),
            },
        ),
        Invariant::on_message(
            LOG_MATCHING,
            known.clone(),
            |known, from, _, message: &Message| match message {
                Message::Append { entries, .. } => known.entries(from, entries),
                _ => Ok(()),
            },
        ),
        Invariant::on_message(
            ONE_WRITE,
            known,
            |known, from, to, message: &Message| match message {
                Message::WriteOk { call, index } => known.write(from, to, *call, *index),
                _ => Ok(()),
            },
        ),
    ]
}

pub(super) fn partitioned() -> Vec<Invariant<partitioning::Node>> {
    use partitioning::Note;
    vec![Invariant::on_note(
        ONE_LEADER,
        Decisions::default(),
        |known, node, note: &Note| match note {
            Note::TookOver { range, epoch } => known.record((range, epoch), node, node, |other| {
                format!("{other} and {node} both own {range} in epoch {epoch}")
            }),
            _ => Ok(()),
        },
    )]
}

pub(super) fn transactions() -> Vec<Invariant<transactions::Node>> {
    use transactions::Note;
    vec![Invariant::on_note(
        ONE_DECISION,
        Decisions::default(),
        |known, node, note: &Note| {
            let (id, commits) = match note {
                Note::Prepared { id } => {
                    return known.record((id, node), (), node, |_| String::new());
                }
                // A participant that has only read commits by itself, which changes nothing.
                Note::Committed { id, .. }
                    if known.first.contains_key(&stable_hash(&(id, node))) =>
                {
                    (id, true)
                }
                Note::Decided { id, decision }
                | Note::Ended {
                    id,
                    outcome: Some(decision),
                } => (id, decision.is_ok()),
                _ => return Ok(()),
            };
            known.record(id, commits, node, |other| {
                let (committer, aborter) = if commits {
                    (node, other)
                } else {
                    (other, node)
                };
                format!("{id} is committed at {committer} and aborted at {aborter}")
            })
        },
    )]
}
