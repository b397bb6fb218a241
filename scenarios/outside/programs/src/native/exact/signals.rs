//! The signals that end a wait, and the information that comes with them.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::fs;

use nix::errno::Errno;
use nix::libc::*;
use nix::sys::ptrace;
use nix::sys::signal::Signal;
use nix::unistd::Pid;

use super::calls::Call;
use super::tracer::{State, Thread, Tracer};
use super::waits::Condition;

/// The real-time signals, whose numbers begin at 32.
const REAL_TIME: u64 = u64::MAX << 31;

/// The real-time signal with which Java's runtime ends a thread's wait for a file that is being closed.
const JAVA_INTERRUPT: u64 = 62;

/// The offsets of the fields in the description of a signal. Its number comes first.
#[derive(Clone, Copy)]
pub(super) struct InfoLayout {
    sender: u64,
    /// The two words that hold the CPU time of a child.
    times: u64,
}

impl InfoLayout {
    const CODE: u64 = 8;
    /// A `siginfo_t`.
    pub(super) const OF_HANDLERS: Self = Self {
        sender: 16,
        times: 32,
    };
    /// A `signalfd_siginfo`.
    pub(super) const OF_FILES: Self = Self {
        sender: 12,
        times: 56,
    };
}

/// The sets of signals of a thread, in which bit 0 stands for signal 1.
struct Masks {
    pending: u64,
    blocked: u64,
    ignored: u64,
    caught: u64,
}

impl Masks {
    fn of(thread: Pid) -> Self {
        let status = fs::read(format!("/proc/{thread}/task/{thread}/status")).unwrap_or_default();
        let status = String::from_utf8_lossy(&status);
        let mask = |name: &str| {
            let digits = status.lines().find_map(|line| line.strip_prefix(name));
            u64::from_str_radix(digits.unwrap_or_default().trim(), 16).unwrap_or(0)
        };
        Self {
            pending: mask("SigPnd:") | mask("ShdPnd:"),
            blocked: mask("SigBlk:"),
            ignored: mask("SigIgn:"),
            caught: mask("SigCgt:"),
        }
    }
}

/// Returns whether one of these signals is pending for a thread.
pub(super) fn is_pending(thread: Pid, signals: u64) -> bool {
    signals != 0 && Masks::of(thread).pending & signals != 0
}

impl Tracer {
    /// Returns whether a pending signal would end a thread's parked call.
    pub(super) fn has_signal(&self, thread: &Thread) -> bool {
        let State::Parked(call, wait) = &thread.state else {
            return false;
        };
        let masks = Masks::of(thread.id);
        let blocked = match wait.condition {
            _ if masks.pending & wait.signals != 0 => return true,
            Condition::Signal(blocked) => blocked,
            Condition::OneOf(set)
                if masks.pending & set != 0
                    || self
                        .timers
                        .signalling(call.process, set & REAL_TIME)
                        .is_some() =>
            {
                return true;
            }
            Condition::Disk { .. } => return false,
            _ if matches!(call.number, SYS_exit | SYS_sched_yield) => return false,
            _ => self.temporary_mask(call).unwrap_or(masks.blocked),
        };
        let harmless = [SIGCHLD, SIGCONT, SIGURG, SIGWINCH, SIGSTOP].map(|it| 1 << (it - 1));
        let ignored = masks.ignored | harmless.iter().sum::<u64>() & !masks.caught;
        masks.pending & !blocked & !ignored != 0
    }

    /// Returns the signals that a call blocks while it waits, if it has a mask of its own.
    pub(super) fn temporary_mask(&self, call: &Call) -> Option<u64> {
        let word = |address| self.process(call).ok()?.read_word(address).ok();
        let address = |index: usize| Some(call.arguments[index]).filter(|it| *it != 0);
        match call.number {
            SYS_ppoll => word(address(3)?),
            SYS_epoll_pwait | SYS_epoll_pwait2 => word(address(4)?),
            SYS_pselect6 => word(word(address(5)?).filter(|it| *it != 0)?),
            _ => None,
        }
    }

