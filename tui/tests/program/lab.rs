//! Tests the screens in a real terminal, and `seedbed explore` with plain-text output.

use std::io::{self, Write};
use std::process::Command;

use seedbed_test_size::chosen;

use crate::bench::{Bench, text};

#[test]
fn the_query_screen_works_in_a_real_terminal() {
    walk("query-walk.sh");
}

fn walk(script: &str) {
    if Command::new("tmux").arg("-V").output().is_err() {
        let _ = writeln!(io::stderr(), "skipped: {script} needs tmux");
        return;
    }
    let script = format!("{}/../tests/{script}", env!("CARGO_MANIFEST_DIR"));
    for size in chosen([["120", "40"], ["80", "24"]], |it| it[0] == "80") {
        let walk = Command::new("bash")
            .args([&script, env!("CARGO_BIN_EXE_seedbed")])
            .args(size)
            .output()
            .unwrap();
        assert!(
            walk.status.success(),
            "{}{}",
            text(&walk.stdout),
            text(&walk.stderr)
        );
    }
}

#[test]
fn plain_lines_tell_the_story_and_suggest_a_command_that_cures_it() {
    let bench = Bench::new();
    let story = bench.prints(&["explore", "ddia/5-3", "--plain"]);
    assert!(story.is_ascii(), "{story}");
    insta::assert_snapshot!(story);
    let command = story
        .lines()
        .find_map(|line| line.strip_prefix("Read from the leader: seedbed "))
        .unwrap();
    let cured = bench.prints(&command.split(' ').collect::<Vec<_>>()[..]);
    assert!(
        cured.contains("No anomalies.") && !cured.contains("Why"),
        "{cured}"
    );
}

#[test]
fn a_changed_run_reports_its_gain_and_its_cost() {
    let report = Bench::new().prints("run ddia/5-2 --set acknowledgement=all --width 200");
    let line = |label| report.lines().find(|it| it.starts_with(label));
    assert!(line("cost").expect(&report).contains("latency"), "{report}");
    let same = Bench::new().prints("run ddia/5-3 --set routing=any-follower");
    assert!(same.contains("Nothing changed"), "{same}");
}

#[test]
fn a_wrong_setting_is_refused_before_the_lab_opens() {
    let bench = Bench::new();
    for (setting, told) in [
        ("rooting=leader", "routing"),
        ("routing=boss", "any-follower"),
        ("routing", "="),
    ] {
        let refusal = bench.refuses(&["explore", "ddia/5-3", "--set", setting]);
        assert!(refusal.contains(told), "{refusal}");
        assert_eq!(refusal.matches("error:").count(), 1, "{refusal}");
    }
}

#[test]
#[ignore = "drives tmux through a long walk; .ci/slow runs it"]
fn the_whole_walk_works_in_a_real_terminal() {
    walk("lab-walk.sh");
}

#[test]
fn play_answers_each_line_of_standard_input_and_names_the_line_of_a_mistake() {
    let bench = Bench::new();
    let play = |arguments: &str, lines: &str| {
        bench.put("lines", lines);
        let lines = std::fs::File::open(bench.path("lines")).unwrap();
        bench.command(arguments).stdin(lines).output().unwrap()
    };
    let lines =
        "\u{feff}# A comment.\r\ncut a; put x 1\r\nget\r\nwait 2s; save lost.toml --regression\r\n";
    let played = play("play single-leader", lines);
    assert_eq!(played.status.code(), Some(2));
    assert!(text(&played.stdout).contains("lost write"));
    assert!(text(&played.stderr).starts_with("error: line 3: "));
    bench.ends("run lost.toml", 1);
    bench.ends("run lost.toml --set acknowledgement=majority", 0);

    let saved = bench.get("lost.toml");
    let again = play("play ddia/5-3 --at 20ms", "get 55555; save lost.toml\n");
    assert!(text(&again.stderr).contains("lost.toml exists"));
    assert_eq!(bench.get("lost.toml"), saved);

    bench.put("own.toml", "title = 1\n");
    assert!(
        bench
            .refuses("play --challenge own.toml")
            .contains("own.toml:1:9")
    );
    assert!(bench.refuses("play --challenge 19").contains("own-write"));
}
