//! Recorders: observers that follow a run from outside its nodes, so that a crash makes them forget nothing.
//!
//! The trace says that a message was sent, but not what it contained. A recorder sees each step's messages and notes with their contents,
//! keeps what its sections need, and is copied with every checkpoint. It changes nothing, so digests do not depend on it.

use bytes::Bytes;
use seedbed_protocols::inspect::StoredValue;
use seedbed_sim::{DropReason, EventId, Instant, NodeId, Process};

use crate::file::model::Scenario;
use crate::history::History;
use crate::view::{HighlightView, ProtocolSection};

/// Builds a family's sections from the events of a run. Not a stable interface.
pub trait Recorder<P: Process>: Send + Sync {
    /// Takes in one step, after which the run is in `state`. Returns its highlights, each as a title and a summary.
    fn record(
        &mut self,
        step: &Step<'_, P>,
        state: &RunState<'_, P>,
    ) -> Vec<(&'static str, String)>;

    /// The sections now, the most important first. `key` is the selected key.
    fn sections(&self, state: &RunState<'_, P>, key: &str) -> Vec<ProtocolSection>;

    /// A copy.
    fn fork(&self) -> Box<dyn Recorder<P>>;
}

/// What happened in one step.
pub struct Step<'a, P: Process> {
    /// In order.
    pub(crate) events: &'a [Observed<P>],
    /// The nodes at which something happened.
    pub(crate) nodes: &'a [NodeId],
}

/// An event with its contents. Each message is identified by the event of its sending.
pub(crate) enum Observed<P: Process> {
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
    Noted {
        node: NodeId,
        note: P::Note,
    },
}

/// A run at one moment.
pub struct RunState<'a, P: Process> {
    pub(crate) now: Instant,
    pub(crate) scenario: &'a Scenario,
    /// The first replica's configuration, which has the settings that are in effect.
    pub(crate) config: &'a P::Config,
    pub(crate) names: &'a [String],
    pub(crate) history: &'a History,
    /// A node, unless it is down.
    pub(crate) process: &'a dyn Fn(NodeId) -> Option<&'a P>,
    pub(crate) is_paused: &'a dyn Fn(NodeId) -> bool,
    /// Whether the link from one node to another is cut.
    pub(crate) is_cut: &'a dyn Fn(NodeId, NodeId) -> bool,
    pub(crate) values: &'a ReadValues<'a>,
}

/// Reads keys from a copy of a replica; `None` if it is down or its disk fails.
pub(crate) type ReadValues<'a> = dyn Fn(NodeId, &[Bytes]) -> Option<Vec<StoredValue>> + 'a;

impl<'a, P: Process> RunState<'a, P> {
    pub(crate) fn name(&self, node: NodeId) -> &'a str {
        &self.names[node.index()]
    }

    pub(crate) fn replicas(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.scenario.replicas.len() as u32).map(NodeId)
    }
}

/// A recorder, and the highlights that it has found.
pub(in crate::session) struct Recording<P: Process> {
    pub(in crate::session) recorder: Box<dyn Recorder<P>>,
    pub(in crate::session) highlights: imbl::Vector<std::sync::Arc<HighlightView>>,
}

impl<P: Process> Recording<P> {
    pub(in crate::session) fn new(recorder: Box<dyn Recorder<P>>) -> Self {
        Self {
            recorder,
            highlights: imbl::Vector::new(),
        }
    }
}

impl<P: Process> Clone for Recording<P> {
    fn clone(&self) -> Self {
        Self {
            recorder: self.recorder.fork(),
            highlights: self.highlights.clone(),
        }
    }
}
