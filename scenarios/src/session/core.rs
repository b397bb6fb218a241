//! One run at one moment: what a checkpoint keeps. Everything in it is small, or shared with its forks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use seedbed_protocols::inspect::{Inspect, Rest};
use seedbed_protocols::kv;
use seedbed_sim::{
    ChunkedVec, Datum, DropReason, EventId, Fault, FaultError, FaultId, Instant, Kind, NodeId,
    NodeState, Observer, Outcome, PartitionShape, Record, RecordKind, RequestId, Span, TraceLevel,
    World, lockstep::Heard,
};

use super::apart::ApartLog;
use super::causality::CausalIndex;
use super::changes::ChangeLog;
use super::commit_waits::CommitWaits;
use super::contents::final_state;
use super::driver::Planned;
use super::engine_events::EngineEvents;
use super::faults::{FaultEntry, follow_switches};
use super::judgement::{final_findings, judge};
use super::labels::NodeLabels;
use super::lags::Lags;
use super::lifecycle::{Ending, HostControl, Lifecycle, Phase};
use super::milestones::{Milestone, MilestoneLog};
use super::narration::user_name;
use super::operations::{Answer, Ask, Invoked};
use super::plan::Plan;
use super::probe::probe;
use super::protocol::{Hosted, build_world};
use super::reigns::{Reigns, Seen};
use super::rest::{busy, unfinished_repair};
use super::sections::recorder::{Observed, Recording};
use super::sections::{self, shows_stale_reads};
use super::storage::judge_bounds;
use super::vacancies::Vacancies;
use super::{Injection, event_text};
use crate::bounds::BoundFact;
use crate::checkers::{FinalState, News, Verdict, Witness};
use crate::history::OperationId;
use crate::measures::{Divergence, Loss, StaleReads, Typing};
use crate::view::AnomalyView;

/// What the world said during one step.
struct Sink<P: Hosted> {
    room: Room,
    /// When a leader was first taken for gone, and a replica of its partition.
    suspected: Option<(NodeId, Instant)>,
    /// Whether a node had another switched off, or power came back.
    has_switched: bool,
    /// The notes that belong in the story.
    milestones: Vec<(Instant, NodeId, P::Note)>,
    /// The nodes that stopped themselves.
    halted: Vec<(Instant, NodeId)>,
    /// Only where the whole trace is kept.
    details: Option<Details<P::Note>>,
    /// Every event, where somebody wants to hear them.
    heard: Option<Vec<Heard>>,
    /// Messages and notes with their contents, if the run has a recorder.
    observed: Option<Vec<Observed<P>>>,
}

/// What is kept beside the records of a whole trace.
struct Details<N> {
    notes: Vec<(EventId, N)>,
    /// How long handlers took, if they took any time.
    took: Vec<(EventId, Span)>,
    /// Messages that began to wait in an inbox: the event of their sending, and when.
    waits: Vec<(EventId, Instant)>,
    /// Messages that were handled or lost: the event of their sending, and that of their end.
    out: Vec<(EventId, EventId)>,
}

