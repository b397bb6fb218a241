//! One run of a hunt: a world, its inputs and its invariants.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use seedbed_sim::invariant::Observation;
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{
    Distribution, EventId, Fault, FaultId, Instant, Invariant, Kind, MessageName, MessageSent,
    NetworkSpec, NodeId, NodeSpec, Observer, Outcome, PathKey, Process, Record, RecordKind,
    RequestId, ScheduledMessage, Seed, Span, Stream, TraceLevel, World, WorldSpec, describe,
};

use super::{Hunt, Summary};
use crate::strategy::{Adversary, Strike, Target};
use crate::{Hazard, Problem, panics, problem};

/// The number of events after which a run is cut short.
pub(super) const EVENTS_MAX: u64 = 500_000;

/// Something that the hunt does to the system. A seed and its inputs determine a run.
#[derive(Clone)]
pub(super) enum Input<P: Process> {
    Fault(Strike),
    Fate(Instant, ScheduledMessage),
    Request {
        at: Instant,
        node: NodeId,
        number: u64,
        request: P::Request,
    },
}

/// An entry of the agenda. Those of one instant happen in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    /// The input with this index begins.
    Begin(usize),
    Lift(FaultId),
    RestartHalted,
    End,
}

#[derive(Clone)]
pub(super) struct Run<'a, P: Process> {
    pub(super) hunt: &'a Hunt<P>,
    pub(super) world: World<P>,
    inputs: Vec<Input<P>>,
    agenda: BinaryHeap<Reverse<(Instant, Due)>>,
    injected: Vec<FaultId>,
    watches_nodes: bool,
    watcher: Watcher<P>,
}

/// An event, with the `Debug` text of its message, note, request or reply. For a crash, the text
/// describes the lost data.
#[derive(Clone)]
pub(super) struct Logged {
    pub(super) heard: Heard,
    pub(super) contents: String,
    /// Whether the event is the send of a message that has arrived.
    is_delivered: bool,
}

#[derive(Clone)]
struct Watcher<P: Process> {
    adversary: Option<Adversary>,
    triggered: Vec<Strike>,
    invariants: Vec<Invariant<P>>,
    checks: Vec<u64>,
    problem: Option<Problem>,
    /// The node whose handler began last, if the latest step ran one.
    running: NodeId,
    halted: Option<NodeId>,
    requests: u64,
    successes: u64,
    kinds: BTreeMap<&'static str, u64>,
    /// The events up to the problem, if they are kept.
    log: Option<Vec<Logged>>,
    /// The positions in the log of the crashes whose nodes are still down.
    open_crashes: BTreeMap<NodeId, usize>,
    /// Whether the current step has logged a crash or another fault.
    has_new_fault: bool,
}

impl<'a, P: Process> Run<'a, P> {
    /// Starts a run whose inputs the strategy draws.
    pub(super) fn hunting(hunt: &'a Hunt<P>, seed: Seed) -> Self {
        let mut run = Self::replaying(hunt, seed, Vec::new());
        let servers = Vec::from_iter(run.nodes().filter(|it| !hunt.clients.contains(it)));
        let target = Target {
            servers: servers.clone(),
            disks: servers.clone(),
            clients: hunt.clients.clone(),
            duration: hunt.duration,
            hazards: hunt.hazards.clone(),
            message_kinds: None,
        };
        let adversary = Adversary::new(seed, target);
        if let Some(rules) = adversary.message_rules() {
            run.world.choose_fates(rules);
        }
        for strike in adversary.planned_faults() {
            run.add(Input::Fault(strike));
        }
        let receivers = if hunt.clients.is_empty() {
            &servers
        } else {
            &hunt.clients
        };
        run.add_requests(receivers, adversary.load_percent());
        run.watcher.adversary = Some(adversary);
        run
    }

