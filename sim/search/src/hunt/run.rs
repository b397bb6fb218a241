//! One run of a hunt: a world, and the faults and requests that it gets.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

use seedbed_sim::invariant::Observation;
use seedbed_sim::{
    EventId, Fault, FaultId, Instant, Kind, MessageName, MessageSent, NetworkSpec, NodeId,
    NodeSpec, PathKey, Process, RecordKind, RequestId, ScheduledMessage, Seed, Span, Stream,
    TraceLevel, World, WorldSpec, describe,
};

use super::log::{self, Log, Logged};
use super::requests::{Load, RETRY_AFTER};
use super::timers::{DURATION_MAX, is_worth_a_run};
use super::watcher::Watcher;
use super::{Hunt, Summary};
use crate::strategy::{Adversary, Hazards, Move, Strike, Target, Version};
use crate::{Hazard, Problem, panics, problem};

/// The number of events after which a run is cut short.
pub(super) const EVENTS_MAX: u64 = 500_000;

/// Everything that determines a run, apart from its inputs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setup {
    /// The seed of the configurations, and of the inputs that are drawn.
    pub(super) seed: Seed,
    /// The seed of the nodes' random numbers and of the messages' delays.
    pub(super) world: Seed,
    pub(super) version: Version,
    /// The hazards that may be drawn, if the hunt has them. A saved seed has those of its failure.
    pub(super) hazards: Hazards,
    /// The share of the hunt's duration that has faults.
    pub(super) duration_percent: u64,
    /// The factor by which the run is lengthened to fit the program's [timers](super::timers).
    pub(super) stretch: u64,
    /// Whether the calm period ends as soon as the checks at the end hold.
    pub(super) may_end_early: bool,
    pub(super) events_max: u64,
}

/// Something that the hunt does to the system.
#[derive(Clone)]
pub(super) enum Input<P: Process> {
    Fault(Strike),
    Fate(Instant, ScheduledMessage),
    Request {
        at: Instant,
        node: NodeId,
        number: u64,
        /// The position in the random stream at which the request was generated.
        draw: u64,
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
    /// The run ends if the checks at the end already hold.
    EndEarly,
    /// The run ends, unless a check at the end fails only because the program ticks slowly.
    End,
    EndLate,
}

#[derive(Clone)]
pub(super) struct Run<'a, P: Process> {
    pub(super) hunt: &'a Hunt<P>,
    pub(super) setup: Setup,
    pub(super) world: World<P>,
    pub(super) watcher: Watcher<P>,
    inputs: Vec<Input<P>>,
    agenda: BinaryHeap<Reverse<(Instant, Due)>>,
    /// The faults that have begun, by the indices of their inputs.
    injected: BTreeMap<usize, FaultId>,
    /// The source of further requests, which a replay does not have.
    load: Option<Load>,
    watches_nodes: bool,
}

impl Setup {
    pub(super) fn new(seed: Seed, version: Version) -> Self {
        let random = &mut Stream::named(seed, "hunt/calm");
        Self {
            duration_percent: version.duration_percent(seed),
            // Some seeds keep the whole calm period, in which a program may relapse.
            may_end_early: version != Version::INDEPENDENT && random.below(16) > 0,
            ..Self::whole(seed, version)
        }
    }

    /// Returns the setup of a run in which neither the faults nor the calm end early.
    pub(super) fn whole(seed: Seed, version: Version) -> Self {
        Self {
            seed,
            world: seed,
            version,
            hazards: Hazards::ALL,
            duration_percent: 100,
            stretch: 1,
            may_end_early: false,
            events_max: EVENTS_MAX,
        }
    }

    /// Returns the time that has faults, before it is stretched.
    fn duration(&self, of_hunt: Span) -> Span {
        let nanos = u128::from(of_hunt.as_nanos()) * u128::from(self.duration_percent) / 100;
        Span::from_nanos(nanos as u64)
    }

    fn healed_at(&self, of_hunt: Span) -> Instant {
        Instant::ZERO + self.duration(of_hunt).saturating_mul(self.stretch)
    }
}

