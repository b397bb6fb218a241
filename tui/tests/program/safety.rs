//! Tests that nothing is lost or leaked by default: permissions, signals and parallel commands.
#![cfg(unix)]

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};

use crate::bench::{Bench, text};

fn mode(bench: &Bench, name: &str) -> u32 {
    let metadata = fs::metadata(bench.path(name)).unwrap();
    metadata.permissions().mode() & 0o777
}

fn set_mode(bench: &Bench, name: &str, mode: u32) {
    fs::set_permissions(bench.path(name), Permissions::from_mode(mode)).unwrap();
}

#[test]
fn a_copy_or_a_replacement_is_no_more_open_than_its_original() {
    let bench = Bench::new();
    bench.prints("store --engine lsm --dir live put card 4111");
    set_mode(&bench, "live", 0o700);
    fs::create_dir(bench.path("open")).unwrap();
    set_mode(&bench, "open", 0o755);
    for command in ["backup copy", "salvage saved", "backup open"] {
        bench.prints(&format!("store --dir live {command}"));
    }
    let modes = ["copy", "saved", "open", "open/STORE"].map(|name| mode(&bench, name));
    assert_eq!(modes, [0o700, 0o700, 0o755, 0o600]);
    assert_eq!(bench.prints("store --dir open get card"), "4111\n");

    bench.put("s.toml", "");
    set_mode(&bench, "s.toml", 0o640);
    bench.prints("new single-leader --out s.toml --force");
    assert_eq!(mode(&bench, "s.toml"), 0o640);
    bench.prints("course assign ann --exercises 2 --into week");
    assert_eq!(mode(&bench, "week/keys.json"), 0o600);
}

#[test]
fn a_node_has_a_private_folder_and_no_variable_that_only_begins_like_an_inherited_one() {
    let bench = Bench::new();
    bench.put("node.sh", "#!/bin/sh\nenv >&2\nls -ld .. >&2\n");
    set_mode(&bench, "node.sh", 0o755);
    let mut test = bench.command("test -w echo --bin ./node.sh --node-count 1 --tier recorded");
    let variables = [
        "HOMEBREW_TOKEN",
        "GEM_HOST_API_KEY",
        "USER_PASSWORD",
        "GEM_HOME",
    ];
    test.envs(variables.map(|name| (name, "made-up")));
    assert_eq!(test.output().unwrap().status.code(), Some(1));
    let log = bench.get("store/latest/node-logs/n0.log");
    assert_eq!(log.matches("made-up").count(), 1, "{log}");
    assert!(
        log.contains("GEM_HOME=") && log.contains("drwx------"),
        "{log}"
    );
}

#[test]
fn a_backup_leaves_a_file_that_is_saved_in_its_target_meanwhile() {
    let bench = Bench::new();
    bench.prints("store --engine hash --dir live put a 1");
    let busy = seedbed_sim::FileDisk::open(bench.path("live")).unwrap();
    let mut backup = bench.command("store --dir live backup copy");
    let mut backup = backup.stderr(Stdio::null()).spawn().unwrap();
    while !bench.path("live/BACKUP").exists() {
        std::thread::yield_now();
    }
    fs::create_dir(bench.path("copy")).unwrap();
    bench.put("copy/NOTES.txt", "mine");
    drop(busy);
    assert_eq!(backup.wait().unwrap().code(), Some(2));
    assert_eq!(bench.get("copy/NOTES.txt"), "mine");
    assert_eq!(bench.files(), ["copy", "live"]);
}

#[test]
fn a_signal_removes_what_is_unfinished() {
    let bench = Bench::new();
    bench.prints("store --engine hash --dir live put a 1");
    let _busy = seedbed_sim::FileDisk::open(bench.path("live")).unwrap();
    let mut backup = bench.command("store --dir live backup copy");
    let mut backup = backup.stderr(Stdio::null()).spawn().unwrap();
    while !bench.path("live/BACKUP").exists() {
        std::thread::yield_now();
    }
    assert_eq!(bench.files().len(), 2);
    let kill = format!("kill {}", backup.id());
    assert!(
        Command::new("sh")
            .args(["-c", &kill])
            .status()
            .unwrap()
            .success()
    );
    assert_eq!(backup.wait().unwrap().signal(), Some(15));
    assert_eq!(bench.files(), ["live"]);
}

#[test]
fn parallel_commands_keep_each_others_progress() {
    let bench = Bench::of(&["course", "--dir", "c"]);
    let numbers = ["1", "2", "3", "4", "5", "7"];
    for number in numbers {
        bench.prints(&["start", number]);
    }
    let hint = |number| {
        bench
            .command(&["hint", number])
            .stdout(Stdio::null())
            .spawn()
    };
    for child in numbers.map(hint) {
        assert!(child.unwrap().wait().unwrap().success());
    }
    let progress = bench.get("c/seedbed-progress.json");
    assert_eq!(progress.matches("\"hints\": 1").count(), numbers.len());
}

#[test]
fn a_failed_save_of_progress_hides_no_verdict() {
    let bench = Bench::of(&["course", "--dir", "c"]);
    bench.prints("start 2");
    fs::create_dir(bench.path("c/seedbed-progress.json")).unwrap();
    let output = bench.ends("check 2", 1);
    assert!(!output.stdout.is_empty());
    assert!(text(&output.stderr).contains("progress was not saved"));
}

#[test]
fn a_gradebook_needs_the_assignment_and_has_a_row_for_every_learner() {
    let bench = Bench::of(&["course"]);
    bench.prints("assign ann bob --exercises 18 --into week");
    let error = bench.refuses("grade week/ann --format totals");
    assert!(error.contains("--assignment"), "{error}");
    let totals = bench.prints("grade week/ann --format totals --assignment week");
    assert!(totals.ends_with("\nbob,0,0,0,100\n"), "{totals}");
}

#[test]
fn a_closed_pipe_does_not_stop_later_statements() {
    let bench = Bench::of(&["query", "--dir", "d"]);
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let script = "CREATE TABLE t (a INT); SELECT 1; SELECT 2; INSERT INTO t VALUES (7)";
    let status = bench
        .command(&[script])
        .stdout(writer)
        .stderr(Stdio::null())
        .status();
    assert!(status.unwrap().success());
    assert_eq!(bench.prints(&["--format=csv", "SELECT a FROM t"]), "a\n7\n");
}
