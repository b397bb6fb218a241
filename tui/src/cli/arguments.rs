//! The command-line arguments of `seedbed`.

pub(super) mod quantities;
pub(super) mod wildcards;

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::{Args, Parser, Subcommand, ValueEnum};
use seedbed_checkers::checkers::{self, Model, Order, models};
use seedbed_checkers::history::Value;
use seedbed_explain::sweep::{Seeds, Shard};
use seedbed_import as import;
use seedbed_report::WIDTH_MIN;
use seedbed_sim::Span;
use seedbed_tools::check;
use seedbed_tools::compare::Setting;
use seedbed_tools::draw::{Around, Theme};

use super::{
    compare, course, encoding, exit, explore, predict, program, query, shrink, store, sweep, test,
    workers,
};
use seedbed_lab::layout::{SMALLEST, Size};
use seedbed_lab::text::parse_span;

const EXAMPLES: &str = "Examples:
  seedbed                        choose a scenario and watch it
  seedbed run ddia/5-3           run one and print a report
  seedbed compare ddia/5-3 --set routing=leader,any-follower
                                 compare designs
  seedbed course start 1         begin the course
  seedbed query --sample shop    try SQL on sample tables
  seedbed encode ddia            encode a record in every format
  seedbed help sweep             show the options of a command";

const RUN_EXAMPLES: &str = "Examples:
  seedbed run ddia/5-3
  seedbed run ddia/5-3 --set routing=leader
  seedbed run ddia/5-3 --details --width 72
  seedbed run ddia/5-3 --seed 7 --format json
  seedbed run my.toml --pin
  seedbed run my.toml --trace run.jsonl
  seedbed run my.toml --trace run.json --trace-format chrome
  seedbed run my.toml --history run.jsonl && seedbed check run.jsonl";

const SWEEP_EXAMPLES: &str = "Examples:
  seedbed sweep ddia/5-3 --seeds 1..1001
  seedbed sweep my.toml --seeds 1..1000001 --until first
  seedbed sweep my.toml --seeds 1..1001 --out sweep.jsonl --resume
  seedbed sweep my.toml --seeds 1..1001 --shard 2/3 --out 2.jsonl";

const MERGE_EXAMPLES: &str = "Examples:
  seedbed merge 1.jsonl 2.jsonl 3.jsonl
  seedbed merge 1.jsonl 2.jsonl 3.jsonl --out whole.jsonl --format json
  seedbed merge shard-*.jsonl --of my.toml --hunt --seeds 1..1001";

const SHRINK_EXAMPLES: &str = "Examples:
  seedbed shrink lag/generated-load
  seedbed shrink my.toml --seed 7 --keep durability --out small.toml
  seedbed shrink my.toml --seed 7 --regression --out tests/lost-write.toml
  seedbed shrink my.toml --seconds 60 --out small.toml
  seedbed run small.toml";

const CHECK_EXAMPLES: &str = "Examples:
  seedbed check history.jsonl
  seedbed check history.jsonl --guarantee ladder
  seedbed check history.edn --model cas-register --initial 0 --format json
  seedbed check history.jsonl --order session --guarantee monotonic-reads
  seedbed check history.jsonl --guarantee durability --final replicas.json
  seedbed check history.jsonl --guarantee bounded-staleness --term versions=2 --term time=500ms
  my-test --print-history | seedbed check -";

/// The whole command line.
#[derive(Debug, Parser)]
#[command(
    name = "seedbed",
    version,
    about = "Plant a seed, grow the same failure every time.",
    long_about = "Seedbed is a deterministic simulator and teaching lab for data systems. It shows what clients saw, \
                  and explains which guarantees were violated and why. The same seed always gives the same run.\n\n\
                  Without a command, it opens the catalog of scenarios.",
    after_help = EXAMPLES,
    after_long_help = format!("{EXAMPLES}\n\n{}", exit::TABLE),
    args = program::leading_arguments(),
    group = program::program_group(),
    subcommands = [test::command(), query::command(), super::rehearse::command(), super::new::command()],
    subcommands = [explore::lesson::command(), super::disks::command(), super::b_tree::command()],
    subcommands = encoding::commands(),
    mut_subcommands = super::rehearse::add_options,
    mut_subcommands = super::explore::lesson_picture::add_options,
    mut_subcommands = |it| exit::document(program::add_options(super::check::add_options(sweep::add_options(exit::add_options(it))))),
)]
pub struct Arguments {
    /// The command to run.
    #[command(subcommand)]
    pub command: Option<Command>,
}

