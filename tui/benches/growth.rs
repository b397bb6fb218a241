//! Measures how CPU time and peak memory grow when the work grows tenfold. This benchmark reads
//! `/proc`, so it runs only on Linux.
//!
//! Arguments after `--` select the cases whose names contain those arguments. `SEEDBED=PATH`
//! measures another build of the program. The benchmark fails if a case that should scale linearly
//! does not. `book/src/contributing/performance.md` explains the non-linear cases.

mod cpu_time;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use anyhow::{Context, Result, bail};

use cpu_time::children_cpu_seconds;

/// The maximum factor by which the cost may grow for ten times the work.
const RATIO_MAX: f64 = 15.0;

/// The minimum CPU time to measure. A command is repeated until it has used this much time, because
/// `/proc` has a resolution of 10 ms.
const MEASURED_SECONDS_MIN: f64 = 0.5;

/// The time limit for a command. A command is stopped when it exceeds either this limit or the
/// memory limit.
const WALL_TIME_MAX: Duration = Duration::from_secs(60);
const MEGABYTES_MAX: f64 = 2_000.0;

struct Case {
    name: &'static str,
    /// The baseline size, in `unit`.
    size: u32,
    unit: &'static str,
    job: Job,
    /// The limit on growth. It exceeds [`RATIO_MAX`] only where the job's own input, output or
    /// simulated work grows with the square of its size.
    ratio_max: f64,
}

enum Job {
    /// Runs a cluster under an open-loop workload. The size is the number of operations.
    Load {
        /// The fields of the cluster's table, followed by any further tables.
        cluster: &'static str,
        rate_per_second: u32,
        /// The remaining fields of the workload's table, followed by any further tables.
        load: &'static str,
    },
    /// Starts an idle leaderless cluster. The size is the number of replicas.
    Ring,
    /// Checks a history with deletes. The size is the number of operations.
    Sequential,
}

const CHAIN: &str =
    "protocol = 'chain'\n[[service]]\nname = 'master'\nkind = 'master'\ntimeout = '500ms'";
const REGISTERS: &str = "clients = 10\nkeys = { count = 1000 }\nreads_percent = 50";
const MANY_KEYS: &str = "clients = 10\nkeys = { count = 100000 }\nreads_percent = 50";
const WORDS: &str = "clients = 3\nkeys = { count = 1 }\nreads_percent = 0\nwrites = 'type'";
const ELEMENTS: &str = "clients = 10\nkeys = { count = 3 }\nreads_percent = 50\nwrites = 'add'";
const STATEMENTS: &str = r#"clients = 10
keys = { count = 1000 }
start = "100ms"
statements = ["REPLACE INTO stock (id, item) VALUES ({key}, '{value}')", "SELECT item FROM stock WHERE id = {key}"]
[[client]]
name = "setup"
[[step]]
at = "1ms"
client = "setup"
do = "execute"
statement = "CREATE TABLE stock (id INT PRIMARY KEY, item TEXT)""#;

const SERVICES: &str = "protocol = 'services'
[cluster.services.api]
instances = 3
handlers.update = ['read db', 'compute', 'merge', 'write db']
[cluster.stores.db]";
const BROKER: &str = "protocol = 'services'
[cluster.services.api]
handlers.order = ['publish orders']
[cluster.services.mailer]
handlers.send = ['effect email in db']
[cluster.stores.db]
idempotency_keys = '24h'
[cluster.brokers.orders]
[cluster.consumers.mail]
topic = 'orders'
handler = 'mailer'";
const REQUESTS: &str = r#"clients = 100
keys = { count = 1000 }
statements = ['api user-{key} {"visits": {number}}']"#;

