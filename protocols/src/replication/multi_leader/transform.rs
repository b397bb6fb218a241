//! Texts whose edits the first leader puts in order, by [operational transformation](crate::ot).
//!
//! ```text
//!   user ──text──► leader 2 ◄─ sees it at once         first leader
//!                     ├── submit: insert "!" at 4 ──────────► │ moves it by what others have typed
//!                     │◄──── change: insert "!" at 9 ─────────┤ ──► leader 3, followers
//! ```
//!
//! A leader answers its users as soon as their edits are on its disk, and shows them. What the first leader makes of them is a [change](super::Change)
//! of its own. So it reaches everybody in order, whatever is lost on the way, and is the same for all. Submissions go to the first leader
//! directly, whatever the topology, and are repeated until their change arrives.
//!
//! While the first leader is down, users go on typing and see nothing of each other. Sequences (`texts = "fugue"`) need no such leader.
//!
//! # Crashes
//!
//! - A leader submits edits when they are durable: otherwise it could use a number twice.
//! - The first leader makes a change of an edit when its place in the order is durable: otherwise two edits could get one place.
//! - A first leader that starts with an empty disk puts nothing in order until it has everything that its neighbours have. What they don't
//!   have is lost, and then leaders that knew of it keep a text of their own.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::NodeId;

use super::change::Update;
use super::config::{Conflicts, Planted, Settings};
use super::message::{Asked, Message};
use super::neighbours::now;
use super::node::{Cx, Handled};
use super::parts::{Parts, push_number, push_part, push_vector};
use super::replica::Replica;
use super::store::{Patch, Receipt};
use super::texts::{Text, Texts, intended};
use crate::ot::{
    Client, ClientMessage, CommittedOperation, Revision, Server, ServerMessage, TextOperation,
};
use crate::versioning::{ActorId, Dot, VersionVector};

/// So many of the latest edits of a text are kept for submissions that did not know of them. Older submissions come again.
const HISTORY_MAX: usize = 1_000;

/// The text of a replica, with the edits of its users that have no place in the order yet.
#[derive(Clone, Debug)]
pub(super) struct Shared {
    client: Client,
    /// The latest edit of each author that is in the confirmed text.
    applied: VersionVector,
    /// At the first leader: edits that have a place in the order, and are no changes yet.
    ordered: Vec<CommittedOperation>,
}

impl Shared {
    pub(super) fn new() -> Self {
        Self {
            // It takes the identity of its leader with the first edit.
            client: Client::new(ActorId(0)),
            applied: VersionVector::default(),
            ordered: Vec::new(),
        }
    }

    /// What the users of this replica see.
    pub(super) fn content(&self) -> Bytes {
        self.client.text().to_string().into()
    }

    /// Makes the text what a user has written, and returns the edit.
    pub(super) fn write(&mut self, actor: ActorId, text: &str) -> TextOperation {
        let difference = TextOperation::difference(self.client.text(), &text.into());
        let edited = self.edit(actor, difference.clone());
        edited.expect("the difference fits the text");
        difference
    }

    /// Applies a user's edit. The error says why it does not fit the text.
    pub(super) fn edit(&mut self, actor: ActorId, edit: TextOperation) -> Result<(), String> {
        self.client.identify(actor);
        self.client.edit(edit).map_err(|error| error.to_string())?;
        Ok(())
    }

    /// Remembers an edit that the first leader has ordered, until it becomes a change.
    pub(super) fn push_ordered(&mut self, edit: CommittedOperation) {
        self.ordered.push(edit);
    }

    /// The edits that wait for the first leader, and their number.
    pub(super) fn submission(&self) -> Option<(Dot, ClientMessage)> {
        match self.client.pending() {
            ClientMessage::Fetch { .. } => None,
            submission @ ClientMessage::Submit { id, .. } => Some((id, submission)),
        }
    }

    /// Applies an edit in its place. The error says what is wrong with its bytes.
    pub(super) fn apply(&mut self, edit: &[u8]) -> Result<(), String> {
        let committed = CommittedOperation::decode(edit).map_err(|error| error.to_string())?;
        let CommittedOperation {
            revision,
            id,
            operation,
        } = &committed;
        let fits = operation.len_needed() <= self.client.confirmed().len_chars();
        // After a crash the first leader sends the latest ones twice.
        if *revision == self.client.revision().next() && fits {
            self.ordered.retain(|it| it.revision > *revision);
            self.applied.set(id.actor, id.counter);
            let message = self.in_its_place(committed);
            self.client.receive(message);
        }
        Ok(())
    }