/// A `seedbed` subcommand other than `test`, `query`, `rehearse`, `encode`, `decode` and `evolve`,
/// which read their own arguments.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// List the built-in scenarios in the order of DDIA's chapters
    #[command(after_help = "Examples:
  seedbed list
  seedbed list --format json")]
    List {
        /// The output format
        #[arg(long, value_enum, default_value_t)]
        format: Format,
    },
    /// Work on the exercises of the course, or grade them
    #[command(after_help = course::EXAMPLES)]
    Course {
        /// The course options
        #[command(flatten)]
        options: course::Options,
    },
    /// Print a scenario's file, to read it or to edit a copy
    #[command(after_help = "Examples:
  seedbed show ddia/5-3
  seedbed show ddia/5-3 > my.toml
  seedbed show ddia/5-3 --set routing=leader > my.toml")]
    Show {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// Change a setting; can be repeated
        #[arg(long = "set", value_name = "SETTING=VALUE")]
        settings: Vec<Setting>,
    },
    /// Run a scenario and report what clients saw
    #[command(after_help = RUN_EXAMPLES)]
    Run {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The seed to use
        #[command(flatten)]
        seed: Seed,
        /// Change a setting, and report what that cured or broke; can be repeated
        #[arg(long = "set", value_name = "SETTING=VALUE")]
        settings: Vec<String>,
        /// The output format
        #[arg(long, value_enum, default_value_t)]
        format: Format,
        /// The layout of the text report
        #[command(flatten)]
        layout: ReportLayout,
        /// Write every event of the run to this file
        #[arg(long, value_name = "FILE")]
        trace: Option<PathBuf>,
        /// The format of the trace
        #[arg(long, value_enum, default_value_t, requires = "trace")]
        trace_format: TraceFormat,
        /// Write what clients saw to this file, for `seedbed check`
        #[arg(long, value_name = "FILE")]
        history: Option<PathBuf>,
        /// Replace these files if they exist
        #[arg(long)]
        force: bool,
        /// Run twice, compare the runs event by event, and show the first difference
        #[arg(long)]
        check_determinism: bool,
        /// Write what happened into the file's expectations, so that it passes until that changes
        #[arg(long, conflicts_with_all = ["settings", "format", "trace", "history", "check_determinism"])]
        pin: bool,
    },
    /// Run a scenario with many seeds and count the outcomes
    #[command(after_help = SWEEP_EXAMPLES)]
    Sweep {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The range of seeds, including A and excluding B
        #[arg(long, value_name = "A..B")]
        seeds: Seeds,
        /// The number of parallel runs
        #[arg(long, value_name = "N", help = workers::help("The number of parallel runs"))]
        jobs: Option<NonZeroUsize>,
        /// When to stop
        #[arg(long, value_enum, default_value_t)]
        until: Enough,
        /// Run only shard i of n; `seedbed merge` combines the shards
        #[arg(long, value_name = "i/n")]
        shard: Option<Shard>,
        /// Write a line of JSON for each seed to this file
        #[arg(long, value_name = "FILE.jsonl")]
        out: Option<PathBuf>,
        /// Continue an interrupted sweep from its file, or start one if there is no file
        #[arg(long, requires = "out")]
        resume: bool,
        /// Replace the file if it exists
        #[arg(long, requires = "out", conflicts_with = "resume")]
        force: bool,
        /// Run every seed twice, and compare the runs event by event
        #[arg(long)]
        check_determinism: bool,
        /// The output format
        #[arg(long, value_enum, default_value_t)]
        format: Format,
    },
    /// Compare settings by running each with the same seeds
    #[command(after_help = compare::EXAMPLES)]
    Compare {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The comparison options
        #[command(flatten)]
        options: compare::Options,
    },
    /// Combine the shard files of a sweep and summarize them
    #[command(after_help = MERGE_EXAMPLES)]
    Merge {
        /// The files, in any order; * and ? are wildcards
        #[arg(value_name = "FILE.jsonl", required = true)]
        files: Vec<PathBuf>,
        /// Write the whole sweep to this file
        #[arg(long, value_name = "FILE.jsonl")]
        out: Option<PathBuf>,
        /// Replace the file if it exists
        #[arg(long, requires = "out")]
        force: bool,
        /// The output format
        #[arg(long, value_enum, default_value_t)]
        format: Format,
    },
    /// Watch a scenario in the lab, ask why it fails, and change it
    #[command(after_help = "Examples:
  seedbed explore ddia/5-3
  seedbed explore my.toml --seed 7 --at 120ms
  seedbed explore ddia/5-3 --set routing=leader
  seedbed explore ddia/5-3 --plain

