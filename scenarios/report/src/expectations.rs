//! The part of a report that compares the run with the expectations in its scenario file.
//!
//! Many scenarios expect a violation. In those scenarios, "met" means that a guarantee was
//! violated, and "not met" means that it held. To avoid confusion, each line states whether the
//! guarantee itself held.

use seedbed_checkers::{bounds, checkers};
use seedbed_text::layout::pad;

use super::conclusion::RUNS_TO_ITS_END;
use super::page::Page;
use super::{ChangedRun, CheckCounts, ExpectationReport, Report, Status, VerdictReport};

/// The outcome of an expectation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome<'a> {
    Met,
    /// This guarantee is violated, as expected.
    Reproduced(&'a str),
    /// This guarantee holds, although a violation is expected.
    Cured(&'a str),
    /// A measure is outside its expected bounds.
    OutOfBounds,
    Failed,
    NotJudged,
}

/// The parts of an expectation. JSON and sweep files identify it by its text alone, so that text is
/// a stored format, and this is its only parser.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Expected<'a> {
    Holds(&'a str),
    Violated(&'a str),
    /// A bound on a measure, with the subject and the limits if it has a subject.
    Bound(&'a str, Option<&'a str>),
    Other,
}

impl<'a> Expected<'a> {
    pub fn parse(text: &'a str) -> Self {
        let (first, rest) = text.split_once(' ').unwrap_or_default();
        let verdict = (text.strip_suffix(" holds").map(Self::Holds))
            .or_else(|| text.strip_suffix(" is violated").map(Self::Violated));
        // A bound can end with the name of a replica, which may be any word.
        match verdict.filter(|_| checkers::find(first).is_some()) {
            Some(verdict) => verdict,
            None if bounds::find(first).is_some() => Self::Bound(first, rest.strip_prefix("of ")),
            None => verdict.unwrap_or(Self::Other),
        }
    }
}

impl Report {
    /// Returns whether an expectation names the check of `verdict`.
    pub fn mentions(&self, verdict: &VerdictReport) -> bool {
        let mut named = self.expectations.iter().filter_map(|one| one.verdict(self));
        named.any(|named| named.check == verdict.check)
    }

    /// Counts the bounds on measures with each outcome.
    pub fn bound_counts(&self) -> CheckCounts {
        let count = |met| {
            (self.expectations.iter())
                .filter(|it| matches!(Expected::parse(&it.expect), Expected::Bound(..)))
                .filter(|it| it.met == met)
                .count()
        };
        CheckCounts {
            violated: count(Some(false)),
            held: count(Some(true)),
            not_checked: count(None),
        }
    }
}

impl ExpectationReport {
    /// Returns the verdict that the expectation names.
    pub(super) fn verdict<'a>(&self, report: &'a Report) -> Option<&'a VerdictReport> {
        let (Expected::Holds(check) | Expected::Violated(check)) = Expected::parse(&self.expect)
        else {
            return None;
        };
        report.verdicts.iter().find(|it| it.check == check)
    }

    /// Returns the verdict that the expectation names, if the run gave its check nothing to test.
    pub(super) fn untested<'a>(&self, report: &'a Report) -> Option<&'a VerdictReport> {
        self.verdict(report).filter(|it| it.holds != it.outcome())
    }

    pub(super) fn outcome(&self) -> Outcome<'_> {
        match (self.met, Expected::parse(&self.expect)) {
            (None, _) => Outcome::NotJudged,
            (Some(true), Expected::Violated(guarantee)) => Outcome::Reproduced(guarantee),
            (Some(false), Expected::Violated(guarantee)) => Outcome::Cured(guarantee),
            (Some(true), _) => Outcome::Met,
            (Some(false), _) if self.measured.is_some() => Outcome::OutOfBounds,
            (Some(false), _) => Outcome::Failed,
        }
    }

    pub(super) fn with_finding(&self) -> String {
        let expect = readable(&self.expect);
        match &self.measured {
            Some(measured) if expect.ends_with(&format!(" is {measured}")) => expect,
            Some(measured) => format!("{expect}; it is {measured}"),
            None if self.found.is_empty() || self.met == Some(true) => expect,
            // The headline has the program's log, which follows the first line.
            None if self.expect == RUNS_TO_ITS_END && self.found.contains('\n') => expect,
            None => format!("{expect}; found: {}", self.found),
        }
    }
}

