//! What a scenario file says, once it has been checked: plain data that a world is built from.
//!
//! Every name has become a [`NodeId`], every default is filled in, and what the file's documentation forbids can't be
//! found here: a reader of this model needs no checks of its own.
//!
//! Nodes are numbered as the world describes them: first the replicas, in the file's order, then the services, then the clients. Clients are
//! the scripted ones, in the file's order, then those of each load in turn.

use std::fmt;
use std::ops::Range;

pub use seedbed_protocols::kv::Level as RequestLevel;
use seedbed_protocols::storage::{EngineKind, EngineSetup};
use seedbed_sim::{
    ClockConfig, DiskConfig, DiskTimes, Distribution, Fault, LinkSpec, NetworkSpec, NodeId,
    ScheduledMessage, Span,
};

pub use super::change::{ChangeAction, FaultSelector, MessageSelector, TimedChange};
pub use super::placement::Partition;
use crate::bounds::Bound;
use crate::checkers::Terms;
#[allow(deprecated)]
pub use crate::families::services::ChainReads;
pub use crate::families::{
    Acknowledgement, Apply, Arbitration, Chain, Choice, Choose, CommitPoint, Guard, Guarded, Keep,
    Leaderless, Level, LogKind, LongReads, Master, Order, Protocol, Reads, Retention, Rewound,
    Routing, ServiceKind, Setup, SingleLeader, Switchover, Tables, Upstream, Wait,
};
use crate::history::Function;
use crate::nemesis::Nemesis;
use crate::workload::Popularity;

/// A whole scenario.
#[derive(Clone, Debug, PartialEq)]
pub struct Scenario {
    /// One line, for lists.
    pub title: String,
    /// Where it comes from: `DDIA chapter 5, figure 5-3`. Empty where the file does not say.
    pub chapter: String,
    /// What a person should have understood after watching it.
    pub teaches: String,
    /// What to change in the file (or in the interface) to see it come out differently. May be empty.
    pub try_next: String,
    /// Changes that the lab offers, the most instructive first. They do not affect the run.
    pub suggestions: Vec<Suggestion>,
    /// How long the scenario itself runs. Then faults are lifted, no more operations begin, and the cluster settles.
    pub duration: Span,
    /// The most that healing and settling may take before convergence is given up as not judged.
    pub settle: Span,
    /// How the cluster works.
    pub cluster: Cluster,
    /// The replicas; never empty. `replicas[i]` is `NodeId(i)`.
    pub replicas: Vec<Replica>,
    /// Nodes that are neither replicas nor clients. `services[i]` is `NodeId(replicas.len() + i)`.
    pub services: Vec<Service>,
    /// The clients, whose ids come after those: see [`client_id`](Self::client_id).
    pub clients: Vec<Client>,
    /// How nodes reach each other.
    pub network: NetworkSpec,
    /// Scripted operations, in the file's order, which need not be the order of time.
    pub steps: Vec<Step>,
    /// Generated operations.
    pub loads: Vec<Load>,
    /// When other replicas are to lead, as planned.
    pub switchovers: Vec<Switchover>,
    /// What goes wrong, and when, in the file's order.
    pub faults: Vec<TimedFault>,
    /// What becomes of single messages, in the place of what their links draw.
    pub messages: Vec<ScheduledMessage>,
    /// Changes to the running cluster, in order of time.
    pub changes: Vec<TimedChange>,
    /// What goes wrong by chance, drawn from the seed.
    pub nemeses: Vec<Nemesis>,
    /// What should come out.
    pub expectations: Vec<Expectation>,
    /// And in numbers.
    pub bounds: Vec<Bound>,
}

impl Scenario {
    /// A cluster with which nothing happens for a century.
    pub(crate) fn plain(cluster: Cluster) -> Self {
        let at_once = Distribution::fixed(Span::ZERO).expect("no time at all");
        Self {
            title: String::new(),
            chapter: String::new(),
            teaches: String::new(),
            try_next: String::new(),
            suggestions: Vec::new(),
            duration: Span::from_secs(100 * 365 * 86_400),
            settle: Span::ZERO,
            cluster,
            replicas: Vec::new(),
            services: Vec::new(),
            clients: Vec::new(),
            network: NetworkSpec::uniform(LinkSpec::datagram(at_once)),
            steps: Vec::new(),
            loads: Vec::new(),
            switchovers: Vec::new(),
            faults: Vec::new(),
            messages: Vec::new(),
            changes: Vec::new(),
            nemeses: Vec::new(),
            expectations: Vec::new(),
            bounds: Vec::new(),
        }
    }

