//! Replays the saved failures, and then tries one seed after another.

use seedbed_sim::{Process, Seed};

use super::run::{Run, Setup};
use super::saved::Saved;
use super::script::Replay;
use super::{Failure, Hunt, Summary, determinism, shrink};
use crate::{Problem, problem};

/// The fresh seeds of a hunt.
pub(super) struct Seeds<'a> {
    pub(super) first: u64,
    pub(super) step: u64,
    /// Returns whether another seed may start, given the events that the fresh seeds have had.
    pub(super) may_go_on: &'a dyn Fn(u64) -> bool,
}

impl<P: Process> Hunt<P> {
    pub(super) fn search(
        &self,
        saved: &[Saved],
        seeds: &Seeds<'_>,
    ) -> Result<Summary, Box<Failure>> {
        let mut summary = Summary::new(self);
        // Scripts come first, because they are shrunk already.
        for saved in saved {
            if let Saved::Script { line, script, .. } = saved {
                match script.replay(self) {
                    Replay::Fails(setup, inputs) => {
                        let run = Run::replaying(self, setup, inputs).logging().finish();
                        let unknown = Problem::Nondeterminism(String::new());
                        let mut failure =
                            Failure::of(&run, run.problem().unwrap_or(&unknown), &summary);
                        failure.saved_at = Some(*line);
                        return Err(Box::new(failure));
                    }
                    Replay::Passes => summary.replayed += 1,
                    Replay::Stale(why) => summary.stale.push(format!(
                        "line {line}: the saved failure of seed {} is stale, because {why}",
                        script.seed
                    )),
                }
            }
        }
        for saved in saved {
            if let Saved::Seed(seed, strategy) = saved {
                self.try_seed(Setup::new(*seed, *strategy), true, &mut summary)?;
            }
        }
        let (mut seed, events_before) = (seeds.first, summary.events);
        while (seeds.may_go_on)(summary.events - events_before) {
            self.try_seed(Setup::new(Seed(seed), self.strategy), false, &mut summary)?;
            summary.fresh = Some((seeds.first, seed, seeds.step));
            seed = seed.wrapping_add(seeds.step);
        }
        summary.gaps = problem::untested(&self.invariants, &summary.checks);
        summary.add_gaps(&self.expected_kinds);
        Ok(summary)
    }

    fn try_seed(
        &self,
        setup: Setup,
        is_saved: bool,
        summary: &mut Summary,
    ) -> Result<(), Box<Failure>> {
        let run = Run::hunting(self, setup).finish();
        run.add_to(summary);
        // Some passing seeds are compared too, because a seed that does not repeat is worthless.
        if run.problem().is_some() || is_saved || summary.seeds.is_power_of_two() {
            determinism::check(&run)
                .map_err(|problem| Box::new(Failure::new(setup, problem, summary)))?;
        }
        let Some(problem) = run.problem() else {
            return Ok(());
        };
        // A program that is this busy without any input may only need a shorter run.
        if run.is_cut_short()
            && Run::replaying(self, setup, Vec::new())
                .finish()
                .is_cut_short()
        {
            return Ok(());
        }
        let spare_events = if is_saved {
            0
        } else {
            self.shrinking_events / 3
        };
        let sooner = shrink::sooner(&run, problem, spare_events);
        Err(Box::new(shrink::failure(
            sooner.as_ref().unwrap_or(&run),
            problem,
            summary,
        )))
    }
}
