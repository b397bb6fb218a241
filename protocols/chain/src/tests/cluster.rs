//! A chain running in the manual test harness, with support for cutting links and pausing nodes.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use seedbed_sim::{CrashPolicy, Disk, Instant, NodeId, Outcome, RequestId, Span};

use super::super::{Message, Node, Settings};
use seedbed_base::inspect::{Inspect, Positions, Role};
use seedbed_base::kv::{Operation, Reply, Request};
use seedbed_base::replication::log::{Entry, LogIndex};
use seedbed_storage::{Change, EngineKind};
use seedbed_test_harness::harness::{Event, Harness, HostedNode};

/// A test cluster whose nodes are the replicas (n0, n1, …), followed by the master and then the
/// clients.
#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) host: Harness<Node>,
    replica_count: u32,
    /// Pairs of nodes that cannot reach each other. Messages between them are dropped.
    pub(super) cut: BTreeSet<(NodeId, NodeId)>,
    /// Nodes that are paused without being aware of it. Messages to them are held until they
    /// resume.
    pub(super) paused: BTreeSet<NodeId>,
}

impl Cluster {
    /// Creates a cluster, boots all its nodes and forms the initial chain.
    pub(super) fn new(
        settings: &Settings,
        engine: EngineKind,
        clients: u32,
        crash: CrashPolicy,
    ) -> Self {
        let replicas = settings.replicas.iter();
        let mut configs: Vec<_> = replicas.map(|_| settings.replica(engine)).collect();
        configs.push(settings.master());
        configs.extend((0..clients).map(|_| settings.client()));
        let mut cluster = Self {
            host: Harness::new(configs, crash),
            replica_count: settings.replicas.len() as u32,
            cut: BTreeSet::new(),
            paused: BTreeSet::new(),
        };
        for id in cluster.host.ids() {
            cluster.host.boot(id);
        }
        cluster.pass(settings.heartbeat.saturating_mul(2));
        cluster.host.events.clear();
        cluster
    }

    pub(super) fn replicas(&self) -> impl Iterator<Item = NodeId> + use<> {
        (0..self.replica_count).map(NodeId)
    }

    pub(super) fn master(&self) -> NodeId {
        NodeId(self.replica_count)
    }

    pub(super) fn client(&self, number: u32) -> NodeId {
        NodeId(self.replica_count + 1 + number)
    }

    pub(super) fn ask(
        &mut self,
        client: NodeId,
        operation: Operation,
        at: Option<NodeId>,
    ) -> RequestId {
        self.host.request(client, Request::new(operation, at))
    }

    pub(super) fn put(&mut self, client: NodeId, key: &str, value: &str) -> RequestId {
        let (key, value) = (Bytes::from(key.to_owned()), Bytes::from(value.to_owned()));
        self.ask(client, Operation::Put { key, value }, None)
    }

    pub(super) fn get(&mut self, client: NodeId, key: &str, at: Option<NodeId>) -> RequestId {
        let key = Bytes::from(key.to_owned());
        self.ask(client, Operation::Get { key }, at)
    }

    /// Returns the outcome of a request, or `None` if it has not completed.
    pub(super) fn outcome(&self, request: RequestId) -> Option<Outcome<Reply>> {
        self.host.events.iter().find_map(|event| match event {
            Event::Replied { id, outcome, .. } if *id == request => Some(outcome.clone()),
            _ => None,
        })
    }

    /// Returns the value that a read returned.
    pub(super) fn value(&self, request: RequestId) -> Option<String> {
        match self.outcome(request) {
            Some(Outcome::Ok(reply)) => {
                let value = reply.value.unwrap_or_default();
                Some(String::from_utf8_lossy(&value).into_owned())
            }
            _ => None,
        }
    }

    /// Cuts or restores the link between two nodes.
    pub(super) fn set_cut(&mut self, one: NodeId, other: NodeId, is_cut: bool) {
        for pair in [(one, other), (other, one)] {
            if is_cut {
                self.cut.insert(pair)
            } else {
                self.cut.remove(&pair)
            };
        }
    }