    /// The replica that takes the writes at first, of the first partition where there are several.
    pub fn leader(&self) -> NodeId {
        self.cluster.protocol.family().leader()
    }

    /// Whether a replica takes the writes at first, all or those of its partition.
    pub fn leads_first(&self, id: NodeId) -> bool {
        let partitions = &self.cluster.partitions;
        id == self.leader() || partitions.iter().any(|it| it.replicas.first() == Some(&id))
    }

    /// The replicas of each partition; of all there are, where there are none.
    pub fn groups(&self) -> Vec<Vec<NodeId>> {
        match self.cluster.partitions.as_slice() {
            [] => vec![(0..self.replicas.len()).map(node_id).collect()],
            some => some.iter().map(|it| it.replicas.clone()).collect(),
        }
    }

    /// All that should come out, in words.
    pub fn expected(&self) -> Vec<String> {
        let checks = self.expectations.iter().map(ToString::to_string);
        checks
            .chain(self.bounds.iter().map(ToString::to_string))
            .collect()
    }

    /// How many nodes there are, clients included.
    pub fn node_count(&self) -> usize {
        self.before_clients() + self.clients.len()
    }

    fn before_clients(&self) -> usize {
        self.replicas.len() + self.services.len()
    }

    /// All nodes, in the order of their ids.
    pub fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.node_count()).map(node_id)
    }

    /// The id of client number `index`.
    pub fn client_id(&self, index: usize) -> NodeId {
        node_id(self.before_clients() + index)
    }

    /// Which client this is, as an index of [`clients`](Self::clients); `None` for another node.
    pub fn client_index(&self, id: NodeId) -> Option<usize> {
        let index = id.index().checked_sub(self.before_clients())?;
        Some(index).filter(|index| *index < self.clients.len())
    }

    /// The replica with this id; `None` for another node.
    pub fn replica(&self, id: NodeId) -> Option<&Replica> {
        self.replicas.get(id.index())
    }

    /// The service with this id; `None` for another node.
    pub fn service(&self, id: NodeId) -> Option<&Service> {
        self.services
            .get(id.index().checked_sub(self.replicas.len())?)
    }

    /// The client with this id; `None` for another node.
    pub fn client(&self, id: NodeId) -> Option<&Client> {
        self.clients.get(self.client_index(id)?)
    }

    /// What all nodes have: a name, a site, a clock.
    fn node(&self, id: NodeId) -> (&str, &str, ClockConfig) {
        if let Some(Replica {
            name, site, clock, ..
        }) = self.replica(id)
        {
            return (name, site, *clock);
        }
        if let Some(Service {
            name, site, clock, ..
        }) = self.service(id)
        {
            return (name, site, *clock);
        }
        let client = self.client(id).expect("a node of this scenario");
        (&client.name, &client.site, client.clock)
    }

    /// A node's name.
    ///
    /// # Panics
    /// When the scenario has no such node.
    pub fn name(&self, id: NodeId) -> &str {
        self.node(id).0
    }

    /// A node's site; empty where it has none.
    ///
    /// # Panics
    /// When the scenario has no such node.
    pub fn site(&self, id: NodeId) -> &str {
        self.node(id).1
    }

    /// A node's clock.
    ///
    /// # Panics
    /// When the scenario has no such node.
    pub fn clock(&self, id: NodeId) -> ClockConfig {
        self.node(id).2
    }
}

/// The id of the node with this index. Files hold far fewer than 2³² nodes.
pub(crate) fn node_id(index: usize) -> NodeId {
    NodeId(u32::try_from(index).expect("scenario files bound the number of nodes"))
}

/// A change to a scenario that is worth trying.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Suggestion {
    /// A short imperative: `Read from the leader`.
    pub title: String,
    /// The assignments, as [`edit::apply`](super::edit::apply) takes them; never empty.
    pub set: Vec<String>,
}

/// How the cluster works.
#[derive(Clone, Debug, PartialEq)]
pub struct Cluster {
    /// The replication protocol and its settings.
    pub protocol: Protocol,
    /// How long a client waits for an answer before it books the operation as *info*.
    pub client_timeout: Span,
    /// Which replicas are there for which keys, in the order of the keys; empty where all are there for all of them.
    pub partitions: Vec<Partition>,
}

