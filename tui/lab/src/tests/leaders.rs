//! Tests how the timeline, the node table and the logs show which replica is the leader and which
//! entries each replica has.

use super::{LARGE, SMALL, TestDriver};
use crate::actions::Key;

#[test]
fn a_failover_can_be_seen_as_it_stands() {
    for (name, size) in [("large", LARGE), ("small", SMALL)] {
        let driven = TestDriver::at("failover/lost-writes", 1_100, size);
        insta::assert_snapshot!(format!("failover_{name}"), driven.screen());
    }
}

#[test]
fn logs_that_have_parted_are_shown_until_one_is_cut() {
    for (name, size) in [("large", LARGE), ("small", SMALL)] {
        let mut driven = TestDriver::at("failover/lost-writes", 1_100, size);
        driven.type_keys("9");
        insta::assert_snapshot!(format!("logs_parted_{name}"), driven.screen());
    }
    let mut driven = TestDriver::at("failover/lost-writes", 1_500, SMALL);
    driven.type_keys("9");
    insta::assert_snapshot!("logs_after_the_cut", driven.screen());
}

#[test]
fn what_an_old_leader_has_parked_is_shown_beside_its_log_and_among_the_nodes() {
    let mut driven = TestDriver::at("failover/parked-writes", 1_500, LARGE);
    driven.host.resize(super::HUGE);
    let nodes = driven.type_keys("1").screen();
    assert!(nodes.contains("2 writes parked: order-17"), "{nodes}");
    driven.type_keys("9");
    let logs = driven.screen();
    let parked = "parked: order-17 = two books, order-16 = a lamp, and a bulb";
    assert!(logs.contains(parked), "{logs}");
}

#[test]
fn a_leader_that_does_not_know_that_it_is_deposed_is_marked() {
    let mut driven = TestDriver::at("failover/paused-leader", 1_020, LARGE);
    driven.type_keys("1").shows("leader ‡").shows("━‡‡");
    driven.type_keys("G").hides("leader ‡").shows("━‡‡");
}

#[test]
fn the_lag_chart_counts_entries_then_time_then_bytes() {
    let mut driven = TestDriver::lighter(
        "lag/generated-load",
        &["load.user.rate_per_second=40"],
        |it| TestDriver::at(it, 500, LARGE),
    );
    driven.press(&[Key::Char('j'), Key::Char('x'), Key::Enter]);
    driven.type_keys(">>>>>>>>>>");
    for unit in [
        "entries behind",
        "time behind",
        "bytes behind",
        "entries behind",
    ] {
        let screen = driven.screen();
        assert!(screen.contains(unit), "{screen}");
        driven.type_keys("t");
    }
}
