//! The session implementation for one protocol. It consists of the current state (`Core`), its
//! checkpoints, and a journal of the faults that the user has injected.

use std::any::Any;
use std::cell::RefCell;

use std::sync::Arc;

use seedbed_checkers::bounds::{self, RunSeen};
use seedbed_checkers::history::{History, Operation, OperationId};
use seedbed_model::cluster::StepLog;
use seedbed_model::cluster::recorder::StoryScope;
use seedbed_model::file::model::Step;
use seedbed_model::nemesis::{self, Kind};
use seedbed_model::trace::TraceEvent;
use seedbed_ordered::SortedMap;
use seedbed_report::Report;
use seedbed_search::panics;
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{EventId, Fault, FaultId, Instant, MessageSent, NodeId, Span, TraceLevel};
use seedbed_view::draw::scene::Annotations;
use seedbed_view::view::values::ValuesView;
use seedbed_view::view::{
    AnomalyView, CausalityView, ClusterView, DiagramQuery, DiagramView, HighlightView,
    IncidentView, LogLine, OperationView, ProtocolSection, StopView, StorageView, View, Window,
};

use super::checkpoints::{Checkpoints, Size};
use super::core::Core;
use super::evidence::Evidence;
use super::incidents::incidents;
use super::labels::NodeLabels;

use super::narration::{names_replicas, narrated_report, stops};
use super::plan::Plan;
use super::reports::{ProofDetail, report};
use super::storage::look;
use super::view_cache::ViewCache;
use super::{Asked, Injection, Session, event_text, events, insides, judgement, sections, views};

/// The maximum length, in steps, of a backward seek that is considered likely to be repeated.
const STEP_BACK_MAX: u64 = 256;

/// The approximate cost of copying a checkpoint and freeing the current state in a large cluster,
/// expressed as a number of steps.
const JUMP_STEPS_MIN: u64 = 2_048;

/// A fault that the user injected, with the step and time of the injection.
#[derive(Clone, Debug)]
struct Journal {
    step: u64,
    at: Instant,
    /// Whether time had passed since the previous step, so that all other events due by then
    /// preceded the injection.
    waited: bool,
    injection: Injection,
}

/// One run of one protocol.
pub(super) struct Run {
    plan: Arc<Plan>,
    /// The run's current state, which is shared with forks until one of them changes position.
    core: Arc<Core>,
    checkpoints: Checkpoints<Core>,
    journal: Vec<Journal>,
    /// The view cache. Forks inherit it, because the lab seeks by forking the run.
    view_cache: RefCell<Arc<ViewCache>>,
    /// The log of the current step. It is empty between steps, but is kept so that its buffers can
    /// be reused.
    log: StepLog,
}

impl Clone for Run {
    fn clone(&self) -> Self {
        Self {
            plan: Arc::clone(&self.plan),
            core: Arc::clone(&self.core),
            checkpoints: self.checkpoints.clone(),
            journal: self.journal.clone(),
            view_cache: self.view_cache.clone(),
            log: self.plan.step_log(),
        }
    }
}

impl Run {
    pub(super) fn new(plan: Plan, planted: &dyn Any) -> Self {
        let core = Core::new(&plan, planted);
        // A run that is only needed for its report rarely seeks backwards, so a checkpoint at the
        // start is enough.
        let checkpoints = match plan.trace {
            TraceLevel::Full => Checkpoints::new(core.clone()),
            _ => Checkpoints::only(core.clone()),
        };
        Self {
            log: plan.step_log(),
            plan: Arc::new(plan),
            checkpoints,
            core: Arc::new(core),
            journal: Vec::new(),
            view_cache: RefCell::default(),
        }
    }

    /// Returns the state, for a caller that steers the run. The run can then no longer be rewound.
    pub(super) fn core_mut(&mut self) -> (&Plan, &mut Core) {
        (&self.plan, Arc::make_mut(&mut self.core))
    }

    /// Appends a step to the script of a run that has no forks or checkpoints. Returns its index.
    pub(super) fn add_step(&mut self, step: Step) -> usize {
        let plan = Arc::get_mut(&mut self.plan).expect("the run has no forks");
        plan.scenario.steps.push(step);
        plan.successors.push(Vec::new());
        plan.successors.len() - 1
    }

    /// Takes the next step, if it is due at or before `until`. If a process panics, the run ends
    /// and the panic message becomes the reason.
    fn advance(&mut self, until: Instant) -> bool {
        self.advance_by(1, until)
    }

