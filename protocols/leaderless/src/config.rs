//! Configuration of the nodes.

use std::sync::Arc;

use seedbed_sim::{NodeId, Span};

use super::clusters::Clusters;
use super::extensions::Extensions;
use super::rings::Change;
use seedbed_base::kv::Level;
use seedbed_storage::EngineSetup;

/// The node that coordinates a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Coordination {
    /// A replica of the key, chosen by the client.
    #[default]
    Replica,
    /// The client itself. Updates to counters, sets and lists still go through a replica, since
    /// they depend on the stored record.
    Client,
}

impl Coordination {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("replica", Self::Replica), ("client", Self::Client)];
}

/// The policy for resolving concurrent writes to the same key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Conflicts {
    /// All values are kept until a client merges them.
    #[default]
    Siblings,
    /// The value with the latest wall-clock timestamp wins. On a tie, the greater value wins.
    LastWriteWins,
    /// Each replica keeps the last value that it receives. Replicas cannot determine which of two
    /// values is newer, so they run neither read repair nor anti-entropy and can diverge
    /// permanently.
    LastReceived,
}

impl Conflicts {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("siblings", Self::Siblings),
        ("last-write-wins", Self::LastWriteWins),
        ("last-received", Self::LastReceived),
    ];
}

/// The point at which a read repairs the replicas that returned a stale record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadRepair {
    /// Repair happens after responding to the client.
    #[default]
    Asynchronous,
    /// Repair happens before responding to the client, so that the returned value is on as many
    /// replicas as the read required.
    Blocking,
    /// Reads never repair replicas.
    Off,
}

impl ReadRepair {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("asynchronous", Self::Asynchronous),
        ("blocking", Self::Blocking),
        ("off", Self::Off),
    ];
}

/// The policy for a write to a replica that does not respond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Hints {
    /// No hint is kept, so read repair or anti-entropy must deliver the write.
    #[default]
    Off,
    /// The coordinating replica keeps a hint, which counts as an acknowledgement only at
    /// consistency level `any`. A coordinating client keeps no hints.
    Strict,
    /// Another node stores the write with a hint, and its acknowledgement counts towards the
    /// consistency level. This is a sloppy quorum.
    Sloppy,
}

impl Hints {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("off", Self::Off),
        ("strict", Self::Strict),
        ("sloppy", Self::Sloppy),
    ];
}

/// The set of replicas that a read queries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadsAsk {
    /// All replicas of the key. The first responses determine the result, but the other replicas
    /// are also repaired.
    #[default]
    All,
    /// Only as many replicas as must respond, nearest first.
    Enough,
}

impl ReadsAsk {
    /// All variants, with their names in scenario files.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("all", Self::All), ("enough", Self::Enough)];
}

/// The policy for querying one extra replica when a read queries only the required number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Speculation {
    /// No extra replica is queried.
    #[default]
    Never,
    /// The extra replica is queried immediately.
    Always,
    /// The extra replica is queried once the read has taken this long.
    After(Span),
    /// The extra replica is queried once the read has taken longer than this quantile of recent
    /// read latencies. The quantile is given in thousandths. Until there are enough samples, the
    /// threshold is half the request timeout.
    Percentile(u32),
}

/// A scheduled restore of a replica's records from a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restore {
    /// The time at which the backup is taken, measured from the start of the run.
    pub backup: Span,
    /// The time at which the backup replaces the replica's records.
    pub at: Span,
    /// The replica to restore.
    pub node: NodeId,
}

/// A deliberate bug, used to prove that the checkers detect it. **For tests only.**
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Planted {
    /// No bug.
    #[default]
    Nothing,
    /// Replicas acknowledge writes before they are durable.
    AcknowledgeBeforeDurable,
    /// A replica keeps its actor identifier when it restarts, so it can use a dot twice.
    ReuseDots,
    /// Half of the replicas count as a quorum, so a read can miss a write.
    HalfIsQuorum,
    /// Reads query a key's new replicas before those replicas have copied the key's records.
    MoveBeforeCopied,
    /// Replicas serve coordinators that still use an earlier ring.
    ServeEarlierEpochs,
    /// A read with blocking repair responds without waiting for the repair.
    AnswerBeforeRepaired,
    /// Read repair sends the first response instead of the merged record.
    RepairWithFirstAnswer,
    /// A replica removes tombstones immediately, ignoring the grace period.
    ReapAtOnce,
    /// Neither reads nor anti-entropy send tombstones.
    ForgetTombstones,
    /// Anti-entropy skips every second bucket of a segment.
    SkipBuckets,
    /// A hint is dropped as soon as it is sent, instead of after the target replica has stored it.
    DropHintsWhenSent,
    /// A write does not replace the versions that its client has read.
    IgnoreContexts,
    /// Digests cover only the latest timestamp instead of the whole record.
    DigestTimes,
}

