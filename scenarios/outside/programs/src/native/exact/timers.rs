//! Timers that expire in virtual time: `timerfd`, POSIX timers, `alarm` and `setitimer`.
//!
//! A `timerfd` stays a real one, so that `epoll` works. It is disarmed until its virtual deadline,
//! and then made to expire at once. Its real interval is decades long and holds the timer's number,
//! which identifies it through any descriptor. The other timers exist only here.

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use std::fs;
use std::os::fd::OwnedFd;

use nix::errno::Errno;
use nix::libc::*;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rustix::event::{PollFd, PollFlags};
use rustix::time::{Itimerspec, TimerfdTimerFlags, Timespec, timerfd_gettime, timerfd_settime};
use seedbed_ordered::SortedMap;

use super::calls::{Call, NANOS_PER_SEC};
use super::clocks::{ClockKind, Deadline};
use super::tracer::Tracer;

#[rustfmt::skip]
pub(super) const TIMER_CALLS: &[i64] = &[
    SYS_timerfd_settime, SYS_timerfd_gettime, SYS_timer_create, SYS_timer_settime,
    SYS_timer_gettime, SYS_timer_getoverrun, SYS_timer_delete, SYS_alarm, SYS_setitimer,
    SYS_getitimer,
];

/// The real interval of the `timerfd` with the number zero.
const MARK_SECS: i64 = 1 << 30;

/// The signal that C libraries reserve for `SIGEV_THREAD`. One of their threads waits for it.
const THREAD_SIGNAL: i32 = 32;

#[derive(Default)]
pub(super) struct Timers {
    all: SortedMap<i32, Timer>,
    count: i32,
}

struct Timer {
    process: Pid,
    clock: ClockKind,
    action: Action,
    due: Option<Deadline>,
    /// Whether it is to be cancelled if the calendar jumps.
    minds_jumps: bool,
    interval: u64,
    /// The expirations of which the program has not been told.
    expirations: u64,
    /// The expirations that the last signal stood for, less one.
    overrun: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    /// The descriptor becomes readable.
    Descriptor(i32),
    /// The interval timer of this kind expires.
    Alarm(i32),
    Signal {
        number: i32,
        value: u64,
    },
    Nothing,
}

impl Timers {
    pub(super) fn deadlines(&self) -> impl Iterator<Item = Deadline> {
        self.all.values().filter_map(|timer| timer.due)
    }

    /// Moves the deadlines that are dates. Returns whether the jump should have cancelled a timer.
    pub(super) fn follow_jump(&mut self, jump: i64) -> bool {
        let deadlines = self.all.values_mut().filter_map(|timer| timer.due.as_mut());
        deadlines.for_each(|deadline| deadline.follow_jump(jump));
        self.all.values().any(|timer| timer.minds_jumps)
    }

    /// Deletes the POSIX timers of a process, as `execve` does.
    pub(super) fn on_exec(&mut self, process: Pid) {
        self.all
            .retain(|_, it| it.process != process || !matches!(it.action, Action::Signal { .. }));
    }

    /// Returns an expired timer of the process whose signal is in `mask`, and that signal.
    pub(super) fn signalling(&self, process: Pid, mask: u64) -> Option<(i32, i32)> {
        self.all.iter().find_map(|(id, it)| match it.action {
            Action::Signal { number, .. }
                if it.process == process && it.expirations > 0 && mask >> (number - 1) & 1 == 1 =>
            {
                Some((*id, number))
            }
            _ => None,
        })
    }

    /// Returns the start of the `siginfo_t` of a [signalling](Self::signalling) timer.
    pub(super) fn take_signal(&mut self, id: i32) -> Option<[u64; 4]> {
        let timer = self.all.get_mut(&id)?;
        let Action::Signal { number, value } = timer.action else {
            return None;
        };
        timer.overrun = std::mem::take(&mut timer.expirations)
            .saturating_sub(1)
            .min(i32::MAX as u64);
        Some([
            number as u64,
            SI_TIMER.cast_unsigned().into(),
            id as u64 | timer.overrun << 32,
            value,
        ])
    }

    /// Reads a file, if it is an expired `timerfd`.
    pub(super) fn take_expirations(&mut self, file: &OwnedFd) -> Option<u64> {
        self.all.values().find(|it| it.expirations > 0)?;
        let id = number_of(file)?;
        let count = std::mem::take(&mut self.all.get_mut(&id)?.expirations);
        set_real(file, id, 0).ok()?;
        (count > 0).then_some(count)
    }

    fn add(&mut self, process: Pid, clock: ClockKind, action: Action) -> i32 {
        self.count += 1;
        self.all.insert(
            self.count,
            Timer {
                process,
                clock,
                action,
                due: None,
                minds_jumps: false,
                interval: 0,
                expirations: 0,
                overrun: 0,
            },
        );
        self.count
    }
}

