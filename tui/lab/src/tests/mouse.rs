//! Tests that everything on the screen responds to the mouse.

use ratatui::layout::Position;
use seedbed_sim::Instant;

use super::{LARGE, SMALL, TestDriver};
use crate::update::Input;

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn the_whole_story_works_without_a_key() {
    let mut driven = TestDriver::catalog(SMALL);
    let over_list = driven.find("Chapter 1");
    let is_in_sight = (0..100).any(|_| {
        driven.send(Input::Wheel(over_list, 1));
        driven.screen().contains("ddia/5-3")
    });
    assert!(is_in_sight);
    driven
        .click("ddia/5-3")
        .shows("Enter starts the lesson")
        .click("►   ddia/5-3");
    driven.click("! 1 anomaly").shows("24.749 ms");
    driven
        .click("4 Anomalies")
        .click("! stale read")
        .shows("Cause");
    driven
        .click("reached")
        .shows("135.513 ms")
        .click("0 Diagram");
    driven.click("A Read from").shows("✓ no anomalies");
    driven
        .click("1 change")
        .shows("First difference")
        .click("esc close");
    driven
        .click(": palette")
        .click("Next anomaly")
        .click("Next anomaly")
        .shows("What happened · 3 of 3");
    driven.click("? help").click("ddia/5-3").hides("Help");
}

#[test]
fn the_timeline_is_dragged() {
    let mut driven = TestDriver::new("ddia/5-3", LARGE);
    let start = driven.find("▲");
    driven.send(Input::Click(Position {
        x: start.x + 20,
        ..start
    }));
    assert_eq!(driven.find("▲").x, start.x + 20);
    driven.send(Input::Drag(Position::new(start.x + 60, 2)));
    assert_eq!(driven.find("▲").x, start.x + 60);
    assert_eq!(
        driven.send(Input::Drag(Position::new(500, 2))).now(),
        Instant::from_millis(1_000)
    );
    assert_eq!(driven.send(Input::Drag(Position::ORIGIN)).step(), 0);
}

#[test]
fn edges_between_panels_are_dragged() {
    let mut driven = TestDriver::new("ddia/5-3", LARGE);
    let title = driven.find(" 2 Lag");
    driven
        .send(Input::Click(Position::new(60, title.y)))
        .send(Input::Drag(Position::new(60, title.y - 2)));
    assert_eq!(driven.find(" 2 Lag").y, title.y - 2);
    let corner = driven.find("┌ v Cluster");
    driven
        .send(Input::Click(Position::new(corner.x, 8)))
        .send(Input::Drag(Position::new(48, 8)));
    assert_eq!(driven.find(" v Cluster").x, 49);
}

#[test]
fn nodes_events_and_lists_are_clicked_and_scrolled() {
    let mut driven = TestDriver::at("ddia/5-3", 25, LARGE);
    driven.type_keys("vv").click("follower-2");
    assert_eq!(driven.lab().selected_node().name, "follower-2");
    driven.click("115 ms").shows("Cut leader ⇄ follower-1");
    driven
        .type_keys("⎋0")
        .click("write 55555")
        .click("write 55555")
        .shows("Leads to");

    let first = driven.type_keys("⎋z6").lab().snapshot.trace.first;
    let over_trace = driven.type_keys("0").find("event  cause");
    driven.send(Input::Wheel(over_trace, -5));
    assert!(driven.lab().snapshot.trace.first < first);
    assert_eq!(driven.click("↓ ").lab().snapshot.trace.first, first);
}
