//! The options of `seedbed sweep` that add faults of their own: `--hunt` and `--every-fault`.

use std::path::{Path, PathBuf};

use anyhow::{anyhow, ensure};
use clap::builder::{ArgPredicate, PossibleValuesParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgGroup, ArgMatches, Args, Command, FromArgMatches, value_parser};
use seedbed_explain::search::Finding;
use seedbed_explain::search::every_fault::EveryFault;
use seedbed_explain::search::hunt::{Hazard, Hunt, Strategy};
use seedbed_explain::sweep::option_name;
use seedbed_model::file::{self, Scenario};
use seedbed_sim::Seed;

use super::Request;
use crate::cli::arguments::Format;
use crate::cli::environment::{Environment, keep};
use crate::cli::exit::Exit;
use crate::cli::finding::{self, SHRINK_SECONDS, Saved};
use crate::cli::output::{print, print_as};
use crate::cli::progress;
use crate::cli::workers::{self, Many};

#[derive(Args, Debug)]
#[command(next_help_heading = "Searching for bugs")]
pub(in crate::cli) struct SearchOptions {
    /// Draw intense faults, and vary the network, disks, load and tuning with the seed; stop at the
    /// first violation, then shrink and explain it [default seeds: 1..1001]
    #[arg(long, conflicts_with_all = ["until", "check_determinism"])]
    pub(super) hunt: bool,
    #[command(flatten)]
    pub(super) faults: HuntOptions,
    /// Start no further seed of a hunt after this long; its file can still be merged or resumed
    /// [default seeds: 1..1000000001]
    #[arg(long, value_name = "N", requires = "hunt", value_parser = value_parser!(u64).range(1..))]
    pub(super) seconds: Option<u64>,
    /// Try every combination of up to K crashes and lost or late messages in a script, at one seed
    #[arg(long, value_name = "K", value_parser = value_parser!(u8).range(1..=9))]
    #[arg(conflicts_with_all = ["until", "shard", "out", "check_determinism"])]
    pub(super) every_fault: Option<u8>,
    /// Give up --every-fault as undecided after this many runs
    #[arg(
        long,
        value_name = "N",
        default_value_t = 200_000,
        requires = "every_fault",
        conflicts_with = "hunt"
    )]
    max_runs: u64,
    /// Save the failing scenario here; no file is replaced [default: SCENARIO-failure.toml, or
    /// SCENARIO-failure-SEED.toml for a shard]
    #[arg(long, value_name = "FILE.toml", requires = "search")]
    save: Option<PathBuf>,
    /// Stop shrinking after this long; 0 saves the run as it was found
    #[arg(long, value_name = "N", default_value_t = SHRINK_SECONDS, requires = "search")]
    shrink_seconds: u64,
    /// Store the seeds that pass as counts, which keeps a file small; measures then have no distributions
    #[arg(long, requires = "out", help_heading = None::<&str>)]
    pub(super) counts: bool,
    #[arg(skip)]
    has_seeds: bool,
}

// The options of every command that has `--hunt`. A doc comment would replace the command's own.
#[derive(Args, Clone, Debug, Default)]
pub(in crate::cli) struct HuntOptions {
    /// Also hunt with these faults, which few designs tolerate; can be repeated
    #[arg(
        long = "with",
        value_name = "FAULTS",
        requires = "hunt",
        value_delimiter = ','
    )]
    #[arg(value_parser = one_of(Hazard::OPTIONAL, option_name))]
    pub(super) hazards: Vec<Hazard>,
    /// How a hunt turns seeds into faults [default: aimed, or that of a resumed file]
    #[arg(long, requires = "hunt", value_parser = one_of(Strategy::ALL, |it| it.name().to_owned()))]
    pub(super) strategy: Option<Strategy>,
}

fn one_of<T: Copy + Send + Sync>(
    all: &'static [T],
    name: fn(T) -> String,
) -> impl TypedValueParser<Value = T> {
    let names = all.iter().map(|it| keep(name(*it)).as_str());
    PossibleValuesParser::new(names).map(move |given| {
        *all.iter()
            .find(|it| name(**it) == given)
            .expect("it is possible")
    })
}

