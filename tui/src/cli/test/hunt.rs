//! `seedbed test --hunt`, which replaces the nemeses of a test by a hunt.

use std::path::Path;
use std::sync::Arc;

use anyhow::ensure;
use seedbed_experiments::Finding;
use seedbed_experiments::sweep::{Header, Line, Ordered, SeedResult, Tally, Until};
use seedbed_file::Scenario;
use seedbed_programs::{Record, Tier};

use super::arguments::Arguments;
use super::folder::{self, Contents};
use super::{conclusion, has_started, print_logs, results_json};
use crate::cli::arguments::Format;
use crate::cli::environment::Environment;
use crate::cli::exit::Exit;
use crate::cli::finding::{Saved, first_look, split_outcome};
use crate::cli::output::{print, print_as};
use crate::cli::{program, progress, sweep, workers};

const SHRUNK_FILE: &str = "shrunk.toml";

struct Hunted {
    result: SeedResult,
    has_started: bool,
    /// The violation, and the record that repeats its run in either tier.
    failure: Option<(Finding, Arc<Record>)>,
}

impl Ordered for Hunted {
    fn line(&self) -> &Line {
        &self.result.line
    }
}

/// Hunts, and saves a failing run in a new folder in `parent`.
pub(super) fn hunt(
    env: &Environment,
    scenario: &Scenario,
    parent: &Path,
    arguments: &Arguments,
) -> anyhow::Result<Exit> {
    let (hunt, seeds) = (
        arguments.hunt_options.hunt(scenario)?,
        arguments
            .seed_range()
            .ok_or_else(|| anyhow::anyhow!("there is no seed to hunt"))?,
    );
    let header = Header::new(&scenario.title, scenario, seeds, Until::First);
    let mut tally = Tally::new(&hunt.header(header.with_settings(scenario, Vec::new())));
    let run = |seed| {
        let record = env.records().expect("it was supplied").for_seed(seed);
        let (result, finding) = program::beside_nodes(env.records(), || hunt.run(seed));
        Hunted {
            result,
            has_started: has_started(&record),
            failure: finding.map(|it| (it, record)),
        }
    };
    let (bar, mut failure) = (progress::bar(seeds.count(), 0), None);
    let hunted = workers::run_all((seeds, Until::First), arguments.jobs.count(), run, |it| {
        ensure!(it.has_started, "{}", it.result.line.ended);
        tally.add(&it.result.line);
        failure = it.failure;
        bar.inc(1);
        Ok(())
    });
    bar.finish_and_clear();
    hunted?;

    let exit = Exit::from(tally.status());
    let summary = sweep::summary(env, &tally, Format::Text, arguments.layout.details);
    let (outcome, rest) = split_outcome(&summary);
    let Some((finding, record)) = failure else {
        print_as(
            arguments.format,
            &match arguments.format {
                Format::Text => {
                    format!("{summary}\n{}", conclusion(exit))
                }
                Format::Json => results_json(&tally.to_json(), exit, None),
            },
        )?;
        return Ok(exit);
    };
    if arguments.format == Format::Text {
        print(&format!("{outcome}{}", first_look(&finding)))?;
    }
    let path = folder::reserve(parent)?;
    let (session, run) = super::run(env, &finding.scenario, finding.seed.0);
    let results = results_json(&session.report().to_json(), exit, Some(&path));
    folder::save(
        &path,
        &Contents {
            scenario: &finding.to_toml(),
            history: &session.history(),
            results: &results,
            record: &record,
            files: &run.files,
        },
    )?;
    print_logs(&record, arguments);
    // Only the exact tier repeats a run that has been changed.
    let seconds = if record.tier() == Tier::Exact {
        arguments.shrink_seconds
    } else {
        0
    };
    let file = path.join(if seconds > 0 {
        SHRUNK_FILE
    } else {
        folder::SCENARIO_FILE
    });
    let saved = Saved::new(
        env,
        &scenario.title,
        finding,
        &file,
        Some(seconds),
        arguments.jobs,
    )?;
    print_as(
        arguments.format,
        &match arguments.format {
            Format::Text => format!(
                "{}whole run {}\n\n{}",
                saved.to_text(env, rest, arguments.layout.details),
                path.display(),
                conclusion(exit)
            ),
            Format::Json => {
                saved.add_to_json(env, &results_json(&tally.to_json(), exit, Some(&path)))
            }
        },
    )?;
    Ok(exit)
}
