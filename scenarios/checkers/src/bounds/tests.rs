use std::collections::BTreeSet;

use super::*;
use crate::history::History;
use crate::history::sketch::{Sketch, write};
use crate::measures;

fn judge(bound: &Bound, run: &RunSeen<'_>) -> BoundFact {
    super::judge(bound, run, &Samples::default())
}

fn take(entry: &MeasureEntry, subject: &Subject, run: &RunSeen<'_>) -> Result<u64, String> {
    super::take(entry, subject, run, &Samples::default())
}

fn bound(measure: &'static str, subject: Subject) -> Bound {
    Bound {
        measure,
        subject,
        times_that_of: None,
        at_least: None,
        at_most: None,
    }
}

fn replica(name: &str, user_bytes: u64, written_bytes: u64) -> ReplicaSeen {
    ReplicaSeen {
        name: name.to_owned(),
        storage: Some(StorageSeen {
            user_bytes,
            written_bytes,
            ..StorageSeen::default()
        }),
        ..ReplicaSeen::default()
    }
}

fn judged(bound: &Bound, replicas: &[ReplicaSeen]) -> (Option<bool>, String) {
    let run = RunSeen {
        history: &History::new(),
        selection: Selection::default(),
        never_begun: &NeverBegun::default(),
        lost: &[],
        loss: None,
        typing: None,
        apart: None,
        sent: None,
        failovers: None,
        differing: None,
        replicas: Some(replicas),
    };
    let BoundFact { met, found } = judge(bound, &run);
    (met, found)
}

#[test]
fn names_are_there_once_and_each_measure_says_what_it_is() {
    let names: BTreeSet<&str> = CATALOG.iter().map(|entry| entry.name).collect();
    assert_eq!(names.len(), CATALOG.len());
    assert!(CATALOG.iter().all(|entry| !entry.about.is_empty()));
}

#[test]
fn a_bound_is_met_up_to_the_number_itself() {
    let all = [replica("a", 100, 321)];
    let mut it = bound("write-amplification", Subject::Replica("a".to_owned()));
    for (least, most, met) in [
        (Some(3_210_000), None, true),
        (Some(3_211_000), None, false),
        (None, Some(3_210_000), true),
        (None, Some(3_209_000), false),
        (Some(3_000_000), Some(4_000_000), true),
        (Some(4_000_000), Some(5_000_000), false),
    ] {
        (it.at_least, it.at_most) = (least, most);
        assert_eq!(judged(&it, &all), (Some(met), "3.21".to_owned()), "{it}");
    }
}

#[test]
fn one_replica_is_compared_with_another() {
    let all = [
        replica("a", 100, 500),
        replica("b", 100, 200),
        replica("c", 0, 0),
    ];
    let mut it = bound("written-bytes", Subject::Replica("a".to_owned()));
    it.times_that_of = Some("b".to_owned());
    it.at_least = Some(2_500_000);
    assert_eq!(
        it.to_string(),
        "written-bytes of a is at least 2.5 times that of b"
    );
    let found = "2.5 times: 500 bytes and 200 bytes".to_owned();
    assert_eq!(judged(&it, &all), (Some(true), found.clone()));
    it.at_least = Some(2_501_000);
    assert_eq!(judged(&it, &all), (Some(false), found));
    it.times_that_of = Some("c".to_owned());
    assert_eq!(judged(&it, &all), (None, "c has none".to_owned()));
}

#[test]
fn what_can_not_be_measured_is_not_judged() {
    let mut it = bound("write-amplification", Subject::Replica("c".to_owned()));
    it.at_most = Some(1000);
    let down = ReplicaSeen {
        name: "c".to_owned(),
        ..ReplicaSeen::default()
    };
    for replicas in [&[replica("c", 0, 0)], &[down], &[replica("a", 1, 1)]] {
        let (met, found) = judged(&it, replicas);
        assert_eq!((met, found.as_str()), (None, "c has no such measure"));
    }
    let run = RunSeen {
        history: &History::new(),
        selection: Selection::default(),
        never_begun: &NeverBegun::default(),
        lost: &[],
        loss: None,
        typing: None,
        apart: None,
        sent: None,
        failovers: None,
        differing: None,
        replicas: None,
    };
    assert_eq!(judge(&it, &run).met, None);
    let mut lost = bound("acknowledged-writes-lost", Subject::Run);
    lost.at_most = Some(0);
    assert_eq!(judge(&lost, &run).met, None, "replicas did not settle");
    let mut slow = bound(
        "latency-p99",
        Subject::Operations {
            function: Some("write"),
            load: None,
            site: None,
        },
    );
    slow.at_most = Some(1);
    assert_eq!(slow.to_string(), "latency-p99 of writes is at most 1 ns");
    assert_eq!(judge(&slow, &run).met, None, "nobody wrote");
}

