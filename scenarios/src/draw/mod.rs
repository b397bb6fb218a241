//! Space-time diagrams: who told whom what, and when.
//!
//! A node is a line on which time goes to the right; a message is an arrow from its sender's line to its receiver's (Lamport,
//! *Time, Clocks, and the Ordering of Events in a Distributed System*, CACM 21(7), 1978, figure 1, turned on its side as
//! in DDIA). One looks at the slant of an arrow to see how long a message took, and at what lies left of what to see what
//! anybody could have known.
//!
//! ```text
//!             10 ms                 15 ms
//!   browser ───[ write 5 = 1 → ok ]──────①[ read 5 → nothing ]──     bars: operations, from the question to the answer
//!                \            ↗                \          ↗          numbers: the operations that prove an anomaly
//!   leader  ──────▪──────────▪──────────────────\────────/───────    boxes: a handler at work
//!                             \ ╌ ╌ ╌ ╌ ╌ ╌ ╌ ╌ ╌\╌ ╌ ╌ /╌ ╌ ╌      dashed: arrives after the window
//!   follower ────────────────────────────────────▪────▪──────────
//! ```
//!
//! # How a picture comes about
//!
//! [`choose`] finds the window; `scene` gathers its facts from the session and, by the graph of causes, what belongs to
//! which operation (`causes`); `picture` draws
//! everything at its place (`places`, on the time axis of `scale`), as far as there is room (`thin`). What comes of it is a [`Picture`], shapes as data
//! (`canvas`) whose looks stand in one list (`style`): `page` writes it as SVG, and the program paints it as PNG.
//! The modules from `picture` on need no session, and are in [`seedbed_view::draw`].
//!
//! # What it promises
//!
//! - The same run, window and theme give the same bytes, on every platform: places are computed with the four operations
//!   and the square root, which IEEE 754 fixes to the last bit.
//! - It reads on light and dark pages ([`Theme::Auto`]), holds no script and no reference to anything outside, and has a
//!   title and a description for those who can't see it.
//! - A busy window stays readable, and nothing is left out silently: labels that have no room are counted, background
//!   messages go first, then the messages of all but every n-th operation; never those of the witness, and never one
//!   that was lost. A line below the picture says what is missing.
//!
//! Besides there are pictures of a history alone ([`timeline`]), of the versions of a key ([`versions`]), and of what only some families
//! of protocols have, such as logs that can part, at one moment ([`sections()`]).
//!
//! Real tracing tools draw spans of processes under each other and guess at the order of clocks. Here there is one clock,
//! and arrows may be taken literally.

mod causes;
mod differences;
mod scene;
pub mod timeline;
pub mod versions;
mod window;

use std::sync::Arc;

use seedbed_sim::Instant;

pub use seedbed_view::draw::canvas::{Anchor, Area, Point, Shape};
pub(crate) use seedbed_view::draw::charts;
use seedbed_view::draw::scale::Scale;
pub use seedbed_view::draw::{Look, Paint, Pen, Picture, Theme};
use seedbed_view::draw::{canvas, page, picture, sections};
pub use window::{Around, DrawError, Frame, choose};

use crate::session::Session;
use crate::view::{AnomalyView, SectionKind, View, Window};

/// A window, and the guarantee whose fall the picture tells of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chosen {
    /// It begins here.
    pub from: Instant,
    /// And ends here; later than `from`.
    pub to: Instant,
    /// What is told; the first that fell in the window unless one was asked for.
    pub focus: Option<Arc<AnomalyView>>,
}

/// The sections of a run, its replicated logs among them, as they are where the session stands, as an SVG document.
pub fn sections(session: &dyn Session, theme: Theme) -> String {
    picture_of_sections(session).svg(theme)
}

/// An earlier name of [`sections()`], which draws the replicated logs with the other sections.
#[deprecated(note = "use `sections`")]
pub fn logs(session: &dyn Session, theme: Theme) -> String {
    sections(session, theme)
}

/// The same as a [`Picture`].
pub fn picture_of_sections(session: &dyn Session) -> Picture {
    let view = session.view(Window::plain(session.now(), session.now()));
    sections::picture(&view, &session.protocol_sections(None))
}

/// The sections of a view that was asked for them.
pub fn sections_of(view: &View) -> Picture {
    let sections: Vec<_> = view.sections.iter().cloned().map(Into::into).collect();
    sections::picture(view, &sections)
}

/// The space-time diagram of a run that keeps everything, as an SVG document.
///
/// # Errors
/// When the frame does not fit the run.
pub fn svg(session: &dyn Session, frame: Frame, theme: Theme) -> Result<String, DrawError> {
    Ok(picture_of_run(session, frame)?.svg(theme))
}

/// The same as a [`Picture`].
///
/// # Errors
/// When the frame does not fit the run.
pub fn picture_of_run(session: &dyn Session, frame: Frame) -> Result<Picture, DrawError> {
    let Chosen { from, to, focus } = choose(session, frame)?;
    let scene = scene::gather(session, (from, to), focus);
    // Times that were asked for are drawn to scale.
    let scale = match frame {
        Frame::Between { .. } => Scale::linear(&scene),
        _ => Scale::fitted(&scene),
    };
    let mut sections = session.protocol_sections(None);
    sections
        .retain(|it| it.is_history && it.is_reported && !matches!(it.kind, SectionKind::Chart(_)));
    Ok(picture::draw(&scene, scale, &sections))
}