impl<P: Hosted> Observer<P> for Sink<P> {
    fn on_record(&mut self, event: EventId, record: &Record, kind: Kind) {
        if self.room.touched.last() != Some(&record.node) {
            self.room.touched.push(record.node);
        }
        if record.kind == RecordKind::Halt {
            self.halted.push((record.at, record.node));
        }
        // What comes from outside is known already.
        self.has_switched |= matches!(record.kind, RecordKind::Fault | RecordKind::Lift)
            && record.cause != EventId::OUTSIDE;
        if let Some(details) = &mut self.details
            && matches!(record.kind, RecordKind::Deliver | RecordKind::Drop)
        {
            details.out.push((record.cause, event));
        }
        if let Some(observed) = &mut self.observed
            && record.kind == RecordKind::Drop
            && let Some(reason) = DropReason::from_detail(record.detail)
        {
            let send = record.cause;
            observed.push(Observed::Lost { send, reason });
        }
        if let Some(heard) = &mut self.heard {
            heard.push(Heard {
                event,
                record: *record,
                kind,
                hash: 0,
            });
        }
    }
    fn on_send(&mut self, send: EventId, from: NodeId, to: NodeId, message: &P::Message) {
        if let Some(observed) = &mut self.observed {
            let message = message.clone();
            observed.push(Observed::Sent {
                send,
                from,
                to,
                message,
            });
        }
    }
    fn on_message(&mut self, _: EventId, from: NodeId, to: NodeId, message: &P::Message) {
        if let Some(observed) = &mut self.observed {
            let message = message.clone();
            observed.push(Observed::Delivered { from, to, message });
        }
    }
    fn on_hash(&mut self, _: EventId, hash: u64) {
        if let Some(last) = self.heard.as_mut().and_then(|heard| heard.last_mut()) {
            last.hash = hash;
        }
    }
    fn on_wait(&mut self, _: NodeId, cause: EventId, at: Instant) {
        if let Some(details) = &mut self.details {
            details.waits.push((cause, at));
        }
    }
    fn on_handled(&mut self, event: EventId, _: NodeId, at: Instant, ends_at: Instant) {
        if let Some(details) = &mut self.details
            && ends_at > at
        {
            details.took.push((event, ends_at.since(at)));
        }
    }
    fn on_reply(
        &mut self,
        event: EventId,
        at: Instant,
        request: RequestId,
        outcome: Outcome<kv::Reply>,
    ) {
        self.room.replies.push((event, at, request, outcome));
    }
    fn on_note(&mut self, event: EventId, at: Instant, node: NodeId, note: &P::Note) {
        if let Some(replica) = P::suspects(node, note) {
            self.suspected.get_or_insert((replica, at));
        }
        if P::milestone(note, &|_| String::new()).is_some() {
            self.milestones.push((at, node, note.clone()));
        }
        if let Some(details) = &mut self.details {
            details.notes.push((event, note.clone()));
        }
        if let Some(observed) = &mut self.observed {
            let note = note.clone();
            observed.push(Observed::Noted { node, note });
        }
    }
}

/// A run at one moment.
#[derive(Clone)]
pub(super) struct Core<P: Hosted> {
    pub(super) world: World<P>,
    pub(super) lifecycle: Lifecycle,
    pub(super) changes: ChangeLog,
    /// The planted bug, which reconfigured nodes keep.
    pub(super) planted: P::Planted,
    pub(super) step: u64,
    /// Whether time has passed since the last step: all that was due up to now turned out to be nothing.
    pub(super) waited: bool,
    /// As views show them: made once, and shared.
    pub(super) anomalies: ChunkedVec<Arc<AnomalyView>>,
    /// Those of them, by their numbers, that later events explained.
    pub(super) withdrawn: Arc<BTreeSet<usize>>,
    /// The operations that their witnesses name.
    pub(super) in_witness: Arc<BTreeSet<OperationId>>,
    /// What all checks say of a run that is over.
    pub(super) final_verdicts: Option<Arc<Vec<Verdict>>>,
    /// The anomalies that only the final checks found; kept when the whole trace is.
    pub(super) final_findings: Option<Vec<Arc<AnomalyView>>>,
    /// Kept up to date in runs that are watched and have a section for them.
    pub(super) stale_reads: Option<StaleReads>,
    /// Follows the run for its sections, if its protocol has a recorder and they are wanted.
    pub(super) recording: Option<Recording<P>>,
    /// How many acknowledged updates are gone in the end, where that can be measured.
    pub(super) loss: Option<Loss>,
    /// What became of typed words, in a run that is over.
    pub(super) typing: Option<Typing>,
    /// Where the replicas differ in the end, where that can be said.
    pub(super) divergence: Option<Arc<Divergence>>,
    /// How the scenario's bounds came out, of a run that is over.
    pub(super) bounds: Arc<Vec<BoundFact>>,
    pub(super) lag: Lags,
    pub(super) labels: NodeLabels,
    /// Who led when, where the leader can change, by partition.
    pub(super) reigns: Vec<Reigns>,
    /// When an arbiter could appoint nobody.
    pub(super) vacancies: Vacancies,
    pub(super) apart: ApartLog,
    pub(super) milestones: MilestoneLog,
    /// What acknowledged writes waited for.
    pub(super) commit_waits: CommitWaits,
    /// What the replicas' engines did, kept when the whole trace is.
    pub(super) engine_events: EngineEvents,
    /// The effects of each event, kept when the whole trace is.
    pub(super) causal_index: CausalIndex,
    /// Notes in words, kept when the whole trace is.
    pub(super) notes: ChunkedVec<(EventId, Arc<str>)>,
    /// The notes that read differently with [labels](NodeLabels) in place of names.
    pub(super) labelled_notes: ChunkedVec<(EventId, Arc<str>)>,
    /// How long handlers took, by the event that called them, where they took any time; kept when the whole trace is.
    pub(super) took: ChunkedVec<(EventId, Span)>,
    /// When messages that had to wait arrived, by the event of their end; kept when the whole trace is.
    pub(super) arrived: ChunkedVec<(EventId, Instant)>,
    /// When those arrived that wait still, by the event of their sending.
    waiting: BTreeMap<EventId, Instant>,
    /// Room for what each step tells: empty between steps.
    room: Room,
}

