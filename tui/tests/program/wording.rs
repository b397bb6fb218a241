//! Tests that reports do not mislead about fixed anomalies, outages, roles or generated values.

use serde_json::json;

use crate::bench::{Bench, text};

/// Asserts that the output contains each phrase, ignoring line breaks.
#[track_caller]
pub(crate) fn says(output: &str, phrases: &[&str]) {
    let joined = output.split_whitespace().collect::<Vec<_>>().join(" ");
    for phrase in phrases {
        assert!(joined.contains(phrase), "{phrase}\n{output}");
    }
}

/// Runs `rpc/retry-storm` with `options`, and returns the report. A small run has much less
/// load, a slower database, and no suggestions for the explanation to try.
fn retry_storm(options: &str) -> String {
    let bench = Bench::new();
    let slower = [
        "load.visitor.rate_per_second=14",
        "load.visitor.clients=50",
        "services.database.workers=1",
        "services.database.work=50ms",
        "suggestion=",
    ];
    let scenario = bench.lighter("rpc/retry-storm", &slower);
    bench.prints(&format!("run {scenario} --details {options}"))
}

#[test]
fn a_cured_file_says_that_its_expectation_is_out_of_date() {
    let bench = Bench::new();
    says(
        &bench.prints("run ddia/5-3"),
        &["The file expects this anomaly"],
    );
    let cured = bench.prints("show ddia/5-3 --set routing=leader");
    bench.put("my.toml", &cured);
    let report = text(&bench.ends("run my.toml", 1).stdout);
    says(
        &report,
        &[
            "read-your-writes holds, but the file expects a violation",
            "set verdict = \"holds\"",
        ],
    );
    assert!(report.starts_with("OK "), "{report}");
    says(
        &text(&bench.ends("sweep my.toml --seeds 1..4 --details", 1).stdout),
        &["the guarantee held in 3"],
    );
    bench.put("my.toml", &cured.replace("\"violated\"", "\"holds\""));
    bench.prints("run my.toml");
}

#[test]
fn run_with_settings_says_what_they_cured_or_broke() {
    let bench = Bench::new();
    let command = [
        "run",
        "ddia/5-3",
        "--set",
        "routing=leader",
        "--set",
        "title=\"it's cured\"",
    ];
    for flag in ["--details", "--check-determinism"] {
        says(
            &bench.prints(&[&command[..], &[flag]].concat()),
            &[
                "cured read-your-writes-in-real-time, read-your-writes",
                "OK No check found a violation",
                r#"seedbed explore ddia/5-3 --seed 1 --set routing=leader --set 'title="it'\''s cured"'"#,
            ],
        );
    }
    says(
        &bench.prints("run ddia/5-3 --set cluster.engine=lsm"),
        &["not cured read-your-writes", "cured no violation"],
    );

    let cured = bench.prints("show ddia/5-3 --set routing=leader");
    bench.put("my.toml", &cured.replace("\"violated\"", "\"holds\""));
    let breaks = ["run", "my.toml", "--set", "routing=any-follower"];
    says(
        &text(&bench.ends(&breaks, 1).stdout),
        &["BROKE read-your-writes", "NOT MET read-your-writes holds"],
    );
    let (answer, status) = bench.answer(&breaks);
    assert_eq!(
        (status, &answer["cured"], &answer["broken"][1]),
        (1, &json!([]), &json!("read-your-writes"))
    );
    assert_eq!(
        answer["digest"],
        bench.answer(&["run", "ddia/5-3"]).0["digest"]
    );
}

