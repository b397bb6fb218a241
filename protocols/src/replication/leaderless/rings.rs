//! The rings that a cluster has one after the other, while members join and leave.
//!
//! A change gives some segments of the ring to other replicas, in three steps:
//!
//! | step | reads ask | writes go to | it ends when |
//! |---|---|---|---|
//! | copying | the old replicas | both | the new replicas have what a majority of the old ones had |
//! | moved | the new replicas | both | a majority of both knows |
//! | settled | the new replicas | the new replicas | everyone knows |
//!
//! Every step has a number, the *epoch* of the ring, which requests carry. A replica refuses requests of earlier epochs. A step
//! begins when a majority of the replicas of each key, old and new, have taken the one before, so coordinators that are two steps
//! apart never both get their quorums. Quorums of neighbouring steps overlap.
//!
//! A new replication factor skips the first two steps. Nothing is copied, so quorums before and after it need not overlap until a repair.

use std::borrow::Cow;

use seedbed_sim::{NodeId, Span};

use super::config::Settings;
use super::extensions::Extensions;
use super::layout::{Layout, Layouts, Transition};
use super::ring::{KeyHash, Ring, Segment, Tokens};

/// A replica that joins or leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    /// When, counted from the beginning of the run. It waits for the change before it.
    pub at: Span,
    /// The replica.
    pub node: NodeId,
    /// Whether it joins.
    pub joins: bool,
}

/// How many steps the ring has taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RingEpoch(pub u32);

/// The steps of a change. See the [module](self).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Copying,
    Moved,
    Settled,
}

impl RingEpoch {
    /// The epoch before the change of this number.
    pub(super) fn before(change: u32) -> Self {
        Self(change * 3)
    }

    pub(super) fn next(self) -> Self {
        Self(self.0 + 1)
    }

    pub(super) fn step(self) -> Step {
        match self.0 % 3 {
            0 => Step::Settled,
            1 => Step::Copying,
            _ => Step::Moved,
        }
    }

    /// How many changes are over.
    fn changes(self) -> usize {
        (self.0 / 3) as usize
    }
}

/// Which replicas are members before the first change, and after each. One that joins is no member before.
pub fn members(changes: &[Change], replicas: usize) -> Vec<Vec<bool>> {
    let first_change = |node| changes.iter().find(|it| it.node == node);
    let is_first = |node| first_change(node).is_none_or(|it| !it.joins);
    let first = (0..replicas as u32).map(NodeId).map(is_first);
    let mut all: Vec<Vec<bool>> = vec![first.collect()];
    for change in changes {
        let mut members = all[all.len() - 1].clone();
        members[change.node.index()] = change.joins;
        all.push(members);
    }
    all
}

/// The replicas of a segment on some rings, without repeats.
pub(super) fn replicas_on(rings: &[Ring], segment: Segment) -> Cow<'_, [NodeId]> {
    if let [ring] = rings {
        return Cow::Borrowed(ring.replicas(segment));
    }
    let mut all = Vec::new();
    for replica in rings.iter().flat_map(|ring| ring.replicas(segment)) {
        if !all.contains(replica) {
            all.push(*replica);
        }
    }
    Cow::Owned(all)
}

/// All rings of a cluster, and who sees each change through.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rings {
    /// Before the first change, and after each.
    rings: Vec<Ring>,
    /// All replicas that are members at any time.
    pub(super) nodes: Vec<NodeId>,
    pub(super) transitions: Vec<Transition>,
    leaders: Vec<NodeId>,
}

impl Rings {
    /// The rings of a cluster with these settings, which has the replicas of one site or of all.
    ///
    /// # Panics
    /// If keys are left without a replica.
    pub(super) fn new(
        settings: &Settings,
        extensions: &Extensions,
        site: Option<u32>,
        tokens: &Tokens,
    ) -> Self {
        let sites = &settings.sites;
        let nodes = (0..sites.len() as u32).map(NodeId);
        let nodes = nodes.filter(|it| site.is_none_or(|site| settings.site_of(*it) == site));
        let Layouts {
            layouts,
            transitions,
        } = Layouts::new(settings, extensions, site);
        let ring = |layout| Ring::of_layout(tokens.clone(), sites, layout);
        let leader = |(transition, layout): (&Transition, &Layout)| match transition {
            Transition::Membership(change) if change.joins => change.node,
            _ => layout.holders(sites).next().expect("a key has replicas"),
        };
        Self {
            rings: layouts.iter().map(ring).collect(),
            leaders: transitions.iter().zip(&layouts[1..]).map(leader).collect(),
            nodes: nodes.collect(),
            transitions,
        }
    }

