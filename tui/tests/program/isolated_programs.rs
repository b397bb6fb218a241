//! The hiding of the real machine, and the set-up and steps of servers.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::path::Path;
use std::process::Command;

use crate::bench::{Bench, text};
use crate::server_programs::{HTTP, bench, is_installed, report, starter};

const PROGRAMS: &str =
    "--server socket_table.py --server system_table.py --server machine.py --server sh";

/// Returns a folder in which `it.toml` has one node, with these lines in its `[cluster]`.
fn one_node(rest: &str) -> Bench {
    let bench = bench("linearizable", "");
    let servers = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/nodes/servers");
    for name in [
        "table.py",
        "socket_table.py",
        "system_table.py",
        "machine.py",
    ] {
        std::fs::copy(servers.join(name), bench.path(name)).unwrap();
    }
    let head = "schema = 1\ntitle = 't'\nduration = '5s'\n[cluster]\nprotocol = 'program'";
    bench.put(
        "it.toml",
        &format!("{head}\nreplicas = 1\n{HTTP}\n{rest}\n"),
    );
    bench
}

/// Returns the report of a node that only runs one command.
fn report_of(command: &str, status: i32) -> String {
    let bench = one_node(&format!(
        "process = [{{ command = '{command}', once = true }}]"
    ));
    report(&bench, &format!("run it.toml {PROGRAMS}"), status)
}

#[test]
#[ignore = "needs Python"]
fn small_programs_have_the_same_results_as_on_the_real_kernel() {
    for table in ["socket_table.py", "system_table.py"] {
        let results = one_node("");
        let real = Command::new(results.path(table))
            .arg(results.path("real"))
            .status();
        assert!(real.unwrap().success());
        report_of(
            &format!("{table} {}", results.path("simulated").display()),
            0,
        );
        assert_eq!(results.get("simulated"), results.get("real"));
    }
}

#[test]
#[ignore = "needs Python"]
fn a_deadline_on_the_calendar_follows_a_jump_of_the_clock() {
    for jump in ["-1500ms", "1s"] {
        let bench = one_node(&format!(
            "process = [{{ command = 'system_table.py out wait_for_the_calendar', once = true }}]\n\
             [[fault]]\nkind = 'clock-jump'\nnode = 'n0'\nat = '500ms'\nby = '{jump}'"
        ));
        bench.ends(&*format!("run it.toml {PROGRAMS}"), 0);
    }
}

#[test]
#[ignore = "needs the exact tier"]
fn a_server_has_the_same_variables_for_every_user() {
    let bench = one_node("process = [{ command = 'env', once = true }]");
    let variables_for = |user: &str| {
        let mut run = bench.command("run it.toml --server env --trace trace.jsonl --force");
        run.env("USER", user).env("HOME", format!("/home/{user}"));
        let path = format!("{}:/home/{user}/bin", std::env::var("PATH").unwrap());
        run.env("PATH", path).output().unwrap();
        bench.get("trace.jsonl")
    };
    let trace = variables_for("ann");
    assert!(trace.contains("TZ=UTC"), "{trace}");
    assert_eq!(trace, variables_for("bartholomew"));
}

