//! Eviction: with synchronous detection, a majority of the leaders continues without one that is silent.
//!
//! ```text
//!   member ── silent for longer than the timeout ──► evicted ── is heard again, and has caught up ──► member
//! ```
//!
//! Every leader sends its regular report to every other, and keeps its own list of members. A [claim](super::claims) needs a grant
//! from each member, and the members must be a majority of all leaders: the *primary component*. A leader outside it refuses writes.
//!
//! # Safety
//!
//! The lists may differ, and may be wrong, because safety does not depend on them. Two majorities share a leader, and that leader
//! grants a key to the second writer only after it has applied the first write, and only if the second writer has seen that write.
//! This needs three rules that a cluster without eviction can do without, because there the first writer is always asked:
//!
//! 1. A grant is durable before its verdict is sent, and it never expires ([`grants`](super::grants)).
//! 2. A leader makes a change durable before it sends or reports it. A write therefore cannot survive elsewhere after its own leader
//!    has forgotten it, and a report is never taken back.
//! 3. A grant ends when its claim is abandoned, or when the write has arrived. If neither happens, the granting leader repeats its
//!    verdict. The claiming leader then waits for a report that covers everything it has applied, and answers with a release.
//!
//! # What real systems do
//!
//! Galera's nodes agree on each new membership, and measure the majority against the previous primary component, so a cluster can
//! shrink step by step. They replicate the write itself before they certify it, so the survivors can finish what an evicted node began.
//! Here a key stays locked if its writer was evicted in the middle of a claim, until that leader is back.

use std::collections::BTreeMap;

use seedbed_sim::{Halt, LocalInstant, NodeId, Span};

use super::config::{Detection, ReplicaConfig};
use super::grants::Grants;
use super::message::Message;
use super::neighbours::now;
use super::node::{Cx, Handled};
use super::replica::Replica;
use super::store::Store;
use crate::replication::vocabulary::amount;
use crate::versioning::VersionVector;

/// The state of a leader in a cluster that evicts.
#[derive(Clone, Debug)]
pub(super) struct Eviction {
    timeout: Span,
    /// The other leaders.
    peers: BTreeMap<NodeId, Peer>,
    pub(super) grants: Grants,
    /// Finished claims whose grants another leader still holds, and the changes that it must report before they are released.
    releases: BTreeMap<(NodeId, u64), VersionVector>,
}

#[derive(Clone, Debug)]
struct Peer {
    last_heard: LocalInstant,
    standing: Standing,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Standing {
    Member,
    Evicted,
    /// It was evicted and has been heard since. It is a member again once it reports these changes.
    Joining(VersionVector),
}

impl Eviction {
    /// `None` for a follower, and in a cluster that does not evict.
    pub(super) fn boot(
        config: &ReplicaConfig,
        store: &mut Store,
        cx: &mut Cx<'_>,
    ) -> Result<Option<Self>, Halt> {
        let (settings, id) = (&config.settings, cx.node());
        let claims =
            settings.detection == Detection::Synchronous && settings.follows[id.index()].is_none();
        let Some(timeout) = config.topology.evict_after.filter(|_| claims) else {
            return Ok(None);
        };
        // A restart without a crash keeps writes that were never synced.
        store.sync(cx.disk())?;
        let peer = Peer {
            last_heard: cx.clock(),
            standing: Standing::Member,
        };
        let others = settings.leaders().filter(|it| *it != id);
        Ok(Some(Self {
            timeout,
            peers: others.map(|id| (id, peer.clone())).collect(),
            grants: Grants::recover(store, cx.disk())?,
            releases: BTreeMap::new(),
        }))
    }

    /// The other leaders that are not members.
    pub(super) fn evicted(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.peers.keys().copied().filter(|it| !self.is_member(*it))
    }

    pub(super) fn is_member(&self, leader: NodeId) -> bool {
        let peer = self.peers.get(&leader);
        peer.is_some_and(|it| it.standing == Standing::Member)
    }

    /// Whether this leader and `others` more are a majority of all leaders.
    pub(super) fn is_majority_with(&self, others: usize) -> bool {
        2 * (others + 1) > self.peers.len() + 1
    }

    /// Whether this leader is in the primary component.
    pub(super) fn is_primary(&self) -> bool {
        self.is_majority_with(self.peers.len() - self.evicted().count())
    }

    /// Any message is a sign of life.
    pub(super) fn hear(&mut self, from: NodeId, now: LocalInstant) {
        if let Some(peer) = self.peers.get_mut(&from) {
            peer.last_heard = now;
        }
    }

    /// Another leader holds a grant for a claim that has ended. `applied` includes the claim's write, if there was one.
    pub(super) fn release_later(&mut self, holder: NodeId, number: u64, applied: &VersionVector) {
        let release = self.releases.entry((holder, number));
        release.or_insert_with(|| applied.clone());
    }

    /// Another leader reports the changes `seen`, while this one has `applied`.
    pub(super) fn on_report(
        &mut self,
        from: NodeId,
        seen: &VersionVector,
        applied: &VersionVector,
        cx: &mut Cx<'_>,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else {
            return;
        };
        // The target stays fixed, or a busy cluster would always be ahead of the report.
        if peer.standing == Standing::Evicted {
            peer.standing = Standing::Joining(applied.clone());
        }
        if matches!(&peer.standing, Standing::Joining(target) if seen.dominates(target)) {
            peer.standing = Standing::Member;
        }
        self.releases.retain(|&(holder, number), needed| {
            let is_due = holder == from && seen.dominates(needed);
            if is_due {
                cx.send(holder, Message::Release { number });
            }
            !is_due
        });
    }
}

impl Replica {
    /// Runs with each regular report: evicts silent leaders, and asks about grants that are still held.
    pub(super) fn watch_leaders(&mut self, cx: &mut Cx<'_>) -> Handled {
        let Some(eviction) = &mut self.eviction else {
            return Ok(());
        };
        for (id, peer) in &mut eviction.peers {
            if cx.clock().since(peer.last_heard) > eviction.timeout {
                peer.standing = Standing::Evicted;
            }
            // Leaders that send changes to this one get a report anyway.
            if !self.config.topology.has_link(*id, self.id, now(cx)) {
                let seen = self.store.seen.clone();
                cx.send(*id, Message::Report { seen, asks: false });
            }
        }
        for (claimant, number) in eviction.grants.claims() {
            let is_granted = true;
            cx.send(claimant, Message::Verdict { number, is_granted });
        }
        self.stop_waiting_for_evicted(cx)
    }

    /// What views say about a leader that has evicted others.
    pub(super) fn eviction_status(&self) -> Option<String> {
        let eviction = self.eviction.as_ref()?;
        match eviction.evicted().count() as u64 {
            0 => None,
            _ if !eviction.is_primary() => Some("has no majority".to_owned()),
            count => {
                let leaders = amount(count, "leader");
                Some(format!("has evicted {leaders}"))
            }
        }
    }
}
