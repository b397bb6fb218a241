//! The system calls that create, name and connect sockets.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::collections::VecDeque;
use std::ffi::OsStr;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;

use nix::errno::Errno;
use nix::libc::*;
use rustix::event::PollFlags;
use rustix::net::SendFlags;

use super::options::{self, Options, VALUE_BYTES};
use super::{Socket, SocketState, Sockets, errno, inode_of, plumbing};
use crate::native::exact::calls::{Call, Reply};
use crate::native::exact::process::Process;
use crate::native::exact::streams::{await_stream, is_nonblocking, is_ready};
use crate::native::exact::tracer::Tracer;

#[rustfmt::skip]
pub(in crate::native::exact) const SOCKET_CALLS: &[i64] = &[
    SYS_socket, SYS_bind, SYS_listen, SYS_accept, SYS_accept4, SYS_connect, SYS_getsockname,
    SYS_getpeername, SYS_setsockopt, SYS_getsockopt,
];

const DONE: Result<Reply, Errno> = Ok(Reply::Return(0));

impl Tracer {
    pub(in crate::native::exact) fn socket_call(&mut self, call: &Call) -> Result<Reply, Errno> {
        if call.number == SYS_socket {
            return self.create_socket(call);
        }
        let [descriptor, second, third, ..] = call.arguments;
        let file = self.process(call)?.file(descriptor as i32)?;
        let (inode, now) = (inode_of(&file), self.clock.now);
        if matches!(call.number, SYS_accept | SYS_accept4) {
            return self.accept(call, file);
        }
        let process = self.processes.get(&call.process).ok_or(Errno::ESRCH)?;
        let sockets = &mut self.sockets;
        if let Some(reply) = sockets.netlink_call(inode, process, call) {
            return reply;
        }
        let Some(socket) = sockets.socket(inode) else {
            return self.unix_socket_call(call, inode);
        };
        match (call.number, &socket.state) {
            (SYS_getsockname, _) => write_address(process, second, third, socket.local),
            (SYS_getpeername, SocketState::Connected(peer)) => {
                write_address(process, second, third, *peer)
            }
            (SYS_getpeername, _) => Err(Errno::ENOTCONN),
            (SYS_getsockopt | SYS_setsockopt, _) => self.option_call(call, &file),
            (SYS_shutdown, SocketState::Listening(_)) => {
                sockets.listeners.retain(|_, listener| *listener != inode);
                Ok(Reply::Allow)
            }
            (SYS_shutdown, SocketState::Connected(_) | SocketState::Connecting) => Ok(Reply::Allow),
            (SYS_shutdown, _) => Err(Errno::ENOTCONN),
            // A Unix socket can connect only once.
            (SYS_connect, SocketState::Spent) => {
                self.unsimulated("`connect` on a non-blocking socket whose connection has failed")
            }
            // Resolvers connect such a socket to reach a name server, or to choose among addresses.
            (SYS_connect, SocketState::Datagram) => Err(Errno::ENETUNREACH),
            (SYS_listen, SocketState::Datagram) => Err(Errno::EOPNOTSUPP),
            (SYS_connect, _) => {
                let mut to = read_address(process, second)?;
                if self.has_servers && call.process == self.root {
                    to = sockets.own_server(to);
                }
                sockets.connect(file, to, now)
            }
            (SYS_listen, _) => sockets.listen(&file, inode, second as u32),
            _ => {
                let is_shared = socket.options.get(SOL_SOCKET, SO_REUSEPORT) != Ok(0);
                let address = read_address(process, second)?;
                let mut rivals = sockets.bound_rivals(inode, address).into_iter();
                let result = if rivals.any(|rival| self.socket_file(rival).is_some()) {
                    Err(Errno::EADDRINUSE)
                } else {
                    self.sockets.bind(inode, address, now)
                };
                match result {
                    Err(Errno::EADDRINUSE) if is_shared => self.unsimulated("SO_REUSEPORT"),
                    result => result,
                }
            }
        }
    }

    /// Returns a copy of the program's end of a socket, as long as that is open.
    fn socket_file(&self, inode: u64) -> Option<OwnedFd> {
        let link = format!("socket:[{inode}]");
        let mut processes = self.processes.values();
        processes.find_map(|process| process.file(*process.descriptors_of(&link).first()?).ok())
    }

