//! Running candidates.

use std::borrow::Cow;
use std::cell::Cell;

use seedbed_sim::{NodeId, Seed, Span};

use super::{ShrinkError, Size, files, size, verdict_of};
use crate::checkers::{self, JudgeKind, Terms};
use crate::file::model::{Client, Routing, Scenario, Step, When};
use crate::history::Function;
use crate::report::Report;
use crate::session::evidence::Evidence;
use crate::session::{Keep, Session};
use crate::view::{IncidentKind, Window};

/// Opens a run of a scenario.
pub type Open<'a> = &'a (dyn Fn(Scenario, Seed, Keep) -> Box<dyn Session> + Sync);

/// Who runs candidates. All give the same answer; some give it sooner.
pub trait Hands {
    /// The first of the numbers below `count` that passes the test.
    fn first(&self, count: usize, test: &(dyn Fn(usize) -> bool + Sync)) -> Option<usize>;
}

/// Runs one candidate after the other.
#[derive(Clone, Copy, Debug)]
pub struct OneByOne;

impl Hands for OneByOne {
    fn first(&self, count: usize, test: &(dyn Fn(usize) -> bool + Sync)) -> Option<usize> {
        (0..count).find(|index| test(*index))
    }
}

/// Who looks on while a run is shrunk, and may end it. Whoever looks on changes nothing about what is found, but by ending it.
pub trait Watch: Sync {
    /// A candidate is about to be run, on whichever thread.
    fn runs(&self) {}

    /// This is the size of the smallest scenario so far in which the check falls.
    fn found(&self, _smallest: Size) {}

    /// Whether to end with the smallest so far.
    fn is_enough(&self) -> bool {
        false
    }

    /// The same, given the number of candidates so far, which does not depend on who runs them.
    fn is_enough_after(&self, _runs: u64) -> bool {
        self.is_enough()
    }
}

/// Nobody looks on.
#[derive(Clone, Copy, Debug)]
struct Nobody;

impl Watch for Nobody {}

/// So many steps are taken before somebody may end a run.
const STEPS_AT_ONCE: u64 = 10_000;

/// The most steps that a candidate may take. A simpler file can make a far longer run: a default interval of milliseconds, for
/// example, in a scenario that lasts a day.
pub(super) fn steps_max(original_steps: u64) -> u64 {
    original_steps.saturating_mul(10).max(100_000)
}

/// Where candidates are run.
pub struct Lab<'a> {
    open: Open<'a>,
    hands: &'a dyn Hands,
    watch: &'a dyn Watch,
    keeps_design: bool,
    runs: Cell<u64>,
}

impl<'a> Lab<'a> {
    /// A lab in which runs are opened by `open`.
    pub fn new(open: Open<'a>, hands: &'a dyn Hands) -> Self {
        Self {
            open,
            hands,
            watch: &Nobody,
            keeps_design: true,
            runs: Cell::new(0),
        }
    }

    /// The same lab with somebody who looks on.
    #[must_use]
    pub fn watched_by(self, watch: &'a dyn Watch) -> Self {
        Self { watch, ..self }
    }

    /// The same lab, in which settings that decide what a cluster promises may change, too.
    #[must_use]
    pub fn with_any_design(self) -> Self {
        Self {
            keeps_design: false,
            ..self
        }
    }

    /// Whether the settings that decide what a cluster promises have to stay.
    pub(super) fn keeps_design(&self) -> bool {
        self.keeps_design
    }

    /// How many candidates were looked at.
    pub(crate) fn runs(&self) -> u64 {
        self.runs.get()
    }

    fn count(&self, more: usize) {
        self.runs.set(self.runs.get() + more as u64);
    }

    /// A run of a candidate that has passed, at its end.
    pub(super) fn run(&self, scenario: &Scenario, seed: Seed, keep: Keep) -> Box<dyn Session> {
        self.count(1);
        self.watch.runs();
        let scenario = files::runnable(scenario).map_or_else(|| scenario.clone(), Cow::into_owned);
        let mut run = (self.open)(scenario, seed, keep);
        run.run_to_end();
        run
    }

    /// A run of the original scenario, at its end. It may be long, so the watcher can end it.
    pub(super) fn run_unless_ended(
        &self,
        scenario: &Scenario,
        seed: Seed,
        keep: Keep,
    ) -> Result<Box<dyn Session>, ShrinkError> {
        self.count(1);
        self.watch.runs();
        let mut run = (self.open)(scenario.clone(), seed, keep);
        advance(run.as_mut(), self.watch, self.runs(), &|_| false).ok_or(ShrinkError::Ended)?;
        Ok(run)
    }

