//! The interface in a web page: requests come in, and screens go out as SVG.
//!
//! ```text
//!   lab.js ─► Request ─► WebLab ─► Host ─► Session
//!      ▲                   │
//!      └───── Screen ◄─────┘
//! ```
//!
//! This is the counterpart of the terminal's event loop, with the same model, updates and drawing. It does no I/O and is not
//! specific to WebAssembly: the book's preprocessor opens the same [`Link`] natively to record the picture that a page shows
//! until the lab starts. `book/lab/` holds the module's exports and the script.

mod link;
#[cfg(test)]
mod tests;

use std::time::Duration;

use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Cell;
use seedbed_scenarios::catalog::{self, CATALOG};
use seedbed_scenarios::compare::{self, Setting};
use seedbed_scenarios::session::{self, Keep, Session};
use seedbed_sim::Seed;
use serde::{Deserialize, Serialize};

use crate::actions::{Action, Key, REGISTRY};
use crate::draw::draw;
use crate::host::{Flow, Host, Library};
use crate::layout::Size;
use crate::model::{Entry, Model};
use crate::panels::{self, PanelId};
use crate::picture;
use crate::theme::Theme;
use crate::update::Input;

pub use link::Link;

/// What a page asks of an open lab.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    /// Press a key, named as in the DOM's `KeyboardEvent.key`. Shift with Tab is `BackTab`.
    Key(String),
    /// Perform the action with this [`Control::id`].
    Action(usize),
    /// Click a cell: column and row, from 0.
    Click(u16, u16),
    /// Change the size of the screen: columns and rows.
    Resize(u16, u16),
    /// Advance a playing run by this many microseconds of real time.
    Tick(u64),
    /// Close the run and list the catalog.
    Catalog,
}

/// Everything that a page shows of the lab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Screen {
    /// The screen as a picture.
    pub svg: String,
    /// The screen as lines of text, for screen readers.
    pub text: String,
    /// The digest of the trace so far, in hexadecimal. Empty in the catalog.
    pub digest: String,
    /// Whether the lab needs ticks.
    pub playing: bool,
    /// The parameters of [`WebLab::link`]. Empty in the catalog.
    pub link: Vec<(String, String)>,
    /// The actions that apply now, for readers without a keyboard.
    pub controls: Vec<Control>,
}

/// An action that a page offers in a menu, and possibly as a button.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Control {
    /// Its index in the registry.
    pub id: usize,
    /// Its name.
    pub title: &'static str,
    /// The key that does the same.
    pub key: String,
    /// The label of its button, if it has one.
    pub button: Option<&'static str>,
}

/// One lab in a page.
pub struct WebLab {
    model: Model,
    host: Host<CatalogLibrary>,
    settings: Vec<String>,
}

impl WebLab {
    /// Opens the run of a link, goes to its moment and presses its keys.
    ///
    /// # Errors
    /// If the scenario is unknown, a setting is invalid, or one of the keys leaves the lab.
    pub fn open(link: &Link, size: Size) -> Result<Self, String> {
        let settings = link.settings.iter().map(|text| text.parse());
        let mut host = Host::new(CatalogLibrary {
            settings: settings.collect::<Result<_, _>>()?,
        });
        // Listing the catalog parses every scenario, so it waits until the reader asks for it.
        let mut model = Model::new(Vec::new(), size, Theme::Dark);
        model.came_from_catalog = false;
        host.open(&mut model, &link.scenario, link.seed)?;
        if let Some(step) = link.step {
            host.seek_step(&mut model, step);
        }
        // Seeking by time takes all steps of an instant, which would overshoot a step in the middle of one.
        let now = model.lab.as_ref().map(|lab| lab.view.now);
        if link.step.is_none() || link.at > now {
            host.seek(&mut model, link.at);
        }
        for key in link.keys.chars() {
            if host.send(&mut model, Input::Key(Key::Char(key))) == Flow::Leave {
                return Err(format!("the key {key:?} leaves the lab"));
            }
        }
        Ok(Self {
            model,
            host,
            settings: link.settings.clone(),
        })
    }