/// What nearly every step tells.
#[derive(Clone, Debug, Default)]
struct Room {
    replies: Vec<(EventId, Instant, RequestId, Outcome<kv::Reply>)>,
    touched: Vec<NodeId>,
}

impl<P: Hosted> Core<P> {
    pub(super) fn new(plan: &Plan, planted: P::Planted) -> Self {
        let scenario = &plan.scenario;
        let mut world = build_world(scenario, plan.seed, plan.trace, planted);
        if plan.logs_messages {
            world.log_messages();
        }
        Self {
            world,
            lifecycle: Lifecycle::new(scenario, plan.seed),
            changes: ChangeLog::default(),
            planted,
            step: 0,
            waited: false,
            anomalies: ChunkedVec::default(),
            withdrawn: Arc::default(),
            in_witness: Arc::default(),
            final_verdicts: None,
            final_findings: None,
            stale_reads: (plan.trace == TraceLevel::Full && shows_stale_reads(plan))
                .then(StaleReads::default),
            recording: P::recorder()
                .filter(|_| plan.trace == TraceLevel::Full)
                .map(Recording::new),
            loss: None,
            typing: None,
            divergence: None,
            bounds: Arc::default(),
            labels: NodeLabels::new(&plan.names, &plan.groups),
            lag: Lags::new(&plan.groups),
            reigns: vec![Reigns::new(plan.replica_count()); plan.groups.len()],
            vacancies: Vacancies::default(),
            apart: ApartLog::default(),
            milestones: MilestoneLog::default(),
            commit_waits: CommitWaits::new(plan.replica_count()),
            engine_events: EngineEvents::new(plan.replica_count()),
            causal_index: CausalIndex::default(),
            notes: ChunkedVec::default(),
            labelled_notes: ChunkedVec::default(),
            took: ChunkedVec::default(),
            arrived: ChunkedVec::default(),
            waiting: BTreeMap::new(),
            room: Room::default(),
        }
    }

    pub(super) fn is_over(&self) -> bool {
        self.lifecycle.ending().is_some()
    }

    /// Takes the next step, if it comes at or before `until`: what the scenario planned comes before what the world has in
    /// store for the same instant. `false` when there is none; what was due and turned out to be nothing is gone then.
    pub(super) fn step(&mut self, plan: &Plan, until: Instant) -> bool {
        self.step_hearing(plan, until, &mut None)
    }

