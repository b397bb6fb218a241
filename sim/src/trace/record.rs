//! The record of a single event in the trace.

use crate::{EventId, Instant, NodeId};

/// The kind of an event. The numeric values are included in the digest, so their meanings never
/// change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum RecordKind {
    /// A node began to boot. `detail` is its incarnation.
    Boot = 1,
    /// A message was handed to the network. `peer` is the receiver, and `detail` is the departure
    /// time in nanoseconds.
    Send = 2,
    /// A message was handled. `peer` is the sender, and `detail` is the message's size in bytes.
    Deliver = 3,
    /// A message was lost. `node` is the receiver, `peer` is the sender, and `detail` is a
    /// [`DropReason`].
    Drop = 4,
    /// A timer fired. `detail` is the timer's number.
    Timer = 5,
    /// A sync completed. `detail` is its ticket.
    Synced = 6,
    /// A user submitted a request. `detail` is the request's number.
    Invoke = 7,
    /// The node handled a request. `detail` is the request's number.
    Request = 8,
    /// A request was answered. `peer` is a [`ReplyKind`] as a number, and `detail` is the request's
    /// number.
    Reply = 9,
    /// A node recorded a note.
    Note = 10,
    /// A node crashed. `detail` is the time of the crash in nanoseconds. This may be later than the
    /// record's own time if the crash interrupts a running handler.
    Crash = 11,
    /// A process halted itself. `detail` is the same as for a crash.
    Halt = 12,
    /// A fault was injected, or one node powered off another. The event's cause distinguishes the
    /// two cases. `node` is the first affected node, and `detail` is the fault's number.
    Fault = 13,
    /// A fault was lifted, or power returned automatically. `node` and `detail` are the same as for
    /// [`RecordKind::Fault`].
    Lift = 14,
    /// A message is being held until a cut is lifted. `node` is the receiver, and `peer` is the
    /// sender.
    Hold = 15,
    /// A node resumed after a pause.
    Resume = 16,
    /// A message was corrupted in transit, and no checksum detected the corruption. `node` is the
    /// receiver, and `peer` is the sender.
    Damage = 17,
}

impl RecordKind {
    /// Returns a short, stable name for the kind.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Boot => "boot",
            Self::Send => "send",
            Self::Deliver => "deliver",
            Self::Drop => "drop",
            Self::Timer => "timer",
            Self::Synced => "synced",
            Self::Invoke => "invoke",
            Self::Request => "request",
            Self::Reply => "reply",
            Self::Note => "note",
            Self::Crash => "crash",
            Self::Halt => "halt",
            Self::Fault => "fault",
            Self::Lift => "lift",
            Self::Hold => "hold",
            Self::Resume => "resume",
            Self::Damage => "damage",
        }
    }
}

/// The reason why a message was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
pub enum DropReason {
    /// The network lost a datagram, or a connection stopped retransmitting the message.
    Loss = 1,
    /// The link was cut.
    Cut = 2,
    /// The receiver was down.
    ReceiverDown = 3,
    /// The receiver crashed while the message was in flight, which reset the connection.
    ConnectionReset = 4,
    /// The receiver's inbox was full.
    InboxFull = 5,
    /// The sender crashed before the message had left.
    Unsent = 6,
    /// The receiver crashed while the message was waiting in its inbox.
    Unhandled = 7,
    /// The message was corrupted in transit, and the transport's checksum detected the corruption.
    Corrupted = 8,
    /// The queue of a rate-limited link was full.
    QueueFull = 9,
}

/// The description of each reason, in numerical order.
const REASONS: [(DropReason, &str); 9] = [
    (DropReason::Loss, "lost"),
    (DropReason::Cut, "link cut"),
    (DropReason::ReceiverDown, "receiver down"),
    (DropReason::ConnectionReset, "connection reset"),
    (DropReason::InboxFull, "inbox full"),
    (DropReason::Unsent, "sender crashed before it left"),
    (
        DropReason::Unhandled,
        "receiver crashed before it was handled",
    ),
    (DropReason::Corrupted, "damaged, as its checksum showed"),
    (DropReason::QueueFull, "queue of the link full"),
];

impl DropReason {
    /// Returns a description of the reason.
    pub const fn name(self) -> &'static str {
        REASONS[self as usize - 1].1
    }

    /// Returns the reason that a record's `detail` encodes.
    pub const fn from_detail(detail: u64) -> Option<Self> {
        match detail {
            1..=9 => Some(REASONS[detail as usize - 1].0),
            _ => None,
        }
    }
}

/// The kind of outcome reported for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum ReplyKind {
    /// The request succeeded.
    Ok = 0,
    /// The request definitely had no effect.
    Fail = 1,
    /// The outcome is unknown.
    Info = 2,
}

/// The 40-byte record of one event. The meanings of `peer` and `detail` depend on the
/// [`RecordKind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record {
    /// The time at which the world processed the event. Records are ordered by this time.
    pub at: Instant,
    /// The event that caused this event.
    pub cause: EventId,
    /// A value whose meaning depends on the [`RecordKind`].
    pub detail: u64,
    /// The node at which the event happened.
    pub node: NodeId,
    /// The other node involved, if any.
    pub peer: NodeId,
    /// The index of the kind of the event's `Datum`. [`Trace::kind_of`](super::Trace::kind_of)
    /// resolves it to a name.
    pub(super) label: u16,
    /// The kind of event.
    pub kind: RecordKind,
}

impl Record {
    /// Creates a record without a peer or detail.
    #[inline]
    pub(crate) fn new(kind: RecordKind, at: Instant, node: NodeId, cause: EventId) -> Self {
        Self {
            at,
            cause,
            detail: 0,
            node,
            peer: node,
            label: 0,
            kind,
        }
    }

    /// Returns the record with `detail` set.
    #[inline]
    pub(crate) fn detail(self, detail: u64) -> Self {
        Self { detail, ..self }
    }

    /// Returns the record with `peer` set.
    #[inline]
    pub(crate) fn peer(self, peer: NodeId) -> Self {
        Self { peer, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_stand_at_their_numbers() {
        for (index, (reason, _)) in REASONS.iter().enumerate() {
            assert_eq!(*reason as usize, index + 1);
        }
    }
}
