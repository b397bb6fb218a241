//! The keys inside the storage engine of a small single-node store, as a table.
//!
//! A replica also stores its position and its clients' sessions in the engine. Those keys take up
//! room, but are not shown.

use seedbed_base::replication::state::{engine_key, user_key};
use seedbed_checkers::history::{Function, without_padding};
use seedbed_sim::{NodeId, NodeState};
use seedbed_storage::{Piece, PieceRecord, Structure, TreeShape};
use seedbed_text::words::plural;
use seedbed_view::view::{
    ColumnStyle, ProtocolSection, SectionKind, TableCell, TableColumn, TableRow, TableView, Tone,
    bytes,
};

use crate::core::Core;
use crate::plan::Plan;

/// The most operations after which the keys are shown.
const OPERATIONS_MAX: usize = 64;
const LEAVES_MAX: usize = 8;
const KEY_CHARS_MAX: usize = 16;

type Row = Vec<(String, Tone)>;

pub(super) fn section(plan: &Plan, core: &Core) -> Option<ProtocolSection> {
    let (node, history) = (NodeId(0), &core.lifecycle.history);
    if plan.replica_count() > 1
        || !plan.scenario.loads.is_empty()
        || history.operation_count() > OPERATIONS_MAX
    {
        return None;
    }
    let title = match plan.scenario.replica(node)?.storage.engine.name() {
        "hash" => "Hash index",
        "lsm" => "LSM tree",
        "btree" | "cow" => "B-tree",
        _ => return None,
    };
    if core.cluster.node_state(node) == NodeState::Down {
        let rows = vec![
            vec![plain("memory"), ("✗ lost in a crash".to_owned(), Tone::Bad)],
            vec![plain("disk"), plain("the files remain")],
        ];
        return Some(table(title, "the node is down", &["", ""], rows));
    }
    let latest = history.operations().next_back();
    let read = latest
        .filter(|it| it.function == Function::Read)
        .map(|it| &*it.key);
    let (mut replica, mut disk) = core.cluster.copy_node(node)?;
    let status = replica.storage()?;
    let pieces = replica.pieces(&mut disk, read.unwrap_or_default().as_bytes())?;
    let summary = latest.map_or("empty".to_owned(), |it| {
        let verb = match it.function {
            Function::Read => "get",
            Function::Delete => "delete",
            _ => "put",
        };
        format!("after {verb} {}", shorten(it.key.as_bytes()))
    });
    match &status.inspection.structure {
        Structure::Segments { .. } => Some(hash(&summary, &pieces, read)),
        Structure::Lsm(_) => Some(lsm(&summary, &pieces, read)),
        Structure::Tree(shape) => {
            let key = engine_key(latest.map_or("", |it| &it.key).as_bytes());
            tree(&summary, &pieces, shape, &key)
        }
        _ => None,
    }
}

fn hash(summary: &str, pieces: &[Piece], read: Option<&str>) -> ProtocolSection {
    let (mut index, mut segments) = (Vec::new(), Vec::new());
    for piece in pieces {
        let mut boxes = Vec::new();
        for (record, key) in visible(piece) {
            let is_outdated = record.offset.is_none() && record.value.is_some();
            boxes.push(format!(
                "[{}{}]",
                if is_outdated { "✗" } else { "" },
                words_of(record, &key)
            ));
            index.extend(
                record
                    .offset
                    .map(|at| (key, format!("{}, byte {at}", piece.name))),
            );
        }
        segments.push(vec![
            plain("disk"),
            plain(&piece.name),
            plain(&boxes.join(" ")),
        ]);
    }
    index.sort_unstable();
    let rows = index.iter().enumerate().map(|(row, (key, place))| {
        let is_read = read == Some(key);
        let tone = if is_read { Tone::Good } else { Tone::Plain };
        let mark = if is_read {
            "  ◄ the get reads here"
        } else {
            ""
        };
        vec![
            plain(if row == 0 { "memory" } else { "" }),
            (key.clone(), tone),
            (format!("→ {place}{mark}"), tone),
        ]
    });
    let rows = rows.chain([vec![plain(""); 3]]).chain(segments).collect();
    table("Hash index", summary, &["", "", ""], rows)
        .with_legend(&[("✗", "outdated: the index no longer points here")])
}

