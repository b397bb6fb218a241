//! Failure detection by gossip: replicas tell each other who is up.
//!
//! ```text
//!   n0 ──n0: 17, n1: 41, n2: 9──► n2, drawn at random
//! ```
//!
//! Each replica has a *heartbeat*, a number that grows, and sends the highest one that it has heard of each replica to another one every
//! now and then. So it need not hear a replica itself to know that it is up. How long a heartbeat may take to grow is learned from how long
//! it has taken on average: news by gossip come irregularly, nearly as in a Poisson process, where a silence of phi · ln 10 averages is
//! one that happens once in 10^phi times. After that the replica counts as down. Cassandra decides so too, and also at a phi of 8.
//!
//! What follows from that:
//!
//! - A coordinator that can't reach its level fails at once, with *unavailable* instead of a timeout, and the write has no effect.
//! - Reads that ask only enough replicas ask those that are up.
//! - With sloppy quorums, another node stands in for a replica that is down from the beginning.
//! - The hint window counts from a replica's last heartbeat.
//!
//! A replica may be taken for down and be up, and the other way round. Neither is dangerous: quorums decide, whoever is thought to be up.
//!
//! Heartbeats begin with the time of a replica's clock, so that it need not remember the last one. Whose clock is set back far while it is
//! down counts as down until its clock has caught up, as in Cassandra.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use seedbed_sim::{LocalInstant, NodeId, Span};

use super::message::{Message, Timer};
use super::node::Cx;
use super::note::Note;
use super::replica::Replica;

/// What a replica knows of another.
#[derive(Clone, Debug)]
pub(super) struct Heard {
    heartbeat: u64,
    /// When the heartbeat last grew.
    pub(super) at: LocalInstant,
    /// How long it took to grow, the latest times.
    intervals: VecDeque<Span>,
}

/// From how many intervals the average is taken.
const INTERVALS_MAX: usize = 200;

impl Heard {
    /// Nothing yet. Until it is known better, heartbeats come half as often as they are sent.
    fn nothing(now: LocalInstant, every: Span) -> Self {
        Self {
            heartbeat: 0,
            at: now,
            intervals: VecDeque::from([every.saturating_mul(2)]),
        }
    }

    /// How long it may be silent.
    fn patience(&self, phi: u32) -> Span {
        let sum: u128 = self
            .intervals
            .iter()
            .map(|it| u128::from(it.as_nanos()))
            .sum();
        let average = sum / self.intervals.len() as u128;
        // ln 10, in thousandths.
        let nanos = average * u128::from(phi) * 2_303 / 1_000;
        Span::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

/// What a replica has heard of the others.
pub(super) type Rumours = BTreeMap<NodeId, Heard>;

impl Replica {
    /// Notes who is silent for too long, and tells another replica of all heartbeats.
    pub(super) fn gossip(&mut self, cx: &mut Cx<'_>) {
        let Some(every) = self.config.settings.gossip_every else {
            return;
        };
        cx.set_timer(every, Timer::Gossip);
        let now = cx.clock();
        let others = self.rings.nodes.iter().copied();
        let others: Vec<NodeId> = others.filter(|it| *it != self.id).collect();
        for node in &others {
            let heard = self.rumours.entry(*node);
            let heard = heard.or_insert_with(|| Heard::nothing(now, every));
            let is_silent = now.since(heard.at) > heard.patience(self.config.settings.phi);
            if is_silent && self.coordinator.down.insert(*node) {
                cx.note(Note::Suspects(*node));
            }
        }
        self.heartbeat = cx.wall_clock().as_nanos().max(self.heartbeat + 1);
        let known = self.rumours.iter().map(|(node, it)| (*node, it.heartbeat));
        let all: Arc<[_]> = known.chain([(self.id, self.heartbeat)]).collect();
        if let Some(peer) = cx.random().pick(&others) {
            cx.send(*peer, Message::Gossip(all));
        }
    }

    pub(super) fn on_gossip(&mut self, heartbeats: &[(NodeId, u64)], cx: &mut Cx<'_>) {
        let now = cx.clock();
        for (node, heartbeat) in heartbeats {
            let Some(heard) = self.rumours.get_mut(node) else {
                continue;
            };
            if *heartbeat > heard.heartbeat {
                // The first one says nothing of how often they come.
                if heard.heartbeat > 0 {
                    heard.intervals.push_front(now.since(heard.at));
                    heard.intervals.truncate(INTERVALS_MAX);
                }
                (heard.heartbeat, heard.at) = (*heartbeat, now);
                if self.coordinator.down.remove(node) {
                    cx.note(Note::HearsAgain(*node));
                }
            }
        }
    }
}
