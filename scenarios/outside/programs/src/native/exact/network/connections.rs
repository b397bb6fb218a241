//! Turns what a program does with its connections into segments, and segments into bytes.
//!
//! There are no packets, and bytes need no acknowledgement, since the simulator's links repeat what they
//! lose. A socket that must notice a silent peer sends probes, which the peer's kernel answers.

use std::collections::VecDeque;
use std::net::SocketAddrV4;
use std::os::fd::OwnedFd;

use nix::errno::Errno;
use rustix::event::{PollFd, PollFlags};
use rustix::net::{self, SendFlags, Shutdown};

use super::options::Endings;
use super::{SocketState, Sockets, plumbing};
use crate::native::exact::calls::NANOS_PER_SEC;
use crate::native::exact::streams::is_ready;
use crate::native::exact::waits::poll_now;
use crate::{Segment, SegmentBody};

/// The most bytes that may be on their way to a socket, and the most in one segment.
const WINDOW_BYTES: usize = 1 << 18;
const SEGMENT_BYTES: usize = 1 << 16;

/// The time after which Linux gives up repeating bytes. Until then it sends no probes of keep-alive.
const RETRANSMIT_NANOS: u64 = 924 * NANOS_PER_SEC;

/// The longest time for which Linux delays an acknowledgement.
const ACKNOWLEDGE_NANOS: u64 = NANOS_PER_SEC / 5;

/// The time after which a client repeats a request for a connection that got no answer.
const REPEAT_NANOS: u64 = NANOS_PER_SEC;

/// The length of the state TIME_WAIT.
const LINGER_NANOS: u64 = 60 * NANOS_PER_SEC;

/// A connection's number, and whether this end is the client.
type Key = (u64, bool);

/// One end of a connection.
pub(super) struct Connection {
    /// The tracer's end of the Unix socket.
    end: OwnedFd,
    /// The inode of the program's end, unless that has yet to be accepted.
    pub(super) inode: Option<u64>,
    pub(super) endings: Endings,
    peer: u32,
    /// The address that the connection was made to.
    server: SocketAddrV4,
    is_connecting: bool,
    sent_count: u64,
    received_count: u64,
    /// The bytes that it may still send.
    window: usize,
    /// The bytes that do not fit into the program's socket yet.
    pending: VecDeque<u8>,
    /// The bytes that the program has got since the peer's window last grew.
    passed_bytes: usize,
    has_sent_end: bool,
    has_received_end: bool,
    /// The time of the last segment from the peer, and the number of probes since.
    heard_at: u64,
    probe_count: u64,
    unanswered: VecDeque<Probe>,
    /// Whether bytes have been sent since the last probe, while keep-alive could end the connection.
    has_unprobed_bytes: bool,
    /// The time of the probe whose answer will stand for the acknowledgement of those bytes.
    confirm_at: Option<u64>,
}

struct Probe {
    sent_at: u64,
    /// Whether its answer acknowledges any bytes.
    follows_bytes: bool,
}

impl Connection {
    fn new(end: OwnedFd, peer: u32, server: SocketAddrV4, now: u64) -> Self {
        Self {
            end,
            inode: None,
            endings: Endings::default(),
            peer,
            server,
            is_connecting: false,
            sent_count: 0,
            received_count: 0,
            window: WINDOW_BYTES,
            pending: VecDeque::new(),
            passed_bytes: 0,
            has_sent_end: false,
            has_received_end: false,
            heard_at: now,
            probe_count: 0,
            unanswered: VecDeque::new(),
            has_unprobed_bytes: false,
            confirm_at: None,
        }
    }

    /// Returns the time at which it gives up, or sends the next probe of keep-alive.
    fn due(&self) -> Option<u64> {
        let times = [self.deadline(), self.next_probe(), self.confirm_at];
        times.into_iter().flatten().min()
    }

    /// Returns the time at which it gives up, unless the peer answers first.
    fn deadline(&self) -> Option<u64> {
        match self.endings.patience {
            patience if self.is_connecting => {
                Some(self.heard_at + self.endings.connect_nanos.min(patience.unwrap_or(u64::MAX)))
            }
            Some(patience) => Some(self.unanswered.front()?.sent_at + patience),
            None if self.has_unacknowledged_bytes() => Some(self.heard_at + RETRANSMIT_NANOS),
            None => Some(self.heard_at + self.endings.keep_alive?.patience()),
        }
    }

    fn has_unacknowledged_bytes(&self) -> bool {
        self.has_unprobed_bytes || self.unanswered.iter().any(|probe| probe.follows_bytes)
    }