fn lsm(summary: &str, pieces: &[Piece], read: Option<&str>) -> ProtocolSection {
    let (mut rows, key) = (Vec::new(), engine_key(read.unwrap_or_default().as_bytes()));
    let mut is_searching = read.is_some();
    for piece in pieces {
        let block_of = |key: &[u8]| piece.index.partition_point(|it| &it[..] < key);
        let records = Vec::from_iter(visible(piece));
        let blocks =
            Vec::from_iter(records.chunk_by(|a, b| block_of(&a.0.key) == block_of(&b.0.key)));
        let boxes = blocks.iter().map(|block| {
            format!(
                "[{}]",
                Vec::from_iter(block.iter().map(|it| words_of(it.0, &it.1))).join(" ")
            )
        });
        let boxes = if blocks.is_empty() {
            "[ ]".to_owned()
        } else {
            Vec::from_iter(boxes).join(" ")
        };
        let found = piece.records.iter().find(|it| it.key == key);
        let is_in_range = piece.records.first().is_some_and(|it| it.key <= key)
            && piece.records.last().is_some_and(|it| it.key >= key);
        let position = blocks
            .iter()
            .position(|it| block_of(&it[0].0.key) == block_of(&key));
        let place = position
            .filter(|_| !piece.index.is_empty())
            .map_or(String::new(), |it| format!(" in block {}", it + 1));
        let step = match found {
            _ if !is_searching => plain(""),
            Some(PieceRecord { value: None, .. }) => (format!("◄ deleted{place}"), Tone::Good),
            Some(_) => (format!("◄ found{place}"), Tone::Good),
            None if piece.index.is_empty() => plain("↓ not here"),
            None if !is_in_range => plain("↓ not in range"),
            None if piece.passes_filter == Some(false) => plain("↓ filter says no"),
            None => (
                format!("↓ not{}", if place.is_empty() { " here" } else { &place }),
                Tone::Warning,
            ),
        };
        is_searching &= found.is_none();
        let medium = if piece.index.is_empty() {
            "memory"
        } else {
            "disk"
        };
        rows.push(vec![plain(medium), plain(&piece.name), plain(&boxes), step]);
        if !piece.index.is_empty() && !blocks.is_empty() {
            let entries = blocks.iter().zip(1..).map(|(block, number)| {
                let limit = &piece.index[block_of(&block[0].0.key).min(piece.index.len() - 1)];
                format!(
                    "≤{}→{number}",
                    user_key(limit).map_or("end".to_owned(), shorten)
                )
            });
            let index = format!("sparse index: {}", Vec::from_iter(entries).join(" "));
            rows.push(vec![plain(""), plain(""), (index, Tone::Quiet), plain("")]);
        }
    }
    let path = read.map_or(String::new(), |it| {
        format!("get {}", shorten(it.as_bytes()))
    });
    table(
        "LSM tree",
        summary,
        &[
            "",
            "newest first",
            "sorted keys; each [ ] is a block",
            &path,
        ],
        rows,
    )
}

