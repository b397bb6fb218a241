//! What replicas hold in the end, as histories and checkers speak of it.

use std::sync::Arc;

use bytes::Bytes;
use seedbed_protocols::kv::Content;
use seedbed_sim::NodeId;

use super::lifecycle::{Ending, Lifecycle};
use super::plan::Plan;
use crate::checkers::{FinalState, KeyRange};
use crate::file::model::{Partition, Scenario};
use crate::history::Value;

/// What bytes that a replica holds say. Several values that stand side by side, and the elements of a set, are a list.
pub(super) fn value(bytes: &Bytes) -> Value {
    let text = |bytes: &Bytes| Value::from(&*String::from_utf8_lossy(bytes));
    match Content::from_bytes(bytes) {
        Content::Value(value) => text(&value),
        Content::Number(number) => Value::Int(number),
        Content::Siblings(all) | Content::Elements(all) => {
            Value::List(all.iter().map(text).collect())
        }
    }
}

/// What the replicas hold; `contents` reads one. It means something only where the run has come to rest.
pub(super) fn final_state(
    plan: &Plan,
    lifecycle: &Lifecycle,
    mut contents: impl FnMut(NodeId) -> Option<Vec<(Bytes, Bytes)>>,
) -> FinalState {
    let scenario = &plan.scenario;
    let mut state = FinalState {
        unsettled: match lifecycle.ending() {
            Some(Ending::Settled) => None,
            Some(ending) => Some(ending.to_string()),
            None => Some("the run is not over".to_owned()),
        },
        replicas: Vec::new(),
        probes: None,
    };
    if state.unsettled.is_some() {
        return state;
    }
    for id in scenario.node_ids().take(scenario.replicas.len()) {
        let name = &plan.names[id.index()];
        let Some(rows) = contents(id) else {
            state.unsettled = Some(format!("the contents of {name} can't be read"));
            return state;
        };
        state.add(name, keys_of(scenario, id), &rows, value);
    }
    if let Some(replicas_of) = scenario.cluster.protocol.family().placement(scenario) {
        let name = |id: &NodeId| &*plan.names[id.index()];
        let used = lifecycle.history.operations().map(|it| Arc::clone(&it.key));
        state.place(used, |key| replicas_of(key).iter().map(name).collect());
    }
    state
}

/// The keys that a replica is there for, as far as the scenario's partitions say.
pub(super) fn keys_of(scenario: &Scenario, replica: NodeId) -> KeyRange {
    let partitions = &scenario.cluster.partitions;
    let own = partitions
        .iter()
        .position(|it| it.replicas.contains(&replica));
    let Some(own) = own else {
        return KeyRange::default();
    };
    let from = |partition: &Partition| Arc::from(partition.from.as_str());
    KeyRange {
        from: from(&partitions[own]),
        to: partitions.get(own + 1).map(from),
    }
}
