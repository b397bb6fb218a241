//! The commands `seedbed encode`, `seedbed decode` and `seedbed evolve`.
//!
//! ```text
//!   arguments ─► files: records, bytes, schemas ─► seedbed-inspector ─► console
//!                  └─ git: the schemas of a commit
//! ```
//!
//! `seedbed-inspector` does the work. This module supplies files, git and a terminal.

mod accepted;
mod arguments;
mod buf;
mod codec;
mod evolve;
mod files;
mod git;
mod search;

use std::io::{self, IsTerminal};
use std::path::Path;

use anyhow::Context;
use clap::{ArgMatches, FromArgMatches, Subcommand};
use seedbed_inspector::{Layout, Mistake};

use super::console::Console;
pub use super::console::Transcript;
use super::exit::Exit;
use super::output;
use arguments::Command;

/// Returns the definitions of the three subcommands.
pub(super) fn commands() -> Vec<clap::Command> {
    let parent = Command::augment_subcommands(clap::Command::new("seedbed"));
    parent.get_subcommands().cloned().collect()
}

/// Runs the subcommand of `matches` if it is one of the three.
pub(super) fn run(matches: &ArgMatches) -> Option<anyhow::Result<Exit>> {
    let is_ours = matches
        .subcommand_name()
        .is_some_and(Command::has_subcommand);
    is_ours.then(|| perform(matches, &Console::standard()))
}

/// Runs a command, and returns its exit status and what it would print on a terminal that is
/// `width` columns wide. `arguments` follow the word `seedbed`, and paths start in `folder`.
///
/// # Errors
/// Fails if the arguments are not those of `encode`, `decode`, `evolve`, `disks` or `b-tree`.
pub fn transcript(
    arguments: &[String],
    folder: &Path,
    width: usize,
) -> anyhow::Result<(u8, Transcript)> {
    let program = clap::Command::new("seedbed").no_binary_name(true);
    let matches = program
        .subcommands(commands())
        .subcommands([super::disks::command(), super::b_tree::command()])
        .try_get_matches_from(arguments)?;
    let console = Console::recording(folder, width);
    let result =
        super::calculate(&matches, &console).unwrap_or_else(|| perform(&matches, &console));
    let exit = result.unwrap_or_else(|error| {
        console.tell(&super::describe(&error, false));
        Exit::BadInput
    });
    let transcript = console.transcript.context("nothing was recorded")?;
    Ok((exit.status(), transcript.into_inner()))
}

fn perform(matches: &ArgMatches, console: &Console) -> anyhow::Result<Exit> {
    let result = match Command::from_arg_matches(matches)? {
        Command::Encode(arguments) => codec::encode(&arguments, console),
        Command::Decode(arguments) => codec::decode(&arguments, console),
        Command::Evolve(arguments) => evolve::evolve(&arguments, console),
    };
    result.map_err(|error| match error.downcast() {
        Ok(Mistake::Located(diagnostic)) => anyhow::Error::new(diagnostic),
        Ok(other) => anyhow::Error::new(other),
        Err(error) => error,
    })
}

/// Returns the layout of text on standard output.
fn layout(console: &Console, is_full: bool) -> Layout {
    let mut layout = Layout::new(console.width.min(120));
    layout.is_coloured =
        console.transcript.is_none() && io::stdout().is_terminal() && super::colours_are_wanted();
    layout.is_full = is_full;
    layout
}

/// Prints text that `seedbed-inspector` has already escaped, and that may contain its colours.
fn print_page(console: &Console, text: &str) -> anyhow::Result<()> {
    match console.transcript {
        Some(_) => Ok(console.print(text)?),
        None => output::print_exactly(text),
    }
}
