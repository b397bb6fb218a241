//! Demonstrates the surprising behaviour of each type, and how the next type improves on it.

use super::{A, B, at, bytes};
use seedbed_crdt::crdt::{
    AddWinsSet, BoundedCounter, Content, Fields, InsufficientRights, LastWriterWinsRegister, Map,
    Mergeable, MultiValueRegister, RemoveWinsSet, TwoPhaseSet, UpDownCounter, Update, UpdateError,
};

/// Merges the states of two replicas in both directions.
fn exchange<T: Mergeable>(left: &mut T, right: &mut T) {
    left.merge(right);
    right.merge(left);
    assert_eq!(left, right);
}

#[test]
fn anomaly_two_replicas_sell_the_last_ticket() {
    let mut left = UpDownCounter::default();
    left.increment(A, 1);
    let mut right = left.clone();
    for (counter, actor) in [(&mut left, A), (&mut right, B)] {
        assert_eq!(counter.value(), 1, "there is one left");
        counter.decrement(actor, 1);
    }
    exchange(&mut left, &mut right);
    assert_eq!(left.value(), -1);
}

#[test]
fn anomaly_a_bounded_counter_refuses_although_there_is_something_left() {
    let mut left = BoundedCounter::default();
    left.increment(A, 10);
    let mut right = left.clone();
    let refused = InsufficientRights {
        actor: B,
        available: 0,
        requested: 1,
    };
    assert_eq!(right.value(), 10);
    assert_eq!(right.decrement(B, 1), Err(refused));
    // The decrement succeeds once the other replica has transferred some rights. Both replicas then
    // use up all their rights.
    right.merge(&left.transfer(A, B, 4).expect("enough"));
    left.decrement(A, 6).expect("enough");
    right.decrement(B, 4).expect("enough");
    exchange(&mut left, &mut right);
    assert_eq!((left.value(), left.rights(A), left.rights(B)), (0, 0, 0));
}

#[test]
fn anomaly_a_write_loses_against_one_that_its_client_has_read() {
    let mut register = LastWriterWinsRegister::default();
    // The first writer's clock is ahead.
    register.put(at(200), bytes("old"));
    register.put(at(100), bytes("new"));
    assert_eq!(register.value(), Some(&bytes("old")));
    assert_eq!(register.time(), Some(at(200)));
}

#[test]
fn concurrent_writes_stay_until_somebody_has_read_them_all() {
    let (mut left, mut right) = (MultiValueRegister::default(), MultiValueRegister::default());
    left.put(A, bytes("left"));
    right.put(B, bytes("right"));
    exchange(&mut left, &mut right);
    assert_eq!(left.values(), [&bytes("left"), &bytes("right")]);
    right.put(B, bytes("both"));
    exchange(&mut left, &mut right);
    assert_eq!(left.values(), [&bytes("both")]);
}

#[test]
fn anomaly_what_a_two_phase_set_has_removed_never_comes_back() {
    let mut set = TwoPhaseSet::default();
    set.add(bytes("x"));
    set.remove(bytes("x"));
    set.add(bytes("x"));
    assert!(!set.contains(b"x"));
}

#[test]
fn anomaly_adds_win_or_removes_win() {
    let (mut left, mut right) = (AddWinsSet::default(), AddWinsSet::default());
    left.add(A, &bytes("x"));
    exchange(&mut left, &mut right);
    left.remove(A, b"x");
    right.add(B, &bytes("x"));
    exchange(&mut left, &mut right);
    assert!(
        left.elements().contains(b"x"),
        "the remove seems to have failed"
    );

    let (mut left, mut right) = (RemoveWinsSet::default(), RemoveWinsSet::default());
    left.add(A, &bytes("x"));
    exchange(&mut left, &mut right);
    left.remove(A, &bytes("x"));
    right.add(B, &bytes("x"));
    assert!(right.contains(b"x"));
    exchange(&mut left, &mut right);
    assert!(!left.contains(b"x"), "the add seems to have failed");
    left.add(A, &bytes("x"));
    assert!(
        left.contains(b"x"),
        "an add that has seen the remove cancels it"
    );
}

/// Returns an update to a field of the `profile` map.
fn profile(name: &'static str, update: Update) -> Update {
    Update::Field {
        name: bytes("profile"),
        update: Box::new(Update::Field {
            name: bytes(name),
            update: Box::new(update),
        }),
    }
}

#[test]
fn anomaly_a_removed_field_comes_back_reset_and_a_counter_only_in_part() {
    let (mut left, mut right) = (Map::default(), Map::default());
    let visit = |amount| profile("visits", Update::Increment(amount));
    left.apply(A, &visit(5)).expect("a map");
    left.apply(A, &profile("name", Update::Put(bytes("Ann"))))
        .expect("a map");
    left.apply(A, &profile("tags", Update::Add(bytes("old"))))
        .expect("a map");
    exchange(&mut left, &mut right);
    right.apply(B, &visit(2)).expect("a map");
    exchange(&mut left, &mut right);

    right
        .apply(B, &Update::RemoveField(bytes("profile")))
        .expect("a map");
    assert_eq!(right.fields(), &Fields::default());
    left.apply(A, &visit(1)).expect("a map");
    left.apply(A, &profile("tags", Update::Add(bytes("new"))))
        .expect("a map");
    exchange(&mut left, &mut right);
    let profile = left.fields().map(b"profile").expect("it was updated");
    assert_eq!(profile.register(b"name"), None);
    let tags = profile.set(b"tags").expect("it was updated");
    assert!(tags.names().eq([&bytes("new")]));
    // The removal observed 7 of the 8 visits, but it discards only the 2 that the removing replica
    // counted.
    assert_eq!(profile.counter(b"visits"), Some(6));
}

#[test]
fn a_name_can_have_several_types() {
    let mut map = Map::default();
    for update in [Update::Put(bytes("v")), Update::Increment(1)] {
        let name = bytes("x");
        let update = Box::new(update);
        map.apply(A, &Update::Field { name, update })
            .expect("a map");
    }
    let both = [Content::Number(1), Content::Values(vec![bytes("v")])];
    let both = both.map(|content| (bytes("x"), content));
    let whole = seedbed_crdt::crdt::Value::Map(map.clone());
    assert_eq!(whole.content(), Content::Fields(both.into()));
    assert_eq!(map.fields().names().len(), 1);
    map.apply(A, &Update::RemoveField(bytes("x")))
        .expect("a map");
    assert_eq!(map.fields(), &Fields::default());
}

#[test]
fn a_map_refuses_what_no_field_can_do() {
    let mut map = Map::default();
    let to_itself = map.apply(A, &Update::Increment(1));
    assert_eq!(to_itself, Err(UpdateError::WrongType));
    let transfer = profile("stock", Update::Transfer { to: B, amount: 1 });
    assert_eq!(map.apply(A, &transfer), Err(UpdateError::WrongType));
    assert_eq!(map, Map::default());
}
