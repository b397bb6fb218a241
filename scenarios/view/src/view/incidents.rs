//! Views of the incidents in a run and their explanations.

use std::sync::Arc;

use seedbed_checkers::checkers::CheckId;
use seedbed_checkers::history::OperationId;
use seedbed_sim::{EventId, Instant};

use super::AnomalyView;

/// A failure, located at the moment when it occurred. A checker may have detected it much later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IncidentView {
    /// The time of `event`.
    pub at: Instant,
    /// The event at which the incident occurred.
    pub event: EventId,
    /// The kind of incident.
    pub kind: IncidentKind,
    /// The name of the kind, such as `stale read`, `split brain` or `lost write`.
    pub title: String,
    /// A one-line description of the incident.
    pub summary: String,
    /// The guarantees whose reported violations belong to this incident. The list is empty if no
    /// checker reported the incident.
    pub guarantees: Vec<CheckId>,
    /// The first checker finding that belongs to this incident.
    pub anomaly: Option<Arc<AnomalyView>>,
    /// The operation concerned, such as the stale read, the lost write or the first request of an
    /// outage.
    pub operation: Option<OperationId>,
}

impl IncidentView {
    /// Returns the labels of the violated guarantees.
    pub fn labels(&self) -> Vec<String> {
        CheckId::labels(self.guarantees.iter().copied())
    }
}

/// The kind of an incident. Each variant describes the event at which the incident is located.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum IncidentKind {
    /// A replica becomes leader while the old leader continues to serve clients.
    SplitBrain,
    /// A failover, a crash or another write removes an acknowledged update.
    LostWrite,
    /// A deleted value reappears on a replica.
    UndoneDelete,
    /// A read returns without an update that it should have seen.
    StaleRead,
    /// The second of two mutually exclusive updates is acknowledged.
    ConflictingWrites,
    /// An acknowledged write replaces an update that its client had not read.
    LostUpdate,
    /// A number is assigned for the second time.
    ReusedNumber,
    /// An update is first seen to have taken effect more than once.
    DuplicatedEffect,
    /// A key exceeds the limit on siblings.
    TooManySiblings,
    /// Two replicas come to hold different values and keep them until the end of the run.
    Divergence,
    /// The first request that goes unserved is sent.
    Outage,
    /// A node stops permanently, or the cluster fails to start recovering when it should.
    NoRecovery,
    /// A result is returned or stored that a checker rejects for any other reason.
    UnexpectedResult,
    /// The last of the transactions that form an isolation anomaly ends.
    IsolationAnomaly,
    /// A transaction ends whose writes are in the final contents in part, or against its outcome.
    BrokenAtomicity,
    /// A node misreads a field, or writes a record back without it.
    LostField,
    /// A node cannot decode a record.
    DecodingError,
    /// The last chance to apply an acknowledged request's effect passes.
    LostEffect,
    /// The message that will block a consumer fails for the first time.
    StuckConsumer,
    /// The last chance to handle an acknowledged request's message passes.
    LostMessage,
    /// A cache and its store come to differ, and no request corrects that.
    StaleCache,
    /// A store is at rest, and its index disagrees with its rows.
    StaleIndex,
    /// A scan or a search returns a key that does not match, or omits one that does.
    WrongResult,
    /// The run ends with a measure on the worse side of a bound that the scenario sets.
    MissedBound,
    /// An invariant of the protocol stops holding.
    BrokenInvariant,
    /// A node's code panics.
    Panic,
    /// A cache, an index or a total ends up different from its source.
    WrongDerivedData,
    /// A replica gives a handler an old record.
    StaleRecord,
    /// A log delivers a second message under one offset.
    ReusedOffset,
    /// A request stops after a part of its work, or a broker gives up on its message.
    UnfinishedWork,
    /// A request works under a lock that it has lost, or leaves one that is never freed.
    BrokenLock,
}

impl IncidentKind {
    /// Returns the human-readable name of the kind.
    pub const fn title(self) -> &'static str {
        match self {
            Self::SplitBrain => "split brain",
            Self::LostWrite => "lost write",
            Self::UndoneDelete => "undone delete",
            Self::StaleRead | Self::StaleRecord => "stale read",
            Self::ConflictingWrites => "write conflict",
            Self::LostUpdate => "lost update",
            Self::ReusedNumber => "reused number",
            Self::DuplicatedEffect => "duplicated effect",
            Self::TooManySiblings => "sibling explosion",
            Self::Divergence => "divergence",
            Self::Outage => "outage",
            Self::NoRecovery => "failed recovery",
            Self::UnexpectedResult => "unexpected result",
            Self::IsolationAnomaly => "isolation anomaly",
            Self::BrokenAtomicity => "atomicity violation",
            Self::LostField => "lost field",
            Self::DecodingError => "decoding error",
            Self::LostEffect => "lost effect",
            Self::StuckConsumer => "stuck consumer",
            Self::LostMessage => "lost message",
            Self::StaleCache => "stale cache",
            Self::WrongDerivedData => "wrong derived data",
            Self::UnfinishedWork => "unfinished work",
            Self::BrokenLock => "broken lock",
            Self::ReusedOffset => "reused offset",
            Self::StaleIndex => "stale index",
            Self::WrongResult => "wrong result",
            Self::MissedBound => "missed bound",
            Self::BrokenInvariant => "broken invariant",
            Self::Panic => "panic",
        }
    }
}

/// An explanation of why an incident happened (see `search::why`). At most nine of its statements
/// refer to an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExplanationView {
    /// The statements that describe the cause, most important first. Never empty.
    pub cause: Vec<StatementView>,
    /// Up to seven events, in time order. The text of each statement begins with the event's time.
    pub story: Vec<StatementView>,
    /// The results of reruns that each made one change.
    pub counterfactuals: Vec<StatementView>,
    /// A description of the shrunk run. Because it is a different run, these statements refer to no
    /// events.
    pub minimal: Vec<StatementView>,
}

/// One statement of an explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementView {
    /// The statement, in one or two sentences.
    pub text: String,
    /// The event that the statement describes, in the run being explained.
    pub event: Option<EventId>,
}
