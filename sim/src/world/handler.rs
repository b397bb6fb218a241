//! Runs a node's handlers and carries out the `Order`s that they issue.

use std::collections::VecDeque;

use super::{Pending, World};
use crate::context::{Action, ClockSource, Context, Lent, Order, TimerHandle};
use crate::power::Power;
use crate::random::{PathKey, Purpose};
use crate::trace::{DropReason, Record, RecordKind, ReplyKind};
use crate::world::effects::Use;
use crate::world::node::{Item, Node, Work};
use crate::world::power::PowerOrder;
use crate::world::timers::{PendingTimer, Timers};
use crate::{
    Datum, Disk, EventId, Halt, Instant, Kind, NodeId, Observer, Outcome, Payload, Process, Reason,
    RequestId, Span,
};

/// The currently running handler.
#[derive(Clone, Copy, Debug)]
pub(super) struct Handler {
    pub(super) node: NodeId,
    /// The event that the handler was called for.
    pub(super) event: EventId,
    /// The `PathKey` used to sample the handler's random effects.
    pub(super) path: PathKey,
}

/// The result of a handler. Halts are rare, and boxing them lets the result fit in two registers.
struct Ended {
    elapsed: Span,
    halt: Option<Box<Halt>>,
}

/// Counts the running handler's `Order`s by kind, so that each one gets its own random samples.
#[derive(Clone, Debug)]
pub(super) struct HandlerCounts {
    /// For each node, the last handler that sent it a message, and the ordinal of that message.
    to: Vec<(EventId, u32)>,
    timers: u32,
}

impl HandlerCounts {
    pub(super) fn new(node_count: usize) -> Self {
        Self {
            to: vec![(EventId::OUTSIDE, 0); node_count],
            timers: 0,
        }
    }

    /// Counts a message to `to`, and returns the number of messages that the handler had previously
    /// sent to that node.
    #[inline]
    pub(super) fn next_to(&mut self, handler: EventId, to: NodeId) -> u32 {
        let (counted_for, count) = &mut self.to[to.index()];
        *count = if *counted_for == handler {
            *count + 1
        } else {
            0
        };
        *counted_for = handler;
        *count
    }
}

impl<P: Process> World<P> {
    /// Runs the handler for `work` if the node is free, or queues the work in its inbox.
    #[inline]
    pub(super) fn give(&mut self, id: NodeId, work: Work<P>, observer: &mut impl Observer<P>) {
        let node = &mut self.nodes[id.index()];
        if node.is_free(self.now) {
            self.run_work(id, work, observer);
            return;
        }
        // Only messages and requests can overflow the inbox. Timers and syncs always find room.
        let is_bounded = matches!(work.item, Item::Message { .. } | Item::Request { .. });
        if is_bounded && node.inbox_bounded >= node.spec.inbox_capacity {
            self.refuse_overload(id, work, observer);
            return;
        }
        node.inbox_bounded += u32::from(is_bounded);
        if let Item::Message { .. } = work.item {
            observer.on_wait(id, work.cause, self.now);
        }
        node.inbox.push_back(work);
        self.schedule_ready(id);
    }

    /// Drops a message or fails a request because the inbox is full.
    fn refuse_overload(&mut self, id: NodeId, work: Work<P>, observer: &mut impl Observer<P>) {
        match work.item {
            Item::Message { from, message } => {
                self.drop_message(
                    (from, id),
                    message.kind(),
                    work.cause,
                    DropReason::InboxFull,
                    observer,
                );
            }
            Item::Request { id: request, .. } => {
                let outcome = Outcome::Fail(Reason::Overloaded);
                self.emit_reply(id, request, outcome, work.cause, observer);
            }
            Item::Timer(_) | Item::Synced(_) => unreachable!("timers and syncs always find room"),
        }
    }

    /// Delivers a request to its node.
    pub(super) fn give_request(
        &mut self,
        node: NodeId,
        id: RequestId,
        request: Box<P::Request>,
        (path, cause): (PathKey, EventId),
        observer: &mut impl Observer<P>,
    ) {
        self.nodes[node.index()].open_requests.push(id);
        if self.nodes[node.index()].process.is_none() {
            self.emit_reply(
                node,
                id,
                Outcome::Fail(Reason::Unavailable),
                cause,
                observer,
            );
            return;
        }
        self.give(
            node,
            Work {
                item: Item::Request { id, request },
                cause,
                path,
            },
            observer,
        );
    }

