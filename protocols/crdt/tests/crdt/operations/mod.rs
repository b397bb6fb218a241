//! Checks that operation-based replication gives the same values as state-based replication,
//! provided that operations are delivered exactly once and in causal order.

mod broadcast;
mod types;

use proptest::prelude::*;
use proptest::sample::Index;
use seedbed_test_size as size;

use self::broadcast::{CausalBroadcast, Operation};
use self::types::{OperationCounter, OperationSet, SetOperation};
use super::{A, B, bytes};
use seedbed_crdt::crdt::{AddWinsSet, Mergeable};
use seedbed_crdt::versioning::ActorId;

/// A replica that receives operations, paired with a state-based replica for comparison.
#[derive(Clone, Default)]
struct Replica {
    broadcast: CausalBroadcast<SetOperation>,
    set: OperationSet,
    twin: AddWinsSet,
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn operations_give_the_same_elements_as_states(
        steps in prop::collection::vec((0..3_usize, 0..3_usize, any::<bool>(), any::<Index>()), 1..30),
        order in prop::collection::vec(any::<Index>(), 60),
    ) {
        let mut replicas = vec![Replica::default(); 3];
        let mut sent: Vec<Operation<SetOperation>> = Vec::new();
        let mut deltas = Vec::new();
        for (replica, element, is_add, received) in steps {
            let Replica { broadcast, set, twin } = &mut replicas[replica];
            let (actor, element) = (ActorId(replica as u32), bytes(["a", "b", "c"][element]));
            let payload = if is_add { set.add(&element) } else { set.remove(&element) };
            let operation = broadcast.send(actor, payload);
            set.apply(&operation);
            deltas.push(if is_add { twin.add(actor, &element) } else { twin.remove(actor, &element) });
            sent.push(operation);
            // Deliver an arbitrary operation, which may be a duplicate or may have to be applied
            // later.
            let operation = received.get(&sent).clone();
            receive(&mut replicas[(replica + 1) % 3], operation, &sent, &deltas);
        }
        let duplicates = order.iter().map(|index| index.get(&sent).clone());
        let all: Vec<Operation<SetOperation>> = duplicates.chain(sent.iter().rev().cloned()).collect();
        for replica in &mut replicas {
            for operation in &all {
                receive(replica, operation.clone(), &sent, &deltas);
            }
            prop_assert_eq!(replica.broadcast.waiting_count(), 0);
        }
        prop_assert_eq!(&replicas[0].set, &replicas[1].set);
        prop_assert_eq!(&replicas[1].set, &replicas[2].set);
        for Replica { set, twin, .. } in &replicas {
            prop_assert!(set.iter().eq(twin.elements().names()));
        }
    }
}

/// Applies every operation that is ready, and merges the corresponding deltas into the paired
/// state-based replica.
fn receive(
    replica: &mut Replica,
    operation: Operation<SetOperation>,
    sent: &[Operation<SetOperation>],
    deltas: &[AddWinsSet],
) {
    for operation in replica.broadcast.receive(operation) {
        replica.set.apply(&operation);
        let number = sent.iter().position(|it| it.dot == operation.dot);
        replica.twin.merge(&deltas[number.expect("it was sent")]);
        assert!(replica.set.iter().eq(replica.twin.elements().names()));
    }
}

#[test]
fn anomaly_an_operation_that_comes_twice_counts_twice() {
    let mut broadcast = CausalBroadcast::default();
    let increment = broadcast.send(A, 1);
    let mut counter = OperationCounter::default();
    counter.apply(&increment);
    counter.apply(&increment);
    assert_eq!(counter.value(), 2);

    let mut receiver = CausalBroadcast::default();
    assert_eq!(receiver.receive(increment.clone()).len(), 1);
    assert_eq!(receiver.receive(increment).len(), 0);
}

#[test]
fn anomaly_a_remove_that_overtakes_its_add_is_without_effect() {
    let (mut left, mut right) = (CausalBroadcast::default(), CausalBroadcast::default());
    let mut set = OperationSet::default();
    let add = left.send(A, set.add(&bytes("x")));
    set.apply(&add);
    right.receive(add.clone());
    let remove = right.send(B, set.remove(&bytes("x")));
    set.apply(&remove);
    assert_eq!(set, OperationSet::default());

    let mut reordered = OperationSet::default();
    reordered.apply(&remove);
    reordered.apply(&add);
    assert!(reordered.contains(b"x"));

    let mut third = CausalBroadcast::default();
    assert_eq!(third.receive(remove.clone()), []);
    assert_eq!(third.waiting_count(), 1);
    assert_eq!(third.receive(add.clone()), [add, remove]);
    assert_eq!(third.applied(), right.applied());
}
