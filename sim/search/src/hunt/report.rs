//! The results of a hunt, and their text.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use seedbed_sim::{Process, Seed, Span};

use super::log::without_idle_polls;
use super::run::{EVENTS_MAX, Run, Setup};
use super::script::Script;
use super::timers::Coverage;
use super::{Hunt, causes, trace_file};
use crate::{Hazard, Problem, problem};

/// The number of faults and requests, and of characters in a line, that a report shows.
pub(super) const INPUTS_MAX: usize = 16;
const LINE_MAX: usize = 200;

/// What a hunt without a failure has covered.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Summary {
    /// The number of seeds.
    pub seeds: u64,
    /// The number of events in all runs.
    pub events: u64,
    /// The number of faults that had an effect, including those of single messages.
    pub faults: u64,
    /// The number of requests.
    pub requests: u64,
    /// The number of requests that succeeded.
    pub successes: u64,
    /// How often each kind of message and note occurred.
    pub kinds: BTreeMap<&'static str, u64>,
    /// The reasons why the hunt is undecided. It has passed only if there are none.
    pub gaps: Vec<String>,
    /// The number of saved failures whose replays reached the situation that had failed, and passed.
    pub replayed: u64,
    /// The saved failures that no longer reach that situation, and so test nothing. This is no
    /// failure, because a fix can have the same effect.
    pub stale: Vec<String>,
    /// The kinds of message and note that stale failures need, but that the program no longer has.
    /// A new name has this effect, so it is no sign of a fix.
    pub vanished: BTreeSet<&'static str>,
    /// The simulated length of the longest run.
    pub longest_run: Span,
    pub(super) timers: BTreeMap<&'static str, Coverage>,
    pub(super) stretched_runs: u64,
    pub(super) runs_in_real_time: usize,
    /// Whether the nodes keep their timers to themselves, as async nodes do.
    has_hidden_timers: bool,
    /// The first and the last fresh seed, and the step between seeds.
    pub(super) fresh: Option<(u64, u64, u64)>,
    /// How often each invariant was tested.
    pub(super) checks: Vec<u64>,
    pub(super) cut_short: Vec<Seed>,
    untried: Vec<&'static str>,
}

/// A failing seed, and its shrunk run.
#[derive(Clone)]
#[non_exhaustive]
pub struct Failure {
    /// The seed.
    pub seed: Seed,
    /// What went wrong.
    pub problem: Problem,
    /// The number of events that the hunt ran up to the failure.
    pub events: u64,
    /// The faults and requests of the shrunk run, one on each line.
    pub inputs: Vec<String>,
    /// The events of the shrunk run, one on each line.
    pub trace: Vec<String>,
    /// The same events as a file that `seedbed draw` and `seedbed explore` open.
    pub trace_file: String,
    pub(super) setup: Setup,
    pub(super) script: Option<Script>,
    /// The line of the saved failure that this one repeats.
    pub(super) saved_at: Option<usize>,
    pub(super) inputs_before: Option<usize>,
    pub(super) is_minimal: bool,
    configs: Vec<String>,
    causes: Vec<String>,
    omitted_notes: usize,
}

impl Summary {
    pub(super) fn new<P: Process>(hunt: &Hunt<P>) -> Self {
        Self {
            checks: vec![0; hunt.invariants.len()],
            has_hidden_timers: hunt.poll.is_some(),
            untried: Hazard::ALL
                .iter()
                .filter(|it| !hunt.hazards.contains(it))
                .map(|it| it.name())
                .collect(),
            ..Self::default()
        }
    }

