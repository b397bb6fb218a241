//! The kinds of failure that a violation can reveal.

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
