//! What a member of a group that may get another leader keeps, whatever its role: its epoch and vote, and when it has heard of whom.

use std::collections::BTreeSet;
use std::sync::Arc;

use seedbed_sim::{Halt, LocalInstant, NodeId, Span, TimerHandle};

use super::Cx;
use super::config::{Part, ReplicaConfig};
use super::detector::Detector;
use super::handover::Handover;
use super::message::Timer;
use super::options::Reads;
use super::reign::Reign;
use crate::replication::log::Epoch;

/// What a member of a group that elects its leader keeps besides what replicas have.
#[derive(Clone, Debug)]
pub(super) struct Member {
    pub(super) peers: Arc<[NodeId]>,
    /// How long a leader may be silent; `None`: that is for an [arbiter](super::arbiter) to know.
    pub(super) timeout: Option<Span>,
    pub(super) detector: Detector,
    pub(super) reign: Reign,
    /// What it keeps while it hands over.
    pub(super) handover: Option<Handover>,
    /// When it last heard of a leader, or had a reason to wait for one; `None`: it stands first in a new group.
    heard_at: Option<LocalInstant>,
    /// Where leaders have leases: when it last said that it follows, or may have, before a crash.
    lease_granted_at: Option<LocalInstant>,
    has_leases: bool,
    /// Whether it may stand at all.
    may_lead: bool,
    /// Whether it asks before it stands.
    pub(super) uses_pre_vote: bool,
    /// Who would vote for it in the next epoch, since it last asked; itself with them.
    pub(super) pre_votes: BTreeSet<NodeId>,
    pub(super) timer: Option<TimerHandle>,
}

/// A replica without a leader.
#[derive(Clone, Debug, Default)]
pub(super) struct Unled {
    /// Who has voted for it, where it stands for election.
    pub(super) votes: Option<BTreeSet<NodeId>>,
    /// It has told an [arbiter](super::arbiter) how its log ends, and may be appointed.
    pub(super) is_candidate: bool,
}

impl Unled {
    /// One short line on what it is doing.
    pub(super) fn doing(&self, epoch: Epoch) -> String {
        match &self.votes {
            None => "has no leader".to_owned(),
            Some(votes) => format!("candidate in epoch {epoch}; votes so far: {}", votes.len()),
        }
    }
}

impl Member {
    /// Recovers what it must not forget. What a crash has left of a rewinding is brought to its end by the caller, if
    /// [`Reign::rebuilds`].
    pub(super) fn boot(
        (peers, stands_first): (&Arc<[NodeId]>, bool),
        config: &ReplicaConfig,
        cx: &mut Cx<'_>,
    ) -> Result<Self, Halt> {
        let reign = Reign::open(cx.disk(), config.settings.planted)?;
        let timeout = config.settings.election.map(|it| it.timeout);
        let is_new = reign.epoch() == Epoch::default();
        let is_first = stands_first && is_new;
        let has_leases = config.settings.reads == Reads::Lease;
        let may_have_given = has_leases && !is_new;
        Ok(Self {
            peers: Arc::clone(peers),
            timeout,
            detector: Detector::new(
                timeout.unwrap_or_default(),
                config.settings.phi,
                config.settings.heartbeat,
            ),
            reign,
            handover: None,
            heard_at: (!is_first).then(|| cx.clock()),
            lease_granted_at: may_have_given.then(|| cx.clock()),
            has_leases,
            may_lead: !config.settings.never_lead.contains(&cx.node()),
            uses_pre_vote: config.settings.election.is_some_and(|it| it.pre_vote),
            pre_votes: BTreeSet::new(),
            timer: None,
        })
    }

    pub(super) fn reign(&mut self) -> &mut Reign {
        &mut self.reign
    }

    pub(super) fn peers(&self) -> &Arc<[NodeId]> {
        &self.peers
    }

    /// How many members, this one with them, are more than half.
    pub(super) fn majority(&self) -> usize {
        let members = self.peers.len() + 1;
        members / 2 + 1
    }

    pub(super) fn hears(&mut self, cx: &Cx<'_>) {
        self.heard_at = Some(cx.clock());
        self.pre_votes.clear();
    }

    /// Hears the leader that it follows already. One that ships entries is heard more often than it need be: what comes sooner
    /// than a heartbeat says nothing about how long the next silence may be.
    pub(super) fn hears_again(&mut self, heartbeat: Span, cx: &Cx<'_>) {
        if let Some(at) = self.heard_at {
            let after = cx.clock().since(at);
            self.detector.beats(after.max(heartbeat));
        }
    }

    /// It says to its leader that it follows, and with leases elects nobody else for a timeout.
    pub(super) fn grant_lease(&mut self, cx: &Cx<'_>) {
        self.lease_granted_at = self.has_leases.then(|| cx.clock());
    }

    pub(super) fn is_bound_by_lease(&self, cx: &Cx<'_>) -> bool {
        let timeout = self.timeout.unwrap_or_default();
        self.lease_granted_at
            .is_some_and(|at| cx.clock().since(at) < timeout)
    }

    pub(super) fn is_led(&self, cx: &Cx<'_>) -> bool {
        let patience = self.timeout.map(|_| self.detector.patience());
        let hears = |at: LocalInstant| patience.is_none_or(|it| cx.clock().since(at) < it);
        self.heard_at.is_some_and(hears)
    }

    /// Sets the timer for the next look at how long the leader has been silent.
    pub(super) fn watch(&mut self, cx: &mut Cx<'_>) {
        self.watch_since(self.heard_at, cx);
    }

    /// The same as if the leader had been heard then; `None`: it is time now.
    pub(super) fn watch_since(&mut self, heard_at: Option<LocalInstant>, cx: &mut Cx<'_>) {
        self.stop_watching(cx);
        // Who must not lead has nothing to do when its leader is silent: it waits for another.
        let Some(timeout) = self.timeout.filter(|_| self.may_lead) else {
            return;
        };
        let draw = cx.random().below(timeout.as_nanos().max(1));
        let left = heard_at.map_or(Span::ZERO, |at| {
            (self.detector.patience() + Span::from_nanos(draw)).saturating_sub(cx.clock().since(at))
        });
        self.timer = Some(cx.set_timer(left, Timer::Election));
    }

    pub(super) fn stop_watching(&mut self, cx: &mut Cx<'_>) {
        if let Some(timer) = self.timer.take() {
            cx.cancel_timer(timer);
        }
    }
}

/// The member of a replica that is told to be one.
pub(super) fn member(config: &ReplicaConfig, cx: &mut Cx<'_>) -> Result<Option<Member>, Halt> {
    match &config.part {
        Part::Member {
            peers,
            stands_first,
        } => Member::boot((peers, *stands_first), config, cx).map(Some),
        _ => Ok(None),
    }
}
