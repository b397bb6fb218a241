//! Sub-histories, in which some operations are kept unchanged and others become optional.

use crate::history::{
    Function, History, HistoryEvent, Invocation, Operation, OperationId, Place, ProcessId,
    SessionId,
};

/// A history built from parts of another history.
#[derive(Debug)]
pub(super) struct SubHistory {
    pub(super) history: History,
    /// Each operation's id in the original history.
    pub(super) origins: Vec<OperationId>,
}

/// The role of an operation in a sub-history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Inclusion {
    Kept,
    /// The operation may take effect at any time after its invocation, in a session of its own, or
    /// not at all.
    Optional,
}

/// Builds a sub-history of `whole` with the operations in `kept` unchanged and the updates in
/// `optional` made optional. `changed` gives a different outcome for one of the kept operations.
pub(super) fn project(
    whole: &History,
    kept: &[OperationId],
    optional: &[OperationId],
    changed: Option<&Operation>,
) -> SubHistory {
    let mut events: Vec<(Place, OperationId, Inclusion)> = Vec::new();
    for &id in kept {
        events.push((whole.invoked(id), id, Inclusion::Kept));
        events.extend(
            whole
                .completed(id)
                .map(|place| (place, id, Inclusion::Kept)),
        );
    }
    events.extend(
        optional
            .iter()
            .map(|&id| (whole.invoked(id), id, Inclusion::Optional)),
    );
    events.sort_unstable();
    let mut making = SubHistoryBuilder {
        whole,
        made: SubHistory {
            history: History::new(),
            origins: Vec::new(),
        },
        processes: Numbers::default(),
        sessions: Numbers::default(),
    };
    for (place, id, part) in events {
        match whole.event(place) {
            Some(HistoryEvent::Invoke(_)) => making.invoke(id, part),
            _ => making.complete(id, changed),
        }
    }
    making.made
}

const fn is_of_lock(function: &Function) -> bool {
    matches!(function, Function::Acquire | Function::Release)
}

/// A mapping from old numbers to consecutive new numbers. Some new numbers have no old counterpart.
#[derive(Debug, Default)]
struct Numbers {
    known: seedbed_ordered::SortedMap<u32, u32>,
    next: u32,
}

impl Numbers {
    fn of(&mut self, old: u32) -> u32 {
        let next = &mut self.next;
        *self.known.entry(old).or_insert_with(|| {
            *next += 1;
            *next - 1
        })
    }

    fn fresh(&mut self) -> u32 {
        self.next += 1;
        self.next - 1
    }
}

struct SubHistoryBuilder<'a> {
    whole: &'a History,
    made: SubHistory,
    processes: Numbers,
    sessions: Numbers,
}

impl SubHistoryBuilder<'_> {
    fn invoke(&mut self, id: OperationId, part: Inclusion) {
        let operation = self.whole.operation(id);
        let (process, session) = match part {
            Inclusion::Kept => (
                self.processes.of(operation.process.0),
                self.sessions.of(operation.session.0),
            ),
            // A lock operation keeps its session, because only the holder can release a lock.
            Inclusion::Optional if is_of_lock(&operation.function) => (
                self.processes.fresh(),
                self.sessions.of(operation.session.0),
            ),
            Inclusion::Optional => (self.processes.fresh(), self.sessions.fresh()),
        };
        self.made.history.invoke(Invocation {
            process: ProcessId(process),
            session: SessionId(session),
            user: operation.user.clone(),
            load: operation.load.clone(),
            key: operation.key.clone(),
            function: operation.function.clone(),
            intended_at: operation.intended_at,
            invoked_at: operation.invoked_at,
            invoked_by: operation.invoked_by,
        });
        self.made.origins.push(id);
    }

    fn complete(&mut self, id: OperationId, changed: Option<&Operation>) {
        // Operations are invoked in order, so their original ids are sorted.
        let index = self.made.origins.binary_search(&id);
        let index = index.expect("it has begun") as u32;
        let changed = changed.filter(|operation| operation.id == id);
        let operation = changed.unwrap_or(self.whole.operation(id));
        let completed = operation.completed.clone();
        let completed = completed.expect("its end has a place");
        self.made.history.complete(OperationId(index), completed);
    }
}
