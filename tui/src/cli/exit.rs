//! The program's exit statuses, and their meanings for each command.

use std::process::ExitCode;

use clap::Command;
use seedbed_report::Status;

/// | status | meaning |
/// |--:|---|
/// | 0 | Success. A scenario passes (at every seed of a sweep), or a history satisfies its guarantee. |
/// | 1 | A negative result, such as a violation that the file does not expect, an expectation that is not met, or a key that does not exist. |
/// | 2 | Bad input. An argument or a file is invalid, or an output file exists or cannot be written. |
/// | 3 | Undecided. A run, a history or a schema change could not be shown to be right or wrong. |
/// | 101 | A bug in Seedbed. The message explains how to replay it. |
///
/// With `--strict`, a violation has status 1 even if the file expects or allows it.
///
/// A reader that closes the output pipe does not change the status of a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exit {
    /// The command succeeded, and any expectations hold.
    Done,
    /// Expectations do not hold, or the same seed gave two different runs.
    NotAsExpected,
    /// The input was invalid.
    BadInput,
    /// The check could not reach a verdict.
    Undecided,
}

/// The general table of exit statuses, as printed by `seedbed --help`.
pub(super) const TABLE: &str = "Exit status:
  0  success
  1  the answer is negative, such as an expectation that is not met or a key that does not exist
  2  bad input
  3  the answer is undecided
The --help of each command lists its own statuses.";

/// Returns the meanings of a command's exit statuses, starting at 0. An empty string marks a status
/// that the command never returns.
fn meanings(command: &str) -> &'static [&'static str] {
    const BAD_SCENARIO: &str =
        "the arguments or the scenario are invalid, or an output file exists or can't be written";
    const BAD_STORE: &str = "the input is invalid, or the store is missing or damaged";
    match command {
        "run" => &[
            "the run passes: it is OK, or the file expects or allows its violations",
            "another violation occurs, an expectation is not met, or --check-determinism found two different runs",
            BAD_SCENARIO,
            "the run is undecided; --pin then leaves the file as it is",
        ],
        "sweep" => &[
            "the run passes at every seed",
            "the run fails at some seed, or --check-determinism found two different runs",
            "the arguments or the scenario are invalid, or the file can't be written or resumed",
            "a run is undecided, or a search tested too little",
        ],
        "merge" => &[
            "the run passes at every seed",
            "the run fails at some seed",
            "a shard is invalid, unfinished, missing or from another sweep, or the output can't be written",
            "a run is undecided, or a hunt tested too little",
        ],
        "compare" => &[
            "the comparison is complete, whichever design is better",
            "a run was aborted",
            BAD_SCENARIO,
        ],
        "rehearse" => &[
            "the rehearsal is complete, whatever the failures cost",
            "",
            "an argument or a file is invalid",
            "a figure is not checked, because a setting is not modelled or a run was aborted",
        ],
        "shrink" => &[
            "the run was shrunk",
            "the check is not violated, nothing smaller was found in time, or no regression file works",
            BAD_SCENARIO,
        ],
        "check" => &[
            "the history satisfies the guarantee",
            "the history violates the guarantee",
            "the arguments or the history are invalid, or the picture exists or can't be written",
            "undecided: the search budget ran out, or the history lacks the information or does not test the guarantee",
        ],
        "test" => &[
            "the program passed, at every seed",
            "the program failed a check, exited or broke the protocol",
            "the arguments are invalid, the program can't be started, or the run can't be saved",
            "undecided: the final requests got no answer, or the search budget ran out",
        ],
        "lesson" => &[
            "the lesson is true of the run, and its texts fit the screen",
            "the scenario has no lesson, the lesson does not fit the run, or a text does not fit the screen",
            "the arguments, the scenario or the lesson are invalid",
        ],
        "picture" | "draw" => &["the picture was written", "", BAD_SCENARIO],
        "show" | "explore" => &["success", "", "the arguments or the scenario are invalid"],
        "predict" => &[
            "success",
            "",
            "the arguments or a file of latencies are invalid, or the picture exists or can't be written",
        ],
        "store" => &[
            "success",
            "get or delete found no such key, verify found damage, or crash found an incorrect recovery",
            BAD_STORE,
        ],
        "store get" | "store delete" => &["success", "the key does not exist", BAD_STORE],
        "store verify" => &[
            "the store is sound",
            "the store is damaged",
            "the arguments are invalid, or the store is missing",
        ],
        "store crash" => &[
            "every recovery was correct",
            "a recovery was incorrect",
            "the arguments are invalid, or the directory is not empty",
        ],
        "store bench" | "store simulate" | "store salvage" => &["success", "", "bad input"],
        _ if command.starts_with("store ") => &["success", "", BAD_STORE],
        "query" => &[
            "success",
            "--compare found that the designs gave different rows, or --partitions that one machine does",
            "an argument, file, statement or directory is invalid, or a limit was exceeded",
        ],
        "encode" | "decode" => &[
            "success",
            "",
            "an argument, a schema or the data is invalid, or an output file exists or can't be written",
        ],
        "evolve" => &[
            "the requirement holds",
            "the requirement does not hold, or --deny-warnings finds a warning",
            "an argument or a schema is invalid, or git lacks the commit or the path",
            "it is unknown whether the requirement holds, as when the same bytes may mean something else",
        ],
        "course" => &[
            "success",
            "check found a wrong answer, or replay an expectation that is not met",
            "bad input",
        ],
        "course check" => &[
            "every answer passed",
            "an answer is wrong or exceeded a limit",
            "an answer cannot be read or compiled, or changes something that the exercise fixes",
        ],
        "course replay" => &[
            "the run passes",
            "an expectation is not met, or another violation occurs",
            "bad input",
            "the run is undecided",
        ],
        "course grade" => &[
            "the answers were graded, whatever the grades",
            "",
            "the arguments are invalid, or a folder does not exist",
        ],
        _ => &["success", "", "bad input"],
    }
}

