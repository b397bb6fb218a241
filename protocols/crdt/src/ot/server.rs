//! The server: it puts the operations of all clients into one order.

use std::sync::Arc;

use imbl::Vector;
use ropey::Rope;

use super::{
    ClientMessage, CommittedOperation, OutOfRangeError, Revision, ServerMessage, Side,
    TextOperation,
};
use crate::versioning::{ActorId, Dot, VersionVector};

/// Holds the text and the order of the operations that led to it.
///
/// A client's operation was made for an older revision, if others were faster. The server
/// transforms it against each operation that the client had not seen, applies it, and sends it to
/// all clients.
///
/// The last operations are kept, for clients that are behind. A client that is even older gets the
/// [whole text](ServerMessage::Snapshot).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Server {
    text: Rope,
    revision: Revision,
    /// The last operations, in order.
    history: Vector<CommittedOperation>,
    history_len_max: usize,
    /// The operations that are part of the text.
    applied: VersionVector,
}

/// What the server does after a message.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Reply {
    /// What it sends to the client that sent the message.
    pub to_sender: ServerMessage,
    /// The operation that the message added, if it added one. The server sends it to all other
    /// clients. One that can crash writes it to a log before it sends anything.
    pub committed: Option<CommittedOperation>,
}

/// The server refuses a message, and its state is unchanged. No [`Client`](super::Client) sends
/// such a message to a server that has kept all it committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
pub enum RefusedError {
    /// The client knows a revision that the server does not.
    #[error("the client claims revision {known}, but the latest is {last}")]
    UnknownRevision {
        /// The revision in the message.
        known: Revision,
        /// The server's revision.
        last: Revision,
    },
    /// The client has submitted an operation before this one that the server does not know.
    #[error("operation {id} follows one that never arrived")]
    MissingOperation {
        /// The operation in the message.
        id: Dot,
    },
    /// The operation was made for a longer text.
    #[error(transparent)]
    OutOfRange(#[from] OutOfRangeError),
}

impl Server {
    /// A server with an empty text that keeps the last `history_len_max` operations.
    pub fn new(history_len_max: usize) -> Self {
        Self {
            text: Rope::new(),
            revision: Revision::default(),
            history: Vector::new(),
            history_len_max,
            applied: VersionVector::default(),
        }
    }

    /// A server that goes on with a text of this revision, which has these operations of its clients. It no longer
    /// has the operations themselves.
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

    /// The text.
    pub fn text(&self) -> &Rope {
        &self.text
    }

    /// The revision of the text.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// The last operations, in order.
    pub fn history(&self) -> impl ExactSizeIterator<Item = &CommittedOperation> {
        self.history.iter()
    }

    /// What the server has to keep, in bytes: the text, the history and a counter for each client.
    pub fn size_bytes(&self) -> usize {
        let history = self.history.iter().map(CommittedOperation::size_bytes);
        self.text.len_bytes() + history.sum::<usize>() + self.applied.size_bytes()
    }

    /// Handles a message of a client.
    ///
    /// # Errors
    /// If the message makes no sense. Nothing changes then.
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
            // Otherwise it was sent again since the answer was lost, and is answered again.
            && !self.applied.contains(*id)
            // Otherwise the client gets the whole text, and transforms the operation itself.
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

    /// Adds an operation that was committed before. A server that restarts replays its log, and so
    /// gets back the state that it had.
    ///
    /// # Panics
    /// If it is not the next operation.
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

    /// Forgets a client that will never send anything again, not even a duplicate.
    pub fn forget(&mut self, client: ActorId) {
        self.applied.set(client, 0);
    }

    /// The operations after a revision, if all of them are kept.
    fn committed_after(&self, revision: Revision) -> Option<Vector<CommittedOperation>> {
        let count = usize::try_from(self.revision.0 - revision.0).ok()?;
        let first = self.history.len().checked_sub(count)?;
        Some(self.history.skip(first))
    }

    /// Applies a new operation, whose author had not seen those that are `missing`.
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
