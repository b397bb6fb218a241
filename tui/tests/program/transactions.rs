//! Tests the program's commands on runs of the `transactions` protocol.

use seedbed_test_size::size;
use serde_json::Value;

use crate::bench::Bench;

const HEAD: &str = r#"
schema = 1
title = "Transactions"
duration = "400ms"

[cluster]
protocol = "transactions"
"#;

/// Two doctors go off call at once, each because the other is on call.
const WRITE_SKEW: &str = r#"replicas = 1
isolation = "snapshot"
initial = { "on-call/alice" = 1, "on-call/bob" = 1 }

[[client]]
name = "alice"

[[client]]
name = "bob"

[[step]]
at = "10ms"
client = "alice"
do = "execute"
statement = "n = sum on-call/*; require n >= 2; sleep 20ms; put on-call/alice 0"

[[step]]
at = "15ms"
client = "bob"
do = "execute"
statement = "n = sum on-call/*; require n >= 2; sleep 20ms; put on-call/bob 0"
"#;

const BANK: &str = r#"replicas = 1
initial = { "account/0" = 50, "account/1" = 50, "account/2" = 50 }

[[load]]
name = "bank"
kind = "closed"
clients = 4
think = "5ms"
keys = { count = 3 }
statements = [
  "a = get account/{key}; b = get account/{key2}; put account/{key} a - {amount}; put account/{key2} b + {amount}",
  "total = sum account/*",
]
"#;

/// The second partition restarts during a transfer, and so loses its part of it.
const TRANSFER: &str = r#"replicas = 2
splits = ["m"]
commit = "independent"

[[client]]
name = "alice"

[[step]]
at = "10ms"
client = "alice"
do = "execute"
statement = "add a -10; add z 10; sleep 50ms"

[[fault]]
kind = "crash"
node = "replica-2"
at = "40ms"
until = "45ms"
"#;

fn bench(rest: &str) -> Bench {
    let bench = Bench::new();
    bench.put("t.toml", &format!("{HEAD}{rest}"));
    bench
}

/// Like [`bench`], for a scenario with a load, which a small run ends early.
fn bench_with_load(rest: &str) -> Bench {
    let bench = Bench::new();
    let head = HEAD.replace("400ms", size("80ms", "400ms"));
    bench.put("t.toml", &format!("{head}{rest}"));
    bench
}

/// Joins the lines of wrapped text.
fn unwrapped(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[track_caller]
fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(unwrapped(text).contains(part), "no {part:?} in\n{text}");
    }
}

#[test]
fn a_run_reports_its_promise_and_explains_the_anomaly_that_it_permits() {
    let report = bench(WRITE_SKEW).reports("run t.toml --details", 1);
    assert_contains(
        &report,
        &[
            "strong-snapshot-isolation holds",
            "serializable VIOLATED once",
            "atomicity holds",
            "G2-item (write skew)",
            "T0 (alice) read 1 from on-call/bob, so it did not see that T1 (bob) set on-call/bob to 0",
            "T0 ─rw on-call/bob→ T1",
            "With isolation = \"ssi\", a rerun shows that serializable holds",
            "400.000 ms in the end, the store holds on-call/alice = 0 and on-call/bob = 0",
        ],
    );
    assert!(!report.contains("not checked"), "{report}");
}

