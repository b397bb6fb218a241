//! Configuration of the nodes.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{NodeId, Span};

use super::handler::Handler;
use super::texts::Texts;
use super::topology::{Rewiring, Shape, Topology};
use crate::crdt::DataType;
use crate::storage::EngineSetup;

/// Declares the words that files use for the variants of a setting.
macro_rules! words {
    ($word:ident: $($name:literal => $variant:ident,)+) => {
        impl $word {
            /// All of them by the names that files use.
            pub const CATALOG: &'static [(&'static str, Self)] = &[$(($name, Self::$variant)),+];
        }
    };
}

/// What a key holds after concurrent writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Conflicts {
    /// The value with the latest timestamp, by the [`Clock`] of the leaders. It also decides between writes that are not concurrent.
    #[default]
    LastWriteWins,
    /// The value of the leader that comes last in the cluster.
    HighestReplica,
    /// All values in one, in alphabetical order: `B/C`.
    Merge,
    /// All values, until somebody writes the key again.
    Siblings,
    /// What the [handler](Settings::handler) makes of them.
    Handler,
    /// A text with the edits of all, see [`Settings::texts`].
    Edits,
    /// What arrives last. Replicas can differ for good.
    LastReceived,
}

words! {
    Conflicts:
    "last-write-wins" => LastWriteWins,
    "highest-replica" => HighestReplica,
    "merge" => Merge,
    "siblings" => Siblings,
    "handler" => Handler,
    "edits" => Edits,
    "last-received" => LastReceived,
}

/// Where the timestamps of changes come from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Clock {
    /// The wall clock of the leader.
    #[default]
    Wall,
    /// A hybrid logical clock: close to the wall clock, and later than every change that its leader has seen.
    Hybrid,
    /// A Lamport clock: a counter that is greater than that of every change its leader has seen.
    Lamport,
}

words! {
    Clock:
    "wall" => Wall,
    "hybrid" => Hybrid,
    "lamport" => Lamport,
}

/// When the handler of conflicts is called.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum HandlerRuns {
    /// By each replica, when it finds the conflict. (Bucardo.)
    #[default]
    OnWrite,
    /// By the leader that is asked for the key next, which writes the result. (CouchDB, by its clients.)
    OnRead,
}

words! {
    HandlerRuns:
    "on-write" => OnWrite,
    "on-read" => OnRead,
}

/// Which leader accepts a client's writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum WritesAt {
    /// The leader of the client's site.
    #[default]
    Nearest,
    /// The leader that the key belongs to, see [`Settings::homes`]. So there are no conflicts, as long as no key moves.
    Home,
}

words! {
    WritesAt:
    "nearest" => Nearest,
    "home" => Home,
}

/// Which replica answers a client's reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ReadsAt {
    /// The leader of the client's site.
    #[default]
    Leader,
    /// Any replica in the client's site.
    Site,
}

words! {
    ReadsAt:
    "leader" => Leader,
    "site" => Site,
}

/// When conflicts are detected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Detection {
    /// When the changes meet, after both clients have their answer.
    #[default]
    Asynchronous,
    /// Before the client has its answer: its leader asks all others first, and a write that would conflict fails.
    Synchronous,
}

words! {
    Detection:
    "asynchronous" => Asynchronous,
    "synchronous" => Synchronous,
}

/// Which numbers a leader gives to keys that are to have one of their own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum AutoIncrement {
    /// Of n leaders, the first one gives 1, n + 1, 2n + 1 …, the second one 2, n + 2 … (MySQL: `auto_increment_increment` and
    /// `auto_increment_offset`.)
    #[default]
    Interleaved,
    /// The next one that the leader does not have yet. Two leaders can give the same.
    Next,
}

words! {
    AutoIncrement:
    "interleaved" => Interleaved,
    "next" => Next,
}

/// Keys whose writes go to one leader, from some time on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home {
    /// The keys that begin with this.
    pub prefix: Bytes,
    /// Their leader.
    pub leader: NodeId,
    /// From when on, by the clocks of the clients.
    pub at: Span,
}

