#![doc = include_str!("../README.md")]
//!
//! ```text
//!   Session (run.rs) ── checkpoints of ──► Core ──► dyn Cluster
//!                                            ├────► lifecycle: workload, faults, history, checkers
//!                                            └────► observers: leadership, labels, milestones, …
//! ```
//!
//! Nothing here is generic over a protocol, except [`host`], which runs a scenario on a host other
//! than the `World`. Views, reports and evidence are computed from a `Core`. All handling of
//! leaders, epochs and failovers is in `leadership`, which supplies measures and a section to the
//! other modules.
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

mod agenda;
mod apart;
mod audit;
mod causality;
pub mod changes;
mod checkpoints;
pub mod comparison;
mod contents;
mod control;
mod core;
pub mod determinism;
mod diagram;
pub mod directions;
mod doubts;
mod driver;
pub mod effects;
mod engine_events;
mod event_text;
mod events;
pub mod evidence;
mod excuses;
mod faults;
mod healing;
pub mod host;
mod incidents;
mod insides;
mod invariants;
mod judgement;
pub(crate) mod labels;
mod latent_damage;
mod leadership;
mod lifecycle;
mod limits;
mod milestones;
mod narration;
mod operations;
mod plan;
mod probe;
mod promised;
mod read_path;
mod reports;
mod requests;
mod rest;
mod run;
mod sections;
pub mod steered;
mod storage;
mod store_audit;
mod symptoms;
mod topology;
mod values;
mod view_cache;
mod views;
mod warnings;

use std::any::Any;
use std::sync::Arc;

use seedbed_checkers::bounds::{MeasureEntry, Subject};
use seedbed_checkers::history::{History, Operation};
use seedbed_hosts::Nodes;
use seedbed_model::families::Planted;
use seedbed_model::file::model::Scenario;
use seedbed_model::nemesis::Kind;
use seedbed_model::trace::TraceEvent;
use seedbed_report::Report;
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{EventId, Fault, FaultId, Instant, MessageSent, NodeId, Seed, Span, TraceLevel};
use seedbed_view::draw::scene::Annotations;
use seedbed_view::view::values::ValuesView;
use seedbed_view::view::{
    AnomalyView, CausalityView, ClusterView, DiagramQuery, DiagramView, HighlightView,
    IncidentView, LogLine, OperationView, ProtocolSection, StopView, StorageView, View, Window,
};

#[doc(hidden)]
pub use self::diagram::focus_on;
pub use self::doubts::{NO_SELF_STOP, accepting_measure};
pub use self::driver::first_key;
pub use self::excuses::is_unpromised;
pub use self::incidents::outages_for;
pub use self::labels::NodeLabels;
pub use self::lifecycle::PANICKED;

/// An intervention in a run that comes from the user rather than the scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Injection {
    /// Starts a fault, which lasts until it is lifted.
    Inject(Fault),
    /// Ends a fault.
    Lift(FaultId),
}

/// A run that can be inspected and moved forwards and backwards.
///
/// A *step* is the smallest unit of progress: one world event, one client operation or one fault.
/// Each injection is stored with the step that it followed, so seeking backwards and then forwards
/// reproduces the same run. An injection made after seeking backwards discards all later
/// injections.
pub trait Session: Send {
    /// Returns the number of steps taken so far.
    fn position(&self) -> u64;

    /// Returns the current virtual time.
    fn now(&self) -> Instant;

    /// Returns whether the run has ended.
    fn is_over(&self) -> bool;

    /// Takes one step. Returns `false` if the run is over.
    fn step(&mut self) -> bool;

    /// Takes one step, like [`step`](Self::step), and appends the events that it records to
    /// `heard`.
    fn step_hearing(&mut self, heard: &mut Vec<Heard>) -> bool;

    /// Returns a description of an event of this run.
    fn tell(&self, heard: &Heard) -> LogLine;

