//! The network between nodes, which uses sleeping tasks to implement delays, loss, ordering and
//! link cuts.
//!
//! When a message is sent, random sampling determines what happens to it, including its travel time
//! and when it is due at its receiver. A network task sleeps until shortly before that time, and
//! then sends the message through madsim's sockets. The receiver's inbox holds the message until it
//! is due, which hides both the sockets' own delays and the scheduler's randomness. A message in
//! transit is called a *flight*, and link cuts act on flights.

use std::collections::BTreeMap;

use seedbed_sim::{
    Fault, InFlight, Instant, LinkKind, LinkModel, NetworkSpec, NodeId, Process, Seed, Span,
};

/// The minimum travel time of a message. It allows a millisecond in each of the two sockets, plus
/// slack for the scheduler.
pub const TRAVEL_MIN: Span = Span::from_micros(2_500);

/// The time that a message waits for an earlier message on the same connection that has not reached
/// the inbox yet.
const RETRY: Span = Span::from_micros(100);

/// A message in the form in which it passes through the sockets.
pub(crate) struct Packet<P: Process> {
    pub(crate) flight: u64,
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) message: P::Message,
    /// The time at which the message is due, unless a cut delays it.
    pub(crate) due: Instant,
    /// The incarnation of the receiver at the other end of the connection, or `None` for a
    /// datagram.
    pub(crate) life: Option<u16>,
}

/// The outcome for a message that is due.
pub(crate) enum DueOutcome<P: Process> {
    Deliver(NodeId, P::Message),
    /// A cut has delayed the message until the given instant.
    Later(Instant, Packet<P>),
    /// The message was lost, or is being held by a cut.
    Gone,
}

/// The network's record of a message in transit.
struct Flight {
    from: NodeId,
    to: NodeId,
    due: Instant,
    travels: Span,
    is_held: bool,
    /// The incarnations at the two ends of the connection, or `None` for a datagram.
    joins: Option<(u16, u16)>,
}

/// One direction of the link between two nodes.
struct Link {
    /// The earliest time at which the next message on the connection may arrive.
    not_before: Instant,
    /// The incarnations at the two ends of the connection.
    joins: (u16, u16),
}

pub(crate) struct Wire<P: Process> {
    model: LinkModel,
    links: BTreeMap<(NodeId, NodeId), Link>,
    flights: BTreeMap<u64, Flight>,
    flight_count: u64,
    /// The messages that became due while held by a cut.
    held: Vec<Packet<P>>,
}

impl<P: Process> Wire<P> {
    pub(crate) fn new(seed: Seed, network: NetworkSpec) -> Self {
        Self {
            model: LinkModel::new(seed, network),
            links: BTreeMap::new(),
            flights: BTreeMap::new(),
            flight_count: 0,
            held: Vec::new(),
        }
    }

    /// Sends a message from one incarnation to another. Returns the resulting packets: none if the
    /// message is lost, one normally, and two if it is duplicated.
    pub(crate) fn leave(
        &mut self,
        (from, to): (NodeId, NodeId),
        lives: (u16, u16),
        mut message: P::Message,
        now: Instant,
        faults: &[Fault],
    ) -> Vec<Packet<P>> {
        let journey = self.model.send((from, to), now, &mut message, faults);
        if journey.cut == Some(InFlight::Lost) {
            return Vec::new();
        }
        let link = self.links.entry((from, to)).or_insert(Link {
            not_before: Instant::ZERO,
            joins: lives,
        });
        let joins = (journey.kind == LinkKind::Fifo).then_some(lives);
        let ways = [journey.travels, journey.copy_travels];
        let mut packets = Vec::new();
        for travels in ways.into_iter().flatten() {
            let travels = travels.max(TRAVEL_MIN);
            let due = link.in_order(joins, now + travels);
            self.flight_count += 1;
            self.flights.insert(
                self.flight_count,
                Flight {
                    from,
                    to,
                    due,
                    travels,
                    is_held: journey.cut == Some(InFlight::Held),
                    joins,
                },
            );
            packets.push(Packet {
                flight: self.flight_count,
                from,
                to,
                message: message.clone(),
                due,
                life: joins.map(|(_, to)| to),
            });
        }
        packets
    }

