//! The storage of replicas, for those who look at it.

use seedbed_protocols::inspect::{Inspect, StartStatus};
use seedbed_protocols::replication::state;
use seedbed_sim::NodeId;

use super::core::Core;
use super::plan::Plan;
use crate::store::view::{inside, plain_key};
use crate::view::{FactView, StorageView, Window, bytes};

/// How many events of an engine a view tells, the latest.
const EVENTS_MAX: usize = 8;

/// The storage that the window asks for. Nodes without any, such as clients, are left out.
pub(super) fn views(plan: &Plan, core: &Core, window: Window) -> Vec<StorageView> {
    let asked = window.storage.into_iter().flatten();
    asked.filter_map(|id| view(plan, core, id)).collect()
}

fn view(plan: &Plan, core: &Core, node: NodeId) -> Option<StorageView> {
    let replica = plan.scenario.replica(node)?;
    let entry = replica.storage.engine.entry();
    let status = core.cluster.process(node).and_then(Inspect::storage);
    Some(StorageView {
        node,
        name: plan.names[node.index()].clone(),
        engine: entry.name.to_owned(),
        about: entry.about.to_owned(),
        inside: status.map(|status| {
            let mut inside = inside(&status.inspection, key_words);
            inside.facts.push(start(&status.start));
            inside
        }),
        events: core.engine_events.latest(node.index(), EVENTS_MAX),
    })
}

/// How the replica started.
fn start(start: &StartStatus) -> FactView {
    let (records, read) = (start.engine.records, bytes(start.engine.read_bytes));
    let torn = match start.engine.torn_bytes {
        0 => String::new(),
        torn => format!("; a torn write of {} was truncated", bytes(torn)),
    };
    FactView {
        label: "started".to_owned(),
        text: format!(
            "in {}: read {records} records ({read}), replayed {} entries of the replicated log{torn}",
            start.took, start.replayed
        ),
        is_under_way: false,
        rank: 5,
    }
}

/// A user's key; none for what replicas keep for themselves, their position and their clients' sessions.
fn key_words(engine_key: &[u8]) -> Option<String> {
    state::user_key(engine_key).and_then(plain_key)
}
