//! Draws short replicated logs with a box for each entry, as the Raft paper does.

use std::sync::Arc;

use seedbed_model::cluster::Cluster;
use seedbed_model::families::logged_writes;
use seedbed_ordered::SortedMap;
use seedbed_sim::NodeId;
use seedbed_text::layout::fit;
use seedbed_view::view::drawings::Drawing;
use seedbed_view::view::{
    ColumnStyle, PartKind, ProtocolSection, RowView, SectionKind, SectionView, TableCell,
    TableColumn, TableRow, TableView, Tone,
};

use crate::core::Core;
use crate::leadership;
use crate::plan::Plan;
use crate::view_cache::ViewCache;

/// The longest logs that get boxes, and the number of their last entries that are shown.
const ENTRIES_MAX: u64 = 12;
const SHOWN_MAX: u64 = 6;
const REPLICAS_MAX: usize = 7;
/// The width that the contents of all boxes share.
const CONTENTS_COLUMNS: usize = 36;

/// The start of the summary of a chart of epochs.
const DIGITS: &str = "each digit is an entry's epoch";

/// The entries that short logs have held, by position and epoch. An erased entry is on no disk.
#[derive(Clone, Default)]
pub(crate) struct SeenEntries {
    writes: Arc<SortedMap<(u64, u64), Option<String>>>,
    are_logs_long: bool,
}

impl SeenEntries {
    /// Describes an entry, if it was seen and is more than the start of an epoch.
    pub(crate) fn write(&self, index: u64, epoch: u64) -> Option<&str> {
        self.writes.get(&(index, epoch))?.as_deref()
    }

    /// Reads a replica's log if its last entry is new.
    pub(crate) fn observe(&mut self, cluster: &dyn Cluster, replica: NodeId) {
        if !self.are_logs_long
            && let Some(end) = cluster
                .log_status(replica)
                .and_then(|it| it.holds.last().copied())
            && !self.writes.contains_key(&(end.last, end.epoch))
        {
            self.are_logs_long = end.last > ENTRIES_MAX;
            Arc::make_mut(&mut self.writes).extend(logged_writes(cluster.disk(replica)));
        }
    }
}

/// Adds a lesson's picture to the replicas' logs. Short logs also get a table instead of the chart.
pub(super) fn enlarge(
    plan: &Plan,
    core: &Core,
    cache: &mut ViewCache,
    sections: &mut [ProtocolSection],
) {
    for section in sections.iter_mut().filter(|it| it.title == "Logs") {
        if !section.summary.starts_with(DIGITS) || plan.replica_count() > REPLICAS_MAX {
            continue;
        }
        section.drawing = leadership::log_drawing(plan, core, cache).map(Drawing::Logs);
        if let SectionKind::Chart(chart) = &section.kind
            && let Some(table) = table(plan, core, chart)
        {
            section.notes.extend(
                chart
                    .facts
                    .iter()
                    .map(|it| format!("{} has {}", it.label, it.text)),
            );
            section.summary = section
                .summary
                .replace(DIGITS, "each box has an entry's epoch and write")
                .replace("; they agree", "");
            section.legend = &[("✗", "erased")];
            if chart.parts().any(|part| part.kind == PartKind::Wrong) {
                let leader = leadership::latest_leader(core).unwrap_or("the leader");
                section
                    .notes
                    .insert(0, format!("≠ {leader} does not have it"));
            }
            section.kind = SectionKind::Table(table);
        }
    }
}

fn table(plan: &Plan, core: &Core, chart: &SectionView) -> Option<TableView> {
    let last = chart.parts().map(|it| it.to - 1).fold(1, u64::max);
    let first = last.saturating_sub(SHOWN_MAX) + 1;
    if last > ENTRIES_MAX || chart.focus.is_some_and(|it| it < first) {
        return None;
    }
    let writes = &core.seen_entries.writes;
    let written = (first..=last)
        .filter(|index| writes.iter().any(|it| it.0.0 == *index && it.1.is_some()))
        .count();
    let room = (CONTENTS_COLUMNS + 4 * (SHOWN_MAX + first - 1 - last) as usize) / written.max(1);
    let room = room.saturating_sub(3).max(3);
    let boxed = |index, epoch: &str, mark: &str| {
        let Some(Some(write)) = writes.get(&(index, epoch.parse().unwrap_or(0))) else {
            return format!("{mark}[{epoch}]");
        };
        // A key alone reads better than a key with the start of its value.
        let write = match write.split_once('=') {
            Some((key, _)) if write.chars().count() > room => key,
            _ => write,
        };
        format!("{mark}[{epoch} {}]", fit(write, room))
    };
    let line = |name: &str, cells: Vec<TableCell>, note: TableCell| {
        TableRow::new([vec![TableCell::new(name, Tone::Plain)], cells, vec![note]].concat())
    };
    let mut rows = Vec::new();
    let mut node = None;
    for row in &chart.bars.rows {
        let part = |row: &'_ RowView, index| {
            row.parts
                .iter()
                .find(|it| (it.from..it.to).contains(&index))
                .cloned()
        };
        if !row.name.is_empty() {
            node = plan
                .scenario
                .node_ids()
                .find(|it| plan.names[it.index()] == row.name);
            let cells = (first..=last).map(|index| match part(row, index) {
                Some(it) if it.kind == PartKind::Wrong => {
                    TableCell::new(boxed(index, &it.label, "≠"), Tone::Warning)
                }
                Some(it) => TableCell::new(boxed(index, &it.label, ""), Tone::Plain),
                None => TableCell::default(),
            });
            let tone = match &*row.note {
                "down" => Tone::Bad,
                "leads" => Tone::Good,
                _ => Tone::Quiet,
            };
            rows.push(line(
                &row.name,
                cells.collect(),
                TableCell::new(&row.note, tone),
            ));
        } else if row.parts.iter().any(|it| it.kind == PartKind::Dead) {
            let erased = core.cluster.log_status(node?)?.cut_off;
            let cells = (first..=last).map(|index| {
                let stretch = erased
                    .iter()
                    .find(|it| (it.first..=it.last).contains(&index));
                stretch.map_or(TableCell::default(), |it| {
                    TableCell::new(boxed(index, &it.epoch.to_string(), "✗"), Tone::Bad)
                })
            });
            rows.push(line(
                "",
                cells.collect(),
                TableCell::new("erased", Tone::Bad),
            ));
        }
    }
    if let Some(commit) = chart.marks.iter().find(|it| it.is_commit) {
        let cells = (first..=last)
            .map(|it| TableCell::new(if it <= commit.at { "✓" } else { "" }, Tone::Good));
        rows.push(line("committed", cells.collect(), TableCell::default()));
    }
    let titles = ["entry".to_owned()]
        .into_iter()
        .chain((first..=last).map(|it| it.to_string()))
        .chain([String::new()]);
    Some(TableView::new(
        titles
            .map(|it| TableColumn::new(it, ColumnStyle::Drawing))
            .collect(),
        rows,
    ))
}
