//! Compares the profiles with the recordings in `tests/real-systems/experiments`, and keeps the
//! book's tables of that comparison current. `tests/real-systems/README.md` defines the figures.

mod scenario;

use std::collections::BTreeSet;

use seedbed_checkers::bounds::{self, Subject};
use seedbed_checkers::history::Operation;
use seedbed_report::Report;
use seedbed_session::{Keep, Session, open};
use seedbed_sim::{Instant, Seed};
use seedbed_test_size as size;
use seedbed_tests::runs::parse;
use seedbed_tests::sources::{read, root};
use serde_json::Value;

const SYSTEMS: [&str; 7] = [
    "etcd",
    "redis-sentinel",
    "postgresql",
    "patroni",
    "mongodb",
    "couchdb",
    "couchdb-replication",
];
const CHECKS: [&str; 4] = [
    "linearizable",
    "durability",
    "convergence",
    "monotonic-reads-in-real-time",
];
/// The experiments of a small run, which cover every system and every kind of figure.
const SMALL: [&str; 9] = [
    "etcd-serializable",
    "etcd-kill",
    "redis-empty-restart",
    "redis-kill-eager",
    "pg-async",
    "patroni-kill",
    "mongo-majority",
    "couch-kill-202",
    "couch-deleted-winner",
];
const PAGE: &str = "book/src/real-systems.md";
const MARKER: &str = "<!-- The test real_systems writes the rest of this page. -->\n";
const HEADER: &str = "| experiment | main figure | recordings | real | predicted | simulated | agrees | violated in both |\n\
                      |---|---|--:|--:|--:|--:|---|---|\n";

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn number(value: &Value) -> f64 {
    value.as_f64().expect("a number")
}

/// The main figure of some runs in ascending order, and the checks that any of them violated.
#[derive(Default)]
struct Results {
    figures: Vec<f64>,
    violated: BTreeSet<&'static str>,
}

impl Results {
    fn add(&mut self, figure: f64, violates: impl Fn(&&str) -> bool) {
        self.figures.push(figure);
        self.figures.sort_by(f64::total_cmp);
        self.violated.extend(CHECKS.into_iter().filter(violates));
    }

    fn recorded(experiment: &Value) -> Self {
        let mut results = Self::default();
        for run in list(&experiment["runs"]) {
            results.add(number(&run[text(&experiment["main"])]), |check| {
                list(&run["violated"]).iter().any(|it| it == check)
            });
        }
        results
    }

    fn simulated(system: &str, experiment: &Value) -> Self {
        let (scenario, mut results) =
            (parse(&scenario::write(system, experiment)), Self::default());
        for seed in 1..=size::size(1, 20) {
            let mut run = open("experiment", scenario.clone(), Seed(seed), Keep::Digest);
            run.run_to_end();
            let report = run.report();
            results.add(figure(experiment, &run, &report), |check| {
                report
                    .verdicts
                    .iter()
                    .any(|it| it.check == *check && it.is_violated())
            });
        }
        results
    }

    fn range(&self) -> (f64, f64) {
        (self.figures[0], self.figures[self.figures.len() - 1])
    }

    /// Returns whether `figure` is in the range of these results or near their median.
    fn admits(&self, figure: f64, name: &str) -> bool {
        let (middle, (low, high)) = (median(&self.figures), self.range());
        let allowance = if name.ends_with("_ms") { 12.0 } else { 0.0 };
        (low..=high).contains(&figure) || (figure - middle).abs() <= (0.2 * middle).max(allowance)
    }

    fn summary(&self, digits: usize) -> String {
        let (middle, (low, high)) = (median(&self.figures), self.range());
        format!("{middle:.digits$} ({low:.digits$} to {high:.digits$})")
    }
}

fn median(sorted: &[f64]) -> f64 {
    (sorted[(sorted.len() - 1) / 2] + sorted[sorted.len() / 2]) / 2.0
}

fn seconds(at: Instant) -> f64 {
    at.as_nanos() as f64 / 1e9
}

fn ended(operation: &Operation) -> f64 {
    seconds(operation.completed.as_ref().expect("it succeeded").at)
}

fn figure(experiment: &Value, run: &Session, report: &Report) -> f64 {
    let operations = run.operations();
    let successes = operations.iter().filter(|it| it.is_ok());
    let Some((session, name)) = text(&experiment["main"]).split_once('.') else {
        return match text(&experiment["main"]) {
            "lost" => report.loss.as_ref().expect("the run has settled").lost as f64,
            "acknowledged" => successes.filter(|it| it.is_update()).count() as f64,
            "conflicts" => {
                let measure = bounds::find("discarded-writes").expect("it is in the catalog");
                run.measure(&[(measure, Subject::Run)]).unwrap()[0].expect("it is measured") as f64
            }
            other => panic!("{other} is not a figure"),
        };
    };
    let own = Vec::from_iter(
        successes
            .clone()
            .filter(|it| *it.load == *session || *it.user == *session),
    );
    match name {
        "p50_ms" => {
            let mut latencies =
                Vec::from_iter(own.iter().map(|it| ended(it) - seconds(it.invoked_at)));
            latencies.sort_by(f64::total_cmp);
            median(&latencies) * 1e3
        }
        "longest_gap_s" => {
            let end = scenario::START_S + number(&experiment["duration_s"]);
            let times = Vec::from_iter(own.into_iter().map(ended).chain([end]));
            times.windows(2).map(|it| it[1] - it[0]).fold(0.0, f64::max)
        }
        "stale_percent" => {
            let writes = Vec::from_iter(successes.filter(|it| it.is_update()));
            100.0 * own.iter().filter(|it| is_stale(it, &writes)).count() as f64 / own.len() as f64
        }
        "wins_percent" => {
            let keys = BTreeSet::from_iter(own.iter().map(|it| &it.key));
            let is_final = |it: &&&Operation| {
                let value = it.function.argument().map(|it| format!("\"{it}\""));
                run.stored_values(&it.key)[0] == value
            };
            100.0 * own.iter().filter(is_final).count() as f64 / keys.len() as f64
        }
        other => panic!("{other} is not a figure"),
    }
}

