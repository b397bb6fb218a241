//! Tracks the deletes that could explain why a key is absent.
//!
//! A read that finds nothing does not identify an operation, because any delete could be the cause.
//! For each key, this module keeps just enough state to decide whether some delete can follow a
//! given update in a legal order.

use seedbed_sim::shared::make_mut;
use triomphe::Arc;

use crate::history::pages::Pages;
use crate::history::{Completion, Function, History, KeyId, OperationId, Place};

/// The deletes seen so far, by key.
#[derive(Clone, Debug, Default)]
pub(super) struct Deletes {
    keys: Pages<Arc<KeyDeletes>>,
}

#[derive(Clone, Debug, Default)]
struct KeyDeletes {
    /// Whether any delete has an unknown outcome. Such a delete may take effect at any time after
    /// its invocation.
    any_unknown: bool,
    /// The latest position in the history at which an acknowledged delete may have taken effect.
    last_acknowledged: Option<Place>,
    /// The deletes that have not completed.
    open: Vec<OperationId>,
    /// The reads that are explained only by open deletes.
    suspended: Vec<AbsentRead>,
}

/// A read that found nothing, although it had to see an earlier update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct AbsentRead {
    pub(super) read: OperationId,
    /// The update that the read had to see.
    pub(super) floor: OperationId,
    /// The earlier read that returned the update, if that earlier read is the reason why the update
    /// had to be visible.
    pub(super) shown_by: Option<OperationId>,
}

impl Deletes {
    /// Records the invocation of an update.
    pub(super) fn begin(&mut self, history: &History, id: OperationId) {
        if may_empty(&history.operation(id).function) {
            self.of_key(history.key_id(id)).open.push(id);
        }
    }

    /// Records the completion of an update. If it was a delete that failed, returns the reads that
    /// are no longer explained.
    pub(super) fn end(&mut self, history: &History, id: OperationId) -> Vec<AbsentRead> {
        let operation = history.operation(id);
        if !may_empty(&operation.function) {
            return Vec::new();
        }
        let deletes = self.of_key(history.key_id(id));
        deletes.open.retain(|&open| open != id);
        match operation.completion() {
            Some(Completion::Ok(_)) => deletes.last_acknowledged = history.completed(id),
            Some(Completion::Info(_)) => deletes.any_unknown = true,
            Some(Completion::Fail(_)) => return deletes.take_unexplained(history),
            None => unreachable!("{id:?} has not ended"),
        }
        // The delete took effect, or may have done so. It therefore explains every read except
        // those that ended before the delete began.
        deletes
            .suspended
            .retain(|absent| history.completed(absent.read) < Some(history.invoked(id)));
        Vec::new()
    }

    /// Returns `true` if no delete can explain why a read found nothing. If only incomplete deletes
    /// can explain the read, the decision is deferred until they complete.
    pub(super) fn refute(&mut self, history: &History, absent: AbsentRead) -> bool {
        let deletes = self.of_key(history.key_id(absent.read));
        if deletes.any_unknown || deletes.last_acknowledged > Some(history.invoked(absent.floor)) {
            return false;
        }
        let refuted = deletes.open.is_empty();
        if !refuted {
            deletes.suspended.push(absent);
        }
        refuted
    }

    fn of_key(&mut self, key: KeyId) -> &mut KeyDeletes {
        let index = key.0 as usize;
        if index >= self.keys.len() {
            self.keys.grow_to(index + 1, &Arc::default());
        }
        make_mut(self.keys.get_mut(index).expect("just grown to it"))
    }
}

/// Returns whether an update can leave its key absent. A set without elements reads as nothing.
fn may_empty(function: &Function) -> bool {
    matches!(function, Function::Delete | Function::Remove(_))
}

impl KeyDeletes {
    fn take_unexplained(&mut self, history: &History) -> Vec<AbsentRead> {
        let open = &self.open;
        let (explained, unexplained) = self.suspended.drain(..).partition(|absent| {
            open.iter()
                .any(|&delete| Some(history.invoked(delete)) < history.completed(absent.read))
        });
        self.suspended = explained;
        unexplained
    }
}
