//! Groups the commands in the help, and adapts the help to the program that is running. The text is
//! written for `seedbed`, but a program that calls [`main_with`](super::main_with) is started by
//! another command.

use std::ffi::OsString;

use clap::builder::StyledStr;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Command, CommandFactory, FromArgMatches};
use seedbed_report::PROGRAM;

use super::command::CommandLine;
use super::query;

/// The commands by purpose.
#[rustfmt::skip]
const GROUPS: [(&str, &[&str]); 6] = [
    ("Learn", &["play", "list", "explore", "run", "course", "lesson", "b-tree"]),
    ("Experiment with designs", &["new", "show", "sweep", "merge", "compare", "shrink", "predict", "disks"]),
    ("Check your own system", &["rehearse", "check", "test", "evolve"]),
    ("Store, query and encode data", &["store", "query", "encode", "decode"]),
    ("Draw pictures", &["draw", "picture"]),
    ("Set up your tools", &["schema", "completions"]),
];

/// The texts after which `seedbed` is a command, and not part of a path or a sentence.
const BEFORE_COMMAND: [&str; 4] = ["\n  ", "&& ", "| ", "`"];

/// The column at which the top-level help describes its examples.
const DESCRIPTION_COLUMN: usize = 33;

/// Parses a command line, whose first word is the program. A request for help is returned as an
/// error, as clap does.
pub(super) fn parse(
    program: &str,
    words: impl IntoIterator<Item = OsString>,
) -> Result<CommandLine, clap::Error> {
    let command = grouped(CommandLine::command());
    let command = match program {
        PROGRAM => command,
        program => for_program(command, program),
    };
    let mut words = Vec::from_iter(words);
    if words.get(1).is_some_and(|word| word == "query") {
        words = words.into_iter().map(query::protect_comment).collect();
    }
    let matches = command
        .try_get_matches_from(words)
        .map_err(|error| pointing_to_the_catalog(error, program))?;
    CommandLine::from_arg_matches(&matches)
}

/// Adds a tip to the error for a missing scenario.
fn pointing_to_the_catalog(mut error: clap::Error, program: &str) -> clap::Error {
    let names_scenario = matches!(
        error.get(ContextKind::InvalidArg),
        Some(ContextValue::Strings(names)) if names.iter().any(|it| it == "<SCENARIO|FILE>")
    );
    if error.kind() == ErrorKind::MissingRequiredArgument && names_scenario {
        let tip = format!("`{program} list` names the scenarios, and `{program}` browses them");
        error.insert(
            ContextKind::Suggested,
            ContextValue::StyledStrs(vec![tip.into()]),
        );
    }
    error
}

/// Lists the subcommands under the headings of [`GROUPS`]. Clap itself has only one heading.
fn grouped(root: Command) -> Command {
    let styles = root.get_styles();
    let (header, literal) = (styles.get_header(), styles.get_literal());
    let names = root.get_subcommands().map(|it| it.get_name().len());
    let width = names.max().unwrap_or(0);
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    for (heading, names) in GROUPS {
        template += &format!("{header}{heading}:{header:#}\n");
        for name in names {
            let about = root.find_subcommand(name).and_then(Command::get_about);
            let about = about.expect("every command has a description");
            template += &format!("  {literal}{name:width$}{literal:#}  {about}\n");
        }
        template.push('\n');
    }
    template += &format!("{header}Options:{header:#}\n{{options}}{{after-help}}");
    root.help_template(template)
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

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    /// Returns a command and all the commands below it.
    fn tree(command: &Command) -> Vec<&Command> {
        let below = command.get_subcommands().flat_map(tree);
        [command].into_iter().chain(below).collect()
    }

    #[test]
    fn the_overview_has_one_short_line_for_each_command() {
        let help = grouped(CommandLine::command()).render_help().to_string();
        let (overview, _) = help.split_once("\nOptions:").unwrap();
        for command in CommandLine::command().get_subcommands() {
            let start = format!("  {} ", command.get_name());
            let lines: Vec<_> = overview
                .lines()
                .filter(|it| it.starts_with(&start))
                .collect();
            assert!(
                matches!(lines[..], [line] if line.len() < 80),
                "{start}: {lines:?}"
            );
        }
    }

    #[test]
    fn every_command_and_argument_has_a_description() {
        let is_written = |text: Option<&StyledStr>| text.is_some_and(|it| it.to_string().len() > 5);
        for command in tree(&CommandLine::command()) {
            let name = command.get_name();
            assert!(is_written(command.get_about()), "{name}");
            for argument in command.get_arguments() {
                assert!(
                    is_written(argument.get_help()),
                    "{name} {}",
                    argument.get_id()
                );
            }
        }
    }

    #[test]
    fn an_option_takes_the_same_kind_of_value_in_every_command() {
        let mut root = CommandLine::command();
        root.build();
        let mut kinds: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for argument in tree(&root).into_iter().flat_map(Command::get_arguments) {
            if let (Some(long), Some([value])) = (argument.get_long(), argument.get_value_names()) {
                kinds
                    .entry(long)
                    .or_default()
                    .extend(value.split(['.', '=']).next());
            }
        }
        kinds.retain(|_, kinds| kinds.len() > 1);
        // Released commands or Maelstrom use these names in more than one sense.
        let ambiguous = ["from", "keys", "question", "seconds", "to", "workload"];
        assert!(kinds.keys().eq(&ambiguous), "{kinds:?}");
    }
}
