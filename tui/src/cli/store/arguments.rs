//! The arguments of `seedbed store`.

use std::path::PathBuf;

use clap::builder::{PossibleValue, PossibleValuesParser};
use clap::{Args, Subcommand, ValueEnum, value_parser};
use seedbed_store::{store, workload};

use crate::cli::arguments::{Format, SeedArgs};

const EXAMPLES: &str = "Examples:
  seedbed store --engine hash --dir my-store put greeting hello
  seedbed store --dir my-store get greeting
  seedbed store --dir my-store load rows.jsonl
  seedbed store --dir my-store scan --prefix user/ --limit 10 --format csv
  seedbed store --dir my-store backup my-copy
  seedbed store --dir my-store inspect --svg store.svg
  seedbed store --engine lsm --dir empty crash --images 100000
  seedbed store --engine lsm --dir empty bench --workload fillrandom,readrandom,ycsb-a
  seedbed store simulate --policy levelled,size-tiered --pattern skewed";

/// The options that select a store and control how it is opened, and the command to run on it.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(in crate::cli) struct Options {
    /// The storage engine for a new store; an existing store records its own
    #[arg(long, global = true, value_name = "ENGINE", help = engines_help())]
    pub(super) engine: Option<String>,
    /// The store's directory, which put and load create; required except for simulate
    #[arg(long, global = true, value_name = "DIR")]
    pub(super) dir: Option<PathBuf>,
    /// When writes become durable
    #[arg(long, global = true, value_enum, default_value_t)]
    pub(super) durability: Durability,
    /// Replace a damaged store with its readable rows, and keep the damaged files next to it
    #[arg(long, global = true)]
    pub(super) salvage: bool,
    /// Read and print keys and values in hexadecimal
    #[arg(long, global = true)]
    pub(super) hex: bool,
    #[command(subcommand)]
    pub(super) command: Command,
}

fn engines_help() -> String {
    let engines = store::engines().join(", ");
    format!("The storage engine for a new store: {engines}; an existing store records its own")
}

/// The point at which a store's writes become durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum Durability {
    /// Before each write returns
    EachWrite,
    /// At the end of each command, and every thousand rows during a load
    #[default]
    Group,
    /// Whenever the operating system flushes them
    Never,
}

impl From<Durability> for store::Durability {
    fn from(durability: Durability) -> Self {
        match durability {
            Durability::EachWrite => Self::EachWrite,
            Durability::Group => Self::Group,
            Durability::Never => Self::Never,
        }
    }
}

/// The output options of a store command.
#[derive(Args, Clone, Copy, Debug)]
pub(super) struct Told {
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    pub(super) format: Format,
}

