//! The results of a hunt, and their text.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use seedbed_sim::{Instant, Process, RecordKind, Seed, describe};

use super::Hunt;
use super::run::{EVENTS_MAX, Logged};
use crate::node::UNNAMED;
use crate::problem;
use crate::{Hazard, Problem};

/// The number of events in the chain of causes that a failure shows.
const CAUSES_MAX: usize = 8;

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
    pub(super) inputs_before: usize,
    pub(super) is_minimal: bool,
    pub(super) configs: Vec<String>,
    pub(super) causes: Vec<String>,
}

impl Summary {
    pub(super) fn new<P: Process>(hunt: &Hunt<P>) -> Self {
        Self {
            checks: vec![0; hunt.invariants.len()],
            untried: Hazard::ALL
                .iter()
                .filter(|it| !hunt.hazards.contains(it))
                .map(|it| it.name())
                .collect(),
            ..Self::default()
        }
    }

    pub(super) fn add_gaps(&mut self, expected_kinds: &[&str]) {
        if self.requests > 0 && self.successes == 0 {
            self.gaps.push(problem::NO_SUCCESS.to_owned());
        }
        if self.requests == 0 && self.kinds.is_empty() {
            self.gaps.push(problem::NO_ACTIVITY.to_owned());
        }
        if let Some(seed) = self.cut_short.first() {
            self.gaps.push(format!("seed {seed} was cut short after {EVENTS_MAX} events; look for a storm of messages, \
                 or shorten the duration"));
        }
        for kind in expected_kinds
            .iter()
            .filter(|it| !self.kinds.contains_key(**it))
        {
            self.gaps.push(format!("`{kind}` never occurred"));
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for gap in &self.gaps {
            writeln!(f, "The hunt is undecided: {gap}.")?;
        }
        let Self {
            seeds,
            events,
            faults,
            requests,
            successes,
            ..
        } = self;
        writeln!(f, "No failure in {seeds} seeds and {events} events.")?;
        writeln!(
            f,
            "{faults} faults fired, and {successes} of {requests} requests succeeded."
        )?;
        if !self.kinds.is_empty() {
            let kinds = Vec::from_iter(
                self.kinds
                    .iter()
                    .map(|(kind, count)| format!("{kind} {count}")),
            );
            writeln!(f, "Messages and notes: {}.", kinds.join(", "))?;
        }
        if !self.untried.is_empty() {
            writeln!(f, "Not tried: {}.", self.untried.join(", "))?;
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
    pub(super) fn new(seed: Seed, problem: Problem, summary: &Summary) -> Self {
        Self {
            seed,
            problem,
            events: summary.events,
            inputs: Vec::new(),
            trace: Vec::new(),
            inputs_before: 0,
            is_minimal: true,
            configs: Vec::new(),
            causes: Vec::new(),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Seed {} fails: {}", self.seed, self.problem)?;
        let limit = if self.is_minimal {
            ""
        } else {
            " until `shrinking_events` ran out"
        };
        let inputs = format!(
            "Faults and requests, shrunk from {} to {}{limit}",
            self.inputs_before,
            self.inputs.len()
        );
        if self.inputs.is_empty() && !self.trace.is_empty() {
            writeln!(f, "\nIt fails without any fault or request.")?;
        }
        for (title, lines) in [
            ("Configurations", &self.configs),
            (&inputs, &self.inputs),
            ("The last event and its causes", &self.causes),
        ] {
            if !lines.is_empty() {
                writeln!(f, "\n{title}:\n  {}", lines.join("\n  "))?;
            }
        }
        if let Problem::Panic(_, panic) = &self.problem
            && let Some(backtrace) = &panic.backtrace
        {
            writeln!(f, "\nThe node's backtrace:\n{backtrace}")?;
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

/// Returns the chain of causes that ends in the last event. A delivery stands for its send. A node's
/// latest crash before its event counts as a cause, because it determines what the node knew.
pub(super) fn causes(log: &[Logged], names: &[String]) -> Vec<String> {
    let record = |index: usize| &log[index].heard.record;
    let crash_before = |index: usize| {
        let node = record(index).node;
        (0..index).rfind(|it| record(*it).kind == RecordKind::Crash && record(*it).node == node)
    };
    let shown: BTreeSet<usize> =
        std::iter::successors(log.len().checked_sub(1), |it| log[*it].cause())
            .filter(|it| !matches!(record(*it).kind, RecordKind::Send | RecordKind::Request))
            .take(CAUSES_MAX)
            .flat_map(|it| crash_before(it).into_iter().chain([it]))
            .collect();
    Vec::from_iter(shown.into_iter().map(|it| event_line(&log[it], names)))
}

pub(super) fn event_line(logged: &Logged, names: &[String]) -> String {
    let (record, contents) = (&logged.heard.record, &logged.contents);
    let (node, peer, detail) = (record.node, record.peer, record.detail);
    let text = match record.kind {
        RecordKind::Send => {
            let left_at = Instant::from_nanos(detail).as_millis_f64();
            format!("{node} sends to {peer}: {contents} (leaves at {left_at:.3} ms)")
        }
        RecordKind::Deliver => format!("{node} gets from {peer}: {contents}"),
        RecordKind::Invoke => format!("{node} gets request r{detail}: {contents}"),
        RecordKind::Request => format!("{node} handles r{detail}"),
        RecordKind::Reply => format!("{node} answers r{detail}: {contents}"),
        RecordKind::Timer if logged.heard.kind == UNNAMED => format!("{node}: timer"),
        RecordKind::Crash if !contents.is_empty() => {
            format!("{node} crashes, and loses {contents}")
        }
        RecordKind::Note => format!("{node} notes: {contents}"),
        _ => describe::event(record, logged.heard.kind, &|it| &names[it.index()]),
    };
    timed_line(record.at, &text)
}

pub(super) fn timed_line(at: Instant, text: &str) -> String {
    format!("{:>9.3} ms  {text}", at.as_millis_f64())
}
