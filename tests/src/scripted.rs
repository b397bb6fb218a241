//! A cluster of the `transactions` protocol that a test drives directly, without a scenario.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_base::kv::{Operation, Reply, Request};
use seedbed_sim::{
    Distribution, EventId, Instant, LinkSpec, NetworkSpec, NodeId, NodeSpec, Observer, Outcome,
    PathKey, RequestId, Seed, Span, TraceLevel, World, WorldSpec,
};
use seedbed_storage::{EngineKind, EngineSetup};
use seedbed_transactions::{Config, Node, Note, Partition, Settings};

/// The nodes, and what they have reported so far.
pub struct Cluster {
    /// The replicas, followed by the clients.
    pub world: World<Node>,
    /// The notes and replies.
    pub log: Log,
    settings: Arc<Settings>,
}

/// The notes and replies of a run.
#[derive(Default)]
pub struct Log {
    /// The notes, in order.
    pub notes: Vec<(Instant, Note)>,
    /// The outcomes of the requests that have ended.
    pub outcomes: BTreeMap<RequestId, Outcome<Reply>>,
}

impl Observer<Node> for Log {
    fn on_note(&mut self, _: EventId, at: Instant, _: NodeId, note: &Note) {
        self.notes.push((at, note.clone()));
    }

    fn on_reply(&mut self, _: EventId, _: Instant, request: RequestId, outcome: Outcome<Reply>) {
        self.outcomes.insert(request, outcome);
    }
}

impl Cluster {
    /// Starts a cluster in which every message takes 1 ms, and runs it until 100 ms.
    pub fn new(settings: Settings, client_count: u32) -> Self {
        let settings = Arc::new(settings);
        let node = |index: u32| {
            let config = if index < settings.replica_count {
                let engine = EngineSetup::from(EngineKind::Log);
                Config::Replica((Arc::clone(&settings), Box::new(engine)))
            } else {
                Config::Client(Arc::clone(&settings))
            };
            NodeSpec::new(&format!("n{index}"), config)
        };
        let delay = Distribution::fixed(Span::from_millis(1)).expect("it is valid");
        let spec = WorldSpec {
            nodes: (0..settings.replica_count + client_count)
                .map(node)
                .collect(),
            network: NetworkSpec::uniform(LinkSpec::fifo(delay)),
            trace: TraceLevel::Digest,
        };
        let mut cluster = Self {
            world: World::new(Seed(1), spec),
            log: Log::default(),
            settings,
        };
        cluster.run_for(100);
        cluster
    }

    /// Submits a transaction at the client with this index.
    pub fn submit(&mut self, client: u32, text: &str) -> RequestId {
        let operation = Operation::Execute {
            table: Bytes::new(),
            statements: text.to_owned().into(),
        };
        let client = NodeId(self.settings.replica_count + client);
        let request = Request::new(operation, None);
        self.world
            .invoke(client, request, PathKey::of_name(text, 0), &mut self.log)
            .0
    }

    /// Runs for a number of milliseconds.
    pub fn run_for(&mut self, millis: u64) {
        let until = self.world.now() + Span::from_millis(millis);
        self.world.run_until(until, &mut self.log);
        self.world.advance_to(until);
    }

    /// Returns the partitions that are up.
    pub fn partitions(&self) -> impl Iterator<Item = &Partition> {
        self.settings
            .partitions()
            .filter_map(|node| match self.world.process(node)? {
                Node::Replica(replica) => Some(replica.partition()),
                Node::Client(_) => None,
            })
    }

    /// Returns the committed data in the form `a=1 b=2`.
    pub fn contents(&self) -> String {
        let versions = self.partitions().flat_map(|it| it.versions().latest());
        let pairs = versions.filter_map(|it| {
            let [key, value] =
                [&it.row.key, it.row.value.as_ref()?].map(|it| String::from_utf8_lossy(it));
            Some(format!("{key}={value}"))
        });
        Vec::from_iter(pairs).join(" ")
    }
}
