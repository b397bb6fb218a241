//! The `seedbed run --set` option, which runs a scenario with changed settings and reports what the
//! change fixed or broke.

use seedbed_explain::lesson::{Effects, Figures, Presentation};
use seedbed_explain::search::why;
use seedbed_explain::sweep::Settings;
use seedbed_model::file::{self, Scenario};
use seedbed_programs::Records;
use seedbed_report::{ChangedRun, Report};
use seedbed_session::{self as session, Keep, Session};
use seedbed_sim::Seed;

use super::Environment;
use super::arguments::Format;
use super::exit::Exit;
use super::output::{self, print_as};
use super::source::Source;
use super::{finding, program, run};
use seedbed_lab::text::explore_command_for;

/// A scenario with the command-line settings applied.
pub(super) struct Configured {
    pub(super) name: String,
    pub(super) text: String,
    pub(super) scenario: Scenario,
    /// The unchanged scenario, or `None` if no settings were given.
    original: Option<Scenario>,
    settings: Vec<String>,
    /// The subject of the unchanged scenario's lesson.
    subject: Vec<String>,
    /// Warnings about settings, in the file or on the command line, that have no effect.
    warnings: Vec<String>,
    program: &'static str,
    records: Option<&'static Records>,
}

impl Configured {
    /// Loads the scenario and applies the settings. The source is read only once, because it may be
    /// a pipe.
    pub(super) fn load(
        env: &Environment,
        source: &Source,
        settings: Vec<String>,
    ) -> anyhow::Result<Self> {
        let (name, unchanged) = (source.name(), source.text()?);
        let (text, scenario) = env.apply(source, &unchanged, &settings)?;
        // If the settings repair the file, there is no original run to compare with.
        let original = (!settings.is_empty()).then(|| env.apply(source, &unchanged, &[]).ok());
        let original = original.flatten().map(|it| it.1);
        Ok(Self {
            program: env.program(),
            records: env.records(),
            warnings: file::warnings(&text, &scenario),
            subject: Presentation::of(&unchanged).subject,
            name,
            text,
            scenario,
            original,
            settings,
        })
    }

    /// Prints the report of a run, with the cause of any anomaly. If settings were changed, first
    /// runs the original scenario for comparison.
    pub(super) fn print(
        &self,
        finished: &Session,
        mut report: Report,
        options: &run::Options,
    ) -> anyhow::Result<Exit> {
        let (format, layout) = (options.format, options.layout);
        let seed = report.seed;
        let open = || {
            session::open(
                &self.name,
                self.scenario.clone(),
                Seed(seed),
                Keep::Everything,
            )
        };
        report.program = self.program;
        if let Some(records) = self.records {
            program::check_repetition(&mut report, &records.for_seed(seed));
        }
        let lab = explore_command_for(report.program, &self.name, &self.settings, seed, None);
        let has_violation = report.verdicts.iter().any(|it| it.is_violated());
        if has_violation && finding::is_irregular(&self.scenario, seed) {
            report.cause = vec![finding::UNEXPLAINED.to_owned()];
        } else {
            why::explain_file(&mut report, &self.scenario, Some(&self.text), &open, &lab);
        }
        if let Some(backtrace) = finished.evidence().backtrace() {
            output::tell(&format!("The node's backtrace:\n{backtrace}"));
        }
        let warnings = &mut report.warnings;
        warnings.splice(..0, self.warnings.iter().cloned());
        let width = layout.width.unwrap_or_else(output::width);
        Settings::of(&self.name, &self.scenario, &self.settings).apply_to(&mut report);
        let exit = options
            .strict
            .apply(report.status().into(), report.conclusion());
        let text = if let Some(original) = &self.original {
            let mut unchanged =
                session::open(&self.name, original.clone(), Seed(seed), Keep::Digest);
            unchanged.run_to_end();
            let before = Figures::with_subject(&unchanged, &self.subject, original, original);
            let after = Figures::with_subject(finished, &self.subject, original, &self.scenario);
            let run = ChangedRun::new(&unchanged.outcome(), report, &self.settings);
            let run = Effects::between(&before, &after).add_to(run);
            match format {
                Format::Text if layout.details => run.to_detailed_text(width),
                Format::Text => run.to_short_text(width),
                Format::Json => run.to_json() + "\n",
            }
        } else {
            match format {
                Format::Text if layout.details => report.to_detailed_text(width),
                Format::Text => report.to_short_text(width),
                Format::Json => report.to_json() + "\n",
            }
        };
        print_as(format, &text)?;
        Ok(exit)
    }
}
