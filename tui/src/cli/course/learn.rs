//! The course commands that do not run anything: `list`, `start`, `hint`, `solution` and
//! `progress`.

use std::fs;

use anyhow::{Context, bail, ensure};
use serde_json::json;

use super::catalog::Catalog;
use super::chapters;
use super::exercise::{self, Exercise};
use super::folder::{AnswerFile, Folder};
use super::progress_file::{Progress, Record};
use crate::cli::arguments::Format;
use crate::cli::output::{OutputFile, print, print_exactly};

pub(super) fn list(catalog: &Catalog, format: Format) -> anyhow::Result<()> {
    let ordered = chapters::in_order(&catalog.exercises);
    if format == Format::Json {
        let exercises: Vec<_> = ordered
            .iter()
            .map(|(chapter, it)| {
                json!({
                    "exercise": it.number,
                    "name": it.slug,
                    "chapter": chapter,
                    "topic": it.topic,
                    "kind": it.kind,
                    "title": it.title,
                    "minutes": it.minutes(),
                })
            })
            .collect();
        return print_exactly(&format!(
            "{}\n",
            json!({ "schema": 1, "exercises": exercises })
        ));
    }
    let (mut text, places) = (String::new(), chapters::places(&catalog.exercises));
    for chapter in ordered.chunk_by(|a, b| a.0 == b.0) {
        text += &format!("{}\n", chapter[0].0);
        let widths = chapter.iter().map(|it| it.1.title.chars().count());
        let width = widths.max().unwrap_or(0);
        for topic in chapter.chunk_by(|a, b| a.1.topic == b.1.topic) {
            text += &format!("  {}\n", topic[0].1.topic);
            for (_, it) in topic {
                let place = places.iter().find(|place| place.1.number == it.number);
                let (place, time) = (place.map_or("", |it| &it.0), it.time());
                text += &format!(
                    "{:>7}  {:9}  {:21}  {:width$}  {place:4}  {time:>6}\n",
                    it.number, it.kind, it.slug, it.title
                );
            }
        }
        text.push('\n');
    }
    let program = &catalog.program;
    print(&format!(
        "{text}The chapters are those of DDIA's first edition. Work from the top, or begin at any chapter.\n\
         Commands take an exercise's number, name or place, such as 5.1. The times are estimates.\n\
         Begin with `{program} course start 1`.\n"
    ))
}

pub(super) fn start(
    folder: &Folder<'_>,
    exercise: &Exercise,
    learner: Option<&str>,
) -> anyhow::Result<()> {
    ensure!(
        !folder.is_sealed(exercise),
        "exercise {} is part of an assignment; its task is in {}",
        exercise.number,
        folder.exercise_path(exercise).join("README.md").display()
    );
    let personal = learner.and_then(|name| exercise.grader.as_scenario()?.personal_task(name));
    let (instructions, files) = match personal {
        Some(task) => {
            let kept = folder.read_answer(exercise).ok();
            let scenario = exercise.grader.as_scenario();
            ensure!(
                kept.is_none_or(
                    |it| scenario.and_then(|s| s.learner_of(it.answer())).as_deref() == learner
                ),
                "{} answers other questions; move its folder away, or use another --dir",
                folder.answer_path(exercise).display()
            );
            task
        }
        None => exercise.grader.task()?,
    };
    print(&format!(
        "{instructions}\n{}\nEdit {}, then run `{}`.\n",
        create(folder, exercise, files)?,
        folder
            .exercise_path(exercise)
            .join(exercise.edited_file)
            .display(),
        folder.command("check", exercise)
    ))
}

/// Writes those files of an exercise that do not exist, and returns a line about each.
pub(super) fn create(
    folder: &Folder<'_>,
    exercise: &Exercise,
    files: Vec<(&str, String)>,
) -> anyhow::Result<String> {
    let mut text = String::new();
    for (name, contents) in files {
        let path = folder.exercise_path(exercise).join(name);
        if path.symlink_metadata().is_ok() {
            text += &format!("Kept     {}\n", path.display());
            continue;
        }
        let parent = path.parent().expect("the file is in the exercise's folder");
        fs::create_dir_all(parent).with_context(|| format!("can't create {}", parent.display()))?;
        let mut file = OutputFile::new(&path, false)?;
        if contents.starts_with("#!/") {
            file = file.executable();
        }
        file.write(|out| out.write_all(contents.as_bytes()))?;
        text += &format!("Created  {}\n", path.display());
    }
    Ok(text)
}

