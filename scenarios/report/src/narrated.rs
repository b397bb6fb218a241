//! A report together with a narrative of its run.

use std::collections::BTreeMap;
use std::ops::Deref;

use seedbed_checkers::bounds::{Amount, Unit};
use seedbed_checkers::checkers::workloads::{ABSENT_KEY, OTHER_VALUE};
use seedbed_checkers::history::{Completion, History, Operation};
use seedbed_checkers::measures::{Access, Availability, availability_of};
use seedbed_programs::Tier;
use seedbed_view::view::ProtocolSection;
use serde::Serialize;

use super::page::Page;
use super::story::{Excerpt, Limits};
use super::{
    CheckCounts, Conclusion, GeneratedValues, Report, StoryLine, VerdictReport, WIDTH_DEFAULT,
    sections, short, summary, text,
};

/// A [`Report`] with an account of what happened, as printed by `seedbed run`. A session creates
/// it with `narrated_report`.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct NarratedReport {
    /// The verdicts and the measures.
    pub report: Report,
    /// Sentences that summarise the generated workload. Empty if the run had no generated workload.
    pub summary: Vec<String>,
    /// Scripted operations, faults, failovers and other milestones, in chronological order.
    pub story: Vec<StoryLine>,
    /// The availability of reads, or `None` if the run had no reads.
    pub read_availability: Option<Availability>,
    /// The availability of updates, or `None` if the run had no updates.
    pub write_availability: Option<Availability>,
    /// Paragraphs that explain why the anomaly occurred. Empty unless the caller has searched for
    /// the cause.
    pub cause: Vec<String>,
    /// The causes and cures in brief, with one entry for each paragraph of `cause`.
    #[doc(hidden)]
    pub diagnoses: Vec<Diagnosis>,
    /// The values of the protocol's own measures.
    #[doc(hidden)]
    pub measures: Vec<(&'static str, Amount)>,
    /// The evidence for each guarantee that holds, such as `12 reads`.
    #[doc(hidden)]
    pub evidence: BTreeMap<String, String>,
    /// Whether operations access replicated keys. Otherwise they are requests to services, for which
    /// staleness and lost updates are not defined.
    pub(crate) has_keys: bool,
    /// The number of failed operations that got a right answer, such as "not found".
    pub(crate) right_refusals: u64,
    /// The renaming that the text applies to the values written by workloads.
    #[doc(hidden)]
    pub generated_values: GeneratedValues,
    /// The sections shown in the text. [`Report::sections`] holds the same sections as charts.
    pub protocol_sections: Vec<ProtocolSection>,
    /// The first part of the replay command. By default, it starts the program that defines the
    /// scenario's protocol.
    pub program: &'static str,
    /// The way in which an outside program ran, if the scenario has one.
    pub execution: Option<Execution>,
}

/// The cause of one kind of incident, and a cure that a rerun has confirmed.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[non_exhaustive]
#[doc(hidden)]
pub struct Diagnosis {
    /// The name of the anomaly, such as `stale read`.
    pub anomaly: String,
    /// The checks that it violates, or would violate if the file expected them to hold.
    pub checks: Vec<String>,
    /// The mechanism, and the faults that it needs.
    pub cause: String,
    /// The values of `--set` that cure it.
    pub cure: Vec<String>,
    /// What the cure is and costs. May be empty if there is none.
    pub cure_effect: String,
    /// Up to two further cures, which cost at least as much.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub other_cures: Vec<OtherCure>,
    /// The events that led to it.
    #[serde(skip)]
    pub steps: Vec<StoryLine>,
    /// The checker's own account.
    #[serde(skip)]
    pub proof: Vec<String>,
}

/// An alternative to the cheapest cure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
#[doc(hidden)]
pub struct OtherCure {
    /// The values of `--set` that make the change.
    pub cure: Vec<String>,
    /// The sentences that say what it costs.
    pub cost: String,
}

impl OtherCure {
    pub fn new(cure: Vec<String>, cost: String) -> Self {
        Self { cure, cost }
    }
}

/// The way in which an outside program ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Execution {
    /// The tier.
    pub tier: Tier,
    /// Whether the same seed, program and machine give the same run again.
    pub repeatable: bool,
}

impl Execution {
    #[doc(hidden)]
    pub fn new(tier: Tier, repeatable: bool) -> Self {
        Self { tier, repeatable }
    }
}

/// The JSON keys that are added to those of [`Report`].
#[derive(Serialize)]
struct Additions<'a> {
    outcome: Conclusion,
    status: u8,
    headline: String,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    diagnoses: &'a [Diagnosis],
    /// An empty list, if an arbiter sought a leader and never found one. A [`Report`] leaves that out.
    #[serde(skip_serializing_if = "Option::is_none")]
    failovers: Option<[(); 0]>,
    summary: &'a [String],
    story: &'a [StoryLine],
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    cause: &'a [String],
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tables: Vec<sections::TableJson<'a>>,
    /// The protocol's own measures. Durations are in nanoseconds, and ratios usually in thousandths.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    measures: BTreeMap<&'static str, serde_json::Value>,
    checks: CheckCounts,
    evidence: &'a BTreeMap<String, String>,
    #[serde(flatten)]
    execution: Option<Execution>,
}

/// The JSON keys of `availability` that are added to those of [`Availability`].
#[derive(Serialize)]
struct AvailabilityAdditions {
    reads: Availability,
    writes: Availability,
}