/// The settings of a whole cluster, from which each node's [`Config`] is built.
///
/// ```
/// # use seedbed_base::kv::Level;
/// # use seedbed_leaderless::Settings;
/// # use seedbed_storage::EngineKind;
/// let mut settings = Settings::new(5);
/// settings.write = Level::All;
/// settings.read = Level::One;
/// let nodes = settings.nodes();
/// let mut configs: Vec<_> = (0..5).map(|_| nodes.replica(EngineKind::Log)).collect();
/// configs.push(nodes.client(0));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The site of each replica, indexed by node number. Replicas are the first nodes of the world.
    pub sites: Vec<u32>,
    /// The number of replicas of each key (n), across all sites. Default: 3.
    pub copies: u32,
    /// The number of tokens that each replica has on the ring. Default: 8.
    pub virtual_nodes: u32,
    /// The number of replicas that must respond to a read (r), unless the request overrides it.
    /// Default: a quorum.
    pub read: Level,
    /// The number of replicas that must acknowledge a write (w), unless the request overrides it.
    /// Default: a quorum.
    pub write: Level,
    /// The node that coordinates requests. Default: a replica.
    pub coordination: Coordination,
    /// The policy for resolving concurrent writes. Default: siblings.
    pub conflicts: Conflicts,
    /// The read repair mode. Default: asynchronous.
    pub read_repair: ReadRepair,
    /// The replicas that a read queries. Default: all.
    pub reads_ask: ReadsAsk,
    /// Whether only one replica sends the record, while the others send a digest of it. Default:
    /// `false`.
    pub digests: bool,
    /// The policy for querying one extra replica when a read queries only the required number.
    /// Default: never.
    pub speculative_retry: Speculation,
    /// The policy for writes to unreachable replicas. Default: no hints.
    pub hints: Hints,
    /// The time that a coordinator waits for a replica before trying a fallback node, if fallbacks
    /// are allowed. Default: 100 ms.
    pub fallback_after: Span,
    /// The interval between a replica's attempts to hand off its hints. Default: 500 ms.
    pub handoff_every: Span,
    /// The maximum number of hints sent in each handoff attempt, or `None` for no limit. Default:
    /// `None`.
    pub handoff_max: Option<u32>,
    /// The length of time for which new hints are stored for a replica after it fails, or `None`
    /// for no limit. Default: `None`. Cassandra uses three hours.
    pub hint_window: Option<Span>,
    /// The maximum number of hints that a node keeps, or `None` for no limit. Default: `None`.
    pub hints_max: Option<u32>,
    /// The interval at which replicas gossip about which replicas are up, or `None` to disable
    /// gossip. Default: `None`. Cassandra gossips every second.
    pub gossip_every: Option<Span>,
    /// The phi threshold at which a silent replica is considered down, if gossip is enabled.
    /// Default: 8.
    pub phi: u32,
    /// The interval at which a replica compares its hash trees with those of its peers, or `None`
    /// to disable periodic anti-entropy. Default: 1 s.
    pub anti_entropy_every: Option<Span>,
    /// The time for which a tombstone is kept, or `None` to keep it for the whole run. With sloppy
    /// quorums, a tombstone is also kept until all replicas have it. Default: `None`. Cassandra
    /// keeps tombstones for ten days.
    pub tombstone_grace: Option<Span>,
    /// The time that a coordinator waits for replicas to respond. Default: 500 ms.
    pub request_timeout: Span,
    /// The time that a client waits for a response. Default: 1 s.
    pub client_timeout: Span,
    /// The time that a client waits before retrying a request with another coordinator, or `None`
    /// to disable retries. Default: 250 ms.
    pub retry_after: Option<Span>,
    /// Whether increments and appends are also retried, in which case they may be applied twice.
    /// Default: `false`.
    pub retry_updates: bool,
    /// The number of siblings above which the coordinator issues a warning on each write to a key.
    /// Default: 25, as in Riak.
    pub siblings_warning: u32,
    /// The maximum number of siblings per key, or `None` for no limit. A write that would exceed
    /// the limit fails. Default: `None`. Riak uses 100.
    pub siblings_max: Option<u32>,
    /// The maximum number of replicas in a causal context, or `None` for no limit. The replicas
    /// with the oldest writes are pruned. Default: `None`. Riak uses 50.
    pub context_max: Option<u32>,
    /// Whether each site is a separate cluster with its own ring, which forwards its writes to the
    /// other clusters. Default: `false`.
    pub cluster_per_site: bool,
    /// The membership changes, in the order in which they occur. Default: none.
    pub changes: Vec<Change>,
    /// The scheduled restores from backups. Default: none.
    pub restores: Vec<Restore>,
    /// The planted bug, for tests only.
    #[doc(hidden)]
    pub planted: Planted,
}

