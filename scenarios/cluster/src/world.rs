//! The only implementation of [`Cluster`], which wraps a [`World`] of a protocol's nodes.

use std::any::Any;
use std::borrow::Cow;
use std::marker::PhantomData;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::inspect::{Inspect, LogStatus, StoredValue};
use seedbed_base::kv;
use seedbed_file::family::JournalEntry;
use seedbed_file::model::Scenario;
use seedbed_search::strategy::MessageRules;
use seedbed_sim::invariant::Observation;
use seedbed_sim::{
    ActiveFault, ChunkedVec, Clocks, Datum, DropReason, Effects, EventId, Fault, FaultError,
    FaultId, Incarnation, Instant, Kind, LinkState, MessageAction, MessageSent, NodeId, NodeState,
    Observer, Outcome, Process, Record, RecordKind, RequestId, ScheduledMessage, Sent, SimDisk,
    Span, Trace, World, WorldSpec,
};
use seedbed_view::draw::scene::Annotations;
use seedbed_view::view::ProtocolSection;
use seedbed_view::view::values::ValuesView;

use super::hosted::{Hosted, disk_times, node_specs};
use super::monitors::Monitors;
use super::recorder::{
    Contents, Observed, Reading, ReadingScope, Recorder, RunContext, RunState, Step, StoryScope,
};
use super::requests::Requests;
use super::step_log::{NoteText, StepLog};
use crate::{
    Call, Cluster, ClusterSpec, InFlightMessage, Invoked, NoteInfo, ProbeAccess, ProbeCall,
    ReplicaState,
};

struct WorldCluster<P: Hosted<F>, F> {
    world: World<P>,
    /// The planted bug. It stays in effect when nodes are reconfigured.
    planted: P::Planted,
    requests: Requests,
    new_recorder: Option<NewRecorder<P>>,
    recording: Option<Recording<P>>,
    monitors: Monitors<P>,
}

type NewRecorder<P> = fn() -> Box<dyn Recorder<P>>;
type Visitor<'a, P> = dyn FnMut(&dyn Recorder<P>, &RunState<'_, P>) + 'a;

struct Recording<P: Process> {
    /// One recorder for each component.
    recorders: Vec<Box<dyn Recorder<P>>>,
    /// The events of the current step. The list is empty between steps.
    events: Vec<Observed<P>>,
}

impl<P: Process> Clone for Recording<P> {
    fn clone(&self) -> Self {
        Self {
            recorders: self.recorders.iter().map(|it| it.fork()).collect(),
            events: Vec::new(),
        }
    }
}

pub(super) fn start<P: Hosted<F>, F: 'static>(spec: &ClusterSpec<'_>) -> Box<dyn Cluster> {
    start_with::<P, F>(spec, None)
}

pub(super) fn start_recorded<P: Hosted<F>, F: 'static, R: Recorder<P> + Default + 'static>(
    spec: &ClusterSpec<'_>,
) -> Box<dyn Cluster> {
    start_with::<P, F>(spec, Some(|| Box::<R>::default()))
}

fn start_with<P: Hosted<F>, F: 'static>(
    spec: &ClusterSpec<'_>,
    new_recorder: Option<NewRecorder<P>>,
) -> Box<dyn Cluster> {
    let scenario = spec.scenario;
    let planted = spec.planted.downcast_ref().copied().unwrap_or_default();
    let world_spec = WorldSpec {
        nodes: node_specs::<P, F>(scenario, planted),
        network: scenario.network.clone(),
        trace: spec.trace,
    };
    let mut world = World::new(spec.seed, world_spec);
    world.schedule(&scenario.messages);
    for (node, times) in disk_times(scenario) {
        world.set_disk_times(node, times.clone());
    }
    if spec.logs_messages {
        world.log_messages();
    }
    Box::new(WorldCluster::<P, F> {
        world,
        planted,
        requests: Requests::new(P::ACCESSES, P::RESULT),
        monitors: Monitors::new(scenario),
        new_recorder,
        recording: None,
    })
}

