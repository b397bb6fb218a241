#![doc = include_str!("../README.md")]
//!
//! ```text
//!   session ──► dyn Cluster ──► WorldCluster<P> ──► World<P> ──► nodes of a Hosted protocol
//!           ◄── StepLog ◄────── requests, recorder
//! ```
//!
//! This crate has the only code that is compiled once per protocol. Sessions, reports, shrinking
//! and the lab use [`Cluster`], so they are compiled once. The event loop stays generic and boxes
//! nothing.
//!
//! The trait uses the same terminology as histories. An operation is a [`Call`], which may be a
//! transaction on several keys, and its result is a [`Response`]. [`requests`] translates calls and
//! responses to and from the messages that a protocol's clients use.
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

mod hosted;
mod monitors;
mod notes;
pub mod recorder;
pub mod requests;
pub mod sections;
mod step_log;
pub mod values;
mod world;

use std::any::Any;

use bytes::Bytes;
use seedbed_base::inspect::{Inspect, LogStatus, Positions, Progress, StoredValue};
use seedbed_file::family::Code;
use seedbed_file::model::Scenario;
use seedbed_search::strategy::MessageRules;
use seedbed_sim::{
    ActiveFault, ChunkedVec, Clocks, Effects, EventId, Fault, FaultError, FaultId, Incarnation,
    Instant, Kind, LinkState, MessageAction, MessageSent, NodeId, NodeState, PathKey, RequestId,
    ScheduledMessage, Seed, Sent, SimDisk, Span, Trace, TraceLevel,
};
use seedbed_view::draw::scene::Annotations;
use seedbed_view::view::ProtocolSection;
use seedbed_view::view::values::ValuesView;

use self::recorder::{Recorder, RunContext, StoryScope};

pub use self::hosted::Hosted;
pub use self::hosted::disk_times;
pub use self::hosted::node_specs;
pub use self::hosted::{DecodeResult, ListAccesses, Own};
pub use self::notes::{NoteEffects, NoteInfo, NoteMark, RepairAction, RepairNote};
pub use self::requests::Answer;
pub use self::requests::Call;
pub use self::requests::Invoked;
pub use self::requests::Response;
pub use self::step_log::Details;
pub use self::step_log::StepLog;

/// The facts about a replica that a session reads after each of the replica's events.
#[derive(Default)]
pub struct ReplicaState {
    pub held: Option<u64>,
    pub positions: Option<Positions>,
    pub progress: Progress,
}

/// The nodes, network and disks of one run. Methods that cause events report them in a [`StepLog`].
///
/// Undocumented methods behave like the [`World`](seedbed_sim::World) method of the same name.
pub trait Cluster: Send + Sync {
    /// Returns an independent copy.
    fn fork(&self) -> Box<dyn Cluster>;
    /// Returns an independent copy that records no trace and no sections.
    fn fork_untraced(&self) -> Box<dyn Cluster>;

    // Stepping.

    fn step(&mut self, until: Instant, log: &mut StepLog) -> bool;
    fn advance_to(&mut self, until: Instant);
    fn now(&self) -> Instant;
    fn next_event_at(&self) -> Option<Instant>;
    fn time_stands_still(&self) -> bool;
    fn pending_count(&self) -> usize;

    // Invoking operations.