    /// Notes that bytes are on their way, if that would stop keep-alive from ending the connection.
    fn expect_acknowledgement(&mut self, now: u64) {
        let keep_alive = self.endings.keep_alive;
        if keep_alive.is_none_or(|it| it.patience() >= RETRANSMIT_NANOS) {
            return;
        }
        self.confirm_at.get_or_insert(now + ACKNOWLEDGE_NANOS);
        self.has_unprobed_bytes = true;
    }

    fn next_probe(&self) -> Option<u64> {
        let it = self.endings.keep_alive.filter(|_| !self.is_connecting)?;
        Some(self.heard_at + it.idle + self.probe_count * it.interval)
    }

    /// Returns the events at its end that let it continue. A hang-up is always among them.
    fn interest(&self) -> Option<PollFlags> {
        let mut events = PollFlags::empty();
        events.set(PollFlags::IN, !self.has_sent_end && self.window > 0);
        events.set(PollFlags::OUT, !self.pending.is_empty());
        (!self.is_connecting && (self.has_sent_end || !events.is_empty())).then_some(events)
    }
}

impl Sockets {
    pub(super) fn announce_start(&mut self) {
        let from = self.network.index;
        let others = (0..self.network.count).filter(|it| *it != from);
        self.outbox.extend(others.map(|to| Segment {
            from,
            to,
            connection: 0,
            is_from_client: false,
            port: 0,
            sequence: 0,
            body: SegmentBody::Started,
        }));
    }

    /// Begins a connection for the socket `inode`, which is attached to `end`.
    pub(super) fn open(&mut self, inode: u64, end: OwnedFd, to: (u32, SocketAddrV4), now: u64) {
        let (key, socket) = ((self.next_connection, true), &self.sockets[&inode]);
        self.next_connection += 1;
        let connection = Connection {
            inode: Some(inode),
            endings: socket.options.endings(),
            is_connecting: true,
            ..Connection::new(end, to.0, to.1, now)
        };
        let body = SegmentBody::Connect(socket.local, to.1);
        self.connections.insert(key, connection);
        self.send(key, body);
    }

    pub(in crate::native::exact) fn next_due(&self) -> Option<u64> {
        let repeat = self.repeats.front().map(|(at, _)| *at);
        let dues = self.connections.values().filter_map(Connection::due);
        dues.chain(repeat).min()
    }

    /// Moves bytes to and from the program, and adds the segments for other nodes to `out`. Returns
    /// whether any of its sockets may have become ready.
    pub(in crate::native::exact) fn pump(
        &mut self,
        now: u64,
        out: &mut dyn FnMut(Segment),
    ) -> bool {
        let (mut keys, mut polled, mut due) = (Vec::new(), Vec::new(), Vec::new());
        for (key, connection) in &self.connections {
            if connection.due().is_some_and(|it| it <= now) {
                due.push(*key);
            } else if let Some(events) = connection.interest() {
                keys.push(*key);
                polled.push(PollFd::new(&connection.end, events));
            }
        }
        poll_now(&mut polled);
        let events = Vec::from_iter(polled.iter().map(PollFd::revents));
        let mut has_changed = !due.is_empty();
        for (key, events) in keys.into_iter().zip(events).filter(|it| !it.1.is_empty()) {
            has_changed = true;
            self.take_from_program(key, events.contains(PollFlags::HUP), now);
            self.give_to_program(key, now);
        }
        due.into_iter().for_each(|key| self.time_out(key, now));
        while self.repeats.front().is_some_and(|(at, _)| *at <= now) {
            let (_, request) = self.repeats.pop_front().expect("it was just found");
            has_changed = true;
            self.receive(&request, now);
        }
        while let Some(segment) = self.outbox.pop_front() {
            if segment.to == self.network.index {
                has_changed = true;
                self.receive(&segment, now);
            } else {
                out(segment);
            }
        }
        has_changed
    }

    pub(in crate::native::exact) fn receive(&mut self, segment: &Segment, now: u64) {
        let key = (segment.connection, !segment.is_from_client);
        let Some(connection) = self.connections.get_mut(&key) else {
            return self.receive_unknown(segment, now);
        };
        // A link that is not a connection may repeat a segment.
        if segment.sequence < connection.received_count && segment.body != SegmentBody::Reset {
            return;
        }
        let is_next = segment.sequence == connection.received_count;
        connection.received_count += 1;
        (connection.heard_at, connection.probe_count) = (now, 0);
        match &segment.body {
            SegmentBody::Reset => return self.close(key, Some(Errno::ECONNRESET)),
            _ if !is_next => return self.abort(key, Errno::ECONNRESET),
            SegmentBody::Accept => {
                connection.is_connecting = false;
                plumbing::unplug(&connection.end);
                if let Some(socket) = connection.inode.and_then(|it| self.sockets.get_mut(&it)) {
                    socket.state = SocketState::Connected(connection.server);
                }
            }
            SegmentBody::Data(bytes) => connection.pending.extend(&**bytes),
            SegmentBody::Window(0) => {
                connection.unanswered.pop_front();
                connection.has_unprobed_bytes &= connection.confirm_at.is_some();
            }
            SegmentBody::Window(bytes) => connection.window += *bytes as usize,
            SegmentBody::KeepAlive => self.send(key, SegmentBody::Window(0)),
            SegmentBody::End => connection.has_received_end = true,
            SegmentBody::Connect(..) | SegmentBody::Started => {}
        }
        self.give_to_program(key, now);
    }

