//! The system calls that can block.
//!
//! A call that would block is parked: its thread stays stopped at the call's entry. The tracer
//! tests files through its own copies of their descriptors. When one is ready the kernel runs the
//! call, which returns at once. Timeouts and futexes never reach the kernel.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc::*;
use nix::unistd::Pid;
use rustix::event::{PollFd, PollFlags, Timespec};
use rustix::fs::FileType;

use super::aio::has_completions;
use super::calls::{Call, NANOS_PER_SEC, Reply};
use super::clocks::{ClockKind, Deadline};
use super::futexes::Futex;
use super::network::Socket;
use super::signals::is_pending;
use super::streams::{await_stream, flags, is_nonblocking, read_pieces, waits_for_more};
use super::tracer::{State, Thread, Tracer};
use super::vdso::TICK;

/// The device numbers of `/dev/random` and `/dev/urandom`.
const RANDOM_DEVICES: [u64; 2] = [0x108, 0x109];
/// The most descriptors that a process can have, as the launcher sets it.
const DESCRIPTORS_MAX: u64 = 1024;

pub(super) struct Wait {
    pub(super) condition: Condition,
    /// The moment at which the call times out.
    pub(super) deadline: Option<Deadline>,
    /// The signals that would make one of its files ready.
    pub(super) signals: u64,
}

pub(super) enum Condition {
    /// Only the deadline or a signal ends the wait.
    Sleep,
    Files(Vec<(OwnedFd, PollFlags)>),
    /// Standard input can be read. It could not when the tracer had written to it so many times.
    Input(Vec<(OwnedFd, PollFlags)>, u64),
    /// A socket or a pipe is ready. The call had moved so many bytes before.
    Stream([(OwnedFd, PollFlags); 1], u64),
    Futex(Futex),
    /// Another thread has woken this one from a futex.
    Woken,
    /// Another thread has interrupted the call, which has this result.
    Interrupted(i64),
    /// The child with this ID, or else any child, has ended.
    Child(Option<Pid>),
    /// A signal outside this mask is pending.
    Signal(u64),
    /// A signal in this set is pending.
    OneOf(u64),
    /// The deadline has come, and the `round` in which a file operation began is over. It began after
    /// `sequence` changes.
    Disk {
        round: u64,
        sequence: u64,
    },
    /// So many asynchronous file operations of a context have completed.
    Completions {
        context: u64,
        count: u64,
    },
    /// The other threads of the process have ended.
    LastThread,
}

/// The reason why a parked thread continues.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wakeup {
    Ready,
    Timeout,
    Signal,
}

