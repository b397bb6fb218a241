//! The nodes of each built-in protocol, as a value.
//!
//! A program contains the code of a protocol's nodes only if it can reach their [`Nodes`].
//! `session::open` reaches all of them. The lab in a web page names a few, and opens its sessions
//! through `Variant::from_catalog`, so the linker drops the others.

use seedbed_chain as chain;
use seedbed_layers::{Layered, Upper};
use seedbed_leaderless as leaderless;
use seedbed_model::cluster::recorder::Recorder;
use seedbed_model::cluster::{Hosted, NodeType};
use seedbed_model::families::layers::UpperRecorder;
use seedbed_model::families::{self, Protocol, Transcript};
use seedbed_multi_leader as multi_leader;
use seedbed_partitioning as partitioning;
use seedbed_services as services;
use seedbed_single_leader as single_leader;
use seedbed_tables as tables;
use seedbed_transactions as transactions;

use crate::recorders::{ChangeLog, DataflowLog, QuorumLog, RequestCounts, TransactionLogs};

#[rustfmt::skip]
const NODES: &[Nodes] = &[
    Nodes::new("single-leader", NodeType::of::<single_leader::Node>()),
    Nodes::new("chain", NodeType::of::<chain::Node>()),
    Nodes::new("tables", NodeType::of::<tables::Node>()),
    Nodes::new("leaderless", NodeType::recorded::<leaderless::Node, QuorumLog>()),
    Nodes::new("multi-leader", NodeType::recorded::<multi_leader::Node, ChangeLog>()),
    Nodes::new("transactions", NodeType::recorded::<transactions::Node, TransactionLogs>()),
    Nodes::new("partitioned", NodeType::recorded::<partitioning::Node, RequestCounts>()),
    Nodes::new("services", NodeType::recorded::<services::Node, DataflowLog>()),
    Nodes::new("program", NodeType::recorded::<families::ProgramNode, Transcript>()),
    #[cfg(feature = "echo")]
    Nodes::new("echo", NodeType::of::<families::EchoNode>()),
    Nodes::on_layers::<services::Node, DataflowLog>("services"),
    Nodes::on_layers::<partitioning::Node, RequestCounts>("partitioned"),
    Nodes::on_layers::<transactions::Node, TransactionLogs>("transactions"),
];

/// Each crate that uses a constant compiles the code that it refers to. That of a static is
/// compiled only here.
static COMPILED: [Nodes; NODES.len()] = *NODES.first_chunk().expect("it has that length");

/// The code that runs a built-in protocol.
#[derive(Clone, Copy, Debug)]
pub struct Nodes {
    protocol: &'static str,
    is_layered: bool,
    node_type: NodeType,
}

impl Nodes {
    /// The nodes of all built-in protocols.
    pub const ALL: &'static [Self] = &COMPILED;

    /// The nodes of the protocol with this name. Call it in a constant, so that no others are
    /// linked.
    ///
    /// # Panics
    /// If no built-in protocol has that name.
    pub const fn of(protocol: &str) -> Self {
        Self::find(protocol, false)
    }

    /// Like [`of`](Self::of), for scenarios in which the protocol has replicated parts.
    ///
    /// # Panics
    /// If no such protocol can have them.
    pub const fn layered(protocol: &str) -> Self {
        Self::find(protocol, true)
    }

    const fn new(protocol: &'static str, node_type: NodeType) -> Self {
        Self {
            protocol,
            is_layered: false,
            node_type,
        }
    }

    /// The nodes of `P` with replicated parts, which the recorder `R` follows.
    const fn on_layers<P, R>(protocol: &'static str) -> Self
    where
        P: Upper + Hosted,
        R: Recorder<P> + Clone + Default + 'static,
    {
        Self {
            protocol,
            is_layered: true,
            node_type: NodeType::recorded::<Layered<P>, UpperRecorder<R>>(),
        }
    }

    const fn find(protocol: &str, is_layered: bool) -> Self {
        let mut index = 0;
        while index < NODES.len() {
            // A constant function cannot compare strings with `==`.
            if NODES[index].protocol.eq_ignore_ascii_case(protocol)
                && NODES[index].is_layered == is_layered
            {
                return NODES[index];
            }
            index += 1;
        }
        panic!("no built-in protocol has this name")
    }
}

/// Returns the functions that depend on the type of a protocol's nodes. Returns `None` for a
/// built-in protocol that is not among `nodes`.
pub fn node_type(protocol: &Protocol, nodes: &[Nodes]) -> Option<NodeType> {
    if let Some(node_type) = protocol.foreign_nodes() {
        return Some(node_type);
    }
    let built_in = nodes
        .iter()
        .find(|it| it.protocol == protocol.name() && it.is_layered == protocol.is_layered())?;
    Some(built_in.node_type)
}
