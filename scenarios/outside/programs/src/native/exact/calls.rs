//! The trapped system calls, and the answers to those that do not wait.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use nix::errno::Errno;
use nix::libc::*;
use nix::sys::ptrace;
use nix::unistd::Pid;

use super::aio::AIO_CALLS;
use super::conditional::{ABOUT_A_PROCESS, CONDITIONAL};
use super::file_calls::CHANGING;
use super::identity::{NAMING, NOBODY, USER_CALLS};
use super::machine::MACHINE_CALLS;
use super::network::SOCKET_CALLS;
use super::process::Process;
use super::shared_memory::{PATH_CALLS, SEGMENT_CALLS};
use super::signal_files::SIGNAL_FILE_CALLS;
use super::streams::writes;
use super::timers::TIMER_CALLS;
use super::tracer::{ALIAS_MIN, Tracer};
use super::vdso::TICK;
use super::waits::Wait;
use crate::{Problem, Remark};

#[rustfmt::skip]
pub(super) const SIMULATED: &[i64] = &[
    SYS_futex, SYS_read, SYS_readv, SYS_recvfrom, SYS_recvmsg,
    SYS_epoll_wait, SYS_epoll_pwait, SYS_epoll_pwait2, SYS_poll, SYS_ppoll, SYS_select,
    SYS_pselect6,
    SYS_nanosleep, SYS_clock_nanosleep, SYS_sched_yield, SYS_pause, SYS_rt_sigsuspend,
    SYS_clock_gettime, SYS_gettimeofday, SYS_time, SYS_times, SYS_getrusage, SYS_getrandom,
    SYS_getpid, SYS_getppid, SYS_gettid, SYS_kill, SYS_tkill, SYS_tgkill,
    SYS_wait4, SYS_waitid, SYS_exit, SYS_sched_getaffinity, SYS_getcpu, SYS_sysinfo, SYS_rt_sigtimedwait, SYS_socket,
];

/// The calls that can send a datagram from a socket that is not connected.
pub(super) const SENDING: &[i64] = &[SYS_sendto, SYS_sendmsg, SYS_sendmmsg];

/// The calls through which the real machine would show.
#[rustfmt::skip]
pub(super) const HIDING: &[i64] = &[
    SYS_uname, SYS_ioctl, SYS_getdents64, SYS_utimensat, SYS_readlink, SYS_readlinkat, SYS_shutdown,
    SYS_getpgrp, SYS_setsid, SYS_pidfd_send_signal, SYS_clock_getres,
];

/// The calls that depend on real time. They run, and are reported.
pub(super) const UNSIMULATED: &[i64] = &[SYS_futex_waitv];

/// The calls that do nothing, with their errors or zero. Runtimes do without all of them.
pub(super) const REFUSED: [(i64, i32); 3] = [
    (SYS_rseq, ENOSYS),
    (SYS_io_uring_setup, ENOSYS),
    (SYS_sched_setaffinity, 0),
];

/// The usual reason why a call blocks although the tracer has let it run.
const BLOCKING: [(i64, &str); 4] = [
    (SYS_write, "to a full pipe"),
    (SYS_writev, "to a full pipe"),
    (SYS_sendto, "to a full socket"),
    (SYS_openat, "of a named pipe"),
];

pub(super) const NANOS_PER_SEC: u64 = 1_000_000_000;
/// The number of polls that cost one tick each. The cost of later ones grows to a millisecond, so
/// that a program that polls without sleeping still runs faster than real time.
const CHEAP_POLLS: u32 = 32;
/// The number of yields that count as no polls, between two moments at which all threads wait. Locks
/// spin for a while before they sleep.
const CHEAP_YIELDS: u32 = 1024;
/// The results with which the kernel marks a call that a signal has interrupted.
const RESTARTS: std::ops::RangeInclusive<i64> = -516..=-512;
/// The most random bytes that one call returns.
const RANDOM_BYTES_MAX: u64 = 1 << 20;

