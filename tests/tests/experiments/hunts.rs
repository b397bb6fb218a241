//! Tests hunts, and the search of every fault, on the built-in protocols.

use std::fs;
use std::ops::Range;

use seedbed_experiments::every_fault::{EveryFault, Searched};
use seedbed_experiments::hunt::Hunt;
use seedbed_experiments::shrink::OneByOne;
use seedbed_experiments::sweep::{Header, Seeds, Until};
use seedbed_file::Scenario;
use seedbed_search::Hazard;
use seedbed_sim::{Fault, InFlight, Seed};
use seedbed_single_leader::Planted;
use seedbed_test_size as size;
use seedbed_tests::modes::{self, Mode};
use seedbed_tests::promises::draw;
use seedbed_tests::runs::{open_text, parse, scenario};
use seedbed_tests::sources::root;
use seedbed_transactions as transactions;

/// Returns a random cluster of a mode, without faults.
fn cluster(mode: &Mode, seed: u64) -> Scenario {
    let mut scenario = draw(mode, seed, None);
    scenario.faults.clear();
    scenario
        .expectations
        .retain(|it| mode.promises.contains(&it.check));
    scenario
}

fn hunt_modes(modes: impl IntoIterator<Item = &'static Mode>, clusters: u64, seeds: u64) {
    for mode in modes {
        let (mut faults, mut successes) = (0, 0);
        let is_covered =
            |faults, successes| faults > 20 * clusters * seeds && successes > clusters * seeds;
        // A few seeds can all have few faults, or faults that let almost no request through.
        for number in 0..clusters + 8 {
            if number >= clusters && is_covered(faults, successes) {
                break;
            }
            let hunt = Hunt::new(&cluster(mode, number));
            for seed in number * seeds..(number + 1) * seeds {
                let (result, finding) = hunt.run(seed);
                // A hunt counts every loss, although some modes allow it.
                let is_allowed = |unmet: &String| {
                    unmet == "durability holds" && !mode.promises.contains(&"durability")
                };
                if let Some(finding) = finding {
                    let unmet = &result.line.unmet;
                    assert!(
                        !unmet.is_empty() && unmet.iter().all(is_allowed),
                        "{unmet:?}; run this file:\n{}",
                        finding.to_toml()
                    );
                }
                successes += result.line.measures.ok;
                faults += result.line.hunt.unwrap().faults;
            }
        }
        assert!(
            is_covered(faults, successes),
            "{}: {faults} faults, {successes} successes",
            mode.name
        );
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn every_mode_survives_a_hunt() {
    hunt_modes(modes::CATALOG, size::size(1, 2), size::size(1, 30));
}

#[test]
#[ignore = "a long run"]
fn every_mode_survives_a_long_hunt() {
    hunt_modes(modes::CATALOG, 100, 500);
}

#[test]
fn the_bugs_that_hunts_have_found_stay_fixed() {
    for entry in fs::read_dir(root().join("tests/data/hunts")).unwrap() {
        let text = fs::read_to_string(entry.unwrap().path()).unwrap();
        let report = open_text(&text, seedbed_file::seed_of(&text).0).report();
        assert!(report.expectations_hold(), "{}", report.to_text());
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn the_file_of_a_hunted_run_repeats_it_in_every_family() {
    for name in [
        "raft/membership",
        "nemesis/storm",
        "chain/removed-tail",
        "leaders/calendar",
        "quorum/compare-and-set",
        "partitions/lost-hand-over",
        "transactions/percolator-crash",
        "broker/rebalance",
    ] {
        let mut hunt = Hunt::new(&scenario(name));
        for &hazard in Hazard::OPTIONAL {
            hunt = hunt.clone().with(hazard).unwrap_or(hunt);
        }
        for seed in 1..=size::size(2, 40) {
            let repeated = open_text(&seedbed_file::write(&hunt.scenario(seed)), seed).outcome();
            assert_eq!(
                repeated.digest,
                hunt.run(seed).0.line.digest,
                "{name}, seed {seed}"
            );
        }
    }
}

#[test]
fn a_moving_partition_comes_with_bursts_of_requests() {
    let original = parse(
        "schema = 1\ntitle = 't'\nduration = '2s'\n[cluster]\nprotocol = 'single-leader'\nreplicas = 3\n\
         election = { timeout = '150ms' }\nacknowledgement = 'majority'\n\
         [[load]]\nname = 'users'\nkind = 'closed'\nclients = 3\nthink = '100ms'",
    );
    let hunted = stored(Hunt::new(&original), Some("coordinated")).scenario(237);
    let holds = |it: &&Fault| {
        matches!(
            it,
            Fault::Partition {
                in_flight: InFlight::Held,
                ..
            }
        )
    };
    assert!(
        hunted
            .faults
            .iter()
            .flat_map(|it| &it.faults)
            .filter(holds)
            .count()
            > 1
    );
    assert!(hunted.steps.len() > original.steps.len());
    assert_eq!(parse(&seedbed_file::write(&hunted)).steps, hunted.steps);
}

/// Continues a stored hunt whose lines name `strategy`.
fn stored(hunt: Hunt, strategy: Option<&str>) -> Hunt {
    let line =
        serde_json::json!({"faults": 0, "kinds": [], "undecided": false, "strategy": strategy});
    hunt.continuing(&serde_json::from_value(line).unwrap())
}

/// Asserts that some seed violates `check` with the bug, and passes without it.
fn assert_caught(name: &str, bug: &dyn std::any::Any, check: &str, mut seeds: Range<u64>) {
    // The known seeds are those of the oldest files, whose runs must not change.
    let hunt = stored(Hunt::new(&scenario(name)), None);
    let seed = seeds.find(|it| {
        hunt.run_with_bug(*it, bug)
            .0
            .line
            .unmet
            .contains(&format!("{check} holds"))
    });
    assert!(hunt.run(seed.expect(check)).1.is_none(), "{check}");
}

#[test]
fn invariants_catch_planted_bugs() {
    // A small run starts each search at a seed that is known to catch the bug.
    for (check, known) in [
        ("one-vote-per-epoch", 11),
        ("one-leader-per-epoch", 5),
        ("log-matching", 5),
    ] {
        let seeds = size::size(known, 1)..500;
        assert_caught("raft/election", &Planted::ForgetVotes, check, seeds);
    }
    assert_caught(
        "crash/leader-down",
        &Planted::AckBeforeSync,
        "one-write-per-position",
        size::size(5, 1)..100,
    );
    assert_caught(
        "transactions/atomic-not-isolated",
        &transactions::Planted::UnloggedDecision,
        "one-decision",
        size::size(53, 1)..1_000,
    );
}

#[test]
fn a_write_that_is_acknowledged_before_any_leader_is_ready_gets_a_report() {
    let hunt = Hunt::new(&scenario("raft/election"));
    assert!(
        size::size(2..3, 1..300)
            .filter_map(|it| hunt.run_with_bug(it, &Planted::AckBeforeSync).1)
            .count()
            > 0
    );
}

/// A leader steps down when it hears from no majority, which leaves only a short time for a stale read.
#[test]
fn a_hunt_finds_the_stale_read_of_a_deposed_leader() {
    let hunt = |reads| {
        Hunt::new(&parse(&format!(
            "schema = 1\ntitle = 'Reads'\nduration = '3s'\nnetwork.delay = '2ms'\n\
             expect = [{{ check = 'linearizable', verdict = 'holds' }}]\n\
             load = [{{ name = 'user', kind = 'closed', clients = 4, think = '20ms', keys.count = 1 }}]\n\
             [cluster]\nprotocol = 'single-leader'\nreplicas = 3\nheartbeat = '30ms'\nrouting = 'leader'\n\
             election.timeout = '90ms'\nacknowledgement = 'majority'\nreads = '{reads}'"
        )))
    };
    let local = hunt("local");
    // Seed 107 is known to show it.
    let finding = (size::size(107, 1)..1_001)
        .find_map(|seed| local.run(seed).1)
        .unwrap();
    assert_eq!(finding.check, "linearizable");
    assert!(
        !open_text(&finding.to_toml(), finding.seed.0)
            .report()
            .expectations_hold()
    );
    assert!(hunt("quorum").run(finding.seed.0).1.is_none());
}

#[test]
fn a_hunt_that_ignores_the_only_expected_guarantee_is_undecided() {
    let is_undecided = |more: &str| {
        let hunt = aimed(&format!(
            "duration = '1s'
            load = [{{ name = 'a', kind = 'closed', clients = 1, think = '20ms' }}]
            cluster = {{ protocol = 'single-leader', replicas = 1 }}
            expect = [{{ check = 'bounded-staleness', time = '1s', verdict = 'holds' }}{more}]"
        ));
        hunt.run(1).0.line.hunt.unwrap().undecided
    };
    assert!(is_undecided(""));
    assert!(!is_undecided(
        ", { check = 'convergence', verdict = 'holds' }"
    ));
}

/// Returns the default hunt of a scenario without faults.
fn aimed(text: &str) -> Hunt {
    Hunt::new(&parse(&format!("schema = 1\ntitle = 't'\n{text}")))
}

/// Asserts that one of the first seeds violates `check`, and that its file repeats the run. Returns
/// that seed's scenario.
fn assert_found_soon(hunt: &Hunt, check: &str) -> Scenario {
    let mut runs = (1..=50).map(|seed| hunt.run(seed));
    let (result, finding) = runs
        .find_map(|(result, finding)| Some((result, finding.filter(|it| it.check == check)?)))
        .expect(check);
    let repeated = open_text(&finding.to_toml(), finding.seed.0).outcome();
    assert_eq!(repeated.digest, result.line.digest);
    finding.scenario
}

/// Asserts that a seed neither fails nor is undecided.
fn assert_passes(hunt: &Hunt, seed: u64) {
    let line = hunt.run(seed).0.line;
    assert!(!line.failing, "{:?}", line.unmet);
    assert!(!line.hunt.unwrap().undecided, "{:?}", line.concern);
}

const ELECTIONS: &str = "duration = '3s'
    load = [{ name = 'user', kind = 'closed', clients = 3, think = '20ms', keys.count = 3 }]
    [cluster]
    protocol = 'single-leader'
    replicas = 3
    election.timeout = '150ms'
    acknowledgement = 'majority'";

#[test]
fn an_aimed_hunt_soon_finds_the_stale_read_of_a_deposed_leader() {
    let expect = "expect = [{ check = 'linearizable', verdict = 'holds' }]";
    let hunt = aimed(&format!("{expect}\n{ELECTIONS}\nreads = 'local'"));
    assert_found_soon(&hunt, "linearizable");
}

#[test]
fn an_aimed_hunt_soon_finds_a_write_that_overtakes_its_cause() {
    let load = |number| {
        format!(
            "{{ name = 'u{number}', replica = 'leader-{number}', kind = 'closed', clients = 1, think = '60ms', keys.count = 3 }}"
        )
    };
    let hunt = aimed(&format!(
        "duration = '3s'
        expect = [{{ check = 'consistent-prefix', verdict = 'holds' }}]
        load = [{}]
        cluster = {{ protocol = 'multi-leader', replicas = 3, clock = 'lamport', retry_after = '1h', causal_order = false }}",
        [1, 2, 3].map(load).join(", ")
    ));
    assert_found_soon(&hunt, "consistent-prefix");
}

/// A script that reads and then writes a key may rely on what it has read, but a load does not.
#[test]
fn bursts_of_requests_raise_no_doubt_about_lost_updates() {
    let hunt = aimed(&format!("{ELECTIONS}\nreads = 'quorum'"));
    assert!(hunt.scenario(1).steps.len() > 20);
    assert_eq!(hunt.run(1).0.line.concern, None);
}

#[test]
fn an_aimed_hunt_skews_the_clocks_of_clients_that_stamp_writes() {
    let hunt = aimed(
        "duration = '1s'
        expect = [{ check = 'durability', verdict = 'holds' }]
        load = [{ name = 'u', kind = 'open', rate_per_second = 50, keys.count = 3 }]
        [cluster]
        protocol = 'leaderless'
        replicas = 3
        conflicts = 'last-write-wins'
        read_repair = 'blocking'
        timestamps = 'client'",
    );
    let found = assert_found_soon(&hunt, "durability");
    let mut faults = found.faults.iter().flat_map(|timed| &timed.faults);
    assert!(faults.any(
        |fault| matches!(fault, Fault::ClockOffset { node, .. } if found.client(*node).is_some())
    ));
}

#[test]
fn an_aimed_hunt_decides_a_run_in_which_the_only_copy_fails_to_sync() {
    let hunt = aimed(
        r#"duration = "6s"
        load = [{ name = "u", kind = "open", rate_per_second = 10, arrivals = "even", end = "5s", statements = ['shop.order o{number} {"n": 1}'] }]
        fault = [{ kind = "crash", node = "shop-1", at = "1020ms", until = "1100ms" }, { kind = "crash", node = "packer-1", at = "2020ms", until = "2500ms" }]
        [cluster]
        protocol = "services"
        services.shop.handlers.order = ["write db", "compute 50ms"]
        services.packer.handlers.run = ["compute 30ms", "effect ship in depot"]
        stores = { db = { changes = "q" }, depot = { idempotency_keys = "24h" } }
        brokers.q = {}
        consumers.g = { topic = "q", handler = "packer" }"#,
    );
    assert!(seedbed_file::write(&hunt.scenario(60)).contains("sync-error"));
    assert_passes(&hunt, 60);
}

#[test]
fn a_hunt_lists_as_not_tried_the_faults_that_it_cannot_check_or_place() {
    let untried = |text: &str| {
        let hunt = aimed(text);
        let scenario = hunt.scenario(1);
        let header = Header::new("", &scenario, Seeds { from: 1, to: 2 }, Until::First);
        let header = hunt.header(header.with_settings(&scenario, Vec::new()));
        header.hunt.unwrap().untried.join(", ")
    };
    let merging = "duration = '1s'
        load = [
            { name = 'a', replica = 'leader-1', kind = 'closed', clients = 1, think = '20ms', keys.count = 1, reads_percent = 0 },
            { name = 'b', replica = 'leader-2', kind = 'closed', clients = 1, think = '20ms', keys.count = 1, reads_percent = 0 },
        ]
        cluster = { protocol = 'multi-leader', replicas = 2, conflicts = 'merge' }";
    assert!(untried(merging).ends_with("slow disks, torn or reordered writes, disk errors"));
    let coordinated = stored(aimed(merging), Some("coordinated"));
    assert!(coordinated.run(3).0.line.hunt.unwrap().undecided);
    assert_passes(&aimed(merging), 3);
    // Loss counts whatever the file expects.
    let expect = "expect = [{ check = 'convergence', verdict = 'holds' }]";
    assert_eq!(untried(&format!("{expect}\n{merging}")), untried(merging));

    let datagrams = "duration = '1s'\nnetwork.kind = 'datagram'
        load = [{ name = 'u', kind = 'open', rate_per_second = 10 }]
        cluster.protocol = 'single-leader'";
    assert_eq!(untried(&format!("{datagrams}\ncluster.replicas = 2")), "");
    assert_eq!(
        untried(&format!("{datagrams}\ncluster.replicas = 1")),
        "duplicate messages"
    );
}

#[test]
fn a_hunt_keeps_the_properties_of_a_load_on_which_a_guarantee_depends() {
    for (check, cluster, load) in [
        (
            "linearizable",
            "protocol = 'single-leader', routing = 'own-data-at-leader'",
            "keys = { count = 1, prefix = 'w-1/w-2/w-3/' }",
        ),
        (
            "durability",
            "protocol = 'multi-leader'",
            "reads_percent = 0, keys = { count = 40, distribution = 'in-turn' }",
        ),
    ] {
        let hunt = Hunt::new(&parse(&format!(
            "schema = 1\ntitle = 'A load'\nduration = '2s'\ncluster = {{ replicas = 3, {cluster} }}\n\
             expect = [{{ check = '{check}', verdict = 'holds' }}]\n\
             load = [{{ name = 'w', kind = 'open', rate_per_second = 20, clients = 3, {load} }}]"
        )));
        assert_eq!(
            (1..=size::cases(60)).find(|it| hunt.run(*it).1.is_some()),
            None,
            "{check}"
        );
    }
}

/// A write and a later read, with no heartbeat in between.
const SCRIPT: &str = r#"schema = 1
title = "A write and a read"
duration = "30ms"
client = [{ name = "ann" }]
step = [{ at = "5ms", client = "ann", do = "put", key = "x", value = "1" }, { at = "20ms", client = "ann", do = "get", key = "x" }]
[cluster]
"#;

fn every_fault(cluster: &str, bug: Planted, faults: usize, runs: u64) -> Searched {
    let search = EveryFault::new(&parse(&format!("{SCRIPT}{cluster}")), Seed(1)).unwrap();
    search
        .with_bug(&bug)
        .search(faults, runs, &OneByOne, &|_| {})
}

const ONE_REPLICA: &str = "protocol = 'single-leader'\nreplicas = 1";

#[test]
fn every_fault_finds_the_one_moment_at_which_a_crash_loses_a_write() {
    let faults = size::size(1, 2);
    let clean = every_fault(ONE_REPLICA, Planted::Nothing, faults, u64::MAX);
    assert_eq!(
        (clean.covered, clean.runs.len()),
        (Some(faults), faults + 1),
        "{clean:?}"
    );
    let found = every_fault(ONE_REPLICA, Planted::AckBeforeSync, 2, u64::MAX);
    assert!(
        found.finding.is_some() && found.faults.len() == 1 && found.faults[0].contains("crash"),
        "{found:?}"
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn every_fault_finds_a_violation_that_needs_two_faults() {
    // The read is stale only if both replicas that answer it have missed the write.
    let cluster = "protocol = 'leaderless'\nreplicas = 3\nwrite = 1\nread = 2\ncoordination = 'client'\n\
        [[expect]]\ncheck = 'read-your-writes-in-real-time'\nverdict = 'holds'";
    // Without disk operations there are far fewer moments to crash at.
    let cluster = format!("{}{cluster}", size::size("engine = 'memory'\n", ""));
    let found = every_fault(&cluster, Planted::Nothing, 3, u64::MAX);
    assert_eq!(
        (found.covered, found.faults.len()),
        (Some(1), 2),
        "{found:?}"
    );
    assert!(
        !open_text(&found.finding.unwrap().to_toml(), 1)
            .report()
            .expectations_hold()
    );
}

#[test]
fn a_search_that_is_cut_short_is_undecided() {
    let cut = every_fault(ONE_REPLICA, Planted::Nothing, 2, 200);
    assert!(
        cut.undecided.is_some() && cut.covered == Some(1) && cut.runs.iter().sum::<u64>() == 200,
        "{cut:?}"
    );
}

#[test]
fn a_search_says_that_steps_never_began() {
    let with_delay = |delay| {
        let step = format!("after = 'previous', delay = '{delay}'");
        parse(&(SCRIPT.replace(r#"at = "20ms""#, &step) + ONE_REPLICA))
    };
    let search = |delay| {
        EveryFault::new(&with_delay(delay), Seed(1))
            .unwrap()
            .search(1, u64::MAX, &OneByOne, &|_| {})
    };
    assert!(
        search("28ms")
            .undecided
            .unwrap()
            .contains("before all steps")
    );
    let passed = search("1ms");
    assert!(
        passed.covered == Some(1) && passed.has_incomplete_runs,
        "{passed:?}"
    );
    assert!(
        Hunt::new(&with_delay("28ms"))
            .run(1)
            .0
            .line
            .hunt
            .unwrap()
            .incomplete
    );
}
