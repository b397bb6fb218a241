//! End-to-end tests of sweeps and merges, covering threads, shards, interruptions and invalid
//! files.

use std::fs::{self, OpenOptions};
use std::io::Write;
use std::process::Stdio;

use seedbed_test_size::{chosen, size};
use serde_json::Value;

use crate::bench::{Bench, text};

/// A scenario in which a client writes and then reads from a follower. Whether the follower has the
/// write by then depends on the seed.
const COIN: &str = r#"
schema = 1
title = "A read that may come too early"
duration = "200ms"
settle = "5s"

[cluster]
protocol = "single-leader"
replicas = 2
engine = "memory"

[network]
delay = { distribution = "exponential", mean = "2ms", plus = "100us" }

[[client]]
name = "ann"

[[step]]
name = "write"
client = "ann"
do = "put"
key = "x"
value = "1"
at = "10ms"

[[step]]
client = "ann"
do = "get"
key = "x"
after = "write"
replica = "follower-1"

[[expect]]
check = "read-your-writes-in-real-time"
verdict = "holds"
"#;

impl Bench {
    /// Creates a fixture that contains the `COIN` scenario.
    fn with_coin() -> Self {
        let bench = Self::new();
        bench.put("coin.toml", COIN);
        bench
    }

    /// Runs the program and returns its standard output. Asserts that standard error, which is not
    /// a terminal here, stays empty.
    fn says(&self, arguments: &str, status: i32) -> String {
        let output = self.ends(arguments, status);
        assert_eq!(text(&output.stderr), "", "{arguments}");
        text(&output.stdout)
    }
}