    /// Determines the outcome for a message in a receiver's inbox that has become due.
    pub(crate) fn ripen(&mut self, packet: Packet<P>, now: Instant) -> DueOutcome<P> {
        let Some(flight) = self.flights.get(&packet.flight) else {
            return DueOutcome::Gone;
        };
        if flight.is_held {
            self.held.push(packet);
            return DueOutcome::Gone;
        }
        if flight.due > now {
            return DueOutcome::Later(flight.due, packet);
        }
        // Scheduling is random, so a task that was spawned earlier may reach the inbox later. On a
        // connection, the message that was sent first must be delivered first.
        let goes_first = |earlier: &Flight| {
            let connection = (earlier.from, earlier.to, earlier.joins);
            flight.joins.is_some() && connection == (flight.from, flight.to, flight.joins)
        };
        let mut earlier = self.flights.range(..packet.flight);
        if earlier.any(|(_, earlier)| goes_first(earlier)) {
            return DueOutcome::Later(now + RETRY, packet);
        }
        self.flights.remove(&packet.flight);
        DueOutcome::Deliver(packet.from, packet.message)
    }

    /// Forgets a message that will not be delivered.
    pub(crate) fn forget(&mut self, packet: &Packet<P>) {
        self.flights.remove(&packet.flight);
    }

    /// Drops the messages on all connections to a node that has crashed.
    pub(crate) fn reset(&mut self, node: NodeId) {
        self.flights
            .retain(|_, flight| flight.to != node || flight.joins.is_none());
        self.forget_what_is_gone();
    }

    /// Applies a new cut, which either drops or holds the messages in transit.
    pub(crate) fn cut(&mut self, fault: &Fault, now: Instant) {
        self.flights.retain(|_, flight| {
            // A message that was already due has arrived, even if its receiver has not processed it
            // yet.
            if !flight.is_held && flight.due <= now {
                return true;
            }
            match fault.cuts(flight.from, flight.to) {
                Some(InFlight::Lost) => false,
                Some(InFlight::Held) => {
                    flight.is_held = true;
                    true
                }
                None => true,
            }
        });
        self.forget_what_is_gone();
    }

    fn forget_what_is_gone(&mut self) {
        let flights = &self.flights;
        self.held
            .retain(|packet| flights.contains_key(&packet.flight));
    }

    /// Handles the end of a link cut by releasing the messages that are no longer held, in the
    /// order in which they were sent. Returns those that had already become due, with their new due
    /// times.
    pub(crate) fn release(&mut self, now: Instant, faults: &[Fault]) -> Vec<(Instant, Packet<P>)> {
        let cut_of = |flight: &Flight| LinkModel::cut(flight.from, flight.to, faults);
        // A message that one cut held may be dropped by another cut that is still active.
        self.flights
            .retain(|_, flight| !flight.is_held || cut_of(flight) != Some(InFlight::Lost));
        self.forget_what_is_gone();
        for flight in self.flights.values_mut() {
            if flight.is_held && cut_of(flight).is_none() {
                flight.is_held = false;
                let link = self.links.get_mut(&(flight.from, flight.to));
                let link = link.expect("something was sent on it");
                flight.due = link.in_order(flight.joins, now + flight.travels);
            }
        }
        let (held, released): (Vec<_>, Vec<_>) = std::mem::take(&mut self.held)
            .into_iter()
            .partition(|packet| self.flights[&packet.flight].is_held);
        self.held = held;
        let with_due = |packet: Packet<P>| (self.flights[&packet.flight].due, packet);
        released.into_iter().map(with_due).collect()
    }
}

impl Link {
    /// Returns the due time of a message whose earliest possible arrival is `due`. On a connection,
    /// a message cannot overtake earlier ones. A connection ends when the incarnation at either end
    /// does.
    fn in_order(&mut self, joins: Option<(u16, u16)>, due: Instant) -> Instant {
        let Some(joins) = joins else {
            return due;
        };
        if self.joins != joins {
            (self.joins, self.not_before) = (joins, Instant::ZERO);
        }
        self.not_before = self.not_before.max(due);
        self.not_before
    }
}
