//! Tests that no command presents a guarantee that was not checked as one that holds, or a design
//! that does less as a better one.

use seedbed_test_size::size;
use serde_json::{Value, json};

use crate::bench::{Bench, text};
use crate::wording::says;

/// One client writes and another reads, and the only synchronous follower is down for half a second.
const SYNCHRONOUS: &str = r#"
schema = 1
title = "A synchronous follower"
duration = "1s"
load = [
  { name = "w", kind = "closed", clients = 1, think = "20ms", reads_percent = 0 },
  { name = "r", kind = "closed", clients = 1, think = "17ms", reads_percent = 100 },
]
fault = [{ kind = "crash", node = "follower-1", at = "200ms", until = "700ms" }]
expect = [{ check = "monotonic-reads-in-real-time", verdict = "holds" }]

[cluster]
protocol = "single-leader"
replicas = 3
acknowledgement = { wait = "first", count = 1, of = ["follower-1"] }
"#;

/// The broker restarts while its consumer is down.
const BROKER: &str = r#"
schema = 1
title = "A broker"
duration = "1s"
load = [{ name = "u", kind = "open", rate_per_second = 50, statements = ["api.put k{number}"] }]
fault = [
  { kind = "crash", node = "w-1", at = "0s", until = "800ms" },
  { kind = "crash", node = "q", at = "600ms", until = "610ms" },
]

[cluster]
protocol = "services"
stores.db = {}
brokers.q = {}
consumers.g = { topic = "q", handler = "w" }
services.api.handlers.put = ["publish q"]
services.w.handlers.run = ["effect mail in db"]
"#;

const WITHOUT_READS: &str = "--set load.r.reads_percent=0";

fn bench(scenario: &str) -> Bench {
    let bench = Bench::new();
    bench.put("s.toml", scenario);
    bench
}

fn answer(bench: &Bench, arguments: &str) -> (Value, i32) {
    bench.answer(&Vec::from_iter(arguments.split_whitespace()))
}

/// Returns a history in which two nodes take turns to acknowledge 20 writes of different keys.
fn writes() -> String {
    let lines = (0..20_u64).flat_map(|it| {
        let (process, time) = (it % 2, it * 10_000_000);
        [
            json!({"process": process, "type": "invoke", "f": "write", "key": format!("k{it}"), "value": it, "time": time}),
            json!({"process": process, "type": "ok", "node": format!("n{process}"), "time": time + 1_000_000}),
        ]
    });
    Vec::from_iter(lines.map(|it| it.to_string())).join("\n")
}

#[test]
fn a_run_gives_the_evidence_for_a_guarantee_or_says_that_it_has_none() {
    let bench = bench(SYNCHRONOUS);
    let check = "monotonic-reads-in-real-time";
    let outcome = |report: &Value| {
        let mut verdicts = report["verdicts"].as_array().expect("a list").iter();
        verdicts.find(|it| it["check"] == check).expect(check)["outcome"].clone()
    };
    let (report, _) = answer(&bench, "run s.toml");
    assert_eq!(outcome(&report), "holds");
    let evidence = report["evidence"][check].as_str().expect("evidence");
    assert!(evidence.ends_with(" reads"), "{evidence}");
    assert_eq!(report["checks"]["not_checked"], 0);

    bench.put(
        "s.toml",
        &bench.prints(&format!("show s.toml {WITHOUT_READS}")),
    );
    let (report, status) = answer(&bench, "run s.toml");
    assert_eq!((outcome(&report), status), (json!("not-checked"), 3));
    assert_eq!(report["evidence"][check], Value::Null);
    says(
        &text(&bench.ends("run s.toml --details", 3).stdout),
        &[
            "UNDECIDED The file expects that monotonic-reads-in-real-time holds, but",
            "monotonic-reads-in-real-time not checked: no read returned a value",
            "UNTESTED monotonic-reads-in-real-time holds",
        ],
    );
    says(
        &bench.prints("explore s.toml --plain"),
        &["No anomalies, but"],
    );
}

