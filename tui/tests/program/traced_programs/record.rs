//! Branches, restarts and saved records.

use std::fs;

use seedbed_programs::{Problem, Record, Tier, native};

use super::{Node, Script};

const JOINER: &str = r#"while read -r line; do all="$all$line"; echo "$all"; done"#;

#[test]
fn a_branch_replays_its_node_only_in_the_exact_tier() {
    for mut node in Script::shell(JOINER).in_both_tiers() {
        node.ask("a");
        let mut branch = node.clone();
        assert_eq!(node.ask("b").as_deref(), Some("ab"));
        assert_eq!(branch.clone().ask("b").as_deref(), Some("ab"));
        let answer = branch.ask("c");
        match node.record.tier() {
            Tier::Exact => assert_eq!(
                (answer.as_deref(), &*branch.problems),
                (Some("ac"), &[][..])
            ),
            Tier::Recorded => assert_eq!(branch.problems, [Problem::NotRecorded]),
        }
        assert_eq!(node.ask("d").as_deref(), Some("abd"));
    }
}

#[test]
fn a_saved_record_replays_without_the_program() {
    for mut node in Script::shell(JOINER).in_both_tiers() {
        node.ask("a \"quoted\"");
        node.ask("ü");
        let saved = node.record.save();
        let mut replay = Node::start_in(Record::load(&saved).expect("a record"), 1);
        replay.ask("a \"quoted\"");
        assert_eq!(replay.ask("ü").as_deref(), Some("a \"quoted\"ü"));
        assert_eq!(replay.record.save(), saved);
        replay.ask("new");
        assert_eq!(replay.problems, [Problem::NotRecorded]);
    }
}

#[test]
fn a_damaged_record_is_rejected_with_its_line() {
    let header = r#"{"seedbed_record":1,"tier":"exact"}"#;
    let orphan = r#"{"from":1,"at":0,"wall":0,"event":"wake"}"#;
    for (text, expected) in [
        (String::new(), "line 1, column 1: EOF"),
        (
            header.replace('1', "2"),
            "line 1, column 1: expected a record of version 1",
        ),
        (
            format!("{header}\n{orphan}"),
            "line 2, column 1: expected an earlier step",
        ),
        (
            format!("{header}\n{{\"from\":0}}"),
            "line 2, column 10: missing field `at`",
        ),
    ] {
        let error = Record::load(&text).expect_err(&text).to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn a_restart_keeps_the_folder_and_loses_the_memory() {
    let body =
        r#"while read -r line; do all="$all$line"; printf "$line" >>f; echo "$all $(cat f)"; done"#;
    for mut node in Script::shell(body).in_both_tiers() {
        assert_eq!(node.ask("a").as_deref(), Some("a a"));
        node.restart(1);
        assert_eq!(node.ask("b").as_deref(), Some("b ab"));
        let program = node.record.program().expect("a program").clone();
        assert_eq!(Node::start(program, 1).ask("c").as_deref(), Some("c c"));
    }
}

#[test]
fn without_a_launcher_a_program_falls_back_and_says_why() {
    let script = Script::shell(JOINER);
    let program = native::open(None, &script.path, &[], Vec::new(), None).expect("a program");
    assert_eq!(program.tier(), Tier::Recorded);
    assert!(program.fallback_reason().is_some());
    let forced = native::open(None, &script.path, &[], Vec::new(), Some(Tier::Exact))
        .expect_err("no launcher");
    assert!(
        forced
            .to_string()
            .contains("the exact tier is not available")
    );
}

#[test]
#[ignore = "needs the exact tier"]
fn a_replay_that_differs_is_reported() {
    let script = Script::shell(r#"while read -r _; do cat "${0%/*}/shared"; done"#);
    let shared = script.folder.path().join("shared");
    fs::write(&shared, "old\n").expect("a file");
    let mut node = script.start(Tier::Exact);
    node.ask("");
    node.record.stop();
    fs::write(&shared, "new\n").expect("a file");
    node.ask("");
    assert_eq!(node.problems, [Problem::Diverged]);
}
