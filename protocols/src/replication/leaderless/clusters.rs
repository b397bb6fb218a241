//! Clusters of their own in each site, which send their writes to each other.
//!
//! ```text
//!   site eu: a ring of its own                     site us: another one
//!   client ──put x──► eu-1 ──store──► eu-2 ✓       us-2 ──store──► us-1, us-3
//!                       └────────forward x──────────►┘
//!                     eu-1 ◄──────────done────────── us-2              the write leaves the queue
//! ```
//!
//! With [`Settings::cluster_per_site`] no quorum reaches over the sea: every level counts replicas of the client's own cluster, each of which
//! has as many copies of a key as the settings say. The replica that coordinates a write sends it to one replica of each other cluster, which
//! stores it on a quorum of its own and does not send it on. Members join and leave in each cluster apart.
//!
//! What is still to be sent is kept in memory, once for each key, and sent again until it is confirmed. A crash loses the queue. So
//! replicas compare their [hash trees](super::anti_entropy) with those of the other clusters too, which brings that, and what clients have
//! coordinated themselves. Riak's replication between data centres has the same two parts, and calls them real-time and full synchronisation.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{NodeId, Span};

use super::config::Settings;
use super::coordinator::{Caller, Task};
use super::extensions::Extensions;
use super::message::{Message, Timer};
use super::node::{Cx, Handled};
use super::record::Record;
use super::replica::Replica;
use super::ring::Tokens;
use super::rings::{RingEpoch, Rings};
use crate::replication::log::Call;

/// The rings of all clusters: of one for each site, or of the only one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clusters {
    by_site: BTreeMap<u32, Arc<Rings>>,
    /// The further settings, which reach every node together with the rings.
    pub(super) extensions: Extensions,
}

impl Clusters {
    pub(super) fn new(settings: &Settings, extensions: &Extensions) -> Self {
        let tokens = Tokens::new(settings.sites.len(), settings.virtual_nodes);
        let rings = |site: Option<u32>| {
            let rings = Rings::new(settings, extensions, site, &tokens);
            (site.unwrap_or(0), Arc::new(rings))
        };
        Self {
            by_site: settings.cluster_sites().into_iter().map(rings).collect(),
            extensions: extensions.clone(),
        }
    }

    /// The rings that a site uses. One without replicas uses those of the first site.
    pub(super) fn of_site(&self, site: u32) -> &Arc<Rings> {
        let first = self.by_site.values().next();
        let own = self.by_site.get(&site).or(first);
        own.expect("a cluster has replicas")
    }

    /// All replicas of a key in all clusters, once all members have joined and left.
    pub fn replicas_of(&self, key: &[u8]) -> Vec<NodeId> {
        self.replicas_at(key, Span::MAX)
    }

    /// The same, once the changes are over that are due by a time, counted from the start of the run.
    pub fn replicas_at(&self, key: &[u8], at: Span) -> Vec<NodeId> {
        let replicas = |rings: &Arc<Rings>| {
            rings
                .planned_at(at)
                .replicas(rings.segment_of(key))
                .to_vec()
        };
        self.by_site.values().flat_map(replicas).collect()
    }
}

/// The writes that other clusters have not confirmed.
#[derive(Clone, Debug, Default)]
pub(super) struct Forwards {
    /// The latest one of each key, by the site of the cluster.
    pub(super) open: BTreeMap<(u32, Bytes), Forward>,
    /// Whether a timer for sending them again is set.
    is_timed: bool,
}

/// A write on its way to another cluster.
#[derive(Clone, Debug)]
pub(super) struct Forward {
    call: Call,
    /// Who got it last.
    pub(super) to: NodeId,
    /// How often it was sent. Each time another replica gets it.
    times: usize,
    /// The write, if this node is not a replica of the key and so does not store it.
    unstored: Option<Record>,
}

impl Replica {
    /// Sends a write to the other clusters.
    pub(super) fn forward(&mut self, key: &Bytes, record: &Record, cx: &mut Cx<'_>) {
        if !self.config.settings.cluster_per_site {
            return;
        }
        let own = self.coordinator.site;
        let clusters = Arc::clone(&self.config.clusters);
        for site in clusters.by_site.keys().filter(|it| **it != own) {
            // A number that no earlier life of this replica has used, so that a late answer confirms nothing else.
            let number = cx.random().next_u64();
            let call = Call { session: 0, number };
            let open = (*site, key.clone());
            let forward = Forward {
                call,
                to: self.id,
                times: 0,
                unstored: (!self.replicates(key)).then(|| record.clone()),
            };
            self.forwards.open.insert(open, forward);
            self.send_forward((*site, key), record.clone(), cx);
        }
        self.forward_later(cx);
    }

    fn send_forward(&mut self, (site, key): (u32, &Bytes), record: Record, cx: &mut Cx<'_>) {
        let Some(forward) = self.forwards.open.get_mut(&(site, key.clone())) else {
            return;
        };
        // Members may have changed there. Whoever it is coordinates the write.
        let rings = self.config.clusters.of_site(site);
        let ring = rings.of_reads(RingEpoch::default());
        let replicas = ring.replicas(ring.segment_of(key));
        forward.to = replicas[forward.times % replicas.len()];
        forward.times += 1;
        let (call, key) = (forward.call, key.clone());
        cx.send(forward.to, Message::Forward { call, key, record });
    }

    fn forward_later(&mut self, cx: &mut Cx<'_>) {
        if !self.forwards.is_timed && !self.forwards.open.is_empty() {
            cx.set_timer(self.config.settings.handoff_every, Timer::Forward);
            self.forwards.is_timed = true;
        }
    }

    /// Sends again what is not confirmed, as it is now.
    pub(super) fn forward_again(&mut self, cx: &mut Cx<'_>) -> Handled {
        self.forwards.is_timed = false;
        let open: Vec<(u32, Bytes)> = self.forwards.open.keys().cloned().collect();
        for (site, key) in open {
            let record = match &self.forwards.open[&(site, key.clone())].unstored {
                Some(record) => record.clone(),
                None => self.store.get(cx.disk(), &key)?,
            };
            self.send_forward((site, &key), record, cx);
        }
        self.forward_later(cx);
        Ok(())
    }

    /// Another cluster sends a write: this one stores it on as many replicas as it waits for with its own.
    pub(super) fn take_in(
        &mut self,
        (from, call): (NodeId, Call),
        (key, record): (Bytes, Record),
        cx: &mut Cx<'_>,
    ) {
        let task = Task {
            caller: Caller {
                client: from,
                call,
                then: None,
            },
            key,
            level: self.config.settings.write,
            write: Some(record),
        };
        self.coordinator.begin(task, cx);
    }

    /// Another cluster has stored a write.
    pub(super) fn on_forwarded(&mut self, call: Call) {
        self.forwards.open.retain(|_, it| it.call != call);
    }
}