    /// Replaces the real sender in the description of a signal, and the real CPU time of a child.
    pub(super) fn hide_sender(
        &self,
        pid: Pid,
        address: u64,
        layout: InfoLayout,
    ) -> Result<(), Errno> {
        let process = self.processes.get(&pid).ok_or(Errno::ESRCH)?;
        let code_address = address.wrapping_add(InfoLayout::CODE);
        let (number, code) = (process.read_u32(address)?, process.read_u32(code_address)?);
        if !has_sender(number.cast_signed(), code.cast_signed()) {
            return Ok(());
        }
        let sender = self.show_id_at(pid, address + layout.sender)?;
        if code.cast_signed() > 0 {
            process.write_words(address + layout.times, &[0, 0])
        } else if sender == 0 {
            // The tracer has sent it in place of the kernel, as for an alarm.
            process.write(code_address, &SI_KERNEL.to_le_bytes())
        } else {
            Ok(())
        }
    }

    /// Performs a `tgkill` if it sends [`JAVA_INTERRUPT`], and returns whether it did. The tracer cannot
    /// deliver a real-time signal, but the handler of this one does nothing.
    pub(super) fn interrupt_java_thread(&mut self, call: &Call) -> bool {
        let [_, target, signal, ..] = call.arguments;
        let is_java = || {
            let maps = fs::read(format!("/proc/{}/maps", call.process)).unwrap_or_default();
            memchr::memmem::find(&maps, b"/libjvm.so").is_some()
        };
        if signal != JAVA_INTERRUPT || !is_java() {
            return false;
        }
        let target = self.thread(Pid::from_raw(self.real_id(target) as i32));
        if let Some(State::Parked(_, wait)) = target.map(|it| &mut it.state) {
            match wait.condition {
                Condition::Stream(_, done @ 1..) => {
                    wait.condition = Condition::Interrupted(done.cast_signed());
                }
                Condition::Stream(..) | Condition::Files(_) | Condition::Input(..) => {
                    wait.condition = Condition::Interrupted((-EINTR).into());
                }
                _ => {}
            }
        }
        true
    }

    /// Ends an `rt_sigtimedwait` for `set`. Returns its result, unless the kernel has supplied that.
    pub(super) fn accept_signal(&mut self, call: &Call, set: u64) -> Option<i64> {
        let real_time = self.timers.signalling(call.process, set & REAL_TIME);
        let (timer, _) = real_time.or_else(|| {
            let number = self.run_to_exit(call.thread).filter(|it| *it > 0)?;
            let _ = self.hide_sender(call.process, call.arguments[1], InfoLayout::OF_HANDLERS);
            self.timers.signalling(call.process, 1 << (number - 1))
        })?;
        let info = self.timers.take_signal(timer)?;
        let _ = self
            .process(call)
            .ok()?
            .write_words(call.arguments[1], &info);
        real_time.map(|it| it.1.into())
    }

    /// If a signal comes from a timer or a process, enters its handler and corrects the description
    /// that it gets. Returns the signal, if it has yet to be delivered.
    pub(super) fn enter_handler(
        &mut self,
        thread: Pid,
        process: Pid,
        signal: Signal,
    ) -> Option<Signal> {
        let bit = 1 << (signal as i32 - 1);
        let info = ptrace::getsiginfo(thread);
        if !info.is_ok_and(|it| has_sender(it.si_signo, it.si_code))
            || Masks::of(thread).caught & bit == 0
        {
            return Some(signal);
        }
        ptrace::step(thread, signal).ok()?;
        let address = self.await_registers(thread)?.rsi;
        let _ = match self.timers.signalling(process, bit) {
            Some((timer, _)) => {
                let info = self.timers.take_signal(timer)?;
                self.processes.get(&process)?.write_words(address, &info)
            }
            None => self.hide_sender(process, address, InfoLayout::OF_HANDLERS),
        };
        None
    }
}

/// Returns whether the description of a signal with this number and this code names a process.
fn has_sender(number: i32, code: i32) -> bool {
    matches!(code, SI_USER | SI_TKILL) && number != 0 || number == SIGCHLD && code > 0
}