impl<'a, P: Process> Run<'a, P> {
    /// Starts a run whose inputs the strategy draws.
    pub(super) fn hunting(hunt: &'a Hunt<P>, setup: Setup) -> Self {
        let mut run = Self::replaying(hunt, setup, Vec::new());
        let servers = Vec::from_iter(run.nodes().filter(|it| !hunt.clients.contains(it)));
        let target = Target {
            servers: servers.clone(),
            disks: servers.clone(),
            clients: hunt.clients.clone(),
            duration: setup.duration(hunt.duration),
            hazards: hunt.hazards_in(setup.hazards),
            message_kinds: None,
        };
        let adversary = Adversary::new(setup.seed, target, setup.version).stretched(setup.stretch);
        if let Some(rules) = adversary.message_rules() {
            run.world.choose_fates(rules);
        }
        for strike in adversary.planned_faults() {
            run.add(Input::Fault(strike));
        }
        let receivers = if hunt.clients.is_empty() {
            servers
        } else {
            hunt.clients.clone()
        };
        // The usual load is a hundred requests in the time that has faults.
        let whole = hunt.duration.saturating_mul(setup.stretch);
        let gap = Span::from_nanos((whole.as_nanos() / adversary.load_percent(true)).max(1));
        let mut load = Load::new(setup, receivers);
        for request in load.planned(hunt, gap, run.requests_end()) {
            run.add(request);
        }
        run.load = Some(load);
        run.watcher.adversary = Some(adversary);
        run
    }

    /// Starts a run with only these inputs.
    pub(super) fn replaying(hunt: &'a Hunt<P>, setup: Setup, inputs: Vec<Input<P>>) -> Self {
        let nodes = (0..)
            .map(NodeId)
            .zip(hunt.configs_at(setup.seed))
            .map(|(id, config)| NodeSpec::new(&id.to_string(), config))
            .collect();
        let spec = WorldSpec {
            nodes,
            network: NetworkSpec::uniform(hunt.link.clone()),
            trace: TraceLevel::Digest,
        };
        let healed_at = setup.healed_at(hunt.duration);
        let agenda = [
            (healed_at, Due::RestartHalted),
            (healed_at + hunt.settling_time(setup), Due::End),
        ];
        let mut run = Self {
            hunt,
            setup,
            world: World::new(setup.world, spec),
            watcher: Watcher::new(hunt),
            inputs: Vec::new(),
            agenda: agenda.map(Reverse).into(),
            injected: BTreeMap::new(),
            load: None,
            watches_nodes: hunt.watches(&Observation::Nodes(&[])),
        };
        if run.may_end_early() {
            run.try_to_end_within(healed_at, hunt.settling_time(setup));
        }
        inputs.into_iter().for_each(|it| _ = run.add(it));
        run
    }

    /// Plans an early end after each tenth of a calm period.
    fn try_to_end_within(&mut self, start: Instant, calm: Span) {
        let tenth = Span::from_nanos(calm.as_nanos() / 10);
        for tenths in 1..10 {
            let at = start + tenth.saturating_mul(tenths);
            self.agenda.push(Reverse((at, Due::EndEarly)));
        }
    }

    /// Makes the run keep its [`log`](Self::log).
    pub(super) fn logging(mut self) -> Self {
        self.watcher.log = Some(Log::new());
        self.world.log_messages();
        self
    }

    /// A calm period of the user's own length is never shortened.
    fn may_end_early(&self) -> bool {
        self.setup.may_end_early
            && self.hunt.settle.is_none()
            && self.hunt.watches(&Observation::End(&[]))
    }

    /// Returns the time after which no request is submitted, which is half of the shortest calm.
    pub(super) fn requests_end(&self) -> Instant {
        let divisor = if self.may_end_early() { 20 } else { 2 };
        let calm = Span::from_nanos(self.hunt.settling_time(self.setup).as_nanos() / divisor);
        self.healed_at() + calm
    }

    pub(super) fn healed_at(&self) -> Instant {
        self.setup.healed_at(self.hunt.duration)
    }

    /// Adds an input that is not in the past, and returns its index.
    pub(super) fn add(&mut self, input: Input<P>) -> usize {
        let index = self.inputs.len();
        match &input {
            Input::Fate(_, fate) => self.world.schedule(&[*fate]),
            _ => self.agenda.push(Reverse((input.at(), Due::Begin(index)))),
        }
        self.inputs.push(input);
        index
    }

