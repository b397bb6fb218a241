//! The operational transformation client. It applies the user's edits immediately, and the server
//! later decides where those edits go in the global order.

use std::collections::BTreeMap;
use std::sync::Arc;

use ropey::Rope;

use super::buffer::Buffer;
use super::{
    ClientMessage, CommittedOperation, OutOfRangeError, Revision, ServerMessage, Side,
    TextOperation,
};
use crate::versioning::{ActorId, Dot};

/// The maximum number of out-of-order operations that a client buffers. Operations beyond this
/// limit can be fetched again.
const EARLY_LEN_MAX: usize = 256;

/// One user's copy of the text.
///
/// ```text
///   confirmed ──── in flight ────► · ──── buffer ────► text
///   revision 7     submitted,          made since,
///                  no answer yet       submitted next
/// ```
///
/// At most one operation is in flight. The server's order and the client's order therefore differ
/// by only one operation, and the server does not need a copy of the client's text. Edits made in
/// the meantime are composed into a single buffered operation.
///
/// Messages may be lost, duplicated or reordered. The client sends [`pending`](Self::pending) when
/// a response is overdue and after reconnecting.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Client {
    pub(super) id: ActorId,
    /// The text that the user sees.
    pub(super) text: Rope,
    /// The server's text at `revision`.
    pub(super) confirmed: Rope,
    pub(super) revision: Revision,
    pub(super) in_flight: Option<Arc<TextOperation>>,
    pub(super) buffer: Buffer,
    /// The number of operations submitted, including the one in flight.
    pub(super) submitted: u64,
    /// Operations whose predecessors have not arrived yet.
    early: BTreeMap<Revision, CommittedOperation>,
}

impl Client {
    /// Creates a client with an empty text. The client then [fetches](Self::pending) the server's
    /// text.
    ///
    /// Each client must have a unique `id`. A client that loses its state must rejoin with a new
    /// `id`.
    pub fn new(id: ActorId) -> Self {
        Self {
            id,
            text: Rope::new(),
            confirmed: Rope::new(),
            revision: Revision::default(),
            in_flight: None,
            buffer: Buffer::default(),
            submitted: 0,
            early: BTreeMap::new(),
        }
    }

    /// Returns the client's identifier.
    pub fn id(&self) -> ActorId {
        self.id
    }

    /// Changes the client's identifier, unless the client has already submitted an operation under
    /// the current one.
    pub fn identify(&mut self, id: ActorId) {
        if self.submitted == 0 {
            self.id = id;
        }
    }

    /// Returns the text, including all of the user's edits.
    pub fn text(&self) -> &Rope {
        &self.text
    }

    /// Returns the latest version of the server's text that the client knows.
    pub fn confirmed(&self) -> &Rope {
        &self.confirmed
    }

    /// Returns the latest revision that the client knows.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Returns whether the server has confirmed all of the user's edits.
    pub fn is_confirmed(&self) -> bool {
        self.in_flight.is_none()
    }

    /// Applies an edit to the text, and returns the message to send, if any.
    ///
    /// # Errors
    /// Returns an error and leaves the text unchanged if the text is too short for the edit.
    pub fn edit(
        &mut self,
        edit: impl Into<TextOperation>,
    ) -> Result<Option<ClientMessage>, OutOfRangeError> {
        let operation = edit.into();
        operation.apply(&mut self.text)?;
        self.buffer.push(operation);
        Ok(self.submit_next())
    }

    /// Handles a message from the server, and returns the message to send, if any.
    pub fn receive(&mut self, message: ServerMessage) -> Option<ClientMessage> {
        match message {
            ServerMessage::Committed(operations) => {
                for committed in operations {
                    self.receive_committed(committed);
                }
                self.submit_next()
            }
            ServerMessage::Snapshot {
                after,
                revision,
                text,
                applied,
            } => {
                // Ignore the snapshot if other messages have since advanced the client's revision.
                // The in-flight operation may now be recent enough for the server to transform it
                // exactly.
                if after != self.revision {
                    return None;
                }
                self.receive_snapshot(revision, &text, applied);
                // The server could not accept the in-flight operation in its old form, so it must
                // be resubmitted.
                match self.in_flight {
                    Some(_) => Some(self.pending()),
                    None => self.submit_next(),
                }
            }
        }
    }

    /// Returns the outstanding request, which is the submission in flight or, if there is none, a
    /// fetch of new operations. The request is safe to resend.
    pub fn pending(&self) -> ClientMessage {
        match &self.in_flight {
            Some(operation) => ClientMessage::Submit {
                id: self.last_submitted(),
                base: self.revision,
                operation: Arc::clone(operation),
            },
            None => ClientMessage::Fetch {
                client: self.id,
                after: self.revision,
            },
        }
    }

    fn last_submitted(&self) -> Dot {
        Dot {
            actor: self.id,
            counter: self.submitted,
        }
    }

    /// Submits the buffered edits if no operation is in flight.
    fn submit_next(&mut self) -> Option<ClientMessage> {
        if self.in_flight.is_some() {
            return None;
        }
        let operation = self.buffer.take();
        // The user has made no edits, or the edits cancel out.
        if operation.is_empty() {
            return None;
        }
        self.in_flight = Some(operation.into());
        self.submitted += 1;
        Some(self.pending())
    }

    fn receive_committed(&mut self, committed: CommittedOperation) {
        // Ignore duplicates.
        if committed.revision <= self.revision {
            return;
        }
        self.early.insert(committed.revision, committed);
        while let Some(committed) = self.early.remove(&self.revision.next()) {
            self.revision = committed.revision;
            if committed.id == self.last_submitted() {
                self.confirm();
            } else {
                self.apply_remote(&committed.operation);
            }
        }
        if self.early.len() > EARLY_LEN_MAX {
            self.early.pop_last();
        }
    }

    /// Confirms the operation in flight, which the server has committed as the next revision.
    fn confirm(&mut self) {
        let operation = self.in_flight.take().expect("it is confirmed once");
        operation
            .apply(&mut self.confirmed)
            .expect("the operation in flight was made for the confirmed text");
    }

    /// Applies a remote operation that is based on the confirmed text.
    fn apply_remote(&mut self, operation: &TextOperation) {
        operation
            .apply(&mut self.confirmed)
            .expect("the server sends operations that fit their revision");
        let mut visible = operation.clone();
        if let Some(in_flight) = &mut self.in_flight {
            let own = in_flight.transform(&visible, Side::Left);
            visible = visible.transform(in_flight, Side::Right);
            *in_flight = own.into();
        }
        self.buffer
            .transform(visible)
            .apply(&mut self.text)
            .expect("a transformed operation fits the text");
    }

    /// Catches up from a snapshot when the server no longer has the operations between the
    /// confirmed text and `text`. The user's edits are transformed against the difference between
    /// the two texts instead. No typed text is lost, but some may be misplaced because the
    /// difference only approximates the real edits.
    fn receive_snapshot(&mut self, revision: Revision, text: &Rope, applied: u64) {
        if self.in_flight.is_some() && applied >= self.submitted {
            self.confirm();
        }
        self.apply_remote(&TextOperation::difference(&self.confirmed, text));
        self.revision = revision;
        self.early.retain(|early, _| *early > revision);
    }
}
