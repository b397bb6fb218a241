//! Receives the kernel's reports of threads that have stopped or ended. See ptrace(2).

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use nix::libc::{self, user_regs_struct};
use nix::sys::ptrace;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rustix::io::Errno;
use rustix::process::{WaitOptions, WaitStatus};
use seedbed_sim::Span;

use super::calls::call_name;
use super::machine;
use super::process::Process;
use super::tracer::{State, Thread, Tracer};
use super::watchdog::{Alarm, Running};
use crate::Problem;

/// The virtual time that passes at each interruption of a spin, so that timers still fire.
const SPIN_COST: Span = Span::from_millis(10);

impl Tracer {
    /// Waits until a running thread has stopped or ended.
    pub(super) fn await_stop(&mut self, id: Pid) {
        let Some(thread) = self.thread(id) else {
            return;
        };
        let (process, is_exiting) = (thread.process, thread.is_exiting);
        self.stop_count += 1;
        self.watched.lock().running = Some(Running {
            thread: id,
            since: self.clock.now,
        });
        while (self.thread(id)).is_some_and(|it| matches!(it.state, State::Loose))
            && self.receive(WaitOptions::empty())
        {}
        // A thread that ends without calling `exit` takes its process with it. The kernel reports
        // the process last.
        while !is_exiting
            && self.thread(id).is_none()
            && (self.thread(process)).is_some_and(|it| !matches!(it.state, State::Reported(_)))
            && self.receive(WaitOptions::empty())
        {}
        self.watched.lock().running = None;
    }

    /// Lets the kernel run the call at which a thread is stopped, and returns its result.
    pub(super) fn run_to_exit(&mut self, id: Pid) -> Option<i64> {
        self.words.clear();
        ptrace::syscall(id, None).ok()?;
        Some(self.await_registers(id)?.rax.cast_signed())
    }

    /// Waits for a stop that the tracer has asked for, and that therefore needs no interpretation.
    pub(super) fn await_registers(&mut self, id: Pid) -> Option<user_regs_struct> {
        self.await_stop(id);
        self.set_state(id, State::Loose);
        ptrace::getregs(id).ok()
    }

    pub(super) fn collect_strays(&mut self) {
        while self.has_strays && self.receive(WaitOptions::NOHANG) {}
    }

    /// Kills the processes that a failed server has left behind. They hold its output open, which
    /// would hide its end from the supervisor.
    pub(super) fn kill_orphans(&mut self) {
        while let Some(command) = self.failed_commands.pop() {
            let is_orphan = |process: &Process| process.command == Some(command);
            for (id, _) in self
                .processes
                .iter()
                .filter(|(_, process)| is_orphan(process))
            {
                let _ = kill(*id, Signal::SIGKILL);
            }
            while self.processes.values().any(is_orphan) && self.receive(WaitOptions::empty()) {}
        }
    }

    /// Takes note of one report, and returns whether there was one.
    fn receive(&mut self, options: WaitOptions) -> bool {
        let Some((id, status)) = next_report(options) else {
            return false;
        };
        if !status.stopped() {
            self.remove_thread(id, status);
        } else if self.thread(id).is_none() {
            self.unannounced.push(id);
        } else {
            if event_of(status) == libc::PTRACE_EVENT_EXEC {
                // The thread that made the call has taken the ID of the process.
                self.threads.retain(|it| it.process != id || it.id == id);
            }
            self.set_state(id, State::Reported(status));
        }
        true
    }

    fn remove_thread(&mut self, id: Pid, status: WaitStatus) {
        self.threads.retain(|it| it.id != id);
        if let Some(process) = self.processes.remove(&id) {
            if self.has_servers && process.command == Some(id) && status.exit_status() != Some(0) {
                self.failed_commands.push(id);
            }
            self.threads.retain(|it| it.process != id);
            self.release_vfork_parent(id);
            self.descriptor_owners.remove(&id);
            self.may_have_signals = true;
        }
        self.wake_survivors();
        if id == self.root {
            self.exit = Some(ExitStatus::from_raw(status.as_raw()));
        }
    }

    fn release_vfork_parent(&mut self, child: Pid) {
        let is_waiting = |it: &&Thread| matches!(it.state, State::Vforked(it) if it == child);
        if let Some(parent) = self.threads.iter().find(is_waiting) {
            self.set_state(parent.id, self.after_clone(child));
        }
    }

    /// Returns the state in which a thread continues after it has made `child`.
    fn after_clone(&self, child: Pid) -> State {
        (self.child_aliases.get(&child)).map_or(State::Ready(None), |it| State::Forked(*it))
    }

    /// Gives a stopped thread the state that its report calls for.
    pub(super) fn interpret(&mut self, id: Pid, status: WaitStatus) {
        let Some(pid) = self.thread(id).map(|it| it.process) else {
            return;
        };
        let running = Running {
            thread: id,
            since: self.clock.now,
        };
        let event = event_of(status);
        let registers = ptrace::getregs(id);
        let addresses = match &registers {
            Ok(registers) if event == libc::PTRACE_EVENT_SECCOMP => {
                self.needed_words(pid, registers)
            }
            _ => Vec::new(),
        };
        if event != libc::PTRACE_EVENT_EXEC
            && let Some(process) = self.processes.get_mut(&pid)
            && let Some(now) = process.load_clock(&addresses, &mut self.words)
        {
            self.clock.now = self.clock.now.max(now);
        }
        let state = match (event, registers) {
            (libc::PTRACE_EVENT_SECCOMP, Ok(registers)) => State::Trapped(Box::new(registers)),
            (libc::PTRACE_EVENT_EXEC, Ok(registers)) => self.on_exec(id, registers),
            (libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK, _) => {
                self.on_clone(id, pid, event)
            }
            (0, Ok(registers)) => match status.stopping_signal().map(Signal::try_from) {
                Some(Ok(Signal::SIGSTOP)) => self.on_alarm(running, &registers),
                Some(Ok(Signal::SIGSEGV)) if self.emulate(id, pid, registers) => State::Ready(None),
                Some(Ok(signal)) => State::Ready(Some(signal)),
                _ => {
                    self.report_call("tgkill with a real-time signal");
                    State::Ready(None)
                }
            },
            _ => State::Ready(None),
        };
        self.set_state(id, state);
    }

