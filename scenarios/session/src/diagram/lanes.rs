//! Chooses the nodes that get a lane in the diagram.

use seedbed_sim::NodeId;
use seedbed_view::view::values::PeriodKind;
use seedbed_view::view::{DiagramQuery, DiagramView};

use super::filter::Filter;
use super::{Source, Story};

/// The number of recent sends that are searched for the nodes that a filtered node communicates
/// with.
const RECENT_SENDS: usize = 1024;
/// The number of recent operations that are searched for active clients.
const RECENT_OPERATIONS: usize = 64;

/// Returns the lanes from top to bottom (clients, replicas, then services), and the number of nodes
/// that match the filter.
pub(super) fn choose(
    source: &Source<'_>,
    query: &DiagramQuery,
    filter: &Filter,
    story: &Story,
) -> (Vec<NodeId>, usize) {
    let scenario = &source.run.plan.scenario;
    let mut eligible = eligible(source, filter);
    for node in scenario.node_ids() {
        let is_eligible = std::mem::take(&mut eligible[node.index()]);
        eligible[source.lane(node).index()] |= is_eligible;
    }
    let count = eligible.iter().filter(|it| **it).count();
    let mut capacity = capacity(query.rows, count);
    if query.focus.is_some() && !story.nodes.is_empty() {
        // Uninvolved nodes must not crowd out the witness.
        let involved = scenario
            .node_ids()
            .filter(|it| story.nodes.contains(it))
            .count();
        capacity = capacity
            .min(usize::from(query.rows).saturating_sub(1) / 2)
            .max(self::capacity(query.rows, involved.min(count)));
    }
    let servers = scenario.replicas.len() + scenario.services.len();
    let client_lanes = capacity.saturating_sub(servers).max(capacity.div_ceil(3));

    let mut ranked = Vec::from_iter(query.node.map(|it| source.lane(it)));
    ranked.extend(filter.nodes.iter().flatten());
    ranked.extend(story.nodes.iter().map(|it| source.lane(*it)));
    // Rank the matching operations from latest to earliest, each together with the nodes that it
    // reached.
    for origin in filter
        .latest_matches
        .iter()
        .filter(|it| source.run.index.origin(**it) == **it)
    {
        let events = filter
            .latest_matches
            .iter()
            .filter(|it| source.run.index.origin(**it) == *origin);
        ranked.extend(
            events
                .take(3)
                .filter_map(|it| source.run.trace.get(*it))
                .map(|it| source.lane(it.peer)),
        );
    }
    if story.nodes.is_empty() && filter.latest_matches.is_empty() {
        ranked.extend(active_clients(source).iter().take(client_lanes));
    }
    for period in &source.run.periods {
        if period.kind == PeriodKind::Leads && period.to.is_none() {
            ranked.extend(&period.nodes);
        }
    }
    ranked.push(scenario.leader());
    ranked.extend(scenario.node_ids());
    ranked.retain(|node| std::mem::take(&mut eligible[node.index()]));

    let shown = &ranked[..capacity];
    let from_top = scenario
        .node_ids()
        .skip(servers)
        .chain(scenario.node_ids().take(servers));
    (from_top.filter(|it| shown.contains(it)).collect(), count)
}

/// Removes the lanes on which nothing happens. In a small cluster, an idle replica stays, because it
/// matters that nothing reached it.
pub(super) fn drop_idle(source: &Source<'_>, story: &Story, view: &mut DiagramView) {
    let replicas = source.run.plan.replica_count();
    let is_used = |node: &NodeId| {
        node.index() < replicas && replicas <= 3
            || (view.messages.iter()).any(|it| [it.from, it.to].contains(node))
            || view.operations.iter().any(|it| it.node == *node)
            || (view.bands.iter()).any(|it| it.kind != PeriodKind::Fault && it.nodes.contains(node))
    };
    let used = Vec::from_iter(view.lanes.iter().copied().filter(is_used));
    let has_lane = |node: &NodeId| view.lanes.contains(&source.lane(*node));
    let is_complete = !story.nodes.is_empty() && story.nodes.iter().all(has_lane);
    let hidden = if is_complete {
        0
    } else {
        view.lane_count - view.lanes.len()
    };
    (view.lane_count, view.lanes) = (used.len() + hidden, used);
}

/// Returns the number of lanes to show. Lanes normally have a row between them, but a small cluster
/// drops that spacing so that all of its nodes fit.
fn capacity(rows: u16, count: usize) -> usize {
    // The axis and the legend take one row each.
    let rows = usize::from(rows).saturating_sub(2);
    let crowded = rows.saturating_sub(1).clamp(1, 5);
    if count <= rows * 2 / 3 {
        count
    } else {
        count.min(crowded.max(rows / 2))
    }
}

/// Returns, for each node, whether the filter names it or it has recently exchanged a message with
/// a node that the filter names.
fn eligible(source: &Source<'_>, filter: &Filter) -> Vec<bool> {
    let named: Vec<bool> = source
        .run
        .plan
        .scenario
        .node_ids()
        .map(|id| filter.allows_node(id))
        .collect();
    let mut eligible = named.clone();
    if filter.nodes.is_some() {
        for sends in [&source.run.index.sends, &source.run.index.heartbeats] {
            for send in sends
                .iter()
                .rev()
                .take(RECENT_SENDS)
                .filter_map(|it| source.run.trace.get(*it))
            {
                eligible[send.node.index()] |= named[send.peer.index()];
                eligible[send.peer.index()] |= named[send.node.index()];
            }
        }
    }
    eligible
}

/// Returns the scripted clients, ordered by their latest operation, followed by the clients of
/// active workloads. The workload clients are in a fixed order so that lanes do not flicker.
fn active_clients(source: &Source<'_>) -> Vec<NodeId> {
    let scenario = &source.run.plan.scenario;
    let mut clients = Vec::new();
    let mut active_loads = vec![false; scenario.loads.len()];
    let recent = source
        .run
        .history
        .operations()
        .rev()
        .take(RECENT_OPERATIONS);
    for operation in recent {
        let client = source.client(operation);
        match scenario.client(client).and_then(|it| it.load) {
            Some(load) => active_loads[load] = true,
            _ if !clients.contains(&client) => clients.push(client),
            _ => {}
        }
    }
    let is_active = |id: &NodeId| {
        scenario.client(*id).is_some_and(|it| {
            source.run.history.is_empty() || it.load.is_some_and(|load| active_loads[load])
        })
    };
    clients.extend(
        scenario
            .node_ids()
            .filter(|id| source.lane(*id) == *id)
            .filter(is_active),
    );
    clients
}
