//! The selection of the omitted updates that can affect a set of kept operations.
//!
//! If no kept operation observes the effect of an optional update, that update cannot help to
//! explain any of them, because any valid order that includes it is also valid without it. A
//! sub-history therefore includes only the updates whose values the kept operations saw, and the
//! updates that those depend on (such as the write that a compare-and-set expects). Among identical
//! updates, it is enough to include the earliest, up to the number of operations that could observe
//! them. A search then considers only a few optional updates instead of all of them.
//!
//! This is only an optimisation. It is safe because an update is included whenever there is doubt.

use seedbed_ordered::{SortedMap, SortedSet};

use crate::checkers::{Model, Order, Setting};
use crate::history::{Function, History, KeyId, Operation, OperationId, SessionId, Value};

/// The updates of a history, indexed by the values that they produce.
#[derive(Debug)]
pub(super) struct Updates<'a> {
    history: &'a History,
    setting: &'a Setting,
    /// The updates that mention each key and value, in order of invocation.
    by_value: SortedMap<(KeyId, Option<&'a Value>), Vec<OperationId>>,
}

/// The observations that the kept operations make of one key.
#[derive(Debug, Default)]
struct Observations<'a> {
    /// The observed values, where `None` stands for an absent value.
    values: SortedSet<Option<&'a Value>>,
    /// The observed texts and lists, to which an append may have contributed.
    wholes: Vec<&'a Value>,
    /// The sessions that acquire or release a lock.
    holders: SortedSet<SessionId>,
    /// The number of operations that could observe an update.
    observers: usize,
}

impl<'a> Updates<'a> {
    pub(super) fn new(history: &'a History, setting: &'a Setting) -> Self {
        let mut by_value: SortedMap<_, Vec<OperationId>> = SortedMap::new();
        for operation in history.operations() {
            if operation.is_update() && !operation.is_fail() {
                let key = (history.key_id(operation.id), subject(&operation.function));
                by_value.entry(key).or_default().push(operation.id);
            }
        }
        Self {
            history,
            setting,
            by_value,
        }
    }

    /// Returns the updates of `key` that produce or mention `value`, in order of invocation.
    pub(super) fn of<'s>(&'s self, key: KeyId, value: Option<&'s Value>) -> &'s [OperationId] {
        self.by_value.get(&(key, value)).map_or(&[], Vec::as_slice)
    }

    /// Returns all updates of `key`, in no particular order.
    pub(super) fn of_key(&self, key: KeyId) -> impl Iterator<Item = OperationId> + '_ {
        let from = (key, None);
        let of_key = self.by_value.range(from..);
        of_key
            .take_while(move |((of, _), _)| *of == key)
            .flat_map(|(_, ids)| ids.iter().copied())
    }

    /// Returns a sorted list of the omitted updates that can affect `kept`, which must be sorted.
    /// `changed` gives a different outcome for one of the kept operations.
    pub(super) fn relevant(
        &self,
        kept: &[OperationId],
        changed: Option<&Operation>,
    ) -> Vec<OperationId> {
        let mut sights: SortedMap<KeyId, Observations<'_>> = SortedMap::new();
        for &id in kept {
            let sight = sights.entry(self.history.key_id(id)).or_default();
            let changed = changed.filter(|changed| changed.id == id);
            sight.look(changed.unwrap_or(self.history.operation(id)), self.setting);
        }
        let last = kept
            .iter()
            .filter_map(|&id| self.history.completed(id))
            .max();
        let in_time = |id: OperationId| match self.setting.order {
            Order::RealTime => Some(self.history.invoked(id)) < last,
            Order::Session => true,
        };
        let is_omitted = |id: &OperationId| kept.binary_search(id).is_err() && in_time(*id);
        let mut found = Vec::new();
        for (key, sight) in sights {
            let ids = self.seen(key, sight).into_iter().filter(is_omitted);
            found.extend(ids);
        }
        found.sort_unstable();
        found
    }

    /// Returns the updates of `key` that produce the observed values. For each kind of update, it
    /// returns no more than could be observed.
    fn seen<'s>(&'s self, key: KeyId, mut sight: Observations<'s>) -> Vec<OperationId> {
        let function = |id: OperationId| &self.history.operation(id).function;
        if !sight.wholes.is_empty() {
            let in_sight = |id: &OperationId| sight.may_show(function(*id));
            return self.of_key(key).filter(in_sight).collect();
        }
        let mut found = Vec::new();
        let mut todo: Vec<Option<&Value>> = sight.values.iter().copied().collect();
        while let Some(value) = todo.pop() {
            let mut kinds: SortedMap<_, usize> = SortedMap::new();
            for &id in self.of(key, value) {
                let holder = holder(self.history.operation(id));
                if holder.is_some_and(|it| !sight.holders.contains(&it)) {
                    continue;
                }
                // The expected value distinguishes a compare-and-set from other updates that
                // produce the same value.
                let expected = expectation(function(id));
                let kind = (function(id).name(), expected, holder);
                let count = kinds.entry(kind).or_default();
                *count += 1;
                // Between any two kept operations, at most one update of each kind is useful. The
                // limit is doubled because the kept operations are counted here too. Additions and
                // dequeues accumulate, so they have no limit.
                let is_worth_one = !matches!(function(id), Function::Add(_) | Function::Dequeue);
                if is_worth_one && *count > 2 * sight.observers {
                    continue;
                }
                found.push(id);
                if let Some(expected) = expected
                    && sight.values.insert(expected)
                {
                    todo.push(expected);
                }
            }
        }
        found
    }
}

