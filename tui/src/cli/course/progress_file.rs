//! The `seedbed-progress.json` file, which records what a learner has done so far.

use std::collections::BTreeMap;

use anyhow::{anyhow, ensure};
use serde::{Deserialize, Serialize};

use super::exercise::Exercise;
use super::folder::{Folder, read_text};
use crate::cli::output::{self, OutputFile};

const SCHEMA: u32 = 1;

#[derive(Serialize, Deserialize)]
pub(super) struct Progress {
    schema: u32,
    /// The record for each exercise, by slug.
    exercises: BTreeMap<String, Record>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    /// The digest of the most recently checked answer.
    pub(super) checked: Option<String>,
    pub(super) passed: bool,
    /// The number of checks in which the answer differed from the previous one.
    pub(super) attempts: u32,
    pub(super) steps: Option<usize>,
    pub(super) hints: usize,
    pub(super) saw_solution: bool,
}

impl Progress {
    pub(super) fn load(folder: &Folder<'_>) -> anyhow::Result<Self> {
        let path = folder.progress_path();
        if !path.exists() {
            return Ok(Self {
                schema: SCHEMA,
                exercises: BTreeMap::new(),
            });
        }
        let progress: Self = serde_json::from_str(&read_text(&path)?).map_err(|error| {
            anyhow!("{}: {error}\nRepair or delete this file. Your answers are not in it, and `{} course check` records their results again.", path.display(), folder.catalog.program)
        })?;
        ensure!(
            progress.schema == SCHEMA,
            "{} has schema {}; this version of Seedbed reads schema {SCHEMA}",
            path.display(),
            progress.schema
        );
        Ok(progress)
    }

    pub(super) fn of(&self, exercise: &Exercise) -> Record {
        self.exercises
            .get(&exercise.slug)
            .cloned()
            .unwrap_or_default()
    }

    /// Changes one record and returns it. The file is reloaded first, because another command may
    /// have run during a long check. A failure is only a warning, so that it hides no result.
    pub(super) fn update(
        folder: &Folder<'_>,
        exercise: &Exercise,
        change: impl Fn(&mut Record),
    ) -> Record {
        let path = folder.progress_path();
        let saved = output::locked(&path, || {
            let mut progress = Self::load(folder)?;
            let slug = exercise.slug.clone();
            change(progress.exercises.entry(slug).or_default());
            let json = serde_json::to_string_pretty(&progress)?;
            OutputFile::new(&path, true)?.write(|out| writeln!(out, "{json}"))?;
            Ok(progress.of(exercise))
        });
        saved.unwrap_or_else(|error| {
            output::tell(&format!("warning: your progress was not saved: {error:#}"));
            let stored = Self::load(folder).map(|progress| progress.of(exercise));
            let mut record = stored.unwrap_or_default();
            change(&mut record);
            record
        })
    }
}
