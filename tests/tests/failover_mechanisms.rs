//! Tests the failover settings that profiles are made of, in cases that no recording covers.

use seedbed_scenarios::file;
use seedbed_scenarios::report::Report;
use seedbed_test_size as size;
use seedbed_tests::runs::open_text;

const ARBITER: &str = r#"service = [{ name = "a", kind = "arbiter", timeout = "400ms" }]"#;
const PANEL: &str = r#"service = [
    { name = "a", kind = "arbiter", timeout = "300ms" },
    { name = "b", kind = "arbiter", timeout = "300ms" },
    { name = "c", kind = "arbiter", timeout = "300ms" },
]"#;
const LEASE: &str = r#"report_every = "100ms", renewal_timeout = "100ms""#;
const QUORUM: &str = r#"arbiter_quorum = 2, report_every = "100ms""#;

fn scenario(services: &str, settings: &str, rest: &str) -> String {
    format!(
        r#"schema = 1
title = "A failover"
duration = "3s"
cluster = {{ protocol = "single-leader", replicas = 3, client_timeout = "100ms", {settings} }}
network = {{ delay = {{ distribution = "uniform", low = "1ms", high = "3ms" }} }}
load = [{{ name = "w", kind = "closed", clients = 1, start = "100ms", think = "20ms", reads_percent = 0, keys = {{ distribution = "in-turn" }} }}]
{services}
{rest}
"#
    )
}

fn run(services: &str, settings: &str, faults: &str) -> Report {
    open_text(
        &scenario(services, settings, &format!("fault = [{faults}]")),
        1,
    )
    .report()
}

fn lost(report: &Report) -> u64 {
    report.loss.as_ref().expect("the run has settled").lost
}

#[test]
fn a_lease_limits_the_writes_that_an_isolated_leader_loses() {
    let cut = r#"{ at = "1s", kind = "partition", sides = [["leader"], ["follower-1", "follower-2", "a"]] }"#;
    // A write takes at least 22 ms, and the lease lasts 200 ms.
    assert!((1..=10).contains(&lost(&run(ARBITER, LEASE, cut))));
    assert!(lost(&run(ARBITER, r#"report_every = "100ms""#, cut)) > 70);
}

#[test]
fn a_restart_keeps_what_was_saved() {
    let restart = r#"{ at = "2s", until = "2050ms", kind = "crash", node = "leader" }"#;
    let lost_with = |more| lost(&run(PANEL, &format!("{QUORUM}, {more}"), restart));
    assert_eq!(lost_with("volatile_log = false"), 0);
    assert!((1..=10).contains(&lost_with(r#"volatile_log = true, save_every = "300ms""#)));
    assert!(lost_with("volatile_log = true") > 70);
}

#[test]
fn one_arbiter_of_three_cannot_replace_the_leader() {
    let cut = |arbiters| {
        format!(r#"{{ at = "1s", kind = "partition", sides = [["leader"], [{arbiters}]] }}"#)
    };
    assert_eq!(run(PANEL, QUORUM, &cut(r#""b""#)).failovers.len(), 0);
    assert_eq!(run(PANEL, QUORUM, &cut(r#""b", "c""#)).failovers.len(), 1);
}

#[test]
fn arbiters_beside_replicas_share_their_sides() {
    let cut =
        r#"{ at = "1s", kind = "partition", sides = [["leader"], ["follower-1", "follower-2"]] }"#;
    assert_eq!(run(PANEL, QUORUM, cut).failovers.len(), 0);
    assert_eq!(
        run(
            PANEL,
            &format!("{QUORUM}, arbiters_beside_replicas = true"),
            cut
        )
        .failovers
        .len(),
        1
    );
}

#[test]
fn a_dead_process_refuses_requests_and_an_absent_machine_is_silent() {
    let refused = |kind| {
        let fault = format!(r#"{{ at = "1s", kind = "{kind}", node = "leader" }}"#);
        run(
            "",
            "crash_closes_connections = true, single_attempt = true",
            &fault,
        )
        .operations
        .fail
    };
    assert!(refused("crash") > 70);
    assert_eq!(refused("leave"), 0);
}

#[test]
fn every_kind_of_failover_recovers_from_random_faults() {
    let common = r#"apply_on_receipt = true, random_phases = true, crash_closes_connections = true, single_attempt = true, volatile_log = true, save_every = "200ms", follower_timeout = "200ms""#;
    let nemesis = r#"nemesis = [{ faults = ["crash", "pause", "partition", "cut"], rate_per_minute = 120, lasts = { from = "20ms", to = "1s" }, at_most = 2 }]
expect = [{ check = "convergence", verdict = "holds" }, { check = "liveness", verdict = "holds" }]"#;
    for (services, settings) in [
        (
            PANEL,
            format!(
                r#"{QUORUM}, demote_after = "500ms", arbiters_beside_replicas = true, min_followers = 1"#
            ),
        ),
        (
            ARBITER,
            format!(r#"{LEASE}, promote_any = true, candidate_timeout = "50ms""#),
        ),
        (
            "",
            r#"election = { timeout = "200ms" }, election_spread_percent = 15, forwarding = true"#
                .to_owned(),
        ),
    ] {
        let text = scenario(services, &format!("{common}, {settings}"), nemesis);
        for seed in 0..size::size(3, 60) {
            let report = open_text(&text, seed).report();
            assert!(
                report.expectations.iter().all(|it| it.met == Some(true)),
                "run this with --seed {seed}:\n{text}"
            );
        }
    }
}

#[test]
fn a_setting_that_would_have_no_effect_is_refused() {
    let raft = r#"election = { timeout = "200ms" }, acknowledgement = "majority""#;
    let twice = r#"{ at = "1s", remove = "leader" }, { at = "2s", remove = "leader" }"#;
    for (services, settings, error) in [
        (
            "",
            "volatile_log = true",
            "needs an `election` or an arbiter",
        ),
        (
            ARBITER,
            "arbiter_quorum = 2",
            "needs at least that many arbiters, and a quorum of 2 among 1 can never fail over",
        ),
        (
            ARBITER,
            r#"demote_after = "1s""#,
            "needs an `arbiter_quorum`",
        ),
        (PANEL, "promote_any = true", "a second arbiter"),
        (
            "",
            &format!("{raft}, membership = [{twice}]"),
            "in the same way twice",
        ),
        (
            "",
            &format!(r#"{raft}, membership = [{{ at = "1s" }}]"#),
            "must name one replica",
        ),
    ] {
        let errors = file::parse("test.toml", &scenario(services, settings, ""))
            .expect_err(settings)
            .to_string();
        assert!(errors.contains(error), "{errors}");
    }
}

#[test]
fn a_leader_repeats_a_lost_renewal() {
    let cut = r#"{ at = "980ms", until = "1040ms", kind = "cut", between = ["leader", "a"], in_flight = "lost" }"#;
    assert_eq!(run(ARBITER, LEASE, cut).failovers.len(), 0);
}