    /// Starts a run with only these inputs.
    pub(super) fn replaying(hunt: &'a Hunt<P>, seed: Seed, inputs: Vec<Input<P>>) -> Self {
        let mut configs = hunt.configs.clone();
        if let Some(tune) = &hunt.tuning {
            tune(&mut Stream::named(seed, "hunt/tuning"), &mut configs);
        }
        let nodes = (0..)
            .map(NodeId)
            .zip(configs)
            .map(|(id, config)| NodeSpec::new(&id.to_string(), config))
            .collect();
        let spec = WorldSpec {
            nodes,
            network: NetworkSpec::uniform(hunt.link.clone()),
            trace: TraceLevel::Digest,
        };
        let healed_at = Instant::ZERO + hunt.duration;
        let agenda = [
            (healed_at, Due::RestartHalted),
            (healed_at + hunt.settling_time(), Due::End),
        ];
        let mut run = Self {
            hunt,
            world: World::new(seed, spec),
            inputs: Vec::new(),
            agenda: agenda.map(Reverse).into(),
            injected: Vec::new(),
            watches_nodes: hunt.watches(&Observation::Nodes(&[])),
            watcher: Watcher {
                adversary: None,
                triggered: Vec::new(),
                invariants: hunt.invariants.clone(),
                checks: vec![0; hunt.invariants.len()],
                problem: None,
                running: NodeId(0),
                halted: None,
                requests: 0,
                successes: 0,
                kinds: BTreeMap::new(),
                log: None,
                open_crashes: BTreeMap::new(),
                has_new_fault: false,
            },
        };
        inputs.into_iter().for_each(|it| run.add(it));
        run
    }

    /// Makes the run keep its [`log`](Self::log).
    pub(super) fn logging(mut self) -> Self {
        self.watcher.log = Some(Vec::new());
        self.world.log_messages();
        self
    }

    /// Adds requests at random times, `count` of them on average while there are faults.
    fn add_requests(&mut self, receivers: &[NodeId], count: u64) {
        let Some(generate) = &self.hunt.requests else {
            return;
        };
        let random = &mut Stream::named(self.world.seed(), "hunt/requests");
        let duration = self.hunt.duration.as_nanos();
        let gaps = Distribution::exponential(
            Span::from_nanos((duration / count).max(1)).min(Distribution::MAX),
        )
        .expect("it is within the limit");
        let end = Instant::from_nanos(duration + self.hunt.settling_time().as_nanos() / 2);
        let mut at = Instant::ZERO;
        for number in 1..=EVENTS_MAX {
            at += Span::from_micros(1 + random.sample(&gaps).as_nanos() / 1_000);
            if at >= end {
                break;
            }
            let node = *random.pick(receivers).expect("a hunt has nodes");
            self.add(Input::Request {
                at,
                node,
                number,
                request: generate(random, number),
            });
        }
    }

    fn add(&mut self, input: Input<P>) {
        match &input {
            Input::Fate(_, fate) => self.world.schedule(&[*fate]),
            _ => self
                .agenda
                .push(Reverse((input.at(), Due::Begin(self.inputs.len())))),
        }
        self.inputs.push(input);
    }

    pub(super) fn finish(mut self) -> Self {
        self.advance(u64::MAX);
        self
    }

    /// Runs for about this many events, and returns whether the run can go on.
    pub(super) fn advance(&mut self, events: u64) -> bool {
        let limit = self.events().saturating_add(events);
        let result = panics::catch(|| {
            while !self.is_over() && self.events() < limit {
                self.step();
            }
        });
        if let Err(panic) = result {
            self.watcher
                .problem
                .get_or_insert(Problem::Panic(self.watcher.running, panic));
        }
        !self.is_over()
    }

    fn is_over(&self) -> bool {
        self.agenda.is_empty() || self.watcher.problem.is_some() || self.events() >= EVENTS_MAX
    }

    /// Handles the next input or event. At one instant, inputs come first.
    fn step(&mut self) {
        let Reverse((at, due)) = *self.agenda.peek().expect("the run is not over");
        let event_at = self.world.next_event_at().filter(|it| *it < at);
        if self.watches_nodes
            && self.world.now() > Instant::ZERO
            && let Some(nodes) = self.world.idle_processes(event_at.unwrap_or(at))
        {
            self.watcher.check(&Observation::Nodes(&nodes));
        }
        if self.watcher.problem.is_some() {
            return;
        }
        if let Some(event_at) = event_at {
            self.world.step(event_at, &mut self.watcher);
        } else {
            self.agenda.pop();
            self.world.advance_to(at);
            self.perform(due);
        }
        if std::mem::take(&mut self.watcher.has_new_fault) {
            self.log_crash_losses();
        }
        while let Some(strike) = self.watcher.triggered.pop() {
            self.add(Input::Fault(strike));
        }
        if let Some(node) = self.watcher.halted.take() {
            let why = self.world.halt_reason(node).unwrap_or_default();
            if !(self.hunt.hazards.contains(&Hazard::DiskErrors) && self.has_disk_errors(node)) {
                self.watcher
                    .problem
                    .get_or_insert(Problem::Halt(node, why.to_owned()));
            }
        }
    }