fn cases() -> Vec<Case> {
    let case = |name, size, cluster, rate_per_second, load| Case {
        name,
        size,
        unit: "operations",
        job: Job::Load {
            cluster,
            rate_per_second,
            load,
        },
        ratio_max: RATIO_MAX,
    };
    let family = |name, cluster, load| case(name, 10_000, cluster, 200, load);
    let text = |name, ratio_max, cluster| Case {
        unit: "words",
        ratio_max,
        ..case(name, 400, cluster, 10, WORDS)
    };
    let set = |name, ratio_max, cluster| Case {
        ratio_max,
        ..case(name, 400, cluster, 200, ELEMENTS)
    };
    let other = |name, size, unit, job| Case {
        name,
        size,
        unit,
        job,
        ratio_max: RATIO_MAX,
    };
    let multi_leader = "protocol = 'multi-leader'";
    let leaderless = "protocol = 'leaderless'";
    vec![
        family("single-leader", "protocol = 'single-leader'", REGISTERS),
        family("chain", CHAIN, REGISTERS),
        // Each statement reads its table's schema from the start of the log, so a higher rate would
        // overload the simulated leader.
        case("tables", 1_000, "protocol = 'tables'", 10, STATEMENTS),
        family(
            "tables-hash",
            "protocol = 'tables'\nengine = 'hash'",
            STATEMENTS,
        ),
        family("multi-leader", multi_leader, REGISTERS),
        family("leaderless", leaderless, REGISTERS),
        Case {
            ratio_max: 22.0,
            ..case("many-keys", 3_000, multi_leader, 50, MANY_KEYS)
        },
        text(
            "text-fugue",
            15.0,
            "protocol = 'multi-leader'\nconflicts = 'edits'",
        ),
        text(
            "text-transform",
            17.0,
            "protocol = 'multi-leader'\nconflicts = 'edits'\ntexts = 'transform'",
        ),
        text(
            "text-three-way",
            24.0,
            "protocol = 'multi-leader'\nconflicts = 'edits'\ntexts = 'three-way'",
        ),
        set("sets-multi-leader", 18.0, multi_leader),
        set("sets-leaderless", 34.0, leaderless),
        case("services", 100_000, SERVICES, 1_000, REQUESTS),
        case("services-queue", 100_000, BROKER, 1_000, REQUESTS),
        other("ring", 100, "replicas", Job::Ring),
        other("sequential", 4_000, "operations", Job::Sequential),
    ]
}

fn main() -> Result<ExitCode> {
    let program = env::var_os("SEEDBED").unwrap_or_else(|| env!("CARGO_BIN_EXE_seedbed").into());
    let directory = tempfile::tempdir()?;
    let bench = Bench {
        program: program.into(),
        directory: directory.path(),
    };
    // Cargo passes `--bench`.
    let words = env::args().skip(1).filter(|it| !it.starts_with('-'));
    let words: Vec<String> = words.collect();
    let mut cases = cases();
    cases.retain(|case| words.is_empty() || words.iter().any(|it| case.name.contains(it)));
    if cases.is_empty() {
        bail!("no case has {} in its name", words.join(" or "));
    }
    let mut out = io::stdout();
    writeln!(
        out,
        "| case | usual size | CPU, s | at 10×, s | ratio | memory, MB | at 10×, MB | ratio | |\n\
         |---|---|--:|--:|--:|--:|--:|--:|---|"
    )?;
    let mut status = ExitCode::SUCCESS;
    for case in &cases {
        write!(out, "| {} | {} {} ", case.name, case.size, case.unit)?;
        out.flush()?;
        let (cells, passes) = match bench.compare(case) {
            Ok(row) => row,
            Err(error) => (format!("| | | | | | | FAILED: {error:#} |"), false),
        };
        writeln!(out, "{cells}")?;
        if !passes {
            status = ExitCode::FAILURE;
        }
    }
    Ok(status)
}

struct Bench<'a> {
    program: PathBuf,
    directory: &'a Path,
}

struct Cost {
    cpu_seconds: f64,
    megabytes: f64,
}