pub(super) fn call_name(number: i64) -> String {
    let known = syscalls::Sysno::new(number as usize);
    let name = known.map_or_else(|| format!("number {number}"), |call| call.name().to_owned());
    match BLOCKING.iter().find(|(call, _)| *call == number) {
        Some((_, reason)) => format!("{name} ({reason})"),
        None => name,
    }
}

/// A system call at whose entry a thread is stopped.
pub(super) struct Call {
    pub(super) thread: Pid,
    pub(super) process: Pid,
    pub(super) number: i64,
    pub(super) arguments: [u64; 6],
    registers: Box<user_regs_struct>,
}

pub(super) enum Reply {
    /// The kernel runs the call, which will not block.
    Allow,
    /// The call is skipped, and has this result.
    Return(i64),
    Park(Wait),
}

impl From<Result<Self, Errno>> for Reply {
    fn from(result: Result<Self, Errno>) -> Self {
        result.unwrap_or_else(|error| Self::Return(-(error as i64)))
    }
}

impl Call {
    pub(super) fn new(thread: Pid, process: Pid, registers: Box<user_regs_struct>) -> Self {
        let it = &registers;
        Self {
            thread,
            process,
            number: it.orig_rax.cast_signed(),
            arguments: [it.rdi, it.rsi, it.rdx, it.r10, it.r8, it.r9],
            registers,
        }
    }

    pub(super) fn stack_pointer(&self) -> u64 {
        self.registers.rsp
    }

    /// Returns the reply that makes the thread execute its `syscall` instruction again.
    pub(super) fn repeat(&mut self) -> Reply {
        self.registers.rip -= 2;
        Reply::Return(self.number)
    }

    pub(super) fn skip(mut self, result: i64) {
        if !RESTARTS.contains(&result) {
            self.registers.orig_rax = u64::MAX;
        }
        self.registers.rax = result.cast_unsigned();
        let _ = ptrace::setregs(self.thread, *self.registers);
    }
}

impl Tracer {
    pub(super) fn answer(&mut self, call: &mut Call) -> Reply {
        if let Some(reply) = self.trap_cpuid(call) {
            return reply;
        }
        self.fire_timers();
        if writes(call)
            && let Some(reply) = self.write_stream(call, 0)
        {
            return reply.into();
        }
        let reply = match call.number {
            number if SOCKET_CALLS.contains(&number) => {
                self.clock.now += TICK;
                self.socket_call(call)
            }
            number if NAMING.contains(&number) => self.run_with_real_ids(call).map(Reply::Return),
            number if self.has_servers && MACHINE_CALLS.contains(&number) => {
                self.machine_call(call)
            }
            number if PATH_CALLS.iter().any(|it| it.0 == number) => self.machine_call(call),
            number if AIO_CALLS.contains(&number) => self.aio_call(call),
            SYS_sendto | SYS_sendmsg => Ok(Reply::Allow),
            SYS_timer_create | SYS_timer_delete => self.timer_call(call).map(Reply::Return),
            number
                if matches!(number, SYS_open | SYS_openat | SYS_msync)
                    || CHANGING.contains(&number) =>
            {
                self.begin_file_call(call)
            }
            SYS_read | SYS_readv | SYS_recvfrom | SYS_recvmsg => self.read(call, 0),
            _ => {
                self.clock.now += TICK;
                self.dispatch(call)
            }
        };
        reply.into()
    }

