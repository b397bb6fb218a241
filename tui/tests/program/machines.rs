//! Tests the options that let a sweep or a hunt run on many machines.

use crate::bench::{Bench, text};

/// A failed hunt of that scenario under the oldest strategy.
const OLDER_HUNT: &str = include_str!("older-hunt.jsonl");

/// A scenario whose runs are short, and fail if the read comes too early.
fn bench() -> Bench {
    let bench = Bench::new();
    bench.put(
        "s.toml",
        "schema = 1\ntitle = 't'\nduration = '20ms'\nsettle = '1s'\n\
         [cluster]\nprotocol = 'single-leader'\nreplicas = 2\nengine = 'memory'\n\
         [network]\ndelay = { distribution = 'exponential', mean = '1ms' }\n\
         [[client]]\nname = 'ann'\n\
         [[step]]\nname = 'write'\nclient = 'ann'\ndo = 'put'\nkey = 'x'\nvalue = '1'\nat = '1ms'\n\
         [[step]]\nclient = 'ann'\ndo = 'get'\nkey = 'x'\nafter = 'write'\nreplica = 'follower-1'\n\
         [[expect]]\ncheck = 'read-your-writes-in-real-time'\nverdict = 'holds'\n",
    );
    bench
}

fn json(bench: &Bench, command: &str, status: i32) -> serde_json::Value {
    let output = bench.ends(&*format!("{command} --format json"), status);
    serde_json::from_slice(&output.stdout).unwrap()
}

