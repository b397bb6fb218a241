//! The transmission of messages from one node to another across the network.

use super::{DropReason, Pending, World};
use crate::network::{LinkKind, LinkSpec, LinkState};
use crate::passage::{Crossing, Passage};
use crate::random::{Fate, PathKey, Purpose, happens};
use crate::schedule::{MessageFate, MessageName, MessageSent};
use crate::trace::{Record, RecordKind};
use crate::world::handler::Handler;
use crate::world::node::{Item, Work};
use crate::world::repeats::Lost;
use crate::{
    Datum, EventId, Fault, InFlight, Incarnation, Instant, Kind, NodeId, Observer, Payload,
    Process, Span,
};

/// A message in flight.
#[derive(Clone, Debug)]
pub(super) struct Envelope<P: Process> {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) message: P::Message,
    /// The `PathKey` used to sample the message's random effects.
    pub(super) path: PathKey,
    /// The event in which the message was sent.
    pub(super) cause: EventId,
    /// The receiver's incarnation for this connection, or `None` for a datagram.
    pub(super) connection: Option<Incarnation>,
    /// The reason why the connection will abandon the message unless the link improves, or `None`
    /// if the message will get through. Later messages wait until it is abandoned.
    pub(super) given_up: Option<DropReason>,
    pub(super) left_at: Instant,
    pub(super) travels: Span,
}

impl<P: Process> World<P> {
    /// Returns the current state of the link from one node to another.
    pub fn link_state(&self, from: NodeId, to: NodeId) -> LinkState {
        let (spec, effect) = (self.network.between(from, to), self.link_effect(from, to));
        let mut state = LinkState {
            mean_delay: spec.delay.mean() + effect.extra_delay,
            loss_per_million: spec
                .loss_per_million
                .saturating_add(effect.loss_per_million)
                .min(1_000_000),
            is_cut: effect.cut.is_some(),
            is_faulty: effect.cut.is_some(),
        };
        for active in &self.faults {
            if active.fault.link().is_some_and(|it| it.covers(from, to)) {
                state.is_faulty = true;
                if let Fault::Jitter { extra, .. } = &active.fault {
                    state.mean_delay += extra.mean();
                }
            }
        }
        state
    }

    /// Returns the send event and the arrival time of each message in
    /// [`in_flight`](Self::in_flight), unsorted.
    pub fn arrivals(&self) -> impl Iterator<Item = (EventId, Instant)> {
        let travelling = self.queue.iter().filter_map(|(at, pending)| match pending {
            Pending::Message(envelope) => Some((envelope.cause, at)),
            _ => None,
        });
        travelling.chain(self.held.iter().map(|it| (it.cause, Instant::NEVER)))
    }

    /// Hands a message to the network at the offset `after` from the start of the handler that
    /// sends it.
    #[inline(never)]
    pub(super) fn transmit(
        &mut self,
        handler: &Handler,
        to: NodeId,
        message: P::Message,
        after: Span,
        observer: &mut impl Observer<P>,
    ) {
        let from = handler.node;
        assert!(
            to.index() < self.nodes.len(),
            "{from} sends to {to}, which does not exist"
        );
        // The samples depend on the handler's path, the receiver and the message's ordinal, not on
        // a shared stream. Adding or removing an unrelated message therefore does not change them.
        let ordinal = self.counts.next_to(handler.event, to);
        let fate = self
            .fates
            .draw(handler.path, to.0, ordinal, Purpose::Message);
        let sender = &mut self.nodes[from.index()];
        sender.sent.messages += 1;
        sender.sent.bytes += u64::from(message.size_bytes());
        let hash = if self.trace.wants_hashes() {
            sender.resent.hash(to, &message)
        } else {
            0
        };
        let left_at = self.now + after;
        let now = self.now;
        let record = || {
            let record = Record::new(RecordKind::Send, now, from, handler.event);
            record.peer(to).detail(left_at.as_nanos())
        };
        // Most messages meet nothing but a delay, and take the short path at the end.
        let is_plain = self.link_faults == 0 && self.network.is_plain() && self.schedule.is_none();
        let spec = self.network.link(from, to);
        let is_connection = spec.kind == LinkKind::Fifo;
        let travels = is_plain.then(|| travel_time(spec, &fate)).flatten();
        // A connection belongs to the receiver's current incarnation, and does not survive a
        // restart.
        let connection = is_connection.then(|| self.nodes[to.index()].incarnation);
        let Some(travels) = travels else {
            return self.transmit_impaired(
                (record(), hash),
                message,
                (left_at, fate),
                connection,
                observer,
            );
        };
        // The send becomes the cause of the delivery or the drop, which links them in the trace.
        let cause = self.record_as(record(), message.kind(), hash, observer);
        observer.on_send(cause, from, to, &message);
        let arrives_at = self.reserve_arrival((from, to), connection, left_at + travels);
        let slot = self.queue.reserve(arrives_at);
        slot.fill(Pending::Message(Envelope {
            from,
            to,
            message,
            path: fate.path(),
            cause,
            connection,
            given_up: None,
            left_at,
            travels,
        }));
    }

