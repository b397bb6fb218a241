//! Reads `[[partition]]` tables, which assign ranges of keys to replicas.

use seedbed_sim::NodeId;

use super::names::Names;
use super::near::quoted;
use super::reader::{Table, Value};
use super::{KEY_BYTES_MAX, REPLICAS_MAX};

/// A group of replicas with its own leader and log, which serves the keys from `from` up to the
/// start of the next partition. Keys are split by range, as in HBase and CockroachDB. No replica
/// belongs to two partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partition {
    /// The partition's name, which is unique among partitions.
    pub name: String,
    /// The partition's first key. This is empty for the first partition, which starts at the lowest
    /// key.
    pub from: String,
    /// The partition's replicas, of which there is at least one. The first is the initial leader,
    /// or the first to be elected.
    pub replicas: Vec<NodeId>,
}

/// Reads the partitions in key order. If there are none, every replica is responsible for all keys.
pub(super) fn read(root: &Table<'_>, names: &Names) -> Vec<Partition> {
    let mut partitions: Vec<Partition> = Vec::new();
    for table in root.tables("partition", "a partition", REPLICAS_MAX) {
        let name = table.required("name", "a name that no other partition has");
        let name = name.and_then(|value| read_name(&value, &partitions));
        let from = read_from(&table, partitions.last());
        let replicas = table.required("replicas", "the names of its replicas, the leader first");
        let replicas = replicas.and_then(|value| read_replicas(&value, &partitions, names));
        table.finish();
        partitions.push(Partition {
            name: name.unwrap_or_default(),
            from,
            replicas: replicas.unwrap_or_default(),
        });
    }
    // A replica whose name could not be read might belong to any partition.
    let are_all_read = partitions.iter().all(|it| !it.replicas.is_empty());
    if are_all_read && !partitions.is_empty() {
        let is_placed = |id: &NodeId| partitions.iter().any(|it| it.replicas.contains(id));
        let left_out = names.replicas().into_iter().find(|id| !is_placed(id));
        let left_out = left_out.and_then(|id| names.name_of(id));
        if let (Some(name), Some(value)) = (left_out, root.optional("partition")) {
            value.wrong(&format!("leaves {} out", quoted(name)), |problem| {
                problem.expected("each replica in one [[partition]]")
            });
        }
    }
    partitions
}

fn read_name(value: &Value<'_>, before: &[Partition]) -> Option<String> {
    let name = value.name()?;
    if before.iter().any(|partition| partition.name == name) {
        let message = format!("is {}, which another partition has", quoted(name));
        value.wrong(&message, |problem| problem.expected("a unique name"));
        return None;
    }
    Some(name.to_owned())
}

/// Reads a partition's first key, which must sort after that of the previous partition.
fn read_from(table: &Table<'_>, before: Option<&Partition>) -> String {
    let Some(before) = before else {
        if let Some(value) = table.optional("from") {
            value.out_of_place("the first partition always begins at the lowest key");
        }
        return String::new();
    };
    let value = table.required("from", "its first key");
    let Some(from) = value.as_ref().and_then(|value| value.text(KEY_BYTES_MAX)) else {
        return before.from.clone();
    };
    if from <= before.from.as_str()
        && let Some(value) = value
    {
        let message = format!(
            "is {}, which is not after the start of the previous partition",
            quoted(from)
        );
        value.wrong(&message, |problem| {
            problem.expected("partitions in the order of their keys")
        });
    }
    from.to_owned()
}

fn read_replicas(value: &Value<'_>, before: &[Partition], names: &Names) -> Option<Vec<NodeId>> {
    let mut replicas = Vec::new();
    for item in value.items("replicas", REPLICAS_MAX)? {
        let id = names.replica(&item)?;
        let is_placed = before.iter().any(|it| it.replicas.contains(&id)) || replicas.contains(&id);
        if is_placed {
            let name = quoted(item.name().unwrap_or_default());
            item.wrong(
                &format!("names {name}, which is already in a partition"),
                |problem| problem.expected("each replica once"),
            );
            return None;
        }
        replicas.push(id);
    }
    if replicas.is_empty() {
        value.wrong("is empty", |problem| {
            problem.expected("at least one replica, the leader")
        });
        return None;
    }
    Some(replicas)
}
