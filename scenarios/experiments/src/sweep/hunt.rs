//! The members that a [hunt](crate::hunt) adds to a sweep's file, and the summary of a hunt.

use seedbed_report::shell_word;
use seedbed_report::text::paragraph;
use seedbed_search::Hazard;
use seedbed_search::strategy::Version;
use seedbed_text::words::{grouped, plural};
use serde::{Deserialize, Serialize};

use super::expected::Expected;
use super::tally::Remarks;
use super::{Header, Line, Summary, short, text};
use crate::PROGRESS;

/// The end of the warning about runs that skipped steps of a script.
pub(crate) const INCOMPLETE: &str = "ended before all steps had begun; a longer duration or a \
    shorter client_timeout would test more";

/// What a hunt does, as the header of its file states it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HuntScope {
    /// The classes of faults that the hunt draws, besides delays.
    pub tried: Vec<String>,
    /// The classes that it does not draw.
    pub untried: Vec<String>,
    /// The scenario's expectations that do not count.
    pub ignored: Vec<String>,
    /// The checks that the scenario violates on purpose, even without the hunt.
    pub already_violated: Vec<String>,
    /// The protocol's kinds of message.
    pub messages: Vec<String>,
    /// The protocol's kinds of note.
    pub notes: Vec<String>,
}

/// What one seed of a hunt has covered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HuntCoverage {
    /// The number of faults that had an effect, including those of single messages.
    pub faults: u64,
    /// The kinds of message and note that occurred.
    pub kinds: Vec<String>,
    /// Whether the run was cut short, or a check that counts could not be decided.
    pub undecided: bool,
    /// Whether a script's run ended before all its steps had begun.
    #[serde(default)]
    pub incomplete: bool,
    /// The version of the strategy that drew the seed's faults. The oldest files name none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strategy: Option<String>,
}

impl HuntScope {
    /// Returns the optional hazards that were switched on.
    pub fn options(&self) -> Vec<Hazard> {
        options(&self.tried).collect()
    }
}

impl HuntCoverage {
    /// Returns the version of the strategy, or `None` if it is newer than this program.
    pub(crate) fn version(&self) -> Option<Version> {
        Version::stored(self.strategy.as_deref())
    }
}

impl Header {
    /// Returns the command that resumes the hunt in the file `path`, which has this header.
    pub fn resume_command(&self, program: &str, path: &str) -> Option<String> {
        let with = with_options(&self.hunt.as_ref()?.tried);
        let hunt = text::hunt_command(program, &self.scenario, self.seeds, &self.settings);
        let counts = if self.counts { " --counts" } else { "" };
        let (shard, path) = (self.shard, shell_word(path));
        Some(format!(
            "{hunt}{with}{counts} --shard {shard} --out {path} --resume"
        ))
    }
}

/// Returns the value of `--with` that switches on an optional hazard.
pub fn option_name(hazard: Hazard) -> &'static str {
    match hazard {
        Hazard::DriftingClocks => "drifting-clocks",
        Hazard::LostDisks => "lost-disks",
        Hazard::MinorityDown => "minority-down",
        other => other.name(),
    }
}

fn options(tried: &[String]) -> impl Iterator<Item = Hazard> {
    Hazard::OPTIONAL
        .iter()
        .copied()
        .filter(|hazard| tried.iter().any(|it| it == hazard.name()))
}

