//! The simulated world of nodes, their network, and their clocks and disks, all determined by one
//! seed.
//!
//! A [`World`] repeatedly takes the next event from a queue ordered by (instant, sequence), runs
//! its handler, and adds the `Order`s that the handler issued to the queue. It does nothing else:
//!
//! ```text
//!            ┌────────────── queue of (instant, sequence) ◄─────────────┐
//!            ▼                                                          │
//!   message · timer wake · sync done · request · boot                   │
//!            │ node free?                                               │
//!            ├─ no ──► inbox (bounded) ──► ready ─┐                     │
//!            └─ yes ──────────────────────────────┴─► handler ─► orders ┘
//!                                                        │
//!                                                        └─► trace, digest, observer
//! ```
//!
//! - **A node handles one event at a time.** A handler spans virtual time, consisting of its
//!   service time, the time that it spends and the time taken by its disk. Events that arrive
//!   meanwhile wait in the inbox. Orders take effect at the instant with which they are stamped.
//! - **A crash cancels everything that has not happened yet.** Messages, replies and notes stamped
//!   after the crash are never sent. Timers, the inbox and memory are lost, and the disk keeps its
//!   durable data. The node's open requests end as [`Outcome::Info`]. A process that halts is
//!   treated as a crash of its node.
//! - **Forking is cloning.** Two clones of a world behave identically if they receive the same
//!   inputs.
//! - **Random samples are independent.** A message's fate is sampled from its path (see
//!   [`fate`](crate::fate)).
//!
//! The model has several simplifications. A pause takes effect between handlers, never within one.
//! The link faults that affect a message are determined when the sending handler begins, rather
//! than when the message leaves. They are also re-evaluated if a cut occurs while the message is in
//! flight. A lost message, however, is subject to the link's state [when it is
//! retransmitted](repeats). A restarted node boots immediately, and a node's messages to itself
//! take no time.

mod changes;
mod closing;
mod effects;
mod faults;
mod handler;
mod node;

mod power;
mod queue;
mod repeats;
mod resent;
mod timers;
mod transmit;

use std::sync::Arc;

pub use changes::MessageAction;
pub use effects::Effects;
pub use node::{NodeSpec, Sent};

use crate::clock::NodeClock;
use crate::network::{Network, NetworkSpec};
use crate::random::{Fates, PathKey};
use crate::schedule::{MessageSent, Schedule, ScheduledMessage};
use crate::trace::{DropReason, Record, RecordKind, Trace, TraceLevel, stable_hash};
use crate::{
    ChunkedVec, Clocks, Datum, DiskTimes, EventId, FateChooser, Fault, FaultId, Incarnation,
    Instant, Kind, NodeId, Observer, Order, Outcome, Process, RequestId, Seed, SimDisk, Stream,
    Switched, SyncTicket, TimerHandle,
};
use handler::HandlerCounts;
use node::{Item, Node, Work};
use power::PowerOrder;
use queue::Queue;
use repeats::Lost;
use timers::Timers;
use transmit::Envelope;

/// The number of events at a single instant after which the world reports that time has stopped
/// advancing.
const EVENTS_AT_ONE_INSTANT_MAX: u64 = 1_000_000;

/// The specification of a world.
#[derive(Clone, Debug)]
pub struct WorldSpec<P: Process> {
    /// The world's nodes. A node's [`NodeId`] is its index in this list.
    pub nodes: Vec<NodeSpec<P>>,
    /// The links between the nodes.
    pub network: NetworkSpec,
    /// The level of detail at which the run is recorded.
    pub trace: TraceLevel,
}

/// The reason why a world stopped running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// No events remain.
    OutOfEvents,
    /// The next event is later than the requested instant.
    OutOfTime,
    /// Time has stopped advancing, because a million events happened at one instant.
    TimeStandsStill,
}

/// The running state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeState {
    /// The node is running.
    Up,
    /// The node is about to boot.
    Starting,
    /// The node has crashed or halted.
    Down,
    /// The node is paused.
    Paused,
    /// The node has left the cluster or has not joined it yet.
    Absent,
}