    /// Like [`advance`](Self::advance), but takes up to `count` steps. Only the first can be an
    /// injection, and only the last can leave a checkpoint.
    fn advance_by(&mut self, count: u64, until: Instant) -> bool {
        let mut next = self.core.step + 1;
        let last = self.core.step.saturating_add(count);
        let plan = &*self.plan;
        if let Some(entry) = self.journal.iter().find(|entry| entry.step == next) {
            if entry.at > until {
                return false;
            }
            if entry.waited {
                Arc::make_mut(&mut self.core).wait_until(plan, entry.at, &mut self.log);
            }
            Arc::make_mut(&mut self.core)
                .inject(plan, &entry.injection)
                .expect("it worked the first time");
            return true;
        }
        if self.core.is_over() {
            return false;
        }
        let core = Arc::make_mut(&mut self.core);
        let stepped = panics::catch(|| {
            while core.step(plan, until, &mut self.log) {
                if next == last {
                    return true;
                }
                next += 1;
            }
            false
        });
        let stepped = stepped.unwrap_or_else(|panic| {
            core.step = next;
            let mut log = std::mem::replace(&mut self.log, plan.step_log());
            self.log.events = log.events.take();
            core.end_by_panic(plan, log, panic);
            true
        });
        if stepped {
            let core = &*self.core;
            self.checkpoints
                .pass(core.step, || (core.clone(), checkpoint_size(plan, core)));
        }
        stepped
    }

    /// Returns a fork that records sections, or `None` if this run already does or its protocol has
    /// no recorder.
    fn with_recorder(&self) -> Option<Self> {
        if !self.core.cluster.can_start_recorder() {
            return None;
        }
        let mut core = Core::clone(self.checkpoints.last(|_, _| false).1);
        core.cluster.start_recorder(self.plan.components.len());
        let mut fork = Self {
            checkpoints: Checkpoints::only(core.clone()),
            core: Arc::new(core),
            ..self.clone()
        };
        fork.seek(self.core.step);
        if self.core.is_over() {
            fork.run_to_end();
        } else if self.core.waited {
            fork.run_until(self.now());
        }
        Some(fork)
    }

    /// Returns a fork that has run to the end and recorded its sections.
    fn recorded_to_end(&self) -> Self {
        let mut end = self.with_recorder().unwrap_or_else(|| self.clone());
        end.run_to_end();
        end
    }

    /// Restores the last checkpoint that satisfies `is_before`, if the seek goes backwards or the
    /// checkpoint is much closer to the target.
    fn jump(&mut self, goes_back: bool, is_before: impl Fn(&Core) -> bool) {
        let (_, checkpoint) = self.checkpoints.last(|_, core| is_before(core));
        if goes_back || checkpoint.step > self.core.step + JUMP_STEPS_MIN {
            self.core = Arc::new(Core::clone(checkpoint));
        }
    }
}

fn checkpoint_size(plan: &Plan, core: &Core) -> Size {
    let queued = plan.scenario.node_ids().map(|it| core.cluster.queued(it));
    Size {
        node_count: plan.names.len(),
        message_count: core.cluster.arrivals().len() + queued.sum::<usize>(),
    }
}

impl Session for Run {
    fn position(&self) -> u64 {
        self.core.step
    }

    fn now(&self) -> Instant {
        self.core.cluster.now()
    }

    fn is_over(&self) -> bool {
        self.core.is_over()
    }

    fn step(&mut self) -> bool {
        self.advance(Instant::NEVER)
    }

    fn step_hearing(&mut self, heard: &mut Vec<Heard>) -> bool {
        self.log.events = Some(std::mem::take(heard));
        let stepped = self.advance(Instant::NEVER);

        *heard = self.log.events.take().unwrap_or_default();
        stepped
    }

    fn tell(&self, heard: &Heard) -> LogLine {
        LogLine {
            event: heard.event,
            at: heard.record.at,
            cause: heard.record.cause,
            node: Some(heard.record.node),
            kind: heard.record.kind.name().to_owned(),
            text: event_text::event(&heard.record, heard.kind, &|id| {
                &self.plan.names[id.index()]
            }),
        }
    }

    fn run_until(&mut self, until: Instant) {
        while self.advance(until) {}
        Arc::make_mut(&mut self.core).wait_until(&self.plan, until, &mut self.log);
    }

    fn run_to_end(&mut self) {
        let has_stops = self.plan.trace == TraceLevel::Full || !self.journal.is_empty();
        let count = if has_stops { 1 } else { u64::MAX };
        while self.advance_by(count, Instant::NEVER) {}
    }

    fn run_to_anomaly(&mut self) -> bool {
        let (before, was_over) = (self.core.anomalies.len(), self.core.is_over());
        while self.core.anomalies.len() == before {
            if !self.advance(Instant::NEVER) {
                return !was_over && judgement::has_final_violation(&self.core);
            }
        }
        true
    }

