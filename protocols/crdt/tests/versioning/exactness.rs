//! Checks that dotted version vectors keep exactly the writes that have not been replaced, and that
//! the earlier designs fail in their known ways.

use proptest::prelude::*;
use seedbed_sim::{Span, WallTime};
use seedbed_test_size as size;

use super::execution::{Actors, Execution, Mismatch, REPLICAS, Step, inclusion, steps};
use seedbed_crdt::versioning::{
    ActorId, Causality, DottedVersions, PruneLimits, SharedVectorVersions, UpdateTimes,
    VectorVersions, VersionVector,
};

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(512)) })]

    #[test]
    fn dotted_versions_keep_exactly_the_writes_that_nobody_replaced(steps in steps()) {
        let execution = Execution::<DottedVersions<usize>>::run(Actors::Replicas, &steps);
        let execution = execution.map_err(|mismatch| TestCaseError::fail(format!("{mismatch:?}")))?;
        for replica in &execution.replicas {
            prop_assert!(replica.state.context().len() <= REPLICAS, "clients have no entries");
        }
    }

    #[test]
    fn contexts_are_ordered_as_the_sets_of_writes_that_they_stand_for(steps in steps()) {
        let execution = Execution::<DottedVersions<usize>>::run(Actors::Replicas, &steps);
        let execution = execution.map_err(|mismatch| TestCaseError::fail(format!("{mismatch:?}")))?;
        let replicas = execution.replicas.iter();
        let replicas = replicas.map(|replica| (replica.state.context(), &replica.known));
        let clients = execution.clients.iter().map(|client| (client.state.clone(), &client.known));
        let contexts: Vec<_> = replicas.chain(clients).collect();
        for (left, left_writes) in &contexts {
            for (right, right_writes) in &contexts {
                let expected = inclusion(left_writes, right_writes);
                prop_assert_eq!(left.compare(right), expected, "{} and {}", left, right);
            }
        }
    }

    #[test]
    fn vectors_by_client_are_exact_while_clients_know_their_own_writes(steps in steps()) {
        let execution = Execution::<VectorVersions<usize>>::run(Actors::Clients, &steps);
        prop_assert!(execution.is_ok(), "{:?}", execution.err());
    }
}

/// Two clients write through one replica, and neither has read the other's write.
const CONCURRENT_WRITES: [Step; 2] = [
    Step::Write {
        client: 0,
        replica: 0,
    },
    Step::Write {
        client: 1,
        replica: 0,
    },
];

#[test]
fn one_entry_for_two_clients_overwrites_a_concurrent_write() {
    let vectors = Execution::<VectorVersions<usize>>::run(Actors::Replicas, &CONCURRENT_WRITES);
    let first_write_is_lost = Mismatch {
        replica: 0,
        lost: vec![0],
        false_siblings: vec![],
    };
    assert_eq!(vectors.err(), Some(first_write_is_lost));

    let dotted = Execution::<DottedVersions<usize>>::run(Actors::Replicas, &CONCURRENT_WRITES);
    assert_eq!(dotted.err(), None);
}

#[test]
fn one_vector_for_all_values_keeps_a_value_that_was_read_and_replaced() {
    let steps = [
        Step::Write {
            client: 0,
            replica: 0,
        },
        Step::Read {
            client: 0,
            replica: 0,
        },
        Step::Write {
            client: 1,
            replica: 0,
        },
        Step::Write {
            client: 0,
            replica: 0,
        },
    ];
    let shared = Execution::<SharedVectorVersions<usize>>::run(Actors::Replicas, &steps);
    let first_write_stays = Mismatch {
        replica: 0,
        lost: vec![],
        false_siblings: vec![0],
    };
    assert_eq!(shared.err(), Some(first_write_stays));

    let dotted = Execution::<DottedVersions<usize>>::run(Actors::Replicas, &steps);
    assert_eq!(dotted.err(), None);
}

#[test]
fn two_clients_that_take_turns_make_siblings_explode_without_dots() {
    let mut shared = SharedVectorVersions::default();
    let mut dotted = DottedVersions::default();
    let replica = ActorId(1);
    // Each client knows the state after its own last write, so it is missing only the other
    // client's last write.
    let mut shared_contexts = [VersionVector::default(), VersionVector::default()];
    let mut dotted_contexts = shared_contexts.clone();
    for write in 0..100 {
        let client = write % 2;
        shared.put(&shared_contexts[client], write, replica);
        shared_contexts[client] = shared.context();
        dotted.put(&dotted_contexts[client], write, replica);
        dotted_contexts[client] = dotted.context();
        assert!(dotted.sibling_count() <= 2);
    }
    assert_eq!(shared.sibling_count(), 100);
}

#[test]
fn a_client_that_does_not_know_its_own_write_uses_a_counter_twice_and_loses_one() {
    let (mut first, mut second) = (VectorVersions::default(), VectorVersions::default());
    let client = ActorId(7);
    first.put(&VersionVector::default(), "a", client);
    second.put(&VersionVector::default(), "b", client);
    let mut merged = first.clone();
    merged.merge(&second);
    assert_eq!(merged.values(), [&"b"]);
    second.merge(&first);
    assert_eq!(second, merged, "both replicas keep the same one");
}

fn at_second(second: u32) -> WallTime {
    WallTime::from_millis(u64::from(second) * 1000)
}