#[test]
fn counts_give_the_same_result_in_fewer_lines_however_the_sweep_is_divided() {
    let bench = bench();
    let sweep = "sweep s.toml --seeds 981..1021";
    let mut full = json(&bench, sweep, 1);
    let counted = json(&bench, &format!("{sweep} --counts --out whole.jsonl"), 1);
    full["spreads"] = serde_json::json!([]);
    assert_eq!(counted, full);
    let whole = bench.get("whole.jsonl");
    assert!(
        whole.lines().count() < 30 && whole.contains("{\"seed\":1000,"),
        "{whole}"
    );

    for shard in 1..=3 {
        bench.seedbed(&*format!(
            "{sweep} --counts --shard {shard}/3 --out {shard}.jsonl"
        ));
    }
    assert_eq!(
        json(
            &bench,
            "merge 1.jsonl 2.jsonl 3.jsonl --out merged.jsonl",
            1
        ),
        counted
    );
    assert_eq!(bench.get("merged.jsonl"), whole);

    bench.put("begun.jsonl", &whole[..whole.len() / 2]);
    assert_eq!(
        json(
            &bench,
            &format!("{sweep} --counts --out begun.jsonl --resume"),
            1
        ),
        counted
    );
    assert_eq!(bench.get("begun.jsonl"), whole);
    assert!(
        bench
            .refuses(&*format!("{sweep} --out begun.jsonl --resume"))
            .contains("with --counts")
    );
    bench.put(
        "begun.jsonl",
        &whole.replacen("\"runs\":", "\"runs\":99", 1),
    );
    assert!(
        bench
            .refuses("merge begun.jsonl")
            .contains("expected counts of 1 to")
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn shards_that_ran_out_of_time_merge_and_resume() {
    let bench = bench();
    let hunt = "sweep s.toml --set routing=leader --set step.2.replica=leader --hunt --seconds 1";
    let runs = |result: &serde_json::Value| {
        let runs = result["runs"].as_u64().unwrap();
        (runs, runs + result["not_run"].as_u64().unwrap())
    };
    let shard = |shard: u32| {
        let output = bench.seedbed(&*format!(
            "{hunt} --shard {shard}/2 --out {shard}.jsonl --resume --format json"
        ));
        runs(&serde_json::from_slice(&output.stdout).unwrap())
    };
    let (first, second, resumed) = (shard(1), shard(2), shard(1));
    assert!(first.0 > 0 && resumed.0 > first.0 && resumed.1 == 500_000_000);
    let merged = bench.seedbed("merge 1.jsonl 2.jsonl --out merged.jsonl --format json");
    assert_eq!(
        runs(&serde_json::from_slice(&merged.stdout).unwrap()),
        (resumed.0 + second.0, 1_000_000_000)
    );
    assert_eq!(
        bench.seedbed("merge merged.jsonl --format json").stdout,
        merged.stdout
    );
    assert!(text(&bench.seedbed("merge merged.jsonl").stdout).contains("left"));
}

#[test]
fn a_shard_names_its_failure_by_the_seed_and_the_merge_names_that_file() {
    let bench = bench();
    let hunt = "sweep s.toml --hunt --shrink-seconds 0 --with drifting-clocks";
    let seed =
        json(&bench, &format!("{hunt} --shard 1/1 --out 1.jsonl"), 1)["first_failing"].clone();
    let merged = text(&bench.ends("merge 1.jsonl", 1).stdout);
    assert!(
        merged.contains(&format!("saved as  s-failure-{seed}.toml")),
        "{merged}"
    );
    assert!(merged.contains(" --with drifting-clocks\n"), "{merged}");

    let resume = "sweep s.toml --hunt --shrink-seconds 0 --shard 1/1 --out 1.jsonl --resume";
    assert!(bench.refuses(resume).contains("another --with"));
    let resume = format!("{resume} --with drifting-clocks");
    assert_eq!(json(&bench, &resume, 1)["first_failing"], seed);
}

#[test]
fn a_failure_in_an_older_hunt_is_repeated_by_resuming_its_file() {
    let bench = bench();
    let hunt = "sweep s.toml --hunt --seeds 1..1001 --shard 1/1 --out 1.jsonl";
    bench.put("1.jsonl", OLDER_HUNT);
    let merged = text(&bench.ends("merge 1.jsonl", 1).stdout);
    assert!(
        merged.ends_with(&format!("explain   seedbed {hunt} --resume\n")),
        "{merged}"
    );
    let resumed = json(&bench, &format!("{hunt} --resume --shrink-seconds 0"), 1);
    assert_eq!(resumed["finding"]["seed"], resumed["first_failing"]);
    assert!(!bench.get("1.jsonl").contains("strategy"));
}

#[test]
fn a_trace_is_drawn_and_explored_without_its_scenario() {
    let bench = bench();
    bench.seedbed("run s.toml --trace run.jsonl");
    let trace = bench.get("run.jsonl");
    bench.put(
        "saved.jsonl",
        &format!("\u{feff}{}\r\n", trace.replace('\n', "\r\n")),
    );
    assert!(
        bench
            .prints("draw saved.jsonl")
            .contains("put, ann to leader")
    );
    assert!(
        bench
            .prints("explore saved.jsonl --plain")
            .contains("ann sends put to leader")
    );
    let [first, last] =
        ["g", "G"].map(|keys| bench.prints(&*format!("picture saved.jsonl --keys {keys}")));
    assert!(first.contains("boots") && first != last);

    assert!(
        bench
            .refuses("draw run.jsonl --seed 2")
            .contains("takes no --seed")
    );
    assert!(
        bench
            .refuses("draw run.jsonl --timeline")
            .contains("only a space-time diagram")
    );
    bench.put(
        "bad.jsonl",
        &trace.replacen("\"cause\":0", "\"cause\":9", 1),
    );
    assert!(
        bench
            .refuses("draw bad.jsonl")
            .contains("bad.jsonl:2:22: expected a cause before event 1")
    );
    bench.put("bad.jsonl", trace.lines().next().unwrap());
    assert!(
        bench
            .refuses("explore bad.jsonl --plain")
            .contains("ends after 0 events")
    );
}

#[test]
fn a_merge_refuses_shards_of_another_sweep_than_it_is_told_to_find() {
    let bench = bench();
    for shard in 1..=2 {
        bench.seedbed(&*format!(
            "sweep s.toml --seeds 1..9 --counts --shard {shard}/2 --out {shard}.jsonl"
        ));
    }
    let merge = |sweep: &str| format!("merge 1.jsonl 2.jsonl --of s.toml {sweep}");
    let status = bench
        .seedbed("merge 1.jsonl 2.jsonl")
        .status
        .code()
        .unwrap();
    bench.ends(&*merge("--seeds 1..9 --counts"), status);
    for (sweep, reason) in [
        ("--seeds 1..99 --counts", "the seeds 1..99"),
        ("--seeds 1..9 --counts --hunt", "without --hunt"),
        ("--seeds 1..9 --counts --set routing=leader", "no --set"),
        ("--sedes 1..9", "--of: unexpected argument"),
    ] {
        let error = bench.refuses(&*merge(sweep));
        assert!(error.contains(reason), "{error}");
    }
    bench.put(
        "s.toml",
        &bench.get("s.toml").replace("'holds'", "'violated'"),
    );
    let error = bench.refuses(&*merge("--seeds 1..9 --counts"));
    assert!(
        error.contains("1.jsonl:1: this is not a sweep of s.toml as it is now"),
        "{error}"
    );
}
