//! Hosts the interface in a web page, by accepting requests and returning screens as SVG.
//!
//! ```text
//!   lab.js ─► Request ─► WebLab ─► Host ─► Session
//!      ▲                   │
//!      └───── Screen ◄─────┘
//! ```
//!
//! This is the counterpart of the terminal's event loop, with the same model, updates and drawing.
//! It does no I/O and is not specific to WebAssembly: the book's preprocessor opens the same
//! [`Link`] natively to record the picture that a page shows until the lab starts. `book/lab/`
//! holds the module's exports and the script.

mod link;
#[cfg(test)]
mod tests;

use std::time::Duration;

use ratatui::layout::Position;
use seedbed_explain::experiment::Variant;
use seedbed_hosts::Nodes;
use seedbed_model::catalog;
use serde::{Deserialize, Serialize};

use crate::actions::{Action, Key, REGISTRY, TimeAction};
use crate::host::{Flow, Host, Platform};
use crate::layout::Size;
use crate::model::{Catalog, Entry, Goal, Model, Moment, Parent};
use crate::theme::Theme;
use crate::update::Input;
use crate::{canvas, draw, picture};

use crate::host::Handover;
pub use link::Link;

/// The actions that are unavailable in a web page. They include switching themes, because the page
/// follows the book's colours.
const NEED_A_TERMINAL: [Action; 8] = [
    Action::NEXT_LESSON,
    Action::EXERCISE,
    Action::Quit,
    Action::Save,
    Action::Picture,
    Action::Copy,
    Action::CopyReplay,
    Action::NextTheme,
];

/// A request from a web page to an open lab.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    /// Press a key, named as in the DOM's `KeyboardEvent.key`. Shift+Tab is `BackTab`.
    Key(String),
    /// Perform the action with this [`Control::id`].
    Action(usize),
    /// Click the cell at the given zero-based column and row.
    Click(u16, u16),
    /// Move the mouse to a cell while its button is held down.
    Drag(u16, u16),
    /// Resize the screen to the given numbers of columns and rows.
    Resize(u16, u16),
    /// Advance a playing run by this many microseconds of real time, and do a slice of background
    /// work.
    Tick(u64),
    /// Close the run and show the catalogue.
    Catalog,
}

/// Everything that a web page needs to display the lab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Screen {
    /// The screen as an SVG picture.
    pub svg: String,
    /// The screen as lines of text, for screen readers.
    pub text: String,
    /// The digest of the trace so far, in hexadecimal. It is empty while the catalogue is shown.
    pub digest: String,
    /// Whether the page must keep sending ticks.
    pub playing: bool,
    /// The parameters of [`WebLab::link`]. The list is empty while the catalogue is shown.
    pub link: Vec<(String, String)>,
    /// The actions that are currently available, for readers without a keyboard.
    pub controls: Vec<Control>,
}

/// An action that a page offers in a menu, and possibly as a button.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Control {
    /// The action's index in the registry.
    pub id: usize,
    /// The action's name.
    pub title: &'static str,
    /// The key that triggers the action.
    pub key: String,
    /// The label of the action's button, if it has one.
    pub button: Option<&'static str>,
}

/// An instance of the lab in a web page.
pub struct WebLab {
    /// The host, which holds the model and its run.
    pub host: Host,
}

/// A platform without threads or side effects, which has only these nodes.
struct WebPage(&'static [Nodes]);

impl Platform for WebPage {
    fn nodes(&self) -> &'static [Nodes] {
        self.0
    }
}

impl WebLab {
    /// Opens the run that a link describes, seeks to the link's moment, and presses the link's
    /// keys.
    ///
    /// # Errors
    /// Returns an error if the scenario is unknown, a setting is invalid, or one of the keys exits
    /// the lab.
    pub fn open(link: &Link, size: Size) -> Result<Self, String> {
        Self::open_with(Nodes::ALL, link, size)
    }

    /// Like [`open`](Self::open), for a lab that can run only the protocols of `nodes`.
    ///
    /// # Errors
    /// The same as for [`open`](Self::open), and if the scenario has another protocol.
    pub fn open_with(nodes: &'static [Nodes], link: &Link, size: Size) -> Result<Self, String> {
        let entry = catalog::find(&link.scenario).map_err(|unknown| unknown.to_string())?;
        let variant = Variant::from_catalog(entry, nodes)
            .ok_or_else(|| format!("this lab does not have the protocol of {}", entry.name))?;
        let mut host = Host::new(
            Model::new(size, Theme::Dark, Parent::WebPage),
            Box::new(WebPage(nodes)),
        );
        host.open_variant(variant, link.seed);
        host.set(&link.settings)?;
        host.seek(match (link.step, link.at) {
            (Some(step), Some(at)) => Goal::Moment(Moment { at, step }),
            (Some(step), None) => Goal::Step(step),
            (None, Some(at)) => Goal::Time(at),
            (None, None) => Goal::End,
        });
        host.model.notice = None;
        host.press(&link.keys)?;
        host.plays_moments = true;
        // A short run needs one slice for its lookahead, and one for its reruns.
        host.work();
        host.work();
        Ok(Self { host })
    }

