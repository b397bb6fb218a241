//! **No lost effect** and **no repeated effect**. Together they are what is called exactly-once
//! processing.
//!
//! A request with an unknown outcome promises nothing, but its effects must not be repeated either.
//! An effect is not lost while a broker holds the message for a consumer that would apply it, even
//! as a dead letter. Both checks take O(n log n) time for n effects.

use seedbed_ordered::SortedSet;
use seedbed_sim::RequestId;
use seedbed_text::{Text, text};

use super::backlog::{self, messages};
use super::{Account, System, operation_of, request_of, rows, statement, violation};
use crate::checkers::{FinalState, Judgement, Question};

/// An effect that a store has applied.
struct Applied<'a> {
    store: &'a str,
    name: &'a str,
    request: RequestId,
    count: u64,
}

pub(super) fn check_lost(
    question: &Question<'_>,
    state: &FinalState,
    system: &System,
) -> Judgement {
    let mut kept = SortedSet::from_iter(applied(state).map(|it| (it.request, it.name)));
    for message in messages(state, "pending/").chain(messages(state, "dead/")) {
        let consumer = system.consumers.get(message.consumer);
        let promises = consumer.into_iter().flat_map(|it| &it.promises);
        kept.extend(promises.map(|name| (message.request, &**name)));
    }
    let acknowledged = question.history.operations().filter(|it| it.is_ok());
    let mut lost = acknowledged
        .flat_map(|operation| {
            let endpoint = statement(operation).split_whitespace().next();
            let promises = endpoint.and_then(|it| system.promises.get(it));
            (promises.into_iter().flatten()).map(move |name| (operation, &**name))
        })
        .filter(|(operation, name)| !kept.contains(&(request_of(operation), name)));
    let Some((operation, name)) = lost.next() else {
        return Judgement::Holds;
    };
    // Unless a stuck consumer explains why the run did not settle, the work may wait at an instance.
    if let Some(reason) = &state.unsettled
        && !matches!(
            backlog::check(question, state, system),
            Judgement::Violated { .. }
        )
    {
        return Judgement::Undecided(text!("effects may still follow, because {reason}"));
    }
    let (request, at) = (request_of(operation), question.at);
    let account = Account {
        at,
        summary: text!("{request} was acknowledged, but `{name}` was never applied"),
        lines: vec![
            text!(
                "{}  no store has applied `{name}` for {request}, and no broker holds its message",
                Text::date(at)
            ),
            "The client will not retry an acknowledged request, so the effect is lost.".into(),
        ],
    };
    let count = 1 + lost.count() as u64;
    violation(question.history, Some(operation), account, count)
}

pub(super) fn check_repeated(question: &Question<'_>, state: &FinalState, _: &System) -> Judgement {
    let repeated = || applied(state).filter(|it| it.count > 1);
    let Some(Applied {
        store,
        name,
        request,
        count,
    }) = repeated().min_by_key(|it| it.request)
    else {
        return Judgement::Holds;
    };
    let at = question.at;
    let account = Account {
        at,
        summary: text!("`{name}` was applied {count} times for {request}"),
        lines: vec![
            text!(
                "{}  in the end, {store} has applied `{name}` {count} times for {request}",
                Text::date(at)
            ),
            text!(
                "{request} is a single request of the client, so its effect must be applied at most once."
            ),
        ],
    };
    let operation = operation_of(question.history, request);
    let count = repeated().count() as u64;
    violation(question.history, operation, account, count)
}

fn applied(state: &FinalState) -> impl Iterator<Item = Applied<'_>> {
    rows(state, "effect/").filter_map(|row| {
        let mut parts = row.key.split('/');
        Some(Applied {
            store: row.node,
            name: parts.next()?,
            request: RequestId(parts.next()?.parse().ok()?),
            count: row.value.parse().ok()?,
        })
    })
}
