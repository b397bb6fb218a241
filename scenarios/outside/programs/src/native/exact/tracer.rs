//! Runs one step of a node by scheduling its threads.

use std::mem;
use std::path::PathBuf;
use std::process::{Command, ExitStatus};
use std::sync::Arc;

use nix::libc::user_regs_struct;
use nix::sys::ptrace;
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use rustix::process::WaitStatus;
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_sim::{Seed, Span, Stream};

use super::calls::{Call, Reply};
use super::disk::Disk;
use super::launcher;
use super::naps::Naps;
use super::network::Sockets;
use super::pipes::Pipes;
use super::process::{Clock, Process, Words};
use super::shared_memory::SharedMemory;
use super::timers::Timers;
use super::traps::{Traps, Treatment};
use super::waits::{Wait, Wakeup};
use super::watchdog::{Busy, Watched};
use crate::native::describe_exit;
use crate::{Event, Input, Network, Output, Problem, Remark};

/// The virtual time after which a step ends although threads are ready, so that input can arrive.
const STEP: Span = Span::from_millis(1);
/// The number of traps after which another thread may run.
const SLICE_TRAPS: u32 = 50;
/// The monotonic clock's reading at the node's time zero. Some runtimes reject a reading of zero.
pub(super) const UPTIME: u64 = Span::from_secs(1_000).as_nanos();
/// The kernel's `PID_MAX_LIMIT`. Aliases are above it, so they never name a real process.
pub(super) const ALIAS_MIN: i32 = 1 << 22;

pub(super) struct Tracer {
    /// The name of the node.
    pub(super) name: String,
    pub(super) root: Pid,
    /// The threads of all processes, in the order of their creation.
    pub(super) threads: Vec<Thread>,
    pub(super) processes: SortedMap<Pid, Process>,
    /// New threads that reported their first stop before their parents reported them.
    pub(super) unannounced: Vec<Pid>,
    pub(super) next_alias: i32,
    /// The aliases of the processes that the node has started, including those that have ended.
    pub(super) child_aliases: SortedMap<Pid, i32>,
    pub(super) clock: Clock,
    /// The futex words that were read when the running thread last stopped. It is empty once any
    /// thread continues, and between slices.
    pub(super) words: Words,
    pub(super) random: Stream,
    schedule: Stream,
    pub(super) watched: Arc<Watched>,
    /// The number of traps that only polled, since the last input or the last time that all waited.
    pub(super) poll_count: u32,
    /// The number of times that threads have yielded since the last time that all waited.
    pub(super) yield_count: u32,
    /// The time at which a clock was first read with a trap, since the last time that all waited.
    pub(super) reading_since: Option<u64>,
    /// The time of the start, and the virtual time that slowed polls have taken since, until that is
    /// reported.
    pub(super) slowed: Option<(u64, u64)>,
    /// The CPU time spent spinning since the last line of output.
    pub(super) spun: Span,
    /// The stretch of time in which most steps have ended with a thread ready.
    busy: Option<Busy>,
    /// Whether a signal may have been sent to a parked thread.
    pub(super) may_have_signals: bool,
    /// The processes to which the kernel may send `SIGIO` at any time.
    pub(super) descriptor_owners: SortedSet<Pid>,
    /// The time up to which the running thread has been charged.
    pub(super) slice_start: u64,
    /// The number of times that a thread has stopped in this step, which measures its real work.
    pub(super) stop_count: u64,
    /// Whether a thread other than the running one may stop or end.
    pub(super) has_strays: bool,
    /// Whether the launcher has been replaced by the program.
    pub(super) has_launched: bool,
    /// Whether the program has written a line to standard output.
    pub(super) has_written: bool,
    pub(super) exit: Option<ExitStatus>,
    pub(super) traps: Traps,
    treatments: Vec<Treatment>,
    pub(super) has_servers: bool,
    pub(super) sockets: Sockets,
    /// The inode of the pipe to standard input, and the number of writes to it.
    pub(super) input_inode: u64,
    pub(super) input_count: u64,
    pub(super) timers: Timers,
    /// The signals that any thread has waited for with `rt_sigtimedwait`.
    pub(super) awaited_signals: u64,
    pub(super) disk: Disk,
    pub(super) shared_memory: SharedMemory,
    /// The servers that have just ended with an error.
    pub(super) failed_commands: Vec<Pid>,
    /// The number of timed steps whose commands have yet to end.
    pub(super) running_steps: usize,
    /// The number of times that threads were run until all waited. A step has one such round.
    pub(super) round: u64,
    /// Whether it was refused a kind of socket since its last line of output.
    pub(super) was_refused_a_socket: bool,
    pub(super) remarks: Vec<Remark>,
    /// The distinct problems so far. Each step reports at most one.
    problems: Vec<Problem>,
    reported_count: usize,
}

