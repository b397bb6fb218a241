//! A run with changed settings, compared with a run of the unchanged scenario that uses the same
//! seed.

use serde::Serialize;

use super::page::Page;
use super::{
    Conclusion, NarratedReport, PROGRAM, Report, Status, VerdictReport, run_command, short, text,
    with_settings,
};

/// The report of a run with changed settings. Its JSON is that of [`Report`] plus the fields
/// below.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ChangedRun {
    /// The report of the changed run.
    #[serde(flatten)]
    pub report: Report,
    /// The changed settings, such as `routing=leader`.
    pub settings: Vec<String>,
    /// Guarantees that are violated without the change and hold with it.
    pub cured: Vec<String>,
    /// Guarantees that hold without the change and are violated with it.
    pub broken: Vec<String>,
    /// The command that opens the changed run in the lab.
    pub replay: String,
    /// Guarantees that are not checked without the change and are violated with it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    newly_violated: Vec<String>,
    /// Guarantees that are checked without the change and not with it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    no_longer_checked: Vec<String>,
    /// Whether the change drops work, so that the guarantees in `cured` are no evidence of a cure.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    drops_work: bool,
    /// Whether the changed run is shorter, and so may have ended before a violation could occur.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_shorter: bool,
    /// Whether the changed run is longer and leaves requests unserved in the added time.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    has_later_failures: bool,
    #[serde(skip)]
    still_violated: Vec<String>,
    /// Checks that are undecided without the change, if the changed run is OK.
    #[serde(skip)]
    settled: Vec<String>,
    /// What the change gained and cost in measures and answers, as labels and sentences.
    #[serde(skip)]
    effects: Vec<(&'static str, String)>,
    /// The changed run's report with its narrative, if the narrative is available.
    #[serde(skip)]
    narrated: Option<NarratedReport>,
}

impl ChangedRun {
    /// Compares `report`, from a run with the changed `settings`, to the report of the `original`
    /// run.
    pub fn new(original: &Report, mut report: Report, settings: &[String]) -> Self {
        report.is_changed = true;
        let outcome = |report: &Report, check: &str| {
            let verdict = report.verdicts.iter().find(|it| it.check == check);
            verdict.and_then(VerdictReport::outcome)
        };
        let guarantees = |before: Option<bool>, after: bool| {
            let checks = report.verdicts.iter().map(|it| &it.check);
            checks
                .filter(|it| outcome(original, it) == before && outcome(&report, it) == Some(after))
                .cloned()
                .collect()
        };
        let checked_before = original.verdicts.iter().filter(|it| it.outcome().is_some());
        Self {
            settings: settings.to_vec(),
            cured: guarantees(Some(false), true),
            broken: guarantees(Some(true), false),
            newly_violated: guarantees(None, false),
            no_longer_checked: checked_before
                .filter(|it| outcome(&report, &it.check).is_none())
                .map(|it| it.check.clone())
                .collect(),
            still_violated: guarantees(Some(false), false),
            settled: (original.verdicts.iter())
                .filter(|it| it.undecided && report.conclusion() == Conclusion::Ok)
                .map(|it| it.check.clone())
                .collect(),
            replay: replay_command(PROGRAM, &report, settings),
            report,
            effects: Vec::new(),
            drops_work: false,
            is_shorter: false,
            has_later_failures: false,
            narrated: None,
        }
    }

    /// Like [`new`](Self::new), but for a narrated report. The text and [`to_json`](Self::to_json)
    /// include the narrative.
    pub fn narrated(original: &Report, report: NarratedReport, settings: &[String]) -> Self {
        let run = Self::new(original, report.report.clone(), settings);
        Self {
            replay: replay_command(report.program, &report, settings),
            narrated: Some(report),
            ..run
        }
    }

