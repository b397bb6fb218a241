//! Messages whose transmission a connection has lost, and makes again.
//!
//! When a message leaves, it is worked out how often it will be lost and when it gets through, as if its link stayed as it is.
//! Where that comes true, nothing more is to be done. When a fault of links begins or ends, it is worked out anew for what has
//! not got through yet, from the next transmission on:
//!
//! ```text
//!   loss of 90 %  ├──────────────────────────────┤ lifted
//!   transmissions ╳       ╳               ╳      │                      ?  by the link as it is now: it gets through
//!                 0 ms    200             600    │                   1400
//! ```
//!
//! So a link is held by a loss that is over for as long again as the loss has lasted, at the most: the sender doubles its
//! patience. Draws are those of the message's path and of how many-th transmission it is, and hang on nothing else.
//!
//! Simplification: what is on its way when its sender crashes is transmitted until it arrives, as if the machine had lost the
//! process alone.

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
    /// The event of its sending.
    pub(super) cause: EventId,
    ends: (NodeId, NodeId),
    left_at: Instant,
    fate: Fate,
    /// When the transmission is made that gets through, or after which it is given up.
    last_at: Instant,
    /// How long it travels once it gets through.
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

    /// Takes in how it goes on; how long it travels in all.
    fn goes_on(&mut self, passage: &Passage, repeats: Repeats) -> Span {
        self.last_at = self.left_at + repeats.last_after;
        self.way = repeats.way;
        passage.travels.unwrap_or(repeats.last_after + repeats.way)
    }
}

impl<P: Process> World<P> {
    /// A connection will transmit a message again, unless a cut has taken it. How long the message travels.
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
        // What arrives damaged has been damaged already, and stays as it is.
        if !passage.damaged {
            let now = self.now;
            self.lost.retain(|it| it.last_at >= now);
            self.lost.push(lost);
        }
        travels
    }

    /// A cut has taken a message that was to be transmitted again: once the cut is lifted, it travels as any other.
    pub(super) fn give_to_cut(&mut self, envelope: &mut Envelope<P>) {
        let cause = envelope.cause;
        if let Some(index) = self.lost.iter().position(|it| it.cause == cause) {
            envelope.travels = self.lost.swap_remove(index).way;
            envelope.given_up = None;
        }
    }

    /// A fault of links has begun or ended: what has not got through yet meets links as they are now.
    pub(super) fn transmit_anew(&mut self, observer: &mut impl Observer<P>) {
        let now = self.now;
        self.lost.retain(|it| it.last_at >= now);
        let links: BTreeSet<_> = self.lost.iter().map(|it| it.ends).collect();
        for link in links {
            self.transmit_anew_on(link, observer);
        }
    }

    /// What follows a lost message on its connection has waited for it, and is put in order again.
    fn transmit_anew_on(&mut self, link: (NodeId, NodeId), observer: &mut impl Observer<P>) {
        let mut on_link = self.queue.take(|pending| match pending {
            Pending::Message(it) => (it.from, it.to) == link && it.connection.is_some(),
            _ => false,
        });
        on_link.sort_by_key(|(_, pending)| match pending {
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
            let arrives_at = match follows {
                false => due,
                true => self.now.max(envelope.left_at + envelope.travels),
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
        // The first one was lost, or it would not be here.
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