pub(super) struct Thread {
    pub(super) id: Pid,
    pub(super) process: Pid,
    /// The ID that `gettid` returns.
    pub(super) alias: i32,
    pub(super) state: State,
    pub(super) naps: Naps,
    /// The virtual time for which it has run.
    pub(super) cpu_nanos: u64,
    /// Whether the thread is ending without the rest of its process.
    pub(super) is_exiting: bool,
}

pub(super) enum State {
    /// The thread can continue, and receives the signal when it does.
    Ready(Option<Signal>),
    /// The thread is stopped at a call that has not been looked at.
    Trapped(Box<user_regs_struct>),
    Parked(Call, Wait),
    /// The thread waits until the child that it made with `vfork` executes a program or ends.
    Vforked(Pid),
    /// The thread can return from the call that made the process with this alias.
    Forked(i32),
    /// The thread is running, or sleeps in a call that is not simulated.
    Loose,
    /// The thread was loose, and has stopped.
    Reported(WaitStatus),
}

impl Tracer {
    pub(super) fn start(
        command: Command,
        first: &Input,
        watched: Arc<Watched>,
        scratch: PathBuf,
    ) -> Result<Self, String> {
        let (node, seed) = first
            .event
            .start()
            .expect("the first input starts the program");
        let traps = Traps::of(&first.event);
        let network = match &first.event {
            Event::Boot(boot) => boot.network,
            _ => None,
        };
        // A restarted node must not draw the same numbers again.
        let at = first.at.as_nanos();
        let stream = |name| Stream::named(Seed(seed), &format!("{name}/{node}/{at}"));
        let mut child = launcher::spawn(command, traps)?;
        let input = rustix::fs::fstat(child.stdin.as_ref().expect("a pipe"));
        let input_inode = input.map_or(0, |it| it.st_ino);
        watched.lock().pipes = Pipes::take_from(&mut child);
        let root = Pid::from_raw(child.id().cast_signed());
        let mut tracer = Self {
            name: node.to_owned(),
            root,
            threads: Vec::new(),
            processes: SortedMap::new(),
            unannounced: Vec::new(),
            next_alias: ALIAS_MIN + 1 + stream("pid").below(1 << 22) as i32,
            child_aliases: SortedMap::new(),
            clock: Clock::default(),
            words: Words::new(),
            random: stream("random"),
            schedule: stream("schedule"),
            watched,
            poll_count: 0,
            yield_count: 0,
            reading_since: None,
            slowed: Some((UPTIME + at, 0)),
            spun: Span::ZERO,
            busy: None,
            may_have_signals: false,
            descriptor_owners: SortedSet::new(),
            slice_start: 0,
            stop_count: 0,
            has_strays: false,
            has_launched: false,
            has_written: false,
            exit: None,
            traps,
            treatments: traps.treatments(),
            has_servers: traps.has_servers,
            sockets: Sockets::new(
                network.unwrap_or(Network::ALONE),
                scratch,
                &mut stream("network"),
            ),
            input_inode,
            input_count: 0,
            timers: Timers::default(),
            awaited_signals: 0,
            disk: Disk::default(),
            shared_memory: SharedMemory::default(),
            failed_commands: Vec::new(),
            running_steps: 0,
            round: 0,
            was_refused_a_socket: false,
            remarks: Vec::new(),
            problems: Vec::new(),
            reported_count: 0,
        };
        tracer.add_thread(root, root, State::Loose);
        let process = Process::open(root)?;
        if let Err(error) = process.file(0)
            && error != nix::Error::ESRCH
            && error != nix::Error::EBADF
        {
            return Err(format!("pidfd_getfd is not allowed ({error})"));
        }
        tracer.processes.insert(root, process);
        tracer.await_stop(root);
        Ok(tracer)
    }

