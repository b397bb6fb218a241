//! Tests one candidate, on any thread, and charges its runs to a budget.

use std::sync::atomic::{AtomicU64, Ordering};

use seedbed_base::replication::options::Routing;
use seedbed_checkers::checkers::CheckId;
use seedbed_checkers::history::Function;
use seedbed_file::model::{Client, Scenario, Step, When};
use seedbed_report::Report;
use seedbed_session::{Keep, Session};
use seedbed_sim::{NodeId, Seed, Span};
use seedbed_view::view::{IncidentKind, Window};

use super::lab::{Open, Requirements, Watch, incident_kinds};
use super::regression::Test;
use super::{files, verdict_of};

/// The number of steps between opportunities for the observer to stop a run, and the same for an
/// outside program.
const STEPS_AT_ONCE: u64 = 10_000;
const PROGRAM_STEPS_AT_ONCE: u64 = 100;

/// The steps that take about as long as starting and checking a run, and as handling each of its
/// scripted operations.
const WORK_PER_RUN: u64 = 200;
const WORK_PER_OPERATION: u64 = 20;

/// The data needed to test a candidate on any thread.
#[derive(Clone, Copy)]
pub(super) struct Trial<'a> {
    /// The number of candidates tried so far, including this one.
    pub runs: u64,
    pub(super) first_skipped: &'a AtomicU64,
    /// The counter that is charged for this candidate's runs.
    pub(super) work: &'a AtomicU64,
    pub(super) has_spent_budget: bool,
    pub(super) open: Open<'a>,
    /// The cures that must make a candidate pass as a regression test.
    pub(super) cures: &'a [Vec<String>],
    pub(super) watch: &'a dyn Watch,
    pub(super) seed: Seed,
    pub(super) asked: CheckId,
    pub(super) requirements: Requirements,
    pub(super) steps_max: u64,
    pub(super) stops_at_first_finding: bool,
}

