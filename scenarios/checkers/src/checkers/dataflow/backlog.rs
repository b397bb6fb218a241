//! **No stuck consumer**: after faults have been lifted, every backlog keeps moving.
//!
//! A partition is stuck if it has messages, and has finished none in the second half of the time
//! since healing. Its first message may merely be waiting for a timeout, so the check also requires
//! that the timeouts have passed, or that the message has been delivered many times. A long backlog
//! that is still shrinking is not stuck.

use seedbed_ordered::SortedMap;
use seedbed_sim::{Instant, RequestId};
use seedbed_text::words::counted;
use seedbed_text::{Text, text};

use super::{Account, System, operation_of, rows, violation};
use crate::checkers::story::between;
use crate::checkers::{FinalState, Judgement, Question};

/// The number of deliveries after which a message is not expected to succeed.
const DELIVERIES_MANY: usize = 5;

/// A message that a broker holds.
pub(super) struct Message<'a> {
    broker: &'a str,
    pub(super) consumer: &'a str,
    /// `CONSUMER/PARTITION`.
    partition: &'a str,
    offset: u64,
    pub(super) request: RequestId,
    deliveries: usize,
}

/// The messages that wait in one partition.
struct Backlog<'a> {
    first: Message<'a>,
    count: usize,
    moved_at: Instant,
}

/// Returns whether a consumer is stuck, so that the system will not settle however long it runs.
pub fn has_stuck_consumer(question: &Question<'_>, system: &System) -> bool {
    let judgement = question.finals.map(|it| check(question, it, system));
    matches!(judgement, Some(Judgement::Violated { .. }))
}

pub(super) fn check(question: &Question<'_>, state: &FinalState, system: &System) -> Judgement {
    let (at, healed_at) = (question.at, system.healed_at);
    let idle = |it: &Backlog<'_>| at.since(it.moved_at.max(healed_at));
    let mut halted = backlogs(state);
    halted.retain(|it| idle(it).as_nanos() >= at.since(healed_at).as_nanos() / 2);
    let mut stuck = halted.iter().filter(|it| {
        let consumer = system.consumers.get(it.first.consumer);
        it.first.deliveries >= DELIVERIES_MANY
            || consumer.is_none_or(|consumer| idle(it) > consumer.redelivery_time_max)
    });
    let Some(backlog) = stuck.next() else {
        return halted.first().map_or(Judgement::Holds, |it| {
            Judgement::Undecided(text!(
                "a message for {} may still be waiting for a timeout; lengthen `settle`",
                it.first.consumer
            ))
        });
    };
    let Message {
        broker,
        consumer,
        request,
        deliveries,
        ..
    } = backlog.first;
    let account = Account {
        at,
        summary: text!(
            "{consumer} is stuck at {request}, with a backlog of {}",
            counted(backlog.count, "message")
        ),
        lines: vec![
            text!(
                "{}  {broker} has delivered {request} to {consumer} {} without success",
                Text::date(at),
                counted(deliveries, "time"),
            ),
            text!(
                "No fault is active, but the backlog has not moved for {}.",
                between(backlog.moved_at.max(healed_at), at)
            ),
        ],
    };
    let operation = operation_of(question.history, request);
    let count = 1 + stuck.count() as u64;
    violation(question.history, operation, account, count)
}

fn backlogs(state: &FinalState) -> Vec<Backlog<'_>> {
    let mut backlogs: SortedMap<&str, Backlog<'_>> = SortedMap::new();
    for message in messages(state, "pending/") {
        if let Some(backlog) = backlogs.get_mut(message.partition) {
            backlog.count += 1;
            if message.offset < backlog.first.offset {
                backlog.first = message;
            }
        } else {
            let backlog = Backlog {
                first: message,
                count: 1,
                moved_at: Instant::ZERO,
            };
            backlogs.insert(backlog.first.partition, backlog);
        }
    }
    for row in rows(state, super::PROGRESS_PREFIX) {
        if let (Some(backlog), Ok(nanos)) = (backlogs.get_mut(row.key), row.value.parse()) {
            backlog.moved_at = Instant::from_nanos(nanos);
        }
    }
    backlogs.into_values().collect()
}

/// Iterates over the pending messages or the dead letters, depending on `prefix`.
pub(super) fn messages<'a>(
    state: &'a FinalState,
    prefix: &'a str,
) -> impl Iterator<Item = Message<'a>> {
    rows(state, prefix).filter_map(|row| {
        let (partition, offset) = row.key.rsplit_once('/')?;
        let (request, deliveries) = row.value.split_once(' ')?;
        Some(Message {
            broker: row.node,
            consumer: partition.rsplit_once('/')?.0,
            partition,
            offset: offset.parse().ok()?,
            request: RequestId(request.parse().ok()?),
            deliveries: deliveries.parse().ok()?,
        })
    })
}
