//! Sessions: runs of a scenario that can be stepped, rewound, forked and inspected.
//!
//! ```text
//!   Session (run.rs) ── checkpoints of ──► Core ──► dyn Cluster
//!                                            ├────► lifecycle: workload, faults, history, checkers
//!                                            └────► observers: leadership, labels, milestones, …
//! ```
//!
//! Nothing here is generic over a protocol, except [`host`], which runs a scenario on a host other
//! than the world. Views, reports and evidence are functions of a `Core`. Everything about leaders,
//! epochs and failovers is in `leadership`, which hands measures and a section to the rest.

mod agenda;
mod apart;
mod causality;
pub(crate) mod changes;
mod checkpoints;
pub(crate) mod comparison;
mod contents;
mod control;
mod core;
pub mod determinism;
mod diagram;
mod driver;
mod engine_events;
mod event_text;
mod events;
pub(crate) mod evidence;
mod faults;
pub mod host;
mod incidents;
mod insides;
mod judgement;
pub(crate) mod labels;
mod leadership;
mod lifecycle;
mod milestones;
mod narration;
mod operations;
mod plan;
mod probe;
mod reports;
mod rest;
mod run;
mod sections;
mod storage;
mod topology;
mod view_cache;
mod views;
mod warnings;

use std::any::Any;
use std::sync::Arc;

use seedbed_sim::lockstep::Heard;
use seedbed_sim::{EventId, Fault, FaultId, Instant, MessageSent, NodeId, Seed, TraceLevel};

pub(crate) use self::driver::first_key;
pub(crate) use self::incidents::{checker_name, outages_for};
pub use self::labels::NodeLabels;
use crate::bounds::{MeasureEntry, Subject};
use crate::families::{Nodes, Planted};
use crate::file::model::Scenario;
use crate::history::{History, Operation};
use crate::nemesis::Kind;
use crate::report::{NarratedReport, Report};
use crate::trace::TraceEvent;
use crate::view::{
    AnomalyView, CausalityView, ClusterView, DiagramQuery, DiagramView, HighlightView,
    IncidentView, LogLine, OperationView, ProtocolSection, View, Window,
};

/// What a person did to a run that the scenario did not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Injection {
    /// Begin a fault, which holds until it is lifted.
    Inject(Fault),
    /// End a fault.
    Lift(FaultId),
}

/// One run, which can be driven and looked at, forwards and backwards.
///
/// A *step* is one event of the world, one client operation or one fault: the smallest thing that can happen. What a
/// person injects is kept with the step it came after, so that going back and forward again gives the same run. An
/// injection made after going back forgets the injections that came later.
pub trait Session: Send {
    /// How many steps were taken to get here.
    fn position(&self) -> u64;

    /// Virtual time.
    fn now(&self) -> Instant;

    /// Whether nothing can happen any more.
    fn is_over(&self) -> bool;

    /// Takes one step; `false` when the run is over.
    fn step(&mut self) -> bool;

    /// Takes one step, as [`step`](Self::step) does, and adds the events that were recorded in it to `heard`.
    fn step_hearing(&mut self, heard: &mut Vec<Heard>) -> bool;

    /// An event of this run in words.
    fn tell(&self, heard: &Heard) -> LogLine;

    /// Goes on until nothing is left at or before `until`, or the run is over.
    fn run_until(&mut self, until: Instant);

    /// Goes on to the end: the scenario's duration, then heal and settle.
    fn run_to_end(&mut self);

    /// Goes on until another anomaly is found, at the end by the final checks; `false` when the run is over without one.
    fn run_to_anomaly(&mut self) -> bool;

    /// Goes to just after step number `step`, forwards or backwards (or to the end, where that comes first).
    fn seek(&mut self, step: u64);

    /// Goes to the last step at or before `at`, forwards or backwards.
    fn seek_time(&mut self, at: Instant);

    /// Goes to just after the step that records `event`, forwards or backwards.
    fn seek_event(&mut self, event: EventId) {
        self.seek(0);
        while self.event_count() < event.0 && self.step() {}
    }

    /// The number of events so far, which is also the id of the latest.
    fn event_count(&self) -> u64 {
        self.view(Window::plain(self.now(), self.now())).events
    }

    /// One event of the trace in words; `None` if it has not happened or was not kept.
    fn event_line(&self, event: EventId) -> Option<LogLine> {
        self.trace().find(|line| line.event == event)
    }

    /// The number of operations invoked so far.
    fn operation_count(&self) -> usize {
        self.history().operation_count()
    }

    /// One operation as views show it, by its index in order of invocation.
    fn operation_view(&self, _index: usize) -> Option<OperationView> {
        None
    }

    /// Injects or lifts a fault now. Returns the fault's id, or why it makes no sense (an unknown node, a fault that
    /// was lifted already).
    fn inject(&mut self, injection: Injection) -> Result<FaultId, String>;

    /// A fault of this kind that could be injected, for a person who has chosen a node, and what it is in words; see
    /// [`nemesis::propose`](crate::nemesis::propose).
    fn propose(&self, kind: &Kind, node: NodeId, number: u64) -> Option<(Fault, String)>;