    /// Adds what the change gained and cost to the text, as paragraphs with optional labels.
    #[must_use]
    pub fn with_effects(self, effects: Vec<(&'static str, String)>) -> Self {
        Self { effects, ..self }
    }

    /// Says whether the change drops work and gets no consistency in return.
    #[must_use]
    pub fn with_dropped_work(self, drops_work: bool) -> Self {
        Self { drops_work, ..self }
    }

    /// Says whether the changed run has a shorter `duration`.
    #[must_use]
    pub fn with_shorter_run(self, is_shorter: bool) -> Self {
        Self { is_shorter, ..self }
    }

    /// Says whether the changed run is longer, leaves requests unserved in the added time, and gets
    /// no consistency in return.
    #[must_use]
    pub fn with_later_failures(self, has_later_failures: bool) -> Self {
        Self {
            has_later_failures,
            ..self
        }
    }

    /// Like [`Report::to_json`].
    pub fn to_json(&self) -> String {
        let json =
            serde_json::to_string(self).expect("a report holds only numbers, strings and lists");
        match self.narrated {
            Some(_) => self.with_story().extend_json(&json),
            None => json,
        }
    }

    /// Like [`Report::to_short_text`], but includes the effects of the change.
    pub fn to_short_text(&self, width: usize) -> String {
        short::render(&self.with_story(), width, Some(self)).into_text()
    }

    /// Like [`Report::to_detailed_text`], but includes the effects of the change.
    pub fn to_detailed_text(&self, width: usize) -> String {
        text::render(&self.with_story(), width, Some(self)).into_text()
    }

    fn with_story(&self) -> NarratedReport {
        let report = self.report.clone();
        match self.narrated.clone() {
            Some(narrated) => NarratedReport { report, ..narrated },
            None => report.into(),
        }
    }

    /// Returns the label and the reason, if the guarantees in `cured` are no evidence of a cure.
    fn doubt(&self) -> Option<(&'static str, &'static str)> {
        if self.is_shorter {
            Some(("unproven", "no longer violated, but the run is shorter"))
        } else if self.drops_work {
            Some(("no cure", "no longer violated, but the change drops work"))
        } else if self.has_later_failures {
            Some((
                "unproven",
                "no longer violated, but requests go unserved in the added time; put the longer \
                 `duration` in the file to compare runs of equal length",
            ))
        } else {
            None
        }
    }

    pub(super) fn render_effects(&self, out: &mut Page, padded: fn(&str) -> String) {
        let none = Vec::new();
        let (cured, masked) = if self.doubt().is_some() {
            (&none, &self.cured)
        } else {
            (&self.cured, &none)
        };
        for (label, items) in [
            ("set", &self.settings),
            ("cured", cured),
            ("BROKE", &self.broken),
            ("not cured", &self.still_violated),
        ] {
            if !items.is_empty() {
                out.paragraph(&padded(label), &items.join(", "));
            }
        }
        let (doubt, reason) = self.doubt().unwrap_or_default();
        for (label, items, remark) in [
            (doubt, masked, reason),
            (
                if doubt.is_empty() { "cured" } else { doubt },
                &self.settled,
                "undecided without the change",
            ),
            (
                "VIOLATED",
                &self.newly_violated,
                "not checked without the change",
            ),
            (
                "untested",
                &self.no_longer_checked,
                "checked without the change",
            ),
        ] {
            if !items.is_empty() {
                out.paragraph(&padded(label), &format!("{} ({remark})", items.join(", ")));
            }
        }
        let effects = [
            &self.cured,
            &self.settled,
            &self.broken,
            &self.newly_violated,
            &self.no_longer_checked,
        ];
        if self.report.check_counts().is_nothing_checked() {
            out.paragraph(
                "",
                "No guarantee was checked, so its effect on them is unknown.",
            );
        } else if effects.iter().all(|it| it.is_empty())
            && self.effects.iter().all(|it| it.0 != "cured")
        {
            out.paragraph("", "It cured no violation and broke no guarantee.");
        }
        for (label, paragraph) in &self.effects {
            match *label {
                "" => out.paragraph("", paragraph),
                _ => out.paragraph(&padded(label), paragraph),
            }
        }
    }

    pub(super) fn conclusion(&self) -> String {
        let counts = self.report.check_counts();
        let text = match self.report.status() {
            Status::Failed => "a guarantee is violated unexpectedly, or a bound is missed",
            _ if counts.is_nothing_checked() => "no guarantee was checked",
            Status::Undecided => "the run is undecided",
            Status::Passed if counts.violated > 0 => {
                "a guarantee is violated, but the file expects or allows that"
            }
            Status::Passed => "every expected guarantee holds",
        };
        let status = self.report.exit_status();
        format!("With this change, {text} (exit status {status}).")
    }
}

/// Returns the command that opens the changed run in the lab.
fn replay_command(program: &str, report: &Report, settings: &[String]) -> String {
    let command = run_command(program, "explore", &report.scenario, report.seed);
    with_settings(command, settings)
}