impl Tracer {
    pub(super) fn timer_call(&mut self, call: &Call) -> Result<i64, Errno> {
        let [first, second, third, fourth, ..] = call.arguments;
        let id = match call.number {
            SYS_timer_create => return self.create_timer(call),
            SYS_timerfd_settime | SYS_timerfd_gettime => self.descriptor_timer(call)?,
            SYS_alarm => self.interval_timer(call, ITIMER_REAL),
            SYS_setitimer | SYS_getitimer => self.interval_timer(call, first as i32),
            _ => first as i32,
        };
        let (now, timer) = (
            self.clock.now,
            self.timers.all.get_mut(&id).ok_or(Errno::EINVAL)?,
        );
        let left = timer.due.map_or(0, |it| it.at.saturating_sub(now).max(1));
        // The addresses of the new and the old setting, and the unit of their fractions.
        let (new, old, unit_nanos) = match call.number {
            SYS_timer_getoverrun => return Ok(timer.overrun.cast_signed()),
            SYS_timer_delete => {
                self.timers.all.remove(&id);
                return Ok(0);
            }
            SYS_alarm => {
                let nanos = u64::from(first as u32) * NANOS_PER_SEC;
                (timer.due, timer.interval) = ((nanos > 0).then_some((now + nanos).into()), 0);
                return Ok(left.div_ceil(NANOS_PER_SEC).cast_signed());
            }
            SYS_setitimer => (second, third, 1_000),
            SYS_getitimer => (0, second, 1_000),
            SYS_timer_settime | SYS_timerfd_settime => (third, fourth, 1),
            _ => (0, second, 1),
        };
        let setting =
            [timer.interval, left].map(|it| [it / NANOS_PER_SEC, it % NANOS_PER_SEC / unit_nanos]);
        if new != 0 {
            let is_absolute = call.number != SYS_setitimer && second as i32 & TIMER_ABSTIME != 0;
            let (clock, value) = (timer.clock, new.wrapping_add(16));
            // Computation takes no time, so a timer of CPU time never expires.
            let is_armed = self.deadline(call, value, unit_nanos, None)? != Some(now.into())
                && matches!(clock, ClockKind::Monotonic | ClockKind::Calendar);
            let due = self.deadline(call, value, unit_nanos, is_absolute.then_some(clock))?;
            let interval = self
                .deadline(call, new, unit_nanos, None)?
                .map_or(0, |it| it.at - now);
            let timer = self.timers.all.get_mut(&id).ok_or(Errno::EINVAL)?;
            (timer.due, timer.interval) = (due.filter(|_| is_armed), interval);
            timer.minds_jumps = call.number == SYS_timerfd_settime
                && clock == ClockKind::Calendar
                && is_absolute
                && second as i32 & TFD_TIMER_CANCEL_ON_SET != 0;
        }
        self.process(call)?
            .write_words(old, setting.as_flattened())
            .map(|()| 0)
    }

    fn create_timer(&mut self, call: &Call) -> Result<i64, Errno> {
        let (process, [clock, event, result, ..]) = (self.process(call)?, call.arguments);
        let field = |offset| {
            process
                .read_u32(event.wrapping_add(offset))
                .map(u32::cast_signed)
        };
        let action = match event {
            0 => Action::Signal {
                number: SIGALRM,
                value: self.timers.count as u64 + 1,
            },
            _ if field(12)? == SIGEV_NONE => Action::Nothing,
            _ if !(1..=64).contains(&field(8)?) => return Err(Errno::EINVAL),
            _ => Action::Signal {
                number: field(8)?,
                value: process.read_word(event)?,
            },
        };
        let clock = self.clock_kind(call, clock as i32)?;
        let id = self.timers.add(call.process, clock, action);
        self.process(call)?
            .write(result, &id.to_le_bytes())
            .map(|()| 0)
    }

    fn interval_timer(&mut self, call: &Call, kind: i32) -> i32 {
        let action = Action::Alarm(kind);
        let clock = if kind == ITIMER_REAL {
            ClockKind::Monotonic
        } else {
            ClockKind::Process(call.process)
        };
        let known = self
            .timers
            .all
            .iter()
            .find(|(_, it)| (it.process, it.action) == (call.process, action));
        known
            .map(|it| *it.0)
            .unwrap_or_else(|| self.timers.add(call.process, clock, action))
    }

