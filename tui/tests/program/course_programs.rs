//! Tests the exercises whose answers are outside programs.

use seedbed_course::PROGRAM_EXERCISES;

use crate::bench::Bench;

const ECHO: &str = "seedbed-course/79-echo-node";

#[test]
fn an_answer_that_names_no_program_is_invalid() {
    let bench = Bench::of(&["course"]);
    for it in PROGRAM_EXERCISES {
        let output = bench.prints(&format!("start {}", it.texts().slug));
        assert!(output.contains("no-program-error holds"), "{output}");
        assert!(it.texts().hints().len() >= 2);
    }
    assert!(bench.refuses("lab 79").contains("seedbed run "));
    for (answer, message) in [
        ("command = []", "answer.toml:1:11"),
        ("\ncommand = \"main.py\"", "answer.toml:2:11"),
        ("command = [\"target/debug/node\"]", "does not exist"),
    ] {
        bench.put(&format!("{ECHO}/answer.toml"), answer);
        let error = bench.refuses("check 79");
        assert!(error.contains(message), "{error}");
    }
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod exact {
    use std::fs;
    use std::process::Command;

    use super::{Bench, ECHO, PROGRAM_EXERCISES};
    use crate::bench::text;

    const COURSE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/course");

    fn example(name: &str) -> String {
        fs::read_to_string(format!("{COURSE}/solutions/nodes/{name}.py")).expect("an example")
    }

    #[test]
    #[ignore = "needs Python"]
    fn solutions_pass_and_starters_and_wrong_nodes_fail() {
        let bench = Bench::of(&["course"]);
        let wrong = [
            ("echo_whole_body", "NOT MET  the guarantee echo holds"),
            (
                "unique_ids_clock",
                "NOT MET  the guarantee unique-ids holds",
            ),
            (
                "broadcast_once",
                "NOT MET  the guarantee no-lost-element holds",
            ),
            (
                "broadcast",
                "NOT MET  the number of messages between servers",
            ),
            (
                "counter_one_total",
                "NOT MET  the guarantee counter-sum holds",
            ),
            (
                "raft_local_reads",
                "NOT MET  the guarantee linearizable holds",
            ),
            ("raft", "(Raft under power cuts): failed"),
        ];
        assert_eq!(wrong.len(), PROGRAM_EXERCISES.len());
        for (it, (node, requirement)) in PROGRAM_EXERCISES.iter().zip(wrong) {
            let (it, folder) = (it.texts(), it.texts().folder());
            let put = |name: &str, text: &str| {
                bench.put(&format!("seedbed-course/{folder}/{name}.py"), text);
            };
            let check = format!("check {}", it.slug);
            bench.prints(&format!("start {}", it.slug));
            bench.ends(&check, 1);
            for imported in ["broadcast", "counter", "raft"] {
                put(imported, &example(imported));
            }
            put("main", &example(node));
            let output = text(&bench.ends(&check, 1).stdout);
            assert!(output.contains(requirement), "{output}");
            put("main", &it.solution);
        }
        let csv = bench.prints("grade . --exercises 79-84,103");
        assert_eq!(csv.matches(",program,passed,").count(), 7, "{csv}");
    }

    #[test]
    #[ignore = "needs Python"]
    fn the_printed_command_repeats_a_failure_and_an_edit_is_noticed() {
        let (bench, main) = (Bench::new(), format!("{ECHO}/main.py"));
        bench.prints("course start 79");
        bench.put(&main, &example("echo_whole_body"));
        let output = text(&bench.ends("course check 79", 1).stdout);
        let (_, replay) = output.split_once("Replay:      seedbed ").expect(&output);
        let report = text(&bench.ends(replay.lines().next().expect("a line"), 1).stdout);
        assert!(report.contains("echo holds"), "{report}");
        bench.put(&main, &example("echo"));
        bench.prints("course check 79");
        bench.prints(&format!("test -w echo --time-limit 1 --bin {main}"));
        assert!(bench.prints("course progress").contains("Passed 1 of"));
        bench.put(&main, &example("echo_whole_body"));
        assert!(bench.prints("course progress").contains("edited"));
    }

    #[test]
    #[ignore = "needs Python"]
    fn a_teacher_can_set_a_program_exercise() {
        let bench = Bench::of(&["course"]);
        fs::create_dir_all(bench.path("ours/exercises/201-ours")).expect("a folder");
        for name in ["task.md", "rules.toml", "scenario.toml"] {
            let target = bench.path(&format!("ours/exercises/201-ours/{name}"));
            fs::copy(format!("{COURSE}/exercises/echo-node/{name}"), target).expect("a copy");
        }
        bench.prints("start 201 --from ours");
        bench.put("seedbed-course/201-ours/main.py", &example("echo"));
        let csv = bench.prints("grade . --from ours --exercises 201");
        assert!(csv.contains(",201,ours,program,passed,"), "{csv}");
    }

    #[test]
    #[ignore = "compiles serde_json"]
    fn the_rust_starter_passes_once_it_echoes() {
        let (bench, main) = (Bench::of(&["course"]), format!("{ECHO}/src/main.rs"));
        bench.prints("start 79");
        let solved = (bench.get(&main).replace("ping", "echo"))
            .replace(r#""name": self.id"#, r#""echo": body["echo"]"#);
        bench.put(&main, &solved);
        let build = Command::new(env!("CARGO"))
            .args(["build", "--offline", "--quiet", "--target-dir", "target"])
            .current_dir(bench.path(ECHO))
            .output()
            .expect("cargo starts");
        assert!(
            build.status.success() && build.stderr.is_empty(),
            "{}",
            text(&build.stderr)
        );
        bench.put(
            &format!("{ECHO}/answer.toml"),
            r#"command = ["target/debug/node"]"#,
        );
        bench.prints("check 79");
    }
}
