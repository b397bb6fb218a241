//! The calls that wait for a socket or a pipe, and that the tracer itself continues afterwards.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc::*;
use rustix::event::{PollFd, PollFlags};
use rustix::fs::{FileType, OFlags, SeekFrom};
use rustix::net::{RecvFlags, SocketType};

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
        let file = (self.process(call).ok()?.file(call.arguments[0] as i32)).ok()?;
        let stat = rustix::fs::fstat(&file).ok()?;
        let kind = FileType::from_raw_mode(stat.st_mode);
        if !matches!(kind, FileType::Socket | FileType::Fifo) {
            return None;
        }
        if let Some(reply) = self.netlink_call(kind, stat.st_ino, call) {
            return Some(reply);
        }
        let socket = (kind == FileType::Socket).then_some(stat.st_ino);
        Some(self.write_to(call, file, socket, done))
    }

    /// Continues a write to a pipe, or to the `socket` with this inode.
    fn write_to(
        &mut self,
        call: &Call,
        file: OwnedFd,
        socket: Option<u64>,
        done: u64,
    ) -> Result<Reply, Errno> {
        let is_nonblocking = flags(call) & MSG_DONTWAIT != 0 || is_nonblocking(&file);
        let mut deadline = None;
        if let Some(inode) = socket {
            self.check_transfer(call, inode, is_nonblocking)?;
            let sockets = &mut self.sockets;
            let socket = sockets.socket(inode).filter(|_| done == 0);
            if let Some(error) = socket.and_then(|it| it.take_error(&file)) {
                return Err(error);
            }
            deadline =
                (sockets.options(inode)).and_then(|it| it.deadline(SO_SNDTIMEO, self.clock.now));
        }
        let reply = match call.number {
            _ if is_nonblocking => Reply::Allow,
            SYS_sendfile => send_file(self.process(call)?, call, file, done, deadline)?,
            _ => write_pieces(self.process(call)?, call, file, done, deadline)?,
        };
        match (reply, socket) {
            (Reply::Allow, Some(inode)) => self.transfer(call, inode),
            (reply, _) => Ok(reply),
        }
    }

    /// Performs a read or a write, if its file is a socket for netlink.
    pub(super) fn netlink_call(
        &mut self,
        kind: FileType,
        inode: u64,
        call: &Call,
    ) -> Option<Result<Reply, Errno>> {
        let sockets = (kind == FileType::Socket).then_some(&mut self.sockets)?;
        sockets.netlink_call(inode, self.processes.get(&call.process)?, call)
    }

    /// Continues a call that has waited for `file`, and had moved `done` bytes before.
    pub(super) fn continue_stream(
        &mut self,
        call: &Call,
        (file, events, done): (&OwnedFd, PollFlags, u64),
        (wakeup, has_deadline): (Wakeup, bool),
    ) -> Result<Reply, Errno> {
        match call.number {
            SYS_connect if is_ready(file, events) => self.end_connect(file),
            SYS_accept | SYS_accept4 if is_ready(file, events) => self.socket_call(call),
            _ if is_ready(file, events) && writes(call) => {
                self.write_stream(call, done).unwrap_or(Err(Errno::EBADF))
            }
            _ if is_ready(file, events) => self.read(call, done),
            _ if done > 0 => Ok(Reply::Return(done.cast_signed())),
            SYS_connect if wakeup == Wakeup::Timeout => Err(Errno::EINPROGRESS),
            _ if wakeup == Wakeup::Timeout => Err(Errno::EAGAIN),
            number if has_deadline || number == SYS_connect => Err(Errno::EINTR),
            // The kernel interrupts the call, and knows whether to restart it.
            _ => Ok(Reply::Allow),
        }
    }
}

pub(super) fn writes(call: &Call) -> bool {
    WRITING.contains(&call.number) || call.number == SYS_sendfile
}

/// Returns the flags of a read or a write, such as `MSG_DONTWAIT`.
pub(super) fn flags(call: &Call) -> i32 {
    match call.number {
        SYS_sendto | SYS_recvfrom => call.arguments[3] as i32,
        SYS_sendmsg | SYS_recvmsg => call.arguments[2] as i32,
        _ => 0,
    }
}