    /// Another session at the same place; what happens in one does not happen in the other.
    fn fork(&self) -> Box<dyn Session>;

    /// What can be seen now.
    fn view(&self, window: Window) -> View;

    /// What only this run's family of protocols has to show, the most important first. `key` is the selected key; by default, that of
    /// the latest operation.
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

    /// Keeps track of past events for sections from now on, as [`Keep::Everything`] does. Call it at the start of a run whose sections or
    /// report will be needed: otherwise each of those calls may have to replay the run.
    fn record_sections(&mut self) {}

    /// The moments so far that are worth a look although they are no anomalies. Empty unless the session was opened with
    /// [`Keep::Everything`].
    fn highlights(&self) -> Vec<Arc<HighlightView>> {
        Vec::new()
    }

    /// What each replica stores under a key, in words; `None` where that is not known. Empty for a large cluster.
    fn stored_values(&self, _key: &str) -> Vec<Option<String>> {
        Vec::new()
    }

    /// The space-time diagram up to now. It has messages only with [`Keep::Everything`].
    fn diagram(&self, _query: &DiagramQuery) -> DiagramView {
        DiagramView::default()
    }

    /// The shape and the links of the cluster now.
    fn cluster(&self) -> ClusterView {
        ClusterView::default()
    }

    /// The causes of an event, and its effects so far; `None` if it has not happened or the trace is not kept.
    fn causality(&self, _event: EventId) -> Option<CausalityView> {
        None
    }

    /// Every event of the trace so far, in order, in words: what a trace file holds.
    fn trace(&self) -> Box<dyn Iterator<Item = LogLine> + '_>;

    /// What sentences should call each node at any moment so far, given that roles change and names do not.
    fn labels(&self) -> NodeLabels {
        let nodes = self.view(Window::plain(self.now(), self.now())).nodes;
        let names: Vec<String> = nodes.into_iter().map(|node| node.name).collect();
        NodeLabels::new(&names, &[])
    }

    /// The events of the trace as data.
    fn events(&self) -> Box<dyn Iterator<Item = TraceEvent> + '_>;

    /// The guarantees that fell so far: all anomalies in the order they were found and, once the run is over, what the
    /// final checks found, the first proof of each.
    fn findings(&self) -> Vec<Arc<AnomalyView>>;

    /// What went wrong in a finished run, each at the moment it went wrong, sorted by event. Every [finding](Self::findings) is
    /// covered by one. Empty unless the session was opened with [`Keep::Everything`]. It replays parts of the run, so keep the result.
    fn incidents(&self) -> Vec<Arc<IncidentView>> {
        Vec::new()
    }

    /// Random access to the run, for this crate's own analyses.
    #[doc(hidden)]
    fn evidence(&self) -> Option<&dyn evidence::Evidence> {
        None
    }

    /// The operations so far, in order of invocation.
    fn operations(&self) -> Vec<Operation>;

    /// The history so far, which shares its pages with this session's.
    fn history(&self) -> History;

    /// What became of each message so far; empty unless the session was opened with [`Keep::Messages`].
    fn messages(&self) -> Vec<MessageSent>;

    /// The digest of the trace so far.
    fn digest(&self) -> u64;

    /// The report: runs to the end on a fork, so that this session stays where it is.
    fn report(&self) -> Report;

    /// The report with the story of the run, as `seedbed run` prints it. Like [`report`](Self::report), it runs to the end on a fork.
    fn narrated_report(&self) -> NarratedReport {
        self.report().into()
    }

    /// The report with proofs as the judges found them, neither cut down nor told well: for those who count verdicts over
    /// many runs.
    fn outcome(&self) -> Report {
        self.report()
    }

    /// What measures say of a run that is over, in the order in which they are asked for; `None` where there is nothing to
    /// measure.
    ///
    /// # Errors
    /// Why the run broke off, if it did: its numbers would be those of another run.
    fn measure(&self, asked: &[Asked]) -> Result<Vec<Option<u64>>, String>;
}

/// A measure, and what it is taken of.
pub type Asked = (&'static MeasureEntry, Subject);

/// How much a session keeps of its trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// The digest alone: for runs of which only the report is wanted.
    Digest,
    /// The digest, and what became of each message: for writing down what was drawn.
    Messages,
    /// Every event, with its notes in words: for looking at.
    Everything,
}

/// A run of `scenario` from `seed`, at its beginning. `name` is the scenario's name in the catalog, or its file.
pub fn open(name: &str, scenario: Scenario, seed: Seed, keep: Keep) -> Box<dyn Session> {
    open_planted(name, scenario, seed, keep, Planted::Nothing)
}

/// A run whose replicas make a mistake on purpose. For checking the checkers: no scenario file can ask for it.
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

/// A run with a planted bug of any protocol: `planted` is a value of that protocol's `Planted` type.
pub(crate) fn open_with_bug(
    name: &str,
    scenario: Scenario,
    seed: Seed,
    keep: Keep,
    planted: &dyn Any,
) -> Box<dyn Session> {
    open_with_nodes(Nodes::ALL, name, scenario, seed, keep, planted)
}

/// Like [`open_with_bug`], but links only `nodes`, which must include the scenario's protocol.
pub(crate) fn open_with_nodes(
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