    /// Ends a fault sooner than planned. Its input gets the new end, so a replay gives the same run.
    pub(super) fn shorten(&mut self, index: usize, until: Instant) {
        if let Input::Fault(strike) = &mut self.inputs[index]
            && until < strike.until
        {
            strike.until = until;
            if let Some(&id) = self.injected.get(&index) {
                self.agenda.push(Reverse((until, Due::Lift(id))));
            }
        }
    }

    fn make(&mut self, reaction: Move) {
        match reaction {
            Move::Strike(strike) => _ = self.add(Input::Fault(strike)),
            Move::End { at, strike } => {
                let is_it = |input: &Input<P>| matches!(input, Input::Fault(it) if *it == strike);
                let index = self.inputs.iter().rposition(is_it);
                self.shorten(index.expect("the strike was made"), at);
            }
            Move::Request(at, node) => {
                let load = self.load.as_mut().expect("only a hunting run reacts");
                if let Some(request) = load.cued(self.hunt, at, node) {
                    self.add(request);
                }
            }
        }
    }

    fn retry(&mut self, refused: RequestId) {
        let at = self.world.now() + RETRY_AFTER;
        if at < self.requests_end()
            && let Some(load) = &mut self.load
            && let Some(request) = load.retry(self.hunt, at, refused)
        {
            self.add(request);
        }
    }

    pub(super) fn finish(mut self) -> Self {
        self.advance_while(|_| true);
        self
    }

    /// Runs for about this many events, and returns whether the run can go on.
    pub(super) fn advance(&mut self, events: u64) -> bool {
        let limit = self.events().saturating_add(events);
        self.advance_while(|run| run.events() < limit)
    }

    /// Runs as long as `condition` holds, and returns whether the run can go on.
    pub(super) fn advance_while(&mut self, condition: impl Fn(&Self) -> bool) -> bool {
        let result = panics::catch(|| {
            while !self.is_over() && condition(self) && !panics::has_happened() {
                self.step();
            }
        });
        let (is_cut_short, events) = (self.is_cut_short(), self.events());
        let watcher = &mut self.watcher;
        if let Err(panic) = result {
            watcher
                .problem
                .get_or_insert(Problem::Panic(watcher.running, panic));
        } else if is_cut_short && watcher.sends > events / 4 {
            let commonest = watcher.kinds.iter().max_by_key(|(_, count)| **count);
            let (kind, _) = commonest.expect("messages were sent");
            watcher.problem.get_or_insert(Problem::Flood(kind));
        }
        !self.is_over()
    }

    pub(super) fn has_ended(&self) -> bool {
        self.agenda.is_empty()
    }

    fn is_over(&self) -> bool {
        self.has_ended() || self.watcher.problem.is_some() || self.is_cut_short()
    }

    pub(super) fn is_cut_short(&self) -> bool {
        self.events() >= self.setup.events_max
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
        if let Some(log) = &mut self.watcher.log {
            log.update_crashes(&self.world);
        }
        // The strikes of one step begin in reverse order, which the runs of saved seeds depend on.
        while let Some(strike) = self.watcher.strikes.pop() {
            self.add(Input::Fault(strike));
        }
        for reaction in std::mem::take(&mut self.watcher.moves) {
            self.make(reaction);
        }
        for refused in std::mem::take(&mut self.watcher.refused) {
            self.retry(refused);
        }
        if let Some(node) = self.watcher.halted.take() {
            let why = self.world.halt_reason(node).unwrap_or_default();
            let is_excused =
                self.hunt.hazards.contains(&Hazard::DiskErrors) && self.has_disk_errors(node);
            if !is_excused && !panics::has_happened() {
                self.watcher
                    .problem
                    .get_or_insert(Problem::Halt(node, why.to_owned()));
            }
        }
    }

    fn has_disk_errors(&self, node: NodeId) -> bool {
        let mut faults = self.world.faults().iter().map(|it| &it.fault);
        faults.any(|it| Hazard::of(it) == Some(Hazard::DiskErrors) && it.nodes() == [node])
    }

