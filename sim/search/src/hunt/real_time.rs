//! Reveals a program that reads a real clock.
//!
//! Ten simulated seconds pass in a few real milliseconds, so a lease that is measured with
//! `std::time::Instant` never expires, and two such runs agree with each other. A few runs are
//! therefore repeated no faster than real time. They must be the same as the fast ones.
//!
//! These runs advance between the seeds of the hunt, so only a short hunt has to wait for them.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the clock decides only when events are handled, and not what happens in them"
)]

use std::time::{Duration, Instant as RealInstant};

use seedbed_sim::{Instant, Process, Span};

use super::determinism::difference;
use super::run::{Input, Run, Setup};
use super::{Failure, Hunt, Summary};
use crate::Problem;

/// The number of runs that are repeated.
const RUNS: usize = 4;

/// The real time between two steps while the hunt waits.
const STEP: Duration = Duration::from_millis(10);

pub(super) struct RealTime<'a, P: Process> {
    hunt: &'a Hunt<P>,
    runs: Vec<Paced<'a, P>>,
}

struct Paced<'a, P: Process> {
    fast: Run<'a, P>,
    slow: Run<'a, P>,
    started_at: RealInstant,
}

impl<'a, P: Process> RealTime<'a, P> {
    pub(super) fn new(hunt: &'a Hunt<P>) -> Self {
        Self {
            hunt,
            runs: Vec::new(),
        }
    }

    /// Begins to repeat a run, unless there are enough of them.
    pub(super) fn repeat(&mut self, run: &Run<'a, P>) {
        if self.hunt.real_time == Span::ZERO || self.runs.len() >= RUNS || run.is_cut_short() {
            return;
        }
        let inputs = run.past_inputs();
        // Crashes may keep every node young, so the first run has only its requests.
        if self.runs.is_empty() {
            let mut requests = inputs.clone();
            requests.retain(|input| matches!(input, Input::Request { .. }));
            self.begin(Setup::whole(run.setup.seed, run.setup.version), &requests);
        }
        self.begin(run.setup, &inputs);
    }

    fn begin(&mut self, setup: Setup, inputs: &[Input<P>]) {
        let start = || Run::replaying(self.hunt, setup, inputs.to_vec()).logging();
        self.runs.push(Paced {
            fast: start().finish(),
            slow: start(),
            started_at: RealInstant::now(),
        });
    }

    /// Advances the runs to the present, and returns whether one of them has to wait for more time.
    pub(super) fn catch_up(&mut self) -> bool {
        let mut is_waiting = false;
        for paced in &mut self.runs {
            let elapsed = Span::from_nanos(paced.started_at.elapsed().as_nanos() as u64);
            let present = Instant::ZERO + elapsed;
            let can_go_on = paced.slow.advance_while(|run| run.world.now() < present);
            is_waiting |= can_go_on && elapsed < self.hunt.real_time;
        }
        is_waiting
    }

    /// Waits for the runs, and compares each with its fast twin.
    pub(super) fn finish(mut self, summary: &mut Summary) -> Result<(), Box<Failure>> {
        while self.catch_up() {
            std::thread::sleep(STEP);
        }
        summary.runs_in_real_time = self.runs.len();
        for Paced { fast, slow, .. } in self.runs {
            if let Some(events) = difference(&fast, &slow.finish()) {
                let problem = Problem::RealClock(events);
                return Err(Box::new(Failure::new(fast.setup, problem, summary)));
            }
        }
        Ok(())
    }
}