    /// Closes the tracer's ends of the sockets that have been reset. If such an end has a byte unread,
    /// the kernel gives the program's end an error, which `poll` and `splice` report.
    pub(in crate::native::exact) fn signal_resets(&mut self) {
        for (inode, _end) in std::mem::take(&mut self.sockets.reset_ends) {
            if let Some(file) = self.socket_file(inode) {
                let _ = rustix::net::send(file, &[0], SendFlags::DONTWAIT | SendFlags::NOSIGNAL);
            }
        }
    }

    fn option_call(&mut self, call: &Call, file: &OwnedFd) -> Result<Reply, Errno> {
        let (level, name) = (call.arguments[1] as i32, call.arguments[2] as i32);
        let process = self.processes.get(&call.process).ok_or(Errno::ESRCH)?;
        let (sockets, inode) = (&mut self.sockets, inode_of(file));
        let is_datagram = sockets.known(inode).is_datagram();
        match options::exists(level, name) {
            Some(true) if call.number == SYS_getsockopt => {
                sockets.known(inode).get_option(process, call, file)
            }
            Some(true) => match sockets.set_option(inode, process, call)? {
                2.. if (level, name) == (SOL_SOCKET, SO_RCVLOWAT) => {
                    self.unsimulated("SO_RCVLOWAT")
                }
                _ => DONE,
            },
            // No option matters to a socket that has no traffic.
            None if is_datagram && call.number == SYS_setsockopt => DONE,
            None if !is_datagram => {
                self.unsimulated(&format!("the socket option {name} of level {level}"))
            }
            _ => Err(Errno::ENOPROTOOPT),
        }
    }

    /// Lets a call send, unless its socket is for UDP. Such a socket may exist, but gets no traffic.
    pub(in crate::native::exact) fn refuse_datagram(
        &mut self,
        call: &Call,
    ) -> Result<Reply, Errno> {
        let inode = inode_of(&self.process(call)?.file(call.arguments[0] as i32)?);
        let sockets = &mut self.sockets;
        if sockets
            .socket(inode)
            .is_some_and(|socket| socket.is_datagram())
        {
            return self.unsimulated("UDP");
        }
        Ok(Reply::Allow)
    }

    fn create_socket(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [family, kind, protocol, ..] = call.arguments;
        let state = match (family as i32, kind as i32 & 0xF, protocol as i32) {
            // Libraries probe for the system's log in this way, which is outside the node.
            (AF_UNIX, SOCK_DGRAM, _) => return Err(Errno::EACCES),
            (AF_UNIX, ..) => return Ok(Reply::Allow),
            (AF_INET, SOCK_STREAM, 0 | IPPROTO_TCP) => SocketState::New,
            (AF_INET, SOCK_DGRAM, 0 | IPPROTO_UDP) => SocketState::Datagram,
            // Such a socket never becomes ready, so it cannot serve an event loop.
            (AF_NETLINK, _, NETLINK_ROUTE)
                if self.has_servers && kind as i32 & SOCK_NONBLOCK == 0 =>
            {
                SocketState::Netlink(Vec::new())
            }
            // Runtimes probe for IPv6 and MPTCP, which many real machines lack too.
            (AF_INET, ..) => return Err(Errno::EPROTONOSUPPORT),
            _ => {
                self.was_refused_a_socket = true;
                return Err(Errno::EAFNOSUPPORT);
            }
        };
        let descriptor = self.run_with(call, &[AF_UNIX as u64, kind, 0])?;
        if descriptor >= 0 {
            let inode = inode_of(&self.process(call)?.file(descriptor as i32)?);
            let sockets = &mut self.sockets;
            sockets.sockets.insert(inode, Socket::new(state));
        }
        Ok(Reply::Return(descriptor))
    }

