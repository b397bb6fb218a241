#![doc = include_str!("../README.md")]
//!
//! A session supplies its [`RunFacts`]. [`Report::new`] computes all counts, measures and
//! descriptions once, and [`Report::to_json`] and [`Report::to_text`] only format them. A report is
//! plain data with no references into the run. The same run always produces the same bytes.
//!
//! ```text
//!   RunFacts ──► Report ──► to_json            schema 1, a closed set of keys
//!                      ├──► to_short_text      the outcome, its cause, a cure and one example
//!                      ├──► to_detailed_text   every story and every table; part_text gives one part
//!                      └──► to_text            the detailed text at 100 columns
//! ```
//!
//! A [`NarratedReport`] adds a narrative of the run (its *story*), which the session derives, and
//! separate availability figures for reads and writes. All text is rendered from that type, and a
//! plain [`Report`] is treated as having an empty story. A [`ChangedRun`] adds the guarantees that
//! a change of settings fixed or broke.
//!
//! Latencies are measured from when the workload *intended* an operation to start. A client that
//! waits for a slow response therefore does not hide the delay of its next operation (Gil Tene's
//! "coordinated omission"). Only acknowledged operations are included, and their percentiles
//! are rounded up to three significant digits, but never above the maximum.
#![allow(
    missing_docs,
    reason = "many items are public only for other crates of the workspace"
)]

mod change;
pub mod clients;
mod conclusion;
mod example;
pub mod expectations;
mod facts;
mod generated;
pub mod latency;
mod leaders;
mod narrated;
pub mod outcomes;
mod page;
pub mod roles;
mod sections;
mod shell;
mod short;
pub mod status;
mod storage;
mod story;
mod summary;
#[cfg(test)]
mod tests;
pub mod text;
mod times;

pub use change::ChangedRun;
pub use clients::OutageReport;
pub use conclusion::{BETTER_THAN_THE_BOUND, Conclusion, RUNS_TO_ITS_END};
pub use facts::{CommitFacts, ExpectationFact, FaultFact, RunFacts, WriteWait};
pub use generated::GeneratedValues;
pub use latency::Latency;
pub use leaders::{CommitReport, FailoverReport, ParkedReport, VacancyReport, WaitReport};
pub use narrated::{Diagnosis, Execution, NarratedReport, OtherCure};
pub use outcomes::CheckCounts;
pub use shell::with_settings;
pub use shell::{PROGRAM, replay_command, run_command, shell_word};
pub use status::{Excuse, Status};
pub use storage::{Number, StorageReport};
pub use story::StoryLine;

use seedbed_checkers::bounds::Apart;
use seedbed_checkers::checkers::{Coverage, Judgement, NullRead, Verdict, Witness};
use seedbed_checkers::history::{Completion, History, Operation, OperationId};
use seedbed_checkers::measures::{self, Availability, Divergence, Loss, Staleness};
use seedbed_sim::Instant;
use seedbed_view::view::SectionView;
use serde::Serialize;

/// The version of the JSON format.
pub const SCHEMA: u32 = 1;

/// The width of [`Report::to_text`], in columns.
pub const WIDTH_DEFAULT: usize = text::COLUMNS;

/// The minimum width of a report, in columns. A smaller width is raised to this value.
pub const WIDTH_MIN: usize = 40;

