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

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod exact;
mod files;
mod identity;
mod keeper;
mod launch;
mod recorded;
mod streams;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::{Arc, OnceLock};
use std::{env, io};

use tempfile::TempDir;

use crate::{Event, Input, Instance, Output, Problem, Program, Remark, Tier};
pub use identity::identity_of_file;
use keeper::Keeper;
use launch::Launch;

/// The first argument of a process that is to become a traced node.
const LAUNCHER_FLAG: &str = "--launch-traced-node";

/// This executable, once it is known to call [`run_launcher_if_requested`].
static LAUNCHER: OnceLock<PathBuf> = OnceLock::new();

/// Replaces this process with a node's program if the exact tier started it for that purpose.
/// Call this first in `main`, or else [`open`] cannot use the exact tier.
pub fn run_launcher_if_requested() {
    let mut arguments = env::args_os().skip(1);
    if arguments.next().is_some_and(|it| it == LAUNCHER_FLAG) {
        exact::launch(arguments);
    }
    // Unlike the file's path, this link still works after the file has been replaced.
    LAUNCHER.get_or_init(|| "/proc/self/exe".into());
}

/// Does work that takes many steps in the exact tier, a little faster. The calling thread stays on
/// the processor of its nodes, and so would any thread that the work starts.
pub fn beside_nodes<T>(work: impl FnOnce() -> T) -> T {
    exact::beside_nodes(work)
}

/// Checks that a command can be started, and returns it as a program.
///
/// Without a `tier`, it chooses the exact tier if that works on this system, and otherwise the
/// recorded tier. The error is always [`Problem::CannotStart`].
pub fn open(
    command: &Path,
    arguments: &[String],
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    open_with_variables(command, arguments, Vec::new(), tier)
}

/// Works like [`open`], and adds variables to the program's environment.
pub fn open_with_variables(
    command: &Path,
    arguments: &[String],
    variables: Vec<(OsString, OsString)>,
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    let mut launch = Launch::find(command, arguments).map_err(Problem::CannotStart)?;
    launch.variables.extend(variables);
    prepare(LAUNCHER.get().map(PathBuf::as_path), launch, tier)
}

/// Works like [`open`] for callers without their own `main`, such as tests. `launcher` is an
/// executable that calls [`run_launcher_if_requested`].
pub fn open_with_launcher(
    launcher: Option<&Path>,
    command: &Path,
    arguments: &[String],
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    let launch = Launch::find(command, arguments).map_err(Problem::CannotStart)?;
    prepare(launcher, launch, tier)
}

fn prepare(
    launcher: Option<&Path>,
    launch: Launch,
    tier: Option<Tier>,
) -> Result<Arc<dyn Program>, Problem> {
    let folder = tempfile::Builder::new().prefix("seedbed-nodes-").tempdir();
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
    Ok(Arc::new(Native(Arc::new(Setup {
        launch,
        launcher,
        fallback_reason,
        _keeper: Keeper::of_folder(folder.path()),
        folder,
    }))))
}

#[derive(Debug)]
struct Native(Arc<Setup>);

#[derive(Debug)]
struct Setup {
    launch: Launch,
    /// The launcher, which only the exact tier has.
    launcher: Option<PathBuf>,
    fallback_reason: Option<String>,
    /// The parent of the nodes' working folders.
    folder: TempDir,
    _keeper: Option<Keeper>,
}

impl Program for Native {
    fn identity(&self) -> Result<Option<String>, String> {
        identity::of(&self.0.launch)
            .map(Some)
            .map_err(|it| it.to_string())
    }

    fn instance(&self) -> Box<dyn Instance> {
        Box::new(Node {
            running: None,
            folder: None,
            machine: exact::Machine::default(),
            remarks: Vec::new(),
            setup: Arc::clone(&self.0),
        })
    }

    fn tier(&self) -> Tier {
        match self.0.launcher {
            Some(_) => Tier::Exact,
            None => Tier::Recorded,
        }
    }

    fn fallback_reason(&self) -> Option<&str> {
        self.0.fallback_reason.as_deref()
    }
}

/// A node across its restarts. The order of the fields ends its processes before their folder.
struct Node {
    running: Option<Box<dyn Instance>>,
    folder: Option<TempDir>,
    machine: exact::Machine,
    remarks: Vec<Remark>,
    setup: Arc<Setup>,
}

impl Instance for Node {
    fn step(&mut self, input: &Input) -> Output {
        if input.event.start().is_some() {
            self.running = None;
            match self.start(input) {
                Ok(running) => self.running = Some(running),
                Err(error) => return cannot("start a process", &error).into(),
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

    fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        self.folder
            .as_ref()
            .map_or_else(Vec::new, |it| files::read_all(it.path()))
    }
}

impl Node {
    fn start(&mut self, input: &Input) -> io::Result<Box<dyn Instance>> {
        let Setup {
            launch, launcher, ..
        } = &*self.setup;
        let folder = match &mut self.folder {
            Some(folder) => folder,
            none => none.insert(tempfile::tempdir_in(&self.setup.folder)?),
        };
        let command = launch.command(launcher.as_deref(), folder.path());
        if launcher.is_some() {
            return self.machine.start(command, folder.path(), input);
        }
        if matches!(&input.event, Event::Boot(it) if it.disk.is_some_and(|it| it.can_lose_power)) {
            return Err(io::Error::other("power cuts need the exact tier"));
        }
        recorded::start(command)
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
