//! A shrunk run for people, for programs, and as a file.

use std::fmt::Write as _;

use serde::Serialize;

use super::{Reason, Shrunk, Size};
use crate::file::{Comments, Protocols, write_with};

/// What is said of a result where the search was ended.
const NOT_LEAST: &str =
    "This is the smallest so far, and may not be minimal: the search was stopped.";

/// The version of the JSON form.
const SCHEMA: u32 = 1;

/// A shrunk run as JSON.
#[derive(Clone, Debug, Serialize)]
pub struct ShrunkJson<'a> {
    /// The version of this form: 1.
    pub schema: u32,
    /// What was shrunk: a name of the catalog, or a file.
    pub scenario: &'a str,
    /// Its seed.
    pub seed: u64,
    /// The check that falls.
    pub check: String,
    /// The size of the run at first.
    pub before: Size,
    /// And of the shrunk one.
    pub after: Size,
    /// How many runs it took.
    pub runs: u64,
    /// Whether it falls under other seeds too.
    pub any_seed: bool,
    /// And beside a client that does something else.
    pub sturdy: bool,
    /// Whether nothing can be left out of it; false where the search was ended before.
    pub least: bool,
    /// What happens, in one line.
    pub summary: &'a str,
    /// And as a story, a line each.
    pub story: &'a [String],
    /// What is necessary for it.
    pub reasons: &'a [Reason],
    /// The shrunk scenario's file.
    pub toml: String,
}

impl Shrunk {
    /// The scenario as a file: at its head the story and how to see it again, and beside each part why it is necessary.
    pub fn to_toml(&self) -> String {
        let mut head = vec![format!("{}.", self.verdict.summary), String::new()];
        head.extend(self.verdict.story.iter().map(|line| format!("  {line}")));
        head.push(String::new());
        head.push(format!(
            "Shrunk by `{} shrink {} --seed {} --keep {}`: {}.",
            Protocols::of(&self.scenario).program(),
            self.name,
            self.seed.0,
            self.check,
            self.in_numbers()
        ));
        head.extend(self.different_kind());
        if !self.is_least {
            head.push(NOT_LEAST.to_owned());
        }
        head.push(match self.falls_under_any_seed {
            true => "The violation occurs with any seed.".to_owned(),
            false if !self.is_least => format!("Run it with --seed {}.", self.seed.0),
            false => format!(
                "It depends on the seed: run it with --seed {}.",
                self.seed.0
            ),
        });
        let about_nodes = self.reasons.iter().filter(|it| it.part.is_none());
        head.extend(about_nodes.map(|it| it.text.clone()));
        let parts = self.reasons.iter();
        let parts = parts.filter_map(|it| Some((it.part?, it.text.clone())));
        let parts = parts.collect();
        write_with(&self.scenario, &Comments { head, parts })
    }

    /// What happens and why, for people.
    pub fn to_text(&self) -> String {
        let mut out = String::new();
        let mut line = |text: &str| writeln!(out, "{text}").expect("a string takes all");
        line(&format!(
            "{} is violated: {}.",
            self.label(),
            self.verdict.summary
        ));
        line("");
        for told in &self.verdict.story {
            line(&format!("  {told}"));
        }
        line("");
        if !self.reasons.is_empty() {
            line("Why (each statement was confirmed by a separate run):");
            for reason in &self.reasons {
                line(&format!("  {}: {}", reason.about, reason.text));
            }
            line("");
        }
        line(&format!(
            "Shrunk in {} runs: {}.",
            self.runs,
            self.in_numbers()
        ));
        if let Some(remark) = self.different_kind() {
            line(&remark);
        }
        if !self.is_least {
            line(&format!("{NOT_LEAST} Run it with --seed {}.", self.seed.0));
        } else if !self.falls_under_any_seed {
            let seed = self.seed.0;
            line(&format!(
                "The result depends on the seed: run it with --seed {seed}."
            ));
        }
        out
    }

    /// The same for programs, on one line.
    pub fn to_json(&self) -> String {
        let json = ShrunkJson {
            schema: SCHEMA,
            scenario: &self.name,
            seed: self.seed.0,
            check: self.label(),
            before: self.before,
            after: self.after,
            runs: self.runs,
            any_seed: self.falls_under_any_seed,
            sturdy: self.is_sturdy,
            least: self.is_least,
            summary: &self.verdict.summary,
            story: &self.verdict.story,
            reasons: &self.reasons,
            toml: self.to_toml(),
        };
        serde_json::to_string(&json).expect("numbers, strings and lists")
    }

    fn different_kind(&self) -> Option<String> {
        Some(format!(
            "The {} of the original run could not be kept. This run violates the same check in another way.",
            self.lost_kind?.title()
        ))
    }

    fn in_numbers(&self) -> String {
        let (before, after) = (&self.before, &self.after);
        let mut parts = vec![format!(
            "{} became {}",
            counted(before.operations, "operation"),
            after.operations
        )];
        if before.faults > 0 {
            parts.push(format!(
                "{} became {}",
                counted(before.faults, "fault"),
                after.faults
            ));
        }
        if after.nodes < before.nodes {
            parts.push(format!(
                "{} became {}",
                counted(before.nodes, "node"),
                after.nodes
            ));
        }
        if after.messages > 0 {
            parts.push(format!(
                "and the file schedules {}",
                counted(after.messages, "message")
            ));
        }
        parts.join(", ")
    }
}

/// `1 fault`, `2 faults`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