    /// As [`step`](Self::step), and adds the step's events to a list, where there is one.
    pub(super) fn step_hearing(
        &mut self,
        plan: &Plan,
        until: Instant,
        heard: &mut Option<Vec<Heard>>,
    ) -> bool {
        let mut sink = self.sink(plan);
        sink.heard = heard.take();
        while !self.is_over() {
            // The end of the run, or of settling, is always planned.
            let planned_at = self
                .lifecycle
                .driver
                .next_at()
                .expect("a run that is not over has an end planned");
            let world_at = self.world.next_event_at().filter(|at| *at < planned_at);
            if planned_at.min(world_at.unwrap_or(planned_at)) > until {
                break;
            }
            let is_step = if world_at.is_some() {
                // It may turn out to be nothing, and then what was planned may come first after all.
                let before_planned = planned_at - Span::from_nanos(1);
                self.world.step(before_planned.min(until), &mut sink)
            } else {
                let (at, planned) = self.lifecycle.driver.pop().expect("it is planned");
                self.world.advance_to(at);
                self.perform(plan, planned, &mut sink)
            };
            if !is_step {
                continue;
            }
            *heard = sink.heard.take();
            self.count_step();
            self.hear(plan, &mut sink);
            if !self.changes.draining.is_empty() {
                self.finish_draining(plan, heard);
            }
            if self.world.time_stands_still() {
                self.end(plan, Ending::TimeStandsStill);
            } else if self.lifecycle.phase == Phase::Settling && self.has_settled(plan) {
                self.end(plan, Ending::Settled);
            }
            return true;
        }
        *heard = sink.heard;
        false
    }

    /// Restarts reconfigured clients as part of the step that ended their operations, before they can start another.
    #[cold]
    fn finish_draining(&mut self, plan: &Plan, heard: &mut Option<Vec<Heard>>) {
        let mut sink = self.sink(plan);
        sink.heard = heard.take();
        self.restart_drained(plan, &mut sink);
        *heard = sink.heard.take();
        self.hear(plan, &mut sink);
    }

    /// Lets time pass up to `until`, when no step is left up to then.
    pub(super) fn wait_until(&mut self, plan: &Plan, until: Instant) {
        let stepped = self.step(plan, until);
        assert!(!stepped, "a step came while waiting for {until}");
        if !self.is_over() && until >= self.world.now() {
            self.world.advance_to(until);
            self.waited = true;
        }
    }

    fn count_step(&mut self) {
        self.step += 1;
        self.waited = false;
    }

    /// A person does something to the run; it counts as a step.
    pub(super) fn inject(&mut self, plan: &Plan, injection: &Injection) -> Result<FaultId, String> {
        let mut sink = self.sink(plan);
        let (now, world) = (self.world.now(), &mut self.world);
        let mut ground = InWorld {
            plan,
            world,
            sink: &mut sink,
        };
        let id = match injection {
            Injection::Inject(fault) => {
                let (id, fault) =
                    ground.inject(&FaultEntry::begun(FaultId(0), fault.clone(), now))?;
                self.lifecycle
                    .faults
                    .push(FaultEntry::begun(id, fault, now));
                id
            }
            Injection::Lift(id) => {
                self.lifecycle.lift(*id, now, &mut ground)?;
                *id
            }
        };
        self.count_step();
        self.hear(plan, &mut sink);
        Ok(id)
    }

    fn sink(&mut self, plan: &Plan) -> Sink<P> {
        let details = || Details {
            notes: Vec::new(),
            took: Vec::new(),
            waits: Vec::new(),
            out: Vec::new(),
        };
        Sink {
            room: std::mem::take(&mut self.room),
            suspected: None,
            has_switched: false,
            milestones: Vec::new(),
            halted: Vec::new(),
            details: (plan.trace == TraceLevel::Full).then(details),
            heard: None,
            observed: self.recording.is_some().then(Vec::new),
        }
    }

    /// Does what the scenario planned; `false` when there was nothing to do.
    fn perform(&mut self, plan: &Plan, planned: Planned, sink: &mut Sink<P>) -> bool {
        if planned == Planned::GiveUp {
            // Replicas that differ and have nothing left to do will always differ.
            let ending = match self.why_unsettled(plan) {
                _ if self.has_settled(plan) => Ending::Settled,
                Some(reason) => Ending::Unsettled(reason),
                None => unfinished_repair(plan, self.world.now())
                    .map_or(Ending::Settled, Ending::AwaitingRepair),
            };
            self.end(plan, ending);
            return false;
        }
        let planned = match planned {
            Planned::Change(index) => match self.change(plan, index, sink) {
                Some(fault) => Planned::Heal(fault),
                None => return true,
            },
            other => other,
        };
        let (now, world) = (self.world.now(), &mut self.world);
        let mut ground = InWorld { plan, world, sink };
        self.lifecycle.perform(plan, planned, now, &mut ground)
    }

