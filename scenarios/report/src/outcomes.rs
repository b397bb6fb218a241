//! The three outcomes of a check: violated, holds, or not checked.
//!
//! A guarantee is not checked if its checker reached no verdict, or if the run gave it
//! [nothing to test](Coverage). Every summary of a run is derived here, so that none presents such a
//! guarantee as holding.

use std::collections::BTreeMap;

use seedbed_checkers::checkers::{Coverage, NullRead, Support};
use seedbed_checkers::history::History;
use seedbed_text::words::list;
use serde::{Serialize, Serializer};

use super::text::plural;
use super::{Report, VerdictReport};

/// The number of guarantees that a sentence names. More are only counted.
const NAMED_MAX: usize = 3;

/// The number of a run's checks with each outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct CheckCounts {
    /// The number of violated guarantees.
    pub violated: usize,
    /// The number of guarantees that were tested and held.
    pub held: usize,
    /// The number of guarantees that were not checked.
    pub not_checked: usize,
}

impl CheckCounts {
    /// Returns whether no guarantee was checked.
    pub fn is_nothing_checked(&self) -> bool {
        self.violated + self.held == 0
    }
}

impl VerdictReport {
    /// Returns whether the guarantee held, or `None` if it was not checked. Unlike
    /// [`holds`](Self::holds), this is also `None` if the run gave the check nothing to test.
    pub fn outcome(&self) -> Option<bool> {
        self.holds.filter(|_| self.reason.is_none())
    }

    /// Returns the checker's name, without its parameters.
    #[doc(hidden)]
    pub fn name(&self) -> &str {
        self.check.split(' ').next().unwrap_or_default()
    }
}

impl Report {
    /// Counts the checks with each outcome.
    pub fn check_counts(&self) -> CheckCounts {
        let count = |outcome| {
            let verdicts = self.verdicts.iter();
            verdicts.filter(|it| it.outcome() == outcome).count()
        };
        CheckCounts {
            violated: count(Some(false)),
            held: count(Some(true)),
            not_checked: count(None),
        }
    }

    /// Returns a clause that says what was not checked and why, or `None` if the run has checks and
    /// all of them were checked.
    pub fn not_checked(&self) -> Option<String> {
        let open = Vec::from_iter(self.verdicts.iter().filter(|it| it.outcome().is_none()));
        let what = match open.len() {
            count if count == self.verdicts.len() => "nothing was checked".to_owned(),
            0 => return None,
            _ => were_not_checked(&Vec::from_iter(open.iter().map(|it| it.check.clone()))),
        };
        let Some(first) = open.first() else {
            return Some(format!("{what}: the run gave no check anything to test"));
        };
        Some(match &first.reason {
            Some(reason) if open.iter().all(|it| it.reason == first.reason) => {
                format!("{what}: {reason}")
            }
            _ => what,
        })
    }

    /// Marks each guarantee as not checked if it seems to hold but its support has a gap.
    #[doc(hidden)]
    pub fn mark_gaps(&mut self, support: &[(&str, Support)]) {
        for (check, support) in support {
            let Support::Gap(reason) = support else {
                continue;
            };
            for verdict in &mut self.verdicts {
                if verdict.name() == *check && verdict.outcome() == Some(true) {
                    verdict.reason = Some(reason.clone());
                }
            }
        }
    }

    /// Returns the evidence for each guarantee that holds, by its name.
    #[doc(hidden)]
    pub fn evidence(
        &self,
        history: &History,
        support: &[(&str, Support)],
    ) -> BTreeMap<String, String> {
        let coverage = Coverage::of(history, NullRead::Initial);
        let evidence = |name: &str| match support.iter().find(|it| it.0 == name) {
            Some((_, Support::Evidence(text))) => Some(text.clone()),
            _ => coverage.evidence(name),
        };
        let holding = self.verdicts.iter().filter(|it| it.outcome() == Some(true));
        holding
            .filter_map(|it| Some((it.check.clone(), evidence(it.name())?)))
            .collect()
    }
}

/// Returns a clause such as `durability was not checked` or `5 guarantees were not checked`.
pub fn were_not_checked(checks: &[String]) -> String {
    match checks.len() {
        1 => format!("{} was not checked", checks[0]),
        ..=NAMED_MAX => format!("{} were not checked", list(checks)),
        count => format!("{} were not checked", plural(count as u64, "guarantee")),
    }
}

/// Serializes verdicts, adding the `outcome` of each. An untested check is never said to hold.
pub(super) fn serialize<S: Serializer>(all: &[VerdictReport], out: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct WithOutcome {
        #[serde(flatten)]
        verdict: VerdictReport,
        outcome: &'static str,
    }
    out.collect_seq(all.iter().map(|verdict| WithOutcome {
        verdict: VerdictReport {
            holds: verdict.outcome(),
            ..verdict.clone()
        },
        outcome: match verdict.outcome() {
            Some(true) => "holds",
            Some(false) => "violated",
            None => "not-checked",
        },
    }))
}