/// A fault that is currently in effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActiveFault {
    /// The identifier used to lift the fault.
    pub id: FaultId,
    /// The description of the fault.
    pub fault: Fault,
    /// The time at which the fault was injected.
    pub since: Instant,
    /// Whether the trigger has fired, if the fault is a crash that waits for a trigger.
    pub triggered: bool,
    /// The origin and duration of a crash that a node caused with a power switch, or `None` if the
    /// fault was injected externally.
    pub switched: Option<Switched>,
}

/// The reason why a fault cannot be injected or lifted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FaultError {
    /// The world has no such node.
    #[error("there is no node {0}; the world has {1}")]
    NoSuchNode(NodeId, usize),
    /// The fault is not active, because it was already lifted or never injected.
    #[error("{0} is not active")]
    NotActive(FaultId),
    /// The disk operation number is zero, but operations are counted from 1.
    #[error("disk operations are counted from 1")]
    OperationZero,
    /// The drift would make a clock stop or run backwards.
    #[error("a drift of {0} ppm would stop the clock or turn it back; it must be above -1,000,000")]
    DriftTooSlow(i64),
    /// The probability, in parts per million, is greater than one million.
    #[error("a probability of {0} per million is above 100 %")]
    ChanceTooHigh(u32),
    /// The rate is zero. Use a cut instead, which specifies what happens to messages.
    #[error("a rate of 0 bytes a second carries nothing; cut the link instead")]
    RateZero,
    /// The message or note number is zero, but they are counted from 1.
    #[error("messages and notes are counted from 1")]
    NumberZero,
    /// The service time multiplier is zero, so it would not slow the node down.
    #[error("a node's service time can't be multiplied by 0")]
    FactorZero,
    /// The strobe interval is zero, which would make a clock jump infinitely often.
    #[error("the interval between a clock's jumps must be above zero")]
    StrobeZero,
    /// The partition's shape needs more nodes than the world has.
    #[error("this partition needs at least {0} nodes, but there are {1}")]
    TooFewNodes(usize, usize),
    /// The partition would isolate either no nodes or all of them.
    #[error("a partition must separate some nodes from the rest, but this one chooses {0} of {1}")]
    ChosenNone(usize, usize),
}

/// A message that is in flight or held by a cut.
#[derive(Clone, Copy, Debug)]
pub struct MessageInFlight<'a, P: Process> {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The message itself.
    pub message: &'a P::Message,
    /// The time at which the message left or will leave.
    pub left_at: Instant,
    /// The expected arrival time, or [`Instant::NEVER`] while a cut holds the message.
    pub arrives_at: Instant,
    /// The event in which the message was sent.
    pub sent_by: EventId,
}

/// An event in the world's queue.
#[derive(Clone, Debug)]
enum Pending<P: Process> {
    Boot(NodeId),
    Message(Envelope<P>),
    Request {
        node: NodeId,
        id: RequestId,
        /// The request is boxed to keep this enum small, since every event is copied.
        request: Box<P::Request>,
        path: PathKey,
        cause: EventId,
    },
    Wake(NodeId),
    Ready(NodeId),
    Synced {
        node: NodeId,
        ticket: SyncTicket,
        path: PathKey,
        cause: EventId,
    },
    Reply {
        node: NodeId,
        id: RequestId,
        outcome: Outcome<P::Reply>,
        cause: EventId,
    },
    Note {
        node: NodeId,
        note: P::Note,
        cause: EventId,
    },
    Power(PowerOrder),
    PowerReturns {
        node: NodeId,
        cause: EventId,
    },
}

