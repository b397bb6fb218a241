//! Real servers under the tracer, and the sockets and processes of any node.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::bench::{Bench, text};

pub(crate) const HTTP: &str = r#"adapter = { kind = "http", port = 8000, read = { request = "GET /{key}", absent = 404 }, write = { request = "PUT /{key}", body = "{value}" } }"#;

/// Returns a folder with the test servers, and with `it.toml`, whose `[cluster]` ends with `rest`.
pub(crate) fn bench(check: &str, rest: &str) -> Bench {
    let bench = Bench::new();
    let servers = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/nodes/servers");
    for name in ["web_store.py", "sockets.py"] {
        fs::copy(servers.join(name), bench.path(name)).unwrap();
    }
    let file = format!(
        "schema = 1\ntitle = 't'\nduration = '5s'\nnetwork.delay = '10ms'\n\
         load = [{{ name = 'user', kind = 'open', rate_per_second = 10, clients = 2 }}]\n\
         expect = [{{ check = '{check}', verdict = 'holds' }}]\n\
         [cluster]\nprotocol = 'program'\nreplicas = 2\n{rest}\n"
    );
    bench.put("it.toml", &file);
    bench
}

pub(crate) fn store(command: &str) -> Bench {
    let rest = format!("{HTTP}\n[[cluster.process]]\ncommand = '{command}'\nready = 8000");
    bench("linearizable", &rest)
}

pub(crate) fn json(bench: &Bench, command: &str, status: i32) -> Value {
    serde_json::from_slice(
        &bench
            .ends(&*format!("{command} --format json"), status)
            .stdout,
    )
    .unwrap()
}

/// Returns the report with all its words on one line.
pub(crate) fn report(bench: &Bench, command: &str, status: i32) -> String {
    let report = text(&bench.ends(command, status).stdout);
    Vec::from_iter(report.split_whitespace()).join(" ")
}

/// Returns the words of a picture on one line.
pub(crate) fn svg_words(svg: &str) -> String {
    let texts = svg
        .lines()
        .filter_map(|line| line.strip_suffix("</text>")?.split_once('>'));
    Vec::from_iter(texts.map(|(_, word)| word)).join(" ")
}

/// Returns the report of a run that was aborted.
pub(crate) fn undecided(bench: &Bench, command: &str) -> String {
    let report = report(bench, command, 3);
    assert!(report.starts_with("UNDECIDED"), "{report}");
    report
}

#[test]
fn a_file_starts_only_the_programs_that_the_user_names() {
    let bench = store("touch {folder}/x");
    assert!(bench.refuses("run it.toml").contains("add --server touch"));
    let report = undecided(&bench, "run it.toml --server true");
    assert!(report.contains("a file cannot start `touch`"), "{report}");
}

#[test]
fn mistakes_in_commands_and_requests_have_their_place() {
    for (from, to, error) in [
        (
            "serve",
            "serve {n2}",
            "12:11: error: `command` has the unknown placeholder `{n2}`",
        ),
        ("serve", "\"serve", "`command` is not a command"),
        (
            "serve",
            "LD_PRELOAD=x serve",
            "a variable of the dynamic linker",
        ),
        (
            "ready = 8000",
            "file = '../x'",
            "13:8: error: `file` is not the name of a file",
        ),
        ("GET /{key}", "GET /", "nor `body` uses `{key}`"),
        ("GET /{key}", "GET /{from}", "has no field `{from}`"),
        ("absent = 404", "mismatch = 404", "`mismatch`"),
        (
            "ready = 8000",
            "retry = true",
            "has no effect without `once`",
        ),
    ] {
        let bench = store("serve");
        bench.put("it.toml", &bench.get("it.toml").replace(from, to));
        let found = bench.refuses("run it.toml --server true");
        assert!(found.contains(error), "{found}");
    }
}

#[test]
fn a_server_that_does_not_start_shows_its_log() {
    for (script, words) in [
        (
            "echo no such option; exit 4",
            "| no such option | `sh` exited with status 4",
        ),
        ("echo waiting; sleep 999", "does not listen at 127.77.0."),
    ] {
        let bench = store(&format!("sh -c \"{script}\""));
        let report = undecided(&bench, "run it.toml --server sh");
        assert!(report.contains(words), "{report}");
    }
}

#[test]
#[ignore = "needs Python"]
fn sockets_behave_as_on_a_real_machine() {
    let rest = "workload = 'echo'\n[[cluster.process]]\ncommand = 'sockets.py serve'\nready = 7000";
    let run = "run it.toml --server sockets.py --bin sockets.py";
    assert_eq!(json(&bench("echo", rest), run, 0)["repeatable"], true);
}