/// Returns the options, each after a space, that switch on the optional hazards among `tried`.
fn with_options(tried: &[String]) -> String {
    options(tried)
        .map(|hazard| format!(" --with {}", option_name(hazard)))
        .collect()
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct HuntTally {
    tried: Vec<String>,
    untried: Vec<String>,
    pub(super) ignored: Vec<String>,
    pub(super) already_violated: Vec<String>,
    faults: u64,
    unseen_messages: Vec<String>,
    unseen_notes: Vec<String>,
    undecided_runs: u64,
    incomplete_runs: u64,
    /// The version of the strategy at the first seed that failed.
    #[serde(skip)]
    failing_version: Option<Version>,
}

impl HuntTally {
    pub(super) fn new(scope: HuntScope) -> Self {
        Self {
            tried: scope.tried,
            untried: scope.untried,
            ignored: scope.ignored,
            already_violated: scope.already_violated,
            faults: 0,
            unseen_messages: scope.messages,
            unseen_notes: scope.notes,
            undecided_runs: 0,
            incomplete_runs: 0,
            failing_version: None,
        }
    }

    pub(super) fn add(&mut self, line: &Line) {
        if let Some(coverage) = &line.hunt {
            if line.failing && self.failing_version.is_none() {
                self.failing_version = coverage.version();
            }
            self.faults = self.faults.saturating_add(coverage.faults);
            self.undecided_runs += u64::from(coverage.undecided);
            self.incomplete_runs += u64::from(coverage.incomplete);
            self.unseen_messages
                .retain(|it| !coverage.kinds.contains(it));
            self.unseen_notes.retain(|it| !coverage.kinds.contains(it));
        }
    }

    /// Returns the options, each after a space, with which a hunt repeats the seed that failed.
    /// There are none if an older version drew that seed's faults.
    pub(super) fn repeating_options(&self) -> Option<String> {
        self.failing_version
            .is_some_and(Version::is_current)
            .then(|| with_options(&self.tried))
    }

    /// Returns the reason why a hunt without a failure is not a pass.
    pub(super) fn why_undecided(&self, summary: &Summary) -> Option<String> {
        let untested = summary
            .verdicts
            .iter()
            .find(|row| row.held == 0 && is_expected(summary, &row.check));
        if summary.first_failing.is_some() {
            None
        } else if let Some(row) = untested {
            Some(format!("no run put {} to the test", row.check))
        } else if self.undecided_runs > 0 {
            Some(format!(
                "{} could not be checked",
                plural(self.undecided_runs, "run")
            ))
        } else if summary.totals.ok == 0 {
            Some("no operation succeeded".to_owned())
        } else if (summary.verdicts.iter()).any(|row| row.check == PROGRESS && row.held == 0) {
            // A store that refuses every write is linearizable.
            Some("the program passed the check `progress` in no run".into())
        } else if self.incomplete_runs == summary.runs {
            Some(
                "every run ended before all steps had begun; raise the scenario's duration"
                    .to_owned(),
            )
        } else {
            (self.faults == 0).then(|| "no fault had an effect".to_owned())
        }
    }

    /// Returns what the hunt has covered, as labels and texts.
    pub(super) fn rows(&self, summary: &Summary) -> Vec<(&'static str, String)> {
        let totals = summary.totals;
        let events = plural(totals.events, "event");
        let (faults, tried) = (grouped(self.faults), self.tried.join(", "));
        let mut rows = vec![
            (
                "runs",
                format!(
                    "{}, with {events}; operations: {}",
                    grouped(summary.runs),
                    text::operations(&totals)
                ),
            ),
            (
                "faults",
                format!("{faults} fired, drawn from delays, {tried}"),
            ),
        ];
        if summary.first_failing.is_some() {
            return rows;
        }
        let optional = Hazard::OPTIONAL.iter().map(|it| it.name());
        let optional = optional.filter(|name| self.tried.iter().all(|it| it != name));
        let untried = self
            .untried
            .iter()
            .map(|it| &**it)
            .chain(optional.map(|it| -> &str { it }));
        rows.push(("not tried", Vec::from_iter(untried).join(", ")));
        rows.push(("ignored", self.ignored.join("; ")));
        if let Some(why) = self.why_undecided(summary) {
            rows.push(("Expected", format!("The hunt is no pass, because {why}.")));
        } else if !self.already_violated.is_empty()
            || summary.verdicts.iter().any(|it| it.violated.count > 0)
        {
            rows.push((
                "Expected",
                "The hunt found no violation that counts.".to_owned(),
            ));
        }
        if self.incomplete_runs > 0 {
            rows.push((
                "Warning",
                format!("{} {INCOMPLETE}", plural(self.incomplete_runs, "run")),
            ));
        }
        if totals.ok < summary.runs {
            rows.push((
                "Warning",
                "most runs had no successful operation; add a load".to_owned(),
            ));
        }
        rows
    }

    pub(super) fn render(&self, summary: &Summary, remarks: &Remarks) -> String {
        let mut out = String::new();
        short::headline(&mut out, summary, remarks);
        let mut rows = vec![("set", remarks.settings.join(", "))];
        rows.extend(self.rows(summary));
        let is_clean = summary.first_failing.is_none();
        if is_clean {
            rows.push(("never sent", self.unseen_messages.join(", ")));
            rows.push(("never noted", self.unseen_notes.join(", ")));
        }
        rows.extend(short::allowance(summary, remarks).map(|text| ("Allowed", text)));
        rows.extend(remarks.caveats.iter().map(|it| ("Warning", it.clone())));
        for (label, text) in rows.iter().filter(|it| !it.1.is_empty()) {
            paragraph(&mut out, &format!("{label:<14}"), text);
        }
        if is_clean {
            text::verdicts(&mut out, summary);
            text::reasons(&mut out, summary, remarks);
        }
        out
    }
}

fn is_expected(summary: &Summary, check: &str) -> bool {
    summary
        .expectations
        .iter()
        .any(|it| it.expected() == Expected::Holds(check))
}
