//! The operational transformation server, which puts the operations of all clients into a single
//! order.

use std::sync::Arc;

use imbl::Vector;
use ropey::Rope;

use super::{
    ClientMessage, CommittedOperation, OutOfRangeError, Revision, ServerMessage, Side,
    TextOperation,
};
use crate::versioning::{Dot, VersionVector};

/// A server that holds the text and the sequence of operations that produced it.
///
/// A client's operation is based on an old revision if other operations reached the server first.
/// The server transforms it against each operation that the client had not seen, applies it, and
/// sends it to all clients.
///
/// The server keeps the most recent operations for clients that are behind. A client that is too
/// far behind receives the [whole text](ServerMessage::Snapshot).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    text: Rope,
    revision: Revision,
    /// The most recent operations, in order.
    history: Vector<CommittedOperation>,
    history_len_max: usize,
    /// The operations that have been applied to the text.
    applied: VersionVector,
}

/// The result of handling a client's message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Reply {
    /// The response to the client that sent the message.
    pub to_sender: ServerMessage,
    /// The newly committed operation, if any, which is sent to all other clients. A server that can
    /// crash must write it to a log before sending anything.
    pub committed: Option<CommittedOperation>,
}

/// The reason why the server rejected a message, leaving its state unchanged. A
/// [`Client`](super::Client) never causes this error unless the server has lost committed
/// operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum RefusedError {
    /// The client refers to a revision that the server does not have.
    #[error("the client claims revision {known}, but the latest is {last}")]
    UnknownRevision {
        /// The revision in the message.
        known: Revision,
        /// The server's revision.
        last: Revision,
    },
    /// The server has not received an earlier operation from the same client.
    #[error("operation {id} follows one that never arrived")]
    MissingOperation {
        /// The operation in the message.
        id: Dot,
    },
    /// The operation extends beyond the end of the text.
    #[error(transparent)]
    OutOfRange(#[from] OutOfRangeError),
}

impl Server {
    /// Creates a server that starts with an empty text and keeps the last `history_len_max`
    /// operations.
    pub fn new(history_len_max: usize) -> Self {
        Self {
            text: Rope::new(),
            revision: Revision::default(),
            history: Vector::new(),
            history_len_max,
            applied: VersionVector::default(),
        }
    }

    /// Creates a server that resumes from `text` at `revision`. `applied` identifies the client
    /// operations that the text includes. The history of operations starts empty.
    pub fn resume(
        text: Rope,
        revision: Revision,
        applied: VersionVector,
        history_len_max: usize,
    ) -> Self {
        Self {
            text,
            revision,
            history: Vector::new(),
            history_len_max,
            applied,
        }
    }

    /// Returns the current text.
    pub fn text(&self) -> &Rope {
        &self.text
    }

    /// Returns the revision of the current text.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Returns the most recent operations, in order.
    pub fn history(&self) -> impl ExactSizeIterator<Item = &CommittedOperation> {
        self.history.iter()
    }

    /// Handles a message from a client.
    ///
    /// # Errors
    /// Returns an error and leaves the server unchanged if the message is invalid.
    pub fn receive(&mut self, message: &ClientMessage) -> Result<Reply, RefusedError> {
        let (client, known) = match message {
            ClientMessage::Submit { id, base, .. } => (id.actor, *base),
            ClientMessage::Fetch { client, after } => (*client, *after),
        };
        if known > self.revision {
            let last = self.revision;
            return Err(RefusedError::UnknownRevision { known, last });
        }
        let missing = self.committed_after(known);
        if let ClientMessage::Submit { id, operation, .. } = message
            // If the operation has already been applied, the message is a retry after a lost
            // response, so the server only needs to respond again.
            && !self.applied.contains(*id)
            // If the history is too short, the client receives the whole text and transforms the
            // operation itself.
            && let Some(missing) = &missing
        {
            return self.commit(*id, operation, missing);
        }
        let to_sender = match missing {
            Some(missing) => ServerMessage::Committed(missing.into_iter().collect()),
            None => ServerMessage::Snapshot {
                after: known,
                revision: self.revision,
                text: self.text.clone(),
                applied: self.applied.get(client),
            },
        };
        Ok(Reply {
            to_sender,
            committed: None,
        })
    }

    /// Applies a previously committed operation. A restarted server recovers its state by replaying
    /// its log through this method.
    ///
    /// # Panics
    /// Panics if `committed` is not the next operation in order.
    pub fn replay(&mut self, committed: CommittedOperation) {
        let CommittedOperation {
            revision,
            id,
            ref operation,
        } = committed;
        assert_eq!(revision, self.revision.next(), "operations are in order");
        operation
            .apply(&mut self.text)
            .expect("a committed operation fits its text");
        self.revision = revision;
        self.applied.set(id.actor, id.counter);
        self.history.push_back(committed);
        if self.history.len() > self.history_len_max {
            self.history.pop_front();
        }
    }

    /// Returns the operations after `revision`, or `None` if some are no longer in the history.
    fn committed_after(&self, revision: Revision) -> Option<Vector<CommittedOperation>> {
        let count = usize::try_from(self.revision.0 - revision.0).ok()?;
        let first = self.history.len().checked_sub(count)?;
        Some(self.history.skip(first))
    }

    /// Commits a new operation whose author had not seen the operations in `missing`.
    fn commit(
        &mut self,
        id: Dot,
        operation: &Arc<TextOperation>,
        missing: &Vector<CommittedOperation>,
    ) -> Result<Reply, RefusedError> {
        if id.counter != self.applied.get(id.actor) + 1 {
            return Err(RefusedError::MissingOperation { id });
        }
        let mut operation = Arc::clone(operation);
        for committed in missing {
            operation = operation.transform(&committed.operation, Side::Left).into();
        }
        operation.check(self.text.len_chars())?;
        let committed = CommittedOperation {
            revision: self.revision.next(),
            id,
            operation,
        };
        self.replay(committed.clone());
        let acknowledgement = CommittedOperation {
            operation: Arc::default(),
            ..committed
        };
        Ok(Reply {
            to_sender: ServerMessage::Committed(vec![acknowledgement]),
            committed: Some(committed),
        })
    }
}
