//! Scenarios on hosts that are not the world.
//!
//! The processes of a scenario know nothing of the world, and neither do its workload, its history and its checkers. So
//! another host can run the same nodes, for instance as tasks of an async runtime, and come to verdicts that can be
//! compared: two schedulers that share no line of code seldom share a mistake.
//!
//! ```text
//!   Scenario ──stage──► nodes, network ──► the host runs them
//!                  └──► Play ◄── time, answers, what has come to rest ──┐
//!                         └──── ask, inject, lift, restart ──► Stage ───┘
//!                         └──── at the end: a Report
//! ```
//!
//! The host owns time. It calls [`Play::perform`] whenever [`Play::next_at`] has come, tells every
//! [answer](Play::answered), and looks [whether it may end](Play::settle_by) from time to time. What a play leaves out: a
//! host keeps no trace, so nothing measures lag, witnesses name no events, and there is no going back.

use std::panic::{AssertUnwindSafe, RefUnwindSafe, UnwindSafe};

use bytes::Bytes;
use seedbed_protocols::inspect::{Positions, Rest};
use seedbed_protocols::kv;
use seedbed_sim::{
    DiskTimes, EventId, Fault, FaultId, Instant, NetworkSpec, NodeId, NodeSpec, Outcome, RequestId,
    Seed, Span, TraceLevel,
};

use super::contents::final_state;
use super::driver::Planned;
use super::faults::FaultEntry;
use super::judgement::judge;
use super::lifecycle::{Ending, HostControl, Lifecycle, Phase};
use super::plan::Plan;
use super::reports::{End, facts};
use crate::bounds::{self, RunSeen};
use crate::cluster::requests::Requests;
use crate::cluster::{Call, Invoked, disk_times, node_specs};
use crate::families::{Nodes, OnNodes};
use crate::file::model::Scenario;
use crate::report::Report;

pub use crate::cluster::Hosted;

/// A host, about to run a scenario of any protocol.
pub trait Host {
    /// What comes of it.
    type Outcome;

    /// Runs it to the end.
    fn host<P: Hosted>(self, staged: Staged<P>) -> Self::Outcome;
}

/// A scenario made ready for a host.
pub struct Staged<P: Hosted> {
    /// The nodes: replicas first, then services, then clients.
    pub nodes: Vec<NodeSpec<P>>,
    /// How many of them are replicas.
    pub replica_count: usize,
    /// What lies between them.
    pub network: NetworkSpec,
    /// The seed, which the host draws from too.
    pub seed: Seed,
    /// What is to happen.
    pub play: Play,
}

/// Makes `scenario` ready and gives it to `host`. `name` is the scenario's name in the catalog, or its file. The error
/// says what only the world can do.
pub fn stage<H: Host>(
    name: &str,
    scenario: Scenario,
    seed: Seed,
    host: H,
) -> Result<H::Outcome, String> {
    if !scenario.messages.is_empty() {
        return Err(
            "this scenario sets the fates of individual messages, which only the simulator supports".to_owned(),
        );
    }
    if !scenario.changes.is_empty() {
        return Err(
            "this scenario has `[[change]]` tables, which only the simulator supports".to_owned(),
        );
    }
    let protocol = scenario.cluster.protocol.clone();
    let staging = Staging {
        name,
        scenario,
        seed,
        host,
    };
    protocol.on_nodes(staging)
}

/// A scenario that is about to be given to a host.
struct Staging<'a, H> {
    name: &'a str,
    scenario: Scenario,
    seed: Seed,
    host: H,
}

impl<H: Host> OnNodes for Staging<'_, H> {
    type Output = Result<H::Outcome, String>;

    fn call<P: Hosted>(self) -> Self::Output {
        let staged = staged::<P>(self.name, self.scenario, self.seed);
        Ok(self.host.host(staged))
    }

    fn call_external(self) -> Self::Output {
        Err("only the simulator can run a protocol that another crate defines".to_owned())
    }
}

fn staged<P: Hosted>(name: &str, scenario: Scenario, seed: Seed) -> Staged<P> {
    let nodes = node_specs::<P>(&scenario, P::Planted::default());
    let config = AssertUnwindSafe(nodes[0].config.clone());
    let replicas_of = move |key: &str| P::replicas_of(&config, &|_| None, key, Span::MAX);
    Staged {
        nodes,
        replica_count: scenario.replicas.len(),
        network: scenario.network.clone(),
        seed,
        play: Play::new(
            Plan::new(Nodes::ALL, name.to_owned(), scenario, seed, TraceLevel::Off),
            Box::new(replicas_of),
        ),
    }
}

