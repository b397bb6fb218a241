//! Additional cluster settings: per-site replication factors, scheduled maintenance, the source
//! of timestamps, and the handling of [unreachable replicas](super::unreachable).

use seedbed_sim::{NodeId, Span};

/// Settings that supplement [`Settings`](super::Settings). The default value has no effect.
///
/// ```
/// # use seedbed_leaderless::{Extensions, Replication, Settings};
/// let mut settings = Settings::new(5);
/// settings.sites = vec![0, 0, 0, 1, 1];
/// let mut extensions = Extensions::default();
/// extensions.replication = vec![Replication::new(Some(0), 3), Replication::new(Some(1), 1)];
/// assert_eq!(settings.clusters_with(&extensions).replicas_of(b"x").len(), 4);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extensions {
    /// The number of copies in each site, and scheduled changes to the number of copies. Default:
    /// [`copies`](super::Settings::copies) for the whole run.
    pub replication: Vec<Replication>,
    /// Scheduled repairs, which run in addition to periodic anti-entropy.
    pub repairs: Vec<Maintenance>,
    /// Scheduled cleanups, in which replicas remove the keys that they no longer replicate.
    pub cleanups: Vec<Maintenance>,
    /// The clock that timestamps writes under last-write-wins.
    pub timestamps: Timestamps,
    /// How long a coordinator waits for the replicas of a read, if not as long as for a write.
    pub read_timeout: Option<Span>,
    /// Whether a read chooses at random among replicas that are equally near.
    pub spread_reads: bool,
    /// Whether clients send each request only once, and avoid a coordinator that has not answered.
    pub single_attempt: bool,
    /// Whether other nodes notice a crash through their connections.
    pub crash_closes_connections: bool,
    /// How long a replica may leave requests unanswered before a coordinator counts it as down.
    pub down_after: Option<Span>,
    /// Whether a read needs only the replicas that are not down.
    pub degraded_reads: bool,
    /// Whether a write needs only the replicas that are not down, or one replica at its timeout.
    pub degraded_writes: bool,
}

/// A replication factor.
///
/// If any entry specifies a site, sites without an entry hold no copies. Entries with the same time
/// take effect together. Changing the factor does not move any data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Replication {
    /// The time at which the factor takes effect, measured from the start of the run. This is zero
    /// for the initial factor.
    pub at: Span,
    /// The site to which the factor applies, or `None` if it is the total across all sites.
    pub site: Option<u32>,
    /// The number of replicas that hold each key.
    pub copies: u32,
}

impl Replication {
    /// Creates a replication factor that applies from the start of the run.
    pub const fn new(site: Option<u32>, copies: u32) -> Self {
        Self {
            at: Span::ZERO,
            site,
            copies,
        }
    }

    /// Returns a copy of this factor that takes effect at `at`.
    #[must_use]
    pub const fn starting_at(self, at: Span) -> Self {
        Self { at, ..self }
    }
}

/// An operator command scheduled for a given time. A replica that is down at that time skips the
/// command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Maintenance {
    /// The time at which the command runs, measured from the start of the run.
    pub at: Span,
    /// The replica that runs the command, or `None` for every replica.
    pub node: Option<NodeId>,
}

impl Maintenance {
    /// Creates a command for one replica, or for all replicas if `node` is `None`.
    pub const fn new(at: Span, node: Option<NodeId>) -> Self {
        Self { at, node }
    }
}

/// The clock that gives a write its timestamp.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Timestamps {
    /// The clock of the node that coordinates the write.
    #[default]
    Coordinator,
    /// The client's clock. A retry keeps the original timestamp.
    Client,
}

impl Timestamps {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("coordinator", Self::Coordinator), ("client", Self::Client)];
}