    /// Takes in what the world said during a step.
    fn hear(&mut self, plan: &Plan, sink: &mut Sink<P>) {
        let now = self.world.now();
        if sink.has_switched {
            let off = follow_switches(&mut self.lifecycle.faults, self.world.faults(), now);
            // While a run settles people stand by, and switch on whoever is off.
            for id in off
                .into_iter()
                .filter(|_| self.lifecycle.phase == Phase::Settling)
            {
                self.lifecycle.driver.plan(now, Planned::Heal(id));
            }
        }
        if let Some((replica, at)) = sink.suspected {
            self.reigns[self.lag.partition(replica.index())].suspect(at);
        }
        for &node in &sink.room.touched {
            if node.index() < plan.replica_count() {
                self.look_at(plan, node, now);
            } else if plan.scenario.service(node).is_some()
                && let Some(process) = self.world.process(node)
            {
                let name = |id: NodeId| plan.names[id.index()].clone();
                let arbiter = &plan.shared_names[node.index()];
                self.vacancies.observe(now, arbiter, process.seeking(&name));
            }
        }
        if let Some(observed) = sink.observed.take() {
            sections::record(plan, self, &observed, &sink.room.touched);
        }
        sink.room.touched.clear();
        if !sink.milestones.is_empty() || !sink.halted.is_empty() {
            self.record_milestones(plan, sink);
        }
        if let Some(details) = sink.details.take() {
            self.keep(plan, details);
        }
        for (by, at, request, outcome) in sink.room.replies.drain(..) {
            let answer = Answer {
                request,
                outcome,
                at,
                by,
            };
            self.lifecycle.answered(plan, answer);
        }
        std::mem::swap(&mut self.room, &mut sink.room);
        let Lifecycle {
            ladder, history, ..
        } = &mut self.lifecycle;
        if ladder.next() < history.end() {
            if let Some(stale_reads) = &mut self.stale_reads {
                stale_reads.observe(history);
            }
            let mut news = Vec::new();
            ladder.observe(history, &mut news);
            for it in news {
                self.take_news(it, now);
            }
        }
    }

    #[cold]
    fn record_milestones(&mut self, plan: &Plan, sink: &mut Sink<P>) {
        for (at, node, note) in sink.milestones.drain(..) {
            let name = |id: NodeId| match plan.scenario.client(id) {
                Some(client) => user_name(client),
                None => self.labels.label(id, at).to_owned(),
            };
            self.milestones.record(note.kind(), || {
                let text = P::milestone(&note, &name).unwrap_or_default();
                Milestone { at, node, text }
            });
        }
        for (at, node) in sink.halted.drain(..) {
            let reason = self.world.halt_reason(node).unwrap_or("it cannot continue");
            self.milestones.record(Kind("halt"), || {
                let reason = reason.strip_prefix("stopped: ").unwrap_or(reason);
                let text = format!("stops: {}", event_text::with_names(reason, &plan.names));
                Milestone { at, node, text }
            });
        }
    }

    /// Sees how far a replica is after an event.
    fn look_at(&mut self, plan: &Plan, node: NodeId, at: Instant) {
        let (index, process) = (node.index(), self.world.process(node));
        let positions = process.and_then(Inspect::positions);
        let held = process.and_then(Inspect::held);
        self.apart.observe(index, at, held);
        let progress = process.map(Inspect::progress).unwrap_or_default();
        if let Some(epoch) = progress.leads.and_then(|it| it.epoch) {
            self.lag.observe_leader(index, epoch);
        }
        self.lag
            .observe(index, at, positions, progress.appended_bytes);
        if let Some(process) = process {
            self.labels
                .observe(node, at, progress.leads, &|| process.status().role);
        }
        let positions = positions.unwrap_or_default();
        let acknowledged = progress.leads.map(|it| it.acknowledged);
        self.commit_waits
            .observe(index, at, positions, acknowledged);
        let seen = Seen {
            at,
            written: positions.written,
            leads: progress.leads,
            is_paused: progress.leads.is_some() && self.world.node_state(node) == NodeState::Paused,
        };
        let log = || process.and_then(Inspect::log).unwrap_or_default().holds;
        let name = &plan.shared_names[index];
        self.reigns[self.lag.partition(index)].observe((index, name), seen, log);
        if plan.trace == TraceLevel::Full {
            let milestones = process.and_then(Inspect::milestones);
            self.engine_events.observe(index, at, milestones);
        }
    }