fn tree(summary: &str, pieces: &[Piece], shape: &TreeShape, key: &[u8]) -> Option<ProtocolSection> {
    let root = pieces
        .first()
        .filter(|_| shape.height <= 2 && pieces.len() <= LEAVES_MAX + 1)?;
    let leaves = &pieces[usize::from(shape.height == 2)..];
    let visited = root.index.partition_point(|it| &it[..] <= key);
    let row = |name: &str, cell: &dyn Fn(usize, &Piece) -> String| {
        let tone = |index| {
            if index == visited {
                Tone::Good
            } else {
                Tone::Plain
            }
        };
        let cells = leaves
            .iter()
            .enumerate()
            .map(|(index, leaf)| (cell(index, leaf), tone(index)));
        Vec::from_iter([plain(name)].into_iter().chain(cells))
    };
    let separator =
        |index: usize| Some(user_key(root.index.get(index)?).map_or(String::new(), shorten));
    let mut rows = Vec::new();
    if shape.height == 2 {
        rows.push(row(&format!("root: {}", root.name), &|index, _| match (
            index
                .checked_sub(1)
                .and_then(separator)
                .filter(|it| !it.is_empty()),
            separator(index),
        ) {
            (Some(from), Some(to)) => format!("{from} ≤ key < {to}"),
            (Some(from), None) => format!("key ≥ {from}"),
            (None, to) => format!("key < {}", to.unwrap_or_default()),
        }));
        rows.push(row("", &|_, _| "  ↓".to_owned()));
    }
    rows.push(row(
        if shape.height == 2 {
            "leaves"
        } else {
            "root and leaf"
        },
        &|_, leaf| leaf.name.clone(),
    ));
    rows.push(row("", &|_, _| "┌──────────┐".to_owned()));
    for line in 0..leaves.iter().map(|it| visible(it).count()).max()? {
        rows.push(row("", &|_, leaf| {
            let record = visible(leaf).nth(line);
            let mark = if record.as_ref().is_some_and(|it| it.0.key == key) {
                "◄"
            } else {
                " "
            };
            format!("│{:<9}{mark}│", record.map_or(String::new(), |it| it.1))
        }));
    }
    rows.push(row("", &|_, _| "└──────────┘".to_owned()));
    let is_dirty = |leaf: &Piece| {
        (shape.pages.iter()).any(|it| it.is_dirty && leaf.name == format!("page {}", it.page))
    };
    rows.push(row("", &|_, leaf| {
        if is_dirty(leaf) {
            "* changed"
        } else {
            "on disk"
        }
        .to_owned()
    }));
    let note = match &shape.log {
        Some(log) => format!(
            "the write-ahead log has {} to redo after a crash",
            bytes(log.redo_bytes)
        ),
        None => format!(
            "a change copies its leaf and the root; {} of old copies",
            plural(shape.free_pages.into(), "page")
        ),
    };
    let mut section =
        table("B-tree", summary, &vec![""; leaves.len() + 1], rows).with_notes(vec![note]);
    if let SectionKind::Table(table) = &mut section.kind {
        table
            .columns
            .iter_mut()
            .for_each(|it| it.style = ColumnStyle::Drawing);
    }
    Some(section.with_legend(&[("*", "only in memory so far")]))
}

/// Iterates over the clients' records, each with its key as text.
fn visible(piece: &Piece) -> impl Iterator<Item = (&PieceRecord, String)> {
    (piece.records.iter()).filter_map(|it| Some((it, shorten(user_key(&it.key)?))))
}

fn words_of(record: &PieceRecord, key: &str) -> String {
    format!(
        "{key}={}",
        record
            .value
            .as_ref()
            .map_or("deleted".to_owned(), |it| shorten(it))
    )
}

fn shorten(text: &[u8]) -> String {
    seedbed_text::layout::fit(
        &without_padding(&String::from_utf8_lossy(text)),
        KEY_CHARS_MAX,
    )
}

fn plain(text: &str) -> (String, Tone) {
    (text.to_owned(), Tone::Plain)
}

fn table(title: &str, summary: &str, columns: &[&str], rows: Vec<Row>) -> ProtocolSection {
    let columns = columns
        .iter()
        .map(|it| TableColumn::new(*it, ColumnStyle::Text));
    let row = |cells: Row| {
        TableRow::new(Vec::from_iter(
            cells.into_iter().map(|it| TableCell::new(it.0, it.1)),
        ))
    };
    let table = TableView::new(columns.collect(), rows.into_iter().map(row).collect());
    ProtocolSection::new(title, summary, SectionKind::Table(table)).with_reported(true)
}
