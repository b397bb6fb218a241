//! Checks that nothing but the seed can influence a run.

use seedbed_tests::sources::{Source, read};

use super::{
    crates, dependencies, have_no_word, name_only, page_says, portable_crates, sources,
    sources_under, top_folder,
};

const FILE_DISK: &str = "sim/src/disk/file_disk";
const PROCESSES: &str = "scenarios/outside/programs/src/native/";
const TEST_HARNESS: &str = "sim/search/src/hunt/harness.rs";
const REAL_TIME: &str = "sim/search/src/hunt/real_time.rs";

/// The files that may use atomic values.
const ATOMIC: [&str; 4] = [
    // A handler's context notes that its clock was read, and must remain `Sync`.
    "sim/src/context.rs",
    // The workers of a shrink count their finished runs, and their work.
    "scenarios/experiments/src/shrink/lab.rs",
    "scenarios/experiments/src/shrink/trial.rs",
    // The forks of a run count their program's work together, and only budgets read it.
    "scenarios/families/src/program/meter.rs",
];
/// The files that may contain some of the forbidden words.
const EXCEPTIONS: [(&str, &str); 13] = [
    // A panic hook hands the place of a panic to the thread that catches it.
    ("sim/search/src/panics.rs", "thread_local"),
    // Each name of a kind is allocated once.
    ("sim/search/src/node.rs", "thread_local"),
    // A node and its library share one handle, in one thread.
    ("sim/search/src/shared_disk.rs", "Mutex"),
    // A clone is rebuilt on first use, from its calls alone.
    ("sim/search/src/replayed.rs", "OnceLock"),
    // The tables have a fixed hasher, and are never iterated over.
    ("sim/search/src/exhaustive/fingerprint.rs", "HashMap"),
    // Forks and runs share records, which therefore need a lock.
    ("scenarios/outside/programs/src/record.rs", "Mutex"),
    ("scenarios/outside/programs/src/runs.rs", "Mutex"),
    // The workers of a sweep share a tally of finished runs, which no run reads.
    ("scenarios/experiments/src/sweep/effects.rs", "Mutex"),
    // The index of a schema's fields is built on first use, from the fields alone.
    ("protocols/data/encoding/src/schema/index.rs", "OnceLock"),
    // The description of the file format is built on first use, from the catalog alone.
    ("scenarios/families/src/examples/mod.rs", "LazyLock"),
    // The challenges are read on first use, and a design remembers what it has read from its own file.
    ("scenarios/play/src/challenge.rs", "LazyLock"),
    ("scenarios/play/src/design.rs", "Mutex OnceLock"),
    // The word is in the list of JavaScript's keywords that are refused.
    (
        "protocols/data/query/src/languages/documents/parser.rs",
        "await",
    ),
];

#[test]
fn nothing_in_a_protocol_hangs_on_reference_counts_or_on_drop() {
    page_says("nothing in an engine may depend on reference counts or on `Drop`");
    let words = [
        "strong_count",
        "weak_count",
        "Weak",
        "Drop",
        "try_unwrap",
        "unwrap_or_clone",
        "into_inner",
        "get_mut",
        "is_unique",
        "ptr_eq",
    ];
    let on_arc: Vec<String> = words[3..]
        .iter()
        .map(|word| format!("Arc::{word}"))
        .collect();
    let mut forbidden: Vec<&str> = words[..3].to_vec();
    forbidden.extend(on_arc.iter().map(String::as_str));
    forbidden.push("Drop for");
    let mut sources = sources_under("protocols");
    // Two supplied functions in a plan are equal if one is a copy of the other. No run forks a plan.
    let plans = Vec::from_iter(
        sources.extract_if(.., |it| it.path == "protocols/data/query/src/plan/expr.rs"),
    );
    have_no_word(&sources, &forbidden);
    forbidden.retain(|it| *it != "Arc::ptr_eq");
    have_no_word(&plans, &forbidden);
}

