//! Linearizability as an [`Invariant`], for the hunts of `seedbed-search`.

use std::borrow::Borrow;
use std::sync::Arc;

use seedbed_ordered::SortedMap;
use seedbed_sim::invariant::Entry;
use seedbed_sim::{EventId, Instant, Invariant, Outcome, Process};

pub use crate::checkers::Model;
use crate::checkers::{self, Finding, Question, Setting};
use crate::history::{Completed, Completion, History, Invocation, ProcessId, SessionId};
pub use crate::history::{Function, Value};

/// Returns the invariant that the requests and replies of a run are linearizable, if every key is
/// an object of this `model` and starts empty.
///
/// `call` gives the key and the function of a request. `result` gives the value that a successful
/// read has returned, or `None` for an absent value or an update. A history that the checker cannot
/// decide fails too, and the message says so.
pub fn linearizable<P: Process, Q, R>(
    model: Model,
    call: impl Fn(&Q) -> (String, Function) + Send + Sync + 'static,
    result: impl Fn(&R) -> Option<Value> + Send + Sync + 'static,
) -> Invariant<P>
where
    P::Request: Borrow<Q>,
    P::Reply: Borrow<R>,
{
    Invariant::on_history(
        checkers::linearizable::NAME,
        move |entries: &[Entry<P::Request, P::Reply>]| {
            let (mut history, mut operations) = (History::new(), SortedMap::new());
            // Only the order of the entries matters, so their positions serve as times.
            for (at, entry) in (0..).map(Instant::from_millis).zip(entries) {
                match entry {
                    Entry::Request(id, request) => {
                        let ((key, function), number) =
                            (call(request.borrow()), operations.len() as u32);
                        let invocation = Invocation {
                            process: ProcessId(number),
                            session: SessionId(number),
                            user: id.to_string().into(),
                            load: Arc::default(),
                            key: key.into(),
                            function,
                            intended_at: at,
                            invoked_at: at,
                            invoked_by: EventId::OUTSIDE,
                        };
                        operations.insert(*id, history.invoke(invocation));
                    }
                    Entry::Reply(id, outcome) => {
                        let completion = match outcome {
                            Outcome::Ok(reply) => Completion::Ok(result(reply.borrow())),
                            Outcome::Fail(reason) => Completion::Fail(reason.name().into()),
                            Outcome::Info(reason) => Completion::Info(reason.name().into()),
                        };
                        let completed = Completed {
                            completion,
                            at,
                            by: EventId::OUTSIDE,
                            replica: None,
                            position: 0,
                        };
                        history.complete(operations[id], completed);
                    }
                }
            }
            let question = Question {
                history: &history,
                setting: &Setting {
                    model,
                    ..Setting::default()
                },
                finals: None,
                at: Instant::from_millis(entries.len() as u64),
            };
            match checkers::linearizable::check(&question).map(|it| it.finding) {
                Ok(Finding::Holds) => Ok(()),
                Ok(Finding::Violated { first, .. }) => Err(first.summary.into()),
                Ok(Finding::Undecided(why)) => {
                    Err(format!("it could not be decided, because {why}"))
                }
                Err(unsupported) => Err(format!("it could not be checked: {unsupported}")),
            }
        },
    )
}
