//! Compares version vectors with the sets of writes that they represent.

mod rng;

use std::collections::BTreeSet;

use exercise::{Causality, Version, VersionVector, receive};
use rng::Rng;

const REPLICAS: [char; 3] = ['A', 'B', 'C'];

/// A set of writes, each identified by its replica and its sequence number on that replica.
type Writes = BTreeSet<(char, u64)>;

fn writes(vector: &VersionVector) -> Writes {
    vector
        .0
        .iter()
        .flat_map(|(&replica, &count)| (1..=count).map(move |number| (replica, number)))
        .collect()
}

fn random_vector(rng: &mut Rng) -> VersionVector {
    let counts = REPLICAS.map(|replica| (replica, rng.below(4) as u64));
    VersionVector(counts.into_iter().filter(|(_, count)| *count > 0).collect())
}

fn show(vector: &VersionVector) -> String {
    format!("{:?}", vector.0).replace('\'', "")
}

#[test]
fn compare_detects_concurrent_writes() {
    let mut rng = Rng::new(1);
    for _ in 0..2000 {
        let (left, right) = (random_vector(&mut rng), random_vector(&mut rng));
        let only_in = |one, other| {
            writes(one)
                .difference(&writes(other))
                .next()
                .map(|(replica, number)| format!("write {number} of {replica}"))
        };
        let (expected, reason) = match (only_in(&left, &right), only_in(&right, &left)) {
            (None, None) => (
                Causality::Equal,
                "Both have seen the same writes".to_owned(),
            ),
            (Some(write), None) => (
                Causality::After,
                format!("The first has seen all that the second has, and also {write}"),
            ),
            (None, Some(write)) => (
                Causality::Before,
                format!("The second has seen all that the first has, and also {write}"),
            ),
            (Some(first), Some(second)) => (
                Causality::Concurrent,
                format!("Only the first has seen {first}, and only the second has seen {second}"),
            ),
        };
        let reminder = if left.0.keys().eq(right.0.keys()) {
            ""
        } else {
            " A replica that is missing from either vector counts as 0 there."
        };
        let found = left.compare(&right);
        assert!(
            found == expected,
            "Comparing {} with {} gives {found:?} instead of {expected:?}. {reason}.{reminder}",
            show(&left),
            show(&right)
        );
    }
}

#[test]
fn increment_adds_one_write() {
    let mut rng = Rng::new(2);
    for _ in 0..200 {
        let (before, replica) = (random_vector(&mut rng), REPLICAS[rng.below(3)]);
        let mut expected = writes(&before);
        expected.insert((replica, before.get(replica) + 1));
        let mut after = before.clone();
        after.increment(replica);
        assert!(
            writes(&after) == expected,
            "A write at {replica} turns {} into {}. It must add 1 to that replica's count and change no other.",
            show(&before),
            show(&after)
        );
    }
}

#[test]
fn merge_covers_both_vectors_and_no_more() {
    let mut rng = Rng::new(3);
    for _ in 0..1000 {
        let (left, right) = (random_vector(&mut rng), random_vector(&mut rng));
        let mut merged = left.clone();
        merged.merge(&right);
        let story = format!(
            "Merging {} and {} gives {}",
            show(&left),
            show(&right),
            show(&merged)
        );
        let expected = &writes(&left) | &writes(&right);
        if let Some((replica, number)) = writes(&merged).difference(&expected).next() {
            panic!(
                "{story}. This claims write {number} of {replica}, which neither vector has seen. \
                    When that write arrives, it will be discarded as old."
            );
        }
        if let Some((replica, number)) = expected.difference(&writes(&merged)).next() {
            panic!(
                "{story}. This forgets write {number} of {replica}, which will come back as a false conflict."
            );
        }
    }
}

#[test]
fn receive_keeps_the_versions_that_nothing_replaces() {
    let mut rng = Rng::new(4);
    // Short histories come first, so that a failure is easy to follow.
    for case in 0..1800 {
        let arrivals: Vec<_> = (0..=case / 300)
            .map(|_| random_vector(&mut rng))
            .filter(|vector| !vector.0.is_empty())
            .collect();
        let mut siblings = Vec::new();
        for vector in &arrivals {
            receive(
                &mut siblings,
                Version {
                    value: show(vector),
                    vector: vector.clone(),
                },
            );
        }
        let order = arrivals.iter().map(show).collect::<Vec<_>>().join("\n  ");
        let story = format!("These versions arrive, in this order:\n  {order}\n");
        let seen: Vec<_> = arrivals.iter().map(writes).collect();
        for (vector, own) in arrivals.iter().zip(&seen) {
            let name = show(vector);
            let copies = siblings
                .iter()
                .filter(|sibling| sibling.value == name)
                .count();
            match (
                seen.iter()
                    .position(|other| other != own && other.is_superset(own)),
                copies,
            ) {
                (None, 1) | (Some(_), 0) => {}
                (None, 0) => panic!(
                    "{story}You drop {name}, although no other version has seen it. A write is lost."
                ),
                (None, _) => {
                    panic!("{story}You keep {name} more than once. A duplicate is not a conflict.")
                }
                (Some(later), _) => panic!(
                    "{story}You keep {name}, although {} replaces it.",
                    show(&arrivals[later])
                ),
            }
        }
    }
}
