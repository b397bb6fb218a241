//! The `seedbed b-tree` command, which prints the lessons of [`seedbed_store::b_tree`].

use clap::{Args, ValueEnum};
use seedbed_store::b_tree;

use super::console::Console;
use super::exit::Exit;

const EXAMPLES: &str = "Examples:
  seedbed b-tree latches
  seedbed b-tree savings --key-bytes 16";

#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Options {
    /// The lesson
    #[arg(value_enum)]
    lesson: Lesson,
    /// For `savings`: the number of rows
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    rows: u32,
    /// For `savings`: the length of a key
    #[arg(long, value_name = "N", default_value_t = 200, value_parser = clap::value_parser!(u16).range(16..=500))]
    key_bytes: u16,
}

#[derive(Clone, Copy, ValueEnum)]
enum Lesson {
    /// A reader that descends during a split, with and without latches
    Latches,
    /// What abbreviated keys and sibling links save
    Savings,
}

pub(super) fn b_tree(options: &Options, console: &Console) -> anyhow::Result<Exit> {
    console.print(&match options.lesson {
        Lesson::Latches => b_tree::latches(console.width)?,
        Lesson::Savings => b_tree::savings(options.rows, options.key_bytes.into(), console.width)?,
    })?;
    Ok(Exit::Done)
}
