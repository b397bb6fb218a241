//! Operations, which record a client's request and its outcome.

use std::borrow::Cow;
use std::sync::Arc;

use seedbed_sim::{EventId, Instant, Span};

use super::Value;

/// The identifier of a process, which is a sequence of operations with at most one open at a time.
/// A process stops when an operation ends with an unknown outcome (`info`), and its client
/// continues as a new process. Processes are numbered from 0 without large gaps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ProcessId(pub u32);

/// The identifier of a session, the unit to which session guarantees apply. A session represents
/// one user on one device, for as long as the user stays connected. Sessions are numbered from 0
/// without large gaps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionId(pub u32);

/// The identifier of an operation, assigned in order of invocation and starting at 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OperationId(pub u32);

impl OperationId {
    /// Returns the identifier as a slice index.
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

/// The action that an operation performs on its key. Simulated runs read, write and delete. The
/// other functions occur in the histories of other systems, and each [model](crate::checkers)
/// supports some of them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Function {
    /// Reads the key. The result is its value, or `None` if the key is absent.
    Read,
    /// Sets the key's value. In simulated runs, no other write uses the same value for this key, so
    /// a read identifies its write.
    Write(Value),
    /// Removes the key.
    Delete,
    /// Sets the key to `new` if it holds `expected`, and fails otherwise.
    CompareAndSet {
        /// The value that the key must hold, or `None` if it must be absent.
        expected: Option<Value>,
        /// The new value.
        new: Value,
    },
    /// Appends to the key's text or list.
    Append(Value),
    /// Adds the given amount to the key's numeric value.
    Add(i64),
    /// Inserts an element into the key's set.
    Insert(Value),
    /// Removes an element from the key's set.
    Remove(Value),
    /// Tests whether an element is in the key's set. The result is a boolean.
    Contains(Value),
    /// Adds an element to the end of the key's queue.
    Enqueue(Value),
    /// Removes the first element of the key's queue. The result is the element, or `None` if the
    /// queue is empty.
    Dequeue,
    /// Acquires the lock that the key names. The operation is acknowledged once the client holds
    /// the lock.
    Acquire,
    /// Releases the lock.
    Release,
    /// Stores the value under a new key, which consists of this key followed by a number that the
    /// store chooses. The result is that number. Per-key checkers cannot check this function,
    /// because the key does not identify what it changes.
    Create(Value),
    /// Executes statements on tables, and returns the selected data. The key names the table but
    /// says nothing about the statements' effects, so per-key checkers cannot check this function.
    Execute(Value),
}

impl Function {
    /// Returns the function's name in the native format, such as `read`, `write`, `delete` or
    /// `cas`.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write(_) => "write",
            Self::Delete => "delete",
            Self::CompareAndSet { .. } => "cas",
            Self::Append(_) => "append",
            Self::Add(_) => "add",
            Self::Insert(_) => "insert",
            Self::Remove(_) => "remove",
            Self::Contains(_) => "contains",
            Self::Enqueue(_) => "enqueue",
            Self::Dequeue => "dequeue",
            Self::Acquire => "acquire",
            Self::Release => "release",
            Self::Create(_) => "create",
            Self::Execute(_) => "execute",
        }
    }

    /// Returns the value that a write or compare-and-set stores, or `None` for any other function.
    pub const fn written(&self) -> Option<&Value> {
        match self {
            Self::Write(value) | Self::CompareAndSet { new: value, .. } => Some(value),
            _ => None,
        }
    }

    /// Returns the function's argument as the native format shows it, such as the value to write,
    /// the element or `[expected, new]`.
    pub fn argument(&self) -> Option<Value> {
        match self {
            Self::Read | Self::Delete | Self::Dequeue | Self::Acquire | Self::Release => None,
            Self::Write(value)
            | Self::Append(value)
            | Self::Insert(value)
            | Self::Remove(value)
            | Self::Contains(value)
            | Self::Enqueue(value)
            | Self::Create(value)
            | Self::Execute(value) => Some(value.clone()),
            Self::Add(amount) => Some(Value::Int(*amount)),
            Self::CompareAndSet { expected, new } => {
                let expected = expected.clone().unwrap_or(Value::Null);
                Some(Value::List([expected, new.clone()].into()))
            }
        }
    }

    /// Returns whether the function may change its key.
    pub const fn is_update(&self) -> bool {
        !matches!(self, Self::Read | Self::Contains(_))
    }

    /// Returns whether the function has a result. If it does, its completion shows the result
    /// instead of repeating the argument.
    pub const fn returns(&self) -> bool {
        matches!(
            self,
            Self::Read | Self::Contains(_) | Self::Dequeue | Self::Create(_) | Self::Execute(_)
        )
    }

    /// Returns whether the function's key is insufficient to identify what it changes.
    pub const fn is_beyond_keys(&self) -> bool {
        matches!(self, Self::Execute(_) | Self::Create(_))
    }
}

/// The reason why an operation failed or has an unknown outcome.
pub type Reason = Cow<'static, str>;