    fn perform(&mut self, due: Due) {
        let nodes = self.nodes();
        let (world, watcher) = (&mut self.world, &mut self.watcher);
        match due {
            Due::Begin(index) => match &self.inputs[index] {
                Input::Fault(strike) => {
                    let (until, fault) = (strike.until, strike.fault.clone());
                    let id = self.inject(&fault);
                    self.injected.insert(index, id);
                    self.agenda.push(Reverse((until, Due::Lift(id))));
                }
                Input::Request {
                    node,
                    number,
                    request,
                    ..
                } => {
                    let path = PathKey::of_name("request", *number);
                    let (id, _) = world.invoke(*node, request.clone(), path, watcher);
                    watcher.requests += 1;
                    if let Some(load) = &mut self.load {
                        load.submitted(id, *number);
                    }
                    watcher.log_contents(request);
                    watcher.check(&Observation::Request(id, request));
                }
                Input::Fate(..) => unreachable!("the world applies fates"),
            },
            Due::Lift(id) => self.lift(id),
            Due::RestartHalted => {
                for node in nodes {
                    if self.world.halt_reason(node).is_some() {
                        let id = self.inject(&Fault::Crash { node });
                        self.lift(id);
                    }
                }
            }
            Due::EndEarly => {
                if self.would_pass() {
                    self.agenda.clear();
                }
            }
            Due::End | Due::EndLate => {
                if let Some(calm) = self.further_calm().filter(|_| due == Due::End)
                    && !self.would_pass()
                {
                    let now = self.world.now();
                    self.try_to_end_within(now, calm);
                    return self.agenda.push(Reverse((now + calm, Due::EndLate)));
                }
                let nodes = Vec::from_iter(nodes.map(|node| self.world.process(node)));
                self.watcher.check(&Observation::End(&nodes));
                self.agenda.clear();
            }
        }
    }

    /// Returns whether the checks at the end hold now.
    fn would_pass(&mut self) -> bool {
        let nodes = Vec::from_iter(self.nodes().map(|node| self.world.process(node)));
        let invariants = &mut self.watcher.invariants.clone();
        let end = Observation::End(&nodes);
        problem::check_all(invariants, &mut self.watcher.checks, &end).is_ok()
    }

    /// Returns the further time in which a program may recover, if it ticks too slowly for the
    /// default calm.
    fn further_calm(&self) -> Option<Span> {
        let needed = self.watcher.timers.time_for_ticks()?.min(DURATION_MAX);
        let calm = self.hunt.settling_time(self.setup);
        let may_wait = self.setup.version == Version::CURRENT && self.hunt.settle.is_none();
        let is_too_short = is_worth_a_run(needed.as_nanos(), calm.as_nanos().max(1));
        (may_wait && is_too_short).then_some(needed)
    }

    fn inject(&mut self, fault: &Fault) -> FaultId {
        let event = EventId(self.world.trace().count() + 1);
        let id = self.world.inject(fault.clone(), &mut self.watcher);
        self.log_fault(event, fault);
        id.expect("a hunt has only valid faults")
    }

    /// Lifts a fault, unless it was shortened and has already ended.
    fn lift(&mut self, id: FaultId) {
        if let Some(active) = self.world.faults().iter().find(|it| it.id == id) {
            let (event, fault) = (
                EventId(self.world.trace().count() + 1),
                active.fault.clone(),
            );
            self.world
                .lift(id, &mut self.watcher)
                .expect("the fault is active");
            self.log_fault(event, &fault);
        }
    }

    fn log_fault(&mut self, event: EventId, fault: &Fault) {
        let nodes = self.nodes();
        if let Some(logged) = self.watcher.log.as_mut().and_then(|log| log.get_mut(event)) {
            assert!(matches!(
                logged.record().kind,
                RecordKind::Fault | RecordKind::Lift
            ));
            let names = Vec::from_iter(nodes.map(|it| it.to_string()));
            (logged.contents, logged.nodes) = (describe::fault(fault, &names), fault.nodes());
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.world.node_count() as u32).map(NodeId)
    }

    pub(super) fn events(&self) -> u64 {
        self.world.trace().count() - self.watcher.polls
    }

    /// Returns the cost of the run so far, which is its events and its polls.
    pub(super) fn work(&self) -> u64 {
        self.world.trace().count().max(1)
    }

    /// Returns the kinds of message and note that have occurred.
    pub(super) fn kinds(&self) -> impl Iterator<Item = Kind> {
        self.watcher.kinds.keys().copied().map(Kind)
    }

