//! The requests of a leaderless cluster: who was asked, who answered what, and what became of replicas that were behind.
//!
//! Requests are followed through their messages, also after their coordinator has crashed or stopped waiting. Only what never crosses the
//! network is read from the coordinator, right after its handler: the level, and its answer to itself.
//!
//! An answer is *stale* if it lacks a version that another answer has, or that an earlier request had already written or returned.
//!
//! The log keeps the open requests, the latest ones, and the first and latest notable ones. It counts the others.

mod cells;
mod coordinators;
mod messages;
mod request;
mod table;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_protocols::kv::Operation;
use seedbed_protocols::replication::leaderless::{Node, Record, ring_position};
use seedbed_protocols::replication::log::Call;
use seedbed_sim::{EventId, Instant, NodeId};

use self::messages::number_of;
use self::request::{CatchUp, Request, RequestResult};
use super::{ring, versions};
use crate::cluster::recorder::{Observed, Recorder, RunState, Step};
use crate::families::recorders::writes;
use crate::view::ProtocolSection;

/// How many of the latest finished requests are kept. A run with no more than these is shown whole.
const RECENT_MAX: usize = 24;

/// How many older notable requests are kept: half of them the first of the run, and half the latest.
const NOTABLE_MAX: usize = 12;

/// Identifies a request in the log. Later requests have higher ones.
type RequestId = u64;

type State<'a> = RunState<'a, Node>;

/// See the [module](self).
#[derive(Clone, Default)]
pub(in crate::families) struct QuorumLog {
    requests: BTreeMap<RequestId, Arc<Request>>,
    by_key: BTreeSet<(Bytes, RequestId)>,
    /// By coordinator and the number that its messages carry.
    by_number: BTreeMap<(NodeId, u64), RequestId>,
    /// The open requests of each coordinator, by number.
    open: BTreeMap<NodeId, BTreeMap<u64, RequestId>>,
    /// The open requests that can change without a message, because their coordinator's own disk has yet to answer.
    awaiting_disk: BTreeSet<(NodeId, u64)>,
    /// The number of each coordinator's latest request in this life.
    latest_numbers: BTreeMap<NodeId, u64>,
    /// Finished requests with their numbers, oldest first.
    recent: VecDeque<(RequestId, u64)>,
    notable: Vec<(RequestId, u64)>,
    /// The requests that are no longer kept.
    dropped: Counts,
    /// Calls that clients have sent to a coordinator, and still wait for.
    calls: BTreeMap<(NodeId, Call), SentCall>,
    /// Messages of requests that are on their way.
    in_flight: BTreeMap<EventId, InFlight>,
    /// The newest record of each key that a request has written or returned.
    newest: imbl::OrdMap<Bytes, Record>,
    next_id: RequestId,
    highlights: Vec<(&'static str, String)>,
}

#[derive(Clone)]
struct SentCall {
    at: Instant,
    operation: Operation,
    /// Whether a coordinator has received it.
    is_received: bool,
}

#[derive(Clone, Copy)]
struct InFlight {
    request: RequestId,
    replica: NodeId,
    is_answer: bool,
}

#[derive(Clone, Copy, Default)]
struct Counts {
    reads: u64,
    writes: u64,
    stale: u64,
    repaired: u64,
    failed: u64,
    hinted: u64,
}

impl Counts {
    fn add(&mut self, request: &Request) {
        self.reads += u64::from(request.is_read);
        self.writes += u64::from(!request.is_read);
        self.stale += u64::from(request.has_stale_answer());
        self.repaired += u64::from(request.has_repair());
        self.failed += u64::from(request.has_failed());
        self.hinted += u64::from(request.has_hint());
    }
}

impl Recorder<Node> for QuorumLog {
    fn record(&mut self, step: &Step<'_, Node>, state: &State<'_>) -> Vec<(&'static str, String)> {
        // An answer may meet a level, and a request must be known before its messages are: hence this order.
        let mut numbers = Vec::new();
        for event in step.events {
            match event {
                Observed::Delivered { from, to, message } => {
                    numbers.extend(self.on_delivered(*from, *to, message, state));
                }
                Observed::Sent { message, .. } => numbers.extend(number_of(message)),
                _ => {}
            }
        }
        for node in step.nodes {
            self.follow(*node, &numbers, state);
        }
        for event in step.events {
            match event {
                Observed::Sent {
                    send,
                    from,
                    to,
                    message,
                } => self.on_sent(*send, [*from, *to], message, state),
                Observed::Lost { send, reason } => self.on_lost(*send, *reason),
                Observed::Noted { node, note } => self.on_note(*node, note, state),
                Observed::Delivered { .. } => {}
            }
        }
        std::mem::take(&mut self.highlights)
    }

    fn sections(&self, state: &State<'_>, key: &str) -> Vec<ProtocolSection> {
        let mut nodes = state
            .scenario
            .node_ids()
            .filter_map(|node| state.process(node))
            .peekable();
        let Some(&first) = nodes.peek() else {
            return Vec::new();
        };
        // Each cluster has a ring of its own. The replicas that a node names tell its cluster from the others.
        let mut clusters: Vec<&Node> = Vec::new();
        for node in nodes
            .filter(|_| table::has_cluster_per_site(state))
            .chain([first])
        {
            let site = |node: &Node| state.scenario.site(node.replicas_at(0)[0]);
            if clusters.iter().all(|it| site(it) != site(node)) {
                clusters.push(node);
            }
        }
        let replicas_at = |position| {
            clusters
                .iter()
                .map(|it| it.replicas_at(position))
                .collect::<Vec<_>>()
        };
        let replicas_of = |key: &[u8]| replicas_at(ring_position(key)).concat();
        let sizes = first.quorum_sizes(key.as_bytes());
        let writes = writes::recent_writes(state.history, key);
        let mut sections = versions::sections(state, key, &writes, &replicas_of);
        let mut quorums = table::section(self, &sizes, state);
        // A single copy has no quorum to speak of.
        let has_quorums = sizes.replicas.len() > 1;
        quorums.is_reported &= has_quorums;
        sections.insert(if has_quorums { 0 } else { sections.len() }, quorums);
        let key = (!key.is_empty()).then(|| (key, ring_position(key.as_bytes())));
        sections.push(ring::chart(state, key, &replicas_at).into());
        sections
    }

