//! Starts the program that an answer to a program exercise names.

use std::fs;
use std::path::Path;

use seedbed_course::{Answer, Grade, ProgramExercise, RunCount};
use seedbed_programs::{Records, native};
use seedbed_report::shell_word;

use crate::cli::output::tell;

pub(super) fn grade(
    exercise: &ProgramExercise,
    answer: Answer<'_>,
    progress: &dyn Fn(RunCount),
) -> Result<Grade, Grade> {
    let words = command(answer)?;
    let program = native::open(
        native::own_launcher(),
        Path::new(&words[0]),
        &words[1..],
        Vec::new(),
        None,
    )
    .map_err(|problem| Grade::invalid(&format!("{}: the program {problem}", answer.file)))?;
    if let Some(reason) = program.fallback_reason() {
        tell(&format!(
            "note: the program runs in real time, because {reason}"
        ));
    }
    Ok(exercise.grade(&Records::running(program), progress))
}

/// Returns the arguments of `seedbed run` for the exercise's scenario and the learner's program.
pub(super) fn run_arguments(answer: Answer<'_>) -> String {
    let scenario = Path::new(answer.file).with_file_name("scenario.toml");
    let mut line = shell_word(&scenario.display().to_string());
    for (index, word) in command(answer).unwrap_or_default().iter().enumerate() {
        let option = if index == 0 { "bin" } else { "bin-arg" };
        line += &format!(" --{option}={}", shell_word(word));
    }
    line
}

/// Returns the answer's text followed by the files that it names, so that a digest of the result
/// changes when the program does.
pub(super) fn with_named_files(answer: Answer<'_>) -> String {
    let mut text = answer.text.to_owned();
    for word in command(answer).unwrap_or_default() {
        if Path::new(&word).is_file() {
            text += &String::from_utf8_lossy(&fs::read(&word).unwrap_or_default());
        }
    }
    text
}

/// Returns the answer's command, in which a word that names a file beside the answer has become
/// that file's path.
fn command(answer: Answer<'_>) -> Result<Vec<String>, Grade> {
    let mut words = ProgramExercise::command(answer)?;
    for word in words.iter_mut().filter(|it| !it.is_empty()) {
        let path = Path::new(answer.file).with_file_name(&word);
        if path.exists() {
            *word = path.display().to_string();
        }
    }
    Ok(words)
}