#[test]
fn percentiles_are_the_nearest_rank() {
    let take = |name: &str, latencies: &[u64]| match find(name).expect("a measure").of {
        Measured::Operations(take) => take(latencies),
        other => panic!("{other:?}"),
    };
    let hundred: Vec<u64> = (1..=100).collect();
    assert_eq!(take("latency-p50", &hundred), Some(50));
    assert_eq!(take("latency-p99", &hundred), Some(99));
    assert_eq!(take("latency-p999", &hundred), Some(100));
    assert_eq!(take("latency-max", &hundred), Some(100));
    assert_eq!(take("latency-p99", &[7]), Some(7));
    assert_eq!(take("latency-p50", &[]), None);
    assert_eq!(take("operations", &[]), Some(0));
}

#[test]
fn amounts_are_told_in_their_units() {
    let told = |number, unit| Amount { number, unit }.to_string();
    assert_eq!(told(1_234_567, Unit::Count), "1,234,567");
    assert_eq!(told(100, Unit::Bytes), "100 bytes");
    assert_eq!(told(3_050, Unit::Ratio), "3.05");
    assert_eq!(told(1_500_000, Unit::Time), "1.5 ms");
    assert_eq!(
        (decimal(0), decimal(7), decimal(12_000)),
        ("0.0".into(), "0.007".into(), "12.0".into())
    );
}

/// Returns a history in which Ann writes twice, Bob reads her first value, and then there is an
/// outage.
fn a_stale_read_and_an_outage() -> History {
    let mut sketch = Sketch::new();
    sketch.does(0, write("a"));
    sketch.does(0, write("b"));
    sketch.reads(1, Some("a"));
    sketch.reads(1, Some("b"));
    for value in ["c", "d"] {
        let refused = sketch.begin(0, write(value));
        sketch.fail(refused);
    }
    sketch.history
}

#[test]
fn what_clients_were_not_given_is_measured_by_name() {
    let history = a_stale_read_and_an_outage();
    let mut run = RunSeen {
        history: &history,
        selection: Selection::default(),
        never_begun: &NeverBegun {
            total: 3,
            by_load: Vec::new(),
        },
        lost: &[],
        loss: None,
        typing: None,
        apart: None,
        sent: Some(Traffic {
            messages: 10,
            bytes: 90,
        }),
        failovers: None,
        differing: None,
        replicas: None,
    };
    let of = |run: &RunSeen<'_>, name: &str| {
        let entry = find(name).expect("a measure");
        take(entry, &Subject::Run, run).ok()
    };
    let outage = measures::availability(&history);
    assert!(outage.unavailable_ns > 0);
    for (name, number) in [
        ("unserved-operations", 2 + 3),
        ("operations-never-begun", 3),
        ("unavailable-time", outage.unavailable_ns),
        ("stale-reads", 500),
        ("stalest-read-versions", 1),
        ("messages-per-operation", 2_500),
        ("sent-bytes-per-operation", 22),
    ] {
        assert_eq!(of(&run, name), Some(number), "{name}");
    }
    assert!(of(&run, "stalest-read-time") > Some(0));
    run.sent = None;
    assert_eq!(of(&run, "messages-per-operation"), None);
    let nobody_read = History::new();
    run.history = &nobody_read;
    for name in ["stale-reads", "stalest-read-versions", "stalest-read-time"] {
        assert_eq!(of(&run, name), None, "{name}");
    }
}

#[test]
fn rounding_hides_no_failure_and_limits_have_six_decimals() {
    let mut sketch = Sketch::new();
    for _ in 0..2_499 {
        sketch.reads(0, None);
    }
    let refused = sketch.begin(0, write("a"));
    sketch.fail(refused);
    let run = RunSeen {
        history: &sketch.history,
        selection: Selection::default(),
        never_begun: &NeverBegun::default(),
        loss: None,
        lost: &[],
        typing: None,
        apart: None,
        sent: Some(Traffic {
            messages: 2_500,
            bytes: 0,
        }),
        failovers: None,
        differing: None,
        replicas: None,
    };
    for (measure, at_least, at_most, met, found) in [
        ("availability", Some(999_500), None, true, "0.9996"),
        ("availability", Some(999_900), None, false, "0.9996"),
        ("availability", Some(999_000), None, true, "0.999"),
        ("error-rate", None, Some(0), false, "0.0004"),
        ("messages-per-operation", None, Some(1_000_000), true, "1.0"),
        (
            "messages-per-operation",
            None,
            Some(1_000_100),
            false,
            "1.0004",
        ),
    ] {
        let bound = Bound {
            at_least,
            at_most,
            ..bound(measure, Subject::Run)
        };
        let fact = judge(&bound, &run);
        assert_eq!((fact.met, &*fact.found), (Some(met), found), "{bound}");
        if !met {
            let rounded = take(bound.entry(), &Subject::Run, &run).expect("it is measured");
            assert_eq!(
                judge(&bound.widened(rounded), &run).met,
                Some(true),
                "{bound}"
            );
        }
    }
}
