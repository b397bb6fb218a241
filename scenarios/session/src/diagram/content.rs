//! Gathers the messages and operations of a diagram, and thins them out if it is busy.

use seedbed_checkers::history::{Completion, Operation};
use seedbed_ordered::{SortSlice, SortedMap, SortedSet};
use seedbed_sim::{ChunkedVec, EventId, Fault, Instant, NodeId, RecordKind};
use seedbed_text::layout::excerpt;
use seedbed_view::view::values::PeriodKind;
use seedbed_view::view::{
    ArrowView, BandView, Delivery, DiagramQuery, DiagramView, Emphasis, OperationBarView,
    OperationState, TimeAxis,
};

use super::filter::Filter;
use super::{Source, Story};
use crate::timeline::{Cause, Message, Timeline};
use crate::views::endpoint;

/// The number of recent sends, and of recent operations, to examine.
pub(super) const SCANNED_MAX: usize = 4096;
/// The maximum number of sends, and of operations, to gather before thinning them out.
const GATHERED_MAX: usize = 512;
/// The number of items before a window that are examined because they may end inside it.
const LOOKBACK: usize = 128;

/// The part of the run from which to gather items.
#[derive(Clone, Copy)]
pub(super) enum Range {
    /// The latest items, without gaps.
    Latest,
    /// The items since an instant, or an even sample if there are too many.
    Since(Instant),
}

/// A builder that fills a view with the items that pass the filter and have a lane.
pub(super) struct Content<'a> {
    source: &'a Source<'a>,
    query: &'a DiagramQuery,
    filter: &'a Filter,
    story: &'a Story,
    has_lane: Vec<bool>,
    /// The number of messages that the area can show legibly.
    budget: usize,
}

impl<'a> Content<'a> {
    pub(super) fn new(
        source: &'a Source<'a>,
        query: &'a DiagramQuery,
        filter: &'a Filter,
        story: &'a Story,
        lanes: &[NodeId],
    ) -> Self {
        Self {
            source,
            query,
            filter,
            story,
            has_lane: source
                .run
                .plan
                .scenario
                .node_ids()
                .map(|id| lanes.contains(&source.lane(id)))
                .collect(),
            budget: usize::from(query.columns) * (usize::from(query.rows.min(30)) + 20) / 90,
        }
    }

    /// Replaces the messages and operations of a view. Heartbeats are included only if the filter
    /// asks for them.
    pub(super) fn gather(&self, range: Range, view: &mut DiagramView) {
        let index = self.source.run.index;
        let mut sends = self.sends(&index.sends, range, &mut view.is_thinned);
        if self.filter.kinds.is_some() {
            sends.extend(self.sends(&index.heartbeats, range, &mut view.is_thinned));
        }
        let wanted = self.story.events.iter().chain(&self.filter.latest_matches);
        sends.extend(wanted.clone().filter(|it| self.shows_send(**it)));
        sends.order();
        sends.dedup();
        view.messages = self.arrows(&sends);

        let first = self.source.run.operations_before(self.first_event(range));
        let mut operations: SortedMap<EventId, &Operation> = sample(
            range,
            first,
            self.source.run.history.operation_count(),
            &mut view.is_thinned,
        )
        .map(|index| self.source.run.operation(index))
        .filter(|it| self.shows_operation(it))
        .take(GATHERED_MAX + LOOKBACK)
        .map(|it| (it.invoked_by, it))
        .collect();
        let origins = wanted.filter(|it| index.origin(**it) == **it);
        for operation in origins
            .filter_map(|it| self.source.run.operation_of(*it))
            .filter(|it| self.shows_operation(it))
        {
            operations.insert(operation.invoked_by, operation);
        }
        view.operations = operations.values().map(|it| self.bar(it)).collect();
    }

