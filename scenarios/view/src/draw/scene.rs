//! What there is to draw: the facts of a window, before anybody thinks of coordinates.

#![allow(
    missing_docs,
    reason = "fields are documented where the name does not say enough"
)]

use std::fmt;
use std::sync::Arc;

use seedbed_sim::{DropReason, Group, Instant, NodeId};

use crate::view::AnomalyView;

/// Everything that a picture shows.
#[derive(Debug)]
pub struct Scene {
    pub scenario: String,
    pub title: String,
    pub seed: u64,
    pub from: Instant,
    pub to: Instant,
    pub lanes: Vec<Lane>,
    pub labels: Arc<dyn Labels>,
    /// Nodes that nothing happens at in the window, and that got no lane for want of room.
    pub lanes_left_out: usize,
    pub messages: Vec<Message>,
    pub work: Vec<Work>,
    pub down: Vec<Down>,
    pub reigns: Vec<Reign>,
    pub notes: Vec<Note>,
    pub operations: Vec<Bar>,
    pub faults: Vec<FaultSpan>,
    /// The guarantee whose witness is marked and told.
    pub focus: Option<Arc<AnomalyView>>,
    /// When other guarantees fell in the window.
    pub others: Vec<(Instant, String)>,
}

impl Scene {
    /// What to call a lane's node in a sentence about the moment `at`.
    pub fn label(&self, lane: usize, at: Instant) -> &str {
        self.labels.label(self.lanes[lane].node, at)
    }

    /// Whether something from one instant to another can be seen.
    pub fn shows(&self, from: Instant, to: Instant) -> bool {
        from <= self.to && to >= self.from
    }
}

/// Names the nodes of a run. A node's label can change with its role.
pub trait Labels: fmt::Debug {
    /// Returns the label of `node` at the instant `at`.
    fn label(&self, node: NodeId, at: Instant) -> &str;
}

/// A node's line.
#[derive(Debug)]
pub struct Lane {
    pub node: NodeId,
    pub name: String,
    pub role: String,
    pub is_client: bool,
}

/// What a message has to do with the story.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// On the way from an operation of the witness to its answer.
    Witness,
    /// Set off by an operation of the witness besides.
    SetOff,
    /// Of another operation.
    Other,
    /// Of none: heartbeats and the like.
    Background,
}

/// How a message ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It came to its receiver, and was handled then or later.
    Arrived { handled_at: Instant },
    /// It was lost.
    Lost(DropReason),
    /// It is on its way when the run ends.
    OnItsWay,
}

/// A message, from lane to lane.
#[derive(Debug)]
pub struct Message {
    pub from: usize,
    pub to: usize,
    pub about: &'static str,
    pub left_at: Instant,
    /// When it arrived or was lost, or the end of the run.
    pub end_at: Instant,
    pub end: End,
    pub part: Part,
    /// The operation it belongs to, by its number.
    pub operation: Option<u32>,
}

/// A handler that took time.
#[derive(Debug)]
pub struct Work {
    pub lane: usize,
    pub from: Instant,
    pub to: Instant,
}

/// A node that is down.
#[derive(Debug)]
pub struct Down {
    pub lane: usize,
    pub from: Instant,
    pub to: Instant,
}

/// A node that leads, where the leader can change.
#[derive(Debug)]
pub struct Reign {
    pub lane: usize,
    pub epoch: u64,
    pub from: Instant,
    pub to: Instant,
    /// From when on it only believed so.
    pub deposed_at: Option<Instant>,
}

/// A meaning that a node marked.
#[derive(Debug)]
pub struct Note {
    pub lane: usize,
    pub at: Instant,
    pub text: String,
}

/// An operation of a client.
#[derive(Debug)]
pub struct Bar {
    pub lane: usize,
    pub from: Instant,
    /// `None` while it is open.
    pub to: Option<Instant>,
    pub label: String,
    /// How it stands at its end: `ok`, `fail`, `info` or `open`.
    pub state: &'static str,
    /// Its place in the story, from 1, where it is part of the witness.
    pub witness: Option<usize>,
}

/// A fault.
#[derive(Debug)]
pub struct FaultSpan {
    pub lanes: Vec<usize>,
    pub group: Group,
    pub from: Instant,
    pub to: Instant,
    pub what: String,
}
