//! The `seedbed course grade` command, which grades many learners at once. Each simulation runs in
//! its own process, and nothing is written to the learners' folders.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use clap::{Args, ValueEnum};
use seedbed_course::{Grade, Kind, Status};
use seedbed_text::csv::{needs_apostrophe, push_field};
use seedbed_text::visible;
use serde::Serialize;

use super::assign::{Keys, Version};
use super::catalog::Catalog;
use super::exercise::Exercise;
use super::folder::{DEFAULT_NAME, Folder};
use super::limits::{Ending, Limits};
use super::{compile, names};
use crate::cli::arguments::wildcards;
use crate::cli::arguments::{JobsArgs, described};
use crate::cli::output::{print_exactly, print_file, tell};
use crate::cli::{progress, workers};

/// The reason in the rows of an assigned learner who has no folder.
const ABSENT: &str = "None of the graded folders has this learner's name.";

#[derive(Args, Debug)]
#[command(mut_args = described("jobs", workers::help("The number of answers to grade in parallel")))]
#[group(id = "grading")]
pub(super) struct Options {
    /// One course folder for each learner; * and ? are wildcards
    #[arg(required = true, value_name = "DIR")]
    folders: Vec<PathBuf>,
    /// The output format
    #[arg(long, value_enum, default_value = "csv")]
    format: GradeFormat,
    /// Grade only these exercises, such as 1-5,8
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    exercises: Vec<String>,
    /// Accept a prediction only if it was started with --learner and the name of its folder
    #[arg(long)]
    personal: bool,
    /// Grade an assignment, with the keys in the folder that `assign` wrote
    #[arg(long, value_name = "DIR", conflicts_with = "personal")]
    assignment: Option<PathBuf>,
    #[command(flatten)]
    jobs: JobsArgs,
    #[command(flatten)]
    limits: Limits,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum GradeFormat {
    /// One row for each learner and exercise
    Csv,
    /// One row for each learner, with a score for each exercise and the total
    Totals,
    Json,
}

#[derive(Serialize)]
struct Gradebook<'a> {
    schema: u32,
    learners: Vec<Learner<'a>>,
}

#[derive(Serialize)]
struct Learner<'a> {
    learner: String,
    passed: usize,
    /// The sum of the exercises' scores.
    total: usize,
    exercises: &'a [Row],
}

#[derive(Serialize)]
struct Row {
    exercise: usize,
    name: String,
    kind: &'static str,
    status: Status,
    steps: Option<usize>,
    reason: String,
    score: usize,
}

impl Row {
    fn new(exercise: &Exercise, grade: Grade) -> Self {
        Self {
            exercise: exercise.number,
            name: exercise.slug.clone(),
            kind: exercise.kind,
            status: grade.status,
            steps: grade.steps,
            reason: grade.reason,
            score: grade.score,
        }
    }
}

