//! The list of scenarios, by chapter of the course.

use seedbed_scenarios::catalog;
use seedbed_scenarios::experiment::Change;
use seedbed_scenarios::file::Scenario;
use seedbed_scenarios::file::model::Suggestion;
use serde::Serialize;

use super::Origin;
use crate::text::Pattern;

/// The catalog screen. Its first line is the tour, unless a search is active.
#[derive(Clone, Debug, Default)]
pub struct Catalog {
    /// Every scenario, grouped by topic.
    pub entries: Vec<Entry>,
    /// The search text.
    pub filter: String,
    /// Whether the user is typing it.
    pub typing: bool,
    /// An index into [`shown`](Self::shown).
    pub selected: usize,
}

/// A scenario's card. Its serialised fields are those of `seedbed list --format json`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// The name by which it is run: `ddia/5-3`.
    pub name: String,
    /// Its title.
    pub title: String,
    /// The part of DDIA or the paper that it comes from.
    pub chapter: String,
    /// What it teaches.
    pub teaches: String,
    /// What to change to see it come out differently; may be empty.
    #[serde(rename = "try")]
    pub try_next: String,
    /// What it expects, a line each.
    pub expectations: Vec<String>,
    /// The changes that one key makes.
    #[serde(skip)]
    pub suggestions: Vec<Suggestion>,
    /// The chapter of the course under which the catalog lists it.
    #[serde(skip)]
    pub topic: &'static str,
}

impl Entry {
    /// The card of a scenario.
    pub fn new(name: &str, scenario: &Scenario) -> Self {
        Self {
            name: name.to_owned(),
            title: scenario.title.clone(),
            chapter: scenario.chapter.clone(),
            teaches: scenario.teaches.clone(),
            try_next: scenario.try_next.clone(),
            expectations: scenario.expected(),
            suggestions: scenario.suggestions.clone(),
            topic: "",
        }
    }

    /// The suggestion that made a branch, if one did.
    pub fn suggestion_of(&self, origin: &Origin) -> Option<&Suggestion> {
        match &origin.change {
            Change::Set(assignments) => self.suggestions.iter().find(|it| it.set == *assignments),
            _ => None,
        }
    }
}

impl Catalog {
    /// Parses every built-in scenario.
    pub fn load() -> Self {
        let entries = catalog::by_topic().map(|(topic, entry)| Entry {
            topic,
            ..Entry::new(entry.name, &entry.load())
        });
        Self {
            entries: entries.collect(),
            ..Self::default()
        }
    }

    /// The lines that match the search, those that match by name first. `None` stands for the tour.
    pub fn shown(&self) -> Vec<Option<&Entry>> {
        let pattern = Pattern::new(&self.filter);
        if pattern.is_empty() {
            let scenarios = self.entries.iter().map(Some);
            return [None].into_iter().chain(scenarios).collect();
        }
        let rank =
            |it: &&Entry| pattern.rank(&it.name, &[&it.title, it.topic, &it.chapter, &it.teaches]);
        let ranked = Pattern::best_first(self.entries.iter(), rank);
        ranked.into_iter().map(Some).collect()
    }

    /// The selected scenario; `None` on the tour, or if nothing matches.
    pub fn current(&self) -> Option<&Entry> {
        self.shown().get(self.selected).copied().flatten()
    }
}