    /// Handles a request. Unknown keys and actions are ignored. The lab stays usable after [`Flow::Leave`].
    pub fn handle(&mut self, request: Request) -> Flow {
        let input = match request {
            Request::Key(name) => key_named(&name).map(Input::Key),
            Request::Action(id) => REGISTRY.get(id).map(|spec| Input::Do(spec.action)),
            Request::Click(column, row) => Some(Input::Click { column, row }),
            Request::Resize(width, height) => Some(Input::Resize(Size { width, height })),
            Request::Tick(micros) => Some(Input::Tick(Duration::from_micros(micros))),
            Request::Catalog => {
                let library = CatalogLibrary::default();
                self.model = Model::new(library.entries(), self.model.size, Theme::Dark);
                self.host = Host::new(library);
                self.settings.clear();
                None
            }
        };
        input.map_or(Flow::GoOn, |input| self.host.send(&mut self.model, input))
    }

    /// Draws the screen.
    pub fn screen(&self) -> Screen {
        let Size { width, height } = self.model.size;
        let Ok(mut terminal) = Terminal::new(TestBackend::new(width, height));
        let Ok(_) = terminal.draw(|frame| draw(&self.model, frame));
        let buffer = terminal.backend().buffer();
        let rows = buffer.content.chunks(usize::from(width.max(1)));
        let lab = self.model.lab.as_ref();
        let title = lab.map_or("The catalog".to_owned(), |lab| {
            format!(
                "{}, seed {}, at {}",
                lab.source, lab.view.seed, lab.view.now
            )
        });
        Screen {
            svg: picture::svg(buffer, &title),
            text: rows
                .flat_map(|row| row.iter().map(Cell::symbol).chain(["\n"]))
                .collect(),
            digest: lab.map_or_else(String::new, |lab| format!("{:016x}", lab.digest)),
            playing: lab.is_some_and(|lab| lab.playing),
            link: self.link().map_or_else(Vec::new, |link| link.parameters()),
            controls: self.controls(),
        }
    }

    /// A link to this moment and the panel in focus; `None` in the catalog. It omits faults that were injected by hand.
    pub fn link(&self) -> Option<Link> {
        let lab = self.model.lab.as_ref()?;
        let mut keys = panels::CATALOG
            .iter()
            .find(|panel| panel.id == lab.focus && panel.id != PanelId::Nodes)
            .map_or_else(String::new, |panel| panel.number.to_string());
        if lab.zoomed {
            keys.push('z');
        }
        Some(Link {
            scenario: lab.source.clone(),
            settings: self.settings.clone(),
            seed: lab.view.seed,
            at: Some(lab.view.now),
            step: Some(lab.view.step),
            keys,
        })
    }

    /// Whether [`link`](Self::link) reproduces this run. Replays the link and compares digests.
    pub fn link_is_exact(&self) -> bool {
        let digest = |web: &Self| web.model.lab.as_ref().map(|lab| lab.digest);
        self.link()
            .and_then(|link| Self::open(&link, self.model.size).ok())
            .is_some_and(|replayed| digest(&replayed) == digest(self))
    }

    fn controls(&self) -> Vec<Control> {
        let context = self.model.context();
        REGISTRY
            .iter()
            .enumerate()
            .filter(|(_, spec)| spec.contexts.contains(&context) && spec.action != Action::Quit)
            .map(|(id, spec)| Control {
                id,
                title: spec.title,
                key: spec.keys[0].to_string(),
                button: match spec.action {
                    Action::Up => Some("↑"),
                    Action::Down => Some("↓"),
                    Action::ToBegin => Some("rewind"),
                    // The page's menu replaces the palette.
                    Action::Palette => None,
                    _ => spec.hint,
                },
            })
            .collect()
    }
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

/// The scenarios of the catalog, with the settings of a link applied.
#[derive(Default)]
struct CatalogLibrary {
    settings: Vec<Setting>,
}

impl Library for CatalogLibrary {
    fn entries(&self) -> Vec<Entry> {
        CATALOG.iter().map(Entry::from).collect()
    }

    fn open(&self, source: &str, seed: u64) -> Result<Box<dyn Session>, String> {
        let entry = catalog::find(source).map_err(|unknown| unknown.to_string())?;
        let design = compare::changed(source, entry.text, &self.settings)
            .map_err(|error| error.to_string())?;
        Ok(session::open(
            source,
            design.scenario,
            Seed(seed),
            Keep::Everything,
        ))
    }
}