    /// Schedules the node to check its inbox when it becomes free.
    pub(super) fn schedule_ready(&mut self, id: NodeId) {
        let node = &mut self.nodes[id.index()];
        if node.ready_at.is_none() && node.pause_faults == 0 && !node.inbox.is_empty() {
            let at = node.busy_until.max(self.now);
            node.ready_at = Some(at);
            self.queue.push(at, Pending::Ready(id));
        }
    }

    /// Handles the first item in the inbox, if the node is able to run a handler.
    #[inline(never)]
    pub(super) fn take_from_inbox(&mut self, id: NodeId, observer: &mut impl Observer<P>) {
        let node = &mut self.nodes[id.index()];
        node.ready_at = None;
        if node.pause_faults > 0 || node.process.is_none() {
            return;
        }
        while let Some(work) = node.inbox.pop_front() {
            match work.item {
                Item::Message { .. } | Item::Request { .. } => node.inbox_bounded -= 1,
                // The timer was cancelled while it was queued, so it must not fire.
                Item::Timer(handle) if node.timers.get(handle).is_none() => continue,
                Item::Timer(_) | Item::Synced(_) => {}
            }
            self.run_work(id, work, observer);
            break;
        }
        // Only one item runs, because its handler takes virtual time. The next gets its own event.
        self.schedule_ready(id);
    }

    /// Fires a node's timers that are due.
    #[inline(never)]
    pub(super) fn wake(&mut self, id: NodeId, at: Instant, observer: &mut impl Observer<P>) {
        let node = &mut self.nodes[id.index()];
        // An earlier wake-up has replaced this one, or the node has crashed since this one was
        // scheduled.
        if node.wake_at != Some(at) {
            return;
        }
        node.wake_at = None;
        if node.pause_faults > 0 || node.process.is_none() {
            return;
        }
        let local = node.clock.at(at).local;
        let mut due = std::mem::take(&mut self.due);
        node.timers.queue_due(local, &mut due);
        for handle in due.drain(..) {
            // The handler of an earlier timer may just have cancelled this timer.
            let Some((cause, path)) = self.timer_origin(id, handle) else {
                continue;
            };
            self.give(
                id,
                Work {
                    item: Item::Timer(handle),
                    cause,
                    path,
                },
                observer,
            );
        }
        self.due = due;
        self.schedule_wake(id);
    }

    /// Returns the event that set a timer, and the `PathKey` used to sample the timer's random
    /// effects.
    fn timer_origin(&self, id: NodeId, handle: TimerHandle) -> Option<(EventId, PathKey)> {
        let timer = self.nodes[id.index()].timers.get(handle)?;
        let (set_by, ordinal) = timer.set_by;
        Some((
            timer.cause,
            self.fates
                .draw(set_by, id.0, ordinal, Purpose::Timer)
                .path(),
        ))
    }

    /// Schedules a wake-up for the time at which the node's first timer is due.
    pub(super) fn schedule_wake(&mut self, id: NodeId) {
        let node = &mut self.nodes[id.index()];
        if node.pause_faults > 0 || node.process.is_none() {
            return;
        }
        let Some(due) = node.timers.next_due() else {
            return;
        };
        let at = node.clock.world_time_of(due).max(self.now);
        if node.wake_at.is_none_or(|planned| at < planned) {
            node.wake_at = Some(at);
            self.queue.push(at, Pending::Wake(id));
        }
    }

