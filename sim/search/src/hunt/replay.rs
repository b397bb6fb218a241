//! Decides what a saved [script](super::script) says about today's program.
//!
//! Reaching the situation that failed need not be enough to fail. The [`Odds`] are therefore measured
//! while the bug is there, and a replay passes only after so many attempts have reached the situation
//! that several would have failed. Otherwise it is stale.

use std::collections::BTreeSet;

use seedbed_sim::{Kind, Process, Seed};

use super::Hunt;
use super::run::{Input, Run, Setup};
use super::script::{Odds, Script};
use crate::strategy::Version;

/// The smallest number of attempts in a replay, and the limit of its work.
const ATTEMPTS_MIN: u64 = 200;
const WORK_MAX: u64 = 2_000_000;

/// The number of failures that a replay would expect if the bug were still there. With this many,
/// it misses the bug once in 20,000 times.
const EXPECTED_FAILURES: u64 = 10;

/// The work that goes into looking for a kind of message or note before it counts as vanished.
const SURVEY_WORK: u64 = 100_000;

/// The result of replaying a script.
pub(super) enum Replay<P: Process> {
    /// These inputs fail.
    Fails(Setup, Vec<Input<P>>),
    /// Enough attempts reached the situation that had failed, and none failed. They tested the
    /// invariants this often.
    Passes { checks: u64 },
    /// The replay shows nothing, for this reason.
    Stale(String),
    /// The program no longer has these kinds, and no attempt with others in their place has failed.
    Vanished(Vec<Kind>),
}

/// What the attempts of a replay have done, if none has failed.
#[derive(Default)]
struct Attempts {
    /// The highest number of steps that an attempt got through.
    furthest: usize,
    /// The attempts that got through all steps, and the checks in those.
    reached: u64,
    checks: u64,
    kinds: BTreeSet<Kind>,
    work: u64,
}

impl Script {
    /// Measures the odds, with about this much work.
    pub(super) fn measure<P: Process>(&mut self, hunt: &Hunt<P>, mut budget: u64) {
        let mut odds = Odds::default();
        for (run, done) in self.attempts(hunt).skip(2) {
            if budget == 0 || u64::from(odds.failed) >= 2 * EXPECTED_FAILURES {
                break;
            }
            budget = budget.saturating_sub(run.work());
            odds.attempts += 1;
            odds.failed += u32::from(run.problem().is_some());
            odds.reached += u32::from(run.problem().is_some() || done == self.steps.len());
        }
        self.odds = odds;
    }

    /// Replays the script exactly, and then by its landmarks, until an attempt fails.
    pub(super) fn replay<P: Process>(&self, hunt: &Hunt<P>) -> Replay<P> {
        if let Some(why) = self.misfit(hunt) {
            return Replay::Stale(why);
        }
        let mut attempts = Attempts::default();
        if let Some(failure) = self.attempt(hunt, &mut attempts) {
            return failure;
        }

        // A step whose kind is gone stops the attempts, or is silently without effect.
        let present = self.survey(hunt, attempts.kinds);
        let vanished = Vec::from_iter(self.kinds().difference(&present).copied());
        if !vanished.is_empty() {
            let mut shared = Attempts::default();
            let adaptations = self.adaptations(&present);
            let failure = (adaptations.iter()).find_map(|script| script.attempt(hunt, &mut shared));
            return failure.unwrap_or(Replay::Vanished(vanished));
        }

        Replay::Stale(if !self.has_its_requests(hunt) {
            "the hunt no longer generates its requests".to_owned()
        } else if let Some((_, step)) = self.steps.get(attempts.furthest) {
            format!("no replay got past `{step}`")
        } else if self.odds.failed == 0
            || attempts.reached < self.enough_for(self.odds.reached, EXPECTED_FAILURES)
        {
            "too few replays reached its situation to show that the bug is gone".to_owned()
        } else {
            let checks = attempts.checks;
            return Replay::Passes { checks };
        })
    }

    /// Scales one of the counts in the odds to the number that would give this many failures.
    fn enough_for(&self, count: u32, failures: u64) -> u64 {
        (u64::from(count) * failures).div_ceil(self.odds.failed.max(1).into())
    }

    /// Makes the attempts, and returns the first that fails.
    fn attempt<P: Process>(&self, hunt: &Hunt<P>, all: &mut Attempts) -> Option<Replay<P>> {
        let wanted = self.enough_for(self.odds.attempts, 2 * EXPECTED_FAILURES);
        for (attempt, (run, done)) in (0..wanted.max(ATTEMPTS_MIN)).zip(self.attempts(hunt)) {
            if run.problem().is_some() {
                return Some(Replay::Fails(run.setup, run.past_inputs()));
            }
            // The first attempt does not look for landmarks.
            if attempt > 0 {
                all.furthest = all.furthest.max(done);
                if done == self.steps.len() {
                    all.reached += 1;
                    all.checks += run.watcher.checks.iter().sum::<u64>();
                }
            }
            all.kinds.extend(run.kinds());
            all.work += run.work();
            if all.work >= WORK_MAX {
                break;
            }
        }
        None
    }

    /// Adds the kinds that ordinary runs have to `kinds`, until none of the script's is missing.
    fn survey<P: Process>(&self, hunt: &Hunt<P>, mut kinds: BTreeSet<Kind>) -> BTreeSet<Kind> {
        let (needed, mut seed, mut work) = (self.kinds(), self.seed, 0);
        while !needed.is_subset(&kinds) && work < SURVEY_WORK {
            let setup = Setup {
                stretch: self.stretch,
                ..Setup::new(seed, Version::CURRENT)
            };
            let run = Run::hunting(hunt, setup).finish();
            kinds.extend(run.kinds());
            work += run.work();
            seed = Seed(seed.0.wrapping_add(1));
        }
        kinds
    }
}
