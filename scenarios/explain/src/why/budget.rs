//! The work that a search may do. It is counted in steps, so that the result is the same on every
//! machine.

/// A search may take this many times the steps of the whole run, and at least [`STEPS_MIN`].
const LENGTHS: u64 = 7;
const STEPS_MIN: u64 = 900_000;
/// The steps that take about as long as starting a run and checking it.
const STEPS_PER_RUN: u64 = 500;
/// The bytes of a file that take about as long to edit as one step does.
const BYTES_PER_STEP: u64 = 4;

/// The remaining steps of a search and of its current stage.
pub(super) struct Budget {
    steps_left: u64,
    /// The steps that the current stage must leave to later ones.
    reserve: u64,
    has_stopped: bool,
}

impl Budget {
    /// Returns the budget for explaining a run of `length` steps.
    pub(super) fn new(length: u64) -> Self {
        Self {
            steps_left: STEPS_MIN.max(LENGTHS * length),
            reserve: 0,
            has_stopped: false,
        }
    }

    /// Makes room for reruns of an outside program, each of whose traced calls counts as a step.
    pub(super) fn extend_for(&mut self, program_work: u64) {
        self.steps_left = self.steps_left.max(LENGTHS * program_work);
    }

    pub(super) fn steps_left(&self) -> u64 {
        self.steps_left
    }

    /// Returns whether the current stage has been refused some work.
    pub(super) fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    /// Ends the current stage.
    pub(super) fn stop(&mut self) {
        self.has_stopped = true;
    }

    /// Starts a stage that may use this share of the remaining steps.
    pub(super) fn begin_stage(&mut self, percent: u64) {
        assert!(percent <= 100, "{percent}");
        self.reserve = self.steps_left * (100 - percent) / 100;
        self.has_stopped = self.steps_left == 0;
    }

    /// Starts a stage that may make one more run of `length` steps, whatever has been spent.
    pub(super) fn begin_last_stage(&mut self, length: u64) {
        self.steps_left = self.steps_left.max(length + 2 * STEPS_PER_RUN);
        self.begin_stage(100);
    }

    /// Pays for editing a file with this text.
    pub(super) fn pay_for_editing(&mut self, text: &str) {
        self.pay_in_advance(text.len() as u64 / BYTES_PER_STEP);
    }

    /// Pays for starting a run, which the stage may then refuse.
    pub(super) fn pay_for_starting(&mut self) {
        self.pay_in_advance(STEPS_PER_RUN);
    }

    /// Pays for the steps that a run has taken. The run's result counts even if they exceed the budget.
    pub(super) fn pay_for_steps(&mut self, steps: u64) {
        self.steps_left = self.steps_left.saturating_sub(steps);
    }

    fn pay_in_advance(&mut self, steps: u64) {
        self.pay_for_steps(steps);
        self.has_stopped |= self.steps_left <= self.reserve;
    }
}