    /// Logs the data lost in each crash. Until the node restarts, another fault can change the loss.
    fn log_crash_losses(&mut self) {
        let log = self.watcher.log.as_mut().expect("a fault was logged");
        self.watcher.open_crashes.retain(|node, index| {
            let losses = self.world.disk(*node).crash_losses();
            losses
                .map(|it| log[*index].contents = it.join(", "))
                .is_some()
        });
    }

    fn has_disk_errors(&self, node: NodeId) -> bool {
        self.world.faults().iter().any(|it| matches!(&it.fault, Fault::Disk(fault) if fault.node == node && fault.kind.name().ends_with("-error")))
    }

    fn perform(&mut self, due: Due) {
        let nodes = self.nodes();
        let (world, watcher) = (&mut self.world, &mut self.watcher);
        match due {
            Due::Begin(index) => match &self.inputs[index] {
                Input::Fault(strike) => {
                    let id = world
                        .inject(strike.fault.clone(), watcher)
                        .expect("the strategy draws valid faults");
                    self.injected.push(id);
                    self.agenda.push(Reverse((strike.until, Due::Lift(id))));
                }
                Input::Request {
                    node,
                    number,
                    request,
                    ..
                } => {
                    let (id, _) = world.invoke(
                        *node,
                        request.clone(),
                        PathKey::of_name("request", *number),
                        watcher,
                    );
                    watcher.requests += 1;
                    watcher.log_contents(request);
                    watcher.check(&Observation::Request(id, request));
                }
                Input::Fate(..) => unreachable!("the world applies fates"),
            },
            Due::Lift(id) => world.lift(id, watcher).expect("the fault is active"),
            Due::RestartHalted => {
                for node in nodes {
                    if world.halt_reason(node).is_some() {
                        world
                            .inject(Fault::Crash { node }, watcher)
                            .and_then(|id| world.lift(id, watcher))
                            .expect("the node exists");
                    }
                }
            }
            Due::End => watcher.check(&Observation::End(&Vec::from_iter(
                nodes.map(|it| world.process(it)),
            ))),
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.world.node_count() as u32).map(NodeId)
    }

    pub(super) fn events(&self) -> u64 {
        self.world.trace().count()
    }

    pub(super) fn problem(&self) -> Option<&Problem> {
        self.watcher.problem.as_ref()
    }

    pub(super) fn log(&self) -> &[Logged] {
        self.watcher.log.as_deref().unwrap_or_default()
    }

    /// Returns the inputs so far, in chronological order. Replaying them gives the same run.
    pub(super) fn past_inputs(&self) -> Vec<Input<P>> {
        let mut inputs = self.inputs.clone();
        let key = |it: MessageName| (it.from, it.to, it.kind, it.number);
        let departure = |it: &MessageSent| {
            let send = self.log().get(log_index(it.sent_by)?)?;
            Some((key(it.name), send.heard.record.at))
        };
        let departures = self
            .world
            .messages()
            .map(|all| BTreeMap::from_iter(all.iter().filter_map(departure)));
        inputs.retain_mut(|input| match (input, &departures) {
            // After shrinking, the message may be sent at a different time, or not at all.
            (Input::Fate(at, fate), Some(departures)) => {
                let left_at = departures.get(&key(fate.message));
                left_at.inspect(|it| *at = **it).is_some()
            }
            (Input::Fate(..), None) => true,
            (other, _) => other.at() <= self.world.now(),
        });
        inputs.extend(
            self.world
                .chosen_fates()
                .into_iter()
                .map(|(at, fate)| Input::Fate(at, fate)),
        );
        inputs.sort_by_key(Input::at);
        inputs
    }

    pub(super) fn add_to(&self, summary: &mut Summary) {
        let effects = self.world.effects();
        let faults = self
            .injected
            .iter()
            .filter(|it| effects.of_fault(**it))
            .count();
        summary.seeds += 1;
        summary.events += self.events();
        summary.faults += (faults + self.world.chosen_fates().len()) as u64;
        summary.requests += self.watcher.requests;
        summary.successes += self.watcher.successes;
        if self.events() >= EVENTS_MAX {
            summary.cut_short.push(self.world.seed());
        }
        for (kind, count) in &self.watcher.kinds {
            *summary.kinds.entry(kind).or_default() += count;
        }
        for (total, count) in summary.checks.iter_mut().zip(&self.watcher.checks) {
            *total += count;
        }
    }

    pub(super) fn names(&self) -> Vec<String> {
        self.nodes().map(|it| it.to_string()).collect()
    }
}

impl<P: Process> Hunt<P> {
    fn watches(&self, observation: &Observation<'_, P>) -> bool {
        self.invariants.iter().any(|it| it.watches(observation))
    }

