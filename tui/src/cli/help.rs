//! Adapts the help text to the program that is running. The text is written for `seedbed`, but a
//! program that calls [`main_with`](super::main_with) is started by another command.

use clap::builder::StyledStr;
use clap::{ArgMatches, Command, CommandFactory};
use seedbed_scenarios::report::PROGRAM;

use super::arguments::Arguments;

/// The texts after which `seedbed` is a command, and not part of a path or a sentence.
const BEFORE_COMMAND: [&str; 4] = ["\n  ", "&& ", "| ", "`"];

/// The column at which the top-level help describes its examples.
const DESCRIPTION_COLUMN: usize = 33;

/// Parses the command line. A request for help is returned as an error, as clap does.
pub(super) fn parse_arguments() -> Result<ArgMatches, clap::Error> {
    let command = match super::protocols().program() {
        PROGRAM => Arguments::command(),
        program => for_program(Arguments::command(), program),
    };
    command.try_get_matches()
}

/// Makes the commands in the help of `command` and its subcommands begin with `program`.
fn for_program(mut command: Command, program: &str) -> Command {
    let renamed = |text: Option<&StyledStr>| text.map(|it| rename(&it.to_string(), program));
    if let Some(text) = renamed(command.get_after_help()) {
        command = command.after_help(text);
    }
    if let Some(text) = renamed(command.get_after_long_help()) {
        command = command.after_long_help(text);
    }
    command
        .mut_args(|argument| match renamed(argument.get_help()) {
            Some(text) => argument.help(text),
            None => argument,
        })
        .mut_subcommands(|it| for_program(it, program))
}

fn rename(text: &str, program: &str) -> String {
    // A description on a line of its own moves as far as those that follow a command.
    let line_break = |column: usize| format!("\n{:column$}", "");
    let column = DESCRIPTION_COLUMN - PROGRAM.len() + program.chars().count();
    let aligned = text.replace(&line_break(DESCRIPTION_COLUMN), &line_break(column));
    BEFORE_COMMAND.iter().fold(aligned, |text, before| {
        text.replace(
            &format!("{before}{PROGRAM} "),
            &format!("{before}{program} "),
        )
    })
}
