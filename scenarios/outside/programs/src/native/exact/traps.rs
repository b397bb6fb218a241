//! The choice of system calls that stop a thread, and the seccomp filter that makes them do so.
//!
//! Only the [harmless](super::harmless) calls reach the kernel without a trap.

use nix::libc;
use seccompiler::sock_filter;

use super::aio::AIO_CALLS;
use super::calls::{HIDING, REFUSED, SENDING, SIMULATED, UNSIMULATED};
use super::conditional::{ABOUT_A_PROCESS, CONDITIONAL, ESCAPING_FLAGS};
use super::file_calls::CHANGING;
use super::file_status::DESCRIBING;
use super::harmless::{ABSENT, ATTRIBUTE_CALLS, HARMLESS, LAST_CALL};
use super::identity::{NAMING, USER_CALLS};
use super::machine::MACHINE_CALLS;
use super::network::SOCKET_CALLS;
use super::shared_memory::{PATH_CALLS, SEGMENT_CALLS};
use super::signal_files::SIGNAL_FILE_CALLS;
use super::streams::WRITING;
use super::timers::TIMER_CALLS;
use crate::Event;

/// The value of `AUDIT_ARCH_X86_64`.
const ARCHITECTURE: u32 = 0xC000_003E;

/// The offsets of `nr`, `arch` and `args` in `seccomp_data`.
const NUMBER_OFFSET: u32 = 0;
const ARCHITECTURE_OFFSET: u32 = 4;
const ARGUMENTS_OFFSET: u32 = 16;

/// The rules of one node. The launcher receives them as the byte that lets it continue.
#[derive(Clone, Copy)]
pub(super) struct Traps {
    /// Whether each change to a file waits for the next step.
    pub(super) has_files: bool,
    /// Whether the node runs real servers.
    pub(super) has_servers: bool,
    /// Whether those see themselves as the user `nobody`.
    pub(super) is_unprivileged: bool,
}

/// The way in which the tracer treats a trapped call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Treatment {
    /// The call may take time, and another thread may run first.
    Scheduled,
    /// The call takes no time, and no other thread runs unless it waits.
    Quiet,
    /// The call is neither simulated nor harmless.
    Unlisted,
}

impl Traps {
    pub(super) fn of(event: &Event) -> Self {
        let Event::Boot(boot) = event else {
            return Self::from_byte(0);
        };
        Self {
            has_files: boot.disk.is_some(),
            has_servers: boot.network.is_some() && boot.servers.is_some(),
            is_unprivileged: (boot.servers.as_ref()).is_some_and(|servers| servers.is_unprivileged),
        }
    }

    /// Returns the treatment of each call by its number. Later numbers are unlisted.
    pub(super) fn treatments(self) -> Vec<Treatment> {
        let (scheduled, quiet) = (self.scheduled(), self.quiet());
        let last = scheduled.iter().chain(&quiet).copied().fold(0, i64::max);
        let mut treatments = vec![Treatment::Unlisted; last as usize + 1];
        for (calls, treatment) in [(quiet, Treatment::Quiet), (scheduled, Treatment::Scheduled)] {
            for call in calls {
                treatments[call as usize] = treatment;
            }
        }
        treatments
    }

    fn scheduled(self) -> Vec<i64> {
        let mut calls = [
            SIMULATED,
            TIMER_CALLS,
            UNSIMULATED,
            SOCKET_CALLS,
            NAMING,
            AIO_CALLS,
            WRITING,
        ]
        .concat();
        if self.has_files {
            calls.extend(CHANGING);
            calls.push(libc::SYS_msync);
        }
        if self.has_servers {
            calls.extend(MACHINE_CALLS);
        }
        calls
    }

    fn quiet(self) -> Vec<i64> {
        let mut calls = [
            SENDING,
            SIGNAL_FILE_CALLS,
            HIDING,
            CHANGING,
            SEGMENT_CALLS,
            DESCRIBING,
            CONDITIONAL,
        ]
        .concat();
        calls.extend(ABOUT_A_PROCESS.map(|(call, _)| call));
        if self.has_files {
            calls.push(libc::SYS_mmap);
        }
        calls.extend(PATH_CALLS.map(|(call, _)| call));
        if self.has_servers {
            calls.push(libc::SYS_sendfile);
        }
        if self.is_unprivileged {
            calls.extend(USER_CALLS);
        }
        calls
    }

    pub(super) fn to_byte(self) -> u8 {
        u8::from(self.is_unprivileged) << 5
            | u8::from(self.has_files) << 6
            | u8::from(self.has_servers) << 7
    }

