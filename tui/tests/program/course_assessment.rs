//! Tests assignments and diagnosis exercises.

use seedbed_course::{Answer, Assigned, DIAGNOSIS_EXERCISES, EXERCISES, Kind, Status, lookup};
use seedbed_test_size::{chosen, size};
use serde_json::Value;

use crate::bench::{Bench, text};

const PREDICTION: &str = "18-missing-comment";
const DIAGNOSIS: &str = "109-silent-server";

fn answer(text: &str) -> Answer<'_> {
    Answer {
        file: "answer.toml",
        text,
    }
}

fn file(version: &Assigned, name: &str) -> String {
    version
        .files()
        .into_iter()
        .find(|it| it.0 == name)
        .expect(name)
        .1
}

/// Writes a learner's right answers into a folder, which may be another learner's.
fn solve(bench: &Bench, learner: &str, folder: &str) {
    let keys: Value = serde_json::from_str(&bench.get("week/keys.json")).unwrap();
    let key = |number: &str| keys["learners"][learner][number].as_u64().unwrap();
    let prediction = lookup("18").unwrap().assign(key("18")).unwrap();
    for (name, version) in [
        (PREDICTION, prediction),
        (DIAGNOSIS, DIAGNOSIS_EXERCISES[0].assign(key("109"))),
    ] {
        bench.put(
            &format!("week/{folder}/{name}/answer.toml"),
            &version.unwrap().solution(),
        );
    }
}

#[test]
fn a_copied_answer_to_an_assignment_fails() {
    let bench = Bench::of(&["course"]);
    let said = bench.prints("assign ann bob cat --exercises 18,109 --into week");
    assert_eq!(
        said.matches("no learner's answer passes for another")
            .count(),
        2,
        "{said}"
    );
    let task = |name: &str| bench.get(&format!("week/{name}/{PREDICTION}/README.md"));
    assert!(task("ann") != task("bob") && task("bob").contains("What does Ann read?"));

    for (learner, folder) in [("ann", "ann"), ("ann", "bob"), ("cat", "cat")] {
        solve(&bench, learner, folder);
    }
    let statuses = |options: &str| {
        let rows = bench.prints(&format!("grade week/ann week/bob week/cat {options}"));
        Vec::from_iter(
            rows.lines()
                .skip(1)
                .map(|it| it.split(',').nth(4).unwrap().to_owned()),
        )
        .join(" ")
    };
    assert_eq!(
        statuses("--assignment week"),
        "passed passed failed failed passed passed"
    );
    assert_eq!(statuses("--exercises 18"), "invalid invalid invalid");
}

#[test]
fn an_assignment_is_graded_by_its_stored_answers_and_not_by_new_runs() {
    let bench = Bench::of(&["course"]);
    bench.prints("assign ann --exercises 18,109 --into week");
    solve(&bench, "ann", "ann");
    // Other keys select other runs, as a correction of the simulator could.
    let mut keys: Value = serde_json::from_str(&bench.get("week/keys.json")).unwrap();
    keys["learners"]["ann"] = serde_json::json!({ "18": 1, "109": 1 });
    bench.put("week/keys.json", &keys.to_string());
    let grade = "grade week/ann --assignment week --format totals";
    assert!(bench.prints(grade).contains("week/ann,100,100,"));

    keys["answers"]["ann"]["18"] = serde_json::json!({ "predictions": [] });
    bench.put("week/keys.json", &keys.to_string());
    let grades = bench.prints("grade week/ann --assignment week");
    assert!(grades.contains("stored answers do not fit"), "{grades}");
}

#[test]
fn no_command_reveals_an_answer_to_an_assignment() {
    let bench = Bench::of(&["course"]);
    bench.prints("assign ann bob --exercises 18,84,109 --into week");
    for command in [
        "solution 84",
        "hint 84",
        "solution 18",
        "replay 18",
        "start 18",
        "solution 109",
        "replay 109",
    ] {
        let error = bench.refuses(&format!("{command} --dir week/bob"));
        assert!(
            error.contains("part of an assignment"),
            "{command}: {error}"
        );
    }
    assert!(
        !bench
            .path(&format!("week/bob/{PREDICTION}/scenario.toml"))
            .exists()
    );
    let checks = || ["18", "109"].map(|it| bench.prints(&format!("check {it} --dir week/bob")));
    assert!(text(&bench.ends("check 18 --dir week/bob", 1).stderr).contains("not answered"));
    solve(&bench, "bob", "bob");
    let if_right = checks();
    solve(&bench, "ann", "bob");
    assert_eq!(checks(), if_right);
}