    /// Transmits a message that may be affected by more than its link's delay. `record` describes
    /// the send.
    #[inline(never)]
    fn transmit_impaired(
        &mut self,
        (record, hash): (Record, u64),
        mut message: P::Message,
        (left_at, fate): (Instant, Fate),
        connection: Option<Incarnation>,
        observer: &mut impl Observer<P>,
    ) {
        let (from, to, kind) = (record.node, record.peer, message.kind());
        // The digest covers the message as it was before any damage.
        let cause = self.record_as(record, kind, hash, observer);
        let (mut passage, cut) = self.pass((from, to), &mut message, (left_at, &fate), 0);
        observer.on_send(cause, from, to, &message);
        if passage.damaged {
            let record = Record::new(RecordKind::Damage, self.now, to, cause).peer(from);
            self.record_as(record, kind, 0, observer);
        }
        // A schedule overrides the random verdict for the messages that it selects.
        let mut again_after = None;
        if self.schedule.is_some() {
            again_after = self.follow_schedule((from, to), kind, (left_at, cause), &mut passage);
        }
        let mut given_up = None;
        let travels = match (passage.travels, passage.repeats) {
            // A connection retransmits, so a loss becomes a delay. Even a message that it abandons
            // is queued, because later messages must wait for it.
            (_, Some(repeats)) => {
                let lost = Lost::new(cause, (from, to), (left_at, fate));
                given_up = passage.travels.err().filter(|_| cut.is_none());
                self.repeat(lost, &passage, repeats, cut)
            }
            (Ok(travels), None) => travels,
            // Nothing retransmits this message, and its sender is not told.
            (Err(reason), None) => {
                self.drop_message((from, to), kind, cause, reason, observer);
                return;
            }
        };
        let envelope = Envelope {
            from,
            to,
            message,
            path: fate.path(),
            cause,
            connection,
            given_up,
            left_at,
            travels,
        };
        // A duplicate has its own `PathKey`, so its random effects are sampled independently.
        let again = again_after.map(|after| (envelope.travels + after, PathKey(fate.spare())));
        match [passage.copy, again] {
            [None, None] => self.put_on_link(envelope, cut, observer),
            copies => self.put_copies(&envelope, copies, cut, observer),
        }
    }

    /// Puts a message on its link, followed by its duplicates.
    #[cold]
    fn put_copies(
        &mut self,
        original: &Envelope<P>,
        copies: [Option<(Span, PathKey)>; 2],
        cut: Option<InFlight>,
        observer: &mut impl Observer<P>,
    ) {
        self.put_on_link(original.clone(), cut, observer);
        for (travels, path) in copies.into_iter().flatten() {
            let copy = Envelope {
                path,
                travels,
                ..original.clone()
            };
            self.put_on_link(copy, cut, observer);
        }
    }

    /// Computes the effect on a message of a link that has active faults or impairments other than
    /// delay, given that `lost` transmissions have already been lost. Also returns the effect of
    /// any cut.
    pub(super) fn pass(
        &mut self,
        (from, to): (NodeId, NodeId),
        message: &mut P::Message,
        (left_at, fate): (Instant, &Fate),
        lost: u32,
    ) -> (Passage, Option<InFlight>) {
        let effect = self.link_effect(from, to);
        let jitters = self.faults.iter().filter_map(|active| match &active.fault {
            Fault::Jitter { link, extra } if link.covers(from, to) => Some(extra),
            _ => None,
        });
        let crossing = Crossing {
            seed: self.seed,
            ends: (from, to),
            left_at,
            fate: *fate,
            size_bytes: message.size_bytes(),
            effect,
            jitters: jitters.collect(),
        };
        let (spec, lines) = self.network.link_and_lines(from, to);
        let damage = |bits| message.corrupt(bits);
        let passage = match lost {
            0 => crossing.pass(spec, lines, damage),
            lost => crossing.pass_again(lost, spec, lines, damage),
        };
        self.record_passage((from, to), passage.strikes);
        (passage, effect.cut)
    }