    /// Drops everything except the highlighted events, unless there is ample room for the rest.
    pub(super) fn prefer_story(&self, view: &mut DiagramView) {
        view.messages.retain(|it| it.left_at >= view.from);
        view.operations.retain(|it| it.to >= view.from);
        let count = view.messages.len() + view.operations.len();
        if self.filter.is_story_only || view.is_thinned || view.messages.len() > self.budget * 2 / 3
        {
            view.messages.retain(|it| it.emphasis == Emphasis::Stressed);
            view.operations
                .retain(|it| it.emphasis == Emphasis::Stressed);
        }
        view.is_thinned |= view.messages.len() + view.operations.len() < count;
    }

    /// Clips a view to its window, thins it out, and labels what remains.
    pub(super) fn finish(&self, view: &mut DiagramView) {
        view.messages.retain(|it| it.ends_at >= view.from);
        view.operations.retain(|it| it.to >= view.from);
        view.bands.retain(|it| it.to >= view.from);
        self.thin(view);
        if !self.filter.needs_operation() {
            self.add_heartbeats(view);
        }
        // Above this count, the bars are too narrow for labels.
        let has_room = view.operations.len() <= 2 * self.budget;
        for bar in &mut view.operations {
            if (has_room || bar.emphasis == Emphasis::Stressed)
                && let Some(operation) = self.source.run.operation_of(bar.event)
                && (bar.emphasis != Emphasis::Dimmed || &*operation.load == "script")
            {
                bar.labels = match self.source.run.history.accesses(operation.id) {
                    Some(_) if operation.executes() => transaction_labels(operation),
                    _ => match endpoint(self.source.run.plan, operation) {
                        Some(endpoint) => request_labels(&endpoint, operation),
                        None => labels(operation),
                    },
                };
            }
        }
    }

    /// Thins out the messages. Messages with the same origin are kept or dropped together, so that
    /// exchanges stay complete. Ties are broken by a hash of the origin, so the same exchanges
    /// remain from frame to frame.
    fn thin(&self, view: &mut DiagramView) {
        // A line that crosses the whole window adds as much clutter as several short lines.
        let position = |at| view.axis.position(at).clamp(0, TimeAxis::WIDTH);
        let cost = |it: &ArrowView| {
            1 + ((position(it.ends_at) - position(it.left_at)) * 6 / TimeAxis::WIDTH) as usize
        };
        if view.messages.iter().map(cost).sum::<usize>() <= self.budget {
            return;
        }
        let origin = |message: &ArrowView| self.source.run.index.origin(message.event);
        let mut sizes: SortedMap<EventId, usize> = SortedMap::new();
        let mut lossy = SortedSet::new();
        let mut room = self.budget;
        for message in &view.messages {
            if message.emphasis == Emphasis::Stressed {
                room = room.saturating_sub(cost(message));
                continue;
            }
            *sizes.entry(origin(message)).or_default() += cost(message);
            if matches!(message.delivery, Delivery::Lost | Delivery::Rejected) {
                lossy.insert(origin(message));
            }
        }
        let mut ranked: Vec<EventId> = sizes.keys().copied().collect();
        ranked.sort_by_cached_key(|origin| {
            let is_visible = self
                .source
                .run
                .trace
                .get(*origin)
                .is_some_and(|it| self.has_lane[it.node.index()]);
            (
                !is_visible,
                !lossy.contains(origin),
                origin.0.wrapping_mul(0x9e37_79b9_7f4a_7c15),
            )
        });
        for origin in ranked {
            let size = sizes.entry(origin).or_default();
            // An exchange is shown partially only if it would otherwise fill most of the picture.
            if *size > room {
                *size = if room > self.budget / 2 { room } else { 0 };
            }
            room -= *size;
        }
        // The operations of a pool overlap, so they are dropped together with their messages.
        view.operations.retain(|bar| {
            bar.emphasis == Emphasis::Stressed
                || sizes.get(&bar.event).is_some_and(|it| *it > 0)
                || view.pools.iter().all(|it| it.nodes.start != bar.node)
        });
        let count = view.messages.len();
        view.messages.retain(|message| {
            let allowance = sizes.entry(origin(message)).or_default();
            message.emphasis == Emphasis::Stressed
                || std::mem::replace(allowance, allowance.saturating_sub(cost(message))) > 0
        });
        view.is_thinned |= view.messages.len() < count;
    }

