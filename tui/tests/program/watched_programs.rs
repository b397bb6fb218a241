//! What real servers see of their machine, and what Seedbed sees of them.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::Path;

use crate::bench::Bench;
use crate::server_programs::{HTTP, bench, report, store, undecided};

const RUN: &str = "sweep it.toml --seeds 1..2 --server python3 --server sh --server web_store.py \
    --server script.py";
const STORE: &str = "[[cluster.process]]\ncommand = 'web_store.py'\nready = 8000";
const CRASH: &str = "fault = [{ kind = 'crash', node = 'n0', at = '2s', until = '2100ms' }]";

/// Returns one node with these processes, and with `head` among the file's first fields.
fn node(head: &str, processes: &str) -> Bench {
    let bench = bench("linearizable", &format!("{HTTP}\n{processes}"));
    let file = bench.get("it.toml").replace("replicas = 2", "replicas = 1");
    bench.put("it.toml", &format!("{head}\n{file}"));
    bench.put("script.py", "");
    bench
}

/// Returns a node that runs a script in Python at each start, and then becomes the store.
fn scripted(head: &str, settings: &str, script: &str) -> Bench {
    let process =
        "[[cluster.process]]\ncommand = 'python3 -S script.py web_store.py'\nready = 8000";
    let bench = node(head, &format!("{settings}\n{process}"));
    let imports = "import ctypes, os, select, signal, sys, time\nlibc = ctypes.CDLL(None)";
    let then = "exec(open(sys.argv[1]).read())";
    bench.put("script.py", &format!("{imports}\n{script}\n{then}\n"));
    bench
}

#[test]
fn faults_and_settings_of_disks_that_a_program_would_not_notice_are_refused() {
    let nemesis =
        |faults| format!("nemesis = [{{ faults = {faults}, rate_per_minute = 9, lasts = '1s' }}]");
    for (head, settings, error) in [
        (
            "fault = [{ kind = 'bit-rot', node = 'n0', at = '1s' }]",
            "",
            "1:19: error: `kind` is `bit-rot`",
        ),
        (
            &nemesis("['crash', 'lying-sync']"),
            "",
            "`faults` has `lying-sync`",
        ),
        ("", "disk.syncs = 'lying'", "`syncs` does not reach"),
        (
            "",
            "disk.capacity_bytes = 9000",
            "`capacity_bytes` does not reach",
        ),
    ] {
        let found =
            node(head, &format!("{settings}\n{STORE}")).refuses("run it.toml --server true");
        assert!(found.contains(error), "{found}");
    }
}

#[test]
#[ignore = "needs Python"]
fn a_crash_at_a_disk_operation_starts_a_server_once() {
    let crash = |second| {
        let times = format!("at = '{second}s', until = '{second}900ms'");
        format!(
            "{{ kind = 'crash-at-disk-operation', operation = {}, node = 'n0', {times} }}",
            1 + second % 2
        )
    };
    let head = format!("fault = [{}]", Vec::from_iter((1..4).map(crash)).join(", "));
    let bench = scripted(
        &head,
        "crashes = 'simple'",
        "open('STARTS', 'a').write('.')",
    );
    let starts = bench.path("starts").display().to_string();
    bench.put(
        "script.py",
        &bench.get("script.py").replace("STARTS", &starts),
    );
    bench.ends(RUN, 0);
    assert_eq!(bench.get("starts"), "....");
}

#[test]
#[ignore = "needs Python"]
fn a_signal_wakes_each_kind_of_wait_for_a_signalfd() {
    let script = "signal.pthread_sigmask(signal.SIG_BLOCK, [10])
signals, parent = libc.signalfd(-1, ctypes.byref((ctypes.c_uint64 * 16)(1 << 9)), 0), os.getpid()
def poll(it): it.register(signals, 1); it.poll()
for wait in (lambda: poll(select.epoll()), lambda: poll(select.poll()), lambda: select.select([signals], [], []), str):
    start = time.monotonic()
    if os.fork() == 0:
        time.sleep(0.1); os.kill(parent, 10); os._exit(0)
    wait()
    assert os.read(signals, 128)[0] == 10 and 0.1 < time.monotonic() - start < 0.11";
    scripted("", "", script).ends(RUN, 0);
}

#[test]
#[ignore = "needs Python"]
fn shared_memory_reaches_children_and_ends_with_its_node() {
    let (key, file) = (
        0x5EED_0000 + std::process::id(),
        format!("/dev/shm/seedbed-{}", std::process::id()),
    );
    // Both are created exclusively, so the start after the crash fails if either has survived.
    let script = format!(
        "libc.shmat.restype = ctypes.POINTER(ctypes.c_int)
segment = libc.shmget({key}, 4096, 0o3600)
assert segment > 0 and libc.shmget({key}, 4096, 0o3600) == -1
memory = libc.shmat(segment, None, 0)
if os.fork() == 0:
    memory[0] = 7; open('{file}.new', 'x'); os.rename('{file}.new', '{file}'); os._exit(0)
os.wait()
assert memory[0] == 7 and os.path.exists('{file}')
open('{file}.new', 'x')"
    );
    scripted(CRASH, "crashes = 'kill'", &script).ends(RUN, 0);
    assert!(!Path::new(&file).exists());
    let segments = fs::read_to_string("/proc/sysvipc/shm").unwrap_or_default();
    assert!(!segments.contains(&key.to_string()), "{segments}");

    let relative = scripted(
        "",
        "",
        &format!("os.chdir('/dev'); open('{}', 'x')", &file[5..]),
    );
    let report = undecided(
        &relative,
        &RUN.replace("sweep it.toml --seeds 1..2", "run it.toml"),
    );
    assert!(report.contains("uses `/dev/shm` through"), "{report}");
    assert!(!Path::new(&file).exists());
}