#[test]
fn a_change_that_drops_work_is_not_called_a_cure() {
    let bench = Bench::new();
    bench.put("poison.toml", r#"schema = 1
title = "Every message fails"
duration = "2s"
load = [{ name = "v", kind = "open", rate_per_second = 15, clients = 2, statements = ["shop.order o-{number}"] }]
expect = [{ check = "no-stuck-consumer", verdict = "violated" }]
[cluster]
protocol = "services"
services.shop.handlers.order = ["publish q"]
services.bill.handlers.b = ["if v1: fail"]
brokers.q.kind = "log"
consumers.c = { topic = "q", handler = "bill.b" }
"#);
    let command = [
        "run",
        "poison.toml",
        "--set",
        "consumers.c.max_deliveries=1",
    ];
    let report = bench.reports(&command, 3);
    says(&report, &["no cure no-stuck-consumer", "drops work"]);
    assert!(!report.contains("cured"), "{report}");
    assert_eq!(bench.answer(&command).0["drops_work"], true);
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_longer_run_is_not_charged_for_its_length() {
    let report = retry_storm("--set duration=35s");
    says(
        &report,
        &[
            "not cured recovery",
            "differ in `duration`",
            "a guarantee is violated, but the file expects",
        ],
    );
    assert!(!report.contains(" cost "), "{report}");
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn another_duration_alone_drops_no_work() {
    let bench = Bench::new();
    let scenario = r#"schema = 1
title = "Every order ends as a dead letter"
duration = "1s"
load = [{ name = "v", kind = "open", rate_per_second = 40, clients = 20, statements = ["shop.order o-{number}"] }]
FAULT
[cluster]
protocol = "services"
client_timeout = "200ms"
services.shop.handlers.order = ["publish q"]
services.bill.handlers.b = ["fail"]
brokers.q.kind = "log"
consumers.c = { topic = "q", handler = "bill.b", max_deliveries = 1 }
"#;
    let pause = r#"fault = [{ at = "500ms", kind = "pause", node = "shop-1" }]"#;
    for fault in ["", pause] {
        bench.put("shop.toml", &scenario.replace("FAULT", fault));
        let longer = seedbed_test_size::size("duration=1500ms", "duration=4s");
        for duration in ["duration=700ms", longer] {
            let answer = bench.answer(&["run", "shop.toml", "--set", duration]).0;
            assert_eq!(answer["settings"][0], duration);
            assert_eq!(answer.get("drops_work"), None, "{fault} {duration}");
        }
    }
}

#[test]
fn a_longer_run_that_fails_in_the_added_time_is_not_called_a_cure() {
    let bench = Bench::new();
    bench.put("shop.toml", r#"schema = 1
title = "Every message fails"
duration = "2s"
load = [{ name = "v", kind = "open", rate_per_second = 15, clients = 100, statements = ["shop.order o-{number}"] }]
expect = [{ check = "no-stuck-consumer", verdict = "violated" }]
[cluster]
protocol = "services"
client_timeout = "10s"
services.shop = { workers = 1, queue = 25, handlers.order = ["compute", "publish q"] }
services.bill.handlers = { broken = ["fail"], repaired = ["compute"] }
brokers.q.kind = "log"
consumers.c = { topic = "q", handler = "bill.broken" }
"#);
    let repair = "run shop.toml --set consumers.c.handler=bill.repaired --set duration=20s";
    says(&bench.prints(repair), &["cured no-stuck-consumer"]);

    // The queue overflows only after the first two seconds.
    let slower = format!("{repair} --set services.shop.work=130ms");
    let report = bench.reports(&slower, 3);
    says(
        &report,
        &["unproven no-stuck-consumer", "in the added time"],
    );
    assert!(!report.contains("cured"), "{report}");
    let answer = bench.answer(&Vec::from_iter(slower.split(' '))).0;
    assert_eq!(answer["has_later_failures"], true);
}

#[test]
fn a_run_that_ends_before_the_violation_is_not_called_a_cure() {
    let bench = Bench::new();
    bench.put("late.toml", r#"schema = 1
title = "A follower is cut off late in the run"
duration = "2s"
load = [{ name = "v", kind = "open", rate_per_second = 20, clients = 1, reads_percent = 50, keys = { count = 1 } }]
fault = [{ kind = "cut", from = "leader", to = "follower-1", at = "1s" }]
expect = [{ check = "read-your-writes", verdict = "violated" }]
cluster = { protocol = "single-leader", replicas = 2, routing = "any-follower" }
"#);
    let command = ["run", "late.toml", "--set", "duration=1001ms"];
    let report = bench.prints(&command);
    says(
        &report,
        &["unproven read-your-writes", "the run is shorter"],
    );
    assert!(
        !report.contains("cured") && !report.contains("gained"),
        "{report}"
    );
    assert_eq!(bench.answer(&command).0["is_shorter"], true);
}

#[test]
fn an_immediate_recovery_has_a_recovery_time() {
    // Under the full load, the requests that have not expired delay others for seconds.
    let report = retry_storm(
        "--set services.database.drop_expired=true --set load.visitor.rate_per_second=14",
    );
    says(&report, &["recovery-time 0 ns"]);
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_queue_above_its_limit_is_explained() {
    let report = retry_storm("--set services.database.queue=100");
    says(&report, &["so it can exceed `queue`"]);
    assert!(!retry_storm("").contains("exceed"));
}

#[test]
fn a_bound_that_describes_the_anomaly_does_not_fail_its_cure() {
    let report = Bench::new().prints("run failover/parked-writes --set acknowledgement=majority");
    says(
        &report,
        &[
            "cured durability",
            "OK No check found a violation",
            "Differs failover-writes-lost is 2; it is 0",
        ],
    );
}

#[test]
fn a_bad_setting_is_refused_before_anything_is_written() {
    let bench = Bench::new();
    for (setting, hint) in [
        ("routing=leeder", "leader"),
        ("ruoting=leader", "routing"),
        ("routing", "="),
    ] {
        says(
            &bench.refuses(&["run", "ddia/5-3", "--history", "h.jsonl", "--set", setting]),
            &[hint],
        );
    }
    assert!(bench.files().is_empty());
}

#[test]
fn reports_of_one_run_agree_on_both_kinds_of_outage() {
    let bench = Bench::new();
    let clients = "client outages (clients tried and none was served): none";
    says(
        &bench.prints("run failover/stale-standby --details"),
        &[
            "outage 2.069 s without a leader",
            "acknowledge writes): one, 2.069 s",
            clients,
        ],
    );
    says(
        &bench.prints("sweep failover/stale-standby --seeds 1..2 --details"),
        &["acknowledge writes): up to 2.069 s", clients],
    );
    says(
        &bench.prints("run failover/parked-writes --details"),
        &["lost 2 acknowledged", "lost 2 of 4"],
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn stories_give_the_role_of_the_moment_and_files_keep_the_names() {
    let bench = Bench::new();
    // Use a key and a value that look like the replica's name.
    let scenario = bench
        .prints("show failover/split-brain")
        .replace("\"price\"", "\"leader\"")
        .replace("\"11\"", "\"x at leader y\"");
    bench.put("my.toml", &scenario);
    let report = bench.prints("run my.toml --trace t.jsonl --history h.jsonl --details");
    assert_eq!(report, bench.prints("run my.toml --details"));
    says(
        &report,
        &[
            "follower-1 (now the leader) acknowledges",
            "writes leader = \"x at leader y\"; leader (deposed) acknowledges",
            "leader (now a follower) discards 1 log entry",
            "follower-1 (now the leader) takes over from leader (deposed)",
        ],
    );
    assert!(!report.contains("before the outage"), "{report}");
    for file in ["t.jsonl", "h.jsonl"] {
        assert!(!bench.get(file).contains("(now ") && !bench.get(file).contains("(deposed"));
    }
    says(
        &bench.prints("draw my.toml --from 790ms --to 820ms"),
        &["to follower-1 (now the leader)"],
    );
    says(
        &bench.prints("run failover/lost-writes"),
        &["; leader acknowledges"],
    );
}

#[test]
fn values_are_shown_without_padding_but_never_look_equal() {
    let bench = Bench::of(&["check"]);
    let long = "x".repeat(40);
    for (old, new, shown) in [
        ("shop-1........", "shop-2........", "\"shop-1\""),
        ("wait...", "wait", "\"wait...\""),
        ("order-17...", "order-17", "\"order-17...\""),
        ("shop-1........", "shop-1......", "\"shop-1\" (14 bytes, #"),
        ("shop-1........", "shop-1", "\"shop-1\" (14 bytes, #"),
        (&format!("{long}a"), &format!("{long}b"), "\"…xxxxxxxxxxa\""),
    ] {
        let events = [("write", old), ("write", new), ("read", old)].map(|(f, value)| {
            ["invoke", "ok"]
                .map(|kind| {
                    format!(
                        "{}\n",
                        json!({"process": 0, "type": kind, "f": f, "key": "k", "value": value})
                    )
                })
                .concat()
        });
        bench.put("h.jsonl", &events.concat());
        for guarantee in ["linearizable", "read-your-writes-in-real-time", "cc"] {
            let report = text(&bench.ends(&["h.jsonl", "--guarantee", guarantee], 1).stdout);
            says(&report, &[&format!("gets {shown}")]);
            assert!(
                old.len() > 28 || report.contains('#') == shown.contains('#'),
                "{report}"
            );
        }
    }
}

#[test]
fn a_setting_without_effect_gets_a_warning_and_the_scenario_runs() {
    let bench = Bench::new();
    let warning = "`rewound` has no effect, because the leader never changes";
    says(&bench.prints("run ddia/5-3 --set rewound=park"), &[warning]);
    bench.put("my.toml", &bench.prints("show ddia/5-3 --set rewound=park"));
    says(&bench.prints("run my.toml"), &[warning]);
    let report: serde_json::Value =
        serde_json::from_str(&bench.prints("run my.toml --format json")).unwrap();
    says(report["warnings"][0].as_str().unwrap(), &[warning]);
}
