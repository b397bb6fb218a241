//! Tests that encodings round-trip and that decoding rejects all other input.

use proptest::prelude::*;
use seedbed_test_size as size;

use super::laws::components;
use seedbed_crdt::ot::{
    CommittedOperation, Component, DecodeError, Revision, TextEdit, TextOperation,
};
use seedbed_crdt::versioning::{ActorId, Dot};

fn encoded(operation: &TextOperation) -> Vec<u8> {
    let mut bytes = Vec::new();
    operation.encode(&mut bytes);
    bytes
}

/// Checks that any input that decodes successfully is exactly the encoding of the decoded
/// operation.
fn check(bytes: &[u8]) -> Result<(), TestCaseError> {
    if let Ok(operation) = TextOperation::decode(bytes) {
        prop_assert_eq!(encoded(&operation), bytes);
    }
    if let Ok(committed) = CommittedOperation::decode(bytes) {
        let mut again = Vec::new();
        committed.encode(&mut again);
        prop_assert_eq!(again, bytes);
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn encodings_round_trip_and_damaged_ones_are_refused_or_other_operations(
        components in components(),
        revision in any::<u64>(),
        change in 1_u8..,
    ) {
        let operation: TextOperation = components.into_iter().collect();
        let bytes = encoded(&operation);
        prop_assert_eq!(operation.size_bytes(), bytes.len());
        prop_assert_eq!(TextOperation::decode(&bytes), Ok(operation.clone()));

        let id = Dot { actor: ActorId(u32::MAX), counter: revision / 3 };
        let revision = Revision(revision);
        let committed = CommittedOperation { revision, id, operation: operation.into() };
        let mut bytes = Vec::new();
        committed.encode(&mut bytes);
        prop_assert_eq!(committed.size_bytes(), bytes.len());
        prop_assert_eq!(CommittedOperation::decode(&bytes), Ok(committed));

        for at in 0..bytes.len() {
            check(&bytes[..at])?;
            let mut changed = bytes.clone();
            changed[at] ^= change;
            check(&changed)?;
        }
    }

    #[test]
    fn garbage_never_panics(bytes in prop::collection::vec(any::<u8>(), 0..32)) {
        check(&bytes)?;
    }
}

/// Pins the encoding, which must not change by accident because stored data uses it.
#[test]
fn the_bytes_are_as_documented() {
    let edit = TextEdit {
        position: 300,
        delete_count: 2,
        insert: "ß".to_owned(),
    };
    let operation = TextOperation::from(edit);
    // 1200 = 9 × 128 + 48
    let bytes = [0x80 | 48, 9, 2 << 2 | 1, 0xc3, 0x9f, 2 << 2 | 2];
    assert_eq!(encoded(&operation), bytes);
}

#[test]
fn each_kind_of_damage_has_its_error() {
    let cases: [(&[u8], DecodeError); 10] = [
        (&[0x80], DecodeError::Truncated),
        // The insertion declares 31 bytes, but only one follows.
        (&[31 << 2 | 1, b'a'], DecodeError::Truncated),
        // The declared length is at least 2³², so accepting it would require a huge amount of
        // memory.
        (
            &[0xff, 0xff, 0xff, 0xff, 0xff, 1],
            DecodeError::InvalidInteger,
        ),
        (&[0xff; 11], DecodeError::InvalidInteger),
        (&[0x82 | 4, 0], DecodeError::InvalidInteger),
        (&[4 | 3], DecodeError::UnknownKind),
        (&[4 | 1, 0xff], DecodeError::InvalidText),
        (&[2], DecodeError::NotNormal),
        (&[4 | 2, 4 | 2], DecodeError::NotNormal),
        (&[4 | 2, 4], DecodeError::NotNormal),
    ];
    for (bytes, error) in cases {
        assert_eq!(TextOperation::decode(bytes), Err(error), "{bytes:?}");
    }
    let longest = [0xfe, 0xff, 0xff, 0xff, 0x3f];
    let operation = TextOperation::decode(&longest).expect("valid");
    assert_eq!(
        operation.components(),
        [Component::Delete(u32::MAX as usize)]
    );
}
