//! The lab's two figures, the space-time [`diagram`] and the [`cluster`].
//!
//! Both are pure functions from views to cells. They draw only inside the given area, whatever its
//! size, and return the clickable regions. The session decides what to show, and a figure decides
//! where to put it.
//!
//! Lines are drawn as braille dots, two by four per cell, on a [`canvas`] that tracks each cell's
//! contents. Labels never overwrite each other, so a label that does not fit is shortened or
//! omitted. Colour is never the only cue. It always repeats a glyph, a line style or a word.

mod canvas;
pub(crate) mod charts;
pub mod cluster;
pub mod diagram;
pub(crate) mod drawings;
pub(crate) mod engine;
pub(crate) mod play;
pub(crate) mod section;
mod symbols;
#[cfg(test)]
mod tests;
pub(crate) mod values;

use seedbed_sim::{EventId, Instant, NodeId};

/// The place for which a figure is drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detail {
    /// A lesson's screen. The figure has its own heading, and leaves out what explains nothing.
    Lesson,
    /// A panel, whose frame has the heading. The figure leaves out nothing for which it has room.
    Panel,
}

/// The object that a clickable region of a figure represents. Where regions overlap, the one added
/// later takes precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hit {
    /// A node.
    Node(NodeId),
    /// The sending of a message, or the invocation of an operation.
    Event(EventId),
    /// A point on the time axis.
    Time(Instant),
    /// The link between two nodes.
    Link(NodeId, NodeId),
    /// A message, as an index into [`View::in_flight`](seedbed_view::view::View::in_flight).
    Message(usize),
}