    fn seek(&mut self, step: u64) {
        // Time that has passed since the step must also be rewound.
        let goes_back = step < self.core.step || (step == self.core.step && self.core.waited);
        let is_step_back = goes_back && self.core.step - step <= STEP_BACK_MAX;
        self.jump(goes_back, |core| core.step <= step);
        while self.core.step < step && self.advance(Instant::NEVER) {
            if is_step_back {
                self.checkpoints
                    .approach(self.core.step, step, || Core::clone(&self.core));
            }
        }
    }

    fn seek_time(&mut self, at: Instant) {
        // A checkpoint at exactly this instant may precede some of the steps at the same instant,
        // and those steps must still be run.
        self.jump(at < self.now(), |core| core.cluster.now() <= at);
        self.run_until(at);
    }

    fn seek_event(&mut self, event: EventId) {
        let is_before = |core: &Core| core.cluster.trace().count() < event.0;
        self.jump(!is_before(&self.core), is_before);
        while is_before(&self.core) && self.advance(Instant::NEVER) {}
    }

    fn event_count(&self) -> u64 {
        self.core.cluster.trace().count()
    }

    fn event_line(&self, event: EventId) -> Option<LogLine> {
        views::log_line(&self.plan, &self.core, event)
    }

    fn operation_count(&self) -> usize {
        self.core.lifecycle.history.operation_count()
    }

    fn operation_view(&self, index: usize) -> Option<OperationView> {
        (index < self.operation_count()).then(|| {
            let id = OperationId(index as u32);
            let operation = self.core.lifecycle.history.operation(id);
            views::operation_view(&self.plan, operation, &self.core)
        })
    }

    fn propose(&self, kind: &Kind, node: NodeId, number: u64) -> Option<(Fault, String)> {
        let plan = &self.plan;
        let fault = nemesis::propose(&plan.scenario, plan.seed, kind, node, number)?;
        let what = event_text::fault(&fault, &plan.names);
        Some((fault, what))
    }

    fn inject(&mut self, injection: Injection) -> Result<FaultId, String> {
        if self.core.is_over() {
            return Err("the run is over; go back first".to_owned());
        }
        let (step, at, waited) = (self.core.step + 1, self.now(), self.core.waited);
        let id = Arc::make_mut(&mut self.core).inject(&self.plan, &injection)?;
        // This injection invalidates all later injections and checkpoints.
        self.journal.retain(|entry| entry.step < step);
        self.checkpoints.forget_from(step);
        self.view_cache.take();
        self.journal.push(Journal {
            step,
            at,
            waited,
            injection,
        });
        Ok(id)
    }

    fn fork(&self) -> Box<dyn Session> {
        Box::new(self.clone())
    }

    fn view(&self, window: Window) -> View {
        if window.logs
            && let Some(fork) = self.with_recorder()
        {
            return fork.view(window);
        }
        views::view(
            &self.plan,
            &self.core,
            window,
            Arc::make_mut(&mut self.view_cache.borrow_mut()),
        )
    }

    fn protocol_sections(&self, key: Option<&str>) -> Vec<ProtocolSection> {
        if let Some(fork) = self.with_recorder() {
            return fork.protocol_sections(key);
        }
        let mut cache = self.view_cache.borrow_mut();
        sections::sections(&self.plan, &self.core, key, Arc::make_mut(&mut cache))
    }

    fn values(&self, keys: &[String], incidents: &[Arc<IncidentView>]) -> Option<ValuesView> {
        let story = StoryScope { keys, incidents };
        super::values::view(&self.plan, &self.core, self, &story)
    }

    fn storage_view(&self, node: NodeId, key: &str) -> Option<StorageView> {
        insides::view(&self.plan, &self.core, node, Some(key))
    }

    fn engine_events(&self, node: NodeId) -> Vec<seedbed_view::view::EventView> {
        self.core.engine_events.latest(node.index(), usize::MAX)
    }

    fn backlog(&self, node: NodeId, at: Instant) -> u64 {
        self.core.leadership.lag.backlog(node.index(), at)
    }

    fn annotations(&self) -> Option<Annotations> {
        let run = sections::run_context(&self.plan, &self.core.lifecycle.history);
        self.core.cluster.annotations(run)
    }

    fn record_sections(&mut self) {
        if let Some(fork) = self.with_recorder() {
            *self = fork;
        }
    }

    fn omit_details(&mut self) {
        let core = Arc::make_mut(&mut self.core);
        core.lifecycle.ladder.stop_at_first_violations();
        core.lifecycle.omits_details = true;
        core.leadership.omit_commit_waits();
    }

