//! Cases of the reference implementation, `dvvset.erl`: those in `dvvset_cases.json` step by step,
//! and the results that its tests expect of comparisons and choices. `NOTICE.md` has the source and
//! the licence.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::Value;

use crate::versioning::{ActorId, DottedVersions, VersionVector};

type Versions = DottedVersions<Bytes>;

/// A set as the reference writes it: for each actor its counter and its values, newest first, then
/// the values without a dot. The dots of the values follow from their positions.
fn versions(entries: &[(ActorId, u64, Vec<Bytes>)], anonymous: &[Bytes]) -> Versions {
    let count = |count: usize| (count as u32).to_le_bytes();
    let mut bytes = count(entries.len()).to_vec();
    for (actor, counter, values) in entries {
        bytes.extend(actor.0.to_le_bytes());
        bytes.extend(counter.to_le_bytes());
        bytes.extend(count(values.len()));
        for (value, index) in values.iter().zip(0..) {
            bytes.extend((counter - index).to_le_bytes());
            bytes.extend(count(value.len()));
            bytes.extend(value);
        }
    }
    let mut anonymous = anonymous.to_vec();
    anonymous.sort();
    bytes.extend(count(anonymous.len()));
    for value in anonymous {
        bytes.extend(count(value.len()));
        bytes.extend(value);
    }
    Versions::decode(&bytes).expect("a valid set")
}

/// A set in which each value is one number.
fn numbers(entries: &[(char, u64, &[u8])], anonymous: &[u8]) -> Versions {
    let bytes = |numbers: &[u8]| {
        numbers
            .iter()
            .map(|number| Bytes::copy_from_slice(&[*number]))
            .collect::<Vec<_>>()
    };
    let entries: Vec<_> = entries
        .iter()
        .map(|(id, counter, values)| (actor(*id), *counter, bytes(values)))
        .collect();
    versions(&entries, &bytes(anonymous))
}

/// The reference names its actors by letters.
fn actor(id: char) -> ActorId {
    ActorId(u32::from(id))
}

fn actor_of(id: &Value) -> ActorId {
    let id = id.as_str().expect("a name");
    actor(id.chars().next().expect("a letter"))
}

fn value_of(value: &Value) -> Bytes {
    Bytes::from(value.as_str().expect("a value").to_owned())
}

fn values_of(values: &Value) -> Vec<Bytes> {
    values
        .as_array()
        .expect("values")
        .iter()
        .map(value_of)
        .collect()
}

fn versions_of(clock: &Value) -> Versions {
    let entries = clock["entries"].as_array().expect("entries").iter();
    let entry = |entry: &Value| {
        let counter = entry[1].as_u64().expect("a counter");
        (actor_of(&entry[0]), counter, values_of(&entry[2]))
    };
    versions(
        &entries.map(entry).collect::<Vec<_>>(),
        &values_of(&clock["anon"]),
    )
}

/// Runs one step on the sets that have names, and returns the name and the set that it expects, if
/// it expects one.
fn replay(step: &Value, sets: &mut BTreeMap<String, Versions>) -> Option<(String, Versions)> {
    let name = |field: &str| step[field].as_str().map(str::to_owned);
    if let Some(expected) = name("expect") {
        return Some((expected, versions_of(&step["clock"])));
    }
    let result = match step["op"].as_str() {
        Some("put") => {
            let mut set = name("on").map(|on| sets[&on].clone()).unwrap_or_default();
            let context = step["ctx"].as_object().expect("a context").iter();
            let entry = |(id, counter): (&String, &Value)| {
                (
                    actor_of(&Value::from(id.as_str())),
                    counter.as_u64().expect("a counter"),
                )
            };
            let context: VersionVector = context.map(entry).collect();
            set.put(&context, value_of(&step["value"]), actor_of(&step["id"]));
            set
        }
        Some("sync") => {
            let (left, right) = (&sets[&name("a").expect("a")], &sets[&name("b").expect("b")]);
            let mut merged = left.clone();
            merged.merge(right);
            let mut reversed = right.clone();
            reversed.merge(left);
            assert_eq!(merged, reversed);
            merged
        }
        Some("lit") => versions_of(&step["clock"]),
        other => panic!("unknown operation {other:?}"),
    };
    sets.insert(name("let").expect("a name for the result"), result);
    None
}

