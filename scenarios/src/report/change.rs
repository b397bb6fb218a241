//! A run with changed settings, compared with a run of the unchanged scenario that uses the same
//! seed.

use serde::Serialize;

use super::expectations::Outcome;
use super::page::Page;
use super::{NarratedReport, PROGRAM, Report, run_command, shell_word, short, text};
use crate::bounds;

/// The report of a run with changed settings. Its JSON is that of [`Report`] plus four additional
/// fields.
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
    #[serde(skip)]
    still_violated: Vec<String>,
    /// The changed run's report with its narrative, if the narrative is available.
    #[serde(skip)]
    narrated: Option<NarratedReport>,
}

impl ChangedRun {
    /// Compares `report`, from a run with the changed `settings`, to the report of the `original`
    /// run.
    pub fn new(original: &Report, report: Report, settings: &[String]) -> Self {
        let guarantees = |held: bool, holds: bool| {
            report
                .verdicts
                .iter()
                .filter(|verdict| verdict.holds == Some(holds))
                .filter(|verdict| {
                    original
                        .verdicts
                        .iter()
                        .any(|it| it.check == verdict.check && it.holds == Some(held))
                })
                .map(|verdict| verdict.check.clone())
                .collect()
        };
        Self {
            settings: settings.to_vec(),
            cured: guarantees(false, true),
            broken: guarantees(true, false),
            still_violated: guarantees(false, false),
            replay: replay_command(PROGRAM, &report, settings),
            report,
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

    /// Returns whether the run finished and every guarantee that the file expects to hold did hold.
    /// Expected violations and bounds on measures are ignored, because they describe the original
    /// settings.
    pub fn succeeded(&self) -> bool {
        self.report
            .expectations
            .iter()
            .all(|expectation| match expectation.outcome() {
                Outcome::Failed => false,
                // An expectation on a measure begins with the measure's name.
                Outcome::NotJudged => expectation
                    .expect
                    .split(' ')
                    .next()
                    .and_then(bounds::find)
                    .is_some(),
                _ => true,
            })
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

    /// Like [`Report::to_short_text`], but starts with the effects of the change.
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

    pub(super) fn render_effects(&self, out: &mut Page) {
        out.section("What the change did at this seed");
        for (label, items) in [
            ("set", &self.settings),
            ("cured", &self.cured),
            ("BROKE", &self.broken),
            ("not cured", &self.still_violated),
        ] {
            if !items.is_empty() {
                out.paragraph(&text::label(label), &items.join(", "));
            }
        }
        if self.cured.is_empty() && self.broken.is_empty() {
            out.paragraph("", "It cured no violation and broke no guarantee.");
        }
    }

    pub(super) fn conclusion(&self) -> &'static str {
        if self.succeeded() {
            "With this change, every expected guarantee holds (exit status 0)."
        } else {
            "With this change, a guarantee is violated unexpectedly or can't be checked (exit status 1)."
        }
    }
}

/// Returns the command that opens the changed run in the lab.
fn replay_command(program: &str, report: &Report, settings: &[String]) -> String {
    settings.iter().fold(
        run_command(program, "explore", &report.scenario, report.seed),
        |command, setting| format!("{command} --set {}", shell_word(setting)),
    )
}
