//! Accounts for the files that could not be read or found.
//!
//! | the mistake is in | result |
//! |---|---|
//! | the new version | an `unknown` finding, and the error |
//! | the old version | a warning, so that it does not block its own fix |
//! | both, in the same text | a note |
//!
//! A repeated name or `$id` in a JSON Schema is only a warning, in either version.

use seedbed_ordered::SortedSet;

use super::calls::unread;
use super::roots::counterparts;
use super::{Direction, Finding, Warning};
use crate::error::Error;
use crate::schema::outline::{Effect, Mistake};
use crate::schema::{Location, Schema, SourceFile};

#[derive(Default)]
pub(super) struct Gaps {
    pub(super) findings: Vec<Finding>,
    pub(super) warnings: Vec<Warning>,
    pub(super) errors: Vec<Error>,
    pub(super) not_compared: Vec<String>,
}

pub(super) fn of([old, new]: [&Schema; 2]) -> Gaps {
    let mut gaps = Gaps::default();
    let [old_texts, new_texts] = [old, new].map(|schema| {
        let mistakes = schema.outline.mistakes.iter();
        SortedSet::from_iter(mistakes.map(|it| &schema.files[it.location.file].text))
    });
    let (in_old, in_new) = (counterparts([new, old]), counterparts([old, new]));
    let [old_minor, new_minor] = [old, new].map(|schema| {
        let minor = schema
            .outline
            .mistakes
            .iter()
            .filter(|it| it.effect != Effect::Unread);
        SortedSet::from_iter(minor.map(|it| &it.error.message))
    });
    for Mistake {
        location,
        error,
        effect,
    } in &new.outline.mistakes
    {
        let (file, reason) = (&new.files[location.file], &error.message);
        let path = &file.path;
        if *effect != Effect::Unread {
            let mut consequence = "Validators may refuse the whole schema.";
            if *effect == Effect::LastValueCounts {
                consequence = "Only the last value counts.";
                gaps.not_compared
                    .push(format!("the earlier values of repeated names in {path}"));
            }
            gaps.warnings
                .extend((!old_minor.contains(reason)).then(|| Warning {
                    new: location.clone(),
                    message: format!("This file has a mistake: {reason}. {consequence}"),
                }));
            continue;
        }
        gaps.not_compared
            .push(format!("{path}, which could not be read ({reason})"));
        if !old_texts.contains(&file.text) {
            let what = format!("This file could not be read: {reason}.");
            let finding = |direction| Finding {
                fix: "Correct the file, or skip it with --exclude.".to_owned(),
                ..unread(
                    direction,
                    path,
                    [in_old(location), location.clone()],
                    what.clone(),
                )
            };
            gaps.findings
                .extend([Direction::Backward, Direction::Forward].map(finding));
            gaps.errors.push(error.clone());
        }
    }
    for mistake in &old.outline.mistakes {
        let (file, reason) = (&old.files[mistake.location.file], &mistake.error.message);
        let effect = if mistake.effect != Effect::Unread {
            "That does not affect its bytes."
        } else {
            "Its types were not compared."
        };
        if !new_texts.contains(&file.text) && !new_minor.contains(reason) {
            gaps.warnings.push(Warning {
                new: in_new(&mistake.location),
                message: format!(
                    "The old version of {} has a mistake: {reason}. {effect}",
                    file.path
                ),
            });
        }
    }
    for name in new
        .outline
        .missing_imports
        .difference(&old.outline.missing_imports)
    {
        let is_it = |it: &SourceFile| format!("/{}", it.path).ends_with(&format!("/{name}"));
        if let Some(file) = old.files.iter().position(is_it) {
            gaps.warnings.push(Warning {
                new: in_new(&Location { file, span: 0..0 }),
                message: format!(
                    "`{name}` was removed, but it is still imported. Its types were not compared."
                ),
            });
        }
    }
    let missing = SortedSet::from_iter(
        [old, new]
            .into_iter()
            .flat_map(|it| &it.outline.missing_imports),
    );
    if !missing.is_empty() {
        let names = Vec::from_iter(missing.into_iter().map(String::as_str)).join(", ");
        gaps.not_compared
            .push(format!("the imports that were not found ({names})"));
    }
    gaps
}

/// Returns a test of whether the new version of an old declaration's file could not be read.
pub(super) fn hidden([old, new]: [&Schema; 2]) -> impl Fn(&Location) -> bool {
    let unread = new
        .outline
        .mistakes
        .iter()
        .filter(|it| it.effect == Effect::Unread);
    let unread = SortedSet::from_iter(unread.map(|it| it.location.file));
    let in_new = counterparts([old, new]);
    move |location| !unread.is_empty() && unread.contains(&in_new(location).file)
}