    fn take_news(&mut self, news: News, now: Instant) {
        match news {
            News::Fell(mut anomaly) => {
                self.labels
                    .apply(&mut anomaly.witness, &self.lifecycle.history);
                Arc::make_mut(&mut self.in_witness).extend(&anomaly.witness.operations);
                let view = anomaly_view(
                    anomaly.terms.label(anomaly.check),
                    anomaly.witness,
                    now,
                    self.step,
                );
                self.anomalies.push(Arc::new(view));
            }
            News::Withdrawn(check) => {
                let all = self.anomalies.iter().enumerate();
                let of_check = all.filter(|(_, anomaly)| anomaly.guarantee == check);
                let numbers: Vec<usize> = of_check.map(|(number, _)| number).collect();
                Arc::make_mut(&mut self.withdrawn).extend(numbers);
            }
        }
    }

    /// Keeps what stands beside the records of the step.
    fn keep(&mut self, plan: &Plan, details: Details<P::Note>) {
        self.causal_index.extend(self.world.trace(), &plan.scenario);
        for (event, note) in details.notes {
            let text = P::tell(&note, &plan.names);
            let labelled = self
                .labels
                .all(self.world.now())
                .map(|labels| P::tell(&note, &labels))
                // Some notes state the role themselves.
                .map(|text| text.replace(" (now the leader), the leader", ", the leader"));
            if let Some(labelled) = labelled.filter(|labelled| *labelled != text) {
                self.labelled_notes.push((event, labelled.into()));
            }
            self.notes.push((event, text.into()));
        }
        for (event, took) in details.took {
            self.took.push((event, took));
        }
        // A message comes out of an inbox in a later step than it went in, or in the same one after it.
        self.waiting.extend(details.waits);
        for (cause, event) in details.out {
            if let Some(arrived_at) = self.waiting.remove(&cause) {
                self.arrived.push((event, arrived_at));
            }
        }
    }

    /// Whether all nodes have come to rest and no operation is open.
    fn has_settled(&self, plan: &Plan) -> bool {
        self.world.faults().is_empty() && self.lifecycle.is_at_rest(plan, |id| self.rest(id))
    }

    fn rest(&self, id: NodeId) -> Option<Rest> {
        self.world.process(id).map(Inspect::rest)
    }

    /// What still keeps the cluster from being at rest, as half a sentence; `None`: nobody has anything left to do.
    fn why_unsettled(&self, plan: &Plan) -> Option<String> {
        let within = plan.scenario.settle;
        let name = |id: NodeId| self.labels.label(id, self.world.now());
        if let Some(active) = self.world.faults().first() {
            return Some(format!(
                "a fault still holds after {within}: {}",
                event_text::fault(&active.fault, &plan.names)
            ));
        }
        let mut ids = plan.scenario.node_ids();
        if let Some(id) = ids.find(|id| self.world.node_state(*id) != NodeState::Up) {
            let why = self.world.halt_reason(id).unwrap_or("down");
            let why = event_text::with_names(why, &plan.names);
            return Some(format!("{} is not up after {within}: {why}", name(id)));
        }
        let now = self.world.now();
        let behind = plan
            .scenario
            .node_ids()
            .take(plan.replica_count())
            .find_map(|id| {
                let lag = self.lag.at(id.index(), now).filter(|lag| lag.entries > 0)?;
                let entries = if lag.entries == 1 { "entry" } else { "entries" };
                Some(format!(
                    "{} is still {} {entries} behind after {within}",
                    name(id),
                    lag.entries
                ))
            });
        behind.or_else(
            || match (self.lifecycle.open.len(), busy(plan, |id| self.rest(id))) {
                (0, Some((id, why))) => Some(format!("{} still {why} after {within}", name(id))),
                (0, None) => None,
                (open, _) => Some(format!("{open} operations are still open after {within}")),
            },
        )
    }

