//! The checkers of systems in which requests flow through services, stores and brokers.
//!
//! A history shows that a request was acknowledged, but not what the request was meant to do. These
//! checkers therefore also get a description of the [`System`]. They read these final contents:
//!
//! | key | value |
//! |---|---|
//! | `effect/NAME/REQUEST/KEY` | the number of times that a store applied the effect |
//! | `lock/KEY` | the token of a lock that is held and cannot expire |
//! | `pending/CONSUMER/PARTITION/OFFSET` | `REQUEST DELIVERIES` of a message that a broker still holds |
//! | `dead/CONSUMER/PARTITION/OFFSET` | the same, for a dead letter |
//! | `progress/CONSUMER/PARTITION` | the time in nanoseconds at which a message was last finished |
//!
//! Requests are numbered from 1, in the order of their invocations. The contents are meaningful even
//! if the run did not settle, because a stuck consumer keeps it from settling.
//!
//! - `records.rs` reports damaged records. Damage may never reach a client, so nodes report it.
//! - `effects.rs` finds lost and repeated effects.
//! - `backlog.rs` finds stuck consumers.
//! - `recovery.rs` finds failures that outlast their trigger.
//!
//! The checks of records, updates, caches and messages need the facts that nodes report while they
//! run. The run supplies their verdicts, and this module words each [`Finding`].

mod backlog;
mod effects;
mod records;
mod recovery;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use seedbed_ordered::SortSlice;
use seedbed_sim::{Instant, RequestId, Span};
use seedbed_text::{Text, text};

pub use backlog::has_stuck_consumer;
pub use records::{Damage, DamageKind, DamageLog};
pub use recovery::{check_recovery, needs_twin};

use super::story::user;
use super::{
    CatalogEntry, FinalState, IncidentKind, JudgeKind, Judgement, Question, Ruling, Terms, Verdict,
    Witness,
};
use crate::history::{Completion, History, Operation, OperationId};

/// The start of the keys whose values are times of progress, and not stored data.
pub const PROGRESS_PREFIX: &str = "progress/";

/// The name of the check for fields that are lost or misread.
pub const LOST_FIELD: &str = "no-lost-field";
/// The name of the check for records that cannot be decoded.
pub const DECODING_ERROR: &str = "no-decoding-error";
/// The name of the check for effects that were promised and never applied.
pub const LOST_EFFECT: &str = "no-lost-effect";
/// The name of the check for effects that were applied more than once.
pub const REPEATED_EFFECT: &str = "no-repeated-effect";
/// The name of the check for acknowledged records that a store or an instance no longer has.
pub const LOST_RECORD: &str = "no-lost-record";
/// The name of the check for messages that were accepted and never handled.
pub const LOST_MESSAGE: &str = "no-lost-message";
/// The name of the check for caches that keep a record that has been replaced.
pub const STALE_CACHE: &str = "no-stale-cache";
/// The name of the check for caches, indexes and totals that disagree with their source.
pub const DERIVED_DATA: &str = "derived-data";
/// The name of the check for handlers that read an old record from a replica.
pub const STALE_READ: &str = "no-stale-read";
/// The name of the check for offsets of a log that change their message.
pub const REUSED_OFFSET: &str = "no-reused-offset";
/// The name of the check for overwritten updates, which histories of single keys also have.
pub const LOST_UPDATE: &str = "no-lost-update";
/// The name of the check for backlogs that have stopped moving.
pub const STUCK_CONSUMER: &str = "no-stuck-consumer";
/// The name of the check for failures that outlast their trigger.
pub const RECOVERY: &str = "recovery";
/// The name of the check for half-finished requests, dead letters and backlogs.
pub const UNFINISHED_WORK: &str = "no-unfinished-work";
/// The name of the check for locks that have two holders, or are never freed.
pub const EXCLUSIVE_LOCKS: &str = "exclusive-locks";

/// The number of characters of a statement or a record that a story shows.
const QUOTED_CHARS_MAX: usize = 120;

const fn entry(name: &'static str, incident: IncidentKind, promise: &'static str) -> CatalogEntry {
    CatalogEntry {
        name,
        promise,
        // The run supplies the verdict, because it has the description of the system.
        kind: JudgeKind::History(|_| Ok(Ruling::undecided("the run has no request handlers"))),
        terms: &[],
        incident: Some(incident),
    }
}

