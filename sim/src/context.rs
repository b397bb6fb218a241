//! The resources that a host lends to a process for one handler call, and the `Order`s that the
//! handler issues.
//!
//! A handler is a single call in the host's program, but it spans a period of virtual time. That
//! period consists of the handler's service time, the time that it [spends](Context::spend), and
//! the time taken by the disk. **Each `Order` is stamped with its position in that period**
//! ([`Stamp`]), and takes effect at that instant. If the node is killed in its k-th disk operation,
//! only the orders issued before that operation take effect, and all of them do. A simulator that
//! released all orders at the end of the handler would hide every acknowledge-before-sync bug.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::clock::NodeClock;
use crate::disk::{Disk, DiskError};
use crate::fault::nodes::Trap;
use crate::power::{Power, SWITCHING};
use crate::{
    FileHandle, Instant, LocalInstant, NodeId, Outcome, Process, RequestId, Span, Stream,
    SyncTicket, WallTime,
};

/// The point during a handler call at which an `Order` was issued.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stamp {
    /// The virtual time since the handler began.
    pub elapsed: Span,
    /// The number of disk operations started since the handler began.
    pub disk_operations: u32,
}

/// A request from a process to its host.
#[derive(Clone, Debug)]
pub struct Order<P: Process> {
    /// The point during the handler call at which this `Order` was issued.
    pub stamp: Stamp,
    /// The requested action.
    pub action: Action<P>,
}

/// An action that a process can request from its host.
#[derive(Clone, Debug)]
pub enum Action<P: Process> {
    /// Sends a message to a node, which may be the sender itself.
    Send(NodeId, P::Message),
    /// Sets a timer for a given reading of the node's monotonic clock.
    SetTimer(TimerHandle, P::Timer),
    /// Cancels a timer, so that it can no longer fire.
    CancelTimer(TimerHandle),
    /// Replies to a request.
    Reply(RequestId, Outcome<P::Reply>),
    /// Records a note for observers.
    Note(P::Note),
    /// Operates the power switch of a node. A node can also target itself.
    Power(NodeId, Power),
}

/// A handle for cancelling a timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TimerHandle {
    /// The time at which the timer is due, on the node's monotonic clock.
    pub due: LocalInstant,
    /// The timer's sequence number on its node. Timers with the same due time fire in order of
    /// sequence number.
    pub number: u64,
}

/// The readings of a node's two clocks at the start of a handler.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clocks {
    /// The monotonic clock, which drifts but never jumps.
    pub local: LocalInstant,
    /// The wall clock, which drifts, has an offset, and may jump.
    pub wall: WallTime,
    /// The drift of the node's clocks relative to world time, in parts per billion. A positive
    /// value means that they run fast.
    pub drift_ppb: i64,
    /// Whether the wall clock is frozen.
    pub wall_stands: bool,
}

impl Clocks {
    /// Returns how far the node's clocks advance during `span` of world time.
    #[inline]
    pub fn local_span(&self, span: Span) -> Span {
        let nanos = span.as_nanos();
        if self.drift_ppb == 0 {
            return span;
        }
        // Round down even for slow clocks, because a reading within a handler must not exceed the
        // next handler's reading.
        let gained = (i128::from(nanos) * i128::from(self.drift_ppb)).div_euclid(1_000_000_000);
        let moved = (i128::from(nanos) + gained).max(0);
        Span::from_nanos(u64::try_from(moved).unwrap_or(u64::MAX))
    }
}

/// The resources that a host must supply to run one handler. See [`Context::new`].
pub struct Loan<'a, P: Process> {
    /// The node that runs the handler.
    pub node: NodeId,
    /// The node's clock readings at the start of the handler.
    pub clocks: Clocks,
    /// The node's random stream.
    pub random: &'a mut Stream,
    /// The node's disk. [`Disk::spent`] must count from the start of the handler.
    pub disk: &'a mut dyn Disk,
    /// The number of timers that the node has set in this incarnation.
    pub timer_count: &'a mut u64,
    /// The buffer that collects the handler's `Order`s as they are issued.
    pub orders: &'a mut Vec<Order<P>>,
    /// The fixed time that the handler takes before it does any work.
    pub service_time: Span,
}

/// A [`Loan`] whose clocks may not have been read yet.
pub(crate) struct Lent<'a, P: Process> {
    pub(crate) node: NodeId,
    pub(crate) clocks: ClockSource<'a>,
    pub(crate) random: &'a mut Stream,
    pub(crate) disk: &'a mut dyn Disk,
    pub(crate) timer_count: &'a mut u64,
    pub(crate) orders: &'a mut Vec<Order<P>>,
}

/// The source of the clock readings at the start of a handler. Many handlers need none.
#[derive(Clone, Copy)]
pub(crate) enum ClockSource<'a> {
    Read(Clocks),
    Unread(&'a NodeClock, Instant),
}