/// Appends the relevant exit statuses to the `--help` text of a command and of each of its
/// subcommands.
pub(super) fn document(command: Command) -> Command {
    document_below("", command)
}

fn document_below(parent: &str, command: Command) -> Command {
    let path = format!("{parent}{}", command.get_name());
    let mut help = command
        .get_after_long_help()
        .or(command.get_after_help())
        .map_or(String::new(), |text| format!("{text}\n\n"));
    help.push_str("Exit status:");
    for (status, meaning) in meanings(&path).iter().enumerate() {
        if !meaning.is_empty() {
            help.push_str(&format!("\n  {status}  {meaning}"));
        }
    }
    command
        .after_long_help(help)
        .mut_subcommands(|it| document_below(&format!("{path} "), it))
}

impl Exit {
    pub(super) fn status(self) -> u8 {
        match self {
            Self::Done => 0,
            Self::NotAsExpected => 1,
            Self::BadInput => 2,
            Self::Undecided => 3,
        }
    }
}

impl From<Status> for Exit {
    fn from(status: Status) -> Self {
        match status {
            Status::Passed => Self::Done,
            Status::Failed => Self::NotAsExpected,
            Status::Undecided => Self::Undecided,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit.status())
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use crate::cli::command::CommandLine;

    /// Returns the lines of a command's `--help` that describe exit statuses.
    fn statuses(path: &str) -> Vec<String> {
        let root = CommandLine::command();
        let command = path
            .split(' ')
            .fold(&root, |parent, name| parent.find_subcommand(name).unwrap());
        let help = command.get_after_long_help().unwrap().to_string();
        assert_eq!(help.matches("Exit status:").count(), 1, "{help}");
        let (_, table) = help.split_once("Exit status:\n").unwrap();
        table.lines().map(|line| line.trim().to_owned()).collect()
    }

    #[test]
    fn each_command_lists_only_its_own_statuses() {
        for (path, digits) in [
            ("check", "0123"),
            ("run", "0123"),
            ("predict", "02"),
            ("store get", "012"),
            ("store put", "02"),
            ("course check", "012"),
        ] {
            let listed: String = statuses(path).iter().map(|line| &line[..1]).collect();
            assert_eq!(listed, digits, "{path}");
        }
        for command in CommandLine::command().get_subcommands() {
            let (name, table) = (command.get_name(), statuses(command.get_name()).concat());
            assert_eq!(table.contains("history"), name == "check", "{name}");
            assert_eq!(table.contains("store"), name == "store", "{name}");
        }
    }
}
