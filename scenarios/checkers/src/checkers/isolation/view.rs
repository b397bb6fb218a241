//! A view of the graph whose cycles are exactly the cycles that one level forbids.
//!
//! Most levels only omit some kinds of edge, and each node is one *point* of the view. Snapshot
//! isolation permits cycles with two consecutive rw edges (Cerone and Gotsman, *Analysing Snapshot
//! Isolation*, PODC 2016). Its view splits each node into two points, the snapshot and the commit:
//!
//! ```text
//!   snapshot of T1 ──► commit of T1 ──ww, wr, session, real time──► snapshot of T2
//!          └──────────────────rw────────────────────────────────────► commit of T2
//! ```
//!
//! An rw edge arrives at a commit, and no rw edge leaves a commit. A topological order of the
//! points is therefore a schedule of snapshots and commits that explains every read.

use crate::history::HistoryEvent;

use super::graph::{Edge, Graph};
use super::{DependencyKind, IsolationLevel, number};

#[derive(Clone, Copy)]
pub(super) struct View<'a> {
    pub(super) graph: &'a Graph<'a>,
    /// Whether the view includes edges that hold only in the version orders that the level allows.
    pub(super) has_assumed_edges: bool,
    /// The kinds of dependency in the view, with one bit for each.
    kinds: u8,
    /// The number of bits that distinguish the points of one node, which is 0 or 1.
    split: u32,
}

impl<'a> View<'a> {
    pub(super) fn new(graph: &'a Graph<'a>, level: IsolationLevel) -> Self {
        let kinds = DependencyKind::ALL.into_iter();
        let kinds = kinds.filter(|&kind| level.considers(kind));
        Self {
            graph,
            has_assumed_edges: level.considers(DependencyKind::ReadWrite),
            kinds: kinds.map(|kind| 1 << kind as u8).sum(),
            split: level.is_snapshot().into(),
        }
    }

    pub(super) fn point_count(&self) -> usize {
        self.graph.ranks.len() << self.split
    }

    pub(super) fn node(&self, point: u32) -> u32 {
        point >> self.split
    }

    pub(super) fn commit(&self, node: u32) -> u32 {
        node << self.split | self.split
    }

    /// Returns the points at which an edge begins and ends.
    pub(super) fn ends(&self, edge: &Edge) -> (u32, u32) {
        match edge.kind {
            Some(kind) if kind.is_anti_dependency() => {
                (edge.from << self.split, self.commit(edge.to))
            }
            Some(_) => (self.commit(edge.from), edge.to << self.split),
            None => (self.commit(edge.from), self.commit(edge.to)),
        }
    }

    /// Calls `visit` with each successor of a point and the edge that leads there. The step from a
    /// snapshot to its commit has no edge.
    pub(super) fn successors(&self, point: u32, mut visit: impl FnMut(u32, Option<&'a Edge>)) {
        let node = self.node(point);
        if point != self.commit(node) {
            visit(self.commit(node), None);
        }
        for edge in self.graph.edges_from(node) {
            let kind = edge.kind.unwrap_or(DependencyKind::ReadWrite);
            if self.kinds & 1 << kind as u8 != 0 && (self.has_assumed_edges || !edge.is_assumed) {
                let (from, to) = self.ends(edge);
                if from == point {
                    visit(to, Some(edge));
                }
            }
        }
    }

    /// Returns a topological order of the points, or `None` if there is a cycle. Points stay as
    /// close to real-time order as their edges allow, which leaves the search little to correct.
    pub(super) fn topological_order(&self) -> Option<Vec<u32>> {
        let events = self.graph.observed.history.events.iter();
        let timeline = events.filter_map(|event| match *event {
            HistoryEvent::Invoke(id) => (self.split == 1).then_some(id.0 << 1),
            HistoryEvent::Complete(id) => Some(self.commit(id.0)),
        });
        let points = 0..number(self.point_count());
        // Each point waits for its predecessors and for its turn in the timeline.
        let mut waiting = vec![0_u32; self.point_count()];
        for point in points.clone() {
            self.successors(point, |next, _| waiting[next as usize] += 1);
        }
        timeline
            .clone()
            .for_each(|point| waiting[point as usize] += 1);
        let mut order: Vec<u32> = points
            .filter(|&point| waiting[point as usize] == 0)
            .collect();
        let (mut timeline, mut done) = (timeline, 0);
        loop {
            let point = order.get(done).copied();
            let mut release = |point: u32| {
                waiting[point as usize] -= 1;
                if waiting[point as usize] == 0 {
                    order.push(point);
                }
            };
            if let Some(point) = point {
                self.successors(point, |next, _| release(next));
                done += 1;
            } else if let Some(point) = timeline.next() {
                release(point);
            } else {
                return (done == self.point_count()).then_some(order);
            }
        }
    }
}