pub(super) fn grade(catalog: &Catalog, options: &Options) -> anyhow::Result<()> {
    let assignment = options.assignment.as_deref().map(Keys::load).transpose()?;
    let (mut paths, mut folders, mut keys) = (Vec::new(), Vec::new(), Vec::new());
    for path in wildcards::expand(&options.folders) {
        let shown = path.display();
        ensure!(
            path.symlink_metadata().is_ok(),
            "there is no folder {shown}"
        );
        if path.is_file() {
            tell(&format!(
                "note: {shown} is a file, and not a learner's folder"
            ));
            continue;
        }
        if let Some(assignment) = &assignment {
            // A stray folder, such as the `__MACOSX` of a zip file, must not stop the others.
            let Some(own) = assignment.of(&path) else {
                continue;
            };
            keys.push(own);
        }
        folders.push(submission(catalog, &path));
        paths.push(path);
    }
    ensure!(
        !paths.is_empty(),
        "there is nothing to grade; expected one folder for each learner"
    );
    let class = Vec::from_iter(paths.iter().map(|path| names::of_folder(path)));
    let exercises = match assignment.as_ref().filter(|_| options.exercises.is_empty()) {
        Some(it) => catalog.select(&Vec::from_iter(it.exercises.iter().map(usize::to_string)))?,
        None => catalog.select(&options.exercises)?,
    };
    let is_sealed = |folder: &&Folder<'_>| exercises.iter().any(|one| folder.is_sealed(one));
    // The other formats give this reason in each row, but a total of 0 would look like a grade.
    if let (None, GradeFormat::Totals) = (&assignment, options.format)
        && let Some(folder) = folders.iter().find(is_sealed)
    {
        bail!(
            "{} is part of an assignment; name the folder that `assign` wrote with --assignment",
            folder.root().display()
        );
    }
    let count = folders.len() * exercises.len();
    let bar = progress::bar(count as u64, 0);
    let rows = workers::all(count, options.jobs.count(), |index| {
        let exercise = exercises[index % exercises.len()];
        let learner = index / exercises.len();
        let refusal = (options.personal)
            .then(|| not_personal(&class[learner], &class, &folders[learner], exercise));
        let version = keys
            .get(learner)
            .and_then(|it| it.get(&exercise.number))
            .copied();
        let grade = match refusal.flatten() {
            _ if version.is_none() && folders[learner].is_sealed(exercise) => Grade::invalid(
                "The answer is for an assignment; name its folder with --assignment.",
            ),
            Some(grade) => grade,
            None => grade_isolated(&folders[learner], exercise, version, options.limits)?,
        };
        bar.inc(1);
        Ok(Row::new(exercise, grade))
    });
    bar.finish_and_clear();
    let mut rows = rows?.into_iter().collect::<anyhow::Result<Vec<_>>>()?;
    for name in assignment.iter().flat_map(|keys| keys.absent(&class)) {
        let missing = |exercise| Row::new(exercise, Grade::new(Status::Missing, ABSENT));
        rows.extend(exercises.iter().copied().map(missing));
        paths.push(name.into());
    }
    let learners: Vec<_> = paths
        .iter()
        .zip(rows.chunks(exercises.len()))
        .map(|(path, rows)| Learner {
            learner: path.display().to_string(),
            passed: rows.iter().filter(|it| it.status == Status::Passed).count(),
            total: rows.iter().map(|it| it.score).sum(),
            exercises: rows,
        })
        .collect();
    print_file(&match options.format {
        GradeFormat::Csv => csv(&learners),
        GradeFormat::Totals => totals(&learners),
        GradeFormat::Json => {
            serde_json::to_string(&Gradebook {
                schema: 1,
                learners,
            })? + "\n"
        }
    })
}

/// Grades one answer in the child process that [`grade_isolated`] starts.
pub(super) fn grade_one(
    folder: &Folder<'_>,
    exercise: &Exercise,
    key: Option<u64>,
) -> anyhow::Result<()> {
    let file = folder.read_answer(exercise)?;
    ensure!(
        exercise.grader.as_build().is_none(),
        "a build exercise is not graded by simulation"
    );
    let grade = match key.and_then(|it| exercise.grader.assign(it)) {
        Some(Ok(version)) => version.grade(file.answer()),
        Some(Err(invalid)) => invalid,
        None => exercise.grader.grade(file.answer(), &|_| {}),
    };
    print_exactly(&serde_json::to_string(&grade)?)
}

/// Finds the course folder of a submission. A learner may hand in either the course folder itself
/// or the folder that contains it.
fn submission<'a>(catalog: &'a Catalog, path: &Path) -> Folder<'a> {
    let candidates = [
        Folder::at(catalog, path),
        Folder::at(catalog, &path.join(DEFAULT_NAME)),
    ];
    candidates
        .into_iter()
        .find(Folder::exists)
        .unwrap_or_else(|| {
            tell(&format!("warning: {} contains no answers", path.display()));
            Folder::at(catalog, path)
        })
}

