//! `seedbed sweep --every-fault`, and the report of what it or a hunt has found.

use std::path::{Path, PathBuf};

use anyhow::{anyhow, ensure};
use seedbed_experiments::Finding;
use seedbed_experiments::every_fault::EveryFault;
use seedbed_file::ScenarioFile;
use seedbed_sim::Seed;

use super::Options;
use crate::cli::arguments::Format;
use crate::cli::environment::Environment;
use crate::cli::exit::Exit;
use crate::cli::finding::{self, Saved};
use crate::cli::output::{print, print_as};
use crate::cli::progress;
use crate::cli::workers::Many;

/// Runs `--every-fault`.
pub(super) fn every_fault(
    env: &Environment,
    request: &Options,
    file: &ScenarioFile,
    faults: u8,
) -> anyhow::Result<Exit> {
    let (name, scenario) = (&request.scenario.name, &file.scenario);
    ensure!(
        request.seeds.is_none_or(|seeds| seeds.count() == 1),
        "--every-fault takes one seed, as in --seeds 7..8"
    );
    let seed = request.seeds.map_or(file.seed, |seeds| Seed(seeds.from));
    let search = EveryFault::new(scenario, seed)
        .map_err(|why| anyhow!("{name}: --every-fault {why}; use --hunt for this scenario"))?;
    ensure!(
        !finding::is_irregular(scenario, seed.0),
        "--every-fault needs runs that repeat"
    );
    let (bar, workers) = (progress::search(), Many::new(request.jobs.count())?);
    let mut searched = search.search(faults.into(), request.search.max_runs, &workers, &|runs| {
        bar.set_position(runs);
    });
    bar.finish_and_clear();
    searched.settings.clone_from(&request.settings.set);
    let summary = match request.format {
        Format::Text => searched.to_text(name),
        Format::Json => format!(
            "{{\"schema\":1,\"outcome\":{},{}\n",
            serde_json::to_string(&searched.conclusion())?,
            &serde_json::to_string(&searched)?[1..]
        ),
    };
    if let Some(finding) = searched.finding {
        return report(env, request, &summary, finding);
    }
    print_as(request.format, &summary)?;
    let exit = searched
        .undecided
        .as_ref()
        .map_or(Exit::Done, |_| Exit::Undecided);
    Ok(request.verdicts.strict.apply(exit, searched.conclusion()))
}

/// Returns the default name of the file in which a failure of `scenario` is saved.
pub(super) fn failure_file(scenario: &str, seed: Option<u64>) -> PathBuf {
    let stem = Path::new(scenario)
        .file_stem()
        .unwrap_or_default()
        .to_string_lossy();
    let seed = seed.map_or(String::new(), |it| format!("-{it}"));
    format!("{stem}-failure{seed}.toml").into()
}

/// Prints the summary of a search, and then shrinks, saves and explains its finding.
pub(super) fn report(
    env: &Environment,
    request: &Options,
    summary: &str,
    finding: Finding,
) -> anyhow::Result<Exit> {
    // Shards that share a folder would otherwise number their files in the order in which they end.
    let name = failure_file(
        &request.scenario.name,
        request.shard.map(|_| finding.seed.0),
    );
    let path = request.search.save.clone().unwrap_or(name);
    // Other commands would look for a bare name in the catalog.
    let path = if path.extension().is_some_and(|it| it == "toml") {
        path
    } else {
        Path::new(".").join(path)
    };
    let (outcome, rest) = finding::split_outcome(summary);
    if request.format == Format::Text {
        print(&format!("{outcome}{}", finding::first_look(&finding)))?;
    }
    let saved = Saved::new(
        env,
        &request.scenario.name,
        finding,
        &path,
        request.search.shrink_seconds,
        request.jobs,
    )?;
    print_as(
        request.format,
        &match request.format {
            Format::Text => saved.to_text(env, rest, request.verdicts.details),
            Format::Json => saved.add_to_json(env, summary),
        },
    )?;
    Ok(Exit::NotAsExpected)
}
