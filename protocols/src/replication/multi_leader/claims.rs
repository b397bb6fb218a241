//! Synchronous conflict detection: a leader asks all others before it writes a key.
//!
//! ```text
//!   leader 1 ── may I write "room"? ──► every other leader ── yes: nobody else may, until the change is here
//!                                                          └─ no: it has a newer version, or another leader was first
//!   all say yes: write and answer.   One says no, or nothing: the write fails, and the claim is given up.
//! ```
//!
//! If two leaders ask at the same time, the one that comes first in the cluster wins. So of two concurrent bookings at most one succeeds.
//! But a write needs every leader, and fails while one is down, unless the others [evict](super::eviction) it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{NodeId, Reason, Span, TimerHandle};

use super::change::Change;
use super::config::Planted;
use super::grants::Grant;
use super::message::{Asked, Message, Timer};
use super::node::{Cx, Handled};
use super::note::Note;
use super::replica::Replica;
use crate::versioning::VersionVector;

const NO_MAJORITY: (Reason, &str) = (
    Reason::Unavailable,
    "it cannot reach a majority of the leaders",
);

/// A write that waits for the other leaders.
#[derive(Clone, Debug)]
struct Claim {
    key: Bytes,
    asked: Arc<Asked>,
    /// Leaders that have not answered.
    silent: BTreeSet<NodeId>,
    /// How many other leaders have granted the key.
    grant_count: usize,
    timer: TimerHandle,
}

/// What a leader knows of claims.
#[derive(Clone, Debug, Default)]
pub(super) struct Claims {
    last_number: u64,
    own: BTreeMap<u64, Claim>,
    /// Whom it has granted a key, and in which claim. Empty in a cluster that evicts, whose grants are durable.
    granted: BTreeMap<Bytes, (NodeId, u64)>,
}

impl Claims {
    /// How many writes wait for other leaders.
    pub(super) fn open_count(&self) -> usize {
        self.own.len()
    }
}

impl Replica {
    /// Asks all other leaders for a key before it is written.
    pub(super) fn claim(&mut self, asked: &Arc<Asked>, cx: &mut Cx<'_>) -> Handled {
        let key = asked.operation.key().clone();
        let eviction = self.eviction.as_ref();
        if eviction.is_some_and(|it| !it.is_primary()) {
            self.refuse(asked, NO_MAJORITY, cx);
            return Ok(());
        }
        let is_taken = self.claims.own.values().any(|it| it.key == key);
        if is_taken || self.is_granted_to_other(&key, self.id) {
            self.refuse(asked, (Reason::Refused, "another leader writes it"), cx);
            return Ok(());
        }
        let settings = &self.config.settings;
        let is_asked = |id: &NodeId| *id != self.id && eviction.is_none_or(|it| it.is_member(*id));
        let silent: BTreeSet<NodeId> = settings.leaders().filter(is_asked).collect();
        if silent.is_empty() {
            return self.write(asked, cx);
        }
        // A number that no earlier life of this leader has used.
        self.claims.last_number = match self.claims.last_number {
            0 => cx.random().next_u64() >> 1,
            last => last + 1,
        };
        let number = self.claims.last_number;
        for leader in &silent {
            let (key, seen) = (key.clone(), self.store.seen.clone());
            cx.send(*leader, Message::Claim { number, key, seen });
        }
        let timer = cx.set_timer(settings.request_timeout, Timer::ClaimExpires(number));
        let claim = Claim {
            key,
            asked: Arc::clone(asked),
            silent,
            grant_count: 0,
            timer,
        };
        self.claims.own.insert(number, claim);
        Ok(())
    }

    /// Whether this leader has granted `key` to a leader other than `claimant`.
    fn is_granted_to_other(&self, key: &Bytes, claimant: NodeId) -> bool {
        match &self.eviction {
            Some(eviction) => eviction.grants.is_held_against(key, claimant),
            None => self
                .claims
                .granted
                .get(key)
                .is_some_and(|it| it.0 != claimant),
        }
    }

    /// Another leader asks for a key.
    pub(super) fn on_claim(
        &mut self,
        from: NodeId,
        number: u64,
        (key, seen): (Bytes, &VersionVector),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let record = self.store.get(cx.disk(), &key)?.unwrap_or_default();
        let has_newer = record.versions().iter().any(|it| !seen.contains(it.dot));
        let grants_always = self.config.settings.planted == Planted::GrantAlways;
        let mut is_granted = !has_newer && !self.is_granted_to_other(&key, from) || grants_always;
        let own = self.claims.own.iter().find(|(_, claim)| claim.key == key);
        let own = own.map(|(number, _)| *number);
        if let Some(own) = own.filter(|_| is_granted && !grants_always) {
            // Two ask at once. Both come to the same result.
            is_granted = from < self.id;
            if is_granted {
                self.give_up(own, (Reason::Refused, "another leader was first"), cx);
            }
        }
        if is_granted && let Some(eviction) = &mut self.eviction {
            let grant = Grant {
                key,
                seen: seen.clone(),
            };
            eviction
                .grants
                .add((from, number), grant, &mut self.store, cx.disk())?;
        } else if is_granted {
            let lease = Span::from_nanos(2 * self.config.settings.request_timeout.as_nanos());
            cx.set_timer(lease, Timer::GrantExpires(key.clone(), number));
            self.claims.granted.insert(key, (from, number));
        }
        cx.send(from, Message::Verdict { number, is_granted });
        Ok(())
    }

