use super::*;
use crate::checkers::{Disturbance, ReplicaContents, Setting};
use crate::history::sketch::Sketch;
use crate::history::{Function, Value};

/// Checks two requests, of which the first is acknowledged, in a run that healed at 1 s and ended at
/// 11 s. Returns the summary of a violation, `holds` or `unknown`.
fn check_contents(check: &str, rows: &[(&str, &str)]) -> String {
    let mut sketch = Sketch::new();
    sketch.does(0, Function::Execute("shop.buy a".into()));
    let unknown = sketch.begin(0, Function::Execute("shop.buy b".into()));
    sketch.info(unknown);
    let mail = BTreeSet::from([Arc::from("mail")]);
    let consumer = |promises| Consumer {
        promises,
        redelivery_time_max: Span::from_secs(30),
    };
    let system = System {
        promises: [("shop.buy".to_owned(), mail.clone())].into(),
        consumers: [
            ("mailer".to_owned(), consumer(mail)),
            ("audit".to_owned(), consumer(BTreeSet::new())),
        ]
        .into(),
        healed_at: Instant::from_millis(1_000),
        ..System::default()
    };
    let rows = rows.iter().map(|it| (it.0.into(), Value::from(it.1)));
    let state = FinalState {
        replicas: vec![ReplicaContents {
            contents: Arc::new(rows.collect()),
            ..ReplicaContents::default()
        }],
        ..FinalState::default()
    };
    let question = Question {
        history: &sketch.history,
        setting: &Setting::default(),
        finals: Some(&state),
        at: Instant::from_millis(11_000),
    };
    let verdicts = verdicts(&question, &system, None);
    let verdict = verdicts.into_iter().find(|it| it.check == check).unwrap();
    match verdict.judgement {
        Judgement::Holds => "holds".to_owned(),
        Judgement::Violated { first, .. } => first.summary.into(),
        _ => "unknown".to_owned(),
    }
}

#[test]
fn an_effect_is_lost_unless_it_is_applied_or_its_own_consumer_has_the_message() {
    let lost = "r1 was acknowledged, but `mail` was never applied";
    for (row, expected) in [
        (("effect/mail/1/a", "1"), "holds"),
        (("pending/mailer/0/7", "1 0"), "holds"),
        (("dead/mailer/0/7", "1 3"), "holds"),
        (("effect/mail/2/b", "1"), lost),
        (("effect/charge/1/a", "1"), lost),
        (("pending/audit/0/7", "1 0"), lost),
    ] {
        assert_eq!(check_contents(LOST_EFFECT, &[row]), expected, "{row:?}");
    }
}

#[test]
fn an_effect_must_not_be_repeated_even_if_its_outcome_is_unknown() {
    let check = |count| check_contents(REPEATED_EFFECT, &[("effect/mail/2/b/c", count)]);
    assert_eq!(check("1"), "holds");
    assert_eq!(check("3"), "`mail` was applied 3 times for r2");
}

#[test]
fn a_backlog_is_stuck_only_if_it_neither_moves_nor_waits_for_a_timeout() {
    let check = |first, moved_at| {
        let rows = [
            ("pending/mailer/0/9", first),
            ("pending/mailer/0/10", "2 0"),
            ("progress/mailer/0", moved_at),
            ("progress/mailer/1", "10999000000"),
        ];
        check_contents(STUCK_CONSUMER, &rows)
    };
    let stuck = "mailer is stuck at r1, with a backlog of 2 messages";
    assert_eq!(check("1 9", "500"), stuck);
    assert_eq!(check("1 9", "10000000000"), "holds");
    assert_eq!(check("1 1", "500"), "unknown");
}

/// Checks a request every 10 ms for `length_ms`, with a fault from 1 s to 2 s. The functions say which
/// requests fail in the run and in its twin.
fn recover(
    length_ms: u64,
    [fails, twin_fails]: [&dyn Fn(u64) -> bool; 2],
) -> (Option<bool>, Option<Span>) {
    let [sketch, twin] = [fails, twin_fails].map(|fails| {
        let mut sketch = Sketch::new();
        for at in (0..length_ms).step_by(10) {
            sketch.timed([at; 3], !fails(at));
        }
        sketch
    });
    let setting = Setting {
        faults: vec![Disturbance {
            what: "crash db".to_owned(),
            from: Instant::from_millis(1_000),
            to: Some(Instant::from_millis(2_000)),
        }],
        ..Setting::default()
    };
    let question = Question {
        history: &sketch.history,
        setting: &setting,
        finals: None,
        at: Instant::from_millis(length_ms),
    };
    let system = System {
        twin: Some(twin.history),
        ..System::default()
    };
    let [.., verdict] = verdicts(&question, &system, None);
    (verdict.holds(), check_recovery(&question, &system).1)
}

#[test]
fn recovery_is_relative_to_the_errors_of_the_twin() {
    let after = |millis| Some(Span::from_millis(millis));
    let (outage, never) = (|at| (1_000..=3_010).contains(&at), |_| false);
    assert_eq!(
        recover(5_000, [&outage, &never]),
        (Some(true), after(1_010))
    );
    let some = |at| at % 50 == 0;
    let always_some = |at| outage(at) || some(at);
    assert_eq!(
        recover(5_000, [&always_some, &some]),
        (Some(true), after(1_010))
    );
    assert_eq!(
        recover(5_000, [&always_some, &never]),
        (Some(false), after(2_990))
    );
    assert_eq!(recover(2_480, [&outage, &never]), (None, None));
}

#[test]
fn errors_that_chance_could_explain_get_no_verdict_on_recovery() {
    let failing = |percent, shift| move |at: u64| ((at / 10 + shift) * percent) % 100 < percent;
    let with = |percent| recover(5_000, [&failing(percent, 0), &failing(10, 3)]).0;
    assert_eq!([10, 20, 60].map(with), [Some(true), None, Some(false)]);
}