    fn fork(&self) -> Box<dyn Recorder<Node>> {
        Box::new(self.clone())
    }
}

impl QuorumLog {
    fn request_mut(&mut self, id: RequestId) -> Option<&mut Request> {
        self.requests.get_mut(&id).map(Arc::make_mut)
    }

    /// A request for a client's call, of which nothing else is known yet.
    fn request_of(&mut self, call: (NodeId, Call), key: &Bytes, state: &State<'_>) -> Request {
        let mut sent = self.calls.get_mut(&call);
        let is_retry = sent
            .as_mut()
            .is_some_and(|it| std::mem::replace(&mut it.is_received, true));
        let operation = sent.as_ref().map(|it| it.operation.clone());
        Request {
            at: sent.filter(|_| !is_retry).map_or(state.now, |it| it.at),
            began_at: state.now,
            caller: call.0,
            coordinator: None,
            key: key.clone(),
            is_read: operation.as_ref().is_some_and(Operation::is_read),
            operation,
            level: None,
            replicas: Vec::new(),
            record: None,
            expected: None,
            responses: Vec::new(),
            hints: Vec::new(),
            is_met: false,
            result: RequestResult::Waiting,
            is_over: false,
        }
    }

    fn insert(&mut self, request: Request) -> RequestId {
        self.next_id += 1;
        self.by_key.insert((request.key.clone(), self.next_id));
        self.requests.insert(self.next_id, Arc::new(request));
        self.next_id
    }

    fn compare_answers(&mut self, id: RequestId, state: &State<'_>) {
        let Some(request) = self.request_mut(id).filter(|it| it.is_read) else {
            return;
        };
        let is_first = !request.has_stale_answer();
        if let Some(stale) = request.find_stale_answers().filter(|_| is_first).cloned() {
            let summary = cells::stale_answer(request, &stale, state);
            self.highlights.push(("stale answer", summary));
        }
    }

    /// A node has received a record, which may be what it lacked in earlier requests.
    fn catch_up(
        &mut self,
        node: NodeId,
        key: &Bytes,
        record: &Record,
        how: CatchUp,
        state: &State<'_>,
    ) {
        let of_key = self
            .by_key
            .range((key.clone(), 0)..=(key.clone(), RequestId::MAX));
        let mut is_news = false;
        for (_, id) in of_key {
            let request = self.requests.get_mut(id).expect("the index matches");
            // A write that arrives, however late, is answered. Later writes replace a missed one rather than deliver it.
            if (request.is_read || how != CatchUp::Write) && request.is_caught_up_by(node, record) {
                let response = Arc::make_mut(request)
                    .response_mut(node)
                    .expect("it was asked");
                response.caught_up = Some((how, state.now));
                is_news = true;
            }
        }
        if is_news && how != CatchUp::Write {
            self.highlights
                .push(("repair", cells::repair(node, key, record, how, state)));
        }
    }

    /// A request is over. `failure` is its result unless it has succeeded.
    fn finish(&mut self, id: RequestId, number: u64, failure: RequestResult, state: &State<'_>) {
        let request = self.request_mut(id).expect("open requests are kept");
        request.is_over = true;
        let coordinator = request.coordinator;
        if request.result == RequestResult::Waiting {
            request.result = failure;
            let summary = cells::failure(request, state);
            self.highlights.push(("failed request", summary));
        }
        if let Some(coordinator) = coordinator {
            self.awaiting_disk.remove(&(coordinator, number));
        }
        self.recent.push_back((id, number));
        self.drop_oldest();
    }

    /// Counts and forgets a finished request if too many are kept.
    fn drop_oldest(&mut self) {
        if self.recent.len() <= RECENT_MAX {
            return;
        }
        let mut oldest = self.recent.pop_front().expect("there are too many");
        if self.requests[&oldest.0].is_notable() {
            self.notable.push(oldest);
            if self.notable.len() <= NOTABLE_MAX {
                return;
            }
            oldest = self.notable.remove(NOTABLE_MAX / 2);
        }
        let (id, number) = oldest;
        let request = self.requests.remove(&id).expect("it was kept");
        self.dropped.add(&request);
        self.by_key.remove(&(request.key.clone(), id));
        if let Some(coordinator) = request.coordinator {
            self.by_number.remove(&(coordinator, number));
        }
        // Messages are sent roughly in the order of their requests, so this bounds the map.
        while self
            .in_flight
            .first_key_value()
            .is_some_and(|it| !self.is_recent(it.1.request))
        {
            self.in_flight.pop_first();
        }
    }

    /// Whether a request is open or among the latest.
    fn is_recent(&self, id: RequestId) -> bool {
        self.requests.contains_key(&id) && self.notable.iter().all(|it| it.0 != id)
    }
}
