//! A client: its user's edits are visible at once, and the server decides on their place in the
//! order.

use std::collections::BTreeMap;
use std::sync::Arc;

use ropey::Rope;

use super::buffer::Buffer;
use super::{
    ClientMessage, CommittedOperation, OutOfRangeError, Revision, ServerMessage, Side,
    TextOperation,
};
use crate::versioning::{ActorId, Dot};

/// How many operations a client keeps that arrived before an earlier one. It can fetch the others
/// again.
const EARLY_LEN_MAX: usize = 256;

/// One user's copy of the text.
///
/// ```text
///   confirmed ──── in flight ────► · ──── buffer ────► text
///   revision 7     submitted,          made since,
///                  no answer yet       submitted next
/// ```
///
/// At most one operation is in flight. So the server's order and the client's differ in one
/// operation, and the server needs no copy of what the client sees. What the user does meanwhile is
/// composed into one operation.
///
/// Messages may be lost, doubled and reordered. When an answer is overdue, and after a reconnect,
/// the client sends [`pending`](Self::pending).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Client {
    pub(super) id: ActorId,
    /// What the user sees.
    pub(super) text: Rope,
    /// The server's text at `revision`.
    pub(super) confirmed: Rope,
    pub(super) revision: Revision,
    pub(super) in_flight: Option<Arc<TextOperation>>,
    pub(super) buffer: Buffer,
    /// The number of operations that were submitted, with the one in flight.
    pub(super) submitted: u64,
    /// Operations whose predecessors have not arrived yet.
    early: BTreeMap<Revision, CommittedOperation>,
}

impl Client {
    /// A client with an empty text. It [fetches](Self::pending) what the server has.
    ///
    /// No two clients have the same `id`, and a client that lost its state comes back with another
    /// one.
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

    /// Who the client is.
    pub fn id(&self) -> ActorId {
        self.id
    }

    /// Takes another identity, unless the client has submitted anything under the one it has.
    pub fn identify(&mut self, id: ActorId) {
        if self.submitted == 0 {
            self.id = id;
        }
    }

    /// The text with all edits of the user.
    pub fn text(&self) -> &Rope {
        &self.text
    }

    /// The server's text, as far as the client knows it.
    pub fn confirmed(&self) -> &Rope {
        &self.confirmed
    }

    /// The last revision that the client knows.
    pub fn revision(&self) -> Revision {
        self.revision
    }

    /// Whether the server has confirmed all edits of the user.
    pub fn is_confirmed(&self) -> bool {
        self.in_flight.is_none()
    }

    /// What the client has to keep, in bytes: the text and the operations on their way. Its two
    /// texts share all but what differs, so they count once.
    pub fn size_bytes(&self) -> usize {
        let in_flight = self.in_flight.as_ref();
        let early = self.early.values().map(CommittedOperation::size_bytes);
        self.text.len_bytes()
            + in_flight.map_or(0, |operation| operation.size_bytes())
            + self.buffer.size_bytes()
            + early.sum::<usize>()
    }

    /// Changes the text, and returns what is to be sent.
    ///
    /// # Errors
    /// If the text is too short. It is unchanged then.
    pub fn edit(
        &mut self,
        edit: impl Into<TextOperation>,
    ) -> Result<Option<ClientMessage>, OutOfRangeError> {
        let operation = edit.into();
        operation.apply(&mut self.text)?;
        self.buffer.push(operation);
        Ok(self.submit_next())
    }

    /// Handles a message of the server, and returns what is to be sent.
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
                // Late: the client has caught up by other messages. What it has in flight may be
                // young enough for the server, which then transforms it exactly.
                if after != self.revision {
                    return None;
                }
                self.receive_snapshot(revision, &text, applied);
                // The server could not take what is in flight as it was.
                match self.in_flight {
                    Some(_) => Some(self.pending()),
                    None => self.submit_next(),
                }
            }
        }
    }

    /// What the client waits for: the submission in flight, or news if there is none. Sending it
    /// again does no harm.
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

    /// Submits the buffer, if nothing is in flight.
    fn submit_next(&mut self) -> Option<ClientMessage> {
        if self.in_flight.is_some() {
            return None;
        }
        let operation = self.buffer.take();
        // The user has changed nothing, or has taken it back.
        if operation.is_empty() {
            return None;
        }
        self.in_flight = Some(operation.into());
        self.submitted += 1;
        Some(self.pending())
    }

    fn receive_committed(&mut self, committed: CommittedOperation) {
        // A duplicate.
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

    /// The operation in flight has its place in the order, as the next one.
    fn confirm(&mut self) {
        let operation = self.in_flight.take().expect("it is confirmed once");
        operation
            .apply(&mut self.confirmed)
            .expect("the operation in flight was made for the confirmed text");
    }

    /// Applies an operation that others made for the confirmed text.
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

    /// The server no longer has the operations that led from the confirmed text to this one. Their
    /// difference takes their place: the user's edits are transformed against it. So nothing that
    /// the user typed is lost, but its place is as good as the guess.
    fn receive_snapshot(&mut self, revision: Revision, text: &Rope, applied: u64) {
        if self.in_flight.is_some() && applied >= self.submitted {
            self.confirm();
        }
        self.apply_remote(&TextOperation::difference(&self.confirmed, text));
        self.revision = revision;
        self.early.retain(|early, _| *early > revision);
    }
}
