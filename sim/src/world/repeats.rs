//! The retransmission of messages that a connection has lost.
//!
//! When a message is sent, the world computes how many times it will be lost and when it will get
//! through, assuming that its link does not change. If the link stays the same, nothing more is
//! needed. When a link fault begins or ends, the computation is repeated for every message that has
//! not got through yet, starting from its next transmission:
//!
//! ```text
//!   loss of 90 %  ├──────────────────────────────┤ lifted
//!   transmissions ╳       ╳               ╳      │                      ?  uses the link's current state, and gets through
//!                 0 ms    200             600    │                   1400
//! ```
//!
//! The sender doubles its timeout after each loss. After a loss fault ends, a link can therefore
//! stay blocked for up to the duration of the fault. The random samples depend only on the
//! message's path and the number of the transmission.
//!
//! As a simplification, a message that is in flight when its sender crashes is retransmitted until
//! it arrives, as if only the process had died and not the machine.

use std::collections::BTreeSet;

use super::{Pending, World};
use crate::passage::{Passage, Repeats, repeated_after};
use crate::random::Fate;
use crate::trace::{Record, RecordKind};
use crate::world::transmit::Envelope;
use crate::{Datum, EventId, InFlight, Instant, NodeId, Observer, Process, Span};

/// A message whose first transmission was lost.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lost {
    /// The event in which the message was sent.
    pub(super) cause: EventId,
    ends: (NodeId, NodeId),
    left_at: Instant,
    fate: Fate,
    /// The time of the last transmission. If that transmission fails, the message is abandoned.
    last_at: Instant,
    /// The travel time of the successful transmission.
    way: Span,
}

impl Lost {
    pub(super) fn new(
        cause: EventId,
        ends: (NodeId, NodeId),
        (left_at, fate): (Instant, Fate),
    ) -> Self {
        Self {
            cause,
            ends,
            left_at,
            fate,
            last_at: left_at,
            way: Span::ZERO,
        }
    }

    /// Records the planned retransmissions, and returns the message's total travel time.
    fn goes_on(&mut self, passage: &Passage, repeats: Repeats) -> Span {
        self.last_at = self.left_at + repeats.last_after;
        self.way = repeats.way;
        passage.travels.unwrap_or(repeats.last_after + repeats.way)
    }
}

impl<P: Process> World<P> {
    /// Registers a message for retransmission, unless a cut has intercepted it, and returns its
    /// travel time.
    #[cold]
    pub(super) fn repeat(
        &mut self,
        mut lost: Lost,
        passage: &Passage,
        repeats: Repeats,
        cut: Option<InFlight>,
    ) -> Span {
        let travels = lost.goes_on(passage, repeats);
        if cut.is_some() {
            return repeats.way;
        }
        // A message that arrives corrupted has already been modified, so its fate is not
        // recomputed.
        if !passage.damaged {
            let now = self.now;
            self.lost.retain(|it| it.last_at >= now);
            self.lost.push(lost);
        }
        travels
    }

    /// Cancels the retransmissions of a message that a cut has intercepted. Once the cut is lifted,
    /// the message travels like any other.
    pub(super) fn give_to_cut(&mut self, envelope: &mut Envelope<P>) {
        let cause = envelope.cause;
        if let Some(index) = self.lost.iter().position(|it| it.cause == cause) {
            envelope.travels = self.lost.swap_remove(index).way;
            envelope.given_up = None;
        }
    }

    /// Recomputes all pending retransmissions for the links' current state, after a link fault has
    /// begun or ended.
    pub(super) fn replan_retransmissions(&mut self, observer: &mut impl Observer<P>) {
        let now = self.now;
        self.lost.retain(|it| it.last_at >= now);
        let links: BTreeSet<_> = self.lost.iter().map(|it| it.ends).collect();
        for link in links {
            self.replan_retransmissions_on(link, observer);
        }
    }

    /// Recomputes the retransmissions on one link, and reorders the messages that were waiting
    /// behind them.
    fn replan_retransmissions_on(
        &mut self,
        link: (NodeId, NodeId),
        observer: &mut impl Observer<P>,
    ) {
        let mut on_link = self.queue.take(|pending| match pending {
            Pending::Message(it) => (it.from, it.to) == link && it.connection.is_some(),
            _ => false,
        });
        on_link.sort_by_cached_key(|(_, pending)| match pending {
            Pending::Message(it) => it.cause,
            _ => unreachable!("only messages were taken"),
        });
        self.network.forget_order(link);
        let mut follows = false;
        for (due, pending) in on_link {
            let Pending::Message(mut envelope) = pending else {
                unreachable!("only messages were taken");
            };
            let lost = self.lost.iter().position(|it| it.cause == envelope.cause);
            if let Some(index) = lost {
                follows = true;
                self.pass_anew(index, &mut envelope, observer);
            }
            let arrives_at = if !follows {
                due
            } else {
                self.now.max(envelope.left_at + envelope.travels)
            };
            self.put_in_order(envelope, arrives_at);
        }
    }

    fn pass_anew(
        &mut self,
        index: usize,
        envelope: &mut Envelope<P>,
        observer: &mut impl Observer<P>,
    ) {
        let mut lost = self.lost[index];
        let (from, to) = lost.ends;
        let spec = self.network.link(from, to);
        let is_past = |it: &u32| lost.left_at + repeated_after(spec, *it) < self.now;
        // Start at 1, because the first transmission is known to have been lost.
        let transmission = (1..).find(|it| !is_past(it)).expect("time is bounded");
        let when = (lost.left_at, &lost.fate);
        let (passage, _) = self.pass((from, to), &mut envelope.message, when, transmission);
        let repeats = passage.repeats.expect("it is transmitted again");
        envelope.travels = lost.goes_on(&passage, repeats);
        envelope.given_up = passage.travels.err();
        self.lost[index] = lost;
        if passage.damaged {
            let record = Record::new(RecordKind::Damage, self.now, to, lost.cause).peer(from);
            self.record_as(record, envelope.message.kind(), 0, observer);
        }
        if let Some(schedule) = &mut self.schedule {
            schedule.amend(lost.cause, passage.travels.ok());
        }
    }
}