/// What a play asks of its host.
pub trait Stage {
    /// Hands a request to a client. The answer must come through [`Play::answered`], once.
    fn ask(&mut self, client: NodeId, request: kv::Request) -> RequestId;
    /// Begins a fault; the error says why it can't.
    fn inject(&mut self, fault: &Fault) -> Result<FaultId, String>;
    /// Ends a fault; the error says why it can't.
    fn lift(&mut self, fault: FaultId) -> Result<(), String>;
    /// Whether a node has stopped itself.
    fn has_halted(&self, node: NodeId) -> bool;
    /// Starts a node anew that has stopped itself.
    fn restart(&mut self, node: NodeId);
    /// Switches on whoever other nodes have switched off.
    fn switch_on(&mut self);
}

/// What happens to a scenario's nodes from outside, and what comes of it.
pub struct Play {
    plan: Plan,
    lifecycle: Lifecycle,
    requests: Requests,
    replicas_of: Box<FinalPlacement>,
    /// Stands in for the events of a trace: invocations and answers are numbered.
    events: u64,
    /// Whether nobody had anything left to do when the host last looked.
    is_idle: bool,
}

/// Returns the replicas that must hold a key at the end; see [`Hosted::replicas_of`].
type FinalPlacement =
    dyn Fn(&str) -> Option<Vec<NodeId>> + Send + Sync + UnwindSafe + RefUnwindSafe;

/// What a host found out in the end.
pub struct Found {
    /// What each replica holds, in their order; `None` where that can't be read.
    pub contents: Vec<Option<Vec<(Bytes, Bytes)>>>,
    /// When it was over.
    pub at: Instant,
    /// A number that differs when anything of the run does, as far as the host can tell.
    pub fingerprint: u64,
    /// How many things happened that the host counts.
    pub events: u64,
    /// What a reader should know.
    pub warnings: Vec<String>,
}

/// A stage, as the life of a run asks it.
struct OnStage<'a, S> {
    stage: &'a mut S,
    now: Instant,
    events: &'a mut u64,
    requests: &'a mut Requests,
}

impl<S: Stage> HostControl for OnStage<'_, S> {
    fn invoke(&mut self, call: &Call<'_>) -> Invoked {
        let request = self.stage.ask(call.client, self.requests.encode(call));
        self.requests.register(request, call);
        *self.events += 1;
        Invoked {
            request,
            at: self.now,
            by: EventId(*self.events),
        }
    }

    fn inject(&mut self, entry: &FaultEntry) -> Result<(FaultId, Fault), String> {
        let fault = &entry.fault;
        Ok((self.stage.inject(fault)?, fault.clone()))
    }

    fn lift(&mut self, fault: FaultId) -> Result<(), String> {
        self.stage.lift(fault)
    }

    fn has_halted(&self, node: NodeId) -> bool {
        self.stage.has_halted(node)
    }

    fn restart(&mut self, node: NodeId) {
        self.stage.restart(node);
    }
}

impl Play {
    fn new(plan: Plan, replicas_of: Box<FinalPlacement>) -> Self {
        Self {
            requests: Requests::default(),
            replicas_of,
            lifecycle: Lifecycle::new(&plan.scenario, plan.seed),
            events: 0,
            is_idle: false,
            plan,
        }
    }

    /// The nodes whose disks take what is drawn, which the host has to tell them before they boot.
    pub fn disk_times(&self) -> Vec<(NodeId, DiskTimes)> {
        let times = disk_times(&self.plan.scenario);
        times.map(|(node, times)| (node, times.clone())).collect()
    }

    /// When the next thing is to happen; `None` once the play is over.
    pub fn next_at(&self) -> Option<Instant> {
        self.lifecycle.driver.next_at().filter(|_| !self.is_over())
    }

    /// Whether it is over.
    pub fn is_over(&self) -> bool {
        self.lifecycle.ending().is_some()
    }

