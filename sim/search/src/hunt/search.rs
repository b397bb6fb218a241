//! Replays the saved failures, and then tries one seed after another.

use seedbed_sim::{Instant, Process, Seed};

use super::real_time::RealTime;
use super::replay::Replay;
use super::run::{Run, Setup};
use super::saved::Saved;
use super::timers::{is_worth_a_run, stretch_max};
use super::{Failure, Hunt, Summary, determinism, shrink};
use crate::strategy::Version;
use crate::{Problem, problem};

/// The number of events that the second half of a stretched run may have without any input.
const IDLE_EVENTS_MAX: u64 = 60_000;

/// The fresh seeds of a hunt.
pub(super) struct Seeds<'a> {
    pub(super) first: u64,
    pub(super) step: u64,
    /// Returns whether another seed may start, given the events that the fresh seeds have had.
    pub(super) may_go_on: &'a dyn Fn(u64) -> bool,
    /// Learns of a failure before it is shrunk.
    pub(super) announce: &'a dyn Fn(Seed, &Problem),
}

/// A hunt that is in progress.
struct Search<'a, P: Process> {
    hunt: &'a Hunt<P>,
    seeds: &'a Seeds<'a>,
    summary: Summary,
    real_time: RealTime<'a, P>,
    /// The part of the summary's events that stretched runs have had.
    stretched_events: u64,
}

impl<P: Process> Hunt<P> {
    pub(super) fn search(
        &self,
        saved: &[Saved],
        seeds: &Seeds<'_>,
    ) -> Result<Summary, Box<Failure>> {
        let mut search = Search {
            hunt: self,
            seeds,
            summary: Summary::new(self),
            real_time: RealTime::new(self),
            stretched_events: 0,
        };
        // Scripts come first, because they are shrunk already.
        let has_replay_checked = search.replay_scripts(saved)?;
        for saved in saved {
            if let Saved::Seed(run) = saved {
                search.try_seed(run.setup(self), true)?;
            }
        }
        let (mut seed, events_before) = (seeds.first, search.summary.events);
        while (seeds.may_go_on)(search.summary.events - events_before) {
            search.try_seed(Setup::new(Seed(seed), Version::CURRENT), false)?;
            search.summary.fresh = Some((seeds.first, seed, seeds.step));
            seed = seed.wrapping_add(seeds.step);
        }
        let mut summary = search.summary;
        search.real_time.finish(&mut summary)?;
        // A hunt without any seed is a regression test, which claims no more than its replays show.
        if summary.seeds > 0 || !has_replay_checked {
            summary.gaps = problem::untested(&self.invariants, &summary.checks);
            summary.add_gaps(self);
        }
        Ok(summary)
    }
}

impl<'a, P: Process> Search<'a, P> {
    /// Returns whether a script has passed, and has given the invariants something to check.
    fn replay_scripts(&mut self, saved: &[Saved]) -> Result<bool, Box<Failure>> {
        let mut has_checked = false;
        for saved in saved {
            let Saved::Script { line, script, .. } = saved else {
                continue;
            };
            let name = format!("line {line}: the saved failure of seed {}", script.seed);
            match script.replay(self.hunt) {
                Replay::Fails(setup, inputs) => {
                    let run = Run::replaying(self.hunt, setup, inputs).logging().finish();
                    let unknown = Problem::Nondeterminism(String::new());
                    let problem = run.problem().unwrap_or(&unknown);
                    let mut failure = Failure::of(&run, problem, &self.summary);
                    failure.saved_at = Some(*line);
                    return Err(Box::new(failure));
                }
                Replay::Passes { checks } => {
                    self.summary.replayed += 1;
                    has_checked |= checks > 0 || self.hunt.invariants.is_empty();
                }
                Replay::Stale(why) => {
                    let warning = format!("{name} is stale, because {why}");
                    self.summary.stale.push(warning);
                }
                Replay::Vanished(kinds) => {
                    let quoted = Vec::from_iter(kinds.iter().map(|kind| format!("`{}`", kind.0)));
                    self.summary.stale.push(format!(
                        "{name} needs {}, which has vanished from the program. That does not show \
                         that the bug is fixed: write the new name in the file, or delete the failure",
                        quoted.join(" and ")
                    ));
                    let names = kinds.iter().map(|kind| kind.0);
                    self.summary.vanished.extend(names);
                }
            }
        }
        Ok(has_checked)
    }