Press ? in the lab to list all keys.")]
    Explore {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The seed to use
        #[command(flatten)]
        seed: Seed,
        /// The changes to apply and the display options
        #[command(flatten)]
        options: explore::Options,
    },
    /// Reduce a failing run to a minimal scenario, and explain it
    #[command(after_help = SHRINK_EXAMPLES)]
    Shrink {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The seed to use
        #[command(flatten)]
        seed: Seed,
        /// The search and output options
        #[command(flatten)]
        options: shrink::Options,
    },
    /// Draw the screen that `explore` shows, as SVG or PNG
    #[command(after_help = "Examples:
  seedbed picture ddia/5-3 --at 120ms --out lab.svg
  seedbed picture ddia/5-3 --out lab.png
  seedbed picture ddia/5-3 --size 80x24 --keys 4 > anomalies.svg")]
    Picture {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The seed to use
        #[command(flatten)]
        seed: Seed,
        /// The virtual time to show, such as 120ms, 1.5s or 3h40m [default: the end of the run]
        #[arg(long, value_name = "TIME", value_parser = parse_span)]
        at: Option<Span>,
        /// The screen size in columns and lines
        #[arg(long, value_name = "WIDTHxHEIGHT", default_value = "120x40", value_parser = parse_size)]
        size: Size,
        /// Keys to press before drawing; ⏎ stands for Enter and ⎋ for Esc
        #[arg(long, value_name = "KEYS", default_value = "")]
        keys: String,
        /// The file to write: PNG if its name ends in .png, otherwise SVG [default: SVG on standard
        /// output]
        #[arg(long, value_name = "FILE")]
        out: Option<PathBuf>,
        /// Replace the file if it exists
        #[arg(long)]
        force: bool,
    },
    /// Draw a run's operations and messages as a space-time diagram
    #[command(after_help = "Examples:
  seedbed draw ddia/5-3 --out stale-read.svg
  seedbed draw ddia/5-4 --around anomaly:2 --theme dark --out second.png
  seedbed draw lag/crash-catch-up --from 1190ms --to 1230ms > catch-up.svg
  seedbed draw ddia/5-3 --lesson --out answer.png

