//! Operations under way: from what a workload intends to a client's request, and from the answer back to the history.
//!
//! It knows the driver and the history and no host, so that a run comes to the same history wherever its nodes live.

use std::sync::Arc;

use bytes::Bytes;
use imbl::OrdMap;
use seedbed_protocols::kv::{self, CausalContext};
use seedbed_sim::{EventId, Instant, NodeId, Outcome, PathKey, RequestId, Span};

use super::contents::ReadValues;
use super::driver::{Driver, Intent, Planned};
use super::plan::Plan;
use crate::history::{
    Completed, Completion, Function, History, Invocation, OperationId, SessionId, Value,
};

/// What a host is asked to hand to a client.
pub(super) struct Ask {
    /// The client's node.
    pub(super) node: NodeId,
    pub(super) request: kv::Request,
    /// What names the request among all of the run's.
    pub(super) path: PathKey,
}

/// An operation whose request was handed over.
#[derive(Clone, Copy)]
pub(super) struct Invoked {
    pub(super) request: RequestId,
    pub(super) at: Instant,
    /// The event of the invocation.
    pub(super) by: EventId,
}

/// An answer.
pub(super) struct Answer {
    pub(super) request: RequestId,
    pub(super) outcome: Outcome<kv::Reply>,
    pub(super) at: Instant,
    /// The event of the answer.
    pub(super) by: EventId,
}

/// An operation that is open, and who waits for it.
#[derive(Clone, Copy, Debug)]
struct Open {
    request: RequestId,
    operation: OperationId,
    client: usize,
}

/// The operations that are open.
#[derive(Clone, Debug, Default)]
pub(super) struct Operations {
    open: Vec<Open>,
    /// The latest causal context of each client and key.
    contexts: OrdMap<(usize, Arc<str>), CausalContext>,
    read_values: ReadValues,
}

/// Which operation begins now that `planned` is due, and by which client; `None` where none does, or where what is due
/// is no operation.
pub(super) fn due(
    driver: &mut Driver,
    plan: &Plan,
    planned: Planned,
    now: Instant,
) -> Option<(usize, Intent)> {
    let scenario = &plan.scenario;
    match planned {
        Planned::Step(index) => driver.step_due(scenario, index, now),
        Planned::Arrival(load) => driver.arrival_due(scenario, load, now),
        Planned::Turn(client) => Some((client, driver.turn_due(scenario, client, now)?)),
        _ => None,
    }
}

impl Operations {
    /// Whether there are none.
    pub(super) fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// How many there are.
    pub(super) fn len(&self) -> usize {
        self.open.len()
    }

    /// Forgets them: the run is over.
    pub(super) fn clear(&mut self) {
        self.open.clear();
    }

    /// A client begins an operation; `ask` hands its request to the host.
    pub(super) fn begin(
        &mut self,
        plan: &Plan,
        (driver, history): (&mut Driver, &mut History),
        (client, intent): (usize, Intent),
        ask: impl FnOnce(Ask) -> Invoked,
    ) {
        let Intent {
            intended_at,
            key,
            function,
            replica,
            level,
            step,
            load,
        } = intent;
        let function = match step {
            Some(_) => function,
            None => driver.typed(&plan.scenario, client, &key, function),
        };
        let takes = step.map_or(Span::ZERO, |step| plan.scenario.steps[step].takes);
        let state = driver.client(client);
        let process = state.process;
        let begun = ask(Ask {
            node: plan.scenario.client_id(client),
            request: kv::Request {
                operation: operation(&key, &function, takes),
                at: replica,
                context: self.context(client, &key),
                level,
            },
            path: PathKey::of_name(&plan.paths[client], state.requests),
        });
        driver.begun(client, step, begun.at);
        let operation = history.invoke(Invocation {
            process,
            session: SessionId(client as u32),
            user: Arc::clone(&plan.users[client]),
            load,
            key,
            function,
            intended_at,
            invoked_at: begun.at,
            invoked_by: begun.by,
        });
        self.open.push(Open {
            request: begun.request,
            operation,
            client,
        });
    }

