//! Tests of the network, covering ordering, loss, delay and cuts.

use seedbed_sim::*;

use crate::lab::*;
use crate::probe::*;

#[test]
fn a_message_arrives_after_the_delay_of_its_link() {
    let mut lab = Lab::fifo();
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(100);
    assert_eq!(lab.ear.first_message_at(B), Some(ms(5)));
}

#[test]
fn a_connection_keeps_the_order_and_a_datagram_link_does_not() {
    let jitter = Distribution::uniform(Span::from_millis(1), Span::from_millis(50)).unwrap();
    let arrived = |spec: LinkSpec| {
        let mut lab = Lab::new(links(spec));
        let mut at = 0;
        for _ in 0..40 {
            at += 2;
            lab.ask(A, Ask::Send { to: B, count: 1 });
            lab.until(at);
        }
        lab.until(500);
        lab.ear.numbers_at(B)
    };
    let fifo = arrived(LinkSpec::fifo(jitter.clone()));
    assert!(fifo.is_sorted(), "{fifo:?}");
    let datagrams = arrived(LinkSpec::datagram(jitter));
    assert!(!datagrams.is_sorted(), "{datagrams:?}");
    assert_eq!(fifo.len(), datagrams.len());
}

#[test]
fn loss_delays_a_connection_and_drops_datagrams() {
    let lossy = |spec: LinkSpec| LinkSpec {
        loss_per_million: 300_000,
        ..spec
    };
    let mut lab = Lab::new(links(lossy(LinkSpec::fifo(five_ms()))));
    for n in 0..100 {
        lab.until(n);
        lab.ask(A, Ask::Send { to: B, count: 1 });
    }
    lab.until(60_000);
    assert_eq!(lab.ear.numbers_at(B), (1..=100).collect::<Vec<_>>());
    assert!(
        lab.ear.notes.last().unwrap().0 >= ms(205),
        "somebody waited for a retransmission"
    );

    let mut lab = Lab::new(links(lossy(LinkSpec::datagram(five_ms()))));
    for n in 0..100 {
        lab.until(n);
        lab.ask(A, Ask::Send { to: B, count: 1 });
    }
    lab.until(60_000);
    let lost = lab.ear.drops().len();
    assert!(
        lab.ear
            .drops()
            .iter()
            .all(|reason| *reason == DropReason::Loss)
    );
    assert!((15..=45).contains(&lost), "{lost} of 100 lost at 30 %");
    assert_eq!(lab.ear.numbers_at(B).len(), 100 - lost);
}

#[test]
fn what_is_on_its_way_to_a_dead_incarnation_is_lost_on_a_connection() {
    for (spec, expected) in [
        (LinkSpec::fifo(five_ms()), vec![]),
        (LinkSpec::datagram(five_ms()), vec![1]),
    ] {
        let mut lab = Lab::new(links(spec));
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(2);
        let crash = lab.inject(Fault::Crash { node: B });
        lab.lift(crash);
        lab.until(100);
        assert_eq!(lab.ear.numbers_at(B), expected);
    }
}

#[test]
fn a_cut_loses_or_holds_what_is_in_flight_and_what_is_sent_into_it() {
    for (in_flight, expected) in [(InFlight::Lost, vec![3]), (InFlight::Held, vec![1, 2, 3])] {
        let mut lab = Lab::fifo();
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(2);
        let cut = lab.inject(Fault::Cut {
            link: a_to_b(Direction::Both),
            in_flight,
        });
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(50);
        assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
        lab.lift(cut);
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(100);
        assert_eq!(lab.ear.numbers_at(B), expected);
    }
}

