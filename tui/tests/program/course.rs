//! Tests `seedbed course` as learners and teachers use it, including the build exercises, which
//! need a compiler.

use std::fs;
use std::process::Command;

use seedbed_course::{EXERCISES, Exercise, Kind, lookup};
use seedbed_test_size::chosen;
use serde_json::Value;
use toml_edit::DocumentMut;

use crate::bench::{Bench, text};

const HOME: &str = "seedbed-course";

fn bench() -> Bench {
    Bench::of(&["course"])
}

fn exercise(name: &str) -> &'static Exercise {
    lookup(name).expect("an exercise")
}

fn solved(name: &str) -> String {
    exercise(name).answer_with(&exercise(name).solution)
}

/// Starts an exercise in a learner's folder, writes the answer and returns its path.
fn hand_in(bench: &Bench, learner: &str, name: &str, answer: impl AsRef<[u8]>) -> String {
    bench.prints(&["start", name, "--dir", learner]);
    let path = format!(
        "{learner}/{}/{}",
        exercise(name).folder(),
        exercise(name).kind.answer_file()
    );
    fs::write(bench.path(&path), answer).expect("a file");
    path
}

/// Finds the command that follows a label in the output of a check, and returns the command's
/// arguments.
fn command_after<'a>(output: &'a str, label: &str) -> &'a str {
    let line = output
        .lines()
        .find(|it| it.starts_with(label))
        .expect(output);
    line.split_once("seedbed course ").expect("a command").1
}

fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_learner_fails_takes_hints_and_passes() {
    let bench = bench();
    assert!(
        bench
            .prints("progress")
            .contains("Next: seedbed course start 1")
    );
    assert!(bench.refuses("check 2").contains("seedbed course start 2"));
    assert!(bench.files().is_empty());
    assert!(bench.prints("start 2").contains("cluster.client_timeout"));
    bench.ends("check", 1);
    assert!(!bench.prints("hint 2").contains("Hint 2"));
    assert!(bench.prints("hint 2").contains("Hint 2"));
    assert!(bench.prints("hint 2").contains("last hint"));
    let path = hand_in(&bench, HOME, "2", solved("2"));
    assert_eq!(
        bench.prints("check 2"),
        bench.prints("check client-timeout")
    );
    assert!(bench.prints("solution 2").contains("400ms"));
    let progress = unwrapped(&bench.prints("progress"));
    assert!(
        progress.contains("passed attempts: 2, hints: 2, solution seen Passed 1 of"),
        "{progress}"
    );
    assert_eq!(command_after(&bench.prints("progress"), "Next"), "start 3");
    bench.put(&path, &exercise("2").skeleton());
    assert!(bench.prints("progress").contains("Passed 0 of"));
}

#[test]
fn start_restores_missing_files_and_keeps_the_others() {
    let bench = bench();
    let path = hand_in(&bench, HOME, "1", "my work");
    let scenario = bench.path(&path).with_file_name("scenario.toml");
    fs::remove_file(&scenario).expect("a file");
    bench.prints("start 1");
    assert_eq!(bench.get(&path), "my work");
    assert!(scenario.is_file());
}

#[test]
fn check_in_the_folder_of_an_exercise_checks_only_that_one() {
    let bench = bench();
    bench.prints("start 1 --dir mine");
    hand_in(&bench, "mine", "2", solved("2"));
    let status = |folder| {
        bench
            .command("check")
            .current_dir(bench.path(folder))
            .output()
            .expect("it runs")
            .status
            .code()
    };
    assert_eq!(status("mine/02-client-timeout"), Some(0));
    assert_eq!(status("mine"), Some(1));
}

#[test]
fn the_printed_commands_replay_the_graded_run() {
    let bench = bench();
    hand_in(&bench, "mine", "3", solved("3"));
    let output = bench.prints("check 3 --dir mine");
    let replay = command_after(&output, "Replay:");
    assert!(text(&bench.ends(replay, 1).stdout).contains(replay));
    bench.ends(&format!("{replay} --without-bug"), 0);
    assert!(
        bench
            .refuses(command_after(&output, "In the lab:"))
            .contains("needs a terminal")
    );

    let digest = |command: &str| {
        let report = unwrapped(&bench.prints(command));
        report.split_once("digest ").expect("a digest").1[..16].to_owned()
    };
    hand_in(&bench, HOME, "1", solved("1").replace("nothing", "paid"));
    let output = text(&bench.ends("check 1", 1).stdout);
    assert_ne!(
        digest(command_after(&output, "Replay:")),
        digest("replay 1")
    );
}

