//! The exercises that a command can refer to: the built-in ones, and those in a teacher's folder.

use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail, ensure};
use seedbed_course::Files;
use seedbed_ordered::SortSlice;
use seedbed_text::near::{nearest, quoted};

use super::chapters;
use super::exercise::{Exercise, built_in};
use super::folder::read_text;
use crate::cli::environment::standalone;

/// The numbers of a teacher's exercises. Lower numbers are reserved for built-in exercises.
pub(super) const CUSTOM_NUMBERS: RangeInclusive<usize> = 201..=999;

pub(super) struct Catalog {
    /// All exercises, in the order of their numbers.
    pub(super) exercises: Vec<Exercise>,
    /// The teacher's folder.
    pub(super) from: Option<PathBuf>,
    /// The start of printed commands.
    pub(super) program: String,
}

impl Catalog {
    pub(super) fn load(from: Option<&Path>, program: &str) -> anyhow::Result<Self> {
        let mut exercises = built_in();
        if let Some(root) = from {
            let custom = load_folder(root);
            let context = || format!("can't load the exercises in {}", root.display());
            exercises.extend(custom.with_context(context)?);
        }
        for (index, it) in exercises.iter().enumerate() {
            let clashes = |other: &&Exercise| other.number == it.number || other.slug == it.slug;
            if let Some(other) = exercises[..index].iter().find(clashes) {
                bail!(
                    "the exercises {} and {} need different numbers and names",
                    other.folder(),
                    it.folder()
                );
            }
        }
        Ok(Self {
            exercises,
            from: from.map(Path::to_owned),
            program: program.to_owned(),
        })
    }

    /// Finds an exercise by its number, its place, its slug or the name of its folder.
    pub(super) fn lookup(&self, given: &str) -> anyhow::Result<&Exercise> {
        let name = given.trim_end_matches(['/', '\\']);
        let is_named = |it: &&Exercise| {
            name.parse() == Ok(it.number) || name == it.slug || name == it.folder()
        };
        let by_place = || {
            chapters::places(&self.exercises)
                .into_iter()
                .find(|it| it.0 == name)
        };
        let found = self
            .exercises
            .iter()
            .find(is_named)
            .or_else(|| Some(by_place()?.1));
        found.ok_or_else(|| {
            let is_custom = name.parse().is_ok_and(|it| CUSTOM_NUMBERS.contains(&it));
            let help = match nearest(name, self.exercises.iter().map(|it| &*it.slug)) {
                Some(slug) => format!("did you mean `{slug}`?"),
                None if is_custom && self.from.is_none() => {
                    "name your teacher's folder of exercises with --from".to_owned()
                }
                None => format!(
                    "expected a number {}, as `seedbed course list` shows",
                    self.numbers()
                ),
            };
            anyhow!("there is no exercise {}; {help}", quoted(given))
        })
    }

    /// Returns the exercises that a list of names, numbers and ranges such as `1-5` refers to, in
    /// order and without repetitions. An empty list refers to all exercises.
    pub(super) fn select(&self, list: &[String]) -> anyhow::Result<Vec<&Exercise>> {
        let ranges = list.iter().map(|it| self.range(it));
        let ranges = ranges.collect::<anyhow::Result<Vec<_>>>()?;
        let is_listed =
            |it: &&Exercise| list.is_empty() || ranges.iter().any(|r| r.contains(&it.number));
        Ok(self.exercises.iter().filter(is_listed).collect())
    }

    fn range(&self, given: &str) -> anyhow::Result<RangeInclusive<usize>> {
        let is_number = |text: &str| text.parse::<usize>().is_ok();
        let (first, last) = given
            .split_once('-')
            .filter(|(first, last)| is_number(first) && is_number(last))
            .unwrap_or((given, given));
        let (first, last) = (self.lookup(first)?.number, self.lookup(last)?.number);
        ensure!(
            first <= last,
            "the range {given} is empty; did you mean {last}-{first}?"
        );
        Ok(first..=last)
    }

    fn numbers(&self) -> String {
        let runs = self.exercises.chunk_by(|a, b| a.number + 1 == b.number);
        let runs = runs.map(|run| match run {
            [first, .., last] => format!("from {} to {}", first.number, last.number),
            _ => run[0].number.to_string(),
        });
        runs.collect::<Vec<_>>().join(" or ")
    }
}

fn load_folder(root: &Path) -> anyhow::Result<Vec<Exercise>> {
    let parent = root.join("exercises");
    let context = || format!("can't read {}", parent.display());
    let mut names = Vec::new();
    for entry in fs::read_dir(&parent).with_context(context)? {
        let entry = entry.with_context(context)?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.path().is_dir() && !name.starts_with('.') {
            names.push(name);
        }
    }
    ensure!(!names.is_empty(), "{} is empty", parent.display());
    // Every number has three digits, so this is also the order of the numbers.
    names.order();
    let absolute = root.canonicalize()?;
    let topic = absolute.file_name().unwrap_or_default().to_string_lossy();
    names
        .iter()
        .map(|name| load_exercise(root, name, &topic))
        .collect()
}

fn load_exercise(root: &Path, name: &str, topic: &str) -> anyhow::Result<Exercise> {
    let (number, slug) = parse_name(name).with_context(|| {
        format!(
            "the folder {} is misnamed; expected a number from {} to {} and a name in lower case, such as 201-lost-update",
            quoted(name),
            CUSTOM_NUMBERS.start(),
            CUSTOM_NUMBERS.end(),
        )
    })?;
    let mut files = Files::new(number, slug.to_owned(), topic.to_owned());
    for (parent, file_name) in Files::NAMES {
        let path = root.join(parent).join(name).join(file_name);
        if path.symlink_metadata().is_ok() {
            let text = standalone(&path, read_text(&path)?)?;
            files.add(file_name, path.display().to_string(), text);
        }
    }
    let exercise = if let Some(exercise) = files.diagnosis_exercise() {
        exercise.map(Exercise::from)
    } else if files.is_program() {
        files.program_exercise().map(Exercise::from)
    } else {
        files.exercise().map(Exercise::from)
    };
    exercise.map_err(anyhow::Error::from_boxed)
}

fn parse_name(name: &str) -> Option<(usize, &str)> {
    let (digits, slug) = name.split_once('-')?;
    let number = digits.parse().ok()?;
    let is_valid = digits.len() == 3
        && CUSTOM_NUMBERS.contains(&number)
        && slug.starts_with(|it: char| it.is_ascii_lowercase())
        && (slug.chars()).all(|it| matches!(it, 'a'..='z' | '0'..='9' | '-'));
    is_valid.then_some((number, slug))
}