/// A subcommand of `seedbed store`.
#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Set a key
    Put {
        /// The key
        #[arg(allow_hyphen_values = true)]
        key: String,
        /// The value
        #[arg(allow_hyphen_values = true, required_unless_present = "file")]
        value: Option<String>,
        /// Read the value verbatim from a file; - is standard input
        #[arg(long, value_name = "FILE", conflicts_with = "value")]
        file: Option<PathBuf>,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Print the value of a key
    Get {
        /// The key
        key: String,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Delete a key or a range of keys
    Delete {
        /// The key
        #[arg(required_unless_present_any = ["from", "to", "prefix"], conflicts_with_all = ["from", "to", "prefix"])]
        key: Option<String>,
        /// The range of keys to delete
        #[command(flatten)]
        range: KeyRange,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Count rows
    Count {
        /// The range of keys to count
        #[command(flatten)]
        range: KeyRange,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Print rows in key order
    Scan {
        /// The range of keys to scan
        #[command(flatten)]
        range: KeyRange,
        /// The output format
        #[arg(long, value_enum, default_value_t)]
        format: RowsFormat,
        /// In CSV, do not put an apostrophe before text that a spreadsheet would run as a formula
        #[arg(long)]
        raw: bool,
        /// Print at most this many rows
        #[arg(long, value_name = "N")]
        limit: Option<usize>,
        /// Scan in descending key order
        #[arg(long)]
        reverse: bool,
    },
    /// Load rows from JSON Lines of {"key": …, "value": …}, or from CSV or TSV with the columns key
    /// and value
    Load {
        /// The file, which is validated in full before loading; - is standard input
        #[arg(value_name = "FILE.jsonl|FILE.csv|FILE.tsv")]
        file: PathBuf,
        /// The format of the file [default: detected]
        #[arg(long, value_enum)]
        input_format: Option<InputFormat>,
        /// Keep the apostrophe before a formula in CSV, and the quotes around a cell in TSV
        #[arg(long)]
        raw: bool,
        /// Print the number of durable rows whenever it increases
        #[arg(long)]
        acknowledge: bool,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Print the store's size and resource usage
    Stats {
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Print or draw the store's internal structure
    Inspect {
        /// The output options
        #[command(flatten)]
        told: Told,
        /// The picture options
        #[command(flatten)]
        picture: Picture,
    },
    /// Read the whole store and check its integrity
    Verify {
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Print the store's files, record by record
    Dump {
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Run all possible background work, such as merges
    Compact {
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Copy the store to a new directory, even while a load is writing to it
    Backup {
        /// The new directory
        #[arg(value_name = "NEW")]
        into: PathBuf,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Copy the readable rows of a damaged store to a new directory, and report what is lost
    Salvage {
        /// The new directory
        #[arg(value_name = "NEW")]
        into: PathBuf,
        /// The output options
        #[command(flatten)]
        told: Told,
    },
    /// Run random operations in an empty directory, and check recovery from the states that a power
    /// failure could leave
    Crash {
        /// The crash test options
        #[command(flatten)]
        options: CrashOptions,
    },
    /// Benchmark workloads, each on a new store in an empty directory
    Bench {
        /// The benchmark options
        #[command(flatten)]
        options: BenchArguments,
    },
    /// Compare LSM compaction policies on simulated writes, without a store
    Simulate {
        /// The simulation options
        #[command(flatten)]
        options: SimulateOptions,
    },
}

impl Command {
    /// Returns whether the command leaves the store unchanged.
    pub(super) fn only_reads(&self) -> bool {
        matches!(
            self,
            Self::Get { .. }
                | Self::Count { .. }
                | Self::Scan { .. }
                | Self::Stats { .. }
                | Self::Inspect { .. }
                | Self::Verify { .. }
                | Self::Dump { .. }
        )
    }
}

/// The options that select a range of keys.
#[derive(Args, Clone, Debug)]
pub(super) struct KeyRange {
    /// The smallest key, inclusive
    #[arg(long, value_name = "KEY")]
    pub(super) from: Option<String>,
    /// The largest key, exclusive
    #[arg(long, value_name = "KEY")]
    pub(super) to: Option<String>,
    /// Only keys with this prefix
    #[arg(long, value_name = "TEXT", conflicts_with_all = ["from", "to"])]
    pub(super) prefix: Option<String>,
}

/// The output format for rows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum RowsFormat {
    /// JSON Lines; binary data is written in hexadecimal, as key_hex or value_hex
    #[default]
    #[value(alias = "jsonl", alias = "text")]
    Json,
    /// Comma-separated values
    Csv,
    /// Tab-separated values
    Tsv,
}

/// The options for drawing a picture.
#[derive(Args, Clone, Debug)]
pub(super) struct Picture {
    /// Draw a picture to this file, as PNG if its name ends in .png
    #[arg(long, value_name = "FILE")]
    pub(super) svg: Option<PathBuf>,
    /// Replace the picture if it exists
    #[arg(long, requires = "svg")]
    pub(super) force: bool,
}

/// The options of `seedbed store crash`.
#[derive(Args, Clone, Debug)]
pub(super) struct CrashOptions {
    /// The minimum number of crash images to check
    #[arg(long, value_name = "N", default_value_t = 10_000, value_parser = value_parser!(u64).range(1..))]
    pub(super) images: u64,
    /// The number of steps (writes, syncs, background work) in each history
    #[arg(long, value_name = "N", default_value_t = 40, value_parser = parse_steps)]
    pub(super) steps: usize,
    /// Make syncs lie, as a self-test: the command should find lost writes and exit with status 1
    #[arg(long)]
    pub(super) lying_syncs: bool,
    /// The seed of the first history
    #[command(flatten)]
    pub(super) seed: SeedArgs,
    /// The output options
    #[command(flatten)]
    pub(super) told: Told,
}

fn parse_steps(text: &str) -> Result<usize, String> {
    let count = text
        .parse()
        .ok()
        .filter(|count| (1..=10_000).contains(count));
    count.ok_or_else(|| "a history has from 1 to 10000 steps".to_owned())
}

/// The options of `seedbed store bench`.
#[derive(Args, Clone, Debug)]
pub(super) struct BenchArguments {
    /// The workloads to run, in order [default: all]
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = workload_parser())]
    pub(super) workload: Vec<String>,
    /// The number of distinct keys
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = value_parser!(u64).range(1..=1_000_000_000))]
    pub(super) keys: u64,
    /// The number of operations per workload [default: the number of keys]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..))]
    pub(super) operations: Option<u64>,
    /// The time limit for each workload's operations
    #[arg(long, value_name = "SECONDS", default_value_t = 10, value_parser = value_parser!(u64).range(1..))]
    pub(super) seconds: u64,
    /// The size of a value in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 100, value_parser = parse_value_bytes)]
    pub(super) value_bytes: usize,
    /// The number of writes per batch
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = parse_batch)]
    pub(super) batch: usize,
    /// The number of writes per sync, with --durability group
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u64).range(1..))]
    pub(super) sync_every: u64,
    /// The seed from which keys and values are generated
    #[command(flatten)]
    pub(super) seed: SeedArgs,
    /// The output options
    #[command(flatten)]
    pub(super) told: Told,
}

