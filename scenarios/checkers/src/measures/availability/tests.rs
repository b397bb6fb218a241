//! Tests of the outages in small histories.

use super::*;
use crate::history::sketch::{Sketch, write};

fn stretches(list: &[(u64, u64)]) -> Vec<Interval> {
    let one = |(from, to): &(u64, u64)| Interval {
        from: Instant::from_nanos(*from),
        to: Instant::from_nanos(*to),
    };
    list.iter().map(one).collect()
}

/// Returns the number of outages, their total duration and the duration of the longest.
fn measured(served: &[(u64, u64)], failed: &[(u64, u64)]) -> (u64, u64, u64) {
    let mut found = Availability::default();
    let free = free(&busy(stretches(served)));
    for outage in measure(&free, stretches(failed)) {
        found.add(outage.length());
    }
    (found.outages, found.unavailable_ns, found.longest_outage_ns)
}

#[test]
fn where_all_succeed_or_nobody_asks_there_is_no_outage() {
    assert_eq!(measured(&[], &[]), (0, 0, 0));
    assert_eq!(measured(&[(0, 10), (500, 510)], &[]), (0, 0, 0));
}

#[test]
fn failures_one_after_the_other_are_one_outage_from_the_first_try_to_the_last_failure() {
    let served = [(0, 10), (90, 95)];
    let failed = [(12, 13), (20, 40), (50, 50), (60, 70)];
    assert_eq!(measured(&served, &failed), (1, 58, 58));
}

#[test]
fn who_is_served_ends_an_outage_when_they_begin_and_lets_the_next_begin_when_they_end() {
    let served = [(0, 10), (40, 50)];
    // The first failure begins during a successful operation, and the second ends after the
    // outage is over.
    let failed = [(5, 30), (35, 70), (80, 100)];
    assert_eq!(measured(&served, &failed), (2, 20 + 50, 50));
}

#[test]
fn one_that_fails_while_others_are_served_is_no_outage() {
    let served = [(0, 50), (40, 120)];
    assert_eq!(measured(&served, &[(10, 110)]), (0, 0, 0));
}

#[test]
fn one_that_outlasts_an_outage_shows_it_all_the_same() {
    // The failed operation is abandoned long after other operations have started to succeed
    // again, one after another.
    let served = [(0, 10), (400, 410), (420, 430), (440, 450), (460, 600)];
    assert_eq!(measured(&served, &[(5, 455)]), (1, 390, 390));
    let served = [(0, 10), (20, 30), (400, 410), (420, 430), (440, 450)];
    assert_eq!(measured(&served, &[(5, 455)]), (1, 370, 370));
}

/// Checks the choice of the longest interval against a naive implementation of the definition.
#[test]
fn each_counts_in_the_longest_of_its_stretches() {
    let mut stream = seedbed_sim::Stream::named(seedbed_sim::Seed(1), "test");
    for _ in 0..500 {
        let mut draw = |count| {
            let one = |_| (stream.below(60), stream.below(12));
            let all = (0..count).map(one).collect::<Vec<_>>();
            let all = all.into_iter().map(|(from, takes)| (from, from + takes));
            all.collect::<Vec<(u64, u64)>>()
        };
        let (served, failed) = (draw(8), draw(1));
        let free = free(&busy(stretches(&served)));
        let [one] = stretches(&failed)[..] else {
            unreachable!("one was drawn");
        };
        let parts = free
            .iter()
            .filter(|it| it.to >= one.from && it.from <= one.to);
        let longest = parts.map(|it| one.within(*it).length().as_nanos()).max();
        let found = measured(&served, &failed);
        assert_eq!(found.2, longest.unwrap_or(0), "{served:?} {failed:?}");
    }
}

/// A client makes a request every 5 ms and gives up after 10 ms without a response. The
/// client's requests queue up, and most are eventually served.
#[test]
fn a_queue_hides_no_outage() {
    let mut sketch = Sketch::new();
    let mut free_at = 0;
    for intended in (0..40).map(|number| number * 5) {
        let sent = intended.max(free_at);
        let is_up = !(20..120).contains(&sent);
        free_at = sent + if is_up { 1 } else { 10 };
        sketch.timed([intended, sent, free_at], is_up);
    }
    let found = availability(&sketch.history);
    assert_eq!((found.outages, found.longest_outage_ns), (1, 100_000_000));
}

/// Sixteen clients take turns making requests. From 200 ms onwards, every request hangs until a
/// new leader answers them all at 25 s.
#[test]
fn hung_operations_reveal_an_outage() {
    let mut sketch = Sketch::new();
    for sent in (0..360).step_by(10) {
        let is_up = sent < 200;
        let ended = if is_up { sent + 3 } else { 25_000 + sent };
        sketch.timed([sent, sent, ended], true);
    }
    let found = availability(&sketch.history);
    assert_eq!(found.longest_outage_ns, 25_000_000_000);
    assert_eq!(
        found.outages, 1,
        "then they are answered one after the other"
    );
}