/// A simulated world. See the [module](self) documentation.
#[derive(Clone, Debug)]
pub struct World<P: Process> {
    seed: Seed,
    fates: Fates,
    now: Instant,
    events_at_this_instant: u64,
    queue: Queue<Pending<P>>,
    nodes: Vec<Node<P>>,
    network: Network,
    trace: Trace,
    faults: Vec<ActiveFault>,
    /// The number of active faults that affect links. If it is zero, sending a message need not
    /// examine the faults.
    link_faults: usize,
    fault_count: u32,
    /// The number of externally injected faults. A fault's random samples are keyed by this number,
    /// so faults that nodes cause do not affect those samples.
    faults_from_outside: u32,
    effects: Effects,
    held: Vec<Envelope<P>>,
    /// The messages that connections are retransmitting.
    lost: Vec<Lost>,
    /// The schedule, boxed so that a world without one pays only for a pointer.
    schedule: Option<Box<Schedule>>,
    request_count: u64,
    // These buffers are emptied after each handler and reused to avoid allocations.
    orders: Vec<Order<P>>,
    syncs: Vec<(SyncTicket, Instant)>,
    due: Vec<TimerHandle>,
    counts: HandlerCounts,
}

impl<P: Process> World<P> {
    /// Creates a world at time zero. All nodes boot at that instant, in order, once the world runs.
    ///
    /// # Panics
    /// Panics if two nodes have the same name, because they would share a random stream.
    pub fn new(seed: Seed, spec: WorldSpec<P>) -> Self {
        let mut names: Vec<&str> = spec.nodes.iter().map(|node| node.name.as_str()).collect();
        names.sort_unstable();
        assert!(
            names.windows(2).all(|pair| pair[0] != pair[1]),
            "two nodes have one name: {names:?}"
        );
        let mut queue = Queue::new();
        for index in 0..spec.nodes.len() {
            queue.push(Instant::ZERO, Pending::Boot(NodeId(index as u32)));
        }
        let node_count = spec.nodes.len();
        Self {
            seed,
            fates: Fates::new(seed),
            now: Instant::ZERO,
            events_at_this_instant: 0,
            queue,
            nodes: spec
                .nodes
                .into_iter()
                .map(|node| new_node(seed, node))
                .collect(),
            network: Network::new(spec.network, node_count),
            trace: Trace::new(spec.trace),
            faults: Vec::new(),
            link_faults: 0,
            fault_count: 0,
            faults_from_outside: 0,
            effects: Effects::default(),
            held: Vec::new(),
            lost: Vec::new(),
            schedule: None,
            request_count: 0,
            orders: Vec::new(),
            syncs: Vec::new(),
            due: Vec::new(),
            counts: HandlerCounts::new(node_count),
        }
    }

    /// Returns the current virtual time.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Returns the time of the next queued event, or `None` if there is none. The event may turn
    /// out to have no effect, as with a cancelled timer.
    pub fn next_event_at(&self) -> Option<Instant> {
        self.queue.next_at()
    }

    /// Runs until the next event that produces a trace record. Returns `false` if no such event
    /// occurs by `until`. In that case, the only events consumed are those that have no effect.
    pub fn step(&mut self, until: Instant, observer: &mut impl Observer<P>) -> bool {
        let before = self.trace.count();
        while self.trace.count() == before {
            if !self.step_once(until, observer) {
                return false;
            }
        }
        true
    }

    /// Runs all events that are due at or before `until`. Then advances the clock to that instant,
    /// unless the simulation is stuck at a single instant.
    pub fn run_until(&mut self, until: Instant, observer: &mut impl Observer<P>) -> Stop {
        while self.step_once(until, observer) {
            if self.time_stands_still() {
                return Stop::TimeStandsStill;
            }
        }
        self.advance_to(until);
        if self.queue.next_at().is_none() {
            Stop::OutOfEvents
        } else {
            Stop::OutOfTime
        }
    }

    /// Advances the clock to `until`, so that outside input can be applied at that instant. No
    /// event may be due earlier.
    ///
    /// # Panics
    /// Panics if an event is due before `until`.
    pub fn advance_to(&mut self, until: Instant) {
        let next = self.queue.next_at();
        assert!(
            next.is_none_or(|at| at >= until),
            "{next:?} comes before {until}"
        );
        self.set_now(self.now.max(until));
    }

    #[inline]
    fn set_now(&mut self, at: Instant) {
        if at > self.now {
            self.now = at;
            self.events_at_this_instant = 0;
        }
        self.events_at_this_instant += 1;
    }

