#![doc = include_str!("../README.md")]
//!
//! A [`Report`] is the typed result of a run, and plain data with no references into the run. It
//! alone decides the [outcome](Report::conclusion) and the [status](Report::status). JSON and text
//! are rendered from it, and nothing reads them back. The same run always produces the same bytes.
//!
//! ```text
//!   Report ──► to_json            schema 1, a closed set of keys
//!         ├──► to_short_text      the outcome, its cause, a cure and one example
//!         ├──► to_detailed_text   every story and every table; part_text gives one part
//!         └──► to_text            the detailed text at 100 columns
//! ```
//!
//! A sweep only counts results, so its reports are not [narrated](Report::narrate). A
//! [`ChangedRun`] adds the guarantees that a change of settings fixed or broke.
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
mod diagnosis;
mod example;
mod expectations;
mod generated;
mod json;
pub mod latency;
mod leaders;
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
mod verdicts;

pub use change::ChangedRun;
pub use clients::OutageReport;
pub use conclusion::Conclusion;
pub use diagnosis::{Diagnosis, OtherCure, Reservations};
pub use expectations::{BoundFinding, CheckFinding, ExpectationReport, Fit};
pub use generated::GeneratedValues;
pub use latency::Latency;
pub use leaders::{
    CommitReport, FailoverReport, ParkedReport, VacancyReport, WaitReport, WriteWait,
};
pub use outcomes::CheckCounts;
pub use shell::with_settings;
pub use shell::{PROGRAM, replay_command, run_command, shell_word};
pub use status::{Excuse, Status};
pub use storage::{Number, StorageReport};
pub use story::StoryLine;
pub use verdicts::{CheckResult, VerdictReport, Violation, WitnessOperation};

use seedbed_checkers::bounds::{Amount, Apart};
use seedbed_checkers::checkers::workloads::{ABSENT_KEY, OTHER_VALUE};
use seedbed_checkers::checkers::{CheckId, Support};
use seedbed_checkers::history::{Completion, History, Operation};
use seedbed_checkers::measures::{self, Access, Availability, Divergence, Loss, Staleness};
use seedbed_programs::Tier;
use seedbed_text::Text;
use seedbed_view::view::{ProtocolSection, SectionView};
use serde::Serialize;

use page::Page;
use story::{Excerpt, Limits};

/// The width of [`Report::to_text`], in columns.
pub const WIDTH_DEFAULT: usize = text::COLUMNS;

/// The minimum width of a report, in columns. A smaller width is raised to this value.
pub const WIDTH_MIN: usize = 40;

/// The results of a run. All times are in virtual milliseconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Report {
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
    pub verdicts: Vec<VerdictReport>,
    /// The scenario's expectations, and whether each is met.
    pub expectations: Vec<ExpectationReport>,
    /// The latencies of acknowledged operations for each function. If there are several workloads,
    /// these are followed by an entry for each combination of workload and function.
    pub latencies: Vec<Latency>,
    /// The time that acknowledged writes spent waiting at their leader. `None` if no write was
    /// acknowledged or if leaders cannot be inspected.
    pub commits: Option<CommitReport>,
    /// The maximum lag of each follower.
    pub lag: Vec<LagReport>,
    /// The cost of each leader change.
    pub failovers: Vec<FailoverReport>,
    /// The periods in which an arbiter could not appoint a leader, and what it was waiting for.
    pub vacancies: Vec<VacancyReport>,
    /// The staleness of reads, or `None` if reads do not identify their writes.
    pub staleness: Option<Staleness>,
    /// The number and duration of the outages in which no client was served.
    pub availability: Availability,
    /// The longest outage of any load or site, for reads, writes or both.
    pub worst_outage: Option<OutageReport>,
    /// The number of acknowledged updates that are missing at the end, or `None` if the replicas did
    /// not settle.
    pub loss: Option<Loss>,
    /// The time during which the replicas had different contents. `None` if only one replica accepts
    /// writes.
    pub apart: Option<ApartReport>,
    /// The keys on which the replicas disagree at the end. `None` if there are none or if they cannot
    /// be determined.
    pub divergence: Option<Divergence>,
    /// The storage costs of each replica. Empty if replicas cannot be inspected.
    pub storage: Vec<StorageReport>,
    /// The faults that each nemesis (fault generator) injected with this seed.
    pub nemeses: Vec<NemesisReport>,
    /// The faults, in the order in which they began.
    pub faults: Vec<FaultReport>,
    /// Warnings about the reliability of the reported numbers.
    pub warnings: Vec<Text>,
    /// The number of operations that were due, but had not begun when the run ended.
    pub never_begun: u64,
    /// The sections that are specific to the protocol family, as of the end of the run.
    pub protocol_sections: Vec<ProtocolSection>,
    /// The same sections as charts, for JSON.
    pub sections: Vec<SectionView>,
    /// Whether the run has other settings than its file. It may then do better than the file expects.
    pub is_changed: bool,
    /// Whether the scenario is a script with a fault, whose refused requests may test a guarantee.
    pub is_faulty_script: bool,
    /// Sentences that summarise the generated workload. Empty if the run had no generated workload.
    pub summary: Vec<Text>,
    /// Scripted operations, faults, failovers and other milestones, in chronological order.
    pub story: Vec<StoryLine>,
    /// The availability of reads, or `None` if the run had no reads.
    pub read_availability: Option<Availability>,
    /// The availability of updates, or `None` if the run had no updates.
    pub write_availability: Option<Availability>,
    /// Paragraphs that explain why the anomaly occurred. Empty unless the caller has searched for
    /// the cause.
    pub cause: Vec<Text>,
    /// The causes and cures in brief, with one entry for each paragraph of `cause`.
    pub diagnoses: Vec<Diagnosis>,
    /// The check of a headline that was shown before any diagnosis, and that none may change.
    pub announced: Option<CheckId>,
    /// The values of the protocol's own measures.
    pub measures: Vec<(&'static str, Amount)>,
    /// Whether operations access replicated keys. Otherwise they are requests to services, for which
    /// staleness and lost updates are not defined.
    pub has_keys: bool,
    /// The number of failed operations that got a right answer, such as "not found".
    pub right_refusals: u64,
    /// The renaming that the text applies to the values written by workloads.
    pub generated_values: GeneratedValues,
    /// The first part of the replay command. By default, it starts the program that defines the
    /// scenario's protocol.
    pub program: String,
    /// The way in which an outside program ran, if the scenario has one.
    pub execution: Option<Execution>,
}

