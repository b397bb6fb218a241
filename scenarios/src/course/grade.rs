//! The result of grading one answer.

use serde::{Deserialize, Serialize};

use super::Variant;
use crate::file::{Diagnostic, ScenarioErrors};
use crate::report::text::paragraph;

/// The result of grading one answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grade {
    /// Whether it passed.
    pub status: Status,
    /// Why, on one line.
    pub reason: String,
    /// What happened, ready to print. May be empty.
    pub story: String,
    /// The run that the story is about.
    pub replay: Option<Replay>,
    /// The number of steps in a passing answer to a find exercise.
    pub steps: Option<usize>,
}

/// Whether an answer passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// It is right.
    Passed,
    /// It is wrong or unfinished.
    Failed,
    /// It cannot be read or compiled, or it changes something that the exercise fixes.
    Invalid,
    /// It exceeded a limit on time, memory or output.
    OverLimit,
    /// There is no answer file.
    Missing,
}

/// A moment in one of the grader's runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// Which of the exercise's simulations ran.
    pub variant: Variant,
    /// The seed.
    pub seed: u64,
    /// The virtual time, rounded up so that the event in question has happened.
    pub at_ms: u64,
}

impl Status {
    /// Its name in tables and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Passed => "passed",
            Self::Failed => "failed",
            Self::Invalid => "invalid",
            Self::OverLimit => "over-limit",
            Self::Missing => "missing",
        }
    }
}

impl Grade {
    /// A grade without a story.
    pub fn new(status: Status, reason: impl Into<String>) -> Self {
        Self {
            status,
            reason: reason.into(),
            story: String::new(),
            replay: None,
            steps: None,
        }
    }

    /// An invalid answer, from an error message whose first line is its summary.
    pub fn invalid(message: &str) -> Self {
        let (reason, story) = message.split_once('\n').unwrap_or((message, ""));
        Self {
            story: story.to_owned(),
            ..Self::new(Status::Invalid, reason)
        }
    }

    /// The reason and the story, for a learner.
    pub fn to_text(&self) -> String {
        let mut text = String::new();
        if self.status == Status::Invalid {
            // Editors recognise the position in a diagnostic only if the line is not wrapped.
            text += &self.reason;
        } else {
            paragraph(&mut text, "", &self.reason);
        }
        format!("{text}\n{}", self.story).trim_end().to_owned() + "\n"
    }
}

impl From<ScenarioErrors> for Grade {
    fn from(errors: ScenarioErrors) -> Self {
        Self::invalid(&errors.to_string())
    }
}

impl From<Diagnostic> for Grade {
    fn from(diagnostic: Diagnostic) -> Self {
        Self::invalid(&diagnostic.to_string())
    }
}
