//! Checks that random executions of every type match the model, and that merging gives the least
//! upper bound.

use bytes::Bytes;
use proptest::prelude::*;
use proptest::sample::Index;
use seedbed_test_size as size;

use super::execution::{Execution, REPLICAS, Replica, executions};
use super::{at, model};
use seedbed_crdt::crdt::{DataType, Encode, Origin, Update, Value};
use seedbed_crdt::versioning::ActorId;

fn merged(left: &Value, right: &Value) -> Value {
    let mut merged = left.clone();
    merged.merge(right).expect("the same type");
    merged
}

fn encoded(value: &Value) -> Vec<u8> {
    let mut out = Vec::new();
    value.encode(&mut out);
    out
}

/// Checks that the replica's value matches the model. The check is skipped if the replica has seen
/// an update without all of its causal predecessors, because the update may have replaced more than
/// its delta shows.
fn check(
    data_type: DataType,
    execution: &Execution,
    replica: &Replica,
) -> Result<(), TestCaseError> {
    let Replica { value, known } = replica;
    let has_past = |number: &usize| execution.updates[*number].past.is_subset(known);
    if !known.is_empty() && known.iter().all(has_past) {
        prop_assert_eq!(value.content(), model::content(data_type, execution, known));
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(1024)) })]

    #[test]
    fn replicas_hold_what_the_updates_that_they_know_say((data_type, steps) in executions()) {
        let mut execution = Execution::new(data_type);
        for step in &steps {
            execution.step(step);
            for replica in &execution.replicas {
                check(data_type, &execution, replica)?;
            }
            for pair in [[0, 1], [1, 2], [2, 0]] {
                let [left, right] = pair.map(|replica| &execution.replicas[replica]);
                if left.known == right.known {
                    prop_assert_eq!(&left.value, &right.value);
                    prop_assert_eq!(encoded(&left.value), encoded(&right.value));
                }
            }
        }
    }

    #[test]
    fn deltas_in_any_order_add_up_to_the_whole_state(
        (data_type, steps) in executions(),
        order in prop::collection::vec(any::<Index>(), 30),
    ) {
        let mut execution = Execution::run(data_type, &steps);
        let whole = execution.replicas.iter().map(|replica| replica.value.clone());
        let whole = whole.reduce(|left, right| merged(&left, &right)).expect("three replicas");
        let mut deltas: Vec<usize> = (0..execution.updates.len()).collect();
        let mut joined = Value::new(data_type);
        for index in order {
            if !deltas.is_empty() {
                let delta = deltas.swap_remove(index.index(deltas.len()));
                joined = merged(&joined, &execution.updates[delta].delta);
                (0..REPLICAS).for_each(|replica| execution.deliver(delta, replica));
            }
        }
        prop_assert_eq!(&joined, &whole);
        for replica in &execution.replicas {
            prop_assert_eq!(&replica.value, &whole);
            prop_assert_eq!(encoded(&replica.value), encoded(&whole));
            check(data_type, &execution, replica)?;
        }
    }

    /// In a large set, small deltas are merged by a different code path from full states.
    #[test]
    fn large_sets_merge_deltas_like_whole_states(
        data_type in prop::sample::select(vec![DataType::AddWinsSet, DataType::RemoveWinsSet]),
        updates in prop::collection::vec((any::<bool>(), any::<bool>(), 0..60_u8), 0..20),
        order in prop::collection::vec(any::<Index>(), 20),
    ) {
        let update = |value: &mut Value, replica, is_add, element: u8| {
            let element = Bytes::copy_from_slice(&[element]);
            let update = if is_add { Update::Add(element) } else { Update::Remove(element) };
            let origin = Origin { actor: ActorId(replica), time: at(0) };
            value.update(origin, &update).expect("a set")
        };
        let mut left = Value::new(data_type);
        for element in 0..40 {
            update(&mut left, 0, true, element);
        }
        let mut right = left.clone();
        let mut deltas = Vec::new();
        for (is_left, is_add, element) in updates {
            if is_left {
                deltas.push(update(&mut left, 0, is_add, element));
            } else {
                update(&mut right, 1, is_add, element);
            }
        }
        let expected = merged(&right, &left);
        for index in order {
            if !deltas.is_empty() {
                let delta = deltas.swap_remove(index.index(deltas.len()));
                right = merged(&right, &delta);
            }
        }
        prop_assert_eq!(right, expected);
    }

    #[test]
    fn merging_gives_the_least_upper_bound(
        (data_type, steps) in executions(),
        chosen in prop::array::uniform3(any::<Index>()),
    ) {
        let execution = Execution::run(data_type, &steps);
        let states = execution.replicas.iter().map(|replica| &replica.value);
        let deltas = execution.updates.iter().map(|applied| &applied.delta);
        let values: Vec<&Value> = states.chain(deltas).collect();
        let [a, b, c] = chosen.map(|index| values[index.index(values.len())]);
        let ab = merged(a, b);
        prop_assert_eq!(&merged(a, a), a);
        prop_assert_eq!(&ab, &merged(b, a));
        prop_assert_eq!(merged(&ab, c), merged(a, &merged(b, c)));
        prop_assert!(ab.covers(a) && ab.covers(b));
        prop_assert_eq!(a.covers(b), ab == *a);
        prop_assert_eq!(c.covers(&ab), c.covers(a) && c.covers(b));
    }
}