    fn settling_time(&self) -> Span {
        let divisor = if self.watches(&Observation::End(&[])) {
            1
        } else {
            10
        };
        self.settle
            .unwrap_or(Span::from_nanos(self.duration.as_nanos() / divisor))
    }
}

impl<P: Process> Input<P> {
    fn at(&self) -> Instant {
        match self {
            Self::Fault(Strike { at, .. }) | Self::Fate(at, _) | Self::Request { at, .. } => *at,
        }
    }

    pub(super) fn describe(&self, names: &[String]) -> String {
        let what = match self {
            Self::Fault(it) => format!(
                "{}, for {}",
                describe::fault(&it.fault, names),
                it.until.since(it.at)
            ),
            Self::Fate(_, fate) => describe::scheduled_message(fate, names),
            Self::Request { node, request, .. } => format!("request to {node}: {request:?}"),
        };
        super::report::timed_line(self.at(), &what)
    }
}

impl Logged {
    /// Returns the position of the event's cause in the log.
    pub(super) fn cause(&self) -> Option<usize> {
        log_index(self.heard.record.cause)
    }
}

fn log_index(event: EventId) -> Option<usize> {
    (event.0 as usize).checked_sub(1)
}

impl<P: Process> Watcher<P> {
    fn check(&mut self, observation: &Observation<'_, P>) {
        if self.problem.is_none() {
            self.problem =
                problem::check_all(&mut self.invariants, &mut self.checks, observation).err();
        }
    }

    fn open_log(&mut self) -> Option<&mut Vec<Logged>> {
        self.log.as_mut().filter(|_| self.problem.is_none())
    }

    fn log_contents(&mut self, contents: &dyn std::fmt::Debug) {
        if let Some(last) = self.open_log().and_then(|it| it.last_mut()) {
            last.contents = format!("{contents:?}");
        }
    }

    /// Marks the last event, a delivery, if its message has arrived before.
    fn log_repeat(&mut self) {
        if let Some((last, earlier)) = self.open_log().and_then(|it| it.split_last_mut())
            && let Some(send) = last.cause().and_then(|it| earlier.get_mut(it))
            && send.heard.record.kind == RecordKind::Send
            && std::mem::replace(&mut send.is_delivered, true)
        {
            last.contents += " (a repeat)";
        }
    }
}

impl<P: Process> Observer<P> for Watcher<P> {
    fn on_record(&mut self, event: EventId, record: &Record, kind: Kind) {
        match record.kind {
            RecordKind::Send | RecordKind::Note => *self.kinds.entry(kind.0).or_default() += 1,
            RecordKind::Halt => self.halted = Some(record.node),
            RecordKind::Boot
            | RecordKind::Deliver
            | RecordKind::Timer
            | RecordKind::Synced
            | RecordKind::Request
            | RecordKind::Reply => self.running = record.node,
            _ => {}
        }
        if let Some(adversary) = &mut self.adversary {
            self.triggered.extend(adversary.react(record, kind));
        }
        if let Some(log) = self.open_log() {
            log.push(Logged {
                heard: Heard {
                    event,
                    record: *record,
                    kind,
                    hash: 0,
                },
                contents: String::new(),
                is_delivered: false,
            });
            let index = log.len() - 1;
            match record.kind {
                RecordKind::Crash => _ = self.open_crashes.insert(record.node, index),
                RecordKind::Boot => _ = self.open_crashes.remove(&record.node),
                _ => {}
            }
            self.has_new_fault |= matches!(record.kind, RecordKind::Crash | RecordKind::Fault);
        }
    }

    fn on_hash(&mut self, _: EventId, hash: u64) {
        if let Some(last) = self.open_log().and_then(|it| it.last_mut()) {
            last.heard.hash = hash;
        }
    }

    fn on_send(&mut self, _: EventId, _: NodeId, _: NodeId, message: &P::Message) {
        self.log_contents(message);
    }

    fn on_message(&mut self, _: EventId, from: NodeId, to: NodeId, message: &P::Message) {
        self.log_contents(message);
        self.log_repeat();
        self.check(&Observation::Message(from, to, message));
    }

    fn on_reply(&mut self, _: EventId, _: Instant, id: RequestId, outcome: Outcome<P::Reply>) {
        self.successes += u64::from(matches!(outcome, Outcome::Ok(_)));
        self.log_contents(&outcome);
        self.check(&Observation::Reply(id, &outcome));
    }

    fn on_note(&mut self, _: EventId, _: Instant, node: NodeId, note: &P::Note) {
        self.log_contents(note);
        self.check(&Observation::Note(node, note));
    }
}
