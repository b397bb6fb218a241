//! The effect of power cuts on a node's folder.

use std::collections::BTreeSet;
use std::fs;

use seedbed_programs::{DiskRules, Remark};
use seedbed_sim::CrashPolicy;

use super::{Node, Script};

/// A node that runs each line as Python, and answers with its files.
const NODE: &str = r#"
import mmap, sys
from os import *
from builtins import open as file
def put(name, text='', mode='a'):
    with file(name, mode) as it: it.write(text)
def flush(*names):
    for name in names: fsync(open(name, 0))
for line in sys.stdin:
    exec(line)
    names = sorted(f'{top}/{it}'[2:] for top, _, files in walk('.') for it in files)
    print(*(f'{it}={file(it, "rb").read()!r}'.replace("b'", "").replace("'", "") for it in names), flush=True)
"#;

fn rules(policy: CrashPolicy, has_lost_power: bool) -> Option<DiskRules> {
    let mut rules = DiskRules::default();
    (rules.can_lose_power, rules.has_lost_power, rules.policy) = (true, has_lost_power, policy);
    Some(rules)
}

/// Runs some code, cuts the power, and returns the node with its files.
fn after_cut(script: &Script, code: &str, policy: CrashPolicy, seed: u64) -> (Node, String) {
    let mut node = script.boot(rules(policy, true));
    assert!(node.ask(code).is_some(), "{code}: {:?}", node.problems);
    node.boot(seed, rules(policy, true));
    let files = node.ask("").expect(code);
    (node, files)
}

fn is_unsimulated(node: &Node) -> bool {
    node.remarks
        .iter()
        .any(|it| matches!(it, Remark::Unsimulated(_)))
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn exactly_the_synced_changes_are_sure_to_survive() {
    let script = Script::python(NODE);
    for (code, expected) in [
        ("put('a', '2')", "a=1"),
        ("put('a', '2'); flush('a'); put('a', '3')", "a=12"),
        ("put('a', '2', 'w')", "a=1"),
        ("put('c', '2'); flush('c')", "a=1"),
        ("put('c', '2'); flush('.')", "a=1 c="),
        ("put('c', '2'); flush('c'); rename('c', 'a')", "a=1"),
        ("put('c', '2'); rename('c', 'a'); flush('.')", "a="),
        (
            "put('c', '2'); flush('c'); rename('c', 'a'); flush('.')",
            "a=2",
        ),
        ("remove('a'); put('a', '2'); flush('a')", "a=1"),
        (
            "link('a', 'c'); remove('a'); flush('.'); put('c', '2'); flush('c')",
            "c=12",
        ),
        ("mkdir('d'); put('d/c', '2'); flush('d/c', 'd')", "a=1"),
        (
            "mkdir('d'); rename('a', 'd/c'); flush('.'); rename('d', 'e'); put('e/c', '2'); flush('e/c')",
            "d/c=12",
        ),
        ("mkdir('d'); put('d/c', '2'); sync()", "a=1 d/c=2"),
        (
            "symlink('c', 's'); put('s', '2'); flush('s', '.')",
            "a=1 c=2 s=2",
        ),
        (
            "pwrite(open('a', O_RDWR | O_SYNC), b'23', 1); truncate('a', 0)",
            "a=123",
        ),
        (
            "f = open('a', O_RDWR); writev(f, [b'2', b'34']); ftruncate(f, 2); fdatasync(f)",
            "a=23",
        ),
        (
            "sendfile(open('c', O_RDWR | O_CREAT), open('a', 0), 0, 1); sync()",
            "a=1 c=1",
        ),
        ("m = mmap.mmap(open('a', O_RDWR), 1); m[0] = 50", "a=1"),
        (
            "m = mmap.mmap(open('a', O_RDWR), 1); m[0] = 50; m.flush(); m[0] = 51",
            "a=2",
        ),
        ("mmap.mmap(open('a', O_RDWR), 1)[0] = 50; flush('a')", "a=2"),
        (
            "system('printf 2 >>a; sync a; printf 3 >>$TMPDIR/a')",
            "a=12",
        ),
    ] {
        let code = format!("put('a', '1'); flush('a', '.'); {code}");
        let (node, files) = after_cut(&script, &code, CrashPolicy::Drop, 1);
        assert_eq!(
            (&*files, is_unsimulated(&node)),
            (expected, false),
            "{code}"
        );
        let (node, files) = after_cut(&script, &code, CrashPolicy::Keep, 1);
        assert_eq!(files, node.lines[0], "{code}");
    }
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn an_unsynced_write_can_be_torn_and_stays_unsynced_after_a_kill() {
    let (script, code) = (Script::python(NODE), "put('a'); sync(); put('a', '12')");
    let results = BTreeSet::from_iter(
        (1..=12).map(|seed| after_cut(&script, code, CrashPolicy::Prefix, seed).1),
    );
    assert_eq!(Vec::from_iter(results), ["a=", "a=1", "a=12"]);

    let mut node = script.boot(rules(CrashPolicy::Drop, false));
    node.ask(code);
    for (has_lost_power, expected) in [(false, "a=12"), (true, "a=")] {
        node.boot(1, rules(CrashPolicy::Drop, has_lost_power));
        assert_eq!(node.ask("").as_deref(), Some(expected));
    }
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn links_do_not_lead_a_power_cut_out_of_the_folder() {
    let script = Script::python(NODE);
    let outside = script.folder.path().join("outside");
    fs::create_dir(&outside).expect("a folder");
    fs::write(outside.join("a"), "mine").expect("a file");
    for code in [
        "put('a', '1'); sync(); remove('a'); symlink(out + '/a', 'a')",
        "put('a', '1'); sync(); remove('a'); link(out + '/a', 'a')",
        "mkdir('d'); put('d/a', '1'); sync(); rename('d', 'e'); symlink(out, 'd')",
        "symlink(out, 'd'); sync(); remove('d'); mkdir('d'); put('d/a', '1'); flush('d/a', 'd')",
    ] {
        for policy in [CrashPolicy::Drop, CrashPolicy::Keep] {
            let (node, _) = after_cut(&script, &format!("out = {outside:?}; {code}"), policy, 1);
            assert_eq!(fs::read_to_string(outside.join("a")).expect(code), "mine");
            assert!(
                code.contains(" link(") || node.record.files().iter().all(|it| it.1 == b"1"),
                "{code}"
            );
        }
    }
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn a_write_outside_the_folder_is_not_simulated() {
    let (script, code) = (Script::python(NODE), "put(sys.argv[0] + '.state', '1')");
    assert!(is_unsimulated(
        &after_cut(&script, code, CrashPolicy::Drop, 1).0
    ));
}