    /// Keeps a real Unix socket within the node's folder, where no other node or service is.
    fn unix_socket_call(&mut self, call: &Call, inode: u64) -> Result<Reply, Errno> {
        let [_, address, size, ..] = call.arguments;
        if call.number == SYS_setsockopt
            && let (SOL_SOCKET, name @ (SO_RCVTIMEO | SO_SNDTIMEO)) = (address as i32, size as i32)
        {
            let value = read_option(self.process(call)?, call)?;
            let sockets = &mut self.sockets;
            let options = sockets.unix_options.entry(inode).or_default();
            options.set(SOL_SOCKET, name, value)?;
        }
        match (call.number, address as i32, size as i32) {
            (SYS_bind | SYS_connect, ..) => {}
            (SYS_setsockopt, SOL_SOCKET, SO_PASSCRED) => return self.unsimulated("SO_PASSCRED"),
            (SYS_getsockopt, SOL_SOCKET, SO_PEERCRED) => {
                let result = self.run_with(call, &[])?;
                if result == 0 {
                    self.show_id_at(call.process, call.arguments[3])?;
                }
                return Ok(Reply::Return(result));
            }
            _ => return Ok(Reply::Allow),
        }
        let mut bytes = vec![0; (size as usize).clamp(2, size_of::<sockaddr_un>())];
        self.process(call)?.read(address, &mut bytes)?;
        let name = bytes[2..].split(|it| *it == 0).next().unwrap_or_default();
        let path = call.absolute(OsStr::from_bytes(name));
        if !name.is_empty() && path.is_some_and(|it| self.disk.contains(&it)) {
            Ok(Reply::Allow)
        } else if call.number == SYS_bind {
            self.unsimulated("a Unix socket outside its folder")
        } else {
            Err(Errno::ENOENT)
        }
    }

    fn accept(&mut self, call: &Call, file: OwnedFd) -> Result<Reply, Errno> {
        let ([descriptor, address, size, ..], now) = (call.arguments, self.clock.now);
        let sockets = &mut self.sockets;
        let inode = inode_of(&file);
        if !is_ready(&file, PollFlags::IN) {
            let deadline = (sockets.options(inode)).and_then(|it| it.deadline(SO_RCVTIMEO, now));
            if is_nonblocking(&file) {
                self.charge_poll();
                return Err(Errno::EAGAIN);
            }
            return Ok(await_stream(file, PollFlags::IN, 0, deadline));
        } else if sockets.socket(inode).is_none() {
            return Ok(Reply::Allow);
        }
        let accepted = self.run_with(call, &[descriptor, 0, 0])?;
        if accepted >= 0 {
            let file = self.process(call)?.file(accepted as i32)?;
            let sockets = &mut self.sockets;
            let peer = sockets.adopt(inode, &file)?;
            write_address(self.process(call)?, address, size, peer)?;
        }
        Ok(Reply::Return(accepted))
    }

    /// Returns the result of a blocking `connect`, whose answer has come.
    pub(in crate::native::exact) fn end_connect(&mut self, file: &OwnedFd) -> Result<Reply, Errno> {
        let socket = self.sockets.socket(inode_of(file));
        socket.and_then(|it| it.error.take()).map_or(DONE, Err)
    }
}

impl Sockets {
    fn known(&mut self, inode: u64) -> &mut Socket {
        self.socket(inode).expect("the caller has found it")
    }

    fn bind(&mut self, inode: u64, mut address: SocketAddrV4, now: u64) -> Result<Reply, Errno> {
        if self.node_at(*address.ip()) != Some(self.network.index) {
            return Err(Errno::EADDRNOTAVAIL);
        } else if self.known(inode).local.port() != 0 {
            return Err(Errno::EINVAL);
        } else if address.port() == 0 {
            address.set_port(self.free_port());
        }
        // UDP has ports of its own.
        if !self.known(inode).is_datagram() {
            self.check_free(address)?;
            let is_lingering = (self.lingering.get(&address.port())).is_some_and(|end| now < *end);
            if is_lingering && self.known(inode).options.get(SOL_SOCKET, SO_REUSEADDR) == Ok(0) {
                return Err(Errno::EADDRINUSE);
            }
        }
        self.known(inode).local = address;
        DONE
    }

    /// Returns the address at which the supervisor reaches a server. If nothing listens at the
    /// node's own address, it tries 127.0.0.1, as any client on that machine could.
    fn own_server(&self, to: SocketAddrV4) -> SocketAddrV4 {
        let listening = Vec::from_iter(self.listening_at(to.port()).map(|(address, _)| address));
        if *to.ip() == self.address() && listening == [Ipv4Addr::LOCALHOST] {
            return SocketAddrV4::new(Ipv4Addr::LOCALHOST, to.port());
        }
        to
    }

