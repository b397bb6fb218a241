//! Tests that the histories of catalog runs can be exported and checked, and that the runs can be
//! shrunk.

use seedbed_explain::search::shrink::{Lab, OneByOne, shrink};
use seedbed_model::{catalog, file};
use seedbed_session::{self as session, Keep};
use seedbed_sim::Seed;
use seedbed_test_size as size;

use crate::runs::run;

#[test]
fn an_exported_history_is_judged_as_the_run_was() {
    use seedbed_checkers::checkers::{self, Setting, object_sessions};
    use seedbed_checkers::history::Function::{Add, Append, Insert};
    use seedbed_import::{Hints, read};
    use seedbed_tools::check::{Asked, Case, Verdict, judge, model_of};
    #[rustfmt::skip]
    let short = [
        "ddia/5-3", "ddia/5-4", "ddia/5-9", "ddia/9-1", "ddia/9-6", "disk/undone-delete",
        "failover/lost-writes", "chain/relaxed-reads", "quorum/failed-write", "routing/users",
        "partitions/lost-hand-over", "leaders/calendar", "quorum/unavailable",
    ];
    for entry in size::chosen(catalog::CATALOG, |it| short.contains(&it.name)) {
        let scenario = file::parse("catalog.toml", entry.text).expect("it is sound");
        let mut session = session::open("catalog.toml", scenario, Seed(1), Keep::Digest);
        session.run_to_end();
        let (history, report) = (session.history(), session.report());
        // History checkers do not know how statements and create operations affect keys.
        if history.first_beyond_keys().is_some() {
            continue;
        }
        let lines: Vec<String> = std::iter::once(history.json_header())
            .chain(history.json_lines())
            .collect();
        let imported = read("h.jsonl", Hints::default(), lines.join("\n").as_bytes());
        let imported = imported.unwrap_or_else(|error| panic!("{}: {error}", entry.name));
        let setting = Setting {
            model: model_of(&imported.history),
            ..Setting::default()
        };
        let case = Case {
            file: "h.jsonl",
            imported: &imported,
            setting: &setting,
            finals: None,
        };
        let has_objects = (history.operations())
            .any(|operation| matches!(operation.function, Add(_) | Append(_) | Insert(_)));
        let mut compared = 0;
        for verdict in &report.verdicts {
            // A history includes neither the checks' parameters nor the replicas' final contents.
            let judge_of = (verdict.check.plain_name().and_then(checkers::find))
                .filter(|it| !it.sees_contents());
            let Some(judge_of) = judge_of else {
                continue;
            };
            let asked = Asked::find(judge_of.name).expect("it is in the catalog");
            let answer = judge(&case, asked).expect("registers are known");
            let holds = match answer.verdict() {
                Verdict::Holds => Some(true),
                Verdict::Violated => Some(false),
                Verdict::Undecided => None,
            };
            // Only a run checks the sessions of sets, lists and counters, which it starts empty.
            let is_only_for_runs = has_objects && object_sessions::CHECKS.contains(&judge_of.name);
            let is_untested = verdict.reason().is_some();
            if holds.is_some() || !(is_only_for_runs || is_untested) {
                assert_eq!(holds, verdict.ruling(), "{}: {}", entry.name, verdict.check);
            }
            compared += 1;
        }
        assert!(compared >= 2, "{}", entry.name);
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_run_is_shrunk_whatever_check_is_asked_for_and_on_whatever_terms() {
    let open = |scenario, seed, keep| session::open("catalog.toml", scenario, seed, keep);
    let shrunk = |name: &str, keep: &str| {
        let scenario = catalog::find(name).expect("it is in the catalog").load();
        let lab = Lab::new(&open, &OneByOne);
        shrink(name, &scenario, Seed(1), Some(keep), &lab)
    };
    for (name, keep, label) in [
        ("race/lost-update", "no-lost-update", "no-lost-update"),
        (
            "ddia/9-1",
            "bounded-staleness",
            "bounded-staleness (versions 0)",
        ),
    ] {
        let small = shrunk(name, keep).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(small.check, label);
        assert!(small.after.operations < small.before.operations, "{name}");
        let again = run(&small.to_toml(), 77);
        assert!(again.expectations_hold(), "{}", again.to_text());
        let told: Vec<String> = again.expectations.iter().map(ToString::to_string).collect();
        assert_eq!(told, [format!("{label} is violated")]);
    }
    let error = shrunk("ddia/9-1", "no-split-brain")
        .expect_err("it holds")
        .to_string();
    assert_eq!(
        error,
        "nothing to shrink: no-split-brain is not violated in this run"
    );
    let error = shrunk("ddia/9-1", "no-lost-updates")
        .expect_err("it is unknown")
        .to_string();
    assert!(error.ends_with("did you mean no-lost-update?"), "{error}");
}