/// The results of a run. All times are in virtual milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Report {
    /// The version of the format, which is 1.
    pub schema: u32,
    /// The scenario's catalog name or file name.
    pub scenario: String,
    /// The scenario's title.
    pub title: String,
    /// The course chapter that the scenario belongs to. May be empty.
    pub chapter: String,
    /// A description of what the scenario teaches. May be empty.
    pub teaches: String,
    /// The seed of the run.
    pub seed: u64,
    /// The digest of the trace, as 16 hexadecimal digits.
    pub digest: String,
    /// The number of events in the trace.
    pub events: u64,
    /// The virtual time at the end of the run.
    pub virtual_ms: f64,
    /// The reason why the run ended.
    pub ended: String,
    /// The number of operations with each outcome.
    pub operations: OperationCounts,
    /// The checkers' verdicts.
    #[serde(serialize_with = "outcomes::serialize")]
    pub verdicts: Vec<VerdictReport>,
    /// The scenario's expectations, and whether each is met.
    pub expectations: Vec<ExpectationReport>,
    /// The latencies of acknowledged operations for each function. If there are several workloads,
    /// these are followed by an entry for each combination of workload and function.
    pub latencies: Vec<Latency>,
    /// The time that acknowledged writes spent waiting at their leader. Omitted if no write was
    /// acknowledged or if leaders cannot be inspected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commits: Option<CommitReport>,
    /// The maximum lag of each follower.
    pub lag: Vec<LagReport>,
    /// The cost of each leader change. Omitted if the leader never changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failovers: Vec<FailoverReport>,
    /// The periods in which an arbiter could not appoint a leader, and what it was waiting for.
    /// Omitted if there were none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub vacancies: Vec<VacancyReport>,
    /// The staleness of reads, or null if reads do not identify their writes.
    pub staleness: Option<Staleness>,
    /// The number and duration of the outages in which no client was served.
    pub availability: Availability,
    /// The longest outage of any load or site, for reads, writes or both. Omitted if there was none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub worst_outage: Option<OutageReport>,
    /// The number of acknowledged updates that are missing at the end, or null if the replicas did
    /// not settle.
    pub loss: Option<Loss>,
    /// The time during which the replicas had different contents. Omitted if only one replica
    /// accepts writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub apart: Option<ApartReport>,
    /// The keys on which the replicas disagree at the end. Omitted if there are none or if they
    /// cannot be determined.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub divergence: Option<Divergence>,
    /// The storage costs of each replica. Omitted if replicas cannot be inspected.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub storage: Vec<StorageReport>,
    /// The faults that each nemesis (fault generator) injected with this seed. Omitted if the
    /// scenario has no nemesis.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nemeses: Vec<NemesisReport>,
    /// The faults, in the order in which they began.
    pub faults: Vec<FaultReport>,
    /// Warnings about the reliability of the reported numbers.
    pub warnings: Vec<String>,
    /// The number of operations that were due, but had not begun when the run ended.
    #[serde(skip)]
    pub never_begun: u64,
    /// The sections that are specific to the protocol family, as of the end of the run. Omitted if
    /// there are none.
    #[serde(
        skip_serializing_if = "Vec::is_empty",
        serialize_with = "sections::serialize"
    )]
    pub sections: Vec<SectionView>,
    /// Whether the run has other settings than its file. It may then do better than the file expects.
    #[serde(skip)]
    pub is_changed: bool,
    /// Whether the scenario is a script with a fault, whose refused requests may test a guarantee.
    #[serde(skip)]
    pub is_faulty_script: bool,
}

/// Statistics on the periods in which the replicas had different contents.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct ApartReport {
    /// The number of periods in which the replicas differed.
    pub times: u64,
    /// The duration of the longest period, in milliseconds.
    pub longest_ms: f64,
    /// The total duration of all periods, in milliseconds.
    pub total_ms: f64,
}

impl ApartReport {
    /// Creates a report from the measurements.
    pub fn new(apart: Apart) -> Self {
        Self {
            times: apart.times,
            longest_ms: apart.longest.as_millis_f64(),
            total_ms: apart.total.as_millis_f64(),
        }
    }
}

/// The number of operations with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct OperationCounts {
    /// The number of acknowledged operations.
    pub ok: u64,
    /// The number of operations that certainly had no effect.
    pub fail: u64,
    /// The number of operations with an unknown outcome.
    pub info: u64,
}

/// The verdict of one checker.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct VerdictReport {
    /// The checker's name and the parameters with which it was requested, such as
    /// `bounded-staleness (versions 2)`.
    pub check: String,
    /// Whether the checker found no violation, or `None` if it reached no verdict. JSON has the
    /// [`outcome`](Self::outcome) instead, which is also `None` for an untested check.
    pub holds: Option<bool>,
    /// The reason why the guarantee was not checked, or null if it was.
    pub reason: Option<String>,
    /// Whether the checker ran but could not decide, for example because its budget ran out.
    /// Omitted if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub undecided: bool,
    /// The reason why a violation need not fail the run.
    #[serde(skip)]
    pub excuse: Option<Excuse>,
    /// The number of violations found.
    pub violations: u64,
    /// The time at which the first violation became visible.
    pub at_ms: Option<f64>,
    /// A one-line summary of the first violation. Empty if there is no violation.
    pub summary: String,
    /// The narrative of the first violation, one line per element.
    pub story: Vec<String>,
    /// The operations that prove the first violation, in order of invocation.
    pub witness: Vec<WitnessOperation>,
    /// The trace events that correspond to the witness's operations.
    pub witness_events: Vec<u64>,
}

