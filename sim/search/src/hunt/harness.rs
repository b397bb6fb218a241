//! Connects a hunt to `cargo test`. Only this module uses files and environment variables.

#![allow(clippy::print_stdout, reason = "the test harness captures the output")]

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::panic::Location;
use std::path::{Path, PathBuf};

use seedbed_sim::{Process, Seed};

use super::causes::Causes;
use super::log::without_idle_polls;
use super::report::shortened;
use super::run::{Run, Setup};
use super::saved::{self, Saved, WholeRun};
use super::search::Seeds;
use super::{Failure, Hunt, Summary, trace_file};
use crate::Problem;
use crate::strategy::Version;

impl<P: Process> Hunt<P> {
    /// Hunts, and prints what was covered.
    ///
    /// A failure is shrunk and saved beside the calling source file, with the extension `seeds`.
    /// Commit that file: the test replays its failures first, even after the program has changed.
    ///
    /// | environment variable | effect |
    /// |---|---|
    /// | `SEEDBED_EVENTS` | Overrides the number of [events](Self::events). |
    /// | `SEEDBED_SECONDS` | Starts seeds for this long, without a limit of events unless one is set as above. |
    /// | `SEEDBED_FIRST_SEED` | Overrides the [first seed](Self::first_seed). |
    /// | `SEEDBED_SHARD` | With `2/8`, tries only the second of every eight seeds. |
    /// | `SEEDBED_SEED` | Runs only this seed, and prints every event. |
    ///
    /// # Panics
    /// Panics with a report if a run fails, or if the hunt is [undecided](Summary::gaps).
    #[track_caller]
    pub fn run(&self) -> Summary {
        self.run_saving_to(calling_file().with_extension("seeds"))
    }

    /// Like [`run`](Self::run), with another file for the failures.
    #[track_caller]
    pub fn run_saving_to(&self, file: impl Into<PathBuf>) -> Summary {
        let test = Test {
            // The test harness names each thread after its test.
            name: std::thread::current().name().unwrap_or("hunt").to_owned(),
            source: calling_file(),
            file: file.into(),
        };
        match self.run_test(&test) {
            Ok(summary) => summary,
            Err(report) => panic!("{report}"),
        }
    }

    fn run_test(&self, test: &Test) -> Result<Summary, String> {
        let saved = test.read_saved()?;
        let summary = match variable("SEEDBED_SEED")? {
            Some(seed) => self.show_seed(Seed(seed), &saved, test)?,
            None => self.hunt_seeds(&saved, test)?,
        };
        for stale in &summary.stale {
            // Unlike `eprintln!`, this is not captured, so it shows although the test passes.
            _ = writeln!(io::stderr(), "warning: {}, {stale}", test.file.display());
        }
        if !summary.gaps.is_empty() {
            return Err(summary.to_string());
        }
        print!("{summary}");
        Ok(summary)
    }

    #[allow(
        clippy::disallowed_types,
        clippy::disallowed_methods,
        reason = "no run sees the clock"
    )]
    fn hunt_seeds(&self, saved: &[Saved], test: &Test) -> Result<Summary, String> {
        let (started_at, seconds) = (std::time::Instant::now(), variable("SEEDBED_SECONDS")?);
        let default_events = if seconds.is_some() {
            u64::MAX
        } else {
            self.events
        };
        let events = variable("SEEDBED_EVENTS")?.unwrap_or(default_events);
        let (index, count) = shard()?;
        let seeds = Seeds {
            first: variable("SEEDBED_FIRST_SEED")?
                .unwrap_or(self.first_seed)
                .wrapping_add(index - 1),
            step: count,
            may_go_on: &|spent| {
                spent < events && seconds.is_none_or(|it| started_at.elapsed().as_secs() < it)
            },
            announce: &|seed, problem| test.announce(seed, problem),
        };
        self.search(saved, &seeds).map_err(|failure| {
            let whole = WholeRun::of(self, failure.setup);
            let (place, seed) = (test.save(&failure, whole, saved), failure.seed);
            let trace = test.write_trace(seed, &failure.trace_file);
            format!("{failure}\n{place}\n{trace}To print every event, run this test with SEEDBED_SEED={seed}.")
        })
    }

    /// Runs one seed, as it was saved if it was, and prints its events.
    fn show_seed(&self, seed: Seed, saved: &[Saved], test: &Test) -> Result<Summary, String> {
        let mut chosen = Vec::from_iter(saved.iter().filter(|it| it.seed() == seed).cloned());
        let whole = chosen.iter().find_map(|it| match it {
            Saved::Seed(run) => Some(run.setup(self)),
            Saved::Script { .. } => None,
        });
        let setup = whole.unwrap_or_else(|| Setup::new(seed, Version::CURRENT));
        if whole.is_none() {
            chosen.push(Saved::Seed(WholeRun::of(self, setup)));
        }
        let none = Seeds {
            first: 0,
            step: 1,
            may_go_on: &|_| false,
            announce: &|seed, problem| test.announce(seed, problem),
        };
        let summary = self.search(&chosen, &none).map_err(|failure| {
            let trace = test.write_trace(seed, &failure.trace_file);
            format!("{}\n\n{failure}\n{trace}", failure.trace.join("\n"))
        })?;
        let run = Run::hunting(self, setup).logging().finish();
        let names = run.names();
        without_idle_polls(run.log())
            .iter()
            .for_each(|it| println!("{}", it.line(&names)));
        println!(
            "\n{}",
            test.write_trace(seed, &trace_file::text(&run, &Causes::default()))
        );
        Ok(summary)
    }
}