/// The way in which an outside program ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Execution {
    /// The tier.
    pub tier: Tier,
    /// Whether the same seed, program and machine give the same run again.
    pub repeatable: bool,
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
    /// Creates a report with the measures that a closed history gives. A session adds the rest.
    pub fn new(history: &History) -> Self {
        Self {
            operations: count(history),
            latencies: latency::measure(history),
            staleness: measures::staleness(history),
            availability: measures::availability(history),
            worst_outage: OutageReport::worst(history),
            program: PROGRAM.to_owned(),
            ..Self::default()
        }
    }

    /// Adds the `story`, and the facts that only a reader needs. `is_generated` returns whether an
    /// operation was issued by a generated workload.
    pub fn narrate(
        &mut self,
        history: &History,
        support: &[(&str, Support)],
        story: Vec<StoryLine>,
        is_generated: &dyn Fn(&Operation) -> bool,
    ) {
        let availability = |access: Access| {
            let was_tried = history.operations().any(|it| access.includes(it));
            was_tried.then(|| measures::availability_of(history, access))
        };
        let right_refusals = history.operations().filter(|it| is_right_refusal(it));
        self.story = story;
        self.summary = summary::sentences(self, history, self.has_keys, is_generated);
        self.right_refusals = right_refusals.count() as u64;
        self.read_availability = availability(Access::Reads);
        self.write_availability = availability(Access::Writes);
        self.add_evidence(history, support);
    }

    /// Returns the verdict of a check, or of the check with a given label.
    pub fn verdict<C: Copy>(&self, check: C) -> Option<&VerdictReport>
    where
        CheckId: PartialEq<C>,
    {
        self.verdicts.iter().find(|verdict| verdict.check == check)
    }

    /// Returns the violated check that the headline describes.
    pub fn headline_check(&self) -> Option<CheckId> {
        short::headline_verdict(self).map(|(check, _)| check)
    }

    /// Returns the main lines of the story, each with its text in a report.
    pub fn short_story(&self) -> Vec<(&StoryLine, Text)> {
        let excerpt = Excerpt::new(
            self,
            Limits {
                lines: 14,
                repetitions: 3,
            },
        );
        let lines = excerpt.shown();
        (lines.map(|it| (it, self.generated_values.render(&it.text)))).collect()
    }

    /// Returns the report as a single line of JSON, without a trailing newline.
    pub fn to_json(&self) -> String {
        json::render(self, None)
    }

    /// Returns the report as human-readable text. The text is at most 100 columns wide, has no
    /// colours, and ends with a newline.
    pub fn to_text(&self) -> String {
        self.to_detailed_text(WIDTH_DEFAULT)
    }

    /// Returns the short report, wrapped at `width` columns. It starts with the outcome. Only commands
    /// and options may exceed the width, so that they can be pasted.
    pub fn to_short_text(&self, width: usize) -> String {
        short::render(self, width, None).into_text()
    }

    /// Returns the report with every narrative and every table, wrapped at `width` columns.
    pub fn to_detailed_text(&self, width: usize) -> String {
        text::render(self, width, None).into_text()
    }

    /// Returns the short or the detailed text in three stages, which can be printed as soon as they
    /// are known: the verdict, the cause, and the rest.
    pub fn text_stages(&self, width: usize, is_detailed: bool) -> [String; 3] {
        let render = if is_detailed {
            text::render
        } else {
            short::render
        };
        render(self, width, None).into_stages()
    }

    /// Returns one part of the report with its heading, wrapped at `width` columns. `title` names a
    /// part of the detailed report, such as `Verdicts`, or is `What happened` for the top of the short one.
    /// Returns `None` if no part has this title.
    pub fn part_text(&self, title: &str, width: usize) -> Option<String> {
        if title == "What happened" {
            return Some(self.answer_text(&self.conclusion().to_string(), width));
        }
        text::render(self, width, None).part(title)
    }

    /// Returns the top of the short report: the headline under `label`, the cause, a cure and an
    /// example.
    pub fn answer_text(&self, label: &str, width: usize) -> String {
        Page::write(width, &self.generated_values, |out| {
            short::answer(out, self, label, None);
        })
        .into_text()
    }
}

/// Returns whether an operation failed because of the data, as a read of an absent key does.
pub fn is_right_refusal(operation: &Operation) -> bool {
    let is_right = |reason: &str| [ABSENT_KEY, OTHER_VALUE].contains(&reason);
    matches!(operation.completion(), Some(Completion::Fail(reason)) if is_right(reason))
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