    /// Lets the next thing happen, at `now`, which must not be before [`Play::next_at`].
    pub fn perform(&mut self, now: Instant, stage: &mut impl Stage) {
        let Some((at, planned)) = self.lifecycle.driver.pop() else {
            return;
        };
        assert!(at <= now, "what is planned for {at} can't be done at {now}");
        if planned == Planned::GiveUp {
            let why = format!("it did not settle within {}", self.plan.scenario.settle);
            self.lifecycle.phase = Phase::Over(match self.is_idle {
                // Replicas that differ and have nothing left to do will always differ.
                true => Ending::Settled,
                false => Ending::Unsettled(why),
            });
            return;
        }
        let mut host = OnStage {
            stage,
            now,
            events: &mut self.events,
            requests: &mut self.requests,
        };
        self.lifecycle.perform(&self.plan, planned, now, &mut host);
        self.look();
    }

    /// A client's request is answered.
    ///
    /// # Panics
    /// When it is not open.
    pub fn answered(&mut self, request: RequestId, at: Instant, outcome: Outcome<kv::Reply>) {
        self.events += 1;
        let answer = self
            .requests
            .decode(request, outcome, at, EventId(self.events));
        self.lifecycle.answered(&self.plan, answer);
        self.look();
    }

    fn look(&mut self) {
        let Lifecycle {
            ladder, history, ..
        } = &mut self.lifecycle;
        ladder.observe(history, &mut Vec::new());
    }

    /// Whether it heals, and ends as soon as all nodes have come to rest: only then is there anything to look for between what is
    /// planned.
    pub fn is_settling(&self) -> bool {
        self.lifecycle.phase == Phase::Settling
    }

    /// People stand by while a play heals: whoever nodes have switched off is switched on. To be called as often as
    /// [`settle_by`](Self::settle_by), before it.
    pub fn stand_by(&self, stage: &mut impl Stage) {
        if self.is_settling() {
            stage.switch_on();
        }
    }

    /// Ends the play if it heals and has come to rest: no fault holds, no operation is open, and `rest` says of every node that it
    /// has nothing left to do, and of replicas of the same keys that they hold the same. `None`: a node is down.
    pub fn settle_by(&mut self, rest: impl Fn(NodeId) -> Option<Rest>) {
        if !self.is_settling() {
            return;
        }
        if self.lifecycle.is_at_rest(&self.plan, &rest) {
            self.lifecycle.phase = Phase::Over(Ending::Settled);
        }
        let mut nodes = self.plan.scenario.node_ids();
        self.is_idle =
            self.lifecycle.is_calm() && nodes.all(|id| matches!(rest(id), Some(Rest::Quiet(_))));
    }

    /// As [`settle_by`](Self::settle_by), of replicas that only have logs, and are so far.
    #[deprecated(
        note = "`settle_by` asks the nodes, which know more of themselves than how long their logs are"
    )]
    pub fn settle(&mut self, replicas: impl IntoIterator<Item = Option<Positions>>) {
        let replicas: Vec<_> = replicas.into_iter().collect();
        self.settle_by(|id| match replicas.get(id.index()) {
            Some(positions) => positions.map(Positions::rest),
            None => Some(Rest::IDLE),
        });
    }

    /// What came of it.
    ///
    /// # Panics
    /// When it is not over.
    pub fn report(mut self, found: Found) -> Report {
        assert!(self.is_over(), "the play is not over");
        self.events += 1;
        let last = EventId(self.events);
        self.lifecycle.history.close(found.at, last, "end-of-run");
        self.look();
        let Self {
            plan, lifecycle, ..
        } = &self;
        let mut contents = found.contents;
        let contents = |id: NodeId| contents.get_mut(id.index())?.take();
        let state = final_state(plan, lifecycle, contents, &self.replicas_of);
        let judged = judge(plan, lifecycle, &state, (found.at, true));
        let run = RunSeen {
            history: &lifecycle.history,
            never_begun: lifecycle.driver.never_begun_count(&plan.scenario),
            loss: judged.loss,
            typing: judged.typing,
            apart: None,
            sent: None,
            failovers: None,
            differing: judged.divergence.as_ref().map(|it| it.keys),
            replicas: None,
        };
        let bounds = plan.scenario.bounds.iter();
        let bounds: Vec<_> = bounds.map(|one| bounds::judge(one, &run)).collect();
        let end = End {
            digest: found.fingerprint,
            events: found.events,
            at: found.at,
        };
        let mut facts = facts(plan, lifecycle, judged, &bounds, &end);
        facts.warnings.extend(found.warnings);
        Report::new(facts)
    }
}