    fn context(&self, client: usize, key: &Arc<str>) -> CausalContext {
        if self.contexts.is_empty() {
            return CausalContext::default();
        }
        let context = self.contexts.get(&(client, Arc::clone(key)));
        context.cloned().unwrap_or_default()
    }

    /// A request is answered. `goes_on`: whether operations still begin.
    ///
    /// # Panics
    /// When it is not open.
    pub(super) fn complete(
        &mut self,
        plan: &Plan,
        (driver, history): (&mut Driver, &mut History),
        answer: Answer,
        goes_on: bool,
    ) {
        let Answer {
            request,
            outcome,
            at,
            by,
        } = answer;
        let is_asked = |open: &Open| open.request == request;
        let index = self.open.iter().position(is_asked);
        let index = index.expect("a host answers what was asked");
        let Open {
            operation, client, ..
        } = self.open.swap_remove(index);
        let outcome_known = !matches!(outcome, Outcome::Info(_));
        let mut completed = Completed {
            completion: Completion::Ok(None),
            at,
            by,
            replica: None,
            position: 0,
        };
        match outcome {
            Outcome::Ok(reply) => {
                let asked = history.operation(operation);
                if reply.context != CausalContext::default() {
                    let key = (client, Arc::clone(&asked.key));
                    self.contexts.insert(key, reply.context);
                }
                let gives = match &asked.function {
                    Function::Read | Function::Execute(_) => reply
                        .value
                        .as_ref()
                        .map(|bytes| self.read_values.decode(&asked.key, bytes)),
                    // The number is the place of the write.
                    Function::Create(_) => {
                        driver.created(client, reply.position);
                        i64::try_from(reply.position).ok().map(Value::Int)
                    }
                    _ => None,
                };
                let seen = match &asked.function {
                    Function::Write(text) => Some(text),
                    Function::Read => gives.as_ref(),
                    _ => None,
                };
                driver.has_seen(&plan.scenario, client, (&asked.key, seen));
                completed.completion = Completion::Ok(gives);
                completed.replica = Some(Arc::clone(&plan.shared_names[reply.by.index()]));
                completed.position = reply.position;
            }
            Outcome::Fail(reason) => completed.completion = Completion::Fail(reason.name().into()),
            Outcome::Info(reason) => completed.completion = Completion::Info(reason.name().into()),
        }
        history.complete(operation, completed);
        if goes_on {
            let script = (&plan.scenario, plan.successors.as_slice());
            driver.ended(script, client, outcome_known, at);
        }
    }
}

fn operation(key: &Arc<str>, function: &Function, takes: Span) -> kv::Operation {
    let bytes = |value: &Value| Bytes::from(value.to_string());
    let key = Bytes::copy_from_slice(key.as_bytes());
    match function {
        Function::Read if takes > Span::ZERO => kv::Operation::LongGet { key, takes },
        Function::Read => kv::Operation::Get { key },
        Function::Write(value) => kv::Operation::Put {
            key,
            value: bytes(value),
        },
        Function::Create(value) => kv::Operation::Create {
            key,
            value: bytes(value),
        },
        Function::Delete => kv::Operation::Delete { key },
        Function::Execute(text) => kv::Operation::Execute {
            table: key,
            statements: bytes(text),
        },
        Function::Add(by) => kv::Operation::Increment { key, by: *by },
        Function::Insert(element) => kv::Operation::Add {
            key,
            element: bytes(element),
        },
        Function::Remove(element) => kv::Operation::Remove {
            key,
            element: bytes(element),
        },
        Function::Append(element) => kv::Operation::Append {
            key,
            element: bytes(element),
        },
        Function::CompareAndSet { expected, new } => kv::Operation::CompareAndSet {
            key,
            expected: expected.as_ref().map(bytes),
            new: bytes(new),
        },
        other => unreachable!("no workload asks for {}", other.name()),
    }
}
