use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use seedbed_search::*;
use seedbed_test_size as size;

use crate::models::{paxos, raft, register, two_phase_commit};
use crate::scripted::*;

pub(crate) fn hunt<S: State>(script: Script<S>) -> Hunt<Scripted<S>> {
    Hunt::new([script])
        // A script halts at a disk error, and would then restart even without `Hazard::Crashes`.
        .without(Hazard::TornWrites)
        .without(Hazard::DiskErrors)
        .requests(|_, _| ())
        .events(size::size(5_000, 30_000))
        .shrinking_events(size::size(15_000, 3_000_000))
}

/// Returns the report of a hunt that replays only the saved seed `line`, which must fail.
fn replay_stored<P: Process>(hunt: Hunt<P>, line: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("test.seeds");
    std::fs::write(&file, line).unwrap();
    let hunt = hunt.events(0).shrinking_events(0);
    let result = panics::catch(|| hunt.run_saving_to(&file));
    result.expect_err(line).message
}

/// Asserts that the saved seed `line` shows a hunt's bug. A large run also searches for the bug.
fn assert_found<P: Process>(hunt: impl Fn() -> Hunt<P>, line: &str) {
    let report = replay_stored(hunt(), line);
    let headline = report.lines().next().unwrap();
    assert!(headline.contains(" is violated"), "{report}");
    if size::size(false, true) {
        let search = hunt().events(3_000_000).shrinking_events(0);
        let failure = search.find().expect_err(line);
        assert!(
            matches!(failure.problem, Problem::Violation(..)),
            "{failure}"
        );
    }
}

#[test]
fn each_planted_bug_is_found() {
    // Users have saved such seeds, so a change to the hunt must keep them. A change to an example's
    // behaviour needs new ones.
    let raft_seeds: [&str; raft::MISTAKES.len()] =
        ["9", "36", "23", "14", "3", "20", "45", "1", "79"];
    let register_seeds: [&str; register::MISTAKES.len()] = ["11", "3", "27", "78", "739"];
    for (bug, seed) in raft::MISTAKES.into_iter().zip(raft_seeds) {
        assert_found(|| raft::hunt(Some(bug)), seed);
    }
    for (bug, seed) in register::MISTAKES.into_iter().zip(register_seeds) {
        assert_found(|| register::hunt(Some(bug)), seed);
    }
}

#[test]
fn coordinated_faults_find_the_deep_bugs() {
    for (bug, seed) in paxos::BUGS.into_iter().zip([273, 82, 257, 549]) {
        assert_found(|| paxos::hunt(Some(bug)), &format!("{seed} coordinated"));
    }
}

#[test]
fn optional_hazards_are_listed_until_they_are_switched_on() {
    let counter = || hunt(SAFE_COUNTER).invariant(unique_notes());
    let summary = counter().find().unwrap().to_string();
    assert!(
        summary.contains("drifting clocks, lost disks, a minority that stays down."),
        "{summary}"
    );

    let failure = counter().with(Hazard::LostDisks).find().unwrap_err();
    assert!(
        failure
            .to_string()
            .contains("replace n0 with an empty disk"),
        "{failure}"
    );

    let all_up = || {
        Invariant::<Scripted<()>>::at_end("all-up", |nodes: &[Option<&Scripted<()>>]| {
            let down = nodes.iter().filter(|it| it.is_none()).count();
            if down == 0 {
                Ok(())
            } else {
                Err(format!("{down} of 5"))
            }
        })
    };
    let five = || {
        Hunt::new([SAFE_COUNTER; 5])
            .invariant(all_up())
            .events(5_000)
            .shrinking_events(0)
    };
    five().find().unwrap();
    let failure = five().with(Hazard::MinorityDown).find().unwrap_err();
    assert_eq!(failure.problem.to_string(), "all-up is violated: 2 of 5");

    // Without drift, no message arrives before the time that its sender read.
    let compares_clocks: Script<()> = |(), event, cx| {
        let now = cx.clock().as_nanos();
        match event {
            Event::Request(_) => cx.send(NodeId(1 - cx.node().0), now.into()),
            Event::Message(sent_at) => assert!(sent_at <= now),
            _ => {}
        }
        Ok(())
    };
    let two = || {
        Hunt::<Scripted<()>>::new([compares_clocks; 2])
            .requests(|_, _| ())
            .events(5_000)
            .shrinking_events(3_000)
    };
    two().find().unwrap();
    let failure = two().with(Hazard::DriftingClocks).find().unwrap_err();
    assert!(
        failure.inputs.iter().any(|it| it.contains("drifts")),
        "{failure}"
    );
}

