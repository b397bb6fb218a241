//! A test cluster that runs any protocol on the manually driven host. The replicas are n0, n1 and
//! so on, followed by the clients.

use std::collections::BTreeMap;

use bytes::Bytes;
use seedbed_sim::{CrashPolicy, NodeId, Outcome, Process, RequestId, Span};

use crate::harness::{Event, Harness, InFlight};
use seedbed_base::inspect::Inspect;
use seedbed_base::kv::{Content, Operation, Reply, Request};

pub struct TestCluster<P: Process> {
    pub host: Harness<P>,
    replica_count: u32,
}

impl<P: Process<Request = Request, Reply = Reply> + Inspect> TestCluster<P> {
    /// Boots all nodes and delivers the messages that they send.
    pub fn new(replicas: Vec<P::Config>, clients: Vec<P::Config>, crash: CrashPolicy) -> Self {
        let replica_count = replicas.len() as u32;
        let mut host = Harness::new([replicas, clients].concat(), crash);
        for id in host.ids() {
            host.boot(id);
        }
        host.drain();
        Self {
            host,
            replica_count,
        }
    }

    pub fn client(&self, number: u32) -> NodeId {
        NodeId(self.replica_count + number)
    }

    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + use<P> {
        (0..self.replica_count).map(NodeId)
    }

    pub fn outcome(&self, request: RequestId) -> Option<Outcome<Reply>> {
        self.host.events.iter().find_map(|event| match event {
            Event::Replied { id, outcome, .. } if *id == request => Some(outcome.clone()),
            _ => None,
        })
    }

    /// Drops all in-flight messages to or from `node`.
    pub fn lose_messages_of(&mut self, node: NodeId) {
        let in_flight = &mut self.host.in_flight;
        in_flight.retain(|it| it.from != node && it.to != node);
    }

    /// Advances time by `span`, processing all events in that interval.
    pub fn pass(&mut self, span: Span) {
        self.pass_but(span, |_| false);
    }

    /// Advances time by `span`, dropping the messages for which `is_lost` returns true.
    pub fn pass_but(&mut self, span: Span, is_lost: impl Fn(&InFlight<P>) -> bool) {
        let until = self.host.now + span;
        self.host.drain_dropping(&is_lost);
        loop {
            let due = |id: NodeId| Some((self.host.node(id).timers.keys().next()?.due, id));
            match self.host.ids().filter_map(due).min() {
                Some((due, id)) if due.as_nanos() <= until.as_nanos() => {
                    self.host.fire(id, |_| true);
                    self.host.drain_dropping(&is_lost);
                }
                _ => break,
            }
        }
        self.host.now = self.host.now.max(until);
    }

    /// Boots all nodes that are down, and advances time until all messages are delivered and all
    /// repairs are complete.
    pub fn settle(&mut self) {
        for id in self.host.ids() {
            self.host.node_mut(id).disk.disarm_crash();
            if !self.host.is_up(id) {
                self.host.boot(id);
            }
        }
        self.pass(Span::from_secs(10));
    }

    /// Returns the contents of a replica, by key.
    pub fn contents(&self, id: NodeId) -> BTreeMap<Bytes, Content> {
        let mut node = self.host.node(id).clone();
        node.disk.disarm_crash();
        let process = node.process.as_mut().expect("it is up");
        let contents = process.contents(&mut node.disk);
        let contents = contents.expect("it is a replica").into_iter();
        contents
            .map(|(key, value)| (key, Content::from_bytes(&value)))
            .collect()
    }

    pub fn notes(&self) -> impl Iterator<Item = &P::Note> {
        self.host.events.iter().filter_map(|event| match event {
            Event::Noted { note, .. } => Some(note),
            _ => None,
        })
    }

    pub fn sent(&self) -> impl Iterator<Item = &P::Message> {
        self.host.events.iter().filter_map(|event| match event {
            Event::Sent { message, .. } => Some(message),
            _ => None,
        })
    }
}

pub fn put(key: &str, value: &str) -> Operation {
    Operation::Put {
        key: Bytes::from(key.to_owned()),
        value: Bytes::from(value.to_owned()),
    }
}

pub fn get(key: &str) -> Operation {
    Operation::Get {
        key: Bytes::from(key.to_owned()),
    }
}

pub fn delete(key: &str) -> Operation {
    Operation::Delete {
        key: Bytes::from(key.to_owned()),
    }
}

/// Returns the values in `content` as strings.
pub fn texts(content: Option<&Content>) -> Vec<String> {
    let all = match content {
        None => Vec::new(),
        Some(Content::Value(value)) => vec![value.clone()],
        Some(Content::Siblings(values) | Content::Elements(values)) => values.clone(),
        Some(Content::Number(number)) => vec![number.to_string().into()],
    };
    let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
    all.iter().map(text).collect()
}
