//! Failures that are saved, and the environment variables of a `#[test]`.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

use seedbed_search::*;
use seedbed_test_size as size;

use crate::hunt::hunt;
use crate::models::paxos::{self, Bug, Edit};
use crate::models::raft;
use crate::scripted::*;

/// Returns the report of a hunt that fails or is undecided.
fn report<P: Process>(hunt: &Hunt<P>, file: &Path) -> String {
    panics::catch(|| hunt.run_saving_to(file))
        .unwrap_err()
        .message
}

/// Replays a file without fresh seeds, and returns the report or the summary.
fn replay(bug: Option<Bug>, edit: Option<Edit>, file: &Path) -> String {
    let hunt = paxos::edited_hunt(bug, edit).events(0);
    let result = panics::catch(|| hunt.run_saving_to(file));
    result.map_or_else(|panic| panic.message, |summary| summary.to_string())
}

/// The node of the book's first test, whose replies can fall.
struct Max(u64);

impl Node for Max {
    type Config = ();
    type Message = u64;
    type Timer = ();
    type Request = u64;
    type Reply = u64;
    type Note = ();

    fn boot(_: &(), _: &mut Cx<Self>) -> Result<Self, Halt> {
        Ok(Max(0))
    }

    fn on_request(&mut self, id: RequestId, number: u64, cx: &mut Cx<Self>) -> Handled {
        (0..3).for_each(|to| cx.send(NodeId(to), number));
        cx.reply(id, Outcome::Ok(self.0.max(number)));
        Ok(())
    }

    fn on_message(&mut self, _: NodeId, number: u64, _: &mut Cx<Self>) -> Handled {
        self.0 = self.0.max(number);
        Ok(())
    }
}

const FAILS_AGAIN: &str = "This is the failure that is saved at";

#[test]
fn the_failure_that_a_released_version_saved_fails_again() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("maximum.seeds");
    let released = include_str!("../../../../tests/data/released/9385f784/saved/maximum.seeds");
    fs::write(&file, released).unwrap();
    let rule = Invariant::on_reply("never-falls", 0, |max, before, _: &u64, reply: &u64| {
        *max = *reply.max(max);
        assert!(reply >= before, "got {reply} after {before}");
        Ok(())
    });
    let hunt = Max::hunt([(); 3]).requests(|random, _| random.below(100));
    let text = report(&hunt.invariant(rule).events(0), &file);
    assert!(text.contains(FAILS_AGAIN), "{text}");
}

#[test]
fn a_saved_seed_keeps_its_hazards_whatever_the_defaults_are() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("seeds");
    let work = |hunt: Hunt<_>, rest: &str| {
        let lines = (1..=12).map(|seed| format!("{seed} {rest}\n"));
        fs::write(&file, String::from_iter(lines)).unwrap();
        let summary = hunt.events(0).run_saving_to(&file);
        (summary.events, summary.faults)
    };
    let hunt = || Max::hunt([(); 3]).requests(|random, _| random.below(100));
    let mild = || {
        hunt()
            .without(Hazard::TornWrites)
            .without(Hazard::DiskErrors)
    };
    let harsh = || hunt().with(Hazard::TornWrites).with(Hazard::DiskErrors);
    let six = "independent with crashes pauses losses duplicates slow-disks wrong-clocks";
    let eight = format!("{six} torn-writes disk-errors");

    let (of_mild, of_harsh) = (work(mild(), ""), work(harsh(), ""));
    assert_ne!(of_mild, of_harsh);
    // A line without hazards has the six that were the default, and those that the test names.
    assert_eq!(work(hunt(), ""), of_mild);
    assert_eq!(work(harsh(), six), of_mild);
    assert_eq!(work(hunt(), &eight), of_harsh);
    // A hazard that the test has ruled out would give false alarms.
    assert_eq!(work(mild(), &eight), of_mild);
}

