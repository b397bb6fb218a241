//! The arguments of `seedbed sweep`.

use std::path::{Path, PathBuf};

use anyhow::{anyhow, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgGroup, Args, ValueEnum, value_parser};
use seedbed_experiments::hunt::Hunt;
use seedbed_experiments::sweep::{Seeds, Shard, Until, option_name};
use seedbed_file::Scenario;
use seedbed_search::Hazard;

use crate::cli::arguments::{Format, JobsArgs, ScenarioArgs, SettingArgs, VerdictArgs, described};
use crate::cli::program::ProgramArgs;

const EXAMPLES: &str = "Examples:
  seedbed sweep ddia/5-3 --seeds 1..1001
  seedbed sweep my.toml --seeds 1..1000001 --until first
  seedbed sweep my.toml --seeds 1..1001 --out sweep.jsonl --resume
  seedbed sweep my.toml --seeds 1..1001 --shard 2/3 --out 2.jsonl";

#[derive(Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_args = described("set", "Change a setting, as `run --set` does; can be repeated"))]
pub(in crate::cli) struct Options {
    #[command(flatten)]
    pub(super) scenario: ScenarioArgs,
    /// The range of seeds, including A and excluding B
    #[arg(long, value_name = "A..B", required_unless_present = "search")]
    pub(super) seeds: Option<Seeds>,
    #[command(flatten)]
    pub(super) jobs: JobsArgs,
    /// When to stop
    #[arg(long, value_enum, default_value_t)]
    until: Enough,
    /// Run only shard i of n; `seedbed merge` combines the shards
    #[arg(long, value_name = "i/n")]
    pub(super) shard: Option<Shard>,
    /// Write a line of JSON for each seed to this file
    #[arg(long, value_name = "FILE.jsonl")]
    pub(super) out: Option<PathBuf>,
    /// Continue an interrupted sweep from its file, or start one if there is no file
    #[arg(long, requires = "out")]
    pub(super) resume: bool,
    /// Replace the file if it exists
    #[arg(long, requires = "out", conflicts_with = "resume")]
    pub(super) force: bool,
    /// Run every seed twice, and compare the runs event by event
    #[arg(long)]
    pub(in crate::cli) check_determinism: bool,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    pub(super) format: Format,
    #[command(flatten)]
    pub(super) verdicts: VerdictArgs,
    #[command(flatten)]
    pub(super) settings: SettingArgs,
    #[command(flatten)]
    pub(super) search: SearchArgs,
    #[command(flatten)]
    pub(in crate::cli) program: ProgramArgs,
}

/// The condition on which a sweep stops.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum Enough {
    /// At the lowest seed that fails
    First,
    /// After the last seed
    #[default]
    All,
}

/// The options that add faults of their own.
#[derive(Args, Debug)]
#[command(next_help_heading = "Searching for bugs")]
#[command(group = ArgGroup::new("search").args(["hunt", "every_fault"]))]
pub(super) struct SearchArgs {
    /// Draw intense faults, and vary the network, disks, load and tuning with the seed; stop at the
    /// first violation, then shrink and explain it [default seeds: 1..1001]
    #[arg(long, conflicts_with_all = ["until", "check_determinism"])]
    pub(super) hunt: bool,
    #[command(flatten)]
    pub(super) faults: HuntArgs,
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
    pub(super) max_runs: u64,
    /// Save the failing scenario here; no file is replaced [default: SCENARIO-failure.toml, or
    /// SCENARIO-failure-SEED.toml for a shard]
    #[arg(long, value_name = "FILE.toml", requires = "search")]
    pub(super) save: Option<PathBuf>,
    /// Stop shrinking after this long; 0 saves the run as it was found [default: 60, or 150 for real servers]
    #[arg(long, value_name = "N", requires = "search")]
    pub(super) shrink_seconds: Option<u64>,
    /// Store the seeds that pass as counts, which keeps a file small; measures then have no distributions
    #[arg(long, requires = "out", help_heading = None::<&str>)]
    pub(super) counts: bool,
}

/// The options of every command that has `--hunt`.
#[derive(Args, Clone, Debug, Default)]
pub(in crate::cli) struct HuntArgs {
    /// Also hunt with these faults, which few designs tolerate; can be repeated
    #[arg(
        long = "with",
        value_name = "FAULTS",
        requires = "hunt",
        value_delimiter = ','
    )]
    #[arg(value_parser = hazard_parser())]
    pub(super) hazards: Vec<Hazard>,
}

fn hazard_parser() -> impl TypedValueParser<Value = Hazard> {
    let hazards = || Hazard::OPTIONAL.iter().copied();
    PossibleValuesParser::new(hazards().map(option_name)).map(move |name| {
        let named = hazards().find(|hazard| option_name(*hazard) == name);
        named.expect("the name is a possible value")
    })
}

impl HuntArgs {
    pub(in crate::cli) fn hunt(&self, scenario: &Scenario) -> anyhow::Result<Hunt> {
        let mut hunt = Hunt::new(scenario);
        for &hazard in &self.hazards {
            hunt = hunt
                .with(hazard)
                .map_err(|why| anyhow!("--with {}: {why}", option_name(hazard)))?;
        }
        Ok(hunt)
    }
}

impl Options {
    /// Checks what the parser cannot.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        if let Some(folder) = self.search.save.as_deref().and_then(Path::parent) {
            ensure!(
                Path::new(".").join(folder).is_dir(),
                "--save: there is no folder {}",
                folder.display()
            );
        }
        ensure!(
            self.out.is_some() || !(self.resume || self.force),
            "--resume and --force need a file: name it with --out"
        );
        Ok(())
    }

    /// Returns the seeds of a sweep or a hunt. Only a hunt has defaults.
    pub(super) fn seeds(&self) -> Seeds {
        let count = self.search.seconds.map_or(1_000, |_| 1_000_000_000);
        self.seeds.unwrap_or(Seeds {
            from: 1,
            to: 1 + count,
        })
    }

    /// Returns the hunt, if the sweep is one. It continues the one in the file `stored`.
    pub(super) fn hunt(
        &self,
        scenario: &Scenario,
        stored: Option<&Path>,
    ) -> anyhow::Result<Option<Hunt>> {
        if !self.search.hunt {
            return Ok(None);
        }
        let hunt = self.search.faults.hunt(scenario)?;
        Ok(Some(stored.into_iter().fold(hunt, super::file::continuing)))
    }

    pub(super) fn until(&self) -> Until {
        match self.until {
            Enough::First => Until::First,
            Enough::All => Until::All,
        }
    }
}