    fn on_exec(&mut self, id: Pid, mut registers: user_regs_struct) -> State {
        self.has_launched = true;
        self.timers.on_exec(id);
        self.release_vfork_parent(id);
        let random = [self.random.next_u64(), self.random.next_u64()];
        let process = self.processes.get_mut(&id);
        match process.and_then(|it| it.prepare_image(id, &mut registers, random)) {
            Some(()) => drop(ptrace::setregs(id, registers)),
            None => self.report_call("execve"),
        }
        State::Ready(None)
    }

    fn on_clone(&mut self, id: Pid, parent: Pid, event: i32) -> State {
        let Ok(child) = ptrace::getevent(id).map(|it| Pid::from_raw(it as i32)) else {
            return State::Ready(None);
        };
        let is_thread = event == libc::PTRACE_EVENT_CLONE;
        // The kernel may give the ID of a process that has ended to another, or to a thread.
        self.child_aliases.remove(&child);
        if !is_thread {
            self.child_aliases.insert(child, self.next_alias);
        }
        self.add_thread(child, if is_thread { parent } else { child }, State::Loose);
        if !is_thread {
            match (Process::open(child), self.processes.get_mut(&parent)) {
                (Ok(mut process), Some(parent)) => {
                    process.clock_address = parent.clock_address;
                    process.signal_files.clone_from(&parent.signal_files);
                    process.command = parent.command.or(Some(child));
                    parent.children.retain(|it| kill(*it, None).is_ok());
                    parent.children.push(child);
                    self.processes.insert(child, process);
                }
                _ => drop(kill(child, Signal::SIGKILL)),
            }
        }
        match self.unannounced.iter().position(|it| *it == child) {
            Some(index) => drop(self.unannounced.swap_remove(index)),
            None => self.await_stop(child),
        }
        self.set_state(child, State::Ready(None));
        if event == libc::PTRACE_EVENT_VFORK && self.processes.contains_key(&child) {
            State::Vforked(child)
        } else {
            self.after_clone(child)
        }
    }

    /// Handles the watchdog's signal. The thread never receives it.
    fn on_alarm(&mut self, running: Running, registers: &user_regs_struct) -> State {
        let alarm = self.watched.lock().alarm.take();
        match alarm.filter(|it| it.0 == running) {
            Some((_, Alarm::Spinning(cpu))) => {
                self.watched.lock().has_spun = true;
                self.clock.now += SPIN_COST.as_nanos();
                self.spun += cpu;
                self.report(if self.spun < Span::from_secs(Problem::LOOP_SECS) {
                    Problem::Spin
                } else {
                    Problem::EndlessLoop
                });
                State::Ready(None)
            }
            Some((_, Alarm::Blocked)) => {
                self.report_call(&call_name(registers.orig_rax.cast_signed()));
                self.has_strays = true;
                let _ = ptrace::cont(running.thread, None);
                State::Loose
            }
            // The thread reached a trap before the signal arrived.
            None => State::Ready(None),
        }
    }

    /// Emulates `cpuid`, or `rdtsc` and `rdtscp` as a 1 GHz counter. Returns whether the fault was one
    /// of them.
    fn emulate(&mut self, id: Pid, process: Pid, mut registers: user_regs_struct) -> bool {
        let code = self
            .processes
            .get(&process)
            .map(|it| it.read_u32(registers.rip));
        match code.map(|it| it.map(u32::to_le_bytes)) {
            Some(Ok([0x0F, 0xA2, ..])) => {
                registers.rip += 2;
                machine::emulate_cpuid(&mut registers);
                return ptrace::setregs(id, registers).is_ok();
            }
            Some(Ok([0x0F, 0x31, ..])) => registers.rip += 2,
            Some(Ok([0x0F, 0x01, 0xF9, _])) => {
                registers.rip += 3;
                registers.rcx = 0;
            }
            _ => return false,
        }
        self.charge_poll();
        registers.rax = self.clock.now & 0xFFFF_FFFF;
        registers.rdx = self.clock.now >> 32;
        ptrace::setregs(id, registers).is_ok()
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        let known = self.threads.iter().map(|it| it.process);
        for process in known.chain(self.unannounced.iter().copied()) {
            let _ = kill(process, Signal::SIGKILL);
        }
        while let Some((id, status)) = next_report(WaitOptions::empty()) {
            if status.stopped() {
                let _ = kill(id, Signal::SIGKILL);
            }
        }
    }
}

fn event_of(status: WaitStatus) -> i32 {
    status.as_raw() >> 16
}

/// Returns the next report about this thread's tracees, but not about those of other tracers.
fn next_report(options: WaitOptions) -> Option<(Pid, WaitStatus)> {
    let own = WaitOptions::from_bits_retain((libc::__WALL | libc::__WNOTHREAD).cast_unsigned());
    loop {
        match rustix::process::wait(options | own) {
            Err(Errno::INTR) => {}
            result => {
                let (id, status) = result.ok()??;
                return Some((Pid::from_raw(id.as_raw_pid()), status));
            }
        }
    }
}