#[test]
fn nothing_outside_the_seed_reaches_a_world() {
    page_says(
        "`sim`, `protocols` and `scenarios` use no threads, sockets, real clocks, OS randomness or files, except in `FileDisk`, `programs::native` and the test runners.",
    );
    let words = [
        "std::thread",
        "thread_local",
        "Mutex",
        "RwLock",
        "OnceLock",
        "LazyLock",
        "mpsc",
        "await",
        "std::net",
        "std::time",
        "SystemTime",
        "std::fs",
        "std::env",
        "std::process",
        "std::os",
        "HashMap",
        "HashSet",
        "RandomState",
        "DefaultHasher",
        "OsRng",
        "getrandom",
        "thread_rng",
        "println",
        "eprintln",
        "stdin",
        "stdout",
        "static mut",
    ];
    for crate_name in portable_crates() {
        let (native, mut sources): (Vec<Source>, Vec<Source>) =
            sources(crate_name).into_iter().partition(|source| {
                [FILE_DISK, PROCESSES, TEST_HARNESS, REAL_TIME]
                    .iter()
                    .any(|it| source.path.starts_with(it))
            });
        for (path, allowed) in EXCEPTIONS {
            let shared = Vec::from_iter(sources.extract_if(.., |it| it.path == path));
            have_no_word(
                &shared,
                &Vec::from_iter(words.into_iter().filter(|it| !allowed.contains(it))),
            );
        }
        have_no_word(&sources, &words);
        for source in &sources {
            let of_std = source.names_of("std");
            let outside = ["thread", "net", "time", "fs", "env", "process", "os", "io"];
            let found: Vec<_> = outside
                .iter()
                .filter(|name| of_std.contains(**name))
                .collect();
            assert!(found.is_empty(), "{} uses {found:?} of std", source.path);
        }
        let atomic = Vec::from_iter(sources.extract_if(.., |it| ATOMIC.contains(&&*it.path)));
        name_only(&atomic, "std::sync", &["Arc", "atomic"]);
        name_only(&sources, "std::sync", &["Arc"]);
        sources.extend(atomic);
        let ordered = [
            "BTreeMap",
            "btree_map",
            "BTreeSet",
            "BinaryHeap",
            "VecDeque",
        ];
        name_only(&sources, "std::collections", &ordered);
        let uses_files = |source: &Source| source.has_word("std::fs") || source.has_word("fs");
        assert!(native.is_empty() || native.iter().any(uses_files));
    }
}

#[test]
fn no_dependency_brings_in_what_is_banned() {
    let banned = [
        "tokio",
        "async-std",
        "rayon",
        "crossbeam",
        "rand",
        "getrandom",
        "chrono",
        "time",
        "libc",
        "parking_lot",
        "petname",
        "uuid",
        "ahash",
        "hashbrown",
        "reqwest",
        "mio",
    ];
    for crate_name in portable_crates() {
        for dependency in dependencies(crate_name) {
            if (crate_name, dependency.as_str()) == ("protocols/data/scalars", "time") {
                // Queries use this crate's calendar, and none of its functions that read a clock.
                let clocks = [
                    "now_utc",
                    "now_local",
                    "OffsetDateTime",
                    "UtcDateTime",
                    "UtcOffset",
                ];
                have_no_word(&sources(crate_name), &clocks);
                continue;
            }
            assert!(
                !banned.contains(&dependency.as_str()),
                "{crate_name} depends on {dependency}"
            );
        }
        // A nested package inherits the bans of its parent.
        let folder = top_folder(crate_name);
        let bans = read(&format!("{folder}/clippy.toml"));
        for word in [
            "HashMap",
            "HashSet",
            "Instant::now",
            "thread::spawn",
            "UdpSocket",
        ] {
            assert!(bans.contains(word), "{crate_name}/clippy.toml bans {word}");
        }
    }
}

#[test]
fn the_kernels_state_holds_no_float_and_its_hot_path_no_trait_object() {
    page_says("Time is integer nanoseconds");
    page_says("nothing is boxed or encoded on the hot path");
    let world: Vec<Source> = sources("sim")
        .into_iter()
        .filter(|source| !source.path.contains("/random/"))
        .collect();
    for source in world
        .iter()
        .filter(|source| !source.path.ends_with("/time.rs"))
    {
        assert!(!source.has_word("f64"), "{} has a float", source.path);
        assert!(!source.has_word("f32"), "{} has a float", source.path);
    }
    // Floats are allowed only for displaying times in milliseconds.
    let time = world
        .iter()
        .find(|source| source.path.ends_with("/time.rs"));
    let floats = time.expect("sim/src/time.rs").after_word("f64");
    assert!(
        floats.count() <= 4,
        "times are shown as floats and never made from them"
    );
    for source in world
        .iter()
        .filter(|source| source.path.contains("/world/"))
    {
        assert!(
            !source.has_word("dyn"),
            "{} has a trait object",
            source.path
        );
    }
}

#[test]
fn one_place_runs_many_worlds_at_once() {
    page_says("the one place where many worlds run at once");
    let threads = [
        "rayon",
        "rayon_core",
        "std::thread::spawn",
        "thread::spawn",
        "thread::Builder",
    ];
    let workers = "tui/src/cli/workers.rs";
    for crate_name in crates() {
        let (found, others): (Vec<Source>, Vec<Source>) = sources(crate_name)
            .into_iter()
            // These threads serve the processes of outside programs, and run no world.
            .filter(|source| !source.path.starts_with(PROCESSES))
            // This one only waits for a signal.
            .filter(|source| source.path != "tui/src/cli/signals.rs")
            .partition(|source| source.path == workers);
        have_no_word(&others, &threads);
        assert_eq!(
            found.iter().any(|s| s.has_word("rayon_core")),
            crate_name == "tui"
        );
    }
}