impl NarratedReport {
    /// Creates a narrated report. `is_generated` returns whether an operation was issued by a
    /// generated workload.
    #[doc(hidden)]
    pub fn new(
        report: Report,
        history: &History,
        story: Vec<StoryLine>,
        has_keys: bool,
        is_generated: &dyn Fn(&Operation) -> bool,
    ) -> Self {
        let availability = |access: Access| {
            let was_tried = history.operations().any(|it| access.includes(it));
            was_tried.then(|| availability_of(history, access))
        };
        Self {
            summary: summary::sentences(&report, history, has_keys, is_generated),
            has_keys,
            right_refusals: history
                .operations()
                .filter(|it| is_right_refusal(it))
                .count() as u64,
            story,
            read_availability: availability(Access::Reads),
            write_availability: availability(Access::Writes),
            ..Self::from(report)
        }
    }

    /// Returns the violation that the headline describes.
    pub fn headline_verdict(&self) -> Option<&VerdictReport> {
        short::headline_verdict(self)
    }

    /// Returns the main lines of the story, each with its text in a report.
    #[doc(hidden)]
    pub fn short_story(&self) -> Vec<(&StoryLine, String)> {
        let excerpt = Excerpt::new(
            self,
            Limits {
                lines: 14,
                repetitions: 3,
            },
        );
        let lines = excerpt.shown();
        (lines.map(|it| (it, self.generated_values.rename(&it.text)))).collect()
    }

    /// Like [`Report::to_json`], but adds `outcome`, `status`, `headline`, `summary`, `story`, `checks`,
    /// `evidence` and, if present, `cause`, `diagnoses`, `tables` and `measures`. It also adds `reads` and `writes` to
    /// `availability`.
    pub fn to_json(&self) -> String {
        self.extend_json(&self.report.to_json())
    }

    /// Like [`Report::to_text`], but includes the story.
    pub fn to_text(&self) -> String {
        self.to_detailed_text(WIDTH_DEFAULT)
    }

    /// Like [`Report::to_short_text`], but includes the cause and an example.
    pub fn to_short_text(&self, width: usize) -> String {
        short::render(self, width, None).into_text()
    }

    /// Like [`Report::to_detailed_text`], but includes the story.
    pub fn to_detailed_text(&self, width: usize) -> String {
        text::render(self, width, None).into_text()
    }

    /// Like [`Report::part_text`].
    pub fn part_text(&self, title: &str, width: usize) -> Option<String> {
        if title == "What happened" {
            return Some(self.answer_text(&self.conclusion().to_string(), width));
        }
        text::render(self, width, None).part(title)
    }

    /// Returns the top of the short report: the headline under `label`, the cause, a cure and an
    /// example.
    #[doc(hidden)]
    pub fn answer_text(&self, label: &str, width: usize) -> String {
        Page::write(width, &self.generated_values, |out| {
            short::answer(out, self, label, None);
        })
        .into_text()
    }

    /// Adds this type's keys to a JSON object that contains the report's keys. The JSON is edited
    /// as text, because `serde_json::Value` would reorder the keys. Quotes inside strings are
    /// escaped, so no string can be mistaken for the `availability` member.
    pub(super) fn extend_json(&self, object: &str) -> String {
        let member = format!("\"availability\":{}", json(&self.report.availability));
        let by_access = AvailabilityAdditions {
            reads: self.read_availability.unwrap_or_default(),
            writes: self.write_availability.unwrap_or_default(),
        };
        let additions = Additions {
            outcome: self.conclusion(),
            status: self.exit_status(),
            headline: short::headline(self),
            diagnoses: &self.diagnoses,
            failovers: (self.failovers.is_empty() && !self.vacancies.is_empty()).then_some([]),
            summary: &self.summary,
            story: &self.story,
            cause: &self.cause,
            checks: self.check_counts(),
            evidence: &self.evidence,
            execution: self.execution,
            measures: self
                .measures
                .iter()
                .map(|(name, it)| match it.unit {
                    Unit::Ratio if self.execution.is_some() => {
                        (*name, (it.number as f64 / 1e3).into())
                    }
                    _ => (*name, it.number.into()),
                })
                .collect(),
            tables: sections::tables(&self.protocol_sections),
        };
        let object = object.replacen(&member, &join_objects(&member, &json(&by_access)), 1);
        join_objects(&object, &json(&additions))
    }
}

/// Wraps a report, giving it an empty story.
impl From<Report> for NarratedReport {
    fn from(report: Report) -> Self {
        Self {
            protocol_sections: report.sections.iter().cloned().map(Into::into).collect(),
            report,
            summary: Vec::new(),
            story: Vec::new(),
            read_availability: None,
            write_availability: None,
            cause: Vec::new(),
            diagnoses: Vec::new(),
            measures: Vec::new(),
            evidence: BTreeMap::new(),
            has_keys: true,
            right_refusals: 0,
            generated_values: GeneratedValues::default(),
            program: super::PROGRAM,
            execution: None,
        }
    }
}

impl Deref for NarratedReport {
    type Target = Report;

    fn deref(&self) -> &Report {
        &self.report
    }
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("a report holds only numbers, strings and lists")
}

/// Joins the JSON objects `{a}` and `{b}` into `{a,b}`. Neither object may be empty.
fn join_objects(first: &str, second: &str) -> String {
    format!("{},{}", &first[..first.len() - 1], &second[1..])
}

fn is_right_refusal(operation: &Operation) -> bool {
    let is_right = |reason: &str| [ABSENT_KEY, OTHER_VALUE].contains(&reason);
    matches!(operation.completion(), Some(Completion::Fail(reason)) if is_right(reason))
}