fn workload_parser() -> PossibleValuesParser {
    let value = |it: &workload::Workload| PossibleValue::new(it.name).help(it.about);
    PossibleValuesParser::new(workload::CATALOG.iter().map(value))
}

fn parse_value_bytes(text: &str) -> Result<usize, String> {
    let max = workload::Sizes::VALUE_BYTES_MAX;
    let bytes = text.parse().ok().filter(|bytes| *bytes <= max);
    bytes.ok_or_else(|| format!("a value has from 0 to {max} bytes"))
}

fn parse_batch(text: &str) -> Result<usize, String> {
    let count = text
        .parse()
        .ok()
        .filter(|count| (1..=10_000).contains(count));
    count.ok_or_else(|| "a batch has from 1 to 10000 writes".to_owned())
}

/// The options of `seedbed store simulate`.
#[derive(Args, Clone, Debug)]
pub(super) struct SimulateOptions {
    /// The policies to compare
    #[arg(
        long,
        value_enum,
        value_delimiter = ',',
        default_value = "levelled,size-tiered"
    )]
    pub(super) policy: Vec<PolicyName>,
    /// The number of writes
    #[arg(long, value_name = "N", default_value_t = 1_000_000, value_parser = value_parser!(u64).range(1..=1_000_000_000))]
    pub(super) writes: u64,
    /// The number of distinct keys
    #[arg(long, value_name = "N", default_value_t = 200_000, value_parser = value_parser!(u64).range(1..=20_000_000))]
    pub(super) keys: u64,
    /// How keys are chosen
    #[arg(long, value_enum, default_value_t)]
    pub(super) pattern: WritePattern,
    /// The number of deletes per thousand writes
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = value_parser!(u32).range(0..=1000))]
    pub(super) deletes_per_mille: u32,
    /// The size of a key and its value in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 116, value_parser = value_parser!(u64).range(1..=1 << 24))]
    pub(super) entry_bytes: u64,
    /// The size of a memtable, and of a table, in bytes
    #[arg(long, value_name = "BYTES", default_value_t = 1 << 20, value_parser = value_parser!(u64).range(1..=1 << 32))]
    pub(super) memtable_bytes: u64,
    /// Levelled: the size ratio between consecutive levels
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = value_parser!(u64).range(2..=1000))]
    pub(super) growth: u64,
    /// The number of runs that triggers a merge: in level 0 (levelled), or of similar size
    /// (size-tiered)
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = parse_runs)]
    pub(super) runs: usize,
    /// The bytes that background work may read and write per 100 bytes that users write
    #[arg(long, value_name = "PERCENT", default_value_t = 4000, value_parser = value_parser!(u64).range(1..=1_000_000))]
    pub(super) background_percent: u64,
    /// The seed to use
    #[command(flatten)]
    pub(super) seed: SeedArgs,
    /// The output options
    #[command(flatten)]
    pub(super) told: Told,
    /// The picture options
    #[command(flatten)]
    pub(super) picture: Picture,
}

fn parse_runs(text: &str) -> Result<usize, String> {
    let count = text.parse().ok().filter(|count| (2..=1000).contains(count));
    count.ok_or_else(|| "a number of runs is a whole number from 2 to 1000".to_owned())
}

/// A compaction policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum PolicyName {
    /// One run per level, each several times larger than the last: few runs, little space, many
    /// rewrites
    Levelled,
    /// Runs of about the same size are merged: few rewrites, more runs, more space
    SizeTiered,
    /// Nothing is ever merged
    Never,
}

/// The distribution of the keys that are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub(super) enum WritePattern {
    /// All keys are equally likely
    #[default]
    Uniform,
    /// Keys in order, wrapping around at the end
    Sequential,
    /// Four writes in five go to a fifth of the keys
    Skewed,
}

/// The format of a file of rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum InputFormat {
    /// JSON Lines
    Jsonl,
    /// A table separated by commas, semicolons or tabs, as detected from its header; also called
    /// tsv
    #[value(alias = "tsv")]
    Csv,
}