    fn is_awake(&self, id: NodeId) -> bool {
        self.host.is_up(id) && !self.paused.contains(&id)
    }

    /// Processes the oldest event that can run. Returns `false` if only timers remain.
    fn next(&mut self) -> bool {
        let cut = &self.cut;
        self.host
            .in_flight
            .retain(|message| !cut.contains(&(message.from, message.to)));
        let paused = &self.paused;
        let mut in_flight = self.host.in_flight.iter();
        if let Some(index) = in_flight.position(|message| !paused.contains(&message.to)) {
            self.host.deliver(index);
            return true;
        }
        let syncs = |id: &NodeId| self.is_awake(*id) && !self.host.node(*id).syncs.is_empty();
        let waiting = self.host.ids().find(syncs);
        waiting.is_some_and(|id| self.host.complete_sync(id))
    }

    /// Processes events until only timers remain.
    pub(super) fn rest(&mut self) {
        for _ in 0..100_000 {
            if !self.next() {
                return;
            }
        }
        panic!("it never comes to rest");
    }

    /// Fires the earliest timer of any running node, provided that it is due no later than `by`.
    pub(super) fn next_timer(&mut self, by: Instant) -> bool {
        let host = &self.host;
        let due = |id: NodeId| Some((host.node(id).timers.keys().next()?.due, id));
        let awake = host.ids().filter(|id| self.is_awake(*id));
        let next = awake.filter_map(due).min();
        match next {
            Some((due, id)) if due.as_nanos() <= by.as_nanos() => self.host.fire(id, |_| true),
            _ => false,
        }
    }

    /// Advances time by `span`, processing all events in that period.
    pub(super) fn pass(&mut self, span: Span) {
        let until = self.host.now + span;
        self.rest();
        while self.next_timer(until) {
            self.rest();
        }
        self.host.now = self.host.now.max(until);
    }

    pub(super) fn positions(&self, id: NodeId) -> Positions {
        let process = self.host.node(id).process.as_ref().expect("it is up");
        process.positions().expect("it is a replica")
    }

    pub(super) fn role(&self, id: NodeId) -> Option<Role> {
        let process = self.host.node(id).process.as_ref()?;
        Some(process.status().role)
    }

    /// Returns a copy of a node whose disk can be read without triggering an injected crash.
    fn readable(&self, id: NodeId) -> HostedNode<Node> {
        let mut node = self.host.node(id).clone();
        node.disk.disarm_crash();
        node
    }

    /// Returns the entries in a running replica's log file, whether or not they are durable.
    pub(super) fn log(&self, id: NodeId) -> Vec<Entry> {
        let mut node = self.readable(id);
        let Some(Node::Replica(replica)) = &mut node.process else {
            panic!("{id} is no replica that is up");
        };
        let mut entries = Vec::new();
        let log = &mut replica.log;
        log.walk(&mut node.disk, LogIndex(1), |entry| {
            entries.push(entry);
            ControlFlow::Continue(())
        })
        .expect("a log that can be read");
        entries
    }

    /// Returns the key-value contents of a running replica.
    pub(super) fn contents(&self, id: NodeId) -> Vec<(Bytes, Bytes)> {
        let mut node = self.readable(id);
        let process = node.process.as_mut().expect("it is up");
        process.contents(&mut node.disk).expect("it is a replica")
    }

    /// Cancels the injected crashes on all disks.
    pub(super) fn disarm(&mut self) {
        for id in self.host.ids() {
            self.host.node_mut(id).disk.disarm_crash();
        }
    }

    /// Crashes a node and wipes its disk.
    pub(super) fn replace(&mut self, id: NodeId) {
        self.host.crash(id);
        let now = self.host.now;
        let disk = &mut self.host.node_mut(id).disk;
        disk.begin_handler(now);
        for name in disk.list().expect("a directory") {
            disk.remove(&name).expect("a file");
        }
        disk.sync_dir().expect("a directory");
        self.host.now = disk.now();
    }

