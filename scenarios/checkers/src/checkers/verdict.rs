//! The verdicts of checkers, and the witnesses that prove violations.

use seedbed_sim::{EventId, Instant};
use seedbed_text::Text;

use crate::history::{History, OperationId};

use super::fingerprint::Fingerprints;
use super::{CheckId, Ruling, Terms, Unsupported};

/// A checker's verdict on a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The checker's name in the [catalogue](super::CATALOG).
    pub check: &'static str,
    /// The parameters with which the check was requested.
    pub terms: Terms,
    /// The result of the check.
    pub judgement: Judgement,
}

/// The result of checking a guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Judgement {
    /// Nothing in the history contradicts the guarantee.
    Holds,
    /// The guarantee was violated.
    Violated {
        /// The first witness found.
        first: Box<Witness>,
        /// The number of witnesses found.
        count: u64,
    },
    /// The run lacks the information needed for the check. The string gives the reason as a
    /// sentence fragment.
    NotJudged(Text),
    /// The check was inconclusive, because its budget ran out or the history does not show enough.
    /// The string gives the reason as a sentence fragment.
    Undecided(Text),
}

/// The operations that prove a violation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The operations, in the order in which `story` describes them. The offending operation comes
    /// last.
    pub operations: Vec<OperationId>,
    /// The trace events that begin and end the operations.
    pub events: Vec<EventId>,
    /// The time at which the violation became observable.
    pub at: Instant,
    /// A one-line summary of what a client saw and what it should have seen.
    pub summary: Text,
    /// The summary without technical terms, if it has any.
    pub headline: Option<Text>,
    /// An account of the violation, with one line per step and a final line that explains why it is
    /// not allowed.
    pub story: Vec<Text>,
}

impl Verdict {
    /// Returns whether the guarantee held, or `None` if that could not be determined.
    pub fn holds(&self) -> Option<bool> {
        match self.judgement {
            Judgement::Holds => Some(true),
            Judgement::Violated { .. } => Some(false),
            Judgement::NotJudged(_) | Judgement::Undecided(_) => None,
        }
    }

    /// Returns the first witness found, if the guarantee was violated.
    pub fn witness(&self) -> Option<&Witness> {
        match &self.judgement {
            Judgement::Violated { first, .. } => Some(first),
            _ => None,
        }
    }

    /// Returns the check that the verdict is about.
    pub fn id(&self) -> CheckId {
        let (name, terms) = (self.check, self.terms);
        CheckId { name, terms }
    }

    /// Creates a verdict from a checker's `Ruling`. If the checker does not support the history,
    /// the result is `NotJudged`.
    pub(super) fn new(
        check: &'static str,
        terms: Terms,
        ruled: Result<Ruling, Unsupported>,
    ) -> Self {
        let judgement = match ruled {
            Ok(ruling) => ruling.finding.into(),
            Err(unsupported) => Judgement::NotJudged(unsupported.what.into()),
        };
        Self {
            check,
            terms,
            judgement,
        }
    }
}

impl Witness {
    /// Creates a witness, taking its trace events from the given operations.
    pub fn new(
        history: &History,
        operations: Vec<OperationId>,
        at: Instant,
        summary: Text,
        mut story: Vec<Text>,
    ) -> Self {
        let mut events: Vec<EventId> = operations
            .iter()
            .map(|&id| history.operation(id))
            .flat_map(|o| [Some(o.invoked_by), o.completed.as_ref().map(|c| c.by)])
            .flatten()
            .filter(|&event| event != EventId::OUTSIDE)
            .collect();
        events.sort_unstable();
        events.dedup();
        story.push(summary);
        if let Some(fingerprints) = Fingerprints::of(history, &operations, &story) {
            for line in &mut story {
                *line = fingerprints.remove_unneeded(line);
            }
        }
        let summary = story.pop().expect("it was just added");
        Self {
            operations,
            events,
            at,
            headline: None,
            summary,
            story,
        }
    }
}