impl<P: Hosted<F>, F: 'static> WorldCluster<P, F> {
    /// Borrows the world together with an observer that writes to `log`.
    fn observed<'a>(
        &'a mut self,
        log: &'a mut StepLog,
    ) -> (&'a mut World<P>, LogObserver<'a, P, F>) {
        let observer = LogObserver {
            log,
            requests: &mut self.requests,
            monitors: &mut self.monitors,
            recorded: self.recording.as_mut().map(|it| &mut it.events),
            family: PhantomData,
        };
        (&mut self.world, observer)
    }

    fn copy_disk(&self, node: NodeId) -> SimDisk {
        let mut disk = self.world.disk(node).clone();
        disk.disarm_crash();
        disk
    }

    fn first_config(&self) -> &P::Config {
        &self.world.node_spec(NodeId(0)).config
    }

    /// Calls `visit` with each recorder and the state of its component.
    fn each_recorder(&self, run: RunContext<'_>, visit: &mut Visitor<'_, P>) {
        if let Some(recording) = &self.recording {
            for (recorder, component) in recording.recorders.iter().zip(run.components) {
                visit(
                    &**recorder,
                    &RunState::new(run, component, self, &self.world),
                );
            }
        }
    }
}

/// Implements [`Cluster`] methods by forwarding them to the [`World`] methods with the same
/// signatures.
macro_rules! forward {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {
        $(fn $name(&self, $($argument: $type),*) -> $result {
            self.world.$name($($argument),*)
        })*
    };
}

