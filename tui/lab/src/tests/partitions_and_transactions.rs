//! Tests that the answers of lessons on partitions and transactions show their evidence.

use super::{SMALL, TestDriver};
use crate::layout::Size;
use crate::model::Parent;

/// Opens a lesson, and walks to its answer.
fn answer(name: &str) -> TestDriver {
    answer_at(name, SMALL)
}

fn answer_at(name: &str, size: Size) -> TestDriver {
    let mut driver = TestDriver::empty(size, Parent::Shell);
    driver.host.opens_panels = false;
    driver.open(name).host.finish();
    let moments = driver.lab().script().expect("the lesson fits").scenes.len();
    driver.type_keys(&"n".repeat(moments + 1)).shows("Answer");
    driver
}

#[test]
fn a_query_shows_whom_it_asked_and_what_it_missed() {
    answer("ddia/6-2")
        .shows("asks 1 of 6 partitions")
        .shows("►Bayeu to Ceara");
    answer("ddia/6-4")
        .shows("asks 2 of 2 partitions")
        .hides("✗");
    answer("ddia/6-5")
        .shows("✗ misses 768")
        .shows("768 not added yet");
}

#[test]
fn the_load_is_recent_so_a_moving_hot_spot_shows() {
    answer("partitions/rising-keys").shows("✗ hot: 50 of 50");
}

#[test]
fn a_fenced_owner_loses_an_acknowledged_write_at_any_size() {
    for (width, height) in [(80, 24), (120, 40), (60, 16)] {
        answer_at("partitions/lost-hand-over", Size { width, height }).shows("✗ two owners");
    }
}

#[test]
fn anomalies_are_named_and_protections_differ_from_them() {
    answer("ddia/7-1").shows("✗ lost update");
    answer("ddia/7-2")
        .shows("✗ dirty read")
        .shows("Hello uncommitted");
    answer("ddia/7-8").shows("✗ write skew");
    answer("ddia/7-7").shows("✓ from its snapshot").hides("✗");
    answer("ddia/7-10")
        .shows("✓ aborted: outdated read")
        .hides("✗");
}

#[test]
fn a_read_that_a_commit_wakes_is_not_dirty() {
    answer("ddia/7-9")
        .shows("waits for alice, finds doctors = 1")
        .hides("✗");
}

#[test]
fn a_crashed_coordinator_leaves_a_row_locked() {
    answer("ddia/9-10")
        .shows("votes yes, locked")
        .shows("crashed")
        .shows("lock timeout");
}