impl ClockSource<'_> {
    #[inline]
    fn read(&self) -> Clocks {
        match *self {
            Self::Read(clocks) => clocks,
            Self::Unread(clock, at) => clock.at(at),
        }
    }

    /// Returns the monotonic clock's reading at the offset `span` from the start of the handler.
    #[inline]
    fn local_after(&self, span: Span) -> LocalInstant {
        match *self {
            Self::Unread(clock, at) if clock.is_steady() => clock.local_at(at) + span,
            _ => self.drifted_after(span),
        }
    }

    #[inline(never)]
    fn drifted_after(&self, span: Span) -> LocalInstant {
        let clocks = self.read();
        clocks.local + clocks.local_span(span)
    }
}

/// A process's interface to its host for the duration of one handler.
pub struct Context<'a, P: Process> {
    loan: Lent<'a, P>,
    spent: Span,
    outlet: Outlet<'a, P>,
    /// These flags are atomic only because reading a clock borrows the context immutably.
    has_read_wall_clock: AtomicBool,
    has_read_local_clock: AtomicBool,
    slowdown: u64,
    has_slowed: bool,
}

/// The receiver of a handler's orders.
enum Outlet<'a, P: Process> {
    Host,
    /// The host, which may crash the node at an order.
    Trap(&'a mut Trap),
    /// The enclosing process, which returns whether the order has crashed the node.
    Parent(&'a mut dyn FnMut(Order<P>) -> bool),
}

impl<'a, P: Process> Context<'a, P> {
    /// Creates a context for one handler from the resources in `loan`. This is intended for hosts.
    pub fn new(loan: Loan<'a, P>) -> Self {
        let Loan {
            random,
            disk,
            timer_count,
            orders,
            ..
        } = loan;
        let lent = Lent {
            node: loan.node,
            clocks: ClockSource::Read(loan.clocks),
            random,
            disk,
            timer_count,
            orders,
        };
        Self::with_faults(lent, loan.service_time, None, 1)
    }

    /// Creates a context for a node that may be slow, or may crash when it issues an `Order`.
    pub(crate) fn with_faults(
        loan: Lent<'a, P>,
        service_time: Span,
        trap: Option<&'a mut Trap>,
        slowdown: u64,
    ) -> Self {
        Self {
            loan,
            spent: service_time,
            outlet: trap.map_or(Outlet::Host, Outlet::Trap),
            has_read_wall_clock: AtomicBool::new(false),
            has_read_local_clock: AtomicBool::new(false),
            slowdown,
            has_slowed: false,
        }
    }

    /// Returns the node that this process runs on.
    pub fn node(&self) -> NodeId {
        self.loan.node
    }

    /// Returns the current reading of the node's monotonic clock.
    pub fn clock(&self) -> LocalInstant {
        self.has_read_local_clock.store(true, Ordering::Relaxed);
        self.local_time()
    }

    /// Returns whether the handler has read a clock or its own time. This is intended for hosts.
    pub fn has_read_clock(&self) -> bool {
        self.has_read_local_clock.load(Ordering::Relaxed) || self.has_read_wall_clock()
    }

    fn local_time(&self) -> LocalInstant {
        self.loan.clocks.local_after(self.time_taken())
    }

    /// Returns the current reading of the node's wall clock, which may be wrong and may jump.
    pub fn wall_clock(&self) -> WallTime {
        self.has_read_wall_clock.store(true, Ordering::Relaxed);
        let clocks = self.loan.clocks.read();
        if clocks.wall_stands {
            return clocks.wall;
        }
        clocks.wall + clocks.local_span(self.time_taken())
    }

    pub(crate) fn has_slowed(&self) -> bool {
        self.has_slowed
    }

    pub(crate) fn has_read_wall_clock(&self) -> bool {
        self.has_read_wall_clock.load(Ordering::Relaxed)
    }

    /// Returns the node's random stream.
    pub fn random(&mut self) -> &mut Stream {
        self.loan.random
    }

    /// Returns the node's disk. The time taken by disk operations is added to the handler's time.
    pub fn disk(&mut self) -> &mut dyn Disk {
        self.loan.disk
    }

    /// Consumes `span` of the node's time, for work that the service time does not cover.
    pub fn spend(&mut self, span: Span) {
        self.spent += span;
    }

    /// Returns the time that work takes on this node, which is `span` unless the node is slow.
    pub fn slowed(&mut self, span: Span) -> Span {
        self.has_slowed |= span > Span::ZERO;
        span.saturating_mul(self.slowdown)
    }

    /// Returns the time that this handler has taken so far.
    pub fn elapsed(&self) -> Span {
        self.has_read_local_clock.store(true, Ordering::Relaxed);
        self.time_taken()
    }

    fn time_taken(&self) -> Span {
        self.spent + self.loan.disk.spent().time
    }

    /// Returns the part of [`elapsed`](Self::elapsed) that the disk did not take.
    pub(crate) fn spent_outside_disk(&self) -> Span {
        self.spent
    }

    /// Sends `message` to `to`. The network determines whether and when it arrives.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.order(self.stamp(), Action::Send(to, message));
    }

    /// Sets a timer that calls [`Process::on_timer`] once `after` has elapsed on the node's
    /// monotonic clock.
    pub fn set_timer(&mut self, after: Span, timer: P::Timer) -> TimerHandle {
        *self.loan.timer_count += 1;
        let handle = TimerHandle {
            due: self.local_time() + after,
            number: *self.loan.timer_count,
        };
        self.order(self.stamp(), Action::SetTimer(handle, timer));
        handle
    }

    /// Cancels a timer. Cancelling a timer that has already fired has no effect.
    pub fn cancel_timer(&mut self, handle: TimerHandle) {
        self.order(self.stamp(), Action::CancelTimer(handle));
    }

    /// Replies to the request `id`. Replying twice to the same request is a bug and makes the host
    /// panic.
    pub fn reply(&mut self, id: RequestId, outcome: Outcome<P::Reply>) {
        self.order(self.stamp(), Action::Reply(id, outcome));
    }

    /// Starts a sync of `file` without waiting for it. [`Process::on_synced`] receives the ticket
    /// once the data is durable.
    pub fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.loan.disk.sync_later(file)
    }

    /// Records a note for observers. Traces, views and explanations are built on notes.
    pub fn note(&mut self, note: P::Note) {
        self.order(self.stamp(), Action::Note(note));
    }

    /// Operates a node's power switch, regardless of what that node's program is doing, and waits
    /// for the operation to complete. Any later `Order`s take effect only once the node is off. See
    /// [`power`](crate::power).
    pub fn switch_power(&mut self, node: NodeId, power: Power) {
        self.spend(SWITCHING);
        self.order(self.stamp(), Action::Power(node, power));
        self.spend(SWITCHING);
    }

    /// Runs a handler of another process inside this one. The child sees itself as `node`, and shares
    /// this node's clocks, timers and randomness. It also shares the disk, unless it gets one that takes
    /// no time.
    ///
    /// `wrap` turns each of the child's actions into one of this process, or keeps it by returning
    /// `None`. The action is issued at once, so a crash at that point stops the child's later writes.
    pub fn nested<C: Process, T>(
        &mut self,
        node: NodeId,
        own_disk: Option<&mut dyn Disk>,
        wrap: &mut dyn FnMut(Action<C>) -> Option<Action<P>>,
        handler: impl FnOnce(&mut Context<'_, C>) -> T,
    ) -> T {
        let (loan, outlet) = (&mut self.loan, &mut self.outlet);
        let (mut skipped, mut has_crashed) = (Stamp::default(), false);
        if own_disk.is_some() {
            let spent = loan.disk.spent();
            skipped = Stamp {
                elapsed: spent.time,
                disk_operations: spent.operations,
            };
        }
        let mut issue = |Order { mut stamp, action }| {
            stamp.disk_operations += skipped.disk_operations;
            let crashes = wrap(action)
                .is_some_and(|action| outlet.issue(Order { stamp, action }, loan.orders));
            has_crashed |= crashes;
            crashes
        };
        let (is_apart, unused) = (own_disk.is_some(), &mut Vec::new());
        let lent = Lent {
            node,
            clocks: loan.clocks,
            random: loan.random,
            disk: match own_disk {
                Some(disk) => disk,
                None => loan.disk,
            },
            timer_count: loan.timer_count,
            orders: unused,
        };
        let service_time = self.spent + skipped.elapsed;
        let mut child = Context::with_faults(lent, service_time, None, self.slowdown);
        child.outlet = Outlet::Parent(&mut issue);
        let result = handler(&mut child);
        self.spent = child.spent.saturating_sub(skipped.elapsed);
        self.has_slowed |= child.has_slowed;
        *self.has_read_wall_clock.get_mut() |= *child.has_read_wall_clock.get_mut();
        *self.has_read_local_clock.get_mut() |= *child.has_read_local_clock.get_mut();
        if has_crashed && is_apart {
            self.loan.disk.die();
        }
        result
    }

    /// A handler runs at once but spans virtual time. A stamp places an order within that span, so
    /// that a crash in the middle of the handler cancels only the later orders.
    #[inline]
    fn stamp(&self) -> Stamp {
        let disk = self.loan.disk.spent();
        Stamp {
            elapsed: self.spent + disk.time,
            disk_operations: disk.operations,
        }
    }

    #[cfg_attr(not(any(debug_assertions, target_family = "wasm")), inline(always))]
    fn order(&mut self, stamp: Stamp, action: Action<P>) {
        let orders = &mut *self.loan.orders;
        // With spare capacity, the compiler can construct the order in the buffer without a copy.
        if matches!(self.outlet, Outlet::Host) && orders.len() < orders.capacity() {
            orders.push(Order { stamp, action });
        } else if self.outlet.issue(Order { stamp, action }, orders) {
            self.loan.disk.die();
        }
    }
}

impl<P: Process> Outlet<'_, P> {
    /// Issues an order, unless an earlier one has crashed the node. Returns whether this one does.
    #[cold]
    fn issue(&mut self, order: Order<P>, orders: &mut Vec<Order<P>>) -> bool {
        let crashes = match self {
            Self::Parent(issue) => return issue(order),
            Self::Trap(trap) if trap.sprung().is_some() => return false,
            Self::Trap(trap) => trap.sees(&order.action, order.stamp.elapsed),
            Self::Host => false,
        };
        orders.push(order);
        crashes
    }
}