    /// Adds heartbeats if all of them fit. On a compressed axis they would crowd together, so there
    /// they are added only to an otherwise empty picture.
    fn add_heartbeats(&self, view: &mut DiagramView) {
        let mut is_sampled = false;
        let mut sends = self.sends(
            &self.source.run.index.heartbeats,
            Range::Since(view.from),
            &mut is_sampled,
        );
        sends.retain(|it| !self.story.events.contains(it));
        let mut arrows = self.arrows(&sends);
        arrows.retain(|it| it.ends_at >= view.from);
        let are_wanted = self.query.span.is_some() || view.messages.is_empty();
        if is_sampled || !are_wanted || view.messages.len() + arrows.len() > self.budget {
            view.hides_heartbeats = is_sampled || !arrows.is_empty();
            return;
        }
        for arrow in arrows {
            let place = view.messages.partition_point(|it| it.event < arrow.event);
            view.messages.insert(
                place,
                ArrowView {
                    emphasis: Emphasis::Dimmed,
                    ..arrow
                },
            );
        }
    }

    fn first_event(&self, range: Range) -> EventId {
        match range {
            Range::Latest => EventId::OUTSIDE,
            Range::Since(from) => self.source.run.trace.first_at(from),
        }
    }

    fn sends(
        &self,
        all: &ChunkedVec<EventId>,
        range: Range,
        is_sampled: &mut bool,
    ) -> Vec<EventId> {
        let first_event = self.first_event(range);
        sample(
            range,
            all.partition_point(|it| *it < first_event),
            all.len(),
            is_sampled,
        )
        .filter_map(|index| all.get(index).copied())
        .filter(|it| self.shows_send(*it))
        .take(GATHERED_MAX + LOOKBACK)
        .collect()
    }

    fn shows_send(&self, event: EventId) -> bool {
        let Self { source, filter, .. } = self;
        source.run.trace.get(event).is_some_and(|send| {
            send.kind == RecordKind::Send
                && send.node != send.peer
                && self.has_lane[send.node.index()]
                && self.has_lane[send.peer.index()]
                && (filter.allows_node(send.node) || filter.allows_node(send.peer))
                && (!filter.needs_operation()
                    || filter.allows(
                        source.run.trace.kind_of(send).0,
                        source.run.operation_of(event),
                    ))
        })
    }

    fn shows_operation(&self, operation: &Operation) -> bool {
        let client = self.source.client(operation);
        let replica = operation
            .completed
            .as_ref()
            .and_then(|it| it.replica.as_deref());
        let took_part = |node: &NodeId| {
            *node == client || replica == Some(&self.source.run.plan.names[node.index()])
        };
        self.has_lane[client.index()]
            && self
                .filter
                .nodes
                .as_ref()
                .is_none_or(|it| it.iter().any(took_part))
            && self.filter.allows("", Some(operation))
    }

    fn arrows(&self, sends: &[EventId]) -> Vec<ArrowView> {
        let mut copies = Vec::with_capacity(sends.len());
        for send in sends {
            self.source.run.add_copies(*send, &mut copies);
        }
        let arrow = |message: Message| ArrowView {
            event: message.send,
            from: self.source.lane(message.from),
            to: self.source.lane(message.to),
            kind: self.source.run.index.message_kind(message.kind),
            left_at: message.left_at,
            ends_at: message.ends_at,
            delivery: message.delivery,
            emphasis: self.emphasis(message.send),
        };
        copies.into_iter().map(arrow).collect()
    }

    fn bar(&self, operation: &Operation) -> OperationBarView {
        let focus = self.query.focus.as_ref();
        OperationBarView {
            event: operation.invoked_by,
            node: self.source.client(operation),
            from: operation.invoked_at,
            to: operation
                .completed
                .as_ref()
                .map_or(self.source.run.now(), |it| it.at),
            labels: Default::default(),
            state: match operation.completion() {
                None => OperationState::Open,
                Some(Completion::Ok(_)) => OperationState::Ok,
                Some(Completion::Fail(_)) => OperationState::Fail,
                Some(Completion::Info(_)) => OperationState::Info,
            },
            witness: focus
                .and_then(|it| it.operations.iter().position(|id| *id == operation.id))
                .map(|index| index + 1),
            emphasis: self.emphasis(operation.invoked_by),
        }
    }

