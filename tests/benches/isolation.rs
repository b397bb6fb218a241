//! A benchmark of reading a history of transactions and checking it at all isolation levels.
//!
//! Each history is written to a file first. A new process then reads and checks it, so that the
//! peak memory belongs to the checker alone. That figure is available only on Linux.

#[path = "../../scenarios/import/tests/suite/store.rs"]
mod store;

use std::fs::File;
use std::io::{BufWriter, Read};
use std::process::Command;

use cpu_time::ProcessTime;
use seedbed_checkers::checkers::Budget;
use seedbed_checkers::checkers::isolation::{IsolationLevel, Outcome};
use seedbed_import::{Contents, Hints, Reader};

use store::{Mode, Workload};

/// The variable that names the file to check in a child process.
const HISTORY: &str = "SEEDBED_BENCH_HISTORY";

fn main() {
    if let Ok(path) = std::env::var(HISTORY) {
        return measure(&path);
    }
    for (mode, has_lists, is_json) in [
        (Mode::Serializable, true, false),
        (Mode::Snapshot, true, false),
        (Mode::Snapshot, true, true),
        (Mode::ReadCommitted, true, false),
        (Mode::Snapshot, false, false),
    ] {
        for transactions in [100_000, 1_000_000] {
            let workload = Workload {
                mode,
                transactions,
                keys: 100,
                has_lists,
                is_json,
            };
            let file = tempfile::NamedTempFile::new().expect("a temporary file");
            workload.record(1, &mut BufWriter::new(&file));
            println!("{workload:?}");
            let mut child = Command::new(std::env::current_exe().expect("this program"));
            assert!(
                child
                    .env(HISTORY, file.path())
                    .status()
                    .expect("a process")
                    .success()
            );
        }
    }
}

fn measure(path: &str) {
    let began = ProcessTime::now();
    let mut file = File::open(path).expect("the history");
    let (mut reader, mut chunk) = (Reader::new(path, Hints::default()), vec![0; 1 << 16]);
    while let count @ 1.. = file.read(&mut chunk).expect("a readable file") {
        reader.feed(&chunk[..count]).expect("a valid history");
    }
    let Ok(Contents::Transactions(imported)) = reader.finish_any() else {
        panic!("{path} does not hold transactions");
    };
    let reading = began.elapsed().as_secs_f64();
    let report =
        imported
            .transactions
            .check(IsolationLevel::ALL, imported.order, Budget::default());
    let total = began.elapsed().as_secs_f64();
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    println!(
        "  {} MB, {} committed; reading {reading:.2} s, in all {total:.2} s, {:.0} per CPU second, peak {}\n  holds: {:?}; anomalies: {:?}; states: {}",
        file.metadata().map_or(0, |it| it.len() / 1_000_000),
        imported.transactions.count(Outcome::Committed),
        imported.lines.len() as f64 / total,
        peak.map_or("unknown", str::trim),
        report.strongest(),
        report
            .anomalies
            .iter()
            .map(|it| it.name())
            .collect::<Vec<_>>(),
        IsolationLevel::ALL
            .iter()
            .map(|&it| report.states(it))
            .sum::<u64>(),
    );
}
