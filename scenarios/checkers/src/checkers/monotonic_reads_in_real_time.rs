//! **Monotonic reads**: once a session has seen a write, its later reads never go back to an
//! earlier state.
//!
//! *Viotti and Vukolić 2016: what is visible to a read is visible to all later reads of its
//! session.* The rule is based on [what the history proves](super). Let `r` be a read of a key, and
//! let `w1, w2, …` be the writes returned by the session's reads of that key that finished before
//! `r` began. Then `r` violates the guarantee if it returns any of the following:
//! - The value of a write that is surely before one of those writes.
//! - The value of one of those writes, after an intervening read returned something else. If the
//!   session saw `a` and then `b`, then `b` comes after `a`, so seeing `a` again is going back even
//!   if the order in which they were written is unknown.
//! - Nothing, if no delete can come after all of those writes.
//!
//! A read that violates the guarantee adds nothing to what later reads must see.
//!
//! For each session and key, the first and third rules need only the last-invoked write that the
//! session has seen. The second rule needs a list of the writes seen. A write that is surely before
//! the last-invoked one is covered by the first rule. Such a write is therefore removed from the
//! list once every read that began before the last-invoked write was seen has finished. Only
//! concurrent writes remain, so each event costs one lookup and a scan of a short list.

use seedbed_ordered::SortedMap;
use seedbed_text::{Text, text};

use crate::history::{Function, History, HistoryEvent, OperationId, Place, Source};

use super::deletes::{AbsentRead, Deletes};
use super::per_session::PerSession;
use super::story::{left_behind, object, quote, tell, user};
use super::{NullRead, OnlineChecker, Question, Ruling, Unsupported, Witness, ladder};

/// See the [module](self).
///
/// # Errors
/// Never returns an error. Unsupported input gives no verdict.
pub(super) fn check(question: &Question<'_>) -> Result<Ruling, Unsupported> {
    let checker = MonotonicReads {
        ignores_null: question.setting.null_read == NullRead::Any,
        ..MonotonicReads::default()
    };
    Ok(ladder::judge(Box::new(checker), question))
}

/// See the [module](self).
#[derive(Clone, Debug, Default)]
pub(super) struct MonotonicReads {
    seen: PerSession<SeenWrites>,
    /// The reads in progress in sessions that had already seen a write. Each read is paired with
    /// the last-invoked write that its session had seen when the read began.
    open_reads: SortedMap<OperationId, Sighting>,
    deletes: Deletes,
    /// Whether a read of null says nothing about its key.
    ignores_null: bool,
}

/// A write, and the session's first read that returned its value.
#[derive(Clone, Copy, Debug)]
struct Sighting {
    write: OperationId,
    read: OperationId,
}

/// The writes to one key that a session's reads have seen.
#[derive(Clone, Debug, Default)]
struct SeenWrites {
    /// The last-invoked write that the session has seen.
    floor: Option<Sighting>,
    /// The writes seen that are not surely before `floor`, including `floor` itself.
    recent: Vec<SeenWrite>,
    /// The number of the session's reads in progress that are checked against the current `floor`
    /// or an earlier one.
    open_reads: u32,
}

#[derive(Clone, Copy, Debug)]
struct SeenWrite {
    sighting: Sighting,
    /// The first read that began after this write was seen and that returned a different value.
    left_by: Option<OperationId>,
}

impl OnlineChecker for MonotonicReads {
    fn name(&self) -> &'static str {
        "monotonic-reads-in-real-time"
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

impl MonotonicReads {
    fn on_invoke(&mut self, history: &History, id: OperationId) {
        let operation = history.operation(id);
        if !matches!(operation.function, Function::Read) {
            self.deletes.begin(history, id);
            return;
        }
        let seen = self.seen.get(operation.session, history.key_id(id));
        if let Some(floor) = seen.and_then(|seen| seen.floor) {
            self.open_reads.insert(id, floor);
            self.seen_by(history, id).open_reads += 1;
        }
    }

    fn on_complete(&mut self, history: &History, id: OperationId, found: &mut Vec<Witness>) {
        let operation = history.operation(id);
        if operation.is_update() {
            let unexplained = self.deletes.end(history, id);
            found.extend(unexplained.into_iter().map(|absent| {
                let shown_by = absent.shown_by.expect("monotonic reads go by reads");
                vanished(history, absent.floor, shown_by, absent.read)
            }));
            return;
        }
        let floor = self.open_reads.remove(&id);
        if floor.is_some() {
            self.seen_by(history, id).open_reads -= 1;
        }
        match (history.source(id), floor) {
            (Some(Source::Absent), Some(floor)) if !self.ignores_null => {
                self.on_absent(history, id, floor, found);
            }
            (Some(Source::Write(write)), floor) => {
                let sighting = Sighting { write, read: id };
                self.on_value(history, sighting, floor, found);
            }
            _ => {}
        }
    }

