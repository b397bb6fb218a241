//! A session and the ways to move it. It consists of the current state (`Core`), its checkpoints,
//! and a journal of the faults that the user has injected.

use std::any::Any;
use std::cell::RefCell;
use std::sync::Arc;

use seedbed_cluster::StepLog;
use seedbed_file::family::Harness;
use seedbed_file::model::{Scenario, Step};
use seedbed_search::panics;
use seedbed_sim::lockstep::Heard;
use seedbed_sim::{EventId, FaultId, Instant, Seed, TraceLevel};

use super::checkpoints::{Checkpoints, Size};
use super::core::Core;
use super::plan::Plan;
use super::view_cache::ViewCache;
use super::{Injection, judgement};

/// The maximum length, in steps, of a backward seek that is considered likely to be repeated.
const STEP_BACK_MAX: u64 = 256;

/// The approximate cost of copying a checkpoint and freeing the current state in a large cluster,
/// expressed as a number of steps.
const JUMP_STEPS_MIN: u64 = 2_048;

/// A fault that the user injected, with the step and time of the injection.
#[derive(Clone, Debug)]
struct Journal {
    step: u64,
    at: Instant,
    /// Whether time had passed since the previous step, so that all other events due by then
    /// preceded the injection.
    waited: bool,
    injection: Injection,
}

/// A run that can be inspected and moved forwards and backwards.
///
/// A *step* is the smallest unit of progress: one world event, one client operation or one fault.
/// Each injection is stored with the step that it followed, so seeking backwards and then forwards
/// reproduces the same run. An injection made after seeking backwards discards all later
/// injections.
pub struct Session {
    pub(super) plan: Arc<Plan>,
    /// The run's current state, which is shared with forks until one of them changes position.
    pub(super) core: Arc<Core>,
    checkpoints: Checkpoints<Core>,
    journal: Vec<Journal>,
    /// The view cache. Forks inherit it, because the lab seeks by forking the run.
    pub(super) view_cache: RefCell<Arc<ViewCache>>,
    /// The log of the current step. It is empty between steps, but is kept so that its buffers can
    /// be reused.
    log: StepLog,
}

impl Session {
    /// Returns the number of steps taken so far.
    pub fn position(&self) -> u64 {
        self.core.step
    }

    /// Returns the [work](Harness::work) of the run's outside program so far, if it has one.
    pub fn program_work(&self) -> u64 {
        (self.plan.scenario.family().harness()).map_or(0, Harness::work)
    }

    /// Returns the current virtual time.
    pub fn now(&self) -> Instant {
        self.core.cluster.now()
    }

    /// Returns whether the run has ended.
    pub fn is_over(&self) -> bool {
        self.core.is_over()
    }

    /// Takes one step. Returns `false` if the run is over.
    pub fn step(&mut self) -> bool {
        self.advance(Instant::NEVER)
    }

    /// Takes one step, like [`step`](Self::step), and appends the events that it records to
    /// `heard`.
    pub fn step_hearing(&mut self, heard: &mut Vec<Heard>) -> bool {
        self.step_hearing_until(Instant::NEVER, heard)
    }

    /// Like [`step_hearing`](Self::step_hearing), but takes no step that is due after `until`.
    pub fn step_hearing_until(&mut self, until: Instant, heard: &mut Vec<Heard>) -> bool {
        self.log.events = Some(std::mem::take(heard));
        let stepped = self.advance(until);
        *heard = self.log.events.take().unwrap_or_default();
        stepped
    }

    /// Runs until no events remain at or before `until`, or until the run is over.
    pub fn run_until(&mut self, until: Instant) {
        while self.advance(until) {}
        Arc::make_mut(&mut self.core).wait_until(&self.plan, until, &mut self.log);
    }

    /// Runs to the end, which includes healing and settling after the scenario's duration.
    pub fn run_to_end(&mut self) {
        let has_stops = self.plan.trace == TraceLevel::Full || !self.journal.is_empty();
        let count = if has_stops { 1 } else { u64::MAX };
        while self.advance_by(count, Instant::NEVER) {}
    }

    /// Runs until the next anomaly is found, including by the final checks. Returns `false` if the
    /// run ends without one.
    pub fn run_to_anomaly(&mut self) -> bool {
        let (before, was_over) = (self.core.anomalies.len(), self.core.is_over());
        while self.core.anomalies.len() == before {
            if !self.advance(Instant::NEVER) {
                return !was_over && judgement::has_final_violation(&self.core);
            }
        }
        true
    }

