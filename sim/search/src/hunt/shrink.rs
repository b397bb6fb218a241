//! Removes the faults and requests that a failure does not need.

use std::collections::{BTreeMap, BTreeSet};

use seedbed_sim::{Fault, MessageFate, Process, ScheduledMessage, Seed, ddmin};

use super::Hunt;
use super::report::{Failure, INPUTS_MAX, Summary};
use super::run::{EVENTS_MAX, Input, Run, Setup};
use super::script::Script;
use crate::Problem;
use crate::strategy::Strike;

/// The number of events that go into making the later part of a run fail by itself.
const REST_EVENTS_MAX: u64 = 100_000;

/// The largest number of further seeds that are tried for a shorter failure.
const SEEDS_MAX: u64 = 2_000;

/// The smallest number of events that counts as a flood while one is shrunk.
const FLOOD_MIN: u64 = 10_000;

/// Returns the run of a later seed that has the same problem after fewer events. Removing a fault
/// changes everything after it, so a late failure keeps many faults that are not its cause.
pub(super) fn sooner<'a, P: Process>(
    run: &Run<'a, P>,
    problem: &Problem,
    mut budget: u64,
) -> Option<Run<'a, P>> {
    let mut best: Option<Run<'a, P>> = None;
    for offset in 1..=SEEDS_MAX {
        if budget == 0 || run.is_cut_short() {
            break;
        }
        let limit = best.as_ref().unwrap_or(run).events();
        let seed = Seed(run.setup.seed.0.wrapping_add(offset));
        let setup = Setup {
            stretch: run.setup.stretch,
            ..Setup::new(seed, run.setup.version)
        };
        let mut other = Run::hunting(run.hunt, setup);
        other.advance(limit);
        budget = budget.saturating_sub(other.work());
        if other.events() < limit && other.problem().is_some_and(|it| it.is_like(problem)) {
            best = Some(other);
        }
    }
    best
}

/// Shrinks a run that has failed with `problem`, and describes the result.
pub(super) fn failure<P: Process>(
    run: &Run<'_, P>,
    problem: &Problem,
    summary: &Summary,
) -> Failure {
    let (hunt, mut setup) = (run.hunt, run.setup);
    let original = run.past_inputs();
    // A whole flood would use up the budget in a few runs, so its beginning stands for it.
    if run.is_cut_short() {
        let usual = Run::replaying(hunt, setup, Vec::new()).finish().events();
        setup.events_max = (usual * 4).clamp(FLOOD_MIN, EVENTS_MAX);
    }
    let mut shrinker = Shrinker {
        problem,
        budget: hunt.shrinking_events,
        // A candidate that has not failed by then is unlikely to, and would be no simpler.
        events_max: run.events() * 4,
    };
    let mut shrunk = shrinker.fewest(hunt, setup, original.clone());
    let mut is_minimal = shrinker.budget > 0;
    if !run.is_cut_short() {
        shrunk = shrinker.without_beginning(shrunk);
        shrunk = shrinker.without_chance(shrunk);
    } else if !Run::replaying(hunt, run.setup, shrunk.past_inputs())
        .finish()
        .is_cut_short()
    {
        (shrunk, is_minimal) = (
            Run::replaying(hunt, setup, original.clone())
                .logging()
                .finish(),
            false,
        );
    }
    let mut failure = Failure::of(&shrunk, problem, summary);
    if let Some(script) = &mut failure.script {
        script.measure(hunt, hunt.shrinking_events / 3);
    }
    (failure.inputs_before, failure.is_minimal) = (Some(original.len()), is_minimal);
    failure
}

struct Shrinker<'a> {
    problem: &'a Problem,
    /// The work that is left for all candidates, and the limit of events for each.
    budget: u64,
    events_max: u64,
}