#[test]
#[ignore = "needs Python"]
fn the_http_adapter_tells_a_store_from_one_that_forgets() {
    let run = "run it.toml --server web_store.py";
    assert_eq!(json(&store("web_store.py"), run, 0)["repeatable"], true);
    assert!(report(&store("web_store.py forget"), run, 1).starts_with("VIOLATED"));
}

#[test]
#[ignore = "needs Python"]
fn the_http_adapter_reaches_the_value_by_a_redirect_a_pointer_or_another_node() {
    for changes in [
        &[("GET /{key}", "GET /old/{key}")][..],
        &[("\"GET /{key}\"", "'GET /all', value = '/{key}'")],
        &[
            ("'web_store.py", "'AT_FOLLOWER=421 web_store.py"),
            ("404 }", "404, refused = 421 }"),
            ("{value}\" }", "{value}\", refused = 421 }"),
        ],
    ] {
        let bench = store("web_store.py");
        let change = |file: String, (old, new): &(&str, &str)| file.replace(old, new);
        bench.put(
            "it.toml",
            &changes.iter().fold(bench.get("it.toml"), change),
        );
        let report = report(&bench, "run it.toml --server web_store.py", 0);
        assert!(
            report.starts_with("OK") && !report.contains("failed"),
            "{report}"
        );
    }
}

#[test]
#[ignore = "needs Python"]
fn a_connection_that_a_partition_holds_up_succeeds_when_it_ends() {
    let fetch = "import socket; socket.create_connection(('{n0}', 8000)).close(); print('through')";
    let rest = format!(
        "{HTTP}\n[[cluster.process]]\ncommand = 'web_store.py'\nready = 8000\n\
         [[cluster.step]]\nat = '1s'\non = 'n1'\ncommand = '''python3 -c \"{fetch}\"'''\n\
         [[fault]]\nkind = 'partition'\nsides = [['n0'], ['n1']]\nat = '900ms'\nuntil = '3s'"
    );
    let bench = bench("linearizable", &rest);
    bench.ends(
        "run it.toml --trace trace.jsonl --server web_store.py --server python3",
        0,
    );
    assert!(bench.get("trace.jsonl").contains("[step] through"));
}

