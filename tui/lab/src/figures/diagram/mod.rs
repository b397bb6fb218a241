//! The space-time diagram, which has a lane for each node and time running to the right.
//!
//! From top to bottom, the area contains the lanes, the time axis and the legend. Cells are
//! allocated to elements in order of importance. Names and operations come first, followed by
//! messages. The labels of bands and messages use the remaining space.

mod axis;
mod lanes;
mod messages;

use std::sync::Arc;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use seedbed_ordered::SortedMap;
use seedbed_sim::{EventId, Instant, NodeId};
use seedbed_view::view::{
    DiagramView, IncidentView, NodeView, OperationBarView, OperationState, TimeAxis, View,
};

use super::Hit;
use super::canvas::{Canvas, Dot, point, width};
use super::symbols::Key;
use crate::text;
use crate::theme::{Theme, Tint};

/// The symbols of the diagram and their meanings.
pub(crate) const LEGEND: &[(&str, &str)] = &[
    ("★ ● ◇ ■", "leader or head, other replica, client, service"),
    ("◇ user ×64", "the 64 clients of a load, on one lane"),
    (
        "┣━━✓",
        "an operation: ✓ succeeded, ✗ failed or harmed, ? outcome unknown, … open",
    ),
    (
        "[1]",
        "an operation of the anomaly, numbered as in its story",
    ),
    (
        "⠑⠢▼",
        "a message, from sending to handling; a label or the last row names its colour",
    ),
    (
        "•⠠▽",
        "a message in flight, and where and how soon it will arrive",
    ),
    ("⠑⠢✗", "a lost message"),
    ("⠑⠢‖", "a message that waits at a cut or in an inbox"),
    (
        "═══",
        "the node leads; red once a later epoch has another leader",
    ),
    ("×░░", "the node is down"),
    ("○··", "the node is paused"),
    ("~~~", "another fault affects the node or its links"),
    (
        "◆",
        "the selected event; its causes and effects are solid, the rest dotted",
    ),
    ("─≈─", "idle time, drawn shorter than it is"),
];

const NAME_COLUMNS_MAX: i32 = 16;
const LANE_GAP_MAX: i32 = 11;

/// The positions of a diagram's lanes and times on the canvas.
struct Plot<'a> {
    diagram: &'a DiagramView,
    lanes: Vec<Lane<'a>>,
    /// The first column to the right of the names. `right` is the last column.
    left: i32,
    right: i32,
    /// The row of the axis. The lanes are above it.
    axis_row: i32,
    /// Whether this is a lesson's picture, which has fewer labels.
    is_lesson: bool,
    notes: Notes<'a>,
}

/// What the lab knows about a diagram from the rest of its run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Notes<'a> {
    /// The labels that replace the kinds of some messages, by their send events.
    pub(crate) labels: Option<&'a SortedMap<EventId, String>>,
    /// The incidents of operations, by the events that invoked them.
    pub(crate) harmed: Option<&'a SortedMap<EventId, Arc<IncidentView>>>,
    /// The present, after which incidents are not marked.
    pub(crate) now: Instant,
}

struct Lane<'a> {
    node: &'a NodeView,
    row: i32,
}