    pub(super) fn report(&self, scenario: &Scenario, seed: Seed) -> Report {
        self.run(scenario, seed, Keep::Digest).outcome()
    }
}

/// What every candidate has to do: violate a check.
#[derive(Clone, Copy)]
pub(super) struct Goal<'a> {
    pub(super) lab: &'a Lab<'a>,
    pub(super) seed: Seed,
    pub(super) asked: Asked,
    pub(super) requirements: Requirements,
    /// A candidate is given up after so many steps.
    pub(super) steps_max: u64,
}

/// What a candidate needs besides the violation. If no first candidate meets both requirements, they are relaxed one at a time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Requirements {
    /// Its file is valid and violates the check too. If this is relaxed, for example because the run has more operations than a file
    /// can hold, only the result is tested.
    pub(super) is_file: bool,
    /// It has an incident of this kind. A check that runs online has none here, because it rejects only one kind of result.
    pub(super) kind: Option<IncidentKind>,
}

impl Requirements {
    pub(super) fn relaxed(self) -> Option<Self> {
        let is_file = self.kind.is_some() && self.is_file;
        (self.kind.is_some() || self.is_file).then_some(Self {
            is_file,
            kind: None,
        })
    }
}

/// A check, on the terms on which it is asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Asked {
    pub(super) check: &'static str,
    pub(super) terms: Terms,
}

impl Asked {
    /// As reports call it.
    pub(super) fn label(&self) -> String {
        self.terms.label(self.check)
    }

    /// The kinds of the incidents that violate it, in a finished run that kept everything.
    pub(super) fn incident_kinds(&self, run: &dyn Session) -> Vec<IncidentKind> {
        let (label, incidents) = (self.label(), run.incidents());
        let own = incidents.iter().filter(|it| it.guarantees.contains(&label));
        own.map(|it| it.kind).collect()
    }

    /// Whether it goes along with a run.
    pub(super) fn is_online(&self) -> bool {
        checkers::find(self.check).is_some_and(|it| matches!(it.kind, JudgeKind::Online(..)))
    }
}

impl<'a> Goal<'a> {
    fn trial(&self) -> Trial<'a> {
        Trial {
            open: self.lab.open,
            watch: self.lab.watch,
            runs: self.lab.runs(),
            seed: self.seed,
            asked: self.asked,
            requirements: self.requirements,
            steps_max: self.steps_max,
        }
    }

    /// Whether somebody has had enough. From then on no candidate passes, so that the smallest so far stays.
    pub(super) fn is_over(&self) -> bool {
        self.lab.watch.is_enough_after(self.lab.runs())
    }

    /// `error`, unless the search failed because it was ended.
    pub(super) fn failure(&self, error: ShrinkError) -> ShrinkError {
        if self.is_over() {
            ShrinkError::Ended
        } else {
            error
        }
    }

    /// Whether a candidate violates the check and meets the requirements.
    pub(super) fn passes(&self, scenario: &Scenario) -> bool {
        self.lab.count(1);
        self.trial().passes(scenario, false)
    }

    /// Whether a scenario violates the check.
    pub(super) fn is_violated(&self, scenario: &Scenario) -> bool {
        self.lab.count(1);
        self.trial().violates(scenario, self.seed) == Some(true)
    }

    /// Whether a candidate was run to its end, and the check holds in it.
    pub(super) fn holds(&self, scenario: &Scenario) -> bool {
        self.lab.count(1);
        self.trial().violates(scenario, self.seed) == Some(false)
    }

    /// Whether it is violated whatever the seed, and beside a client that does something else.
    pub(super) fn is_sturdily_violated(&self, scenario: &Scenario) -> bool {
        self.lab.count(1);
        self.trial().violates_sturdily(scenario)
    }

    /// Whether it is so whatever the seed.
    pub(super) fn is_violated_by_all_seeds(&self, scenario: &Scenario) -> bool {
        self.lab.count(1);
        self.trial().violates_by_all_seeds(scenario)
    }

    /// The first of some candidates that passes; if `sturdily`, also at other seeds and beside another client.
    pub(super) fn first(&self, candidates: &[Scenario], sturdily: bool) -> Option<Scenario> {
        let found = self.first_of(
            candidates.len(),
            &|index| candidates[index].clone(),
            sturdily,
        );
        found.map(|(_, scenario)| scenario)
    }

    /// The same, of candidates that are made when it is their turn.
    pub(super) fn first_of(
        &self,
        count: usize,
        make: &(dyn Fn(usize) -> Scenario + Sync),
        sturdily: bool,
    ) -> Option<(usize, Scenario)> {
        let trial = self.trial();
        let test = move |index: usize| {
            let trial = Trial {
                runs: trial.runs + index as u64 + 1,
                ..trial
            };
            trial.passes(&make(index), sturdily)
        };
        let found = self.lab.hands.first(count, &test);
        self.lab.count(found.map_or(count, |index| index + 1));
        let found = found.map(|index| (index, make(index)));
        if let Some((_, smaller)) = &found {
            self.lab.watch.found(size(smaller));
        }
        found
    }
}

