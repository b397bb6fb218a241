//! The calls that wait for a socket or a pipe, and that the tracer itself continues afterwards.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc::*;
use rustix::event::{PollFd, PollFlags};
use rustix::fs::{FileType, OFlags};

use super::calls::{Call, Reply};
use super::process::Process;
use super::tracer::Tracer;
use super::waits::{Condition, Wakeup, park, poll_now};

/// The calls that write to a socket or a pipe.
pub(super) const WRITING: &[i64] = &[SYS_write, SYS_writev, SYS_sendto, SYS_sendmsg];

/// The bytes that a writable pipe or socket takes without blocking.
const PIECE_BYTES: u64 = 4096;

impl Tracer {
    /// Continues a write of which `done` bytes have been written. Returns `None` unless it goes to a
    /// socket or a pipe.
    pub(super) fn write_stream(&mut self, call: &Call, done: u64) -> Option<Result<Reply, Errno>> {
        let [descriptor, _, third, fourth, ..] = call.arguments;
        let file = self.process(call).ok()?.file(descriptor as i32).ok()?;
        let stat = rustix::fs::fstat(&file).ok()?;
        let kind = FileType::from_raw_mode(stat.st_mode);
        if !matches!(kind, FileType::Socket | FileType::Fifo) {
            return None;
        }
        if let Some(reply) = self.netlink_call(kind, stat.st_ino, call) {
            return Some(reply);
        }
        let mut deadline = None;
        let sockets = self.sockets.as_mut().filter(|_| kind == FileType::Socket);
        if let Some(socket) = sockets.and_then(|it| it.socket(stat.st_ino)) {
            if socket.is_datagram() {
                return Some(self.unsimulated("UDP"));
            } else if let Some(error) = socket.error.take_if(|_| done == 0) {
                return Some(Err(error));
            }
            deadline = socket.options.deadline(SO_SNDTIMEO, self.clock.now);
        }
        let flags = match call.number {
            SYS_sendto => fourth as i32,
            SYS_sendmsg => third as i32,
            _ => 0,
        };
        if flags & MSG_DONTWAIT != 0 || is_nonblocking(&file) {
            return Some(Ok(Reply::Allow));
        }
        Some((self.process(call)).and_then(|it| write_pieces(it, call, file, done, deadline)))
    }

    /// Performs a read or a write, if its file is a socket for netlink.
    pub(super) fn netlink_call(
        &mut self,
        kind: FileType,
        inode: u64,
        call: &Call,
    ) -> Option<Result<Reply, Errno>> {
        let sockets = self.sockets.as_mut().filter(|_| kind == FileType::Socket)?;
        sockets.netlink_call(inode, self.processes.get(&call.process)?, call)
    }

    /// Continues a call that has waited for `file`, and had written `done` bytes before.
    pub(super) fn continue_stream(
        &mut self,
        call: &Call,
        (file, events, done): (&OwnedFd, PollFlags, u64),
        (wakeup, has_deadline): (Wakeup, bool),
    ) -> Result<Reply, Errno> {
        match call.number {
            SYS_connect if is_ready(file, events) => self.end_connect(file),
            SYS_accept | SYS_accept4 if is_ready(file, events) => self.socket_call(call),
            number if is_ready(file, events) && WRITING.contains(&number) => {
                self.write_stream(call, done).unwrap_or(Err(Errno::EBADF))
            }
            _ if is_ready(file, events) => self.read(call),
            _ if done > 0 => Ok(Reply::Return(done.cast_signed())),
            SYS_connect if wakeup == Wakeup::Timeout => Err(Errno::EINPROGRESS),
            _ if wakeup == Wakeup::Timeout => Err(Errno::EAGAIN),
            number if has_deadline || number == SYS_connect => Err(Errno::EINTR),
            // The kernel interrupts the call, and knows whether to restart it.
            _ => Ok(Reply::Allow),
        }
    }
}

/// Performs a blocking write for the program, as far as there is room.
fn write_pieces(
    process: &Process,
    call: &Call,
    file: OwnedFd,
    mut done: u64,
    deadline: Option<u64>,
) -> Result<Reply, Errno> {
    let buffers = buffers(process, call)?;
    let total = (buffers.iter()).fold(0, |sum: u64, it| sum.saturating_add(it.1));
    let mut start: u64 = 0;
    for (address, size) in buffers {
        let end = start.saturating_add(size);
        while done < end {
            if !is_ready(&file, PollFlags::OUT) {
                return Ok(await_stream(file, PollFlags::OUT, done, deadline));
            } else if total <= PIECE_BYTES {
                return Ok(Reply::Allow);
            }
            let mut piece = vec![0; PIECE_BYTES.min(end - done) as usize];
            process.read(address.wrapping_add(done - start), &mut piece)?;
            match rustix::io::write(&file, &piece) {
                Ok(count) => done += count as u64,
                // The kernel reports the same error, with any signal.
                Err(_) if done == 0 => return Ok(Reply::Allow),
                Err(_) => return Ok(Reply::Return(done.cast_signed())),
            }
        }
        start = end;
    }
    Ok(match done {
        0 => Reply::Allow,
        _ => Reply::Return(done.cast_signed()),
    })
}

/// Returns the address and the size of each buffer of a write or a read.
pub(super) fn buffers(process: &Process, call: &Call) -> Result<Vec<(u64, u64)>, Errno> {
    let [_, address, size, ..] = call.arguments;
    let word = |at: u64, index: u64| process.read_word(at.wrapping_add(8 * index));
    let (list, count) = match call.number {
        SYS_writev => (address, size),
        // Only the kernel can pass the descriptors in a control message.
        SYS_sendmsg if word(address, 5)? != 0 => return Ok(vec![(0, 1)]),
        SYS_sendmsg | SYS_recvmsg => (word(address, 2)?, word(address, 3)?),
        _ => return Ok(vec![(address, size)]),
    };
    if count > UIO_MAXIOV as u64 {
        return Err(Errno::EINVAL);
    }
    (0..count)
        .map(|it| Ok((word(list, 2 * it)?, word(list, 2 * it + 1)?)))
        .collect()
}

/// Parks a call until a file has `events`.
pub(super) fn await_stream(
    file: OwnedFd,
    events: PollFlags,
    done: u64,
    deadline: Option<u64>,
) -> Reply {
    park(Condition::Stream([(file, events)], done), deadline)
}

pub(super) fn is_ready(file: &OwnedFd, events: PollFlags) -> bool {
    poll_now(&mut [PollFd::new(file, events)])
}

pub(super) fn is_nonblocking(file: &OwnedFd) -> bool {
    rustix::fs::fcntl_getfl(file).is_ok_and(|it| it.contains(OFlags::NONBLOCK))
}