#[test]
fn saved_failures_outlast_edits_and_pass_after_the_fix() {
    let folder = tempfile::tempdir().unwrap();
    let all = paxos::BUGS
        .iter()
        .flat_map(|bug| [1, 100_001, 200_001, 300_001].map(|seed| (*bug, seed)));
    let hunts = size::size(vec![(Bug::LeaseForgotten, 257)], all.take(15).collect());
    let files = Vec::from_iter(hunts.iter().map(|(bug, seed)| {
        let file = folder.path().join(format!("{bug:?}-{seed}"));
        let hunt = paxos::hunt(Some(*bug)).first_seed(*seed).events(20_000_000);
        let text = report(&hunt.shrinking_events(size::size(15_000, 3_000_000)), &file);
        // A report has at most eleven lines about the run's notes.
        assert!(text.lines().count() <= 48 + 11, "{text}");
        file
    }));
    for edit in [Edit::AddedNote, Edit::AddedDraw, Edit::LongerTick] {
        let replays = hunts
            .iter()
            .zip(&files)
            .map(|((bug, _), file)| replay(Some(*bug), Some(edit), file));
        let others = Vec::from_iter(replays.filter(|it| !it.contains(FAILS_AGAIN)));
        assert!(
            others.len() <= hunts.len() * 2 / 15,
            "{edit:?}: {others:#?}"
        );
        assert!(
            others.iter().all(|it| it.contains("1 stale")),
            "{edit:?}: {others:#?}"
        );
    }
    for file in &files {
        let text = replay(None, None, file);
        assert!(
            text.contains("No failure") && text.contains("Saved failures: "),
            "{text}"
        );
    }
}

#[test]
fn a_failure_is_saved_once_and_replayed_first() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.seeds");
    let unsafe_hunt = || hunt(UNSAFE_COUNTERS[0]).invariant(unique_notes());
    let first = report(&unsafe_hunt().first_seed(5_000), &file);
    let saved = fs::read_to_string(&file).unwrap();
    let again = report(&unsafe_hunt(), &file);
    assert_eq!(again.lines().next(), first.lines().next());
    assert!(
        again.contains(&format!("{FAILS_AGAIN} {}:3.", file.display())),
        "{again}"
    );
    assert_eq!(fs::read_to_string(&file).unwrap(), saved);

    fs::write(&file, format!("\u{feff}{}", saved.replace('\n', " \r\n"))).unwrap();
    assert_eq!(report(&unsafe_hunt(), &file), again);
    let fixed = hunt(SAFE_COUNTER)
        .invariant(unique_notes())
        .run_saving_to(&file);
    assert_eq!((fixed.replayed, fixed.stale.len()), (1, 0), "{fixed}");

    fs::write(&file, "1\n <<<<<<< ours").unwrap();
    assert!(report(&unsafe_hunt(), &file).contains("test.seeds:2:2: expected a seed"));
}

#[test]
fn a_replay_that_tests_nothing_is_stale() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.seeds");
    let unsafe_hunt = || hunt(UNSAFE_COUNTERS[0]).invariant(unique_notes());
    report(&unsafe_hunt(), &file);
    let without_crashes = unsafe_hunt().without(Hazard::Crashes).run_saving_to(&file);
    assert!(without_crashes.stale[0].ends_with("the hunt does not try crashes"));
    let without_notes = hunt::<()>(|(), event, cx| {
        if let Event::Request(id) = event {
            cx.reply(id, Outcome::Ok(0.into()));
        }
        Ok(())
    });
    let vanished = without_notes.run_saving_to(&file).vanished;
    assert_eq!(Vec::from_iter(vanished), ["value"]);
    let notes_elsewhere: Script<()> = |(), event, cx| {
        if let Event::Request(id) = event {
            cx.reply(id, Outcome::Ok(0.into()));
            cx.send(NodeId(0), 0.into());
        }
        Ok(())
    };
    let stale = hunt(notes_elsewhere).run_saving_to(&file).stale;
    assert!(
        stale[0].contains("no replay got past `wait-for n0 note value"),
        "{stale:?}"
    );
}