/// Refuses a prediction that does not answer the questions of `expected`, who is one of `class`.
fn not_personal(
    expected: &str,
    class: &[String],
    folder: &Folder<'_>,
    exercise: &Exercise,
) -> Option<Grade> {
    let scenario = exercise
        .grader
        .as_scenario()
        .filter(|it| it.kind == Kind::Predict)?;
    let named = scenario.learner_of(folder.read_answer(exercise).ok()?.answer());
    let learner = named.and_then(|name| names::find(&name, class));
    learner.is_none_or(|name| name != expected).then(|| {
        Grade::invalid(&format!(
            "The answer is not for the personal questions of {expected}; expected `learner = \"{expected}\"`."
        ))
    })
}

fn grade_isolated(
    folder: &Folder<'_>,
    exercise: &Exercise,
    version: Option<Version<'_>>,
    limits: Limits,
) -> anyhow::Result<Grade> {
    if !folder.has_started(exercise) {
        return Ok(Grade::new(Status::Missing, ""));
    }
    let file = match folder.read_answer(exercise) {
        Ok(file) => file,
        Err(error) => return Ok(Grade::invalid(&format!("{error:#}"))),
    };
    if let Some(build) = exercise.grader.as_build() {
        return compile::grade(build, &file.text, limits, &|_| {});
    }
    // Stored answers need no run, and so no process of their own.
    if let Some(Version {
        key,
        answers: Some(answers),
    }) = version
        && let Some(assignable) = exercise.grader.as_assignable()
    {
        return Ok(answers.grade(assignable, key, file.answer()));
    }
    let limits = exercise.grader.limits(limits);
    let mut command = limits.command(env::current_exe().context("can't find the seedbed program")?);
    command
        .current_dir(folder.root())
        .args(["course", "grade-one", &exercise.slug]);
    command.args(version.map(|version| format!("--key={}", version.key)));
    if let Some(from) = &folder.catalog.from {
        command.arg("--from").arg(std::path::absolute(from)?);
    }
    // The grade is on the last line, because a note may precede it.
    Ok(match limits.run(&mut command)? {
        Ending::OverLimit(grade) => grade,
        Ending::Succeeded(output) | Ending::Failed(output) => {
            serde_json::from_str(output.lines().last().unwrap_or_default()).unwrap_or_else(|_| {
                Grade::invalid(&format!(
                    "The grader stopped on this answer: {}",
                    output.trim()
                ))
            })
        }
    })
}

fn csv(learners: &[Learner<'_>]) -> String {
    let mut text = "learner,exercise,name,kind,status,steps,reason\n".to_owned();
    for learner in learners {
        for row in learner.exercises {
            text += &format!(
                "{},{},{},{},{},{},{}\n",
                csv_field(&learner.learner),
                row.exercise,
                row.name,
                row.kind,
                row.status.name(),
                row.steps.map(|it| it.to_string()).unwrap_or_default(),
                csv_field(&row.reason),
            );
        }
    }
    text
}

fn totals(learners: &[Learner<'_>]) -> String {
    let exercises = learners[0].exercises;
    let names = String::from_iter(exercises.iter().map(|it| format!(",{}", it.name)));
    let mut text = format!("learner{names},passed,total,possible\n");
    for learner in learners {
        let scores = String::from_iter(learner.exercises.iter().map(|it| format!(",{}", it.score)));
        text += &format!(
            "{}{scores},{},{},{}\n",
            csv_field(&learner.learner),
            learner.passed,
            learner.total,
            Grade::FULL_SCORE * exercises.len()
        );
    }
    text
}

/// Quotes a field as specified by RFC 4180, and prevents spreadsheets from interpreting it as a
/// formula.
fn csv_field(text: &str) -> String {
    let (text, mut field) = (visible::line(text), String::new());
    if !text.is_empty() {
        push_field(&text, needs_apostrophe(&text), &mut field);
    }
    field
}
