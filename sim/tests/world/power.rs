//! Tests of power switches, with which one node turns another off regardless of what the target is
//! doing.

use seedbed_sim::power::{DARK, SWITCHING};
use seedbed_sim::*;

use crate::lab::*;
use crate::probe::*;

const C: NodeId = NodeId(2);

/// Returns three nodes that are 5 ms apart. Node A powers off node B in these tests.
fn three() -> Lab {
    let mut spec = links(LinkSpec::fifo(five_ms()));
    spec.nodes.push(node("c"));
    Lab::new(spec)
}

fn switch(lab: &mut Lab, power: Power) -> RequestId {
    let (node, tell) = (B, C);
    lab.ask(A, Ask::Switch { node, power, tell })
}

fn until(lab: &mut Lab, at: Instant) {
    lab.world.run_until(at, &mut lab.ear);
}

fn crashes(lab: &Lab) -> Vec<Record> {
    let records = lab.ear.records.iter();
    let crashes = records.filter(|it| it.kind == RecordKind::Crash);
    crashes.copied().collect()
}

#[test]
fn who_orders_it_waits_until_the_node_is_off_and_it_stays_off_until_it_is_switched_on() {
    let mut lab = three();
    switch(&mut lab, Power::Off);
    lab.until(9);
    assert_eq!(lab.world.node_state(B), NodeState::Up);
    lab.until(19);
    assert_eq!(lab.world.node_state(B), NodeState::Down);
    assert!(lab.ear.replies.is_empty(), "it is not told yet");
    lab.until(20);
    assert_eq!(lab.ear.replies.len(), 1);
    lab.until(5_000);
    assert_eq!(lab.ear.first_message_at(C), Some(ms(25)));
    assert_eq!(lab.world.node_state(B), NodeState::Down);

    // The crash's chain of causes leads through the fault that represents the switch, back to the
    // request.
    let [crash] = crashes(&lab)[..] else {
        panic!("one crash");
    };
    let trace = lab.world.trace();
    let fault = trace.get(crash.cause).unwrap();
    assert_eq!((fault.kind, fault.node), (RecordKind::Fault, B));
    let handler = trace.get(fault.cause).unwrap();
    assert_eq!((handler.kind, handler.node), (RecordKind::Request, A));

    let off = lab.world.faults()[0].clone();
    let switched = Switched {
        by: A,
        back_at: None,
    };
    assert_eq!((off.since, off.switched), (ms(10), Some(switched)));
    lab.lift(off.id);
    lab.until(5_001);
    assert_eq!(lab.world.node_state(B), NodeState::Up);
}

#[test]
fn a_power_cycle_brings_the_node_back_whatever_becomes_of_who_has_ordered_it() {
    let mut lab = three();
    switch(&mut lab, Power::Cycle);
    lab.until(11);
    let crash = lab.inject(Fault::Crash { node: A });
    let back = ms(0) + SWITCHING + DARK;
    until(&mut lab, back - Span::from_millis(1));
    assert_eq!(lab.world.node_state(B), NodeState::Down);
    until(&mut lab, back);
    assert_eq!(lab.world.node_state(B), NodeState::Up);
    assert_eq!(lab.world.incarnation(B), Incarnation(1));
    lab.lift(crash);
    assert!(lab.world.faults().is_empty());
}

#[test]
fn who_dies_before_the_switch_has_heard_it_has_ordered_nothing() {
    let mut lab = three();
    switch(&mut lab, Power::Off);
    lab.until(9);
    lab.inject(Fault::Crash { node: A });
    lab.until(100);
    assert_eq!(lab.world.node_state(B), NodeState::Up);
}

/// Power switches exist to deal with paused nodes. A paused node that is powered off never resumes
/// its work.
#[test]
fn a_paused_node_is_off_and_what_had_waited_for_it_is_gone() {
    let mut lab = three();
    let pause = lab.inject(Fault::Pause { node: B });
    let span = Span::ZERO;
    let asked = lab.ask(B, Ask::Work { span, tell: C });
    switch(&mut lab, Power::Off);
    lab.until(30);
    assert_eq!(lab.world.node_state(B), NodeState::Down);
    lab.lift(pause);
    lab.until(100);
    assert_eq!(lab.world.node_state(B), NodeState::Down);
    let of_asked = lab.ear.replies.iter().find(|(_, id, _)| *id == asked);
    let outcome = &of_asked.unwrap().2;
    assert_eq!(*outcome, Outcome::Info(Reason::ClientCrashed));
    let boots_and_one_word = lab.ear.notes.len();
    assert_eq!(boots_and_one_word, 4, "{:?}", lab.ear.notes);
}

#[test]
fn a_node_that_is_down_already_dies_no_second_time_and_comes_up_when_both_are_over() {
    for switch_first in [true, false] {
        let mut lab = three();
        let crash = lab.inject(Fault::Crash { node: B });
        switch(&mut lab, Power::Off);
        lab.until(30);
        assert_eq!(crashes(&lab).len(), 1);
        let off = lab.world.faults()[1].id;
        let (first, second) = if switch_first {
            (off, crash)
        } else {
            (crash, off)
        };
        lab.lift(first);
        lab.until(40);
        assert_eq!(lab.world.node_state(B), NodeState::Down);
        lab.lift(second);
        lab.until(50);
        assert_eq!(lab.world.node_state(B), NodeState::Up);
    }
}