/// What it takes to try a candidate, on whichever thread.
#[derive(Clone, Copy)]
struct Trial<'a> {
    /// The number of candidates so far, this one included.
    runs: u64,
    open: Open<'a>,
    watch: &'a dyn Watch,
    seed: Seed,
    asked: Asked,
    requirements: Requirements,
    steps_max: u64,
}

impl Trial<'_> {
    /// Most candidates do not violate the check, so the requirements are tested last.
    fn passes(&self, scenario: &Scenario, sturdily: bool) -> bool {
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
    }

    fn has_incident(&self, scenario: &Scenario, kind: IncidentKind) -> bool {
        self.open(scenario, self.seed, Keep::Everything)
            .is_some_and(|mut run| {
                self.advance(run.as_mut(), &|_| false).is_some()
                    && self.asked.incident_kinds(run.as_ref()).contains(&kind)
            })
    }

    fn open(&self, scenario: &Scenario, seed: Seed, keep: Keep) -> Option<Box<dyn Session>> {
        Some((self.open)(
            files::runnable(scenario)?.into_owned(),
            seed,
            keep,
        ))
    }

    /// Whether a candidate violates the check; `None` if it was ended or given up before that was known.
    fn violates(&self, scenario: &Scenario, seed: Seed) -> Option<bool> {
        if self.watch.is_enough_after(self.runs) {
            return None;
        }
        self.watch.runs();
        let mut run = self.open(scenario, seed, Keep::Digest)?;
        let falls = |run: &dyn Session| {
            let outcome = run.outcome();
            verdict_of(&outcome, &self.asked.label()).holds == Some(false)
        };
        if !self.asked.is_online() {
            self.advance(run.as_mut(), &|_| false)?;
            return Some(falls(run.as_ref()));
        }
        // What such a check has seen it does not take back.
        let finding_count = |run: &dyn Session| run.evidence().map(Evidence::finding_count);
        loop {
            let before = finding_count(run.as_ref());
            self.advance(run.as_mut(), &|run| finding_count(run) != before)?;
            // A view of a run that is over tells all that fell, at length.
            if run.is_over() {
                return Some(finding_count(run.as_ref()) != Some(0) && falls(run.as_ref()));
            }
            let anomalies = run.view(Window::plain(run.now(), run.now())).anomalies;
            if anomalies
                .iter()
                .any(|anomaly| anomaly.guarantee == self.asked.check)
            {
                return Some(true);
            }
        }
    }

    fn advance(&self, run: &mut dyn Session, is_done: &dyn Fn(&dyn Session) -> bool) -> Option<()> {
        let is_too_long = |run: &dyn Session| run.position() > self.steps_max;
        advance(run, self.watch, self.runs, &|run| {
            is_done(run) || is_too_long(run)
        })?;
        (!is_too_long(run)).then_some(())
    }

    fn violates_by_all_seeds(&self, scenario: &Scenario) -> bool {
        let seeds = [0, 1, 2].map(|by| Seed(self.seed.0.wrapping_add(by)));
        let mut seeds = seeds.into_iter();
        seeds.all(|seed| self.violates(scenario, seed) == Some(true))
    }

    fn violates_sturdily(&self, scenario: &Scenario) -> bool {
        let other = Seed(self.seed.0.wrapping_add(3));
        self.violates_by_all_seeds(scenario)
            && self.violates(&with_a_bystander(scenario), other) == Some(true)
    }
}

/// Steps a run until it is over or `is_done` holds; `None` if the watcher ends it first. `runs` is the number of candidates so far.
fn advance(
    run: &mut dyn Session,
    watch: &dyn Watch,
    runs: u64,
    is_done: &dyn Fn(&dyn Session) -> bool,
) -> Option<()> {
    while run.step() && !is_done(run) {
        if run.position().is_multiple_of(STEPS_AT_ONCE) && watch.is_enough_after(runs) {
            return None;
        }
    }
    Some(())
}

/// The scenario, and a client that writes and reads a key of its own now and then.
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
