//! The requests of a leaderless cluster: who was asked, who answered what, and what became of replicas that were behind.
//!
//! Requests are followed through their messages, also after their coordinator has crashed or stopped waiting. Only what never crosses the
//! network is read from the coordinator, right after its handler: the level, and its answer to itself.
//!
//! An answer is *stale* if it lacks a version that another answer has, or that an earlier request had already written or returned.
//!
//! The log keeps the open requests, the latest ones, and the first and latest notable ones. It counts the others.

mod request;
mod table;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_protocols::kv::Operation;
use seedbed_protocols::replication::leaderless::{
    Message, Node, Note, Record, RequestProgress, ring_position,
};
use seedbed_protocols::replication::log::Call;
use seedbed_sim::{DropReason, EventId, Instant, NodeId, Reason};

use self::request::{CatchUp, Hint, Obstacle, Request, RequestResult, Response};
use crate::session::sections::recorder::{Observed, Recorder, RunState, Step};
use crate::session::sections::{ring, versions};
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
            .filter_map(state.process)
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
        let writes = versions::recent_writes(state.history, key);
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

/// The number of the request that a message belongs to.
fn number_of(message: &Message) -> Option<u64> {
    match message {
        Message::Fetch { request, .. }
        | Message::FetchDigest { request, .. }
        | Message::Store { request, .. }
        | Message::Fetched { request, .. }
        | Message::Digest { request, .. }
        | Message::Stored { request } => Some(*request).filter(|it| *it != 0),
        _ => None,
    }
}

impl QuorumLog {
    fn request_mut(&mut self, id: RequestId) -> Option<&mut Request> {
        self.requests.get_mut(&id).map(Arc::make_mut)
    }

    /// Returns the number of the request that the message answers.
    fn on_delivered(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &Message,
        state: &State<'_>,
    ) -> Option<u64> {
        match message {
            Message::Store {
                request,
                key,
                record,
                hint_for: None,
                ..
            } => {
                let id = self.by_number.get(&(from, *request)).copied();
                let is_repair = *request == 0 || id.is_some_and(|it| self.requests[&it].is_read);
                let how = if is_repair {
                    CatchUp::ReadRepair
                } else {
                    CatchUp::Write
                };
                self.catch_up(to, key, record, how, state);
            }
            // Its client may have had its answer from another coordinator already.
            Message::Coordinate(_) => self.note_call(message, state),
            Message::HandOver { key, record } => {
                self.catch_up(to, key, record, CatchUp::Hint, state)
            }
            Message::Records { records, .. } => {
                for (key, record) in records.iter() {
                    self.catch_up(to, key, record, CatchUp::AntiEntropy, state);
                }
            }
            Message::Done { call, .. } | Message::Failed { call, .. } => {
                drop(self.calls.remove(&(to, *call)))
            }
            Message::Fetched {
                request: number, ..
            }
            | Message::Digest {
                request: number, ..
            }
            | Message::Stored { request: number } => {
                let id = *self.by_number.get(&(to, *number))?;
                let request = self.request_mut(id)?;
                // A read's blocking repair is acknowledged like a write.
                if request.is_read == matches!(message, Message::Stored { .. }) {
                    return Some(*number);
                }
                let response = request.answer(from, state.now)?;
                match message {
                    Message::Fetched { record, .. } => {
                        response.digest_differed |=
                            response.digest.is_some() && response.answered_at < Some(state.now);
                        (response.record, response.answered_at) =
                            (Some(record.clone()), Some(state.now));
                    }
                    Message::Digest { digest, .. } => response.digest = Some(*digest),
                    _ => {}
                }
                self.compare_answers(id, state);
                return Some(*number);
            }
            _ => {}
        }
        None
    }

    /// Reads a node's new and finished requests, and those that the step may have changed.
    fn follow(&mut self, node: NodeId, numbers: &[u64], state: &State<'_>) {
        let Some(process) = (state.process)(node) else {
            self.latest_numbers.remove(&node);
            self.calls.retain(|(client, _), _| *client != node);
            for (number, id) in self.open.remove(&node).unwrap_or_default() {
                self.finish(id, number, RequestResult::CoordinatorCrashed, state);
            }
            return;
        };
        let latest = self.latest_numbers.get(&node).copied().unwrap_or(0);
        let mut open_count = 0;
        for progress in process.requests() {
            let number = progress.number();
            open_count += usize::from(!progress.is_over());
            if number > latest {
                self.begin(node, progress, state);
            } else if !progress.is_over()
                && !numbers.contains(&number)
                && !self.awaiting_disk.contains(&(node, number))
            {
                continue;
            }
            if let Some(id) = self.open.get(&node).and_then(|it| it.get(&number)) {
                self.update(*id, node, progress, state);
            }
        }
        // A client can finish more requests in one step than it remembers.
        if let Some(open) = self.open.get_mut(&node).filter(|it| it.len() > open_count) {
            let mut gone = std::mem::take(open);
            for progress in process.requests() {
                open.extend(gone.remove_entry(&progress.number()));
            }
            for (number, id) in gone {
                self.finish(id, number, RequestResult::TimedOut, state);
            }
        }
    }

