//! Shows the entries of a partitioned cluster's secondary index, and those that are out of date.

use bytes::Bytes;
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_protocols::partitioning::{Index, Node, Settings, terms};
use seedbed_sim::NodeId;

use super::columns;
use crate::cluster::recorder::RunState;
use crate::families::words;
use crate::view::ColumnStyle::Text;
use crate::view::{ProtocolSection, SectionKind, TableCell, TableRow, TableView, Tone};

/// The number of scripted steps up to which entries are shown. Every frame reads all rows.
const STEPS_MAX: usize = 100;

/// The contents of the running nodes.
#[derive(Default)]
struct Contents {
    /// The keys of each node's rows, by the terms in their values.
    rows: SortedMap<(NodeId, Bytes), Vec<Bytes>>,
    /// The node that stores each entry of a global index, by the entry's position.
    entries: SortedMap<Bytes, (NodeId, Bytes)>,
}

/// Returns the entries on each node, if there is an index and the run is a short script.
pub(super) fn section(state: &RunState<'_, Node>, settings: &Settings) -> Option<ProtocolSection> {
    if settings.index == Index::None
        || !state.scenario.loads.is_empty()
        || state.scenario.steps.len() > STEPS_MAX
    {
        return None;
    }
    let contents = Contents::read(state);
    let (summary, table) = match settings.index {
        Index::Local => ("each node indexes its own rows", contents.local(state)),
        _ => (
            "one node has all entries of a term",
            contents.global(state, settings),
        ),
    };
    let section = ProtocolSection::new("Index", summary, SectionKind::Table(table));
    Some(section.with_legend(&[
        ("ghost", "the row no longer has this term"),
        ("missing", "the row has this term, but no entry yet"),
    ]))
}

impl Contents {
    fn read(state: &RunState<'_, Node>) -> Self {
        let mut all = Self::default();
        for node in state.replicas() {
            let Some((mut process, mut disk)) = state
                .cluster
                .acting(node)
                .and_then(|it| state.cluster.copy_node(it))
            else {
                continue;
            };
            for (key, value) in process.contents(&mut disk).unwrap_or_default() {
                for term in terms(&value) {
                    all.rows.entry((node, term)).or_default().push(key.clone());
                }
            }
            let entries = process.index_entries(&mut disk).unwrap_or_default();
            let stored = entries.stored.into_iter();
            (all.entries).extend(stored.map(|(key, position)| (position, (node, key))));
        }
        all
    }

    fn local(&self, state: &RunState<'_, Node>) -> TableView {
        let mut by_node: SortedMap<NodeId, Vec<String>> = SortedMap::new();
        for ((node, term), keys) in &self.rows {
            let keys = Vec::from_iter(keys.iter().map(|it| plain(it)));
            (by_node.entry(*node).or_default()).push(format!(
                "{} → {}",
                plain(term),
                keys.join(" ")
            ));
        }
        table(state, by_node, &SortedSet::new())
    }

    fn global(&self, state: &RunState<'_, Node>, settings: &Settings) -> TableView {
        // A position may be a hash, so it is matched against every term that was written.
        let written = state.history.operations().filter_map(|it| it.written());
        let known = written.flat_map(|it| terms(it.as_text().unwrap_or_default().as_bytes()));
        let is_complete = state.replicas().all(|it| state.process(it).is_some());
        let (mut by_node, mut outdated) = (SortedMap::<_, Vec<_>>::new(), SortedSet::new());
        for term in SortedSet::from_iter(known) {
            let position = settings.position(&term);
            let prefix = [&position[..], &[0]].concat();
            let stored = self.entries.iter().filter(|it| it.0.starts_with(&prefix));
            let stored = Vec::from_iter(stored.map(|it| it.1));
            let rows = self.rows.iter().filter(|it| it.0.1 == term);
            let mut matching = SortedSet::from_iter(rows.flat_map(|it| it.1));
            let mut keys = Vec::from_iter(stored.iter().map(|(_, key)| {
                let is_ghost = !matching.remove(key) && is_complete;
                (plain(key), is_ghost.then_some(" (ghost)"))
            }));
            keys.extend(matching.iter().map(|it| (plain(it), Some(" (missing)"))));
            let Some(owner) = owner(state, &position).filter(|_| !keys.is_empty()) else {
                continue;
            };
            outdated.extend(keys.iter().find_map(|it| it.1.map(|_| owner)));
            let keys = keys.into_iter().map(|it| it.0 + it.1.unwrap_or_default());
            let entry = format!("{} → {}", plain(&term), Vec::from_iter(keys).join(" "));
            by_node.entry(owner).or_default().push(entry);
        }
        table(state, by_node, &outdated)
    }
}

/// Returns the first running node that owns a position.
fn owner(state: &RunState<'_, Node>, position: &[u8]) -> Option<NodeId> {
    state.replicas().find(|it| match state.process(*it) {
        Some(Node::DataNode(node)) => node.owned().any(|it| it.0.range.contains(position)),
        _ => false,
    })
}

fn table(
    state: &RunState<'_, Node>,
    entries: SortedMap<NodeId, Vec<String>>,
    outdated: &SortedSet<NodeId>,
) -> TableView {
    let row = |(node, entries): (NodeId, Vec<String>)| {
        let is_outdated = outdated.contains(&node);
        let tone = if is_outdated { Tone::Bad } else { Tone::Plain };
        let name = TableCell::new(state.name(node), Tone::Plain);
        TableRow::new(vec![name, TableCell::new(entries.join("; "), tone)])
            .with_notable(is_outdated)
    };
    let rows = entries.into_iter().map(row).collect();
    TableView::new(columns(&[("node", Text), ("term → keys", Text)]), rows)
}

fn plain(bytes: &[u8]) -> String {
    words::plain(bytes, words::VALUE_CHARS_MAX)
}
