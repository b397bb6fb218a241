//! Nodes that loop, spin, stop reading, or use randomness that the exact tier cannot see.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::bench::{Bench, text};

/// A node for `unique-ids` or `broadcast` that first gives each message to the test's `hook`.
const NODE: &str = r#"
import json, os, sys, threading, time
def send(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)
def reply(**fields):
    send(src, type=kind + "_ok", in_reply_to=body["msg_id"], **fields)
HOOK
count, values = 0, []
for line in sys.stdin:
    message = json.loads(line)
    src, me, body = message["src"], message["dest"], message["body"]
    kind, count = body["type"], count + 1
    others = [it for it in ("n0", "n1", "n2") if it != me]
    fields = hook()
    if kind == "generate":
        reply(**fields or {"id": f"{me}-{count}"})
    elif kind == "read":
        reply(messages=values)
    elif src.startswith("c"):
        reply()
"#;

const IDS: &str = "-w unique-ids --time-limit 8 --rate 2";

/// Tests the node with the body of `hook`, and returns the report on one line.
fn report(hook: &str, flags: &str, status: i32) -> String {
    let bench = Bench::new();
    let hook = format!("def hook():\n    {}", hook.replace('\n', "\n    "));
    bench.put("node.py", &NODE.replace("HOOK", &hook));
    let command = format!("test {flags} --node-count 3 --bin python3 node.py");
    let output = text(&bench.ends(&*command, status).stdout);
    Vec::from_iter(output.split_whitespace()).join(" ")
}

#[track_caller]
fn assert_says(report: &str, words: &str) {
    assert!(report.contains(words), "{report}");
}

/// Returns a hook in which each request starts a loop between two nodes that lasts so long.
fn bouncing(seconds: f64) -> String {
    format!(
        "if kind == 'generate': send(others[0], type='ball', until=time.time() + {seconds})\n\
         if kind == 'ball' and time.time() < body['until']: send(src, **body)"
    )
}

#[test]
#[ignore = "needs Python"]
fn a_loop_that_ends_by_itself_is_only_slowed_down() {
    assert_says(&report(&bouncing(2.0), IDS, 0), "repeats `ball` in a loop");
}

#[test]
#[ignore = "needs Python"]
fn a_loop_is_an_error_only_if_it_goes_on_without_a_fault() {
    assert_says(&report(&bouncing(1e3), IDS, 1), "same messages for 5 s");
    let faults = format!("{IDS} --nemesis partition --nemesis-interval 2");
    let cut_off = "if kind == 'init': send(me, type='ball')\nif kind == 'ball': send(me, **body)";
    assert_says(&report(cut_off, IDS, 1), "same messages for 5 s");
    assert_says(&report(cut_off, &faults, 0), "repeats `ball` in a loop");
}

#[test]
#[ignore = "needs Python"]
fn messages_that_multiply_are_an_error() {
    let hook = "if kind in ('generate', 'ball'):\n    for it in others: send(it, type='ball')";
    assert_says(&report(hook, IDS, 1), "whose messages multiply");
}

#[test]
#[ignore = "needs Python"]
fn a_node_that_answers_while_a_thread_spins_is_undecided() {
    let hook = "def spin():\n    while True: sum(range(20_000)), time.time()\n\
                if count == 2 and me == 'n0': threading.Thread(target=spin).start()";
    let report = report(hook, "-w unique-ids --time-limit 600 --rate 30", 3);
    assert_says(&report, "one of its threads hardly waited");
    assert_says(&report, "--tier recorded");
}

#[test]
#[ignore = "needs Python"]
fn a_node_that_logs_large_values_is_undecided() {
    let hook = "for _ in range(70 * (count == 2)): print('x' * 1_000_000, file=sys.stderr)";
    assert_says(&report(hook, IDS, 3), "wrote more than 64 MiB");
}

#[test]
#[ignore = "needs Python"]
fn the_clock_is_later_than_a_recent_epoch() {
    let hook = "assert time.gmtime().tm_year == 2035";
    report(hook, IDS, 0);
}

#[test]
#[ignore = "needs Python"]
fn a_node_whose_reader_has_died_is_shown_with_its_log() {
    let hook = "if kind == 'init': threading.Timer(1e6, print).start()\n\
                if kind == 'generate' and me == 'n0': send('n1', type='bulk', data='x' * 4_000_000)\n\
                if kind == 'bulk': missing_name";
    let report = report(hook, "-w unique-ids --time-limit 8 --rate 20", 1);
    assert_says(&report, "n1 stopped reading its standard input");
    assert_says(&report, "NameError");
    assert_says(&report, "n1 last wrote something at");
}

#[test]
#[ignore = "needs Python"]
fn a_run_that_depends_on_more_than_its_seed_is_not_called_repeatable() {
    let hook = "return {'id': f'{os.getcwd()}-{count}'}";
    assert_says(&report(hook, IDS, 0), "exact; not repeatable");
    assert_says(&report("pass", IDS, 0), "exact; the seed repeats this run");
}

#[test]
#[ignore = "needs Python"]
fn a_value_that_is_on_its_way_at_the_end_is_not_said_to_be_unsent() {
    let hook = "if kind == 'broadcast': values.append(body['message'])\n\
                if kind == 'read' and time.monotonic() > 1_010:\n    \
                for it in others: send(it, type='gossip', values=values)";
    let report = report(hook, "-w broadcast --time-limit 2 --latency 100", 1);
    assert_says(&report, "It had not arrived by the end of the run.");
}

#[test]
#[ignore = "needs Python"]
fn a_node_that_polls_does_not_fall_behind() {
    let bench = Bench::new();
    let polling = "import select\n\
                   def lines():\n    \
                   while True:\n        \
                   if select.select([0], [], [], 0)[0]: yield from os.read(0, 9999).splitlines()\n\
                   def hook(): pass";
    let node = NODE
        .replace("HOOK", polling)
        .replace("sys.stdin", "lines()");
    bench.put("node.py", &node);
    let command =
        "test -w unique-ids --node-count 1 --time-limit 2 --rate 100 --bin python3 node.py";
    let (result, status) = bench.answer(&Vec::from_iter(command.split(' ')));
    let served = result["operations"]["ok"].as_u64().unwrap();
    assert!(status == 0 && served > 150, "{served} of about 200");
}