    /// Runs a seed, and runs it again with each stretch that its timers need.
    fn try_seed(&mut self, setup: Setup, is_saved: bool) -> Result<(), Box<Failure>> {
        self.summary.seeds += 1;
        let mut run = self.try_run(setup, is_saved)?;
        self.real_time.repeat(&run);
        self.real_time.catch_up();

        // Long runs are costly, so they get a third of the events. A run in which no request has
        // succeeded has tested so little that it always gets another.
        let has_budget = 3 * self.stretched_events <= self.summary.events;
        let was_useless = run.watcher.requests > 0 && run.watcher.successes == 0;
        if setup.version != Version::CURRENT || !(has_budget || was_useless || is_saved) {
            return Ok(());
        }
        // A long run can reveal further timers. Each kind is fitted once, because a timer that backs
        // off is longer in every longer run.
        let mut fitted = self.hunt.ignored_timers.clone();
        while let Some(stretch) = self.next_stretch(&run, &mut fitted) {
            run = self.try_run(Setup { stretch, ..setup }, is_saved)?;
            self.stretched_events += run.events();
        }
        Ok(())
    }

    /// Returns the stretch for the shortest kind of timer that `run` was too short for, and that a
    /// run can afford.
    fn next_stretch(&self, run: &Run<'a, P>, fitted: &mut Vec<&'static str>) -> Option<u64> {
        let mut needs = run.watcher.timers.needs(self.hunt.duration);
        needs.retain(|need| !fitted.contains(&need.kind.0));
        if needs.is_empty() || run.is_cut_short() {
            return None;
        }
        // Heartbeats cost events in proportion to the length, but starting up, faults and requests
        // do not. The second half of a run without any input shows their cost.
        let whole = Setup::whole(run.setup.seed, run.setup.version);
        let mut idle = Run::replaying(self.hunt, whole, Vec::new());
        let middle = Instant::from_nanos(self.hunt.duration.as_nanos() / 2);
        idle.advance_while(|idle| idle.world.next_event_at().is_some_and(|at| at < middle));
        let first_half = idle.work();
        let rate = idle.finish().work() - first_half;
        let longest = stretch_max(self.hunt.duration);
        let affordable = IDLE_EVENTS_MAX
            .checked_div(rate)
            .unwrap_or(longest)
            .min(longest);
        for need in needs {
            fitted.push(need.kind.0);
            let stretch = need.stretch.min(affordable);
            if stretch >= need.stretch_min && is_worth_a_run(stretch, run.setup.stretch) {
                return Some(stretch);
            }
        }
        None
    }

    fn try_run(&mut self, setup: Setup, is_saved: bool) -> Result<Run<'a, P>, Box<Failure>> {
        let (hunt, summary) = (self.hunt, &mut self.summary);
        let run = Run::hunting(hunt, setup).finish();
        run.add_to(summary);
        // The hunt itself has made such a run long, so many events are no fault of the program.
        if setup.stretch > 1 && matches!(run.problem(), None | Some(Problem::Flood(_))) {
            return Ok(run);
        }
        // Some passing seeds are compared too, because a seed that does not repeat is worthless.
        if run.problem().is_some() || is_saved || summary.seeds.is_power_of_two() {
            determinism::check(&run)
                .map_err(|problem| Box::new(Failure::new(setup, problem, summary)))?;
        }
        let Some(problem) = run.problem() else {
            return Ok(run);
        };
        // A program that is this busy without any input may only need a shorter run.
        if run.is_cut_short()
            && Run::replaying(hunt, setup, Vec::new())
                .finish()
                .is_cut_short()
        {
            return Ok(run);
        }
        (self.seeds.announce)(setup.seed, problem);
        let spare_events = if is_saved {
            0
        } else {
            hunt.shrinking_events / 3
        };
        let sooner = shrink::sooner(&run, problem, spare_events);
        Err(Box::new(shrink::failure(
            sooner.as_ref().unwrap_or(&run),
            problem,
            summary,
        )))
    }
}