impl Tracer {
    /// Continues a read that has got `done` bytes.
    pub(super) fn read(&mut self, call: &Call, done: u64) -> Result<Reply, Errno> {
        let [descriptor, buffer, size, ..] = call.arguments;
        let file = self.process(call)?.file(descriptor as i32)?;
        let stat = rustix::fs::fstat(&file).map_err(|_| Errno::EBADF)?;
        let kind = FileType::from_raw_mode(stat.st_mode);
        if kind == FileType::RegularFile {
            return Ok(Reply::Allow);
        }
        self.clock.now += TICK;
        if kind == FileType::CharacterDevice && RANDOM_DEVICES.contains(&stat.st_rdev) {
            if call.number == SYS_read {
                return self.fill_random(call, buffer, size).map(Reply::Return);
            }
            self.report_call("readv (of /dev/urandom)");
        }
        if let Some(reply) = self.netlink_call(kind, stat.st_ino, call) {
            return reply;
        }
        if size == 0 && matches!(call.number, SYS_read | SYS_readv) {
            return Ok(Reply::Allow);
        }
        let is_nonblocking = flags(call) & MSG_DONTWAIT != 0 || is_nonblocking(&file);
        let is_socket = kind == FileType::Socket;
        if is_socket {
            self.check_transfer(call, stat.st_ino, is_nonblocking)?;
        }
        let sockets = is_socket.then_some(&mut self.sockets);
        let options = sockets.as_ref().and_then(|it| it.options(stat.st_ino));
        let deadline = options.map(|it| it.deadline(SO_RCVTIMEO, self.clock.now));
        let socket = sockets.and_then(|it| it.socket(stat.st_ino));
        // The bytes that arrived before an error are read first.
        let is_drained = |_: &&mut Socket| done == 0 && rustix::io::ioctl_fionread(&file) == Ok(0);
        if let Some(error) = socket
            .filter(is_drained)
            .and_then(|it| it.take_error(&file))
        {
            return Err(error);
        }
        if is_pending(call.thread, self.signals_of_files(call)) {
            return self.read_signals(call);
        }
        let mut files = vec![(file, PollFlags::IN)];
        if is_any_ready(&files) {
            let process = self.process(call)?;
            if done > 0 || !is_nonblocking && waits_for_more(process, call, &files[0].0) {
                return read_pieces(process, call, files.remove(0).0, done, deadline.flatten());
            } else if is_socket {
                return self.transfer(call, stat.st_ino);
            }
            return Ok(self
                .read_timer(call, &files[0].0)
                .map_or(Reply::Allow, Reply::Return));
        }
        if is_nonblocking {
            self.charge_poll();
            return Err(Errno::EAGAIN);
        }
        if deadline.is_some() || flags(call) & MSG_WAITALL != 0 {
            let file = files.remove(0).0;
            return Ok(await_stream(file, PollFlags::IN, done, deadline.flatten()));
        }
        if kind == FileType::Fifo && stat.st_ino == self.input_inode {
            return Ok(park(Condition::Input(files, self.input_count), None));
        }
        Ok(park(Condition::Files(files), None))
    }

    /// Returns the result of a call, if it reads an expired `timerfd`.
    fn read_timer(&mut self, call: &Call, file: &OwnedFd) -> Option<i64> {
        let [_, buffer, (8..), ..] = call.arguments else {
            return None;
        };
        let count = (call.number == SYS_read).then(|| self.timers.take_expirations(file))??;
        let written = self
            .process(call)
            .and_then(|it| it.write_words(buffer, &[count]));
        Some(written.map_or_else(|error| -(error as i64), |()| 8))
    }

    pub(super) fn begin_wait(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [first, second, third, fourth, fifth, _] = call.arguments;
        let millis = |count: u64| {
            let count = u64::try_from(count as i32).ok()?;
            Some((self.clock.now + count * 1_000_000).into())
        };
        let child = |id: u64| {
            let id = self.real_id(id) as i32;
            Condition::Child((id > 0).then(|| Pid::from_raw(id)))
        };
        let deadline = match call.number {
            SYS_epoll_wait | SYS_epoll_pwait => millis(fourth),
            SYS_epoll_pwait2 => self.deadline(call, fourth, 1, None)?,
            SYS_poll => millis(third),
            SYS_ppoll | SYS_rt_sigtimedwait => self.deadline(call, third, 1, None)?,
            SYS_select => self.deadline(call, fifth, 1_000, None)?,
            SYS_pselect6 => self.deadline(call, fifth, 1, None)?,
            SYS_nanosleep => self.deadline(call, first, 1, None)?,
            SYS_clock_nanosleep => {
                let clock = self.clock_kind(call, first as i32)?;
                if !matches!(clock, ClockKind::Monotonic | ClockKind::Calendar) {
                    return self.unsimulated("a sleep on a clock of CPU time");
                }
                let is_absolute = second as i32 & TIMER_ABSTIME != 0;
                self.deadline(call, third, 1, is_absolute.then_some(clock))?
            }
            SYS_sched_yield => Some(self.clock.now.into()),
            _ => None,
        };
        let condition = match call.number {
            SYS_nanosleep | SYS_clock_nanosleep | SYS_sched_yield | SYS_pause => Condition::Sleep,
            SYS_rt_sigsuspend => {
                self.may_have_signals = true;
                Condition::Signal(self.process(call)?.read_word(first)?)
            }
            SYS_rt_sigtimedwait => {
                let set = self.process(call)?.read_word(first)?;
                self.may_have_signals = true;
                self.awaited_signals |= set;
                Condition::OneOf(set)
            }
            SYS_wait4 if third as i32 & WNOHANG == 0 => child(first),
            SYS_waitid if fourth as i32 & WNOHANG == 0 => {
                child(if first as u32 == P_PID { second } else { 0 })
            }
            // The kernel would not report the end of a main thread until the others had ended.
            SYS_exit if call.thread == call.process => Condition::LastThread,
            SYS_exit => {
                self.thread(call.thread).ok_or(Errno::ESRCH)?.is_exiting = true;
                return Ok(Reply::Allow);
            }
            SYS_wait4 | SYS_waitid => {
                return self.run_with_real_ids(call).map(Reply::Return);
            }
            _ if is_pending(call.thread, self.signals_of_files(call)) => {
                return self.finish_poll(call, deadline);
            }
            _ => match self.polled_files(call) {
                Ok(files) if !is_any_ready(&files) => Condition::Files(files),
                // If an argument is invalid, the kernel says so without waiting.
                _ => return self.finish_poll(call, deadline),
            },
        };
        // A signal that was blocked until now may be pending already.
        self.may_have_signals |= self.temporary_mask(call).is_some();
        if call.number == SYS_sched_yield {
            self.charge_yield();
        } else if deadline.is_some_and(|it| it.at <= self.clock.now) {
            self.charge_poll();
        }
        Ok(park(condition, deadline))
    }

