//! `seedbed test`, and the other commands on the runs that it saves. The node is a shell script.

#![cfg(unix)]

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::Value;

use crate::bench::{Bench, text};

/// A node for `unique-ids` that counts, and puts its name in front if it has an argument.
const NODE: &str = r#"#!/bin/sh
count=0
while read -r line; do
    src=${line#*'"src":"'} me=${line#*'"dest":"'} kind=${line#*'"type":"'} id=${line#*'"msg_id":'}
    src=${src%%\"*} me=${me%%\"*} kind=${kind%%\"*} id=${id%%[,\}]*} count=$((count + 1))
    printf 'got %s \033[2J\n' "$kind" >&2
    printf '{"src":"%s","dest":"%s","body":{"type":"%s_ok","in_reply_to":%s,"id":"%s"}}\n' \
        "$me" "$src" "$kind" "$id" "${1:+$me-}$count"
done
"#;

const TEST: &str = "test -w unique-ids --bin ./node.sh --node-count 2 --time-limit 0.3 --rate 50";
const SAVED: &str = "store/latest/scenario.toml";

fn bench() -> Bench {
    let bench = Bench::new();
    bench.put("node.sh", NODE);
    fs::set_permissions(bench.path("node.sh"), fs::Permissions::from_mode(0o755)).unwrap();
    bench
}

fn json(bench: &Bench, command: &str, status: i32) -> Value {
    let output = bench.ends(&*format!("{command} --format json"), status);
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn a_recorded_run_is_saved_and_replayed_without_the_program() {
    let bench = bench();
    let result = json(&bench, &format!("{TEST} --tier recorded"), 1);
    assert_eq!(result["saved"], "store/unique-ids/1");
    assert_eq!(
        (&result["tier"], &result["repeatable"]),
        (&"recorded".into(), &false.into())
    );
    let saved: Value = serde_json::from_str(&bench.get("store/latest/results.json")).unwrap();
    assert_eq!((&saved, &saved["valid"]), (&result, &false.into()));
    assert!(
        bench
            .get("store/latest/node-logs/n1.log")
            .starts_with("got init")
    );
    assert!(bench.get("store/latest/history.jsonl").contains("generate"));

    fs::remove_file(bench.path("node.sh")).unwrap();
    assert_eq!(
        json(&bench, &format!("run {SAVED}"), 1)["digest"],
        result["digest"]
    );
    for command in ["draw", "picture"] {
        let image = bench.prints(&*format!("{command} {SAVED}"));
        assert!(
            image.contains("generate") && !image.contains('\u{1b}'),
            "{command}"
        );
    }
    for command in ["shrink", "sweep --seeds 1..3", "compare --set rest=1s,2s"] {
        assert!(
            bench
                .refuses(&*format!("{command} {SAVED}"))
                .contains("add --bin")
        );
    }
    bench.put("alone.toml", &bench.get(SAVED));
    assert!(bench.refuses("run alone.toml").contains("add --bin"));
    let replayed = json(
        &bench,
        "run alone.toml --record store/latest/record.jsonl",
        1,
    );
    assert_eq!(replayed["digest"], result["digest"]);
}

#[test]
fn a_failure_is_reported_with_the_nodes_logs() {
    let bench = bench();
    let output = bench.ends(&*format!("{TEST} --seeds 4..7 --log-stderr"), 1);
    let (report, log) = (text(&output.stdout), text(&output.stderr));
    assert!(
        log.contains("n0 log  got generate") && !log.contains('\u{1b}'),
        "{log}"
    );
    assert!(
        report.contains("was generated twice") && report.ends_with("failed.\n"),
        "{report}"
    );
}

#[test]
#[ignore = "needs the exact tier"]
fn the_printed_commands_repeat_and_shrink_an_exact_run() {
    let bench = bench();
    let output = bench.ends(&*format!("{TEST} --seeds 4..7 --tier exact"), 1);
    let report = text(&output.stdout);
    let printed = |label: &str| {
        let line = report
            .lines()
            .find(|it| it.starts_with(label))
            .expect(label);
        line.split_once("seedbed ").unwrap().1
    };
    bench.prints(printed("draw  "));
    let picture = bench.get("run.svg");
    assert!(picture.contains(">n0<"), "{picture}");
    assert!(!picture.contains("lin-kv"), "an unused service has a lane");
    bench.prints(printed("shrink  "));
    // The final requests alone get the same ID from both nodes.
    assert_eq!(bench.get("small.toml").matches("[[step]]").count(), 0);
    assert!(
        bench
            .prints("run small.toml --bin ./node.sh")
            .contains("generated twice")
    );
    // A node that differs in its second run is not hidden by the record of the first.
    let outside = format!(
        "echo >>{0}; count=$(wc -l <{0})",
        bench.path("runs").display()
    );
    bench.put("changing.sh", &NODE.replace("count=0", &outside));
    let twice = format!(
        "run {SAVED} --check-determinism --bin /bin/sh --bin-arg {}",
        bench.path("changing.sh").display()
    );
    assert!(text(&bench.ends(&*twice, 1).stdout).contains("two different runs"));
    let saved: Value = serde_json::from_str(&bench.get("store/latest/results.json")).unwrap();
    let again = json(&bench, &format!("run {SAVED} --seed 4 --bin ./node.sh"), 1);
    assert_eq!(again["digest"], saved["digest"]);
    bench.prints(&*format!(
        "sweep {SAVED} --seeds 1..3 --bin ./node.sh --bin-arg named"
    ));
    bench.prints(&*format!(
        "compare {SAVED} --seeds 1..3 --bin ./node.sh --set network.delay=1ms,2ms"
    ));
}

#[test]
fn a_pass_without_any_fault_gets_a_warning() {
    let command = format!(
        "{} --tier recorded --nemesis partition -- unique",
        TEST.replace("--node-count 2", "--node-count 1")
    );
    let report = text(&bench().ends(&*command, 0).stdout);
    assert!(report.contains("`partition` injected no fault"), "{report}");
    assert!(report.contains("--seeds 1..101"), "{report}");
}

#[test]
fn the_flags_of_maelstrom_become_a_scenario() {
    let bench = bench();
    let flags = "--concurrency 2n --latency 10 --latency-dist exponential --topology tree \
                 --availability total --nemesis partition,loss,duplicate,clock --nemesis-interval 0.1";
    let report = bench.prints(&*format!("{TEST} {flags} named"));
    assert!(report.ends_with("The program passed.\n"), "{report}");
    let scenario = bench.get(SAVED);
    for expected in [
        "clients = 4",
        "mean = \"10ms\"",
        "tree2",
        "at_least = 1.000",
        "clock-jump",
    ] {
        assert!(scenario.contains(expected), "{scenario}");
    }
}

#[test]
fn bad_arguments_start_and_save_nothing() {
    let bench = bench();
    for (arguments, expected) in [
        ("test -w echo", "--bin"),
        ("test --bin ./missing", "missing"),
        ("test --bin ./node.sh -w ecco", "echo"),
        (
            "test --bin ./node.sh --concurrency 900n",
            "the limit is 1000",
        ),
        ("test --bin ./node.sh --rate 100000", "lower one of them"),
        ("test --bin ./node.sh --availability 2", "or total"),
        ("run ddia/5-3 --bin ./node.sh", "takes no --bin"),
    ] {
        let error = bench.refuses(arguments);
        assert!(error.contains(expected), "{error}");
    }
    assert_eq!(bench.files(), ["node.sh"]);
}

#[test]
fn a_node_gets_the_variables_and_folders_that_the_command_names() {
    let bench = bench();
    fs::create_dir(bench.path("lib")).unwrap();
    bench.put("lib/node.sh", NODE);
    bench.put("start.sh", "exec sh node.sh $PREFIX\n");
    let status = |flags| {
        let test = TEST.replace(
            "./node.sh",
            "env --bin-arg=-C --bin-arg lib --bin-arg sh --bin-arg start.sh",
        );
        let mut command = bench.command(&*(test + flags));
        command.env("PREFIX", "yes").output().unwrap().status.code()
    };
    assert_eq!(
        ["", " --env PREFIX", " --env PREFIX="].map(status),
        [1, 0, 1].map(Some)
    );
}

#[test]
fn a_run_without_requests_is_undecided_and_nodes_can_be_listed() {
    let bench = bench();
    json(
        &bench,
        "test -w unique-ids --bin ./node.sh --nodes n1 --time-limit 1 --rate 0",
        3,
    );
    assert!(bench.get(SAVED).contains(r#""n1""#) && !bench.get(SAVED).contains("n0"));
}

#[test]
fn a_report_names_a_missing_newline_and_quotes_logs_without_colours() {
    let bench = bench();
    bench.put("node.sh", &NODE.replace("}}\\n", "}}"));
    assert!(text(&bench.ends(TEST, 1).stdout).contains("newline"));
    bench.put(
        "node.sh",
        "#!/bin/sh\nprintf 'a \\033[31mred\\033[0m word\\n' >&2\nexit 1\n",
    );
    assert!(text(&bench.ends(TEST, 1).stdout).contains("a red word"));
}

#[test]
fn the_sweeps_of_two_programs_are_not_mixed() {
    let bench = bench();
    bench.ends(&*format!("{TEST} --bin-arg named"), 0);
    let sweep = |shard: u32| {
        format!(
            "sweep {SAVED} --bin ./node.sh --bin-arg named --seeds 1..3 --shard {shard}/2 --out {shard}.jsonl --resume"
        )
    };
    bench.put("library.sh", "# The node could read this.");
    bench.ends(&*sweep(1), 0);
    bench.ends(&*sweep(1), 0);
    bench.put("library.sh", "# It has changed.");
    assert!(
        bench
            .refuses(&*sweep(1))
            .contains("1.jsonl:1: the program under test has changed")
    );
    bench.ends(&*sweep(2), 0);
    assert!(
        bench
            .refuses("merge 1.jsonl 2.jsonl")
            .contains("2.jsonl:1: this sweep tested another program")
    );
}