impl HuntOptions {
    pub(in crate::cli) fn hunt(&self, scenario: &Scenario) -> anyhow::Result<Hunt> {
        let mut hunt = Hunt::new(scenario).strategy(self.strategy.unwrap_or_default());
        for &hazard in &self.hazards {
            hunt = hunt
                .with(hazard)
                .map_err(|why| anyhow!("--with {}: {why}", option_name(hazard)))?;
        }
        Ok(hunt)
    }
}

impl SearchOptions {
    pub(super) fn add_to(command: Command) -> Command {
        Self::augment_args(command)
            .group(ArgGroup::new("search").args(["hunt", "every_fault"]))
            .mut_args(|arg| {
                if arg.get_id() == "seeds" {
                    arg.required(false)
                        .required_unless_present("search")
                        .default_value_if("seconds", ArgPredicate::IsPresent, "1..1000000001")
                        .default_value_if("hunt", "true", "1..1001")
                        .default_value_if("every_fault", ArgPredicate::IsPresent, "1..2")
                } else {
                    arg
                }
            })
    }

    /// Reads the options from the matches of the whole program.
    pub(in crate::cli) fn of(matches: &ArgMatches) -> anyhow::Result<Self> {
        let matches = matches
            .subcommand_matches("sweep")
            .expect("the command is a sweep");
        let options = Self::from_arg_matches(matches)?;
        if let Some(folder) = options.save.as_deref().and_then(Path::parent) {
            ensure!(
                Path::new(".").join(folder).is_dir(),
                "--save: there is no folder {}",
                folder.display()
            );
        }
        Ok(Self {
            has_seeds: matches.value_source("seeds") == Some(ValueSource::CommandLine),
            ..options
        })
    }
}

/// Runs `--every-fault` on a scenario whose file has `text`.
pub(super) fn every_fault(
    env: &Environment,
    request: &Request,
    text: &str,
    scenario: &Scenario,
    faults: u8,
) -> anyhow::Result<Exit> {
    let name = &request.scenario;
    ensure!(
        request.seeds.count() == 1,
        "--every-fault takes one seed, as in --seeds 7..8"
    );
    let seed = if request.search.has_seeds {
        Seed(request.seeds.from)
    } else {
        file::seed_of(text)
    };
    let search = EveryFault::new(scenario, seed)
        .map_err(|why| anyhow!("{name}: --every-fault {why}; use --hunt for this scenario"))?;
    ensure!(
        !finding::is_irregular(scenario, seed.0),
        "--every-fault needs runs that repeat"
    );
    let (bar, workers) = (progress::search(), Many::new(workers::count(request.jobs))?);
    let mut searched = search.search(faults.into(), request.search.max_runs, &workers, &|runs| {
        bar.set_position(runs);
    });
    bar.finish_and_clear();
    searched.settings.clone_from(&request.settings);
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
    Ok(exit.strictly(env, searched.conclusion()))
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
    request: &Request,
    summary: &str,
    finding: Finding,
) -> anyhow::Result<Exit> {
    // Shards that share a folder would otherwise number their files in the order in which they end.
    let name = failure_file(&request.scenario, request.shard.map(|_| finding.seed.0));
    let path = request.search.save.clone().unwrap_or(name);
    // Other commands would look for a bare name in the catalog.
    let path = if path.extension().is_some_and(|it| it == "toml") {
        path
    } else {
        Path::new(".").join(path)
    };
    let (outcome, rest) = finding::split_outcome(summary);
    if request.format == Format::Text {
        print(outcome)?;
    }
    let saved = Saved::new(
        env,
        &request.scenario,
        finding,
        &path,
        request.search.shrink_seconds,
        request.jobs,
    )?;
    print_as(
        request.format,
        &match request.format {
            Format::Text => saved.to_text(env, rest),
            Format::Json => saved.add_to_json(env, summary),
        },
    )?;
    Ok(Exit::NotAsExpected)
}