#[test]
#[ignore = "needs Python"]
fn what_is_not_simulated_is_undecided_by_name() {
    for (command, name) in [
        ("socket_table.py out urgent_data", "MSG_OOB"),
        ("socket_table.py out discarding_read", "MSG_TRUNC"),
        ("socket_table.py out low_water_mark", "SO_RCVLOWAT"),
        ("socket_table.py out unknown_option", "option 19 of level 6"),
        (
            "socket_table.py out read_after_closing_for_reading",
            "SHUT_RD",
        ),
        ("system_table.py out stop", "SIGSTOP"),
        ("system_table.py out new_namespace", "`clone`"),
        (
            "socket_table.py out nonblocking_connect_after_a_refusal",
            "`connect` on a non-blocking",
        ),
        ("machine.py 64", "`semget`"),
        ("machine.py 299", "`recvmmsg`"),
    ] {
        let report = report_of(command, 3);
        assert!(
            report.starts_with("UNDECIDED") && report.contains(name),
            "{report}"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn the_host_the_times_of_files_and_the_order_of_folders_are_simulated() {
    assert!(report_of("machine.py", 0).contains("the seed repeats this run"));
}

#[test]
fn a_server_that_does_not_start_has_its_log_printed_once() {
    let report = report_of("sh -c \"echo oh $((6 * 7)); exit 3\"", 3);
    assert_eq!(report.matches("oh 42").count(), 1, "{report}");
}

const SHELL: &str = "--server sh";

#[test]
fn a_setup_runs_once_for_all_seeds_and_nodes() {
    let outside = Bench::new();
    let bench = one_node(&format!(
        "[[cluster.process]]\nsetup = true\ncommand = 'sh -c \"echo run >> {}; mkdir data; cp first data/copy\"'\n\
         file = 'first'\ntext = 'one'\n\
         [[cluster.process]]\nonce = true\ncommand = 'sh -c \"cmp data/copy data/later && rm data/copy\"'\n\
         file = 'data/later'\ntext = 'one'",
        outside.path("count").display()
    ));
    let report = report(
        &bench,
        &format!("sweep it.toml --set replicas=2 --seeds 1..4 {SHELL}"),
        0,
    );
    assert_eq!(outside.get("count"), "run\n", "{report}");
}

#[test]
fn a_setup_that_fails_or_comes_late_is_reported() {
    let failing = "{ setup = true, command = 'sh -c \"echo no room; exit 1\"' }";
    let bench = one_node(&format!("process = [{failing}]"));
    let report = report(&bench, &format!("run it.toml {SHELL}"), 3);
    assert!(
        report.contains("its set-up exited with status 1. Its log ends with: | no room"),
        "{report}"
    );
    bench.ends(&*format!("run it.toml --trace log.jsonl {SHELL}"), 3);
    assert!(bench.get("log.jsonl").contains("logs: no room"));
    let late = one_node(&format!("process = [{{ command = 'sh' }}, {failing}]"));
    assert!(
        late.refuses("run it.toml")
            .contains("has a set-up after another process")
    );
}

/// The server exits once the file `stop` exists.
const STOPPABLE: &str =
    "process = [{ command = 'sh -c \"until test -e stop; do sleep 1; done\"' }]";

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_step_runs_at_its_time_and_a_failed_one_is_reported() {
    let steps = "step = [{ at = '1.5s', on = 'n0', command = 'sh -c false' }, \
                 { at = '2.5s', on = 'n0', command = 'sh -c \"touch stop\"' }]";
    let bench = one_node(&format!("{STOPPABLE}\n{steps}"));
    let output = bench.seedbed(&*format!("run it.toml --details {SHELL}"));
    let report = Vec::from_iter(text(&output.stdout).split_whitespace()).join(" ");
    assert!(
        report.contains("VIOLATED") && report.contains("2.5 s n0 runs `sh -c \"touch"),
        "{report}"
    );
    assert_eq!(report.matches("which failed").count(), 1, "{report}");
    assert!(!report.contains("normal operation"), "{report}");

    bench.seedbed(&*format!("shrink it.toml --out small.toml {SHELL}"));
    let small = bench.get("small.toml");
    assert!(
        small.contains("touch stop") && !small.contains("sh -c false"),
        "{small}"
    );
    assert!(
        !small.contains("at = \"2.5s\"") && !small.contains("at = \"2500ms\""),
        "{small}"
    );
}

#[test]
#[ignore = "needs Redis"]
fn the_starter_for_an_adapter_serves_redis() {
    if is_installed("redis-server") {
        let changes = [("adapter = {", "# {"), ("\"15s\"", "'4s'")];
        let bench = starter("redis-servers", &changes, "");
        bench.ends("new adapter --out adapter.py", 0);
        let run =
            "sweep it.toml --seeds 1..2 --server redis-server --bin python3 --bin-arg adapter.py";
        assert!(report(&bench, run, 0).contains("Held no-program-error, no-lost-element"));
    }
}

#[test]
fn a_server_starts_again_only_after_a_listed_status() {
    let script = "test -e ran && exec sleep 999; touch ran; sleep 1; exit 7";
    for (listed, status) in [(7, 0), (8, 1)] {
        let bench = one_node(&format!(
            "process = [{{ command = 'sh -c \"{script}\"', restart = [{listed}] }}]"
        ));
        bench.ends(&*format!("run it.toml {SHELL}"), status);
    }
}

#[test]
fn nodes_start_in_their_order_with_their_numbers_and_variables() {
    let outside = Bench::new();
    let script = format!(
        "sleep $((1 - {{index}})); echo {{index}} {{number}} $WHO >> {}",
        outside.path("order").display()
    );
    let bench = one_node(&format!(
        "process = [{{ command = \"WHO={{name}} sh -c '{script}'\", once = true, after = ['n0', 'n1'] }}]"
    ));
    bench.ends(
        &*format!("sweep it.toml --set replicas=2 --seeds 1..2 {SHELL}"),
        0,
    );
    assert_eq!(outside.get("order"), "0 1 n0\n1 2 n1\n");
}

#[test]
fn a_command_that_runs_once_may_leave_a_helper() {
    assert!(report_of("sh -c \"sleep 999 &\"", 0).contains("no-program-error"));
}
