//! A single node, with its process and all the resources that the process borrows.

use std::collections::BTreeMap;
use std::sync::Arc;

use madsim::net::Endpoint;
use madsim::task::NodeId as TaskNode;
use seedbed_sim::{
    Context, Halt, Instant, Loan, NodeClock, NodeId, NodeSpec, Order, Outcome, Process, Reason,
    RequestId, Seed, SimDisk, Span, Stream, SyncTicket, TimerHandle,
};
use tokio::sync::Notify;

use crate::wire::{DueOutcome, Packet, Wire};

/// An item in a node's inbox.
pub(crate) enum Item<P: Process> {
    Packet(Packet<P>),
    /// A message from the node to itself.
    Own(P::Message),
    Request(RequestId, P::Request),
    Synced(SyncTicket),
}

/// The tie-breaker for items that arrive at the same instant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    Other(u64),
    /// A packet, ordered by the number assigned to it when it was sent.
    Packet(u64),
}

/// The event that a handler is called for.
pub(crate) enum Call<P: Process> {
    Boot,
    Message(NodeId, P::Message),
    Request(RequestId, P::Request),
    Timer(P::Timer),
    Synced(SyncTicket),
}

/// A node's next action.
pub(crate) enum Next<P: Process> {
    Handle(Call<P>),
    /// The node has nothing to do until this instant.
    Wait(Instant),
}

/// The result of running a handler.
pub(crate) struct Handled<P: Process> {
    pub(crate) orders: Vec<Order<P>>,
    pub(crate) took: Span,
    pub(crate) result: Result<(), Halt>,
    /// The disk operation at which the node crashed, if any.
    pub(crate) killed_at: Option<u32>,
}

pub(crate) struct Machine<P: Process> {
    pub(crate) spec: NodeSpec<P>,
    /// The madsim node that runs this node's tasks.
    pub(crate) tasks: Option<TaskNode>,
    /// The socket of the current incarnation.
    pub(crate) endpoint: Option<Endpoint>,
    /// The number of the current incarnation.
    pub(crate) life: u16,
    /// The process, or `None` while the node is down.
    pub(crate) process: Option<P>,
    pub(crate) disk: SimDisk,
    pub(crate) clock: NodeClock,
    random: Stream,
    timer_count: u64,
    pub(crate) timers: BTreeMap<TimerHandle, P::Timer>,
    /// The waiting items, in order of arrival. Messages that arrive at the same instant come after
    /// all other items, in the order in which they were sent.
    pub(crate) inbox: BTreeMap<(Instant, Rank), Item<P>>,
    arrivals: u64,
    pub(crate) open: Vec<RequestId>,
    /// The reason why the node halted, if it did.
    pub(crate) halted: Option<String>,
    pub(crate) crash_faults: u32,
    pub(crate) pause_faults: u32,
    /// Wakes the node's task when an item arrives.
    pub(crate) bell: Arc<Notify>,
}

impl<P: Process> Machine<P> {
    pub(crate) fn new(seed: Seed, spec: NodeSpec<P>) -> Self {
        Self {
            tasks: None,
            endpoint: None,
            life: 0,
            process: None,
            disk: SimDisk::named(spec.disk, seed, &spec.name),
            clock: NodeClock::new(spec.clock),
            random: Stream::named(seed, &format!("node/{}", spec.name)),
            timer_count: 0,
            timers: BTreeMap::new(),
            inbox: BTreeMap::new(),
            arrivals: 0,
            open: Vec::new(),
            halted: None,
            crash_faults: 0,
            pause_faults: 0,
            bell: Arc::new(Notify::new()),
            spec,
        }
    }

    /// Adds an item to the inbox, to be handled at `at`.
    pub(crate) fn put(&mut self, at: Instant, item: Item<P>) {
        self.arrivals += 1;
        self.inbox.insert((at, Rank::Other(self.arrivals)), item);
        self.bell.notify_one();
    }

    /// Adds a message to the inbox, to be handled at `at`.
    pub(crate) fn put_packet(&mut self, (at, flight): (Instant, u64), packet: Packet<P>) {
        let rank = Rank::Packet(flight);
        self.inbox.insert((at, rank), Item::Packet(packet));
        self.bell.notify_one();
    }

