//! The human-readable form of the answer.

use std::fmt::Write as _;

use crate::checkers::Order;
use crate::checkers::story::counted;

use super::coverage::Support;
use super::judges::implications;
use super::{Answer, Asked, Rung, Verdict};

impl Answer {
    /// Formats the answer as text, in which every line ends with a newline.
    pub fn to_text(&self) -> String {
        let mut text = self.heading();
        match (self.asked, self.rungs.as_slice()) {
            (Asked::One(_), [rung]) => {
                let _ = writeln!(
                    text,
                    "{rung}: {}",
                    outcome(rung, self.support[0].not_checked)
                );
                tell(&mut text, rung);
            }
            (_, rungs) => ladder(&mut text, rungs, &self.support),
        }
        let figures = self.coverage.figures.lines();
        if !figures.is_empty() {
            let _ = writeln!(text, "\n{}", figures.join("\n"));
        }
        if let Some(reason) = self.coverage.untested {
            let extent = match self
                .support
                .iter()
                .filter(|it| it.not_checked.is_some())
                .count()
            {
                count if count == self.rungs.len() => String::new(),
                count => format!(" for {}", counted(count, "guarantee")),
            };
            let _ = writeln!(text, "\nwarning: {reason}, so nothing was tested{extent}");
        }
        if !self.help.is_empty() {
            text.push('\n');
        }
        for help in &self.help {
            let _ = writeln!(text, "help: {help}");
        }
        text
    }

    fn heading(&self) -> String {
        let order = match self.order {
            Order::RealTime => "in real time",
            Order::Session => "in the order of each session",
        };
        let (events, operations) = (
            counted(self.events, "event"),
            counted(self.operations, "operation"),
        );
        format!(
            "{}: {events}, {operations} ({}), {order}; model {}\n\n",
            self.file, self.coverage.operations, self.model
        )
    }
}

/// Like [`in_words`], but a guarantee that the history does not test is not said to hold.
pub(super) fn outcome(rung: &Rung, untested: Option<&str>) -> String {
    match untested.filter(|_| rung.verdict == Verdict::Holds) {
        Some(reason) => format!("not checked: {reason}"),
        None => in_words(rung),
    }
}

/// Describes a verdict, as in `holds`, `violated at line 12` or `undecided: …`.
fn in_words(rung: &Rung) -> String {
    let reason = rung.reason.as_deref();
    match rung.verdict {
        Verdict::Holds => {
            let since = reason.map_or_else(String::new, |reason| format!(", since {reason}"));
            format!("holds{since}")
        }
        Verdict::Violated => {
            let at = rung
                .culprit
                .map_or_else(String::new, |line| format!(" at line {line}"));
            let since = reason.map_or_else(String::new, |reason| format!(", since {reason}"));
            format!("violated{at}{since}")
        }
        Verdict::Undecided => format!("undecided: {}", reason.unwrap_or("no reason was given")),
    }
}

fn ladder(text: &mut String, rungs: &[Rung], support: &[Support]) {
    let width = rungs
        .iter()
        .map(|rung| rung.guarantee.len())
        .max()
        .unwrap_or(0);
    for (rung, support) in rungs.iter().zip(support) {
        let _ = writeln!(
            text,
            "{:width$}  {}",
            rung.guarantee,
            outcome(rung, support.not_checked)
        );
    }
    // Each directly violated guarantee has its own explanation. Show the one for the weakest
    // guarantee, because it is the most informative.
    let told = rungs
        .iter()
        .find(|rung| rung.verdict == Verdict::Violated && rung.reason.is_none());
    if let Some(rung) = told {
        let _ = writeln!(text, "\nHow {} is violated:", rung.guarantee);
        tell(text, rung);
    }
    let implications = implications(rungs);
    if implications.is_empty() {
        return;
    }
    let _ = writeln!(text, "\nWhat implies what:");
    for [stronger, weaker] in implications {
        let _ = writeln!(text, "  {stronger} => {weaker}");
    }
}

pub(super) fn tell(text: &mut String, rung: &Rung) {
    if rung.story.is_empty() {
        return;
    }
    text.push('\n');
    for line in &rung.story {
        let _ = writeln!(text, "  {line}");
    }
    if !rung.witness.is_empty() {
        let lines: Vec<String> = rung.witness.iter().map(u64::to_string).collect();
        let _ = writeln!(text, "\n  The evidence is on lines {}.", lines.join(", "));
    }
}