    /// Lets the kernel run a call that tests files, and will not wait. Some of those calls also return
    /// the time that is left, which the kernel would measure in real time.
    fn finish_poll(&mut self, call: &Call, deadline: Option<Deadline>) -> Result<Reply, Errno> {
        if deadline.is_none() || timeout_argument(call).is_none() {
            return Ok(Reply::Allow);
        }
        let result = self.run_with(call, &[])?;
        self.return_time_left(call, deadline)?;
        Ok(Reply::Return(result))
    }

    fn return_time_left(&self, call: &Call, deadline: Option<Deadline>) -> Result<(), Errno> {
        let Some(((address, unit_nanos), deadline)) = timeout_argument(call).zip(deadline) else {
            return Ok(());
        };
        let left = deadline.at.saturating_sub(self.clock.now);
        let words = [left / NANOS_PER_SEC, left % NANOS_PER_SEC / unit_nanos];
        self.process(call)?.write_words(address, &words)
    }

    /// Returns the files of a call from the `epoll`, `poll` or `select` family.
    fn polled_files(&self, call: &Call) -> Result<Vec<(OwnedFd, PollFlags)>, Errno> {
        let (process, polled) = (self.process(call)?, self.polled_descriptors(call)?);
        let copy = |(descriptor, events)| Ok((process.file(descriptor)?, events));
        polled.into_iter().map(copy).collect()
    }

    pub(super) fn polled_descriptors(&self, call: &Call) -> Result<Vec<(i32, PollFlags)>, Errno> {
        let (process, [first, second, third, fourth, ..]) = (self.process(call)?, call.arguments);
        let mut files = Vec::new();
        match call.number {
            SYS_poll | SYS_ppoll => {
                for index in 0..second.min(DESCRIPTORS_MAX) {
                    let address = first.wrapping_add(8 * index);
                    let entry = process.read_word(address)?;
                    if entry as i32 >= 0 {
                        let events = PollFlags::from_bits_truncate((entry >> 32) as u16);
                        files.push((entry as i32, events));
                    }
                }
            }
            SYS_select | SYS_pselect6 => {
                let events = [PollFlags::IN, PollFlags::OUT, PollFlags::PRI];
                for (address, events) in [second, third, fourth].into_iter().zip(events) {
                    let count = if address == 0 { 0 } else { select_count(call) };
                    let mut set = vec![0; count.div_ceil(8)];
                    process.read(address, &mut set)?;
                    for index in (0..count).filter(|it| set[it / 8] >> (it % 8) & 1 == 1) {
                        files.push((index as i32, events));
                    }
                }
            }
            _ => files.push((first as i32, PollFlags::IN)),
        }
        Ok(files)
    }

