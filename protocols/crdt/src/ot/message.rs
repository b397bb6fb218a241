//! What clients and the server send each other.

use std::fmt;
use std::sync::Arc;

use ropey::Rope;

use seedbed_codec::varint;

use super::TextOperation;
use crate::versioning::{ActorId, Dot};

/// The number of operations that led to a text. The empty text is revision 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Revision(pub u64);

impl Revision {
    /// The revision after one more operation.
    pub fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// From a client to the server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ClientMessage {
    /// Submits an operation. It may arrive more than once.
    Submit {
        /// Identifies the operation: its author, and its number among the author's, from 1.
        id: Dot,
        /// The revision that the operation was made for.
        base: Revision,
        /// The operation.
        operation: Arc<TextOperation>,
    },
    /// Asks for what was committed after a revision.
    Fetch {
        /// Who asks.
        client: ActorId,
        /// The last revision that the client knows.
        after: Revision,
    },
}

/// From the server to a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ServerMessage {
    /// Operations that were committed one after another. There can be none, if a client asks for
    /// operations and has all of them.
    Committed(Vec<CommittedOperation>),
    /// The whole text, for a client that needs operations which the server no longer has.
    Snapshot {
        /// The revision that the client knew when it asked.
        after: Revision,
        /// The revision of the text.
        revision: Revision,
        /// The text.
        text: Rope,
        /// The number of the client's last operation that the text contains, or 0.
        applied: u64,
    },
}

/// An operation in its place in the server's order.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CommittedOperation {
    /// The revision that the operation leads to.
    pub revision: Revision,
    /// Identifies the operation.
    pub id: Dot,
    /// The operation, made for the revision before. Its author gets an empty one, since it has the
    /// operation.
    pub operation: Arc<TextOperation>,
}

impl ClientMessage {
    /// The length of an encoding like that of [`CommittedOperation::encode`].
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
    /// The length of an encoding like that of [`CommittedOperation::encode`].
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

/// The size of a message's kind and of these integers.
fn size_bytes(integers: &[u64]) -> usize {
    let sizes = integers.iter().map(|integer| varint::size_bytes(*integer));
    1 + sizes.sum::<usize>()
}