    /// Calls the handler for `work`. The node must be free.
    fn run_work(&mut self, id: NodeId, work: Work<P>, observer: &mut impl Observer<P>) {
        let Work { item, cause, path } = work;
        let at = self.now;
        let record = |kind| Record::new(kind, at, id, cause);
        let (event, ended) = match item {
            Item::Message { from, message } => {
                return self.deliver((from, id), message, (path, cause), observer);
            }
            Item::Request { id: asked, request } => {
                let record = record(RecordKind::Request).detail(asked.0);
                let event = self.record_as(record, request.kind(), 0, observer);
                (
                    event,
                    self.call(id, |process, cx| process.on_request(asked, *request, cx)),
                )
            }
            Item::Timer(handle) => {
                let pending = self.nodes[id.index()].timers.remove(handle);
                let timer = pending.expect("a timer that fires is set").timer;
                let record = record(RecordKind::Timer).detail(handle.number);
                let event = self.record(record, &timer, observer);
                observer.on_timer(event, id, &timer);
                (
                    event,
                    self.call(id, |process, cx| process.on_timer(timer, cx)),
                )
            }
            Item::Synced(ticket) => {
                let record = record(RecordKind::Synced).detail(ticket.0);
                let event = self.record_as(record, Kind("synced"), 0, observer);
                (
                    event,
                    self.call(id, |process, cx| process.on_synced(ticket, cx)),
                )
            }
        };
        let handler = Handler {
            node: id,
            event,
            path,
        };
        self.finish(handler, ended, observer);
    }

    /// Calls the handler for a message. The receiver must be free.
    #[inline]
    pub(super) fn deliver(
        &mut self,
        (from, to): (NodeId, NodeId),
        message: P::Message,
        (path, cause): (PathKey, EventId),
        observer: &mut impl Observer<P>,
    ) {
        let record = Record::new(RecordKind::Deliver, self.now, to, cause)
            .peer(from)
            .detail(u64::from(message.size_bytes()));
        let event = self.record_as(record, message.kind(), 0, observer);
        observer.on_message(event, from, to, &message);
        // The handler only collects orders. `finish` carries them out, so no handler runs inside
        // another.
        let ended = self.call(to, |process, cx| process.on_message(from, message, cx));
        let handler = Handler {
            node: to,
            event,
            path,
        };
        self.finish(handler, ended, observer);
    }

    /// Starts a node, initially or after a crash.
    #[cold]
    pub(super) fn boot(&mut self, id: NodeId, observer: &mut impl Observer<P>) {
        let node = &mut self.nodes[id.index()];
        node.boots = false;
        let life = u64::from(node.incarnation.0);
        let path = PathKey::of_name(&node.spec.name, life);
        let record = Record::new(RecordKind::Boot, self.now, id, EventId::OUTSIDE).detail(life);
        let event = self.record_as(record, Kind("boot"), 0, observer);
        let ended = self.lend(id, |spec, process, cx| {
            *process = Some(P::boot(&spec.config, cx)?);
            Ok(())
        });
        let handler = Handler {
            node: id,
            event,
            path,
        };
        self.finish(handler, ended, observer);
    }

