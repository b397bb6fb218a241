//! End-to-end tests of `sweep --hunt` and `sweep --every-fault`.

use seedbed_test_size::size;

use crate::bench::{Bench, text};

fn output(bench: &Bench, command: &str, status: i32) -> String {
    Vec::from_iter(text(&bench.ends(command, status).stdout).split_whitespace()).join(" ")
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_hunt_ends_with_a_file_that_fails_until_the_design_is_fixed() {
    let bench = Bench::new();
    let scenario = bench.lighter(
        "raft/election",
        &[
            "step.3.at=500ms",
            "duration=600ms",
            "settle=1s",
            "suggestion=",
        ],
    );
    let stem = size("light-failure", "election-failure");
    let hunt = format!("sweep {scenario} --hunt --set acknowledgement=asynchronous");
    bench.put(&format!("{stem}.toml"), "mine");
    let report = output(&bench, &hunt, 1);
    assert!(
        report.contains("Shrunk Lost write") && report.contains(&format!("saved as {stem}.2.toml")),
        "{report}"
    );
    assert_eq!(bench.get(&format!("{stem}.toml")), "mine");
    bench.ends(&format!("run {stem}.2.toml"), 1);
    bench.ends(
        &format!("run {stem}.2.toml --set acknowledgement=majority"),
        0,
    );

    let json = output(
        &bench,
        &format!("{hunt} --shrink-seconds 0 --save whole.toml --format json"),
        1,
    );
    assert_eq!(
        serde_json::from_str::<serde_json::Value>(&json).unwrap()["finding"]["saved"],
        "whole.toml"
    );
    bench.ends("run whole.toml", 1);
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn the_shards_of_a_clean_hunt_merge_and_say_what_never_happened() {
    let bench = Bench::new();
    let seeds = "25..41";
    let hunt = format!("sweep raft/election --hunt --seeds {seeds} --details");
    let whole = output(&bench, &format!("{hunt} --out whole.jsonl"), 0);
    assert!(
        whole.contains(" fired, ")
            && whole.contains("never sent put, delete,")
            && !whole.contains(" vote,"),
        "{whole}"
    );
    // No write succeeds in the second shard, which is therefore undecided by itself.
    for (shard, status) in [(1, 0), (2, 3)] {
        bench.ends(
            &*format!("{hunt} --shard {shard}/2 --out {shard}.jsonl --jobs 1"),
            status,
        );
    }
    assert_eq!(
        output(
            &bench,
            "merge 1.jsonl 2.jsonl --out merged.jsonl --details",
            0
        ),
        whole
    );
    assert_eq!(bench.get("merged.jsonl"), bench.get("whole.jsonl"));
    assert_eq!(
        output(&bench, &format!("{hunt} --out whole.jsonl --resume"), 0),
        whole
    );
    assert!(
        bench
            .refuses(&format!(
                "sweep raft/election --seeds {seeds} --until first --out whole.jsonl --resume"
            ))
            .contains("--hunt")
    );
}

#[test]
fn a_cure_that_does_not_work_is_named_in_the_first_line() {
    let command = "sweep ddia/9-6 --hunt --seeds 1..9 --set read_repair=asynchronous";
    assert!(output(&Bench::new(), command, 0).starts_with("VIOLATED"));
}

#[test]
fn a_hunt_without_work_is_undecided() {
    let bench = Bench::new();
    bench.put("idle.toml", "schema = 1\ntitle = 't'\nduration = '1s'\n[cluster]\nprotocol = 'single-leader'\nreplicas = 2");
    assert!(output(&bench, "sweep idle.toml --hunt --seeds 1..4", 3).starts_with("UNDECIDED"));
    assert!(
        bench
            .refuses("sweep idle.toml --every-fault 1")
            .contains("[[step]]")
    );
    bench.ends("sweep raft/election --hunt --seeds 1..2 --shard 1/3", 3);
    assert!(bench.refuses("sweep idle.toml").contains("--seeds"));
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn every_fault_tells_a_complete_cure_from_one_that_only_seems_to_work() {
    let bench = Bench::new();
    let scenario = bench.lighter("ddia/5-3", &["heartbeat=500ms"]);
    let search = format!("sweep {scenario} --every-fault 1 --set");
    let report = output(&bench, &format!("{search} routing=leader"), 0);
    assert!(
        report.contains("No combination of up to 1 fault")
            && report.contains("checked read-your-writes"),
        "{report}"
    );
    bench.ends(&*format!("{search} routing=leader --max-runs 10"), 3);
    assert!(
        output(
            &bench,
            &format!("{search} link.1.delay=1ms --set link.2.delay=1ms"),
            1
        )
        .contains("is violated with 1 added fault")
    );
}