By default it draws the first anomaly and what led to it, or the whole run if there is none.")]
    Draw {
        /// The scenario to use
        #[command(flatten)]
        which: Which,
        /// The seed to use
        #[command(flatten)]
        seed: Seed,
        /// The drawing options
        #[command(flatten)]
        options: DrawOptions,
    },
    /// Check a history from your own system against a guarantee
    #[command(
        after_help = CHECK_EXAMPLES,
        after_long_help = format!("{CHECK_EXAMPLES}\n\n{}", guarantees())
    )]
    Check {
        /// The history and the guarantee to check
        #[command(flatten)]
        options: Box<CheckOptions>,
    },
    /// Predict how many reads are stale with partial quorums
    #[command(after_help = predict::EXAMPLES)]
    Predict {
        /// The prediction options
        #[command(flatten)]
        options: Box<predict::Options>,
    },
    /// Use a storage engine as a key-value store in a directory
    #[command(after_help = store::EXAMPLES)]
    Store {
        /// The store to use
        #[command(flatten)]
        options: store::Options,
        /// The command to run on the store
        #[command(subcommand)]
        command: store::Command,
    },
    /// Print the JSON Schema of scenario files, for editors
    #[command(after_help = "Examples:
  seedbed schema > seedbed.schema.json

Editors use the schema to complete fields and flag mistakes. Many find it through the file's first line:
  #:schema ./seedbed.schema.json")]
    Schema,
    /// Print completions for a shell
    #[command(after_help = "Examples:
  seedbed completions bash > ~/.local/share/bash-completion/completions/seedbed
  seedbed completions zsh > ~/.zfunc/_seedbed
  seedbed completions fish > ~/.config/fish/completions/seedbed.fish")]
    Completions {
        /// The shell to print completions for
        shell: clap_complete::Shell,
    },
}

/// The layout options for the text report of a run.
#[derive(Args, Clone, Copy, Debug)]
pub struct ReportLayout {
    /// Print the full report: what the scenario teaches, every checker's story and every table
    #[arg(long)]
    pub details: bool,
    /// Wrap the report at this width [default: the terminal's width, or 100 in a pipe or file]
    #[arg(long, value_name = "COLUMNS", value_parser = parse_width)]
    pub width: Option<usize>,
}

/// The options of `seedbed check`.
#[derive(Args, Clone, Debug)]
pub struct CheckOptions {
    /// The history: JSON Lines, Jepsen's history.edn or history.txt, or Porcupine's JSON; - for
    /// standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The kind of object that each key holds [default: inferred from the operations]
    #[arg(long, value_name = "MODEL", value_parser = model_parser())]
    pub model: Option<Model>,
    /// The initial value of each key as JSON, such as 0 or '"a"'; null means absent, and any means
    /// unknown
    #[arg(long, value_name = "JSON", default_value = "null", allow_hyphen_values = true, value_parser = parse_initial)]
    pub initial: Initial,
    /// How to interpret a read that returned null [default: initial; a Jepsen history is undecided
    /// if the choice matters]
    #[arg(long, value_enum)]
    pub null_read: Option<NullRead>,
    /// Which order of events to trust
    #[arg(long, value_name = "ORDER", value_parser = order_parser(), default_value = "real-time")]
    pub order: Order,
    /// The guarantees to check, separated by commas, or ladder for all consistency guarantees
    /// [default: linearizable, or sequential with --order session; all isolation levels for
    /// transactions]
    #[arg(long, value_name = "GUARANTEE")]
    pub guarantee: Option<String>,
    /// A limit for the guarantee, such as versions=2, time=50ms or outage=1s, as in a scenario's
    /// expectations; can be repeated
    #[arg(long = "term", value_name = "NAME=VALUE", requires = "guarantee", value_parser = parse_term)]
    pub terms: Vec<(String, String)>,
    /// The final contents of the replicas as JSON, for guarantees that need them
    #[arg(long = "final", value_name = "FILE.json")]
    pub finals: Option<PathBuf>,
    /// The format of the history [default: detected from its contents]
    #[arg(long, value_enum)]
    pub input_format: Option<InputFormat>,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    pub format: Format,
    /// The number of states to search before giving up as undecided
    #[arg(long, value_name = "N")]
    pub budget_states: Option<u64>,
    /// Draw the history around any violation to this file, as PNG if its name ends in .png
    #[arg(long, value_name = "FILE")]
    pub svg: Option<PathBuf>,
    /// Replace the picture if it exists
    #[arg(long, requires = "svg")]
    pub force: bool,
}