    /// Runs one handler of a running node.
    #[inline]
    fn call(
        &mut self,
        id: NodeId,
        handler: impl FnOnce(&mut P, &mut Context<'_, P>) -> Result<(), Halt>,
    ) -> Ended {
        self.lend(id, |_, process, cx| {
            let process = process
                .as_mut()
                .expect("only a node that is up runs handlers");
            handler(process, cx)
        })
    }

    /// Calls `call` with a context that borrows the node's resources.
    #[inline]
    fn lend(
        &mut self,
        id: NodeId,
        call: impl FnOnce(&super::NodeSpec<P>, &mut Option<P>, &mut Context<'_, P>) -> Result<(), Halt>,
    ) -> Ended {
        let node = &mut self.nodes[id.index()];
        node.disk.begin_handler(self.now + node.service_time);
        let loan = Lent {
            node: id,
            clocks: ClockSource::Unread(&node.clock, self.now),
            random: &mut node.random,
            disk: &mut node.disk,
            timer_count: &mut node.timer_count,
            orders: &mut self.orders,
        };
        let trap = node.trap.as_deref_mut();
        let mut cx = Context::with_faults(loan, node.service_time, trap, node.slowdown);
        let halt = match call(&node.spec, &mut node.process, &mut cx) {
            Ok(()) => None,
            Err(halt) => Some(Box::new(halt)),
        };
        let (spent, has_read_wall_clock) = (cx.spent_outside_disk(), cx.has_read_wall_clock());
        let has_slowed = cx.has_slowed();
        let elapsed = spent + node.disk.spent().time;
        if !node.awaited_uses.is_empty() {
            let has_service_time = has_slowed || node.service_time > Span::ZERO;
            self.record_handler(id, |it| match it {
                Use::Handler => true,
                Use::ServiceTime => has_service_time,
                Use::WallClock => has_read_wall_clock,
            });
        }
        Ended { elapsed, halt }
    }

    /// Carries out a handler's `Order`s, and stops the node if it was killed or has halted.
    #[inline]
    fn finish(&mut self, handler: Handler, ended: Ended, observer: &mut impl Observer<P>) {
        let Ended { elapsed, halt } = ended;
        let node = &mut self.nodes[handler.node.index()];
        // If an `Order` triggers a crash, the handler ends at that point and issues no more.
        let sprung = node.trap.as_ref().and_then(|trap| trap.sprung());
        let ended_at = self.now + sprung.map_or(elapsed, |(_, at)| at);
        // The world's clock has not moved. Input that arrives before this instant waits in the
        // inbox.
        node.busy_until = ended_at;
        observer.on_handled(handler.event, handler.node, self.now, ended_at);
        let killed_at = node.disk.killed_at();
        if node.disk.has_pending_syncs() {
            self.plan_syncs(handler);
        }
        // A handler that ends in a crash or a halt has still issued its earlier orders.
        if !self.orders.is_empty() {
            self.execute_orders(&handler, killed_at, observer);
        }
        if let Some((fault, _)) = sprung {
            self.crash_by_trap(handler, (fault, ended_at), observer);
        } else if killed_at.is_some() {
            self.crash_in_handler(handler, ended_at, observer);
        } else if let Some(halt) = halt {
            self.halt(handler, &halt, ended_at, observer);
        }
    }

    /// Schedules the completion of the syncs that the handler started.
    #[inline(never)]
    fn plan_syncs(&mut self, handler: Handler) {
        self.nodes[handler.node.index()]
            .disk
            .take_pending_syncs(&mut self.syncs);
        for (ordinal, (ticket, completes_at)) in (0..).zip(self.syncs.drain(..)) {
            let node = handler.node.0;
            let path = self
                .fates
                .draw(handler.path, node, ordinal, Purpose::Sync)
                .path();
            self.queue.reserve(completes_at).fill(Pending::Synced {
                node: handler.node,
                ticket,
                path,
                cause: handler.event,
            });
        }
    }

    /// Carries out the orders that were issued before the disk operation that killed the node, if
    /// there was one.
    #[inline]
    fn execute_orders(
        &mut self,
        handler: &Handler,
        killed_at: Option<u32>,
        observer: &mut impl Observer<P>,
    ) {
        self.counts.timers = 0;
        if let Some(operation) = killed_at {
            self.orders
                .retain(|order| order.stamp.disk_operations < operation);
        }
        // Popping is cheaper than draining, and does not borrow the world.
        self.orders.reverse();
        while let Some(Order { stamp, action }) = self.orders.pop() {
            self.execute_order(handler, action, stamp.elapsed, observer);
        }
    }

    /// Carries out one order, which was issued at the offset `after` from the start of the handler.
    /// The cases are not inlined, because every handler would then pay for their set-up code.
    #[inline]
    fn execute_order(
        &mut self,
        handler: &Handler,
        action: Action<P>,
        after: Span,
        observer: &mut impl Observer<P>,
    ) {
        match action {
            Action::Send(to, message) => self.transmit(handler, to, message, after, observer),
            Action::SetTimer(handle, timer) => {
                self.set_timer(handler, handle, timer, after, observer);
            }
            Action::CancelTimer(handle) => self.cancel_timer(handler.node, handle),
            Action::Reply(id, outcome) => self.reply(handler, id, outcome, after, observer),
            Action::Note(note) => self.note(handler, note, after, observer),
            Action::Power(target, power) => self.order_power(handler, target, power, after),
        }
    }

    #[inline(never)]
    fn set_timer(
        &mut self,
        handler: &Handler,
        handle: TimerHandle,
        timer: P::Timer,
        after: Span,
        observer: &mut impl Observer<P>,
    ) {
        let set_by = (handler.path, self.counts.timers);
        self.counts.timers += 1;
        let node = &mut self.nodes[handler.node.index()];
        let at = node.clock.world_time_of(handle.due);
        observer.on_set_timer(handler.node, at.since(self.now + after), &timer);
        let pending = PendingTimer {
            timer,
            cause: handler.event,
            set_by,
            queued: false,
        };
        node.timers.insert(handle, pending);
        // A wake-up that is already planned is early enough for all the other timers.
        if node.wake_at.is_none_or(|planned| at < planned) {
            self.schedule_wake(handler.node);
        }
    }

    #[inline(never)]
    fn cancel_timer(&mut self, node: NodeId, handle: TimerHandle) {
        self.nodes[node.index()].timers.remove(handle);
    }

    #[inline(never)]
    fn reply(
        &mut self,
        handler: &Handler,
        id: RequestId,
        outcome: Outcome<P::Reply>,
        after: Span,
        observer: &mut impl Observer<P>,
    ) {
        let (node, cause) = (handler.node, handler.event);
        if after == Span::ZERO {
            return self.emit_reply(node, id, outcome, cause, observer);
        }
        self.queue.reserve(self.now + after).fill(Pending::Reply {
            node,
            id,
            outcome,
            cause,
        });
    }

    #[inline(never)]
    fn note(
        &mut self,
        handler: &Handler,
        note: P::Note,
        after: Span,
        observer: &mut impl Observer<P>,
    ) {
        let (node, cause, at) = (handler.node, handler.event, self.now + after);
        if note.kind() == Kind::UNTRACED {
            observer.on_untraced_note(at, node, note);
        } else if after == Span::ZERO {
            self.emit_note(node, &note, cause, observer);
        } else {
            self.queue.push(at, Pending::Note { node, note, cause });
        }
    }

    #[cold]
    fn order_power(&mut self, handler: &Handler, target: NodeId, power: Power, after: Span) {
        let order = PowerOrder {
            by: handler.node,
            node: target,
            power,
            cause: handler.event,
        };
        self.queue.push(self.now + after, Pending::Power(order));
    }

    pub(super) fn emit_note(
        &mut self,
        node: NodeId,
        note: &P::Note,
        cause: EventId,
        observer: &mut impl Observer<P>,
    ) {
        let event = self.record(
            Record::new(RecordKind::Note, self.now, node, cause),
            note,
            observer,
        );
        observer.on_note(event, self.now, node, note);
    }

    /// Answers a request.
    ///
    /// # Panics
    /// Panics if the request is not open at the node, which means that the process has answered it
    /// twice or invented its identifier.
    pub(super) fn emit_reply(
        &mut self,
        node: NodeId,
        id: RequestId,
        outcome: Outcome<P::Reply>,
        cause: EventId,
        observer: &mut impl Observer<P>,
    ) {
        let open = &mut self.nodes[node.index()].open_requests;
        let index = open.iter().position(|request| *request == id);
        let index = index.unwrap_or_else(|| panic!("{node} answers {id}, which is not open there"));
        open.swap_remove(index);
        self.record_reply(node, id, outcome, cause, observer);
    }

    pub(super) fn record_reply(
        &mut self,
        node: NodeId,
        id: RequestId,
        outcome: Outcome<P::Reply>,
        cause: EventId,
        observer: &mut impl Observer<P>,
    ) {
        let (reply_kind, kind, hash) = match &outcome {
            Outcome::Ok(reply) => (ReplyKind::Ok, reply.kind(), self.hash_of(reply)),
            Outcome::Fail(reason) => (ReplyKind::Fail, Kind(reason.name()), *reason as u64),
            Outcome::Info(reason) => (ReplyKind::Info, Kind(reason.name()), *reason as u64),
        };
        let peer = NodeId(reply_kind as u32);
        let record = Record::new(RecordKind::Reply, self.now, node, cause)
            .peer(peer)
            .detail(id.0);
        let event = self.record_as(record, kind, hash, observer);
        observer.on_reply(event, self.now, id, outcome);
    }
}

impl<P: Process> Node<P> {
    /// Discards all of the node's volatile state except the disk's, and returns the contents of the
    /// inbox.
    pub(super) fn lose_memory(&mut self) -> VecDeque<Work<P>> {
        self.process = None;
        self.boots = false;
        self.inbox_bounded = 0;
        self.ready_at = None;
        self.timers = Timers::new();
        self.wake_at = None;
        std::mem::take(&mut self.inbox)
    }
}
