//! Runs that a search follows event by event, to add faults or to find the places for them.

use std::any::Any;

use seedbed_file::family::Harness;
use seedbed_file::model::{Scenario, TimedFault, When};
use seedbed_ordered::SortedSet;
use seedbed_search::strategy::{Adversary, Move, Strike};
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{Disk, FaultId, Instant, NodeId, RecordKind, Seed, Span, TraceLevel};

use super::Session;
use super::driver::Planned;
use super::faults::FaultEntry;
use super::pacing::Pacer;
use super::plan::Plan;

pub use super::driver::Bursts;

/// A finished run against an adversary.
pub struct Hunted {
    /// The run, which cannot be rewound.
    pub session: Session,
    /// A scenario that gives the same run without the adversary.
    pub scenario: Scenario,
    /// The number of faults that had an effect.
    pub faults: u64,
    /// The kinds of message and note that occurred.
    pub kinds: SortedSet<&'static str>,
    /// Whether the run was stopped at a limit.
    pub is_cut_short: bool,
}

fn open(scenario: Scenario, seed: Seed, planted: &dyn Any) -> Session {
    let mut run = Session::new(
        Plan::new(String::new(), scenario, seed, TraceLevel::Digest),
        planted,
    );
    run.omit_details();
    run
}

pub fn hunt(
    mut scenario: Scenario,
    seed: Seed,
    mut adversary: Adversary,
    mut bursts: Option<Bursts>,
    planted: &dyn Any,
) -> Hunted {
    // While the first run exists, the second one takes over its processes.
    let has_servers = scenario
        .family()
        .harness()
        .is_some_and(Harness::has_servers);
    let mut startup = has_servers.then(|| open(scenario.clone(), seed, planted));
    let begin = startup.as_mut().map_or(Instant::ZERO, first_request);
    let mut planned = adversary.planned_faults();
    planned.retain(|strike| strike.until > begin);
    planned
        .iter_mut()
        .for_each(|strike| strike.at = strike.at.max(begin));
    let mut pacer =
        (adversary.is_paced()).then(|| Pacer::new(&mut planned, begin, scenario.duration));
    scenario.faults.extend(planned.into_iter().map(timed));
    let mut run = open(scenario.clone(), seed, planted);
    if let Some(rules) = adversary.message_rules() {
        run.core_mut()
            .1
            .cluster
            .choose_fates(rules.starting_at(begin));
    }
    let (mut heard, mut moves, mut kinds) = (Vec::new(), Vec::new(), SortedSet::new());
    let mut triggered = Triggered::default();
    while run.step_hearing(&mut heard) {
        for Heard { record, kind, .. } in heard.drain(..) {
            if matches!(record.kind, RecordKind::Send | RecordKind::Note) {
                kinds.insert(kind.0);
            }
            if record.at < begin {
                continue;
            }
            moves.extend(adversary.react(&record, kind).map(Move::Strike));
            let busy_until = run.core_mut().1.cluster.busy_until(record.node);
            adversary.cue(&record, kind, busy_until, &mut moves);
        }
        if let Some(pacer) = &mut pacer {
            pace(pacer, &mut run, &adversary, &mut moves);
        }
        for reaction in moves.drain(..) {
            match reaction {
                Move::Strike(strike) => triggered.add(&mut run, strike),
                Move::End { at, strike } => triggered.shorten(&mut run, &strike, at),
                Move::Request(at, _) => {
                    if let Some(step) = bursts.as_mut().and_then(|it| it.step(at))
                        && let When::At(at) = step.when
                    {
                        let index = run.add_step(step.clone());
                        scenario.steps.push(step);
                        // In a file, steps come after faults and before the operations of loads.
                        plan_early(
                            &mut run,
                            Instant::ZERO + at,
                            (1 << 31) + index,
                            Planned::Step(index),
                        );
                    }
                }
            }
        }
    }
    let core = run.core_mut().1;
    let is_cut_short = core.lifecycle.is_over_limit();
    let fates = core.cluster.chosen_fates();
    let fired = core
        .lifecycle
        .faults
        .iter()
        .filter(|it| it.id.is_some() && it.by.is_none() && !it.had_no_effect);
    let faults = (fired.count() + fates.len()) as u64;
    // Faults at one instant begin in the order of the list, and the triggered ones were first.
    scenario
        .faults
        .splice(..0, triggered.strikes.into_iter().map(timed));
    scenario.messages.extend(fates.into_iter().map(|it| it.1));
    Hunted {
        session: run,
        scenario,
        faults,
        kinds,
        is_cut_short,
    }
}