#[test]
fn a_refused_write_tests_durability_but_no_guarantee_about_reads() {
    let status = |check: &str| {
        let scenario = format!(
            r#"schema = 1
title = "A refused write"
duration = "1s"
cluster = {{ protocol = "single-leader", replicas = 2 }}
client = [{{ name = "ann" }}]
step = [{{ at = "20ms", client = "ann", do = "put", key = "k", value = "v" }}]
fault = [{{ kind = "crash", node = "leader", at = "10ms", until = "1s" }}]
expect = [{{ check = "{check}", verdict = "holds" }}]
"#
        );
        answer(&bench(&scenario), "run s.toml").1
    };
    assert_eq!(
        ["durability", "read-your-writes-in-real-time"].map(status),
        [0, 3]
    );
}

#[test]
fn a_sweep_names_what_it_did_not_check_and_shows_outages_of_writes() {
    let bench = bench(SYNCHRONOUS);
    let output = text(
        &bench
            .ends(
                &format!("sweep s.toml --seeds 1..3 --details {WITHOUT_READS}"),
                3,
            )
            .stdout,
    );

    assert!(output.starts_with("UNDECIDED"), "{output}");
    says(
        &output,
        &["at seed 1, no read returned a value", "NOT MET in 2 of 2"],
    );

    let (summary, _) = answer(&bench, "sweep s.toml --seeds 1..3");
    let longest_ms = |measure: &str| {
        let mut rows = summary["spreads"].as_array().expect("a list").iter();
        let row = rows.find(|it| it["measure"] == measure).expect(measure);
        row["max"].as_u64().expect("a number") / 1_000_000
    };
    assert!(longest_ms("longest write outage") > 450);
    assert!(longest_ms("longest outage") < 50);
    assert_eq!(longest_ms("longest read outage"), 0);
}

#[test]
fn the_settings_of_a_sweep_are_stored_and_never_mixed() {
    let bench = bench(SYNCHRONOUS);
    let sweep = |rest: &str| format!("sweep s.toml --seeds 1..5 {rest}");
    let set = "--set acknowledgement=majority";
    let whole = bench.prints(&sweep(set));
    assert_ne!(whole, bench.prints(&sweep("")));
    bench.prints(&sweep(&format!("{set} --shard 1/2 --out 1.jsonl")));
    bench.prints(&sweep(&format!("{set} --shard 2/2 --out 2.jsonl")));
    assert_eq!(bench.prints("merge 1.jsonl 2.jsonl"), whole);

    bench.prints(&sweep("--shard 2/2 --out plain.jsonl"));
    let mixed = bench.refuses("merge 1.jsonl plain.jsonl");
    says(&mixed, &["plain.jsonl:1: this is a sweep with no --set"]);
    let resumed = bench.refuses(&sweep("--shard 1/2 --out 1.jsonl --resume"));
    says(&resumed, &[set]);
}

#[test]
fn a_broker_that_loses_messages_is_not_better_for_handling_fewer() {
    let bench = bench(BROKER);
    let compare = "compare s.toml --set brokers.q.durable=true,false --seeds 1..9";
    let (comparison, _) = answer(&bench, compare);
    let measures = comparison["measures"].as_array().expect("a list");
    for title in ["effects", "handled requests"] {
        let measure = measures
            .iter()
            .find(|it| it["title"] == title)
            .expect(title);
        let difference = &measure["designs"][1]["difference"];
        assert!(difference["high"].as_f64() < Some(0.0), "{measure}");
        assert_eq!(measure["direction"], Value::Null);
        assert_eq!(difference["finding"], "open");
    }
    let caveat = &comparison["caveats"][0];
    assert_eq!(caveat["design"], "B");
    assert_eq!(
        caveat["violates"],
        json!(["no-lost-effect", "no-lost-message"])
    );
    let output = bench.prints(compare);
    says(&output, &["* caveat: compared with A, B violates"]);
    assert!(!output.contains("B  better: "), "{output}");
}

#[test]
fn hedges_excuse_only_as_many_handled_requests_as_they_add() {
    let duration = size("500ms", "2s");
    let hedged =
        format!("show load/hedging --set services.index.hedge=10ms --set duration={duration}");
    let bench = bench(&Bench::new().prints(&hedged));
    let caveats = |change| {
        let arguments = ["compare", "s.toml", "--seeds", "1..7", "--set", change];
        bench.answer(&arguments).0["caveats"].clone()
    };
    assert_eq!(caveats("services.index.hedge=10ms,2s"), json!([]));
    let found = caveats("services.search.handlers.query=['call index x100'],['call index x10']");
    assert_eq!(found[0]["design"], "B");
    assert_eq!(found[0]["less_work"], json!(["handled requests"]));
}