    /// Returns whether a million events have happened at the current instant, in which case there
    /// is no point in continuing.
    pub fn time_stands_still(&self) -> bool {
        self.events_at_this_instant > EVENTS_AT_ONE_INSTANT_MAX
    }

    /// Returns the number of events that the world holds in memory for later: messages in flight,
    /// timers and the contents of inboxes.
    pub fn pending_count(&self) -> usize {
        let of_node = |node: &Node<P>| node.inbox.len() + node.timers.len();
        let at_nodes: usize = self.nodes.iter().map(of_node).sum();
        self.queue.len() + self.held.len() + self.lost.len() + at_nodes
    }

    /// Handles the earliest queued event. Returns `false` if none is due by `until`.
    #[inline]
    fn step_once(&mut self, until: Instant, observer: &mut impl Observer<P>) -> bool {
        let Some((at, slot)) = self.queue.pop(until) else {
            return false;
        };
        // The slot is empty if its event was taken out early, for example by a crash or a cut.
        let Some(pending) = slot.take() else {
            return true;
        };
        // Virtual time jumps from one event to the next, so waiting costs no real time.
        self.set_now(at);
        match pending {
            Pending::Message(envelope) => self.arrive(envelope, observer),
            Pending::Ready(node) => self.take_from_inbox(node, observer),
            Pending::Wake(node) => self.wake(node, at, observer),
            Pending::Synced {
                node,
                ticket,
                path,
                cause,
            } => {
                self.give(
                    node,
                    Work {
                        item: Item::Synced(ticket),
                        cause,
                        path,
                    },
                    observer,
                );
            }
            Pending::Reply {
                node,
                id,
                outcome,
                cause,
            } => self.emit_reply(node, id, outcome, cause, observer),
            Pending::Note { node, note, cause } => self.emit_note(node, &note, cause, observer),
            Pending::Request {
                node,
                id,
                request,
                path,
                cause,
            } => {
                self.give_request(node, id, request, (path, cause), observer);
            }
            Pending::Boot(node) => self.boot(node, observer),
            Pending::Power(order) => self.switch_power(order, observer),
            Pending::PowerReturns { node, cause } => self.power_returns(node, cause, observer),
        }
        true
    }

    /// Submits a user's request to `node` at the current instant. `path` identifies the request
    /// within the run, and keys the random samples for everything that the request causes. It is
    /// built by [`PathKey::of_name`] from the client's name and the request's sequence number.
    ///
    /// The outcome is reported exactly once through [`Observer::on_reply`], and normally comes from
    /// the process. The request fails if the node is down or its inbox is full. Its outcome is
    /// `Info` (unknown) if the node crashes before replying.
    ///
    /// # Panics
    /// Panics if the node does not exist.
    pub fn invoke(
        &mut self,
        node: NodeId,
        request: P::Request,
        path: PathKey,
        observer: &mut impl Observer<P>,
    ) -> (RequestId, EventId) {
        assert!(node.index() < self.nodes.len(), "there is no node {node}");
        self.request_count += 1;
        let id = RequestId(self.request_count);
        let record = Record::new(RecordKind::Invoke, self.now, node, EventId::OUTSIDE).detail(id.0);
        let cause = self.record(record, &request, observer);
        self.queue.push(
            self.now,
            Pending::Request {
                node,
                id,
                request: Box::new(request),
                path,
                cause,
            },
        );
        (id, cause)
    }

    /// Adds a record about `datum` to the trace.
    #[inline]
    fn record<D: Datum>(
        &mut self,
        record: Record,
        datum: &D,
        observer: &mut impl Observer<P>,
    ) -> EventId {
        self.record_as(record, datum.kind(), self.hash_of(datum), observer)
    }

    /// Returns the hash of `datum` for the digest, or zero if no digest is kept.
    #[inline]
    fn hash_of(&self, datum: &impl Datum) -> u64 {
        if self.trace.wants_hashes() {
            stable_hash(datum)
        } else {
            0
        }
    }

