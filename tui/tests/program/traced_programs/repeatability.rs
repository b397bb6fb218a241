//! The exact tier's promise: one seed gives one run.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use seedbed_programs::{Event, Tier};
use seedbed_sim::Span;

use super::{Node, Script, open};
use crate::bench::Bench;

/// Returns a node of `tests/nodes/gossip`, which is compiled into `folder` if necessary.
fn gossip_node(name: &str, folder: &Path) -> PathBuf {
    let nodes = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/nodes/gossip");
    let compiler: &[&str] = match name {
        "node.go" => &["go", "build"],
        "node.rs" => &["rustc", "--edition=2024"],
        _ => return nodes.join(name),
    };
    let binary = folder.join("gossip");
    let mut command = Command::new(compiler[0]);
    command
        .args(&compiler[1..])
        .arg("-o")
        .arg(&binary)
        .arg(nodes.join(name));
    assert!(command.status().expect(compiler[0]).success());
    binary
}

fn request(body: &str) -> Event {
    Event::Line(format!(r#"{{"src":"c0","dest":"n0","body":{{"msg_id":1,{body}}}}}"#).into())
}

/// Lets a node gossip for a while, and gives it a value after each message.
fn gossip(node: &mut Node, values: std::ops::Range<u32>) {
    for value in values {
        node.step(request(&format!(r#""type":"broadcast","message":{value}"#)));
        let count = node.lines.len();
        node.run_until(|it| it.lines[count..].iter().any(|it| it.contains("noise")));
    }
}

fn repeats(name: &str) {
    let folder = tempfile::tempdir().expect("a folder");
    let file = gossip_node(name, folder.path());
    let program = open(&file, Some(Tier::Exact)).expect("a program");
    let started = |seed| {
        let mut node = Node::start(program.clone(), seed);
        node.step(request(
            r#""type":"init","node_id":"n0","node_ids":["n0","n1","n2"]"#,
        ));
        gossip(&mut node, 0..10);
        node
    };

    let mut node = started(1);
    assert_ne!(node.lines, started(2).lines);
    let mut branch = node.clone();
    gossip(&mut node, 10..15);
    gossip(&mut branch, 20..25);
    let mut direct = started(1);
    gossip(&mut direct, 20..25);
    assert_eq!(branch.problems, []);
    assert_eq!(branch.lines, direct.lines);
    assert!(branch.lines.len() > 30, "{:?}", branch.lines);

    ten_runs_give_one_digest(&file);
}

/// Runs a cluster twice alone, and then eight times at once so that the processors are busy.
fn ten_runs_give_one_digest(file: &Path) {
    let flags = "test -w broadcast --tier exact --seed 7 --node-count 3 --time-limit 2 --rate 10 \
                 --nemesis partition --nemesis-interval 0.5 --bin";
    let mut arguments = Vec::from_iter(flags.split(' '));
    arguments.push(file.to_str().expect("a UTF-8 path"));
    let run = || {
        let bench = Bench::new();
        let (report, status) = bench.answer(&arguments);
        assert_eq!(status, 0, "{report}");
        let digest = report["digest"].as_str().expect("a digest").to_owned();
        (digest, bench.get("store/latest/record.jsonl"))
    };
    let mut runs = vec![run(), run()];
    thread::scope(|scope| {
        let threads = [(); 8].map(|()| scope.spawn(run));
        runs.extend(threads.map(|it| it.join().expect("a run")));
    });
    for (digest, record) in &runs {
        assert_eq!(*digest, runs[0].0);
        let mut lines = record.lines().zip(runs[0].1.lines());
        assert_eq!(lines.find(|(one, other)| one != other), None);
    }
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn python_threads_repeat() {
    repeats("threads.py");
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn python_asyncio_repeats() {
    repeats("tasks.py");
}

#[test]
#[ignore = "needs the exact tier and Node.js"]
fn javascript_repeats() {
    repeats("node.js");
}

#[test]
#[ignore = "needs the exact tier and Go"]
fn go_repeats() {
    repeats("node.go");
}

#[test]
#[ignore = "needs the exact tier"]
fn rust_repeats() {
    repeats("node.rs");
}

#[test]
#[ignore = "needs the exact tier"]
fn a_wrapper_script_sees_virtual_time_and_seeded_randomness() {
    let script = Script::shell(
        "read -r _; sleep 50 & wait; echo $(date +%FT%T) $$ $(od -An -N8 -tx8 /dev/urandom | cat); read -r _",
    );
    let mut node = script.start(Tier::Exact);
    let line = node.ask("").expect("a line");
    assert!(line.starts_with("2017-03-16T00:00:50 "), "{line}");
    assert_eq!(script.start(Tier::Exact).ask(""), Some(line.clone()));
    node.restart(1);
    assert_ne!(node.ask("").expect("a line")[20..], line[20..]);
    assert_eq!(node.problems, []);
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn every_kind_of_wait_takes_virtual_time() {
    let script = Script::python(
        r"
import os, queue, select, signal, subprocess, threading, time
never, _ = os.pipe()
def poll(poller, timeout):
    poller.register(never, select.POLLIN)
    assert poller.poll(timeout) == []
def join():
    thread = threading.Thread(target=time.sleep, args=[2])
    thread.start()
    thread.join()
def interrupt():
    signal.signal(signal.SIGUSR1, signal.default_int_handler)
    threading.Timer(2, signal.pthread_kill, [threading.get_ident(), signal.SIGUSR1]).start()
    try: os.read(never, 1)
    except KeyboardInterrupt: pass
def spin():
    end = time.time() + 2
    while time.time() < end: pass
def kill():
    try: subprocess.run(['sleep', '30'], timeout=2)
    except subprocess.TimeoutExpired: pass
input()
for wait in [lambda: time.sleep(2), lambda: threading.Event().wait(2),
             lambda: select.select([never], [], [], 2), lambda: poll(select.poll(), 2000),
             lambda: poll(select.epoll(), 2), lambda: subprocess.run(['sleep', '2']),
             join, interrupt, kill, spin]:
    start = time.monotonic()
    wait()
    print(f'{time.monotonic() - start:.1f}', flush=True)
input()",
    );
    let mut node = script.start(Tier::Exact);
    node.ask("");
    node.run_until(|_| false);
    assert_eq!(
        (node.lines, node.problems),
        (vec!["2.0".to_owned(); 10], vec![])
    );
    assert!(node.now > Span::from_millis(19_900));
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn the_seed_chooses_the_order_of_threads() {
    let script = Script::python(
        "import threading, time\ninput()\norder = []\nstart = threading.Event()\n\
         def run(name): start.wait(); order.append(name)\n\
         for name in 'abcd': threading.Thread(target=run, args=[name]).start()\n\
         start.set(); time.sleep(1); print(''.join(order), flush=True); input()",
    );
    let program = open(&script.path, Some(Tier::Exact)).expect("a program");
    let order = |seed| Node::start(program.clone(), seed).ask("").expect("a line");
    let first = order(0);
    assert_eq!((first.len(), order(0)), (4, first.clone()));
    assert!((1..10).any(|seed| order(seed) != first));
}