    fn descriptor_timer(&mut self, call: &Call) -> Result<i32, Errno> {
        let descriptor = call.arguments[0] as i32;
        let (file, action) = (
            self.process(call)?.file(descriptor)?,
            Action::Descriptor(descriptor),
        );
        if let Some(id) = number_of(&file)
            && let Some(timer) = self.timers.all.get_mut(&id)
        {
            (timer.process, timer.action) = (call.process, action);
            if call.number == SYS_timerfd_settime && std::mem::take(&mut timer.expirations) > 0 {
                set_real(&file, id, 0)?;
            }
            return Ok(id);
        }
        let info = fs::read_to_string(format!("/proc/{}/fdinfo/{descriptor}", call.thread))
            .unwrap_or_default();
        let clock = info
            .lines()
            .find_map(|it| it.strip_prefix("clockid: ")?.parse().ok());
        let clock = self.clock_kind(call, clock.ok_or(Errno::EINVAL)?)?;
        // An earlier timer with this descriptor has been closed, unless it has a copy.
        let mut all = self.timers.all.iter();
        let earlier = all.find(|(_, it)| (it.process, it.action) == (call.process, action));
        if let Some(id) = earlier.map(|(id, _)| *id)
            && self.timer_file(id).is_none()
        {
            self.timers.all.remove(&id);
        }
        let id = self.timers.add(call.process, clock, action);
        set_real(&file, id, 0).map(|()| id)
    }

    /// Returns the file of a `timerfd`, as long as any process has a descriptor for it.
    fn timer_file(&mut self, id: i32) -> Option<OwnedFd> {
        let timer = self.timers.all.get_mut(&id)?;
        let open = |pid: &Pid, descriptor| {
            let file = self.processes.get(pid)?.file(descriptor).ok();
            file.filter(|file| number_of(file) == Some(id))
        };
        if let Action::Descriptor(descriptor) = timer.action
            && let Some(file) = open(&timer.process, descriptor)
        {
            return Some(file);
        }
        for (pid, process) in &self.processes {
            for descriptor in process.descriptors_of("anon_inode:[timerfd]") {
                if let Some(file) = open(pid, descriptor) {
                    (timer.process, timer.action) = (*pid, Action::Descriptor(descriptor));
                    return Some(file);
                }
            }
        }
        None
    }

    pub(super) fn fire_timers(&mut self) {
        let now = self.clock.now;
        while let Some((&id, timer)) = self
            .timers
            .all
            .iter_mut()
            .find(|(_, it)| it.due.is_some_and(|it| it.at <= now))
        {
            let due = timer.due.take().expect("it is due");
            let count = 1 + (now - due.at).checked_div(timer.interval).unwrap_or(0);
            let at = due.at.saturating_add(count * timer.interval);
            timer.due = (timer.interval > 0).then_some(Deadline { at, ..due });
            timer.expirations += count;
            let (process, action) = (timer.process, timer.action);
            if self.expire(id, process, action).is_none() {
                self.timers.all.remove(&id);
            }
        }
    }

    /// Tells the program that a timer has expired. Returns nothing if the timer no longer exists.
    fn expire(&mut self, id: i32, pid: Pid, action: Action) -> Option<()> {
        let number = match action {
            Action::Descriptor(_) => {
                let file = self.timer_file(id)?;
                set_real(&file, id, 1).ok()?;
                let wait = || rustix::event::poll(&mut [PollFd::new(&file, PollFlags::IN)], None);
                return rustix::io::retry_on_intr(wait).ok().map(drop);
            }
            _ if !self.processes.contains_key(&pid) => return None,
            Action::Alarm(_) => SIGALRM,
            Action::Signal { number, .. } => number,
            Action::Nothing => return Some(()),
        };
        self.may_have_signals = true;
        match Signal::try_from(number) {
            Ok(signal) => kill(pid, signal).ok()?,
            Err(_) if number == THREAD_SIGNAL || self.awaited_signals >> (number - 1) & 1 == 1 => {}
            Err(_) => self.report_call("timer_settime with a real-time signal"),
        }
        Some(())
    }
}

fn number_of(file: &OwnedFd) -> Option<i32> {
    i32::try_from(timerfd_gettime(file).ok()?.it_interval.tv_sec - MARK_SECS).ok()
}

/// Clears a `timerfd`, and lets it expire after `nanos` unless that is zero.
fn set_real(file: &OwnedFd, id: i32, nanos: i64) -> Result<(), Errno> {
    let setting = Itimerspec {
        it_interval: Timespec {
            tv_sec: MARK_SECS + i64::from(id),
            tv_nsec: 0,
        },
        it_value: Timespec {
            tv_sec: 0,
            tv_nsec: nanos,
        },
    };
    timerfd_settime(file, TimerfdTimerFlags::empty(), &setting)
        .map(drop)
        .map_err(|_| Errno::EINVAL)
}