    /// Returns the node's next action, based on the earliest arrival or timer.
    pub(crate) fn next(&mut self, node: NodeId, now: Instant, wire: &mut Wire<P>) -> Next<P> {
        loop {
            let timer = self.timers.keys().next().copied();
            let timer_at =
                timer.map_or(Instant::NEVER, |timer| self.clock.world_time_of(timer.due));
            let arrival = self.inbox.first_key_value();
            let arrival_at = arrival.map_or(Instant::NEVER, |((at, _), _)| *at);
            if timer_at.min(arrival_at) > now {
                return Next::Wait(timer_at.min(arrival_at));
            }
            if timer_at < arrival_at {
                let (_, timer) = self.timers.pop_first().expect("it was just looked at");
                return Next::Handle(Call::Timer(timer));
            }
            let (_, item) = self.inbox.pop_first().expect("it was just looked at");
            match item {
                Item::Request(id, request) => return Next::Handle(Call::Request(id, request)),
                Item::Synced(ticket) => return Next::Handle(Call::Synced(ticket)),
                Item::Own(message) => return Next::Handle(Call::Message(node, message)),
                Item::Packet(packet) => match wire.ripen(packet, now) {
                    DueOutcome::Deliver(from, message) => {
                        return Next::Handle(Call::Message(from, message));
                    }
                    DueOutcome::Later(at, packet) => self.put_packet((at, packet.flight), packet),
                    DueOutcome::Gone => {}
                },
            }
        }
    }

    /// Drops the items that arrived while the node was busy (before `ended`) and that do not fit in
    /// the inbox. Returns the IDs of the dropped requests.
    pub(crate) fn shed(&mut self, ended: Instant, wire: &mut Wire<P>) -> Vec<RequestId> {
        let capacity = self.spec.inbox_capacity as usize;
        let ripe = self.inbox.range(..(ended, Rank::Other(0)));
        let bounded = ripe.filter(|(_, item)| !matches!(item, Item::Synced(_)));
        let beyond: Vec<_> = bounded.skip(capacity).map(|(key, _)| *key).collect();
        let mut refused = Vec::new();
        for key in beyond {
            match self.inbox.remove(&key) {
                Some(Item::Packet(packet)) => wire.forget(&packet),
                Some(Item::Request(id, _)) => refused.push(id),
                Some(Item::Own(_) | Item::Synced(_)) | None => {}
            }
        }
        refused
    }

    /// Runs one handler, starting at `now`.
    pub(crate) fn handle(&mut self, node: NodeId, now: Instant, call: Call<P>) -> Handled<P> {
        self.disk.begin_handler(now + self.spec.service_time);
        let mut orders = Vec::new();
        let mut cx = Context::new(Loan {
            node,
            clocks: self.clock.at(now),
            random: &mut self.random,
            disk: &mut self.disk,
            timer_count: &mut self.timer_count,
            orders: &mut orders,
            service_time: self.spec.service_time,
        });
        let result = match (call, &mut self.process) {
            (Call::Boot, process) => P::boot(&self.spec.config, &mut cx).map(|booted| {
                *process = Some(booted);
            }),
            (Call::Message(from, message), Some(process)) => {
                process.on_message(from, message, &mut cx)
            }
            (Call::Request(id, request), Some(process)) => process.on_request(id, request, &mut cx),
            (Call::Timer(timer), Some(process)) => process.on_timer(timer, &mut cx),
            (Call::Synced(ticket), Some(process)) => process.on_synced(ticket, &mut cx),
            (_, None) => Ok(()),
        };
        let took = cx.elapsed();
        let mut syncs = Vec::new();
        self.disk.take_pending_syncs(&mut syncs);
        for (ticket, at) in syncs {
            self.put(at, Item::Synced(ticket));
        }
        Handled {
            orders,
            took,
            result,
            killed_at: self.disk.killed_at(),
        }
    }

    /// Discards all state that does not survive a crash, leaving only what the disk retains.
    /// Returns the requests that were open.
    pub(crate) fn end_life(&mut self, now: Instant) -> Vec<RequestId> {
        self.process = None;
        self.endpoint = None;
        self.timers.clear();
        self.inbox.clear();
        self.disk.crash(now);
        std::mem::take(&mut self.open)
    }

    /// Marks a request as answered.
    ///
    /// # Panics
    /// Panics if the request is not open, which means that a process has answered it twice or used
    /// an ID that was never issued.
    pub(crate) fn close(&mut self, node: NodeId, id: RequestId) {
        let index = self.open.iter().position(|open| *open == id);
        let index = index.unwrap_or_else(|| panic!("{node} answers {id}, which is not open there"));
        self.open.swap_remove(index);
    }

    /// Returns the outcome of a request that cannot be delivered to the node.
    pub(crate) fn refusal<R>() -> Outcome<R> {
        Outcome::Fail(Reason::Unavailable)
    }
}
