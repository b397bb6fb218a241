//! The live space-time diagram. This module selects the parts of a run to show in a small area.
//!
//! `draw` reads a whole trace to make one picture. This view is rebuilt for every
//! frame, so it reads only a bounded number of events, which it finds through the [causal
//! index](super::causality).
//!
//! 1. The *story* is the set of events that must be visible: the focused witness, or the causes and
//!    effects of the selected event. Under a generated load, it is otherwise the latest request.
//! 2. [`lanes`] chooses the nodes that fit and pass the [`filter`], giving priority to those in the
//!    story.
//! 3. [`content`] gathers their messages, operations and [`bands`], and thins out a busy window.
//! 4. [`axis`] maps time to positions. An operation takes milliseconds and the next may come
//!    seconds later, so idle time is compressed unless the query gives a span.

mod axis;
mod bands;
mod content;
mod filter;
mod lanes;

use std::sync::Arc;

use seedbed_checkers::checkers::CheckId;
use seedbed_checkers::history::{self, History, Operation, OperationId};
use seedbed_model::file::model::Arrivals;
use seedbed_ordered::{SortSlice, SortedSet};
use seedbed_sim::{EventId, Instant, NodeId, RecordKind, Span, Trace};
use seedbed_text::Text;
use seedbed_view::view::{AnomalyView, DiagramQuery, DiagramView, PoolView, ReignView};

use self::content::{Content, Range};
use self::filter::Filter;
use super::causality::{CausalIndex, causes};
use super::core::Core;
use super::faults::FaultEntry;
use super::plan::Plan;
use super::topology::pool;

/// The maximum number of a witness's operations whose messages are highlighted. The latest
/// operations are chosen.
const TRACED_OPERATIONS_MAX: usize = 8;

/// The number of recent operations among which one is chosen to be followed.
const FOLLOWED_SEARCH_MAX: usize = 64;

/// The protocol-independent data that the diagram needs from a run.
struct Source<'a> {
    plan: &'a Plan,
    now: Instant,
    trace: &'a Trace,
    index: &'a CausalIndex,
    history: &'a History,
    faults: &'a [FaultEntry],
    reigns: Vec<ReignView>,
    pools: Vec<PoolView>,
    /// The send event and arrival time of each message in flight.
    in_flight: Vec<(EventId, Instant)>,
}

/// The events to highlight.
#[derive(Default)]
struct Story {
    /// The highlighted send and invocation events.
    events: SortedSet<EventId>,
    /// The nodes involved, most important first. May contain duplicates.
    nodes: Vec<NodeId>,
    from: Option<Instant>,
}

/// Presents operations as a witness, to which a diagram fits its window.
pub fn focus_on(operations: Vec<OperationId>, at: Instant) -> Arc<AnomalyView> {
    Arc::new(AnomalyView {
        at,
        step: 0,
        guarantee: CheckId::default(),
        summary: Text::new(),
        story: Vec::new(),
        operations,
    })
}

pub(super) fn view(plan: &Plan, core: &Core, query: &DiagramQuery) -> DiagramView {
    let source = Source {
        plan,
        now: core.cluster.now(),
        trace: core.cluster.trace(),
        index: &core.causal_index,
        history: &core.lifecycle.history,
        faults: &core.lifecycle.faults,
        pools: Vec::new(),
        reigns: core.leadership.reign_views(plan),
        in_flight: core.cluster.arrivals(),
    };
    build(source, query)
}

