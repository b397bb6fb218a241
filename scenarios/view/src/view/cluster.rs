//! The cluster at one moment: its shape, its links and the messages on them.

use std::ops::Range;

use seedbed_sim::{NodeId, Span};

use super::MessageKind;

/// What a picture of the cluster needs in addition to [`View::nodes`](super::View::nodes).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterView {
    /// How the replicas are arranged. It does not change during a run.
    pub shape: ClusterShape,
    /// All nodes, in the order of their ids.
    pub members: Vec<MemberView>,
    /// The links that replicate, that a client last used, or that a fault affects; one for each pair of nodes.
    pub links: Vec<LinkView>,
    /// The clients that are drawn as one.
    pub pools: Vec<PoolView>,
    /// The protocol's kinds of messages.
    pub kinds: Vec<MessageKind>,
}

/// The clients of one load, drawn as one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PoolView {
    /// The load's name and size, such as `user ×64`.
    pub name: String,
    /// The clients. The first stands for all.
    pub nodes: Range<NodeId>,
}

/// An arrangement of replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClusterShape {
    /// In layers, each replica below its parent.
    #[default]
    Tree,
    /// In a row.
    Chain,
    /// On a circle.
    Ring,
    /// On a circle around the first replica.
    Star,
}

/// A node's place in the cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberView {
    /// The replica above it in the initial topology. It does not change during a run.
    pub parent: Option<NodeId>,
    /// The latest epoch that it knows, if the leader can change.
    pub epoch: Option<u64>,
    /// How many log entries it has applied, if it is up and replicates a log.
    pub position: Option<u64>,
}

/// The network between two nodes, including the faults that are active.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkView {
    /// One end: the source, if replication goes one way.
    pub from: NodeId,
    /// The other end.
    pub to: NodeId,
    /// How writes are replicated over it.
    pub flow: Flow,
    /// The mean delay of the slower direction.
    pub delay: Span,
    /// The chance of loss in the worse direction.
    pub loss_per_million: u32,
    /// Whether it is cut from `from` to `to`.
    pub is_cut: bool,
    /// Whether it is cut from `to` to `from`.
    pub is_cut_back: bool,
    /// Whether a fault affects it.
    pub is_faulty: bool,
}

/// How writes are replicated over a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// Not at all, as between a client and a replica.
    None,
    /// From the first end to the second.
    OneWay,
    /// In both directions.
    BothWays,
}
