//! External changes to a running world, such as replacing links or configurations and intercepting
//! messages in flight.
//!
//! A [schedule](crate::schedule) decides a message's fate when it is sent. The methods in this
//! module act later, so everything recorded before they are called is unchanged. The event loop
//! never calls them.

use std::sync::Arc;

use super::transmit::Envelope;
use super::{NodeSpec, Pending, World};
use crate::trace::{DropReason, Record, RecordKind};
use crate::{Datum, EventId, Instant, Kind, NetworkSpec, NodeId, Observer, Process, Span};

/// An action to apply to a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageAction {
    /// Delays the message by the given time. On a connection, later messages wait behind it.
    Hold(Span),
    /// Drops the message, even on a connection.
    Drop,
    /// Delivers the message as soon as it has left its sender and the earlier messages on its
    /// connection have arrived.
    DeliverNow,
}

impl<P: Process> World<P> {
    /// Records an externally caused note about `node`.
    pub fn annotate(
        &mut self,
        node: NodeId,
        kind: Kind,
        observer: &mut impl Observer<P>,
    ) -> EventId {
        let record = Record::new(RecordKind::Note, self.now, node, EventId::OUTSIDE);
        self.record_as(record, kind, 0, observer)
    }

    /// Replaces all links. Messages already in flight are unaffected, and connections preserve
    /// their message order.
    pub fn set_network(&mut self, spec: NetworkSpec) {
        self.network.replace_spec(spec);
        // Pending retransmissions were planned for the old links, which may have been of another
        // kind.
        self.lost.clear();
    }

    /// Replaces a node's specification. The service time, inbox and clock take effect immediately,
    /// and the configuration at the next boot. The node keeps its disk.
    pub fn set_node_spec(&mut self, id: NodeId, spec: NodeSpec<P>) {
        let node = &mut self.nodes[id.index()];
        let clock_differs = node.spec.clock != spec.clock;
        node.spec = Arc::new(spec);
        self.set_pace(id);
        if clock_differs {
            self.set_clock(id);
        }
    }

    /// Stops a node's process and boots it again, so that it loses its memory and its connections.
    /// Unlike a crash, this leaves the machine running, so unsynced writes survive. It has no
    /// effect on a node that is down.
    pub fn restart_process(&mut self, id: NodeId, cause: EventId, observer: &mut impl Observer<P>) {
        if self.nodes[id.index()].process.is_none() {
            return;
        }
        self.nodes[id.index()].crash_faults += 1;
        self.crash(id, self.now, cause, observer);
        self.nodes[id.index()].disk.keep_unsynced_writes();
        self.restart(id);
    }

    /// Applies `action` to the message that [`in_flight`](Self::in_flight) lists with the given
    /// `sent_by` and `arrives_at`. A message that is held on a cut link can only be dropped. Does
    /// nothing if there is no such message.
    pub fn intercept(
        &mut self,
        sent_by: EventId,
        arrives_at: Instant,
        action: MessageAction,
        observer: &mut impl Observer<P>,
    ) {
        if let Some(index) = self.held.iter().position(|it| it.cause == sent_by) {
            if action == MessageAction::Drop {
                let envelope = self.held.remove(index);
                self.lose(&envelope, observer);
            }
            return;
        }
        let link = self.queue.iter().find_map(|(_, pending)| match pending {
            Pending::Message(it) if it.cause == sent_by => Some((it.from, it.to)),
            _ => None,
        });
        let Some(link) = link else {
            return;
        };
        let on_link = self
            .queue
            .take(|pending| matches!(pending, Pending::Message(it) if (it.from, it.to) == link));
        self.network.forget_order(link);
        let mut is_found = false;
        for (mut due, pending) in on_link {
            let Pending::Message(mut envelope) = pending else {
                unreachable!("only messages were taken");
            };
            if !is_found && (envelope.cause, due) == (sent_by, arrives_at) {
                is_found = true;
                self.lost.retain(|it| it.cause != sent_by);
                due = match action {
                    MessageAction::Hold(by) => due + by,
                    MessageAction::DeliverNow => {
                        envelope.given_up = None;
                        self.now.max(envelope.left_at)
                    }
                    MessageAction::Drop => {
                        self.lose(&envelope, observer);
                        continue;
                    }
                };
                envelope.travels = due.since(envelope.left_at);
            } else if is_found && due == arrives_at && envelope.connection.is_some() {
                // This message was only waiting behind the intercepted message.
                due = self.now.max(envelope.left_at + envelope.travels);
            }
            self.put_in_order(envelope, due);
        }
    }

    fn lose(&mut self, envelope: &Envelope<P>, observer: &mut impl Observer<P>) {
        let (link, kind) = ((envelope.from, envelope.to), envelope.message.kind());
        self.drop_message(link, kind, envelope.cause, DropReason::Loss, observer);
    }
}
