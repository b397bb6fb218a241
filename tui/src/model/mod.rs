//! Everything that the interface knows. The screen is a function of this and nothing else.
//!
//! The run itself is not here. The model says what it has room to show in a [`Query`], and holds the [`Snapshot`] that the
//! host answers with.

mod branches;
mod catalog;
mod command;
mod lab;
mod snapshot;

pub use branches::{Branch, Branches, Fork, Origin};
pub use catalog::{Catalog, Entry};
pub use command::{Command, Goal, Moment};
pub(crate) use lab::speeds;
pub use lab::{Bookmark, Explanation, Lab, LagUnit, List, Outcome, SPEEDS};
pub use snapshot::{Query, Rows, RowsQuery, Snapshot};

use ratatui::layout::Rect;
pub use seedbed_scenarios::file::model::Suggestion;

use crate::actions::Context;
use crate::canvas::Target;
use crate::layout::Size;
use crate::menus::Menu;
use crate::pages::{Page, PageKind};
use crate::preferences::Preferences;
use crate::theme::{Theme, Tint};

/// The whole state of the interface.
#[derive(Clone, Debug)]
pub struct Model {
    /// The screen's size in cells.
    pub size: Size,
    /// The theme in use, which a flag or `NO_COLOR` may have chosen over the preferred one.
    pub theme: Theme,
    /// What is remembered between starts.
    pub preferences: Preferences,
    /// The scenarios that can be opened.
    pub catalog: Catalog,
    /// The open run. Without one, the catalog is shown.
    pub lab: Option<Lab>,
    /// What lies over the screen.
    pub overlay: Option<Overlay>,
    /// One line for the user, until the next key.
    pub notice: Option<Notice>,
    /// The current step of the tour.
    pub tour: Option<usize>,
    /// The work that is under way.
    pub progress: Vec<Progress>,
    /// What the mouse button went down on, if that can be dragged.
    pub dragging: Option<(Rect, Target)>,
    /// Where leaving the run leads.
    pub parent: Parent,
}

/// What the lab was opened from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Parent {
    /// The catalog.
    Catalog,
    /// The command line.
    Shell,
    /// A web page. Leaving only returns the keyboard to the page, so it loses nothing.
    WebPage,
}

/// What lies over the screen.
#[derive(Clone, Debug)]
pub enum Overlay {
    /// Something to choose or type.
    Menu(Menu),
    /// Something to read.
    Page(Page),
}

/// One line for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// How it looks.
    pub tint: Tint,
    /// The line.
    pub text: String,
}

/// A kind of work that may take longer than a frame. At most one of each kind is under way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// What the last key asked for. Later keys wait for it, and Esc stops it.
    Command,
    /// The next frame of a run that plays. Any key stops it.
    Playback,
    /// Running a fork to the end, to learn the [`Outcome`].
    Lookahead,
    /// Explaining an anomaly.
    Explanation,
    /// Comparing two branches.
    Comparison,
    /// Running many seeds.
    Sweep,
}

/// How far some work has come.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Which work.
    pub work: Work,
    /// In words, such as `running, 40%`.
    pub text: String,
}

impl Model {
    /// An empty catalog on a screen of this size.
    pub fn new(size: Size, theme: Theme, parent: Parent) -> Self {
        Self {
            size,
            theme,
            preferences: Preferences::default(),
            catalog: Catalog::default(),
            lab: None,
            overlay: None,
            notice: None,
            tour: None,
            progress: Vec::new(),
            dragging: None,
            parent,
        }
    }

    /// Where keys go.
    pub fn context(&self) -> Context {
        match &self.overlay {
            Some(Overlay::Menu(_)) => Context::Menu,
            Some(Overlay::Page(page)) if page.typing => Context::PageFilter,
            Some(Overlay::Page(page)) => match page.kind {
                PageKind::Branches => Context::Branches,
                PageKind::Sweep => Context::Sweep,
                _ => Context::Page,
            },
            None if self.lab.is_none() && self.catalog.typing => Context::Filter,
            None => self.screen(),
        }
    }

    /// The screen under the overlay.
    pub fn screen(&self) -> Context {
        match self.lab {
            Some(_) => Context::Lab,
            None => Context::Catalog,
        }
    }

    /// The page that is open.
    pub fn page(&self) -> Option<&Page> {
        match &self.overlay {
            Some(Overlay::Page(page)) => Some(page),
            _ => None,
        }
    }

    /// The card of the open run, or of the scenario that is selected in the catalog.
    pub fn card(&self) -> Option<&Entry> {
        match &self.lab {
            Some(lab) => Some(&lab.card),
            None => self.catalog.current(),
        }
    }

    /// The card's suggestions with their numbers, except those that are already in effect.
    pub fn open_suggestions(&self) -> Vec<(u8, &Suggestion)> {
        let all = self.card().map_or(&[][..], |card| &card.suggestions);
        let is_open = |it: &Suggestion| {
            self.lab
                .as_ref()
                .is_none_or(|lab| !lab.branches.is_in_effect(it))
        };
        (0..=u8::MAX)
            .zip(all)
            .filter(|(_, it)| is_open(it))
            .collect()
    }

    /// Whether virtual time runs. It waits while a menu or a page is open.
    pub fn is_playing(&self) -> bool {
        self.overlay.is_none() && self.lab.as_ref().is_some_and(|lab| lab.playing)
    }

    /// How far this work has come; `None` if it is not under way.
    pub fn progress_of(&self, work: Work) -> Option<&str> {
        let progress = self.progress.iter().find(|it| it.work == work)?;
        Some(&progress.text)
    }

    /// Shows a notice.
    pub fn notify(&mut self, tint: Tint, text: impl Into<String>) {
        let text = text.into();
        self.notice = Some(Notice { tint, text });
    }
}