pub(super) fn refuse_assessed(
    is_assessed: bool,
    exercise: &Exercise,
    what: &str,
) -> anyhow::Result<()> {
    ensure!(
        !is_assessed,
        "exercise {} is part of an assignment, so it has no {what}",
        exercise.number
    );
    Ok(())
}

pub(super) fn hint(folder: &Folder<'_>, exercise: &Exercise) -> anyhow::Result<()> {
    refuse_assessed(folder.is_assessed(exercise), exercise, "hints")?;
    folder.require_started(exercise)?;
    let hints = &exercise.hints;
    let total = hints.len();
    if total == 0 {
        return print("This exercise comes without hints.\n");
    }
    let shown = Progress::update(folder, exercise, |it| {
        it.hints = it.hints.saturating_add(1).min(total);
    })
    .hints;
    for (index, hint) in hints[..shown].iter().enumerate() {
        print(&format!("Hint {} of {total}\n{hint}\n\n", index + 1))?;
    }
    if shown < total {
        print("Run the command again for the next hint.\n")
    } else {
        print(&format!(
            "That was the last hint. `{}` shows a solution.\n",
            folder.command("solution", exercise)
        ))
    }
}

pub(super) fn solution(folder: &Folder<'_>, exercise: &Exercise) -> anyhow::Result<()> {
    refuse_assessed(folder.is_assessed(exercise), exercise, "solution")?;
    if folder.exists() {
        Progress::update(folder, exercise, |it| it.saw_solution = true);
    }
    let kept = folder.read_answer(exercise).ok();
    match exercise.grader.solve(kept.as_ref().map(AnswerFile::answer)) {
        Some(Ok((answer, why))) => print(&exercise::solution(
            exercise::WRITE,
            exercise.answer_file,
            &answer,
            &why,
        )),
        Some(Err(grade)) => bail!(grade.to_text()),
        None => print(&exercise.solution),
    }
}

pub(super) fn progress(folder: &Folder<'_>) -> anyhow::Result<()> {
    let (all, progress) = (&folder.catalog.exercises, Progress::load(folder)?);
    let mut text = String::new();
    let mut remaining = Vec::new();
    // A learner may begin at any chapter, so the next exercise follows the last one passed.
    let mut skipped_count = 0;
    for (_, exercise) in chapters::in_order(all) {
        let record = progress.of(exercise);
        let is_current = folder
            .read_answer(exercise)
            .is_ok_and(|it| Some(exercise.grader.digest(it.answer())) == record.checked);
        if is_current && record.passed {
            skipped_count = remaining.len();
        } else {
            remaining.push(exercise);
        }
        let state = match record.checked {
            _ if !folder.has_started(exercise) => continue,
            None => "started",
            Some(_) if !is_current => "edited",
            Some(_) if record.passed => "passed",
            Some(_) => "not passed",
        };
        text += format!(
            "{:>4}  {:21}  {state:10}  {}",
            exercise.number,
            exercise.slug,
            notes(&record)
        )
        .trim_end();
        text.push('\n');
    }
    text += &format!(
        "Passed {} of {} exercises.\n",
        all.len() - remaining.len(),
        all.len()
    );
    if let Some(next) = remaining.get(skipped_count).or(remaining.first()) {
        let verb = if folder.has_started(next) {
            "check"
        } else {
            "start"
        };
        text += &format!("Next: {}\n", folder.command(verb, next));
    }
    print(&text)
}

fn notes(record: &Record) -> String {
    let notes = [
        (record.attempts > 0).then(|| format!("attempts: {}", record.attempts)),
        record.steps.map(|steps| format!("steps: {steps}")),
        (record.hints > 0).then(|| format!("hints: {}", record.hints)),
        record.saw_solution.then(|| "solution seen".to_owned()),
    ];
    notes.into_iter().flatten().collect::<Vec<_>>().join(", ")
}