    /// What the replicas hold, read from a fork.
    pub(super) fn final_state(&self, plan: &Plan) -> FinalState {
        let mut world = match self.lifecycle.ending() {
            Some(Ending::Settled) => self.world.clone(),
            _ => return final_state(plan, &self.lifecycle, |_| None),
        };
        final_state(plan, &self.lifecycle, |id| {
            let (process, disk) = world.process_and_disk_mut(id);
            process?.contents(disk)
        })
    }

    pub(super) fn end(&mut self, plan: &Plan, ending: Ending) {
        let (now, last) = (self.world.now(), EventId(self.world.trace().count()));
        self.lifecycle.history.close(now, last, "end-of-run");
        self.lifecycle.open.clear();
        let awaits_repair = matches!(ending, Ending::AwaitingRepair(_));
        self.lifecycle.phase = Phase::Over(ending);
        let mut state = self.final_state(plan);
        if state.unsettled.is_none() || awaits_repair {
            state.probes = Some(probe(plan, self.world.clone()));
        }
        // Who looks on as it runs wants to be told, too; other runs are told of when their report is asked for.
        let explains = plan.trace == TraceLevel::Full;
        let judged = judge(plan, &self.lifecycle, &state, (now, explains));
        self.final_verdicts = Some(Arc::new(judged.verdicts));
        self.final_findings = explains.then(|| final_findings(plan, self));
        self.loss = judged.loss;
        self.typing = judged.typing;
        self.divergence = judged.divergence.map(Arc::new);
        self.bounds = Arc::new(judge_bounds(plan, self));
    }
}

/// The world, as the life of a run asks it.
struct InWorld<'a, P: Hosted> {
    plan: &'a Plan,
    world: &'a mut World<P>,
    sink: &'a mut Sink<P>,
}

impl<P: Hosted> HostControl for InWorld<'_, P> {
    fn ask(&mut self, ask: Ask) -> Invoked {
        let (request, by) = self
            .world
            .invoke(ask.node, ask.request, ask.path, self.sink);
        let at = self.world.now();
        Invoked { request, at, by }
    }

    /// Who leads is known here, and the world works out the rest.
    fn inject(&mut self, entry: &FaultEntry) -> Result<(FaultId, Fault), String> {
        let fault = &entry.fault;
        let told = |error: FaultError| error.to_string();
        let fault = if let Fault::PartitionShape {
            shape: PartitionShape::Chosen,
            ..
        } = fault
        {
            let leads = |id: &NodeId| {
                let process = self.world.process(*id);
                process.is_some_and(|process| process.status().role.takes_writes())
            };
            let leaders: Vec<NodeId> = self.plan.scenario.node_ids().filter(leads).collect();
            let chosen = fault.clone().resolve(self.plan.seed, 0, &leaders);
            chosen.map_err(told)?
        } else {
            fault.clone()
        };
        let id = if entry.keep_draws {
            self.world.inject_keeping_draws(fault, self.sink)
        } else {
            self.world.inject(fault, self.sink)
        }
        .map_err(told)?;
        let active = self.world.faults().last().expect("it holds now");
        Ok((id, active.fault.clone()))
    }

    fn lift(&mut self, fault: FaultId) -> Result<(), String> {
        let lifted = self.world.lift(fault, self.sink);
        lifted.map_err(|error| error.to_string())
    }

    fn has_halted(&self, node: NodeId) -> bool {
        self.world.halt_reason(node).is_some()
    }

    /// A restart is a crash that is over at once.
    fn restart(&mut self, node: NodeId) {
        let id = self.world.inject(Fault::Crash { node }, self.sink);
        let id = id.expect("it is a node of this world");
        self.world
            .lift(id, self.sink)
            .expect("it was injected just now");
    }
}

/// A guarantee that fell, as it is shown.
pub(super) fn anomaly_view(
    guarantee: String,
    witness: Witness,
    at: Instant,
    step: u64,
) -> AnomalyView {
    AnomalyView {
        at,
        step,
        guarantee,
        summary: witness.summary,
        story: witness.story,
        operations: witness.operations,
    }
}
