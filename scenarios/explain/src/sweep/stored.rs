//! The lines of a sweep file, including the optional members that [`Header`] and [`Line`] omit.

use std::collections::BTreeMap;
use std::ops::Deref;

use seedbed_checkers::checkers::ExpectedVerdict;
use seedbed_checkers::history::History;
use seedbed_checkers::measures::{Access, Availability, availability_of};
use seedbed_model::file::Scenario;
use seedbed_report::{Conclusion, Report, Status};
use serde::{Deserialize, Serialize};

use super::counts::Counts;
use super::{Header, HuntCoverage, HuntScope, Line, Seeds};

/// The first line of a sweep file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FileHeader {
    /// The members that every file has.
    #[serde(flatten)]
    pub header: Header,
    /// The settings that were changed in the scenario's file, such as `routing=leader`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub settings: Vec<String>,
    /// The limits of the scenario's model, and of what its seeds vary.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub caveats: Vec<String>,
    /// The scope of the hunt, if the sweep is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hunt: Option<HuntScope>,
    /// A hash of the program under test, unless the protocol is built in or the file is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub under_test: Option<String>,
    /// Whether passing seeds are stored as counts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts: bool,
}

/// The line of a sweep file that stands for seeds which were not run, because time ran out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Gap {
    /// The seeds.
    pub not_run: Seeds,
}

impl Gap {
    /// Creates the line for these seeds.
    pub fn new(not_run: Seeds) -> Self {
        Self { not_run }
    }

    /// Returns the line as JSON, without a trailing newline.
    pub fn to_json(self) -> String {
        serde_json::to_string(&self).expect("a gap holds only numbers")
    }

    /// Parses a line, if it is a gap.
    pub fn from_json(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }
}

/// The line of a sweep file that holds the result of one seed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FileLine {
    /// The members that every file has.
    #[serde(flatten)]
    pub line: Line,
    /// The outages of reads alone, if the run had both reads and writes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub read_availability: Option<Availability>,
    /// The outages of writes alone, if the run had both reads and writes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub write_availability: Option<Availability>,
    /// The reason why each guarantee without a verdict was not checked.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub not_checked: BTreeMap<String, String>,
    /// What the run covered, if it is part of a hunt.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hunt: Option<HuntCoverage>,
    /// The run's outcome and its reason, if the run is undecided or misses a bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concern: Option<(Conclusion, String)>,
    /// Whether the run passes despite its concern, because its file expects what happened.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub accepted: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) counts: Option<Counts>,
}

impl FileHeader {
    /// Completes the `header` of a `scenario` to which `settings` have been applied. Expected
    /// violations and bounds describe the original settings, so a changed scenario omits them.
    pub fn new(mut header: Header, scenario: &Scenario, settings: Vec<String>) -> Self {
        if !settings.is_empty() {
            let expectations = scenario.expectations.iter();
            let kept = expectations.filter(|it| it.verdict == ExpectedVerdict::Holds);
            header.expectations = kept.map(ToString::to_string).collect();
        }
        Self {
            header,
            settings,
            hunt: None,
            under_test: None,
            counts: false,
            caveats: scenario
                .caveats()
                .into_iter()
                .chain(scenario.family().sweep_caveat(scenario))
                .collect(),
        }
    }

    /// Like [`Header::to_json`].
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a header holds only numbers and strings")
    }

    /// Like [`Header::from_json`].
    ///
    /// # Errors
    /// Returns an error if the line is not a sweep header that this version can read.
    pub fn from_json(text: &str) -> Result<Self, String> {
        Header::from_json(text)?;
        serde_json::from_str(text).map_err(|error| error.to_string())
    }

    /// Returns whether both files identify their program under test, and these differ.
    pub fn tests_another_program(&self, other: &Self) -> bool {
        let both = self.under_test.as_ref().zip(other.under_test.as_ref());
        both.is_some_and(|(own, other)| own != other)
    }

    /// Returns the reason why this file cannot continue or join a sweep with other settings.
    pub fn other_settings(&self, wanted: &Self) -> Option<String> {
        match (&self.hunt, &wanted.hunt) {
            (Some(_), None) => return Some("this is a sweep with --hunt, not without".to_owned()),
            (None, Some(_)) => {
                return Some("this is a sweep without --hunt, not with it".to_owned());
            }
            (Some(own), Some(other)) if own.options() != other.options() => {
                return Some("this is a hunt with another --with".to_owned());
            }
            _ => {}
        }
        if self.counts != wanted.counts {
            let (own, other) = if self.counts {
                ("with", "without")
            } else {
                ("without", "with it")
            };
            return Some(format!("this is a sweep {own} --counts, not {other}"));
        }
        let describe = |it: &Self| match &*it.settings {
            [] => "no --set".to_owned(),
            settings => format!("--set {}", settings.join(" --set ")),
        };
        (self.settings != wanted.settings).then(|| {
            format!(
                "this is a sweep with {}, not with {}",
                describe(self),
                describe(wanted)
            )
        })
    }
}

impl Deref for FileHeader {
    type Target = Header;

    fn deref(&self) -> &Header {
        &self.header
    }
}

impl FileLine {
    /// Creates the line for a run from its report and its history.
    pub fn new(report: &Report, history: &History) -> Self {
        let was_tried = |access: Access| history.operations().any(|it| access.includes(it));
        let has_both = was_tried(Access::Reads) && was_tried(Access::Writes);
        let availability = |access| has_both.then(|| availability_of(history, access));
        let verdicts = report.verdicts.iter();
        let outcome = (report.check_counts().violated == 0).then(|| report.conclusion());
        let concern = match report.status() {
            Status::Undecided => report.open_doubt().map(|why| (Conclusion::Undecided, why)),
            _ => (outcome.filter(|outcome| *outcome != Conclusion::Ok))
                .map(|outcome| (outcome, report.headline())),
        };
        Self {
            accepted: concern.is_some() && report.expectations_hold(),
            concern,
            line: Line::new(report),
            hunt: None,
            counts: None,
            read_availability: availability(Access::Reads),
            write_availability: availability(Access::Writes),
            not_checked: verdicts
                .filter_map(|it| (it.reason()).map(|why| (it.check.to_string(), why.to_owned())))
                .collect(),
        }
    }

    /// Returns the seed whose digest the line has. Only a line of counts has more than one seed.
    pub fn last_seed(&self) -> u64 {
        let others = self
            .counts
            .as_ref()
            .map_or(0, |it| it.runs.saturating_sub(1));
        self.seed.saturating_add(others)
    }

    /// Like [`Line::to_json`].
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("a line holds only numbers and strings")
    }

    /// Like [`Line::from_json`].
    ///
    /// # Errors
    /// Returns an error if the text is not a valid sweep line.
    pub fn from_json(text: &str) -> Result<Self, String> {
        serde_json::from_str(text)
            .map_err(|error| format!("this is not a line of a sweep: {error}"))
    }
}

impl From<Line> for FileLine {
    fn from(line: Line) -> Self {
        Self {
            line,
            concern: None,
            accepted: false,
            counts: None,
            hunt: None,
            read_availability: None,
            write_availability: None,
            not_checked: BTreeMap::new(),
        }
    }
}

impl Deref for FileLine {
    type Target = Line;

    fn deref(&self) -> &Line {
        &self.line
    }
}