    /// Another leader has answered a claim.
    pub(super) fn on_verdict(
        &mut self,
        from: NodeId,
        (number, is_granted): (u64, bool),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let Some(claim) = self.claims.own.get_mut(&number) else {
            // It has ended, in this life or an earlier one. A durable grant stays until it is released.
            if is_granted && let Some(eviction) = &mut self.eviction {
                eviction.release_later(from, number, &self.store.seen);
            }
            return Ok(());
        };
        if !is_granted {
            self.give_up(number, (Reason::Refused, "another leader writes it"), cx);
            return Ok(());
        }
        claim.grant_count += usize::from(claim.silent.remove(&from));
        self.finish_if_answered(number, cx)
    }

    /// Lets open claims continue without the leaders that have been evicted.
    pub(super) fn stop_waiting_for_evicted(&mut self, cx: &mut Cx<'_>) -> Handled {
        let Some(eviction) = &self.eviction else {
            return Ok(());
        };
        for claim in self.claims.own.values_mut() {
            claim.silent.retain(|it| eviction.is_member(*it));
        }
        let numbers: Vec<u64> = self.claims.own.keys().copied().collect();
        numbers
            .into_iter()
            .try_for_each(|number| self.finish_if_answered(number, cx))
    }

    /// Writes, or fails for lack of a majority, if an open claim waits for no more answers.
    fn finish_if_answered(&mut self, number: u64, cx: &mut Cx<'_>) -> Handled {
        let claim = &self.claims.own[&number];
        if !claim.silent.is_empty() {
            return Ok(());
        }
        let eviction = self.eviction.as_ref();
        if eviction.is_some_and(|it| !it.is_majority_with(claim.grant_count)) {
            self.give_up(number, NO_MAJORITY, cx);
            return Ok(());
        }
        let claim = self.claims.own.remove(&number).expect("it was found");
        cx.cancel_timer(claim.timer);
        self.write(&claim.asked, cx)
    }

    /// Not all leaders have answered in time.
    pub(super) fn on_claim_expired(&mut self, number: u64, cx: &mut Cx<'_>) {
        self.give_up(
            number,
            (Reason::Unavailable, "a leader does not answer"),
            cx,
        );
    }

    fn give_up(&mut self, number: u64, why: (Reason, &'static str), cx: &mut Cx<'_>) {
        let Some(claim) = self.claims.own.remove(&number) else {
            return;
        };
        cx.cancel_timer(claim.timer);
        for leader in self.config.settings.leaders().filter(|it| *it != self.id) {
            cx.send(leader, Message::Release { number });
        }
        self.refuse(&claim.asked, why, cx);
    }

    /// Tells a client that its write has had no effect.
    pub(super) fn refuse(
        &self,
        asked: &Asked,
        (reason, why): (Reason, &'static str),
        cx: &mut Cx<'_>,
    ) {
        let key = asked.operation.key().clone();
        cx.note(Note::Refused { key, why });
        let call = asked.call;
        cx.send(asked.client, Message::Failed { call, reason });
    }

    /// Another leader no longer needs a key.
    pub(super) fn release(&mut self, from: NodeId, number: u64, cx: &mut Cx<'_>) -> Handled {
        if let Some(eviction) = &mut self.eviction {
            return eviction
                .grants
                .remove((from, number), &mut self.store, cx.disk());
        }
        let granted = &mut self.claims.granted;
        granted.retain(|_, grant| *grant != (from, number));
        Ok(())
    }

    /// A leader has neither written nor released a key in time: it may have crashed.
    pub(super) fn on_grant_expired(&mut self, key: &Bytes, number: u64) {
        if self
            .claims
            .granted
            .get(key)
            .is_some_and(|it| it.1 == number)
        {
            self.claims.granted.remove(key);
        }
    }

    /// The change for which a key was granted is here.
    pub(super) fn settle_grant(&mut self, change: &Change, cx: &mut Cx<'_>) -> Handled {
        if let Some(eviction) = &self.eviction {
            let mut ended = eviction.grants.ended_by(change).into_iter();
            return ended.try_for_each(|(leader, number)| self.release(leader, number, cx));
        }
        let granted = self.claims.granted.get(&change.key);
        if granted.is_some_and(|it| it.0 == change.leader) {
            self.claims.granted.remove(&change.key);
        }
        Ok(())
    }
}
