//! The live space-time diagram, and the causes and effects of an event.

use std::sync::Arc;

use seedbed_sim::{EventId, Instant, NodeId, Span};

use super::{AnomalyView, LogLine, OperationState, PoolView};

/// What a space-time diagram should show.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiagramQuery {
    /// The length of a window with a linear axis. `None` fits the window to what happens, and compresses idle time.
    pub span: Option<Span>,
    /// Words such as `node:follower-1 kind:append key:x`. A bare word matches any of the three.
    pub filter: String,
    /// The event whose causes and effects are stressed.
    pub selected: Option<EventId>,
    /// The anomaly whose witness is stressed.
    pub focus: Option<Arc<AnomalyView>>,
    /// The width of the drawing area.
    pub columns: u16,
    /// The height of the drawing area.
    pub rows: u16,
    /// A node that gets a lane even if not all fit, provided that it passes the filter.
    pub node: Option<NodeId>,
}

/// A space-time diagram that ends at the present.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiagramView {
    /// The start of the window.
    pub from: Instant,
    /// The end of the window. The axis continues a little further, for messages in flight.
    pub to: Instant,
    /// Where each instant is drawn.
    pub axis: TimeAxis,
    /// The nodes that have a lane, from the top.
    pub lanes: Vec<NodeId>,
    /// The clients that share a lane. The rest of the view names only the first of each pool.
    pub pools: Vec<PoolView>,
    /// How many lanes pass the filter, including those that do not fit.
    pub lane_count: usize,
    /// Messages between the lanes, in the order in which they were sent.
    pub messages: Vec<ArrowView>,
    /// Operations, in order of invocation.
    pub operations: Vec<OperationBarView>,
    /// Terms of leadership, faults and outages. Later ones are drawn over earlier ones.
    pub bands: Vec<BandView>,
    /// Where and when the selected event happened.
    pub selected: Option<(NodeId, Instant)>,
    /// Whether messages or operations were left out because the window is busy.
    pub is_thinned: bool,
    /// Whether heartbeats and other periodic messages were left out.
    pub hides_heartbeats: bool,
    /// Why there is nothing to see, if so.
    pub notice: Option<String>,
}

/// A piecewise linear map from time to horizontal position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TimeAxis {
    /// The ends of the pieces, in ascending order.
    pub points: Vec<AxisPoint>,
}

/// The end of one piece of a [`TimeAxis`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AxisPoint {
    /// The time.
    pub at: Instant,
    /// Its position. Those from 0 to [`TimeAxis::WIDTH`] are visible.
    pub position: i64,
    /// Whether the piece that ends here is drawn shorter than it is.
    pub is_compressed: bool,
}

impl TimeAxis {
    /// The position of the right edge.
    pub const WIDTH: i64 = 1_000_000;

    /// The position of an instant, clamped to the ends of the axis.
    pub fn position(&self, at: Instant) -> i64 {
        let Some((left, right)) = self.piece(self.points.partition_point(|it| it.at < at)) else {
            return 0;
        };
        let share =
            at.since(left.at).as_nanos() as f64 / right.at.since(left.at).as_nanos().max(1) as f64;
        left.position + (share * (right.position - left.position) as f64) as i64
    }

    /// The instant at a position, clamped to the ends of the axis.
    pub fn instant(&self, position: i64) -> Instant {
        let Some((left, right)) =
            self.piece(self.points.partition_point(|it| it.position < position))
        else {
            return Instant::ZERO;
        };
        let share =
            (position - left.position) as f64 / (right.position - left.position).max(1) as f64;
        left.at + Span::from_nanos((share * right.at.since(left.at).as_nanos() as f64) as u64)
    }

    fn piece(&self, end: usize) -> Option<(&AxisPoint, &AxisPoint)> {
        let left = self.points.get(end.saturating_sub(1))?;
        Some((left, self.points.get(end).unwrap_or(left)))
    }
}

/// How prominent a part of a diagram is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Emphasis {
    /// A heartbeat, or unrelated to what is stressed.
    Dimmed,
    /// Nothing is stressed.
    Normal,
    /// Part of the witness, or a cause or effect of the selected event.
    Stressed,
}

/// A kind of message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageKind {
    /// A number for its colour, which stays the same in a run; `None` if it has only been used for heartbeats.
    pub number: Option<u8>,
    /// Its name, such as `append`.
    pub name: &'static str,
}

/// What has become of a message so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// The receiver handled it.
    Delivered,
    /// The network lost it.
    Lost,
    /// It reached a receiver that was down or had no room for it.
    Rejected,
    /// It is travelling.
    InFlight,
    /// A cut holds it.
    Held,
    /// It waits in the receiver's inbox.
    Queued,
}

/// A message in a diagram. A duplicated message has one for each copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ArrowView {
    /// The event that sent it.
    pub event: EventId,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Its kind.
    pub kind: MessageKind,
    /// When it left.
    pub left_at: Instant,
    /// When it was handled, was lost or will arrive; the present if it is held or queued.
    pub ends_at: Instant,
    /// What has become of it.
    pub delivery: Delivery,
    /// How prominent it is.
    pub emphasis: Emphasis,
}

/// An operation in a diagram.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OperationBarView {
    /// The event of the invocation.
    pub event: EventId,
    /// The client.
    pub node: NodeId,
    /// When it was invoked.
    pub from: Instant,
    /// When it ended; the present if it is open.
    pub to: Instant,
    /// Labels such as `read x → ∅`, from the longest to the shortest.
    pub labels: [String; 3],
    /// Its outcome.
    pub state: OperationState,
    /// Its number in the story of the anomaly in focus, from 1.
    pub witness: Option<usize>,
    /// How prominent it is.
    pub emphasis: Emphasis,
}

/// A condition of some nodes that lasts for a while.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BandView {
    /// Which condition.
    pub kind: BandKind,
    /// The affected nodes that have a lane.
    pub nodes: Vec<NodeId>,
    /// When it began.
    pub from: Instant,
    /// When it ended; the present if it has not.
    pub to: Instant,
    /// A few words, such as `cut a ⇄ b`.
    pub label: String,
}

/// The condition that a [`BandView`] shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BandKind {
    /// A fault other than a crash or a pause.
    Fault,
    /// The node leads, in a cluster whose leader can change.
    Leading,
    /// The node acts as leader although a later epoch has another.
    Deposed,
    /// The node is paused.
    Paused,
    /// The node is down.
    Down,
}

/// An event with its causes and effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CausalityView {
    /// The event.
    pub event: LogLine,
    /// If the event invokes an operation, its whole request and its whole outcome.
    pub operation: Option<[String; 2]>,
    /// The chain of causes, oldest first, at most 64. A timer that repeats appears once.
    pub causes: Vec<LogLine>,
    /// Its earliest direct and indirect effects so far, in order, at most 512. A timer that repeats appears once.
    pub effects: Vec<LogLine>,
}