    pub(super) fn step(&mut self, input: &Input) -> Output {
        let at = UPTIME.saturating_add(input.at.as_nanos());
        self.clock.now = self.clock.now.max(at);
        self.set_calendar(input.wall.as_nanos().wrapping_sub(at));
        self.deliver(input);
        let is_closing = input.event == Event::Close;
        let sleeper = self
            .threads
            .iter()
            .find(|it| {
                input.event == Event::Wake
                    && it.deadline().is_some_and(|it| it.at <= self.clock.now)
            })
            .map(|it| it.id);
        let wake_at = if is_closing {
            self.close();
            None
        } else {
            self.run_until(self.clock.now + STEP.as_nanos())
        };
        // A runtime may compute for a long time before its first message.
        let is_busy = wake_at == Some(self.clock.now) && self.has_written;
        if is_busy {
            let busy = self.busy.get_or_insert_with(|| Busy::new(at));
            if busy.add_step(at..self.clock.now, self.processes.keys()) {
                self.report(Problem::Busy);
            }
        } else {
            self.busy.take_if(|it| it.is_over(self.clock.now));
        }
        self.remark_on_slowed_polls();
        self.collect_steps();
        let watched = Arc::clone(&self.watched);
        let streams = &mut watched.lock().pipes.streams;
        if is_closing {
            streams.finish();
        } else if let Some(status) = self.exit {
            let (how, log) = (describe_exit(status), streams.finish());
            if self.has_exited_for_a_socket(&log) {
                self.remarks.push(Remark::Unsimulated(format!(
"{how} after it asked for a kind of socket that is not simulated, such as one for IPv6."
)));
            }
            self.report(if self.has_launched {
                Problem::Exited { how, log }
            } else {
                Problem::CannotStart(log.join(" "))
            });
        }
        let output = streams.end_step(Output {
            elapsed: Span::from_nanos(self.clock.now - at),
            wake_at: wake_at.map(|it| Span::from_nanos(it - UPTIME)),
            problem: self.next_problem(),
            ..Output::default()
        });
        if let Some(line) = output.lines.first() {
            if let Some(thread) = sleeper.and_then(|it| self.thread(it)) {
                thread.naps.prove_useful();
            }
            (self.spun, self.was_refused_a_socket) = (Span::ZERO, false);
            // The first line of real servers is their supervisor's `init_ok`, which promises nothing.
            let is_promise = mem::replace(&mut self.has_written, true) || !self.has_servers;
            if let Some(folder) = self.disk.folder.as_mut().filter(|_| is_promise) {
                folder.note_line(self.clock.now - UPTIME, line);
            }
        }
        output
    }

    /// Some runtimes only probe for a network, so a refusal explains an exit only if the log names the error.
    fn has_exited_for_a_socket(&self, log: &[String]) -> bool {
        let log = log.concat().to_lowercase();
        self.was_refused_a_socket
            && (log.contains("family not supported") || log.contains("eafnosupport"))
    }