#[test]
fn another_test_replays_a_failure_only_if_its_own_test_is_gone() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.seeds");
    report(&hunt(UNSAFE_COUNTERS[0]).invariant(unique_notes()), &file);
    let saved = fs::read_to_string(&file).unwrap();
    let own = "another_test_replays_a_failure_only_if_its_own_test_is_gone";
    for (test, replayed) in [("a_replay_that_tests_nothing_is_stale", 0), ("renamed", 1)] {
        fs::write(&file, saved.replace(own, test)).unwrap();
        let summary = hunt(SAFE_COUNTER)
            .invariant(unique_notes())
            .run_saving_to(&file);
        assert_eq!(summary.replayed, replayed, "{test}");
    }
}

/// Earlier versions saved only a seed, which belongs to the independent strategy.
#[test]
fn a_bare_seed_keeps_its_run_and_becomes_a_script() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.seeds");
    fs::write(&file, "# A comment.\n20\n").unwrap();
    let hunt =
        raft::hunt(Some(raft::protocol::Mistake::ReadsBeforeFirstCommit)).shrinking_events(0);
    let text = report(&hunt.events(0), &file);
    assert!(
        text.starts_with("Seed 20 fails: linearizable is violated"),
        "{text}"
    );
    assert!(
        fs::read_to_string(&file)
            .unwrap()
            .contains("failure 20 20 odds")
    );
}

#[test]
#[ignore = "the next test runs it, with environment variables"]
fn passing_hunt() {
    hunt(SAFE_COUNTER)
        .invariant(unique_notes())
        .events(1_000)
        .run();
}

#[test]
#[ignore = "the next test runs it, in a process of its own"]
fn hunt_that_dies_while_it_shrinks() {
    static BOOTS: AtomicU32 = AtomicU32::new(0);
    let script: Script<()> = |(), _, _| {
        if BOOTS.fetch_add(1, Ordering::Relaxed) == 10 && std::env::var_os("MAY_EXIT").is_some() {
            std::process::exit(0);
        }
        Err(Halt::Stopped("at once".to_owned()))
    };
    let folder = tempfile::tempdir().unwrap();
    assert!(report(&hunt(script), &folder.path().join("test.seeds")).contains("at once"));
}

#[test]
fn a_failure_is_printed_before_it_is_shrunk() {
    let folder = tempfile::tempdir().unwrap();
    let output = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "saved::hunt_that_dies_while_it_shrinks"])
        .envs([("MAY_EXIT", folder.path()), ("TMPDIR", folder.path())])
        .output()
        .unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(
        text.contains("shrinking seed 1: n0 halted: stopped: at once") && !text.contains("result:"),
        "{text}"
    );
}

#[test]
fn the_environment_chooses_the_seeds_and_the_budget() {
    let run = |variables: &[(&str, &str)]| {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--ignored", "--exact", "--nocapture", "saved::passing_hunt"]);
        let output = test
            .env_clear()
            .envs(variables.iter().copied())
            .output()
            .unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let one_seed = ("SEEDBED_EVENTS", "1");
    for (variables, expected) in [
        (
            &[one_seed, ("SEEDBED_FIRST_SEED", "1_000")][..],
            "(seeds 1000 to 1000)",
        ),
        (
            &[
                one_seed,
                ("SEEDBED_FIRST_SEED", "11"),
                ("SEEDBED_SHARD", "3/4"),
            ],
            "(seeds 13 to 13, in steps of 4)",
        ),
        (
            &[("SEEDBED_SHARD", "0/4")],
            "expected a shard from 1/N to N/N",
        ),
        (
            &[("SEEDBED_SECONDS", "0")],
            "undecided: unique had nothing to check",
        ),
        (&[("SEEDBED_SEED", "3")], "n0 notes: 0\n"),
        (&[("SEEDBED_SEED", "3")], "saved-passing_hunt-3.jsonl"),
    ] {
        let output = run(variables);
        assert!(output.contains(expected), "{variables:?}: {output}");
    }
}