#[test]
#[ignore = "needs Python"]
fn new_files_have_a_simulated_time_and_folders_keep_their_modes_in_a_power_cut() {
    let script = "if not os.path.exists('data'): os.mkdir('data', 0o700)
assert os.stat('data').st_mode & 0o777 == 0o700
assert 2051222400 <= os.stat('data').st_mtime <= os.fstat(os.open('.', 0)).st_ctime <= time.time()
assert os.popen('stat -c %Y data').read() == '2051222400\\n'
assert os.stat(os.__file__).st_mtime < 2051222400";
    let bench = scripted(CRASH, "crashes = 'power'\ndisk.crash = 'keep'", script);
    bench.ends(RUN, 0);
}

#[test]
#[ignore = "needs Python"]
fn a_child_does_not_hide_the_death_of_a_server() {
    let dying = "[[cluster.process]]\ncommand = 'sh -c \"sleep 999 & sleep 1; exit 9\"'";
    let bench = node("", &format!("{STORE}\n{dying}"));
    let report = report(&bench, RUN, 1);
    assert!(report.contains("violated no-program-error"), "{report}");
}

#[test]
#[ignore = "needs Python"]
fn a_restart_waits_for_each_process_as_the_first_start_does() {
    let slow = "[[cluster.process]]\nready = 'up'\n\
        command = 'sh -c \"rm -f up; sleep 0.2; touch up; echo up; exec sleep 999\"'";
    let eager =
        "[[cluster.process]]\ncommand = 'sh -c \"sleep 0.1; test -e up && exec sleep 999\"'";
    let processes = format!("crashes = 'simple'\n{slow}\n{eager}\n{STORE}");
    node(CRASH, &processes).ends(RUN, 0);
}

/// Returns a node whose store has `new` in place of `old` in its source.
fn changed_store(old: &str, new: &str) -> Bench {
    let bench = node("", STORE);
    let source = bench.get("web_store.py");
    assert!(source.contains(old), "the store has no {old}");
    bench.put("web_store.py", &source.replace(old, new));
    bench
}

#[test]
#[ignore = "needs Python"]
fn the_http_adapter_reaches_localhost_and_skips_interim_responses() {
    changed_store("(ADDRESS, 8000)", "('127.0.0.1', 8000)").ends(RUN, 0);
    let response = "self.send_response(status)";
    let hints = format!("self.send_response_only(103); self.end_headers(); {response}");
    changed_store(response, &hints).ends(RUN, 0);
}

#[test]
#[ignore = "needs Python"]
fn a_write_that_gets_302_is_not_repeated_and_its_answer_is_quoted() {
    let once = "self.answer(500 if value in seen else 302); seen.add(value)";
    let bench = changed_store(
        "self.answer(200 if ADDRESS == LEADER else AT_FOLLOWER)",
        once,
    );
    bench.put(
        "web_store.py",
        &bench
            .get("web_store.py")
            .replace("import sys", "import sys; seen = set()"),
    );
    let run = "run it.toml --server web_store.py";
    let report = report(&bench, &format!("{run} --strict"), 1);
    assert!(
        report.contains("gets an error from n0: the server answered: 302"),
        "{report}"
    );

    let file = bench
        .get("it.toml")
        .replace("body = \"{value}\"", "body = \"{value}\", success = 302");
    bench.put("it.toml", &file);
    bench.ends(&*format!("{run} --strict"), 0);
}

#[test]
#[ignore = "needs Python"]
fn the_redis_adapter_follows_moved() {
    let bench = store("python3 -S script.py");
    let adapter = "adapter = { kind = 'redis', port = 8000 }\nworkload = 'g-set'\nrest = '1s'";
    let file = bench.get("it.toml").replace(HTTP, adapter);
    bench.put("it.toml", &file.replace("linearizable", "no-lost-element"));
    let script = "import os, socket
own, items, door = os.environ['SEEDBED_ADDRESS'], [], socket.create_server(('', 8000))
while True:
    with door.accept()[0] as peer:
        words = peer.recv(999).decode().split()
        if 'SADD' in words and own == '127.77.0.1': items.append(words[-1])
        answer = ':1' if 'SADD' in words else '\\r\\n+'.join([f'*{len(items)}', *items])
        if words: peer.sendall((answer if own == '127.77.0.1' else '-MOVED 7 127.77.0.1:8000').encode() + b'\\r\\n')";
    bench.put("script.py", script);
    let report = report(
        &bench,
        "run it.toml --server python3 --server script.py --details",
        0,
    );
    assert!(report.contains(" 0 failed, 0 unknown"), "{report}");
}
