//! Corrects the reads and writes for which a Unix socket would not behave like TCP.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use nix::errno::Errno;
use nix::libc::*;

use super::SocketState;
use crate::native::exact::calls::{Call, Reply};
use crate::native::exact::streams::{flags, writes};
use crate::native::exact::tracer::Tracer;

/// The flags that work as they do for TCP, or that only tune it.
const HARMLESS_FLAGS: i32 =
    MSG_DONTWAIT | MSG_PEEK | MSG_WAITALL | MSG_NOSIGNAL | MSG_MORE | MSG_EOR | MSG_CMSG_CLOEXEC;

const FLAG_NAMES: [(i32, &str); 4] = [
    (MSG_OOB, "MSG_OOB"),
    (MSG_TRUNC, "MSG_TRUNC"),
    (MSG_FASTOPEN, "MSG_FASTOPEN"),
    (MSG_ZEROCOPY, "MSG_ZEROCOPY"),
];

/// The offset of the size of the name in a `msghdr`.
const NAME_SIZE_OFFSET: u64 = 8;

impl Tracer {
    /// Fails if TCP would refuse a read or a write on the socket `inode`, or if it is not simulated.
    pub(in crate::native::exact) fn check_transfer(
        &mut self,
        call: &Call,
        inode: u64,
        is_nonblocking: bool,
    ) -> Result<(), Errno> {
        let is_write = writes(call);
        let Some(socket) = self.sockets.socket(inode) else {
            return Ok(());
        };
        let unknown = flags(call) & !HARMLESS_FLAGS;
        match socket.state {
            SocketState::Datagram if is_write => self.unsimulated("UDP").map(drop),
            SocketState::Datagram | SocketState::Netlink(_) => Ok(()),
            _ if socket.has_discarded_bytes && !is_write => {
                (self.unsimulated("a read of bytes that arrived after SHUT_RD")).map(drop)
            }
            _ if unknown == MSG_ERRQUEUE => Err(Errno::EAGAIN),
            _ if unknown != 0 => {
                let known = FLAG_NAMES.iter().find(|(flag, _)| unknown & flag != 0);
                let name = known.map_or(format!("{unknown:#x}"), |(_, name)| (*name).to_owned());
                self.unsimulated(&format!("the flag {name}")).map(drop)
            }
            SocketState::New | SocketState::Listening(_) => {
                let usual = if is_write {
                    Errno::EPIPE
                } else {
                    Errno::ENOTCONN
                };
                Err(socket.error.take().unwrap_or(usual))
            }
            SocketState::Connecting if is_write && is_nonblocking => Err(Errno::EAGAIN),
            _ => Ok(()),
        }
    }

    /// Lets the kernel run a read or a write that will not block. TCP ignores the address that a write
    /// names, and gives a read none.
    pub(in crate::native::exact) fn transfer(
        &mut self,
        call: &Call,
        inode: u64,
    ) -> Result<Reply, Errno> {
        let socket = self.sockets.socket(inode);
        if socket.is_none() {
            return Ok(Reply::Allow);
        }
        let [first, second, third, fourth, name, name_size] = call.arguments;
        let result = match call.number {
            SYS_sendto | SYS_recvfrom if name != 0 => {
                if call.number == SYS_recvfrom {
                    self.process(call)?.write(name_size, &[0; 4])?;
                }
                self.run_with(call, &[first, second, third, fourth, 0, 0])?
            }
            SYS_sendmsg | SYS_recvmsg if self.process(call)?.read_word(second)? != 0 => {
                let name_size = second.wrapping_add(NAME_SIZE_OFFSET);
                let given = self.process(call)?.read_u32(name_size)?;
                self.process(call)?.write(name_size, &[0; 4])?;
                let result = self.run_with(call, &[])?;
                let size = if call.number == SYS_sendmsg { given } else { 0 };
                self.process(call)?.write(name_size, &size.to_le_bytes())?;
                result
            }
            _ => return Ok(Reply::Allow),
        };
        Ok(Reply::Return(result))
    }
}