    /// Seeks forwards or backwards to just after step number `step`, or to the end of the run if
    /// that comes first.
    pub fn seek(&mut self, step: u64) {
        // Time that has passed since the step must also be rewound.
        let goes_back = step < self.core.step || (step == self.core.step && self.core.waited);
        let is_step_back = goes_back && self.core.step - step <= STEP_BACK_MAX;
        self.jump(goes_back, |core| core.step <= step);
        while self.core.step < step && self.advance(Instant::NEVER) {
            if is_step_back {
                self.checkpoints
                    .approach(self.core.step, step, || Core::clone(&self.core));
            }
        }
    }

    /// Seeks forwards or backwards to the last step at or before `at`.
    pub fn seek_time(&mut self, at: Instant) {
        // A checkpoint at exactly this instant may precede some of the steps at the same instant,
        // and those steps must still be run.
        self.jump(at < self.now(), |core| core.cluster.now() <= at);
        self.run_until(at);
    }

    /// Seeks forwards or backwards to just after the step that records `event`.
    pub fn seek_event(&mut self, event: EventId) {
        let is_before = |core: &Core| core.cluster.trace().count() < event.0;
        self.jump(!is_before(&self.core), is_before);
        while is_before(&self.core) && self.advance(Instant::NEVER) {}
    }

    /// Injects or lifts a fault at the current position. Returns the fault's ID, or the reason why
    /// the injection is invalid, such as an unknown node or a fault that has already been lifted.
    pub fn inject(&mut self, injection: Injection) -> Result<FaultId, String> {
        if self.core.is_over() {
            return Err("the run is over; go back first".to_owned());
        }
        let (step, at, waited) = (self.core.step + 1, self.now(), self.core.waited);
        let id = Arc::make_mut(&mut self.core).inject(&self.plan, &injection)?;
        // This injection invalidates all later injections and checkpoints.
        self.journal.retain(|entry| entry.step < step);
        self.checkpoints.forget_from(step);
        self.view_cache.take();
        self.journal.push(Journal {
            step,
            at,
            waited,
            injection,
        });
        Ok(id)
    }

    /// Continues the run under another scenario, without replaying it. The run is then the one that
    /// this scenario gives from its start.
    ///
    /// The scenario may differ only in its steps, faults, timed changes and duration, and only after
    /// the present. Its nodes must not be outside programs, which learn their faults when they start.
    pub fn amend(&mut self, scenario: Scenario) {
        assert!(!scenario.cluster.protocol.needs_program());
        self.plan = Arc::new(self.plan.amended(scenario));
        self.checkpoints.forget_from(self.core.step + 1);
        self.view_cache.take();
        Arc::make_mut(&mut self.core).lifecycle.follow(&self.plan);
    }

    /// Returns the seed of the run.
    pub fn seed(&self) -> Seed {
        self.plan.seed
    }

    /// Returns the reason why the run was aborted, if it was.
    pub fn broke_off(&self) -> Option<String> {
        self.core.lifecycle.broke_off()
    }

    /// Returns an independent copy of the session at the same position.
    pub fn fork(&self) -> Self {
        Self {
            plan: Arc::clone(&self.plan),
            core: Arc::clone(&self.core),
            checkpoints: self.checkpoints.clone(),
            journal: self.journal.clone(),
            view_cache: self.view_cache.clone(),
            log: self.plan.step_log(),
        }
    }

    /// Starts recording the event history that sections need, as [`Keep::Everything`](crate::Keep::Everything) does. Call
    /// this at the start of a run whose sections or report will be needed. Otherwise each request
    /// for them may have to replay the run.
    pub fn record_sections(&mut self) {
        if let Some(fork) = self.with_recorder() {
            *self = fork;
        }
    }

    /// Omits the parts of the report that a sweep does not read: a default check's violations after
    /// its first, the faults, the milestones and the waits for commits. The run, its verdicts and
    /// its measures stay the same. Call this at the start of a run.
    pub fn omit_details(&mut self) {
        let core = Arc::make_mut(&mut self.core);
        core.lifecycle.ladder.stop_at_first_violations();
        core.lifecycle.omits_details = true;
        core.leadership.omit_commit_waits();
    }

    /// Omits what [`omit_details`](Self::omit_details) does, and also what a line of a sweep file
    /// does not contain: the engines' measures, and the operations in the stories of violations.
    pub fn keep_only_line(&mut self) {
        self.omit_details();
        let lifecycle = &mut Arc::make_mut(&mut self.core).lifecycle;
        lifecycle.omits_storage = true;
        lifecycle.history.omit_stories();
    }