/// A bug that tests put into the protocol, to show that they find it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Planted {
    /// None.
    #[default]
    Nothing,
    /// A leader goes on with its old actor identifier after a restart, so that it may reuse numbers.
    ReuseActor,
    /// A leader answers before a write is durable.
    AcknowledgeBeforeDurable,
    /// A change does not wait for those that it depends on.
    IgnoreCauses,
    /// Changes that the buffer has no room for count as applied.
    ForgetOverflow,
    /// If two timestamps are equal, what arrives last stays.
    TiesByArrival,
    /// A change replaces all versions, whether its leader had seen them or not.
    ReplaceUnseen,
    /// A forwarded change loses its path, so that it is sent back.
    DropPath,
    /// A copy of all records replaces those of its receiver.
    CopyReplaces,
    /// A replica sends a neighbour only the changes of leaders that the neighbour has heard of.
    SkipUnknownLeaders,
    /// A deleted key leaves no version, so that an older write brings it back.
    ForgetDeletes,
    /// A leader grants a key to whoever asks, also if it has just accepted a write of it.
    GrantAlways,
    /// Replicas give merged values in the order of their arrival.
    MergeByArrival,
    /// A leader submits edits before they are durable, and may give their number to others.
    SubmitBeforeDurable,
    /// The first leader makes changes of edits before their place in the order is durable.
    OrderBeforeDurable,
    /// A replica answers a read with a value that a crash can take back.
    ReadBeforeDurable,
    /// A leader applies a request again each time it arrives.
    RepeatRequests,
    /// A replica resolves conflicts without reporting them.
    HideConflicts,
}

/// The settings of a cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// The site of each replica. Replicas come first among the nodes.
    pub sites: Vec<u32>,
    /// The leader that each replica follows; `None`: it is a leader.
    pub follows: Vec<Option<NodeId>>,
    /// How the leaders are connected.
    pub topology: Shape,
    /// The pairs of leaders that are connected, with [`Shape::Links`].
    pub links: Vec<(NodeId, NodeId)>,
    /// Links that are added or removed later.
    pub rewire: Vec<Rewiring>,
    /// Whether a change waits for all changes that its leader had applied before. Default: yes.
    pub causal_order: bool,
    /// How many changes wait for others at most. What arrives beyond that is dropped, and sent again later. Default: 1,000.
    pub buffer_max: u32,
    /// What a key holds after concurrent writes. Default: the last write wins.
    pub conflicts: Conflicts,
    /// Where timestamps come from. Default: wall clocks.
    pub clock: Clock,
    /// How far ahead of its own wall clock a replica accepts timestamps of hybrid clocks. Others wait. Default: 500 ms. (CockroachDB.)
    pub clock_ahead_max: Span,
    /// The rule for [`Conflicts::Handler`].
    pub handler: Handler,
    /// When it is called.
    pub handler_runs: HandlerRuns,
    /// How edits are merged, with [`Conflicts::Edits`]. Default: in Fugue order.
    pub texts: Texts,
    /// The type of counters. Default: they go up and down.
    pub counters: DataType,
    /// The type of sets. Default: an element that is added and removed at the same time stays.
    pub sets: DataType,
    /// Which leader accepts a client's writes. Default: the nearest.
    pub writes_at: WritesAt,
    /// Which replica answers a client's reads. Default: the same leader.
    pub reads_at: ReadsAt,
    /// The leaders of keys, with [`WritesAt::Home`]. The last that fits counts. Keys without one are spread over all leaders.
    pub homes: Vec<Home>,
    /// When conflicts are detected. Default: after the answer.
    pub detection: Detection,
    /// Which numbers leaders give. Default: each has its own.
    pub auto_increment: AutoIncrement,
    /// How often replicas tell their neighbours what they have. Default: 100 ms.
    pub report_every: Span,
    /// How many changes a replica keeps for its neighbours. Who lacks more is sent a copy of all records. Default: 10,000.
    pub log_max: u32,
    /// How long a leader waits for the others, with [`Detection::Synchronous`]. Default: 500 ms.
    pub request_timeout: Span,
    /// How long a client waits until it asks another leader. Default: 250 ms.
    pub retry_after: Option<Span>,
    /// How long a client waits in all. Default: 1 s.
    pub client_timeout: Span,
    /// A bug.
    pub planted: Planted,
}

