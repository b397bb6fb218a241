//! Tests of comparing version sets and resolving their siblings, using states from random
//! executions.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Actors, Execution, Step, inclusion, steps};
use seedbed_crdt::versioning::{ActorId, Causality, DottedVersions, VersionVector};

type Versions = DottedVersions<usize>;

fn run(steps: &[Step]) -> Execution<Versions> {
    Execution::run(Actors::Replicas, steps).expect("dotted versions are exact")
}

/// The first replica's final set, with additional values that have no dot.
fn sets() -> impl Strategy<Value = Versions> {
    (steps(), prop::collection::vec(0..40_usize, 0..3)).prop_map(|(steps, anonymous)| {
        let mut set = run(&steps).replicas[0].state.clone();
        for value in anonymous {
            set.put_anonymous(&VersionVector::default(), value);
        }
        set
    })
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(512)) })]

    #[test]
    fn sets_are_ordered_by_their_histories(steps in steps()) {
        let replicas = run(&steps).replicas;
        for left in &replicas {
            for right in &replicas {
                let order = inclusion(&left.known, &right.known);
                let (a, b) = (&left.state, &right.state);
                prop_assert_eq!(a.is_before(b), order == Causality::Before);
                prop_assert_eq!(a.is_concurrent(b), order == Causality::Concurrent);
                prop_assert_eq!(a.covers(b), left.known.is_superset(&right.known));
                prop_assert_eq!(a.has_same_dots(b), order == Causality::Equal);
            }
        }
    }

    #[test]
    fn sets_with_the_same_dots_can_have_other_values(set in sets()) {
        let mut extended = set.clone();
        extended.put_anonymous(&VersionVector::default(), usize::MAX);
        prop_assert!(extended.has_same_dots(&set));
        prop_assert_eq!(extended.sibling_count(), set.values().len() + 1);

        let actor = ActorId(0);
        let [mut first, mut second] = [set.clone(), set];
        first.put(&VersionVector::default(), 1, actor);
        second.put(&VersionVector::default(), 2, actor);
        prop_assert!(first.has_same_dots(&second) && first != second);
    }

    #[test]
    fn the_last_value_wins_and_keeps_its_dot(set in sets()) {
        // This order differs from the values' natural order and has ties.
        let rank = |value: &usize| value % 3;
        let order = |left: &usize, right: &usize| rank(left).cmp(&rank(right));
        let winner = set.iter().max_by_key(|(dot, value)| (rank(value), **value, *dot));
        prop_assert_eq!(set.last(order), winner.map(|(_, value)| value));
        let mut chosen = set.clone();
        chosen.retain_latest(order);
        prop_assert_eq!(Vec::from_iter(chosen.iter()), Vec::from_iter(winner));
        prop_assert_eq!(chosen.context(), set.context());
    }

    #[test]
    fn reconciled_values_have_the_same_history_and_no_dot(set in sets()) {
        let sum = |values: &[&usize]| values.iter().copied().sum::<usize>();
        let total = sum(&set.values());
        let mut reconciled = set.clone();
        reconciled.reconcile(sum);
        let expected = (!set.is_empty()).then_some((None, &total));
        prop_assert_eq!(Vec::from_iter(reconciled.iter()), Vec::from_iter(expected));
        prop_assert_eq!(reconciled.context(), set.context());
        let has_dots = set.iter().any(|(dot, _)| dot.is_some());
        prop_assert_eq!(reconciled.has_same_dots(&set), !has_dots);
    }
}