impl Shrinker<'_> {
    fn has_failed<P: Process>(&mut self, run: &Run<'_, P>) -> bool {
        self.budget = self.budget.saturating_sub(run.work());
        run.problem().is_some_and(|it| it.is_like(self.problem))
    }

    /// Returns the logged run of as few inputs as still fail.
    fn fewest<'a, P: Process>(
        &mut self,
        hunt: &'a Hunt<P>,
        setup: Setup,
        inputs: Vec<Input<P>>,
    ) -> Run<'a, P> {
        let mut still_fails = |inputs: Vec<Input<P>>| {
            self.budget > 0 && {
                let mut candidate = Run::replaying(hunt, setup, inputs);
                candidate.advance(self.events_max);
                self.has_failed(&candidate)
            }
        };
        // Each round goes on where the last one succeeded, since the pieces before it were just needed.
        let (mut last_count, mut last_found) = (0, 0);
        let inputs = ddmin::fewest(inputs, &mut |count, make| {
            let start = if count < last_count {
                last_found.min(count)
            } else {
                0
            };
            let found = (start..count)
                .chain(0..start)
                .find(|it| still_fails(make(*it)));
            (last_count, last_found) = (count, found.unwrap_or(0));
            found
        });
        Run::replaying(hunt, setup, inputs).logging().finish()
    }

    /// Removes the first part of a run. Early faults are often needed only because they decide who
    /// leads when the real cause begins, and other random numbers can do that as well.
    fn without_beginning<'a, P: Process>(&mut self, mut best: Run<'a, P>) -> Run<'a, P> {
        let mut quarters = 3;
        while quarters > 0 && self.budget > 0 && best.problem().is_some() {
            let (script, count) = (Script::of(&best), best.past_inputs().len());
            let rest = script.without_first(script.steps.len() * quarters / 4);
            // A run that is too long to read deserves more effort.
            let events_max = if count > INPUTS_MAX {
                4 * REST_EVENTS_MAX
            } else {
                REST_EVENTS_MAX
            };
            let (mut failed, budget_left) = (None, self.budget.saturating_sub(events_max));
            for (run, _) in rest.attempts(best.hunt) {
                if self.has_failed(&run) {
                    failed = Some(run);
                    break;
                } else if self.budget <= budget_left {
                    break;
                }
            }
            match failed.map(|run| self.fewest(run.hunt, run.setup, run.past_inputs())) {
                Some(shrunk) if shrunk.past_inputs().len() < count => best = shrunk,
                _ => quarters -= 1,
            }
        }
        best
    }

    /// Replaces random delays and losses with the fates of the few messages that matter. Those say
    /// more, and do not depend on the random numbers of the network.
    fn without_chance<'a, P: Process>(&mut self, run: Run<'a, P>) -> Run<'a, P> {
        let mut inputs = run.past_inputs();
        let count = inputs.len();
        let is_random = |input: &mut Input<P>| {
            matches!(
                input,
                Input::Fault(Strike {
                    fault: Fault::Jitter { .. } | Fault::Loss { .. } | Fault::Reorder { .. },
                    ..
                })
            )
        };
        if inputs.extract_if(.., is_random).count() == 0 {
            return run;
        }
        let decided = BTreeSet::from_iter(inputs.iter().filter_map(|input| match input {
            Input::Fate(_, fate) => Some(fate.message),
            _ => None,
        }));
        let sent = run.world.messages().expect("the run keeps its log");
        // A message is listed again when its link changes, and then the last entry counts.
        let mut sent = BTreeMap::from_iter(sent.iter().map(|it| (it.name, it)));
        sent.retain(|name, it| !decided.contains(name) && it.left_at < run.healed_at());
        inputs.extend(sent.into_iter().map(|(message, sent)| {
            let fate = sent.travels.map_or(MessageFate::Lose, MessageFate::Delay);
            Input::Fate(sent.left_at, ScheduledMessage { message, fate })
        }));
        inputs.sort_by_key(Input::at);
        if !self.has_failed(&Run::replaying(run.hunt, run.setup, inputs.clone()).finish()) {
            return run;
        }
        let exact = self.fewest(run.hunt, run.setup, inputs);
        if exact.past_inputs().len() <= count.max(INPUTS_MAX) {
            exact
        } else {
            run
        }
    }
}
