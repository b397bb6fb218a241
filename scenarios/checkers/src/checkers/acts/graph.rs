//! The precedence graph of operations, and the search for cycles in it.

use std::collections::VecDeque;

use petgraph::Direction;
use petgraph::graph::{DiGraph, NodeIndex};
use seedbed_ordered::SortedSet;

use super::{ActId, Acts};

/// The reason why one operation precedes another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Why {
    /// The operations are in session order.
    Session,
    /// The later operation read the value that the earlier one wrote.
    Read,
    /// Both operations write the same key, and the given read knew of the earlier write but
    /// returned the later write's value.
    Known(ActId),
    /// The edge leads to an auxiliary node (a *knot*) that represents a group of operations,
    /// including the earlier one.
    Knot,
}

/// One step of a cycle, consisting of an operation and the reason why it precedes the next.
pub(crate) type Step = (ActId, Why);

/// A directed graph of the precedence relation between operations.
pub(crate) struct Graph {
    graph: DiGraph<(), Why>,
}

impl Graph {
    /// Creates a graph with edges for session order. Each read for which `with_reads` returns
    /// `true` also gets an edge from the write that it observed.
    pub(crate) fn new(acts: &Acts, with_reads: impl Fn(ActId) -> bool) -> Self {
        let mut graph = DiGraph::with_capacity(acts.all.len(), acts.all.len() * 2);
        for _ in &acts.all {
            graph.add_node(());
        }
        for (id, act) in acts.all.iter().enumerate() {
            for &earlier in &act.after {
                graph.add_edge(node(earlier), node(id), Why::Session);
            }
            if let Some(write) = act.source().filter(|_| with_reads(id)) {
                graph.add_edge(node(write), node(id), Why::Read);
            }
        }
        Self { graph }
    }

    /// Adds an edge from `earlier` to `later`.
    pub(crate) fn add(&mut self, earlier: ActId, later: ActId, why: Why) {
        self.graph.add_edge(node(earlier), node(later), why);
    }

    /// Adds a knot, which is an auxiliary node that represents all of its predecessors.
    pub(crate) fn knot(&mut self) -> ActId {
        self.graph.add_node(()).index()
    }

    /// Returns the operations in topological order, or a short cycle if there is no such order.
    pub(crate) fn order(&self) -> Result<Vec<ActId>, Vec<Step>> {
        match petgraph::algo::toposort(&self.graph, None) {
            Ok(order) => Ok(order.into_iter().map(NodeIndex::index).collect()),
            Err(cycle) => Err(self.cycle_through(cycle.node_id().index())),
        }
    }

    /// Returns a shortest cycle through `act`, which must lie on a cycle.
    fn cycle_through(&self, act: ActId) -> Vec<Step> {
        let first = self.graph.edges(node(act)).find(|edge| {
            use petgraph::visit::EdgeRef;
            edge.target() == edge.source()
        });
        if let Some(edge) = first {
            return vec![(act, *edge.weight())];
        }
        self.path(act, act).expect("the act lies on a cycle")
    }

    /// Returns the steps of a shortest path from `from` to `to`. The last step is the one that
    /// leads to `to`.
    pub(crate) fn path(&self, from: ActId, to: ActId) -> Option<Vec<Step>> {
        use petgraph::visit::EdgeRef;
        // Search backwards, so that each node records its next step.
        let mut next: Vec<Option<(ActId, Why)>> = vec![None; self.graph.node_count()];
        let mut queue = VecDeque::from([to]);
        'search: while let Some(act) = queue.pop_front() {
            for edge in self.graph.edges_directed(node(act), Direction::Incoming) {
                let earlier = edge.source().index();
                if next[earlier].is_none() {
                    next[earlier] = Some((act, *edge.weight()));
                    queue.push_back(earlier);
                    if earlier == from {
                        break 'search;
                    }
                }
            }
        }
        let mut steps = Vec::new();
        let mut act = from;
        loop {
            let (later, why) = next[act]?;
            steps.push((act, why));
            act = later;
            if act == to {
                return Some(steps);
            }
        }
    }
}

/// Shortens a path by omitting the intermediate operations within a session.
pub(crate) fn shortened(steps: &[Step]) -> Vec<Step> {
    // Replace the steps through an auxiliary node with a single step, which takes its reason from
    // the edge that leaves that node.
    let mut untied: Vec<Step> = Vec::new();
    let begin = (0..steps.len()).find(|&index| {
        let before = (index + steps.len() - 1) % steps.len();
        steps[before].1 != Why::Knot
    });
    let mut pending: Option<ActId> = None;
    for &(act, why) in steps
        .iter()
        .cycle()
        .skip(begin.unwrap_or(0))
        .take(steps.len())
    {
        match why {
            Why::Knot => pending = pending.or(Some(act)),
            _ => untied.push((pending.take().unwrap_or(act), why)),
        }
    }
    let mut short: Vec<Step> = Vec::new();
    for &(act, why) in &untied {
        match (short.last(), why) {
            (Some((_, Why::Session)), Why::Session) => {}
            _ => short.push((act, why)),
        }
    }
    if short.len() > 1 && short[0].1 == Why::Session && short[short.len() - 1].1 == Why::Session {
        short.remove(0);
    }
    short
}

/// Returns the operations on a cycle, together with the reads that justify its steps.
pub(crate) fn acts_on(steps: &[Step]) -> SortedSet<ActId> {
    let reads = steps.iter().filter_map(|(_, why)| match why {
        Why::Known(read) => Some(*read),
        Why::Session | Why::Read | Why::Knot => None,
    });
    steps.iter().map(|(act, _)| *act).chain(reads).collect()
}

fn node(act: ActId) -> NodeIndex {
    NodeIndex::new(act)
}