#[test]
fn bad_input_is_located_and_nothing_is_lost() {
    let bench = bench();
    assert!(bench.refuses("start 0").contains("from 1 to"));
    assert!(bench.refuses("start lost-replay").contains("`lost-reply`"));
    assert!(bench.refuses("grade nobody").contains("no folder nobody"));
    hand_in(&bench, HOME, "1", solved("1").replace("paid", "payed"));
    let told = bench.refuses("check 1");
    assert!(
        told.contains("answer.toml:2:6") && told.contains("expected one of \"paid\""),
        "{told}"
    );
    assert!(
        bench
            .refuses("replay 1 --question 0")
            .contains("expected 1 to 4")
    );
    let progress = "seedbed-course/seedbed-progress.json";
    bench.put(progress, "{ oops");
    let warning = bench.ends("hint 1", 0).stderr;
    assert!(String::from_utf8_lossy(&warning).contains("line 1 column 3"));
    assert_eq!(bench.get(progress), "{ oops");

    bench.prints("start or-set --dir mine");
    let output = bench
        .command("grade mine")
        .env("RUSTC", bench.path("no-rustc"))
        .output()
        .expect("it runs");
    assert_eq!(output.status.code(), Some(2));
    assert!(text(&output.stderr).contains("need a Rust compiler"));
}

#[test]
fn answers_in_utf_16_with_crlf_pass() {
    let bench = bench();
    for name in ["1", "2", "3"] {
        let windows = format!("\u{feff}{}", solved(name).replace('\n', "\r\n"));
        let bytes: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
        hand_in(&bench, HOME, name, bytes);
    }
    bench.prints("check");
}

