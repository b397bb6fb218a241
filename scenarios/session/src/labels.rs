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

use seedbed_base::inspect::{Leading, Role};
use seedbed_checkers::history::{History, Labels, Operation};
use seedbed_report::roles::{NamedRole, label_in_role, label_when_deposed, suggested_role};
use seedbed_sim::{Instant, NodeId};
use seedbed_view::draw::scene;

/// The label of each node at each moment of a run so far. Cheap to clone and to query.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeLabels {
    nodes: Arc<Vec<Node>>,
    texts: Labels,
    /// The latest label of each node, or `None` while they all equal the plain names.
    latest: Option<Arc<[String]>>,
    /// Whether the protocol has reported a leader through [`Leading`].
    reports_leaders: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Node {
    name: String,
    /// The node's component, or `None` for clients and services.
    component: Option<usize>,
    suggested: Option<NamedRole>,
    /// The node's last observed role. A node that is down keeps its role.
    role: Option<Role>,
    role_since: Instant,
    /// The last epoch in which the node was the leader.
    epoch: Option<u64>,
    /// The role that the node's label shows, and whether it was deposed from it.
    labelled_as: Option<(Role, bool)>,
}

impl NodeLabels {
    /// Returns a node's label at the moment `at`, such as `follower-1 (now the leader)`.
    ///
    /// # Panics
    /// Panics if the run has no such node.
    pub fn label(&self, node: NodeId, at: Instant) -> &str {
        self.label_of(&self.nodes[node.index()].name, at)
    }

    /// Returns the label of the node called `name` at the moment `at`. An unknown name is returned
    /// unchanged.
    pub(crate) fn label_of<'a>(&'a self, name: &'a str, at: Instant) -> &'a str {
        self.texts.at(name, at)
    }

    /// Returns the label of the replica that answered an operation, or `None` if no replica did.
    pub fn answered_by<'a>(&'a self, operation: &'a Operation) -> Option<&'a str> {
        self.texts.answered_by(operation)
    }

    /// Returns the labels of all nodes in order, or `None` if they all equal the plain names.
    pub(super) fn all(&self, at: Instant) -> Option<Vec<String>> {
        self.nodes
            .iter()
            .any(|node| self.label_of(&node.name, at).len() != node.name.len())
            .then(|| {
                self.nodes
                    .iter()
                    .map(|node| self.label_of(&node.name, at).to_owned())
                    .collect()
            })
    }

    /// Returns [all labels](Self::all) at the present moment, without visiting the nodes.
    pub(super) fn latest(&self) -> Option<&[String]> {
        self.latest.as_deref()
    }

    pub(super) fn new(names: &[String], component_of: &[usize]) -> Self {
        let node = |(name, id): (&String, u32)| Node {
            name: name.clone(),
            component: component_of.get(id as usize).copied(),
            suggested: suggested_role(name),
            role: None,
            role_since: Instant::ZERO,
            epoch: None,
            labelled_as: None,
        };
        Self {
            nodes: Arc::new(names.iter().zip(0..).map(node).collect()),
            texts: Labels::default(),
            latest: None,
            reports_leaders: false,
        }
    }

    /// Observes a running replica after an event, and passes new labels to the checkers through
    /// `history`. Calling `role` is slow, so it is avoided where possible.
    pub(super) fn observe(
        &mut self,
        id: NodeId,
        at: Instant,
        leads: Option<Leading>,
        role: &dyn Fn() -> Role,
        history: &mut History,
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
            let component = node.component;
            relabel(nodes, &mut self.texts, component, at);
            history.set_labels(&self.texts);
            self.latest = self.all(at).map(Arc::from);
        }
    }
}

impl scene::Labels for NodeLabels {
    fn label(&self, node: NodeId, at: Instant) -> &str {
        NodeLabels::label(self, node, at)
    }
}

/// Updates the labels of a component in which a replica has changed roles.
fn relabel(nodes: &mut [Node], texts: &mut Labels, component: Option<usize>, at: Instant) {
    let replicas = || nodes.iter().filter(|node| node.component == component);
    // While a cluster is starting up, no replica has a role yet, so the names are not misleading.
    if !replicas()
        .any(|node| node.labelled_as.is_some() || node.role.is_some_and(Role::takes_writes))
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
    for node in nodes.iter_mut().filter(|node| node.component == component) {
        let Some(role) = node.role else {
            continue;
        };
        let is_deposed = match role {
            Role::Leader => node.epoch < latest_epoch,
            Role::Head => Some(node.role_since) < latest_head,
            Role::Tail => Some(node.role_since) < latest_tail,
            _ => false,
        };
        let is_current = node.labelled_as == Some((role, is_deposed));
        let has_yet_to_join = role == Role::Spare && node.labelled_as.is_none();
        if !is_current && !has_yet_to_join {
            let label = if is_deposed {
                label_when_deposed(&node.name)
            } else {
                named(role)
                    .map_or_else(|| node.name.clone(), |role| label_in_role(&node.name, role))
            };
            texts.add(&node.name, at, label, role.takes_writes());
            node.labelled_as = Some((role, is_deposed));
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
