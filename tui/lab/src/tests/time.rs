//! Tests moving through a run and requesting explanations.

use std::time::Duration;

use seedbed_sim::{Instant, Span};
use seedbed_test_size::size;

use super::{LARGE, SMALL, TestDriver};
use crate::layout;
use crate::model::Command;
use crate::update::Input;

const TICK: Input = Input::Tick(Duration::from_millis(100));

#[test]
fn every_step_back_shows_what_was_shown_before() {
    let mut driven = TestDriver::new("ddia/5-3", LARGE);
    let mut screens = Vec::new();
    for _ in 0..size(20, 40) {
        driven.host.model.notice = None;
        screens.push(driven.screen());
        driven.type_keys("→");
    }
    for (step, before) in screens.iter().enumerate().rev() {
        assert_eq!(&driven.type_keys("←").screen(), before, "step {step}");
    }
}

#[test]
fn no_key_for_going_back_goes_forward() {
    for key in ["<", ",", "←", "g", "N"] {
        let mut driven = TestDriver::new("ddia/5-3", SMALL);
        assert_eq!(driven.type_keys(key).step(), 0, "{key}");
        assert!(driven.type_keys("→").type_keys(key).step() <= 1, "{key}");
    }
}

#[test]
fn playing_advances_at_any_speed_waits_for_menus_and_stops_at_the_end() {
    let mut driven = TestDriver::new("ddia/5-3", SMALL);
    assert_eq!(driven.send(TICK).now(), Instant::ZERO);
    driven.type_keys(":speed⏎70 ms⏎ ").send(TICK).send(TICK);
    assert_eq!(driven.now(), Instant::from_millis(14));
    assert_eq!(
        driven.type_keys(":").send(TICK).now(),
        Instant::from_millis(14)
    );
    driven
        .type_keys("⎋+")
        .shows("100 ms/s")
        .send(TICK)
        .send(TICK)
        .shows("! stale read");
    driven
        .type_keys(&"+".repeat(20))
        .send(TICK)
        .shows("The run is over");
    assert!(!driven.host.is_active());
    driven.type_keys("→").shows("g goes back");
}

#[test]
fn anomalies_are_visited_in_order_and_back() {
    let mut driven = TestDriver::lighter("lag/generated-load", &["duration=400ms"], |it| {
        TestDriver::new(it, LARGE)
    });
    let layout = |driven: &TestDriver| layout::lab(&driven.host.model, driven.lab());
    let at_first = layout(&driven);
    let times: Vec<Instant> = driven.lab().incidents().iter().map(|it| it.at).collect();
    assert!(times.len() > 4);
    for (index, at) in times.iter().enumerate() {
        assert_eq!(driven.type_keys("n").now(), *at);
        assert_eq!(driven.lab().incident, index);
        assert_eq!(layout(&driven), at_first, "a panel has moved");
    }
    driven.type_keys("n").shows("No anomaly lies ahead");
    for at in times.iter().rev().skip(1) {
        assert_eq!(driven.type_keys("N").now(), *at);
    }
}

#[test]
fn anomalies_of_one_step_are_visited_one_by_one() {
    let mut driven = TestDriver::new("ddia/5-9", SMALL);
    let step = driven.type_keys("n").shows("! lost write").step();
    assert_eq!(driven.type_keys("n").shows("! divergence").step(), step);
    driven.type_keys("N").shows("! lost write");
}

#[test]
fn a_run_that_breaks_off_is_no_success() {
    let mut driven = TestDriver::new("ddia/5-3", LARGE);
    driven
        .type_keys("A")
        .lab_mut()
        .outcome
        .as_mut()
        .unwrap()
        .broke_off = Some("time stands still".to_owned());
    driven
        .type_keys("n")
        .shows("× The run aborts: time stands still")
        .hides("no anomalies");
}