    fn begin(&mut self, node: NodeId, progress: RequestProgress<'_>, state: &State<'_>) {
        let (key, written) = (progress.key(), progress.written());
        let request = Request {
            coordinator: Some(node),
            is_read: written.is_none(),
            level: Some((progress.needed(), progress.level())),
            replicas: progress.replicas(),
            record: written.cloned(),
            expected: self.newest.get(key).filter(|_| written.is_none()).cloned(),
            ..self.request_of(progress.caller(), key, state)
        };
        if let Some(record) = written.filter(|_| request.replicas.contains(&node)) {
            self.catch_up(node, key, record, CatchUp::Write, state);
        }
        let (id, number) = (self.insert(request), progress.number());
        self.by_number.insert((node, number), id);
        self.open.entry(node).or_default().insert(number, id);
        let latest = self.latest_numbers.entry(node).or_default();
        *latest = number.max(*latest);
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

    fn update(
        &mut self,
        id: RequestId,
        node: NodeId,
        progress: RequestProgress<'_>,
        state: &State<'_>,
    ) {
        let request = self.request_mut(id).expect("open requests are kept");
        let mut is_repaired_here = false;
        for asked in progress.asked() {
            let is_known = |it: &Response| (it.node, it.replica) == (asked.node, asked.replica);
            if !request.responses.iter().any(is_known) {
                request
                    .responses
                    .push(Response::new(asked.node, asked.replica));
            }
            if !request.replicas.contains(&asked.replica) {
                request.replicas.push(asked.replica);
            }
            if asked.node == node
                && asked.has_answered
                && let Some(response) = request.answer(node, state.now)
            {
                response.record = response.record.take().or(asked.record.cloned());
                is_repaired_here = asked.has_stored && progress.written().is_none();
            }
        }
        request.is_met = progress.is_met();
        let key = request.key.clone();
        if progress.has_succeeded() && request.result == RequestResult::Waiting {
            request.result = RequestResult::Succeeded;
            let record = request
                .record
                .get_or_insert_with(|| progress.result())
                .clone();
            if self.newest.get(&key).is_none_or(|it| !it.includes(&record)) {
                self.newest.insert(key.clone(), record);
            }
        }
        self.compare_answers(id, state);
        let is_repairing = progress.is_met() && !progress.has_succeeded();
        if is_repairing
            || progress
                .asked()
                .any(|it| it.node == node && !it.has_answered)
        {
            self.awaiting_disk.insert((node, progress.number()));
        } else {
            self.awaiting_disk.remove(&(node, progress.number()));
        }
        if is_repaired_here {
            self.catch_up(node, &key, &progress.result(), CatchUp::ReadRepair, state);
        }
        if progress.is_over() {
            self.open
                .entry(node)
                .or_default()
                .remove(&progress.number());
            self.finish(id, progress.number(), RequestResult::TimedOut, state);
        }
    }

    fn compare_answers(&mut self, id: RequestId, state: &State<'_>) {
        let Some(request) = self.request_mut(id).filter(|it| it.is_read) else {
            return;
        };
        let is_first = !request.has_stale_answer();
        if let Some(stale) = request.find_stale_answers().filter(|_| is_first).cloned() {
            let summary = table::stale_answer(request, &stale, state);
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
                .push(("repair", table::repair(node, key, record, how, state)));
        }
    }

    /// A request is over. `failure` is its result unless it has succeeded.
    fn finish(&mut self, id: RequestId, number: u64, failure: RequestResult, state: &State<'_>) {
        let request = self.request_mut(id).expect("open requests are kept");
        request.is_over = true;
        let coordinator = request.coordinator;
        if request.result == RequestResult::Waiting {
            request.result = failure;
            let summary = table::failure(request, state);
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

    fn on_sent(
        &mut self,
        send: EventId,
        [from, to]: [NodeId; 2],
        message: &Message,
        state: &State<'_>,
    ) {
        match message {
            Message::Coordinate(_) => self.note_call(message, state),
            Message::Failed {
                call,
                reason: reason @ (Reason::Unavailable | Reason::Refused),
            } => {
                self.end_unasked(
                    (to, *call),
                    Some(from),
                    RequestResult::Refused(*reason),
                    state,
                );
            }
            _ => {}
        }
        let is_answer = matches!(
            message,
            Message::Fetched { .. } | Message::Digest { .. } | Message::Stored { .. }
        );
        let (coordinator, replica) = if is_answer { (to, from) } else { (from, to) };
        let id = number_of(message).and_then(|it| self.by_number.get(&(coordinator, it)));
        let Some(&request) = id else {
            return;
        };
        self.in_flight.insert(
            send,
            InFlight {
                request,
                replica,
                is_answer,
            },
        );
        // A connection keeps a message until a cut or a pause is over, so no loss is ever recorded.
        if (state.is_cut)(from, to) {
            self.on_lost(send, DropReason::Cut);
        } else if !is_answer && (state.is_paused)(to) {
            self.obstruct(request, replica, Obstacle::Paused);
        }
    }

    /// Notes the call that a message to a coordinator carries.
    fn note_call(&mut self, message: &Message, state: &State<'_>) {
        let Message::Coordinate(request) = message else {
            return;
        };
        self.calls
            .entry((request.client, request.call))
            .or_insert_with(|| SentCall {
                at: state.now,
                operation: request.operation.clone(),
                is_received: false,
            });
    }

    fn on_lost(&mut self, send: EventId, reason: DropReason) {
        let Some(InFlight {
            request,
            replica,
            is_answer,
        }) = self.in_flight.remove(&send)
        else {
            return;
        };
        let obstacle = match reason {
            _ if is_answer => Obstacle::AnswerLost,
            DropReason::ReceiverDown | DropReason::ConnectionReset | DropReason::Unhandled => {
                Obstacle::Down
            }
            other => Obstacle::RequestLost(other),
        };
        self.obstruct(request, replica, obstacle);
    }

    fn obstruct(&mut self, id: RequestId, node: NodeId, obstacle: Obstacle) {
        let response = self.request_mut(id).and_then(|it| it.response_mut(node));
        if let Some(response) = response.filter(|it| it.answered_at.is_none()) {
            response.obstacle = Some(obstacle);
        }
    }

    /// A call has ended for which no replica was asked.
    fn end_unasked(
        &mut self,
        call: (NodeId, Call),
        coordinator: Option<NodeId>,
        result: RequestResult,
        state: &State<'_>,
    ) {
        let Some(key) = self.calls.get(&call).map(|it| it.operation.key().clone()) else {
            return;
        };
        let node = (state.process)(coordinator.unwrap_or(call.0));
        let replicas = node.map_or(Vec::new(), |it| {
            it.replicas_at(ring_position(&key)).to_vec()
        });
        let down = |it: &NodeId| Response {
            obstacle: Some(Obstacle::Down),
            ..Response::new(*it, *it)
        };
        let request = Request {
            coordinator,
            responses: replicas
                .iter()
                .filter(|it| (state.process)(**it).is_none())
                .map(down)
                .collect(),
            replicas,
            ..self.request_of(call, &key, state)
        };
        let id = self.insert(request);
        self.finish(id, 0, result, state);
    }

    fn on_note(&mut self, node: NodeId, note: &Note, state: &State<'_>) {
        match note {
            Note::GaveUp { call } => {
                if self
                    .calls
                    .get(&(node, *call))
                    .is_some_and(|it| !it.is_received)
                {
                    self.end_unasked((node, *call), None, RequestResult::NoCoordinator, state);
                }
                self.calls.remove(&(node, *call));
            }
            // A coordinator repairs itself without a message.
            Note::Repaired { replica, key } if *replica == node => {
                let finished = (state.process)(node).into_iter().flat_map(Node::requests);
                let read = finished
                    .filter(|it| it.is_over() && it.key() == key && it.written().is_none())
                    .last();
                if let Some(read) = read {
                    self.catch_up(node, key, &read.result(), CatchUp::ReadRepair, state);
                }
            }
            Note::Hinted { replica, key } | Note::RefusedHint { replica, key } => {
                let hint = Hint {
                    replica: *replica,
                    holder: node,
                    is_kept: matches!(note, Note::Hinted { .. }),
                };
                let is_for = |request: &Request| {
                    let is_missed = request
                        .responses
                        .iter()
                        .any(|it| it.node == *replica && it.answered_at.is_none());
                    let is_asked = request
                        .responses
                        .iter()
                        .any(|it| (it.node, it.replica) == (node, *replica));
                    let is_holder = is_asked
                        || request.coordinator == Some(node) && request.is_over && is_missed;
                    !request.is_read
                        && is_holder
                        && request.hints.iter().all(|it| it.replica != *replica)
                };
                let of_key = self
                    .by_key
                    .range((key.clone(), 0)..=(key.clone(), RequestId::MAX));
                let id = of_key
                    .rev()
                    .map(|it| it.1)
                    .find(|it| is_for(&self.requests[it]));
                if let Some(request) = id.and_then(|it| self.request_mut(it)) {
                    request.hints.push(hint);
                }
            }
            _ => {}
        }
    }
}
