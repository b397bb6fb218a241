//! The configurable options of a replica group. Each option is explained in the documentation of
//! the module that implements it.

use std::sync::Arc;

use seedbed_sim::{NodeId, Power, Span};

/// The settings that control how a follower applies entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Apply {
    /// The minimum time between an entry becoming durable on the follower and being applied.
    /// Default: zero.
    pub delay: Span,
    /// The mean time that a worker spends on an entry. Changes vary in size, so each entry's time
    /// is sampled between zero and twice this value. Default: zero.
    pub takes: Span,
    /// The number of entries that can be applied concurrently. Default: 1.
    pub workers: u32,
    /// The order in which entries become visible to readers. Default: log order.
    pub order: Order,
    /// The effect of long reads on applying entries. Default: none, because they read from
    /// snapshots. A deliberately delayed follower has no reason to change this, since its readers
    /// see old data anyway.
    pub long_reads: LongReads,
}

impl Default for Apply {
    fn default() -> Self {
        Self {
            delay: Span::ZERO,
            takes: Span::ZERO,
            workers: 1,
            order: Order::Log,
            long_reads: LongReads::Snapshot,
        }
    }
}

/// The order in which entries become visible to readers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Order {
    /// Entries become visible in log order.
    #[default]
    Log,
    /// Entries become visible in the order in which workers finish them.
    Done,
}

impl Apply {
    /// Returns whether durable entries are applied immediately, in the same handler, without any
    /// scheduling.
    pub(crate) fn is_at_once(&self) -> bool {
        self.delay == Span::ZERO && self.takes == Span::ZERO
    }
}

/// A follower's policy for long-running reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LongReads {
    /// Long reads use a snapshot, and the follower keeps applying entries.
    #[default]
    Snapshot,
    /// The follower applies no entries while a long read is running.
    HoldApply,
    /// The follower holds back entries for at most this long, and then cancels the long reads.
    CancelAfter(Span),
}

/// The settings of an arbiter, which appoints the leader in a group that does not hold elections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arbitration {
    /// The arbiter's node.
    pub arbiter: NodeId,
    /// The time for which a leader must be silent before it is declared dead.
    pub timeout: Span,
    /// The threshold that the phi accrual failure detector must also reach before the leader is
    /// declared dead. See [`Settings::phi`](crate::Settings::phi).
    pub phi: Option<u32>,
    /// The rule for choosing the next leader.
    pub choose: Choose,
    /// The power action applied to a leader that was declared dead, before its successor is
    /// appointed, or `None` for no action.
    pub stonith: Option<Power>,
    /// The maximum lag of a replica that can be appointed, or `None` for no limit.
    pub lag_max: Option<Span>,
}

impl Arbitration {
    /// Returns the default settings with the given timeout. The arbiter is on node 0 unless the
    /// caller changes it.
    pub fn after(timeout: Span) -> Self {
        Self {
            arbiter: NodeId(0),
            timeout,
            phi: None,
            choose: Choose::default(),
            stonith: None,
            lag_max: None,
        }
    }
}

/// The rule by which an arbiter chooses a leader among the replicas that respond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Choose {
    /// Chooses the replica with the most advanced log, breaking ties by order of preference.
    #[default]
    Furthest,
    /// Chooses the first replica in order of preference, regardless of its log. Any writes that it
    /// lacks are lost.
    First,
}

impl Choose {
    /// All variants with their names.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("furthest", Self::Furthest), ("first", Self::First)];
}

/// The settings for electing a group's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Election {
    /// The minimum time without contact from a leader before a member stands for election. The
    /// actual wait is up to twice as long.
    pub timeout: Span,
    /// Whether a member first checks that it could win before it starts a new epoch.
    pub pre_vote: bool,
}

/// A planned transfer of leadership to another replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Switchover {
    /// The time of the transfer, measured from the start of the run on the clock of whichever
    /// replica is the leader at that point.
    pub at: Span,
    /// The replica that becomes the leader.
    pub to: NodeId,
}

/// The way in which an elected leader serves reads that require the latest value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Reads {
    /// The leader reads its local state, like any other replica.
    #[default]
    Local,
    /// The leader responds immediately as long as a majority has recently confirmed its leadership.
    Lease,
    /// The leader responds after a majority has confirmed that it is still the leader.
    Quorum,
}

impl Reads {
    /// All variants with their names.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("local", Self::Local),
        ("lease", Self::Lease),
        ("quorum", Self::Quorum),
    ];
}

/// The configuration of a follower that follows another follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Upstream {
    /// The downstream follower.
    pub follower: NodeId,
    /// The replica that the downstream follower follows.
    pub upstream: NodeId,
    /// The time for which the upstream must be silent before the follower switches to the leader,
    /// or `None` if it never switches.
    pub leave_after: Option<Span>,
}

/// A replica's position in the hierarchy of cascading followers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cascade {
    /// The followers of this replica.
    pub followers: Arc<[NodeId]>,
    /// The node to switch to if the upstream is silent, and the length of silence that triggers the
    /// switch.
    pub leaves_for: Option<(NodeId, Span)>,
}

/// The settings that control how much of its log a replica retains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// The retention rule.
    pub keep: Keep,
    /// The approximate size of each log file, unless the whole log is retained. Default: 1 MiB
    /// (PostgreSQL uses 16 MiB).
    pub segment_bytes: u64,
}

/// The rule for retaining log entries beyond those that the replica itself needs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Keep {
    /// Retains the whole log indefinitely, in a single file.
    #[default]
    Everything,
    /// Retains the entries that any follower still needs.
    Slots {
        /// An optional limit on the number of bytes retained.
        at_most_bytes: Option<u64>,
    },
    /// Retains the given number of recent entries.
    Entries(u64),
    /// Retains the given number of bytes of recent entries.
    Bytes(u64),
}

