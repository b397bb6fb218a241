//! Hand-built histories for tests. By default, all operations use the same key, and events are one
//! millisecond apart.

use std::sync::Arc;

use seedbed_sim::{EventId, Instant};

use super::{
    Completed, Completion, Function, History, Invocation, OperationId, ProcessId, SessionId, Value,
};

/// A builder for test histories.
#[derive(Clone, Debug, Default)]
pub struct Sketch {
    /// The history built so far.
    pub history: History,
    /// The number of consecutive sessions that belong to one user. If 0, each session has its own
    /// user.
    pub devices: u32,
}

/// Returns a write of the text `value`.
pub fn write(value: &str) -> Function {
    Function::Write(value.into())
}

impl Sketch {
    /// Creates a sketch with no operations.
    pub fn new() -> Self {
        Self::default()
    }

    /// Invokes an operation in the given session.
    pub fn begin(&mut self, session: u32, function: Function) -> OperationId {
        self.begin_at("x", session, function)
    }

    /// Invokes an operation on the given key, using a new process.
    pub fn begin_at(&mut self, key: &str, session: u32, function: Function) -> OperationId {
        let process = u32::try_from(self.history.operation_count()).expect("small");
        self.invoke(key, process, session, function)
    }

    /// Invokes an operation on the given key, using the given process.
    pub fn invoke(
        &mut self,
        key: &str,
        process: u32,
        session: u32,
        function: Function,
    ) -> OperationId {
        let at = self.now();
        self.history.invoke(Invocation {
            process: ProcessId(process),
            session: SessionId(session),
            user: Arc::from(format!("u{}", session - session % self.devices.max(1))),
            load: Arc::from("steps"),
            key: Arc::from(key),
            function,
            intended_at: at,
            invoked_at: at,
            invoked_by: self.event(),
        })
    }

    /// Adds a write with explicit intended, send and completion times, in milliseconds. The write
    /// is acknowledged if `is_ok` is true, and times out otherwise.
    pub fn timed(&mut self, [intended, sent, ended]: [u64; 3], is_ok: bool) -> OperationId {
        let number = u32::try_from(self.history.operation_count()).expect("small");
        let id = self.history.invoke(Invocation {
            process: ProcessId(number),
            session: SessionId(0),
            user: Arc::from("u0"),
            load: Arc::from("steps"),
            key: Arc::from("x"),
            function: write(&number.to_string()),
            intended_at: Instant::from_millis(intended),
            invoked_at: Instant::from_millis(sent),
            invoked_by: self.event(),
        });
        let completed = Completed {
            at: Instant::from_millis(ended),
            by: self.event(),
            replica: None,
            completion: if is_ok {
                Completion::Ok(None)
            } else {
                Completion::Info("timeout".into())
            },
            position: 0,
        };
        self.history.complete(id, completed);
        id
    }

    /// Acknowledges a write or delete.
    pub fn ok(&mut self, id: OperationId) {
        self.complete(id, Completion::Ok(None));
    }

    /// Completes a read with the given value.
    pub fn got(&mut self, id: OperationId, value: Option<&str>) {
        self.complete(id, Completion::Ok(value.map(Value::from)));
    }

    /// Completes an operation as failed, meaning that it had no effect.
    pub fn fail(&mut self, id: OperationId) {
        self.complete(id, Completion::Fail("overloaded".into()));
    }

    /// Completes an operation with an unknown outcome.
    pub fn info(&mut self, id: OperationId) {
        self.complete(id, Completion::Info("timed out".into()));
    }

    /// Invokes a write or delete and acknowledges it.
    pub fn does(&mut self, session: u32, function: Function) -> OperationId {
        let id = self.begin(session, function);
        self.ok(id);
        id
    }

    /// Invokes a read and completes it with the given value.
    pub fn reads(&mut self, session: u32, value: Option<&str>) -> OperationId {
        let id = self.begin(session, Function::Read);
        self.got(id, value);
        id
    }

    /// Completes an operation. A successful response is attributed to the replica `f1`.
    pub fn complete(&mut self, id: OperationId, completion: Completion) {
        let replica = matches!(completion, Completion::Ok(_)).then_some("f1");
        self.complete_at(replica, id, completion);
    }

    /// Completes an operation with a response from the given replica.
    pub(crate) fn complete_at(
        &mut self,
        replica: Option<&str>,
        id: OperationId,
        completion: Completion,
    ) {
        let completed = Completed {
            at: self.now(),
            by: self.event(),
            replica: replica.map(Arc::from),
            completion,
            position: 0,
        };
        self.history.complete(id, completed);
    }

    /// Returns the time of the next event.
    pub fn now(&self) -> Instant {
        Instant::from_millis(10 + self.history.len() as u64)
    }

    fn event(&self) -> EventId {
        EventId(100 + self.history.len() as u64)
    }
}
