//! Replays the cases of `dvvset.erl`, the reference implementation of dotted version vector sets.

use std::collections::BTreeMap;

use bytes::Bytes;
use seedbed_crdt::versioning::{ActorId, DottedVersions, VersionVector};
use serde_json::Value;

use super::read;

type Versions = DottedVersions<Bytes>;

/// Builds a set from the reference's notation, which lists each actor's counter and values, newest
/// first, and then the values without a dot. A value's dot is implied by its position.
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

/// Converts a letter, which the reference uses to name an actor, to an actor ID.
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

/// Runs one step on the named sets. If the step is an expectation, returns the name and the
/// expected set.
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
#[ignore = "needs the published data in SEEDBED_DATA"]
fn published_cases_come_to_the_published_sets() {
    let cases: Value = serde_json::from_str(&read("dvv/dvvset_cases.json")).expect("JSON");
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
