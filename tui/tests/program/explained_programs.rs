//! What reports say about programs that fail, or that pass for the wrong reason.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use crate::bench::{Bench, text};

/// Tests a node that runs `code` for each message but `init`, and returns the words of its report.
fn report(code: &str, options: &str, status: i32) -> String {
    let node = format!(
        "import json, os, sys, time\nstore = {{}}\n\
         def send(dest, **body): print(json.dumps(dict(src=m['dest'], dest=dest, body=body)), flush=True)\n\
         def reply(**fields): send(m['src'], **{{'type': kind + '_ok', 'in_reply_to': b['msg_id'], **fields}})\n\
         for m in map(json.loads, sys.stdin):\n b = m['body']; kind = b['type']\n \
         if kind == 'init': reply(); continue\n {}\n",
        code.replace('\n', "\n ")
    );
    let bench = Bench::new();
    bench.put("node.py", &node);
    let test = format!("test {options} --details --bin python3 node.py");
    let report = text(&bench.ends(&*test, status).stdout);
    Vec::from_iter(report.split_whitespace()).join(" ")
}

const ECHO: &str = "-w echo --node-count 1 --time-limit 2 --rate 5";

#[test]
#[ignore = "needs Python"]
fn advice_distinguishes_an_open_error_from_a_late_reply() {
    let erring = report("reply(type='error', code=13)", ECHO, 1);
    assert!(erring.contains("answered with an error"), "{erring}");
    let late = report("time.sleep(6); reply(echo=b['echo'])", ECHO, 1);
    assert!(late.contains("No reply came before the timeout"), "{late}");
}

#[test]
#[ignore = "needs Python"]
fn a_node_that_mostly_polls_gets_a_warning() {
    let node = |seconds| {
        format!(
            "end = time.monotonic() + {seconds}\nwhile time.monotonic() < end: pass\nreply(echo=b['echo'])"
        )
    };
    let warns = |seconds| report(&node(seconds), ECHO, 0).contains("in loops that poll");
    assert!(warns(0.2) && !warns(0.001));
}

#[test]
#[ignore = "needs Python"]
fn transactions_that_are_never_replicated_do_not_pass() {
    let node = "for step in b['txn']:\n if step[0] == 'w': store[step[1]] = step[2]\n \
        step[2] = store.get(step[1])\nreply(txn=b['txn'])";
    let options =
        "-w txn-rw-register --time-limit 1 --rate 200 --consistency-models read-committed";
    let two = report(node, &format!("{options} --node-count 2"), 3);
    assert!(two.contains("written at another node"), "{two}");
    report(node, &format!("{options} --node-count 1"), 0);
}

#[test]
#[ignore = "needs Python"]
fn the_cause_names_a_refused_copy_and_an_early_acknowledgement() {
    let node = "if kind == 'add':\n store[b['element']] = 1; reply()\n \
        send('n1' if m['dest'] == 'n0' else 'n0', type='copy', element=b['element'])\n\
        if kind == 'copy': send(m['src'], type='copy_refused')\n\
        if kind == 'read': reply(value=list(store))";
    let options =
        "-w g-set --node-count 2 --time-limit 1 --rate 20 --latency 10 --latency-dist constant";
    let report = report(node, options, 1);
    assert!(report.contains("answered `copy_refused`"), "{report}");
    assert!(report.contains("came before that copy"), "{report}");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "a long run"]
    fn a_run_of_the_size_of_a_challenge_has_a_cause() {
        let node = "if m['src'] == 'lin-kv': continue\n\
            for key in range(3): send('lin-kv', type='write', msg_id=1, key=key, value=1)\n\
            if kind == 'send':\n log = store.setdefault(b['key'], []); log.append([len(log), b['msg']])\n \
            reply(offset=len(log) - 1)\n\
            elif kind == 'poll': reply(msgs={k: store.get(k, [])[at:] for k, at in b['offsets'].items()})\n\
            elif kind == 'commit_offsets': reply()\nelse: reply(offsets={})";
        let options = "-w kafka --node-count 2 --concurrency 2n --time-limit 20 --rate 1000";
        let report = report(node, &format!("{options} --format json"), 1);
        let report: serde_json::Value = serde_json::from_str(&report).unwrap();
        assert!(report["events"].as_u64().unwrap() > 300_000);
        let cause = report["cause"].to_string();
        assert!(cause.contains("n0") && cause.contains("n1"), "{cause}");
    }
}
