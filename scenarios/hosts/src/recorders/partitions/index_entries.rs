//! Shows the entries of a partitioned cluster's secondary index, and those that are out of date.

use bytes::Bytes;
use seedbed_model::cluster::recorder::RunState;
use seedbed_ordered::{SortedMap, SortedSet};
use seedbed_partitioning::{Index, Node, Partition, Query, Settings, terms};
use seedbed_sim::NodeId;
use seedbed_view::view::ColumnStyle::Text;
use seedbed_view::view::marks::{Mark, Sign};
use seedbed_view::view::{ProtocolSection, SectionKind, TableCell, TableRow, TableView, Tone};

use super::{State, columns, is_short_script, plain, requests};

/// A key that a global index lists under a term, or should list.
struct Entry {
    key: String,
    is_listed: bool,
    /// Whether the index disagrees with the row.
    is_outdated: bool,
}

/// The contents of the running nodes.
#[derive(Default)]
pub(super) struct Contents {
    /// The rows of each node.
    values: SortedMap<(NodeId, Bytes), Bytes>,
    /// The keys of each node's rows, by the terms in their values.
    rows: SortedMap<(NodeId, Bytes), Vec<Bytes>>,
    /// The node that stores each entry of a global index, by the entry's position.
    entries: SortedMap<Bytes, (NodeId, Bytes)>,
}

/// Returns the entries on each node, if there is an index and the run is a short script.
pub(super) fn section(state: &RunState<'_, Node>, settings: &Settings) -> Option<ProtocolSection> {
    if settings.index == Index::None || !is_short_script(state) {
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
    pub(super) fn read(state: &RunState<'_, Node>) -> Self {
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
                all.values.insert((node, key), value);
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
        let (mut by_node, mut outdated) = (SortedMap::<_, Vec<_>>::new(), SortedSet::new());
        for term in SortedSet::from_iter(known) {
            let position = settings.position(&term);
            let keys = self.global_entries(&term, state);
            let Some(owner) = owner(state, &position).filter(|_| !keys.is_empty()) else {
                continue;
            };
            outdated.extend(keys.iter().any(|entry| entry.is_outdated).then_some(owner));
            let keys = keys.into_iter().map(|entry| match entry {
                Entry {
                    is_listed: false, ..
                } => entry.key + " (missing)",
                Entry {
                    is_outdated: true, ..
                } => entry.key + " (ghost)",
                _ => entry.key,
            });
            let entry = format!("{} → {}", plain(&term), Vec::from_iter(keys).join(" "));
            by_node.entry(owner).or_default().push(entry);
        }
        table(state, by_node, &outdated)
    }

    /// Compares a term's entries in a global index with the rows.
    fn global_entries(&self, term: &Bytes, state: &State<'_>) -> Vec<Entry> {
        let is_complete = state.replicas().all(|node| state.process(node).is_some());
        let prefix = [&super::settings(state).position(term)[..], &[0]].concat();
        let rows = self.rows.iter().filter(|((_, other), _)| other == term);
        let mut matching = SortedSet::from_iter(rows.flat_map(|(_, keys)| keys));
        let mut entries = Vec::new();
        for (position, (_, key)) in &self.entries {
            if position.starts_with(&prefix) {
                entries.push(Entry {
                    key: plain(key),
                    is_listed: true,
                    is_outdated: !matching.remove(key) && is_complete,
                });
            }
        }
        entries.extend(matching.iter().map(|key| Entry {
            key: plain(key),
            is_listed: false,
            is_outdated: true,
        }));
        entries
    }

    /// Lists a partition's rows, and its index entries for the terms that the script searches for.
    pub(super) fn lines(&self, partition: &Partition, state: &State<'_>) -> Vec<Mark> {
        let settings = super::settings(state);
        let holds = |key: &[u8]| partition.range.contains(&settings.position(key));
        let mut lines = Vec::new();
        let steps = state.scenario.steps.iter();
        let queries = Vec::from_iter(steps.filter_map(|step| requests::query(&step.function)));
        // A scan is about keys alone.
        let has_scan = queries
            .iter()
            .any(|query| matches!(query, Query::Scan { .. }));
        for ((node, key), value) in &self.values {
            if *node == partition.owner && holds(key) {
                let row = if has_scan {
                    plain(key)
                } else {
                    format!("{} = {}", plain(key), plain(value))
                };
                lines.push(Sign::Routine.mark(row));
            }
        }
        let searched = queries.into_iter().filter_map(|query| match query {
            Query::Find(term) => Some(term),
            _ => None,
        });
        for term in SortedSet::from_iter(searched) {
            let (mut listed, mut outdated) = (Vec::new(), Vec::new());
            if settings.index == Index::Local {
                let keys = self.rows.get(&(partition.owner, term.clone())).into_iter();
                listed.extend(
                    keys.flatten()
                        .filter(|key| holds(key))
                        .map(|key| plain(key)),
                );
            } else if settings.index != Index::None && holds(&term) {
                for entry in self.global_entries(&term, state) {
                    let verb = if entry.is_listed { "removed" } else { "added" };
                    let words = format!("{} not {verb} yet", entry.key);
                    outdated.extend(entry.is_outdated.then(|| Sign::Trouble.mark(words)));
                    listed.extend(entry.is_listed.then_some(entry.key));
                }
            }
            if listed.len() + outdated.len() > 0 {
                let entry = format!(
                    "index of {}: {}",
                    plain(&term),
                    if listed.is_empty() {
                        "empty".to_owned()
                    } else {
                        listed.join(", ")
                    }
                );
                lines.push(Sign::Routine.mark(entry));
                lines.append(&mut outdated);
            }
        }
        lines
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
