//! Runs changed scenarios within a budget, and remembers their results.

use std::cell::Cell;
use std::ops::RangeInclusive;
use std::rc::Rc;
use std::sync::Arc;

use seedbed_checkers::checkers::CheckId;
use seedbed_file::model::Scenario;
use seedbed_report::Report;
use seedbed_session::{Keep, Session};
use seedbed_sim::{Seed, Span};
use seedbed_text::Text;
use seedbed_view::view::{AnomalyView, IncidentView};

use super::budget::Budget;
use super::checkpoints::Checkpoints;
use super::effect::{Effect, effect};
use super::narrative::Narrative;
use super::results::{Rerun, has_anomaly, violates};
use super::{Progress, excerpt};

const STAGE: &str = "rerunning with one change";
/// The length above which a rerun is worth avoiding.
const COSTLY_STEPS: u64 = 10_000;
/// A run is repeated with variations, as often as fits into [`REPEATS_STEPS`] steps.
const REPEATS: RangeInclusive<u64> = 1..=12;
const REPEATS_STEPS: u64 = 100_000;
/// The length up to which any rerun is finished.
const SHORT_RUN_STEPS: u64 = 5_000;
/// A longer rerun is abandoned after this many times the steps that the original needs for the same duration.
const GROWTH_MAX: u64 = 10;
const TRACED_STEP_COST: u64 = 2;
const STEPS_BETWEEN_REPORTS: u64 = 256;

/// Opens a run of a changed scenario.
pub(super) type Open<'a> = &'a dyn Fn(Scenario, Seed, Keep) -> Session;

pub(super) struct Reruns<'a> {
    open: Open<'a>,
    pub(super) seed: Seed,
    progress: Progress<'a>,
    pub(super) budget: Budget,
    run_count: u64,
    /// The number of reruns that were refused or abandoned.
    unfinished_count: u64,
    whole: Extent,
    /// The part of the original run that reruns cover.
    covered: Extent,
    checkpoints: Option<Checkpoints>,
    /// The results of the scenarios whose excerpts have run at the original seed.
    known: Vec<(Scenario, Rc<Rerun>)>,
}

/// The size of a run.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    pub(super) duration: Span,
    pub(super) steps: u64,
}

/// How much of a rerun is recorded. Each level costs more than the one before.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    /// Its verdicts and measures, as in a sweep.
    Verdicts,
    Report,
    Trace,
}

/// The end of a rerun that is only of interest if it violates nothing.
pub(super) enum Screened {
    Finished(Box<Session>),
    Violated,
    /// It was too long, or the search has stopped.
    Unfinished,
}

impl Extent {
    pub(super) fn of(finished: &Session) -> Self {
        Self {
            duration: finished.duration(),
            steps: finished.position().max(1),
        }
    }
}

impl<'a> Reruns<'a> {
    /// Prepares reruns of a run of this size.
    pub(super) fn new(open: Open<'a>, seed: Seed, whole: Extent, progress: Progress<'a>) -> Self {
        Self {
            open,
            seed,
            progress,
            budget: Budget::new(whole.steps),
            run_count: 0,
            unfinished_count: 0,
            whole,
            covered: whole,
            checkpoints: None,
            known: Vec::new(),
        }
    }

