//! Finds the points in a run at which a real server's values or role changed.
//!
//! Each [inspection](Record::inspect) replays a node from its start, so there can be only a few. A server
//! is read at the moments of the story. Where two readings differ, a search finds the change between
//! them. It begins at the earlier one, because most changes follow a write at once.

use imbl::Vector;
use seedbed_checkers::history::Value;
use seedbed_cluster::recorder::{Reading, ReadingScope, keep_elements};
use seedbed_programs::{Position, Record, Subject};
use seedbed_sim::{EventId, Instant, NodeId, Span};

use super::node::value_of;
use super::settings::{Settings, Workload};

/// The time for which a node's further steps count as the effects of one message or timer.
const BURST: Span = Span::from_millis(20);

/// The most [work](Record::replay_work) for one picture, which takes about ten seconds.
const WORK_MAX: u64 = 1_000_000;

/// The bursts of steps that one node has taken since it was first ready.
#[derive(Clone, Default)]
pub(super) struct Bursts(Vector<Burst>);

#[derive(Clone, Copy)]
struct Burst {
    /// The last event of its first step.
    event: EventId,
    at: Instant,
    /// The node's position after its last step.
    position: Position,
}

impl Bursts {
    /// Records a step of the node. A message begins a new burst.
    pub(super) fn add(
        &mut self,
        event: EventId,
        at: Instant,
        position: Position,
        is_message: bool,
    ) {
        match self.0.back_mut() {
            Some(last) if !is_message && at < last.at + BURST => last.position = position,
            _ => self.0.push_back(Burst {
                event,
                at,
                position,
            }),
        }
    }

    /// Returns the indexes of the bursts that are under way at some events, without repetitions.
    fn at_moments(&self, moments: &[EventId]) -> Vec<usize> {
        let index = |moment| match self.0.binary_search_by_key(moment, |burst| burst.event) {
            Ok(index) => Some(index),
            Err(later) => (!self.0.is_empty()).then(|| later.saturating_sub(1)),
        };
        let mut indexes = Vec::from_iter(moments.iter().filter_map(index));
        indexes.dedup();
        indexes
    }
}

/// Returns no readings if the servers cannot be inspected, or if that would take too long.
pub(super) fn of_servers(
    settings: &Settings,
    nodes: &[Bursts],
    scope: &ReadingScope<'_>,
) -> Vec<Reading> {
    let subjects = scope.keys.iter().map(|key| subject(settings.workload, key));
    let record = (settings.host.record.as_deref()).filter(|_| settings.has_built_in_adapter());
    let (Some(record), Some(subjects)) = (record, Option::from_iter(subjects)) else {
        return Vec::new();
    };
    // Every stop must be read. The work that remains is shared among the nodes' searches.
    let stops = Vec::from_iter(nodes.iter().map(|bursts| bursts.at_moments(scope.moments)));
    let mut needed = 0;
    for (bursts, stops) in nodes.iter().zip(&stops) {
        let works = stops
            .iter()
            .map(|stop| record.replay_work(bursts.0[*stop].position));
        needed += works.sum::<u64>();
    }
    if needed > WORK_MAX {
        return Vec::new();
    }
    let mut readings = Vec::new();
    for (index, (bursts, stops)) in nodes.iter().zip(stops).enumerate() {
        let mut search = Search {
            record,
            subjects: Vec::clone(&subjects),
            elements: scope.elements,
            node: NodeId(index as u32),
            bursts,
            work_left: (WORK_MAX - needed) / nodes.len() as u64,
        };
        readings.extend(search.changes(&stops));
    }
    readings
}

fn subject(workload: Workload, key: &str) -> Option<Subject> {
    let number = || key.strip_prefix('k')?.parse().ok();
    match workload {
        Workload::GSet => Some(Subject::Set),
        Workload::LinKv => number().map(Subject::Register),
        Workload::ListAppend => number().map(Subject::List),
        _ => None,
    }
}

/// The search for the changes of one server.
struct Search<'a> {
    record: &'a Record,
    subjects: Vec<Subject>,
    elements: &'a [Value],
    node: NodeId,
    bursts: &'a Bursts,
    /// The work that remains for readings between the stops.
    work_left: u64,
}

impl Search<'_> {
    /// Returns the reading at the first stop, followed by one for each change up to the last stop.
    fn changes(&mut self, stops: &[usize]) -> Vec<Reading> {
        let Some((&first, later)) = stops.split_first() else {
            return Vec::new();
        };
        let (mut readings, mut low) = (vec![self.read(first)], first);
        for &stop in later {
            let target = self.read(stop);
            while let Some(known) = readings.last().filter(|known| differ(known, &target)) {
                let (index, is_start) = self.first_change(known, low, stop);
                readings.push(Reading {
                    is_start,
                    ..self.read(index)
                });
                low = index;
            }
            low = stop;
        }
        readings
    }

    /// Searches `low + 1..=high` for a burst whose state differs from `known`, the state at `low`. Returns
    /// its index, and whether the burst just before it is known to have the old state.
    fn first_change(&mut self, known: &Reading, mut low: usize, mut high: usize) -> (usize, bool) {
        assert!(low < high, "one burst has one state");
        let mut stride = 1;
        while low + 1 < high {
            // The strides double until they overshoot, and then halve what remains.
            let next = (low + stride).min(low.midpoint(high));
            let work = self.record.replay_work(self.bursts.0[next].position);
            let Some(left) = self.work_left.checked_sub(work) else {
                return (high, false);
            };
            self.work_left = left;
            if differ(known, &self.read(next)) {
                high = next;
            } else {
                (low, stride) = (next, 2 * stride);
            }
        }
        (high, true)
    }

    fn read(&self, index: usize) -> Reading {
        let burst = self.bursts.0[index];
        let inspection = self.record.inspect(burst.position, &self.subjects);
        let shown = |json| match value_of(json) {
            Value::Null => None,
            value => Some(keep_elements(value, self.elements)),
        };
        Reading {
            node: self.node,
            event: burst.event,
            is_start: true,
            role: inspection.role,
            values: (inspection.values).map(|values| values.into_iter().map(shown).collect()),
        }
    }
}

fn differ(one: &Reading, other: &Reading) -> bool {
    (&one.role, &one.values) != (&other.role, &other.values)
}