#[test]
fn pruning_makes_a_replaced_version_a_false_sibling() {
    let mut times = UpdateTimes::default();
    let mut stale = VectorVersions::default();
    stale.put(&VersionVector::default(), 0, ActorId(0));
    times.record(ActorId(0), at_second(0));
    // Fifty more clients each overwrite the previous version, on a replica that is cut off from the
    // other replica.
    let mut current = stale.clone();
    for client in 1..=50 {
        current.put(&current.context(), client, ActorId(client));
        times.record(ActorId(client), at_second(client));
    }
    let mut unpruned = stale.clone();
    unpruned.merge(&current);
    assert_eq!(unpruned.values(), [&50]);

    let mut context = current.context();
    let removed = context.prune(&mut times, at_second(100), &PruneLimits::default());
    assert_eq!(removed, [(ActorId(0), 1)].into_iter().collect());
    let mut pruned = VectorVersions::default();
    pruned.put(&context, 51, ActorId(50));
    stale.merge(&pruned);
    assert_eq!(stale.values(), [&0, &51]);
}

#[test]
fn pruning_can_lose_a_write_that_was_not_replicated_in_time() {
    let vector =
        |counters: [u64; 2]| -> VersionVector { (0..).map(ActorId).zip(counters).collect() };
    // Each vector contains a write by its own actor that is missing from the other vector.
    let (mut left, mut right) = (vector([2, 1]), vector([1, 2]));
    assert_eq!(left.compare(&right), Causality::Concurrent);
    let limits = PruneLimits {
        small_count: 1,
        big_count: 1,
        ..PruneLimits::default()
    };
    let mut times = UpdateTimes::default();
    times.record(ActorId(0), at_second(1));
    times.record(ActorId(1), at_second(2));
    left.prune(&mut times.clone(), at_second(100), &limits);
    right.prune(&mut times, at_second(100), &limits);
    assert_eq!(left.compare(&right), Causality::Before);
}

#[test]
fn vectors_are_pruned_by_length_and_age() {
    let limits = PruneLimits {
        small_count: 2,
        big_count: 4,
        young: Span::from_secs(20),
        old: Span::from_secs(100),
    };
    // Actor n made its last update at second 10 · n.
    let removes = |actors: u32, now: u32, expected: &[u32], why: &str| {
        let mut vector: VersionVector = (1..=actors).map(|actor| (ActorId(actor), 1)).collect();
        let mut times = UpdateTimes::default();
        for actor in 1..=actors {
            times.record(ActorId(actor), at_second(10 * actor));
        }
        let removed = vector.prune(&mut times, at_second(now), &limits);
        let removed: Vec<u32> = removed.iter().map(|(actor, _)| actor.0).collect();
        assert_eq!(removed, expected, "{why}");
        for actor in 1..=actors {
            let (is_left, is_timed) = (
                vector.get(ActorId(actor)) > 0,
                times.get(ActorId(actor)) > WallTime::ZERO,
            );
            assert_eq!(is_left, !expected.contains(&actor));
            assert_eq!(is_left, is_timed);
        }
    };
    removes(2, 1000, &[], "small vectors stay, however old they are");
    removes(4, 60, &[], "neither big nor old");
    removes(6, 70, &[1, 2], "down to the length of a big one");
    removes(6, 35, &[1], "the second one is too young");
    removes(4, 110, &[], "exactly as old as allowed");
    removes(4, 111, &[1], "older than allowed");
    removes(6, 1000, &[1, 2, 3, 4], "down to the length of a small one");
}

#[test]
fn a_value_without_a_dot_survives_a_write_by_its_reader() {
    let mut versions = DottedVersions::default();
    versions.put_anonymous(&VersionVector::default(), "imported");
    versions.put(&versions.context(), "new", ActorId(1));
    assert_eq!(versions.values(), [&"new", &"imported"]);
}

#[test]
fn a_value_without_a_dot_is_lost_to_a_newer_history_that_never_contained_it() {
    let mut imported = DottedVersions::default();
    imported.put_anonymous(&VersionVector::default(), "imported");
    let mut other = DottedVersions::default();
    other.put(&VersionVector::default(), "written elsewhere", ActorId(2));
    imported.merge(&other);
    assert_eq!(imported.values(), [&"written elsewhere"]);
}

#[test]
fn a_value_without_a_dot_can_depend_on_the_order_of_merges() {
    let merged = |sets: [&DottedVersions<&'static str>; 3]| {
        let mut merged = DottedVersions::default();
        for set in sets {
            merged.merge(set);
        }
        merged
    };
    let mut old = DottedVersions::default();
    old.put(&VersionVector::default(), "old", ActorId(1));
    let mut newer = old.clone();
    newer.put(&newer.context(), "new", ActorId(1));
    old.reconcile(|_| "resolved");
    let mut elsewhere = DottedVersions::default();
    elsewhere.put(&VersionVector::default(), "written elsewhere", ActorId(2));

    let replaced = merged([&old, &newer, &elsewhere]);
    assert_eq!(replaced.values(), [&"new", &"written elsewhere"]);
    let kept = merged([&old, &elsewhere, &newer]);
    assert_eq!(kept.values(), [&"new", &"written elsewhere", &"resolved"]);
    // An exchange between the two replicas makes them equal again.
    assert_eq!(
        merged([&replaced, &kept, &kept]),
        merged([&kept, &replaced, &replaced])
    );
}