    /// Returns the kinds of timer that were set, but never fired.
    pub fn unfired_timers(&self) -> Vec<&'static str> {
        let unfired = self.timers.iter().filter(|(_, timer)| timer.firings == 0);
        unfired.map(|(kind, _)| *kind).collect()
    }

    pub(super) fn add_gaps<P: Process>(&mut self, hunt: &Hunt<P>) {
        if self.requests > 0 && self.successes == 0 {
            self.gaps.push(problem::NO_SUCCESS.to_owned());
        }
        if self.requests == 0 && self.kinds.is_empty() {
            self.gaps.push(problem::NO_ACTIVITY.to_owned());
        }
        if let Some(seed) = self.cut_short.first() {
            self.gaps.push(format!(
                "seed {seed} was cut short after {EVENTS_MAX} events; look for a timer that fires \
                 too often, or shorten the duration"
            ));
        }
        for kind in &hunt.expected_kinds {
            if !self.kinds.contains_key(kind) {
                self.gaps.push(format!("`{kind}` never occurred"));
            }
        }
        for (kind, timer) in &self.timers {
            if timer.is_unreached() && !hunt.ignored_timers.contains(kind) {
                self.gaps.push(format!(
                    "the timer `{kind}` was set for up to {}, and never fired; shorten it in the \
                     test, raise `events` or `duration`, or name it in `ignore_timers`",
                    rounded(timer.longest)
                ));
            }
        }
    }

    /// Writes what the seeds have reached.
    fn write_coverage(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (faults, successes, requests) = (self.faults, self.successes, self.requests);
        write!(
            f,
            "{faults} faults fired, and {successes} of {requests} requests succeeded"
        )?;
        match (100 * successes).checked_div(requests) {
            Some(percent) => writeln!(f, " ({percent}%).")?,
            None => writeln!(f, ".")?,
        }
        let kinds = self.kinds.iter().map(|(kind, count)| (*kind, *count));
        write_counts(f, "Messages and notes", kinds)?;
        let timers = self.timers.iter();
        match Vec::from_iter(timers.map(|(kind, timer)| (*kind, timer.firings)))[..] {
            // The kind of `()` is called `none`, which would read as a count.
            [("none", firings)] => writeln!(f, "Timers that fired: {firings}.")?,
            ref timers => write_counts(f, "Timers that fired", timers.iter().copied())?,
        }
        let longest = rounded(self.longest_run);
        if self.stretched_runs > 0 {
            let count = self.stretched_runs;
            writeln!(
                f,
                "Runs that were lengthened to fit the timers: {count}, to at most {longest}."
            )?;
        }
        if self.has_hidden_timers {
            writeln!(
                f,
                "The longest run lasted {longest}. The hunt cannot see longer timers of async nodes."
            )?;
        }
        if self.runs_in_real_time > 0 {
            let count = self.runs_in_real_time;
            writeln!(f, "{count} runs were the same in real time.")?;
        }
        if !self.untried.is_empty() {
            writeln!(f, "Not tried: {}.", self.untried.join(", "))?;
        }
        Ok(())
    }
}

fn rounded(span: Span) -> Span {
    if span < Span::from_secs(10) {
        Span::from_millis(span.as_nanos().div_ceil(1_000_000))
    } else {
        span.coarse()
    }
}

/// Writes a line of kinds with their counts, unless there are none.
fn write_counts<'a>(
    f: &mut fmt::Formatter<'_>,
    title: &str,
    counts: impl Iterator<Item = (&'a str, u64)>,
) -> fmt::Result {
    let counts = Vec::from_iter(counts.map(|(kind, count)| format!("{kind} {count}")));
    if counts.is_empty() {
        return Ok(());
    }
    writeln!(f, "{title}: {}.", counts.join(", "))
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for gap in &self.gaps {
            writeln!(f, "The hunt is undecided: {gap}.")?;
        }
        let Self { seeds, events, .. } = self;
        write!(f, "No failure in {seeds} seeds and {events} events")?;
        match self.fresh {
            Some((first, last, 1)) => writeln!(f, " (seeds {first} to {last}).")?,
            Some((first, last, step)) => {
                writeln!(f, " (seeds {first} to {last}, in steps of {step}).")?;
            }
            None => writeln!(f, ".")?,
        }
        if self.replayed > 0 || !self.stale.is_empty() {
            writeln!(
                f,
                "Saved failures: {} replayed and passed, {} stale.",
                self.replayed,
                self.stale.len()
            )?;
        }
        if self.seeds > 0 {
            self.write_coverage(f)?;
        }
        if self.checks.is_empty() {
            writeln!(
                f,
                "There is no invariant, so only panics and halts count as failures."
            )?;
        }
        Ok(())
    }
}

