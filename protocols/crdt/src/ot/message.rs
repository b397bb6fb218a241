//! The messages exchanged between clients and the server.

use std::fmt;
use std::sync::Arc;

use ropey::Rope;

use seedbed_codec::varint;

use super::TextOperation;
use crate::versioning::{ActorId, Dot};

/// A version of the text, identified by the number of operations that produced it. The initial
/// empty text is revision 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Revision(pub u64);

impl Revision {
    /// Returns the next revision.
    pub fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// A message from a client to the server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ClientMessage {
    /// Submits an operation. The message may arrive more than once.
    Submit {
        /// The operation's identifier, which consists of its author and a per-author sequence
        /// number starting at 1.
        id: Dot,
        /// The revision that the operation is based on.
        base: Revision,
        /// The operation being submitted.
        operation: Arc<TextOperation>,
    },
    /// Requests the operations committed after a given revision.
    Fetch {
        /// The client making the request.
        client: ActorId,
        /// The latest revision that the client knows.
        after: Revision,
    },
}

/// A message from the server to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ServerMessage {
    /// A sequence of operations that were committed consecutively. It is empty if the requesting
    /// client is already up to date.
    Committed(Vec<CommittedOperation>),
    /// The whole text, sent to a client that needs operations that the server no longer has.
    Snapshot {
        /// The latest revision that the client knew when it sent its request.
        after: Revision,
        /// The revision of the text.
        revision: Revision,
        /// The server's text.
        text: Rope,
        /// The sequence number of the client's last operation that is included in the text, or 0 if
        /// there is none.
        applied: u64,
    },
}

/// An operation together with its position in the server's order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CommittedOperation {
    /// The revision that the operation produces.
    pub revision: Revision,
    /// The operation's identifier.
    pub id: Dot,
    /// The operation, based on the previous revision. Its author already has a copy, and so
    /// receives an empty operation instead.
    pub operation: Arc<TextOperation>,
}

impl ClientMessage {
    /// Returns the size of the message in an encoding similar to that of
    /// [`CommittedOperation::encode`].
    pub fn size_bytes(&self) -> usize {
        match self {
            Self::Submit {
                id,
                base,
                operation,
            } => {
                let integers = [id.actor.0.into(), id.counter, base.0];
                size_bytes(&integers) + operation.size_bytes()
            }
            Self::Fetch { client, after } => size_bytes(&[client.0.into(), after.0]),
        }
    }
}

impl ServerMessage {
    /// Returns the size of the message in an encoding similar to that of
    /// [`CommittedOperation::encode`].
    pub fn size_bytes(&self) -> usize {
        match self {
            Self::Committed(operations) => {
                let sizes = operations.iter().map(|committed| {
                    let size = committed.size_bytes();
                    size + varint::size_bytes(size as u64)
                });
                1 + sizes.sum::<usize>()
            }
            Self::Snapshot {
                after,
                revision,
                text,
                applied,
            } => size_bytes(&[after.0, revision.0, *applied]) + text.len_bytes(),
        }
    }
}

/// Returns the encoded size of a message tag followed by the given integers.
fn size_bytes(integers: &[u64]) -> usize {
    let sizes = integers.iter().map(|integer| varint::size_bytes(*integer));
    1 + sizes.sum::<usize>()
}
