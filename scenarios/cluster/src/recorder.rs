//! Recorders, which observe a component from outside its nodes and so lose nothing in a crash.
//!
//! The trace records that a message was sent, but not what it contained. A recorder sees each
//! step's messages and notes with their contents, keeps what its sections need, and is copied with
//! every checkpoint. It changes nothing, so it does not affect digests.

use std::sync::Arc;

use seedbed_checkers::checkers::Verdict;
use seedbed_checkers::checkers::isolation::IsolationAnomaly;
use seedbed_checkers::history::{History, Value};
use seedbed_file::family::{Component, ServerRole};
use seedbed_file::model::Scenario;
use seedbed_sim::{DropReason, EventId, Instant, NodeId, NodeState, Process, World};
use seedbed_view::draw::scene::Annotations;
use seedbed_view::view::values::ValuesView;
use seedbed_view::view::{ColumnStyle, IncidentView, ProtocolSection, TableColumn};

use super::Cluster;

/// An observer that builds a protocol family's `ProtocolSection`s from the events of a run. This is
/// not a stable interface.
pub trait Recorder<P: Process>: Send + Sync {
    /// Records one step. `state` is the state of the run after the step. Returns the step's
    /// highlights, each as a title and a summary.
    fn record(
        &mut self,
        step: &Step<'_, P>,
        state: &RunState<'_, P>,
    ) -> Vec<(&'static str, String)>;

    /// Returns the current sections, most important first. `key` is the selected key.
    fn sections(&self, state: &RunState<'_, P>, key: &str) -> Vec<ProtocolSection>;

    /// Returns the values picture of a finished run, for a family whose operations are not plain
    /// reads and writes of replicas. By default, the session replays the run and reads the replicas.
    fn values(&self, _: &RunState<'_, P>, _: &StoryScope<'_>) -> Option<ValuesView> {
        None
    }

    /// Reads the real servers of a finished run, for the picture that the session builds. Returns
    /// each replica's first state and its changes, in order.
    fn readings(&self, _: &RunState<'_, P>, _: &ReadingScope<'_>) -> Vec<Reading> {
        Vec::new()
    }

    /// Returns warnings about the parts of the scenario that a finished run has not used.
    fn warnings(&self, _: &RunState<'_, P>) -> Vec<String> {
        Vec::new()
    }

    /// Returns the labels that replace the generic ones in pictures of the run, if there are any.
    fn annotations(&self, _: &RunState<'_, P>) -> Option<Annotations> {
        None
    }

    /// Returns the contents of the message with this send event, if the recorder keeps them.
    fn contents(&self, _send: EventId) -> Option<&dyn Contents> {
        None
    }

    /// Returns a label for the recent message with this send event, if one says more than its kind.
    fn label(&self, _send: EventId) -> Option<String> {
        None
    }

    /// Returns a copy of the recorder.
    fn fork(&self) -> Box<dyn Recorder<P>>;
}

/// The part of a finished run that its values picture is about.
#[derive(Clone, Copy)]
pub struct StoryScope<'a> {
    /// The keys that a lesson asks for. If there are none, the incidents and the script decide.
    pub keys: &'a [String],
    /// What went wrong, in order.
    pub incidents: &'a [Arc<IncidentView>],
}

/// The part of a run in which real servers are read.
pub struct ReadingScope<'a> {
    pub keys: &'a [String],
    /// The elements that matter, if a key holds a set. The others are left out.
    pub elements: &'a [Value],
    /// The events after which each server is read, in order. Changes are searched for between them.
    pub moments: &'a [EventId],
}

/// The state of a real server from an event on.
pub struct Reading {
    pub node: NodeId,
    pub event: EventId,
    /// Whether the state began with that event. Otherwise it began at an unknown earlier one.
    pub is_start: bool,
    pub role: Option<ServerRole>,
    /// The value of each key, or `None` if the server did not answer.
    pub values: Option<Vec<Option<Value>>>,
}

/// Removes the members of a set that are not in `elements`. If `elements` is empty, nothing is removed.
pub fn keep_elements(value: Value, elements: &[Value]) -> Value {
    match value.as_list().filter(|_| !elements.is_empty()) {
        Some(all) => {
            let held = elements.iter().filter(|element| all.contains(element));
            Value::List(held.cloned().collect())
        }
        None => value,
    }
}

/// The contents of a message. All text is safe to print. This is not a stable interface.
pub trait Contents {
    /// Returns the start of the contents on one line, which may be empty.
    fn summary(&self) -> String;
    /// Returns the whole contents, as indented lines.
    fn lines(&self) -> Vec<String>;
    /// Passes each integer to `add` with the name of its field, or with `None` if the field is
    /// known to hold the values of clients.
    fn numbers(&self, add: &mut dyn FnMut(Option<&str>, i64));
    /// Returns the access and the key, if this is a plain read or write for a key-value service.
    fn store_access(&self) -> Option<(StoreAccess, String)>;
}

