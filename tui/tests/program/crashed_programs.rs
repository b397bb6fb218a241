//! Kills and power cuts, with a node that saves its state in right and wrong ways.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use serde_json::Value;

use crate::bench::Bench;

const NODE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../tests/nodes/durable/saved_set.py"
);

fn test(bench: &Bench, way: &str, nemesis: &str, seconds: u32) -> (Value, i32) {
    let flags = format!(
        "test -w g-set --node-count 1 --rate 50 --concurrency 10 --time-limit {seconds} \
         --nemesis {nemesis} --nemesis-interval 0.1 {way} --bin"
    );
    bench.answer(&Vec::from_iter(flags.split(' ').chain([NODE])))
}

#[test]
#[ignore = "needs Python"]
fn each_mistake_is_caught_and_its_write_is_named() {
    for (way, nemesis, cause) in [
        ("reply-first", "kill", ", but crashed before it could"),
        (
            "in-place",
            "kill",
            "crashed before it could write `state.json`",
        ),
        ("no-fsync", "power", ", but had not synced `state.new`"),
        (
            "no-folder-fsync",
            "power",
            ", but had not synced the entry of `state.json` in its folder",
        ),
        ("sqlite-OFF", "power", "had not synced"),
    ] {
        let bench = Bench::new();
        let (result, status) = test(&bench, way, nemesis, 3);
        assert!(
            status == 1 && result["cause"].to_string().contains(cause),
            "{way}: {}",
            result["cause"]
        );
        let saved = |name| {
            bench
                .path("store/latest/node-files/n0")
                .join(name)
                .is_file()
        };
        assert!(saved("state.json") || saved("state.db"), "{way}");
        // The record holds the effects of the crashes.
        let (replay, _) = bench.answer(&["run", "store/latest/scenario.toml"]);
        assert_eq!(
            (&replay["digest"], &replay["cause"]),
            (&result["digest"], &result["cause"])
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn careful_nodes_pass_and_a_kill_needs_no_sync() {
    for (way, nemesis) in [
        ("no-fsync", "kill"),
        ("safe", "power"),
        ("log", "power,kill"),
        ("sqlite-EXTRA", "power"),
        ("wal-FULL", "power"),
    ] {
        let (result, status) = test(&Bench::new(), way, nemesis, 2);
        assert_eq!(status, 0, "{way}: {}", result["cause"]);
    }
}

mod long {
    #[test]
    #[ignore = "a long run"]
    fn sqlite_passes_200_power_cuts() {
        let bench = super::Bench::new();
        assert_eq!(super::test(&bench, "sqlite-EXTRA", "power", 45).1, 0);
        let starts = bench
            .get("store/latest/record.jsonl")
            .matches(r#"{"boot":"#)
            .count();
        assert!(starts > 200, "{starts}");
    }
}

#[test]
#[ignore = "needs Python"]
fn only_an_exit_for_lack_of_a_socket_is_undecided() {
    let survives = "with contextlib.suppress(OSError): socket.socket(socket.AF_INET6)\ntime.sleep(0.1)\nmy_bug";
    for (code, status, words) in [
        (
            "socket.socket(socket.AF_INET6)",
            3,
            "The result is undecided",
        ),
        (survives, 1, "my_bug"),
    ] {
        let bench = Bench::new();
        bench.put(
            "node.py",
            &format!("import contextlib, socket, time\n{code}\n"),
        );
        let report = crate::bench::text(
            &bench
                .ends("test -w echo --bin python3 node.py", status)
                .stdout,
        );
        assert!(report.contains(words), "{report}");
    }
}
