//! What went wrong in a run, and why.

use std::sync::Arc;

use seedbed_checkers::history::OperationId;
use seedbed_sim::{EventId, Instant};

use super::AnomalyView;

/// Something that went wrong, at the moment it went wrong. A checker may have noticed it much later.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IncidentView {
    /// The time of `event`.
    pub at: Instant,
    /// The event at which it went wrong.
    pub event: EventId,
    /// What kind of incident it is.
    pub kind: IncidentKind,
    /// The kind in words: `stale read`, `split brain`, `lost write`.
    pub title: String,
    /// What happened, in one line.
    pub summary: String,
    /// The guarantees whose findings it covers. Empty if no checker reported it.
    pub guarantees: Vec<String>,
    /// The first of these findings.
    pub anomaly: Option<Arc<AnomalyView>>,
    /// The operation that it is about: the stale read, the lost write, the first request of an outage.
    pub operation: Option<OperationId>,
}

/// The kinds of incident. Each says which event is its moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum IncidentKind {
    /// A replica becomes leader, and the old leader goes on serving clients.
    SplitBrain,
    /// A failover, a crash or another write removes an acknowledged update.
    LostWrite,
    /// A replica holds a deleted value again.
    UndoneDelete,
    /// A read returns without an update that it should have seen.
    StaleRead,
    /// The second of two updates that exclude each other is acknowledged.
    ConflictingWrites,
    /// A write is acknowledged that replaces an update which its client had not read.
    LostUpdate,
    /// A number is assigned for the second time.
    ReusedNumber,
    /// An update is first seen to have taken effect more than once.
    DuplicatedEffect,
    /// A key exceeds the limit on siblings.
    TooManySiblings,
    /// Two replicas arrive at the different values that they keep to the end.
    Divergence,
    /// The first request is sent that is not served.
    Outage,
    /// A node stops for good, or the cluster should begin to recover and does not.
    NoRecovery,
    /// Any other result that a checker rejects is returned or stored.
    UnexpectedResult,
}

impl IncidentKind {
    /// The kind in words.
    pub const fn title(self) -> &'static str {
        match self {
            Self::SplitBrain => "split brain",
            Self::LostWrite => "lost write",
            Self::UndoneDelete => "undone delete",
            Self::StaleRead => "stale read",
            Self::ConflictingWrites => "write conflict",
            Self::LostUpdate => "lost update",
            Self::ReusedNumber => "reused number",
            Self::DuplicatedEffect => "duplicated effect",
            Self::TooManySiblings => "sibling explosion",
            Self::Divergence => "divergence",
            Self::Outage => "outage",
            Self::NoRecovery => "failed recovery",
            Self::UnexpectedResult => "unexpected result",
        }
    }
}

/// Why an incident happened; see `search::why`. At most nine statements have an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExplanationView {
    /// The cause, most important statement first. Never empty.
    pub cause: Vec<StatementView>,
    /// Up to seven events in time order. Each text begins with the time.
    pub story: Vec<StatementView>,
    /// What reruns with one change showed.
    pub counterfactuals: Vec<StatementView>,
    /// The shrunk run. It is a different run, so these statements have no events.
    pub minimal: Vec<StatementView>,
}

/// One statement of an explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementView {
    /// A sentence or two.
    pub text: String,
    /// The event that it describes, in the run that is explained.
    pub event: Option<EventId>,
}
