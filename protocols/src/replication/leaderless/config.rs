//! Configuration of the nodes.

use std::sync::Arc;

use seedbed_sim::{NodeId, Span};

use super::clusters::Clusters;
use super::extensions::Extensions;
use super::rings::Change;
use crate::kv::Level;
use crate::storage::EngineSetup;

/// Which node coordinates a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Coordination {
    /// A replica of the key, chosen by the client.
    #[default]
    Replica,
    /// The client itself. Updates of counters, sets and lists still go through a replica, since they depend on what it holds.
    Client,
}

impl Coordination {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("replica", Self::Replica), ("client", Self::Client)];
}

/// What happens to concurrent writes of one key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Conflicts {
    /// All values are kept until a client merges them.
    #[default]
    Siblings,
    /// The value with the latest wall-clock timestamp wins; the greater value breaks a tie.
    LastWriteWins,
    /// Each replica keeps what reaches it last. Replicas can't tell which of two values is newer, so there is no read repair and no
    /// anti-entropy, and they can differ for good.
    LastReceived,
}

impl Conflicts {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("siblings", Self::Siblings),
        ("last-write-wins", Self::LastWriteWins),
        ("last-received", Self::LastReceived),
    ];
}

/// When a read repairs replicas that returned a stale record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadRepair {
    /// After the client has its answer.
    #[default]
    Asynchronous,
    /// Before the client has its answer, so that as many replicas as the read needed have what it returns.
    Blocking,
    /// Never.
    Off,
}

impl ReadRepair {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("asynchronous", Self::Asynchronous),
        ("blocking", Self::Blocking),
        ("off", Self::Off),
    ];
}

/// What happens to a write for a replica that does not answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Hints {
    /// Read repair and anti-entropy have to deliver it.
    #[default]
    Off,
    /// A replica that coordinates the write keeps a hint, which counts only at level `any`. A client keeps none.
    Strict,
    /// Another node stores the write with a hint and counts towards the level: a sloppy quorum.
    Sloppy,
}

impl Hints {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] = &[
        ("off", Self::Off),
        ("strict", Self::Strict),
        ("sloppy", Self::Sloppy),
    ];
}

/// Which replicas a read asks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadsAsk {
    /// All that have the key. The first answers count, and the others are repaired too.
    #[default]
    All,
    /// As many as must answer, the nearest first.
    Enough,
}

impl ReadsAsk {
    /// All of them by the names that files use.
    pub const CATALOG: &'static [(&'static str, Self)] =
        &[("all", Self::All), ("enough", Self::Enough)];
}

/// When a read that asks only enough replicas asks one more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Speculation {
    /// Never.
    #[default]
    Never,
    /// At once.
    Always,
    /// When it has taken so long.
    After(Span),
    /// When it takes longer than this many per mille of the latest reads. Until there are enough of those, after half the request timeout.
    Percentile(u32),
}

/// A replica whose records are restored from a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restore {
    /// When the backup is taken, counted from the beginning of the run.
    pub backup: Span,
    /// When it takes the place of what the replica has by then.
    pub at: Span,
    /// The replica.
    pub node: NodeId,
}

/// A bug that is there on purpose, for proving that checkers find it. **For tests only.**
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
    /// Half of the replicas count as a quorum: a read can miss a write.
    HalfIsQuorum,
    /// Reads ask the new replicas of a key before these have its records.
    MoveBeforeCopied,
    /// Replicas answer coordinators that still use an earlier ring.
    ServeEarlierEpochs,
    /// A read that repairs before it answers does not wait for the repair.
    AnswerBeforeRepaired,
    /// Read repair sends the first answer instead of what all add up to.
    RepairWithFirstAnswer,
    /// A replica removes tombstones at once, whatever the grace period.
    ReapAtOnce,
    /// Neither reads nor anti-entropy send tombstones.
    ForgetTombstones,
    /// Anti-entropy passes over every second bucket of a segment.
    SkipBuckets,
    /// A hint is dropped when it is sent, and not when its replica has it.
    DropHintsWhenSent,
    /// A write replaces nothing that its client has read.
    IgnoreContexts,
    /// Digests are those of the latest timestamp, and not of the record.
    DigestTimes,
}