/// Rewords an expectation for display. The original wording can repeat a word, but JSON and sweep
/// files still use it to identify the expectation.
fn readable(expect: &str) -> String {
    let Expected::Bound(measure, Some(subject)) = Expected::parse(expect) else {
        return expect.to_owned();
    };
    if measure == "operations" {
        format!("the number of {subject}")
    } else if subject.split(' ').next() == Some(measure) {
        format!("{measure} of the replica named {subject}")
    } else {
        expect.to_owned()
    }
}

pub(super) fn render(out: &mut Page, report: &Report, change: Option<&ChangedRun>) {
    if report.expectations.is_empty() {
        return;
    }
    out.section("Expectations");
    for expectation in &report.expectations {
        let untested = expectation
            .untested(report)
            .and_then(|it| it.reason.as_ref());
        if let Some(reason) = untested {
            let text = format!("{}; {reason}", expectation.expect);
            out.paragraph(&pad("UNTESTED", 12), &text);
            continue;
        }
        let (mark, text) = match expectation.outcome() {
            Outcome::Reproduced(guarantee) => (
                "met",
                format!("{guarantee} is violated: an anomaly, shown on purpose"),
            ),
            Outcome::Cured(guarantee) => (
                "holds",
                format!("{guarantee}: the expected violation did not occur"),
            ),
            Outcome::Met => ("met", expectation.with_finding()),
            Outcome::OutOfBounds if !report.unmet().any(|unmet| unmet == expectation) => {
                ("differs", expectation.with_finding())
            }
            Outcome::OutOfBounds | Outcome::Failed => ("NOT MET", expectation.with_finding()),
            Outcome::NotJudged => ("NOT CHECKED", expectation.with_finding()),
        };
        out.paragraph(&pad(mark, 12), &text);
    }
    for verdict in report
        .unexcused()
        .filter(|verdict| !report.mentions(verdict))
    {
        let text = format!(
            "{} is violated, which the file does not expect",
            verdict.check
        );
        out.paragraph(&pad("NOT MET", 12), &text);
    }
    if let Some(allowance) = report.allowance() {
        out.paragraph(&pad("allowed", 12), &allowance);
    }
    out.line("");
    match change {
        Some(change) => out.paragraph("", &change.conclusion()),
        None => conclusion(out, report),
    }
}

fn conclusion(out: &mut Page, report: &Report) {
    let cured: Vec<&str> = report
        .expectations
        .iter()
        .filter(|expectation| expectation.untested(report).is_none())
        .filter_map(|expectation| match expectation.outcome() {
            Outcome::Cured(guarantee) => Some(guarantee),
            _ => None,
        })
        .collect();
    let text = match report.status() {
        Status::Passed => "The run did what the scenario expects",
        Status::Failed => "The run did not do what the scenario expects",
        Status::Undecided => "It is undecided whether the run did what the scenario expects",
    };
    out.paragraph(
        "",
        &format!("{text} (exit status {}).", report.exit_status()),
    );
    if !cured.is_empty() {
        let (hold, tables) = if cured.len() == 1 {
            ("holds", "its [[expect]] table")
        } else {
            ("hold", "their [[expect]] tables")
        };
        out.paragraph("", &format!(
            "{} {hold} in this run, but the file still expects a violation. If you meant to remove the anomaly, set \
             verdict = \"holds\" in {tables}.",
            cured.join(" and ")
        ));
    }
}
