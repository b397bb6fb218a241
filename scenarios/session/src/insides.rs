//! Builds the views of the replicas' storage.

use seedbed_base::inspect::{Inspect, StartStatus};
use seedbed_base::replication::state;
use seedbed_sim::NodeId;
use seedbed_store::store::view::{inside, plain_key};
use seedbed_text::text;
use seedbed_view::view::{
    FactKind, FactView, MainPicture, ProtocolSection, SectionKind, StorageView, Window, bytes,
};

use super::core::Core;
use super::plan::Plan;
use super::read_path::ReadPath;

/// The maximum number of recent engine events that a view shows.
const EVENTS_MAX: usize = 8;
/// The maximum number of engines in a section.
const ENGINES_MAX: usize = 4;

/// Returns the storage views that the window requests. Nodes without storage, such as clients, are
/// omitted.
pub(super) fn views(plan: &Plan, core: &Core, window: Window) -> Vec<StorageView> {
    let asked = window.storage.into_iter().flatten();
    asked.filter_map(|id| view(plan, core, id, None)).collect()
}

/// Returns the engines of the replicas that a scenario is about, if its main picture is storage.
pub(super) fn section(plan: &Plan, core: &Core, key: Option<&str>) -> Option<ProtocolSection> {
    let scenario = &plan.scenario;
    if scenario.main_picture() != MainPicture::Storage {
        return None;
    }
    let positions = scenario.main_replicas().into_iter().take(ENGINES_MAX);
    let engines = positions.filter_map(|it| view(plan, core, scenario.node_ids().nth(it)?, key));
    let kind = SectionKind::Storage(engines.collect());
    Some(
        ProtocolSection::new("Engines", "how each replica stores its data", kind)
            .with_reported(true),
    )
}

/// Returns a replica's engine. An LSM tree includes the path of a read of `key`.
pub(super) fn view(
    plan: &Plan,
    core: &Core,
    node: NodeId,
    key: Option<&str>,
) -> Option<StorageView> {
    let replica = plan.scenario.replica(node)?;
    let engine = replica.storage.engine;
    let status = core.cluster.process(node).and_then(Inspect::storage);
    Some(StorageView {
        node,
        name: plan.names[node.index()].clone(),
        engine: engine.name().to_owned(),
        about: engine.about().to_owned(),
        inside: status.map(|status| {
            let mut inside = inside(&status.inspection, key_words);
            inside.facts.push(start(&status.start));
            if let Some(path) = ReadPath::trace(plan, core, node, &status.inspection, key) {
                path.add_to(&mut inside);
            }
            inside
        }),
        events: core.engine_events.latest(node.index(), EVENTS_MAX),
    })
}

/// Describes how the replica started.
fn start(start: &StartStatus) -> FactView {
    let (records, read) = (start.engine.records, bytes(start.engine.read_bytes));
    let torn = match start.engine.torn_bytes {
        0 => String::new(),
        torn => format!("; a torn write of {} was truncated", bytes(torn)),
    };
    FactView {
        label: "started".to_owned(),
        text: text!(
            "in {}: read {records} records ({read}), replayed {} entries of the replicated log{torn}",
            start.took,
            start.replayed
        ),
        kind: FactKind::Recovery,
        rank: 5,
    }
}

/// Formats the user's key within an engine key. Returns `None` for a replica's internal keys, which
/// hold its position and its clients' sessions.
fn key_words(engine_key: &[u8]) -> Option<String> {
    state::user_key(engine_key).and_then(plain_key)
}