    fn on_absent(
        &mut self,
        history: &History,
        read: OperationId,
        floor: Sighting,
        found: &mut Vec<Witness>,
    ) {
        let absent = AbsentRead {
            read,
            floor: floor.write,
            shown_by: Some(floor.read),
        };
        if self.deletes.refute(history, absent) {
            found.push(vanished(history, floor.write, floor.read, read));
        } else {
            self.seen_by(history, read).leave(history, read, None);
        }
    }

    fn on_value(
        &mut self,
        history: &History,
        now: Sighting,
        floor: Option<Sighting>,
        found: &mut Vec<Witness>,
    ) {
        if let Some(floor) = floor.filter(|f| history.surely_before(now.write, f.write)) {
            found.push(went_back(history, floor, now));
            return;
        }
        let seen = self.seen_by(history, now.read);
        if let Some((first, left_by)) = seen.left_before(history, now) {
            found.push(came_back(history, first, left_by, now));
            return;
        }
        seen.leave(history, now.read, Some(now.write));
        seen.see(history, now);
    }

    fn seen_by(&mut self, history: &History, read: OperationId) -> &mut SeenWrites {
        let session = history.operation(read).session;
        self.seen.entry(session, history.key_id(read))
    }
}

impl SeenWrites {
    /// Checks whether the session saw the write in `now` earlier and then read something else
    /// before the current read began. If so, returns the first sighting and the intervening read.
    fn left_before(&self, history: &History, now: Sighting) -> Option<(Sighting, OperationId)> {
        let seen = self.recent.iter().find(|s| s.sighting.write == now.write)?;
        let left_by = seen.left_by?;
        let left = history.completed(left_by) < Some(history.invoked(now.read));
        left.then_some((seen.sighting, left_by))
    }

    /// Records that `read` returned `returned`, which supersedes all other writes seen before the
    /// read began.
    fn leave(&mut self, history: &History, read: OperationId, returned: Option<OperationId>) {
        let began = Some(history.invoked(read));
        for seen in &mut self.recent {
            let other = Some(seen.sighting.write) != returned;
            if other && history.completed(seen.sighting.read) < began {
                seen.left_by.get_or_insert(read);
            }
        }
    }

    fn see(&mut self, history: &History, now: Sighting) {
        if self.recent.iter().any(|s| s.sighting.write == now.write) {
            return;
        }
        self.recent.push(SeenWrite {
            sighting: now,
            left_by: None,
        });
        let floor = self.floor.filter(|f| f.write > now.write).unwrap_or(now);
        self.floor = Some(floor);
        if self.open_reads == 0 {
            self.recent
                .retain(|s| !history.surely_before(s.sighting.write, floor.write));
        }
    }
}

/// Builds the witness for a session that saw `floor` and then read nothing.
fn vanished(
    history: &History,
    floor: OperationId,
    shown_by: OperationId,
    read: OperationId,
) -> Witness {
    let value = left_behind(history.operation(floor));
    let reason = text!("The session had already read {value}, and no delete can have removed it");
    let summary = text!("nothing after seeing {value}");
    witness(history, vec![floor, shown_by, read], &summary, &reason)
}

/// Builds the witness for a session that saw `floor` and then saw a write that is surely before
/// `floor`.
fn went_back(history: &History, floor: Sighting, now: Sighting) -> Witness {
    let newer = left_behind(history.operation(floor.write));
    let older = left_behind(history.operation(now.write));
    let reason = text!(
        "The session read {newer} and then {older}, which had taken effect before {newer} was written"
    );
    let summary = text!("{older} after seeing the newer {newer}");
    let operations = vec![now.write, floor.write, floor.read, now.read];
    witness(history, operations, &summary, &reason)
}

/// Builds the witness for a session that saw a write again after seeing something else.
fn came_back(history: &History, first: Sighting, left_by: OperationId, now: Sighting) -> Witness {
    let value = left_behind(history.operation(now.write));
    let (reason, summary) = match history.operation(left_by).returned() {
        Some(other) => {
            let other = quote(other);
            (
                text!(
                    "The session read {value}, then {other}, and then {value} again, which was written only once"
                ),
                text!("{value} again after seeing {other}"),
            )
        }
        None => (
            text!(
                "The session read {value}, then nothing, and then {value} again, which was written only once"
            ),
            text!("{value} again after finding it gone"),
        ),
    };
    let operations = vec![now.write, first.read, left_by, now.read];
    witness(history, operations, &summary, &reason)
}

fn witness(
    history: &History,
    mut operations: Vec<OperationId>,
    got: &Text,
    reason: &Text,
) -> Witness {
    operations.sort_unstable();
    let culprit = *operations.last().expect("a witness has operations");
    let reader = history.operation(culprit);
    let summary = text!("{} read {} and got {got}", user(reader), object(reader));
    let mut story: Vec<Text> = operations.iter().map(|&id| tell(history, id)).collect();
    story.push(text!(
        "{reason}. A session's reads must not go back in time: monotonic-reads-in-real-time is violated."
    ));
    let at = reader.completed.as_ref().expect("the read has ended").at;
    Witness::new(history, operations, at, summary, story)
}