    /// Lists the sockets that have been bound to an address without listening yet, and that keep the
    /// socket `inode` from it if they are still open.
    fn bound_rivals(&self, inode: u64, address: SocketAddrV4) -> Vec<u64> {
        let own = &self.sockets[&inode];
        if address.port() == 0 || own.is_datagram() {
            return Vec::new();
        }
        let reuses = |socket: &Socket| socket.options.get(SOL_SOCKET, SO_REUSEADDR) != Ok(0);
        let rivals = self.sockets.iter().filter(|(other, socket)| {
            **other != inode
                && matches!(socket.state, SocketState::New)
                && socket.local.port() == address.port()
                && overlap(*socket.local.ip(), *address.ip())
                && !(reuses(own) && reuses(socket))
        });
        rivals.map(|(other, _)| *other).collect()
    }

    fn check_free(&self, address: SocketAddrV4) -> Result<(), Errno> {
        let mut listeners = self.listening_at(address.port());
        if listeners.any(|(other, _)| overlap(other, *address.ip())) {
            return Err(Errno::EADDRINUSE);
        }
        Ok(())
    }

    fn listen(&mut self, file: &OwnedFd, inode: u64, backlog: u32) -> Result<Reply, Errno> {
        // Linux lets one more connection wait than the program asks for.
        self.known(inode).backlog = backlog.min(plumbing::BACKLOG as u32) as usize + 1;
        let socket = self.known(inode);
        let mut local = match socket.state {
            SocketState::New => socket.local,
            SocketState::Listening(_) => return DONE,
            _ => return Err(Errno::EINVAL),
        };
        if local.port() == 0 {
            local.set_port(self.free_port());
        }
        self.check_free(local)?;
        self.plumbing.listen(file, inode).map_err(errno)?;
        self.listeners.insert((local.port(), *local.ip()), inode);
        let socket = self.known(inode);
        (socket.local, socket.state) = (local, SocketState::Listening(VecDeque::new()));
        DONE
    }

    /// Records the socket that the program has accepted from a listener, and returns its peer.
    fn adopt(&mut self, listener: u64, file: &OwnedFd) -> Result<SocketAddrV4, Errno> {
        let listener = self.known(listener);
        let SocketState::Listening(queue) = &mut listener.state else {
            return Err(Errno::EINVAL);
        };
        let (number, local, peer) = queue.pop_front().ok_or(Errno::ECONNABORTED)?;
        let mut socket = Socket {
            local,
            options: listener.options.clone(),
            ..Socket::new(SocketState::Connected(peer))
        };
        plumbing::limit_buffer(file).map_err(errno)?;
        let inode = inode_of(file);
        match self.connections.get_mut(&(number, false)) {
            Some(it) => (it.inode, it.endings) = (Some(inode), socket.options.endings()),
            None => socket.error = Some(Errno::ECONNRESET),
        }
        self.sockets.insert(inode, socket);
        Ok(peer)
    }

    fn connect(&mut self, file: OwnedFd, mut to: SocketAddrV4, now: u64) -> Result<Reply, Errno> {
        let inode = inode_of(&file);
        let socket = self.known(inode);
        let mut local = match socket.state {
            SocketState::New => socket.error.take().map_or(Ok(socket.local), Err)?,
            SocketState::Connecting => return Err(Errno::EALREADY),
            SocketState::Broken => {
                socket.state = SocketState::Spent;
                return Err(socket.error.take().unwrap_or(Errno::ECONNABORTED));
            }
            _ if std::mem::take(&mut socket.is_in_progress) => return DONE,
            _ => return Err(Errno::EISCONN),
        };
        let node = self.node_at(*to.ip()).ok_or(Errno::ENETUNREACH)?;
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        if local.ip().is_unspecified() {
            let is_local = node == self.network.index && *to.ip() != self.address();
            local.set_ip(if is_local {
                Ipv4Addr::LOCALHOST
            } else {
                self.address()
            });
        }
        if local.port() == 0 {
            local.set_port(self.free_port());
        }
        let end = match self.spare_ends.remove(&inode) {
            Some(end) => plumbing::plug(&file).map(|()| end),
            None => self.plumbing.attach(&file),
        };
        let end = end.map_err(errno)?;
        let socket = self.known(inode);
        socket.is_in_progress = is_nonblocking(&file);
        (socket.local, socket.state) = (local, SocketState::Connecting);
        let deadline = socket.options.deadline(SO_SNDTIMEO, now);
        self.open(inode, end, (node, to), now);
        if is_nonblocking(&file) {
            return Err(Errno::EINPROGRESS);
        }
        Ok(await_stream(file, PollFlags::OUT, 0, deadline))
    }