    /// Runs until no events remain at or before `until`, or until the run is over.
    fn run_until(&mut self, until: Instant);

    /// Runs to the end, which includes healing and settling after the scenario's duration.
    fn run_to_end(&mut self);

    /// Runs until the next anomaly is found, including by the final checks. Returns `false` if the
    /// run ends without one.
    fn run_to_anomaly(&mut self) -> bool;

    /// Seeks forwards or backwards to just after step number `step`, or to the end of the run if
    /// that comes first.
    fn seek(&mut self, step: u64);

    /// Seeks forwards or backwards to the last step at or before `at`.
    fn seek_time(&mut self, at: Instant);

    /// Seeks forwards or backwards to just after the step that records `event`.
    fn seek_event(&mut self, event: EventId) {
        self.seek(0);
        while self.event_count() < event.0 && self.step() {}
    }

    /// Returns the number of events so far, which is also the ID of the latest event.
    fn event_count(&self) -> u64 {
        self.view(Window::plain(self.now(), self.now())).events
    }

    /// Returns a description of a trace event, or `None` if it has not happened yet or was not
    /// kept.
    fn event_line(&self, event: EventId) -> Option<LogLine> {
        self.trace().find(|line| line.event == event)
    }

    /// Returns the number of operations invoked so far.
    fn operation_count(&self) -> usize {
        self.history().operation_count()
    }

    /// Returns the view of an operation, given its index in invocation order.
    fn operation_view(&self, _index: usize) -> Option<OperationView> {
        None
    }

    /// Injects or lifts a fault at the current position. Returns the fault's ID, or the reason why
    /// the injection is invalid, such as an unknown node or a fault that has already been lifted.
    fn inject(&mut self, injection: Injection) -> Result<FaultId, String>;

    /// Proposes a fault of the given kind for the node that the user has selected, and returns it
    /// with a description. See [`nemesis::propose`](seedbed_model::nemesis::propose).
    fn propose(&self, kind: &Kind, node: NodeId, number: u64) -> Option<(Fault, String)>;

    /// Returns an independent copy of the session at the same position.
    fn fork(&self) -> Box<dyn Session>;

    /// Returns a view of the run at the current position.
    fn view(&self, window: Window) -> View;

    /// Returns the protocol family's own labels for pictures, if it has any.
    #[doc(hidden)]
    fn annotations(&self) -> Option<Annotations> {
        None
    }

    /// Returns the sections specific to this run's protocol family, most important first. `key` is
    /// the selected key, which defaults to the key of the latest operation.
    fn protocol_sections(&self, _key: Option<&str>) -> Vec<ProtocolSection> {
        let window = Window {
            logs: true,
            ..Window::plain(self.now(), self.now())
        };
        self.view(window)
            .sections
            .into_iter()
            .map(Into::into)
            .collect()
    }

    /// Returns the values picture of a finished run that was opened with [`Keep::Everything`]. It
    /// shows `keys`, or chooses them from `incidents`. This replays the run, so cache the result.
    #[doc(hidden)]
    fn values(&self, _keys: &[String], _incidents: &[Arc<IncidentView>]) -> Option<ValuesView> {
        None
    }

    /// Returns a replica's storage engine. An LSM tree includes the path that a read of `key` would
    /// take now, whereas [`View::storage`] uses the key of the latest read.
    fn storage_view(&self, _node: NodeId, _key: &str) -> Option<StorageView> {
        None
    }

    /// Returns the flushes, merges and other events of a replica's storage engine, newest first.
    #[doc(hidden)]
    fn engine_events(&self, _node: NodeId) -> Vec<seedbed_view::view::EventView> {
        Vec::new()
    }

    /// Returns the number of log entries that a replica had not applied at `at`, even if it was down.
    #[doc(hidden)]
    fn backlog(&self, _node: NodeId, _at: Instant) -> u64 {
        0
    }