#[test]
fn a_node_that_had_stopped_itself_is_started_by_a_power_cycle() {
    let mut lab = three();
    lab.ask(B, Ask::Halt);
    switch(&mut lab, Power::Cycle);
    lab.until(1_000);
    assert_eq!(lab.world.halt_reason(B), None);
    assert_eq!(lab.world.node_state(B), NodeState::Up);
}

#[test]
fn in_the_middle_of_a_handler_what_stood_behind_it_never_happens() {
    let mut lab = three();
    lab.until(10);
    let span = Span::from_millis(50);
    lab.ask(B, Ask::Work { span, tell: C });
    switch(&mut lab, Power::Off);
    lab.until(200);
    assert_eq!(lab.ear.numbers_at(C), [1], "from a alone");
    assert_eq!(lab.ear.drops(), [DropReason::Unsent]);
}

#[test]
fn what_a_sync_under_way_was_to_keep_is_gone_and_what_a_finished_one_kept_is_there() {
    let mut lab = three();
    lab.ask(B, Ask::WriteLater);
    lab.until(10);
    switch(&mut lab, Power::Cycle);
    lab.until(18);
    // The write takes 4 ms, and the power is cut at 20 ms.
    let late = lab.ask(B, Ask::WriteLater);
    lab.until(1_000);
    assert_eq!(lab.ear.boots(), [0, 0, 0, 1]);
    let unknown = (ms(20), late, Outcome::Info(Reason::ClientCrashed));
    assert!(lab.ear.replies.contains(&unknown), "{:?}", lab.ear.replies);
}

#[test]
fn of_several_orders_to_one_switch_the_last_counts() {
    let orders = [Power::Off, Power::Cycle];
    for (first, last) in orders.into_iter().flat_map(|a| orders.map(|b| (a, b))) {
        let mut lab = three();
        switch(&mut lab, first);
        lab.until(100);
        switch(&mut lab, last);
        lab.until(130);
        assert_eq!(lab.world.faults().len(), 1);
        assert_eq!(crashes(&lab).len(), 1);
        until(&mut lab, ms(109) + DARK);
        assert_eq!(lab.world.node_state(B), NodeState::Down, "{first:?}");
        lab.until(2_000);
        let comes_back = lab.world.node_state(B) == NodeState::Up;
        assert_eq!(comes_back, last == Power::Cycle, "{first:?}, {last:?}");
    }
}

#[test]
fn who_is_switched_on_by_hand_is_not_switched_on_again() {
    let mut lab = three();
    switch(&mut lab, Power::Cycle);
    lab.until(100);
    lab.lift(lab.world.faults()[0].id);
    lab.until(200);
    let crash = lab.inject(Fault::Crash { node: B });
    lab.until(1_000);
    assert_eq!(lab.world.node_state(B), NodeState::Down);
    lab.lift(crash);
}

#[test]
fn a_node_can_switch_itself_off_and_says_no_more() {
    let mut lab = three();
    let (node, tell) = (A, C);
    let power = Power::Off;
    lab.ask(A, Ask::Switch { node, power, tell });
    lab.until(100);
    assert_eq!(lab.world.node_state(A), NodeState::Down);
    assert_eq!(lab.ear.numbers_at(C), Vec::<u32>::new());
}

/// Injected faults must have the same random effects whether or not nodes power each other off.
#[test]
fn an_order_changes_nothing_that_is_drawn_for_a_fault() {
    let drawn = |switches: bool| {
        let mut lab = three();
        if switches {
            switch(&mut lab, Power::Cycle);
        }
        lab.until(1_000);
        let partition = Fault::PartitionShape {
            shape: PartitionShape::MajorityMinority,
            nodes: vec![A, B, C],
            shuffled: true,
            in_flight: InFlight::Lost,
        };
        let several = (0..8).map(|_| lab.inject(partition.clone()));
        assert_eq!(several.count(), 8);
        let faults = lab.world.faults().iter();
        faults.map(|it| it.fault.clone()).collect::<Vec<_>>()
    };
    assert_eq!(drawn(true), drawn(false));
}

#[test]
fn forks_and_reruns_with_orders_to_switches_have_one_digest() {
    let begin = |trace| {
        let spec = links(LinkSpec::fifo(five_ms()));
        let mut lab = Lab::new(WorldSpec { trace, ..spec });
        let order = |node, power, tell| Ask::Switch { node, power, tell };
        lab.ask(A, order(B, Power::Cycle, B));
        lab.until(10);
        lab.ask(B, Ask::WriteLater);
        lab.until(300);
        lab.ask(A, order(B, Power::Off, A));
        lab
    };
    let finish = |world: &mut World<Probe>| {
        world.run_until(ms(2_000), &mut ());
        world.trace().digest().unwrap()
    };
    let mut first = begin(TraceLevel::Full).world;
    let (mut fork, mut stepped) = (first.clone(), first.clone());
    let digest = finish(&mut first);
    assert_eq!(finish(&mut fork), digest);
    while stepped.step(ms(2_000), &mut ()) {}
    assert_eq!(stepped.trace().digest(), Some(digest));
    assert_eq!(finish(&mut begin(TraceLevel::Digest).world), digest);
    assert_eq!(first.node_state(B), NodeState::Down);
}
