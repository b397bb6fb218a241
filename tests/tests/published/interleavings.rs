//! Replays interleavings that were recorded on PostgreSQL and MariaDB, and compares each step's
//! result and how long it waited.
//!
//! The data permits three differences, and the simulator needs one: SSI may abort at a later step.

use bytes::Bytes;
use seedbed_sim::{Instant, RequestId, Span};
use seedbed_tests::scripted::Cluster;
use seedbed_transactions::{Cause, Command, Isolation, Note, Row, Settings};
use serde_json::{Value, json};

/// Each recorded setting, with the isolation that imitates it.
const LEVELS: [(&str, Isolation); 8] = [
    ("postgres/read-committed", Isolation::ReadCommitted),
    ("postgres/repeatable-read", Isolation::Snapshot),
    ("postgres/serializable", Isolation::SerializableSnapshot),
    ("mariadb/read-uncommitted", Isolation::ReadUncommitted),
    ("mariadb/read-committed", Isolation::ReadCommitted),
    ("mariadb/repeatable-read", Isolation::RepeatableRead),
    (
        "mariadb/repeatable-read+snapshot",
        Isolation::RepeatableReadChecked,
    ),
    ("mariadb/serializable", Isolation::TwoPhaseLocking),
];

/// The time between steps. A step that does not wait takes a few milliseconds.
const STEP_MS: u64 = 100;

#[test]
#[ignore = "needs SEEDBED_DATA"]
fn every_step_does_what_postgresql_and_mariadb_did() {
    let data: Value =
        serde_json::from_str(&super::read("transactions/interleavings.json")).unwrap();
    let cases = list(&data["cases"]);
    assert_eq!(cases.len(), 22);
    let mut later_aborts = Vec::new();
    for case in cases {
        assert_eq!(case["runs"].as_object().unwrap().len(), LEVELS.len());
        for (level, isolation) in LEVELS {
            let (name, steps) = (case["name"].as_str().unwrap(), list(&case["steps"]));
            let (mut expected, actual) = (case["runs"][level].clone(), replay(case, isolation));
            if expected != actual && isolation == Isolation::SerializableSnapshot {
                postpone_abort(steps, expected["results"].as_array_mut().unwrap());
                later_aborts.push(name);
            }
            assert_eq!(actual, expected, "{name} at {level}");
        }
    }
    assert_eq!(later_aborts, ["read-only-anomaly"]);
}

/// Moves an abort from a statement to the commit that follows it.
fn postpone_abort(steps: &[Value], results: &mut [Value]) {
    let abort = results
        .iter()
        .position(|it| it["outcome"] == "aborted")
        .unwrap();
    assert_eq!(
        steps[abort + 1],
        json!({"client": steps[abort]["client"], "op": "commit"})
    );
    results[abort + 1] = std::mem::replace(&mut results[abort], json!({"outcome": "ok"}));
}

/// Runs a case, and describes the run in the format of the data.
fn replay(case: &Value, isolation: Isolation) -> Value {
    let bytes = |number: &Value| Bytes::from(number.to_string());
    let mut settings = Settings {
        isolation,
        initial: list(&case["initial"])
            .iter()
            .map(|it| (bytes(&it[0]), bytes(&it[1])))
            .collect(),
        ..Settings::default()
    };
    (settings.lock_timeout, settings.client_timeout) = (Span::from_secs(9), Span::from_secs(9));
    let mut cluster = Cluster::new(settings, 3);
    let (start, steps) = (cluster.world.now(), list(&case["steps"]));
    let mut transactions = Vec::new();
    for (index, client) in (0..).zip(["A", "B", "C"]) {
        let own: Vec<usize> = (0..steps.len())
            .filter(|&it| steps[it]["client"] == client)
            .collect();
        let text = own
            .iter()
            .map(|&it| format!("at {}ms; {}", it as u64 * STEP_MS, statement(&steps[it])));
        if !own.is_empty() {
            transactions.push((
                client,
                cluster.submit(index, &Vec::from_iter(text).join("; ")),
                own,
            ));
        }
    }
    cluster.run_for(5_000);
    let mut results = vec![json!({"outcome": "ok"}); steps.len()];
    let mut committed = Vec::new();
    for (client, request, own) in transactions {
        // The first step is `begin`, which always succeeds.
        let (mut previous, mut completions) =
            (0, completions(&cluster, request, start).into_iter());
        for &step in &own[1..] {
            let (until, mut result) = completions
                .next()
                .unwrap_or((previous, json!({"outcome": "skipped"})));
            if until > step {
                result[if previous > step { "queued" } else { "blocked" }] = json!(true);
                result["until"] = json!(until);
            }
            if steps[step]["op"] == "commit" && result["outcome"] == "ok" {
                committed.push(client);
            }
            (previous, results[step]) = (until, result);
        }
    }
    let rows = cluster.partitions().flat_map(|it| it.versions().latest());
    json!({"results": results, "committed": committed, "final": pairs(rows.map(|it| &it.row))})
}

/// Translates a step. A transaction begins and commits implicitly.
fn statement(step: &Value) -> String {
    let key = &step["key"];
    match step["op"].as_str().unwrap() {
        "begin" | "commit" => String::new(),
        "abort" => "abort".to_owned(),
        "get" => format!("get {key}"),
        "get-for-update" => format!("get {key} for update"),
        "scan" => format!("scan {}..{}", step["from"], step["to"]),
        "put" => format!("put {key} {}", step["value"]),
        "add" => format!("add {key} {}", step["amount"]),
        other => panic!("unknown step {other}"),
    }
}

/// Returns the result of each statement of a transaction, with the step during which it arrived.
fn completions(cluster: &Cluster, request: RequestId, start: Instant) -> Vec<(usize, Value)> {
    let completion = |(at, note): &(Instant, Note)| {
        let result = match note {
            Note::Executed {
                id,
                command,
                rows,
                result,
                ..
            } if id.request == request => match command {
                Command::Read { .. } if command.to_string().starts_with("scan") => {
                    json!({"outcome": "ok", "rows": pairs(rows.iter())})
                }
                Command::Read { .. } => {
                    json!({"outcome": "ok", "value": result.as_ref().map(number)})
                }
                _ => json!({"outcome": "ok"}),
            },
            Note::Ended { id, outcome } if id.request == request => match outcome.unwrap() {
                Ok(_) | Err(Cause::Requested) => json!({"outcome": "ok"}),
                Err(Cause::Deadlock) => json!({"outcome": "aborted", "reason": "deadlock"}),
                Err(Cause::WriteConflict | Cause::Serialization) => {
                    json!({"outcome": "aborted", "reason": "serialization-failure"})
                }
                Err(other) => panic!("{other:?}"),
            },
            _ => return None,
        };
        let step = at.since(start).as_nanos() / Span::from_millis(STEP_MS).as_nanos();
        Some((step as usize, result))
    };
    cluster.log.notes.iter().filter_map(completion).collect()
}

fn pairs<'a>(rows: impl Iterator<Item = &'a Row>) -> Vec<[i64; 2]> {
    rows.filter_map(|row| Some([&row.key, row.value.as_ref()?].map(number)))
        .collect()
}

fn number(bytes: &Bytes) -> i64 {
    String::from_utf8_lossy(bytes).parse().unwrap()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}