#[test]
fn mistakes_in_an_assignment_are_refused_before_anything_is_written() {
    let bench = Bench::of(&["course"]);
    for (names, expected) in [
        ("ann ../bob", "can't name a folder"),
        ("ann bob/", "can't name a folder"),
        ("ann .bob", "can't name a folder"),
        ("ann b\u{1b}[2Job", "can't name a folder"),
        ("ann KEYS.json", "can't name a folder"),
        ("ann Ann", "two learners"),
        ("Zoë Zoe\u{308}", "two learners"),
    ] {
        assert!(
            bench
                .refuses(&format!("assign {names} --exercises 18 --into week"))
                .contains(expected)
        );
    }
    assert_eq!(bench.files(), [""; 0]);
    bench.prints("assign ann --exercises 2 --into week");
    assert!(
        bench
            .refuses("assign bob --exercises 2 --into week")
            .contains("exists")
    );
    bench.prints("start 2 --dir eve");
    assert!(
        bench
            .refuses("grade eve --assignment week")
            .contains("no learner")
    );
}

/// Returns the first row of the first learner.
fn first_row(bench: &Bench, arguments: &str) -> Value {
    let grades = bench.prints(&format!("grade {arguments} --format json"));
    serde_json::from_str::<Value>(&grades).unwrap()["learners"][0]["exercises"][0].take()
}

#[test]
fn the_teacher_gets_a_key_and_a_score_for_each_run_of_a_diagnosis() {
    let bench = Bench::of(&["course"]);
    bench.prints("assign ann --exercises 18,109 --into week");
    solve(&bench, "ann", "ann");
    let path = format!("week/ann/{DIAGNOSIS}/answer.toml");
    let right = bench.get(&path);
    let values = |field| Vec::from_iter(right.lines().filter_map(|line| line.strip_prefix(field)));
    let (causes, lines) = (values("cause = "), values("line = "));
    let wrong_cause = right.replace(causes[1], causes[0]);
    let with_first_line = |line| right.replacen("line = ", &format!("line = {line} # "), 1);
    let blank = right.replace("line = ", "line = 0 # ");
    for (answer, score, verdict) in [
        (right.clone(), 100, "second run is right"),
        (wrong_cause, 50, "second run has the wrong cause"),
        (with_first_line(9999), 50, "right cause but the wrong line"),
        (with_first_line(0), 50, "first run is not answered"),
        (blank, 0, "second run is not answered"),
    ] {
        bench.put(&path, &answer);
        let row = first_row(&bench, "week/ann --assignment week --exercises 109");
        let reason = row["reason"].as_str().unwrap();
        assert!(row["score"] == score && reason.contains(verdict), "{row}");
        assert_eq!(row["status"] == "passed", score == 100, "{row}");
        for (cause, line) in causes.iter().zip(&lines) {
            let key = format!("`{}` with line {line}", cause.trim_matches('"'));
            assert!(reason.contains(&key), "{key}: {row}");
        }
    }
    // A learner can run `grade` too, but has no keys.
    bench.put(&path, &with_first_line(1));
    let row = first_row(&bench, "week/ann --exercises 109");
    assert!(row["status"] == "invalid" && row["score"] == 0, "{row}");
}

#[test]
fn a_diagnosis_for_practice_earns_partial_credit_and_shows_no_key() {
    let bench = Bench::of(&["course"]);
    let right = DIAGNOSIS_EXERCISES[0].solution().unwrap().0;
    bench.prints("start 109 --dir ann");
    let half = right.replacen("line = ", "line = 1 # ", 1);
    bench.put(&format!("ann/{DIAGNOSIS}/answer.toml"), &half);
    let row = first_row(&bench, "ann --exercises 109");
    assert_eq!(row["score"], 50);
    assert!(!row["reason"].as_str().unwrap().contains('`'), "{row}");
}