    pub(super) fn problem(&self) -> Option<&Problem> {
        self.watcher.problem.as_ref()
    }

    pub(super) fn log(&self) -> &[Logged] {
        self.watcher.log.as_ref().map_or(&[], |it| &it.events)
    }

    /// Returns the inputs so far, in chronological order. Replaying them gives the same run.
    pub(super) fn past_inputs(&self) -> Vec<Input<P>> {
        let mut inputs = self.inputs.clone();
        let key = |it: MessageName| (it.from, it.to, it.kind, it.number);
        let departure = |it: &MessageSent| {
            let send = self.log().get(log::position(it.sent_by)?)?;
            Some((key(it.name), send.record().at))
        };
        let departures = self
            .world
            .messages()
            .map(|all| BTreeMap::from_iter(all.iter().filter_map(departure)));
        inputs.retain_mut(|input| match (input, &departures) {
            // After shrinking, the message may be sent at a different time, or not at all.
            (Input::Fate(at, fate), Some(departures)) if fate.message.after == Instant::ZERO => {
                let left_at = departures.get(&key(fate.message));
                left_at.inspect(|it| *at = **it).is_some()
            }
            (Input::Fate(..), _) => true,
            (other, _) => other.at() <= self.world.now(),
        });
        let chosen = self.world.chosen_fates().into_iter();
        inputs.extend(chosen.map(|(at, fate)| Input::Fate(at, fate)));
        inputs.sort_by_key(Input::at);
        inputs
    }

    pub(super) fn add_to(&self, summary: &mut Summary) {
        let effects = self.world.effects();
        let faults = self.injected.values().filter(|it| effects.of_fault(**it));
        summary.longest_run = (summary.longest_run).max(self.world.now().since(Instant::ZERO));
        let whole = self.hunt.duration.saturating_mul(self.setup.stretch);
        self.watcher.timers.add_to(&mut summary.timers, whole);
        summary.events += self.events();
        summary.faults += (faults.count() + self.world.chosen_fates().len()) as u64;
        summary.requests += self.watcher.requests;
        summary.successes += self.watcher.successes;
        if self.setup.stretch > 1 {
            summary.stretched_runs += 1;
        } else if self.is_cut_short() {
            summary.cut_short.push(self.setup.seed);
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
    pub(super) fn configs_at(&self, seed: Seed) -> Vec<P::Config> {
        let mut configs = self.configs.clone();
        if let Some(tune) = &self.tuning {
            tune(&mut Stream::named(seed, "hunt/tuning"), &mut configs);
        }
        configs
    }

    /// Returns those of the hunt's hazards that are in a set.
    pub(super) fn hazards_in(&self, set: Hazards) -> Vec<Hazard> {
        let hazards = self.hazards.iter().copied();
        hazards.filter(|hazard| set.contains(*hazard)).collect()
    }

    fn watches(&self, observation: &Observation<'_, P>) -> bool {
        self.invariants.iter().any(|it| it.watches(observation))
    }

    fn settling_time(&self, setup: Setup) -> Span {
        let divisor = if self.watches(&Observation::End(&[])) {
            1
        } else {
            10
        };
        let usual = Span::from_nanos(self.duration.as_nanos() / divisor);
        self.settle.unwrap_or(usual).saturating_mul(setup.stretch)
    }
}

impl<P: Process> Input<P> {
    pub(super) fn at(&self) -> Instant {
        match self {
            Self::Fault(Strike { at, .. }) | Self::Fate(at, _) | Self::Request { at, .. } => *at,
        }
    }

    pub(super) fn describe(&self, names: &[String]) -> String {
        let what = match self {
            Self::Fault(Strike { at, until, fault }) => {
                let fault = describe::fault(fault, names);
                if *until == Instant::NEVER {
                    format!("{fault}, for good")
                } else {
                    format!("{fault}, for {}", until.since(*at))
                }
            }
            Self::Fate(_, fate) if fate.message.after > Instant::ZERO => {
                format!("from here on, {}", describe::scheduled_message(fate, names))
            }
            Self::Fate(_, fate) => describe::scheduled_message(fate, names),
            Self::Request { node, request, .. } => format!("request to {node}: {request:?}"),
        };
        log::timed_line(self.at(), &what)
    }
}
