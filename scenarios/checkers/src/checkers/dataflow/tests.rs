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
        refusable: BTreeSet::new(),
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
        Judgement::Violated { first, .. } => first.summary,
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

/// Checks a request every 10 ms for `length_ms`, with a fault from 1 s to 2 s.
fn recover(length_ms: u64, fails: &dyn Fn(u64) -> bool) -> (Option<bool>, Option<Span>) {
    let mut sketch = Sketch::new();
    for at in (0..length_ms).step_by(10) {
        sketch.timed([at; 3], !fails(at));
    }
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
    let [.., verdict] = verdicts(&question, &System::default(), None);
    (verdict.holds(), recovery_time(&question))
}

#[test]
fn recovery_is_relative_to_the_errors_before_the_fault() {
    let after = |millis| Some(Span::from_millis(millis));
    let outage = |at| (1_000..=3_000).contains(&at);
    assert_eq!(recover(5_000, &outage), (Some(true), after(1_000)));
    let always_some = |at| outage(at) || at % 50 == 0;
    assert_eq!(recover(5_000, &always_some), (Some(true), after(1_000)));
    let some_afterwards = |at| outage(at) || (at > 3_000 && at % 50 == 0);
    assert_eq!(
        recover(5_000, &some_afterwards),
        (Some(false), after(2_990))
    );
    assert_eq!(recover(2_480, &outage), (None, None));
}

#[test]
fn errors_that_chance_could_explain_get_no_verdict_on_recovery() {
    let failing = |percent| move |at: u64| at >= 1_000 && (at / 10 * percent) % 100 < percent;
    assert_eq!(recover(5_000, &failing(12)), (None, None));
    assert_eq!(recover(5_000, &failing(8)).0, None);
    let contended = |at: u64| {
        if at < 1_000 {
            at / 10 % 20 < 9
        } else {
            failing(53)(at)
        }
    };
    assert_eq!(recover(5_000, &contended).0, None);
    assert_eq!(recover(5_000, &failing(30)).0, Some(false));
}