/// Returns whether a read would block although its socket is ready, because of `MSG_WAITALL`.
pub(super) fn waits_for_more(process: &Process, call: &Call, socket: &OwnedFd) -> bool {
    let wanted = || buffers(process, call).map_or(0, |buffers| total_size(&buffers));
    flags(call) & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL
        && rustix::net::sockopt::socket_type(socket) == Ok(SocketType::STREAM)
        && rustix::io::ioctl_fionread(socket).is_ok_and(|ready| ready < wanted())
}

/// Performs a read with `MSG_WAITALL` for the program, as far as there are bytes.
pub(super) fn read_pieces(
    process: &Process,
    call: &Call,
    socket: OwnedFd,
    mut done: u64,
    deadline: Option<u64>,
) -> Result<Reply, Errno> {
    // The bytes come without an address, control messages or flags.
    match call.arguments {
        [_, header, ..] if call.number == SYS_recvmsg => {
            process.write(header.wrapping_add(8), &[0; 4])?;
            process.write(header.wrapping_add(40), &[0; 12])?;
        }
        [.., name_size] => process.write(name_size, &[0; 4])?,
    }
    let mut start: u64 = 0;
    for (address, size) in buffers(process, call)? {
        let end = start.saturating_add(size);
        while done < end {
            let mut piece = vec![0; PIECE_BYTES.min(end - done) as usize];
            match rustix::net::recv(&socket, &mut piece[..], RecvFlags::DONTWAIT) {
                Ok((count @ 1.., _)) => {
                    process.write(address.wrapping_add(done - start), &piece[..count])?;
                    done += count as u64;
                }
                Err(rustix::io::Errno::AGAIN) => {
                    return Ok(await_stream(socket, PollFlags::IN, done, deadline));
                }
                Err(error) if done == 0 => return Err(Errno::from_raw(error.raw_os_error())),
                _ => return Ok(Reply::Return(done.cast_signed())),
            }
        }
        start = end;
    }
    Ok(Reply::Return(done.cast_signed()))
}

/// Performs a blocking `sendfile` for the program, as far as there is room.
fn send_file(
    process: &Process,
    call: &Call,
    file: OwnedFd,
    mut done: u64,
    deadline: Option<u64>,
) -> Result<Reply, Errno> {
    let [_, source, offset_address, total, ..] = call.arguments;
    let source = process.file(source as i32)?;
    // The offset is either the source's own, or in the program's memory.
    let mut offset = match offset_address {
        0 => rustix::fs::tell(&source).map_err(|_| Errno::EINVAL)?,
        address => process.read_word(address)?,
    };
    while done < total {
        let mut piece = vec![0; PIECE_BYTES.min(total - done) as usize];
        let count = rustix::io::pread(&source, &mut piece[..], offset);
        if matches!(count, Ok(1..)) && !is_ready(&file, PollFlags::OUT) {
            return Ok(await_stream(file, PollFlags::OUT, done, deadline));
        }
        let count = match count.and_then(|count| rustix::io::write(&file, &piece[..count])) {
            Ok(count @ 1..) => count as u64,
            // The kernel reports the same error, with any signal.
            Err(_) if done == 0 => return Ok(Reply::Allow),
            _ => break,
        };
        (done, offset) = (done + count, offset + count);
        match offset_address {
            0 => drop(rustix::fs::seek(&source, SeekFrom::Start(offset))),
            address => process.write_words(address, &[offset])?,
        }
    }
    Ok(Reply::Return(done.cast_signed()))
}

fn total_size(buffers: &[(u64, u64)]) -> u64 {
    (buffers.iter()).fold(0, |sum, (_, size)| sum.saturating_add(*size))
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
    let total = total_size(&buffers);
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
    let condition = Condition::Stream([(file, events)], done);
    park(condition, deadline.map(Into::into))
}

pub(super) fn is_ready(file: &OwnedFd, events: PollFlags) -> bool {
    poll_now(&mut [PollFd::new(file, events)])
}

pub(super) fn is_nonblocking(file: &OwnedFd) -> bool {
    rustix::fs::fcntl_getfl(file).is_ok_and(|it| it.contains(OFlags::NONBLOCK))
}