fn build(mut source: Source<'_>, query: &DiagramQuery) -> DiagramView {
    source.in_flight.order();
    let filter = Filter::parse(&query.filter, &source);
    let witness = source.witness(query);
    if witness.from.is_none()
        && filter
            .nodes
            .iter()
            .flatten()
            .all(|it| source.plan.scenario.client(*it).is_none())
    {
        // An open-loop workload has many clients that are nearly always idle, so individual lanes
        // would be empty.
        let scenario = &source.plan.scenario;
        let open = scenario
            .loads
            .iter()
            .filter(|it| matches!(it.arrivals, Arrivals::Open { .. }));
        source.pools = open.filter_map(|it| pool(scenario, it)).collect();
    }
    let source = &source;
    let selection = query.selected.and_then(|event| source.selection(event));
    let story = selection.as_ref().unwrap_or(&witness);
    let (lanes, lane_count) = lanes::choose(source, query, &filter, story);
    let is_plain =
        selection.is_none() && witness.from.is_none() && filter.is_empty() && !filter.is_story_only;
    let followed = is_plain.then(|| source.followed_request(&lanes)).flatten();
    let story = followed.as_ref().unwrap_or(story);
    let content = Content::new(source, query, &filter, story, &lanes);
    let selected = query.selected.and_then(|event| source.trace.get(event));
    let mut view = DiagramView {
        to: source.now,
        bands: bands::all(source, &lanes),
        lanes,
        lane_count,
        pools: source.pools.clone(),
        selected: selected.map(|it| (source.lane(it.node), it.at)),
        ..DiagramView::default()
    };
    if let Some(span) = query.span {
        view.axis = axis::linear(source.now, span);
        view.from = view.axis.instant(0);
        content.gather(Range::Since(view.from), &mut view);
    } else if let Some(from) = witness.from {
        fit(
            &content,
            story.from.map_or(from, |it| it.min(from)),
            source,
            &mut view,
        );
    } else {
        content.gather(Range::Latest, &mut view);
        view.axis = axis::scrolling(&view, source.hop(), query.columns);
        view.from = view.axis.instant(0).min(source.now);
        if let Some(from) = story.from.filter(|from| *from < view.from) {
            fit(&content, from, source, &mut view);
        }
    }
    content.finish(&mut view);
    if filter.is_story_only {
        lanes::drop_idle(source, story, &mut view);
    }
    if view.messages.is_empty() && view.operations.is_empty() {
        view.notice = if view.is_thinned {
            Some("The window is too busy to search; shorten it".to_owned())
        } else if !filter.is_empty() {
            Some(format!("Nothing here matches \"{}\"", query.filter.trim()))
        } else if source.index.sends.is_empty() {
            Some("No messages yet".to_owned())
        } else {
            Some("No messages between these nodes in this window".to_owned())
        };
    }
    view
}

/// Fits the window to the highlighted events, which begin at `from`.
fn fit(content: &Content<'_>, from: Instant, source: &Source<'_>, view: &mut DiagramView) {
    view.from = from;
    view.is_thinned = false;
    content.gather(Range::Since(from), view);
    content.prefer_story(view);
    view.axis = axis::fitted(view, source.hop());
}