impl<P: Hosted<F>, F: 'static> Cluster for WorldCluster<P, F> {
    forward! {
        fn now() -> Instant;
        fn next_event_at() -> Option<Instant>;
        fn time_stands_still() -> bool;
        fn pending_count() -> usize;
        fn trace() -> &Trace;
        fn faults() -> &[ActiveFault];
        fn effects() -> Effects;
        fn chosen_fates() -> Vec<(Instant, ScheduledMessage)>;
        fn busy_until(node: NodeId) -> Instant;
        fn link_state(from: NodeId, to: NodeId) -> LinkState;
        fn messages() -> Option<&ChunkedVec<MessageSent>>;
        fn node_state(node: NodeId) -> NodeState;
        fn halt_reason(node: NodeId) -> Option<&str>;
        fn incarnation(node: NodeId) -> Incarnation;
        fn queued(node: NodeId) -> usize;
        fn clocks(node: NodeId) -> Clocks;
        fn sent(node: NodeId) -> Sent;
        fn disk(node: NodeId) -> &SimDisk;
    }

    fn fork(&self) -> Box<dyn Cluster> {
        Box::new(Self {
            world: self.world.clone(),
            requests: self.requests.clone(),
            recording: self.recording.clone(),
            monitors: self.monitors.clone(),
            ..*self
        })
    }

    fn fork_untraced(&self) -> Box<dyn Cluster> {
        let mut world = self.world.clone();
        world.stop_tracing();
        Box::new(Self {
            new_recorder: self.new_recorder,
            world,
            planted: self.planted,
            requests: self.requests.clone(),
            monitors: Monitors::NONE,
            recording: None,
        })
    }

    fn choose_fates(&mut self, rules: MessageRules) {
        self.world.choose_fates(rules);
    }

    fn check_end(&mut self, log: &mut StepLog) {
        let nodes = self
            .world
            .idle_processes(Instant::NEVER)
            .unwrap_or_default();
        self.monitors.check(&Observation::End(&nodes), log);
    }

    fn invariants(&self) -> Vec<(&'static str, u64)> {
        self.monitors.counts()
    }

    fn step(&mut self, until: Instant, log: &mut StepLog) -> bool {
        if self.monitors.watch(&Observation::Nodes(&[]))
            && self.world.now() > Instant::ZERO
            && let Some(at) = self.world.next_event_at()
            && let Some(nodes) = self.world.idle_processes(at)
        {
            self.monitors.check(&Observation::Nodes(&nodes), log);
            // A violation is a step of its own, so that its last event is the one that led to it.
            if !log.violations.is_empty() {
                return true;
            }
        }
        let (world, mut observer) = self.observed(log);
        let has_stepped = world.step(until, &mut observer);
        if let Some(&(_, node, _)) = log.samples.last()
            && let Some((name, amount)) = self.world.process(node).and_then(P::state_sample)
        {
            log.samples.push((name, node, amount));
        }
        has_stepped
    }

    fn advance_to(&mut self, until: Instant) {
        self.world.advance_to(until);
    }

    fn invoke(&mut self, call: &Call<'_>, log: &mut StepLog) -> Invoked {
        let request = self.requests.encode(call);
        let watched = self
            .monitors
            .watch(&Observation::Request(RequestId(0), &request))
            .then(|| request.clone());
        let (world, mut observer) = self.observed(log);
        // This only queues the request, so no reply can arrive before the request is registered
        // below.
        let (request, by) = world.invoke(call.client, request, call.path, &mut observer);
        if let Some(watched) = &watched {
            self.monitors
                .check(&Observation::Request(request, watched), log);
        }
        Invoked {
            request,
            at: self.world.now(),
            by,
            accesses: self.requests.register(request, call),
        }
    }

    fn probe(&mut self, probe: ProbeCall, log: &mut StepLog) -> RequestId {
        let write = P::liveness_write(probe.key);
        let operation = match probe.access {
            ProbeAccess::Write => write,
            ProbeAccess::Read => kv::Operation::Get {
                key: write.key().clone(),
            },
        };
        let request = kv::Request::new(operation, None);
        let (world, mut observer) = self.observed(log);
        let (request, _) = world.invoke(probe.client, request, probe.path, &mut observer);
        request
    }

    fn inject(
        &mut self,
        fault: Fault,
        keep_draws: bool,
        log: &mut StepLog,
    ) -> Result<FaultId, FaultError> {
        let (world, mut observer) = self.observed(log);
        if keep_draws {
            world.inject_keeping_draws(fault, &mut observer)
        } else {
            world.inject(fault, &mut observer)
        }
    }

    fn lift(&mut self, fault: FaultId, log: &mut StepLog) -> Result<(), FaultError> {
        let (world, mut observer) = self.observed(log);
        world.lift(fault, &mut observer)
    }

    fn lose_messages_from(&mut self, senders: &[NodeId], log: &mut StepLog) {
        let (world, mut observer) = self.observed(log);
        world.lose_messages_from(senders, &mut observer);
    }

    fn intercept(&mut self, message: &InFlightMessage, action: MessageAction, log: &mut StepLog) {
        let (world, mut observer) = self.observed(log);
        world.intercept(message.sent_by, message.arrives_at, action, &mut observer);
    }

    fn annotate(&mut self, node: NodeId, kind: Kind, log: &mut StepLog) -> EventId {
        let (world, mut observer) = self.observed(log);
        world.annotate(node, kind, &mut observer)
    }

    fn reconfigure(&mut self, old: &Scenario, new: &Scenario) {
        if old.network != new.network {
            self.world.set_network(new.network.clone());
        }
        for (id, spec) in new.node_ids().zip(node_specs(new, self.planted)) {
            self.world.set_node_spec(id, spec);
        }
    }

    fn restart_process(&mut self, node: NodeId, cause: EventId, log: &mut StepLog) {
        let (world, mut observer) = self.observed(log);
        world.restart_process(node, cause, &mut observer);
    }

    fn arrivals(&self) -> Vec<(EventId, Instant)> {
        self.world.arrivals().collect()
    }

    fn soonest_in_flight(&self, limit: usize) -> Vec<InFlightMessage> {
        let messages = self.world.soonest_in_flight(limit).into_iter();
        messages
            .map(|it| InFlightMessage {
                from: it.from,
                to: it.to,
                kind: it.message.kind(),
                left_at: it.left_at,
                arrives_at: it.arrives_at,
                sent_by: it.sent_by,
            })
            .collect()
    }

    fn process(&self, node: NodeId) -> Option<&dyn Inspect> {
        Some(self.world.process(node)?)
    }

    fn acting(&self, node: NodeId) -> Option<NodeId> {
        P::acting(self.first_config(), &|it| self.world.process(it), node)
    }

    fn replica_state(&self, node: NodeId) -> ReplicaState {
        let Some(process) = self.world.process(node) else {
            return ReplicaState::default();
        };
        ReplicaState {
            held: process.held(),
            positions: process.positions(),
            progress: process.progress(),
        }
    }

    fn copy_node(&self, node: NodeId) -> Option<(Box<dyn Inspect>, SimDisk)> {
        let process = self.world.process(node)?.clone();
        Some((Box::new(process), self.copy_disk(node)))
    }

    fn peek(&self, node: NodeId, key: &Bytes) -> Option<StoredValue> {
        let process = self.world.process(node)?;
        process.peek(&mut self.copy_disk(node), key)
    }

    fn log_status(&self, node: NodeId) -> Option<LogStatus> {
        match self.world.process(node) {
            Some(process) => process.log(),
            None => P::log_on_disk(&mut self.world.disk(node).clone()),
        }
    }

    fn places_keys(&self) -> bool {
        P::places_keys(self.first_config())
    }

    fn replicas_of(&self, key: &str, at: Span) -> Vec<NodeId> {
        P::replicas_of(self.first_config(), key, at)
    }

    fn is_recording(&self) -> bool {
        self.recording.is_some()
    }

    fn can_start_recorder(&self) -> bool {
        self.recording.is_none() && self.new_recorder.is_some()
    }

    fn start_recorder(&mut self, components: usize) {
        self.recording = self.new_recorder.map(|new_recorder| Recording {
            recorders: (0..components).map(|_| new_recorder()).collect(),
            events: Vec::new(),
        });
    }

    fn record(&mut self, run: RunContext<'_>, nodes: &[NodeId]) -> Vec<(&'static str, String)> {
        let Some(mut recording) = self.recording.take() else {
            return Vec::new();
        };
        let mut highlights = Vec::new();
        for (recorder, component) in recording.recorders.iter_mut().zip(run.components) {
            let (mut events, mut nodes) = (Cow::from(&recording.events), Cow::from(nodes));
            if run.components.len() > 1 {
                let includes = |id: &NodeId| component.involves(*id, run.scenario);
                events.to_mut().retain(|it| it.is_among(&includes));
                nodes.to_mut().retain(includes);
            }
            let (events, nodes) = (&*events, &*nodes);
            let state = RunState::new(run, component, self, &self.world);
            highlights.append(&mut recorder.record(&Step { events, nodes }, &state));
        }
        recording.events.clear();
        self.recording = Some(recording);
        highlights
    }

    fn recorded_values(&self, run: RunContext<'_>, story: &StoryScope<'_>) -> Option<ValuesView> {
        let mut first = None;
        self.each_recorder(run, &mut |recorder, state| {
            first = first.take().or_else(|| recorder.values(state, story));
        });
        first
    }

    fn readings(&self, run: RunContext<'_>, scope: &ReadingScope<'_>) -> Vec<Reading> {
        let mut all = Vec::new();
        self.each_recorder(run, &mut |recorder, state| {
            all.extend(recorder.readings(state, scope));
        });
        all
    }

    fn annotations(&self, run: RunContext<'_>) -> Option<Annotations> {
        let mut all: Option<Annotations> = None;
        self.each_recorder(
            run,
            &mut |it, state| match (&mut all, it.annotations(state)) {
                (Some(all), Some(mut own)) => {
                    all.operations.append(&mut own.operations);
                    all.messages.append(&mut own.messages);
                    all.periods.append(&mut own.periods);
                    all.roles.append(&mut own.roles);
                }
                (None, own) => all = own,
                (_, None) => {}
            },
        );
        all
    }

    fn contents(&self, send: EventId) -> Option<&dyn Contents> {
        let mut recorders = self.recording.as_ref()?.recorders.iter();
        recorders.find_map(|it| it.contents(send))
    }

    fn message_label(&self, send: EventId) -> Option<String> {
        let mut recorders = self.recording.as_ref()?.recorders.iter();
        recorders.find_map(|it| it.label(send))
    }

    fn recorded_warnings(&self, run: RunContext<'_>) -> Vec<String> {
        let mut all = Vec::new();
        self.each_recorder(run, &mut |it, state| all.extend(it.warnings(state)));
        all
    }

    fn recorded_sections(&self, run: RunContext<'_>, key: &str) -> Vec<ProtocolSection> {
        let mut all = Vec::new();
        self.each_recorder(run, &mut |it, state| {
            for mut section in it.sections(state, key) {
                state.component.entitle(&mut section.title);
                all.push(section);
            }
        });
        all
    }
}

