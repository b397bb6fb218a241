//! The `seedbed course assign` command, which hands out assessed work.
//!
//! ```text
//! week-3/
//!   keys.json                    each learner's secret keys and right answers, which the teacher keeps
//!   alice/                       a course folder, for Alice alone
//!     seedbed-assignment.json    the numbers of the assessed exercises
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::hash::{BuildHasher, RandomState};
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, ensure};
use clap::Args;
use seedbed_course::{AnswerKey, Assigned};
use seedbed_report::shell_word;
use seedbed_text::near::quoted;
use serde::{Deserialize, Serialize};

use super::catalog::Catalog;
use super::exercise::Exercise;
use super::folder::{ASSIGNMENT_FILE, Folder, read_text};
use super::{learn, names};
use crate::cli::draft::Draft;
use crate::cli::output::{OutputFile, print, tell};
use crate::cli::progress;

const KEYS_FILE: &str = "keys.json";
const SCHEMA: u32 = 1;
/// The most versions to try for a learner. The one that shares the fewest answers is chosen.
const TRIES_MAX: usize = 24;

#[derive(Args, Debug)]
#[group(id = "assigning")]
pub(super) struct Options {
    /// The learners' names, which become the names of their folders
    #[arg(required_unless_present = "names", value_name = "NAME")]
    learners: Vec<String>,
    /// Read the learners' names from a file: one on each line, or a table with a column `name`
    #[arg(long, value_name = "FILE")]
    names: Option<PathBuf>,
    /// The exercises, such as 4,18,109
    #[arg(long, required = true, value_name = "LIST", value_delimiter = ',')]
    exercises: Vec<String>,
    /// The new folder for the assignment
    #[arg(long, value_name = "DIR")]
    into: PathBuf,
}

/// The teacher's record of an assignment.
#[derive(Serialize, Deserialize)]
pub(super) struct Keys {
    schema: u32,
    /// The version of the program.
    version: String,
    pub(super) exercises: Vec<usize>,
    /// Each learner's key for each exercise that has personal versions.
    learners: BTreeMap<String, BTreeMap<usize, u64>>,
    /// The right answers for each of those keys. Files of version 0.1 have none.
    #[serde(default)]
    answers: BTreeMap<String, BTreeMap<usize, AnswerKey>>,
}

/// One learner's version of an exercise.
#[derive(Clone, Copy)]
pub(super) struct Version<'a> {
    pub(super) key: u64,
    /// The right answers. Without them, grading repeats the version's runs.
    pub(super) answers: Option<&'a AnswerKey>,
}

impl Keys {
    pub(super) fn load(assignment: &Path) -> anyhow::Result<Self> {
        let path = assignment.join(KEYS_FILE);
        let context = || format!("{} is not what `course assign` writes", path.display());
        let keys: Self = serde_json::from_str(&read_text(&path)?).with_context(context)?;
        ensure!(
            keys.schema == SCHEMA,
            "{} needs version {} of the program",
            path.display(),
            keys.version
        );
        Ok(keys)
    }

    /// Returns the learners who have none of the folders that are called `present`.
    pub(super) fn absent(&self, present: &[String]) -> Vec<String> {
        let learners = Vec::from_iter(self.learners.keys().cloned());
        let found = Vec::from_iter(
            present
                .iter()
                .filter_map(|name| names::find(name, &learners)),
        );
        let absent = learners.iter().filter(|name| !found.contains(name));
        absent.cloned().collect()
    }

    /// Returns the versions of the learner whose name matches a folder, or warns if no name does.
    pub(super) fn of(&self, folder: &Path) -> Option<BTreeMap<usize, Version<'_>>> {
        let name = names::of_folder(folder);
        let learners = Vec::from_iter(self.learners.keys().cloned());
        let path = folder.display();
        let Some(learner) = names::find(&name, &learners) else {
            tell(&format!(
                "warning: {path} is not graded: the assignment has no learner {}; expected each \
                 folder to have its learner's name",
                quoted(&name)
            ));
            return None;
        };
        if *learner != name {
            tell(&format!("note: {path} is graded as {}", quoted(learner)));
        }
        let stored = self.answers.get(learner);
        let version = |(&number, &key): (&usize, &u64)| {
            let answers = stored.and_then(|answers| answers.get(&number));
            (number, Version { key, answers })
        };
        Some(self.learners[learner].iter().map(version).collect())
    }
}

