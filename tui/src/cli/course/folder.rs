//! A learner's course folder.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use seedbed_course::Answer;
use seedbed_report::shell_word;
use seedbed_text::encoding;

use super::catalog::Catalog;
use super::exercise::Exercise;
use crate::cli::environment::standalone;

pub(super) const DEFAULT_NAME: &str = "seedbed-course";
const PROGRESS_FILE: &str = "seedbed-progress.json";
/// The file with the numbers of the exercises that are assessed.
pub(super) const ASSIGNMENT_FILE: &str = "seedbed-assignment.json";
const FILE_BYTES_MAX: u64 = 256 * 1024;

pub(super) struct Folder<'a> {
    pub(super) catalog: &'a Catalog,
    /// The path of the folder. It is empty for the current directory, so that paths print without
    /// `./`.
    root: PathBuf,
    /// Whether commands need `--dir` to find the folder.
    is_explicit: bool,
}

/// An answer file that has been read.
pub(super) struct AnswerFile {
    pub(super) name: String,
    pub(super) text: String,
}

impl AnswerFile {
    pub(super) fn answer(&self) -> Answer<'_> {
        Answer {
            file: &self.name,
            text: &self.text,
        }
    }
}

impl<'a> Folder<'a> {
    pub(super) fn at(catalog: &'a Catalog, root: &Path) -> Self {
        Self {
            catalog,
            root: root.to_owned(),
            is_explicit: true,
        }
    }

    /// Returns the folder given by `--dir`. Without that option, returns the course folder that
    /// contains the current directory, or else the default folder.
    pub(super) fn locate(catalog: &'a Catalog, dir: Option<&Path>) -> Self {
        if let Some(dir) = dir {
            return Self::at(catalog, dir);
        }
        let current = env::current_dir().unwrap_or_default();
        let root = match current
            .ancestors()
            .position(|it| Self::at(catalog, it).exists())
        {
            Some(depth) => std::iter::repeat_n("..", depth).collect(),
            None => PathBuf::from(DEFAULT_NAME),
        };
        Self {
            catalog,
            root,
            is_explicit: false,
        }
    }

    /// Returns whether the folder contains any course work.
    pub(super) fn exists(&self) -> bool {
        self.progress_path().is_file()
            || self.catalog.exercises.iter().any(|it| self.has_started(it))
    }

    pub(super) fn root(&self) -> &Path {
        if self.root.as_os_str().is_empty() {
            Path::new(".")
        } else {
            &self.root
        }
    }

    pub(super) fn progress_path(&self) -> PathBuf {
        self.root.join(PROGRESS_FILE)
    }

    pub(super) fn exercise_path(&self, exercise: &Exercise) -> PathBuf {
        self.root.join(exercise.folder())
    }

    pub(super) fn answer_path(&self, exercise: &Exercise) -> PathBuf {
        self.exercise_path(exercise).join(exercise.answer_file)
    }

    pub(super) fn has_started(&self, exercise: &Exercise) -> bool {
        self.answer_path(exercise).symlink_metadata().is_ok()
    }

    pub(super) fn require_started(&self, exercise: &Exercise) -> anyhow::Result<()> {
        ensure!(
            self.has_started(exercise),
            "{} does not exist; run `{}`, or name your course folder with --dir",
            self.answer_path(exercise).display(),
            self.command("start", exercise),
        );
        Ok(())
    }

    /// Returns whether an exercise was handed out as assessed work. A damaged list stands for all.
    pub(super) fn is_assessed(&self, exercise: &Exercise) -> bool {
        let path = self.root.join(ASSIGNMENT_FILE);
        let numbers = || serde_json::from_str::<Vec<usize>>(&read_text(&path).ok()?).ok();
        path.exists() && numbers().is_none_or(|it| it.contains(&exercise.number))
    }

    /// Returns whether only the teacher has the key to an exercise's answers.
    pub(super) fn is_sealed(&self, exercise: &Exercise) -> bool {
        exercise.has_versions() && self.is_assessed(exercise)
    }

    /// Returns the exercise whose folder contains the current directory.
    pub(super) fn current_exercise(&self) -> Option<&'a Exercise> {
        let current = fs::canonicalize(".").ok()?;
        self.catalog.exercises.iter().find(|it| {
            fs::canonicalize(self.exercise_path(it)).is_ok_and(|path| current.starts_with(path))
        })
    }

    pub(super) fn read_answer(&self, exercise: &Exercise) -> anyhow::Result<AnswerFile> {
        let path = self.answer_path(exercise);
        Ok(AnswerFile {
            name: path.display().to_string(),
            text: standalone(&path, read_text(&path)?)?,
        })
    }

    /// Returns a command for an exercise in this folder, ready to paste into a shell.
    pub(super) fn command(&self, verb: &str, exercise: &Exercise) -> String {
        let program = &self.catalog.program;
        let mut command = format!("{program} course {verb} {}", exercise.number);
        let dir = self.is_explicit.then(|| self.root());
        for (option, path) in [("dir", dir), ("from", self.catalog.from.as_deref())] {
            if let Some(path) = path {
                command += &format!(" --{option}={}", shell_word(&path.display().to_string()));
            }
        }
        command
    }
}

/// Reads a small text file in any supported encoding.
pub(super) fn read_text(path: &Path) -> anyhow::Result<String> {
    let name = path.display().to_string();
    let context = || format!("can't read {name}");
    // Opening a named pipe would block forever.
    ensure!(
        fs::metadata(path).with_context(context)?.is_file(),
        "{name} is not a regular file"
    );
    let bytes = crate::cli::input::read_file(path, FILE_BYTES_MAX, "a file of a course")?;
    Ok(encoding::decode(&name, &bytes)?)
}