#[test]
fn a_report_shows_the_event_that_the_invariant_compared_with() {
    let hunt = paxos::hunt(Some(paxos::Bug::LeaseForgotten));
    let report = replay_stored(hunt, "257 coordinated");
    let marked = Vec::from_iter(report.lines().filter(|it| it.starts_with('*')));
    assert!(
        matches!(marked[..], [line] if line.ends_with(": Ok(14)")),
        "{report}"
    );
    // The stale read itself has no cause but its request.
    assert!(report.contains(": Grant {"), "{report}");
}

#[test]
fn a_report_shows_a_note_that_no_message_or_timer_links_to_the_failure() {
    let forgets: Script<u64> = |count, event, cx| {
        match event {
            Event::Request(id) => {
                if *count == 0 {
                    cx.set_timer(Span::from_millis(300), ());
                }
                *count += 1;
                cx.reply(id, Outcome::Ok((*count).into()));
            }
            Event::Timer => cx.note(std::mem::take(count).into()),
            _ => {}
        }
        Ok(())
    };
    let grows = Invariant::on_reply("grows", 0, |last, _, (): &(), count: &u64| {
        assert!(std::mem::replace(last, *count) < *count);
        Ok(())
    });
    let hunt = hunt(forgets).without(Hazard::Crashes).invariant(grows);
    let report = hunt.find().unwrap_err().to_string();
    assert!(report.contains("n0 notes: 1\n"), "{report}");
}

