//! Kills `seedbed store` at random moments, and checks that all acknowledged data survives and that
//! the store is intact.
//!
//! A killed process loses nothing that it has handed to the operating system, so these tests cover
//! ordering and recovery. Examples are a half-written batch, an interrupted merge or compaction,
//! and a manifest that has not yet been renamed. Power loss is tested separately, with crash images
//! of recorded operations (`seedbed store crash`).

#![allow(clippy::print_stdout, reason = "a run says how far it went")]

use std::fmt::Write as _;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use seedbed_sim::{Seed, Stream};
use seedbed_test_size::size;
use serde_json::Value;

use crate::bench::Bench;

/// The parameters of a test run.
struct Run {
    rows: usize,
    kills: u32,
    seed: u64,
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_process_that_is_killed_loses_nothing_that_it_has_acknowledged() {
    for engine in seedbed_store::store::engines() {
        let run = Run {
            rows: size(2_000, 12_000),
            kills: size(2, 3),
            seed: 1,
        };
        run.kill_again_and_again(engine);
    }
}

#[test]
#[ignore = "a long run"]
fn a_million_keys_survive_twenty_kills() {
    // The slowest engine runs last. That is the append-only log, which never discards data and
    // reads its whole file at each start.
    for engine in seedbed_store::store::engines().into_iter().rev() {
        let run = Run {
            rows: 1_000_000,
            kills: 20,
            seed: 1,
        };
        let durable = run.kill_again_and_again(engine);
        println!("{engine}: 20 kills, {durable} rows acknowledged before them");
    }
}

impl Run {
    /// Loads all rows in several rounds, using different values in each round, and kills the
    /// process at a random moment in each. A final round runs to completion. Returns the number of
    /// rows that were acknowledged in the interrupted rounds.
    fn kill_again_and_again(&self, engine: &str) -> usize {
        let bench = Bench::of(&["store", "--dir", "s"]);
        let mut random = Stream::named(Seed(self.seed), engine);
        // For each row, track the last round that is known to have written it, or 0 if there is
        // none.
        let mut durable = vec![0; self.rows];
        let mut acknowledged = 0;
        for round in 1..=self.kills {
            bench.put("rows.jsonl", &self.file(round));
            // A small run has so few batches that it must not wait for the last.
            let batches = 1 + random.below(self.rows as u64 / 1000 - size(1, 0)) as usize;
            let rows = kill_after(&bench, engine, batches);
            assert!(
                rows > 0,
                "{engine}, round {round}: nothing was acknowledged"
            );
            durable[..rows].fill(round);
            acknowledged += rows;
            self.check(&bench, &format!("{engine}, round {round}"), &durable, round);
        }
        let last = self.kills + 1;
        bench.put("rows.jsonl", &self.file(last));
        bench.prints(&["load", "rows.jsonl"]);
        bench.prints(&["compact"]);
        durable.fill(last);
        self.check(&bench, &format!("{engine}, at the end"), &durable, last);
        acknowledged
    }

    /// Returns the rows of a round as JSON Lines.
    fn file(&self, round: u32) -> String {
        let filling = "v".repeat(30);
        let mut text = String::with_capacity(self.rows * 80);
        for number in 0..self.rows {
            // Writing to a string cannot fail.
            let _ = writeln!(
                text,
                "{{\"key\":\"{number:016}\",\"value\":\"{round} {filling}\"}}"
            );
        }
        text
    }

    /// Checks that the store is intact, and that each row comes from the last round known to have
    /// written it or from a later round.
    fn check(&self, bench: &Bench, place: &str, durable: &[u32], newest: u32) {
        assert_eq!(bench.prints(&["verify"]), "the store is sound\n", "{place}");
        let mut found = vec![0; self.rows];
        for line in bench.prints(&["scan"]).lines() {
            let row: Value = serde_json::from_str(line).expect("a row");
            let text = |name: &str| row[name].as_str().expect("a text").to_owned();
            let number: usize = text("key").parse().expect("the number of a row");
            let round = text("value")
                .split(' ')
                .next()
                .and_then(|it| it.parse().ok());
            found[number] = round.expect("the number of a round");
        }
        for (number, (found, durable)) in found.iter().zip(durable).enumerate() {
            let told = format!(
                "{place}: row {number} is of round {found}, and {durable} was acknowledged"
            );
            assert!((*durable..=newest).contains(found), "{told}");
        }
    }
}

/// Starts loading rows, and kills the process after `batches` acknowledgements, while it is still
/// writing. Returns the number of rows that the process acknowledged before it died.
fn kill_after(bench: &Bench, engine: &str, batches: usize) -> usize {
    let arguments = ["--engine", engine, "load", "--acknowledge", "rows.jsonl"];
    let mut child = bench
        .command(&arguments)
        .stdout(Stdio::piped())
        .spawn()
        .expect("the program starts");
    let mut lines = BufReader::new(child.stdout.take().expect("its output")).lines();
    let mut rows = 0;
    let mut take = |line: String| {
        // Lines look like `3000 rows are durable`, or `loaded …` if the load finished before it was
        // killed.
        if let Some(count) = line.strip_suffix(" rows are durable") {
            rows = count.parse().expect("a number");
        }
    };
    for line in lines.by_ref().take(batches) {
        take(line.expect("a line"));
    }
    child.kill().expect("it may be killed");
    child.wait().expect("it ends");
    // Acknowledgements that were printed just before the kill also count.
    for line in lines {
        take(line.expect("a line"));
    }
    rows
}
