//! The `seedbed compare` command, which runs one scenario with several settings at the same seeds.
//! The comparison logic (designs, pairs and intervals) is in [`seedbed_tools::compare`]. This
//! module adds the threads, the progress bar and the picture file.

use std::path::PathBuf;

use anyhow::bail;
use clap::Args;
use seedbed_explain::sweep::Seeds;
use seedbed_tools::compare::{self, Comparison, Design, DesignError, SEEDS_MAX, Setting};

use super::arguments::{Format, JobsArgs, ScenarioArgs, SettingArgs, described};
use super::draw::PictureFile;
use super::exit::Exit;
use super::output::print_as;
use super::program::ProgramArgs;
use super::source::Source;
use super::{Environment, progress, workers};

const EXAMPLES: &str = "Examples:
  seedbed compare failover/lost-writes --set acknowledgement=asynchronous,any,majority
  seedbed compare my.toml --set heartbeat=20ms,50ms --set network.delay=1ms,20ms --seeds 1..301
  seedbed compare my.toml --set 'acknowledgement={ wait = \"any\", count = 2 },all'
  seedbed compare my.toml --set load.readers.reads_percent=50,90 --svg reads.svg

A setting is a path into the scenario file: cluster.heartbeat, load.NAME.think, fault.2.until; heartbeat alone
is enough if it is unambiguous. Values are TOML, and a bare word is a string. Several settings are tried in
every combination; the first is the baseline. A single value is compared with the unchanged file.

To look at one of the designs:
  seedbed show failover/lost-writes --set acknowledgement=majority > my.toml && seedbed explore my.toml";

#[derive(Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_args = described("set", "A setting and the values to compare; can be repeated"))]
#[command(mut_arg("set", |set| set.value_name("SETTING=A,B").required(true)))]
pub(super) struct Options {
    #[command(flatten)]
    scenario: ScenarioArgs,
    #[command(flatten)]
    settings: SettingArgs<Setting>,
    /// The range of seeds, including A and excluding B
    #[arg(long, value_name = "A..B", default_value = "1..101")]
    seeds: Seeds,
    #[command(flatten)]
    jobs: JobsArgs,
    /// Draw the differences to this file, as PNG if its name ends in .png
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    /// Replace the picture if it exists
    #[arg(long, requires = "svg")]
    force: bool,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    pub(super) program: ProgramArgs,
}

/// Runs the comparison and prints the results.
pub(super) fn compare(env: &Environment, options: &Options) -> anyhow::Result<Exit> {
    let seeds = options.seeds;
    if seeds.count() > SEEDS_MAX {
        bail!(
            "{seeds} covers {} seeds, but the limit is {SEEDS_MAX}",
            seeds.count()
        );
    }
    let svg = PictureFile::new(options.svg.as_deref(), options.force)?;
    let file = env.read(&env.find(&options.scenario.name)?)?;
    let designs = compare::designs(&file, &options.settings.set).map_err(told)?;
    let comparison = run(&file.name, &designs, seeds, options.jobs)?;
    if let Some(file) = svg {
        file.write(&comparison.to_picture())?;
    }
    let answer = match options.format {
        Format::Text => comparison.to_text(),
        Format::Json => comparison.to_json() + "\n",
    };
    print_as(options.format, &answer)?;
    Ok(if comparison.is_whole() {
        Exit::Done
    } else {
        Exit::NotAsExpected
    })
}

/// Runs every design at every seed. All designs run for one seed before the next seed starts, so
/// that the progress bar's time estimate is accurate.
fn run(name: &str, designs: &[Design], seeds: Seeds, jobs: JobsArgs) -> anyhow::Result<Comparison> {
    let count = designs.len() * usize::try_from(seeds.count())?;
    let bar = progress::bar(count as u64, 0);
    let ran = workers::all(count, jobs.count(), |index| {
        let seed = seeds.from + (index / designs.len()) as u64;
        let ran = compare::run(name, &designs[index % designs.len()], seed);
        bar.inc(1);
        ran
    });
    bar.finish_and_clear();
    let mut of_designs = vec![Vec::new(); designs.len()];
    for (index, ran) in ran?.into_iter().enumerate() {
        of_designs[index % designs.len()].push(ran);
    }
    Ok(Comparison::new(name, seeds, designs, &of_designs))
}

/// Returns the text of a scenario file with each of the given settings changed to a single value.
pub(super) fn changed(
    env: &Environment,
    source: &Source,
    settings: &[Setting],
) -> anyhow::Result<String> {
    let text = source.text()?;
    let design = compare::changed(&env.protocols_for(source), &source.name(), &text, settings)
        .map_err(|error| {
            env.apply(source, &text, &[])
                .err()
                .unwrap_or_else(|| told(error))
        })?;
    Ok(design.text)
}

/// Converts a design error. Scenario file errors are unwrapped so that they are shown with their
/// positions.
fn told(error: DesignError) -> anyhow::Error {
    match error {
        DesignError::Wrong(mistakes) => mistakes.into(),
        other => other.into(),
    }
}
