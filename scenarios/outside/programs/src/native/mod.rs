//! Runs programs as real processes.
//!
//! [`open`] checks a command and chooses a tier. `exact` traces each node's system calls, and
//! `recorded` lets it run in real time. In both tiers a node has its own working folder, which
//! survives a restart, and an environment that `launch.rs` fixes.
//!
//! This is not a sandbox: a program has all the rights of the user who runs it.

#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "real processes need threads and clocks"
)]

mod cluster;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod exact;
mod files;
mod identity;
mod images;
mod keeper;
mod launch;
mod recorded;
mod streams;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod supervisor;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::{Arc, OnceLock};
use std::{env, io};

use seedbed_sim::WallTime;
use tempfile::TempDir;

use crate::{Boot, Event, Input, Instance, Output, Problem, Program, Remark, Tier};
use cluster::Named;
pub use identity::identity_of_file;
use images::Images;
use keeper::Keeper;
use launch::Launch;

/// The first argument of a process that is to become a traced node.
const LAUNCHER_FLAG: &str = "--launch-traced-node";

/// The time of the files with which a node begins, 2035-01-01 00:00:00 UTC. Runs begin then.
const START_DATE: WallTime = WallTime::from_nanos(2_051_222_400_000_000_000);

/// This executable, once it is known to call [`run_launcher_if_requested`].
static LAUNCHER: OnceLock<PathBuf> = OnceLock::new();

/// Replaces this process with a node's program if the exact tier started it for that purpose.
/// Call this first in `main`, or else [`open`] cannot use the exact tier.
pub fn run_launcher_if_requested() {
    let mut arguments = env::args_os().skip(1);
    match arguments.next() {
        Some(flag) if flag == LAUNCHER_FLAG => exact::launch(arguments),
        #[cfg(all(target_os = "linux", target_arch = "x86_64"))]
        Some(flag) if flag == cluster::SUPERVISOR_FLAG => supervisor::run(arguments),
        _ => {}
    }
    // Unlike the file's path, this link still works after the file has been replaced.
    LAUNCHER.get_or_init(|| "/proc/self/exe".into());
}

/// Does work that takes many steps in the exact tier, a little faster. The calling thread stays on
/// the processor of its nodes, and so would any thread that the work starts.
pub fn beside_nodes<T>(work: impl FnOnce() -> T) -> T {
    exact::beside_nodes(work)
}

/// Returns this executable, if it has called [`run_launcher_if_requested`].
pub fn own_launcher() -> Option<&'static Path> {
    LAUNCHER.get().map(PathBuf::as_path)
}

/// Checks that a command can be started, and returns it as a program. `launcher` is an executable
/// that calls [`run_launcher_if_requested`], and `variables` are added to the program's environment.
///
/// Without a `tier`, it chooses the exact tier if that works on this system, and otherwise the
/// recorded tier. The error is always [`Problem::CannotStart`].
pub fn open(
    launcher: Option<&Path>,
    command: &Path,
    arguments: &[String],
    variables: Vec<(OsString, OsString)>,
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    let mut launch = Launch::find(command, arguments).map_err(Problem::CannotStart)?;
    launch.variables.extend(variables);
    prepare(launcher, launch.into(), tier)
}

/// Returns a program whose nodes run the [`Servers`](crate::Servers) that they are started with. It
/// needs the exact tier, and so a `launcher`. The crate `seedbed-servers` supplies one for tests.
///
/// Each of `programs` is `PROGRAM` or `NAME=PROGRAM`, and no other is ever started. `adapter` is the
/// command and the arguments of the user's own adapter. The error is always [`Problem::CannotStart`].
pub fn open_servers_with_launcher(
    launcher: Option<&Path>,
    programs: &[String],
    adapter: Option<(&Path, &[String])>,
    variables: Vec<(OsString, OsString)>,
) -> Result<Arc<dyn Program>, Problem> {
    let launch = adapter.map(|(command, arguments)| Launch::find(command, arguments));
    let servers = Result::from_iter(programs.iter().map(|it| Named::find(it)));
    let commands = Commands {
        launch: launch.transpose().map_err(Problem::CannotStart)?,
        servers: servers.map_err(Problem::CannotStart)?,
        variables,
    };
    prepare(launcher, commands, Some(Tier::Exact))
}