#[test]
fn repeats_excuse_only_as_many_effects_as_they_add() {
    let (answer, _) = Bench::new().answer(&[
        "compare",
        "rpc/charged-twice",
        "--seeds=1..7",
        "--set=services.payments.handlers.charge=\
         ['effect charge in ledger','effect receipt in ledger'],['effect charge in ledger']",
        "--set=stores.ledger.idempotency_keys=1ms,24h",
    ]);
    let less_work = |design| {
        let mut caveats = answer["caveats"].as_array().unwrap().iter();
        Some(&caveats.find(|it| it["design"] == design)?["less_work"])
    };
    // Neither B nor D repeats an effect, but D also sends no receipt.
    assert_eq!(less_work("B"), None);
    assert_eq!(less_work("D"), Some(&json!(["effects"])));
}

#[test]
fn retries_do_not_make_up_for_skipped_calls() {
    let (answer, _) = Bench::new().answer(&[
        "compare",
        "rpc/charged-twice",
        "--seeds=1..7",
        "--set=step+={at='500ms',client='alice',do='execute',statement='shop.checkout order-2'}",
        "--set=services.payments.handlers.charge=['compute 5ms']",
        "--set=services.shop.handlers.checkout=\
         ['call payments','call payments x6'],['call payments']",
        "--set=services.payments.retries=0,1",
    ]);
    // A handles ten requests and fails half of its checkouts. D handles five, and one is a retry.
    let mut caveats = answer["caveats"].as_array().unwrap().iter();
    let caveat = caveats.find(|it| it["design"] == "D").expect("a caveat");
    assert_eq!(caveat["less_work"], json!(["handled requests"]));
}

#[test]
fn a_comparison_repeats_a_warning_of_all_its_runs() {
    let idle = "fault+={kind='crash-after-send',node='leader',at='0s',until='900ms',number=99999}";
    let bench = bench(SYNCHRONOUS);
    bench.put("s.toml", &bench.prints(&["show", "s.toml", "--set", idle]));
    let output = bench.prints("compare s.toml --set replicas=3,4 --seeds 1..3");
    says(&output, &["its trigger never fired"]);
}

#[test]
fn a_check_counts_losses_and_does_not_pass_guarantees_about_absent_reads() {
    let bench = Bench::of(&["check"]);
    bench.put("h.jsonl", &writes());
    let kept = Value::from_iter((0..20).step_by(4).map(|it| (format!("k{it}"), it)));
    let replicas = [json!({"name": "n0", "contents": kept})];
    bench.put(
        "final.json",
        &json!({"schema": 1, "replicas": replicas}).to_string(),
    );
    let arguments = "h.jsonl --final final.json --guarantee durability,no-split-brain";
    says(
        &text(&bench.ends(arguments, 1).stdout),
        &[
            "Untested no-split-brain",
            "lost 15 of 20 acknowledged updates",
            "write: p50 1.000 ms",
        ],
    );
    let strict = bench.ends("h.jsonl --guarantee no-split-brain --strict", 3);
    assert!(text(&strict.stdout).starts_with("UNDECIDED no read returned a value"));
    let (result, status) = answer(&bench, "h.jsonl --guarantee no-split-brain");
    assert_eq!(
        (&result["untested"], status),
        (&json!("no read returned a value"), 3)
    );
}

