//! The `seedbed rehearse` command, which adds files and threads to
//! [`seedbed_tools::rehearsal`], and `show --plain`.

use std::io::{self, IsTerminal, Write};
use std::num::NonZeroUsize;
use std::path::PathBuf;

use anyhow::{Context, Error, anyhow, bail};
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use seedbed_explain::sweep::Seeds;
use seedbed_model::catalog;
use seedbed_model::file::{self, edit};
use seedbed_profiles::Profile;
use seedbed_report::shell_word;
use seedbed_sim::Span;
use seedbed_tools::compare::SEEDS_MAX;
use seedbed_tools::rehearsal::{self, Members, Rehearsal, RehearsalError};

use super::arguments::Format;
use super::environment::read_unquoted;
use super::exit::Exit;
use super::output::{self, print_as, print_file};
use super::source::Source;
use super::{Environment, explore, progress, workers};
use seedbed_lab::text::parse_span;

pub(super) const NAME: &str = "rehearse";

const EXAMPLES: &str = "Examples:
  seedbed rehearse redis.conf sentinel.conf
  seedbed rehearse patroni.yml --delay 30ms --rate 50
  seedbed rehearse --like mongodb --set config.w=1 --set replicas=5
  seedbed rehearse --like etcd --show leader-isolated > my.toml

From a scenario, only the cluster and the network are used.";

/// The options that determine the scenarios, which a printed command repeats.
const REPEATED: [&str; 6] = ["like", "set", "ignore", "delay", "rate", "lasts"];