#[test]
fn a_stray_folder_is_skipped_and_a_respelled_one_is_graded() {
    let bench = Bench::of(&["course"]);
    bench.prints("assign ann Zoë Strauß Weiß Weiss --exercises 2 --into week");
    let graded = ["Ann", "Zoe\u{308}", "STRAUSS", "weiß"];
    // The last name fits both Weiß and Weiss.
    let skipped = ["__MACOSX", "Zoe", "Weiſs"];
    for name in graded.iter().chain(&skipped) {
        std::fs::create_dir_all(bench.path(&format!("class/{name}"))).unwrap();
    }
    let output = bench.ends("grade class/* --assignment week --format totals", 0);
    let (rows, warnings) = (text(&output.stdout), text(&output.stderr));
    // The fifth learner has no folder.
    assert_eq!(rows.lines().count(), 2 + graded.len(), "{rows}");
    assert!(rows.contains("\nWeiss,0,"), "{rows}");
    for name in graded {
        assert!(rows.contains(&format!("{name},0,")), "{rows}");
    }
    for name in skipped {
        let warning = format!("{name} is not graded");
        assert!(warnings.contains(&warning), "{warnings}");
    }
}

#[test]
fn names_in_any_script_are_read_from_a_file_and_stay_text() {
    let bench = Bench::of(&["course"]);
    let list = "\u{feff}लक्ष्मी\r\nகார்த்திக்\r\n\r\n ก้อง \r\nO’Neil\r\n\"Lee, Ann\"\r\n=1+1\r\na\u{202e}b\r\n\r\n";
    bench.put("class.txt", list);
    bench.prints("assign ann+cs@example.org --names class.txt --exercises 2 --into week");
    for name in ["लक्ष्मी", "கார்த்திக்", "ก้อง", "O’Neil", "Lee, Ann"]
    {
        assert!(bench.path(&format!("week/{name}")).is_dir(), "{name}");
    }
    // Without a leading folder, a name is the start of its cell.
    let mut grade = bench.command("grade * --assignment . --format totals");
    let rows = text(
        &grade
            .current_dir(bench.path("week"))
            .output()
            .unwrap()
            .stdout,
    );
    assert_eq!(rows.lines().count(), 9, "{rows}");
    for cell in ["'=1+1", "\"Lee, Ann\",", "a\\u{202e}b,"] {
        assert!(rows.contains(cell), "{cell}: {rows}");
    }
    bench.put("empty.txt", "\r\n");
    let error = bench.refuses("assign --names empty.txt --exercises 2 --into none");
    assert!(error.contains("no names"), "{error}");
}

#[test]
fn the_sloppy_quorum_says_when_the_wait_for_a_handoff_begins() {
    let exercise = lookup("44").unwrap();
    // The hint is stored at about 0.7 s, so a read at 2.4 s is still stale.
    let versions = (0..).map(|key| exercise.assign(key).unwrap().unwrap());
    let mut versions = versions.take(40);
    let late = versions.find(|version| file(version, "README.md").contains("2400ms"));
    let late = late.expect("some version reads at 2.4 s");
    assert!(late.solution().contains("q2 = \"old\""));
    assert!(file(&late, "README.md").contains("two seconds after it\nstores the hint"));
}

#[test]
fn the_printed_solution_passes_for_personal_questions_and_for_a_diagnosis() {
    let bench = Bench::of(&["course"]);
    for (name, number) in [(PREDICTION, 18), (DIAGNOSIS, 109)] {
        bench.prints(&format!("start {number} --learner carol"));
        let path = format!("seedbed-course/{name}/answer.toml");
        let (blank, printed) = (
            bench.get(&path),
            bench.prints(&format!("solution {number}")),
        );
        let is_answer = |it: &&str| {
            ["[", "cause =", "line =", "q1", "q2", "q3"]
                .iter()
                .any(|start| it.starts_with(start))
        };
        let lines = blank
            .lines()
            .filter(|it| it.starts_with("learner"))
            .chain(printed.lines().filter(is_answer));
        bench.put(&path, &Vec::from_iter(lines).join("\n"));
        bench.prints(&format!("check {number}"));
    }
}