impl Settings {
    /// Returns the default settings for a single-site cluster on the first `replicas` nodes of the
    /// world.
    pub fn new(replicas: u32) -> Self {
        Self {
            sites: vec![0; replicas as usize],
            copies: 3,
            virtual_nodes: 8,
            read: Level::Quorum,
            write: Level::Quorum,
            coordination: Coordination::default(),
            conflicts: Conflicts::default(),
            read_repair: ReadRepair::default(),
            reads_ask: ReadsAsk::default(),
            digests: false,
            speculative_retry: Speculation::default(),
            hints: Hints::default(),
            fallback_after: Span::from_millis(100),
            handoff_every: Span::from_millis(500),
            handoff_max: None,
            hint_window: None,
            hints_max: None,
            gossip_every: None,
            phi: 8,
            anti_entropy_every: Some(Span::from_secs(1)),
            tombstone_grace: None,
            request_timeout: Span::from_millis(500),
            client_timeout: Span::from_secs(1),
            retry_after: Some(Span::from_millis(250)),
            retry_updates: false,
            siblings_warning: 25,
            siblings_max: None,
            context_max: None,
            cluster_per_site: false,
            changes: Vec::new(),
            restores: Vec::new(),
            planted: Planted::Nothing,
        }
    }

    /// Returns whether replicas can determine which of two records is newer.
    pub(super) fn can_repair(&self) -> bool {
        self.conflicts != Conflicts::LastReceived
    }

    /// Returns whether a hint counts as an acknowledgement for a write at this consistency level.
    pub(super) fn counts_hints(&self, level: Level) -> bool {
        self.hints == Hints::Sloppy || self.hints == Hints::Strict && level == Level::Any
    }

    /// Returns the time that periodic anti-entropy takes to compare every replica with all of its
    /// peers, or `None` if it is disabled.
    pub fn anti_entropy_round(&self) -> Option<Span> {
        let every = self.anti_entropy_every.filter(|_| self.can_repair())?;
        // Replicas that contact their peers in rotation can be out of step after a restart.
        let periods = if self.repairs_in_turn() {
            self.sites.len().saturating_sub(1)
        } else {
            1
        };
        Some(every.saturating_mul(periods as u64))
    }

    /// Returns whether a replica contacts only one peer per period. With up to three replicas, that
    /// is enough to compare every pair.
    pub(super) fn repairs_in_turn(&self) -> bool {
        self.sites.len() <= 3
    }

    /// Returns the rings that assign keys to replicas.
    pub fn clusters(&self) -> Clusters {
        self.clusters_with(&Extensions::default())
    }

    /// Returns the rings that assign keys to replicas, taking `extensions` into account.
    ///
    /// # Panics
    /// Panics if any key would be left without a replica. See [`copy_counts`](Self::copy_counts).
    pub fn clusters_with(&self, extensions: &Extensions) -> Clusters {
        Clusters::new(self, extensions)
    }

    /// Returns a factory for the configurations of the cluster's nodes.
    pub fn nodes(self) -> Nodes {
        self.nodes_with(&Extensions::default())
    }

    /// Returns a factory for the configurations of the cluster's nodes, taking `extensions` into
    /// account.
    ///
    /// # Panics
    /// Panics if any key would be left without a replica. See [`copy_counts`](Self::copy_counts).
    pub fn nodes_with(self, extensions: &Extensions) -> Nodes {
        Nodes {
            clusters: Arc::new(self.clusters_with(extensions)),
            settings: Arc::new(self),
        }
    }

    /// Returns the site of a replica.
    pub fn site_of(&self, replica: NodeId) -> u32 {
        self.sites[replica.index()]
    }
}

/// A factory for the configurations of a cluster's nodes, which share the same settings and key
/// placement.
#[derive(Clone, Debug)]
pub struct Nodes {
    settings: Arc<Settings>,
    clusters: Arc<Clusters>,
}

impl Nodes {
    /// Returns the configuration of a replica. `storage` is an engine, optionally with its
    /// settings.
    pub fn replica(&self, storage: impl Into<EngineSetup>) -> Config {
        Config::Replica(ReplicaConfig {
            settings: Arc::clone(&self.settings),
            clusters: Arc::clone(&self.clusters),
            storage: Arc::new(storage.into()),
        })
    }

    /// Returns the configuration of a client in the given site.
    pub fn client(&self, site: u32) -> Config {
        Config::Client(ClientConfig {
            settings: Arc::clone(&self.settings),
            clusters: Arc::clone(&self.clusters),
            site,
        })
    }
}

/// The configuration of a node, created by [`Nodes`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Config {
    /// The node is a replica.
    Replica(ReplicaConfig),
    /// The node is a client.
    Client(ClientConfig),
}

/// The configuration of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// The rings that assign keys to replicas.
    pub clusters: Arc<Clusters>,
    /// The storage engine and its settings.
    pub storage: Arc<EngineSetup>,
}

/// The configuration of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// The rings that assign keys to replicas.
    pub clusters: Arc<Clusters>,
    /// The client's site.
    pub site: u32,
}