/// An observer that writes the world's events to a [`StepLog`]. It also passes the events and their
/// contents to the recorder.
struct LogObserver<'a, P: Process, F> {
    log: &'a mut StepLog,
    requests: &'a mut Requests,
    monitors: &'a mut Monitors<P>,
    recorded: Option<&'a mut Vec<Observed<P>>>,
    family: PhantomData<F>,
}

impl<P: Hosted<F>, F: 'static> LogObserver<'_, P, F> {
    fn add_to_milestones(&mut self, at: Instant, node: NodeId, note: &P::Note) {
        if !self.log.omits_milestones && P::milestone(note, &|_| String::new()).is_some() {
            let note = Box::new(NoteOf::<P, F>(note.clone(), PhantomData));
            self.log.milestones.push((at, node, note));
        }
    }

    fn add_to_journal(&mut self, at: Instant, node: NodeId, note: &P::Note) {
        if let Some(note) = P::journal_entry(note) {
            self.log.journal.push(JournalEntry { at, node, note });
        }
    }
}

impl<P: Hosted<F>, F: 'static> Observer<P> for LogObserver<'_, P, F> {
    // Each call site passes a fixed kind of record, so inlining removes most of the branches.
    #[inline(always)]
    fn on_record(&mut self, event: EventId, record: &Record, kind: Kind) {
        self.log.add_record(event, record, kind);
        if let Some(recorded) = &mut self.recorded
            && record.kind == RecordKind::Drop
            && let Some(reason) = DropReason::from_detail(record.detail)
        {
            let send = record.cause;
            recorded.push(Observed::Lost { send, reason });
        }
    }