fn parse_term(text: &str) -> Result<(String, String), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or("expected a name, an equals sign and a value, such as versions=2")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

/// The initial value of the keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Initial {
    /// Every key holds this value, or is absent if the value is `None`.
    Value(Option<Value>),
    /// The initial value of each key is unknown.
    Any,
}

/// The file format of a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum InputFormat {
    /// JSON Lines, one event per line
    Native,
    /// Jepsen's operations, in EDN or history.txt format
    Jepsen,
    /// Porcupine's operations, in JSON
    Porcupine,
}

impl From<InputFormat> for import::Format {
    fn from(format: InputFormat) -> Self {
        match format {
            InputFormat::Native => Self::Native,
            InputFormat::Jepsen => Self::Jepsen,
            InputFormat::Porcupine => Self::Porcupine,
        }
    }
}

/// The meaning of a read that returned null.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum NullRead {
    /// The key was absent
    Initial,
    /// The result is unknown, so the read is always legal
    Any,
}

impl From<NullRead> for checkers::NullRead {
    fn from(said: NullRead) -> Self {
        match said {
            NullRead::Initial => Self::Initial,
            NullRead::Any => Self::Any,
        }
    }
}

/// The condition on which a sweep stops.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Enough {
    /// At the lowest seed that fails
    First,
    /// After the last seed
    #[default]
    All,
}

/// The argument that selects a scenario.
#[derive(Args, Debug)]
pub struct Which {
    /// A name from the catalog, or a scenario file of your own
    #[arg(value_name = "SCENARIO|FILE")]
    pub scenario: String,
}

/// The option that selects a seed.
#[derive(Args, Clone, Copy, Debug)]
pub struct Seed {
    /// The seed for all random choices [default: 1, unless a scenario file sets `seed`]
    #[arg(long, value_name = "N", default_value_t = 1, hide_default_value = true, value_parser = parse_seed)]
    pub seed: u64,
}

/// The output format, which is either text or JSON.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Human-readable text
    #[default]
    Text,
    /// JSON on a single line
    Json,
}

/// The options of `seedbed draw`.
#[derive(Args, Clone, Debug)]
pub struct DrawOptions {
    /// The virtual time at which the window starts, such as 120ms [default: the start of the run]
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    pub from: Option<Span>,
    /// The virtual time at which the window ends [default: the end of the run]
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    pub to: Option<Span>,
    /// Centre the window on an event: anomaly, anomaly:2 for the second one, fault, or fault:2
    #[arg(long, value_name = "WHAT", conflicts_with_all = ["from", "to"])]
    pub around: Option<Around>,
    /// Draw the history as clients saw it, with a lane for each process and a bar for each
    /// operation
    #[arg(long, conflicts_with_all = ["from", "to"])]
    pub timeline: bool,
    /// Draw the protocol's own state, such as its replicated logs, at this virtual time
    #[arg(long, visible_alias = "sections", value_name = "TIME", value_parser = parse_span, conflicts_with_all = ["from", "to", "around", "timeline"])]
    pub logs: Option<Span>,
    /// Draw the version graph of this key
    #[arg(long, value_name = "KEY", conflicts_with_all = ["from", "to", "around", "timeline", "logs"])]
    pub versions: Option<String>,
    /// The colour theme: light, dark, or auto for an SVG that follows its page
    #[arg(long, value_name = "THEME", value_parser = parse_theme, default_value = "auto")]
    pub theme: Theme,
    /// The image format [default: inferred from the file name]
    #[arg(long, value_enum)]
    pub format: Option<ImageFormat>,
    /// The file to write [default: standard output]
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Replace the file if it exists
    #[arg(long)]
    pub force: bool,
}

/// The format of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ImageFormat {
    /// A vector image
    Svg,
    /// A bitmap image
    Png,
}

/// The file format of a trace.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum TraceFormat {
    /// A line of JSON for each event
    #[default]
    Jsonl,
    /// Chrome's trace format, which ui.perfetto.dev opens
    Chrome,
}

