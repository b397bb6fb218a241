//! Measures how much faster than real time `seedbed test` runs outside programs, start-up included.
//! It needs the exact tier, Python, Node.js and Go, and fails if it misses a goal.
//!
//! If `BASELINE` is the path of the program of d390b8c, it also compares their CPU times.

mod cpu_time;

use std::env;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use cpu_time::children_cpu_seconds;

const ROUNDS: usize = 5;
/// The simulated time under load.
const SECONDS: f64 = 20.0;
/// The time for which a broadcast run rests before its final reads, in real time too.
const REST_SECONDS: f64 = 10.0;
const BROADCAST: &str = "-w broadcast --node-count 5 --rate 10";
const ECHO: &str = "-w echo --node-count 1 --rate 1000";

/// Each node, its workload, and the least speed that it must reach.
const CASES: [(&str, &str, f64); 7] = [
    ("threads.py", BROADCAST, 25.0),
    ("tasks.py", BROADCAST, 25.0),
    ("node.js", BROADCAST, 0.0),
    ("node.go", BROADCAST, 0.0),
    ("node.rs", BROADCAST, 0.0),
    ("node.go", ECHO, 5.0),
    ("node.rs", ECHO, 5.0),
];

/// The challenges of Gossip Glomers with the most messages.
const CHALLENGES: [(&str, &str); 2] = [
    (
        "3d",
        "-w broadcast --node-count 25 --rate 100 --latency 100",
    ),
    ("5c", "-w kafka --node-count 2 --concurrency 2n --rate 1000"),
];
/// The goal for their CPU time, as a share of the baseline's.
const SHARE_MAX: f64 = 0.5;

/// Prints the CPU times of the baseline and of this program, and returns whether the goal is met.
fn compare(baseline: &Path, source: &Path, folder: &Path) -> Result<bool> {
    let (node, mut out, mut is_met) = (folder.join("glomers"), io::stdout(), true);
    run(Command::new("go")
        .args(["build", "-o"])
        .args([&node, source]))?;
    writeln!(
        out,
        "\n| challenge | baseline, CPU s | now, CPU s | ratio |\n|---|--:|--:|--:|"
    )?;
    for (name, flags) in CHALLENGES {
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..ROUNDS {
            for (program, times) in [baseline, &seedbed()].into_iter().zip(&mut times) {
                let before = children_cpu_seconds()?;
                run(&mut test(program, &node, flags, folder))?;
                times.push(children_cpu_seconds()? - before);
            }
        }
        let [old, new] = times.map(median);
        writeln!(out, "| {name} | {old:.1} | {new:.1} | {:.2} |", new / old)?;
        is_met &= new / old <= SHARE_MAX;
    }
    Ok(is_met)
}

/// Returns the program to measure. `SEEDBED` names another build of it.
fn seedbed() -> PathBuf {
    env::var_os("SEEDBED").map_or(env!("CARGO_BIN_EXE_seedbed").into(), PathBuf::from)
}

fn test(program: &Path, node: &Path, flags: &str, folder: &Path) -> Command {
    let mut command = Command::new(program);
    command.args(["test", "--tier", "exact", "--seed", "1", "--bin"]);
    command.arg(node).args(flags.split(' '));
    command.arg(format!("--time-limit={SECONDS}"));
    command.current_dir(folder);
    command
}

fn median(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

fn run(command: &mut Command) -> Result<f64> {
    let began = Instant::now();
    let status = command.stdout(Stdio::null()).status();
    let status = status.with_context(|| format!("cannot start {command:?}"))?;
    ensure!(status.success(), "{command:?}: {status}");
    Ok(began.elapsed().as_secs_f64())
}

fn main() -> Result<ExitCode> {
    let nodes = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/nodes/gossip");
    let folder = tempfile::tempdir()?;
    for (name, compiler, arguments) in [
        ("node.go", "go", &["build", "-o"][..]),
        ("node.rs", "rustc", &["--edition=2024", "-O", "-o"]),
    ] {
        let files = [folder.path().join(format!("{name}.bin")), nodes.join(name)];
        run(Command::new(compiler).args(arguments).args(files))?;
    }
    let mut out = io::stdout();
    writeln!(
        out,
        "| node | flags | elapsed, s | times real time | goal |"
    )?;
    writeln!(out, "|---|---|--:|--:|--:|")?;
    let mut status = ExitCode::SUCCESS;
    for (name, flags, goal) in CASES {
        let compiled = Some(folder.path().join(format!("{name}.bin"))).filter(|it| it.exists());
        let node = compiled.unwrap_or_else(|| nodes.join(name));
        let mut command = test(&seedbed(), &node, flags, folder.path());
        let elapsed = median(Result::from_iter((0..ROUNDS).map(|_| run(&mut command)))?);
        let rest = if flags == BROADCAST {
            REST_SECONDS
        } else {
            0.0
        };
        let speed = (SECONDS + rest) / elapsed;
        let shown_goal = if goal > 0.0 {
            goal.to_string()
        } else {
            String::new()
        };
        writeln!(
            out,
            "| {name} | `{flags}` | {elapsed:.2} | {speed:.1} | {shown_goal} |"
        )?;
        if speed < goal {
            status = ExitCode::FAILURE;
        }
    }
    if let Some(baseline) = env::var_os("BASELINE")
        && !compare(
            baseline.as_ref(),
            &nodes.join("../glomers/node.go"),
            folder.path(),
        )?
    {
        status = ExitCode::FAILURE;
    }
    Ok(status)
}
