//! The two pictures of the lab: the space-time [`diagram`] and the [`cluster`].
//!
//! Both are pure functions from views to cells. They draw only inside the area that they are given, whatever its size, and return the
//! regions that can be clicked. The session decides what to show; a figure decides where it goes.
//!
//! Lines are braille dots, two by four in a cell, on a [`canvas`] that remembers what each cell holds. Labels never overwrite each
//! other: one that finds no room is shortened or left out. Colour always repeats what a glyph, a line style or a word says.

mod canvas;
pub mod cluster;
pub mod diagram;
mod symbols;
#[cfg(test)]
mod tests;

use seedbed_sim::{EventId, Instant, NodeId};

/// What a region of a figure stands for. Where regions overlap, the later one wins.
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
    /// A message, as an index into [`View::in_flight`](seedbed_scenarios::view::View::in_flight).
    Message(usize),
}