#[test]
fn published_cases_come_to_the_published_sets() {
    let cases: Value = serde_json::from_str(include_str!("dvvset_cases.json")).expect("JSON");
    let mut expectations = 0;
    for case in cases.as_array().expect("cases") {
        let mut sets = BTreeMap::new();
        for step in case["steps"].as_array().expect("steps") {
            if let Some((name, expected)) = replay(step, &mut sets) {
                assert_eq!(sets[&name], expected, "{name} in {}", case["name"]);
                expectations += 1;
            }
        }
    }
    assert_eq!(expectations, 9);
}

#[test]
fn sets_are_ordered_by_their_histories() {
    let put = |context: &Versions, on: &Versions, id: char| {
        let mut set = on.clone();
        set.put(&context.context(), Bytes::new(), actor(id));
        set
    };
    let empty = Versions::default();
    let a = put(&empty, &empty, 'a');
    let b = put(&a, &empty, 'a');
    let b2 = put(&a, &empty, 'b');
    let b3 = put(&a, &empty, 'z');
    let c = put(&b, &a, 'c');
    let d = put(&c, &b2, 'd');
    for (older, newer) in [(&a, &b), (&a, &c), (&b, &c), (&b, &d), (&b2, &d), (&a, &d)] {
        assert!(older.is_before(newer));
        assert!(newer.covers(older) && !older.covers(newer));
    }
    for (left, right) in [(&b2, &c), (&b, &b2), (&b3, &d)] {
        assert!(left.is_concurrent(right) && right.is_concurrent(left));
    }
    for set in [&a, &c] {
        assert!(set.covers(set) && !set.is_before(set) && !set.is_concurrent(set));
    }
}

#[test]
fn sets_with_the_same_dots_can_have_other_values() {
    let a = numbers(&[('a', 4, &[5, 0]), ('c', 1, &[3])], &[0]);
    let b = numbers(&[('a', 4, &[55, 0]), ('c', 1, &[3])], &[]);
    let c = numbers(&[('a', 4, &[5, 0])], &[6, 1]);
    assert!(a.has_same_dots(&b) && b.has_same_dots(&a));
    assert!(!a.has_same_dots(&c) && !b.has_same_dots(&c));
    assert_eq!([&a, &b, &c].map(Versions::sibling_count), [4, 3, 4]);
}

#[test]
fn the_last_value_wins_where_it_stands() {
    let x = numbers(&[('a', 4, &[5, 2]), ('b', 1, &[]), ('c', 1, &[3])], &[]);
    let y = numbers(
        &[('a', 4, &[5, 2]), ('b', 1, &[]), ('c', 1, &[3])],
        &[10, 0],
    );
    let z = numbers(&[('a', 4, &[5, 2]), ('b', 1, &[1])], &[3]);
    let expected = [
        (
            x,
            5,
            numbers(&[('a', 4, &[5]), ('b', 1, &[]), ('c', 1, &[])], &[]),
        ),
        (
            y,
            10,
            numbers(&[('a', 4, &[]), ('b', 1, &[]), ('c', 1, &[])], &[10]),
        ),
        (z, 5, numbers(&[('a', 4, &[5]), ('b', 1, &[])], &[])),
    ];
    for (mut set, last, chosen) in expected {
        assert_eq!(set.last(Bytes::cmp), Some(&Bytes::copy_from_slice(&[last])));
        set.retain_latest(Bytes::cmp);
        assert_eq!(set, chosen);
    }
}

#[test]
fn reconciled_values_have_the_same_history_and_no_dot() {
    let sum =
        |values: &[&Bytes]| Bytes::copy_from_slice(&[values.iter().map(|value| value[0]).sum()]);
    let smallest = |values: &[&Bytes]| {
        values
            .iter()
            .min()
            .map(|value| (*value).clone())
            .unwrap_or_default()
    };
    let x = numbers(&[('a', 4, &[5, 2]), ('b', 1, &[]), ('c', 1, &[3])], &[]);
    let y = numbers(
        &[('a', 4, &[5, 2]), ('b', 1, &[]), ('c', 1, &[3])],
        &[10, 0],
    );
    for (set, expected_sum, expected_smallest) in [(x, 10, 2), (y, 20, 0)] {
        let reconciled =
            |value: u8| numbers(&[('a', 4, &[]), ('b', 1, &[]), ('c', 1, &[])], &[value]);
        let mut summed = set.clone();
        summed.reconcile(sum);
        assert_eq!(summed, reconciled(expected_sum));
        let mut reduced = set;
        reduced.reconcile(smallest);
        assert_eq!(reduced, reconciled(expected_smallest));
    }
    let mut empty = Versions::default();
    empty.reconcile(sum);
    assert_eq!(empty, Versions::default());
}
