//! Checks that encodings round-trip exactly and that corrupt encodings are rejected safely.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::execution::{Execution, encoding, orders, steps};
use super::{ActorId, DecodeError, Document, InsertionOrder, Operation};

/// Corrupts an encoding by changing bytes or truncating it.
fn damage(bytes: &[u8], changes: &[(prop::sample::Index, Option<u8>)]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    for (index, value) in changes {
        if bytes.is_empty() {
            break;
        }
        let index = index.index(bytes.len());
        match value {
            Some(value) => bytes[index] = *value,
            None => bytes.truncate(index),
        }
    }
    bytes
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(128)) })]

    #[test]
    fn what_is_encoded_is_decoded(
        order in orders(),
        steps in steps(),
        damages in prop::collection::vec(any::<(prop::sample::Index, Option<u8>)>(), 1..4),
    ) {
        let mut execution = Execution::run(order, &steps);
        for operation in &execution.operations {
            let mut bytes = Vec::new();
            operation.encode(&mut bytes);
            prop_assert_eq!(Operation::decode(&bytes), Ok(operation.clone()));
            let damaged = damage(&bytes, &damages);
            if let Ok(operation) = Operation::decode(&damaged) {
                let mut bytes = Vec::new();
                operation.encode(&mut bytes);
                prop_assert_eq!(bytes, damaged);
                // The operation may be rejected, but applying it must be safe.
                let mut replica = execution.replicas[0].clone();
                let _ = replica.apply(&operation);
            }
        }
        let collected = execution.replicas[0].version();
        execution.synchronize();
        let replica = &mut execution.replicas[0];
        for _ in 0..2 {
            let bytes = encoding(replica);
            let decoded = Document::decode(&bytes).expect("what was encoded");
            prop_assert_eq!(&decoded, &*replica);
            prop_assert_eq!(decoded.text(), replica.text());
            if let Ok(mut document) = Document::decode(&damage(&bytes, &damages)) {
                let end = document.len();
                prop_assert!(document.edit(ActorId(9), end, 0, "still works").is_ok());
            }
            replica.collect(&collected);
        }
    }
}

#[test]
fn a_length_that_the_bytes_do_not_have_allocates_nothing() {
    let mut bytes = encoding(&Document::new(InsertionOrder::Fugue));
    let text_length = bytes.len() - 3;
    bytes[text_length] = 0xff;
    bytes.splice(text_length + 1..text_length + 1, [0xff, 0xff, 0xff, 0x7f]);
    assert_eq!(Document::decode(&bytes), Err(DecodeError::InvalidPacking));
}