#[test]
fn expectations_name_levels_and_measures() {
    let expects = "[[expect]]\ncheck = \"strong-session-serializable\"\nverdict = \"holds\"\n\
        [[expect]]\nmeasure = \"serialization-failures\"\nat_least = 1\nat_most = 1\n";
    let file = format!("{WRITE_SKEW}{expects}");
    bench(&file).ends("run t.toml", 1);
    bench(&file).ends("sweep t.toml --seeds 1..3", 1);
    let bench = bench(&file.replace("\"snapshot\"", "\"ssi\""));
    assert_contains(
        &bench.prints("run t.toml --details"),
        &["aborts T1 (bob), because"],
    );
    bench.prints("sweep t.toml --seeds 1..3");
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn an_exported_history_gets_the_verdicts_of_its_run() {
    let mut outcomes = Vec::new();
    for isolation in [
        "read-uncommitted",
        "read-committed",
        "snapshot",
        "two-phase-locking",
    ] {
        let levels = [
            "read-committed",
            "snapshot-isolation",
            "strict-serializable",
        ];
        let expects =
            levels.map(|it| format!("[[expect]]\ncheck = \"{it}\"\nverdict = \"holds\"\n"));
        let bench = bench_with_load(&format!(
            "isolation = \"{isolation}\"\n{BANK}{}",
            expects.concat()
        ));
        let (report, _) = bench.answer(&["run", "t.toml", "--history", "h.jsonl"]);
        for (index, level) in levels.into_iter().enumerate() {
            let holds = report["expectations"][index]["met"]
                .as_bool()
                .expect("a verdict");
            bench.ends(
                &format!("check h.jsonl --guarantee {level}"),
                i32::from(!holds),
            );
            outcomes.push(holds);
        }
    }
    assert!(outcomes.contains(&true) && outcomes.contains(&false));
}

#[test]
fn a_load_draws_distinct_keys_and_every_client_runs_every_statement() {
    let bench = bench_with_load(&BANK.replace("count = 3", "count = 2, distribution = \"zipf\""));
    bench.ends("run t.toml --history h.jsonl", 1);
    let mut kinds = std::collections::BTreeSet::new();
    for line in bench
        .get("h.jsonl")
        .lines()
        .filter(|it| it.contains("\"invoke\""))
    {
        let event: Value = serde_json::from_str(line).expect("JSON");
        let accesses = event["accesses"].as_array().expect("planned accesses");
        assert!(
            accesses.len() == 1 || accesses[0][1] != accesses[1][1],
            "{line}"
        );
        kinds.insert((event["session"].as_u64(), accesses.len()));
    }
    assert_eq!(kinds.len(), 4 * 2);
}

#[test]
fn a_comparison_shows_costs_beside_anomalies() {
    let bench = bench_with_load(&format!("retries = 2\n{BANK}"));
    let command =
        "compare t.toml --set isolation=read-committed,snapshot --seeds 1..4 --format json";
    let comparison: Value = serde_json::from_str(&bench.prints(command)).expect("JSON");
    let means = |title: &str| {
        let measures = comparison["measures"].as_array().expect("measures");
        let measure = measures
            .iter()
            .find(|it| it["title"] == title)
            .expect(title);
        [0, 1].map(|design| measure["designs"][design]["mean"].as_f64().expect("a mean"))
    };
    assert_eq!(means("snapshot-isolation violations"), [1.0, 0.0]);
    assert!(means("write conflicts")[0] == 0.0 && means("write conflicts")[1] > 0.0);
    for title in [
        "commits per second",
        "abort rate",
        "retries",
        "lock wait time",
    ] {
        assert!(means(title)[1] > 0.0, "{title}");
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_generated_run_is_shrunk_to_a_few_transactions() {
    let bench = bench_with_load(BANK);
    let output = bench.prints("shrink t.toml --seed 1 --out small.toml");
    assert_contains(
        &output,
        &["With isolation = \"snapshot\", serializable would hold"],
    );
    let small = bench.get("small.toml");
    assert_eq!(small.matches("[[step]]").count(), 2, "{small}");
    let mut statements = small.lines().filter(|it| it.starts_with("statement"));
    assert!(statements.all(|it| it.matches(';').count() == 1), "{small}");
    assert!(!small.contains("initial"), "{small}");
    bench.prints("run small.toml");
}

#[test]
fn a_transaction_that_commits_on_one_of_two_partitions_violates_atomicity() {
    let report = bench(TRANSFER).reports("run t.toml --details", 1);
    assert_contains(
        &report,
        &["atomicity VIOLATED once", "crash replica-2", "a = \"-10\""],
    );
    let report =
        bench(&TRANSFER.replace("independent", "two-phase")).reports("run t.toml --details", 3);
    assert_contains(&report, &["atomicity holds"]);
}

#[test]
fn wrong_settings_are_refused_with_their_position() {
    let change = "replicas = 1\n[[change]]\nat = \"5ms\"\nset = [\"isolation=serial\"]\n";
    for (rest, problem) in [
        (
            "replicas = 2\nsplits = [\"g\", \"p\"]",
            "makes 3 partitions, but the cluster has 2 replicas",
        ),
        (
            "replicas = 3\nsplits = [\"p\", \"g\"]",
            "in increasing order",
        ),
        (
            "replicas = 2\ncoordinator = \"replica-2\"",
            "would have nothing to do",
        ),
        (
            "replicas = 1\ninitial = { a.b = 1 }",
            "quote a key that contains a dot",
        ),
        (change, "cannot change its isolation"),
        (
            &BANK.replace("count = 3", "count = 1"),
            "uses `{key2}`, but `keys.count` is 1",
        ),
        (
            &BANK.replace("sum", "total"),
            "has `total` where it needs get",
        ),
    ] {
        assert_contains(&bench(rest).refuses("run t.toml"), &["t.toml:", problem]);
    }
}

#[test]
fn unused_settings_get_a_warning() {
    let output = bench(&format!("commit_wait = false\n{WRITE_SKEW}")).seedbed("run t.toml");
    let text = [output.stdout, output.stderr].concat();
    assert_contains(
        &String::from_utf8_lossy(&text),
        &["`commit_wait` has no effect, because there are no `splits`"],
    );
}