/// One replica.
#[derive(Clone, Debug, PartialEq)]
pub struct Replica {
    /// Its name; no other node or site has it.
    pub name: String,
    /// Its site; empty where it has none.
    pub site: String,
    /// Its storage engine with its settings, and when that does its background work.
    pub storage: EngineSetup,
    /// Its clock.
    pub clock: ClockConfig,
    /// Its disk.
    pub disk: DiskConfig,
    /// Which latencies of its disk vary.
    pub disk_times: DiskTimes,
    /// How long each of its handlers takes, besides what its disk takes.
    pub service_time: Span,
    /// How many messages and requests may wait at it, at least 1; what comes beyond is dropped.
    pub inbox: u32,
    /// How it applies what is durable in its log, where it follows.
    pub apply: Apply,
    /// Whether it may come to lead, where the leader may change.
    pub may_lead: bool,
}

impl Replica {
    /// A replica of a file that says nothing about it.
    pub(crate) fn standard() -> Self {
        Self {
            name: String::new(),
            site: String::new(),
            storage: EngineKind::Log.into(),
            clock: ClockConfig::default(),
            disk: DiskConfig::default(),
            disk_times: DiskTimes::default(),
            service_time: Span::from_micros(20),
            inbox: 1_024,
            apply: Apply::default(),
            may_lead: true,
        }
    }
}

/// A node that is neither a replica nor a client: it watches over them, or does them a service.
#[derive(Clone, Debug, PartialEq)]
pub struct Service {
    /// Its name; no other node or site has it.
    pub name: String,
    /// Its site; empty where it has none.
    pub site: String,
    /// Its clock.
    pub clock: ClockConfig,
    /// What it does.
    pub kind: ServiceKind,
}

/// One client: a process of one user on one device, on a node of its own. It has one operation open at a time, and it is
/// one session as the session guarantees mean it.
#[derive(Clone, Debug, PartialEq)]
pub struct Client {
    /// Its name; no other node or site has it.
    pub name: String,
    /// The user, by name; a user with several devices has several clients.
    pub user: String,
    /// Its site; empty where it has none.
    pub site: String,
    /// Where it reads.
    pub routing: Routing,
    /// Its clock.
    pub clock: ClockConfig,
    /// The load that it works for, as an index of [`Scenario::loads`]; `None` for a scripted client.
    pub load: Option<usize>,
}

/// One scripted operation.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// Its name, for steps that wait for it; empty where it has none.
    pub name: String,
    /// When it is meant to begin. A client has one operation open at a time: while its earlier one is open, the step
    /// waits, and latency counts from when it was meant to begin.
    pub when: When,
    /// The client that does it.
    pub client: NodeId,
    /// What it does. No two steps write the same value to one key, unless the protocol allows it.
    pub function: Function,
    /// The key, in which `{NAME}` stands for the number that the step of this name has got.
    pub key: String,
    /// The replica or outside store to ask, whatever the client's routing says.
    pub replica: Option<NodeId>,
    /// How many replicas must answer; `None`: as the cluster is configured.
    pub level: Option<RequestLevel>,
    /// Of a read: how long a replica is at it, as with a report or a backup. None: no longer than it has to.
    pub takes: Span,
}

/// When a scripted step is meant to begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// So long after the beginning of the run.
    At(Span),
    /// So long after another step has ended, however it ended.
    After {
        /// The other step, as an index of [`Scenario::steps`]; always below that of the step that waits.
        step: usize,
        /// How long after.
        delay: Span,
    },
}

/// Generated operations.
#[derive(Clone, Debug, PartialEq)]
pub struct Load {
    /// Its name. Its clients are called `NAME-1`, `NAME-2` and so on.
    pub name: String,
    /// Its clients, as indexes of [`Scenario::clients`]; never empty.
    pub clients: Range<usize>,
    /// When operations begin.
    pub arrivals: Arrivals,
    /// From when on, since the beginning of the run.
    pub start: Span,
    /// No operation begins at or after this; never past the scenario's duration.
    pub end: Span,
    /// No more than so many operations begin. Where the file does not say, it is the most that a load may have.
    pub operations: u64,
    /// Which keys.
    pub keys: Keys,
    /// Of a hundred operations, how many are reads.
    pub reads_percent: u32,
    /// Of a hundred operations, how many are deletes; the rest are writes. Of sets they take out the element that was put in last.
    pub deletes_percent: u32,
    /// Of a hundred reads, how many ask for a key that nobody writes: one of the keys with a dot behind it, so that it lies
    /// between two that are written.
    pub missing_percent: u32,
    /// How many replicas must answer; `None`: as the cluster is configured.
    pub level: Option<RequestLevel>,
    /// What writes do to their keys.
    pub writes: Writes,
    /// How long each written value is, at the least, in bytes: values are the load's name and a number, so that they are
    /// unique, and are filled up to this length with dots.
    pub value_bytes: u32,
    /// Statements that are executed in turn, in the place of reads, writes and deletes; empty where those are done.
    pub statements: Vec<String>,
}