    /// Starts recording the event history that sections need, as [`Keep::Everything`] does. Call
    /// this at the start of a run whose sections or report will be needed. Otherwise each request
    /// for them may have to replay the run.
    fn record_sections(&mut self) {}

    /// Omits the parts of the report that a sweep does not read: a default check's violations after
    /// its first, the faults, the milestones and the waits for commits. The run, its verdicts and
    /// its measures stay the same. Call this at the start of a run.
    fn omit_details(&mut self) {}

    /// Omits what [`omit_details`](Self::omit_details) does, and also what a line of a sweep file
    /// does not contain: the engines' measures, and the operations in the stories of violations.
    #[doc(hidden)]
    fn keep_only_line(&mut self) {
        self.omit_details();
    }

    /// Returns the noteworthy moments so far that are not anomalies. The list is empty unless the
    /// session was opened with [`Keep::Everything`].
    fn highlights(&self) -> Vec<Arc<HighlightView>> {
        Vec::new()
    }

    /// Returns a description of each replica's value for a key, with `None` for an unknown value.
    /// The list is empty for a large cluster.
    fn stored_values(&self, _key: &str) -> Vec<Option<String>> {
        Vec::new()
    }

    /// Returns the start of the contents of each message in [`View::in_flight`]. A text is empty if
    /// the protocol does not keep that message.
    fn in_flight_contents(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns the space-time diagram up to the current time. It includes messages only with
    /// [`Keep::Everything`].
    fn diagram(&self, _query: &DiagramQuery) -> DiagramView {
        DiagramView::default()
    }

    /// Returns the current shape and links of the cluster.
    fn cluster(&self) -> ClusterView {
        ClusterView::default()
    }

    /// Returns an event's causes and its effects so far, or `None` if it has not happened yet or
    /// the trace is not kept.
    fn causality(&self, _event: EventId) -> Option<CausalityView> {
        None
    }

    /// Returns a description of every trace event so far, in order, as in a trace file.
    fn trace(&self) -> Box<dyn Iterator<Item = LogLine> + '_>;

    /// Returns the labels that text should use for each node, at any moment so far. Labels are
    /// needed because a node's role can change while its name does not.
    fn labels(&self) -> NodeLabels {
        let nodes = self.view(Window::plain(self.now(), self.now())).nodes;
        let names: Vec<String> = nodes.into_iter().map(|node| node.name).collect();
        NodeLabels::new(&names, &[])
    }

    /// Returns whether a description of a read should name the replica that responded. It should
    /// not if several replicas respond together.
    fn names_replicas(&self) -> bool {
        true
    }

    /// Returns the events of the trace as structured data.
    fn events(&self) -> Box<dyn Iterator<Item = TraceEvent> + '_>;

    /// Returns the violations so far. These are all anomalies in order of discovery and, once the
    /// run is over, the first proof from each violated final check.
    fn findings(&self) -> Vec<Arc<AnomalyView>>;

    /// Returns the incidents of a finished run, sorted by the event at which each occurred. Every
    /// [finding](Self::findings) is covered by an incident. The list is empty unless the session
    /// was opened with [`Keep::Everything`]. This replays parts of the run, so cache the result.
    fn incidents(&self) -> Vec<Arc<IncidentView>> {
        Vec::new()
    }

    /// Returns what went wrong in a finished run without violating a guarantee: outages, wrong
    /// results of queries, and missed bounds. Like [`incidents`](Self::incidents), they are sorted
    /// by event and need [`Keep::Everything`].
    fn symptoms(&self) -> Vec<Arc<IncidentView>> {
        Vec::new()
    }

    /// Returns the main events of the timeline in the report of a finished run, sorted by
    /// event. The list is empty unless the session was opened with [`Keep::Everything`].
    fn story(&self) -> Vec<StopView> {
        Vec::new()
    }

    /// Returns a label for the recent message with this send event, such as its statement, if one
    /// says more than the message's kind.
    fn message_label(&self, _send: EventId) -> Option<String> {
        None
    }

    /// Provides random access to the run, for this crate's own analyses.
    #[doc(hidden)]
    fn evidence(&self) -> Option<&dyn evidence::Evidence> {
        None
    }

    /// Returns the operations so far, in invocation order.
    fn operations(&self) -> Vec<Operation>;

    /// Returns the history so far. It shares its pages with the session's own history.
    fn history(&self) -> History;

    /// Returns the scenario's `duration`.
    fn duration(&self) -> Span {
        self.view(Window::plain(self.now(), self.now())).duration
    }

    /// Returns the [caveats](Scenario::caveats) of the scenario.
    fn caveats(&self) -> Vec<String> {
        Vec::new()
    }

    /// Returns a record of what happened to each message so far. The list is empty unless the
    /// session was opened with [`Keep::Messages`].
    fn messages(&self) -> Vec<MessageSent>;

    /// Returns the digest of the trace so far.
    fn digest(&self) -> u64;

    /// Returns the report, with a narrative of the run. A fork is run to the end, so this session's
    /// position does not change.
    fn report(&self) -> Report;

    /// Returns the report with the checkers' raw proofs, which are neither minimised nor narrated.
    /// Use this to count verdicts over many runs.
    fn outcome(&self) -> Report {
        self.report()
    }

    /// Returns the requested measures of a finished run, in order. An entry is `None` if there was
    /// nothing to measure.
    ///
    /// # Errors
    /// Returns the reason if the run was aborted, because its figures would not describe the
    /// intended run.
    fn measure(&self, asked: &[Asked]) -> Result<Vec<Option<u64>>, String>;
}

/// A measure and the subject to which it applies.
pub type Asked = (&'static MeasureEntry, Subject);

/// The level of detail at which a session keeps its trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// Keeps only the digest. Use this if only the report is needed.
    Digest,
    /// Keeps the digest and a record of what happened to each message. Use this to record a run's
    /// random choices.
    Messages,
    /// Keeps every event, including the text of its notes. Use this to inspect a run.
    Everything,
}

/// Opens a run of `scenario` with `seed`, positioned at its start. `name` is the scenario's catalog
/// name or file.
pub fn open(name: &str, scenario: Scenario, seed: Seed, keep: Keep) -> Box<dyn Session> {
    open_planted(name, scenario, seed, keep, Planted::Nothing)
}

/// Opens a run whose replicas have a planted bug. This is used to test the checkers, and no
/// scenario file can request it.
#[doc(hidden)]
pub fn open_planted(
    name: &str,
    scenario: Scenario,
    seed: Seed,
    keep: Keep,
    planted: Planted,
) -> Box<dyn Session> {
    open_with_bug(name, scenario, seed, keep, &planted)
}

/// Opens a run with a planted bug of any protocol. `planted` is a value of that protocol's
/// `Planted` type.
#[doc(hidden)]
pub fn open_with_bug(
    name: &str,
    scenario: Scenario,
    seed: Seed,
    keep: Keep,
    planted: &dyn Any,
) -> Box<dyn Session> {
    open_with_nodes(Nodes::ALL, name, scenario, seed, keep, planted)
}

/// Like [`open_with_bug`], but links only `nodes`, which must include the scenario's protocol.
pub fn open_with_nodes(
    nodes: &[Nodes],
    name: &str,
    scenario: Scenario,
    seed: Seed,
    keep: Keep,
    planted: &dyn Any,
) -> Box<dyn Session> {
    let trace = match keep {
        Keep::Digest | Keep::Messages => TraceLevel::Digest,
        Keep::Everything => TraceLevel::Full,
    };
    let mut plan = plan::Plan::new(nodes, name.to_owned(), scenario, seed, trace);
    plan.logs_messages = keep == Keep::Messages;
    Box::new(run::Run::new(plan, planted))
}