/// Draws the diagram inside `area`, and returns the clickable regions.
pub fn draw(
    theme: Theme,
    view: &View,
    diagram: &DiagramView,
    selected: NodeId,
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<(Rect, Hit)> {
    draw_labelled(
        theme,
        &view.nodes,
        (diagram, Notes::default()),
        (selected, false),
        area,
        buffer,
    )
}

/// Like [`draw`], but with notes.
pub(crate) fn draw_labelled(
    theme: Theme,
    nodes: &[NodeView],
    (diagram, notes): (&DiagramView, Notes<'_>),
    (selected, is_lesson): (NodeId, bool),
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<(Rect, Hit)> {
    let mut canvas = Canvas::new(theme, area, buffer);
    if canvas.width < 16 || canvas.height < 3 {
        canvas.text(point(0, 0), "Too small", Tint::Dim);
        return Vec::new();
    }
    let plot = Plot::new(nodes, diagram, &canvas, is_lesson, notes);
    axis::draw(&mut canvas, &plot);
    lanes::draw(&mut canvas, &plot, selected);
    lanes::draw_operations(&mut canvas, &plot);
    messages::draw(&mut canvas, &plot);
    if let Some((node, at)) = diagram.selected
        && let Some(row) = plot.row(node)
        && at >= diagram.from
    {
        canvas.glyph(point(plot.column(at), row), "◆", Tint::Accent);
    }
    lanes::label_operations(&mut canvas, &plot);
    lanes::label_bands(&mut canvas, &plot);
    lanes::label_roles(&mut canvas, &plot);
    let named = messages::label(
        &mut canvas,
        &plot,
        notes.labels.unwrap_or(&SortedMap::new()),
    );
    let kinds = diagram.messages.iter().map(|it| it.kind);
    let key = Key::new(&mut kinds.filter(|it| !named.contains(it)));
    draw_footer(&mut canvas, &plot, &key);
    canvas.into_hits()
}

/// Draws the legend and a note about what is hidden.
fn draw_footer(canvas: &mut Canvas<'_>, plot: &Plot<'_>, key: &Key) {
    let diagram = plot.diagram;
    let hidden_lanes = diagram.lane_count.saturating_sub(plot.lanes.len());
    if hidden_lanes > 0 {
        let more = text::fit(&format!("+{hidden_lanes} more"), plot.left as usize - 1);
        canvas.text(point(0, plot.axis_row), &more, Tint::Doubtful);
    }
    let start = point(0, plot.axis_row + 1);
    if let Some(notice) = &diagram.notice {
        canvas.text(start, notice, Tint::Doubtful);
        return;
    }
    let (long, short) = match (diagram.is_thinned, diagram.hides_heartbeats) {
        _ if plot.is_lesson => ("", ""),
        (true, true) => ("heartbeats and some messages hidden", "some hidden"),
        (true, false) => ("some messages hidden", "some hidden"),
        (false, true) => ("heartbeats hidden", "heartbeats hidden"),
        (false, false) => ("", ""),
    };
    let omitted = if key.width() + width(long) <= canvas.width {
        long
    } else {
        short
    };
    let end = canvas.width - width(omitted);
    key.draw(canvas, start, end - 1);
    canvas.text(start.offset(end, 0), omitted, Tint::Dim);
}

impl<'a> Plot<'a> {
    fn new(
        all: &'a [NodeView],
        diagram: &'a DiagramView,
        canvas: &Canvas<'_>,
        is_lesson: bool,
        notes: Notes<'a>,
    ) -> Self {
        let axis_row = canvas.height - 2;
        let nodes = diagram.lanes.iter().filter_map(|id| all.get(id.index()));
        let nodes: Vec<&NodeView> = nodes.take(axis_row as usize).collect();
        // Measure the names of all nodes, so that the plot does not move when the lanes change.
        let names = all.iter().map(|it| width(&it.name)).fold(8, i32::max);
        Self {
            diagram,
            lanes: spread(&nodes, axis_row),
            left: names.min(NAME_COLUMNS_MAX).min((canvas.width + 2) / 6) + 3,
            right: canvas.width - 1,
            axis_row,
            is_lesson,
            notes,
        }
    }

    /// Returns the incident of an operation that claimed success, once it has happened.
    fn harm(&self, bar: &OperationBarView) -> Option<&'a IncidentView> {
        let incident = self.notes.harmed?.get(&bar.event)?;
        (bar.state == OperationState::Ok && incident.at <= self.notes.now).then_some(incident)
    }

    fn row(&self, node: NodeId) -> Option<i32> {
        self.lanes
            .iter()
            .find(|it| it.node.id == node)
            .map(|it| it.row)
    }

    /// Returns whether a row is part of the plot and contains no lane.
    fn is_gap(&self, row: i32) -> bool {
        (0..self.axis_row).contains(&row) && self.lanes.iter().all(|it| it.row != row)
    }

    /// Returns the position of an instant on a row. It may lie to the left or right of the plot.
    fn dot(&self, at: Instant, row: i32) -> Dot {
        let share = self.diagram.axis.position(at) as f32 / TimeAxis::WIDTH as f32;
        point(self.left, row)
            .centre()
            .towards(point(self.right, row).centre(), share)
    }

    /// Returns the column of an instant, clamped to the plot.
    fn column(&self, at: Instant) -> i32 {
        self.dot(at, 0).cell().x.clamp(self.left, self.right)
    }
}

/// Spreads the lanes over `rows` rows, reserving the top row for labels. If there are too few rows
/// for every gap, the upper gaps take priority.
fn spread<'a>(nodes: &[&'a NodeView], rows: i32) -> Vec<Lane<'a>> {
    let count = nodes.len() as i32;
    let top = i32::from(rows > count);
    let gaps = (count - 1).max(1);
    let mut spare = rows - count - top;
    // Reserve a row below the last lane for its role.
    spare -= i32::from(spare > gaps);
    let gap = (spare / gaps).min(LANE_GAP_MAX);
    let wider = if gap < 3 { spare % gaps } else { 0 };
    let first = top + (spare - gap * (count - 1) - wider + 1) / 2;
    (0..)
        .zip(nodes)
        .map(|(index, node)| Lane {
            node,
            row: first + index * (gap + 1) + index.min(wider),
        })
        .collect()
}
