//! Lets the [lifecycle](super::lifecycle) of a run act on a [`Cluster`].

use seedbed_base::inspect::Rest;
use seedbed_checkers::history::History;
use seedbed_cluster::{Call, Cluster, Invoked, StepLog};
use seedbed_file::family::Harness;
use seedbed_sim::{Fault, FaultId, InFlight, NodeId, PartitionShape};

use super::audit::Audit;
use super::faults::FaultEntry;
use super::lifecycle::HostControl;
use super::plan::Plan;

/// A cluster, and the log for the events that the lifecycle causes in it.
pub(super) struct ClusterControl<'a> {
    plan: &'a Plan,
    cluster: &'a mut dyn Cluster,
    log: &'a mut StepLog,
    audit: Option<&'a mut Audit>,
}

impl<'a> ClusterControl<'a> {
    pub(super) fn new(plan: &'a Plan, cluster: &'a mut dyn Cluster, log: &'a mut StepLog) -> Self {
        Self {
            plan,
            cluster,
            log,
            audit: None,
        }
    }

    /// Lets an audit see each operation and fault before it begins.
    pub(super) fn audited(self, audit: &'a mut Audit) -> Self {
        Self {
            audit: Some(audit),
            ..self
        }
    }

    /// Returns the running nodes that accept writes on behalf of the others.
    fn writers(&self) -> Vec<NodeId> {
        let takes_writes = |id: &NodeId| self.cluster.takes_writes(*id);
        self.plan.scenario.node_ids().filter(takes_writes).collect()
    }
}

impl HostControl for ClusterControl<'_> {
    fn before_invoking(&mut self, call: &Call<'_>, history: &History) {
        if let Some(audit) = &mut self.audit {
            audit.before(self.plan, self.cluster, history, call);
        }
    }

    fn invoke(&mut self, call: &Call<'_>) -> Invoked {
        self.cluster.invoke(call, self.log)
    }

    fn inject(&mut self, entry: &FaultEntry) -> Result<(FaultId, Fault), String> {
        let mut fault = entry.fault.clone();
        // The `World` does not know the nodes' roles, so it cannot choose these nodes itself.
        if let Fault::PartitionShape {
            shape: PartitionShape::Chosen,
            ..
        } = fault
        {
            fault = fault
                .resolve(self.plan.seed, 0, &self.writers())
                .map_err(|error| error.to_string())?;
        }
        let harness = self.plan.scenario.family().harness();
        if let Fault::Cut { in_flight, .. }
        | Fault::Partition { in_flight, .. }
        | Fault::PartitionShape { in_flight, .. }
        | Fault::Unreachable { in_flight, .. } = &mut fault
            && harness.is_some_and(Harness::repeats_lost_messages)
        {
            *in_flight = InFlight::Held;
        }
        if let Some(audit) = &mut self.audit {
            audit.note_fault(&fault);
        }
        let id = self
            .cluster
            .inject(fault, entry.keep_draws, self.log)
            .map_err(|error| error.to_string())?;
        let active = self.cluster.faults().last().expect("the fault is active");
        let fault = active.fault.clone();
        // A site takes its network with it. For an outside program, this fault is only a power cut.
        if let Fault::SiteDown { nodes } = &fault
            && !self.plan.scenario.cluster.protocol.needs_program()
        {
            self.cluster.lose_messages_from(nodes, self.log);
        }
        Ok((id, fault))
    }

    fn lift(&mut self, fault: FaultId) -> Result<(), String> {
        self.cluster
            .lift(fault, self.log)
            .map_err(|error| error.to_string())
    }

    fn is_busy(&self, node: NodeId) -> bool {
        self.cluster
            .process(node)
            .is_some_and(|it| matches!(it.rest(), Rest::Busy(_)))
    }

    fn has_halted(&self, node: NodeId) -> bool {
        self.cluster.halt_reason(node).is_some()
    }

    /// Restarts a node by injecting a crash and lifting it immediately.
    fn restart(&mut self, node: NodeId) {
        let id = self
            .cluster
            .inject(Fault::Crash { node }, false, self.log)
            .expect("the node exists");
        self.lift(id).expect("the crash was just injected");
    }
}
