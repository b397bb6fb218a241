//! The exact tier, in which time, randomness and the order of threads come from the seed.
//!
//! ```text
//! caller's thread          tracer thread              the node's threads
//!   step(input) ─────────►  writes the line
//!                           picks a ready thread ───►  runs natively until a trapped call
//!   watches CPU time        emulates, allows or  ◄───
//!                           parks the call
//!   output ◄──────────────  when all threads wait, or after one virtual millisecond
//! ```
//!
//! Only one of a node's threads runs at a time. A seccomp filter (`traps.rs`) traps the calls
//! that read a clock, draw random bytes or may block, and `calls.rs` answers them. A call that
//! would block is parked (`waits.rs`), so the kernel never decides when a thread wakes. Computation
//! takes no virtual time, but each trap and each reading of the clock takes about a microsecond.
//!
//! `clocks.rs`, `timers.rs`, `futexes.rs`, `aio.rs`, `shared_memory.rs` and `network/` replace those parts of the kernel,
//! and `streams.rs` continues calls on sockets and pipes. `conditional.rs` tells harmless arguments from others. `identity.rs`, `host.rs`, `machine.rs`,
//! `file_status.rs`, `inodes.rs` and `listing.rs` hide what differs between runs. In a
//! crash test, `disk.rs` ends a step before each file operation, and `folder/` knows what a power cut may undo.
//!
//! The kernel accepts ptrace requests only from the thread that attached, so each node has a tracer
//! thread. If that thread or Seedbed ends, the kernel kills every traced process.
//!
//! rr and Hermit also preempt threads at exact points, using hardware counters. Here threads switch
//! only at traps, and `watchdog.rs` interrupts a thread that never reaches one.

mod aio;
mod calls;
mod clocks;
mod conditional;
mod disk;
mod file_calls;
mod file_status;
mod folder;
mod futexes;
mod harmless;
mod host;
mod identity;
mod inodes;
mod launcher;
mod listing;
mod machine;
mod mailbox;
mod mappings;
mod naps;
mod network;
mod pipes;
mod process;
mod shared_memory;
mod signal_files;
mod signals;
mod steps;
mod stops;
mod streams;
mod timers;
mod tracer;
mod traps;
mod vdso;
mod waits;
mod watchdog;

use std::cell::Cell;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread::{self, JoinHandle};
use std::{io, iter, mem};

use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use seedbed_sim::{Span, WallTime};

use super::launch::Launch;
use crate::{Event, Input, Instance, Output, Problem, Remark};
use disk::Disk;
pub(super) use launcher::launch;
use mailbox::{Finished, Letter, Mailbox};
use tracer::Tracer;
use watchdog::{Watchdog, Watched};

/// The state of a node that outlasts its processes.
#[derive(Default)]
pub(super) struct Machine {
    disk: Arc<Mutex<Disk>>,
}

struct Exact {
    remarks: Vec<Remark>,
    work: u64,
    mailbox: Arc<Mailbox>,
    watched: Arc<Watched>,
    processor: CpuSet,
    thread: Option<JoinHandle<()>>,
}

/// Traces a shell to find out whether this system allows the exact tier.
pub(super) fn probe(launcher: &Path, folder: &Path) -> Result<(), String> {
    launcher::allow_many_files();
    let shell = Launch {
        program: "/bin/sh".into(),
        arguments: vec!["-c".into(), "read -r _".into()],
        variables: Vec::new(),
    };
    let input = Input {
        at: Span::ZERO,
        wall: WallTime::AT_WORLD_START,
        event: Event::Start {
            node: "probe".into(),
            seed: 0,
        },
    };
    let instance = Machine::default().start(shell.command(Some(launcher), folder), folder, &input);
    let output = instance.map_err(|it| it.to_string())?.step(&input);
    match output.problem {
        None => Ok(()),
        Some(Problem::CannotStart(reason)) => Err(reason),
        Some(problem) => Err(format!("a traced shell {problem}")),
    }
}