    /// Submits an operation to a client. This always produces exactly one [`Answer`].
    fn invoke(&mut self, call: &Call<'_>, log: &mut StepLog) -> Invoked;
    /// Asks a client to run the protocol's liveness probe on a key that no other client uses.
    fn probe(&mut self, probe: ProbeCall, log: &mut StepLog) -> RequestId;

    // Injecting faults.

    /// Injects a fault. If `keep_draws` is set, the fault does not affect the random choices made
    /// for later faults.
    fn inject(
        &mut self,
        fault: Fault,
        keep_draws: bool,
        log: &mut StepLog,
    ) -> Result<FaultId, FaultError>;
    fn lift(&mut self, fault: FaultId, log: &mut StepLog) -> Result<(), FaultError>;
    fn lose_messages_from(&mut self, senders: &[NodeId], log: &mut StepLog);
    fn intercept(&mut self, message: &InFlightMessage, action: MessageAction, log: &mut StepLog);
    fn annotate(&mut self, node: NodeId, kind: Kind, log: &mut StepLog) -> EventId;

    fn choose_fates(&mut self, rules: MessageRules);
    fn chosen_fates(&self) -> Vec<(Instant, ScheduledMessage)>;

    // Checking invariants.
    /// Checks the invariants that concern the final state.
    fn check_end(&mut self, log: &mut StepLog);
    /// Returns the invariants that hold so far, and how often each was tested.
    fn invariants(&self) -> Vec<(&'static str, u64)>;

    // Reconfiguring.

    /// Applies the network settings of `new` immediately. Each node reads its new configuration
    /// when it boots.
    fn reconfigure(&mut self, old: &Scenario, new: &Scenario);
    fn restart_process(&mut self, node: NodeId, cause: EventId, log: &mut StepLog);

    // Inspecting.

    fn trace(&self) -> &Trace;
    fn faults(&self) -> &[ActiveFault];
    fn effects(&self) -> Effects;
    fn link_state(&self, from: NodeId, to: NodeId) -> LinkState;
    fn messages(&self) -> Option<&ChunkedVec<MessageSent>>;
    fn arrivals(&self) -> Vec<(EventId, Instant)>;
    fn soonest_in_flight(&self, limit: usize) -> Vec<InFlightMessage>;
    fn node_state(&self, node: NodeId) -> NodeState;
    fn halt_reason(&self, node: NodeId) -> Option<&str>;
    fn incarnation(&self, node: NodeId) -> Incarnation;
    fn queued(&self, node: NodeId) -> usize;
    fn busy_until(&self, node: NodeId) -> Instant;
    fn clocks(&self, node: NodeId) -> Clocks;
    fn sent(&self, node: NodeId) -> Sent;
    fn disk(&self, node: NodeId) -> &SimDisk;
    fn process(&self, node: NodeId) -> Option<&dyn Inspect>;
    /// See [`Hosted::acting`].
    fn acting(&self, node: NodeId) -> Option<NodeId>;
    /// Returns the default state if the replica is down.
    fn replica_state(&self, node: NodeId) -> ReplicaState;
    /// Copies a running node and its disk, so that reading them does not affect the run.
    fn copy_node(&self, node: NodeId) -> Option<(Box<dyn Inspect>, SimDisk)>;
    /// Reads a key of a running node without affecting the run. See [`Hosted::peek`].
    fn peek(&self, node: NodeId, key: &Bytes) -> Option<StoredValue>;
    /// Describes a replica's log. The log of a replica that is down is read from its disk.
    fn log_status(&self, node: NodeId) -> Option<LogStatus>;
    /// See [`Hosted::places_keys`].
    fn places_keys(&self) -> bool;
    /// See [`Hosted::replicas_of`].
    fn replicas_of(&self, key: &str, at: Span) -> Vec<NodeId>;

    // Recording sections.

    /// Returns whether the protocol's [recorder] is running.
    fn is_recording(&self) -> bool;
    /// Returns whether the protocol has a recorder that is not running.
    fn can_start_recorder(&self) -> bool;
    /// Starts the protocol's recorder for each component, if it has one. Call this before any step.
    fn start_recorder(&mut self, components: usize);
    /// Passes the last step, which involved `nodes`, to the recorder. Returns the step's
    /// highlights.
    fn record(&mut self, run: RunContext<'_>, nodes: &[NodeId]) -> Vec<(&'static str, String)>;
    /// Returns the recorder's sections, with `key` as the selected key.
    fn recorded_sections(&self, run: RunContext<'_>, key: &str) -> Vec<ProtocolSection>;
    /// See [`Recorder::values`].
    fn recorded_values(&self, run: RunContext<'_>, story: &StoryScope<'_>) -> Option<ValuesView>;
    /// See [`Recorder::readings`].
    fn readings(
        &self,
        run: RunContext<'_>,
        scope: &recorder::ReadingScope<'_>,
    ) -> Vec<recorder::Reading>;
    /// Returns the recorder's warnings.
    fn recorded_warnings(&self, run: RunContext<'_>) -> Vec<String>;
    /// Returns the recorder's labels for pictures.
    fn annotations(&self, run: RunContext<'_>) -> Option<Annotations>;
    /// Returns the contents of the message with this send event, if the recorder keeps them.
    fn contents(&self, send: EventId) -> Option<&dyn recorder::Contents>;
    /// See [`Recorder::label`].
    fn message_label(&self, send: EventId) -> Option<String>;
}

impl dyn Cluster + '_ {
    /// Returns whether a node is running and accepts writes.
    pub fn takes_writes(&self, node: NodeId) -> bool {
        self.process(node)
            .is_some_and(|it| it.status().role.takes_writes())
    }

    /// Reads keys from a copy of a replica. Returns `None` if the replica is down or its disk
    /// fails.
    pub fn read_values(&self, node: NodeId, keys: &[Bytes]) -> Option<Vec<StoredValue>> {
        let (mut process, mut disk) = self.copy_node(node)?;
        keys.iter()
            .map(|key| process.value(&mut disk, key))
            .collect()
    }
}

impl Clone for Box<dyn Cluster> {
    fn clone(&self) -> Self {
        self.fork()
    }
}

/// A request that tests whether a cluster has become responsive again.
pub struct ProbeCall {
    pub client: NodeId,
    pub key: Bytes,
    pub access: ProbeAccess,
    pub path: PathKey,
}

/// The two phases of a liveness probe.
#[derive(Clone, Copy)]
pub enum ProbeAccess {
    /// Performs [`Hosted::liveness_write`].
    Write,
    /// Reads the key that the write changed.
    Read,
}

/// The metadata of a message that has been sent but has not arrived yet.
#[derive(Clone, Copy)]
pub struct InFlightMessage {
    pub from: NodeId,
    pub to: NodeId,
    pub kind: Kind,
    pub left_at: Instant,
    /// The expected arrival time, or [`Instant::NEVER`] while a partition holds the message.
    pub arrives_at: Instant,
    pub sent_by: EventId,
}

/// The inputs from which a cluster is built.
pub struct ClusterSpec<'a> {
    pub scenario: &'a Scenario,
    pub seed: Seed,
    pub trace: TraceLevel,
    /// Whether to log what happens to each message.
    pub logs_messages: bool,
    /// The bug to plant, as a value of the protocol's `Planted` type. A value of any other type has
    /// no effect.
    pub planted: &'a dyn Any,
}

/// The functions that depend on a protocol's node type and need no running cluster.
#[derive(Clone, Copy, Debug)]
pub struct NodeType {
    /// Builds a cluster whose nodes have not booted yet.
    pub start: fn(&ClusterSpec<'_>) -> Box<dyn Cluster>,
    /// Returns, for each node, whether two scenarios are known to give it the same configuration.
    pub same_configs: fn(&Scenario, &Scenario) -> Vec<bool>,
    /// Returns the names of the invariants that the protocol declares for a scenario.
    pub invariants: fn(&Scenario) -> Vec<&'static str>,
}

impl Code for NodeType {}

impl NodeType {
    pub const fn of<P: Hosted<F>, F: 'static>() -> Self {
        Self {
            start: world::start::<P, F>,
            same_configs: hosted::same_configs::<P, F>,
            invariants: monitors::names::<P, F>,
        }
    }

    /// Like [`of`](Self::of), for a protocol whose sections about past events come from `R`.
    pub const fn recorded<P: Hosted<F>, F: 'static, R: Recorder<P> + Default + 'static>() -> Self {
        Self {
            start: world::start_recorded::<P, F, R>,
            ..Self::of::<P, F>()
        }
    }

    /// Returns the nodes of a scenario's protocol.
    ///
    /// # Panics
    /// Panics if the program [lacks them](seedbed_file::family::Protocol::nodes).
    pub fn of_scenario(scenario: &Scenario) -> Self {
        let nodes: &dyn Any = scenario
            .cluster
            .protocol
            .nodes()
            .expect("the program has the nodes");
        *nodes
            .downcast_ref()
            .expect("an entry's nodes are a `NodeType`")
    }
}
