//! Labels for nodes whose names suggest a role that they do not have.
//!
//! ```text
//!   name         at first     cut off, after the failover     after it has rejoined
//!   leader       leader       leader (deposed)                leader (now a follower)
//!   follower-1   follower-1   follower-1 (now the leader)     follower-1 (now the leader)
//! ```
//!
//! Labels are used only in human-readable text. Scenario files, histories, trace files and the
//! names in JSON use the plain names.

use std::sync::Arc;

use seedbed_protocols::inspect::{Leading, Role};
use seedbed_sim::{Instant, NodeId};

use crate::checkers::Witness;
use crate::history::{History, Operation};
use crate::report::roles::{NamedRole, label_in_role, label_when_deposed, suggested_role};

/// The label of each node at each moment of a run so far. Cheap to clone and to query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeLabels {
    nodes: Arc<Vec<Node>>,
    /// The latest label of each node, or `None` while they all equal the plain names.
    latest: Option<Arc<[String]>>,
    /// Whether the protocol has reported a leader through [`Leading`].
    reports_leaders: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Node {
    name: String,
    /// The node's partition, or `None` for clients and services.
    partition: Option<usize>,
    suggested: Option<NamedRole>,
    /// The node's last observed role. A node that is down keeps its role.
    role: Option<Role>,
    role_since: Instant,
    /// The last epoch in which the node was the leader.
    epoch: Option<u64>,
    changes: Vec<Change>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Change {
    at: Instant,
    label: String,
    role: Role,
    is_deposed: bool,
}

impl NodeLabels {
    /// Returns a node's label at the moment `at`, such as `follower-1 (now the leader)`.
    ///
    /// # Panics
    /// Panics if the run has no such node.
    pub fn label(&self, node: NodeId, at: Instant) -> &str {
        self.nodes[node.index()].label(at)
    }

    /// Returns the label of the node called `name` at the moment `at`. An unknown name is returned
    /// unchanged.
    pub fn label_of<'a>(&'a self, name: &'a str, at: Instant) -> &'a str {
        self.find(name).map_or(name, |node| node.label(at))
    }

    /// Returns the label of the replica that answered an operation, or `None` if no replica did.
    pub fn answered_by<'a>(&'a self, operation: &'a Operation) -> Option<&'a str> {
        let completed = operation.completed.as_ref()?;
        let name = completed.replica.as_deref()?;
        // A leader may step down while its acknowledgement is in flight.
        let as_leader = self
            .find(name)
            .filter(|_| operation.is_update())
            .and_then(|node| {
                let first = node
                    .changes_until(operation.invoked_at)
                    .len()
                    .saturating_sub(1);
                node.changes_until(completed.at)[first..]
                    .iter()
                    .rfind(|change| change.role.takes_writes())
            });
        Some(as_leader.map_or_else(|| self.label_of(name, completed.at), |change| &change.label))
    }

    /// Adds a label to the first mention of each replica in a complete sentence, using the labels
    /// at time `at`.
    pub(crate) fn annotate(&self, mut sentence: String, at: Instant) -> String {
        const LEADS_IN: [&str; 7] = [
            " from ",
            " to ",
            " on ",
            " but ",
            " after ",
            " reached ",
            " reaches ",
        ];
        const SAYS_ROLE: [&str; 4] = [" (", " became ", " becomes ", " took over"];
        for node in self.nodes.iter().filter(|node| node.label(at) != node.name) {
            if let Some(start) = first_mention(&sentence, &node.name, &LEADS_IN) {
                let end = start + node.name.len();
                if !SAYS_ROLE
                    .iter()
                    .any(|words| sentence[end..].starts_with(words))
                {
                    sentence.replace_range(start..end, node.label(at));
                }
            }
        }
        sentence
    }

    /// Returns the labels of all nodes in order, or `None` if they all equal the plain names.
    pub(super) fn all(&self, at: Instant) -> Option<Vec<String>> {
        self.nodes
            .iter()
            .any(|node| node.label(at).len() != node.name.len())
            .then(|| {
                self.nodes
                    .iter()
                    .map(|node| node.label(at).to_owned())
                    .collect()
            })
    }

    /// Returns [all labels](Self::all) at the present moment, without visiting the nodes.
    pub(super) fn latest(&self) -> Option<&[String]> {
        self.latest.as_deref()
    }

    pub(super) fn new(names: &[String], partitions: &[Vec<NodeId>]) -> Self {
        let node = |(name, id): (&String, u32)| Node {
            name: name.clone(),
            partition: partitions
                .iter()
                .position(|replicas| replicas.contains(&NodeId(id))),
            suggested: suggested_role(name),
            role: None,
            role_since: Instant::ZERO,
            epoch: None,
            changes: Vec::new(),
        };
        Self {
            nodes: Arc::new(names.iter().zip(0..).map(node).collect()),
            latest: None,
            reports_leaders: false,
        }
    }

    /// Observes a running replica after an event. Calling `role` is slow, so it is avoided where
    /// possible.
    pub(super) fn observe(
        &mut self,
        id: NodeId,
        at: Instant,
        leads: Option<Leading>,
        role: &dyn Fn() -> Role,
    ) {
        self.reports_leaders |= leads.is_some();
        let node = &self.nodes[id.index()];
        let role = match node.role {
            _ if leads.is_some_and(|leads| leads.epoch.is_some()) => Role::Leader,
            Some(Role::Leader) if leads.is_some() => return,
            Some(Role::Follower) if self.reports_leaders && leads.is_none() => return,
            Some(role) if role == Role::Replica || node.suggested.is_none() => return,
            _ => role(),
        };
        let epoch = leads.map_or(node.epoch, |leads| leads.epoch);
        if (node.role, node.epoch) != (Some(role), epoch) {
            let nodes = Arc::make_mut(&mut self.nodes);
            let node = &mut nodes[id.index()];
            (node.role, node.epoch) = (Some(role), epoch);
            node.role_since = at;
            let partition = node.partition;
            relabel(nodes, partition, at);
            self.latest = self.all(at).map(Arc::from);
        }
    }

    /// Labels the replicas that a witness mentions. Checkers cannot do this, because they see only
    /// the history.
    pub(super) fn apply(&self, witness: &mut Witness, history: &History) {
        for node in self
            .nodes
            .iter()
            .filter(|node| node.changes.iter().any(|change| change.label != node.name))
        {
            for line in std::iter::once(&mut witness.summary).chain(&mut witness.story) {
                let Some(start) = first_mention(line, &node.name, &[]) else {
                    continue;
                };
                let operation = witness
                    .operations
                    .iter()
                    .map(|&id| history.operation(id))
                    .find(|operation| {
                        operation.completed.as_ref().is_some_and(|completed| {
                            completed.replica.as_deref() == Some(&node.name)
                                && line.ends_with(&format!(" at {}", completed.at))
                        })
                    });
                let label = operation.and_then(|operation| self.answered_by(operation));
                line.replace_range(
                    start..start + node.name.len(),
                    label.unwrap_or(node.label(witness.at)),
                );
            }
        }
    }

    fn find(&self, name: &str) -> Option<&Node> {
        self.nodes.iter().find(|node| node.name == name)
    }
}

impl Node {
    fn label(&self, at: Instant) -> &str {
        self.changes_until(at)
            .last()
            .map_or(&self.name, |change| &change.label)
    }

    fn changes_until(&self, at: Instant) -> &[Change] {
        &self.changes[..self.changes.partition_point(|change| change.at <= at)]
    }
}

/// Updates the labels of a partition in which a replica has changed roles.
fn relabel(nodes: &mut [Node], partition: Option<usize>, at: Instant) {
    let replicas = || nodes.iter().filter(|node| node.partition == partition);
    // While a cluster is starting up, no replica has a role yet, so the names are not misleading.
    if !replicas().any(|node| !node.changes.is_empty() || node.role.is_some_and(Role::takes_writes))
    {
        return;
    }
    let [latest_head, latest_tail] = [Role::Head, Role::Tail].map(|role| {
        replicas()
            .filter(|node| node.role == Some(role))
            .map(|node| node.role_since)
            .max()
    });
    let latest_epoch = replicas().filter_map(|node| node.epoch).max();
    for node in nodes.iter_mut().filter(|node| node.partition == partition) {
        let Some(role) = node.role else {
            continue;
        };
        let is_deposed = match role {
            Role::Leader => node.epoch < latest_epoch,
            Role::Head => Some(node.role_since) < latest_head,
            Role::Tail => Some(node.role_since) < latest_tail,
            _ => false,
        };
        let is_current = node
            .changes
            .last()
            .is_some_and(|last| (last.role, last.is_deposed) == (role, is_deposed));
        let has_yet_to_join = role == Role::Spare && node.changes.is_empty();
        if !is_current && !has_yet_to_join {
            let label = if is_deposed {
                label_when_deposed(&node.name)
            } else {
                named(role)
                    .map_or_else(|| node.name.clone(), |role| label_in_role(&node.name, role))
            };
            node.changes.push(Change {
                at,
                role,
                is_deposed,
                label,
            });
        }
    }
}

fn named(role: Role) -> Option<NamedRole> {
    Some(match role {
        Role::Leader => NamedRole::Leader,
        Role::Follower => NamedRole::Follower,
        Role::Head => NamedRole::Head,
        Role::Middle => NamedRole::Middle,
        Role::Tail => NamedRole::Tail,
        Role::Spare => NamedRole::Spare,
        Role::Replica | Role::Client | Role::Service => return None,
    })
}

/// Finds the first mention of a replica in a line of an explanation. The replica's name could also
/// occur as a key, as part of a value, or as an ordinary noun ("a single leader"). A match
/// therefore counts only in a position where checkers put replica names, or after one of the
/// phrases in `more_leads_in`.
fn first_mention(line: &str, name: &str, more_leads_in: &[&str]) -> Option<usize> {
    const LEADS_IN: [&str; 7] = ["  ", "; ", " at ", " by ", " and ", " which ", " later "];
    line.match_indices(name)
        .map(|(start, _)| start)
        .find(|&start| {
            let (before, after) = (&line[..start], &line[start + name.len()..]);
            let after = after.strip_prefix(['.', ',', ':']).unwrap_or(after);
            let quotes = before
                .replace("\\\\", "")
                .replace("\\\"", "")
                .matches('"')
                .count();
            (before.is_empty()
                || LEADS_IN
                    .iter()
                    .chain(more_leads_in)
                    .any(|words| before.ends_with(words)))
                && (after.is_empty() || after.starts_with(' '))
                && quotes.is_multiple_of(2)
        })
}