#[test]
fn a_panic_that_the_node_catches_is_a_failure() {
    let failure = hunt::<()>(|(), _, _| {
        assert!(std::panic::catch_unwind(|| panic!("hidden")).is_err());
        Ok(())
    })
    .find()
    .unwrap_err();
    assert!(
        matches!(&failure.problem, Problem::Panic(_, it) if it.message == "hidden"),
        "{failure}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_flood_is_shrunk_and_saved_and_shows_the_messages_that_repeat() {
    let hunt = hunt::<()>(|(), event, cx| {
        if let Event::Request(_) | Event::Message(_) = event {
            (0..2).for_each(|_| cx.send(NodeId(0), 7.into()));
        }
        Ok(())
    })
    .shrinking_events(200_000);
    let folder = tempfile::tempdir().unwrap();
    let report = || {
        panics::catch(|| hunt.run_saving_to(folder.path().join("seeds")))
            .unwrap_err()
            .message
    };
    let first = report();
    assert!(
        first.contains("`value` messages flood") && first.contains(" to 1:"),
        "{first}"
    );
    assert!(first.matches("n0 gets from n0: 7").count() > 3, "{first}");
    assert!(report().contains("This is the failure that is saved at"));
}

#[test]
fn a_missing_sync_shrinks_to_two_requests_and_the_faults_between_them() {
    assert!(
        hunt(SAFE_COUNTER)
            .invariant(unique_notes())
            .find()
            .unwrap()
            .gaps
            .is_empty()
    );
    for script in UNSAFE_COUNTERS {
        let failure = hunt(script).invariant(unique_notes()).find().unwrap_err();
        let requests = failure
            .inputs
            .iter()
            .filter(|it| it.contains("request"))
            .count();
        assert!(requests == 2 && failure.inputs.len() <= 4, "{failure}");
        assert!(failure.to_string().contains("n0 crashes"), "{failure}");
        hunt(script)
            .invariant(unique_notes())
            .without(Hazard::Crashes)
            .find()
            .unwrap();
    }
}

#[test]
fn a_hunt_has_disk_errors_by_default() {
    let hunt = Hunt::<Scripted<_>>::new([UNSAFE_COUNTERS[0]])
        .requests(|_, _| ())
        .without(Hazard::Crashes);
    let failure = hunt
        .invariant(unique_notes())
        .shrinking_events(15_000)
        .find()
        .unwrap_err();
    assert!(
        failure
            .inputs
            .iter()
            .any(|input| input.contains("-error on n0")),
        "{failure}"
    );
}

#[test]
fn a_crash_says_what_it_loses() {
    let cases = [
        (
            0,
            r#", and loses the new file "count" (directory not synced)"#,
        ),
        (3, r#", and loses changes to "count" (not synced)"#),
    ];
    for (counter, losses) in cases {
        let hunt = hunt(UNSAFE_COUNTERS[counter]).invariant(unique_notes());
        let report = hunt.find().unwrap_err().to_string();
        assert!(
            report.contains(&format!("n0 crashes{losses}\n")),
            "{report}"
        );
    }
    let notes_each_boot: Script<()> = |(), event, cx| {
        if matches!(event, Event::Boot) && cx.node() == NodeId(0) {
            cx.note(u64::MAX.into());
        }
        Ok(())
    };
    let failure = hunt(notes_each_boot)
        .invariant(unique_notes())
        .find()
        .unwrap_err();
    assert!(!failure.to_string().contains("loses"), "{failure}");

    let notes_twice: Script<()> = |(), event, cx| {
        if let Event::Request(_) = event {
            cx.note(1.into());
            cx.spend(Span::from_millis(50));
            cx.note(0.into());
        }
        Ok(())
    };
    let alternates = Invariant::on_note("alternates", 0, |last, _, number: &u64| {
        assert_ne!(std::mem::replace(last, *number), *number);
        Ok(())
    });
    let report = hunt(notes_twice)
        .invariant(alternates)
        .find()
        .unwrap_err()
        .to_string();
    assert!(
        report.contains("n0 crashes in the middle of a handler"),
        "{report}"
    );
}

#[test]
fn a_repeated_message_is_marked_and_has_its_time_in_the_shrunk_run() {
    // The nodes take turns counting. Only a late repeat fails, so shrinking removes earlier delays.
    let script: Script<u64> = |highest, event, cx| {
        let other = NodeId(1 - cx.node().0);
        match event {
            Event::Boot if other.0 == 1 => cx.send(other, 1.into()),
            Event::Message(number) => {
                if number > 20 {
                    cx.note(number.into());
                }
                if (*highest + 1..40).contains(&number) {
                    *highest = number;
                    cx.send(other, (number + 1).into());
                }
            }
            _ => {}
        }
        Ok(())
    };
    let mut repeats = 0;
    for seed in 0..20 {
        let failure = Hunt::new([script; 2])
            .invariant(unique_notes())
            .without(Hazard::Crashes)
            .first_seed(seed * 100)
            .shrinking_events(3_000)
            .find()
            .unwrap_err();
        assert!(failure.to_string().contains("(a repeat)"), "{failure}");
        for (time, _) in failure
            .inputs
            .iter()
            .filter_map(|it| it.split_once("repeat the"))
        {
            let is_send = |it: &String| it.starts_with(time) && it.contains(" sends ");
            assert!(failure.trace.iter().any(is_send), "{failure}");
            repeats += 1;
        }
    }
    assert!(repeats > 0);
}

#[test]
fn a_message_that_waits_for_a_sync_shows_when_it_leaves() {
    let script: Script<()> = |(), event, cx| {
        count("write sync", event, cx)?;
        if let Event::Request(_) = event {
            cx.note(0.into());
            cx.send(NodeId(0), 0.into());
        }
        Ok(())
    };
    let trace = hunt(script)
        .invariant(unique_notes())
        .find()
        .unwrap_err()
        .trace;
    let (noted_at, _) = trace.last().unwrap().split_once("n0 notes").unwrap();
    let send = trace.iter().rfind(|it| it.contains(" sends ")).unwrap();
    assert!(
        send.ends_with(&format!("(leaves at {})", noted_at.trim())),
        "{trace:#?}"
    );
}

#[test]
fn a_process_that_is_searched_exhaustively_can_be_hunted() {
    let hunt = || {
        let mistake = two_phase_commit::protocol::Mistake::DoesNotSavePromise;
        Hunt::new(two_phase_commit::configs(3, Some(mistake)))
            // The files have no checksums, so the disks must not damage them.
            .without(Hazard::TornWrites)
            .without(Hazard::DiskErrors)
            .invariant(two_phase_commit::agreement())
            .events(size::size(50_000, 100_000))
            .shrinking_events(size::size(15_000, 3_000_000))
    };
    assert!(matches!(
        hunt().find().unwrap_err().problem,
        Problem::Violation("agreement", _)
    ));
    assert!(
        hunt()
            .without(Hazard::Crashes)
            .find()
            .unwrap()
            .gaps
            .is_empty()
    );
}

#[test]
fn a_panic_names_its_node_its_place_and_its_event() {
    let script: Script<()> = |(), event, cx| {
        assert_ne!(event, Event::Message(7), "unlucky");
        cx.send(NodeId(1), 7.into());
        Ok(())
    };
    let text = Hunt::<Scripted<()>>::new([script; 2])
        .find()
        .unwrap_err()
        .to_string();
    for part in [
        " fails: n1 panicked at ",
        "suite/hunt.rs:",
        "unlucky",
        "n1 gets from n1: 7",
    ] {
        assert!(text.contains(part), "{text}");
    }
}

#[test]
fn a_halt_is_a_failure() {
    let failure = hunt::<()>(|(), _, _| Err(Halt::Corrupt("log".to_owned())))
        .find()
        .unwrap_err();
    assert_eq!(failure.problem.to_string(), "n0 halted: corrupt state: log");
}

#[test]
fn nondeterminism_is_reported_with_the_first_event_that_differs() {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let failure = hunt::<()>(|(), _, cx| {
        cx.note(CALLS.fetch_add(1, Ordering::Relaxed).into());
        Ok(())
    })
    .find()
    .unwrap_err();
    assert!(
        matches!(&failure.problem, Problem::Nondeterminism(it) if it.matches("n0 notes: ").count() == 2),
        "{failure}"
    );
}

#[test]
fn state_that_clones_share_is_reported_with_the_first_event_that_differs() {
    let failure = hunt::<Arc<AtomicU64>>(|calls, _, cx| {
        cx.note(calls.fetch_add(1, Ordering::Relaxed).into());
        Ok(())
    })
    .find()
    .unwrap_err();
    assert!(
        matches!(&failure.problem, Problem::SharedState(it) if it.matches("n0 notes: ").count() == 2),
        "{failure}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_hunt_that_tests_nothing_does_not_pass() {
    let idle = hunt::<()>(|(), _, _| Ok(()))
        .invariant(unique_notes())
        .must_reach(&["vote"]);
    assert_eq!(
        idle.find().unwrap().gaps,
        [
            "unique had nothing to check",
            "no request got a successful reply",
            "`vote` never occurred"
        ]
    );
    assert!(
        panics::catch(|| idle.run())
            .unwrap_err()
            .message
            .contains("undecided")
    );
    let endless = hunt::<()>(|(), _, cx| {
        cx.set_timer(Span::ZERO, ());
        Ok(())
    })
    .duration(Span::from_secs(100))
    .without(Hazard::Crashes);
    // A hunt repeats its first two runs to check determinism, which is slow for an endless run. So a
    // small run starts at seed 8: this draw makes seeds 8 and 9 idle, and leaves seed 10 endless.
    let (endless, seed) = if size::size(true, false) {
        let varied = endless.vary(|random, scripts| {
            if random.below(2) == 0 {
                scripts[0] = |(), _, _| Ok(());
            }
        });
        (varied.first_seed(8).events(100_000), 10)
    } else {
        (endless, 1)
    };
    assert!(
        endless
            .find()
            .unwrap()
            .to_string()
            .contains(&format!("seed {seed} was cut short"))
    );
}

#[test]
#[should_panic(expected = "at least 1 ms")]
fn a_run_without_time_is_refused() {
    let _ = hunt(SAFE_COUNTER).duration(Span::ZERO);
}