impl Machine {
    /// Starts the tracer thread, which runs the launcher's `command` when it receives `first`.
    pub(super) fn start(
        &mut self,
        command: Command,
        folder: &Path,
        first: &Input,
    ) -> io::Result<Box<dyn Instance>> {
        let (mailbox, watched) = (Arc::<Mailbox>::default(), Arc::<Watched>::default());
        let (own_mailbox, own_watched) = (Arc::clone(&mailbox), Arc::clone(&watched));
        let (processor, disk) = (PROCESSOR.with(|it| *it), Arc::clone(&self.disk));
        let remarks = disk
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .boot(folder, first);
        let thread = thread::Builder::new().spawn(move || {
            let _ = sched_setaffinity(None, &processor);
            let mut disk = disk.lock().unwrap_or_else(PoisonError::into_inner);
            trace(command, &own_mailbox, own_watched, &mut disk);
        })?;
        Ok(Box::new(Exact {
            remarks,
            work: 0,
            mailbox,
            watched,
            processor,
            thread: Some(thread),
        }))
    }
}

thread_local! {
    /// The processor for the tracers and nodes that this thread starts. They take turns anyway, and
    /// a trap costs much more when it has to wake another processor.
    static PROCESSOR: CpuSet = next_processor();
    /// The processor to which this thread is bound at the moment.
    static BOUND: Cell<Option<CpuSet>> = const { Cell::new(None) };
}

pub(super) fn beside_nodes<T>(work: impl FnOnce() -> T) -> T {
    on_processor(PROCESSOR.with(|it| *it), work)
}

/// Binds the caller to a processor, but only for this work: the threads and processes that it
/// starts later would inherit the restriction.
fn on_processor<T>(processor: CpuSet, work: impl FnOnce() -> T) -> T {
    if BOUND.get() == Some(processor) {
        return work();
    }
    let (own, before) = (sched_getaffinity(None), BOUND.replace(Some(processor)));
    let _ = own.and_then(|_| sched_setaffinity(None, &processor));
    let result = work();
    let _ = own.and_then(|own| sched_setaffinity(None, &own));
    BOUND.set(before);
    result
}

/// Returns each allowed processor in turn, beginning with the one that the first caller runs on.
fn next_processor() -> CpuSet {
    static NEXT: OnceLock<AtomicUsize> = OnceLock::new();
    let allowed = sched_getaffinity(None).unwrap_or_default();
    let allowed = Vec::from_iter((0..CpuSet::MAX_CPU).filter(|it| allowed.is_set(*it)));
    let next = NEXT.get_or_init(|| allowed.partition_point(|it| *it < sched_getcpu()).into());
    let mut chosen = CpuSet::new();
    if let Some(index) = next
        .fetch_add(1, Ordering::Relaxed)
        .checked_rem(allowed.len())
    {
        chosen.set(allowed[index]);
    }
    chosen
}

fn trace(command: Command, mailbox: &Mailbox, watched: Arc<Watched>, disk: &mut Disk) {
    let Some(first) = mailbox.take_input() else {
        return;
    };
    match Tracer::start(command, &first, watched, disk.parent()) {
        Ok(mut tracer) => {
            tracer.disk = mem::take(disk);
            for input in iter::once(first).chain(iter::from_fn(|| mailbox.take_input())) {
                mailbox.put(Letter::Output(Finished {
                    output: tracer.step(&input),
                    remarks: mem::take(&mut tracer.remarks),
                    work: mem::take(&mut tracer.stop_count),
                }));
            }
            *disk = mem::take(&mut tracer.disk);
        }
        Err(reason) => mailbox.put(Letter::Output(Finished {
            output: Problem::CannotStart(reason).into(),
            ..Finished::default()
        })),
    }
}

impl Instance for Exact {
    fn step(&mut self, input: &Input) -> Output {
        on_processor(self.processor, || self.exchange(input))
    }

    fn take_remarks(&mut self) -> Vec<Remark> {
        mem::take(&mut self.remarks)
    }

    fn work(&self) -> u64 {
        self.work
    }
}

impl Exact {
    fn exchange(&mut self, input: &Input) -> Output {
        self.mailbox.put(Letter::Input(input.clone()));
        let mut watchdog = Watchdog::default();
        loop {
            let has_ended = self.thread.as_ref().is_none_or(JoinHandle::is_finished);
            if let Some(finished) = self.mailbox.take_output(watchdog::PERIOD) {
                self.remarks.extend(finished.remarks);
                self.work = finished.work;
                return finished.output;
            }
            assert!(!has_ended, "the tracer thread has panicked");
            watchdog.check(&self.watched);
        }
    }
}

impl Drop for Exact {
    fn drop(&mut self) {
        self.mailbox.put(Letter::Quit);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}
