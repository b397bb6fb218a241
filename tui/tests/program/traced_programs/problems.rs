//! Mistakes at the level of processes, and the limits.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use seedbed_programs::{Event, Problem, Tier};

use super::{Script, open};

#[test]
fn a_file_that_cannot_be_executed_gets_advice() {
    let advice = |script: &Script| open(&script.path, None).expect_err("an error").to_string();
    for (text, expected) in [
        ("#!/bin/sh\r\nread x\r\n", "Windows line endings"),
        ("\u{FEFF}#!/bin/sh\n", "byte order mark"),
        ("#!/usr/bin/env pythn3\n", "needs the interpreter pythn3"),
        ("#!/no/ruby -w\n", "needs the interpreter /no/ruby"),
        ("print(1)\n", "has no #! line"),
    ] {
        let advice = advice(&Script::new(text));
        assert!(advice.contains(expected), "{advice}");
    }
    let script = Script::shell("");
    fs::set_permissions(&script.path, fs::Permissions::from_mode(0o644)).expect("a mode");
    assert!(advice(&script).contains("chmod +x"));
    fs::remove_file(&script.path).expect("a file");
    assert!(advice(&script).contains("does not exist"));
}

#[test]
fn a_crash_comes_with_the_end_of_the_log() {
    let body = "read -r _; i=0; while [ $i -lt 40 ]; do i=$((i+1)); echo line $i >&2; done; printf last >&2; exit 3";
    for mut node in Script::shell(body).in_both_tiers() {
        assert_eq!(node.ask("go"), None);
        let message = node.fatal_problem().to_string();
        assert!(message.starts_with("exited with status 3."), "{message}");
        assert!(message.ends_with("line 40\n    last"), "{message}");
        assert!(!message.contains("line 20"), "{message}");
        assert_eq!(*node.step(Event::Wake), Default::default());
    }
    for mut node in Script::shell("kill -s TERM $$").in_both_tiers() {
        assert!(node.fatal_problem().to_string().contains("SIGTERM"));
    }
}

#[test]
fn too_much_output_ends_a_node() {
    for (body, expected) in [
        ("exec yes", Problem::Flood),
        ("exec cat /dev/zero", Problem::LongLine),
    ] {
        for mut node in Script::shell(body).in_both_tiers() {
            assert_eq!(node.fatal_problem(), expected);
        }
    }
}

#[test]
fn a_line_may_be_larger_than_a_pipe() {
    let line = "x".repeat(300_000);
    for mut node in Script::shell("exec cat").in_both_tiers() {
        assert!(node.ask(&line) == Some(line.clone()), "{:?}", node.problems);
    }
}

#[test]
fn unread_input_is_reported() {
    let script = Script::shell("exec sleep 1000");
    for mut node in script.in_both_tiers() {
        node.step(Event::Line("init".into()));
        assert_eq!(node.step(Event::Close).problem, Some(Problem::NotReading));
    }
    for mut node in script.in_both_tiers() {
        for _ in 0..20 {
            node.step(Event::Line("x".repeat(1 << 20).into()));
        }
        assert_eq!(node.problems, [Problem::NotReading]);
    }
}

#[test]
fn closing_the_input_reveals_output_that_was_held_back() {
    for mut node in Script::shell("exec sort").in_both_tiers() {
        node.step(Event::Line("reply".into()));
        assert!(node.lines.is_empty());
        node.step(Event::Close);
        assert_eq!(
            (node.lines, node.problems),
            (vec!["reply".to_owned()], vec![])
        );
    }
}

#[test]
#[ignore = "needs the exact tier"]
fn an_endless_loop_is_stopped() {
    let mut node = Script::shell("while :; do :; done").start(Tier::Exact);
    node.fatal_problem();
    assert_eq!(node.problems, [Problem::Spin, Problem::EndlessLoop]);
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn a_spin_is_interrupted_so_that_other_threads_can_end_it() {
    let script = Script::python(
        "import threading\ninput()\ndone = []\nthreading.Timer(0.02, done.append, [1]).start()\n\
         while not done: pass\nprint('done', flush=True)\ninput()",
    );
    let mut node = script.start(Tier::Exact);
    assert_eq!(node.ask("").as_deref(), Some("done"));
    assert_eq!(node.problems, [Problem::Spin]);
}

#[test]
#[ignore = "needs the exact tier and Python"]
fn a_call_that_is_not_simulated_is_named() {
    for (body, name) in [
        (
            "import os, signal; signal.signal(40, print); os.kill(os.getpid(), 40)",
            "tgkill with a real-time signal",
        ),
        (
            "import fcntl, threading; a, b = open('f', 'w'), open('f'); fcntl.flock(a, 2)\n\
             threading.Timer(1, a.close).start(); fcntl.flock(b, 2)",
            "flock",
        ),
    ] {
        let mut node = Script::python(&format!("{body}\ninput()")).start(Tier::Exact);
        node.run_until(|it| !it.problems.is_empty());
        let call = name.to_owned();
        assert_eq!(node.problems, [Problem::Nondeterministic { call }]);
    }
}