/// Parses the lines of a sweep file, excluding the header.
fn lines(file: &str) -> Vec<Value> {
    let lines = file.lines().skip(1);
    lines
        .map(|line| serde_json::from_str(line).expect("a line of JSON"))
        .collect()
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn shards_merged_are_the_whole_byte_by_byte_whatever_the_threads() {
    let bench = Bench::with_coin();
    let seeds = size("5..11", "5..72");
    for (scenario, status) in [("coin.toml", 1), ("ddia/5-4", 0)] {
        for until in ["all", "first"] {
            let sweep =
                format!("sweep {scenario} --seeds {seeds} --until {until} --force --details");
            let whole = bench.says(&format!("{sweep} --out whole.jsonl --jobs 1"), status);
            for (shard, jobs) in [(1, 3), (2, 1), (3, 2)] {
                let shard = format!("{sweep} --shard {shard}/3 --out {shard}.jsonl --jobs {jobs}");
                let output = bench.command(&shard).output().expect("it starts");
                assert_ne!(output.status.code(), Some(2), "{}", text(&output.stderr));
            }
            let merge = "merge 3.jsonl 1.jsonl 2.jsonl --force --out merged.jsonl --details";
            assert_eq!(bench.says(merge, status), whole, "{scenario} {until}");
            assert_eq!(bench.get("merged.jsonl"), bench.get("whole.jsonl"));
            let json = "--format json";
            assert_eq!(
                bench.says(&format!("merge 1.jsonl 2.jsonl 3.jsonl {json}"), status),
                bench.says(
                    &format!("{sweep} --out other.jsonl --jobs 2 {json}"),
                    status
                ),
            );
            assert_eq!(bench.get("other.jsonl"), bench.get("whole.jsonl"));
            assert_eq!(bench.says("merge whole.jsonl --details", status), whole);
        }
    }
}

#[test]
fn the_file_has_a_header_and_a_line_for_each_seed_that_says_what_run_says() {
    let bench = Bench::with_coin();
    bench.says("sweep ddia/5-3 --seeds 7..10 --out s.jsonl", 0);
    let file = bench.get("s.jsonl");
    let header: Value = serde_json::from_str(file.lines().next().unwrap()).expect("JSON");
    assert_eq!(header["schema"], 1);
    assert_eq!(header["scenario"], "ddia/5-3");
    assert_eq!(header["seeds"]["to"], 10);
    assert_eq!(header["program"], env!("CARGO_PKG_VERSION"));
    for (line, seed) in lines(&file).iter().zip(7..10) {
        assert_eq!(line["seed"], seed);
        let run = bench.says(&format!("run ddia/5-3 --seed {seed} --format json"), 0);
        let report: Value = serde_json::from_str(&run).expect("JSON");
        for key in ["digest", "events", "ended"] {
            assert_eq!(line[key], report[key], "{key} of seed {seed}");
        }
        assert_eq!(line["measures"]["ok"], report["operations"]["ok"]);
        assert_eq!(
            line["verdicts"]["read-your-writes-in-real-time"],
            "violated"
        );
    }
    assert_eq!(lines(&file).len(), 3);
}

#[test]
fn a_sweep_counts_what_fails_and_finds_the_first_and_the_shortest() {
    let bench = Bench::with_coin();
    let (seeds, margin) = size((45, 2), (300, 20));
    let sweep = format!("sweep coin.toml --seeds 1..{}", seeds + 1);
    let told = bench.says(&format!("{sweep} --out s.jsonl --format json"), 1);
    let summary: Value = serde_json::from_str(&told).expect("JSON");
    let lines = lines(&bench.get("s.jsonl"));
    let failing: Vec<&Value> = lines.iter().filter(|l| l["failing"] == true).collect();
    assert!(
        failing.len() > margin && failing.len() < seeds - margin,
        "{}",
        failing.len()
    );
    assert_eq!(summary["failing"]["count"], failing.len());
    assert_eq!(summary["first_failing"], failing[0]["seed"]);
    let shortest = failing
        .iter()
        .min_by_key(|l| (l["events"].as_u64(), l["seed"].as_u64()));
    assert_eq!(
        summary["shortest_failing"]["seed"],
        shortest.unwrap()["seed"]
    );
    let first = failing[0]["seed"].as_u64().expect("a seed");

    let until = bench.says(&format!("{sweep} --until first"), 1);
    assert!(
        until.contains(&format!("Seed {first} is the first that fails")),
        "{until}"
    );
    let paste = format!("seedbed explore coin.toml --seed {first}");
    assert!(until.contains(&paste), "{until}");
    bench.ends(&format!("run coin.toml --seed {first}"), 1);
    // A sweep in which no seed fails exits successfully.
    let good = lines
        .iter()
        .find(|l| l["failing"] == false)
        .expect("some do not fail");
    let good = good["seed"].as_u64().expect("a seed");
    bench.says(
        &format!("sweep coin.toml --seeds {good}..{} --until first", good + 1),
        0,
    );
}

#[test]
fn checking_determinism_changes_nothing_that_is_said() {
    let bench = Bench::with_coin();
    let sweep = &format!("sweep {} --seeds 1..4", bench.generated_load());
    let checked = format!("{sweep} --check-determinism");
    assert_eq!(bench.says(sweep, 0), bench.says(&checked, 0));
    let run = "run ddia/5-3 --seed 4";
    let checked = format!("{run} --check-determinism");
    assert_eq!(bench.says(run, 0), bench.says(&checked, 0));
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_sweep_that_was_cut_off_anywhere_goes_on_to_the_same_bytes() {
    let bench = Bench::with_coin();
    for until in ["all", "first"] {
        let sweep = format!("sweep coin.toml --seeds 1..9 --until {until} --jobs 2 --out s.jsonl");
        let told = bench.says(&format!("{sweep} --force"), 1);
        let whole = fs::read(bench.path("s.jsonl")).expect("a file");
        let ends = whole.iter().enumerate().filter(|(_, byte)| **byte == b'\n');
        let ends: Vec<usize> = ends.map(|(at, _)| at).collect();
        // Truncate the file before, at and after each line ending, in the middle of the header, and
        // to zero length.
        let cuts = chosen(&ends, |end| {
            [ends[0], ends[1], whole.len() - 1].contains(end)
        })
        .into_iter()
        .flat_map(|end| [end - 1, *end, end + 1, end + 2]);
        for cut in cuts.chain([0, 1, 40]).filter(|cut| *cut <= whole.len()) {
            fs::write(bench.path("s.jsonl"), &whole[..cut]).expect("a file");
            assert_eq!(
                bench.says(&format!("{sweep} --resume"), 1),
                told,
                "cut at {cut}"
            );
            assert_eq!(
                fs::read(bench.path("s.jsonl")).expect("a file"),
                whole,
                "cut at {cut}"
            );
        }
        // Simulate a file system that had allocated the space but not yet written the data.
        let mut filled = whole[..ends[0] + 30].to_vec();
        filled.extend([0; 100]);
        fs::write(bench.path("s.jsonl"), filled).expect("a file");
        assert_eq!(bench.says(&format!("{sweep} --resume"), 1), told);
        assert_eq!(fs::read(bench.path("s.jsonl")).expect("a file"), whole);
        // Resuming with a missing file starts a new sweep.
        fs::remove_file(bench.path("s.jsonl")).expect("it was there");
        assert_eq!(bench.says(&format!("{sweep} --resume"), 1), told);
    }
}

#[test]
fn a_sweep_that_was_killed_goes_on_to_the_same_bytes() {
    let bench = Bench::with_coin();
    let (sweep, bytes) = size(
        ("sweep ddia/5-4 --seeds 1..25 --jobs 2", 2_000),
        ("sweep lag/generated-load --seeds 1..121 --jobs 2", 10_000),
    );
    bench.says(&format!("{sweep} --out whole.jsonl"), 0);
    let mut child = bench
        .command(&format!("{sweep} --out killed.jsonl"))
        .stdout(Stdio::null())
        .spawn()
        .expect("it starts");
    let size = || fs::metadata(bench.path("killed.jsonl")).map_or(0, |found| found.len());
    while size() < bytes {
        std::thread::yield_now();
    }
    child.kill().expect("it can be killed");
    child.wait().expect("it ends");
    let whole = bench.get("whole.jsonl");
    let killed = bench.get("killed.jsonl");
    assert!(whole.starts_with(&killed), "what stands there is whole");
    bench.says(&format!("{sweep} --out killed.jsonl --resume"), 0);
    assert_eq!(bench.get("killed.jsonl"), whole);
}

#[test]
fn a_file_of_another_sweep_or_one_that_is_wrong_is_not_gone_on_with() {
    let bench = Bench::with_coin();
    let sweep = "sweep coin.toml --seeds 1..9 --out s.jsonl";
    bench.says(sweep, 1);
    let good = bench.get("s.jsonl");
    let refuses = |arguments: &str, file: &str, why: &str| {
        bench.put("s.jsonl", file);
        let said = bench.refuses(arguments);
        assert!(said.contains(why), "{said}");
        assert_eq!(bench.get("s.jsonl"), file, "the file is left alone");
    };
    let resume = &format!("{sweep} --resume");
    refuses(
        sweep,
        &good,
        "s.jsonl exists; --resume continues it, --force replaces it",
    );
    let out = "--out s.jsonl --resume";
    refuses(
        &format!("sweep coin.toml --seeds 1..10 {out}"),
        &good,
        "s.jsonl:1: this is a sweep with seeds 1..9, not 1..10",
    );
    refuses(
        &format!("sweep ddia/5-3 --seeds 1..9 {out}"),
        &good,
        "s.jsonl:1: this is a sweep of coin.toml, not of ddia/5-3",
    );
    refuses(
        &format!("sweep coin.toml --seeds 1..9 --shard 1/2 {out}"),
        &good,
        "s.jsonl:1: this is a sweep with shard 1/1, not 1/2",
    );
    refuses(
        &format!("sweep coin.toml --seeds 1..9 --until first {out}"),
        &good,
        "until all, not first",
    );
    refuses(
        resume,
        "not a sweep\n",
        "s.jsonl:1: this is not the header of a sweep file",
    );
    refuses(
        resume,
        "my diary",
        "s.jsonl:1: this is not the header of a sweep file",
    );
    refuses(
        resume,
        &good.replace("\"schema\":1", "\"schema\":9"),
        "s.jsonl:1: the file has schema 9",
    );
    refuses(
        resume,
        &good.replace("{\"seed\":4,", "{\"seed\":5,"),
        "s.jsonl:5: found seed 5 where seed 4 belongs",
    );
    refuses(
        resume,
        &good.replace("{\"seed\":4,", "{\"sead\":4,"),
        "s.jsonl:5: this is not a line of a sweep",
    );
    let twice = format!("{good}{}\n", good.lines().last().unwrap());
    refuses(
        resume,
        &twice,
        "s.jsonl:10: seed 8 does not belong in this file",
    );
    // The last recorded seed is rerun, because resuming with a changed program would corrupt the
    // sweep.
    let last = good.lines().last().unwrap();
    let other = last.replace("\"digest\":\"", "\"digest\":\"f");
    refuses(
        resume,
        &good.replace(last, &other),
        "s.jsonl:9: seed 8 no longer gives the recorded result",
    );

    bench.put("coin.toml", &COIN.replace("2ms", "3ms"));
    refuses(
        resume,
        &good,
        "s.jsonl:1: this sweep used a different version of coin.toml",
    );
    assert!(
        bench
            .refuses("sweep coin.toml --seeds 1..9 --out .")
            .contains("not a regular file")
    );
    assert!(
        bench
            .refuses("sweep coin.toml --seeds 1..9 --out no/s.jsonl")
            .contains("can't write")
    );
}

/// Converts a file to the format that older versions wrote, whose header holds a hash of the
/// [`COIN`] text.
fn with_hash_of_text(file: &str) -> String {
    const HASH_OF_COIN: &str = "82c81b7c6e9f3ce89bb96105f3fd6414";
    let header: Value = serde_json::from_str(file.lines().next().unwrap()).unwrap();
    file.replace(header["scenario_hash"].as_str().unwrap(), HASH_OF_COIN)
}

fn first_lines(file: &str, count: usize) -> String {
    file.split_inclusive('\n').take(count).collect()
}

fn reworded_coin() -> String {
    format!("# Heads or tails.\n{COIN}")
        .replace("A read that", "Reading that")
        .replace('\n', "\r\n")
}

#[test]
fn rewording_a_scenario_stops_neither_a_resume_nor_a_merge() {
    let bench = Bench::with_coin();
    let summary = bench.says(
        "sweep coin.toml --seeds 1..13 --out whole.jsonl --details",
        1,
    );
    let whole = bench.get("whole.jsonl");
    bench.seedbed("sweep coin.toml --seeds 1..13 --shard 1/2 --out shard-1.jsonl");
    bench.put("coin.toml", &reworded_coin());
    bench.seedbed("sweep coin.toml --seeds 1..13 --shard 2/2 --out shard-2.jsonl");
    bench.put(
        "shard-2.jsonl",
        &bench.get("shard-2.jsonl").replace('\n', "\r\n"),
    );
    // The wildcard is not expanded by a shell here, just as it would not be on Windows.
    assert_eq!(
        bench.says("merge shard-*.jsonl --out merged.jsonl --details", 1),
        summary
    );
    assert_eq!(bench.get("merged.jsonl"), whole);
    bench.put("s.jsonl", &first_lines(&whole, 4));
    bench.says("sweep coin.toml --seeds 1..13 --out s.jsonl --resume", 1);
    assert_eq!(bench.get("s.jsonl"), whole);
}

#[test]
fn a_file_with_the_hash_of_a_text_is_resumed_only_if_its_runs_are_the_same() {
    let bench = Bench::with_coin();
    let resume = "sweep coin.toml --seeds 1..13 --out s.jsonl --resume";
    bench.says(resume, 1);
    let whole = bench.get("s.jsonl");
    let old = first_lines(&with_hash_of_text(&whole), 5) + "{\"seed\":5,\"fail";
    // If the scenario's text is unchanged, the file keeps its header, so it can still be merged
    // with the other shards.
    bench.put("s.jsonl", &old);
    bench.says(resume, 1);
    assert_eq!(bench.get("s.jsonl"), with_hash_of_text(&whole));

    bench.put("coin.toml", &reworded_coin());
    bench.put("s.jsonl", &old);
    assert!(text(&bench.ends(resume, 1).stderr).contains("its seeds were rerun"));
    assert_eq!(bench.get("s.jsonl"), whole);

    // Every digest is checked, not only the last.
    let digest = lines(&whole)[1]["digest"].as_str().unwrap().to_owned();
    let altered = old.replace(&digest, "0123456789abcdef");
    bench.put("s.jsonl", &altered);
    let said = bench.refuses(resume);
    assert!(
        said.contains("s.jsonl:3: seed 2 no longer gives the recorded run"),
        "{said}"
    );
    assert_eq!(bench.get("s.jsonl"), altered);

    bench.put("coin.toml", &COIN.replace("\"holds\"", "\"violated\""));
    bench.put("s.jsonl", &old);
    assert!(bench.refuses(resume).contains("other expectations"));
}

#[test]
fn resuming_replaces_measures_that_have_been_corrected() {
    let bench = Bench::with_coin();
    let resume = "sweep coin.toml --seeds 1..13 --out s.jsonl --resume";
    let summary = bench.says(resume, 1);
    let whole = bench.get("s.jsonl");
    let outdated = first_lines(&whole, 5).replace("\"ok\":2", "\"ok\":7");
    assert!(outdated.contains("\"ok\":7"));
    bench.put("s.jsonl", &outdated);
    assert_eq!(text(&bench.ends(resume, 1).stdout), summary);
    assert_eq!(bench.get("s.jsonl"), whole);
}

/// Converts a file to that of an earlier version, in which every run had another digest.
fn of_earlier_version(file: &str) -> String {
    file.replace(env!("CARGO_PKG_VERSION"), "0.0.1")
        .replace("\"digest\":\"", "\"digest\":\"0")
}

#[test]
fn a_pass_of_another_version_is_rerun_before_it_joins_a_result() {
    let bench = Bench::with_coin();
    for options in ["", " --counts"] {
        let sweep = format!("sweep coin.toml --seeds 1..13{options}");
        bench.says(&format!("{sweep} --out whole.jsonl --force"), 1);
        bench.says(&format!("{sweep} --shard 1/2 --out 1.jsonl --force"), 1);
        bench.seedbed(&format!("{sweep} --shard 2/2 --out 2.jsonl --force"));
        let missed = |name: &str| {
            of_earlier_version(&bench.get(name)).replace("\"failing\":true", "\"failing\":false")
        };
        bench.put("old.jsonl", &missed("1.jsonl"));
        bench.ends("merge old.jsonl 2.jsonl --out merged.jsonl --force", 1);
        assert_eq!(bench.get("merged.jsonl"), bench.get("whole.jsonl"));

        bench.put("old.jsonl", &missed("whole.jsonl"));
        bench.ends(&format!("{sweep} --out old.jsonl --resume"), 1);
        assert_eq!(bench.get("old.jsonl"), bench.get("whole.jsonl"));
    }
}

#[test]
fn a_failure_of_another_version_is_not_replaced_by_another_run() {
    let bench = Bench::with_coin();
    let resume = "sweep coin.toml --seeds 1..13 --out s.jsonl --resume";
    bench.says(resume, 1);
    let old =
        of_earlier_version(&bench.get("s.jsonl")).replace("\"failing\":false", "\"failing\":true");
    bench.put("s.jsonl", &old);
    assert!(bench.refuses(resume).contains("failed in version 0.0.1"));
    assert_eq!(bench.get("s.jsonl"), old);
    bench.says("merge s.jsonl", 1);
}

#[test]
fn shards_with_either_kind_of_hash_merge_if_their_runs_are_the_same() {
    let bench = Bench::with_coin();
    let summary = bench.says(
        "sweep coin.toml --seeds 1..13 --out whole.jsonl --details",
        1,
    );
    for shard in 1..=2 {
        bench.seedbed(&format!(
            "sweep coin.toml --seeds 1..13 --shard {shard}/2 --out {shard}.jsonl"
        ));
        bench.put(
            &format!("old-{shard}.jsonl"),
            &with_hash_of_text(&bench.get(&format!("{shard}.jsonl"))),
        );
    }
    bench.put("coin.toml", &reworded_coin());
    let merged = bench.ends("merge old-1.jsonl 2.jsonl --out merged.jsonl --details", 1);
    assert_eq!(text(&merged.stdout), summary);
    assert_eq!(bench.get("merged.jsonl"), bench.get("whole.jsonl"));

    bench.put("coin.toml", &COIN.replace("2ms", "3ms"));
    assert!(
        bench
            .refuses("merge old-1.jsonl 2.jsonl")
            .contains("old-1.jsonl:2: seed 1 no longer gives")
    );
    fs::remove_file(bench.path("coin.toml")).unwrap();
    assert!(
        bench
            .refuses("merge old-1.jsonl 2.jsonl")
            .contains("coin.toml can't be read here")
    );
    assert_eq!(
        bench.says("merge old-1.jsonl old-2.jsonl --details", 1),
        summary
    );
}

#[test]
fn two_sweeps_do_not_write_to_one_file() {
    let bench = Bench::with_coin();
    bench.says("sweep ddia/5-3 --seeds 1..3 --out s.jsonl", 0);
    let file = OpenOptions::new()
        .append(true)
        .open(bench.path("s.jsonl"))
        .expect("a file");
    file.lock().expect("nobody has it");
    let said = bench.refuses("sweep ddia/5-3 --seeds 1..3 --out s.jsonl --resume");
    assert!(
        said.contains("another sweep is writing to s.jsonl"),
        "{said}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn shards_that_do_not_go_together_are_refused_by_file_and_line_and_nothing_is_written() {
    let bench = Bench::with_coin();
    let shard = |scenario: &str, seeds: &str, shard: &str, more: &str, name: &str| {
        let sweep = format!("sweep {scenario} --seeds {seeds} --shard {shard} {more} --out {name}");
        let output = bench.command(&sweep).output().expect("it starts");
        assert_ne!(output.status.code(), Some(2), "{}", text(&output.stderr));
    };
    shard("coin.toml", "1..13", "1/3", "", "1.jsonl");
    shard("coin.toml", "1..13", "2/3", "", "2.jsonl");
    shard("coin.toml", "1..13", "3/3", "", "3.jsonl");
    shard("coin.toml", "1..13", "2/2", "", "half.jsonl");
    shard("coin.toml", "1..14", "2/3", "", "longer.jsonl");
    shard("coin.toml", "1..13", "2/3", "--until first", "first.jsonl");
    shard("ddia/5-3", "1..13", "2/3", "", "foreign.jsonl");
    bench.put("coin.toml", &COIN.replace("2ms", "3ms"));
    shard("coin.toml", "1..13", "2/3", "", "edited.jsonl");
    let two = bench.get("2.jsonl");
    let change = |name: &str, text: String| bench.put(name, &text);
    change("torn.jsonl", two[..two.len() - 5].to_owned());
    change(
        "short.jsonl",
        two.lines().take(3).map(|l| format!("{l}\n")).collect(),
    );
    change(
        "garbled.jsonl",
        two.replace("\"events\":", "\"elephants\":1,\"events\":"),
    );
    change("twisted.jsonl", two.replace("{\"seed\":6,", "{\"seed\":7,"));
    change("longest.jsonl", format!("{two}{}", "x".repeat(2_000_000)));
    change("empty.jsonl", String::new());

    let cases = [
        (
            "1.jsonl 3.jsonl",
            "3.jsonl:1: seeds 5..9 are in none of the files (shard 2/3)",
        ),
        (
            "1.jsonl 2.jsonl",
            "2.jsonl:1: seeds 9..13 are in none of the files (shard 3/3)",
        ),
        (
            "1.jsonl 2.jsonl 3.jsonl half.jsonl",
            "half.jsonl:1: seeds 7..9 are already in 2.jsonl",
        ),
        (
            "1.jsonl 2.jsonl 2.jsonl 3.jsonl",
            "2.jsonl:1: seeds 5..9 are already in 2.jsonl",
        ),
        (
            "1.jsonl longer.jsonl 3.jsonl",
            "longer.jsonl:1: seeds 1..14, where 1.jsonl has seeds 1..13",
        ),
        (
            "1.jsonl first.jsonl 3.jsonl",
            "first.jsonl:1: until first, where 1.jsonl has until all",
        ),
        (
            "1.jsonl foreign.jsonl 3.jsonl",
            "foreign.jsonl:1: this is a sweep of ddia/5-3, but 1.jsonl is a sweep of coin.toml",
        ),
        (
            "1.jsonl edited.jsonl 3.jsonl",
            "edited.jsonl:1: this sweep used a different version of coin.toml than 1.jsonl",
        ),
        (
            "1.jsonl torn.jsonl 3.jsonl",
            "torn.jsonl:5: the file ends in the middle of a line",
        ),
        (
            "1.jsonl short.jsonl 3.jsonl",
            "short.jsonl:3: the file ends here, but seeds 7..9 are still missing",
        ),
        (
            "1.jsonl garbled.jsonl 3.jsonl",
            "garbled.jsonl:2: this is not a line of a sweep: unknown field `elephants`",
        ),
        (
            "1.jsonl twisted.jsonl 3.jsonl",
            "twisted.jsonl:3: found seed 7 where seed 6 belongs",
        ),
        (
            "1.jsonl longest.jsonl 3.jsonl",
            "longest.jsonl:6: this line is too long",
        ),
        (
            "empty.jsonl",
            "empty.jsonl:1: this is not the header of a sweep file",
        ),
        (
            "coin.toml",
            "coin.toml:1: this is not the header of a sweep file",
        ),
        ("missing.jsonl", "can't read missing.jsonl"),
    ];
    for (files, why) in cases {
        for out in ["", " --out out.jsonl"] {
            let said = bench.refuses(&format!("merge {files}{out}"));
            assert!(said.contains(why), "{files}: {said}");
            assert!(!bench.path("out.jsonl").exists(), "{files}");
        }
    }
    // An existing output file must be left unchanged.
    bench.put("out.jsonl", "mine");
    let said = bench.refuses("merge 1.jsonl 2.jsonl 3.jsonl --out out.jsonl");
    assert!(said.contains("out.jsonl exists"), "{said}");
    assert_eq!(bench.get("out.jsonl"), "mine");
}

#[test]
fn arguments_that_make_no_sense_are_refused_in_words() {
    let bench = Bench::with_coin();
    let cases = [
        ("sweep coin.toml", "--seeds"),
        ("sweep coin.toml --seeds 5", "seeds are written A..B"),
        ("sweep coin.toml --seeds 5..5", "there is no seed in 5..5"),
        (
            "sweep coin.toml --seeds 1..99999999999999999999",
            "seeds are written A..B",
        ),
        (
            "sweep coin.toml --seeds 1..9 --shard 0/3",
            "a shard is written i/n",
        ),
        (
            "sweep coin.toml --seeds 1..9 --shard 4/3",
            "a shard is written i/n",
        ),
        ("sweep coin.toml --seeds 1..9 --jobs 0", "--jobs"),
        ("sweep coin.toml --seeds 1..9 --until last", "first"),
        ("sweep coin.toml --seeds 1..9 --resume", "--out"),
        ("sweep coin.toml --seeds 1..9 --force", "--out"),
        (
            "sweep coin.toml --seeds 1..9 --out s.jsonl --force --resume",
            "--resume",
        ),
        ("sweep coin.toml --seeds 1..9 --set replicaz=3", "replicaz"),
        ("sweep coin.tom --seeds 1..9", "coin.tom"),
        ("sweep ddia/5-33 --seeds 1..9", "Did you mean ddia/5-3?"),
        ("merge", "FILE.jsonl"),
    ];
    for (arguments, why) in cases {
        let said = bench.refuses(arguments);
        assert!(said.contains(why), "{arguments}: {said}");
    }
    bench.put("wrong.toml", &COIN.replace("replicas = 2", "replicaz = 2"));
    let said = bench.refuses("sweep wrong.toml --seeds 1..9 --out s.jsonl");
    assert!(said.contains("replicaz"), "{said}");
    assert!(!bench.path("s.jsonl").exists(), "nothing was begun");
}

#[test]
fn a_shard_may_be_empty_and_merges_all_the_same() {
    let bench = Bench::with_coin();
    bench.says("sweep ddia/5-3 --seeds 1..3 --out whole.jsonl", 0);
    for shard in 1..=4 {
        bench.says(
            &format!("sweep ddia/5-3 --seeds 1..3 --shard {shard}/4 --out {shard}.jsonl"),
            // A shard without seeds is undecided by itself.
            if shard % 2 == 1 { 3 } else { 0 },
        );
    }
    bench.says(
        "merge 1.jsonl 2.jsonl 3.jsonl 4.jsonl --out merged.jsonl",
        0,
    );
    assert_eq!(bench.get("merged.jsonl"), bench.get("whole.jsonl"));
}

#[test]
fn who_closes_the_pipe_has_seen_enough() {
    let bench = Bench::with_coin();
    let mut child = bench
        .command("sweep ddia/5-3 --seeds 1..3")
        .stdout(Stdio::piped())
        .spawn()
        .expect("it starts");
    drop(child.stdout.take());
    assert_eq!(child.wait().expect("it ends").code(), Some(0));
    std::io::stdout().flush().expect("nothing");
}

/// Checks the book's example of a scenario and the output of its sweep.
#[test]
#[ignore = "the page's command sweeps a thousand seeds; .ci/slow runs it"]
fn the_books_page_shows_what_the_program_prints() {
    let bench = Bench::with_coin();
    let page = include_str!("../../../book/src/sweeps.md");
    let page = page.split_once("## An example").expect("a heading").1;
    let block = |begins: &str| {
        let rest = page.split_once(begins).expect("the page has it").1;
        rest.split_once("```").expect("the block ends").0
    };
    bench.put("early-read.toml", block("```toml\n"));
    let (command, shown) = block("```console\n$ seedbed ")
        .split_once('\n')
        .expect("its output");
    let printed = bench.says(command, 1);
    for excerpt in shown.split("…\n") {
        assert!(printed.contains(excerpt), "{printed}");
    }
}

#[test]
fn a_sweeps_cure_changes_the_client_that_overrides_the_routing() {
    let bench = Bench::new();
    let scenario = r#"
schema = 1
title = "A client reads from a slow follower"
duration = "400ms"
client = [{ name = "a", routing = "any-follower" }]
step = [{ at = "10ms", client = "a", do = "put", key = "x", value = "1" }, { after = "previous", client = "a", do = "get", key = "x" }]
link = [{ between = ["leader", "follower-1"], delay = "100ms" }]
cluster = { protocol = "single-leader", replicas = 2 }
"#;
    bench.put("my.toml", scenario);
    let printed = bench.says("sweep my.toml --seeds 1..3", 1);
    assert!(
        printed.contains("--set client.a.routing=leader"),
        "{printed}"
    );
}
