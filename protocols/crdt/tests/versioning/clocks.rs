//! Checks that Lamport clocks and hybrid logical clocks never go backwards and respect causality.

use std::collections::BTreeSet;

use proptest::prelude::*;
use seedbed_sim::{Span, WallTime};
use seedbed_test_size as size;

use seedbed_crdt::versioning::{
    ActorId, ClockAheadError, HybridClock, HybridTimestamp, LamportClock,
};

const ACTORS: usize = 3;

/// An event whose timestamp any later event can receive.
#[derive(Clone, Debug)]
struct Event {
    actor: usize,
    /// The real time that has passed since the previous event.
    passed_nanos: u64,
    /// The index of the earlier event whose message this event receives, or `None` for a local
    /// event.
    received: Option<prop::sample::Index>,
}

fn events() -> impl Strategy<Value = Vec<Event>> {
    let received = prop::option::of(any::<prop::sample::Index>());
    let event = (0..ACTORS, 0..4_u64, received);
    let event = event.prop_map(|(actor, passed_nanos, received)| Event {
        actor,
        passed_nanos,
        received,
    });
    prop::collection::vec(event, 0..40)
}

/// Generates the wall time and counter of an optional received timestamp.
fn received() -> impl Strategy<Value = Option<(u64, u32)>> {
    prop::option::of((0..200_u64, 0..3_u32))
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn timestamps_grow_from_cause_to_effect(
        events in events(),
        ahead_nanos in [0..20_u64, 0..20, 0..20],
    ) {
        let bound = Span::from_nanos(20);
        let mut lamport = [0, 1, 2].map(|actor| LamportClock::new(ActorId(actor)));
        let mut hybrid = vec![HybridClock::new(bound); ACTORS];
        let mut latest_of_actor: [Option<usize>; ACTORS] = [None; ACTORS];
        let mut pasts: Vec<BTreeSet<usize>> = Vec::new();
        let mut timestamps = Vec::new();
        let mut real_nanos = 1000;
        for (event, Event { actor, passed_nanos, received }) in events.into_iter().enumerate() {
            real_nanos += passed_nanos;
            let now = WallTime::from_nanos(real_nanos + ahead_nanos[actor]);
            let received = received.filter(|_| event > 0).map(|pick| pick.index(event));
            let timestamp = match received.map(|sent| timestamps[sent]) {
                // Timestamps from clocks that are off by less than the bound are never rejected.
                Some((sent, sent_hybrid)) => (
                    lamport[actor].receive(sent),
                    hybrid[actor].receive(sent_hybrid, now).expect("within the bound"),
                ),
                None => (lamport[actor].tick(), hybrid[actor].tick(now)),
            };
            let causes = [latest_of_actor[actor], received].into_iter().flatten();
            let with_past = |cause: usize| pasts[cause].iter().copied().chain([cause]);
            let past: BTreeSet<usize> = causes.flat_map(with_past).collect();
            for cause in &past {
                let (cause_lamport, cause_hybrid) = timestamps[*cause];
                prop_assert!(cause_lamport < timestamp.0);
                prop_assert!(cause_hybrid < timestamp.1);
            }
            prop_assert!(timestamp.1.wall >= now);
            prop_assert!(timestamp.1.wall.since(now) <= bound);
            latest_of_actor[actor] = Some(event);
            pasts.push(past);
            timestamps.push(timestamp);
        }
        let unique: BTreeSet<_> = timestamps.iter().map(|(lamport, _)| lamport).collect();
        prop_assert_eq!(unique.len(), timestamps.len(), "Lamport timestamps are unique");
    }

    #[test]
    fn a_hybrid_clock_never_goes_back_and_never_far_ahead(
        readings in prop::collection::vec((0..100_u64, received()), 1..40),
    ) {
        let bound = Span::from_nanos(30);
        let mut clock = HybridClock::new(bound);
        let mut latest_now = WallTime::ZERO;
        for (now, received) in readings {
            // The wall clock can jump arbitrarily.
            let now = WallTime::from_nanos(now);
            latest_now = latest_now.max(now);
            let before = clock.latest();
            let timestamp = match received {
                None => Ok(clock.tick(now)),
                Some((wall, logical)) => {
                    let wall = WallTime::from_nanos(wall);
                    let received = clock.receive(HybridTimestamp { wall, logical }, now);
                    prop_assert_eq!(received.is_err(), wall > now + bound);
                    received
                }
            };
            match timestamp {
                Ok(timestamp) => prop_assert!(timestamp > before),
                // A rejected timestamp leaves the clock unchanged.
                Err(_) => prop_assert_eq!(clock.latest(), before),
            }
            prop_assert!(clock.latest().wall <= latest_now + bound);
        }
    }
}

#[test]
fn a_timestamp_too_far_ahead_is_refused() {
    let mut clock = HybridClock::new(Span::from_millis(500));
    let now = WallTime::AT_WORLD_START;
    let at = |millis: u64| HybridTimestamp {
        wall: now + Span::from_millis(millis),
        logical: 8,
    };
    let error = ClockAheadError {
        ahead: Span::from_millis(501),
        ahead_max: Span::from_millis(500),
    };
    assert_eq!(clock.receive(at(501), now), Err(error));
    assert_eq!(
        error.to_string(),
        "the timestamp is 501 ms ahead of the local wall clock, but the limit is 500 ms"
    );
    let received = clock.receive(at(500), now).expect("exactly the bound");
    assert_eq!(
        received,
        HybridTimestamp {
            logical: 9,
            ..at(500)
        }
    );
}

#[test]
fn a_full_counter_moves_the_wall_time_on() {
    let full = HybridTimestamp {
        wall: WallTime::from_nanos(7),
        logical: u32::MAX,
    };
    let next = HybridTimestamp {
        wall: WallTime::from_nanos(8),
        logical: 0,
    };
    let mut clock = HybridClock::resume(full, Span::ZERO);
    assert_eq!(clock.tick(WallTime::from_nanos(5)), next);
}

#[test]
fn a_clock_goes_on_after_a_restart_even_if_the_wall_clock_was_set_back() {
    let mut clock = HybridClock::new(Span::ZERO);
    let stored = clock.tick(WallTime::from_millis(50));
    let mut restarted = HybridClock::resume(stored, Span::ZERO);
    assert!(restarted.tick(WallTime::from_millis(20)) > stored);

    let mut clock = LamportClock::new(ActorId(1));
    let stored = clock.tick();
    let mut restarted = LamportClock::new(ActorId(1));
    assert!(restarted.receive(stored) > stored);
}

#[test]
fn equal_lamport_counters_are_ordered_by_actor() {
    let [first, second] = [1, 2].map(|actor| LamportClock::new(ActorId(actor)).tick());
    assert_eq!(first.counter, second.counter);
    assert!(first < second);
    assert_eq!([first, second].map(|it| it.to_string()), ["1@1", "1@2"]);
}