impl Trial<'_> {
    /// Returns whether a candidate passes. Most candidates do not violate the check, so the
    /// requirements are tested last.
    pub(super) fn passes(&self, scenario: &Scenario, sturdily: bool) -> bool {
        let violates = |it: &Scenario| self.violates(it, self.seed) == Some(true);
        let is_violated = if sturdily {
            self.violates_sturdily(scenario)
        } else {
            violates(scenario)
        };
        let Requirements { is_file, kind } = self.requirements;
        is_violated
            && (!is_file
                || files::reread(scenario).is_some_and(|it| it == *scenario || violates(&it)))
            && kind.is_none_or(|kind| self.has_incident(scenario, kind))
            && (self.cures.is_empty() || self.is_curable(scenario))
    }

    fn is_curable(&self, scenario: &Scenario) -> bool {
        let test = Test {
            asked: self.asked,
            cures: self.cures,
            run: &|form| self.outcome(form, self.seed),
        };
        test.loosen(scenario).is_some()
    }

    fn has_incident(&self, scenario: &Scenario, kind: IncidentKind) -> bool {
        self.open(scenario, self.seed, Keep::Everything)
            .is_some_and(|mut run| {
                self.advance(&mut run, &|_| false).is_some()
                    && incident_kinds(self.asked, &run).contains(&kind)
            })
    }

    fn open(&self, scenario: &Scenario, seed: Seed, keep: Keep) -> Option<Session> {
        let work = WORK_PER_RUN + WORK_PER_OPERATION * scenario.steps.len() as u64;
        self.work.fetch_add(work, Ordering::Relaxed);
        Some((self.open)(
            files::runnable(scenario)?.into_owned(),
            seed,
            keep,
        ))
    }

    /// Starts a run of a candidate, unless the observer has stopped the search.
    fn start(&self, scenario: &Scenario, seed: Seed) -> Option<Session> {
        if self.has_spent_budget || self.watch.is_enough_after(self.runs) {
            self.first_skipped.fetch_min(self.runs, Ordering::Relaxed);
            return None;
        }
        self.watch.runs();
        self.open(scenario, seed, Keep::Digest)
    }

    /// Runs a candidate to completion, and returns whether it violates the check. Returns `None` if
    /// the run was stopped or abandoned.
    pub(super) fn violates_in_the_end(&self, scenario: &Scenario, seed: Seed) -> Option<bool> {
        Some(verdict_of(&self.outcome(scenario, seed)?, self.asked).is_violated())
    }

    pub(super) fn outcome(&self, scenario: &Scenario, seed: Seed) -> Option<Report> {
        let mut run = self.start(scenario, seed)?;
        self.advance(&mut run, &|_| false)?;
        Some(run.outcome())
    }

    /// Returns whether a candidate violates the check, or `None` if the run was stopped or
    /// abandoned before that was known.
    pub(super) fn violates(&self, scenario: &Scenario, seed: Seed) -> Option<bool> {
        if !self.stops_at_first_finding {
            return self.violates_in_the_end(scenario, seed);
        }
        let mut run = self.start(scenario, seed)?;
        let falls = |run: &Session| verdict_of(&run.outcome(), self.asked).is_violated();
        let finding_count = |run: &Session| run.evidence().finding_count();
        loop {
            let before = finding_count(&run);
            self.advance(&mut run, &|run| finding_count(run) != before)?;
            // A view of a finished run would describe every violation in detail, so use the verdict
            // instead.
            if run.is_over() {
                return Some(finding_count(&run) != 0 && falls(&run));
            }
            let anomalies = run.view(Window::plain(run.now(), run.now())).anomalies;
            if anomalies
                .iter()
                .any(|anomaly| anomaly.guarantee == self.asked.name)
            {
                return Some(true);
            }
        }
    }

    fn advance(&self, run: &mut Session, is_done: &dyn Fn(&Session) -> bool) -> Option<()> {
        let is_too_long = |run: &Session| run.position() > self.steps_max;
        let work = |run: &Session| run.position() + run.program_work();
        let start = work(run);
        advance(run, self.watch, self.runs, &|run| {
            is_done(run) || is_too_long(run)
        })?;
        self.work.fetch_add(work(run) - start, Ordering::Relaxed);
        (!is_too_long(run)).then_some(())
    }

    pub(super) fn violates_sturdily(&self, scenario: &Scenario) -> bool {
        let [seeds @ .., other] = [0, 1, 2, 3].map(|by| Seed(self.seed.0.wrapping_add(by)));
        let mut seeds = seeds.into_iter();
        seeds.all(|seed| self.violates(scenario, seed) == Some(true))
            && self.violates(&with_a_bystander(scenario), other) == Some(true)
    }
}

/// Steps a run until it is over or `is_done` returns true. Returns `None` if the observer stops it
/// first. `runs` is the number of candidates tried so far.
pub(super) fn advance(
    run: &mut Session,
    watch: &dyn Watch,
    runs: u64,
    is_done: &dyn Fn(&Session) -> bool,
) -> Option<()> {
    while run.step() && !is_done(run) {
        let position = run.position();
        let may_stop = position.is_multiple_of(PROGRAM_STEPS_AT_ONCE)
            && (position.is_multiple_of(STEPS_AT_ONCE) || run.program_work() > 0);
        if may_stop && watch.is_enough_after(runs) {
            return None;
        }
    }
    Some(())
}

/// Returns the scenario with an extra client that periodically writes and reads its own key.
fn with_a_bystander(scenario: &Scenario) -> Scenario {
    const TIMES: u64 = 8;
    let mut scenario = scenario.clone();
    let name = "bystander".to_owned();
    let client = NodeId(scenario.node_count() as u32);
    scenario.clients.push(Client {
        user: name.clone(),
        name: name.clone(),
        site: String::new(),
        routing: Routing::Leader,
        clock: Default::default(),
        load: None,
    });
    let apart = scenario.duration.as_nanos() / (TIMES + 1);
    for number in 0..TIMES {
        let function = match number % 2 {
            0 => Function::Write(format!("bystander-{number}").into()),
            _ => Function::Read,
        };
        scenario.steps.push(Step {
            name: String::new(),
            when: When::At(Span::from_nanos(apart * (number + 1))),
            client,
            function,
            key: name.clone(),
            replica: None,
            level: None,
            takes: Span::ZERO,
        });
    }
    scenario
}