impl Settings {
    /// The defaults, for so many leaders in as many sites.
    pub fn new(leaders: u32) -> Self {
        Self {
            sites: (0..leaders).collect(),
            follows: vec![None; leaders as usize],
            topology: Shape::default(),
            links: Vec::new(),
            rewire: Vec::new(),
            causal_order: true,
            buffer_max: 1_000,
            conflicts: Conflicts::default(),
            clock: Clock::default(),
            clock_ahead_max: Span::from_millis(500),
            handler: Handler::default(),
            handler_runs: HandlerRuns::default(),
            texts: Texts::default(),
            counters: DataType::UpDownCounter,
            sets: DataType::AddWinsSet,
            writes_at: WritesAt::default(),
            reads_at: ReadsAt::default(),
            homes: Vec::new(),
            detection: Detection::default(),
            auto_increment: AutoIncrement::default(),
            report_every: Span::from_millis(100),
            log_max: 10_000,
            request_timeout: Span::from_millis(500),
            retry_after: Some(Span::from_millis(250)),
            client_timeout: Span::from_secs(1),
            planted: Planted::Nothing,
        }
    }

    /// The replicas that accept writes.
    pub fn leaders(&self) -> impl Iterator<Item = NodeId> + '_ {
        let all = (0..).map(NodeId).zip(&self.follows);
        all.filter(|(_, follows)| follows.is_none()).map(|it| it.0)
    }

    /// What the nodes of the cluster are made from.
    pub fn nodes(self) -> Nodes {
        Nodes {
            topology: Arc::new(Topology::new(&self)),
            settings: Arc::new(self),
        }
    }
}

/// Further settings of a cluster, besides its [`Settings`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extensions {
    /// See [`Nodes::evicting_after`]. Default: leaders never evict.
    pub evict_after: Option<Span>,
}

impl Extensions {
    /// Whether the leaders of a cluster with these settings evict.
    pub fn evicts(&self, settings: &Settings) -> bool {
        self.evict_after.is_some() && settings.detection == Detection::Synchronous
    }
}

/// Makes the configurations of a cluster's nodes, which share its settings.
#[derive(Clone, Debug)]
pub struct Nodes {
    settings: Arc<Settings>,
    topology: Arc<Topology>,
}

impl Nodes {
    /// With [`Detection::Synchronous`], leaders stop waiting for one that has been silent for `timeout`, provided that they are still
    /// a majority. It rejoins once it has caught up.
    #[must_use]
    pub fn evicting_after(mut self, timeout: Span) -> Self {
        Arc::make_mut(&mut self.topology).evict_after = Some(timeout);
        self
    }

    /// The configuration of a replica with this engine, or this engine and its settings.
    pub fn replica(&self, storage: impl Into<EngineSetup>) -> Config {
        Config::Replica(ReplicaConfig {
            settings: Arc::clone(&self.settings),
            topology: Arc::clone(&self.topology),
            storage: Arc::new(storage.into()),
        })
    }

    /// The configuration of a client in a site. Clients of sites without a leader are spread over all leaders, by their number.
    pub fn client(&self, site: u32, number: u32) -> Config {
        let settings = Arc::clone(&self.settings);
        let leaders: Vec<NodeId> = settings.leaders().collect();
        let mut near = leaders
            .iter()
            .filter(|it| settings.sites[it.index()] == site);
        let drawn = leaders.get(number as usize % leaders.len().max(1));
        let leader = near.next().or(drawn).copied();
        Config::Client(ClientConfig {
            leader: leader.expect("a cluster has a leader"),
            settings,
        })
    }
}

/// The configuration of a node, made by [`Nodes`].
#[derive(Clone, Debug, PartialEq)]
pub enum Config {
    /// A replica.
    Replica(ReplicaConfig),
    /// A client.
    Client(ClientConfig),
}

/// The configuration of a replica.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplicaConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// Who sends changes to whom.
    pub topology: Arc<Topology>,
    /// The storage engine, and how it is used.
    pub storage: Arc<EngineSetup>,
}

/// The configuration of a client.
#[derive(Clone, Debug, PartialEq)]
pub struct ClientConfig {
    /// The settings of the cluster.
    pub settings: Arc<Settings>,
    /// The nearest leader.
    pub leader: NodeId,
}