    fn keep_only_line(&mut self) {
        self.omit_details();
        let lifecycle = &mut Arc::make_mut(&mut self.core).lifecycle;
        lifecycle.omits_storage = true;
        lifecycle.history.omit_stories();
    }

    fn highlights(&self) -> Vec<Arc<HighlightView>> {
        self.core.highlights.iter().cloned().collect()
    }

    fn stored_values(&self, key: &str) -> Vec<Option<String>> {
        sections::stored_values(&self.plan, &self.core, key)
    }

    fn in_flight_contents(&self) -> Vec<String> {
        views::in_flight_contents(&self.core)
    }

    fn diagram(&self, query: &DiagramQuery) -> DiagramView {
        super::diagram::view(&self.plan, &self.core, query)
    }

    fn cluster(&self) -> ClusterView {
        super::topology::view(&self.plan, &self.core)
    }

    fn causality(&self, event: EventId) -> Option<CausalityView> {
        let (trace, index) = (self.core.cluster.trace(), &self.core.causal_index);
        let history = &self.core.lifecycle.history;
        let line = |event| self.event_line(event);
        let mut view = super::causality::view(trace, index, history, event, &line)?;
        if let Some(contents) = views::message_contents(&self.core, event) {
            let text = view.event.text.split(" · ").next().unwrap_or_default();
            view.event.text = format!("{text}\n{}", contents.lines().join("\n"));
        }
        Some(view)
    }

    fn trace(&self) -> Box<dyn Iterator<Item = LogLine> + '_> {
        Box::new(views::log_lines(&self.plan, &self.core, Instant::ZERO))
    }

    fn labels(&self) -> NodeLabels {
        self.core.labels.clone()
    }

    fn names_replicas(&self) -> bool {
        names_replicas(&self.plan.scenario, &*self.core.cluster)
    }

    fn events(&self) -> Box<dyn Iterator<Item = TraceEvent> + '_> {
        Box::new(events::events(&self.core))
    }

    fn findings(&self) -> Vec<Arc<AnomalyView>> {
        judgement::findings(&self.plan, &self.core)
    }

    fn incidents(&self) -> Vec<Arc<IncidentView>> {
        if self.core.lifecycle.is_over_limit() {
            return Vec::new();
        }
        incidents(&self.plan.scenario, self)
    }

    fn symptoms(&self) -> Vec<Arc<IncidentView>> {
        super::symptoms::symptoms(&self.plan, &self.core, self)
    }

    fn story(&self) -> Vec<StopView> {
        if self.plan.trace != TraceLevel::Full || !self.is_over() {
            return Vec::new();
        }
        stops(&self.plan, &self.core)
    }

    fn message_label(&self, send: EventId) -> Option<String> {
        self.core.cluster.message_label(send)
    }

    fn evidence(&self) -> Option<&dyn Evidence> {
        Some(&*self.core)
    }

    fn operations(&self) -> Vec<Operation> {
        self.core.lifecycle.history.operations().cloned().collect()
    }

    fn duration(&self) -> Span {
        self.plan.scenario.duration
    }

    fn caveats(&self) -> Vec<String> {
        self.plan.scenario.caveats()
    }

    fn history(&self) -> History {
        self.core.lifecycle.history.clone()
    }

    fn messages(&self) -> Vec<MessageSent> {
        let log = self.core.cluster.messages();
        let log = log.into_iter().flat_map(seedbed_sim::ChunkedVec::iter);
        // If a message was logged more than once, its last entry wins.
        let last: SortedMap<_, _> = log.map(|sent| (sent.sent_by, *sent)).collect();
        last.into_values().collect()
    }

    fn digest(&self) -> u64 {
        self.core
            .cluster
            .trace()
            .digest()
            .expect("sessions digest their traces")
    }

    fn report(&self) -> Report {
        let end = self.recorded_to_end();
        narrated_report(&end.plan, &end.core)
    }

    fn outcome(&self) -> Report {
        let mut end = self.clone();
        end.run_to_end();
        report(&end.plan, &end.core, ProofDetail::AsFound)
    }

    fn measure(&self, asked: &[Asked]) -> Result<Vec<Option<u64>>, String> {
        if let Some(why) = self.core.lifecycle.broke_off() {
            return Err(why);
        }
        let take = |run: &RunSeen<'_>| {
            let samples = &self.core.samples;
            asked
                .iter()
                .map(|(entry, subject)| {
                    bounds::take_with(entry, subject, run, samples)
                        .ok()
                        .filter(|_| self.plan.scenario.why_unmeasured(entry.name).is_none())
                })
                .collect()
        };
        Ok(look(&self.plan, &self.core, take))
    }
}