impl<'a> Observations<'a> {
    fn look(&mut self, operation: &'a Operation, setting: &'a Setting) {
        self.observers += 1;
        if let Some(expected) = expectation(&operation.function) {
            self.values.insert(expected);
        }
        let returned = operation.returned();
        match setting.model {
            Model::Register | Model::CasRegister => {}
            Model::AppendKv => self.wholes.extend(returned),
            // Each element's presence is independent of the other elements.
            Model::Set => {
                let whole = [returned, setting.initial.as_ref()];
                let lists = whole.into_iter().flatten().filter_map(Value::as_list);
                self.values.extend(lists.flatten().map(Some));
                self.values.insert(element(&operation.function));
            }
            // Dequeues and additions mention no value, but affect what every other operation sees.
            Model::Queue | Model::UnorderedQueue | Model::Counter => {
                self.values.insert(None);
                self.values.insert(element(&operation.function));
            }
            // Other sessions' use of a lock in the meantime does not affect its next holder.
            Model::Lock => {
                self.values.insert(None);
                self.holders.insert(operation.session);
            }
        }
        if operation.is_ok() && !operation.is_update() || operation.function == Function::Dequeue {
            self.values.insert(returned);
        }
        if self.values.contains(&None) {
            self.values.insert(Some(&Value::Null));
        }
    }

    /// Returns whether any observed text or list may contain the value that an update added.
    fn may_show(&self, function: &Function) -> bool {
        let Some(part) = subject(function) else {
            return true;
        };
        self.wholes.iter().any(|whole| match (whole, part) {
            (Value::Text(text), Value::Text(part)) => text.contains(&**part),
            (Value::List(list), part) => {
                list.contains(part) || part.as_list().is_some_and(|part| list.starts_with(part))
            }
            (whole, part) => *whole == part,
        })
    }
}

/// Returns the session of an operation that acquires or releases a lock.
fn holder(operation: &Operation) -> Option<SessionId> {
    let is_of_lock = matches!(operation.function, Function::Acquire | Function::Release);
    is_of_lock.then_some(operation.session)
}

/// Returns the value that an update writes, adds or removes, or `None` if it names no value.
fn subject(function: &Function) -> Option<&Value> {
    match function {
        Function::Write(value)
        | Function::CompareAndSet { new: value, .. }
        | Function::Append(value)
        | Function::Insert(value)
        | Function::Remove(value)
        | Function::Enqueue(value) => Some(value),
        Function::Read
        | Function::Delete
        | Function::Add(_)
        | Function::Contains(_)
        | Function::Dequeue
        | Function::Acquire
        | Function::Release
        | Function::Create(_)
        | Function::Execute(_) => None,
    }
}

/// Returns the element that an operation mentions.
fn element(function: &Function) -> Option<&Value> {
    match function {
        Function::Contains(value) => Some(value),
        other => subject(other),
    }
}

/// Returns the value that a compare-and-set expects.
fn expectation(function: &Function) -> Option<Option<&Value>> {
    match function {
        Function::CompareAndSet { expected, .. } => Some(expected.as_ref()),
        _ => None,
    }
}