    fn on_send(&mut self, send: EventId, from: NodeId, to: NodeId, message: &P::Message) {
        if let Some(name) = P::message_sample(from, message) {
            self.log.samples.push((name, from, 1));
        }
        if let Some(recorded) = &mut self.recorded {
            recorded.push(Observed::Sent {
                send,
                from,
                to,
                message: message.clone(),
            });
        }
    }

    fn on_message(&mut self, _: EventId, from: NodeId, to: NodeId, message: &P::Message) {
        self.monitors
            .check(&Observation::Message(from, to, message), self.log);
        if let Some(recorded) = &mut self.recorded {
            let message = message.clone();
            recorded.push(Observed::Delivered { from, to, message });
        }
    }

    fn on_hash(&mut self, _: EventId, hash: u64) {
        if let Some(last) = self.log.events.as_mut().and_then(|it| it.last_mut()) {
            last.hash = hash;
        }
    }

    fn on_wait(&mut self, _: NodeId, cause: EventId, at: Instant) {
        if let Some(details) = &mut self.log.details {
            details.waits.push((cause, at));
        }
    }

    fn on_handled(&mut self, event: EventId, _: NodeId, at: Instant, ends_at: Instant) {
        if let Some(details) = &mut self.log.details
            && ends_at > at
        {
            details.took.push((event, ends_at.since(at)));
        }
    }

    fn on_reply(&mut self, by: EventId, at: Instant, id: RequestId, outcome: Outcome<kv::Reply>) {
        self.monitors
            .check(&Observation::Reply(id, &outcome), self.log);
        let answer = self.requests.decode(id, outcome, at, by);
        self.log.answers.push(answer);
    }

    fn on_untraced_note(&mut self, at: Instant, node: NodeId, note: P::Note) {
        self.add_to_journal(at, node, &note);
        self.add_to_milestones(at, node, &note);
        if let Some(recorded) = &mut self.recorded {
            let event = EventId::OUTSIDE;
            recorded.push(Observed::Noted { event, node, note });
        }
    }

    fn on_note(&mut self, event: EventId, at: Instant, node: NodeId, note: &P::Note) {
        self.add_to_journal(at, node, note);
        self.monitors
            .check(&Observation::Note(node, note), self.log);
        let boxed = || Box::new(NoteOf::<P, F>(note.clone(), PhantomData));
        let effects = P::effects(node, note, &mut |name, amount| {
            self.log.samples.push((name, node, amount));
        });
        if let Some(replica) = effects.suspect {
            self.log.suspected.get_or_insert((replica, at));
        }
        if let Some(reason) = effects.failure_reason {
            self.requests.explain_failure(node, reason);
        }
        if let Some(abort) = effects.abort {
            self.log.abort.get_or_insert(abort);
        }
        if let Some(mut damage) = effects.damage {
            damage.at = Some(at);
            self.log.damage.push((node, damage));
        }
        self.add_to_milestones(at, node, note);
        if let Some(details) = &mut self.log.details {
            details.notes.push((event, boxed()));
        }
        if let Some(recorded) = &mut self.recorded {
            let note = note.clone();
            recorded.push(Observed::Noted { event, node, note });
        }
    }
}

struct NoteOf<P: Process, F>(P::Note, PhantomData<fn(F)>);

impl<P: Hosted<F>, F> NoteText for NoteOf<P, F> {
    fn kind(&self) -> Kind {
        self.0.kind()
    }

    fn sentence(&self, names: &[String]) -> String {
        P::tell(&self.0, names)
    }

    fn milestone(&self, name: &dyn Fn(NodeId) -> String) -> Option<String> {
        P::milestone(&self.0, name)
    }

    fn describe(&self) -> NoteInfo {
        P::describe(&self.0)
    }

    fn evidence(&self) -> Option<Arc<dyn Any + Send + Sync>> {
        P::evidence(&self.0)
    }
}
