//! **Read your writes**: a session sees its own acknowledged updates.
//!
//! *Viotti and Vukolić 2016: session order from writes to reads lies within visibility.* The rule
//! is based on [what the history proves](super). Let `u` be an update by the session that was
//! acknowledged before the session's read `r` of the same key began. Then `r` violates the
//! guarantee if it returns either of the following:
//! - The value of a write that is surely before `u`.
//! - Nothing, if no delete can come after `u`.
//!
//! `read-your-writes-across-devices` makes the same guarantee to a user, whichever device they read
//! on. "The session" then means all of that user's sessions.
//!
//! For each session and key, only the last-invoked update matters. Any write that is surely before
//! another of the session's updates took effect before that update was invoked, and so is also
//! surely before the last one. The state is therefore one number per session and key, and each
//! event costs one lookup.

use std::sync::Arc;

use seedbed_ordered::SortedMap;
use seedbed_text::{Text, text};

use crate::history::{
    Function, History, HistoryEvent, Operation, OperationId, Place, SessionId, Source,
};

use super::deletes::{AbsentRead, Deletes};
use super::per_session::PerSession;
use super::story::{between, object, quote_option, quote_update, tell, their_own, user};
use super::{NullRead, OnlineChecker, Question, Ruling, Unsupported, Witness, ladder};

/// See the [module](self).
///
/// # Errors
/// Never returns an error. Unsupported input gives no verdict.
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    Ok(judge(ReadYourWrites::default(), question))
}

/// Checks the guarantee across all of each user's sessions.
///
/// # Errors
/// Never returns an error, like [`check`].
pub(super) fn check_across_devices(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    Ok(judge(ReadYourWrites::across_devices(), question))
}

fn judge(mut checker: ReadYourWrites, question: &Question<'_>) -> Ruling {
    checker.ignores_null = question.setting.null_read == NullRead::Any;
    ladder::judge(Box::new(checker), question)
}

/// The scope within which updates must be visible to their author.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Promise {
    /// Each session must see its own updates.
    #[default]
    ToSessions,
    /// Each user must see the updates from all of their sessions.
    ToUsers,
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(super) struct ReadYourWrites {
    promise: Promise,
    /// Each user's first session. If the guarantee applies to users, this session stands in for all
    /// of the user's sessions.
    users: SortedMap<Arc<str>, SessionId>,
    /// The last-invoked acknowledged update for each session and key.
    floors: PerSession<Option<OperationId>>,
    /// The reads in progress, each with the update that it must see.
    open_reads: SortedMap<OperationId, OperationId>,
    deletes: Deletes,
    /// Whether a read of null says nothing about its key.
    ignores_null: bool,
}

impl OnlineChecker for ReadYourWrites {
    fn name(&self) -> &'static str {
        self.promise.name()
    }

    fn observe(&mut self, history: &History, place: Place, found: &mut Vec<Witness>) {
        match history.event(place) {
            Some(HistoryEvent::Invoke(id)) => self.on_invoke(history, id),
            Some(HistoryEvent::Complete(id)) => self.on_complete(history, id, found),
            None => {}
        }
    }

    fn clone_box(&self) -> Box<dyn OnlineChecker> {
        Box::new(self.clone())
    }
}

impl Promise {
    const fn name(self) -> &'static str {
        match self {
            Self::ToSessions => "read-your-writes-in-real-time",
            Self::ToUsers => "read-your-writes-across-devices",
        }
    }

    const fn whom(self) -> &'static str {
        match self {
            Self::ToSessions => "session",
            Self::ToUsers => "user",
        }
    }
}

impl ReadYourWrites {
    /// Creates a checker that applies the guarantee to users rather than sessions.
    pub(super) fn across_devices() -> Self {
        Self {
            promise: Promise::ToUsers,
            ..Self::default()
        }
    }

    /// Returns the session under which an operation is tracked. The operation must see that
    /// session's updates.
    fn tracked_session(&mut self, operation: &Operation) -> SessionId {
        if self.promise == Promise::ToSessions {
            return operation.session;
        }
        if let Some(first) = self.users.get(&operation.user) {
            return *first;
        }
        let user = Arc::clone(&operation.user);
        self.users.insert(user, operation.session);
        operation.session
    }

    fn on_invoke(&mut self, history: &History, id: OperationId) {
        let operation = history.operation(id);
        if !matches!(operation.function, Function::Read) {
            self.deletes.begin(history, id);
            return;
        }
        let whose = self.tracked_session(operation);
        let floor = self.floors.get(whose, history.key_id(id));
        if let Some(&Some(floor)) = floor {
            self.open_reads.insert(id, floor);
        }
    }

    fn on_complete(&mut self, history: &History, id: OperationId, found: &mut Vec<Witness>) {
        let operation = history.operation(id);
        if operation.is_update() {
            for absent in self.deletes.end(history, id) {
                found.push(missed(
                    history,
                    self.promise,
                    (absent.read, absent.floor),
                    None,
                ));
            }
            if operation.is_ok() {
                let key = history.key_id(id);
                let whose = self.tracked_session(operation);
                let floor = self.floors.entry(whose, key);
                *floor = (*floor).max(Some(id));
            }
            return;
        }
        let Some(floor) = self.open_reads.remove(&id) else {
            return;
        };
        match history.source(id) {
            Some(Source::Absent) if self.ignores_null => {}
            Some(Source::Absent) => {
                let absent = AbsentRead {
                    read: id,
                    floor,
                    shown_by: None,
                };
                if self.deletes.refute(history, absent) {
                    found.push(missed(history, self.promise, (id, floor), None));
                }
            }
            Some(Source::Write(older)) if history.surely_before(older, floor) => {
                found.push(missed(history, self.promise, (id, floor), Some(older)));
            }
            Some(Source::Write(_) | Source::Nobody) | None => {}
        }
    }
}

/// Builds the witness for a `read` that returned the `older` write or nothing, and so missed
/// `floor`, an update by its own session or user.
fn missed(
    history: &History,
    promise: Promise,
    (read, floor): (OperationId, OperationId),
    older: Option<OperationId>,
) -> Witness {
    let (reader, update) = (history.operation(read), history.operation(floor));
    let got = quote_option(reader.returned());
    let acknowledged_at = update
        .completed
        .as_ref()
        .expect("a floor is acknowledged")
        .at;
    let read_at = reader.completed.as_ref().expect("the read has ended").at;
    let summary = text!(
        "{} read {} and got {got}, despite {}",
        user(reader),
        object(reader),
        their_own(update),
    );

    let mut operations: Vec<OperationId> = older.into_iter().chain([floor, read]).collect();
    operations.sort_unstable();
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.push(text!(
        "The read began {} after {} was acknowledged to the same {}, so it had to see that or something newer: {} is violated.",
        between(acknowledged_at, reader.invoked_at),
        quote_update(update),
        promise.whom(),
        promise.name(),
    ));
    Witness::new(history, operations, read_at, summary, story)
}