pub(super) fn assign(catalog: &Catalog, options: &Options) -> anyhow::Result<()> {
    let into = &options.into;
    ensure!(
        into.symlink_metadata().is_err(),
        "{} exists; name a new folder with --into",
        into.display()
    );
    let learners = names::read(&options.learners, options.names.as_deref())?;
    names::validate(&learners, KEYS_FILE)?;
    let exercises = catalog.select(&options.exercises)?;
    let bar = progress::bar(exercises.len() as u64, 0);
    let versions = exercises
        .iter()
        .map(|it| choose_versions(it, learners.len()).inspect(|_| bar.inc(1)));
    let versions = versions.collect::<anyhow::Result<Vec<_>>>();
    bar.finish_and_clear();
    let versions = versions?;

    let mut keys = Keys {
        schema: SCHEMA,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        exercises: exercises.iter().map(|it| it.number).collect(),
        learners: BTreeMap::new(),
        answers: BTreeMap::new(),
    };
    let cannot_create = |path: &Path| format!("can't create {}", path.display());
    let draft = Draft::of(into).with_context(|| cannot_create(into))?;
    fs::create_dir(draft.path()).with_context(|| cannot_create(into))?;
    for (index, name) in learners.iter().enumerate() {
        // This fails if the file system treats two names as one, so learners never share a folder.
        let path = draft.path().join(name);
        fs::create_dir(&path).with_context(|| cannot_create(&into.join(name)))?;
        let folder = Folder::at(catalog, &path);
        let own = keys.learners.entry(name.clone()).or_default();
        let answers = keys.answers.entry(name.clone()).or_default();
        for (exercise, versions) in exercises.iter().zip(&versions) {
            let files = match versions.get(index) {
                Some((key, version)) => {
                    own.insert(exercise.number, *key);
                    answers.insert(exercise.number, version.answer_key());
                    version.files()
                }
                None => exercise.grader.task()?.1,
            };
            learn::create(&folder, exercise, files)?;
        }
        fs::write(
            folder.root().join(ASSIGNMENT_FILE),
            serde_json::to_string(&keys.exercises)? + "\n",
        )?;
    }
    let text = serde_json::to_string(&keys)? + "\n";
    let file = OutputFile::new(&draft.path().join(KEYS_FILE), false)?;
    file.private().write(|out| out.write_all(text.as_bytes()))?;
    draft.publish().with_context(|| cannot_create(into))?;

    let lines = exercises.iter().zip(&versions);
    let lines = String::from_iter(lines.map(|(it, versions)| {
        format!("{:>4}  {:21}  {}\n", it.number, it.slug, describe(versions))
    }));
    let word = |path: &Path| shell_word(&path.display().to_string());
    let from = catalog
        .from
        .as_deref()
        .map_or(String::new(), |it| format!(" --from={}", word(it)));
    print(&format!(
        "{lines}\nGive each learner only their own folder in {}, and keep {KEYS_FILE} to yourself.\n\
         Save what they hand in as class/NAME, and run `{} course grade class/* --assignment={}{from}`.\n",
        into.display(),
        catalog.program,
        word(into),
    ))
}

/// Returns a key and its version for each learner, or nothing if the exercise has no versions.
fn choose_versions(exercise: &Exercise, count: usize) -> anyhow::Result<Vec<(u64, Assigned)>> {
    let mut chosen: Vec<(u64, Assigned)> = Vec::new();
    let mut tries = TRIES_MAX;
    while chosen.len() < count {
        let mut best: Option<(usize, u64, Assigned)> = None;
        for _ in 0..tries {
            // The operating system seeds this hasher. JSON's readers keep only 53 bits.
            let key = RandomState::new().hash_one(()) >> 11;
            let Some(version) = exercise.grader.assign(key) else {
                return Ok(Vec::new());
            };
            let version =
                version.map_err(|it| anyhow!("exercise {}: {}", exercise.number, it.to_text()))?;
            let shared = chosen
                .iter()
                .filter(|it| version.shares_an_answer_with(&it.1))
                .count();
            best = best
                .filter(|it| it.0 <= shared)
                .or(Some((shared, key, version)));
            if shared == 0 {
                break;
            }
        }
        let (shared, key, version) = best.expect("there was a try");
        // A shared answer suggests that no distinct ones remain, so later learners get fewer tries.
        tries = if shared > 0 { 2 } else { tries };
        chosen.push((key, version));
    }
    Ok(chosen)
}

/// Says whether copying another learner's answer can pass.
fn describe(versions: &[(u64, Assigned)]) -> String {
    let shares = |(key, own): &&(u64, Assigned)| {
        versions
            .iter()
            .any(|it| it.0 != *key && own.shares_an_answer_with(&it.1))
    };
    match versions.iter().filter(shares).count() {
        _ if versions.is_empty() => "the same task for everyone; a copied answer passes".to_owned(),
        0 => "no learner's answer passes for another".to_owned(),
        count => format!(
            "{count} of {} learners could pass with another's answer",
            versions.len()
        ),
    }
}
