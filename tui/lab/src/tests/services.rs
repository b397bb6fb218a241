//! The values picture of services, stores and brokers.

use super::{SMALL, TestDriver};

/// Opens a lesson, and goes to its answer.
fn answer(name: &str) -> TestDriver {
    let mut driver = TestDriver::new(name, SMALL);
    if !driver.lab().lesson.is_shown {
        driver.type_keys("Z");
    }
    for _ in 0..driver.lab().lesson.stops.len() {
        driver.type_keys("n");
    }
    driver
}

/// Returns the row of the lane with a name.
fn lane(driver: &TestDriver, name: &str) -> String {
    let screen = driver.screen();
    let row = screen.lines().find(|row| row.starts_with(name));
    row.unwrap_or_else(|| panic!("no lane {name} in\n{screen}"))
        .to_owned()
}

#[test]
fn a_cache_keeps_the_price_that_a_follower_has_replaced() {
    let mut driver = answer("layers/stale-cache");
    driver.shows("✗ stale").shows("✗ never agree");
    assert!(lane(&driver, "db-2").contains("price 25"));
    assert!(lane(&driver, "cache").contains("price 40"));
    assert!(!lane(&driver, "cache").contains("price 25"));
}

#[test]
fn an_expired_lease_does_harm_only_without_fencing() {
    answer("ddia/8-4")
        .shows("lease expires")
        .shows("✗ lost update");
    answer("ddia/8-5")
        .shows("✓ blocked: older token")
        .hides("✗");
}

#[test]
fn a_lost_response_leads_to_a_second_charge() {
    let mut driver = answer("rpc/charged-twice");
    driver.shows("response never arrives").shows("charge again");
    assert!(lane(&driver, "ledger").contains("2 charges"));
}

#[test]
fn damage_is_marked_on_the_version_that_does_it() {
    let driver = answer("upgrade/lost-field");
    assert!(lane(&driver, "profile-2 v1").contains("✗ drops unknown photoURL"));
    assert!(lane(&driver, "db").contains("v1: no photoURL"));
}

#[test]
fn a_broker_is_blamed_only_for_the_change_that_it_missed() {
    answer("layers/capture-after-failover")
        .shows("never gets sofa")
        .hides("never gets desk");
}
