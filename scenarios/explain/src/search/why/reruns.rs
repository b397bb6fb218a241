//! Runs changed scenarios within a budget, and remembers their results.

use std::ops::RangeInclusive;
use std::rc::Rc;

use seedbed_checkers::checkers::dataflow::RECOVERY;
use seedbed_checkers::checkers::{CheckId, Coverage, NullRead};
use seedbed_checkers::history::History;
use seedbed_model::file::model::Scenario;
use seedbed_report::{CheckResult, Report};
use seedbed_session::{Keep, Session};
use seedbed_sim::{Seed, Span};
use seedbed_text::Text;
use seedbed_view::view::IncidentView;

use super::Progress;
use super::effect::{Effect, effect};
use super::narrative::Narrative;

const STAGE: &str = "rerunning with one change";
/// The step budget of each stage of a search. It is raised to [`LENGTHS_MIN`] times the length of
/// the original run if that is greater.
const STEPS_MAX: u64 = 600_000;
const LENGTHS_MIN: u64 = 10;
/// The steps that take about as long as starting a run and checking it.
const STEPS_PER_RUN: u64 = 500;
/// The bytes of a file that take about as long to edit as one step does.
const BYTES_PER_STEP: u64 = 4;
/// A run is repeated with variations, as often as fits into [`REPEATS_STEPS`] steps.
const REPEATS: RangeInclusive<u64> = 1..=12;
const REPEATS_STEPS: u64 = 100_000;
/// The length up to which any rerun is finished. A longer one is given up at its first violation,
/// or at [`GROWTH_MAX`] times the length of the original.
const SHORT_RUN_STEPS: u64 = 5_000;
const GROWTH_MAX: u64 = 10;
const STEPS_BETWEEN_REPORTS: u64 = 2_048;

/// Opens a run of a changed scenario.
pub(super) type Open<'a> = &'a dyn Fn(Scenario, Seed, Keep) -> Session;

pub(super) struct Reruns<'a> {
    open: Open<'a>,
    pub(super) seed: Seed,
    progress: Progress<'a>,
    runs: u64,
    steps_left: u64,
    /// The number of steps in the original run.
    length: u64,
    /// Whether the budget has run out or the caller has stopped the search.
    pub(super) has_stopped: bool,
    finished: Vec<(Scenario, Rc<Rerun>)>,
}

/// The end of a rerun that is only of interest if it violates nothing.
pub(super) enum Screened {
    Finished(Box<Session>),
    Violated,
    /// It was too long, or the search has stopped.
    Abandoned,
}

/// The results of one rerun.
pub(super) struct Rerun {
    pub(super) history: History,
    pub(super) outcome: Report,
    /// Whether the run reached its end without being aborted.
    pub(super) has_finished: bool,
    digest: u64,
}

impl<'a> Reruns<'a> {
    pub(super) fn new(
        open: Open<'a>,
        seed: Seed,
        original: &Session,
        progress: Progress<'a>,
    ) -> Self {
        let mut reruns = Self {
            open,
            seed,
            progress,
            runs: 0,
            steps_left: 0,
            length: original.position().max(1),
            has_stopped: false,
            finished: Vec::new(),
        };
        reruns.renew_budget();
        reruns
    }

    /// Starts the next stage of a search, so that an earlier one cannot starve it.
    pub(super) fn renew_budget(&mut self) {
        self.steps_left = STEPS_MAX.max(LENGTHS_MIN * self.length);
        self.has_stopped = false;
    }

    /// Charges the budget for editing a file.
    pub(super) fn spend_on_parsing(&mut self, text: &str) {
        self.spend(text.len() as u64 / BYTES_PER_STEP);
    }

    fn spend(&mut self, steps: u64) {
        self.steps_left = self.steps_left.saturating_sub(steps);
        self.has_stopped |= self.steps_left == 0;
    }

    /// Returns the number of variations of one kind with which a change is tested.
    pub(super) fn repeats(&self) -> usize {
        (REPEATS_STEPS / self.length).clamp(*REPEATS.start(), *REPEATS.end()) as usize
    }

    /// Returns whether the scenario alone reproduces the original run. It does not if a fault was
    /// injected by hand, for example.
    pub(super) fn reproduces(&mut self, scenario: &Scenario, original: &Session) -> Option<bool> {
        Some(self.result(scenario)?.digest == original.digest())
    }

    /// Returns the effect of a change on an incident, or `None` if the rerun is inconclusive.
    pub(super) fn effect(
        &mut self,
        narrative: &Narrative<'_>,
        scenario: &Scenario,
    ) -> Option<Effect> {
        let rerun = self.result(scenario)?;
        effect(narrative, &rerun, || {
            Some(self.run(scenario, self.seed, Keep::Everything)?.incidents())
        })
    }

    /// Describes the effect of a change, if it prevents the incident.
    pub(super) fn prevention(
        &mut self,
        narrative: &Narrative<'_>,
        scenario: &Scenario,
    ) -> Option<Text> {
        let rerun = self.result(scenario)?;
        // While a guarantee is still violated, the incidents could only show that it persists.
        let incidents = || {
            let traced = (!rerun.violates(narrative.incident))
                .then(|| self.run(scenario, self.seed, Keep::Everything));
            Some(traced??.incidents())
        };
        match effect(narrative, &rerun, incidents)? {
            Effect::Prevented(result) => Some(result),
            Effect::Persists(_) => None,
        }
    }