    /// Lists the catalog, and opens the scenario that another lab could not run.
    pub fn resume(nodes: &'static [Nodes], handover: &Handover, size: Size) -> Self {
        let mut host = catalog_host(nodes, size);
        let catalog = &mut host.model.catalog;
        let is_wanted = |line: &Option<&Entry>| line.is_some_and(|it| it.name == handover.scenario);
        if let Some(line) = catalog.shown().iter().position(is_wanted) {
            catalog.selected = line;
            let _ = host.send(match handover.suggestion {
                _ if handover.is_tour => Input::Do(Action::Tour),
                Some(index) => Input::Do(Action::Suggestion(index)),
                None => Input::Key(Key::Enter),
            });
            host.work();
        }
        Self { host }
    }

    /// Takes the scenario that the last request asked for, if this lab lacks its protocol. Pass it
    /// to [`resume`](Self::resume).
    pub fn take_handover(&mut self) -> Option<Handover> {
        self.host.handover.take()
    }

    /// Handles a request. Unknown keys and actions are ignored. The lab stays usable after
    /// [`Flow::Leave`].
    pub fn handle(&mut self, request: Request) -> Flow {
        let input = match request {
            Request::Key(name) => key_named(&name).map(Input::Key),
            Request::Action(id) => REGISTRY.get(id).map(|spec| Input::Do(spec.action)),
            Request::Click(column, row) => Some(Input::Click(Position::new(column, row))),
            Request::Drag(column, row) => Some(Input::Drag(Position::new(column, row))),
            Request::Resize(width, height) => {
                self.host.resize(Size { width, height });
                None
            }
            Request::Tick(micros) => Some(Input::Tick(Duration::from_micros(micros))),
            Request::Catalog => {
                self.host = catalog_host(self.host.nodes(), self.host.model.size);
                None
            }
        };
        let flow = input.map_or(Flow::GoOn, |input| self.host.send(input));
        self.host.work();
        flow
    }

    /// Draws the screen.
    pub fn screen(&self) -> Screen {
        let model = &self.host.model;
        let cells = draw::screen(model);
        Screen {
            svg: picture::svg(&cells, &draw::title(model)),
            text: canvas::to_text(&cells),
            digest: model
                .lab
                .as_ref()
                .map_or_else(String::new, |lab| format!("{:016x}", lab.snapshot.digest)),
            playing: self.host.is_active(),
            link: self.link().map_or_else(Vec::new, |link| link.parameters()),
            controls: self.controls(),
        }
    }

    /// Returns a link to the current moment and the focused panel, or `None` while the catalogue is
    /// shown. The link omits changes that were made during the run.
    pub fn link(&self) -> Option<Link> {
        let lab = self.host.model.lab.as_ref()?;
        let mut keys = match lab.focus {
            _ if lab.lesson.is_shown => String::new(),
            panel if panel == crate::layout::first_panel(&self.host.model, lab) => {
                Action::Panel(crate::actions::PanelAction::LESSON).key_name()
            }
            panel => panel.key_name(),
        };
        if lab.zoomed {
            keys.push('z');
        }
        Some(Link {
            scenario: lab.card.name.clone(),
            settings: lab.branches.settings(lab.branches.current),
            seed: lab.view.seed,
            at: Some(lab.view.now),
            step: Some(lab.view.step),
            keys,
        })
    }

    /// Returns whether [`link`](Self::link) reproduces this run exactly.
    pub fn link_is_exact(&self) -> bool {
        self.host
            .model
            .lab
            .as_ref()
            .is_some_and(|lab| lab.branches.has_only_settings(lab.branches.current))
    }

    fn controls(&self) -> Vec<Control> {
        let context = self.host.model.context();
        let card = self.host.model.card();
        let has_suggestion = card.is_some_and(|card| !card.suggestions.is_empty());
        REGISTRY
            .iter()
            .enumerate()
            .filter(|(_, spec)| spec.contexts.contains(&context))
            .filter(|(_, spec)| !NEED_A_TERMINAL.contains(&spec.action))
            .map(|(id, spec)| Control {
                id,
                title: spec.title,
                key: spec.keys.first().map_or(":".to_owned(), Key::to_string),
                // `lab.js` finds the buttons of a lesson, and an open prompt, by these labels.
                button: match spec.action {
                    Action::Move(-1) => Some("↑"),
                    Action::Move(1) => Some("↓"),
                    Action::Time(TimeAction::ToStart) => Some("rewind"),
                    Action::Time(TimeAction::NextAnomaly) => Some("next"),
                    Action::Time(TimeAction::PreviousAnomaly) => Some("back"),
                    Action::Time(TimeAction::StepBack) => Some("step back"),
                    Action::Suggestion(0) if has_suggestion => Some("suggestion"),
                    Action::Operation => Some("command"),
                    Action::Erase => Some("erase"),
                    _ => spec.hint,
                },
            })
            .collect()
    }
}

fn catalog_host(nodes: &'static [Nodes], size: Size) -> Host {
    let mut model = Model::new(size, Theme::Dark, Parent::Catalog);
    model.catalog = Catalog::load();
    let mut host = Host::new(model, Box::new(WebPage(nodes)));
    host.plays_moments = true;
    host
}

fn key_named(name: &str) -> Option<Key> {
    Some(match name {
        "Enter" => Key::Enter,
        "Escape" => Key::Esc,
        "Tab" => Key::Tab,
        "BackTab" => Key::BackTab,
        "Backspace" => Key::Backspace,
        "ArrowUp" => Key::Up,
        "ArrowDown" => Key::Down,
        "ArrowLeft" => Key::Left,
        "ArrowRight" => Key::Right,
        "Home" => Key::Home,
        "End" => Key::End,
        "PageUp" => Key::PageUp,
        "PageDown" => Key::PageDown,
        _ => Key::Char(name.parse().ok()?),
    })
}
