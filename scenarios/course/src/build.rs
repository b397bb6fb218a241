//! Exercises of the *build* kind, in which the learner completes a Rust skeleton. The program
//! compiles and runs the hidden tests. This module supplies their source and turns their output
//! into a grade.

use seedbed_report::text::paragraph;
use seedbed_text::layout::shorten;

use super::{Exercise, Grade, Status};

/// The learner's `Cargo.toml`. The empty `[workspace]` lets the crate build inside another
/// workspace.
pub(super) const MANIFEST: &str =
    "[package]\nname = \"exercise\"\nversion = \"0.1.0\"\nedition = \"2024\"\n\n[workspace]\n";

pub(super) const RULES: &str = "Keep all your code in `src/lib.rs` and use only the standard library. `cargo test` runs the visible\n\
                                tests. The check runs hidden ones.\n";

/// The name of the root file of the hidden test crate, which is one of the [`test_files`].
pub const TEST_ROOT: &str = "checks.rs";

/// The maximum number of lines of compiler or test output that are quoted in the feedback.
const LINES_MAX: usize = 40;
const LINE_CHARS_MAX: usize = 1_000;

/// Returns the name and contents of each hidden test file of a build exercise. The tests import the
/// answer as the crate `exercise`.
pub fn test_files(exercise: &Exercise) -> [(&'static str, &str); 2] {
    [
        (TEST_ROOT, &exercise.rules),
        ("rng.rs", include_str!("../solutions/rng.rs")),
    ]
}

/// Returns the grade for an answer that the compiler rejected.
pub fn compile_error(reason: &str, output: &str) -> Grade {
    let lines: Vec<_> = output
        .lines()
        .take(LINES_MAX)
        .map(|it| shorten(it, LINE_CHARS_MAX))
        .collect();
    Grade::invalid(&format!("{reason}\n{}", lines.join("\n")))
}

/// Grades an answer from the output of the test harness.
pub fn grade_output(output: &str) -> Grade {
    // The exit status is not enough, because an answer can end the process with status 0 before any
    // test has finished.
    let Some(summary) = output
        .lines()
        .rev()
        .find_map(|it| it.strip_prefix("test result: "))
    else {
        let reason = if output.contains("overflowed its stack") {
            "The code overflowed its stack. Look for a recursion that does not end."
        } else {
            "The program exited before the hidden tests had finished."
        };
        return Grade::new(Status::Failed, reason);
    };
    if summary.starts_with("ok.") {
        return Grade::new(Status::Passed, "All hidden tests pass.");
    }
    let failures: Vec<Failure<'_>> = output
        .split("\n---- ")
        .skip(1)
        .filter_map(Failure::parse)
        .collect();
    if let Some(unfinished) = failures
        .iter()
        .find(|it| it.message.starts_with("not yet implemented"))
    {
        return Grade::new(
            Status::Failed,
            format!(
                "The code is not finished: there is a todo!() at {}.",
                unfinished.location
            ),
        );
    }
    let names: Vec<&str> = failures.iter().map(|it| it.test).collect();
    Grade {
        story: failures.iter().map(Failure::story).collect(),
        ..Grade::new(
            Status::Failed,
            shorten(
                &format!("Hidden tests failed: {}.", names.join(", ")),
                LINE_CHARS_MAX,
            ),
        )
    }
}

/// A failed test. The thread ID is omitted because it differs from run to run.
struct Failure<'a> {
    test: &'a str,
    location: &'a str,
    message: &'a str,
}

impl<'a> Failure<'a> {
    fn parse(section: &'a str) -> Option<Self> {
        let (test, _) = section.split_once(' ')?;
        let (_, panic) = section.rsplit_once(" panicked at ")?;
        let (location, rest) = panic.split_once(":\n")?;
        let end = ["\nnote: run with", "\nfailures:\n"]
            .iter()
            .filter_map(|it| rest.find(it))
            .min();
        Some(Self {
            test,
            location,
            message: rest[..end.unwrap_or(rest.len())].trim_end(),
        })
    }

    fn story(&self) -> String {
        let mut text = format!("  {}\n", self.test);
        if !self.location.starts_with(TEST_ROOT) {
            text += &format!("    Your code panicked at {}:\n", self.location);
        }
        for line in self.message.lines().take(LINES_MAX) {
            paragraph(&mut text, "    ", &shorten(line, LINE_CHARS_MAX));
        }
        text + "\n"
    }
}