#[test]
#[ignore = "needs Python"]
fn the_picture_has_the_roles_of_servers_and_marks_what_it_infers() {
    let bench = store("web_store.py forget");
    let leads = "port = 8000, leads = { request = 'GET /leads' },";
    bench.put(
        "it.toml",
        &bench.get("it.toml").replace("port = 8000,", leads),
    );
    let picture = svg_words(&bench.prints("draw it.toml --lesson --server web_store.py"));
    for words in ["n0 leader", "nothing", "inferred"] {
        assert!(picture.contains(words), "{words}: {picture}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_template_that_finds_no_value_passes_nothing() {
    let bench = store("web_store.py");
    bench.put(
        "it.toml",
        &bench
            .get("it.toml")
            .replace("absent = 404", "absent = 404, value = '/missing'"),
    );
    let report = report(&bench, "run it.toml --server web_store.py", 1);
    assert!(report.starts_with("VIOLATED"), "{report}");
}

#[test]
#[ignore = "needs Python"]
fn a_connection_that_is_opened_while_its_peer_starts_succeeds() {
    let code = "import os, socket; s = socket.create_server((str(), 8000)); \
        [socket.create_connection((it, 8000)) for it in os.getenv('SEEDBED_ADDRESSES').split(',')]; \
        print('connected', flush=True); os.read(os.pipe()[0], 1)";
    let rest = format!(
        "workload = 'echo'\n[[cluster.process]]\ncommand = \"\"\"python3 -c \"{code}\" \"\"\"\nready = 'connected'"
    );
    let bench = bench("echo", &rest);
    bench.put(
        "it.toml",
        &bench.get("it.toml").replace("'10ms'", "'200ms'"),
    );
    bench.put("echo.py", "#!/usr/bin/env python3\nimport json, sys\nfor m in map(json.loads, sys.stdin):\n b = m['body']\n b.update(type=b['type'] + '_ok', in_reply_to=b.pop('msg_id'))\n print(json.dumps(dict(src=m['dest'], dest=m['src'], body=b)), flush=True)\n");
    bench.ends(
        "run it.toml --server python3 --bin python3 --bin-arg echo.py",
        0,
    );
}

#[test]
#[ignore = "needs Python"]
fn a_node_is_not_told_the_folder_of_the_command() {
    echo("assert 'PYENV_DIR' not in os.environ", "", 0);
}

#[test]
#[ignore = "needs Python"]
fn a_node_may_bind_a_udp_socket_but_not_send_from_it() {
    let bound = "it = socket.socket(type=2); it.bind(('', 0)); assert it.getsockname()[1]";
    echo(bound, "", 0);
    for send in ["sendto(b'?', to)", "sendmsg([b'?'], [], 0, to)"] {
        let report = echo(
            &format!("{bound}; to = ('127.0.0.1', 53); it.{send}"),
            "",
            3,
        );
        assert!(report.to_string().contains("uses UDP"), "{report}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_server_that_needs_udp_is_undecided() {
    let code = "import socket; socket.socket(type=2).sendto(bytes(1), (str(0), 53))";
    let bench = store(&format!("python3 -c \"{code}\""));
    let report = undecided(&bench, "run it.toml --server python3");
    assert!(report.contains("uses UDP"), "{report}");
}

/// Tests a node for `echo` that runs `code` at each request.
fn echo(code: &str, options: &str, status: i32) -> Value {
    let bench = Bench::new();
    let node = format!(
        "import json, os, socket, subprocess, sys\nfor m in map(json.loads, sys.stdin):\n b = m['body']\n {}\n \
         b.update(type=b['type'] + '_ok', in_reply_to=b.pop('msg_id'))\n \
         print(json.dumps(dict(src=m['dest'], dest=m['src'], body=b)), flush=True)\n",
        code.replace('\n', "\n ")
            .replace("OUTSIDE", &bench.path("outside").display().to_string())
    );
    bench.put("node.py", &node);
    bench.put("outside", "");
    let test = "test -w echo --node-count 1 --time-limit 1 --bin python3 --bin-arg node.py";
    json(&bench, &format!("{test} {options}"), status)
}

#[test]
#[ignore = "needs Python"]
fn parent_and_child_agree_on_their_ids() {
    let code = "me = os.getpid()\nchild = os.fork()\n\
        if child == 0: os._exit(os.getpid() % 100 if os.getppid() == me else 101)\n\
        assert os.waitpid(child, 0) == (child, child % 100 << 8)\n\
        shell = subprocess.Popen('echo $$', shell=True, stdout=-1)\n\
        assert int(shell.communicate()[0]) == shell.pid";
    assert_eq!(echo(code, "", 0)["repeatable"], true);
}

#[test]
#[ignore = "needs Python"]
fn a_bounded_spin_is_cheap() {
    let report = echo("for _ in range(120): os.sched_yield()", "", 0);
    assert!(report["latencies"][0]["p50_us"].as_u64().unwrap() < 1_000);
}

#[test]
#[ignore = "needs Python"]
fn a_write_to_an_existing_file_outside_the_folder_voids_repeatability() {
    assert_eq!(
        echo("open('OUTSIDE', 'r+').close()", "", 0)["repeatable"],
        false
    );
    assert_eq!(echo("open('OUTSIDE').close()", "", 0)["repeatable"], true);
}

#[test]
#[ignore = "needs Python"]
fn a_difference_late_in_a_run_voids_repeatability() {
    let code = "n = globals().get('n', 0) + 1\nif n > 250: b['file'] = os.getcwd()";
    assert_eq!(echo(code, "--rate 400", 0)["repeatable"], false);
}

#[test]
#[ignore = "needs Python"]
fn a_unix_socket_works_only_in_the_folder() {
    echo(
        "socket.socket(socket.AF_UNIX).bind(os.urandom(8).hex())",
        "",
        0,
    );
    echo("socket.socket(socket.AF_UNIX).bind('OUTSIDE.sock')", "", 3);
}

#[test]
#[ignore = "needs Python"]
fn only_a_sync_that_covers_the_bytes_saves_them() {
    for (sync, status) in [
        ("os.fsync(log)", 0),
        (
            "os.pwrite(os.open('log', os.O_WRONLY | os.O_DSYNC), b' ', 0)",
            1,
        ),
        ("ctypes.CDLL(None).fsync(os.open('log', os.O_PATH))", 1),
        ("ctypes.CDLL(None).syncfs(0)", 1),
    ] {
        let bench = Bench::new();
        let node = format!(
            "import ctypes, json, os, sys\nlog = os.open('log', os.O_RDWR | os.O_CREAT | os.O_APPEND)\n\
             os.fsync(os.open('.', 0))\nfor m in map(json.loads, sys.stdin):\n b = m['body']\n \
             r = dict(type=b['type'] + '_ok', in_reply_to=b['msg_id'])\n \
             if b['type'] == 'add': os.write(log, b' %d. ' % b['element']); {sync}\n \
             words = open('log').read().replace('\\0', ' ').split()\n \
             if b['type'] == 'read': r['value'] = [int(it[:-1]) for it in words if it[-1] == '.' and it[:-1]]\n \
             print(json.dumps(dict(src=m['dest'], dest=m['src'], body=r)), flush=True)\n"
        );
        bench.put("node.py", &node);
        let test = "test -w g-set --node-count 1 --time-limit 1 --rate 40 --nemesis power --nemesis-interval 0.2";
        bench.ends(&*format!("{test} --bin python3 node.py"), status);
    }
}

/// Returns a folder with a starter as `it.toml`, after replacing texts in it.
pub(crate) fn starter(kind: &str, changes: &[(&str, &str)], more: &str) -> Bench {
    let bench = Bench::new();
    let file = bench.prints(&*format!("new {kind}"));
    let file = changes
        .iter()
        .fold(file, |file, it| file.replace(it.0, it.1));
    bench.put("it.toml", &(file + more));
    bench
}

pub(crate) fn is_installed(program: &str) -> bool {
    let is_found = std::process::Command::new(program)
        .arg("--version")
        .output()
        .is_ok();
    assert!(
        is_found || std::env::var_os("SEEDBED_TESTS").is_none(),
        "install {program}"
    );
    is_found
}

const FAULTS: &str = "\n[[fault]]\nkind = 'partition'\nsides = [['n0'], ['n1', 'n2']]\nat = '4s'\nuntil = '8s'\n\
    \n[[fault]]\nkind = 'crash'\nnode = 'n1'\nat = '8.5s'\nuntil = '9s'\n";

#[test]
#[ignore = "needs Redis"]
fn redis_loses_writes_in_a_partition_and_repeats_that() {
    if is_installed("redis-server") {
        let changes = [
            ("duration = \"15s\"", "duration = '10s'"),
            (
                "no-lost-element\"\nverdict = \"holds",
                "no-lost-element\"\nverdict = \"violated",
            ),
        ];
        // The old master crashes. If the new one did, it would return as a replica, and none would lead.
        let faults = FAULTS.replace("node = 'n1'", "node = 'n0'");
        let bench = starter("redis-servers", &changes, &faults);
        let run = "sweep it.toml --seeds 1..2 --check-determinism --server redis-server";
        bench.ends(run, 0);
    }
}

#[test]
#[ignore = "needs Redis"]
fn redis_survives_power_cuts_only_if_it_syncs_each_write() {
    for (policy, status) in [("always", 0), ("no", 1)]
        .into_iter()
        .filter(|_| is_installed("redis-server"))
    {
        let rest = format!(
            "workload = 'g-set'\ncrashes = 'power'\nrest = '100ms'\nadapter = {{ kind = 'redis', port = 6379 }}\n\
             [[cluster.process]]\nready = 'Ready to accept'\n\
             command = 'redis-server --protected-mode no --appendonly yes --appendfsync {policy}'\n\
             [[fault]]\nkind = 'crash'\nnode = 'n0'\nat = '3s'\nuntil = '3.1s'"
        );
        let bench = bench("no-lost-element", &rest);
        let sweep = "sweep it.toml --set replicas=1 --seeds 1..4 --server redis-server";
        let report = report(&bench, sweep, status);
        assert!(!report.contains("Cure"), "{report}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "a long run"]
    fn a_hunt_shrinks_a_crash_between_two_writes_to_one_fault() {
        let bench = store("web_store.py two-copies");
        let crashing = bench
            .get("it.toml")
            .replace("replicas = 2", "replicas = 2\ncrashes = 'kill'");
        bench.put("it.toml", &crashing);
        let hunt =
            "sweep it.toml --hunt --server web_store.py --shrink-seconds 30 --save found.toml";
        let report = report(&bench, hunt, 1);
        assert!(report.contains("no-program-error"), "{report}");
        assert_eq!(bench.get("found.toml").matches("[[fault]]").count(), 1);
    }

    #[test]
    #[ignore = "a long run"]
    fn a_hunt_shrinks_the_lost_writes_of_redis_to_one_partition() {
        if is_installed("redis-server") {
            let bench = starter("redis-servers", &[], "");
            let hunt = "sweep it.toml --hunt --server redis-server --save found.toml";
            let report = report(&bench, hunt, 1);
            assert!(report.contains("it needs \"partition"), "{report}");
            assert!(report.contains("logged \"+sdown"), "{report}");
            assert_eq!(bench.get("found.toml").matches("[[fault]]").count(), 1);
        }
    }

    #[test]
    #[ignore = "a long run"]
    fn etcd_repeats_under_partitions_and_power_cuts_in_any_folder() {
        for kind in ["etcd-servers", "http-servers"]
            .into_iter()
            .filter(|_| is_installed("etcd"))
        {
            let runs =
                [(); 2].map(|()| json(&starter(kind, &[], FAULTS), "run it.toml --server etcd", 0));
            assert_eq!(
                (&runs[0]["digest"], &runs[0]["repeatable"]),
                (&runs[1]["digest"], &true.into())
            );
        }
    }
}