/// Returns a parser for the names of the catalog's models, each with its description for the help.
fn model_parser() -> impl TypedValueParser<Value = Model> {
    let value = |entry: &models::ModelEntry| PossibleValue::new(entry.name).help(entry.promise);
    PossibleValuesParser::new(models::CATALOG.iter().map(value))
        .map(|name| models::find(&name).expect("a name of the catalog").model)
}

fn order_parser() -> impl TypedValueParser<Value = Order> {
    let real_time = PossibleValue::new("real-time")
        .help("An operation that ended before another began comes first");
    let session = PossibleValue::new("session").help("Only the order within each session is known");
    PossibleValuesParser::new([real_time, session]).map(|name| match name.as_str() {
        "session" => Order::Session,
        _ => Order::RealTime,
    })
}

fn parse_initial(text: &str) -> Result<Initial, String> {
    if text.trim() == "any" {
        return Ok(Initial::Any);
    }
    import::read_value(text).map(Initial::Value)
}

/// Lists all guarantees for the help text.
fn guarantees() -> String {
    let width = check::judges().map(|it| it.name.len()).max().unwrap_or(0);
    let lines = check::judges().map(|it| format!("  {:width$}  {}", it.name, it.promise));
    let lines: Vec<String> = lines.collect();
    format!("Guarantees:\n{}", lines.join("\n"))
}

pub(super) fn parse_seed(text: &str) -> Result<u64, String> {
    text.parse()
        .map_err(|_| format!("a seed is a whole number from 0 to {}", u64::MAX))
}

fn parse_width(text: &str) -> Result<usize, String> {
    text.parse()
        .ok()
        .filter(|width| *width >= WIDTH_MIN)
        .ok_or_else(|| format!("expected a number of columns, at least {WIDTH_MIN}"))
}

/// Parses a screen size such as `120x40`.
///
/// # Errors
/// Returns an error if the size is malformed, or is too small or too large to draw.
pub fn parse_size(text: &str) -> Result<Size, String> {
    let wrong = || {
        let (width, height) = (SMALLEST.width, SMALLEST.height);
        format!("a size is columns and lines, such as 120x40, from {width}x{height} to 1000x1000")
    };
    let (width, height) = text.split_once('x').ok_or_else(wrong)?;
    let size = Size {
        width: width.parse().map_err(|_| wrong())?,
        height: height.parse().map_err(|_| wrong())?,
    };
    let sane = size.holds(SMALLEST) && size.width <= 1_000 && size.height <= 1_000;
    sane.then_some(size).ok_or_else(wrong)
}

fn parse_theme(text: &str) -> Result<Theme, String> {
    match text {
        "auto" => Ok(Theme::Auto),
        "light" => Ok(Theme::Light),
        "dark" => Ok(Theme::Dark),
        _ => Err("a theme is auto, light or dark".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn the_command_line_is_well_formed() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn every_command_has_examples_in_its_help() {
        for command in Arguments::command().get_subcommands() {
            let help = command.get_after_help().map(ToString::to_string);
            let example = format!("seedbed {}", command.get_name());
            assert!(
                help.is_some_and(|help| help.contains(&example)),
                "{}",
                command.get_name()
            );
        }
    }

    #[test]
    fn sizes_have_bounds() {
        let small = Size {
            width: 80,
            height: 24,
        };
        assert_eq!(parse_size("80x24"), Ok(small));
        for text in [
            "", "80", "80x", "59x24", "80x15", "1001x40", "-1x40", "80x24x3",
        ] {
            assert!(parse_size(text).is_err(), "{text}");
        }
    }

    #[test]
    fn seeds_are_whole_numbers_of_64_bits() {
        assert_eq!(parse_seed("18446744073709551615"), Ok(u64::MAX));
        for text in ["-1", "1.5", "18446744073709551616", "one", ""] {
            let why = parse_seed(text).unwrap_err();
            assert!(why.contains("18446744073709551615"), "{text}");
        }
    }
}