    fn deliver(&mut self, input: &Input) {
        if let Event::Segment(segment) = &input.event {
            self.sockets.receive(segment, self.clock.now);
            self.signal_resets();
            self.poll_count = 0;
        }
        if let Event::Step(index) = input.event {
            self.begin_step(index);
        }
        let mut shared = self.watched.lock();
        let pipes = &mut shared.pipes;
        pipes.streams.begin_step(input.at);
        if let Event::Line(line) = &input.event {
            pipes.queued.extend(line.as_bytes());
            pipes.queued.push_back(b'\n');
            self.poll_count = 0;
        }
        self.input_count += u64::from(pipes.feed());
        let is_full = pipes.queued.len() > Problem::UNREAD_BYTES;
        let problem = is_full.then(|| pipes.streams.unread_input());
        drop(shared);
        problem.into_iter().for_each(|it| self.report(it));
    }

    fn close(&mut self) {
        self.input_count += 1;
        if self.watched.lock().pipes.streams.has_unfinished_message() {
            self.report(Problem::UnfinishedLine);
        }
        if self.watched.lock().pipes.close_input() {
            self.report(Problem::NotReading);
        }
        let end = self.clock.now + Span::from_secs(1).as_nanos();
        while let Some(next) = self.run_until(end).filter(|it| *it < end) {
            self.clock.now = self.clock.now.max(next);
        }
    }

    /// Runs threads until all of them wait or the clock reaches `end`. Returns the time at which
    /// one of them can next run without input.
    fn run_until(&mut self, end: u64) -> Option<u64> {
        self.round += 1;
        while self.exit.is_none() && self.clock.now < end {
            if let Some((index, wakeup)) = self.pick() {
                let Thread { id, process, .. } = self.threads[index];
                self.slice_start = self.clock.now;
                self.run_slice(index, wakeup, end);
                self.charge_slice(id, process);
                self.wake_changed(process);
                continue;
            }
            if self.pump() {
                continue;
            }
            let pipes = &mut self.watched.lock().pipes;
            // A pipe that held less than a page was not full, so draining it wakes no thread.
            if pipes.drain() < 4096 && !pipes.feed() || pipes.streams.is_over_limit() {
                (self.poll_count, self.yield_count, self.reading_since) = (0, 0, None);
                let waits = self.threads.iter().filter_map(Thread::deadline);
                let deadlines = waits.chain(self.timers.deadlines());
                let steps = deadlines.map(|deadline| deadline.next_step(self.clock.now));
                return steps.chain(self.sockets.next_due()).min();
            }
            self.input_count += 1;
        }
        self.pump();
        self.watched.lock().pipes.drain();
        self.exit.is_none().then_some(self.clock.now)
    }

    /// Lets connections make progress, and returns whether a socket may have become ready.
    fn pump(&mut self) -> bool {
        let out = &mut |segment| self.remarks.push(Remark::Sent(segment));
        let has_changed = self.sockets.pump(self.clock.now, out);
        self.signal_resets();
        has_changed
    }

    fn pick(&mut self) -> Option<(usize, Wakeup)> {
        self.collect_strays();
        self.kill_orphans();
        self.fire_timers();
        let may_have_one = |thread: &Thread| {
            self.may_have_signals || self.descriptor_owners.contains(&thread.process)
        };
        let mut threads = self.threads.iter();
        match threads.position(|thread| may_have_one(thread) && self.has_signal(thread)) {
            Some(index) => return Some((index, Wakeup::Signal)),
            None => self.may_have_signals = false,
        }
        let with_files = self.threads_with_ready_files();
        let wakeup = |(index, thread): (usize, &Thread)| match &thread.state {
            State::Ready(_) | State::Trapped(_) | State::Reported(_) | State::Forked(_) => {
                Some((index, Wakeup::Ready))
            }
            State::Parked(call, wait) => Some((
                index,
                self.wakeup(call, wait, with_files.contains(&thread.id))?,
            )),
            State::Vforked(_) | State::Loose => None,
        };
        let ready = Vec::from_iter(self.threads.iter().enumerate().filter_map(wakeup));
        match ready[..] {
            [only] => Some(only),
            _ => self.schedule.pick(&ready).copied(),
        }
    }