/// The outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Completion {
    /// The operation took effect. A function with a result carries the returned value, and an
    /// update carries `None`.
    Ok(Option<Value>),
    /// The operation definitely had no effect, for the given reason.
    Fail(Reason),
    /// The outcome is unknown, for the given reason.
    Info(Reason),
}

impl Completion {
    /// Returns `ok`, `fail` or `info`.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Ok(_) => "ok",
            Self::Fail(_) => "fail",
            Self::Info(_) => "info",
        }
    }
}

/// The start of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invocation {
    /// The process that invokes the operation.
    pub process: ProcessId,
    /// The session that the operation belongs to.
    pub session: SessionId,
    /// The name of the user.
    pub user: Arc<str>,
    /// The name of the workload that issues the operation.
    pub load: Arc<str>,
    /// The key that the operation accesses.
    pub key: Arc<str>,
    /// The action to perform.
    pub function: Function,
    /// The time at which the workload intended the operation to begin. Latency is measured from
    /// this time.
    pub intended_at: Instant,
    /// The time at which the operation is invoked.
    pub invoked_at: Instant,
    /// The trace event of the invocation.
    pub invoked_by: EventId,
}

/// An operation, with its invocation and, if known, its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The operation's identifier.
    pub id: OperationId,
    /// The process that invoked the operation.
    pub process: ProcessId,
    /// The session that the operation belongs to.
    pub session: SessionId,
    /// The name of the user.
    pub user: Arc<str>,
    /// The name of the workload that issued the operation.
    pub load: Arc<str>,
    /// The key that the operation accesses.
    pub key: Arc<str>,
    /// The action that the operation performs.
    pub function: Function,
    /// The time at which the workload intended the operation to begin. Latency is measured from
    /// this time.
    pub intended_at: Instant,
    /// The time at which the operation was invoked.
    pub invoked_at: Instant,
    /// The trace event of the invocation.
    pub invoked_by: EventId,
    /// The operation's outcome, with its time and trace event, or `None` while the operation is
    /// open.
    pub completed: Option<Completed>,
}

/// The end of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completed {
    /// The operation's outcome.
    pub completion: Completion,
    /// The time at which the operation ended.
    pub at: Instant,
    /// The trace event of the completion.
    pub by: EventId,
    /// The name of the replica that responded, if any.
    pub replica: Option<Arc<str>>,
    /// The position in the replicated log that the replica reported. Checkers must not use it.
    pub position: u64,
}

impl Operation {
    /// Creates an operation that has begun but not ended.
    pub(super) fn begun(id: OperationId, invocation: Invocation) -> Self {
        Self {
            id,
            process: invocation.process,
            session: invocation.session,
            user: invocation.user,
            load: invocation.load,
            key: invocation.key,
            function: invocation.function,
            intended_at: invocation.intended_at,
            invoked_at: invocation.invoked_at,
            invoked_by: invocation.invoked_by,
            completed: None,
        }
    }

    /// Returns the invocation with which the operation began.
    pub(super) fn invocation(&self) -> Invocation {
        Invocation {
            process: self.process,
            session: self.session,
            user: self.user.clone(),
            load: self.load.clone(),
            key: self.key.clone(),
            function: self.function.clone(),
            intended_at: self.intended_at,
            invoked_at: self.invoked_at,
            invoked_by: self.invoked_by,
        }
    }

    /// Returns whether the operation was acknowledged.
    pub fn is_ok(&self) -> bool {
        matches!(self.completion(), Some(Completion::Ok(_)))
    }

    /// Returns whether the operation definitely had no effect.
    pub fn is_fail(&self) -> bool {
        matches!(self.completion(), Some(Completion::Fail(_)))
    }

    /// Returns whether the operation may change its key.
    pub fn is_update(&self) -> bool {
        self.function.is_update()
    }

    /// Returns whether the operation executes statements.
    pub const fn executes(&self) -> bool {
        matches!(self.function, Function::Execute(_))
    }

    /// Returns the operation's outcome, or `None` while it is open.
    pub fn completion(&self) -> Option<&Completion> {
        self.completed.as_ref().map(|c| &c.completion)
    }

    /// Returns the value that a write or compare-and-set stores, or `None` for any other operation.
    pub const fn written(&self) -> Option<&Value> {
        self.function.written()
    }

    /// Returns the value that the operation returned, if there is one.
    pub fn returned(&self) -> Option<&Value> {
        match self.completion() {
            Some(Completion::Ok(value)) => value.as_ref(),
            _ => None,
        }
    }

    /// Returns the value that an acknowledged read or compare-and-set found.
    pub(crate) fn observed(&self) -> Option<Option<&Value>> {
        match &self.function {
            Function::Read if self.is_ok() => Some(self.returned()),
            Function::CompareAndSet { expected, .. } if self.is_ok() => Some(expected.as_ref()),
            _ => None,
        }
    }

    /// Returns the time from the operation's intended start to its end, or `None` while it is open.
    pub fn latency(&self) -> Option<Span> {
        self.completed
            .as_ref()
            .map(|c| c.at.since(self.intended_at))
    }
}