/// The settings of a whole cluster, from which each node's [`Config`] is made.
///
/// ```
/// use seedbed_protocols::kv::Level;
/// use seedbed_protocols::replication::leaderless::Settings;
/// use seedbed_protocols::storage::EngineKind;
///
/// let mut settings = Settings::new(5);
/// settings.write = Level::All;
/// settings.read = Level::One;
/// let nodes = settings.nodes();
/// let mut configs: Vec<_> = (0..5).map(|_| nodes.replica(EngineKind::Log)).collect();
/// configs.push(nodes.client(0));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// The site of each replica, by number. Replicas are the first nodes of the world.
    pub sites: Vec<u32>,
    /// How many replicas each key has (n), in all sites together. Default: 3.
    pub copies: u32,
    /// How many tokens each replica has on the ring. Default: 8.
    pub virtual_nodes: u32,
    /// How many replicas must answer a read (r), unless the request says otherwise. Default: a quorum.
    pub read: Level,
    /// How many replicas must acknowledge a write (w), unless the request says otherwise. Default: a quorum.
    pub write: Level,
    /// Which node coordinates requests. Default: a replica.
    pub coordination: Coordination,
    /// What happens to concurrent writes. Default: siblings.
    pub conflicts: Conflicts,
    /// When reads repair stale replicas. Default: asynchronously.
    pub read_repair: ReadRepair,
    /// Which replicas reads ask. Default: all.
    pub reads_ask: ReadsAsk,
    /// Whether only one replica sends the record, and the others a digest of it. Default: no.
    pub digests: bool,
    /// When a read that asks only enough replicas asks one more. Default: never.
    pub speculative_retry: Speculation,
    /// What happens to writes for unreachable replicas. Default: nothing.
    pub hints: Hints,
    /// How long a coordinator waits for a replica before it turns to another node, where it may. Default: 100 ms.
    pub fallback_after: Span,
    /// How often a replica tries to hand its hints over. Default: 500 ms.
    pub handoff_every: Span,
    /// How many hints it sends each time; `None`: all. Default: all.
    pub handoff_max: Option<u32>,
    /// How long after a replica has failed new hints are stored for it; `None`: for ever, which is the default. (Cassandra: three hours.)
    pub hint_window: Option<Span>,
    /// How many hints a node keeps at the most; `None`: any number, which is the default.
    pub hints_max: Option<u32>,
    /// How often replicas tell each other who is up; `None`: never, which is the default. (Cassandra: every second.)
    pub gossip_every: Option<Span>,
    /// From which phi on a silent replica counts as down, where they do. Default: 8.
    pub phi: u32,
    /// How often a replica compares its hash trees with those of its peers; `None`: never. Default: every second.
    pub anti_entropy_every: Option<Span>,
    /// How long a tombstone is kept; with sloppy quorums, also until all replicas have it. `None`: longer than any run. Default: `None`. (Cassandra keeps them for ten days.)
    pub tombstone_grace: Option<Span>,
    /// How long a coordinator waits for replicas. Default: 500 ms.
    pub request_timeout: Span,
    /// How long a client waits for an answer. Default: 1 s.
    pub client_timeout: Span,
    /// How long a client waits before it sends a request to another coordinator; `None`: it does not. Default: 250 ms.
    pub retry_after: Option<Span>,
    /// Whether increments and appends are retried too. A retry can then apply them twice. Default: no.
    pub retry_updates: bool,
    /// How many siblings a key may have; with each write that leaves it more, its coordinator warns. Default: 25. (Riak: 25.)
    pub siblings_warning: u32,
    /// How many siblings a key may have; a write that would add one more fails. `None`: any number, which is the default. (Riak: 100.)
    pub siblings_max: Option<u32>,
    /// How many replicas a causal context names; those with the oldest writes are pruned. `None`: all, which is the default. (Riak: 50.)
    pub context_max: Option<u32>,
    /// Whether each site is a cluster with a ring of its own, which sends its writes to the others. Default: no.
    pub cluster_per_site: bool,
    /// Replicas that join and leave, in this order. Default: none.
    pub changes: Vec<Change>,
    /// Replicas that are restored from a backup. Default: none.
    pub restores: Vec<Restore>,
    /// A bug for tests.
    #[doc(hidden)]
    pub planted: Planted,
}