    /// Lets reruns cover only the traced run of the `narratives`, or less if a shorter cut still shows
    /// them all. Returns the run of that shorter cut.
    pub(super) fn focus(&mut self, narratives: &[&Narrative<'_>]) -> Option<Session> {
        let run = narratives.first()?.run;
        self.cover(run.session);
        if run.scenario.cluster.protocol.needs_program() {
            self.budget.extend_for(run.session.program_work());
            return None;
        }
        if self.is_costly() {
            self.checkpoints = Some(Checkpoints::new(run.scenario, run.session));
        }
        let cut = excerpt::cut(run.scenario, excerpt::end_after_all(narratives)?);
        let shorter = self.run(&cut, self.seed, Detail::Report)?;
        let rerun = Rerun::of(&shorter);
        let is_shown =
            |it: &&Narrative<'_>| it.incident.guarantees.is_empty() || rerun.violates(it.incident);
        if !has_anomaly(&rerun.outcome) || !narratives.iter().all(is_shown) {
            return None;
        }
        self.cover(&shorter);
        self.remember(run.scenario, rerun);
        Some(shorter)
    }

    fn cover(&mut self, finished: &Session) {
        let covered = Extent::of(finished);
        assert!(covered.duration <= self.covered.duration);
        if covered.duration < self.covered.duration {
            self.known.clear();
        }
        self.covered = covered;
        if !self.is_cut() {
            self.whole = covered;
        }
    }

    /// Returns the part of a scenario that reruns cover.
    pub(super) fn excerpt(&self, scenario: &Scenario) -> Scenario {
        let end = self.is_cut().then_some(self.covered.duration);
        excerpt::cut(scenario, end.unwrap_or(Span::MAX))
    }

    /// Returns whether reruns cover only a part of the run.
    pub(super) fn is_cut(&self) -> bool {
        self.covered.duration < self.whole.duration
    }

    pub(super) fn is_costly(&self) -> bool {
        self.covered.steps > COSTLY_STEPS
    }

    /// Returns whether the budget allows only a few reruns, because they cover most of a long run.
    pub(super) fn is_scarce(&self) -> bool {
        !self.is_ample() && self.is_costly() && 2 * self.covered.steps > self.whole.steps
    }

    /// Returns whether a further cure is worth its reruns.
    pub(super) fn is_ample(&self) -> bool {
        self.whole.steps <= 4 * COSTLY_STEPS && self.budget.steps_left() > 5 * self.whole.steps
    }

    /// Starts a stage that may make one more rerun, whatever has been spent.
    pub(super) fn begin_last_stage(&mut self) {
        self.budget.begin_last_stage(self.covered.steps);
    }

    /// Returns the number of variations of one kind with which a change is tested.
    pub(super) fn repeats(&self) -> usize {
        (REPEATS_STEPS / self.covered.steps).clamp(*REPEATS.start(), *REPEATS.end()) as usize
    }

    /// Returns whether the caller still wants results.
    pub(super) fn may_continue(&self) -> bool {
        (self.progress)(STAGE, self.run_count)
    }

    /// Returns the result of a `test`, and whether all the reruns that it asked for were finished. A
    /// test that found nothing has passed only if they were.
    pub(super) fn attempt<T>(&mut self, test: impl FnOnce(&mut Self) -> T) -> (T, bool) {
        let before = self.unfinished_count;
        let result = test(self);
        (result, self.unfinished_count == before)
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
        effect(narrative, &rerun, || self.incidents(scenario))
    }

    /// Describes the effect of a change, if it prevents the incident.
    pub(super) fn prevention(
        &mut self,
        narrative: &Narrative<'_>,
        scenario: &Scenario,
    ) -> Option<Text> {
        let rerun = self.result(scenario)?;
        // While a guarantee is still violated, the incidents could only show that it persists.
        let incidents =
            || (!rerun.violates(narrative.incident)).then(|| self.incidents(scenario))?;
        match effect(narrative, &rerun, incidents)? {
            Effect::Prevented(result) => Some(result),
            Effect::Persists(_) => None,
        }
    }

    fn incidents(&mut self, scenario: &Scenario) -> Option<Vec<Arc<IncidentView>>> {
        let traced = self.run(&self.excerpt(scenario), self.seed, Detail::Trace)?;
        Some(traced.incidents())
    }

    /// Returns the results of a scenario's excerpt at the original seed.
    pub(super) fn result(&mut self, scenario: &Scenario) -> Option<Rc<Rerun>> {
        if let Some((_, known)) = self.known.iter().rfind(|(it, _)| it == scenario) {
            return Some(Rc::clone(known));
        }
        let run = self.run(&self.excerpt(scenario), self.seed, Detail::Report)?;
        Some(self.remember(scenario, Rerun::of(&run)))
    }

    /// Keeps the [`result`](Self::result) of a scenario.
    pub(super) fn remember(&mut self, scenario: &Scenario, rerun: Rerun) -> Rc<Rerun> {
        let rerun = Rc::new(rerun);
        self.known.push((scenario.clone(), Rc::clone(&rerun)));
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
        let mut scenario = self.excerpt(scenario);
        let step = Span::from_nanos(scenario.duration.as_nanos() / 256);
        for distance in 1..=self.repeats() as u64 {
            let report = self.outcome(&scenario, Seed(self.seed.0.wrapping_add(distance)))?;
            if matches(&report) {
                return Some(report);
            }
            for fault in scenario.faults.iter_mut().filter(|it| it.at > step) {
                fault.at = fault.at.saturating_sub(step);
                fault.until = fault.until.map(|end| end.saturating_sub(step));
            }
        }
        None
    }

    /// Returns the verdicts and measures of a scenario's run, if it is [finished](Self::run).
    pub(super) fn outcome(&mut self, scenario: &Scenario, seed: Seed) -> Option<Report> {
        Some(self.run(scenario, seed, Detail::Verdicts)?.outcome())
    }

    /// Runs a scenario to its end. Returns `None` if the search has to stop, or the run is far longer
    /// than the original.
    pub(super) fn run(
        &mut self,
        scenario: &Scenario,
        seed: Seed,
        detail: Detail,
    ) -> Option<Session> {
        let run = self.run_until(scenario, seed, detail, &|_| false);
        self.unfinished_count += u64::from(run.is_none());
        run
    }

    /// Like [`run`](Self::run), but ends a long run early if it violates one of the `checks`, or any
    /// check if there are none.
    pub(super) fn screen(
        &mut self,
        scenario: &Scenario,
        seed: Seed,
        detail: Detail,
        checks: &[CheckId],
    ) -> Screened {
        let seen_count = Cell::new(0);
        let is_asked = |it: &Arc<AnomalyView>| checks.is_empty() || checks.contains(&it.guarantee);
        let is_violated = |run: &Session| {
            let count = run.evidence().finding_count();
            // Listing the findings takes time, so they are listed only when their number has doubled.
            if run.position() <= SHORT_RUN_STEPS || count <= 2 * seen_count.get() {
                return false;
            }
            seen_count.set(count);
            run.findings().iter().any(is_asked)
        };
        match self.run_until(scenario, seed, detail, &is_violated) {
            Some(run) if run.is_over() => Screened::Finished(Box::new(run)),
            Some(_) => Screened::Violated,
            None => {
                self.unfinished_count += 1;
                Screened::Unfinished
            }
        }
    }

    /// Repeats the whole original run, which the budget does not pay for.
    pub(super) fn run_whole(&self, scenario: &Scenario) -> Option<Session> {
        let mut run = (self.open)(scenario.clone(), self.seed, Keep::Digest);
        self.advance(&mut run, &|_| false).then_some(run)
    }

    /// Steps a run until it is over or `is_enough`. Returns `false` if the caller has stopped it.
    pub(super) fn advance(&self, run: &mut Session, is_enough: &dyn Fn(&Session) -> bool) -> bool {
        while run.step() && !is_enough(run) {
            if run.position().is_multiple_of(STEPS_BETWEEN_REPORTS) && !self.may_continue() {
                return false;
            }
        }
        true
    }

    /// Returns a scenario's run once it is over or `is_enough`.
    fn run_until(
        &mut self,
        scenario: &Scenario,
        seed: Seed,
        detail: Detail,
        is_enough: &dyn Fn(&Session) -> bool,
    ) -> Option<Session> {
        let steps_max = self.steps_max(scenario.duration);
        self.budget.pay_for_starting();
        if self.budget.has_stopped() || !self.may_continue() {
            self.budget.stop();
            return None;
        }
        let forked = (self.checkpoints.as_ref()).and_then(|it| it.fork(scenario, seed));
        let is_traced = detail == Detail::Trace || forked.is_some();
        let mut run = forked.unwrap_or_else(|| self.start(scenario, seed, detail));
        let start = run.position();
        if !self.advance(&mut run, &|run| {
            run.position() > steps_max || is_enough(run)
        }) {
            self.budget.stop();
            return None;
        }
        let cost = if is_traced { TRACED_STEP_COST } else { 1 };
        (self.budget).pay_for_steps(cost * (run.position() - start) + run.program_work());
        self.run_count += 1;
        (run.is_over() || run.position() <= steps_max).then_some(run)
    }

    fn start(&self, scenario: &Scenario, seed: Seed, detail: Detail) -> Session {
        let keep = match detail {
            Detail::Trace => Keep::Everything,
            Detail::Verdicts | Detail::Report => Keep::Digest,
        };
        let mut run = (self.open)(scenario.clone(), seed, keep);
        if detail == Detail::Verdicts {
            run.keep_only_line();
        }
        run
    }

    /// Returns the number of steps after which a rerun of this duration is abandoned.
    fn steps_max(&self, duration: Span) -> u64 {
        let mut extents = [self.whole, self.covered].into_iter();
        let like = (extents.find(|it| it.duration == duration)).unwrap_or(self.covered);
        let stretch = (duration.as_nanos()).div_ceil(like.duration.as_nanos().max(1));
        let usual = like.steps.saturating_mul(stretch).max(SHORT_RUN_STEPS);
        let affordable = usual
            .saturating_mul(2)
            .saturating_add(self.budget.steps_left());
        usual.saturating_mul(GROWTH_MAX).min(affordable)
    }
}