    /// What an edit in its place means for this replica. After a copy of another replica's text, the own edits are put into that by a guess.
    /// The first leader may know better, and then the text that it has made counts.
    fn in_its_place(&self, committed: CommittedOperation) -> ServerMessage {
        let CommittedOperation {
            revision,
            id,
            operation,
        } = &committed;
        match self.client.pending() {
            ClientMessage::Submit {
                id: own,
                operation: guess,
                ..
            } if own == *id && guess != *operation => {
                let mut text = self.client.confirmed().clone();
                operation.apply(&mut text).expect("it fits");
                ServerMessage::Snapshot {
                    after: self.client.revision(),
                    revision: *revision,
                    text,
                    applied: id.counter,
                }
            }
            _ => ServerMessage::Committed(vec![committed]),
        }
    }

    /// Takes over the order of another replica, if that knows more of it.
    pub(super) fn merge(&mut self, other: &Self) {
        let (after, revision) = (self.client.revision(), other.client.revision());
        if revision > after {
            self.client.receive(ServerMessage::Snapshot {
                after,
                revision,
                text: other.client.confirmed().clone(),
                applied: other.applied.get(self.client.id()),
            });
            self.applied.join(&other.applied);
        }
    }

    /// The server of a text that goes on where its changes end.
    fn server(&self) -> Server {
        let (text, revision) = (self.client.confirmed().clone(), self.client.revision());
        let mut server = Server::resume(text, revision, self.applied.clone(), HISTORY_MAX);
        for committed in &self.ordered {
            server.replay(committed.clone());
        }
        server
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let mut client = Vec::new();
        self.client.encode(&mut client);
        push_part(&client, out);
        push_vector(&self.applied, out);
        push_number(self.ordered.len() as u64, out);
        for committed in &self.ordered {
            push_part(&encoded(committed), out);
        }
    }

    pub(super) fn decode(parts: &mut Parts<'_>) -> Result<Self, String> {
        let mut client = parts.part()?;
        let client = Client::decode(&mut client).map_err(|error| error.to_string())?;
        let applied = parts.vector()?;
        let ordered = (0..parts.number()?).map(|_| {
            let committed = CommittedOperation::decode(parts.part()?);
            committed.map_err(|error| error.to_string())
        });
        Ok(Self {
            client,
            applied,
            ordered: ordered.collect::<Result<_, String>>()?,
        })
    }
}

pub(super) fn encoded(committed: &CommittedOperation) -> Bytes {
    let mut bytes = Vec::with_capacity(committed.size_bytes());
    committed.encode(&mut bytes);
    bytes.into()
}

/// What a replica remembers of the texts that are being edited.
#[derive(Clone, Debug, Default)]
pub(super) struct Editing {
    /// By key: the submission that waits for its place, and whether it has waited for a whole report.
    pub(super) waiting: BTreeMap<Bytes, (Dot, bool)>,
    /// At the first leader: the servers of texts that others have edited.
    servers: BTreeMap<Bytes, Server>,
    /// At a first leader that has started with an empty disk: neighbours that may know more than it.
    unheard: BTreeSet<NodeId>,
}

impl Settings {
    /// Whether the first leader puts the edits of texts in order.
    pub(super) fn transforms_texts(&self) -> bool {
        self.conflicts == Conflicts::Edits && self.texts == Texts::Transform
    }
}

impl Replica {
    fn first_leader(&self) -> NodeId {
        let first = self.config.settings.leaders().next();
        first.expect("a cluster has a leader")
    }

    /// Goes on with the texts that were being edited before a restart.
    pub(super) fn resume_texts(&mut self, cx: &mut Cx<'_>) -> Handled {
        if !self.config.settings.transforms_texts() {
            return Ok(());
        }
        if self.id == self.first_leader() && self.store.seen.is_empty() {
            let neighbours = self.config.topology.receivers(self.id, now(cx));
            self.editing.unheard = neighbours.into_iter().collect();
        }
        for (key, record) in self.store.records(cx.disk())? {
            if let Some(Text::Shared(_)) = record.text() {
                self.order(&key, Revision(u64::MAX), cx)?;
                self.submit(&key, cx)?;
            }
        }
        Ok(())
    }

    /// A neighbour has said what it has.
    pub(super) fn hear(&mut self, neighbour: NodeId, seen: &VersionVector) {
        if self.store.seen.dominates(seen) {
            self.editing.unheard.remove(&neighbour);
        }
    }