    pub(super) fn result(&mut self, scenario: &Scenario) -> Option<Rc<Rerun>> {
        if let Some((_, known)) = self.finished.iter().find(|(it, _)| it == scenario) {
            return Some(Rc::clone(known));
        }
        let run = self.run(scenario, self.seed, Keep::Digest)?;
        Some(self.remember(scenario, &run))
    }

    /// Keeps the results of a finished run of `scenario` at the original seed.
    pub(super) fn remember(&mut self, scenario: &Scenario, run: &Session) -> Rc<Rerun> {
        let rerun = Rc::new(Rerun {
            history: run.history(),
            outcome: run.outcome(),
            has_finished: run.measure(&[]).is_ok(),
            digest: run.digest(),
        });
        self.finished.push((scenario.clone(), Rc::clone(&rerun)));
        rerun
    }

    /// Returns another seed at which a scenario violates one of an incident's guarantees.
    pub(super) fn other_violating_seed(
        &mut self,
        incident: &IncidentView,
        scenario: &Scenario,
    ) -> Option<Seed> {
        let report = self.at_other_seeds(scenario, &|report| violates(report, incident))?;
        Some(Seed(report.seed))
    }

    /// Returns a scenario's first report at another seed that `matches`. The faults also come a
    /// little earlier each time, because a scenario may have no other randomness.
    pub(super) fn at_other_seeds(
        &mut self,
        scenario: &Scenario,
        matches: &dyn Fn(&Report) -> bool,
    ) -> Option<Report> {
        let mut scenario = scenario.clone();
        let step = Span::from_nanos(scenario.duration.as_nanos() / 256);
        for distance in 1..=self.repeats() as u64 {
            let seed = Seed(self.seed.0.wrapping_add(distance));
            let report = self.run(&scenario, seed, Keep::Digest)?.outcome();
            if matches(&report) {
                return Some(report);
            }
            for fault in scenario.faults.iter_mut().filter(|it| it.at > step) {
                (fault.at, fault.until) = (
                    fault.at.saturating_sub(step),
                    fault.until.map(|it| it.saturating_sub(step)),
                );
            }
        }
        None
    }

    /// Returns whether the caller still wants results.
    pub(super) fn may_continue(&self) -> bool {
        (self.progress)(STAGE, self.runs)
    }

    /// Runs a scenario at the original seed, and gives up early on a long run that is no cure.
    pub(super) fn screen(&mut self, scenario: &Scenario) -> Screened {
        let steps_max = GROWTH_MAX * self.length.max(SHORT_RUN_STEPS);
        let has_violation =
            |run: &Session| run.position() > SHORT_RUN_STEPS && run.evidence().finding_count() > 0;
        let is_futile = |run: &Session| run.position() > steps_max || has_violation(run);
        match self.run_until(scenario, self.seed, Keep::Digest, &is_futile) {
            Some(run) if run.is_over() => Screened::Finished(Box::new(run)),
            Some(run) if has_violation(&run) => Screened::Violated,
            _ => Screened::Abandoned,
        }
    }

    /// Runs a scenario to its end. Returns `None` if the search has to stop.
    pub(super) fn run(&mut self, scenario: &Scenario, seed: Seed, keep: Keep) -> Option<Session> {
        self.run_until(scenario, seed, keep, &|_| false)
    }

    fn run_until(
        &mut self,
        scenario: &Scenario,
        seed: Seed,
        keep: Keep,
        is_enough: &dyn Fn(&Session) -> bool,
    ) -> Option<Session> {
        self.spend(STEPS_PER_RUN);
        self.has_stopped |= !self.may_continue();
        if self.has_stopped {
            return None;
        }
        let mut run = (self.open)(scenario.clone(), seed, keep);
        while run.step() && !is_enough(&run) {
            self.spend(1);
            let is_due = self.steps_left.is_multiple_of(STEPS_BETWEEN_REPORTS);
            self.has_stopped |= is_due && !self.may_continue();
            if self.has_stopped {
                return None;
            }
        }
        self.runs += 1;
        Some(run)
    }
}

impl Rerun {
    /// Returns whether this run violates one of the guarantees that an incident violated.
    pub(super) fn violates(&self, incident: &IncidentView) -> bool {
        violates(&self.outcome, incident)
    }

    /// Returns whether all guarantees that an incident violated hold in this run.
    pub(super) fn keeps(&self, incident: &IncidentView) -> bool {
        (incident.guarantees.iter()).all(|check| self.keeps_check(*check))
    }

    /// Returns whether a guarantee holds in this run.
    pub(super) fn keeps_check(&self, check: CheckId) -> bool {
        match self.outcome.verdict(check).map(|verdict| &verdict.result) {
            // A family omits a check that has nothing to look at.
            None | Some(CheckResult::Holds { .. }) => true,
            // A design can prevent harm by refusing the only request that would have tested the check.
            Some(CheckResult::Untested(_)) => {
                !self.outcome.faults.is_empty()
                    && Coverage::of(&self.history, NullRead::Initial).was_refused(check.name)
            }
            // Without a trigger, there is nothing to recover from.
            Some(CheckResult::NotChecked(_)) => check == RECOVERY,
            Some(CheckResult::Undecided(_) | CheckResult::Violated(_)) => false,
        }
    }
}

fn violates(report: &Report, incident: &IncidentView) -> bool {
    (report.violations()).any(|(check, _)| incident.guarantees.contains(&check))
}

/// Returns whether a run has anything to explain.
pub(super) fn has_anomaly(report: &Report) -> bool {
    report.violations().next().is_some() || report.failovers.iter().any(|it| it.lost > 0)
}
