//! What a line of a menu, a link on a page or a click does.

use seedbed_scenarios::experiment::Change;
use seedbed_sim::{EventId, Instant, Span};

use crate::actions::Action;
use crate::menus::MenuKind;
use crate::panels::PanelId;

/// An action with its arguments.
#[derive(Clone, Debug, PartialEq)]
pub enum Command {
    /// Perform an action of the registry.
    Do(Action),
    /// Open a menu.
    Menu(MenuKind),
    /// Change the run, which makes a branch.
    Change(Change),
    /// Go to another moment.
    Travel(Goal),
    /// Go to an event and select it, with this caption.
    ShowEvent(EventId, String),
    /// List the causes and effects of an event.
    Inspect(EventId),
    /// Switch to the branch with this index.
    Switch(usize),
    /// Start again with this seed.
    Seed(u64),
    /// Play this much virtual time per second.
    Speed(Span),
    /// Keep a panel on the screen, or remove it.
    TogglePanel(PanelId),
    /// Name the branch with this index.
    Rename(usize, String),
    /// Save the branch with this index under this file name.
    Save(usize, String),
    /// Filter the focused panel.
    Search(String),
    /// Leave the run without asking again.
    Discard,
    /// Do nothing but close the menu.
    Cancel,
    /// Explain why this cannot be done, and keep the menu open.
    Refuse(String),
}

/// A place in a run. Several steps can share an instant, and time passes between steps, so it takes both to name one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// Virtual time.
    pub at: Instant,
    /// The steps taken.
    pub step: u64,
}

/// Where to go in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Goal {
    /// Just after this step; 0 is the start.
    Step(u64),
    /// After all steps up to this instant.
    Time(Instant),
    /// Just after the step that records this event.
    Event(EventId),
    /// Exactly this moment.
    Moment(Moment),
    /// The end, after healing and settling.
    End,
}