#[test]
fn the_program_and_the_library_give_exercises_the_same_numbers() {
    let list = unwrapped(&bench().prints("list"));
    for it in EXERCISES {
        let entry = format!("{} {} {}", it.number(), it.kind.name(), it.slug);
        assert!(list.contains(&entry), "{entry}:\n{list}");
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_folder_with_earlier_work_gains_an_sql_exercise() {
    let bench = bench();
    hand_in(&bench, HOME, "2", solved("2"));
    bench.prints("check");
    let list = unwrapped(&bench.prints("list"));
    assert!(list.contains("49 build read-repair") && list.contains("50 sql column-order"));
    assert!(
        bench
            .refuses("start colum-order")
            .contains("`column-order`")
    );
    assert!(
        bench
            .prints("start 50")
            .contains("at most 250 rows examined")
    );
    assert!(bench.prints("hint 50").contains("Hint 1 of 2"));
    assert!(bench.refuses("lab 50").contains("seedbed query"));

    // The printed command shows the figure that the check reports.
    let output = text(&bench.ends("check 50", 1).stdout);
    let reason = unwrapped(&output);
    let (_, excess) = reason.split_once("returns examines ").expect(&output);
    let (examined, _) = excess.split_once(" rows, which is").expect(&output);
    let (_, command) = output.split_once("Plans:").expect(&output);
    let command = command.lines().next().expect("a command");
    let mut plans = Command::new(env!("CARGO_BIN_EXE_seedbed"));
    plans.args(command.split_whitespace().skip(1));
    let plans = plans.current_dir(bench.path("")).output().expect("it runs");
    let plans = unwrapped(&text(&plans.stdout));
    assert!(plans.contains(&format!("total 1 {examined} ")), "{plans}");

    let path = "seedbed-course/50-column-order/answer.sql";
    bench.put(path, "\nCREATE INDEX a ON orders (statos);");
    let told = bench.refuses("check 50");
    assert!(
        told.contains("answer.sql:2:") && told.contains("`status`"),
        "{told}"
    );
    let solution = bench.prints("solution 50");
    let solution = solution.split("\n\n").nth(1).expect("a statement");
    let windows = format!("\u{feff}-- Mine\r\n{solution}\r\n");
    let bytes: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    fs::write(bench.path(path), bytes).expect("a file");
    assert!(bench.prints("check 50").contains("course start 51"));
    assert!(bench.prints("progress").contains("Passed 2 of"));
    let csv = bench.prints("grade seedbed-course --exercises 50,51");
    assert!(csv.contains(",50,column-order,sql,passed,"), "{csv}");
    assert!(csv.contains(",51,covering-index,sql,missing,"), "{csv}");
}

#[test]
fn an_exercise_about_encodings_is_checked_like_the_others() {
    let bench = bench();
    let list = bench.prints("list");
    let list = list.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(list.contains("59 encode write-csv") && list.contains("66 schema two-steps"));
    assert!(bench.prints("start 66").contains("v3.avsc"));
    assert!(bench.prints("hint 66").contains("Hint 1 of 2"));
    assert!(bench.refuses("lab 66").contains("course check 66"));
    let output = text(&bench.ends("check 66", 1).stdout);
    assert!(
        output.contains("not fully compatible with v3.avsc"),
        "{output}"
    );

    let path = bench.path("seedbed-course/66-two-steps/answer.avsc");
    fs::write(&path, "{\n  \"type\": }").expect("a file");
    let told = bench.refuses("check 66");
    assert!(told.contains("answer.avsc:2:11"), "{told}");
    let solution = bench.prints("solution 66");
    fs::write(&path, solution.split("\n\n").nth(1).expect("a schema")).expect("a file");
    bench.prints("check 66");
    let csv = bench.prints("grade seedbed-course --exercises 66");
    assert!(csv.contains(",66,two-steps,schema,passed,"), "{csv}");
}

fn rows(gradebook: &str) -> Vec<Value> {
    let gradebook: Value = serde_json::from_str(gradebook).expect("JSON");
    let learners = gradebook["learners"].as_array().expect("learners");
    learners
        .iter()
        .flat_map(|it| it["exercises"].as_array().expect("rows").clone())
        .collect()
}

#[test]
fn a_class_is_graded_from_its_answers_alone_and_always_alike() {
    let bench = bench();
    hand_in(&bench, "ann/seedbed-course", "1", solved("1"));
    hand_in(&bench, "ann/seedbed-course", "3", solved("3"));
    hand_in(&bench, "=bob,b", "1", [0xff, 0x00, 0xc3]);
    hand_in(&bench, "=bob,b", "3", "#".repeat(300_000));
    hand_in(&bench, "eve", "3", solved("3"));
    bench.prints("check --dir eve");
    hand_in(&bench, "eve", "3", exercise("3").skeleton());

    let command = "grade ann =bob,b eve --exercises 3,1";
    let csv = bench.prints(&format!("{command} --jobs 1"));
    assert_eq!(csv, bench.prints(&format!("{command} --jobs 4")));
    assert!(
        csv.contains("\nann,3,early-acknowledgement,find,passed,2,"),
        "{csv}"
    );
    assert!(csv.contains("\n\"'=bob,b\",1,"), "{csv}");
    let rows = rows(&bench.prints(&format!("{command} --format json")));
    let statuses: Vec<_> = rows.iter().map(|it| &it["status"]).collect();
    assert_eq!(
        statuses,
        [
            "passed", "passed", "invalid", "invalid", "missing", "failed"
        ]
    );
    assert!(
        !bench
            .path("ann/seedbed-course/seedbed-progress.json")
            .exists()
    );
}

#[test]
fn totals_give_partial_scores_and_skip_stray_files() {
    let bench = bench();
    hand_in(&bench, "class/ann", "1", solved("1"));
    hand_in(&bench, "class/ann", "3", solved("3"));
    let one_wrong = "q1 = 'unknown'\nq2 = 'paid'\nq3 = 'unknown'\nq4 = 'paid'\n";
    hand_in(&bench, "class/bob", "1", one_wrong);
    fs::write(bench.path("class/notes.txt"), "").unwrap();
    assert_eq!(
        bench
            .prints("grade class/* --exercises 1,3 --format totals")
            .replace('\\', "/"),
        "learner,lost-reply,early-acknowledgement,passed,total,possible\n\
         class/ann,100,100,2,200,200\nclass/bob,75,0,0,75,200\n"
    );
    assert!(
        bench
            .refuses("grade class/notes.txt")
            .contains("nothing to grade")
    );
}

#[test]
fn personal_questions_differ_and_a_copied_answer_is_refused() {
    let bench = bench();
    let sheet = |name: &str| {
        bench.prints(&format!("start 1 --learner {name} --dir {name}"));
        fs::read_to_string(bench.path(&format!("{name}/01-lost-reply/answer.toml"))).unwrap()
    };
    let (mut ann, bob) = (sheet("ann"), sheet("bob"));
    assert_ne!(ann.replace("ann\"", "bob\""), bob);
    assert_eq!(ann, sheet("ann"));
    assert!(
        bench
            .refuses("start 1 --learner bob --dir ann")
            .contains("other questions")
    );

    // The write is lost exactly if the link from Ann to the leader is cut.
    for question in ann.clone().split("\n\n").filter(|it| it.contains("\"?\"")) {
        let right = match (
            question.contains("outcome"),
            question.contains("from = ann"),
        ) {
            (true, _) => "\"unknown\"",
            (false, true) => "\"nothing\"",
            (false, false) => "\"paid\"",
        };
        ann = ann.replacen("\"?\"", right, 1);
    }
    for name in ["ann", "bob"] {
        fs::write(
            bench.path(&format!("{name}/01-lost-reply/answer.toml")),
            &ann,
        )
        .unwrap();
    }
    hand_in(&bench, "eve", "1", solved("1"));
    let rows = rows(&bench.prints("grade ann bob eve --exercises 1 --personal --format json"));
    let statuses: Vec<_> = rows.iter().map(|it| &it["status"]).collect();
    assert_eq!(statuses, ["passed", "invalid", "invalid"]);
}

#[test]
fn replay_accepts_exactly_the_questions_that_its_error_states() {
    for learner in ["", " --learner ann"] {
        let bench = bench();
        bench.prints(&format!("start 1{learner}"));
        let error = bench.refuses("replay 1 --question 999");
        let last: usize = error.split_whitespace().last().unwrap().parse().unwrap();
        bench.prints(&format!("replay 1 --question {last}"));
        bench.refuses(&format!("replay 1 --question {}", last + 1));
    }
}

#[test]
fn every_prediction_has_as_many_personal_questions_as_standard_ones() {
    let predictions = EXERCISES.iter().filter(|it| it.kind == Kind::Predict);
    let cheap = [
        "lost-reply",
        "missing-comment",
        "sloppy-quorum",
        "five-levels",
        "in-doubt",
    ];
    for exercise in chosen(predictions, |it| cheap.contains(&&*it.slug)) {
        let (_, sheet) = exercise.personal_task("ann").unwrap().1.pop().unwrap();
        let count = |text: &str| text.matches("\"?\"").count();
        assert_eq!(count(&sheet), count(&exercise.skeleton()), "{sheet}");
    }
}

#[test]
#[ignore = "calls rustc; .ci/slow runs it"]
#[cfg(target_os = "linux")]
fn runaway_code_harms_no_other_learner() {
    let bench = bench();
    let cases = [
        ("loop {}", "over-limit", "time limit"),
        (
            "{ std::hint::black_box(vec![1_u8; 256 << 20]); panic!() }",
            "over-limit",
            "memory limit",
        ),
        ("std::process::exit(0)", "failed", "exited before"),
        ("no_such_name", "invalid", "does not compile"),
    ];
    let name = "version-vector";
    for (index, (body, ..)) in cases.iter().enumerate() {
        let source = exercise(name).skeleton().replace("todo!(", "runaway!(");
        // The macro goes after the crate's inner attributes and documentation.
        let (head, rest) = source.split_once("\n///").expect("a documented item");
        let source =
            format!("{head}\nmacro_rules! runaway {{ ($($any:tt)*) => {{ {body} }} }}\n///{rest}");
        hand_in(&bench, &index.to_string(), name, source);
    }
    hand_in(&bench, "good", name, solved(name));
    let rows = rows(&bench.prints(&format!(
        "grade 0 1 2 3 good --exercises {name} --time-limit 2 --memory-limit 128 --format json"
    )));
    for (row, (_, status, reason)) in rows.iter().zip(cases) {
        assert_eq!(row["status"], status, "{row}");
        assert!(row["reason"].to_string().contains(reason), "{row}");
    }
    assert_eq!(rows[4]["status"], "passed");
}

#[test]
#[ignore = "calls rustc; .ci/slow runs it"]
fn only_right_code_passes_the_build_exercises() {
    let bench = bench();
    for exercise in EXERCISES.iter().filter(|it| it.kind == Kind::Build) {
        let slug = &*exercise.slug;
        let check = |source: &str, status, told: &str| {
            hand_in(&bench, HOME, slug, source);
            let output = text(&bench.ends(&["check", slug], status).stdout);
            assert!(
                unwrapped(&output).contains(&unwrapped(told)),
                "{slug}: expected {told:?} in\n{output}"
            );
        };
        check(&exercise.solution, 0, "All hidden tests pass");
        check(&exercise.skeleton(), 1, "todo!() at src/lib.rs:");
        let folder = format!(
            "{}/../scenarios/course/solutions/{slug}/wrong",
            env!("CARGO_MANIFEST_DIR")
        );
        for entry in fs::read_dir(folder).expect("wrong answers") {
            let path = entry.expect("an entry").path();
            let patch: DocumentMut = fs::read_to_string(&path)
                .expect("a file")
                .parse()
                .expect("TOML");
            let field = |name: &str| patch[name].as_str().expect("a string");
            assert_eq!(
                exercise.solution.matches(field("find")).count(),
                1,
                "{path:?}"
            );
            check(
                &exercise.solution.replace(field("find"), field("replace")),
                1,
                field("told"),
            );
        }
    }
}
