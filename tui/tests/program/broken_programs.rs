//! Real servers that lose data in a crash, or answer with values that nobody wrote.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::bench::Bench;
use crate::server_programs::{report, store};

const RUN: &str = "run it.toml --server web_store.py";

/// Returns a store that never syncs its files, and crashes after the load has ended.
fn crashing(setting: &str, options: &str) -> Bench {
    let bench = store(&format!("web_store.py {options}"));
    let file = (bench.get("it.toml").replace("'5s'", "'2s'"))
        .replace("clients = 2", "clients = 2, end = '1.5s'")
        .replace("replicas = 2", &format!("replicas = 1\n{setting}"));
    let crash = "[[fault]]\nkind = 'crash'\nnode = 'n0'\nat = '1.8s'\nuntil = '1.9s'";
    bench.put("it.toml", &(file + crash));
    bench
}

#[test]
#[ignore = "needs Python"]
fn a_crash_loses_unsynced_data_unless_the_file_says_otherwise() {
    let lost = report(&crashing("", ""), RUN, 1);
    assert!(
        lost.starts_with("VIOLATED") && lost.contains("had not synced"),
        "{lost}"
    );
    report(&crashing("crashes = 'kill'", ""), RUN, 0);
}

#[test]
#[ignore = "needs Python"]
fn a_value_that_a_power_cut_has_emptied_is_a_violation() {
    let report = report(&crashing("", "sync-folder"), RUN, 1);
    assert!(
        report.starts_with("VIOLATED") && report.contains("\"\""),
        "{report}"
    );
}

#[test]
fn a_tier_that_cannot_lose_unsynced_data_does_not_pass_a_crash() {
    let bench = Bench::new();
    bench.put(
        "it.toml",
        "schema = 1\ntitle = 't'\nduration = '1s'\n\
         cluster = { protocol = 'program', replicas = 1 }\n\
         load = [{ name = 'user', kind = 'open', rate_per_second = 10, clients = 1 }]\n\
         fault = [{ kind = 'crash', node = 'n0', at = '500ms' }]",
    );
    let report = crate::server_programs::undecided(&bench, "run it.toml --bin cat --tier recorded");
    assert!(report.contains("needs the exact tier"), "{report}");
}