/// Returns whether the value that was read had certainly been overwritten when the read began.
fn is_stale(read: &Operation, writes: &[&Operation]) -> bool {
    let written_by = read.returned().map_or(0.0, |value| {
        let source = writes
            .iter()
            .find(|it| it.function.argument().as_ref() == Some(value));
        source.map_or(f64::INFINITY, |it| ended(it))
    });
    writes
        .iter()
        .any(|it| written_by < seconds(it.invoked_at) && ended(it) < seconds(read.invoked_at))
}

/// Returns the label of a figure, and the number of decimals to show.
fn label(figure: &str) -> (&'static str, usize) {
    match figure.rsplit('.').next() {
        Some("p50_ms") => ("median latency, ms", 0),
        Some("longest_gap_s") => ("longest pause, s", 2),
        Some("stale_percent") => ("stale reads, %", 0),
        Some("wins_percent") => ("keys that one writer wins, %", 0),
        Some("conflicts") => ("hidden values", 0),
        Some("acknowledged") => ("acknowledged writes", 0),
        _ => ("lost writes", 0),
    }
}

#[derive(Default)]
struct Tally {
    count: usize,
    agreeing: usize,
}

#[test]
#[allow(
    clippy::print_stdout,
    reason = "it prints the predictions for new experiments"
)]
fn the_profiles_agree_with_the_recordings_as_the_book_says() {
    let (mut known, mut predicted) = (Tally::default(), Tally::default());
    let (mut tables, mut differences) = (String::new(), Vec::new());
    for system in SYSTEMS {
        tables += &format!("\n### `{system}`\n\n{HEADER}");
        let file = read(&format!("tests/real-systems/experiments/{system}.json"));
        let experiments: Value = serde_json::from_str(&file).expect("valid JSON");
        let conclusive = list(&experiments)
            .iter()
            .filter(|it| it["inconclusive"].is_null());
        for it in size::chosen(conclusive, |it| SMALL.contains(&text(&it["name"]))) {
            let (name, main) = (text(&it["name"]), text(&it["main"]));
            let (real, model) = (Results::recorded(it), Results::simulated(system, it));
            let violated = Vec::from_iter(model.violated.iter().copied());
            if real.figures.is_empty() {
                println!(
                    r#"{name}: {{"median": {:.2}, "violated": {violated:?}}}"#,
                    median(&model.figures)
                );
                continue;
            }
            if real.violated != model.violated {
                differences.push(format!(
                    "{name} violates {violated:?}, not {:?}",
                    real.violated
                ));
            }
            let (label, digits) = label(main);
            let (tally, figure, column) = match it["predicted"]["median"].as_f64() {
                Some(figure) => (&mut predicted, figure, format!(" {figure:.digits$} |")),
                None => (&mut known, median(&model.figures), " – |".to_owned()),
            };
            let foreseen = it["predicted"]["violated"].as_array();
            let agrees = real.admits(figure, main)
                && foreseen.is_none_or(|it| it.iter().map(text).eq(real.violated.iter().copied()));
            tally.count += 1;
            tally.agreeing += usize::from(agrees);
            tables += &format!(
                "| `{name}` | {label} | {} | {} |{column} {} | {} | {} |\n",
                real.figures.len(),
                real.summary(digits),
                model.summary(digits),
                if agrees { "yes" } else { "**no**" },
                if violated.is_empty() {
                    "none".to_owned()
                } else {
                    violated.join(", ")
                },
            );
        }
    }
    let old = read(PAGE);
    let new = format!(
        "{}{MARKER}\n## Figures\n\nThe prediction agrees in {} of {} experiments. In the others, the simulated median agrees in {} of {}.\n{tables}",
        old.split_once(MARKER).expect("the marker").0,
        predicted.agreeing,
        predicted.count,
        known.agreeing,
        known.count,
    );
    let is_whole = size::size(false, true);
    if is_whole && std::env::var("INSTA_UPDATE").is_ok_and(|it| it == "always") {
        std::fs::write(root().join(PAGE), &new).expect("a writable page");
    }
    assert_eq!(differences, [""; 0]);
    assert!(
        known.count >= size::size(6, 31) && known.count - known.agreeing <= size::size(0, 2),
        "{new}"
    );
    if is_whole {
        assert!(
            read(PAGE) == new,
            "run this test with SEEDBED_TESTS=full and INSTA_UPDATE=always to write:\n{new}"
        );
    } else {
        for row in tables.lines().filter(|it| it.starts_with("| `")) {
            let is_same = |it| without_simulated(it) == without_simulated(row);
            assert!(old.lines().any(is_same), "{PAGE} lacks {row}");
        }
    }
}

/// Returns the cells of a row except the simulated figure, which depends on the number of seeds.
fn without_simulated(row: &str) -> Vec<&str> {
    let cells = row.rsplit(" | ").enumerate();
    cells.filter(|it| it.0 != 2).map(|it| it.1).collect()
}
