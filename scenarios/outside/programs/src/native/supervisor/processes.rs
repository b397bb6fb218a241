//! Starts one process of a node, copies its output to the log, and waits until it is ready.

use std::io::{self, BufRead, BufReader, PipeReader, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread;
use std::time::{Duration, Instant};

use super::{fail, log};
use crate::native::describe_exit;
use crate::{ServerProcess, Sign};

/// The time between two attempts to connect to a server that is starting.
const READY_POLL: Duration = Duration::from_millis(20);

/// The time from the exit of a process to its next start.
const RESTART_AFTER: Duration = Duration::from_millis(100);

/// Starts a process. The result gets a message when the process has written the text that makes it
/// ready, or when one that runs once has succeeded. An end that the file does not expect ends the node.
pub(super) fn start(
    process: &'static ServerProcess,
    mut command: Command,
    prefix: String,
) -> Result<Receiver<()>, String> {
    let mut running = spawn(process, &mut command)?;
    let (ready, receiver) = mpsc::channel();
    thread::spawn(move || {
        loop {
            let status = watch(process, running, &prefix, &ready);
            if process.once && status.success() {
                _ = ready.send(());
                return;
            }
            let ending = format!("{prefix}`{}` {}", process.words[0], describe_exit(status));
            let is_listed = |code: &u8| status.code() == Some((*code).into());
            if process.restart.iter().any(is_listed) {
                log(format!("{ending}, and starts again\n").as_bytes());
            } else if !process.retry {
                fail(&ending, status.code().unwrap_or(1));
            }
            thread::sleep(RESTART_AFTER);
            running = spawn(process, &mut command).unwrap_or_else(|reason| fail(&reason, 1));
        }
    });
    Ok(receiver)
}

/// Runs the command of a timed step, and returns whether it succeeded.
pub(super) fn run_step(process: &'static ServerProcess, mut command: Command) -> bool {
    let running = spawn(process, &mut command).unwrap_or_else(|reason| fail(&reason, 1));
    watch(process, running, "[step] ", &mpsc::channel().0).success()
}

/// Returns a new process, and the pipe that carries its output.
fn spawn(it: &ServerProcess, command: &mut Command) -> Result<(Child, PipeReader), String> {
    command.envs(it.variables.iter().cloned());
    let mut spawn = || {
        let (output, writer) = io::pipe()?;
        command.stdin(Stdio::null());
        if !it.input.is_empty() {
            let (input, mut feed) = io::pipe()?;
            // The text is short enough for the pipe to hold it.
            feed.write_all(it.input.as_bytes())?;
            command.stdin(input);
        }
        let child = command.stdout(writer.try_clone()?).stderr(writer).spawn();
        // The output ends only if the command keeps no copy of the pipe.
        command.stdout(Stdio::null()).stderr(Stdio::null());
        io::Result::Ok((child?, output))
    };
    spawn().map_err(|why| format!("cannot start `{}`: {why}", it.words[0]))
}

/// Copies a process's output to the log, and waits for its end.
fn watch(
    process: &'static ServerProcess,
    (mut child, output): (Child, PipeReader),
    prefix: &str,
    ready: &Sender<()>,
) -> ExitStatus {
    let (prefix, ready) = (prefix.to_owned(), ready.clone());
    let copy = move || copy_output(process, output, &prefix, &ready);
    // A server that goes into the background lasts as long as its output.
    if !process.once && !process.is_step {
        copy();
        return child.wait().expect("it is a child");
    }
    // A command may leave a helper behind, which keeps the output open. The tracer kills the helpers
    // of one that has failed, so then the output ends.
    let copier = thread::spawn(copy);
    let status = child.wait().expect("it is a child");
    if !status.success() {
        let _ = copier.join();
    }
    status
}

fn copy_output(process: &ServerProcess, output: PipeReader, prefix: &str, ready: &Sender<()>) {
    let mut awaited = match &process.ready {
        Some(Sign::Text(text)) => Some(text.as_bytes()),
        _ => None,
    };
    for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
        log(&[prefix.as_bytes(), &line, b"\n"].concat());
        if awaited
            .take_if(|text| memchr::memmem::find(&line, text).is_some())
            .is_some()
        {
            let _ = ready.send(());
        }
    }
}

pub(super) fn await_ready(
    process: &ServerProcess,
    signal: &Receiver<()>,
    address: Ipv4Addr,
    deadline: Option<Instant>,
) -> Result<(), String> {
    let is_silent = || signal.recv_timeout(time_left(deadline)).is_err();
    let lack = match &process.ready {
        _ if process.once => is_silent().then(|| "has not exited".to_owned()),
        Some(Sign::Text(text)) => is_silent().then(|| format!("has not written \"{text}\"")),
        Some(Sign::Number(port)) => (!await_port((address, *port).into(), deadline))
            .then(|| format!("does not listen at {address}:{port}")),
        None => None,
    };
    lack.map_or(Ok(()), |lack| {
        Err(format!("`{}` is not ready: it {lack}", process.words[0]))
    })
}

/// Returns whether something listens at an address before the deadline.
pub(super) fn await_port(address: SocketAddr, deadline: Option<Instant>) -> bool {
    while TcpStream::connect(address).is_err() {
        if time_left(deadline).is_zero() {
            return false;
        }
        thread::sleep(READY_POLL);
    }
    true
}

fn time_left(deadline: Option<Instant>) -> Duration {
    deadline.map_or(Duration::MAX, |deadline| {
        deadline.saturating_duration_since(Instant::now())
    })
}