    fn emphasis(&self, event: EventId) -> Emphasis {
        if self.story.events.is_empty() {
            Emphasis::Normal
        } else if self.story.events.contains(&event) {
            Emphasis::Stressed
        } else {
            Emphasis::Dimmed
        }
    }
}

/// Returns the periods of the given lanes, in drawing order. Arrows show the fates of single
/// messages, and a clock that is always wrong would cover its whole lane.
pub(super) fn bands(run: &Timeline<'_>, lanes: &[NodeId]) -> Vec<BandView> {
    let mut bands = Vec::new();
    for period in &run.periods {
        let nodes = Vec::from_iter(
            lanes
                .iter()
                .copied()
                .filter(|node| period.nodes.contains(node)),
        );
        if nodes.is_empty() || matches!(period.cause, Cause::Clock(_) | Cause::Message(_)) {
            continue;
        }
        let is_on_links = period.fault().is_some_and(Fault::touches_links);
        let label = match period.kind {
            PeriodKind::Down => Some("down".to_owned()),
            _ if is_on_links => run.fault_name(period),
            _ => None,
        };
        bands.push(BandView {
            kind: period.kind,
            nodes,
            from: period.from.at,
            to: period.to.map_or(run.now(), |to| to.at).max(period.from.at),
            label: label.unwrap_or_else(|| run.label(period, "")),
        });
    }
    bands.order_by_key(|band| band.kind);
    bands
}

/// Returns the indexes to examine in a list of `count` items, latest first. `first` is the first
/// item of the range.
fn sample(
    range: Range,
    first: usize,
    count: usize,
    is_sampled: &mut bool,
) -> impl Iterator<Item = usize> + use<> {
    let (start, stride) = match range {
        Range::Latest => (count.saturating_sub(SCANNED_MAX), 1),
        // The stride rarely changes. It is odd so that it does not select only requests or only
        // responses.
        Range::Since(_) => (
            first.saturating_sub(LOOKBACK),
            (count - first).div_ceil(GATHERED_MAX).next_power_of_two() | 1,
        ),
    };
    *is_sampled |= stride > 1;
    (start.next_multiple_of(stride)..count)
        .step_by(stride)
        .rev()
}

fn labels(operation: &Operation) -> [String; 3] {
    let function = &operation.function;
    if operation.executes() {
        return request_labels(function.name(), operation);
    }
    let (name, key) = (function.name(), excerpt(&operation.key, 20));
    let value = |length| match (operation.completion(), function.argument()) {
        (Some(Completion::Ok(None)), _) if !function.is_update() => " → ∅".to_owned(),
        (Some(Completion::Ok(Some(value))), _) if !function.is_update() => {
            format!(" → {}", excerpt(&operation.show(value), length))
        }
        (_, Some(argument)) => format!(" = {}", excerpt(&operation.show(&argument), length)),
        _ => String::new(),
    };
    let full = format!("{name} {key}{}", value(28));
    let brief = if function.is_update() {
        format!("{name} {key}")
    } else {
        format!("{name}{}", value(12))
    };
    [full, brief, name.to_owned()]
}

fn request_labels(endpoint: &str, operation: &Operation) -> [String; 3] {
    let statement = operation.function.argument().map(|it| operation.show(&it));
    let statement = statement.unwrap_or_default();
    [
        excerpt(&statement, 56),
        excerpt(&statement, 24),
        excerpt(endpoint, 16),
    ]
}

fn transaction_labels(operation: &Operation) -> [String; 3] {
    let name = format!("T{}", operation.id.0);
    let statements = operation.function.argument().map(|it| operation.show(&it));
    let statements = statements.unwrap_or_default();
    let label = |length| format!("{name}: {}", excerpt(&statements, length));
    [label(56), label(16), name.clone()]
}