impl Failure {
    /// Describes a failure that has no run to show.
    pub(super) fn new(setup: Setup, problem: Problem, summary: &Summary) -> Self {
        Self {
            seed: setup.seed,
            problem,
            events: summary.events,
            inputs: Vec::new(),
            trace: Vec::new(),
            trace_file: String::new(),
            setup,
            script: None,
            saved_at: None,
            inputs_before: None,
            is_minimal: true,
            configs: Vec::new(),
            causes: Vec::new(),
            omitted_notes: 0,
        }
    }

    /// Describes a finished run that has kept its log. It repeats one that had the problem `expected`.
    pub(super) fn of<P: Process>(run: &Run<'_, P>, expected: &Problem, summary: &Summary) -> Self {
        let Some(problem) = run.problem() else {
            let how = format!("A run failed, but did not fail again: {expected}");
            return Self::new(run.setup, Problem::Nondeterminism(how), summary);
        };
        let (names, causes) = (run.names(), causes::of(run));
        let cause_line = |index: &usize| {
            let mark = if causes.compared.contains(index) {
                '*'
            } else {
                ' '
            };
            format!("{mark} {}", run.log()[*index].line(&names))
        };
        let configs = run
            .nodes()
            .map(|it| format!("{it}: {:?}", run.world.node_spec(it).config));
        Self {
            inputs: Vec::from_iter(run.past_inputs().iter().map(|it| it.describe(&names))),
            trace: Vec::from_iter(
                without_idle_polls(run.log())
                    .iter()
                    .map(|it| it.line(&names)),
            ),
            trace_file: trace_file::text(run, &causes),
            script: Some(Script::of(run)),
            configs: configs.filter(|_| run.hunt.tuning.is_some()).collect(),
            causes: causes.all.iter().map(cause_line).collect(),
            omitted_notes: causes.omitted_notes,
            ..Self::new(run.setup, problem.clone(), summary)
        }
    }

    fn write_inputs(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.inputs.len();
        match self.inputs_before {
            _ if self.trace.is_empty() => return Ok(()),
            _ if count == 0 => return writeln!(f, "\nIt fails without any fault or request."),
            Some(before) if self.is_minimal => {
                writeln!(f, "\nFaults and requests, shrunk from {before} to {count}:")?;
            }
            Some(before) => writeln!(
                f,
                "\nFaults and requests, shrunk from {before} to {count} until `shrinking_events` ran out:"
            )?,
            None => writeln!(f, "\nFaults and requests:")?,
        }
        let omitted = count.saturating_sub(INPUTS_MAX);
        if omitted > 0 {
            writeln!(f, "  ({omitted} earlier ones are only in the trace)")?;
        }
        self.inputs[omitted..]
            .iter()
            .try_for_each(|it| writeln!(f, "  {}", shortened(it)))
    }
}

pub(super) fn shortened(line: &str) -> String {
    match line.char_indices().nth(LINE_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Seed {} fails: {}", self.seed, self.problem)?;
        if !self.configs.is_empty() {
            writeln!(f, "\nConfigurations:")?;
            self.configs
                .iter()
                .try_for_each(|it| writeln!(f, "  {}", shortened(it)))?;
        }
        self.write_inputs(f)?;
        if !self.causes.is_empty() {
            let has_mark = self.causes.iter().any(|it| it.starts_with('*'));
            let legend = if has_mark {
                " (the invariant compared the last with those marked *)"
            } else {
                ""
            };
            writeln!(f, "\nThe events that led to it{legend}:")?;
            self.causes
                .iter()
                .try_for_each(|it| writeln!(f, "{}", shortened(it)))?;
            if self.omitted_notes > 0 {
                let omitted = self.omitted_notes;
                writeln!(f, "  (earlier notes that are only in the trace: {omitted})")?;
            }
        }
        if let Problem::Panic(_, panic) = &self.problem
            && let Some(backtrace) = &panic.backtrace
        {
            // The rest is the simulator and the test harness.
            let backtrace = backtrace.to_string();
            let own = backtrace
                .lines()
                .take_while(|it| !it.contains("seedbed_sim::world"));
            writeln!(
                f,
                "\nThe node's backtrace:\n{}",
                Vec::from_iter(own).join("\n")
            )?;
        }
        Ok(())
    }
}

/// Shows the report, so that `unwrap` and `?` in a test print it.
impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Failure {}
