//! Checks that encodings round-trip and that decoding rejects all other input.

use proptest::prelude::*;
use proptest::sample::Index;
use seedbed_test_size as size;

use super::execution::{Execution, executions};
use super::{A, B, at, bytes};
use seedbed_crdt::crdt::{
    DecodeError, Encode, LastWriterWinsRegister, Map, NESTING_MAX, Update, UpdateError, Value,
};

fn encoded(value: &impl Encode) -> Vec<u8> {
    let mut out = Vec::new();
    value.encode(&mut out);
    out
}

/// Checks that a value decodes from its encoding, but not from a truncated or extended copy. If
/// changing a byte yields another valid value, that value must encode to exactly the changed bytes.
fn check<T: Encode>(value: &T, change: u8) -> Result<(), TestCaseError> {
    let bytes = encoded(value);
    prop_assert_eq!(value.size_bytes(), bytes.len());
    let decoded = T::decode(&bytes);
    prop_assert_eq!(decoded.as_ref(), Ok(value));
    for len in 0..bytes.len() {
        prop_assert!(T::decode(&bytes[..len]).is_err(), "cut to {} bytes", len);
    }
    let longer = [&bytes[..], &[change]].concat();
    prop_assert_eq!(T::decode(&longer), Err(DecodeError::TrailingBytes(1)));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= change;
        check_garbage::<T>(&changed)?;
    }
    Ok(())
}

fn check_garbage<T: Encode>(bytes: &[u8]) -> Result<(), TestCaseError> {
    if let Ok(value) = T::decode(bytes) {
        prop_assert_eq!(encoded(&value), bytes);
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn encodings_round_trip_and_damaged_ones_are_refused_or_other_values(
        (data_type, steps) in executions(),
        delta in any::<Index>(),
        change in 1_u8..,
    ) {
        let execution = Execution::run(data_type, &steps);
        check(&execution.replicas[0].value, change)?;
        if !execution.updates.is_empty() {
            check(&execution.updates[delta.index(execution.updates.len())].delta, change)?;
        }
    }

    #[test]
    fn values_from_damaged_bytes_can_be_used(
        (data_type, steps) in executions(),
        changes in prop::collection::vec((any::<Index>(), any::<u8>()), 1..4),
    ) {
        let mut execution = Execution::run(data_type, &steps);
        let mut bytes = encoded(&execution.replicas[0].value);
        for (at, byte) in changes {
            let at = at.index(bytes.len());
            bytes[at] = byte;
        }
        if let Ok(damaged) = Value::decode(&bytes) {
            damaged.content();
            let value = &mut execution.replicas[1].value;
            if value.merge(&damaged).is_ok() {
                value.content();
                prop_assert!(value.covers(&damaged));
            }
        }
    }

    #[test]
    fn garbage_never_panics(bytes in prop::collection::vec(
        prop_oneof![4 => Just(0), 2 => Just(1), 1 => any::<u8>()],
        0..64,
    )) {
        check_garbage::<Value>(&bytes)?;
        for tag in 0..12 {
            check_garbage::<Value>(&[&[tag], &bytes[..]].concat())?;
        }
    }
}

/// Stored data uses this format, so the format must not change by accident.
#[test]
fn the_bytes_are_as_documented() {
    let mut register = LastWriterWinsRegister::default();
    register.put(at(9), bytes("ab"));
    let mut expected = vec![1, 9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    expected.extend([2, 0, 0, 0, b'a', b'b']);
    assert_eq!(encoded(&register), expected);

    let mut set = seedbed_crdt::crdt::AddWinsSet::default();
    set.add(A, &bytes("x"));
    let delta = set.add(B, &bytes("x"));
    // The version vector is {2:1}, there are no dots beyond it, and dot 1:1 is replaced.
    let mut expected = vec![1, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
    expected.extend([1, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0]);
    // The set has one element, with one dot.
    expected.extend([1, 0, 0, 0, 1, 0, 0, 0, b'x']);
    expected.extend([1, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0]);
    assert_eq!(encoded(&delta), expected);
}

#[test]
fn maps_are_nested_to_a_limit() {
    let nested = |depth: usize| {
        let innermost = Update::Field {
            name: bytes("x"),
            update: Box::new(Update::Increment(1)),
        };
        (1..depth).fold(innermost, |update, _| Update::Field {
            name: bytes("x"),
            update: Box::new(update),
        })
    };
    let mut map = Map::default();
    let deepest = map.apply(A, &nested(NESTING_MAX)).expect("just allowed");
    assert_eq!(Map::decode(&encoded(&deepest)), Ok(deepest));
    let too_deep = map.apply(A, &nested(NESTING_MAX + 1));
    assert_eq!(too_deep, Err(UpdateError::NestedTooDeeply));

    // The input is an empty context followed by nested maps. Each map contains one further map and
    // no counters, registers or sets.
    let mut bytes = vec![0; 12];
    let map = [[0; 12].as_slice(), &[1, 0, 0, 0], &[0; 4]].concat();
    bytes.extend(map.repeat(100_000));
    assert_eq!(Map::decode(&bytes), Err(DecodeError::NestedTooDeeply));
}