/// One of the operations that prove a violation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct WitnessOperation {
    /// The process that invoked the operation.
    pub process: u32,
    /// The session that the operation belongs to.
    pub session: u32,
    /// The user who invoked the operation.
    pub user: String,
    /// The operation's function: `read`, `write` or `delete`.
    pub f: String,
    /// The key that the operation accessed.
    pub key: String,
    /// The value that was written or read, or null if the key was absent.
    pub value: Option<String>,
    /// The operation's outcome: `ok`, `fail` or `info`.
    pub r#type: String,
    /// The time at which the operation was invoked.
    pub invoked_ms: f64,
    /// The time at which the operation completed, or null if it never did.
    pub completed_ms: Option<f64>,
    /// The replica that responded, if any.
    pub node: Option<String>,
    /// The trace event of the invocation.
    pub invoked_event: u64,
    /// The trace event of the completion.
    pub completed_event: Option<u64>,
}

/// An expectation of the scenario, and its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ExpectationReport {
    /// The text of the expectation, such as `read-your-writes-in-real-time is violated`.
    pub expect: String,
    /// Whether the expectation is met, or null if it cannot be checked.
    pub met: Option<bool>,
    /// A description of the actual result. May be empty.
    pub found: String,
    /// The measured value. Omitted unless the expectation is numeric.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured: Option<String>,
}

/// An earlier name of [`LagReport`].
#[deprecated(note = "use `LagReport`, in which `follower` is `node` and `time_max` is `ms_max`")]
pub type LagFact = LagReport;

/// An earlier name of [`NemesisReport`].
#[deprecated(note = "use `NemesisReport`")]
pub type NemesisFact = NemesisReport;

/// The maximum lag of one follower.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LagReport {
    /// The name of the follower.
    pub node: String,
    /// The largest number of log entries that the follower was missing.
    pub entries_max: u64,
    /// The largest total size of the log entries that the follower was missing, in bytes.
    pub bytes_max: u64,
    /// The longest time for which the leader held an entry that the follower was missing.
    pub ms_max: f64,
}

/// The faults that one nemesis (fault generator) injected with this seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NemesisReport {
    /// The name of the nemesis.
    pub name: String,
    /// The kinds of fault that were enabled.
    pub kinds: Vec<&'static str>,
    /// The average number of faults started per minute.
    pub per_minute: u32,
    /// The number of faults that started or were scheduled to start.
    pub faults: usize,
}

/// A fault and the period in which it was active.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct FaultReport {
    /// A description of the fault, such as `crash f2`.
    pub fault: String,
    /// The time at which the fault began.
    pub from_ms: f64,
    /// The time at which the fault was lifted, or null if it lasted until the end of the run.
    pub to_ms: Option<f64>,
}

impl Report {
    /// Computes the report from the facts of a run.
    pub fn new(facts: RunFacts) -> Self {
        let history = &facts.history;
        let coverage = Coverage::of(history, NullRead::Initial);
        Self {
            schema: SCHEMA,
            digest: format!("{:016x}", facts.digest),
            events: facts.events,
            virtual_ms: facts.ended_at.as_millis_f64(),
            operations: count(history),
            verdicts: facts
                .verdicts
                .iter()
                .enumerate()
                .map(|(index, verdict)| VerdictReport {
                    excuse: facts.excuses.get(index).copied().flatten(),
                    ..VerdictReport::new(history, verdict, &coverage)
                })
                .collect(),
            latencies: latency::measure(history),
            commits: CommitReport::new(&facts.commits),
            lag: facts.lag,
            failovers: facts.failovers.iter().map(FailoverReport::new).collect(),
            vacancies: Vec::new(),
            apart: None,
            staleness: measures::staleness(history),
            availability: measures::availability(history),
            worst_outage: OutageReport::worst(history),
            loss: facts.loss,
            divergence: facts.divergence.filter(|it| it.keys > 0),
            storage: facts.storage.iter().map(StorageReport::new).collect(),
            nemeses: facts.nemeses,
            faults: facts.faults.iter().map(FaultReport::new).collect(),
            expectations: facts
                .expectations
                .into_iter()
                .map(ExpectationReport::new)
                .collect(),
            scenario: facts.scenario,
            title: facts.title,
            chapter: facts.chapter,
            teaches: facts.teaches,
            seed: facts.seed,
            ended: facts.ended,
            warnings: facts.warnings,
            never_begun: 0,
            sections: Vec::new(),
            is_changed: false,
            is_faulty_script: facts.is_faulty_script,
        }
    }