/// A request to a key-value service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoreAccess {
    /// Returns the key's value.
    Read,
    /// Replaces the key's value, whatever it is.
    Overwrite,
    /// Replaces the key's value by another, if it is the expected one.
    Swap,
}

/// The events of one step.
pub struct Step<'a, P: Process> {
    /// The events, in order.
    pub events: &'a [Observed<P>],
    /// The nodes at which something happened.
    pub nodes: &'a [NodeId],
}

/// An event with its contents. Each message is identified by its send event.
#[derive(Clone)]
pub enum Observed<P: Process> {
    Sent {
        send: EventId,
        from: NodeId,
        to: NodeId,
        message: P::Message,
    },
    Delivered {
        from: NodeId,
        to: NodeId,
        message: P::Message,
    },
    Lost {
        send: EventId,
        reason: DropReason,
    },
    /// An untraced note is not an event, so it has [`EventId::OUTSIDE`].
    Noted {
        event: EventId,
        node: NodeId,
        note: P::Note,
    },
}

impl<P: Process> Observed<P> {
    /// Returns whether the event happened among the nodes that `includes` accepts. A loss counts
    /// everywhere, because it refers to a send that a recorder has either seen or not.
    pub fn is_among(&self, includes: &dyn Fn(&NodeId) -> bool) -> bool {
        match self {
            Self::Sent { from, to, .. } | Self::Delivered { from, to, .. } => {
                includes(from) && includes(to)
            }
            Self::Noted { node, .. } => includes(node),
            Self::Lost { .. } => true,
        }
    }
}

/// The information about a run that a recorder needs but cannot get from the cluster.
#[derive(Clone, Copy)]
pub struct RunContext<'a> {
    pub components: &'a [Component],
    pub scenario: &'a Scenario,
    pub names: &'a [String],
    pub history: &'a History,
    /// The final verdicts, if the run has ended.
    pub verdicts: Option<&'a [Verdict]>,
    /// The cycle of dependencies that the history is known to contain, if any.
    pub anomaly: Option<&'a IsolationAnomaly>,
}

/// The state of a run at one moment, as a recorder sees it.
pub struct RunState<'a, P: Process> {
    pub now: Instant,
    pub scenario: &'a Scenario,
    /// The configuration of the component's first replica, which holds the settings in effect.
    pub config: &'a P::Config,
    pub names: &'a [String],
    pub history: &'a History,
    /// The final verdicts, if the run has ended.
    pub verdicts: Option<&'a [Verdict]>,
    /// The cycle of dependencies that the history is known to contain, if any.
    pub anomaly: Option<&'a IsolationAnomaly>,
    pub cluster: &'a dyn Cluster,
    pub component: &'a Component,
    pub processes: &'a dyn Processes<P>,
}

/// The running processes, by the IDs that their protocol uses.
pub trait Processes<P> {
    fn get(&self, node: NodeId) -> Option<&P>;
}

impl<P: Process> Processes<P> for World<P> {
    fn get(&self, node: NodeId) -> Option<&P> {
        self.process(node)
    }
}

impl<'a, P: Process> RunState<'a, P> {
    pub fn new(
        run: RunContext<'a>,
        component: &'a Component,
        cluster: &'a dyn Cluster,
        world: &'a World<P>,
    ) -> Self {
        Self {
            now: world.now(),
            scenario: run.scenario,
            config: &world.node_spec(component.replicas[0]).config,
            names: run.names,
            history: run.history,
            verdicts: run.verdicts,
            anomaly: run.anomaly,
            cluster,
            component,
            processes: world,
        }
    }

    pub fn name(&self, node: NodeId) -> &'a str {
        &self.names[node.index()]
    }

    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + use<'a, P> {
        self.component.replicas.iter().copied()
    }

    /// Returns a node's process, unless the node is down.
    pub fn process(&self, node: NodeId) -> Option<&'a P> {
        self.processes.get(node)
    }

    pub fn is_down(&self, node: NodeId) -> bool {
        matches!(self.node_state(node), NodeState::Down | NodeState::Absent)
    }

    pub fn is_paused(&self, node: NodeId) -> bool {
        self.node_state(node) == NodeState::Paused
    }

    fn node_state(&self, node: NodeId) -> NodeState {
        self.cluster
            .acting(node)
            .map_or(NodeState::Down, |it| self.cluster.node_state(it))
    }

    /// Returns whether a fault has cut the link from one node to another.
    pub fn is_cut(&self, from: NodeId, to: NodeId) -> bool {
        let mut faults = self.cluster.faults().iter();
        faults.any(|it| it.fault.cuts(from, to).is_some())
    }
}

/// Returns the columns of a section's table.
pub fn columns(all: &[(&str, ColumnStyle)]) -> Vec<TableColumn> {
    all.iter().map(|it| TableColumn::new(it.0, it.1)).collect()
}
