//! The `seedbed course check` command, which grades a learner's own answers and explains the
//! results.

use anyhow::ensure;
use seedbed_course::{Grade, RunCount, Status};

use super::exercise::Exercise;
use super::folder::Folder;
use super::limits::Limits;
use super::progress_file::Progress;
use super::{chapters, compile, replay};
use crate::cli::exit::Exit;
use crate::cli::output::{print, tell};
use crate::cli::progress;

pub(super) fn check(
    folder: &Folder<'_>,
    exercise: Option<&Exercise>,
    limits: Limits,
) -> anyhow::Result<Exit> {
    let exercises = match exercise.or_else(|| folder.current_exercise()) {
        Some(exercise) => {
            folder.require_started(exercise)?;
            vec![exercise]
        }
        None => folder
            .catalog
            .exercises
            .iter()
            .filter(|it| folder.has_started(it))
            .collect(),
    };
    ensure!(
        !exercises.is_empty(),
        "no exercise has been started in {}; run `{}`, or name your course folder with --dir",
        folder.root().display(),
        folder.command("start", &folder.catalog.exercises[0]),
    );
    let is_single = exercises.len() == 1;
    let mut exit = Exit::Done;
    for exercise in exercises {
        if folder.is_sealed(exercise) {
            exit = worse(exit, check_form(folder, exercise)?);
            continue;
        }
        let grade = grade_and_record(folder, exercise, limits)?;
        let heading = format!(
            "Exercise {} ({}): {}\n",
            exercise.number,
            exercise.title,
            grade.status.name()
        );
        match grade.status {
            Status::Invalid => tell(&format!("{heading}\n{}", grade.to_text())),
            Status::Passed if !is_single => print(&heading)?,
            _ => print(&format!(
                "{heading}\n{}\n{}\n",
                grade.to_text(),
                next_steps(folder, exercise, &grade)
            ))?,
        }
        exit = worse(exit, grade.status);
    }
    Ok(exit)
}

fn worse(exit: Exit, status: Status) -> Exit {
    match (exit, status) {
        (Exit::BadInput, _) | (_, Status::Invalid) => Exit::BadInput,
        (_, Status::Passed) => exit,
        _ => Exit::NotAsExpected,
    }
}

/// Says whether an answer to assessed work can be handed in, but not whether it is right.
fn check_form(folder: &Folder<'_>, exercise: &Exercise) -> anyhow::Result<Status> {
    let heading = format!("Exercise {} ({})", exercise.number, exercise.title);
    let Some(grade) = exercise
        .grader
        .incomplete(folder.read_answer(exercise)?.answer())
    else {
        print(&format!(
            "{heading}: answered, not graded. Only your teacher can grade an assignment.\n"
        ))?;
        return Ok(Status::Passed);
    };
    tell(&format!(
        "{heading}: not ready to hand in\n\n{}",
        grade.to_text()
    ));
    Ok(grade.status)
}

fn grade_and_record(
    folder: &Folder<'_>,
    exercise: &Exercise,
    limits: Limits,
) -> anyhow::Result<Grade> {
    let file = match folder.read_answer(exercise) {
        Ok(file) => file,
        Err(error) => return Ok(Grade::invalid(&format!("{error:#}"))),
    };
    let bar = progress::bar(1, 0);
    let advance = |count: RunCount| {
        bar.set_length(count.total as u64);
        bar.set_position(count.done as u64);
    };
    let grade = match exercise.grader.as_build() {
        Some(build) => compile::grade(build, &file.text, limits, &advance),
        None => Ok(exercise.grader.grade(file.answer(), &advance)),
    };
    bar.finish_and_clear();
    let grade = grade?;
    Progress::update(folder, exercise, |record| {
        let digest = Some(exercise.grader.digest(file.answer()));
        if record.checked != digest {
            record.attempts = record.attempts.saturating_add(1);
        }
        record.checked = digest;
        record.passed = grade.status == Status::Passed;
        record.steps = grade.steps;
    });
    Ok(grade)
}

fn next_steps(folder: &Folder<'_>, exercise: &Exercise, grade: &Grade) -> String {
    let mut commands = Vec::new();
    if let Some(moment) = &grade.replay {
        let command = |verb| replay::command(folder, verb, exercise, moment.variant, moment.seed);
        commands.push(("Replay:", command("replay")));
        commands.push((
            "In the lab:",
            format!("{} --at {}ms", command("lab"), moment.at_ms),
        ));
    }
    let plans = exercise
        .grader
        .plans_command(&folder.exercise_path(exercise));
    commands.extend(plans.map(|it| ("Plans:", it)));
    if folder.is_assessed(exercise) {
        // An assignment has no hints or solutions.
    } else if grade.status == Status::Passed {
        commands.push(("Explanation:", folder.command("solution", exercise)));
        commands.extend(
            chapters::following(&folder.catalog.exercises, exercise)
                .map(|next| ("Next:", folder.command("start", next))),
        );
    } else {
        commands.push(("Hint:", folder.command("hint", exercise)));
    }
    commands
        .iter()
        .map(|(label, command)| format!("{label:13}{command}\n"))
        .collect()
}
