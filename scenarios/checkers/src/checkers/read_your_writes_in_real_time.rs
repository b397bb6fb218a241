//! **Read your writes**: a session sees its own acknowledged updates.
//!
//! *Viotti and Vukolić 2016: session order from writes to reads lies within visibility.* The rule, by
//! [what the history proves](super): let `u` be an update of the session, acknowledged before the session's read `r` of
//! the same key began. `r` violates the guarantee when it returns
//! - the value of a write that surely comes before `u`, or
//! - nothing, and no delete can come after `u`.
//!
//! The same promise may be made to a user, whichever of their devices they read on: `read-your-writes-across-devices`. Then
//! "the session" is all sessions of one user.
//!
//! For each session and key only the update that was invoked last counts: whatever surely comes before another one
//! surely comes before this one, since it took effect before the other was invoked. So the state is one number for each
//! session and key, and an event costs one look-up in it.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::history::{
    Function, History, HistoryEvent, Operation, OperationId, Place, SessionId, Source,
};

use super::deletes::{AbsentRead, Deletes};
use super::per_session::PerSession;
use super::story::{between, object, quote_option, quote_update, tell, their_own, user};
use super::{OnlineChecker, Question, Ruling, Unsupported, Witness, ladder};

/// See the [module](self).
///
/// # Errors
/// Never: what it does not know it leaves unjudged.
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    Ok(ladder::judge(Box::new(ReadYourWrites::default()), question))
}

/// The same for users.
///
/// # Errors
/// As [`check`].
pub(super) fn check_across_devices(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let checker = ReadYourWrites::across_devices();
    Ok(ladder::judge(Box::new(checker), question))
}

/// To whom it is promised that they see their own updates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Promise {
    /// To each session.
    #[default]
    ToSessions,
    /// To each user, with all their sessions.
    ToUsers,
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(super) struct ReadYourWrites {
    promise: Promise,
    /// Where it is promised to users: the first session of each, which stands for all of theirs.
    users: BTreeMap<Arc<str>, SessionId>,
    /// The session's acknowledged update of the key that was invoked last.
    floors: PerSession<Option<OperationId>>,
    /// Reads under way, with the update that they must see.
    open_reads: BTreeMap<OperationId, OperationId>,
    deletes: Deletes,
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
    /// Promised to users.
    pub(super) fn across_devices() -> Self {
        Self {
            promise: Promise::ToUsers,
            ..Self::default()
        }
    }

    /// The session whose updates an operation's session must see, as it counts here.
    fn whose(&mut self, operation: &Operation) -> SessionId {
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
        if operation.function != Function::Read {
            self.deletes.begin(history, id);
            return;
        }
        let whose = self.whose(operation);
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
                let whose = self.whose(operation);
                let floor = self.floors.entry(whose, key);
                *floor = (*floor).max(Some(id));
            }
            return;
        }
        let Some(floor) = self.open_reads.remove(&id) else {
            return;
        };
        match history.source(id) {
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

/// The session's, or the user's, `read` missed their update `floor`, and found what the `older` write had left, or nothing.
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
    let summary = format!(
        "{} read {} and got {got}, despite {}",
        user(reader),
        object(reader),
        their_own(update),
    );

    let mut operations: Vec<OperationId> = older.into_iter().chain([floor, read]).collect();
    operations.sort_unstable();
    let mut story: Vec<String> = operations.iter().map(|&id| tell(history, id)).collect();
    story.push(format!(
        "The read began {} after {} was acknowledged to the same {}, so it had to see that or something newer: {} is violated.",
        between(acknowledged_at, reader.invoked_at),
        quote_update(update),
        promise.whom(),
        promise.name(),
    ));
    Witness::new(history, operations, read_at, summary, story)
}