#[test]
fn a_one_way_cut_lets_the_other_direction_through() {
    let mut lab = Lab::fifo();
    lab.inject(Fault::Cut {
        link: a_to_b(Direction::OneWay),
        in_flight: InFlight::Lost,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.ask(B, Ask::Send { to: A, count: 1 });
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
    assert_eq!(lab.ear.numbers_at(A), [1]);
}

#[test]
fn a_link_stays_cut_until_the_last_cut_is_lifted() {
    let mut lab = Lab::fifo();
    let cut = lab.inject(Fault::Cut {
        link: a_to_b(Direction::Both),
        in_flight: InFlight::Held,
    });
    let sides = vec![vec![A], vec![B]];
    let partition = lab.inject(Fault::Partition {
        sides,
        in_flight: InFlight::Held,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.lift(cut);
    lab.until(50);
    assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
    lab.lift(partition);
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), [1]);
}

#[test]
fn a_delay_fault_adds_to_the_link() {
    let mut lab = Lab::fifo();
    let extra = Span::from_millis(30);
    let delay = lab.inject(Fault::Delay {
        link: a_to_b(Direction::Both),
        extra,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(100);
    assert_eq!(lab.ear.first_message_at(B), Some(ms(35)));
    lab.lift(delay);
    lab.ask(B, Ask::Send { to: A, count: 1 });
    lab.until(200);
    assert_eq!(lab.ear.first_message_at(A), Some(ms(105)));
}

#[test]
fn a_loss_fault_drops_datagrams_only_while_it_holds() {
    let mut lab = Lab::new(links(LinkSpec::datagram(five_ms())));
    let loss = lab.inject(Fault::Loss {
        link: a_to_b(Direction::Both),
        per_million: 1_000_000,
    });
    lab.ask(A, Ask::Send { to: B, count: 3 });
    lab.until(10);
    lab.lift(loss);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), [4]);
}

fn loss(per_million: u32) -> Fault {
    Fault::Loss {
        link: a_to_b(Direction::OneWay),
        per_million,
    }
}

/// A regression test for a bug found by random fault injection. After one second of heavy loss,
/// links stayed silent for another twenty seconds, because all of a message's retransmissions were
/// sampled when it was sent. Clusters failed to settle even though the fault had ended.
#[test]
fn a_loss_that_is_over_holds_a_connection_no_longer_than_it_has_lasted() {
    let mut lab = Lab::fifo();
    let storm = lab.inject(loss(950_000));
    for at in 1..=100 {
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(at * 10);
    }
    assert!(lab.ear.numbers_at(B).len() < 100);
    lab.lift(storm);
    lab.until(2_300);
    assert_eq!(lab.ear.numbers_at(B), (1..=100).collect::<Vec<_>>());
}

#[test]
fn a_transmission_that_is_repeated_meets_the_link_as_it_is_by_then() {
    let mut lab = Lab::fifo();
    let first = lab.inject(loss(1_000_000));
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(10);
    lab.lift(first);
    // The message is retransmitted at 200 ms, is lost again, and is then retransmitted at 600 ms.
    lab.until(190);
    let second = lab.inject(loss(1_000_000));
    lab.until(210);
    lab.lift(second);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(604);
    assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
    lab.until(605);
    assert_eq!(lab.ear.numbers_at(B), [1, 2], "what followed has waited");
}

#[test]
fn a_connection_gives_up_what_it_never_gets_through() {
    let mut lab = Lab::fifo();
    let storm = lab.inject(loss(1_000_000));
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(25_000);
    assert!(lab.ear.drops().is_empty(), "it still tries");
    lab.until(26_000);
    assert_eq!(lab.ear.drops(), [DropReason::Loss]);
    lab.lift(storm);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(27_000);
    assert_eq!(lab.ear.numbers_at(B), [2]);
}

#[test]
fn a_cut_takes_what_waits_for_its_next_transmission() {
    for (in_flight, expected) in [(InFlight::Lost, vec![2]), (InFlight::Held, vec![1, 2])] {
        let mut lab = Lab::fifo();
        let storm = lab.inject(loss(1_000_000));
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(10);
        lab.lift(storm);
        let cut = lab.inject(Fault::Cut {
            link: a_to_b(Direction::Both),
            in_flight,
        });
        lab.until(300);
        assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
        lab.lift(cut);
        lab.ask(A, Ask::Send { to: B, count: 1 });
        lab.until(310);
        assert_eq!(lab.ear.numbers_at(B), expected);
    }
}

#[test]
fn what_a_cut_holds_arrives_in_its_order_behind_it() {
    let jitter = Distribution::uniform(Span::from_millis(1), Span::from_millis(50)).unwrap();
    let mut lab = Lab::new(links(LinkSpec::fifo(jitter)));
    lab.ask(A, Ask::Send { to: B, count: 3 });
    lab.until(1);
    let cut = lab.inject(Fault::Cut {
        link: a_to_b(Direction::Both),
        in_flight: InFlight::Held,
    });
    for at in [10, 20, 30] {
        lab.until(at);
        lab.ask(A, Ask::Send { to: B, count: 2 });
    }
    lab.until(40);
    lab.lift(cut);
    // This message is sent after the cut is lifted, but must still arrive after the messages that
    // the cut held.
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(500);
    assert_eq!(lab.ear.numbers_at(B), (1..=10).collect::<Vec<_>>());
    assert!(lab.ear.first_message_at(B).unwrap() > ms(40));
}

/// The first message is delayed by a second. The second message is sent after the delay fault is
/// lifted, and must not overtake the first.
#[test]
fn a_connection_keeps_its_order_when_a_delay_is_lifted() {
    let mut lab = Lab::fifo();
    let delay = lab.inject(Fault::Delay {
        link: a_to_b(Direction::Both),
        extra: Span::from_millis(1_000),
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(10);
    lab.lift(delay);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(900);
    assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
    lab.until(2_000);
    assert_eq!(lab.ear.numbers_at(B), [1, 2]);
    assert_eq!(lab.ear.first_message_at(B), Some(ms(1_005)));
}

#[test]
fn a_held_message_is_lost_with_the_life_of_its_receiver_on_a_connection() {
    let mut lab = Lab::fifo();
    let cut = lab.inject(Fault::Cut {
        link: a_to_b(Direction::Both),
        in_flight: InFlight::Held,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(10);
    let crash = lab.inject(Fault::Crash { node: B });
    lab.lift(crash);
    lab.until(20);
    lab.lift(cut);
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), Vec::<u32>::new());
    assert_eq!(lab.ear.drops(), [DropReason::ConnectionReset]);
}

#[test]
fn a_cut_that_loses_takes_what_another_cut_holds() {
    let mut lab = Lab::fifo();
    let link = a_to_b(Direction::Both);
    let held = lab.inject(Fault::Cut {
        link,
        in_flight: InFlight::Held,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(10);
    let lost = lab.inject(Fault::Cut {
        link,
        in_flight: InFlight::Lost,
    });
    lab.lift(lost);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(20);
    lab.lift(held);
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), [2]);
}

/// A 20 s delay of one message must not hold up the new connection to a restarted receiver.
#[test]
fn a_new_connection_does_not_wait_behind_a_dead_one() {
    let mut lab = Lab::fifo();
    let extra = Span::from_secs(20);
    let delay = lab.inject(Fault::Delay {
        link: a_to_b(Direction::Both),
        extra,
    });
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(10);
    lab.lift(delay);
    let crash = lab.inject(Fault::Crash { node: B });
    lab.until(20);
    lab.lift(crash);
    lab.until(30);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(100);
    assert_eq!(lab.ear.numbers_at(B), [2]);
    assert_eq!(lab.ear.first_message_at(B), Some(ms(35)));
}

#[test]
fn what_a_node_sends_is_counted_whatever_becomes_of_it() {
    let mut lab = Lab::fifo();
    lab.ask(A, Ask::Send { to: B, count: 3 });
    lab.until(50);
    let cut = lab.inject(Fault::Cut {
        link: a_to_b(Direction::Both),
        in_flight: InFlight::Lost,
    });
    lab.ask(A, Ask::Send { to: B, count: 2 });
    lab.until(100);
    lab.lift(cut);
    let crash = lab.inject(Fault::Crash { node: A });
    lab.lift(crash);
    lab.until(200);
    lab.ask(A, Ask::Send { to: B, count: 1 });
    lab.until(300);
    let six = Sent {
        messages: 6,
        bytes: 6 * 4,
    };
    assert_eq!(lab.world.sent(A), six);
    assert_eq!(lab.world.sent(B), Sent::default());
}
