//! The clocks that a node can read, and the deadlines that follow its calendar. See clock_gettime(2).

#![allow(non_upper_case_globals, reason = "the names of libc's constants")]

use nix::errno::Errno;
use nix::libc::*;
use nix::unistd::Pid;

use super::calls::{Call, NANOS_PER_SEC, Reply};
use super::tracer::{State, Tracer};

/// The time for which a node may keep reading clocks before that counts as polling. A handler
/// may time each of its steps.
const CHEAP_READING_NANOS: u64 = 10_000_000;

/// The longest gap between the steps of a node that has a calendar deadline. The tracer notices a
/// jump of the clock only during a step.
const CALENDAR_CHECK_NANOS: u64 = 100_000_000;

/// The resolution of the coarse clocks.
const COARSE_NANOS: u64 = 4_000_000;

/// The quantity that a clock measures.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ClockKind {
    Monotonic,
    Calendar,
    /// The virtual time for which this thread has run.
    Thread(Pid),
    /// The same for all threads of this process.
    Process(Pid),
}

/// The end of a wait or of a timer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Deadline {
    /// The time on the monotonic clock.
    pub(super) at: u64,
    /// Whether the program gave it as a date, so that it moves if the calendar jumps.
    pub(super) is_date: bool,
}

impl From<u64> for Deadline {
    fn from(at: u64) -> Self {
        Self { at, is_date: false }
    }
}

impl Deadline {
    pub(super) fn follow_jump(&mut self, jump: i64) {
        if self.is_date {
            self.at = self.at.saturating_add_signed(jump.saturating_neg());
        }
    }

    /// Returns the time of the next step that it needs.
    pub(super) fn next_step(self, now: u64) -> u64 {
        if self.is_date {
            self.at.min(now + CALENDAR_CHECK_NANOS)
        } else {
            self.at
        }
    }
}

impl Tracer {
    /// Interprets the ID of a clock. A negative one holds the ID of a thread or a process.
    pub(super) fn clock_kind(&self, call: &Call, clock: i32) -> Result<ClockKind, Errno> {
        const OF_A_THREAD: i32 = 4;
        let named = |own| match !(clock >> 3) {
            0 => Ok(own),
            id => (self
                .own_real_id(id as u64)
                .map(|id| Pid::from_raw(id as i32)))
            .map_err(|_| Errno::EINVAL),
        };
        Ok(match clock {
            CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | CLOCK_TAI => {
                ClockKind::Calendar
            }
            CLOCK_MONOTONIC
            | CLOCK_MONOTONIC_RAW
            | CLOCK_MONOTONIC_COARSE
            | CLOCK_BOOTTIME
            | CLOCK_BOOTTIME_ALARM => ClockKind::Monotonic,
            CLOCK_THREAD_CPUTIME_ID => ClockKind::Thread(call.thread),
            CLOCK_PROCESS_CPUTIME_ID => ClockKind::Process(call.process),
            ..0 if clock & OF_A_THREAD != 0 => ClockKind::Thread(named(call.thread)?),
            ..0 => ClockKind::Process(named(call.process)?),
            _ => return Err(Errno::EINVAL),
        })
    }

    /// Returns the node's calendar time, in nanoseconds since 1970.
    pub(super) fn wall_time(&self) -> u64 {
        self.clock.now.wrapping_add(self.clock.wall_offset)
    }

    /// Sets the difference between the calendar and the monotonic clock, and moves the deadlines that
    /// are dates.
    pub(super) fn set_calendar(&mut self, wall_offset: u64) {
        let jump = wall_offset
            .wrapping_sub(self.clock.wall_offset)
            .cast_signed();
        self.clock.wall_offset = wall_offset;
        if jump == 0 {
            return;
        }
        for thread in &mut self.threads {
            if let State::Parked(_, wait) = &mut thread.state
                && let Some(deadline) = &mut wait.deadline
            {
                deadline.follow_jump(jump);
            }
        }
        if self.timers.follow_jump(jump) {
            _ = self.unsimulated("TFD_TIMER_CANCEL_ON_SET while its clock jumps");
        }
    }

    /// Charges a thread, and its process, for the time since its slice began.
    pub(super) fn charge_slice(&mut self, thread: Pid, process: Pid) {
        let nanos = self.clock.now - std::mem::replace(&mut self.slice_start, self.clock.now);
        if let Some(thread) = self.thread(thread) {
            thread.cpu_nanos += nanos;
        }
        if let Some(process) = self.processes.get_mut(&process) {
            process.cpu_nanos += nanos;
        }
    }