/// A `#[test]` and its files.
struct Test {
    name: String,
    source: PathBuf,
    /// The file of saved failures, which the tests of one source file share.
    file: PathBuf,
}

impl Test {
    /// Returns the saved seeds, and the scripts that no other test is responsible for.
    fn read_saved(&self) -> Result<Vec<Saved>, String> {
        let file = self.file.display();
        let bytes = match fs::read(&self.file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            result => result.map_err(|error| format!("{file}: {error}"))?,
        };
        let mut saved = saved::read(&String::from_utf8_lossy(&bytes))
            .map_err(|error| format!("{file}:{error}"))?;
        // If a test is renamed, every test of its file replays its scripts, so that none is forgotten.
        let source = fs::read_to_string(&self.source).unwrap_or_default();
        let function = |test: &str| format!("fn {}(", test.rsplit("::").next().unwrap_or(test));
        saved.retain(|it| match it {
            Saved::Script { test, .. } => {
                function(test) == function(&self.name) || !source.contains(&function(test))
            }
            Saved::Seed(..) => true,
        });
        Ok(saved)
    }

    /// Reports a failure at once, because shrinking takes time and may be interrupted.
    fn announce(&self, seed: Seed, problem: &Problem) {
        let (name, problem) = (&self.name, problem.to_string());
        let line = shortened(problem.lines().next().unwrap_or_default());
        // The test harness would hold back the output of `eprintln!` until the test has ended.
        _ = writeln!(io::stderr(), "{name}: shrinking seed {seed}: {line}");
    }

    /// Saves a failure unless it is among `known`, and says where it is. A failure without a script is
    /// saved as its `whole` run.
    fn save(&self, failure: &Failure, whole: WholeRun, known: &[Saved]) -> String {
        let entry = match failure.script.clone() {
            Some(script) => Saved::Script {
                test: self.name.clone(),
                line: 0,
                script,
            },
            None => Saved::Seed(whole),
        };
        let file = self.file.display();
        if let Some(line) = failure.saved_at {
            return format!("This is the failure that is saved at {file}:{line}.");
        }
        let problem = failure.problem.to_string();
        let comment = String::from_iter(problem.lines().map(|it| format!("# {it}\n")));
        // There is a single write, because the tests of one file run in parallel.
        let append = || {
            let mut file = OpenOptions::new()
                .create(true)
                .append(true)
                .open(&self.file)?;
            file.write_all(format!("\n{comment}{entry}").as_bytes())
        };
        match if known.contains(&entry) {
            Ok(())
        } else {
            append()
        } {
            Ok(()) => format!("The failure is saved in {file}."),
            Err(error) => format!("The failure could not be saved in {file}: {error}."),
        }
    }

    /// Writes a trace, if there is one, into Cargo's target folder. Returns lines that say how to open it.
    fn write_trace(&self, seed: Seed, trace: &str) -> String {
        if trace.is_empty() {
            return String::new();
        }
        let program = std::env::current_exe().unwrap_or_default();
        let profile = program
            .parent()
            .filter(|it| it.ends_with("deps"))
            .and_then(Path::parent);
        let folder = profile
            .map_or_else(std::env::temp_dir, Path::to_owned)
            .join("seedbed-traces");
        let name = self
            .name
            .replace("::", "-")
            .replace(|it: char| !it.is_alphanumeric() && it != '-', "_");
        let path = folder.join(format!("{name}-{seed}.jsonl"));
        match fs::create_dir_all(&folder).and_then(|()| fs::write(&path, trace)) {
            Ok(()) => format!(
                "`seedbed draw` and `seedbed explore` open its trace: {}\n",
                path.display()
            ),
            Err(error) => format!(
                "Its trace could not be written to {}: {error}.\n",
                path.display()
            ),
        }
    }
}

#[track_caller]
fn calling_file() -> PathBuf {
    let source = Path::new(Location::caller().file());
    // The path starts at the workspace's root, but a test runs in its package's folder.
    let folder = std::env::current_dir().unwrap_or_default();
    let mut candidates = folder.ancestors().map(|it| it.join(source));
    candidates
        .find(|it| it.exists())
        .unwrap_or_else(|| source.to_owned())
}

fn text_variable(name: &str) -> Option<String> {
    let value = std::env::var_os(name).filter(|it| !it.is_empty())?;
    Some(value.to_string_lossy().into_owned())
}

fn variable(name: &str) -> Result<Option<u64>, String> {
    let Some(value) = text_variable(name) else {
        return Ok(None);
    };
    let number = value.replace('_', "").trim().parse();
    number
        .map(Some)
        .map_err(|_| format!("{name}: expected a whole number, but found {value:?}"))
}

/// Returns the number of this shard, from 1, and the number of shards.
fn shard() -> Result<(u64, u64), String> {
    let Some(value) = text_variable("SEEDBED_SHARD") else {
        return Ok((1, 1));
    };
    let number = |text: &str| text.trim().parse::<u64>().ok();
    let shard = value
        .split_once('/')
        .and_then(|(index, count)| number(index).zip(number(count)));
    shard
        .filter(|(index, count)| (1..=*count).contains(index))
        .ok_or_else(|| {
            format!(
                "SEEDBED_SHARD: expected a shard from 1/N to N/N, such as 2/8, but found {value:?}"
            )
        })
}
