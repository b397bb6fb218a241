//! How far a coordinator's requests have got, for observers of a run.
//!
//! Messages show most of a request. They do not show its level, the moment at which the level is met, or the coordinator's own answer,
//! which never crosses the network. An observer reads those here after each handler.

use bytes::Bytes;
use seedbed_sim::NodeId;

use super::config::Hints;
use super::coordinator::{Coordinator, Request, Stage};
use super::node::Node;
use super::record::Record;
use super::ring::KeyHash;
use crate::kv::Level;
use crate::replication::log::Call;

/// A request that a node coordinates, or has just finished.
#[derive(Clone, Copy, Debug)]
pub struct RequestProgress<'a> {
    coordinator: &'a Coordinator,
    request: &'a Request,
    is_over: bool,
}

/// A node that was asked, and its response so far.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct ReplicaProgress<'a> {
    /// The node.
    pub node: NodeId,
    /// The replica that it answers for: itself, unless it is a stand-in.
    pub replica: NodeId,
    /// Whether it has answered.
    pub has_answered: bool,
    /// Its answer to a read, once that is known.
    pub record: Option<&'a Record>,
    /// Whether it has stored what the request sent, which for a read is the repair.
    pub has_stored: bool,
}

/// The replicas of a key, and how many of them requests wait for by default.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct QuorumSizes {
    /// The n replicas.
    pub replicas: Vec<NodeId>,
    /// The number w, and the name of its level.
    pub write: (usize, String),
    /// The number r, and the name of its level.
    pub read: (usize, String),
    /// Which reads are certain to ask a replica that has an acknowledged write.
    pub overlap: Overlap,
}

/// Which reads share a replica with every acknowledged write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Overlap {
    /// All reads.
    Always,
    /// All reads, unless stand-ins have answered for replicas.
    UnlessSloppy,
    /// Reads in the site of the write.
    WithinSite,
    /// A read may miss a write.
    NotGuaranteed,
}

impl Node {
    fn coordinator(&self) -> &Coordinator {
        match self {
            Self::Replica(replica) => &replica.coordinator,
            Self::Client(client) => &client.coordinator,
        }
    }

    /// The requests that it has finished last, then those that are open.
    pub fn requests(&self) -> impl Iterator<Item = RequestProgress<'_>> {
        let coordinator = self.coordinator();
        let finished = coordinator.finished.iter().map(|it| (it, true));
        let open = coordinator.requests.iter().map(|it| (it, false));
        finished
            .chain(open)
            .map(move |(request, is_over)| RequestProgress {
                coordinator,
                request,
                is_over,
            })
    }

    /// The replicas that reads ask at a position of the ring, as far as this node knows. The first replica comes first.
    pub fn replicas_at(&self, position: u64) -> &[NodeId] {
        let coordinator = self.coordinator();
        let ring = coordinator.rings.of_reads(coordinator.epoch);
        ring.replicas(ring.segment_at(KeyHash(position)))
    }

    /// The quorums of a key, for requests that this node coordinates.
    pub fn quorum_sizes(&self, key: &[u8]) -> QuorumSizes {
        let coordinator = self.coordinator();
        let settings = &coordinator.settings;
        let replicas = self.replicas_at(ring_position(key));
        let size = |level| {
            let needed = coordinator.needed(level, coordinator.site, replicas, |_| true);
            (needed, level.to_string())
        };
        let overlaps = |write_site, read_site| {
            let overlaps_among = |is_among: &dyn Fn(NodeId) -> bool| {
                coordinator.needed(settings.write, write_site, replicas, is_among)
                    + coordinator.needed(settings.read, read_site, replicas, is_among)
                    > replicas.iter().filter(|it| is_among(**it)).count()
            };
            overlaps_among(&|_| true)
                || [write_site, read_site]
                    .iter()
                    .any(|site| overlaps_among(&|it| settings.site_of(it) == *site))
        };
        let here = coordinator.site;
        let elsewhere = settings.sites.iter().find(|it| **it != here);
        let overlap = if !overlaps(here, here) {
            Overlap::NotGuaranteed
        } else if elsewhere.is_some_and(|it| settings.cluster_per_site || !overlaps(here, *it)) {
            Overlap::WithinSite
        } else if settings.hints == Hints::Sloppy || settings.write == Level::Any {
            Overlap::UnlessSloppy
        } else {
            Overlap::Always
        };
        QuorumSizes {
            replicas: replicas.to_vec(),
            write: size(settings.write),
            read: size(settings.read),
            overlap,
        }
    }
}