impl Default for Retention {
    fn default() -> Self {
        Self {
            keep: Keep::default(),
            segment_bytes: 1 << 20,
        }
    }
}

impl Retention {
    /// Returns whether entries are ever dropped from the log.
    pub(crate) fn drops(&self) -> bool {
        self.keep != Keep::Everything
    }

    /// Returns the size of each log file, or `None` if the log is a single file.
    pub(crate) fn segment_bytes(&self) -> Option<u64> {
        self.drops().then_some(self.segment_bytes)
    }
}

/// The method for initialising a replica that cannot catch up from the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Setup {
    /// Uses a consistent copy that corresponds to a position in the log.
    #[default]
    Snapshot,
    /// Copies rows while they are changing, and uses the log position after the last row. This is
    /// incorrect and exists to demonstrate the problem.
    CopyFiles,
}

impl Setup {
    /// All variants with their names.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("snapshot", Self::Snapshot),
        ("copy-files", Self::CopyFiles),
    ];
}

/// The policy for writes that are truncated from a replica's log because its leader does not have
/// them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Rewound {
    /// The writes are discarded.
    #[default]
    Discard,
    /// The writes are saved next to the log for manual inspection.
    Park,
}

impl Rewound {
    /// All variants with their names.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("discard", Self::Discard), ("park", Self::Park)];
}

/// The settings of the external store that a leader writes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outside {
    /// The store's node.
    pub node: NodeId,
    /// Whether the store rejects writes from former leaders.
    pub fencing: bool,
}

/// The policy for routing a client's reads. Writes always go to the leader. See
/// [`routing`](crate::routing).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Routing {
    /// Reads go to the leader.
    #[default]
    Leader,
    /// Each read goes to a randomly chosen follower.
    AnyFollower,
    /// Reads always go to the same follower, which is selected by a hash of the user.
    StickyFollower,
    /// Reads go to a follower if a guard allows it.
    Guarded(Guarded),
}

/// The settings for reading from followers, subject to a guard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Guarded {
    /// The rule for choosing a follower.
    pub followers: Choice,
    /// The condition under which a read is delayed or not sent to a follower.
    pub guard: Guard,
    /// How long a client waits for a follower before trying the next one. A sticky client then
    /// stays with the new follower. If this is `None`, the client uses the [retry
    /// interval](crate::Settings::retry_after) and a sticky client never changes follower.
    pub elsewhere_after: Option<Span>,
}

/// The rule for choosing the follower that serves a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Choice {
    /// A follower is chosen at random for each read.
    Any,
    /// The follower is selected by a hash of the user.
    Sticky,
}

/// A condition that prevents a follower from serving a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Guard {
    /// Followers can serve every read.
    Nothing,
    /// The key is [owned by the user](crate::ClientConfig::user), who may therefore have changed
    /// it.
    OwnData,
    /// The client has written to the same replica group within the given time.
    AfterWrite(Span),
    /// The follower is not known to be sufficiently up to date.
    LagCap {
        /// The maximum staleness of a read at the time it begins.
        lag_max: Span,
        /// The interval at which all replicas are polled for their positions.
        ask_every: Span,
    },
    /// The follower is behind the position that the client has seen, and does not catch up in time.
    Token {
        /// The time that a read may wait at a follower before it is sent to the leader. If this is
        /// zero, the read does not wait.
        patience: Span,
        /// Whether a user's devices [share](crate::clients::sharing) their tokens through the cluster's
        /// token store.
        shared: bool,
    },
}

impl Routing {
    /// Returns the settings for reading from followers, or `None` if followers serve no reads.
    pub(crate) const fn at_followers(self) -> Option<Guarded> {
        let followers = match self {
            Self::Leader => return None,
            Self::Guarded(guarded) => return Some(guarded),
            Self::AnyFollower => Choice::Any,
            Self::StickyFollower => Choice::Sticky,
        };
        Some(Guarded {
            followers,
            guard: Guard::Nothing,
            elsewhere_after: None,
        })
    }

    /// Returns how long a read may wait for a replica to catch up, or `None` if reads carry no
    /// token.
    pub(crate) const fn patience(self) -> Option<Span> {
        match self {
            Self::Guarded(Guarded {
                guard: Guard::Token { patience, .. },
                ..
            }) => Some(patience),
            _ => None,
        }
    }

    /// Returns whether a user's devices share their tokens.
    pub const fn is_shared(self) -> bool {
        matches!(
            self,
            Self::Guarded(Guarded {
                guard: Guard::Token { shared: true, .. },
                ..
            })
        )
    }

    /// Returns the same routing policy with any guard removed.
    #[must_use]
    pub fn plainer(self) -> Self {
        match self {
            Self::Guarded(guarded) => match guarded.followers {
                Choice::Any => Self::AnyFollower,
                Choice::Sticky => Self::StickyFollower,
            },
            other => other,
        }
    }
}

/// The maximum phi threshold. Beyond it, the tail of a normal distribution has no practical
/// meaning.
pub const PHI_MAX: u32 = 16;

/// The number of heartbeat intervals for which a follower can be silent and still count as
/// connected.
const HEARTBEATS_OF_SILENCE: u64 = 4;

/// Returns how long a follower can be silent and still count as connected.
pub(crate) fn silence_max(heartbeat: Span) -> Span {
    heartbeat.saturating_mul(HEARTBEATS_OF_SILENCE)
}

/// The planned addition or removal of one voter. A replica whose first change is an addition starts
/// without a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VoterChange {
    /// The earliest time of the change, measured from the start of the run on the leader's clock.
    pub at: Span,
    /// The replica that gains or loses its vote.
    pub node: NodeId,
    /// Whether the replica votes after the change.
    pub votes: bool,
}
