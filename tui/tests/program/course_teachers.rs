//! Tests ranges of exercises, and exercises that are loaded from a teacher's folder.

use std::fs;
use std::path::Path;

use seedbed_course::{EXERCISES, lookup};

use crate::bench::{Bench, text};

/// Copies a built-in exercise to the teacher's folder `ours`, under a new name.
fn copy(bench: &Bench, slug: &str, name: &str) {
    let course = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios/course");
    for parent in ["exercises", "solutions"] {
        let target = bench.path(&format!("ours/{parent}/{name}"));
        fs::create_dir_all(&target).expect("a folder");
        for entry in fs::read_dir(course.join(parent).join(slug)).expect("a folder") {
            let entry = entry.expect("an entry");
            if entry.path().is_file() {
                fs::copy(entry.path(), target.join(entry.file_name())).expect("a copy");
            }
        }
    }
}

fn solve(bench: &Bench, slug: &str, name: &str) {
    let exercise = lookup(slug).expect("an exercise");
    let path = format!("seedbed-course/{name}/{}", exercise.kind.answer_file());
    bench.put(&path, &exercise.answer_with(&exercise.solution));
}

#[test]
fn grade_takes_ranges_numbers_and_names() {
    let bench = Bench::of(&["course"]);
    bench.prints("start 9");
    let csv = bench.prints("grade . --exercises 7,2-4,3,01-lost-reply,column-order");
    let numbers: Vec<_> = csv.lines().filter_map(|it| it.split(',').nth(1)).collect();
    assert_eq!(numbers, ["exercise", "1", "2", "3", "4", "7", "50"]);
    for (range, message) in [
        ("5-1", "did you mean 1-5?"),
        ("0-3", "no exercise `0`"),
        ("1-150", "no exercise `150`"),
        ("1-", "no exercise `1-`"),
    ] {
        let error = bench.refuses(&format!("grade . --exercises {range}"));
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn every_built_in_exercise_loads_from_a_folder() {
    let bench = Bench::of(&["course"]);
    for (number, it) in (201..).zip(EXERCISES) {
        copy(&bench, &it.slug, &format!("{number}-our-{}", it.slug));
    }
    let list = bench.prints("list --from ours");
    let list = list.split_whitespace().collect::<Vec<_>>().join(" ");
    for (number, it) in (201..).zip(EXERCISES) {
        let entry = format!("{number} {} our-{} {}", it.kind.name(), it.slug, it.title());
        assert!(list.contains(&entry), "{entry}:\n{list}");
    }
}

#[test]
fn a_teachers_exercises_are_started_checked_and_graded() {
    let bench = Bench::of(&["course"]);
    let exercises = [
        ("lost-reply", "201-reply"),
        ("client-timeout", "202-timeout"),
        ("early-acknowledgement", "300-early"),
    ];
    for (slug, name) in exercises {
        copy(&bench, slug, name);
    }
    fs::remove_dir_all(bench.path("ours/solutions")).expect("a folder");
    assert!(bench.refuses("start 201").contains("--from"));
    for (slug, name) in exercises {
        bench.prints(&format!("start {name} --from ours"));
        let output = text(&bench.ends(&format!("check {name} --from ours"), 1).stdout);
        assert!(output.contains(" --from=ours"), "{output}");
        solve(&bench, slug, name);
    }
    let output = bench.prints("check 202 --from ours");
    assert!(output.contains("course start 300 --from=ours"), "{output}");
    let output = bench.prints("solution 201 --from ours");
    assert!(output.contains("without a solution"), "{output}");
    let csv = bench.prints("grade . --from ours --exercises 201-300");
    assert_eq!(csv.matches(",passed,").count(), 3, "{csv}");
    // The learner's folder still opens without the teacher's.
    assert!(bench.prints("progress").contains("Passed 0 of"));
}

#[test]
fn mistakes_in_a_teachers_files_are_located() {
    #[rustfmt::skip]
    let cases = [
        ("lost-reply", "task.md", "# A", "A", "task.md:1:1"),
        ("lost-reply", "scenario.toml", "\"5ms\"", "\"soon\"", "scenario.toml:12:9"),
        ("lost-reply", "rules.toml", "fault.1.from", "fault.7.from", "rules.toml:12:7"),
        ("lost-reply", "rules.toml", "= ann", "= nobody", "rules.toml:12:7"),
        ("lost-reply", "rules.toml", "[[question]]", "[[query]]", "kind of exercise"),
        ("client-timeout", "rules.toml", "client_timeout", "timeot", "rules.toml:1:12"),
        ("client-timeout", "rules.toml", "cluster.", "", "as `cluster.client_timeout`"),
        ("client-timeout", "rules.toml", "12", "0", "rules.toml:2:9"),
        ("careless-vote", "rules.toml", "anybody", "all", "rules.toml:1:7"),
        ("careless-vote", "scenario.toml", "[[expect]]\ncheck = \"durability\"\nverdict = \"holds\"", "", "no goal"),
    ];
    for (slug, file, old, new, message) in cases {
        let bench = Bench::of(&["course"]);
        copy(&bench, slug, "201-ours");
        let path = format!("ours/exercises/201-ours/{file}");
        bench.put(&path, &bench.get(&path).replace(old, new));
        let error = bench.refuses("list --from ours");
        assert!(error.contains(message), "{new}: {error}");
    }
    for (name, message) in [
        ("7-ours", "from 201 to 999"),
        ("201-lost-reply", "different numbers and names"),
    ] {
        let bench = Bench::of(&["course"]);
        copy(&bench, "lost-reply", name);
        let error = bench.refuses("list --from ours");
        assert!(error.contains(message), "{error}");
    }
}

#[test]
fn a_question_that_the_run_cannot_answer_is_located() {
    let bench = Bench::of(&["course"]);
    copy(&bench, "lost-reply", "201-ours");
    bench.prints("start 201 --from ours");
    for (subject, answer) in [
        ("outcome_of = 9", "failed"),
        ("check = \"nonsense\"", "holds"),
        ("measure = \"latency-max\"\nload = \"nobody\"", "1ms"),
    ] {
        let rules = format!("\n[[question]]\nask = \"Well?\"\n{subject}");
        bench.put("ours/exercises/201-ours/rules.toml", &rules);
        let answer = format!("q1 = \"{answer}\"");
        bench.put("seedbed-course/201-ours/answer.toml", &answer);
        let error = bench.refuses("check 201 --from ours");
        assert!(error.contains("rules.toml:2:1"), "{error}");
    }
}
