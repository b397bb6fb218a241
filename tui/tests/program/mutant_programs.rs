//! Wrong nodes that differ from a correct example in one place.
//!
//! `tests/nodes/mutants/NODE.patch` has a hunk for each mutant of the example `NODE.py`. A hunk's
//! header names the mutant, a line of `commands.txt`, and the check that must fail. It ends with
//! `sweep` if one seed is often not enough.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::path::{Path, PathBuf};

use crate::bench::Bench;

const MUTANTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/nodes/mutants");
const EXAMPLES: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../scenarios/course/solutions/nodes"
);

struct Mutant {
    name: String,
    original: PathBuf,
    source: String,
    flags: String,
    check: String,
    needs_sweep: bool,
}

fn read(path: &Path) -> String {
    fs::read_to_string(path).expect("a file")
}

fn mutants() -> Vec<Mutant> {
    let (commands, mut all) = (read(&Path::new(MUTANTS).join("commands.txt")), Vec::new());
    let paths = fs::read_dir(MUTANTS)
        .expect("a folder")
        .flatten()
        .map(|it| it.path());
    for path in paths.filter(|it| it.extension().is_some_and(|it| it == "patch")) {
        let original = Path::new(EXAMPLES)
            .join(path.file_name().expect("a name"))
            .with_extension("py");
        for hunk in read(&path).split("@@ ").skip(1) {
            let (header, body) = hunk.split_once('\n').expect("a header");
            let words = Vec::from_iter(header.split(' '));
            let [old, new] = ['+', '-'].map(|sign| {
                String::from_iter(
                    body.split_inclusive('\n')
                        .filter(|it| !it.starts_with(sign))
                        .map(|it| &it[1..]),
                )
            });
            assert_eq!(read(&original).matches(&old).count(), 1, "{header}");
            let flags = commands
                .lines()
                .find_map(|it| it.strip_prefix(words[1])?.strip_prefix(' '));
            all.push(Mutant {
                name: words[0].to_owned(),
                source: read(&original).replace(&old, &new),
                original: original.clone(),
                flags: flags.expect(header).to_owned(),
                check: words[2].to_owned(),
                needs_sweep: words.get(3) == Some(&"sweep"),
            });
        }
    }
    all
}

impl Mutant {
    fn fails_at(&self, seed: u64) -> bool {
        let bench = Bench::new();
        bench.put("mutant.py", &self.source);
        let command = format!(
            "test {} --seed {seed} --bin python3 mutant.py --env",
            self.flags
        );
        let library = format!("PYTHONPATH={EXAMPLES}");
        let (result, status) = bench.answer(&Vec::from_iter(command.split(' ').chain([&*library])));
        let mut verdicts = result["verdicts"].as_array().expect("a list").iter();
        status == 1 && verdicts.any(|it| it["check"] == *self.check && it["holds"] == false)
    }
}

#[test]
fn every_patch_applies() {
    assert!(mutants().iter().filter(|it| !it.needs_sweep).count() >= 40);
}

#[test]
#[ignore = "needs Python"]
fn the_mutants_of_light_workloads_fail_at_the_default_seed() {
    for it in mutants()
        .iter()
        .filter(|it| !it.needs_sweep && !it.flags.contains("--rate 100"))
    {
        assert!(it.fails_at(1), "{}", it.name);
    }
}

#[test]
#[ignore = "needs Python"]
fn the_report_of_a_stale_read_from_a_service_names_it() {
    let (bench, all) = (Bench::new(), mutants());
    let it = all.iter().find(|it| it.name == "stale-read").unwrap();
    bench.put("mutant.py", &it.source);
    for name in ["node.py", "store.py"] {
        bench.put(name, &read(&Path::new(EXAMPLES).join(name)));
    }
    let command = format!("test {} --bin python3 mutant.py", it.flags);
    let report = crate::bench::text(&bench.ends(&*command, 1).stdout).replace('\n', " ");
    assert!(report.contains("an old value of the key"), "{report}");
}

#[test]
#[ignore = "needs Python"]
fn a_leader_that_waited_for_a_majority_is_not_said_to_have_acted_alone() {
    let node = format!("{EXAMPLES}/raft_local_reads.py");
    let causes = String::from_iter((1..=4).map(|seed| {
        let command = format!(
            "test -w lin-kv --node-count 3 --time-limit 6 --rate 10 --concurrency 2n \
             --nemesis partition --nemesis-interval 1 --seed {seed} --bin"
        );
        let (result, _) = Bench::new().answer(&Vec::from_iter(command.split(' ').chain([&*node])));
        result["cause"].to_string()
    }));
    assert!(
        causes.contains("when it had brought") && !causes.contains("to no other node"),
        "{causes}"
    );
}

mod long {
    use std::collections::BTreeSet;

    use super::{Bench, mutants};

    #[test]
    #[ignore = "a long run"]
    fn every_mutant_fails_at_the_default_seed_and_at_nine_of_ten() {
        for it in mutants() {
            let passed = Vec::from_iter((1..=10).filter(|seed| !it.fails_at(*seed)));
            let is_caught = if it.needs_sweep {
                passed.len() < 10
            } else {
                passed.len() <= 1 && passed != [1]
            };
            assert!(is_caught, "{} passes at {passed:?}", it.name);
        }
    }

    #[test]
    #[ignore = "a long run"]
    fn the_originals_pass_the_same_commands_at_100_seeds() {
        for (node, flags) in
            BTreeSet::from_iter(mutants().into_iter().map(|it| (it.original, it.flags)))
        {
            let command = format!("test {flags} --seeds 1..101 --bin");
            Bench::new().ends(&Vec::from_iter(command.split(' ').chain(node.to_str())), 0);
        }
    }
}