    pub(super) fn new(plan: Plan, planted: &dyn Any) -> Self {
        let core = Core::new(&plan, planted);
        // A run that is only needed for its report rarely seeks backwards, so a checkpoint at the
        // start is enough.
        let checkpoints = match plan.trace {
            TraceLevel::Full => Checkpoints::new(core.clone()),
            _ => Checkpoints::only(core.clone()),
        };
        Self {
            log: plan.step_log(),
            plan: Arc::new(plan),
            checkpoints,
            core: Arc::new(core),
            journal: Vec::new(),
            view_cache: RefCell::default(),
        }
    }

    /// Returns the state, for a caller that steers the run. The run can then no longer be rewound.
    pub(super) fn core_mut(&mut self) -> (&Plan, &mut Core) {
        (&self.plan, Arc::make_mut(&mut self.core))
    }

    /// Appends a step to the script of a run that has no forks or checkpoints. Returns its index.
    pub(super) fn add_step(&mut self, step: Step) -> usize {
        let plan = Arc::get_mut(&mut self.plan).expect("the run has no forks");
        plan.scenario.steps.push(step);
        plan.successors.push(Vec::new());
        plan.successors.len() - 1
    }

    /// Takes the next step, if it is due at or before `until`. If a process panics, the run ends
    /// and the panic message becomes the reason.
    fn advance(&mut self, until: Instant) -> bool {
        self.advance_by(1, until)
    }

    /// Like [`advance`](Self::advance), but takes up to `count` steps. Only the first can be an
    /// injection, and only the last can leave a checkpoint.
    fn advance_by(&mut self, count: u64, until: Instant) -> bool {
        let mut next = self.core.step + 1;
        let last = self.core.step.saturating_add(count);
        let plan = &*self.plan;
        if let Some(entry) = self.journal.iter().find(|entry| entry.step == next) {
            if entry.at > until {
                return false;
            }
            if entry.waited {
                Arc::make_mut(&mut self.core).wait_until(plan, entry.at, &mut self.log);
            }
            Arc::make_mut(&mut self.core)
                .inject(plan, &entry.injection)
                .expect("it worked the first time");
            return true;
        }
        if self.core.is_over() {
            return false;
        }
        let core = Arc::make_mut(&mut self.core);
        let stepped = panics::catch(|| {
            while core.step(plan, until, &mut self.log) {
                if next == last {
                    return true;
                }
                next += 1;
            }
            false
        });
        let stepped = stepped.unwrap_or_else(|panic| {
            core.step = next;
            let mut log = std::mem::replace(&mut self.log, plan.step_log());
            self.log.events = log.events.take();
            core.end_by_panic(plan, log, panic);
            true
        });
        if stepped {
            let core = &*self.core;
            self.checkpoints
                .pass(core.step, || (core.clone(), checkpoint_size(plan, core)));
        }
        stepped
    }

    /// Returns a fork that records sections, or `None` if this run already does or its protocol has
    /// no recorder.
    pub(super) fn with_recorder(&self) -> Option<Self> {
        if !self.core.cluster.can_start_recorder() {
            return None;
        }
        let mut core = self.restore(self.checkpoints.last(|_, _| false).1);
        core.cluster.start_recorder(self.plan.components.len());
        let mut fork = Self {
            checkpoints: Checkpoints::only(core.clone()),
            core: Arc::new(core),
            ..self.fork()
        };
        fork.seek(self.core.step);
        if self.core.is_over() {
            fork.run_to_end();
        } else if self.core.waited {
            fork.run_until(self.now());
        }
        Some(fork)
    }

    /// Returns a fork that has run to the end and recorded its sections.
    pub(super) fn recorded_to_end(&self) -> Self {
        let mut end = self.with_recorder().unwrap_or_else(|| self.fork());
        end.run_to_end();
        end
    }

    /// Restores the last checkpoint that satisfies `is_before`, if the seek goes backwards or the
    /// checkpoint is much closer to the target.
    fn jump(&mut self, goes_back: bool, is_before: impl Fn(&Core) -> bool) {
        let (_, checkpoint) = self.checkpoints.last(|_, core| is_before(core));
        if goes_back || checkpoint.step > self.core.step + JUMP_STEPS_MIN {
            self.core = Arc::new(self.restore(checkpoint));
        }
    }

    /// Copies a checkpoint, which may be older than the plan.
    fn restore(&self, checkpoint: &Core) -> Core {
        let mut core = checkpoint.clone();
        core.lifecycle.follow(&self.plan);
        core
    }
}

fn checkpoint_size(plan: &Plan, core: &Core) -> Size {
    let queued = plan.scenario.node_ids().map(|it| core.cluster.queued(it));
    Size {
        node_count: plan.names.len(),
        message_count: core.cluster.arrivals().len() + queued.sum::<usize>(),
    }
}