#[derive(Args)]
struct Options {
    /// The system's configuration files, or one scenario
    #[arg(value_name = "FILE", required_unless_present = "like")]
    files: Vec<String>,
    /// The system, if the files do not show it; without files, its defaults are used
    #[arg(long, value_name = "SYSTEM", value_parser = PossibleValuesParser::new(Profile::names()))]
    like: Option<String>,
    /// Change a setting, such as config.ttl=20 or replicas=5; can be repeated
    #[arg(long, value_name = "SETTING=VALUE")]
    set: Vec<String>,
    /// Assume that these settings, which are not modelled, do not matter
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    ignore: Vec<String>,
    /// The one-way delay of each link [default: the scenario's, or 1ms]
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    delay: Option<Span>,
    /// The most operations per second of each client [default: 10]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=1_000))]
    rate: Option<u64>,
    /// How long each failure lasts [default: long enough for a failover]
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    lasts: Option<Span>,
    /// The range of seeds, including A and excluding B
    #[arg(long, value_name = "A..B", default_value = "1..9")]
    seeds: Seeds,
    #[arg(long, value_name = "N", help = workers::help("The number of parallel runs"))]
    jobs: Option<NonZeroUsize>,
    /// Print the scenario of one failure instead, such as leader-isolated or follower-lost:NAME
    #[arg(long, value_name = "FAILURE")]
    show: Option<String>,
    /// Open one failure in the lab instead
    #[arg(long, value_name = "FAILURE", conflicts_with = "show")]
    open: Option<String>,
    /// The seed of the run that is opened
    #[arg(long, value_name = "N", requires = "open")]
    seed: Option<u64>,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

pub(super) fn command() -> Command {
    Options::augment_args(Command::new(NAME))
        .about("Show what the usual failures cost a cluster with your settings")
        .after_help(EXAMPLES)
}

/// Adds `--plain` to the `show` command. The public type of the commands can't take another field.
pub(super) fn add_options(command: Command) -> Command {
    if command.get_name() != "show" {
        return command;
    }
    let plain = Arg::new("plain").long("plain").action(ArgAction::SetTrue);
    command.arg(plain.help("Print the plain settings that `like` and `config` stand for"))
}

/// Returns the `text` of a scenario with plain settings only.
pub(super) fn plain(env: &Environment, source: &Source, text: &str) -> anyhow::Result<String> {
    let protocols = env.protocols_for(source);
    let scenario = file::parse_among(protocols, &source.name(), text)?;
    Ok(file::write_plain(protocols, text, &scenario))
}

pub(super) fn rehearse(env: &Environment, matches: &ArgMatches) -> anyhow::Result<Exit> {
    let options = Options::from_arg_matches(matches)?;
    let rehearsal = prepare(env, &options)?;
    if let Some(failure) = options.show.as_ref().or(options.open.as_ref()) {
        let text = rehearsal.scenario(failure).map_err(|why| {
            let names = rehearsal.case_names();
            anyhow!(
                "{failure:?} is not rehearsed: {why}; expected {}",
                seedbed_text::near::alternatives(names.iter().map(String::as_str))
            )
        })?;
        match options.show {
            Some(_) => print_file(text)?,
            None => open(env, failure, text, options.seed)?,
        }
        return Ok(Exit::Done);
    }
    let seeds = options.seeds;
    if !(1..=SEEDS_MAX).contains(&seeds.count()) {
        bail!(
            "{seeds} covers {} seeds; expected 1 to {SEEDS_MAX}",
            seeds.count()
        );
    }
    let count = rehearsal.run_count(seeds);
    let bar = progress::bar(count as u64, 0);
    let figures = workers::all(count, workers::count(options.jobs), |index| {
        bar.inc(1);
        rehearsal.run(seeds, index)
    });
    bar.finish_and_clear();
    let findings = rehearsal.findings(
        seeds,
        &figures?,
        &repeated_command(env, &options.files, matches),
    );
    let answer = match options.format {
        Format::Text => findings.to_text(output::width()),
        Format::Json => findings.to_json() + "\n",
    };
    print_as(options.format, &answer)?;
    Ok(if findings.is_complete() {
        Exit::Done
    } else {
        Exit::Undecided
    })
}

fn prepare(env: &Environment, options: &Options) -> anyhow::Result<Rehearsal> {
    let is_scenario = |it: &String| it.ends_with(".toml") || catalog::find(it).is_ok();
    let mut members = Members::Listed;
    let (source, text) = match &options.files[..] {
        [only] if is_scenario(only) && options.like.is_none() => {
            let source = env.find(only)?;
            let text = env.read(&source)?.0;
            (source, text)
        }
        files if files.iter().any(is_scenario) => {
            bail!("expected a scenario alone, without --like or other files")
        }
        files => {
            let read = |path: &String| {
                let text = read_unquoted(path).map_err(Error::msg)?;
                anyhow::Ok((
                    path.clone(),
                    text.with_context(|| format!("there is no file {path:?}"))?,
                ))
            };
            let files = files.iter().map(read).collect::<Result<Vec<_>, _>>()?;
            let names = options.set.iter().filter_map(|it| it.split('=').next());
            if !names
                .map(str::trim)
                .any(|it| matches!(it, "replicas" | "cluster.replicas"))
            {
                members = rehearsal::members_of(options.like.as_deref(), &files);
            }
            (
                Source::File(PathBuf::from("the cluster")),
                rehearsal::cluster_of(options.like.as_deref(), &files)?,
            )
        }
    };
    if options
        .lasts
        .is_some_and(|it| it == Span::ZERO || it > Span::from_secs(3_600))
    {
        bail!("--lasts is out of range; expected more than zero and at most an hour");
    }
    let delay = options
        .delay
        .map(|it| format!("network.delay={}ms", it.as_millis_f64()));
    let ignored = options
        .ignore
        .iter()
        .map(|it| format!("config_ignore+={it:?}"));
    let settings = Vec::from_iter(
        delay
            .into_iter()
            .chain(ignored)
            .chain(options.set.iter().cloned()),
    );
    let (protocols, name) = (env.protocols_for(&source), source.name());
    let (text, _) = edit::apply_among(protocols, &name, &text, &settings)?;
    let pause = Span::from_micros(1_000_000 / options.rate.unwrap_or(10));
    let rehearsal = Rehearsal::new(protocols, &name, &text, pause, options.lasts);
    (rehearsal.map(|it| it.with_members(members))).map_err(|error| match error {
        RehearsalError::Invalid(errors) => errors.into(),
        other => other.into(),
    })
}

/// Opens a scenario from a temporary file, which stays so that the lab's replay commands work.
fn open(env: &Environment, failure: &str, text: &str, seed: Option<u64>) -> anyhow::Result<()> {
    anyhow::ensure!(
        io::stdin().is_terminal() && io::stdout().is_terminal(),
        "--open needs a terminal; `--show {failure}` prints the scenario, which `{} run` can run",
        env.program()
    );
    let mut file = tempfile::Builder::new()
        .prefix(&format!(
            "{}-",
            failure.split(':').next().unwrap_or(failure)
        ))
        .suffix(".toml")
        .tempfile()?;
    file.write_all(text.as_bytes())?;
    let path = file.keep()?.1.display().to_string();
    explore::explore(env, &path, seed, &explore::Options::default())
}

fn repeated_command(env: &Environment, files: &[String], matches: &ArgMatches) -> String {
    let mut command = format!("{} {NAME}", env.program());
    command.extend(files.iter().map(|it| format!(" {}", shell_word(it))));
    for option in REPEATED {
        let values = matches.get_raw(option).into_iter().flatten();
        command
            .extend(values.map(|it| format!(" --{option} {}", shell_word(&it.to_string_lossy()))));
    }
    command
}