    fn receive_unknown(&mut self, segment: &Segment, now: u64) {
        let is_refused = match segment.body {
            SegmentBody::Connect(client, server) => {
                self.admit(segment, client, server, now).is_none()
            }
            SegmentBody::Started => {
                self.on_peer_started(segment.from);
                false
            }
            SegmentBody::Accept | SegmentBody::Data(_) | SegmentBody::KeepAlive => true,
            SegmentBody::Reset => {
                (self.repeats).retain(|(_, request)| request.connection != segment.connection);
                false
            }
            SegmentBody::Window(_) | SegmentBody::End => false,
        };
        if is_refused {
            self.outbox.push_back(Segment {
                from: segment.to,
                to: segment.from,
                is_from_client: !segment.is_from_client,
                body: SegmentBody::Reset,
                ..*segment
            });
        }
    }

    /// Breaks the connections to a node that has just started. An attempt to connect may have reached
    /// either of its lives, so it is repeated instead, as TCP would repeat it.
    fn on_peer_started(&mut self, peer: u32) {
        let affected = self.connections.iter().filter(|it| it.1.peer == peer);
        for key in Vec::from_iter(affected.map(|it| *it.0)) {
            let connection = self.connections.get_mut(&key).expect("it was just found");
            let socket = connection.inode.and_then(|it| self.sockets.get(&it));
            match socket.filter(|_| connection.is_connecting) {
                Some(socket) => {
                    let body = SegmentBody::Connect(socket.local, connection.server);
                    connection.sent_count = 0;
                    self.send(key, body);
                }
                None => self.abort(key, Errno::ECONNRESET),
            }
        }
    }

    /// Queues a new connection at the socket that listens for it, if there is one. If that has no
    /// room, Linux drops the request, and the client repeats it.
    fn admit(
        &mut self,
        segment: &Segment,
        client: SocketAddrV4,
        server: SocketAddrV4,
        now: u64,
    ) -> Option<()> {
        let (_, inode) = (self.listening_at(server.port()))
            .find(|it| it.0.is_unspecified() || it.0 == *server.ip())?;
        let listener = self.sockets.get_mut(&inode)?;
        let SocketState::Listening(queue) = &mut listener.state else {
            unreachable!("a listener keeps its state");
        };
        let end = match (queue.len() < listener.backlog).then(|| self.plumbing.dial(inode)) {
            None | Some(Err(rustix::io::Errno::AGAIN)) => {
                self.repeats
                    .push_back((now + REPEAT_NANOS, segment.clone()));
                return Some(());
            }
            Some(end) => end.ok()?,
        };
        queue.push_back((segment.connection, server, client));
        let connection = Connection {
            received_count: 1,
            ..Connection::new(end, segment.from, server, now)
        };
        let key = (segment.connection, false);
        self.connections.insert(key, connection);
        self.send(key, SegmentBody::Accept);
        Some(())
    }

    /// Sends what the program has written, as far as the window allows. `is_closed` says that the
    /// program will neither read nor write any more.
    fn take_from_program(&mut self, key: Key, is_closed: bool, now: u64) {
        let mut buffer = Vec::with_capacity(SEGMENT_BYTES);
        while let Some(connection) = self.connections.get_mut(&key) {
            if connection.has_sent_end {
                if is_closed {
                    self.close(key, None);
                }
                return;
            } else if connection.window == 0 {
                return;
            }
            buffer.clear();
            let room = rustix::buffer::spare_capacity(&mut buffer);
            match rustix::io::read(&connection.end, room) {
                Ok(0) if is_closed && connection.endings.resets_on_close => {
                    return self.abort(key, Errno::ECONNRESET);
                }
                Ok(0) => {
                    connection.has_sent_end = true;
                    let (_, is_client) = key;
                    if !is_client && !connection.has_received_end {
                        (self.lingering).insert(connection.server.port(), now + LINGER_NANOS);
                    }
                    self.send(key, SegmentBody::End);
                }
                Ok(count) => {
                    connection.window = connection.window.saturating_sub(count);
                    connection.expect_acknowledgement(now);
                    let needs_answer = connection.endings.patience.is_some();
                    self.send(key, SegmentBody::Data(buffer[..].into()));
                    if needs_answer {
                        self.probe(key, now);
                    }
                }
                Err(rustix::io::Errno::AGAIN) => return,
                // The program has closed its socket with bytes unread.
                Err(_) => return self.abort(key, Errno::ECONNRESET),
            }
        }
    }

