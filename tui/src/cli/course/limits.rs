//! Runs child processes with limits on time, memory and output. The limits guard against mistakes,
//! but they are not a sandbox.
//!
//! On Unix, the shell's `ulimit` sets the limits, and the shell then replaces itself with the
//! program. The time limit counts processor time, so that a busy machine does not change a grade. A
//! longer limit on elapsed time stops a process that sleeps.

use std::ffi::OsStr;
use std::io::{Read, Seek, SeekFrom};
use std::process::{Command, ExitStatus, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::Context;
use clap::{Args, value_parser};
use seedbed_course::{Grade, Status};

use crate::cli::arguments::quantities::parse_bytes;

/// The limit on elapsed time, as a multiple of the limit on processor time.
const ELAPSED_FACTOR: u64 = 6;
const OUTPUT_BYTES_MAX: u64 = 64 << 20;
/// The maximum number of bytes that are read from the end of the output.
const KEPT_BYTES_MAX: u64 = 1 << 20;

#[derive(Args, Clone, Copy, Debug)]
pub(super) struct Limits {
    /// Stop an answer's process after this much processor time
    #[arg(long = "time-limit", value_name = "SECONDS", default_value_t = 20, value_parser = value_parser!(u64).range(1..=86_400))]
    seconds: u64,
    /// Stop an answer's process if it needs more memory than this, in MiB unless it has a unit
    /// (Linux only)
    #[arg(long = "memory-limit", value_name = "SIZE", default_value = "1GiB", value_parser = parse_mib)]
    memory_mib: u64,
}

fn parse_mib(text: &str) -> Result<u64, String> {
    Some(parse_bytes(text)? >> 20)
        .filter(|mib| (64..=1 << 20).contains(mib))
        .ok_or_else(|| "expected a size from 64MiB to 1024GiB".to_owned())
}

/// The outcome of a child process. The text is its combined standard output and standard error.
pub(super) enum Ending {
    Succeeded(String),
    Failed(String),
    OverLimit(Grade),
}

impl Limits {
    /// The limits for the compiler. They are separate so that tight limits for answers do not stop
    /// compilation.
    pub(super) const COMPILER: Self = Self {
        seconds: 60,
        memory_mib: 2048,
    };

    /// Returns the limits for a process that needs the time limit for each of `count` runs.
    pub(super) const fn for_runs(self, count: usize) -> Self {
        Self {
            seconds: self.seconds * count as u64,
            ..self
        }
    }

    /// Creates a command to pass to [`run`](Self::run).
    pub(super) fn command(self, program: impl AsRef<OsStr>) -> Command {
        if !cfg!(unix) {
            return Command::new(program);
        }
        // `ulimit` fails if the system does not support a limit or already has a stricter one. The
        // program should run in either case.
        let script = format!(
            "{{ ulimit -c 0; ulimit -t {}; ulimit -d {}; }} 2>/dev/null; exec \"$0\" \"$@\"",
            self.seconds,
            self.memory_mib * 1024
        );
        let mut command = Command::new("/bin/sh");
        command.arg("-c").arg(script).arg(program);
        command
    }

    pub(super) fn run(self, command: &mut Command) -> anyhow::Result<Ending> {
        // Unlike a pipe, a file needs no reader while the process runs.
        let mut log = tempfile::tempfile().context("can't create a temporary file")?;
        let mut child = command
            .env("RUST_BACKTRACE", "0")
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log.try_clone()?)
            .spawn()
            .context("can't start a child process")?;
        let over = |what: String| Ok(Ending::OverLimit(Grade::new(Status::OverLimit, what)));
        let too_slow = format!(
            "The answer exceeded the time limit of {} s. Look for a loop that does not end.",
            self.seconds
        );
        let deadline = Instant::now() + Duration::from_secs(self.seconds * ELAPSED_FACTOR);
        let status = loop {
            if let Some(status) = child.try_wait()? {
                break status;
            }
            let is_flooding = log.metadata().is_ok_and(|it| it.len() > OUTPUT_BYTES_MAX);
            if is_flooding || Instant::now() > deadline {
                child.kill()?;
                child.wait()?;
                return over(if is_flooding {
                    format!(
                        "The answer printed more than {} MiB.",
                        OUTPUT_BYTES_MAX >> 20
                    )
                } else {
                    too_slow
                });
            }
            sleep(Duration::from_millis(5));
        };
        let mut bytes = Vec::new();
        log.seek(SeekFrom::Start(
            log.metadata()?.len().saturating_sub(KEPT_BYTES_MAX),
        ))?;
        log.take(KEPT_BYTES_MAX).read_to_end(&mut bytes)?;
        let output = String::from_utf8_lossy(&bytes).into_owned();
        if status.success() {
            Ok(Ending::Succeeded(output))
        } else if output.contains("memory allocation of ") {
            over(format!(
                "The answer exceeded the memory limit of {} MiB.",
                self.memory_mib
            ))
        } else if ran_out_of_time(status) {
            over(too_slow)
        } else {
            Ok(Ending::Failed(output))
        }
    }
}

#[cfg(unix)]
fn ran_out_of_time(status: ExitStatus) -> bool {
    use signal_hook::consts::{SIGKILL, SIGXCPU};
    use std::os::unix::process::ExitStatusExt;
    matches!(status.signal(), Some(SIGKILL | SIGXCPU))
}

#[cfg(not(unix))]
fn ran_out_of_time(_: ExitStatus) -> bool {
    false
}