    pub(super) fn park(&mut self, call: Call, mut wait: Wait) {
        wait.signals = self.signals_of_files(&call);
        let (now, may_be_monitor) = (self.clock.now, call.thread != call.process);
        let Some(thread) = self.thread(call.thread) else {
            return;
        };
        let sleep = wait
            .deadline
            .filter(|_| matches!(wait.condition, Condition::Sleep))
            .and_then(|it| it.at.checked_sub(now));
        let stretched = thread.naps.stretch(sleep, may_be_monitor);
        if let Some((deadline, nanos)) = wait.deadline.as_mut().zip(stretched) {
            deadline.at = now + nanos;
        }
        thread.state = State::Parked(call, wait);
    }

    /// Lists the parked threads that have a file ready. One system call tests all their files.
    pub(super) fn threads_with_ready_files(&self) -> Vec<Pid> {
        let (mut owners, mut polled) = (Vec::new(), Vec::new());
        for thread in &self.threads {
            let State::Parked(_, wait) = &thread.state else {
                continue;
            };
            let files: &[_] = match &wait.condition {
                Condition::Files(files) => files,
                Condition::Stream(files, _) => files,
                Condition::Input(files, count) if *count != self.input_count => files,
                _ => continue,
            };
            for (file, events) in files {
                owners.push(thread.id);
                polled.push(PollFd::new(file, *events));
            }
        }
        if !poll_now(&mut polled) {
            return Vec::new();
        }
        let ready = owners
            .into_iter()
            .zip(polled)
            .filter(|it| !it.1.revents().is_empty());
        ready.map(|it| it.0).collect()
    }

    /// Returns the reason why a parked call can end now, apart from signals.
    pub(super) fn wakeup(&self, call: &Call, wait: &Wait, has_ready_file: bool) -> Option<Wakeup> {
        let is_ready = match &wait.condition {
            Condition::Sleep | Condition::Futex(_) | Condition::Signal(_) | Condition::OneOf(_) => {
                false
            }
            Condition::Disk { round, .. } if *round == self.round => return None,
            Condition::Disk { .. } => false,
            Condition::Woken | Condition::Interrupted(_) => true,
            Condition::Files(_) | Condition::Input(..) | Condition::Stream(..) => has_ready_file,
            Condition::Child(wanted) => {
                let children = self.process(call).ok()?.children.iter();
                // A child that has ended exists until its parent has waited for it.
                let mut children = children
                    .filter(|it| wanted.is_none_or(|wanted| wanted == **it))
                    .filter(|it| nix::sys::signal::kill(**it, None).is_ok())
                    .peekable();
                children.peek().is_none() || children.any(|it| !self.processes.contains_key(it))
            }
            Condition::Completions { context, count } => {
                has_completions(self.process(call).ok()?, *context, *count)
            }
            Condition::LastThread => {
                (self.threads.iter()).all(|it| it.process != call.process || it.id == call.thread)
            }
        };
        let is_due = wait.deadline.is_some_and(|it| it.at <= self.clock.now);
        (is_ready.then_some(Wakeup::Ready)).or(is_due.then_some(Wakeup::Timeout))
    }

    /// Continues a parked call.
    pub(super) fn resume(&mut self, call: &Call, wait: &Wait, wakeup: Wakeup) -> Reply {
        match &wait.condition {
            _ if is_pending(call.thread, wait.signals) => match call.number {
                SYS_read | SYS_readv => self.read_signals(call).into(),
                _ => self.finish_poll(call, wait.deadline).into(),
            },
            // Only the kernel can run a handler under the call's own mask.
            Condition::Files(_)
                if wakeup == Wakeup::Ready && call.number != SYS_read
                    || wakeup == Wakeup::Signal && self.temporary_mask(call).is_some() =>
            {
                self.finish_poll(call, wait.deadline).into()
            }
            Condition::Stream([(file, events)], done) => {
                let reason = (wakeup, wait.deadline.is_some());
                self.continue_stream(call, (file, *events, *done), reason)
                    .into()
            }
            Condition::Child(_) => self.run_with_real_ids(call).map(Reply::Return).into(),
            _ => self
                .end_wait(call, wait, wakeup)
                .map_or(Reply::Allow, Reply::Return),
        }
    }