impl Source<'_> {
    /// Returns the events to highlight for the focused witness. These are the operations that have
    /// begun, the paths to their responses, and the other messages that they caused.
    fn witness(&self, query: &DiagramQuery) -> Story {
        let ids = query.focus.iter().flat_map(|it| &it.operations);
        let mut operations: Vec<&Operation> = ids
            .filter(|id| id.index() < self.history.operation_count())
            .map(|id| self.history.operation(*id))
            .collect();
        // A proof may omit the write whose value a read returned, but a reader needs to see it.
        let sources = operations
            .iter()
            .filter_map(|it| match self.history.source(it.id)? {
                history::Source::Write(write) => Some(self.history.operation(write)),
                _ => None,
            });
        let sources: Vec<&Operation> = sources.collect();
        for write in sources {
            if operations.iter().all(|it| it.id != write.id) {
                operations.insert(0, write);
            }
        }
        let mut story = Story::default();
        let traced = operations.iter().rev().take(TRACED_OPERATIONS_MAX);
        for operation in traced.clone() {
            self.add(&mut story, operation.invoked_by);
            let path = operation
                .completed
                .iter()
                .flat_map(|it| causes(self.trace, it.by));
            for event in path.filter(|it| *it > operation.invoked_by) {
                if self
                    .trace
                    .get(event)
                    .is_some_and(|it| it.kind == RecordKind::Send)
                {
                    self.add(&mut story, event);
                }
            }
        }
        for operation in &operations {
            self.add(&mut story, operation.invoked_by);
        }
        for operation in traced {
            // Under group commit, the sync that acknowledges and ships a write may have been caused
            // by a different operation.
            let answer = operation
                .completed
                .as_ref()
                .map(|it| self.index.origin(it.by));
            for origin in answer
                .filter(|it| *it > operation.invoked_by)
                .into_iter()
                .chain([operation.invoked_by])
            {
                for event in self.index.effects(self.trace, origin) {
                    if self.index.origin(event) == origin {
                        self.add(&mut story, event);
                    }
                }
            }
        }
        story
    }

    /// Returns the messages of the latest request of a generated load that has ended, so that the
    /// others can be dimmed. It has no nodes and no start, so lanes and axis stay as they are.
    fn followed_request(&self, lanes: &[NodeId]) -> Option<Story> {
        let recent = self.history.operations().rev().take(FOLLOWED_SEARCH_MAX);
        let mut generated = recent.filter(|it| &*it.load != "script");
        let latest =
            generated.find(|it| it.completed.is_some() && lanes.contains(&self.client(it)))?;
        let end = latest.completed.as_ref()?;
        let mut story = Story::default();
        for event in causes(self.trace, end.by) {
            if event > latest.invoked_by {
                self.add(&mut story, event);
            }
        }
        for event in self.index.effects(self.trace, latest.invoked_by) {
            if self.index.origin(event) == latest.invoked_by {
                self.add(&mut story, event);
            }
        }
        self.add(&mut story, latest.invoked_by);
        Some(Story {
            events: story.events,
            ..Story::default()
        })
    }

    fn selection(&self, event: EventId) -> Option<Story> {
        let record = self.trace.get(event)?;
        let mut story = Story {
            events: SortedSet::from([event]),
            nodes: vec![record.node],
            from: Some(record.at),
        };
        for events in [
            vec![event],
            causes(self.trace, event),
            self.index.effects(self.trace, event),
        ] {
            for event in events {
                self.add(&mut story, event);
            }
        }
        Some(story)
    }

    fn add(&self, story: &mut Story, event: EventId) {
        if let Some(record) = self.trace.get(event)
            && matches!(record.kind, RecordKind::Send | RecordKind::Invoke)
        {
            story.events.insert(event);
            story.nodes.extend([record.node, record.peer]);
            story.from = Some(story.from.map_or(record.at, |from| from.min(record.at)));
        }
    }

    /// Returns the scale of the axis, which is roughly the time that a request takes to reach the
    /// nearest replica. It is constant throughout a run.
    fn hop(&self) -> Span {
        const HANDLING: Span = Span::from_micros(300);
        let scenario = &self.plan.scenario;
        let client = scenario.client_id(0);
        let replicas = scenario.node_ids().take(scenario.replicas.len());
        let delays = replicas.map(|replica| scenario.network.between(client, replica).delay.mean());
        delays.min().unwrap_or_default() + HANDLING
    }

    /// Returns the number of operations invoked before an event.
    fn operations_before(&self, event: EventId) -> usize {
        let (mut low, mut high) = (0, self.history.operation_count());
        while low < high {
            let middle = low.midpoint(high);
            if self.operation(middle).invoked_by < event {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        low
    }

    /// Returns the operation from which an event originates.
    fn operation_of(&self, event: EventId) -> Option<&Operation> {
        let origin = self.index.origin(event);
        self.trace
            .get(origin)
            .filter(|it| it.kind == RecordKind::Invoke)?;
        let index = self.operations_before(origin);
        (index < self.history.operation_count()).then(|| self.operation(index))
    }

    fn operation(&self, index: usize) -> &Operation {
        self.history.operation(OperationId(index as u32))
    }

    /// Returns the node on whose lane `node` is drawn.
    fn lane(&self, node: NodeId) -> NodeId {
        self.pools
            .iter()
            .find(|it| it.nodes.contains(&node))
            .map_or(node, |it| it.nodes.start)
    }

    /// Returns the lane of an operation's client.
    fn client(&self, operation: &Operation) -> NodeId {
        self.lane(self.plan.scenario.client_id(operation.session.0 as usize))
    }
}