    /// Answers a call that is [quiet](super::traps::Treatment::Quiet).
    pub(super) fn answer_quietly(&mut self, call: &Call) -> Reply {
        if writes(call)
            && let Some(reply) = self.write_stream(call, 0)
        {
            return reply.into();
        }
        if let Some((_, index)) = ABOUT_A_PROCESS.iter().find(|it| it.0 == call.number) {
            return self.call_about_a_process(call, *index).into();
        }
        let reply = match call.number {
            number if CONDITIONAL.contains(&number) => self.conditional_call(call),
            SYS_mmap => Ok(self.map_file(call)),
            SYS_clock_getres => self.describe_clock(call),
            SYS_uname => self.describe_host(call),
            SYS_ioctl => self.control_file(call),
            SYS_getdents64 => self.list_folder(call),
            SYS_utimensat => self.set_file_time(call),
            SYS_shutdown => self.socket_call(call),
            SYS_getpgrp | SYS_setsid => self.run_with_real_ids(call).map(Reply::Return),
            SYS_pidfd_send_signal => self.let_signal_pass(call.arguments[1]),
            number if SENDING.contains(&number) => self.refuse_datagram(call),
            number if SIGNAL_FILE_CALLS.contains(&number) => self.create_signal_file(call),
            number if SEGMENT_CALLS.contains(&number) => self.segment_call(call),
            number if USER_CALLS.contains(&number) => Ok(Reply::Return(NOBODY.into())),
            _ => self.machine_call(call),
        };
        reply.into()
    }

    /// Lets the kernel run a call with other first arguments, and returns its result. The caller
    /// must then [return](Reply::Return), which restores the registers.
    pub(super) fn run_with(&mut self, call: &Call, arguments: &[u64]) -> Result<i64, Errno> {
        self.run_instead(call, call.number, arguments)
    }

    /// Works like [`run_with`](Self::run_with), but runs the call that has this number.
    pub(super) fn run_instead(
        &mut self,
        call: &Call,
        number: i64,
        arguments: &[u64],
    ) -> Result<i64, Errno> {
        let mut it = *call.registers;
        it.orig_rax = number.cast_unsigned();
        let registers = [
            &mut it.rdi,
            &mut it.rsi,
            &mut it.rdx,
            &mut it.r10,
            &mut it.r8,
            &mut it.r9,
        ];
        for (register, value) in registers.into_iter().zip(arguments) {
            *register = *value;
        }
        ptrace::setregs(call.thread, it)?;
        self.run_to_exit(call.thread).ok_or(Errno::ESRCH)
    }

    /// Refuses a call that is [unlisted](super::traps::Treatment::Unlisted).
    pub(super) fn refuse_unlisted(&mut self, call: &Call) -> Reply {
        let name = call_name(call.number);
        self.remarks.push(Remark::Unsimulated(format!(
            "makes the system call `{name}`, which is not simulated. Avoid that call."
        )));
        Err(Errno::ENOSYS).into()
    }

    /// Refuses a call, and makes the run undecided.
    pub(super) fn unsimulated(&mut self, what: &str) -> Result<Reply, Errno> {
        let text =
            format!("uses {what}, which is not simulated. Change its settings to avoid that.");
        self.remarks.push(Remark::Unsimulated(text));
        Err(Errno::EACCES)
    }

    fn dispatch(&mut self, call: &mut Call) -> Result<Reply, Errno> {
        let [first, second, third, ..] = call.arguments;
        let result = match call.number {
            SYS_futex => return self.futex(call),
            SYS_clock_gettime | SYS_gettimeofday | SYS_time | SYS_times | SYS_getrusage => {
                self.read_clock(call)?
            }
            SYS_getrandom => self.fill_random(call, first, second)?,
            SYS_getpid => self.alias(call.process),
            SYS_gettid => self.alias(call.thread),
            SYS_getppid => self.parent_alias(call),
            SYS_tgkill if self.interrupt_java_thread(call) => 0,
            SYS_kill | SYS_tkill | SYS_tgkill => return self.send_signal(call),
            SYS_sched_getaffinity if second < 8 => return Err(Errno::EINVAL),
            SYS_sched_getaffinity => self.process(call)?.write_words(third, &[1]).map(|()| 8)?,
            SYS_getcpu => {
                self.process(call)?.write(first, &[0; 4])?;
                self.process(call)?.write(second, &[0; 4]).map(|()| 0)?
            }
            SYS_sysinfo => {
                // The uptime, no load, 4 GiB of free memory, no swap, and one process.
                let mut info = [0; 14];
                (info[0], info[4], info[5]) = (self.clock.now / NANOS_PER_SEC, 4 << 30, 4 << 30);
                (info[10], info[13]) = (1, 1);
                self.process(call)?.write_words(first, &info).map(|()| 0)?
            }
            number if TIMER_CALLS.contains(&number) => self.timer_call(call)?,
            number if UNSIMULATED.contains(&number) => {
                self.report_call(&call_name(number));
                return Ok(Reply::Allow);
            }
            _ => return self.begin_wait(call),
        };
        Ok(Reply::Return(result))
    }

