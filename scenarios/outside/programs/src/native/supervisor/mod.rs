//! The first process of a node that consists of real servers.
//!
//! It is Seedbed's own executable, and is traced like any program. To the simulator it is an
//! ordinary node, so workloads, faults and checks need not know about servers.
//!
//! ```text
//!   standard input and output ◄──► adapter ◄── TCP ──► servers ◄── TCP ──► other nodes
//!   standard error ◄─────────────── their output ◄────────┘
//! ```

mod adapter;
mod etcd;
mod http;
mod postgresql;
mod processes;
mod redis;
mod templates;

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, BufReader, Read, Write};
use std::net::TcpListener;
use std::os::fd::{IntoRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::process::{self, Command};
use std::thread;
use std::time::{Duration, Instant};

use super::cluster::{Plan, STEP_DESCRIPTOR};
use super::describe_exit;
use crate::{AdapterKind, Network, Servers};

/// The port at which a node listens once it is ready, if others wait for that.
const READY_PORT: u16 = u16::MAX;

pub(super) fn run(mut arguments: impl Iterator<Item = OsString>) -> ! {
    let plan = serde_json::from_slice(arguments.next().unwrap_or_default().as_encoded_bytes());
    let plan = plan.map_err(|it| format!("expected the plan of a node: {it}"));
    match plan.and_then(|it| supervise(Box::leak(Box::new(it)))) {
        Ok(()) => process::exit(0),
        Err(reason) => fail(&reason, 1),
    }
}

fn fail(reason: &str, status: i32) -> ! {
    log(format!("{reason}\n").as_bytes());
    process::exit(status)
}

/// Writes whole lines with one call.
fn log(lines: &[u8]) {
    let _ = io::stderr().write_all(lines);
}

fn supervise(plan: &'static Plan) -> Result<(), String> {
    share_folder().map_err(|it| format!("cannot open the node's folder: {it}"))?;
    let servers = &plan.servers;
    let deadline = (servers.ready_millis).map(|it| Instant::now() + Duration::from_millis(it));
    if servers.processes.iter().any(|process| process.is_step) {
        await_steps(plan).map_err(|it| format!("cannot open a socket: {it}"))?;
    }
    let mut before_last = (servers.processes.iter().rev())
        .filter(|process| !process.is_step)
        .skip(1);
    if deadline.is_none() && before_last.any(|process| process.ready.is_some()) {
        // A restarted server may wait for its peers during a partition. The adapter must not.
        thread::spawn(move || start_in_order(plan, None).unwrap_or_else(|reason| fail(&reason, 1)));
    } else {
        start_in_order(plan, deadline)?;
    }
    if servers.is_setup {
        return writeln!(io::stdout(), "done").map_err(|it| it.to_string());
    }
    // A cluster is tested as if it had been installed long before, so no power cut undoes its set-up.
    if deadline.is_some() {
        let synced = File::open(".").and_then(|it| Ok(rustix::fs::syncfs(it)?));
        synced.map_err(|it| format!("cannot sync the node's folder: {it}"))?;
    }
    let address = (Network::address(plan.network.index), READY_PORT);
    let listener = servers.is_awaited.then(|| TcpListener::bind(address));
    let _listener = (listener.transpose())
        .map_err(|it| format!("cannot listen at the port {READY_PORT}: {it}"))?;
    if servers.adapter.kind != AdapterKind::Program {
        adapter::serve(servers, plan.network);
        return Ok(());
    }
    let status = command(plan, &plan.adapter, None).status();
    match status.map_err(|it| format!("cannot start the adapter: {it}"))? {
        status if status.success() => Ok(()),
        status => Err(format!("the adapter {}", describe_exit(status))),
    }
}

/// Starts each process once the one before it is ready. Only a node's first start has a `deadline`,
/// runs the processes that prepare it, waits for other nodes, and waits for the last process too.
fn start_in_order(plan: &'static Plan, deadline: Option<Instant>) -> Result<(), String> {
    let address = Network::address(plan.network.index);
    let processes = plan.servers.processes.iter();
    let processes = Vec::from_iter(processes.take_while(|process| !process.is_step));
    for (number, (process, words)) in (1..).zip(processes.iter().zip(&plan.commands)) {
        if process.once && deadline.is_none() {
            continue;
        }
        for (name, index) in process.after.iter().filter(|_| deadline.is_some()) {
            if !processes::await_port((Network::address(*index), READY_PORT).into(), deadline) {
                let program = &process.words[0];
                return Err(format!(
                    "`{program}` has not started, because {name} is not ready"
                ));
            }
        }
        let prefix = match processes.len() {
            1 => String::new(),
            _ => format!("[{number}] "),
        };
        let command = command(plan, words, Some(&plan.environment));
        let signal = processes::start(process, command, prefix)?;
        if deadline.is_some() || number < processes.len() {
            processes::await_ready(process, &signal, address, deadline)?;
        }
    }
    Ok(())
}

/// Runs the command of a timed step whenever the tracer asks for it, and answers whether it succeeded.
fn await_steps(plan: &'static Plan) -> io::Result<()> {
    let (socket, for_tracer) = UnixStream::pair()?;
    let _ = rustix::io::fcntl_dupfd_cloexec(for_tracer, STEP_DESCRIPTOR)?.into_raw_fd();
    let socket: &UnixStream = Box::leak(Box::new(socket));
    let run = move |index: u8| {
        let process = &plan.servers.processes[usize::from(index)];
        let words = &plan.commands[usize::from(index)];
        let command = command(plan, words, Some(&plan.environment));
        let _ = { socket }.write_all(&[index, processes::run_step(process, command).into()]);
    };
    thread::spawn(move || {
        for index in BufReader::new(socket).bytes().map_while(Result::ok) {
            thread::spawn(move || run(index));
        }
    });
    Ok(())
}

/// Opens the working folder as [`Servers::FOLDER`], for this process and all that it starts.
fn share_folder() -> io::Result<()> {
    let (_, number) = Servers::FOLDER.rsplit_once('/').expect("it is a path");
    let folder = OwnedFd::from(File::open(".")?);
    let copy = rustix::io::fcntl_dupfd_cloexec(folder, number.parse().expect("a descriptor"))?;
    rustix::io::fcntl_setfd(&copy, rustix::io::FdFlags::empty())?;
    let _ = copy.into_raw_fd();
    Ok(())
}

/// Returns a command, which inherits this process's variables unless it has an `environment`.
fn command(plan: &Plan, words: &[String], environment: Option<&[(String, String)]>) -> Command {
    let addresses = (0..plan.network.count).map(|it| Network::address(it).to_string());
    let addresses = Vec::from_iter(addresses);
    let mut command = Command::new(&words[0]);
    if let Some(variables) = environment {
        command.env_clear().envs(variables.iter().cloned());
    }
    command.args(&words[1..]).env("TMPDIR", Servers::FOLDER);
    command.env("SEEDBED_ADDRESS", &addresses[plan.network.index as usize]);
    command.env("SEEDBED_ADDRESSES", addresses.join(","));
    command
}