    /// The segment of a key: the same on all rings.
    pub fn segment_of(&self, key: &[u8]) -> Segment {
        self.rings[0].segment_of(key)
    }

    pub(super) fn segment_at(&self, key_hash: KeyHash) -> Segment {
        self.rings[0].segment_at(key_hash)
    }

    /// The ring after all changes.
    pub fn last(&self) -> &Ring {
        self.rings.last().expect("there is one")
    }

    /// The ring after the changes that are due by a time, counted from the start of the run.
    pub(super) fn planned_at(&self, at: Span) -> &Ring {
        &self.rings[self
            .transitions
            .iter()
            .take_while(|it| it.at() <= at)
            .count()]
    }

    /// The ring on which a client looks for a coordinator. Like a driver that follows schema changes, it knows of a new replication factor in time.
    pub(super) fn of_routing(&self, epoch: RingEpoch, now: Span) -> &Ring {
        let is_due = |it: &&Transition| matches!(it, Transition::Replication(at) if *at <= now);
        match self.transitions[epoch.changes()..]
            .iter()
            .take_while(is_due)
            .count()
        {
            0 => self.of_reads(epoch),
            due => &self.rings[epoch.changes() + due],
        }
    }

    /// The ring whose replicas answer reads.
    pub(super) fn of_reads(&self, epoch: RingEpoch) -> &Ring {
        let has_moved = epoch.step() == Step::Moved;
        &self.rings[epoch.changes() + usize::from(has_moved)]
    }

    /// The rings whose replicas store writes.
    pub(super) fn of_writes(&self, epoch: RingEpoch) -> &[Ring] {
        let first = epoch.changes();
        let is_settled = epoch.step() == Step::Settled;
        &self.rings[first..=first + usize::from(!is_settled)]
    }

    /// Who stores writes to a segment.
    pub(super) fn replicas(&self, epoch: RingEpoch, segment: Segment) -> Cow<'_, [NodeId]> {
        replicas_on(self.of_writes(epoch), segment)
    }

    /// The segments that a node stores.
    pub(super) fn segments_of(
        &self,
        epoch: RingEpoch,
        node: NodeId,
    ) -> impl Iterator<Item = Segment> + '_ {
        let rings = self.of_writes(epoch).iter();
        let mut segments: Vec<Segment> = rings.flat_map(|it| it.segments_of(node)).collect();
        segments.sort_unstable();
        segments.dedup();
        segments.into_iter()
    }

    /// The segments that a node gets in a change, each with its old replicas: first those that give it away, which may have writes that
    /// nobody else has.
    pub(super) fn gains(&self, epoch: RingEpoch, node: NodeId) -> Vec<(Segment, Vec<NodeId>)> {
        let [old, new] = self.of_writes(epoch) else {
            return Vec::new();
        };
        let is_gain = |it: &Segment| !old.replicas(*it).contains(&node);
        let gain = |segment| {
            let mut sources = old.replicas(segment).to_vec();
            sources.sort_by_key(|it| new.replicas(segment).contains(it));
            (segment, sources)
        };
        new.segments_of(node).filter(is_gain).map(gain).collect()
    }

    /// Whether a majority of the replicas of each segment, old and new, are among some nodes.
    pub(super) fn is_majority(&self, epoch: RingEpoch, is_one: impl Fn(NodeId) -> bool) -> bool {
        let holds = |ring: &Ring, segment| {
            let replicas = ring.replicas(segment);
            replicas.iter().filter(|it| is_one(**it)).count() > replicas.len() / 2
        };
        let mut rings = self.of_writes(epoch).iter();
        rings.all(|ring| ring.segments().all(|segment| holds(ring, segment)))
    }

    /// Who sees the change through that an epoch belongs to: a replica that joins does it itself.
    pub(super) fn leader(&self, epoch: RingEpoch) -> Option<NodeId> {
        let change = (epoch.0.checked_sub(1)? / 3) as usize;
        self.leaders.get(change).copied()
    }
}