    pub(super) fn process(&self, call: &Call) -> Result<&Process, Errno> {
        self.processes.get(&call.process).ok_or(Errno::ESRCH)
    }

    pub(super) fn report_call(&mut self, name: &str) {
        let call = name.to_owned();
        self.report(Problem::Nondeterministic { call });
    }

    /// Advances the clock for a trap that did nothing but look at the time or at a file.
    pub(super) fn charge_poll(&mut self) {
        self.poll_count = self.poll_count.saturating_add(1);
        // While a runtime starts, its threads poll because they wait for each other and not for time.
        let doublings_max = if self.has_written { 10 } else { 5 };
        let cost = TICK << (self.poll_count.saturating_sub(CHEAP_POLLS) / 4).min(doublings_max);
        self.clock.now += cost;
        if let Some((_, slowed)) = &mut self.slowed {
            *slowed += cost - TICK;
        }
    }

    pub(super) fn charge_yield(&mut self) {
        self.yield_count = self.yield_count.saturating_add(1);
        if self.yield_count > CHEAP_YIELDS {
            self.charge_poll();
        }
    }

    /// Reports once that slowed polls have taken a second, and a quarter of the node's time.
    pub(super) fn remark_on_slowed_polls(&mut self) {
        let now = self.clock.now;
        let is_large =
            |(since, slowed): &mut (u64, u64)| *slowed >= NANOS_PER_SEC.max((now - *since) / 4);
        if let Some((since, slowed)) = self.slowed.take_if(is_large) {
            self.remarks
                .push(Remark::Slowed(100 * slowed / (now - since)));
        }
    }

    pub(super) fn fill_random(
        &mut self,
        call: &Call,
        address: u64,
        size: u64,
    ) -> Result<i64, Errno> {
        let mut bytes = vec![0; size.min(RANDOM_BYTES_MAX) as usize];
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.random.next_u64().to_le_bytes()[..chunk.len()]);
        }
        self.process(call)?.write(address, &bytes)?;
        Ok(bytes.len() as i64)
    }

    pub(super) fn alias(&mut self, id: Pid) -> i64 {
        self.thread(id).map_or(ALIAS_MIN, |it| it.alias).into()
    }

    /// Replaces the aliases among the call's arguments with real IDs, and lets it run.
    fn send_signal(&mut self, call: &mut Call) -> Result<Reply, Errno> {
        match call.arguments[0] as i32 {
            -1 => return self.unsimulated("a signal to all processes"),
            // An ID from an earlier life may name any process of the real machine.
            id if id != 0 && !self.is_own(id) => return Err(Errno::ESRCH),
            _ => {}
        }
        let real = |id| self.real_id(id);
        let [first, second, third, ..] = call.arguments;
        call.registers.rdi = real(first);
        let mut signal = second;
        if call.number == SYS_tgkill {
            call.registers.rsi = real(second);
            signal = third;
        }
        let _ = ptrace::setregs(call.thread, *call.registers);
        self.let_signal_pass(signal)
    }

    fn let_signal_pass(&mut self, signal: u64) -> Result<Reply, Errno> {
        if [SIGSTOP, SIGTSTP, SIGTTIN, SIGTTOU].contains(&(signal as i32)) {
            return self.unsimulated("a signal that stops a process, such as SIGSTOP");
        }
        self.may_have_signals = true;
        self.has_strays |= signal as i32 == SIGKILL;
        Ok(Reply::Allow)
    }
}
