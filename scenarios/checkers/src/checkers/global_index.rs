//! **No stale index**: once a store is at rest, its global index agrees with its rows.
//!
//! Queries may see an index that is out of date while updates are on their way, so the history cannot
//! show a violation. The run supplies the entries instead.

use std::collections::BTreeSet;

use seedbed_text::{Text, text};

use super::story::shorten;
use super::{
    CatalogEntry, IncidentKind, JudgeKind, Judgement, Question, Ruling, Terms, Verdict, Witness,
};

/// The name of the check.
pub const NAME: &str = "no-stale-index";

/// The checker's entry in the catalogue.
pub(super) static ENTRY: CatalogEntry = CatalogEntry {
    name: NAME,
    promise: "Once a partitioned store is at rest, its global index agrees with its rows.",
    kind: JudgeKind::Contents(|_| Ok(Ruling::undecided("the run has no global index"))),
    terms: &[],
    incident: Some(IncidentKind::StaleIndex),
};

/// The entries of an index, each as a row's key and the entry's position.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Entries {
    /// The entries that the rows call for.
    pub required: BTreeSet<(String, Vec<u8>)>,
    /// The entries that the index has.
    pub stored: BTreeSet<(String, Vec<u8>)>,
}

/// Returns the verdict. `entries` is `None` if the host did not read them.
pub fn verdict(question: &Question<'_>, entries: Option<&Entries>) -> Verdict {
    let judgement = match (question.contents(), entries) {
        (Err(reason), _) => Judgement::NotJudged(reason),
        (_, None) => Judgement::NotJudged("the index could not be read".into()),
        (_, Some(entries)) => compare(question, entries),
    };
    Verdict {
        check: NAME,
        terms: Terms::default(),
        judgement,
    }
}

fn compare(question: &Question<'_>, entries: &Entries) -> Judgement {
    let mut wrong = entries.required.symmetric_difference(&entries.stored);
    let Some(entry) = wrong.next() else {
        return Judgement::Holds;
    };
    let key = shorten(&entry.0);
    let summary = if entries.required.contains(entry) {
        text!("the global index lacks an entry for {key}")
    } else {
        text!("the global index lists {key} under a word that it does not contain")
    };
    let story = vec![
        text!("{}  in the end, {summary}", Text::date(question.at)),
        "No update of the index is pending, so searches will stay wrong.".into(),
    ];
    let first = Witness::new(question.history, Vec::new(), question.at, summary, story).into();
    Judgement::Violated {
        first,
        count: wrong.count() as u64 + 1,
    }
}
