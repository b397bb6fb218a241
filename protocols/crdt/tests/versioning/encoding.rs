//! Checks that encodings round-trip and that decoding rejects all other input.

use std::fmt::Debug;

use bytes::Bytes;
use proptest::prelude::*;
use seedbed_sim::stable_hash;
use seedbed_test_size as size;

use seedbed_crdt::versioning::{
    ActorId, DecodeError, DottedVersions, EncodedVersions, SharedVectorVersions, UpdateTimes,
    VectorVersions, VersionVector,
};

/// A type that has a binary encoding.
trait Encoding: Sized + PartialEq + Debug {
    fn encoded(&self) -> Vec<u8>;
    fn decoded(bytes: &[u8]) -> Result<Self, DecodeError>;
}

macro_rules! encodings {
    ($($encoding:ty),*) => {
        $(impl Encoding for $encoding {
            fn encoded(&self) -> Vec<u8> {
                let mut out = Vec::new();
                self.encode(&mut out);
                out
            }
            fn decoded(bytes: &[u8]) -> Result<Self, DecodeError> {
                Self::decode(bytes)
            }
        })*
    };
}

encodings!(
    VersionVector,
    UpdateTimes,
    DottedVersions<Bytes>,
    VectorVersions<Bytes>,
    SharedVectorVersions<Bytes>
);

/// Checks that a value decodes from its encoding, but not from a truncated or extended copy. If
/// changing a byte yields another valid value, that value must encode to exactly the changed bytes.
fn check<T: Encoding>(value: &T, change: u8) -> Result<(), TestCaseError> {
    let bytes = value.encoded();
    let decoded = T::decoded(&bytes);
    prop_assert_eq!(decoded.as_ref(), Ok(value));
    for len in 0..bytes.len() {
        prop_assert!(T::decoded(&bytes[..len]).is_err(), "cut to {} bytes", len);
    }
    let longer = [&bytes[..], &[change]].concat();
    prop_assert_eq!(T::decoded(&longer), Err(DecodeError::TrailingBytes(1)));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= change;
        check_garbage::<T>(&changed)?;
    }
    Ok(())
}

fn check_garbage<T: Encoding>(bytes: &[u8]) -> Result<(), TestCaseError> {
    if let Ok(value) = T::decoded(bytes) {
        prop_assert_eq!(value.encoded(), bytes);
    }
    Ok(())
}

/// Checks that reading the encoded sets in place gives the same results as using the decoded sets.
fn check_in_place(
    one: &DottedVersions<Bytes>,
    other: &DottedVersions<Bytes>,
) -> Result<(), TestCaseError> {
    let (one_bytes, other_bytes) = (one.encoded(), other.encoded());
    let in_place = EncodedVersions::new(&one_bytes).expect("it was encoded");
    let other_in_place = EncodedVersions::new(&other_bytes).expect("it was encoded");
    prop_assert_eq!(stable_hash(&in_place), stable_hash(one));
    prop_assert_eq!(in_place.context(), one.context());
    prop_assert!(in_place.values().eq(one.values()));
    prop_assert_eq!(in_place.covers(other_in_place), one.covers(other));
    prop_assert_eq!(other_in_place.covers(in_place), other.covers(one));
    Ok(())
}

/// A write by an actor, which may or may not use the stored versions as its context.
#[derive(Clone, Debug)]
struct Write {
    actor: Option<ActorId>,
    has_read: bool,
    value: Bytes,
}

fn writes() -> impl Strategy<Value = Vec<Write>> {
    let value = prop::collection::vec(any::<u8>(), 0..4).prop_map(Bytes::from);
    let actor = prop::option::weighted(0.8, (0..3_u32).prop_map(ActorId));
    let write = (actor, prop::bool::weighted(0.3), value);
    let write = write.prop_map(|(actor, has_read, value)| Write {
        actor,
        has_read,
        value,
    });
    prop::collection::vec(write, 0..8)
}