fn prepare(
    launcher: Option<&Path>,
    commands: Commands,
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
    let folder = builder.prefix("seedbed-nodes-").tempdir();
    let folder = folder.map_err(|it| cannot("create a temporary folder", &it))?;
    let probed = (tier != Some(Tier::Recorded)).then(|| {
        let launcher = launcher.ok_or("this executable cannot launch traced nodes")?;
        exact::probe(launcher, folder.path()).map(|()| launcher.to_owned())
    });
    let (launcher, fallback_reason) = match probed {
        Some(Err(reason)) if tier == Some(Tier::Exact) => {
            let reason = format!("the exact tier is not available: {reason}");
            return Err(Problem::CannotStart(reason));
        }
        Some(Err(reason)) => (None, Some(reason)),
        Some(Ok(launcher)) => (Some(launcher), None),
        None => (None, None),
    };
    let setup = Arc::new(Setup {
        commands,
        launcher,
        fallback_reason,
        _keeper: Keeper::of_folder(folder.path()),
        folder,
    });
    let images = Arc::default();
    Ok(Arc::new(Native { setup, images }))
}

#[derive(Clone, Debug)]
struct Native {
    images: Arc<Images>,
    setup: Arc<Setup>,
}

/// The programs that the user has named.
#[derive(Debug)]
struct Commands {
    /// The node, or the adapter beside servers.
    launch: Option<Launch>,
    servers: Vec<Named>,
    /// The variables of the servers and their adapter.
    variables: Vec<(OsString, OsString)>,
}

impl From<Launch> for Commands {
    fn from(launch: Launch) -> Self {
        Self {
            launch: Some(launch),
            servers: Vec::new(),
            variables: Vec::new(),
        }
    }
}

#[derive(Debug)]
struct Setup {
    commands: Commands,
    /// The launcher, which only the exact tier has.
    launcher: Option<PathBuf>,
    fallback_reason: Option<String>,
    /// The parent of the nodes' working folders.
    folder: TempDir,
    _keeper: Option<Keeper>,
}

impl Program for Native {
    fn identity(&self) -> Result<Option<String>, String> {
        let Commands {
            launch,
            servers,
            variables,
        } = &self.setup.commands;
        let launches = launch.iter().chain(servers.iter().map(|it| &it.launch));
        let hash = identity::of(launches, variables);
        hash.map(Some).map_err(|it| it.to_string())
    }

    fn instance(&self) -> Box<dyn Instance> {
        Box::new(Node::new(self))
    }

    fn afresh(&self) -> Option<Arc<dyn Program>> {
        let images = Arc::default();
        Some(Arc::new(Self {
            images,
            ..self.clone()
        }))
    }

    fn tier(&self) -> Tier {
        match self.setup.launcher {
            Some(_) => Tier::Exact,
            None => Tier::Recorded,
        }
    }

    fn fallback_reason(&self) -> Option<&str> {
        self.setup.fallback_reason.as_deref()
    }
}

/// A node across its restarts. The order of the fields ends its processes before their folder.
struct Node {
    running: Option<Box<dyn Instance>>,
    folder: Option<TempDir>,
    machine: exact::Machine,
    remarks: Vec<Remark>,
    /// The log of the set-up of its servers, if that has failed.
    setup_log: Vec<Arc<str>>,
    program: Native,
}

impl Instance for Node {
    fn step(&mut self, input: &Input) -> Output {
        if input.event.start().is_some() {
            self.running = None;
            match self.start(input) {
                Ok(running) => self.running = Some(running),
                Err(problem) => {
                    let log = std::mem::take(&mut self.setup_log);
                    return Output {
                        log,
                        ..problem.into()
                    };
                }
            }
        }
        let Some(running) = &mut self.running else {
            return Output::default();
        };
        let mut output = running.step(input);
        self.remarks.append(&mut running.take_remarks());
        if input.event == Event::Close || output.problem.as_ref().is_some_and(Problem::is_fatal) {
            self.running = None;
            output.wake_at = None;
        }
        output
    }

    fn take_remarks(&mut self) -> Vec<Remark> {
        std::mem::take(&mut self.remarks)
    }