/// What the writes of a load do to their keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Writes {
    /// `put`: set them.
    Put,
    /// `increment`: add 1.
    Increment,
    /// `add`: put an element into the set that they hold.
    Add,
    /// `append`: put an element at the end of the list that they hold.
    Append,
    /// `type`: add a word to the text that they hold, as a client has read it or written it last. It writes the whole text, and reads it before the first time.
    Type,
}

impl Writes {
    /// The name of their function in histories.
    pub(super) const fn function(self) -> &'static str {
        match self {
            Self::Put | Self::Type => "write",
            Self::Increment => "add",
            Self::Add => "insert",
            Self::Append => "append",
        }
    }
}

/// When generated operations begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrivals {
    /// `open`: at a rate of their own, however slow the answers are. An operation takes a client that is free; where
    /// none is, it waits for one, and its latency counts from when it was meant to begin.
    Open {
        /// How many a second, for the whole load; at least 1.
        rate_per_second: u32,
        /// How they are spaced.
        spacing: Spacing,
    },
    /// `closed`: each client begins its next operation so long after its last one ended.
    Closed {
        /// How long.
        think: Span,
    },
}

/// How the arrivals of an open load are spaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Spacing {
    /// `exponential`: as independent users come (a Poisson process).
    Exponential,
    /// `even`: at equal distances.
    Even,
}

/// Which keys a load speaks of: those numbered from 0 to `count - 1`, each with a prefix.
#[derive(Clone, Debug, PartialEq)]
pub struct Keys {
    /// What each key begins with.
    pub prefix: String,
    /// How many there are, at least 1.
    pub count: u32,
    /// How often each is used.
    pub distribution: Popularity,
    /// How their numbers are spelt.
    pub spelling: Spelling,
}

/// How the number of a key is spelt, which says what lies next to what: keys are kept in the order of their texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Spelling {
    /// `plain`: `7`.
    Plain,
    /// `ordered`: with zeros before it, so that keys stand in the order of their numbers: `0000000000000007`.
    Ordered,
    /// `hashed`: as 16 hexadecimal digits in no order.
    Hashed,
}

/// A fault on the timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimedFault {
    /// When it begins, since the beginning of the run.
    pub at: Span,
    /// When it is lifted, later than `at`; `None`: when the scenario's own run ends and the cluster heals.
    pub until: Option<Span>,
    /// The faults that begin together. There are several where a `between` or `from`/`to` names sites, which hold many
    /// links; never empty.
    pub faults: Vec<Fault>,
    /// Whether later random partitions are drawn as if these faults had not happened.
    pub keep_draws: bool,
}

/// What should come out of one check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expectation {
    /// The check, by its name in the [catalog of checkers](crate::checkers::CATALOG).
    pub check: &'static str,
    /// On what terms.
    pub terms: Terms,
    /// What it should say.
    pub verdict: ExpectedVerdict,
}

impl fmt::Display for Expectation {
    /// `read-your-writes-in-real-time is violated`, `bounded-staleness (versions 2) holds`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = match self.verdict {
            ExpectedVerdict::Holds => "holds",
            ExpectedVerdict::Violated => "is violated",
        };
        write!(f, "{} {verb}", self.terms.label(self.check))
    }
}

/// What a check should say.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ExpectedVerdict {
    /// `holds`.
    Holds,
    /// `violated`.
    Violated,
}

/// An earlier name of [`Function`].
#[deprecated(note = "use `history::Function`, in which `Get` is `Read` and `Put` is `Write`")]
pub type Action = Function;
/// An earlier name of [`Order`].
#[deprecated(note = "use `Order`")]
pub type ApplyOrder = Order;
/// An earlier name of [`Arbitration`].
#[deprecated(note = "use `Arbitration`")]
pub type Arbiter = Arbitration;
/// An earlier name of [`Level`].
#[deprecated(note = "use `Level`")]
pub type ConfirmedLevel = Level;
/// An earlier name of [`Choice`].
#[deprecated(note = "use `Choice`")]
pub type Followers = Choice;
/// An earlier name of [`Popularity`].
#[deprecated(note = "use `workload::Popularity`")]
pub type KeyDistribution = Popularity;
/// An earlier name of [`LogKind`].
#[deprecated(note = "use `LogKind`")]
pub type Log = LogKind;
/// An earlier name of [`seedbed_sim::Power`].
#[deprecated(note = "use `seedbed_sim::Power`")]
pub type Stonith = seedbed_sim::Power;
