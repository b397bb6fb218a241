//! Tests the display of leaderless clusters.

use super::{LARGE, SMALL, TestDriver};

#[test]
fn the_default_screen_shows_the_quorum_table() {
    for (name, size) in [("quorums_large", LARGE), ("quorums_small", SMALL)] {
        let mut driven = TestDriver::at("ddia/5-10", 950, size);
        driven
            .shows("n=3")
            .shows("w=2")
            .shows("r=2")
            .shows("→ repaired");
        insta::assert_snapshot!(name, driven.screen());
    }
}

#[test]
fn a_default_screen_shows_lag_if_there_are_followers() {
    TestDriver::new("ddia/5-3", LARGE).shows("2 Lag ·");
    TestDriver::at("ddia/5-13", 90, SMALL)
        .shows("remains as a sibling")
        .hides("No followers");
}

#[test]
fn without_an_anomaly_n_stops_at_stale_answers_repairs_and_missed_quorums() {
    let mut driven = TestDriver::new("ddia/5-10", LARGE);
    driven.type_keys("nnnn");
    driven.shows("►   902 ms  stale answer: replica-3 answered");
    driven.hides("→ repaired");
    driven.type_keys("nnn");
    driven.shows("►   941 ms  repair: replica-3 received");
    driven.shows("→ repaired");
    driven.type_keys("nn").shows("This run has no anomalies");
    driven.type_keys("NNNN");
    driven.shows("►   902 ms  stale answer: replica-3 answered");
    TestDriver::new("quorum/failed-write", LARGE)
        .type_keys("n")
        .shows("no request was served for 500 ms");
}

#[test]
fn the_diagram_of_an_anomaly_shows_the_writes_that_its_reads_returned() {
    TestDriver::new("ddia/9-6", LARGE)
        .type_keys("n0")
        .shows("write x = 1");
}

#[test]
fn time_after_the_duration_is_shown_as_settling() {
    TestDriver::at("ddia/9-6", 1_500, SMALL).shows("1.500 s of 2 s");
    TestDriver::at("ddia/9-6", 5_000, SMALL).shows("5.000 s (2 s + settling)");
}
