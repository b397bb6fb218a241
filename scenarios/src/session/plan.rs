//! What does not change in a run.

use std::sync::Arc;

use seedbed_sim::{NodeId, Seed, TraceLevel};

use crate::cluster::{NodeType, StepLog};
use crate::families::Nodes;
use crate::file::model::{Scenario, When};
use crate::nemesis;

/// What does not change in a run.
#[derive(Debug)]
pub(super) struct Plan {
    /// The scenario's name in the catalog, or its file.
    pub(super) name: String,
    /// With what its nemeses do on the timeline, and without them.
    pub(super) scenario: Scenario,
    /// What the nemeses do in this run.
    pub(super) nemeses: Vec<nemesis::Drawn>,
    pub(super) node_type: NodeType,
    pub(super) seed: Seed,
    /// The nodes' names, in the order of their ids.
    pub(super) names: Vec<String>,
    /// The same, for histories.
    pub(super) shared_names: Vec<Arc<str>>,
    /// The clients' users.
    pub(super) users: Vec<Arc<str>>,
    /// The replicas of each partition.
    pub(super) groups: Vec<Vec<NodeId>>,
    /// What the clients' requests are named by.
    pub(super) paths: Vec<String>,
    /// By scripted step: the steps that wait for it.
    pub(super) successors: Vec<Vec<usize>>,
    pub(super) trace: TraceLevel,
    /// Whether what becomes of each message is written down.
    pub(super) logs_messages: bool,
}

impl Plan {
    pub(super) fn new(
        nodes: &[Nodes],
        name: String,
        scenario: Scenario,
        seed: Seed,
        trace: TraceLevel,
    ) -> Self {
        let node_type = scenario.cluster.protocol.node_type(nodes);
        let nemeses = nemesis::draw(&scenario, seed);
        let scenario = nemesis::made_explicit(scenario, &nemeses);
        let names: Vec<String> = scenario
            .node_ids()
            .map(|id| scenario.name(id).to_owned())
            .collect();
        Self {
            shared_names: names.iter().map(|name| Arc::from(name.as_str())).collect(),
            users: scenario
                .clients
                .iter()
                .map(|client| client.user.as_str().into())
                .collect(),
            paths: scenario
                .clients
                .iter()
                .map(|client| format!("client/{}", client.name))
                .collect(),
            successors: successors(&scenario),
            groups: scenario.groups(),
            name,
            scenario,
            nemeses,
            node_type: node_type.expect("the caller has the nodes of the protocol"),
            seed,
            names,
            trace,
            logs_messages: false,
        }
    }

    /// Creates an empty log with the detail that this run keeps.
    pub(super) fn step_log(&self) -> StepLog {
        StepLog::new(self.trace == TraceLevel::Full)
    }

    pub(super) fn replica_count(&self) -> usize {
        self.scenario.replicas.len()
    }
}

/// The steps that wait for each step.
fn successors(scenario: &Scenario) -> Vec<Vec<usize>> {
    let mut successors = vec![Vec::new(); scenario.steps.len()];
    for (index, step) in scenario.steps.iter().enumerate() {
        if let When::After { step: awaited, .. } = step.when {
            successors[awaited].push(index);
        }
    }
    successors
}
