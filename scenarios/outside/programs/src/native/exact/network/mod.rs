//! Simulated TCP, without any network socket.
//!
//! A program that asks for a TCP socket gets a Unix socket, whose other end the tracer holds. The
//! kernel therefore buffers bytes and reports readiness as usual, so that `epoll`, `dup` and `fork`
//! need no emulation. Addresses, options and errors come from a table.
//!
//! ```text
//!   program ═ Unix socket ═ tracer ── segments, as simulated messages ── tracer ═ Unix socket ═ program
//! ```
//!
//! | file | job |
//! |---|---|
//! | `calls.rs`, `options.rs`, `transfers.rs` | the system calls on sockets |
//! | `connections.rs` | the segments that a connection sends and receives |
//! | `netlink.rs`, `interfaces.rs` | the list of interfaces |
//! | `plumbing.rs` | the Unix sockets |

mod calls;
mod connections;
mod interfaces;
mod netlink;
mod options;
mod plumbing;
mod transfers;

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::path::PathBuf;

use nix::errno::Errno;
use seedbed_ordered::SortedMap;
use seedbed_sim::Stream;

use crate::{Network, Segment};
pub(super) use calls::SOCKET_CALLS;
use connections::Connection;
use options::Options;
use plumbing::Plumbing;

/// The ports that sockets get if they do not choose one, as on Linux.
const FREE_PORTS: Range<u16> = 32_768..61_000;

/// The sockets of one node.
pub(super) struct Sockets {
    network: Network,
    plumbing: Plumbing,
    /// The program's sockets, by inode.
    sockets: SortedMap<u64, Socket>,
    /// The timeouts of its real Unix sockets, by inode.
    unix_options: SortedMap<u64, Options>,
    /// The tracer's ends of the sockets whose blocking `connect` has failed, and which may try again.
    spare_ends: SortedMap<u64, OwnedFd>,
    /// The tracer's ends of the sockets that have just been reset, until those have been told.
    reset_ends: Vec<(u64, OwnedFd)>,
    /// The requests for connections that found a full backlog, each with the time of its next attempt.
    repeats: VecDeque<(u64, Segment)>,
    /// The time until which each port stays in use, because its server closed a connection first.
    lingering: SortedMap<u16, u64>,
    /// The inode of the latest socket that listened at each port and address.
    listeners: SortedMap<(u16, Ipv4Addr), u64>,
    /// The ends of connections, by their number and by whether they are the client.
    connections: SortedMap<(u64, bool), Connection>,
    next_connection: u64,
    /// The number of ports that have been handed out, from a random start.
    port_count: u64,
    /// The segments that have yet to be delivered, including those for this node.
    outbox: VecDeque<Segment>,
}

/// What a program may find out about one of its sockets.
pub(super) struct Socket {
    local: SocketAddrV4,
    state: SocketState,
    /// The error that the next call reports.
    error: Option<Errno>,
    /// Whether bytes have arrived after `shutdown(SHUT_RD)`. TCP keeps those, unlike a Unix socket.
    has_discarded_bytes: bool,
    options: Options,
    /// The most connections that may wait to be accepted.
    backlog: usize,
    /// Whether `connect` has returned before its connection was made. It then succeeds once more.
    is_in_progress: bool,
}

enum SocketState {
    New,
    /// The socket is for UDP. It may be created, because libraries do that to probe the network.
    Datagram,
    /// The socket asks for the list of interfaces. These bytes of the answer have yet to be read.
    Netlink(Vec<u8>),
    /// The connections wait to be accepted, each with its number and its two addresses.
    Listening(VecDeque<(u64, SocketAddrV4, SocketAddrV4)>),
    Connecting,
    Connected(SocketAddrV4),
    Broken,
    /// The socket is broken, and `connect` has said so.
    Spent,
}

impl Sockets {
    /// Returns the sockets of a node that has just started. They keep their files in `parent`.
    pub(super) fn new(network: Network, parent: PathBuf, random: &mut Stream) -> Self {
        let mut sockets = Self {
            network,
            plumbing: Plumbing::new(parent),
            unix_options: SortedMap::new(),
            spare_ends: SortedMap::new(),
            reset_ends: Vec::new(),
            repeats: VecDeque::new(),
            lingering: SortedMap::new(),
            sockets: SortedMap::new(),
            listeners: SortedMap::new(),
            connections: SortedMap::new(),
            // JSON readers keep 53 bits.
            next_connection: random.below(1 << 52),
            port_count: random.below(FREE_PORTS.len() as u64),
            outbox: VecDeque::new(),
        };
        sockets.announce_start();
        sockets
    }

    /// Returns the socket behind an inode, if it stands for a network socket.
    pub(super) fn socket(&mut self, inode: u64) -> Option<&mut Socket> {
        self.sockets.get_mut(&inode)
    }

    /// Returns the options of a network socket, or of a Unix socket that has a timeout.
    pub(super) fn options(&self, inode: u64) -> Option<&Options> {
        let own = self.sockets.get(&inode).map(|socket| &socket.options);
        own.or(self.unix_options.get(&inode))
    }

    /// Returns the index of the node to which an address leads.
    fn node_at(&self, address: Ipv4Addr) -> Option<u32> {
        let is_of_a_node = address.octets()[..2] == self.address().octets()[..2];
        let is_local = address.is_loopback() && !is_of_a_node;
        (self.network.node_at(address)).or(is_local.then_some(self.network.index))
    }

    pub(super) fn address(&self) -> Ipv4Addr {
        Network::address(self.network.index)
    }

    fn free_port(&mut self) -> u16 {
        self.port_count += 1;
        FREE_PORTS.start + (self.port_count % FREE_PORTS.len() as u64) as u16
    }

    /// Lists the open sockets that listen at a port, with their addresses.
    fn listening_at(&self, port: u16) -> impl Iterator<Item = (Ipv4Addr, u64)> {
        let all =
            (self.listeners).range((port, Ipv4Addr::UNSPECIFIED)..=(port, Ipv4Addr::BROADCAST));
        all.map(|((_, address), inode)| (*address, *inode))
            .filter(|it| self.plumbing.is_listening(it.1))
    }
}

impl Socket {
    fn new(state: SocketState) -> Self {
        Self {
            local: SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0),
            state,
            error: None,
            has_discarded_bytes: false,
            options: Options::default(),
            backlog: usize::MAX,
            is_in_progress: false,
        }
    }

    /// Returns the error that the next call reports, and clears the kernel's too.
    pub(super) fn take_error(&mut self, file: &OwnedFd) -> Option<Errno> {
        let error = self.error.take()?;
        let _ = rustix::net::sockopt::socket_error(file);
        Some(error)
    }

    pub(super) fn is_datagram(&self) -> bool {
        matches!(self.state, SocketState::Datagram)
    }
}

fn inode_of(file: &OwnedFd) -> u64 {
    rustix::fs::fstat(file).map_or(0, |it| it.st_ino)
}

fn errno(error: rustix::io::Errno) -> Errno {
    Errno::from_raw(error.raw_os_error())
}