#[test]
fn a_wrong_diagnosis_is_not_told_which_part_is_wrong() {
    let exercise = &DIAGNOSIS_EXERCISES[0];
    let right = exercise.solution().unwrap().0;
    let wrong = [
        right.replacen("line = ", "line = 1 # ", 1),
        right.replace("line = ", "line = 1 # "),
        right
            .replace("[first]", "[x]")
            .replace("[second]", "[first]")
            .replace("[x]", "[second]"),
    ];
    // Only the teacher sees a score.
    let grades = wrong.map(|it| {
        let mut grade = exercise.grade(answer(&it));
        grade.score = 0;
        grade
    });
    assert!(
        grades
            .iter()
            .all(|it| it.status == Status::Failed && *it == grades[0]),
        "{grades:?}"
    );
    let beyond = exercise.grade(answer(&right.replacen("line = ", "line = 999 # ", 1)));
    assert!(
        beyond.reason.starts_with("`first.log` has no line 999."),
        "{beyond:?}"
    );
    let unknown = exercise.grade(answer(&right.replacen("cause = \"", "cause = \"x", 1)));
    assert!(
        unknown.status == Status::Invalid && unknown.reason.contains("answer.toml:2:9"),
        "{unknown:?}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn every_cause_can_be_proved_and_few_lines_prove_it() {
    for exercise in DIAGNOSIS_EXERCISES {
        let slug = &*exercise.texts().slug;
        assert_eq!(
            exercise
                .grade(answer(&exercise.solution().unwrap().0))
                .status,
            Status::Passed,
            "{slug}"
        );
        for key in 0..size(6, 60) {
            let version = exercise
                .assign(key)
                .unwrap_or_else(|it| panic!("{}", it.to_text()));
            let (right, lines) = (
                version.solution(),
                file(&version, "first.log").lines().count(),
            );
            let (start, rest) = right.split_once("line = ").unwrap();
            let rest = rest.split_once('\n').unwrap().1;
            let passes = |line: &usize| {
                version
                    .grade(answer(&format!("{start}line = {line}\n{rest}")))
                    .score
                    == 100
            };
            let proofs = (1..=lines).filter(passes).count();
            assert!(
                lines >= 40 && proofs > 0 && 6 * proofs <= lines,
                "{slug}, key {key}: {proofs} of {lines} lines"
            );
        }
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn every_prediction_has_versions_with_other_numbers() {
    let predictions = EXERCISES.iter().filter(|it| it.kind == Kind::Predict);
    for exercise in chosen(predictions, |it| {
        !["storage", "b-tree", "hash-index"].contains(&&*it.topic)
    }) {
        let version = |key| {
            exercise
                .assign(key)
                .unwrap()
                .unwrap_or_else(|it| panic!("{}", it.to_text()))
        };
        let versions = Vec::from_iter((1..=size(3, 12)).map(version));
        let first = &versions[0];
        assert_eq!(
            first.grade(answer(&first.solution())).score,
            100,
            "{}",
            exercise.slug
        );
        assert!(
            versions
                .iter()
                .any(|it| file(it, "README.md") != file(first, "README.md")),
            "{}",
            exercise.slug
        );
    }
}

#[test]
fn a_choice_with_quotes_can_be_copied_into_an_answer() {
    let exercise = EXERCISES.iter().find(|it| it.slug == "widened-field");
    let version = exercise.unwrap().assign(1).unwrap().unwrap();
    assert_eq!(version.grade(answer(&version.solution())).score, 100);
    let sheet = file(&version, "answer.toml");
    assert!(sheet.contains(r#", '{"cents": 100}'."#), "{sheet}");
}

#[test]
fn an_exercise_has_a_place_and_a_time_and_its_requirements_are_sentences() {
    let bench = Bench::of(&["course"]);
    let list = bench.prints("list");
    assert!(
        list.lines()
            .any(|it| it.contains("missing-comment") && it.ends_with("5.1   10 min")),
        "{list}"
    );
    assert!(
        bench
            .prints("start 5.1")
            .starts_with("# Where is my comment?")
    );
    assert!(
        bench
            .prints("start 28")
            .contains("- the number of acknowledged operations is at least 80")
    );
}