    fn work(&self) -> u64 {
        self.running.as_ref().map_or(0, |running| running.work())
    }

    fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        self.folder
            .as_ref()
            .map_or_else(Vec::new, |it| files::read_all(it.path()))
    }
}

impl Node {
    fn new(program: &Native) -> Self {
        Self {
            running: None,
            folder: None,
            machine: exact::Machine::default(),
            remarks: Vec::new(),
            setup_log: Vec::new(),
            program: program.clone(),
        }
    }

    /// Returns a folder with the files that the node has before its first start.
    fn first_folder(&mut self, boot: Option<&Boot>) -> Result<TempDir, Problem> {
        let folder = tempfile::tempdir_in(&self.program.setup.folder);
        let folder = folder.map_err(|it| cannot("create a temporary folder", &it))?;
        let Some(servers) = boot.and_then(|boot| boot.servers.as_ref()) else {
            return Ok(folder);
        };
        if let Some(setup) = &servers.setup {
            let builder = Self::new(&self.program);
            let remarks = (self.program.images).copy(setup, builder, folder.path());
            let remarks = remarks.map_err(|failure| {
                self.setup_log = failure.log;
                Problem::CannotStart(format!("its set-up {}", failure.reason))
            })?;
            self.remarks.extend(remarks);
        }
        cluster::write_files(servers, folder.path()).map_err(Problem::CannotStart)?;
        Ok(folder)
    }

    fn start(&mut self, input: &Input) -> Result<Box<dyn Instance>, Problem> {
        let setup = Arc::clone(&self.program.setup);
        let (commands, launcher) = (&setup.commands, &setup.launcher);
        let failed = |it| cannot("start a process", &it);
        let boot = match &input.event {
            Event::Boot(boot) => Some(boot),
            _ => None,
        };
        let servers = boot.and_then(|it| it.network.zip(it.servers.as_deref()));
        let supervisor = servers.map(|it| cluster::supervisor(it, commands));
        let supervisor = supervisor.transpose().map_err(Problem::CannotStart)?;
        let own = commands
            .launch
            .as_ref()
            .filter(|_| commands.servers.is_empty());
        let launch = supervisor.as_ref().or(own).ok_or_else(|| {
            Problem::CannotStart(
                "the file has no [[cluster.process]], so it takes no --server".into(),
            )
        })?;
        let folder = match self.folder.take() {
            Some(folder) => folder,
            None => self.first_folder(boot)?,
        };
        let folder = self.folder.insert(folder).path();
        let command = launch.command(launcher.as_deref(), folder);
        if launcher.is_some() {
            return self.machine.start(command, folder, input).map_err(failed);
        }
        if boot
            .and_then(|it| it.disk)
            .is_some_and(|it| it.can_lose_power)
        {
            return Err(Problem::CannotStart(
                "a crash loses unsynced data, which needs the exact tier; to keep that data, set \
                 `crashes = \"kill\"` in [cluster]"
                    .into(),
            ));
        }
        recorded::start(command).map_err(failed)
    }
}

fn cannot(action: &str, error: &io::Error) -> Problem {
    Problem::CannotStart(format!("cannot {action}: {error}"))
}

fn describe_exit(status: ExitStatus) -> String {
    match status.code() {
        Some(code) => format!("exited with status {code}"),
        None => format!("was ended by {status}").replace("signal:", "signal"),
    }
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
mod exact {
    use std::ffi::OsString;
    use std::io;
    use std::path::Path;
    use std::process::Command;

    const REASON: &str = "it needs Linux on x86-64";

    pub(super) fn launch(_: impl Iterator<Item = OsString>) {}

    pub(super) fn beside_nodes<T>(work: impl FnOnce() -> T) -> T {
        work()
    }

    pub(super) fn probe(_: &Path, _: &Path) -> Result<(), String> {
        Err(REASON.to_owned())
    }

    #[derive(Default)]
    pub(super) struct Machine {}

    impl Machine {
        pub(super) fn start(
            &mut self,
            _: Command,
            _: &Path,
            _: &crate::Input,
        ) -> io::Result<Box<dyn crate::Instance>> {
            Err(io::Error::other(REASON))
        }
    }
}