impl Settings {
    /// The defaults, for replicas on the first `replicas` nodes of the world, all in one site.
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

    /// Whether replicas can tell which of two records is newer.
    pub(super) fn can_repair(&self) -> bool {
        self.conflicts != Conflicts::LastReceived
    }

    /// Whether a hint counts towards a write at this level.
    pub(super) fn counts_hints(&self, level: Level) -> bool {
        self.hints == Hints::Sloppy || self.hints == Hints::Strict && level == Level::Any
    }

    /// How long periodic anti-entropy takes to compare every replica with all of its peers; `None` if there is none.
    pub fn anti_entropy_round(&self) -> Option<Span> {
        let every = self.anti_entropy_every.filter(|_| self.can_repair())?;
        // Replicas that take turns are out of step after a restart.
        let periods = if self.repairs_in_turn() {
            self.sites.len().saturating_sub(1)
        } else {
            1
        };
        Some(every.saturating_mul(periods as u64))
    }

    /// Whether a replica contacts just one peer in each period. With up to three replicas, that already compares every pair.
    pub(super) fn repairs_in_turn(&self) -> bool {
        self.sites.len() <= 3
    }

    /// The rings on which keys have their places.
    pub fn clusters(&self) -> Clusters {
        self.clusters_with(&Extensions::default())
    }

    /// The same, with further settings.
    ///
    /// # Panics
    /// If keys would be left without a replica: see [`copy_counts`](Self::copy_counts).
    pub fn clusters_with(&self, extensions: &Extensions) -> Clusters {
        Clusters::new(self, extensions)
    }

    /// What the nodes of the cluster are made from.
    pub fn nodes(self) -> Nodes {
        self.nodes_with(&Extensions::default())
    }

    /// The same, with further settings.
    ///
    /// # Panics
    /// If keys would be left without a replica: see [`copy_counts`](Self::copy_counts).
    pub fn nodes_with(self, extensions: &Extensions) -> Nodes {
        Nodes {
            clusters: Arc::new(self.clusters_with(extensions)),
            settings: Arc::new(self),
        }
    }

    /// The site of a replica.
    pub fn site_of(&self, replica: NodeId) -> u32 {
        self.sites[replica.index()]
    }
}

/// Makes the configurations of a cluster's nodes, which share its settings and the places of keys.
#[derive(Clone, Debug)]
pub struct Nodes {
    settings: Arc<Settings>,
    clusters: Arc<Clusters>,
}

impl Nodes {
    /// The configuration of a replica with this engine, or this engine and its settings.
    pub fn replica(&self, storage: impl Into<EngineSetup>) -> Config {
        Config::Replica(ReplicaConfig {
            settings: Arc::clone(&self.settings),
            clusters: Arc::clone(&self.clusters),
            storage: Arc::new(storage.into()),
        })
    }

    /// The configuration of a client in a site.
    pub fn client(&self, site: u32) -> Config {
        Config::Client(ClientConfig {
            settings: Arc::clone(&self.settings),
            clusters: Arc::clone(&self.clusters),
            site,
        })
    }
}

/// The configuration of a node, made by [`Nodes`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Config {
    /// A replica.
    Replica(ReplicaConfig),
    /// A client.
    Client(ClientConfig),
}

/// The configuration of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// The rings on which keys have their places.
    pub clusters: Arc<Clusters>,
    /// The storage engine, and how it is used.
    pub storage: Arc<EngineSetup>,
}

/// The configuration of a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// The rings on which keys have their places.
    pub clusters: Arc<Clusters>,
    /// The client's site.
    pub site: u32,
}