    /// Returns the result of a parked call, or nothing if the kernel is to run it.
    fn end_wait(&mut self, call: &Call, wait: &Wait, wakeup: Wakeup) -> Option<i64> {
        let (process, [first, second, third, fourth, ..]) =
            (self.process(call).ok()?, call.arguments);
        // A sleep returns the time that is left only if it is interrupted.
        if wakeup == Wakeup::Signal || !matches!(wait.condition, Condition::Sleep) {
            let _ = self.return_time_left(call, wait.deadline);
        }
        let _ = match (call.number, wakeup) {
            (SYS_select | SYS_pselect6, Wakeup::Timeout) => {
                let empty = vec![0; select_count(call).div_ceil(8)];
                let mut sets = [second, third, fourth].into_iter();
                sets.try_for_each(|it| process.write(it, &empty))
            }
            (SYS_poll | SYS_ppoll, Wakeup::Timeout) => (0..second.min(DESCRIPTORS_MAX))
                .try_for_each(|index| process.write(first.wrapping_add(8 * index + 6), &[0; 2])),
            _ => Ok(()),
        };
        match (&wait.condition, wakeup) {
            (Condition::Woken, _) => Some(0),
            (Condition::Interrupted(result), _) => Some(*result),
            (Condition::Disk { sequence, .. }, _) => self.end_file_call(call, *sequence),
            (Condition::OneOf(_), Wakeup::Timeout) => Some((-EAGAIN).into()),
            (Condition::OneOf(set), _) => self.accept_signal(call, *set),
            (Condition::Files(files), Wakeup::Ready) if call.number == SYS_read => {
                self.read_timer(call, &files[0].0)
            }
            (Condition::Futex(_), Wakeup::Timeout) => Some((-ETIMEDOUT).into()),
            (_, Wakeup::Timeout) => Some(0),
            (Condition::Futex(_), _) => Some((-EINTR).into()),
            (_, Wakeup::Signal) if wait.deadline.is_some() => Some((-EINTR).into()),
            // If a signal is pending, the kernel interrupts the call and knows whether to restart
            // it.
            _ => None,
        }
    }
}

impl Thread {
    pub(super) fn deadline(&self) -> Option<Deadline> {
        match &self.state {
            State::Parked(_, wait) => wait.deadline,
            _ => None,
        }
    }
}

pub(super) fn park(condition: Condition, deadline: Option<Deadline>) -> Reply {
    Reply::Park(Wait {
        condition,
        deadline,
        signals: 0,
    })
}

/// Returns the address at which a call returns the time that is left, and the unit of its fraction.
fn timeout_argument(call: &Call) -> Option<(u64, u64)> {
    let (index, unit_nanos) = match call.number {
        SYS_nanosleep => (1, 1),
        SYS_ppoll => (2, 1),
        SYS_clock_nanosleep if call.arguments[1] as i32 & TIMER_ABSTIME == 0 => (3, 1),
        SYS_pselect6 => (4, 1),
        SYS_select => (4, 1_000),
        _ => return None,
    };
    Some((call.arguments[index], unit_nanos))
}

/// Returns the number of descriptors in each set of a `select` call.
fn select_count(call: &Call) -> usize {
    u64::from(call.arguments[0] as u32).min(DESCRIPTORS_MAX) as usize
}

fn is_any_ready(files: &[(OwnedFd, PollFlags)]) -> bool {
    let polled = files
        .iter()
        .map(|(file, events)| PollFd::new(file, *events));
    poll_now(&mut Vec::from_iter(polled))
}

/// Tests files without waiting, and returns whether any is ready.
pub(super) fn poll_now(files: &mut [PollFd<'_>]) -> bool {
    let is_empty = files.is_empty();
    let poll = || rustix::event::poll(files, Some(&Timespec::default()));
    !is_empty && rustix::io::retry_on_intr(poll).is_ok_and(|count| count > 0)
}