/// Requests time out from 1 s to 5 s, and all later ones take 900 ms.
#[test]
fn an_outage_lasts_until_the_first_answer_even_if_most_operations_are_slow() {
    let outage_ms = |first_takes: u64, resumed_at: u64| {
        let mut sketch = Sketch::new();
        sketch.timed([0, 0, first_takes], true);
        sketch.timed([1_000, 1_000, 5_000], false);
        for sent in (0..5).map(|it| resumed_at + it * 900) {
            sketch.timed([sent, sent, sent + 900], true);
        }
        availability(&sketch.history).longest_outage_ns / 1_000_000
    };
    assert_eq!(outage_ms(10, 5_000), 4_900);
    assert_eq!(outage_ms(10, 5_100), 5_000);
    assert_eq!(outage_ms(850, 5_000), 4_000, "it was always slow");
    assert_eq!(outage_ms(10, 60_000), 4_000, "nobody asked");
}

#[test]
fn reads_that_succeed_do_not_hide_an_outage_of_writes() {
    let mut sketch = Sketch::new();
    for round in 0..40 {
        let refused = sketch.begin(0, write(&format!("v{round}")));
        sketch.fail(refused);
        sketch.reads(1, None);
    }
    let (all, writes) = (
        availability(&sketch.history),
        availability_of(&sketch.history, Access::Writes),
    );
    assert_eq!((all.outages, writes.outages), (40, 1));
    assert!(writes.longest_outage_ns > 30 * all.longest_outage_ns);
    assert_eq!(availability_of(&sketch.history, Access::Reads).outages, 0);
    let of_writes = outages_of(&sketch.history, Access::Writes)[0];
    assert_eq!(
        selected_outages(&sketch.history, Selection::default()),
        [(of_writes, Some(Access::Writes))]
    );
}

/// Returns the outages of a history in which a client is served every 50 ms, except in `down`,
/// while the requests of another client time out after 500 ms.
fn beside_a_cut_off_client(down: std::ops::Range<u64>) -> Availability {
    let mut sketch = Sketch::new();
    let mut history = History::new();
    let template = sketch.begin(0, write("a"));
    let template = sketch.history.operation(template).clone();
    let mut open = None;
    for ms in (0..3_000).step_by(50) {
        let at = Instant::from_millis(ms);
        let begin = |history: &mut History, client: u32| {
            history.invoke(crate::history::Invocation {
                process: crate::history::ProcessId(client),
                session: SessionId(client),
                user: template.user.clone(),
                load: template.load.clone(),
                key: template.key.clone(),
                function: write(&format!("{client} at {ms}")),
                intended_at: at,
                invoked_at: at,
                invoked_by: template.invoked_by,
            })
        };
        let end = |completion, at| crate::history::Completed {
            completion,
            at,
            by: template.invoked_by,
            replica: None,
            position: 0,
        };
        if ms % 500 == 0 {
            if let Some(id) = open {
                history.complete(id, end(Completion::Fail("timeout".into()), at));
            }
            open = Some(begin(&mut history, 1));
        }
        let id = begin(&mut history, 0);
        let completion = if down.contains(&ms) {
            Completion::Fail("unavailable".into())
        } else {
            Completion::Ok(None)
        };
        history.complete(id, end(completion, Instant::from_millis(ms + 1)));
    }
    availability(&history)
}

#[test]
fn the_pauses_of_a_served_client_are_no_outages_but_its_failures_are() {
    assert_eq!(beside_a_cut_off_client(0..0).outages, 0);
    let found = beside_a_cut_off_client(1_000..1_400);
    assert_eq!((found.outages, found.longest_outage_ns), (1, 449_000_000));
}

#[test]
fn what_is_slow_is_not_down() {
    // There is only one client, and all its writes take half a second, so this latency is
    // normal for the run.
    let mut slow = Sketch::new();
    for number in 0..10 {
        slow.timed([number * 500, number * 500, number * 500 + 500], true);
    }
    assert_eq!(availability(&slow.history).outages, 0);
    // A server falls behind but keeps responding.
    let mut overloaded = Sketch::new();
    for number in 0..1_000 {
        let waits = if number < 600 { 0 } else { (number - 600) * 2 };
        overloaded.timed([number * 3, number * 3, number * 3 + 2 + waits], true);
    }
    assert_eq!(availability(&overloaded.history).outages, 0);
}

#[test]
fn a_short_success_within_a_long_one_changes_nothing() {
    let served = [(0, 100), (10, 20)];
    assert_eq!(measured(&served, &[(50, 60), (110, 130)]), (1, 20, 20));
}

#[test]
fn an_outage_at_the_beginning_or_the_end_counts() {
    assert_eq!(measured(&[(50, 60)], &[(5, 40), (70, 100)]), (2, 65, 35));
    assert_eq!(measured(&[], &[(5, 40), (30, 90)]), (1, 85, 85));
}

#[test]
fn a_refusal_at_once_takes_no_time() {
    assert_eq!(measured(&[(10, 20)], &[(5, 5)]), (0, 0, 0));
}

#[test]
fn both_refused_and_unknown_operations_are_failures() {
    let mut sketch = Sketch::new();
    sketch.does(0, write("a"));
    let refused = sketch.begin(0, write("b"));
    sketch.fail(refused);
    let unknown = sketch.begin(0, write("c"));
    sketch.info(unknown);
    sketch.reads(0, Some("a"));
    sketch.begin(1, Function::Read);
    let found = availability(&sketch.history);
    assert_eq!((found.outages, found.unavailable_ns), (1, 3_000_000));
}