    /// Runs one thread until it waits, ends, or has used up its slice.
    fn run_slice(&mut self, index: usize, wakeup: Wakeup, end: u64) {
        let id = self.threads[index].id;
        let mut trap_count = 0;
        while let Some(thread) = self.thread(id) {
            let (process, mut signal) = (thread.process, None);
            match mem::replace(&mut thread.state, State::Loose) {
                State::Reported(status) => {
                    self.interpret(id, status);
                    continue;
                }
                State::Trapped(registers) if self.treatment(&registers) != Treatment::Scheduled => {
                    let treatment = self.treatment(&registers);
                    let call = Call::new(id, process, registers);
                    let reply = match treatment {
                        Treatment::Quiet => self.answer_quietly(&call),
                        _ => self.refuse_unlisted(&call),
                    };
                    match reply {
                        Reply::Park(wait) => return self.park(call, wait),
                        Reply::Return(value) => call.skip(value),
                        Reply::Allow => {}
                    }
                }
                state if trap_count >= SLICE_TRAPS || self.clock.now >= end => {
                    return self.set_state(id, state);
                }
                State::Ready(pending) => {
                    signal = pending.and_then(|it| self.enter_handler(id, process, it));
                }
                State::Trapped(registers) => {
                    let mut call = Call::new(id, process, registers);
                    let before = self.clock.now;
                    let reply = self.answer(&mut call);
                    // Reading a file takes no time, and must not affect the schedule either.
                    trap_count += u32::from(self.clock.now > before);
                    match reply {
                        Reply::Park(wait) => return self.park(call, wait),
                        Reply::Return(value) => call.skip(value),
                        Reply::Allow => {}
                    }
                }
                State::Parked(call, wait) => match self.resume(&call, &wait, wakeup) {
                    Reply::Park(wait) => return self.park(call, wait),
                    Reply::Return(value) => call.skip(value),
                    Reply::Allow => {}
                },
                State::Forked(alias) => self.return_from_fork(id, alias),
                state @ (State::Vforked(_) | State::Loose) => return self.set_state(id, state),
            }
            if let Some(process) = self.processes.get_mut(&process) {
                process.store_clock(self.clock);
            }
            self.words.clear();
            // This fails only if the thread has been killed, which `await_stop` then reports.
            let _ = ptrace::cont(id, signal);
            self.await_stop(id);
        }
    }

    fn treatment(&self, registers: &user_regs_struct) -> Treatment {
        let listed = self.treatments.get(registers.orig_rax as usize);
        listed.copied().unwrap_or(Treatment::Unlisted)
    }

    pub(super) fn thread(&mut self, id: Pid) -> Option<&mut Thread> {
        self.threads.iter_mut().find(|it| it.id == id)
    }

    pub(super) fn set_state(&mut self, id: Pid, state: State) {
        if let Some(thread) = self.thread(id) {
            thread.state = state;
        }
    }

    pub(super) fn add_thread(&mut self, id: Pid, process: Pid, state: State) {
        self.threads.push(Thread {
            id,
            process,
            alias: self.next_alias,
            state,
            naps: Naps::default(),
            cpu_nanos: 0,
            is_exiting: false,
        });
        self.next_alias += 1;
    }

    pub(super) fn report(&mut self, problem: Problem) {
        if !self.problems.contains(&problem) {
            self.problems.push(problem);
        }
    }

    fn next_problem(&mut self) -> Option<Problem> {
        let fatal = self.problems.iter().find(|it| it.is_fatal());
        let problem = fatal.or(self.problems.get(self.reported_count))?.clone();
        self.reported_count += 1;
        Some(problem)
    }
}