    /// Adds a record to the trace.
    // A call would pass the record through memory, and reading it back stalls the processor.
    #[cfg_attr(not(any(debug_assertions, target_family = "wasm")), inline(always))]
    #[cfg_attr(any(debug_assertions, target_family = "wasm"), inline)]
    fn record_as(
        &mut self,
        record: Record,
        kind: Kind,
        hash: u64,
        observer: &mut impl Observer<P>,
    ) -> EventId {
        let event = self.trace.push(record, kind, hash);
        if self.trace.wants_hashes() {
            observer.on_record(event, &record, kind);
            observer.on_hash(event, hash);
        }
        event
    }

    /// Returns the world's seed.
    pub fn seed(&self) -> Seed {
        self.seed
    }

    /// Returns the trace of everything that has happened.
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Discards the trace, and continues as at [`TraceLevel::Off`]. Events keep their numbers.
    pub fn stop_tracing(&mut self) {
        self.trace.stop();
    }

    /// Returns the number of nodes.
    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// Returns a node's specification.
    pub fn node_spec(&self, node: NodeId) -> &NodeSpec<P> {
        &self.nodes[node.index()].spec
    }

    /// Returns a node's running state.
    pub fn node_state(&self, node: NodeId) -> NodeState {
        let node = &self.nodes[node.index()];
        match (&node.process, node.pause_faults) {
            (None, _) if node.absences > 0 => NodeState::Absent,
            (None, _) if node.boots => NodeState::Starting,
            (None, _) => NodeState::Down,
            (Some(_), 0) => NodeState::Up,
            (Some(_), _) => NodeState::Paused,
        }
    }

    /// Returns the reason why a node halted itself, if that is why it is down.
    pub fn halt_reason(&self, node: NodeId) -> Option<&str> {
        self.nodes[node.index()].halted.as_deref()
    }

    /// Returns a node's incarnation, which is the number of times that it has restarted.
    pub fn incarnation(&self, node: NodeId) -> Incarnation {
        self.nodes[node.index()].incarnation
    }

    /// Returns the number of items in a node's inbox.
    pub fn queued(&self, node: NodeId) -> usize {
        self.nodes[node.index()].inbox.len()
    }

    /// Returns the time at which a node's current handler ends. The time is in the past if no
    /// handler is running.
    pub fn busy_until(&self, node: NodeId) -> Instant {
        self.nodes[node.index()].busy_until
    }

    /// Returns the current readings of a node's clocks.
    pub fn clocks(&self, node: NodeId) -> Clocks {
        self.nodes[node.index()].clock.at(self.now)
    }

    /// Returns the total traffic that a node has sent, across all its incarnations.
    pub fn sent(&self, node: NodeId) -> Sent {
        self.nodes[node.index()].sent
    }

    /// Returns a node's process, or `None` while the node is down.
    pub fn process(&self, node: NodeId) -> Option<&P> {
        self.nodes[node.index()].process.as_ref()
    }

    /// Returns all processes, unless a handler is still running at `at`. A crash can cut a running
    /// handler short, so the state after it may never come about.
    pub fn idle_processes(&self, at: Instant) -> Option<Vec<Option<&P>>> {
        self.nodes
            .iter()
            .map(|it| (it.busy_until <= at).then_some(it.process.as_ref()))
            .collect()
    }

    /// Returns a node's disk.
    pub fn disk(&self, node: NodeId) -> &SimDisk {
        &self.nodes[node.index()].disk
    }

    /// Makes a node's disk sample its operation times from any distributions specified in `times`.
    /// The setting also applies to any replacement disk.
    pub fn set_disk_times(&mut self, node: NodeId, times: DiskTimes) {
        self.nodes[node.index()].disk.set_times(times);
    }

    /// Returns a node's process and disk, for reading data that only the process can interpret.
    /// Reads count as disk operations and may affect caches, so use this only on disposable forks.
    pub fn process_and_disk_mut(&mut self, node: NodeId) -> (Option<&mut P>, &mut SimDisk) {
        let node = &mut self.nodes[node.index()];
        (node.process.as_mut(), &mut node.disk)
    }