    /// Passes on the bytes that fit into the program's socket, and then any end.
    fn give_to_program(&mut self, key: Key, now: u64) {
        let Some(connection) = self.connections.get_mut(&key) else {
            return;
        };
        if !connection.pending.is_empty() {
            let (bytes, flags) = (connection.pending.make_contiguous(), SendFlags::NOSIGNAL);
            let count = match net::send(&connection.end, bytes, flags) {
                Ok(count) => count,
                Err(rustix::io::Errno::AGAIN) => 0,
                // The program has shut down only its reading, and may still write.
                Err(_) if !is_ready(&connection.end, PollFlags::HUP) => {
                    if let Some(socket) = connection.inode.and_then(|it| self.sockets.get_mut(&it))
                    {
                        socket.has_discarded_bytes = true;
                    }
                    bytes.len()
                }
                // The program no longer reads. What it wrote before still precedes the reset.
                Err(_) => {
                    self.take_from_program(key, false, now);
                    return self.abort(key, Errno::EPIPE);
                }
            };
            connection.pending.drain(..count);
            connection.passed_bytes += count;
        }
        if connection.has_received_end && connection.pending.is_empty() {
            let _ = net::shutdown(&connection.end, Shutdown::Write);
        } else if connection.passed_bytes >= WINDOW_BYTES / 4 {
            let passed = std::mem::take(&mut connection.passed_bytes);
            self.send(key, SegmentBody::Window(passed as u32));
        }
    }

    fn time_out(&mut self, key: Key, now: u64) {
        let connection = self.connections.get_mut(&key).expect("it is due");
        if connection.deadline().is_some_and(|it| it <= now) {
            return self.abort(key, Errno::ETIMEDOUT);
        }
        connection.probe_count += u64::from(connection.next_probe().is_some_and(|at| at <= now));
        self.probe(key, now);
    }

    /// Asks the peer for a sign of life. Its answer also shows that all earlier bytes have arrived.
    fn probe(&mut self, key: Key, now: u64) {
        let connection = self.connections.get_mut(&key).expect("it is open");
        connection.confirm_at = None;
        connection.unanswered.push_back(Probe {
            sent_at: now,
            follows_bytes: std::mem::take(&mut connection.has_unprobed_bytes),
        });
        self.send(key, SegmentBody::KeepAlive);
    }

    fn send(&mut self, key: Key, body: SegmentBody) {
        let Some(connection) = self.connections.get_mut(&key) else {
            return;
        };
        self.outbox.push_back(Segment {
            from: self.network.index,
            to: connection.peer,
            connection: key.0,
            is_from_client: key.1,
            port: connection.server.port(),
            sequence: connection.sent_count,
            body,
        });
        connection.sent_count += 1;
    }

    fn abort(&mut self, key: Key, error: Errno) {
        self.send(key, SegmentBody::Reset);
        self.close(key, Some(error));
    }

    /// Closes the tracer's end, which wakes any thread that waits for the program's.
    fn close(&mut self, key: Key, error: Option<Errno>) {
        let Some(connection) = self.connections.remove(&key) else {
            return;
        };
        let socket = connection.inode.and_then(|it| self.sockets.get_mut(&it));
        if let Some((socket, error)) = socket.zip(error) {
            socket.state = SocketState::Broken;
            socket.error = match error {
                Errno::ECONNRESET if connection.is_connecting => Some(Errno::ECONNREFUSED),
                // After a whole stream, reads find its end and only writes fail.
                _ if connection.has_received_end && connection.pending.is_empty() => None,
                error => Some(error),
            };
            // A Unix socket cannot connect twice, so it stays attached for another attempt. That is
            // only possible if the program waits in `connect`, and does not poll for a hang-up.
            if connection.is_connecting && !socket.is_in_progress {
                socket.state = SocketState::New;
                plumbing::unplug(&connection.end);
                (self.spare_ends).retain(|_, end| !is_ready(end, PollFlags::HUP));
                (self.spare_ends).extend(connection.inode.map(|inode| (inode, connection.end)));
            } else if !connection.is_connecting && socket.error.is_some() {
                (self.reset_ends).extend(connection.inode.map(|inode| (inode, connection.end)));
            }
        }
    }
}
