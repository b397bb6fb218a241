//! Link faults and their targets.
//!
//! - **Cut**: the link carries no messages, in one or both directions.
//! - **Delay**: a fixed delay is added to the link's own sampled delay. Messages that are already
//!   in flight are unaffected.
//! - **Jitter**: a delay that varies from message to message is added to the link's own delay. It
//!   models cross traffic, radio retries or a busy scheduler. On a datagram link, a message with a
//!   longer delay can be overtaken.
//! - **Loss**: a fraction of transmissions is lost, in addition to the link's own loss. A
//!   connection retransmits them, which turns loss into delay.
//! - **Duplication**: a datagram arrives twice, as when a router or a lower layer retransmits
//!   because the acknowledgement was lost. A connection discards the copy by its sequence number,
//!   so it is unaffected.
//! - **Reordering**: some messages are held back so that later messages overtake them, as on a
//!   route with several paths of different lengths. A connection restores the order, so all later
//!   messages wait for the delayed one.
//! - **Corruption**: bits are flipped in transit. A checksum usually detects this, so that a
//!   datagram is dropped and a connection retransmits. However, TCP and UDP checksums are only
//!   16-bit sums, and miss the damage in between one in 16 million and one in ten billion packets
//!   (Stone and Partridge, *When the CRC and TCP checksum disagree*, SIGCOMM 2000). The payload
//!   determines whether damage can go undetected ([`Payload::corrupt`](crate::Payload::corrupt)).
//! - **Rate**: the link carries a limited number of bytes per second, and excess traffic waits in a
//!   queue of limited size. As on a real saturated link, a long queue delays everything and a short
//!   queue drops messages.
//! - **Bursts**: problems affect several consecutive messages, because their cause outlasts a
//!   single message. With a given correlation, such as the 25% or 75% in netem's manual, a message
//!   meets exactly the same conditions as the previous one. The overall loss rate is unchanged, but
//!   losses are clustered.
//!
//! [Partitions](super::partition) cut many links at once.

use crate::NodeId;

/// The directions of a link that a fault affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Direction {
    /// Both directions.
    Both,
    /// Only from the first node to the second.
    OneWay,
}

/// The treatment of messages that are in flight when a link is cut, or that are sent while it is
/// cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum InFlight {
    /// The messages are lost.
    Lost,
    /// The messages are held, and arrive in order once the cut is lifted. This models a connection
    /// that outlives the outage.
    Held,
}

/// The link between two nodes, in one or both directions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LinkTarget {
    /// The first node.
    pub from: NodeId,
    /// The second node.
    pub to: NodeId,
    /// The affected directions.
    pub direction: Direction,
}

impl LinkTarget {
    /// Returns whether the target includes the path from `from` to `to`.
    pub fn covers(&self, from: NodeId, to: NodeId) -> bool {
        let forth = self.from == from && self.to == to;
        let back = self.from == to && self.to == from;
        forth || (back && self.direction == Direction::Both)
    }
}
