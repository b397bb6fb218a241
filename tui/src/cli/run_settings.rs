//! `seedbed run --set`: runs a scenario with changed settings, and says what the change cured or broke.

use seedbed_scenarios::file::{self, Scenario, edit};
use seedbed_scenarios::report::{ChangedRun, NarratedReport};
use seedbed_scenarios::search::why;
use seedbed_scenarios::session::{self, Keep};
use seedbed_sim::Seed;

use super::arguments::{Format, ReportLayout};
use super::exit::Exit;
use super::output::{self, print_as};
use super::source::Source;
use crate::text::explore_command_for;

/// A scenario with the settings of the command line applied.
pub(super) struct Configured {
    pub(super) name: String,
    pub(super) scenario: Scenario,
    /// The scenario as its file has it; `None` if there are no settings.
    original: Option<Scenario>,
    settings: Vec<String>,
    /// The settings, of the file or the command line, that have no effect.
    warnings: Vec<String>,
}

impl Configured {
    /// Reads the source only once, because it may be a pipe.
    pub(super) fn load(source: &Source, settings: Vec<String>) -> anyhow::Result<Self> {
        let (name, (text, original)) = (source.name(), source.read()?);
        let ((text, scenario), original) = if settings.is_empty() {
            ((text, original), None)
        } else {
            (
                edit::apply_among(source.protocols(), &name, &text, &settings)?,
                Some(original),
            )
        };
        Ok(Self {
            warnings: file::warnings(&text, &scenario),
            name,
            scenario,
            original,
            settings,
        })
    }

    /// Prints the report of its run, with the cause of any anomaly. With settings, it first runs the original scenario for comparison.
    pub(super) fn print(
        &self,
        mut report: NarratedReport,
        format: Format,
        layout: ReportLayout,
    ) -> anyhow::Result<Exit> {
        let seed = report.seed;
        let open = || {
            session::open(
                &self.name,
                self.scenario.clone(),
                Seed(seed),
                Keep::Everything,
            )
        };
        report.program = super::protocols().program();
        let lab = explore_command_for(report.program, &self.name, &self.settings, seed, None);
        report.cause = why::causes(&report, &self.scenario, &open, &lab);
        let warnings = &mut report.report.warnings;
        warnings.splice(..0, self.warnings.iter().cloned());
        let width = layout.width.unwrap_or_else(output::width);
        let (text, succeeded) = if let Some(original) = &self.original {
            let original = session::open(
                &self.name,
                original.clone(),
                Seed(report.seed),
                Keep::Digest,
            )
            .outcome();
            let run = ChangedRun::narrated(&original, report, &self.settings);
            let text = match format {
                Format::Text if layout.details => run.to_detailed_text(width),
                Format::Text => run.to_short_text(width),
                Format::Json => run.to_json() + "\n",
            };
            (text, run.succeeded())
        } else {
            let text = match format {
                Format::Text if layout.details => report.to_detailed_text(width),
                Format::Text => report.to_short_text(width),
                Format::Json => report.to_json() + "\n",
            };
            (text, report.expectations_hold())
        };
        print_as(format, &text)?;
        Ok(if succeeded {
            Exit::Done
        } else {
            Exit::NotAsExpected
        })
    }
}
