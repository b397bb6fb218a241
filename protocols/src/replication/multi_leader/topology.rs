//! Who sends changes to whom.
//!
//! ```text
//!   all-to-all        ring              star              tree
//!    1 ◄──► 2        1 ───► 2          2 ◄──► 1 ◄──► 3      1
//!    ▲ ╲  ╱ ▲        ▲      │                 ▲           ◄╱ ╲►
//!    │  ╳   │        │      ▼                 ▼           2   3
//!    ▼ ╱  ╲ ▼        4 ◄─── 3                 4          ◄╱
//!    3 ◄──► 4                                            4
//! ```
//!
//! In a ring or a star, one failed leader cuts others off. All-to-all survives that, but changes can overtake each other on their ways.

use std::collections::BTreeSet;

use petgraph::Direction;
use petgraph::graph::{DiGraph, NodeIndex};
use seedbed_sim::{NodeId, Span};

use super::config::Settings;

/// How leaders are connected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Shape {
    /// Each leader sends its changes to every other one.
    #[default]
    AllToAll,
    /// Each leader sends changes to the next one, and the last one to the first.
    Ring,
    /// The first leader is connected to every other one.
    Star,
    /// The first leader is the root, and every leader has two below it.
    Tree,
    /// As [`Settings::links`] say.
    Links,
}

impl Shape {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("all-to-all", Self::AllToAll),
        ("ring", Self::Ring),
        ("star", Self::Star),
        ("tree", Self::Tree),
        ("links", Self::Links),
    ];
}

/// A link between two leaders that is added or removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rewiring {
    /// When, by the clocks of both.
    pub at: Span,
    /// The leaders.
    pub between: (NodeId, NodeId),
    /// Whether it is added.
    pub is_added: bool,
}

/// The links of a cluster over time. Changes flow along the edges of the graph, whose nodes are the replicas in their order.
#[derive(Clone, Debug)]
pub struct Topology {
    /// Since when each graph holds, the first one since the beginning.
    stages: Vec<(Span, Links)>,
    /// How long a leader may be silent before the others continue without it; `None`: they never do.
    pub(super) evict_after: Option<Span>,
}

type Links = DiGraph<(), ()>;

fn index(node: NodeId) -> NodeIndex {
    NodeIndex::new(node.index())
}

fn node(index: NodeIndex) -> NodeId {
    NodeId(index.index() as u32)
}

/// Adds a link in both directions, or removes it.
fn set_link(links: &mut Links, (a, b): (NodeId, NodeId), exists: bool) {
    for (from, to) in [(index(a), index(b)), (index(b), index(a))] {
        if exists {
            links.update_edge(from, to, ());
        } else if let Some(edge) = links.find_edge(from, to) {
            links.remove_edge(edge);
        }
    }
}

/// The links at the beginning.
fn first_links(settings: &Settings) -> Links {
    let mut links = Links::new();
    for _ in &settings.follows {
        links.add_node(());
    }
    for (follower, leader) in (0..).map(NodeId).zip(&settings.follows) {
        if let Some(leader) = leader {
            links.update_edge(index(*leader), index(follower), ());
        }
    }
    let leaders: Vec<NodeId> = settings.leaders().collect();
    let mut connect = |a, b| set_link(&mut links, (a, b), true);
    match settings.topology {
        Shape::AllToAll => {
            for (place, leader) in leaders.iter().enumerate() {
                leaders[place + 1..]
                    .iter()
                    .for_each(|it| connect(*leader, *it));
            }
        }
        Shape::Star => leaders
            .iter()
            .skip(1)
            .for_each(|it| connect(leaders[0], *it)),
        Shape::Tree => {
            for (place, leader) in leaders.iter().enumerate().skip(1) {
                connect(leaders[(place - 1) / 2], *leader);
            }
        }
        Shape::Links => settings.links.iter().for_each(|(a, b)| connect(*a, *b)),
        Shape::Ring => {
            let next = leaders.iter().cycle().skip(1);
            for (leader, next) in leaders.iter().zip(next).filter(|(one, other)| one != other) {
                links.update_edge(index(*leader), index(*next), ());
            }
        }
    }
    links
}

impl Topology {
    /// The links that settings describe.
    pub fn new(settings: &Settings) -> Self {
        let mut stages = vec![(Span::ZERO, first_links(settings))];
        let mut rewire: Vec<&Rewiring> = settings.rewire.iter().collect();
        rewire.sort_by_key(|it| it.at);
        for change in rewire {
            let mut links = stages.last().expect("the first stage").1.clone();
            set_link(&mut links, change.between, change.is_added);
            stages.push((change.at, links));
        }
        Self {
            stages,
            evict_after: None,
        }
    }

    /// The links at a time.
    fn at(&self, time: Span) -> &Links {
        let count = self.stages.partition_point(|(since, _)| *since <= time);
        &self.stages[count.max(1) - 1].1
    }

    /// The next time after this one at which links change.
    pub(super) fn next_change(&self, time: Span) -> Option<Span> {
        let mut changes = self.stages.iter().map(|(since, _)| *since);
        changes.find(|since| *since > time)
    }

    fn neighbours(&self, replica: NodeId, time: Span, direction: Direction) -> BTreeSet<NodeId> {
        let neighbours = self.at(time).neighbors_directed(index(replica), direction);
        neighbours.map(node).collect()
    }

    /// The replicas to which a replica sends changes.
    pub fn receivers(&self, sender: NodeId, time: Span) -> BTreeSet<NodeId> {
        self.neighbours(sender, time, Direction::Outgoing)
    }

    /// The replicas that send changes to a replica.
    pub fn senders(&self, receiver: NodeId, time: Span) -> BTreeSet<NodeId> {
        self.neighbours(receiver, time, Direction::Incoming)
    }

    /// Whether a replica sends changes to another.
    pub(super) fn has_link(&self, sender: NodeId, receiver: NodeId, time: Span) -> bool {
        self.at(time).contains_edge(index(sender), index(receiver))
    }
}

impl PartialEq for Topology {
    fn eq(&self, other: &Self) -> bool {
        let edges = |(since, links): &(Span, Links)| {
            let mut edges: Vec<_> = links
                .edge_indices()
                .map(|it| links.edge_endpoints(it))
                .collect();
            edges.sort_unstable();
            (*since, edges)
        };
        let (own, others) = (self.stages.iter(), other.stages.iter());
        self.evict_after == other.evict_after && own.map(edges).eq(others.map(edges))
    }
}