    /// A user has written a text. The answer is sent when it is durable.
    pub(super) fn edit_text(
        &mut self,
        (asked, answer): (&Asked, Message),
        (key, text): (&Bytes, &str),
        cx: &mut Cx<'_>,
    ) -> Handled {
        let actor = self.actor;
        let write = |shared: &mut Shared| {
            let current = shared.client.text().to_string();
            let edit = shared.write(actor, &intended(&current, &asked.seen, text));
            Patch::Typed(actor, edit)
        };
        self.store.change_text(cx.disk(), key, write)?;
        self.when_durable(Receipt::Answer(asked.client, answer), cx)?;
        self.submit(key, cx)
    }

    /// Submits the edits of a text, if any wait that were not submitted yet.
    pub(super) fn submit(&mut self, key: &Bytes, cx: &mut Cx<'_>) -> Handled {
        let record = self.store.get(cx.disk(), key)?.unwrap_or_default();
        let submission = match record.text() {
            Some(Text::Shared(shared)) => shared.submission(),
            _ => None,
        };
        let Some((id, submission)) = submission else {
            self.editing.waiting.remove(key);
            return Ok(());
        };
        let is_known = |(known, _): &(Dot, bool)| *known == id;
        if self.editing.waiting.get(key).is_some_and(is_known) {
            return Ok(());
        }
        self.editing.waiting.insert(key.clone(), (id, false));
        match self.config.settings.planted {
            Planted::SubmitBeforeDurable => {
                self.send_submission(key.clone(), submission.into(), cx)
            }
            _ => self.when_durable(Receipt::Submit(key.clone(), submission.into()), cx),
        }
    }

    /// Submits again what has waited for long, since it or its change may be lost.
    pub(super) fn submit_again(&mut self, cx: &mut Cx<'_>) -> Handled {
        let mut overdue = Vec::new();
        for (key, (_, has_waited)) in &mut self.editing.waiting {
            if std::mem::replace(has_waited, true) {
                overdue.push(key.clone());
            }
        }
        for key in overdue {
            self.editing.waiting.remove(&key);
            self.submit(&key, cx)?;
        }
        Ok(())
    }

    pub(super) fn send_submission(
        &mut self,
        key: Bytes,
        submission: Arc<ClientMessage>,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let first = self.first_leader();
        if first == self.id {
            return self.on_submission(&key, &submission, cx);
        }
        cx.send(first, Message::Submit { key, submission });
        Ok(())
    }

    /// The first leader gives an edit its place.
    pub(super) fn on_submission(
        &mut self,
        key: &Bytes,
        submission: &ClientMessage,
        cx: &mut Cx<'_>,
    ) -> Handled {
        let (now, topology) = (now(cx), &self.config.topology);
        let neighbours = topology.receivers(self.id, now);
        self.editing.unheard.retain(|it| neighbours.contains(it));
        if !self.editing.unheard.is_empty() {
            return Ok(());
        }
        let record = self.store.get(cx.disk(), key)?.unwrap_or_default();
        let shared = match record.text() {
            Some(Text::Shared(shared)) => shared.clone(),
            _ => Shared::new(),
        };
        let server = self.editing.servers.entry(key.clone());
        let server = server.or_insert_with(|| shared.server());
        // What is refused, or has a place already, needs no answer: the changes that its author lacks are on their way, and then it
        // comes again.
        let Ok(reply) = server.receive(submission) else {
            return Ok(());
        };
        let Some(committed) = reply.committed else {
            return Ok(());
        };
        let revision = committed.revision;
        let add = |shared: &mut Shared| {
            shared.push_ordered(committed.clone());
            Patch::Ordered(committed)
        };
        self.store.change_text(cx.disk(), key, add)?;
        match self.config.settings.planted {
            Planted::OrderBeforeDurable => self.order(key, revision, cx),
            _ => self.when_durable(Receipt::Order(key.clone(), revision), cx),
        }
    }

    /// Makes changes of the edits whose places in the order are durable, up to this one.
    pub(super) fn order(&mut self, key: &Bytes, last: Revision, cx: &mut Cx<'_>) -> Handled {
        let record = self.store.get(cx.disk(), key)?.unwrap_or_default();
        let Some(Text::Shared(shared)) = record.text() else {
            return Ok(());
        };
        for committed in shared.ordered.iter().filter(|it| it.revision <= last) {
            self.accept(key.clone(), Update::Edits(encoded(committed)), cx)?;
        }
        Ok(())
    }
}
