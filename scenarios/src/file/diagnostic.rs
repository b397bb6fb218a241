//! The mistakes in a scenario file, and the grammar that its reader records while looking for them.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::ops::Range;

pub use seedbed_text::diagnostic::Diagnostic;
pub(crate) use seedbed_text::diagnostic::{Origin, Problem};

use super::reference::descriptions::FieldDoc;

/// No more problems than this are told of one file; the rest are counted.
pub const DIAGNOSTICS_MAX: usize = 100;

/// Everything that is wrong with a scenario file, in the order of the file; at least one thing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioErrors {
    diagnostics: Vec<Diagnostic>,
    untold: usize,
}

impl ScenarioErrors {
    /// The mistakes, at most [`DIAGNOSTICS_MAX`]; never empty.
    pub fn diagnostics(&self) -> &[Diagnostic] {
        &self.diagnostics
    }

    /// Gives help to the mistakes that have none.
    pub(super) fn with_default_help(
        mut self,
        help: &dyn Fn(&Diagnostic) -> Option<String>,
    ) -> Self {
        for diagnostic in self.diagnostics.iter_mut().filter(|it| it.help.is_none()) {
            diagnostic.help = help(diagnostic);
        }
        self
    }

    /// How many mistakes there are beyond those that are told.
    pub fn untold(&self) -> usize {
        self.untold
    }

    /// The same as it prints, with ANSI colours.
    pub fn coloured(&self) -> String {
        self.join(Diagnostic::coloured)
    }

    fn join(&self, render: impl Fn(&Diagnostic) -> String) -> String {
        let mut all: Vec<String> = self.diagnostics.iter().map(render).collect();
        if self.untold > 0 {
            all.push(format!("and {} more errors", self.untold));
        }
        all.join("\n\n")
    }
}

impl fmt::Display for ScenarioErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.join(Diagnostic::to_string))
    }
}

impl std::error::Error for ScenarioErrors {}

/// Gathers mistakes, so that a person sees all of them at once.
#[derive(Debug, Default)]
pub(crate) struct Problems {
    list: RefCell<Vec<Problem>>,
    untold: Cell<usize>,
    /// What files may say, where somebody wants to know.
    grammar: Option<RefCell<Grammar>>,
}

/// What a value may be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Shape {
    /// One of these words.
    Words(Vec<&'static str>),
    /// Any text.
    Text,
    /// A text that is a duration.
    Duration,
    /// A whole number, from the first to the second.
    Integer(i128, i128),
    /// Any number.
    Number,
    /// `true` or `false`.
    Flag,
    /// A table of this name.
    Table(&'static str),
    /// A text, of which this one is none, so that nobody knows more of it.
    OtherText,
    /// A table, of which this one is none.
    OtherTable,
}

/// What a file may say, as its reader has asked for it.
#[derive(Debug, Default)]
pub(crate) struct Grammar {
    /// The fields that each table may have, by its place in the text, in the order in which tables were read.
    pub(super) fields: Vec<(Range<usize>, Vec<&'static str>)>,
    /// Fields that must be there, by the places of their tables.
    pub(super) required: Vec<(Range<usize>, &'static str)>,
    /// Fields that say what kind of table it is, and so which others it may have, by the places of their tables.
    pub(super) kinds: Vec<(Range<usize>, &'static str)>,
    /// The declared settings, by the places of their tables.
    pub(super) settings: Vec<(Range<usize>, FieldDoc)>,
    /// What values may be, by their places.
    pub(super) shapes: Vec<(Range<usize>, Shape)>,
    /// The values that are names, and what they name.
    pub(super) references: Vec<(Range<usize>, &'static str)>,
    /// The values of fields that do not go with the rest of the file.
    pub(super) misplaced: Vec<Range<usize>>,
    /// The catalogs of words that fields were read with, and the word that each holds.
    #[cfg(test)]
    pub(super) words: Vec<(&'static str, Vec<&'static str>, String)>,
}

impl Problems {
    /// Notes besides what the file may say.
    pub(super) fn and_grammar() -> Self {
        Self {
            grammar: Some(RefCell::default()),
            ..Self::default()
        }
    }

    /// Notes something of what the file may say.
    pub(super) fn note(&self, note: impl FnOnce(&mut Grammar)) {
        if let Some(grammar) = &self.grammar {
            note(&mut grammar.borrow_mut());
        }
    }

    /// What was noted.
    pub(super) fn into_grammar(self) -> Grammar {
        self.grammar.map(RefCell::into_inner).unwrap_or_default()
    }

    /// Notes a mistake. It is described only when there is room for it.
    pub(super) fn report(&self, describe: impl FnOnce() -> Problem) {
        if self.list.borrow().len() < DIAGNOSTICS_MAX {
            let problem = describe();
            self.list.borrow_mut().push(problem);
        } else {
            self.untold.set(self.untold.get() + 1);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.list.borrow().is_empty()
    }

    /// # Panics
    /// When there was no mistake.
    pub(super) fn into_errors(self, file: &str, text: &str) -> ScenarioErrors {
        let mut list = self.list.into_inner();
        assert!(!list.is_empty(), "errors are made of problems");
        list.sort_by_key(|problem| (problem.span().start, problem.span().end));
        let locate = |problem: Problem| problem.locate_in(file, text, Origin::START);
        ScenarioErrors {
            diagnostics: list.into_iter().map(locate).collect(),
            untold: self.untold.get(),
        }
    }
}
