//! The tree of changes. Each branch is a whole scenario, so it can be replayed, compared and saved.

use seedbed_scenarios::experiment::{Change, Variant};
use seedbed_scenarios::file::model::Suggestion;

use super::Moment;

/// The original scenario, and every branch made from it.
#[derive(Clone, Debug)]
pub struct Branches {
    /// In order of creation, so the original is first. Undoing removes nothing.
    pub all: Vec<Branch>,
    /// The one that the lab shows.
    pub current: usize,
    /// The one that it is compared with.
    pub baseline: Option<usize>,
    /// Those that were undone, the latest last.
    pub undone: Vec<usize>,
}

/// One version of the scenario.
#[derive(Clone, Debug)]
pub struct Branch {
    /// The description of its change, until the user renames it.
    pub name: String,
    /// Whether the user has named it, and so cares about it.
    pub is_named: bool,
    /// Its scenario.
    pub variant: Variant,
    /// How it was made; `None` for the original.
    pub origin: Option<Origin>,
    /// How many anomalies it has at the current seed, once that is known.
    pub anomalies: Option<usize>,
    /// How many operations succeeded when it last ran to its end.
    pub served: usize,
    /// The file that it was saved as.
    pub saved_as: Option<String>,
    /// The suggestions that would change nothing in it.
    redundant: Vec<Suggestion>,
}

/// The change that made a branch.
#[derive(Clone, Debug)]
pub struct Origin {
    /// The branch that was changed.
    pub parent: usize,
    /// The change.
    pub change: Change,
    /// The change in words.
    pub description: String,
    /// Where it was made, if that was in mid-run and at the current seed.
    pub fork: Option<Fork>,
}

/// The place at which a branch leaves its parent.
#[derive(Clone, Copy, Debug)]
pub struct Fork {
    /// In the parent, when the user made the change.
    pub before: Moment,
    /// In the branch, when it has taken effect.
    pub after: Moment,
}

impl Branch {
    /// A branch that has not been run yet.
    pub fn new(variant: Variant, origin: Option<Origin>) -> Self {
        Self {
            name: origin
                .as_ref()
                .map_or("original", |it| &it.description)
                .to_owned(),
            redundant: variant.redundant_suggestions(),
            variant,
            origin,
            anomalies: None,
            served: 0,
            is_named: false,
            saved_as: None,
        }
    }

    /// The branch that it was made from.
    pub fn parent(&self) -> Option<usize> {
        self.origin.as_ref().map(|origin| origin.parent)
    }
}

impl Branches {
    /// Only the original.
    pub fn new(original: Variant) -> Self {
        Self {
            all: vec![Branch::new(original, None)],
            current: 0,
            baseline: None,
            undone: Vec::new(),
        }
    }

    /// The branch that the lab shows.
    pub fn current(&self) -> &Branch {
        &self.all[self.current]
    }

    /// The same, to change it.
    pub fn current_mut(&mut self) -> &mut Branch {
        &mut self.all[self.current]
    }

    /// Adds a branch and makes it current. Repeating a change finds the existing branch.
    pub fn add(&mut self, branch: Branch) {
        let is_same = |it: &Branch| {
            it.parent() == branch.parent() && it.variant.text() == branch.variant.text()
        };
        self.baseline = branch.parent();
        self.undone.clear();
        self.current = self.all.iter().position(is_same).unwrap_or(self.all.len());
        match self.all.get_mut(self.current) {
            Some(existing) => existing.origin = branch.origin,
            None => self.all.push(branch),
        }
    }

    /// Makes a branch current, and compares it with the one that was.
    pub fn switch(&mut self, index: usize) {
        if index == self.current {
            return;
        }
        if self.current().parent() == Some(index) {
            self.undone.push(self.current);
        } else if self.undone.pop() != Some(index) {
            self.undone.clear();
        }
        self.baseline = Some(self.current);
        self.current = index;
    }

    /// Forgets what was true of one seed only.
    pub fn forget_seed(&mut self) {
        for branch in &mut self.all {
            branch.anomalies = None;
            if let Some(origin) = &mut branch.origin {
                origin.fork = None;
            }
        }
    }

    /// The changes from the original to a branch, in order.
    pub fn changes(&self, index: usize) -> Vec<&Origin> {
        let origin = |index: usize| self.all[index].origin.as_ref();
        let mut changes: Vec<_> =
            std::iter::successors(origin(index), |it| origin(it.parent)).collect();
        changes.reverse();
        changes
    }

    /// Whether the current branch already has the change that a suggestion makes.
    pub fn is_in_effect(&self, suggestion: &Suggestion) -> bool {
        // An assignment that adds or removes a table would change the scenario again.
        let was_made = |it: &&Origin| matches!(&it.change, Change::Set(set) if suggestion.set.iter().all(|it| set.contains(it)));
        self.current().redundant.contains(suggestion)
            || self.changes(self.current).iter().any(was_made)
    }

    /// A branch's changes that `--set` can repeat.
    pub fn settings(&self, index: usize) -> Vec<String> {
        let mut settings = Vec::new();
        for origin in self.changes(index) {
            if let Change::Set(assignments) = &origin.change {
                settings.extend_from_slice(assignments);
            }
        }
        settings
    }

    /// Whether [`settings`](Self::settings) are all of a branch's changes.
    pub fn has_only_settings(&self, index: usize) -> bool {
        let changes = self.changes(index);
        changes.iter().all(|it| matches!(it.change, Change::Set(_)))
    }

    /// The branches that hold changes that no file has. An unnamed one on the way to another does not count.
    pub fn unsaved(&self) -> Vec<usize> {
        let is_leaf = |index| self.all.iter().all(|it| it.parent() != Some(index));
        (1..self.all.len())
            .filter(|index| {
                self.all[*index].saved_as.is_none()
                    && (self.all[*index].is_named || is_leaf(*index))
            })
            .collect()
    }
}
