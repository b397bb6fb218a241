//! Checks that joining vectors and merging sets give least upper bounds, which makes message order
//! and duplicates irrelevant.

use std::collections::BTreeSet;

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Actors, Execution, REPLICAS, Step, inclusion, steps};
use seedbed_crdt::versioning::{ActorId, Causality, Dot, DottedVersions, VersionVector};

fn vector() -> impl Strategy<Value = VersionVector> {
    let entry = (0..4_u32, 0..4_u64).prop_map(|(actor, counter)| (ActorId(actor), counter));
    prop::collection::vec(entry, 0..6).prop_map(|entries| entries.into_iter().collect())
}

fn joined(left: &VersionVector, right: &VersionVector) -> VersionVector {
    let mut joined = left.clone();
    joined.join(right);
    joined
}

/// Returns the set of events that a vector represents.
fn events(vector: &VersionVector) -> BTreeSet<Dot> {
    let dots = |(actor, counter)| (1..=counter).map(move |counter| Dot { actor, counter });
    vector.iter().flat_map(dots).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(512)) })]

    #[test]
    fn vectors_join_to_their_least_upper_bound(a in vector(), b in vector(), c in vector()) {
        let ab = joined(&a, &b);
        prop_assert_eq!(&joined(&a, &a), &a);
        prop_assert_eq!(&ab, &joined(&b, &a));
        prop_assert_eq!(joined(&ab, &c), joined(&a, &joined(&b, &c)));
        prop_assert!(ab.dominates(&a) && ab.dominates(&b));
        prop_assert_eq!(c.dominates(&ab), c.dominates(&a) && c.dominates(&b));
    }

    #[test]
    fn vectors_are_sets_of_events(a in vector(), b in vector()) {
        let (left, right) = (events(&a), events(&b));
        let expected = inclusion(&left, &right);
        prop_assert_eq!(a.compare(&b), expected);
        prop_assert_eq!(a == b, expected == Causality::Equal);
        prop_assert_eq!(a.dominates(&b), left.is_superset(&right));
        prop_assert_eq!(events(&joined(&a, &b)), left.union(&right).copied().collect());
        for dot in left.union(&right) {
            prop_assert_eq!(a.contains(*dot), left.contains(dot));
        }
    }

    #[test]
    fn sets_merge_to_an_upper_bound_whatever_was_discarded(
        steps in steps(),
        choices in prop::collection::vec(0..2 * REPLICAS, 40),
    ) {
        let execution = last_write_wins(&steps, &choices, by_skewed_clock);
        let [a, b, c] = std::array::from_fn(|replica| execution.replicas[replica].state.clone());
        let ab = merged(&a, &b);
        prop_assert_eq!(&merged(&a, &a), &a);
        prop_assert_eq!(&ab, &merged(&b, &a));
        prop_assert_eq!(merged(&ab, &c), merged(&a, &merged(&b, &c)));
        prop_assert_eq!(&merged(&ab, &a), &ab);
        prop_assert!(ab.covers(&a) && ab.covers(&b));
    }

    #[test]
    fn the_greatest_write_wins_everywhere_if_the_order_agrees_with_causality(
        steps in steps(),
        choices in prop::collection::vec(0..2 * REPLICAS, 40),
    ) {
        let execution = last_write_wins(&steps, &choices, by_size_of_the_past);
        let mut all = DottedVersions::default();
        for replica in &execution.replicas {
            all.merge(&replica.state);
        }
        let pasts = &execution.pasts;
        let order = |left: &usize, right: &usize| {
            by_size_of_the_past(pasts, *left).cmp(&by_size_of_the_past(pasts, *right))
        };
        all.retain_latest(order);
        let writes = 0..pasts.len();
        let greatest = writes.max_by(|left, right| order(left, right).then(left.cmp(right)));
        prop_assert_eq!(all.values(), greatest.iter().collect::<Vec<_>>());
    }
}

fn merged(left: &DottedVersions<usize>, right: &DottedVersions<usize>) -> DottedVersions<usize> {
    let mut merged = left.clone();
    merged.merge(right);
    merged
}

/// A function that computes a write's timestamp from the causal pasts of all writes.
type Timestamp = fn(&[BTreeSet<usize>], usize) -> usize;

/// Returns a timestamp that bears little relation to when the write happened. Two writes often get
/// the same timestamp.
fn by_skewed_clock(_: &[BTreeSet<usize>], write: usize) -> usize {
    write * 7 % 5
}

/// Returns a timestamp that is greater than those of all writes in the causal past, like a Lamport
/// timestamp.
fn by_size_of_the_past(pasts: &[BTreeSet<usize>], write: usize) -> usize {
    pasts[write].len()
}

/// Runs an execution in which, after each step, one replica may discard all but its latest write.
/// `choices` gives the index of that replica for each step. If the index is out of range, nothing
/// is discarded.
fn last_write_wins(
    steps: &[Step],
    choices: &[usize],
    timestamp: Timestamp,
) -> Execution<DottedVersions<usize>> {
    let mut execution = Execution::<DottedVersions<usize>>::new(Actors::Replicas);
    for (step, choice) in steps.iter().zip(choices) {
        execution.step(*step);
        let pasts = &execution.pasts;
        if let Some(replica) = execution.replicas.get_mut(*choice) {
            let order = |left: &usize, right: &usize| {
                timestamp(pasts, *left).cmp(&timestamp(pasts, *right))
            };
            replica.state.retain_latest(order);
        }
    }
    execution
}

#[test]
fn the_latest_write_by_timestamp_can_be_an_older_one_of_its_replica() {
    let replica = ActorId(1);
    let by_timestamp = |left: &(u32, &str), right: &(u32, &str)| left.0.cmp(&right.0);
    let mut versions = DottedVersions::default();
    // The second writer's clock is behind.
    versions.put(&VersionVector::default(), (20, "first"), replica);
    versions.put(&VersionVector::default(), (10, "second"), replica);
    assert_eq!(versions.last(by_timestamp), Some(&(20, "first")));
    let mut chosen = versions.clone();
    chosen.retain_latest(by_timestamp);
    assert_eq!(chosen.values(), [&(20, "first")]);

    let mut merged = versions.clone();
    merged.merge(&chosen);
    assert_eq!(merged, chosen, "the discarded write does not return");
    merged = chosen.clone();
    merged.merge(&versions);
    assert_eq!(merged, chosen);
}

#[test]
fn an_order_that_contradicts_causality_can_leave_no_value() {
    let by_timestamp = |left: &(u32, &str), right: &(u32, &str)| left.0.cmp(&right.0);
    let mut left = DottedVersions::default();
    left.put(&VersionVector::default(), (3, "a"), ActorId(1));
    let mut right = left.clone();
    left.put(&VersionVector::default(), (2, "b"), ActorId(1));
    // The client has read "a", and its clock is behind.
    right.put(&right.context(), (1, "c"), ActorId(2));
    let mut both = left.clone();
    both.merge(&right);
    assert_eq!(both.values(), [&(2, "b"), &(1, "c")]);

    left.retain_latest(by_timestamp);
    assert_eq!(left.values(), [&(3, "a")]);
    both.retain_latest(by_timestamp);
    assert_eq!(both.values(), [&(2, "b")]);
    left.merge(&both);
    assert!(left.is_empty());
}