/// Adds the planned faults that are due to the `moves`, and removes those that the pacer holds back.
fn pace(pacer: &mut Pacer, run: &mut Session, adversary: &Adversary, moves: &mut Vec<Move>) {
    let (now, core) = (run.now(), run.core_mut().1);
    let history = &core.lifecycle.history;
    moves.extend(std::iter::from_fn(|| pacer.take_due(now)).map(Move::Strike));
    moves.retain(
        |step| !matches!(step, Move::Strike(strike) if !pacer.admits(strike, history, now)),
    );
    if let Some(lasting) = pacer.review(history, now) {
        let at = now + Span::from_millis(1);
        let begun = lasting.into_iter().filter(|strike| strike.at < at);
        moves.extend(begun.map(|strike| Move::End { at, strike }));
        if let Some(rules) = adversary.message_rules() {
            core.cluster.choose_fates(rules.starting_at(Instant::NEVER));
        }
    }
}

/// Runs until the first request, and returns the next millisecond. Real servers take seconds to form
/// a cluster, and faults in that time would only keep them from being tested.
fn first_request(run: &mut Session) -> Instant {
    while run.core_mut().1.lifecycle.history.is_empty() && run.step() {}
    let millis = run.core_mut().1.cluster.now().as_nanos() / 1_000_000;
    Instant::ZERO + Span::from_millis(millis + 1)
}

/// The faults that an adversary has added to a run.
#[derive(Default)]
struct Triggered {
    /// The index of each among all faults of the run. Nodes add faults too, by switching others off.
    indexes: Vec<usize>,
    strikes: Vec<Strike>,
}

impl Triggered {
    fn add(&mut self, run: &mut Session, strike: Strike) {
        let (number, faults) = (self.strikes.len(), &mut run.core_mut().1.lifecycle.faults);
        self.indexes.push(faults.len());
        faults.push(FaultEntry {
            id: None,
            active: false,
            ..FaultEntry::begun(FaultId(0), strike.fault.clone(), strike.at)
        });
        plan_early(
            run,
            strike.at,
            2 * number,
            Planned::FaultBegins(self.indexes[number]),
        );
        self.plan_end(run, number, strike.until);
        self.strikes.push(strike);
    }

    fn shorten(&mut self, run: &mut Session, strike: &Strike, until: Instant) {
        // A pacer may have held the strike back, or ended it.
        if let Some(number) = self.strikes.iter().rposition(|it| it == strike)
            && until < strike.until
        {
            self.strikes[number].until = until;
            self.plan_end(run, number, until);
        }
    }

    /// The ranks are those that the begins and ends will have in a file.
    fn plan_end(&self, run: &mut Session, number: usize, at: Instant) {
        plan_early(
            run,
            at,
            2 * number + 1,
            Planned::FaultEnds(self.indexes[number]),
        );
    }
}

fn plan_early(run: &mut Session, at: Instant, rank: usize, planned: Planned) {
    let agenda = &mut run.core_mut().1.lifecycle.driver.agenda;
    agenda.plan_early(at, rank as u32, planned);
}

pub fn timed(strike: Strike) -> TimedFault {
    TimedFault {
        at: strike.at.since(Instant::ZERO),
        until: (strike.until < Instant::NEVER).then(|| strike.until.since(Instant::ZERO)),
        faults: vec![strike.fault],
        keep_draws: false,
    }
}

/// The extent of one handler.
pub struct Handler {
    pub node: NodeId,
    pub ends_at: Instant,
    pub disk_operations: u32,
}

/// Returns the events within a scenario's duration, each with the handler that it starts.
pub fn events(scenario: Scenario, seed: Seed, planted: &dyn Any) -> Vec<(Heard, Option<Handler>)> {
    use RecordKind::{Boot, Deliver, Request, Synced, Timer};
    let end = Instant::ZERO + scenario.duration;
    let mut run = open(scenario, seed, planted);
    let (mut heard, mut events) = (Vec::new(), Vec::new());
    while run.step_hearing(&mut heard) && run.now() < end {
        let cluster = &run.core_mut().1.cluster;
        events.extend(heard.drain(..).map(|it| {
            let node = it.record.node;
            let starts_handler =
                matches!(it.record.kind, Boot | Deliver | Request | Synced | Timer);
            (
                it,
                starts_handler.then(|| Handler {
                    node,
                    ends_at: cluster.busy_until(node),
                    disk_operations: cluster.disk(node).spent().operations,
                }),
            )
        }));
    }
    events
}