    pub(super) fn from_byte(byte: u8) -> Self {
        Self {
            is_unprivileged: byte & 1 << 5 != 0,
            has_files: byte & 1 << 6 != 0,
            has_servers: byte & 1 << 7 != 0,
        }
    }

    /// Returns the seccomp filter, in which the first rule for a call applies.
    pub(super) fn filter(self) -> Vec<sock_filter> {
        use libc::{BPF_JEQ, BPF_JGT, BPF_JSET, SECCOMP_RET_ALLOW, SECCOMP_RET_TRACE};
        let mut filter = Filter(vec![
            load(ARCHITECTURE_OFFSET),
            jump(BPF_JEQ, ARCHITECTURE, 1, 0),
            answer(error(libc::ENOSYS)),
            load(NUMBER_OFFSET),
        ]);
        // Some calls need no tracer, depending on an argument.
        let wake = libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG;
        filter.by_argument(
            libc::SYS_futex,
            1,
            BPF_JEQ,
            wake,
            [error(0), SECCOMP_RET_TRACE],
        );
        let (trace_if, allow_if) = (
            [SECCOMP_RET_TRACE, SECCOMP_RET_ALLOW],
            [SECCOMP_RET_ALLOW, SECCOMP_RET_TRACE],
        );
        filter.by_argument(libc::SYS_fcntl, 1, BPF_JGT, libc::F_SETFL, trace_if);
        filter.by_argument(libc::SYS_clone, 0, BPF_JSET, ESCAPING_FLAGS, trace_if);
        for (call, index) in ABOUT_A_PROCESS {
            filter.by_argument(call, index, BPF_JEQ, 0, allow_if);
        }
        if self.has_files {
            filter.by_argument(libc::SYS_mmap, 3, BPF_JSET, libc::MAP_SHARED, trace_if);
        }
        if self.has_servers {
            // Event loops often look for events without waiting, which the kernel can answer by itself.
            filter.by_argument(libc::SYS_epoll_pwait, 3, BPF_JEQ, 0, allow_if);
        }
        if !self.has_servers && !self.has_files {
            // Most writes of such a node go to its standard output.
            filter.by_argument(libc::SYS_write, 0, BPF_JGT, libc::STDERR_FILENO, trace_if);
        }
        filter.each(ABSENT, error(libc::ENOSYS));
        filter.each(ATTRIBUTE_CALLS, error(libc::EOPNOTSUPP));
        if self.has_files {
            // A crash could not come between the kernel's asynchronous writes.
            filter.each(&[libc::SYS_io_setup], error(libc::ENOSYS));
        }
        filter.each(&self.scheduled(), SECCOMP_RET_TRACE);
        filter.each(&self.quiet(), SECCOMP_RET_TRACE);
        for (call, number) in REFUSED {
            filter.each(&[call], error(number));
        }
        filter.each(HARMLESS, SECCOMP_RET_ALLOW);
        filter.0.push(jump(BPF_JGT, LAST_CALL as u32, 0, 1));
        (filter.0).extend([error(libc::ENOSYS), SECCOMP_RET_TRACE].map(answer));
        filter.0
    }
}

/// A program in classic BPF. Between its rules, the accumulator holds the number of the call.
struct Filter(Vec<sock_filter>);

impl Filter {
    fn each(&mut self, calls: &[i64], action: u32) {
        for call in calls {
            (self.0).extend([jump(libc::BPF_JEQ, *call as u32, 0, 1), answer(action)]);
        }
    }

    /// Takes the first action if the call's argument at `index` passes a test, and else the second.
    fn by_argument(&mut self, call: i64, index: u32, test: u32, value: i32, actions: [u32; 2]) {
        self.0.extend([
            jump(libc::BPF_JEQ, call as u32, 0, 4),
            load(ARGUMENTS_OFFSET + 8 * index),
            jump(test, value.cast_unsigned(), 0, 1),
        ]);
        self.0.extend(actions.map(answer));
    }
}

/// Returns the action that skips a call, which then fails with this error, or succeeds if it is zero.
fn error(number: i32) -> u32 {
    libc::SECCOMP_RET_ERRNO | number.cast_unsigned()
}

fn load(offset: u32) -> sock_filter {
    instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, offset, 0, 0)
}

/// Skips so many instructions if the test passes, and so many if it fails.
fn jump(test: u32, value: u32, if_true: u8, if_false: u8) -> sock_filter {
    instruction(libc::BPF_JMP | test, value, if_true, if_false)
}

fn answer(action: u32) -> sock_filter {
    instruction(libc::BPF_RET, action, 0, 0)
}

fn instruction(code: u32, k: u32, jt: u8, jf: u8) -> sock_filter {
    let code = code as u16;
    sock_filter { code, jt, jf, k }
}