/// Generates random bytes that are mostly small numbers, so that counts and lengths are often
/// plausible.
fn garbage() -> impl Strategy<Value = Vec<u8>> {
    prop::collection::vec(
        prop_oneof![4 => Just(0), 2 => Just(1), 1 => any::<u8>()],
        0..64,
    )
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(size::cases(256)) })]

    #[test]
    fn encodings_round_trip_and_damaged_ones_are_refused_or_other_values(
        writes in writes(),
        change in 1_u8..,
    ) {
        let mut dotted = DottedVersions::default();
        let mut replica = DottedVersions::default();
        let mut vectors = VectorVersions::default();
        let mut shared = SharedVectorVersions::default();
        let none = VersionVector::default();
        for Write { actor, has_read, value } in writes {
            let context = if has_read { dotted.context() } else { none.clone() };
            check_in_place(&dotted, &replica)?;
            // The other replica lags behind by a few writes.
            if !has_read {
                replica.merge(&dotted);
            }
            let Some(actor) = actor else {
                dotted.put_anonymous(&context, value);
                continue;
            };
            dotted.put(&context, value.clone(), actor);
            vectors.put(&context, value.clone(), actor);
            shared.put(&context, value, actor);
        }
        prop_assert_eq!(dotted.size_bytes(), dotted.encoded().len());
        prop_assert_eq!(dotted.context().size_bytes(), dotted.context().encoded().len());
        check(&dotted.context(), change)?;
        check(&dotted, change)?;
        check(&vectors, change)?;
        check(&shared, change)?;
        dotted.retain_latest(Bytes::cmp);
        check(&dotted, change)?;
    }

    #[test]
    fn garbage_never_panics(bytes in garbage()) {
        check_garbage::<VersionVector>(&bytes)?;
        check_garbage::<UpdateTimes>(&bytes)?;
        check_garbage::<DottedVersions<Bytes>>(&bytes)?;
        check_garbage::<VectorVersions<Bytes>>(&bytes)?;
        check_garbage::<SharedVectorVersions<Bytes>>(&bytes)?;
    }
}

/// Stored data uses this format, so the format must not change by accident.
#[test]
fn the_bytes_are_as_documented() {
    let mut versions = DottedVersions::default();
    versions.put(&VersionVector::default(), Bytes::from("old"), ActorId(7));
    versions.put(&versions.context(), Bytes::from("ab"), ActorId(7));
    versions.put_anonymous(&VersionVector::default(), Bytes::from("c"));
    let mut expected = vec![1, 0, 0, 0];
    expected.extend([7, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0]);
    expected.extend([2, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, b'a', b'b']);
    expected.extend([1, 0, 0, 0, 1, 0, 0, 0, b'c']);
    assert_eq!(versions.encoded(), expected);
    let context = [1, 0, 0, 0, 7, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0];
    assert_eq!(versions.context().encoded(), context);
}

#[test]
fn each_kind_of_damage_has_its_error() {
    type Dotted = DottedVersions<Bytes>;
    let entry = |actor: u8, counter: u8| [actor, 0, 0, 0, counter, 0, 0, 0, 0, 0, 0, 0];
    let vector =
        |entries: &[[u8; 12]]| [&[entries.len() as u8, 0, 0, 0], &entries.concat()[..]].concat();
    // A count that would need 48 GB is rejected before anything is allocated.
    let too_many = DecodeError::Truncated {
        needed: 12 * u64::from(u32::MAX),
        left: 0,
    };
    assert_eq!(VersionVector::decode(&[0xff; 4]), Err(too_many));
    for actor in [1, 2] {
        let unsorted = vector(&[entry(2, 1), entry(actor, 1)]);
        let error = DecodeError::ActorOutOfOrder(ActorId(actor.into()));
        assert_eq!(VersionVector::decode(&unsorted), Err(error));
    }
    let zero = DecodeError::ZeroCounter(ActorId(3));
    assert_eq!(VersionVector::decode(&vector(&[entry(3, 0)])), Err(zero));

    // This encodes a single entry whose values have the given counters.
    let dotted = |counters: &[u8]| {
        let mut bytes = vector(&[entry(4, 5)]);
        bytes.extend([counters.len() as u8, 0, 0, 0]);
        for counter in counters {
            bytes.extend([*counter, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        }
        bytes.extend([0; 4]);
        bytes
    };
    assert!(Dotted::decode(&dotted(&[5, 3])).is_ok());
    for counters in [&[6][..], &[5, 5], &[3, 5], &[5, 0]] {
        let counter = u64::from(counters[counters.len() - 1]);
        let actor = ActorId(4);
        let error = DecodeError::CounterOutOfOrder { actor, counter };
        assert_eq!(Dotted::decode(&dotted(counters)), Err(error));
    }
    let without_dots = [0, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, b'b', 1, 0, 0, 0, b'a'];
    assert_eq!(
        Dotted::decode(&without_dots),
        Err(DecodeError::ValueOutOfOrder)
    );
}
