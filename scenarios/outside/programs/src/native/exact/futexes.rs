//! Futexes, which never reach the kernel. See futex(2).
//!
//! The usual call that wakes a thread is not trapped, and does nothing. A
//! waiter wakes when its word has changed instead. A program cannot tell that from a real thread
//! that was delayed just before its call.

use nix::errno::Errno;
use nix::libc::*;
use nix::unistd::Pid;

use super::calls::{Call, Reply};
use super::clocks::ClockKind;
use super::mappings;
use super::tracer::{State, Thread, Tracer};
use super::waits::{Condition, park};

pub(super) struct Futex {
    address: u64,
    expected: u32,
    bitset: u32,
    since: u64,
    /// Whether other processes may use it.
    is_shared: bool,
}

impl Tracer {
    pub(super) fn futex(&mut self, call: &Call) -> Result<Reply, Errno> {
        let [address, operation, value, fourth, _, last] = call.arguments;
        let (operation, value) = (operation as i32, value as u32);
        let command = operation & !(FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME);
        let has_bitset = matches!(command, FUTEX_WAIT_BITSET | FUTEX_WAKE_BITSET);
        let bitset = if has_bitset { last as u32 } else { u32::MAX };
        let expect = |expected: u32| {
            let word = match self.words.get(&address) {
                Some(word) => *word,
                None => self.process(call)?.read_u32(address)?,
            };
            let is_equal = word == expected;
            is_equal.then_some(()).ok_or(Errno::EAGAIN)
        };
        let is_shared = operation & FUTEX_PRIVATE_FLAG == 0;
        let mut moved_max = 0;
        match command {
            FUTEX_WAIT | FUTEX_WAIT_BITSET => {
                expect(value)?;
                let clock = match operation & FUTEX_CLOCK_REALTIME {
                    0 => ClockKind::Monotonic,
                    _ => ClockKind::Calendar,
                };
                let deadline = self.deadline(call, fourth, 1, has_bitset.then_some(clock))?;
                let futex = Futex {
                    address,
                    expected: value,
                    bitset,
                    since: self.clock.now,
                    is_shared,
                };
                return Ok(park(Condition::Futex(futex), deadline));
            }
            FUTEX_WAKE | FUTEX_WAKE_BITSET => {}
            FUTEX_REQUEUE => moved_max = fourth as u32,
            FUTEX_CMP_REQUEUE => moved_max = expect(last as u32).map(|()| fourth as u32)?,
            _ => {
                self.report_call(&format!("futex (operation {command})"));
                return Err(Errno::ENOSYS);
            }
        }
        // A waiter that was moved would expect the wrong value. Waking it is allowed too.
        let mut count = 0;
        while count < value.saturating_add(moved_max)
            && let Some(condition) = self.longest_waiter(call.process, address, bitset, is_shared)
        {
            *condition = Condition::Woken;
            count += 1;
        }
        Ok(Reply::Return(count.into()))
    }

    fn longest_waiter(
        &mut self,
        process: Pid,
        address: u64,
        bitset: u32,
        is_shared: bool,
    ) -> Option<&mut Condition> {
        let is_same = |other: Pid, it: &Futex| {
            if other == process {
                return it.address == address;
            }
            is_shared
                && it.is_shared
                && shared_place(other, it.address)
                    .is_some_and(|it| Some(it) == shared_place(process, address))
        };
        let waiters = self.threads.iter_mut().filter_map(|thread| {
            match (thread.process, thread.condition()?) {
                (other, Condition::Futex(it)) if it.bitset & bitset != 0 && is_same(other, it) => {
                    Some((it.since, thread.condition()?))
                }
                _ => None,
            }
        });
        Some(waiters.min_by_key(|it| it.0)?.1)
    }

    /// Lists the addresses that [`Self::wake_changed`] will need if a trapped call waits, as these
    /// usually do. Reading them together with the clock saves system calls.
    pub(super) fn needed_words(&mut self, pid: Pid, registers: &user_regs_struct) -> Vec<u64> {
        let number = registers.orig_rax.cast_signed();
        if ![SYS_futex, SYS_read, SYS_epoll_pwait, SYS_nanosleep].contains(&number) {
            return Vec::new();
        }
        let threads = self.threads.iter_mut().filter(|it| it.process == pid);
        let waiters = threads.filter_map(|thread| match thread.condition()? {
            Condition::Futex(it) if !it.is_shared => Some(it.address),
            _ => None,
        });
        waiters
            .chain((number == SYS_futex).then_some(registers.rdi))
            .collect()
    }

    /// Wakes the threads of a process whose futex words have changed.
    pub(super) fn wake_changed(&mut self, pid: Pid) {
        let known = std::mem::take(&mut self.words);
        let Some(process) = self.processes.get(&pid) else {
            return;
        };
        let threads = self.threads.iter_mut().filter(|it| it.process == pid);
        let waiters = Vec::from_iter(threads.filter_map(|thread| match thread.condition()? {
            Condition::Futex(it) if !it.is_shared => {
                Some((it.address, it.expected, thread.condition()?))
            }
            _ => None,
        }));
        let addresses = Vec::from_iter(waiters.iter().map(|it| it.0));
        let known = addresses.iter().map(|address| known.get(address).copied());
        let words = known
            .collect::<Option<Vec<_>>>()
            .unwrap_or_else(|| process.read_u32s(&addresses));
        for ((_, expected, condition), word) in waiters.into_iter().zip(words) {
            if word != expected {
                *condition = Condition::Woken;
            }
        }
    }

    /// Wakes the threads whose futex words the kernel has changed, without a call that could be trapped.
    /// When a thread ends, it clears the word of its joiner, and marks the robust mutexes that it held.
    pub(super) fn wake_survivors(&mut self) {
        for thread in &mut self.threads {
            if let Some(process) = self.processes.get(&thread.process)
                && let Some(condition) = thread.condition()
                && let Condition::Futex(futex) = condition
                && let Ok(word) = process.read_u32(futex.address)
                && word != futex.expected
                && (word == 0 || word & FUTEX_OWNER_DIED != 0)
            {
                *condition = Condition::Woken;
            }
        }
    }
}

impl Thread {
    fn condition(&mut self) -> Option<&mut Condition> {
        match &mut self.state {
            State::Parked(_, wait) => Some(&mut wait.condition),
            _ => None,
        }
    }
}

/// Returns the file and the offset behind an address in shared memory. They are the same in every process.
fn shared_place(process: Pid, address: u64) -> Option<(String, u64)> {
    let mapping = mappings::shared(process, address..address + 1).pop()?;
    Some((mapping.identity, mapping.offsets.start))
}
