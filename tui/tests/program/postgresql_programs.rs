//! Real PostgreSQL servers, from the starters' files.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;

use crate::bench::Bench;
use crate::server_programs::{is_installed, json, report, starter, svg_words};

pub(crate) const SERVERS: &str = "--server initdb --server postgres --server pg_ctl";

pub(crate) fn has_postgresql() -> bool {
    Path::new("/usr/lib/postgresql").is_dir() || is_installed("initdb")
}

/// Returns a starter with these changes and further tables, unless PostgreSQL is missing.
fn cluster(kind: &str, changes: &[(&str, &str)], more: &str) -> Option<Bench> {
    has_postgresql().then(|| starter(&format!("postgres-{kind}"), changes, more))
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_standby_serves_a_stale_read_and_the_seed_repeats_it() {
    if let Some(bench) = cluster("stale-read", &[], "") {
        let sweep = format!("sweep it.toml --seeds 1..2 --check-determinism {SERVERS}");
        assert!(report(&bench, &sweep, 0).starts_with("VIOLATED"));
    }
}

/// `book/src/failover/postgresql.md` quotes the anomaly and the cure.
#[test]
#[ignore = "needs PostgreSQL"]
fn the_failover_loses_its_write_only_through_the_promotion_of_an_asynchronous_standby() {
    let sweep = format!("sweep it.toml --seeds 1..2 {SERVERS}");
    let holds = ("verdict = \"violated\"", "verdict = 'holds'");
    let no_promotion = ("pg_ctl promote -D data", "pg_ctl --version");
    let synchronous = (
        "synchronous_standby_names = ''",
        "synchronous_standby_names = n1",
    );
    for (changes, outcome) in [
        (&[][..], "VIOLATED"),
        (&[holds, no_promotion], "OK"),
        (&[holds, synchronous], "OK"),
    ] {
        if let Some(bench) = cluster("failover", changes, "") {
            let report = report(&bench, &sweep, 0);
            assert!(report.starts_with(outcome), "{report}");
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_write_fails_for_certain_only_where_it_does_for_an_ordinary_client() {
    let read_only = (
        "synchronous_commit = on",
        "default_transaction_read_only = on",
    );
    // The code means that the outcome of the transaction is unknown.
    let unresolved = (
        "CREATE TABLE elements",
        "CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE SQLSTATE '08007'; END$$\n\
         CREATE TRIGGER t BEFORE INSERT ON registers FOR EACH ROW EXECUTE FUNCTION f()\n\
         CREATE TABLE elements",
    );
    for (change, outcome) in [(read_only, "fail"), (unresolved, "info")] {
        if let Some(bench) = cluster("stale-read", &[change], "") {
            bench.seedbed(&*format!("run it.toml --history history.jsonl {SERVERS}"));
            let history = bench.get("history.jsonl");
            let events = history
                .lines()
                .flat_map(serde_json::from_str::<serde_json::Value>);
            let mut writes = events.filter(|event| event["f"] == "write");
            assert_eq!(writes.nth(1).expect("a reply")["type"], outcome);
        }
    }
}

mod long {
    use super::*;

    /// The changes that leave one server, which loses power.
    const ALONE: [(&str, &str); 5] = [
        (
            "replicas = 3",
            "replicas = 1\ncrashes = 'power'\nrest = '500ms'",
        ),
        (
            "on = [\"n1\", \"n2\"]\ncommand = \"postgres",
            "once = true\ncommand = \"postgres --version",
        ),
        (
            "ready = \"started streaming\"\nfile = \"data/standby.signal\"",
            "",
        ),
        ("\"lin-kv\"", "'g-set'"),
        ("\"linearizable\"", "'no-lost-element'"),
    ];

    /// `book/src/failover/postgresql.md` quotes these texts.
    #[test]
    #[ignore = "a long run"]
    fn each_figure_of_the_course_has_its_anomaly_and_its_cure() {
        let page = include_str!("../../../book/src/failover/postgresql.md");
        let page = Vec::from_iter(page.split_whitespace()).join(" ");
        for (kind, anomaly, cure) in [
            (
                "stale-read",
                "user reads k1 at n2 and gets nothing",
                "10.1 ms → 210 ms",
            ),
            (
                "backwards-read",
                "reader reads k1 at n2 and gets nothing",
                "cluster.adapter.reads=primary",
            ),
            (
                "write-skew",
                "Write skew in T0 (alice), T1 (bob)",
                "cluster.adapter.isolation=serializable",
            ),
        ] {
            if let Some(bench) = cluster(kind, &[], "") {
                // A report names a cure only if a rerun confirms it.
                let report = report(&bench, &format!("run it.toml {SERVERS}"), 0);
                for text in [anomaly, cure] {
                    assert!(
                        report.contains(text) && page.contains(text),
                        "{text}: {report}"
                    );
                }
            }
        }
    }

    /// `UPDATE_GOLDEN=1` rewrites the book's pictures. Their times depend on PostgreSQL's version.
    #[test]
    #[ignore = "a long run"]
    fn the_pictures_of_the_course_show_the_roles_and_values_of_the_servers() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../book/src/images/postgresql");
        for (kind, labels) in [
            ("stale-read", ["n2 standby", "on its way for 100 ms"]),
            ("backwards-read", ["n1 standby", "older than before"]),
            ("failover", ["runs pg_ctl promote", "becomes primary"]),
            ("write-skew", ["n0 primary", "finds k1 empty"]),
            ("failover-model", ["takes over", "saved, then lost"]),
        ] {
            let drawn = if kind == "failover-model" {
                // The lesson of the catalog shows logs.
                let bench = Bench::new();
                let model = bench.prints("show failover/lost-writes");
                bench.put("it.toml", &format!("shows = 'values'\n{model}"));
                bench.prints("draw it.toml --lesson")
            } else if let Some(bench) = cluster(kind, &[], "") {
                bench.prints(&*format!("draw it.toml --lesson {SERVERS}"))
            } else {
                continue;
            };
            let path = folder.join(format!("{kind}.svg"));
            if std::env::var_os("UPDATE_GOLDEN").is_some() {
                std::fs::write(&path, &drawn).unwrap();
            }
            for picture in
                [drawn, std::fs::read_to_string(path).unwrap()].map(|svg| svg_words(&svg))
            {
                assert!(labels.iter().all(|it| picture.contains(it)), "{picture}");
                assert!(!picture.contains("inferred"), "{picture}");
            }
        }
    }

    #[test]
    #[ignore = "a long run"]
    fn three_nodes_repeat_under_a_partition_kills_and_power_cuts() {
        let faults = "[[fault]]\nkind = 'partition'\nsides = [['n0'], ['n1', 'n2']]\nat = '2s'\nuntil = '2.5s'\n\
            [[fault]]\nkind = 'crash'\nnode = 'n0'\nat = '3s'\nuntil = '3.1s'\n\
            [[fault]]\nkind = 'crash'\nnode = 'n1'\nat = '3.5s'\nuntil = '3.6s'";
        for crashes in ["kill", "power"] {
            let changes = [
                (
                    "replicas = 3",
                    &*format!("replicas = 3\ncrashes = '{crashes}'"),
                ),
                ("reads = \"local\"", "reads = 'primary'"),
            ];
            let run = || {
                let bench = cluster("servers", &changes, faults)?;
                Some(json(&bench, &format!("run it.toml {SERVERS}"), 0))
            };
            if let (Some(first), Some(second)) = (run(), run()) {
                assert_eq!(first["digest"], second["digest"]);
                assert_eq!(first["repeatable"], true);
            }
        }
    }

    #[test]
    #[ignore = "a long run"]
    fn a_hunt_finds_a_stale_read_at_a_standby() {
        if let Some(bench) = cluster("servers", &[], "") {
            let report = report(&bench, &format!("sweep it.toml --hunt {SERVERS}"), 1);
            assert!(report.contains("Stale read"), "{report}");
        }
    }

    #[test]
    #[ignore = "a long run"]
    fn power_cuts_lose_writes_only_without_synchronous_commit() {
        for (setting, status) in [("off", 1), ("on", 0)] {
            let commit = format!("synchronous_commit = {setting}");
            let changes = [&ALONE[..], &[("synchronous_commit = on", &commit)]].concat();
            if let Some(bench) = cluster("servers", &changes, "") {
                let hunt = format!("sweep it.toml --hunt --seeds 1..51 {SERVERS}");
                let report = report(&bench, &hunt, status);
                assert_eq!(report.contains("Lost write"), status == 1, "{report}");
            }
        }
    }
}