    fn reading(&self, kind: ClockKind) -> u64 {
        match kind {
            ClockKind::Monotonic => self.clock.now,
            ClockKind::Calendar => self.wall_time(),
            ClockKind::Thread(id) => {
                let thread = self.threads.iter().find(|thread| thread.id == id);
                thread.map_or(0, |thread| thread.cpu_nanos)
            }
            ClockKind::Process(id) => (self.processes.get(&id)).map_or(0, |it| it.cpu_nanos),
        }
    }

    /// Performs `clock_getres`.
    pub(super) fn describe_clock(&self, call: &Call) -> Result<Reply, Errno> {
        let (clock, address) = (call.arguments[0] as i32, call.arguments[1]);
        self.clock_kind(call, clock)?;
        let is_coarse = matches!(clock, CLOCK_REALTIME_COARSE | CLOCK_MONOTONIC_COARSE);
        let nanos = if is_coarse { COARSE_NANOS } else { 1 };
        self.process(call)?.write_words(address, &[0, nanos])?;
        Ok(Reply::Return(0))
    }

    /// Performs `clock_gettime`, `gettimeofday`, `time`, `times` or `getrusage`.
    pub(super) fn read_clock(&mut self, call: &Call) -> Result<i64, Errno> {
        let since = *self.reading_since.get_or_insert(self.clock.now);
        if self.clock.now - since >= CHEAP_READING_NANOS {
            self.charge_poll();
        }
        self.charge_slice(call.thread, call.process);
        let [first, second, ..] = call.arguments;
        let (process, wall) = (self.process(call)?, self.wall_time());
        let timeval = |nanos| [nanos / NANOS_PER_SEC, nanos % NANOS_PER_SEC / 1_000];
        let ticks = |nanos| nanos / (NANOS_PER_SEC / 100);
        let mut result = 0;
        match call.number {
            SYS_clock_gettime => {
                let time = self.reading(self.clock_kind(call, first as i32)?);
                process.write_words(second, &[time / NANOS_PER_SEC, time % NANOS_PER_SEC])?;
            }
            SYS_gettimeofday => {
                process.write_words(first, &timeval(wall))?;
                process.write_words(second, &[0])?;
            }
            SYS_time => {
                result = wall / NANOS_PER_SEC;
                process.write_words(first, &[result])?;
            }
            SYS_times => {
                result = ticks(self.clock.now);
                process.write_words(first, &[ticks(process.cpu_nanos), 0, 0, 0])?;
            }
            _ => {
                let used = match first as i32 {
                    RUSAGE_SELF => process.cpu_nanos,
                    RUSAGE_THREAD => self.reading(ClockKind::Thread(call.thread)),
                    RUSAGE_CHILDREN => 0,
                    _ => return Err(Errno::EINVAL),
                };
                let mut usage = [0; size_of::<rusage>() / 8];
                usage[..2].copy_from_slice(&timeval(used));
                process.write_words(second, &usage)?;
            }
        }
        Ok(result.cast_signed())
    }

    /// Reads seconds and a fraction of a second, as a time on `clock` or else as a duration.
    pub(super) fn deadline(
        &self,
        call: &Call,
        address: u64,
        unit_nanos: u64,
        clock: Option<ClockKind>,
    ) -> Result<Option<Deadline>, Errno> {
        if address == 0 {
            return Ok(None);
        }
        let mut bytes = [0; 16];
        self.process(call)?.read(address, &mut bytes)?;
        let both = i128::from_le_bytes(bytes);
        let (seconds, fraction) = (both as i64, (both >> 64) as i64);
        if seconds < 0 || fraction < 0 {
            return Err(Errno::EINVAL);
        }
        let is_date = clock == Some(ClockKind::Calendar);
        let origin = match clock {
            _ if is_date => -i128::from(self.clock.wall_offset.cast_signed()),
            Some(_) => 0,
            None => self.clock.now.into(),
        };
        let time = i128::from(seconds) * i128::from(NANOS_PER_SEC)
            + i128::from(fraction) * i128::from(unit_nanos);
        // A deadline beyond the range of the clock never arrives.
        let at = i64::try_from((origin + time).max(0)).ok();
        Ok(at.map(|at| Deadline {
            at: at.cast_unsigned(),
            is_date,
        }))
    }
}
