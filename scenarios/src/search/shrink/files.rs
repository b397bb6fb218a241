//! Candidates as files. The shrinker edits the model, which can say things that a file cannot.

use std::borrow::Cow;

use crate::file::model::{ChangeAction, Scenario};
use crate::file::{Protocols, parse_among, write};

/// The scenario that its file contains; `None` if that file is invalid.
pub(super) fn reread(scenario: &Scenario) -> Option<Scenario> {
    parse_among(Protocols::of(scenario), "shrunk.toml", &write(scenario)).ok()
}

/// Whether a file can express a scenario. That is not so for some models that programs build.
pub(super) fn is_expressible(scenario: &Scenario) -> bool {
    let mut plain = scenario.clone();
    // Their assignments refer to the layout of the original text.
    plain.changes.clear();
    reread(&plain).is_some_and(|it| it == plain)
}

/// A candidate that is ready to run. A timed `set` holds the whole configuration that results from it, so it must be applied again
/// after each edit. `None` if it no longer applies.
pub(super) fn runnable(candidate: &Scenario) -> Option<Cow<'_, Scenario>> {
    let mut actions = candidate.changes.iter().map(|it| &it.action);
    if actions.any(|it| matches!(it, ChangeAction::Set { .. })) {
        reread(candidate).map(Cow::Owned)
    } else {
        Some(Cow::Borrowed(candidate))
    }
}