/// The position of a key on the ring.
pub fn ring_position(key: &[u8]) -> u64 {
    KeyHash::of(key).0
}

impl Coordinator {
    /// How many of the replicas for which `is_among` holds must answer, if all other replicas do.
    fn needed(
        &self,
        level: Level,
        site: u32,
        replicas: &[NodeId],
        is_among: impl Fn(NodeId) -> bool,
    ) -> usize {
        let mut spared = Vec::new();
        let mut needed = 0;
        for replica in replicas.iter().filter(|it| is_among(**it)) {
            spared.push(*replica);
            let answers = |it| !spared.contains(&it);
            if !self.settings.is_enough(level, site, replicas, answers) {
                spared.pop();
                needed += 1;
            }
        }
        needed
    }
}

impl<'a> RequestProgress<'a> {
    /// The number by which messages refer to it. Each request of a node's life has a higher one than the last.
    pub fn number(self) -> u64 {
        self.request.number
    }

    /// The key.
    pub fn key(self) -> &'a Bytes {
        &self.request.task.key
    }

    /// The record that it writes; `None` for a read.
    pub fn written(self) -> Option<&'a Record> {
        self.request.task.write.as_ref()
    }

    /// The node that waits for the result, and its call. It is a client, or a replica of another cluster.
    pub fn caller(self) -> (NodeId, Call) {
        let caller = &self.request.task.caller;
        (caller.client, caller.call)
    }

    /// The replicas of its key.
    pub fn replicas(self) -> Vec<NodeId> {
        let Coordinator { rings, epoch, .. } = self.coordinator;
        let segment = rings.segment_of(self.key());
        match self.written() {
            Some(_) => rings.replicas(*epoch, segment).into_owned(),
            None => rings.of_reads(*epoch).replicas(segment).to_vec(),
        }
    }

    /// How many replicas must answer.
    pub fn needed(self) -> usize {
        let (coordinator, level) = (self.coordinator, self.request.task.level);
        coordinator.needed(level, coordinator.site, &self.replicas(), |_| true)
    }

    /// The name of its level.
    pub fn level(self) -> String {
        self.request.task.level.to_string()
    }

    /// The nodes that were asked, in order.
    pub fn asked(self) -> impl Iterator<Item = ReplicaProgress<'a>> {
        self.request.asked.iter().map(|it| ReplicaProgress {
            node: it.node,
            replica: it.replica,
            has_answered: it.answered_at.is_some(),
            record: it.record.as_ref(),
            has_stored: it.is_current,
        })
    }

    /// Whether enough replicas have answered.
    pub fn is_met(self) -> bool {
        self.request.stage != Stage::Waiting
    }

    /// Whether it has succeeded. A read with blocking repair succeeds some time after its level is met.
    pub fn has_succeeded(self) -> bool {
        self.request.stage == Stage::Answered
    }

    /// Whether the coordinator has stopped waiting for answers.
    pub fn is_over(self) -> bool {
        self.is_over
    }

    /// The record that a read returns, given the answers so far.
    pub fn result(self) -> Record {
        let repaired = self.request.repaired.clone();
        repaired.unwrap_or_else(|| self.request.merged(self.coordinator.settings.conflicts))
    }
}

impl Record {
    /// Whether it has every version of `other`, or a later one.
    pub fn includes(&self, other: &Self) -> bool {
        self == other || self.covers_versions(other)
    }

    /// Whether a replica with this record would answer a read with this digest.
    pub fn has_digest(&self, digest: u64) -> bool {
        self.digest() == digest
    }

    /// Whether its value was deleted, and only a tombstone is left.
    pub fn is_deleted(&self) -> bool {
        self.deleted_at().is_some()
    }
}
