//! The values picture of services, stores and brokers.

use super::SMALL;
use super::lesson_steps::{answer, lane};

#[test]
fn a_cache_keeps_the_price_that_a_follower_has_replaced() {
    let mut driver = answer("layers/stale-cache", SMALL);
    driver.shows("✗ stale").shows("✗ never agree");
    assert!(lane(&driver, "db-2").contains("price 25"));
    assert!(lane(&driver, "cache").contains("price 40"));
    assert!(!lane(&driver, "cache").contains("price 25"));
}

#[test]
fn an_expired_lease_does_harm_only_without_fencing() {
    answer("ddia/8-4", SMALL)
        .shows("lease expires")
        .shows("✗ lost update");
    answer("ddia/8-5", SMALL)
        .shows("✓ blocked: older token")
        .hides("✗");
}

#[test]
fn a_lost_response_leads_to_a_second_charge() {
    let mut driver = answer("rpc/charged-twice", SMALL);
    driver.shows("response never arrives").shows("charge again");
    assert!(lane(&driver, "ledger").contains("2 charges"));
}

#[test]
fn damage_is_marked_on_the_version_that_does_it() {
    let driver = answer("upgrade/lost-field", SMALL);
    assert!(lane(&driver, "profile-2 v1").contains("✗ drops unknown photoURL"));
    assert!(lane(&driver, "db").contains("v1: no photoURL"));
}

#[test]
fn a_broker_is_blamed_only_for_the_change_that_it_missed() {
    answer("layers/capture-after-failover", SMALL)
        .shows("never gets sofa")
        .hides("never gets desk");
}