    /// Returns the report as a single line of JSON, without a trailing newline.
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a report holds only numbers, strings and lists")
    }

    /// Returns the report as human-readable text. The text is at most 100 columns wide, has no
    /// colours, and ends with a newline.
    pub fn to_text(&self) -> String {
        self.to_detailed_text(WIDTH_DEFAULT)
    }

    /// Returns the short report, wrapped at `width` columns. It starts with the outcome. Only commands
    /// and options may exceed the width, so that they can be pasted.
    pub fn to_short_text(&self, width: usize) -> String {
        NarratedReport::from(self.clone()).to_short_text(width)
    }

    /// Returns the report with every narrative and every table, wrapped at `width` columns.
    pub fn to_detailed_text(&self, width: usize) -> String {
        NarratedReport::from(self.clone()).to_detailed_text(width)
    }

    /// Returns one part of the report with its heading, wrapped at `width` columns. `title` names a
    /// part of the detailed report, such as `Verdicts`, or is `What happened` for the top of the short one.
    /// Returns `None` if no part has this title.
    pub fn part_text(&self, title: &str, width: usize) -> Option<String> {
        NarratedReport::from(self.clone()).part_text(title, width)
    }
}

impl VerdictReport {
    fn new(history: &History, verdict: &Verdict, coverage: &Coverage) -> Self {
        let mut report = Self {
            check: verdict.label(),
            holds: verdict.holds(),
            reason: None,
            undecided: matches!(verdict.judgement, Judgement::Undecided(_)),
            excuse: None,
            violations: 0,
            at_ms: None,
            summary: String::new(),
            story: Vec::new(),
            witness: Vec::new(),
            witness_events: Vec::new(),
        };
        match &verdict.judgement {
            // An invariant needs no operations, and the run says whether anything tested it.
            Judgement::Holds if seedbed_checkers::checkers::invariants::includes(verdict.check) => {
            }
            Judgement::Holds => report.reason = coverage.untested(verdict.check).map(str::to_owned),
            Judgement::NotJudged(reason) | Judgement::Undecided(reason) => {
                report.reason = Some(reason.clone());
            }
            Judgement::Violated { first, count } => report.tell(history, first, *count),
        }
        report
    }

    fn tell(&mut self, history: &History, witness: &Witness, count: u64) {
        self.violations = count;
        self.at_ms = Some(witness.at.as_millis_f64());
        self.summary.clone_from(&witness.summary);
        self.story.clone_from(&witness.story);
        self.witness = witness
            .operations
            .iter()
            .map(|&id| WitnessOperation::new(history, id))
            .collect();
        self.witness_events = witness.events.iter().map(|event| event.0).collect();
    }
}

impl WitnessOperation {
    fn new(history: &History, id: OperationId) -> Self {
        let operation = history.operation(id);
        let completed = operation.completed.as_ref();
        Self {
            process: operation.process.0,
            session: operation.session.0,
            user: operation.user.to_string(),
            f: operation.function.name().to_owned(),
            key: operation.key.to_string(),
            value: value(operation),
            r#type: operation
                .completion()
                .map_or("info", Completion::name)
                .to_owned(),
            invoked_ms: operation.invoked_at.as_millis_f64(),
            completed_ms: completed.map(|c| c.at.as_millis_f64()),
            node: completed
                .and_then(|c| c.replica.as_ref())
                .map(ToString::to_string),
            invoked_event: operation.invoked_by.0,
            completed_event: completed.map(|c| c.by.0),
        }
    }
}

impl ExpectationReport {
    fn new(fact: ExpectationFact) -> Self {
        Self {
            expect: fact.text,
            met: fact.met,
            found: fact.found,
            measured: fact.measured,
        }
    }
}

impl FaultReport {
    fn new(fact: &FaultFact) -> Self {
        Self {
            fault: fact.what.clone(),
            from_ms: fact.from.as_millis_f64(),
            to_ms: fact.to.map(Instant::as_millis_f64),
        }
    }
}

fn value(operation: &Operation) -> Option<String> {
    operation
        .written()
        .or_else(|| operation.returned())
        .map(ToString::to_string)
}

fn count(history: &History) -> OperationCounts {
    let mut counts = OperationCounts::default();
    for operation in history.operations() {
        match operation.completion() {
            Some(Completion::Ok(_)) => counts.ok += 1,
            Some(Completion::Fail(_)) => counts.fail += 1,
            Some(Completion::Info(_)) | None => counts.info += 1,
        }
    }
    counts
}