    /// Returns the messages that are in flight or held by cuts, in order of arrival.
    pub fn in_flight(&self) -> Vec<MessageInFlight<'_, P>> {
        self.soonest_in_flight(usize::MAX)
    }

    /// Returns the first `limit` messages of [`in_flight`](Self::in_flight), without sorting the
    /// rest.
    pub fn soonest_in_flight(&self, limit: usize) -> Vec<MessageInFlight<'_, P>> {
        let travelling = self.queue.iter().filter_map(|(at, pending)| match pending {
            Pending::Message(envelope) => Some((at, envelope)),
            _ => None,
        });
        let held = self.held.iter().map(|envelope| (Instant::NEVER, envelope));
        let mut messages: Vec<_> = travelling
            .chain(held)
            .map(|(arrives_at, envelope)| MessageInFlight {
                from: envelope.from,
                to: envelope.to,
                message: &envelope.message,
                left_at: envelope.left_at,
                arrives_at,
                sent_by: envelope.cause,
            })
            .collect();
        let key = |message: &MessageInFlight<'_, P>| (message.arrives_at, message.sent_by);
        if messages.len() > limit {
            let mut keys: Vec<_> = messages.iter().map(key).collect();
            let cutoff = *keys.select_nth_unstable(limit).1;
            messages.retain(|message| key(message) <= cutoff);
        }
        messages.sort_by_cached_key(key);
        messages.truncate(limit);
        messages
    }

    /// Schedules the fates of individual messages that have not been sent yet. See
    /// [`MessageName`](crate::MessageName).
    ///
    /// # Panics
    /// Panics if a message has the number 0, because messages are counted from 1.
    pub fn schedule(&mut self, messages: &[ScheduledMessage]) {
        for scheduled in messages {
            let number = scheduled.message.number;
            assert!(number > 0, "messages are counted from 1: {scheduled:?}");
            self.schedule.get_or_insert_default().add(scheduled);
        }
    }

    /// Lets `chooser` decide the fate of each message that has no scheduled one. Call this before
    /// the world runs.
    pub fn choose_fates(&mut self, chooser: impl FateChooser + 'static) {
        self.schedule.get_or_insert_default().chooser = Some(Arc::new(chooser));
    }

    /// Returns the fates that were [chosen](Self::choose_fates), with the times at which the
    /// messages left. [Scheduling](Self::schedule) them gives the same run.
    pub fn chosen_fates(&self) -> Vec<(Instant, ScheduledMessage)> {
        self.schedule
            .iter()
            .flat_map(|it| it.chosen.iter().copied())
            .collect()
    }

    /// Starts logging what happens to each message. A message is logged again if its link changes
    /// while it is being retransmitted, in which case the last entry for its send event supersedes
    /// the others.
    pub fn log_messages(&mut self) {
        self.schedule.get_or_insert_default().begin_log();
    }

    /// Returns the fate of each message sent since [`log_messages`](Self::log_messages) was called.
    pub fn messages(&self) -> Option<&ChunkedVec<MessageSent>> {
        self.schedule.as_ref()?.log()
    }

    /// Returns the active faults, in the order in which they were injected.
    pub fn faults(&self) -> &[ActiveFault] {
        &self.faults
    }
}

fn new_node<P: Process>(seed: Seed, spec: NodeSpec<P>) -> Node<P> {
    Node {
        process: None,
        incarnation: Incarnation(0),
        boots: true,
        halted: None,
        crash_faults: 0,
        pause_faults: 0,
        absences: 0,
        service_time: spec.service_time,
        slowdown: 1,
        trap: None,
        awaited_uses: Vec::new(),
        clock_jumps: 0,
        busy_until: Instant::ZERO,
        inbox: std::collections::VecDeque::new(),
        inbox_bounded: 0,
        ready_at: None,
        timers: Timers::new(),
        timer_count: 0,
        wake_at: None,
        clock: NodeClock::new(spec.clock),
        random: Stream::named(seed, &format!("node/{}", spec.name)),
        disk: SimDisk::named(spec.disk, seed, &spec.name),
        open_requests: Vec::new(),
        sent: Sent::default(),
        resent: resent::Resent::new(),
        spec: Arc::new(spec),
    }
}