/// The checkers of this module.
pub static CATALOG: &[CatalogEntry] = &[
    entry(
        LOST_FIELD,
        IncidentKind::LostField,
        "No version of the code loses or misreads a field that another version wrote.",
    ),
    entry(
        DECODING_ERROR,
        IncidentKind::DecodingError,
        "Every version of the code can decode the records that reach it.",
    ),
    entry(
        LOST_EFFECT,
        IncidentKind::LostEffect,
        "Each effect of an acknowledged request is applied, or its message is still with a broker.",
    ),
    entry(
        REPEATED_EFFECT,
        IncidentKind::DuplicatedEffect,
        "No effect of a request is applied more than once.",
    ),
    entry(
        STUCK_CONSUMER,
        IncidentKind::StuckConsumer,
        "After faults end, every consumer's backlog keeps moving.",
    ),
    entry(
        RECOVERY,
        IncidentKind::NoRecovery,
        "After the last fault, rollout, job or burst of load, requests succeed as they do without it.",
    ),
    entry(
        LOST_RECORD,
        IncidentKind::LostWrite,
        "A record that an acknowledged request wrote stays until it is replaced or deleted.",
    ),
    entry(
        LOST_MESSAGE,
        IncidentKind::LostMessage,
        "Each message of an acknowledged request is handled, or is still with its broker.",
    ),
    entry(
        STALE_CACHE,
        IncidentKind::StaleCache,
        "Once the work of a write has ended, no cache keeps the record that it replaced.",
    ),
    entry(
        DERIVED_DATA,
        IncidentKind::WrongDerivedData,
        "Once the system is at rest, a cache, index or total agrees with its source.",
    ),
    entry(
        STALE_READ,
        IncidentKind::StaleRecord,
        "A handler's read sees every write that the store had confirmed before it.",
    ),
    entry(
        REUSED_OFFSET,
        IncidentKind::ReusedOffset,
        "A log never delivers two different messages under one offset.",
    ),
    entry(
        UNFINISHED_WORK,
        IncidentKind::UnfinishedWork,
        "A request does all its work or none, and no message ends as a dead letter or in a backlog.",
    ),
    entry(
        EXCLUSIVE_LOCKS,
        IncidentKind::BrokenLock,
        "Only the latest holder of a lock changes anything, and every lock is freed in the end.",
    ),
];

/// The facts about a system that its history does not show.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct System {
    /// The effects that an acknowledged request promises, by the first word of its statement.
    pub promises: BTreeMap<String, BTreeSet<Arc<str>>>,
    /// The consumers of messages, by name.
    pub consumers: BTreeMap<String, Consumer>,
    /// The time at which all faults were lifted.
    pub healed_at: Instant,
    /// The first words of the statements that can reach a `fail` step, so that a refusal may be intended.
    pub refusable: BTreeSet<String>,
    /// The history of the same seed without its triggers, if the run [needs it](needs_twin). Without
    /// it, `recovery` takes the requests before the first trigger as normal.
    pub twin: Option<History>,
}

/// The facts about a consumer of messages.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Consumer {
    /// The effects that the consumer's handler promises.
    pub promises: BTreeSet<Arc<str>>,
    /// The longest time for which a message can wait to be delivered again.
    pub redelivery_time_max: Span,
}

/// The first violation of a check that was found in the facts that nodes report.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Finding {
    /// The request that was harmed.
    pub request: RequestId,
    /// The time at which the violation became observable.
    pub at: Instant,
    /// The violation in one line.
    pub summary: String,
    /// The events that show it, each as a time and a clause.
    pub steps: Vec<(Instant, String)>,
    /// The sentence that says why this is not allowed.
    pub rule: String,
    /// The number of violations.
    pub count: u64,
}

impl Finding {
    /// Returns the violation, whose story includes the request.
    pub fn judgement(&self, history: &History) -> Judgement {
        let request = operation_of(history, self.request);
        let step = |(at, text): &(Instant, String)| (*at, text!("{}  {text}", Text::date(*at)));
        let invocation = request.map(|it| (it.invoked_at, request_line(it)));
        let mut lines = Vec::from_iter(invocation.into_iter().chain(self.steps.iter().map(step)));
        lines.order_by_key(|it| it.0);
        let lines = lines
            .into_iter()
            .map(|it| it.1)
            .chain([self.rule.clone().into()]);
        let operations = Vec::from_iter(request.map(|it| it.id));
        let summary = self.summary.clone().into();
        let witness = Witness::new(history, operations, self.at, summary, lines.collect());
        Judgement::Violated {
            first: Box::new(witness),
            count: self.count,
        }
    }
}

