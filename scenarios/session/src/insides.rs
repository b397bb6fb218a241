//! Builds the views of the replicas' storage.

use seedbed_base::inspect::{Inspect, StartStatus};
use seedbed_base::replication::state;
use seedbed_checkers::history::{Function, without_padding};
use seedbed_sim::NodeId;
use seedbed_store::store::view::keys::{self, Spelling};
use seedbed_store::store::view::{inside, plain_key};
use seedbed_text::layout::fit;
use seedbed_text::text;
use seedbed_view::view::keys::KeysView;
use seedbed_view::view::{
    FactKind, FactView, MainPicture, ProtocolSection, RestartView, SectionKind, StorageView, Work,
    bytes,
};

use super::core::Core;
use super::plan::Plan;
use super::read_path::ReadPath;

/// The maximum number of recent engine events that a view shows.
const EVENTS_MAX: usize = 8;
/// The maximum number of engines in a section.
const ENGINES_MAX: usize = 4;
/// The most operations after which an engine's keys are shown.
const OPERATIONS_MAX: usize = 64;
/// The width to which those keys and their values are shortened.
const WORD_COLUMNS_MAX: usize = 16;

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
            // A boot runs at once, but its result is not known until its time has passed.
            let has_ended = |began| began + status.start.took <= core.cluster.now();
            let has_restarted = core.cluster.incarnation(node).0 > 0
                && core
                    .engine_events
                    .opened_at(node.index())
                    .is_some_and(has_ended);
            inside.restart = has_restarted.then_some(RestartView {
                took: status.start.took,
                read_bytes: status.start.engine.read_bytes,
                replayed: status.start.replayed,
            });
            if let Work::Lsm(work) = &mut inside.work {
                work.reads = core.lifecycle.open.reads_by(node);
                work.runs_limit = replica.storage.options.lsm.stall_runs as u64;
            }
            inside.keys = small_engine(plan, core);
            if let Some(path) = ReadPath::trace(plan, core, node, &status.inspection, key) {
                path.add_to(&mut inside);
            }
            inside
        }),
        events: core.engine_events.latest(node.index(), EVENTS_MAX),
    })
}

/// Returns the keys of a small single-node store as a table.
pub(super) fn keys_section(plan: &Plan, core: &Core) -> Option<ProtocolSection> {
    let keys = small_engine(plan, core)?;
    let table = SectionKind::Table(keys.to_table());
    Some(ProtocolSection::new(keys.title, keys.sentence, table).with_reported(true))
}

/// Returns the keys in the engine of a small single-node store. The keys in which the replica keeps
/// its position and its clients' sessions take up room, but are not shown.
fn small_engine(plan: &Plan, core: &Core) -> Option<KeysView> {
    let (node, history) = (NodeId(0), &core.lifecycle.history);
    if plan.replica_count() > 1
        || !plan.scenario.loads.is_empty()
        || history.operation_count() > OPERATIONS_MAX
    {
        return None;
    }
    let title = keys::title(plan.scenario.replica(node)?.storage.engine)?;
    let latest = history.operations().next_back();
    let key = latest.map_or("", |operation| &operation.key).as_bytes();
    let (mut replica, mut disk) = core.cluster.copy_node(node)?;
    let engine = replica.storage()?.inspection;
    let pieces = replica.pieces(&mut disk, key)?;

    let (stored_key, focus) = (state::engine_key(key), shorten(key));
    let function = latest.map(|operation| &operation.function);
    let wanted = (function == Some(&Function::Read)).then_some(&*stored_key);
    let spelling = Spelling {
        key: |key| state::user_key(key).map(shorten),
        value: shorten,
    };
    let (written, rows) = (engine.stats.written_bytes, engine.stats.user_bytes);
    Some(KeysView {
        title,
        sentence: match function {
            None => "empty".to_owned(),
            Some(Function::Read) => format!("after get {focus}"),
            Some(Function::Delete) => format!("after delete {focus}"),
            Some(_) => format!("after put {focus}"),
        },
        costs: format!("wrote {} for {} of rows", bytes(written), bytes(rows)),
        focus,
        after: keys::parts(&pieces, &engine.structure, wanted, spelling),
        ..KeysView::default()
    })
}

fn shorten(text: &[u8]) -> String {
    fit(
        &without_padding(&String::from_utf8_lossy(text)),
        WORD_COLUMNS_MAX,
    )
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
        kind: FactKind::Other,
        rank: 5,
    }
}

/// Formats the user's key within an engine key. Returns `None` for a replica's internal keys, which
/// hold its position and its clients' sessions.
fn key_words(engine_key: &[u8]) -> Option<String> {
    state::user_key(engine_key).and_then(plain_key)
}
