//! Tests of the cost of tombstones, their removal once stable, and the effect of removing them too
//! early.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Execution, REPLICAS, Step, steps};
use super::{A, B, bytes};
use crate::stability::Stability;
use seedbed_crdt::crdt::{
    AddWinsSet, DataType, Encode, Mergeable, RemoveWinsSet, TombstoneSet, Value,
};
use seedbed_crdt::versioning::{ActorId, VersionVector};

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn both_observed_remove_sets_have_the_same_elements(steps in steps(DataType::AddWinsSet)) {
        let mut optimized = Execution::new(DataType::AddWinsSet);
        let mut original = Execution::new(DataType::TombstoneSet);
        for step in &steps {
            optimized.step(step);
            original.step(step);
            for (optimized, original) in optimized.replicas.iter().zip(&original.replicas) {
                prop_assert_eq!(optimized.value.content(), original.value.content());
            }
        }
    }

    #[test]
    fn collecting_what_is_stable_changes_no_element(
        data_type in prop::sample::select(vec![DataType::TombstoneSet, DataType::RemoveWinsSet]),
        steps in steps(DataType::AddWinsSet),
    ) {
        let mut whole = Execution::new(data_type);
        let mut collected = Execution::new(data_type);
        let mut stability: Vec<Stability> = vec![Stability::new(actors()); REPLICAS];
        // Finally, each replica receives every other replica's state twice: first to get the
        // updates, then to learn which replicas have them.
        let rounds = (0..3 * REPLICAS * REPLICAS).map(|round| Step::Send {
            from: round % REPLICAS,
            to: round / REPLICAS % REPLICAS,
        });
        // Only full states are guaranteed to arrive in causal order.
        let steps = steps.into_iter().filter(|step| !matches!(step, Step::Deliver { .. }));
        for step in steps.chain(rounds) {
            whole.step(&step);
            collected.step(&step);
            if let Step::Send { from, to } = step {
                let sent = known(&collected.replicas[from].value);
                stability[to].record(ActorId(from as u32), &sent);
                let value = &mut collected.replicas[to].value;
                let actor = ActorId(to as u32);
                stability[to].record(actor, &known(value));
                value.collect(actor, &stability[to].stable());
            }
            for (whole, collected) in whole.replicas.iter().zip(&collected.replicas) {
                prop_assert_eq!(whole.value.content(), collected.value.content());
            }
        }
        for replica in &collected.replicas {
            prop_assert_eq!(tombstone_count(&replica.value), 0);
        }
    }
}

fn actors() -> impl Iterator<Item = ActorId> {
    (0..REPLICAS as u32).map(ActorId)
}

fn known(value: &Value) -> VersionVector {
    value.known().expect("a type with tombstones").clone()
}

fn tombstone_count(value: &Value) -> usize {
    match value {
        Value::TombstoneSet(set) => set.tombstone_count(),
        Value::RemoveWinsSet(set) => set.tombstone_count(),
        _ => panic!("{value:?} has no tombstones"),
    }
}

#[test]
fn tombstones_cost_as_much_as_elements() {
    let (mut original, mut optimized) = (TombstoneSet::default(), AddWinsSet::default());
    let element = bytes("a session that ends soon");
    for _ in 0..1000 {
        original.add(A, &element);
        original.remove(A, &element);
        optimized.add(A, &element);
        optimized.remove(A, &element);
    }
    assert_eq!(original.iter().count(), 0);
    assert_eq!(original.tombstone_count(), 1000);
    assert!(optimized.elements().is_empty());
    assert_eq!(
        (original.size_bytes(), optimized.size_bytes()),
        (53_028, 28)
    );
}

#[test]
fn anomaly_a_tombstone_that_goes_too_early_brings_the_element_back() {
    let mut left = TombstoneSet::default();
    left.add(A, &bytes("x"));
    let mut right = left.clone();
    left.remove(A, &bytes("x"));
    let mut stability = Stability::new([A, B]);
    stability.record(A, left.known());
    stability.record(B, right.known());

    let mut patient = left.clone();
    patient.collect(&stability.stable());
    patient.merge(&right);
    assert!(!patient.contains(&bytes("x")));

    // This replica collects tombstones based only on its own knowledge.
    let hasty = &mut left;
    hasty.collect(&hasty.known().clone());
    hasty.merge(&right);
    assert!(hasty.contains(&bytes("x")));

    right.merge(&patient);
    stability.record(B, right.known());
    patient.collect(&stability.stable());
    assert_eq!(patient.tombstone_count(), 0);
}

#[test]
fn anomaly_a_remove_that_is_forgotten_too_early_does_not_win() {
    let (mut left, mut right) = (RemoveWinsSet::default(), RemoveWinsSet::default());
    left.remove(A, &bytes("x"));
    right.add(B, &bytes("x"));
    let mut patient = left.clone();
    assert_eq!(patient.collect(A, &VersionVector::default()), None);
    patient.merge(&right);
    assert!(!patient.contains(b"x"));

    let hasty = &mut left;
    hasty.collect(A, &hasty.known().clone()).expect("a remove");
    hasty.merge(&right);
    assert!(hasty.contains(b"x"));
}

#[test]
fn a_remove_stays_until_all_removes_of_the_element_are_stable() {
    let (mut left, mut right) = (RemoveWinsSet::default(), RemoveWinsSet::default());
    left.remove(A, &bytes("x"));
    right.remove(B, &bytes("x"));
    left.merge(&right);
    // Both replicas have seen the second removal, but the add below is concurrent with the first
    // removal.
    right.add(B, &bytes("x"));
    let second = [(B, 1)].into_iter().collect::<VersionVector>();
    assert_eq!(left.collect(A, &second), None);
    left.merge(&right);
    assert!(!left.contains(b"x"));
}

#[test]
fn one_silent_replica_holds_up_stability_until_it_is_removed() {
    let all = |counter| {
        [(A, counter), (B, counter)]
            .into_iter()
            .collect::<VersionVector>()
    };
    let silent = ActorId(3);
    let mut stability = Stability::new([A, B, silent]);
    stability.record(A, &all(5));
    stability.record(B, &all(4));
    assert_eq!(stability.stable(), VersionVector::default());
    stability.remove(silent);
    assert_eq!(stability.stable(), all(4));
}