/// Returns the verdicts of the checkers that need no facts. `finals` is `None` unless the contents
/// of every node could be read, and `damage` is `None` if the host collects no reports.
pub fn verdicts(
    question: &Question<'_>,
    system: &System,
    damage: Option<&DamageLog>,
) -> [Verdict; 6] {
    let with_contents = |check: fn(&Question<'_>, &FinalState, &System) -> Judgement| {
        let unknown = || Judgement::Undecided("the final contents are unknown".into());
        (question.finals).map_or_else(unknown, |state| check(question, state, system))
    };
    [
        (LOST_FIELD, records::check(question, damage, LOST_FIELD)),
        (
            DECODING_ERROR,
            records::check(question, damage, DECODING_ERROR),
        ),
        (LOST_EFFECT, with_contents(effects::check_lost)),
        (REPEATED_EFFECT, with_contents(effects::check_repeated)),
        (STUCK_CONSUMER, with_contents(backlog::check)),
        (RECOVERY, check_recovery(question, system).0),
    ]
    .map(|(check, judgement)| Verdict {
        check,
        terms: Terms::default(),
        judgement,
    })
}

/// Returns the request by which nodes know an operation.
pub fn request_of(operation: &Operation) -> RequestId {
    RequestId(u64::from(operation.id.0) + 1)
}

/// Returns the operation that nodes know as a request.
pub fn operation_of(history: &History, request: RequestId) -> Option<&Operation> {
    let index = u32::try_from(request.0.checked_sub(1)?).ok()?;
    ((index as usize) < history.operation_count()).then(|| history.operation(OperationId(index)))
}

/// An entry of a node's final contents.
struct Row<'a> {
    node: &'a str,
    /// The key without its prefix.
    key: &'a str,
    value: &'a str,
}

/// Iterates over the entries of all nodes whose keys begin with `prefix`.
fn rows<'a>(state: &'a FinalState, prefix: &'a str) -> impl Iterator<Item = Row<'a>> {
    state.replicas.iter().flat_map(move |replica| {
        let from = (Bound::Included(prefix), Bound::Unbounded);
        (replica.contents.range::<str, _>(from)).map_while(move |(key, value)| {
            Some(Row {
                node: &replica.name,
                key: key.strip_prefix(prefix)?,
                value: value.as_text()?,
            })
        })
    })
}

/// Returns a violation whose story begins with the request, if there is one.
fn violation(
    history: &History,
    request: Option<&Operation>,
    account: Account,
    count: u64,
) -> Judgement {
    let story = request.map(request_line).into_iter().chain(account.lines);
    let operations = Vec::from_iter(request.map(|it| it.id));
    let witness = Witness::new(
        history,
        operations,
        account.at,
        account.summary,
        story.collect(),
    );
    Judgement::Violated {
        first: Box::new(witness),
        count,
    }
}

/// The description of a violation.
struct Account {
    at: Instant,
    summary: Text,
    lines: Vec<Text>,
}

fn request_line(operation: &Operation) -> Text {
    let outcome = match operation.completion() {
        Some(Completion::Ok(_)) => "it is acknowledged".into(),
        Some(Completion::Fail(reason)) => text!("it fails ({reason})"),
        Some(Completion::Info(reason)) => text!("its outcome is unknown ({reason})"),
        None => "there is no answer".into(),
    };
    text!(
        "{}  {} requests `{}` as {}; {outcome}",
        Text::date(operation.invoked_at),
        user(operation),
        excerpt(statement(operation)),
        request_of(operation),
    )
}

fn statement(operation: &Operation) -> &str {
    super::workloads::text(operation)
        .and_then(|it| it.as_text())
        .unwrap_or_default()
}

/// Returns the start of a statement or a record, for a story.
pub fn excerpt(text: &str) -> String {
    seedbed_text::layout::excerpt(text, QUOTED_CHARS_MAX)
}