#[test]
fn the_faults_of_an_exported_history_give_recovery_a_verdict() {
    let bench = bench(&SYNCHRONOUS.replace("[cluster]", "[cluster]\nclient_timeout = '50ms'"));
    bench.prints("run s.toml --history h.jsonl");
    let history = bench.get("h.jsonl");
    assert_eq!(history.matches(r#""process":"nemesis""#).count(), 2);
    let check = "check h.jsonl --guarantee availability --term recovery=250ms";
    bench.ends(check, 0);
    // If the fault is said to end when it begins, the failed writes come after the time to recover.
    let lines = Vec::from_iter(history.lines().filter(|it| !it.contains("stop-fault")));
    bench.put("h.jsonl", &lines.join("\n").replace("start-fault", "blip"));
    bench.ends(check, 1);
}

#[test]
fn a_compressed_history_is_refused_by_its_format() {
    let bench = Bench::new();
    std::fs::write(bench.path("h.edn.gz"), b"\x1f\x8b\x08\0\0\0\0\0\0\x03").expect("a file");
    says(
        &bench.refuses("check h.edn.gz"),
        &["compressed with gzip", "gzip -dc"],
    );
}

#[test]
fn a_bank_blames_the_read_that_differs_from_the_others_or_from_its_total() {
    let bench = Bench::of(&["check"]);
    let transfer = "{:process 0 :type :invoke :f :transfer :value {:from 0 :to 1 :amount 1}}\n\
        {:process 0 :type :ok :f :transfer :value {:from 0 :to 1 :amount 1}}\n";
    let reads = [4, 5, 5].map(|it| {
        format!(
            "{{:process 1 :type :invoke :f :read}}\n\
             {{:process 1 :type :ok :f :read :value {{0 {it}, 1 5}}}}\n"
        )
    });
    bench.put("bank.edn", &format!("{transfer}{}", reads.concat()));
    for (option, total, wrong_reads) in [("", 10, 1), ("--total 9", 9, 2)] {
        let (result, status) = answer(&bench, &format!("bank.edn {option}"));
        assert_eq!((&result["total"], status), (&json!(total), 1));
        assert_eq!(result["anomalies"][0]["count"], wrong_reads);
    }
}

#[test]
fn neither_an_abort_nor_the_pause_of_a_served_client_is_an_outage() {
    let cut = "fault=[{kind='cut',between=['w-1','leader'],at='200ms',until='800ms'}]";
    let bench = bench(SYNCHRONOUS);
    let settings = format!("{WITHOUT_READS} --set {cut} --set client_timeout=100ms");
    for arguments in [&format!("run s.toml {settings}"), "run ddia/7-10"] {
        let (report, _) = answer(&bench, arguments);
        let operations = &report["operations"];
        assert!(
            operations["failed"] != 0 || operations["unknown"] != 0,
            "{operations}"
        );
        assert_eq!(report["availability"]["outages"], 0, "{arguments}");
    }
}

#[test]
fn a_lost_disk_is_not_explained_as_weak_isolation() {
    let bench = bench(
        r#"
        schema = 1
        title = "A lost disk"
        duration = "1s"
        client = [{ name = "a" }]
        step = [
          { at = "10ms", client = "a", do = "execute", statement = "add n 100" },
          { at = "800ms", client = "a", do = "execute", statement = "add n 1" },
        ]
        fault = [{ kind = "replace", node = "replica-1", at = "300ms", until = "400ms" }]
        cluster = { protocol = "transactions", replicas = 1 }
        "#,
    );
    let cause = answer(&bench, "run s.toml").0["cause"].to_string();
    says(
        &cause,
        &["with an empty disk. Without that fault, a rerun shows"],
    );
    assert!(!cause.contains("With isolation"), "{cause}");
}

#[test]
fn a_rerun_confirms_that_a_rollout_caused_an_outage() {
    let bench = Bench::new();
    let scenario = bench.lighter("upgrade/bad-config", &["load.1.rate_per_second=8"]);
    let (report, _) = answer(&bench, &format!("run {scenario}"));
    let cause = report["cause"].to_string();
    says(&cause, &["Without the rollout of web at 2 s, a rerun"]);
}

#[test]
fn a_comparison_keeps_the_fraction_of_a_rate() {
    let bench = bench(BROKER);
    let compare = "compare s.toml --set duration=2s,4s --seeds 1..2";
    let (comparison, _) = answer(&bench, compare);
    let mut measures = comparison["measures"].as_array().expect("a list").iter();
    let goodput = measures.find(|it| it["title"] == "goodput").expect("a row");
    let rate = goodput["designs"][0]["mean"].as_f64().expect("a number");
    let (run, _) = answer(&bench, "run s.toml --set duration=2s");
    assert!(rate.fract() > 0.0, "{goodput}");
    assert_eq!(run["measures"]["goodput"].as_f64(), Some(rate.floor()));
}

#[test]
fn a_sweep_passes_if_each_of_its_runs_does() {
    // The script expects its requests to be refused, so its undecided outcome is no failure.
    let bench = Bench::new();
    bench.ends("run quorum/unavailable", 0);
    bench.ends("sweep quorum/unavailable --seeds 1..3 --out it.jsonl", 0);
    bench.ends("merge it.jsonl", 0);
}