    /// Applies the schedule to a message. Returns the delay after which a duplicate arrives, if
    /// there is one.
    #[cold]
    fn follow_schedule(
        &mut self,
        link: (NodeId, NodeId),
        kind: Kind,
        (left_at, sent_by): (Instant, EventId),
        passage: &mut Passage,
    ) -> Option<Span> {
        let schedule = self.schedule.as_mut()?;
        let (number, fate) = schedule.next(link, kind, left_at);
        let mut again_after = None;
        let travels = &mut passage.travels;
        if !matches!(fate, None | Some(MessageFate::Duplicate(_))) {
            // If a schedule determines what happens to a message, the result is never recomputed.
            passage.repeats = None;
        }
        match fate {
            None => {}
            Some(MessageFate::Delay(by)) => *travels = Ok(by),
            Some(MessageFate::Lose) => *travels = Err(DropReason::Loss),
            Some(MessageFate::HoldUntil(at)) => {
                let held = at.since(left_at);
                *travels = Ok(travels.map_or(held, |travels| travels.max(held)));
            }
            Some(MessageFate::Duplicate(after)) => again_after = Some(after),
        }
        schedule.note(|| MessageSent {
            name: MessageName {
                from: link.0,
                to: link.1,
                kind,
                after: Instant::ZERO,
                number,
            },
            left_at,
            travels: travels.ok(),
            sent_by,
        });
        again_after
    }

    /// Puts a message on its link, or drops or holds it if the link is cut.
    pub(super) fn put_on_link(
        &mut self,
        envelope: Envelope<P>,
        cut: Option<InFlight>,
        observer: &mut impl Observer<P>,
    ) {
        let (from, to, kind) = (envelope.from, envelope.to, envelope.message.kind());
        match cut {
            Some(InFlight::Lost) => {
                self.drop_message((from, to), kind, envelope.cause, DropReason::Cut, observer);
            }
            Some(InFlight::Held) => {
                let record = Record::new(RecordKind::Hold, self.now, to, envelope.cause).peer(from);
                self.record_as(record, kind, 0, observer);
                self.held.push(envelope);
            }
            None => {
                // A message that a cut has held starts its journey again when it is released.
                let arrives_at = envelope.left_at.max(self.now) + envelope.travels;
                self.put_in_order(envelope, arrives_at);
            }
        }
    }

    /// Schedules a message to arrive at `arrives_at`, but never before earlier messages on the same
    /// connection.
    pub(super) fn put_in_order(&mut self, envelope: Envelope<P>, arrives_at: Instant) {
        let ends = (envelope.from, envelope.to);
        let arrives_at = self.reserve_arrival(ends, envelope.connection, arrives_at);
        self.queue.push(arrives_at, Pending::Message(envelope));
    }

    /// Reserves and returns the arrival time of a message that would arrive at `at` on an empty
    /// link. A datagram waits for nothing.
    #[inline]
    fn reserve_arrival(
        &mut self,
        (from, to): (NodeId, NodeId),
        connection: Option<Incarnation>,
        at: Instant,
    ) -> Instant {
        let Some(incarnation) = connection else {
            return at;
        };
        let joins = (self.nodes[from.index()].incarnation, incarnation);
        self.network.reserve_arrival((from, to), joins, at)
    }

    /// Handles a message's arrival at its receiver.
    #[inline]
    pub(super) fn arrive(&mut self, envelope: Envelope<P>, observer: &mut impl Observer<P>) {
        let Envelope {
            from,
            to,
            message,
            path,
            cause,
            connection,
            given_up,
            ..
        } = envelope;
        let node = &self.nodes[to.index()];
        // The receiver is checked on arrival, because it may have crashed or restarted meanwhile.
        let reason = match (&node.process, connection) {
            (None, _) => Some(DropReason::ReceiverDown),
            (Some(_), Some(incarnation)) if incarnation != node.incarnation => {
                Some(DropReason::ConnectionReset)
            }
            _ => given_up,
        };
        if let Some(reason) = reason {
            let event = self.drop_message((from, to), message.kind(), cause, reason, observer);
            if connection.is_some() && given_up.is_none() {
                let handler = Handler {
                    node: to,
                    event,
                    path,
                };
                self.refuse_connection(&handler, from, &message, observer);
            }
        } else if node.is_free(self.now) {
            // `give` would do the same, but this saves wrapping the message as an item of work.
            self.deliver((from, to), message, (path, cause), observer);
        } else {
            let item = Item::Message { from, message };
            self.give(to, Work { item, cause, path }, observer);
        }
    }

    #[cold]
    pub(super) fn drop_message(
        &mut self,
        (from, to): (NodeId, NodeId),
        kind: Kind,
        cause: EventId,
        reason: DropReason,
        observer: &mut impl Observer<P>,
    ) -> EventId {
        let record = Record::new(RecordKind::Drop, self.now, to, cause)
            .peer(from)
            .detail(reason as u64);
        self.record_as(record, kind, 0, observer)
    }
}

/// Returns a message's travel time on a plain link, or `None` if its transmission is lost. This is
/// equivalent to [`Crossing::pass`] for a link that has only a delay.
#[inline]
fn travel_time(spec: &LinkSpec, fate: &Fate) -> Option<Span> {
    let loss = spec.loss_per_million;
    let is_lost = loss > 0 && happens(loss, fate.loss());
    (!is_lost).then(|| spec.delay.sample(fate.delay(), fate.spare()))
}