    /// Returns whether all replicas are members of the same chain and are idle.
    pub(super) fn is_whole(&self) -> bool {
        let is_in = |id: NodeId| {
            let role = self.role(id);
            role.is_some_and(|role| role != Role::Spare)
        };
        let at_rest = |id: NodeId| {
            let Positions {
                written,
                durable,
                applied,
                ..
            } = self.positions(id);
            (written == durable && durable == applied).then_some(written)
        };
        let epoch = |id: NodeId| match &self.host.node(id).process {
            Some(Node::Replica(replica)) => Some(replica.epoch()),
            _ => None,
        };
        let head = at_rest(NodeId(0));
        self.replicas().all(is_in)
            && self.replicas().all(|id| epoch(id) == epoch(NodeId(0)))
            && head.is_some()
            && self.replicas().all(|id| at_rest(id) == head)
    }

    /// Heals all faults, boots all nodes, and advances time until every replica is in the chain and
    /// idle.
    pub(super) fn settle(&mut self) {
        self.cut.clear();
        self.paused.clear();
        self.disarm();
        for id in self.host.ids() {
            if !self.host.is_up(id) {
                self.host.boot(id);
            }
        }
        // Let the clients time out first, so that no request starts after the check below.
        self.pass(Span::from_millis(1_100));
        for _ in 0..100 {
            if self.is_whole() {
                return;
            }
            self.pass(Span::from_millis(100));
        }
    }
}

/// Returns a one-line description of a message, for the output of golden scripts.
pub(super) fn described(message: &Message) -> String {
    let text = |bytes: &[u8]| bytes.escape_ascii().to_string();
    match message {
        Message::Write(proposal) => {
            let call = proposal.origin.call;
            match &proposal.change {
                Change::Put(key, value) => {
                    format!("put {}={} ({call})", text(&key[1..]), text(value))
                }
                Change::Delete(key) => format!("delete {} ({call})", text(&key[1..])),
                Change::DeleteRange { .. } => unreachable!("no client asks for it"),
            }
        }
        Message::Read { call, key } => format!("get {} ({call})", text(key)),
        Message::WriteOk { call, index } => format!("write-ok entry {index} ({call})"),
        Message::ReadOk {
            call,
            value,
            position,
        } => {
            let value = value.as_ref();
            let value = value.map_or("nothing".to_owned(), |value| text(value));
            format!("get-ok {value} at {position} ({call})")
        }
        Message::Refused { call, reason } => format!("refused {} ({call})", reason.name()),
        Message::Redirect { call, chain } => {
            let epoch = chain.as_ref().map_or(0, |chain| chain.epoch.0);
            format!("redirect: epoch {epoch} ({call})")
        }
        Message::Chain { chain, .. } => {
            let nodes: Vec<String> = chain.members.iter().map(|it| it.node.to_string()).collect();
            format!("chain {}: {}", chain.epoch, nodes.join(" "))
        }
        Message::Join {
            epoch,
            have,
            have_epoch,
            ..
        } => format!("join {epoch}: have {have} of epoch {have_epoch}"),
        Message::Joined {
            epoch,
            end,
            acknowledged,
        } => format!("joined {epoch}: had {end}, acknowledged {acknowledged}"),
        Message::Rewind { end, of, .. } => format!("rewind: epoch {of} ends with {end}"),
        Message::Append {
            epoch,
            entries,
            acknowledged,
        } => format!(
            "append {}..={} (epoch {epoch}), acknowledged {acknowledged}",
            entries.first(),
            entries.last()
        ),
        Message::Heartbeat {
            shipped,
            acknowledged,
            ..
        } => format!("heartbeat shipped {shipped}, acknowledged {acknowledged}"),
        Message::Acknowledged { index, .. } => format!("acknowledged {index}"),
        Message::AppendOk { durable, .. } => format!("append-ok {durable}"),
        Message::AskTail { key, .. } => format!("ask-tail {}", text(key)),
        Message::TailIsAt { acknowledged, .. } => format!("tail-is-at {acknowledged}"),
        Message::AskChain | Message::Report(_) | Message::Invite { .. } => {
            seedbed_sim::Datum::kind(message).0.to_owned()
        }
    }
}