    /// Performs `setsockopt`, and returns the value.
    fn set_option(&mut self, inode: u64, process: &Process, call: &Call) -> Result<i128, Errno> {
        let (level, name) = (call.arguments[1] as i32, call.arguments[2] as i32);
        let value = read_option(process, call)?;
        let options = &mut self.known(inode).options;
        options.set(level, name, value)?;
        let endings = options.endings();
        if let Some(it) = self
            .connections
            .values_mut()
            .find(|it| it.inode == Some(inode))
        {
            it.endings = endings;
        }
        Ok(value)
    }
}

impl Socket {
    fn get_option(
        &mut self,
        process: &Process,
        call: &Call,
        file: &OwnedFd,
    ) -> Result<Reply, Errno> {
        let [_, level, name, address, size, _] = call.arguments;
        let (level, name) = (level as i32, name as i32);
        let value = match (level, name) {
            (SOL_SOCKET, SO_ERROR) => self.take_error(file).map_or(0, |it| it as i128),
            (SOL_SOCKET, SO_TYPE) => return Ok(Reply::Allow),
            (SOL_SOCKET, SO_ACCEPTCONN) => matches!(self.state, SocketState::Listening(_)).into(),
            (SOL_SOCKET, SO_DOMAIN) => AF_INET.into(),
            (SOL_SOCKET, SO_PROTOCOL) if self.is_datagram() => IPPROTO_UDP.into(),
            (SOL_SOCKET, SO_PROTOCOL) => IPPROTO_TCP.into(),
            // Only the first byte has a meaning here. It is the state, as `tcp_states.h` numbers it.
            (SOL_TCP, TCP_INFO) => match self.state {
                SocketState::Connected(_) if is_ready(file, PollFlags::RDHUP) => 8,
                SocketState::Connected(_) => 1,
                SocketState::Connecting => 2,
                SocketState::Listening(_) => 10,
                _ => 7,
            },
            _ => self.options.get(level, name)?,
        };
        let count = Options::size_bytes(level, name).min(process.read_u32(size)? as usize);
        let mut bytes = value.to_le_bytes().to_vec();
        bytes.resize(count, 0);
        process.write(address, &bytes)?;
        process.write(size, &(count as u32).to_le_bytes())?;
        DONE
    }
}

fn overlap(one: Ipv4Addr, other: Ipv4Addr) -> bool {
    one == other || one.is_unspecified() || other.is_unspecified()
}

/// Reads the value of `setsockopt`.
fn read_option(process: &Process, call: &Call) -> Result<i128, Errno> {
    let [_, level, name, address, size, _] = call.arguments;
    let (level, name, size) = (level as i32, name as i32, size as u32 as usize);
    let mut bytes = [0; VALUE_BYTES];
    let count = Options::size_bytes(level, name).min(size).min(VALUE_BYTES);
    process.read(address, &mut bytes[..count])?;
    let value = i128::from_le_bytes(bytes);
    options::check(level, name, value, size)?;
    Ok(value)
}

/// Reads a `sockaddr_in`.
fn read_address(process: &Process, address: u64) -> Result<SocketAddrV4, Errno> {
    let [f0, f1, p0, p1, ip @ ..] = process.read_word(address)?.to_le_bytes();
    if i32::from(u16::from_le_bytes([f0, f1])) != AF_INET {
        return Err(Errno::EAFNOSUPPORT);
    }
    Ok(SocketAddrV4::new(ip.into(), u16::from_be_bytes([p0, p1])))
}

fn write_address(process: &Process, to: u64, size: u64, it: SocketAddrV4) -> Result<Reply, Errno> {
    write_name(process, to, size, &socket_name(it))?;
    DONE
}

/// Returns a `sockaddr_in`.
pub(super) fn socket_name(address: SocketAddrV4) -> Vec<u8> {
    let (family, port) = ((AF_INET as u16).to_le_bytes(), address.port().to_be_bytes());
    [&family[..], &port, &address.ip().octets(), &[0; 8]].concat()
}

/// Writes as much of a socket's name as fits into the room at `size`, and then its size there.
pub(super) fn write_name(process: &Process, to: u64, size: u64, name: &[u8]) -> Result<(), Errno> {
    if to == 0 {
        return Ok(());
    }
    let room = process.read_u32(size)? as usize;
    process.write(to, &name[..room.min(name.len())])?;
    process.write(size, &(name.len() as u32).to_le_bytes())
}
