//! Tests background work. The tests stand in for the worker threads, so nothing depends on timing.

use super::{SMALL, TestDriver};
use crate::actions::Key;
use crate::host::{Flow, Job};
use crate::model::Parent;
use crate::update::Input;

fn with_slow_threads(scenario: &str) -> TestDriver {
    let mut driven = TestDriver::empty(SMALL, Parent::Shell);
    driven.outside.borrow_mut().jobs = Some(Vec::new());
    driven.open(scenario);
    driven
}

/// Runs one slice of each job, and returns the number of unfinished jobs.
fn slice(driven: &mut TestDriver) -> usize {
    let mut jobs: Vec<Job> = driven.outside.borrow_mut().jobs.take().unwrap();
    jobs.retain_mut(|job| job());
    let count = jobs.len();
    driven.outside.borrow_mut().jobs = Some(jobs);
    assert_eq!(driven.host.poll(), Flow::GoOn);
    count
}

fn finish(driven: &mut TestDriver) -> &mut TestDriver {
    while slice(driven) > 0 || driven.host.is_active() {}
    driven
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn typing_ahead_gives_the_same_result_as_typing_slowly() {
    for keys in ["n→jc>:routing⏎leader⏎⏎x⏎uG3/read⏎", "nw1→", "nALjj⏎"] {
        let mut ahead = with_slow_threads("ddia/5-3");
        assert_eq!(ahead.type_keys(keys).step(), 0);
        assert_eq!(
            finish(&mut ahead).screen(),
            TestDriver::new("ddia/5-3", SMALL).type_keys(keys).screen(),
            "{keys}"
        );
    }
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn long_work_shows_its_progress_and_can_be_stopped() {
    let mut driven = with_slow_threads("lag/generated-load");
    slice(driven.type_keys("Gc"));
    driven.shows("%; Esc stops");
    assert_eq!(driven.host.send(Input::Key(Key::Ctrl('c'))), Flow::Leave);
    driven.host.stop();
    assert_eq!(slice(&mut driven), 0);
    driven.shows("Stopped").shows("n finds anomalies");
    assert!(driven.step() == 0 && !driven.host.is_active());
    finish(driven.type_keys("n")).shows("! stale read");
}

#[test]
fn the_cause_is_shown_before_the_reruns_and_closing_the_page_stops_them() {
    let mut driven = with_slow_threads("ddia/5-3");
    assert_eq!(slice(finish(&mut driven).type_keys("w")), 1);
    driven.shows("Cause");
    assert_eq!(slice(driven.type_keys("⎋")), 0);
    assert!(
        driven
            .lab()
            .explanation
            .as_ref()
            .unwrap()
            .view
            .minimal
            .is_empty()
    );
    finish(driven.type_keys("w"));
    assert!(
        !driven
            .lab()
            .explanation
            .as_ref()
            .unwrap()
            .view
            .minimal
            .is_empty()
    );
}

#[test]
#[ignore = "takes seconds; .ci/slow runs it"]
fn a_sweep_fills_in_as_it_runs_and_stops() {
    let mut driven = with_slow_threads("ddia/5-3");
    slice(finish(&mut driven).type_keys("W+"));
    driven.shows("of 1000 seeds, running").shows("Violations");
    assert_eq!(slice(driven.type_keys(" ")), 0);
    driven.shows("of 1000 seeds, stopped");
}

#[test]
fn the_result_of_an_abandoned_run_is_ignored() {
    let mut driven = with_slow_threads("ddia/5-3");
    let mut lookahead = driven.outside.borrow_mut().jobs.as_mut().unwrap().remove(0);
    finish(driven.type_keys("A"));
    while lookahead() {}
    finish(&mut driven).shows("✓ no anomalies");
}