impl Bench<'_> {
    /// Measures both sizes. Returns the rest of the table's row, and whether the case meets the
    /// goal.
    fn compare(&self, case: &Case) -> Result<(String, bool)> {
        let usual = self.measure(&self.prepare(&case.job, case.size)?)?;
        let large = self.measure(&self.prepare(&case.job, 10 * case.size)?)?;
        let cpu_ratio = large.cpu_seconds / usual.cpu_seconds;
        let memory_ratio = large.megabytes / usual.megabytes;
        let ratio = cpu_ratio.max(memory_ratio);
        let (remark, passes) = if ratio <= RATIO_MAX {
            ("", true)
        } else if ratio <= case.ratio_max {
            ("quadratic job ", true)
        } else {
            ("GROWS TOO FAST ", false)
        };
        let cells = format!(
            "| {:.2} | {:.2} | {cpu_ratio:.1} | {:.0} | {:.0} | {memory_ratio:.1} | {remark}|",
            usual.cpu_seconds, large.cpu_seconds, usual.megabytes, large.megabytes
        );
        Ok((cells, passes))
    }

    /// Writes the input of a job, and returns the program's arguments.
    fn prepare(&self, job: &Job, size: u32) -> Result<Vec<String>> {
        let scenario = match job {
            Job::Load {
                cluster,
                rate_per_second,
                load,
            } => format!(
                "duration = '{}s'\n[cluster]\n{replicas}\n{cluster}\n[network]\ndelay = '4ms'\n\
                 [[load]]\nname = 'u'\nkind = 'open'\nrate_per_second = {rate_per_second}\n{load}",
                size / rate_per_second,
                // The nodes of services follow from their parts.
                replicas = if cluster.contains("[cluster.services") {
                    ""
                } else {
                    "replicas = 3"
                },
            ),
            Job::Ring => format!(
                "duration = '1ms'\n[cluster]\nprotocol = 'leaderless'\nreplicas = {size}\nvirtual_nodes = 256"
            ),
            Job::Sequential => {
                let history = self.path("history.jsonl");
                // This scenario makes 400 requests per second, and 2% of them are deletes.
                let duration = format!("duration={}s", size / 400);
                let record = ["run", "lag/generated-load", "--set", &duration];
                self.run(&[&record[..], &["--history", &history, "--force"]].concat())?;
                let check = ["check", &history, "--guarantee", "sequential"];
                return Ok(check.map(String::from).into());
            }
        };
        let file = self.path("scenario.toml");
        fs::write(&file, format!("schema = 1\ntitle = 'Growth'\n{scenario}\n"))?;
        Ok(vec!["run".to_owned(), file])
    }

    fn path(&self, name: &str) -> String {
        self.directory.join(name).display().to_string()
    }

    fn measure(&self, arguments: &[String]) -> Result<Cost> {
        let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
        let before = children_cpu_seconds()?;
        let (mut runs, mut cpu_seconds, mut megabytes) = (0.0, 0.0, 0.0);
        while cpu_seconds < MEASURED_SECONDS_MIN {
            megabytes = self.run(&arguments)?.max(megabytes);
            cpu_seconds = children_cpu_seconds()? - before;
            runs += 1.0;
        }
        Ok(Cost {
            cpu_seconds: cpu_seconds / runs,
            megabytes,
        })
    }

    /// Runs the program to completion and returns its peak memory in megabytes.
    fn run(&self, arguments: &[&str]) -> Result<f64> {
        let began = Instant::now();
        let errors = self.path("errors.txt");
        let mut child = Command::new(&self.program)
            .args(arguments)
            .stdout(Stdio::null())
            .stderr(fs::File::create(&errors)?)
            .spawn()
            .with_context(|| format!("cannot start {}", self.program.display()))?;
        let mut megabytes = 0.0;
        loop {
            // The memory figure is unavailable once the process has exited, so the last reading is
            // used.
            megabytes = peak_megabytes(child.id()).unwrap_or(megabytes);
            match child.try_wait()? {
                // Status 1 only means that a guarantee was violated.
                Some(status) if matches!(status.code(), Some(0 | 1)) => return Ok(megabytes),
                Some(status) => bail!("{status}: {}", fs::read_to_string(errors)?.trim()),
                None if megabytes > MEGABYTES_MAX || began.elapsed() > WALL_TIME_MAX => {
                    child.kill()?;
                    child.wait()?;
                    bail!("stopped after {:.0?} at {megabytes:.0} MB", began.elapsed());
                }
                None => thread::sleep(Duration::from_millis(1)),
            }
        }
    }
}

/// Returns the peak resident memory of a running process.
fn peak_megabytes(process: u32) -> Option<f64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|it| it.strip_prefix("VmHWM:"))?;
    let kibibytes: f64 = line.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes * 1024.0 / 1e6)
}
