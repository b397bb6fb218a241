//! Reads `[[suggestion]]` tables, which define changes that the lab applies with a single key.
//!
//! Only the syntax of an assignment is checked here, so a file stays valid even if an edit removes
//! something that a suggestion refers to.

use super::edit::{Assignment, EditError};
use super::model::Suggestion;
use super::near::quoted;
use super::reader::{Table, Value};
use super::{SUGGESTIONS_MAX, TEXT_BYTES_MAX};

const TITLE_BYTES_MAX: usize = 200;
const ASSIGNMENTS_MAX: usize = 100;
const ASSIGNMENTS: &str = "assignments, such as [\"routing=leader\"]";

pub(super) fn read(root: &Table<'_>) -> Vec<Suggestion> {
    root.tables("suggestion", "a suggestion", SUGGESTIONS_MAX)
        .into_iter()
        .filter_map(read_suggestion)
        .collect()
}

fn read_suggestion(table: Table<'_>) -> Option<Suggestion> {
    let title = table
        .required("title", "a few words, such as \"Read from the leader\"")
        .and_then(|value| value.sentence(TITLE_BYTES_MAX));
    let set = table
        .required("set", ASSIGNMENTS)
        .and_then(|value| read_assignments(&value));
    table.finish();
    Some(Suggestion {
        title: title?.to_owned(),
        set: set?,
    })
}

pub(super) fn read_assignments(value: &Value<'_>) -> Option<Vec<String>> {
    let items = value.items(ASSIGNMENTS, ASSIGNMENTS_MAX)?;
    if items.is_empty() {
        value.wrong("is empty", |problem| problem.expected(ASSIGNMENTS));
    }
    Some(items.iter().filter_map(read_assignment).collect())
}

fn read_assignment(value: &Value<'_>) -> Option<String> {
    let text = value.text(TEXT_BYTES_MAX)?;
    if let Err(EditError::Assignment { reason, .. }) = Assignment::parse(text) {
        let message = format!("has {}, which is not an assignment", quoted(text));
        value.wrong(&message, |problem| match reason.strip_prefix("expected ") {
            Some(expected) => problem.expected(expected),
            None => problem.expected("SETTING=VALUE").help(&reason),
        });
    }
    Some(text.to_owned())
}