#[test]
fn n_stops_where_it_goes_wrong_and_not_at_the_end() {
    for (scenario, title) in [
        ("failover/split-brain", "! split brain"),
        ("failover/lost-writes", "! lost write"),
        ("ddia/9-6", "! stale read"),
    ] {
        let mut driven = TestDriver::new(scenario, SMALL);
        driven.type_keys("n").shows(title);
        assert!(
            driven.now() < Instant::ZERO + driven.lab().view.duration,
            "{scenario}"
        );
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn one_key_goes_to_each_event_of_an_explanation() {
    let mut driven = TestDriver::lighter("lag/generated-load", &["duration=200ms"], |it| {
        TestDriver::new(it, SMALL)
    });
    driven.type_keys("nnw").shows("Cause");
    let model = &driven.host.model;
    let mut visited = 0;
    for link in model.page().unwrap().lay_out(model).0.links {
        let Command::ShowEvent(event, _) = link.command else {
            continue;
        };
        assert!(driven.type_keys(&link.key).lab().view.events >= event.0);
        assert_eq!(
            (driven.lab().event, driven.lab().incident),
            (Some(event), 1)
        );
        visited += 1;
        driven.type_keys("w");
    }
    assert!(visited >= 4);
}

#[test]
fn an_event_leads_back_to_its_cause_and_forward_into_the_future() {
    let mut driven = TestDriver::new("ddia/5-3", SMALL);
    driven
        .type_keys("nw2E")
        .shows("leader sends append to follower-1");
    let sending = driven.lab().event;
    assert!(driven.now() < Instant::from_millis(20));
    assert!(driven.type_keys("j⏎⏎").now() > Instant::from_millis(100));
    assert_eq!(driven.type_keys("Ek⏎").lab().event, sending);
}

#[test]
fn a_time_event_step_seed_or_bookmark_can_be_named() {
    let mut driven = TestDriver::new("ddia/5-3", SMALL);
    assert_eq!(
        driven.type_keys("@0.25s⏎m").now(),
        Instant::from_millis(250)
    );
    assert_eq!(driven.type_keys("@step 2⏎m").step(), 2);
    assert!(driven.type_keys("@#40⏎").lab().view.events >= 40);
    assert!(driven.type_keys("←5").shows("◆").lab().view.events < 40);
    assert_eq!(driven.type_keys("'").now(), Instant::from_millis(250));
    assert_eq!(driven.type_keys("'").step(), 2);
    assert_eq!(driven.type_keys("m@book⏎").now(), Instant::from_millis(250));
    driven.type_keys("3z@seed 77⏎").shows("seed 77");
    assert!(driven.lab().zoomed && driven.step() == 0);
    driven.type_keys("@soon⏎").shows("Nothing matches");
}

#[test]
fn charts_zoom_without_shortening_the_lists() {
    let mut driven = TestDriver::at("ddia/5-3", 900, LARGE);
    let fitted = driven.lab().chart_period();
    assert!(
        fitted.1 < Instant::from_millis(200),
        "the lag is over by then"
    );
    let lab = driven.type_keys("3[[[[").lab();
    let (from, to) = lab.chart_period();
    assert!(to.since(from) < Span::from_millis(13) && (from..to).contains(&lab.view.now));
    assert!(lab.snapshot.diagram.from > Instant::from_millis(800));
    assert_eq!(lab.snapshot.operations.items.len(), 3);
    assert_eq!(driven.type_keys("a").lab().chart_period(), fitted);
}

#[test]
fn a_long_run_shows_and_accepts_hours_and_days() {
    let mut driven = TestDriver::new("leaders/calendar", LARGE);
    driven
        .type_keys("@1 d 2 h 30 min⏎5")
        .shows("1 d 2 h 30 min of 1 d 6 h")
        .shows("0 to 1 d 6 h")
        .shows("speed 1 h/s");
    assert_eq!(driven.now(), Instant::ZERO + Span::from_secs(95_400));
    let operations = driven.type_keys("3z").focused();
    assert!(operations.contains(" 2 h "), "{operations}");
    assert!(!operations.contains("at ms"), "{operations}");
}
