//! End-to-end tests of `seedbed check` on histories of transactions.

use serde_json::json;

use crate::bench::{Bench, text};

const PAGE: &str = include_str!("../../../book/src/checking-transactions.md");

/// Returns the first block of code in the given language on the manual's page.
fn block(language: &str) -> &'static str {
    let (_, rest) = PAGE
        .split_once(&format!("```{language}\n"))
        .expect("a block");
    rest.split_once("```").expect("its end").0
}

/// Returns a folder with the manual's history of write skew.
fn write_skew() -> Bench {
    let bench = Bench::of(&["check"]);
    bench.put("skew.jsonl", block("json"));
    bench
}

#[test]
fn all_levels_are_reported_as_in_the_manual() {
    let output = write_skew().ends(&["skew.jsonl"], 1);
    assert_eq!(text(&output.stdout), block("text"));
}

#[test]
fn the_exit_status_is_that_of_the_requested_level() {
    let bench = write_skew();
    bench.ends(
        &["skew.jsonl", "--guarantee", "strong-snapshot-isolation"],
        0,
    );
    bench.ends(&["skew.jsonl", "--guarantee", "serializable"], 1);
    bench.ends(
        &[
            "skew.jsonl",
            "--guarantee",
            "strong-snapshot-isolation",
            "--order",
            "session",
        ],
        3,
    );
}

#[test]
fn json_and_svg_give_the_cycle_with_its_lines() {
    let bench = write_skew();
    bench.put("skew.jsonl", &block("json").replace("\"x\"", "\"<x>\""));
    let (answer, _) = bench.answer(&["skew.jsonl", "--svg", "cycle.svg"]);
    assert_eq!(answer["strongest"], json!(["strong-snapshot-isolation"]));
    assert_eq!(answer["ladder"][6]["anomaly"], "G2-item");
    assert_eq!(answer["witness"], json!([1, 2, 3, 4]));
    let edge = &answer["anomalies"][0]["cycle"][0];
    assert_eq!(
        json!([edge["from"], edge["to"], edge["type"], edge["key"]]),
        json!([3, 4, "rw", "<x>"])
    );
    let svg = bench.get("cycle.svg");
    assert!(
        svg.contains(">rw &lt;x&gt;<") && svg.contains(">T3, lines 1 and 3<"),
        "{svg}"
    );
}

#[test]
fn a_bank_without_a_level_is_judged_by_its_invariants() {
    let bench = Bench::of(&["check"]);
    for (balance, status) in [(7, 0), (-7, 1)] {
        bench.put(
            "bank.edn",
            &format!("{{:type :ok :f :read :value {{0 {balance}, 1 9}}}}"),
        );
        bench.ends(&["bank.edn"], status);
        bench.ends(&["bank.edn", "--guarantee", "serializable"], 3);
    }
}

#[test]
fn options_for_single_operations_are_refused() {
    for [option, value] in [
        ["--guarantee", "linearizable"],
        ["--model", "set"],
        ["--initial", "any"],
    ] {
        let error = write_skew().refuses(&["skew.jsonl", option, value]);
        assert!(error.contains("applies to single operations"), "{error}");
    }
}
