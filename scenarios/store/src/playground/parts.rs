//! Reads an engine's keys into the parts of its picture.

use std::collections::BTreeMap;

use seedbed_storage::{Piece, Structure};
use seedbed_view::view::drawings::engine::{Part, PartKind, Record};
use seedbed_view::view::marks::{Mark, Sign};

use super::engine::{NEVER_FAILS, Store, padded_key, record};

/// Returns the parts of an engine. Those of an LSM tree say how a get of `wanted` fares in them.
pub(super) fn read(store: &Store, wanted: Option<&str>) -> Vec<Part> {
    // Reading costs bytes and fills caches, so a copy does it.
    let mut store = store.clone();
    let key = padded_key(wanted.unwrap_or_default());
    let pieces = store
        .engine
        .pieces(&mut store.disk, &key)
        .expect(NEVER_FAILS);
    match store.engine.inspect().structure {
        Structure::Segments { .. } => segments(&pieces),
        Structure::Tree(tree) => {
            let dirty = tree.pages.iter().filter(|page| page.is_dirty);
            let dirty = Vec::from_iter(dirty.map(|page| format!("page {}", page.page)));
            pages(&pieces, &dirty, store.scan("", None))
        }
        _ => tables(&pieces, wanted.map(|_| &*key)),
    }
}

fn records(piece: &Piece) -> Vec<Record> {
    let records = piece.records.iter().map(|stored| Record {
        block: piece.index.partition_point(|limit| *limit < stored.key),
        ..record(&stored.key, stored.value.as_deref())
    });
    records.collect()
}

fn segments(pieces: &[Piece]) -> Vec<Part> {
    let (mut index, mut parts) = (BTreeMap::new(), Vec::new());
    for piece in pieces.iter().rev() {
        let number = piece.name.rsplit(' ').next().map(str::as_bytes);
        for stored in piece
            .records
            .iter()
            .filter(|stored| stored.offset.is_some())
        {
            index.insert(&stored.key, record(&stored.key, number));
        }
        parts.push(Part::new(
            PartKind::Segment,
            piece.name.clone(),
            records(piece),
        ));
    }
    note_outdated(&mut parts);
    let index = index.into_values().collect();
    parts.insert(0, Part::new(PartKind::Index, "index".to_owned(), index));
    parts
}

fn tables(pieces: &[Piece], mut wanted: Option<&[u8]>) -> Vec<Part> {
    let mut parts = Vec::new();
    for piece in pieces {
        let kind = if piece.index.is_empty() {
            PartKind::Memtable
        } else {
            PartKind::Table
        };
        let mut part = Part::new(kind, piece.name.clone(), records(piece));
        part.remark = wanted.and_then(|key| lookup(piece, key));
        // A get ends at the newest record of its key.
        wanted = wanted.filter(|key| piece.records.iter().all(|stored| stored.key != key));
        parts.push(part);
    }
    note_outdated(&mut parts);
    parts
}

/// Says what a get finds in a memtable or a table, unless the table's range rules the key out.
fn lookup(piece: &Piece, key: &[u8]) -> Option<Mark> {
    let is_found = piece.records.iter().any(|stored| stored.key == key);
    let block = piece.index.partition_point(|limit| *limit < key) + 1;
    let place = format!(
        "the sparse index leads to block {block} of {}",
        piece.index.len()
    );
    Some(match piece.passes_filter {
        _ if piece.index.is_empty() && is_found => Sign::Protection.mark("found in memory"),
        _ if piece.index.is_empty() => Sign::Routine.mark("↓ not here"),
        _ if is_found => Sign::Protection.mark(format!("found: {place}")),
        _ if key < piece.records.first()?.key || key > piece.records.last()?.key => return None,
        Some(false) => Sign::Routine.mark("↓ the Bloom filter says no, so no block is read"),
        _ => Sign::Routine.mark(format!("↓ {place}, which lacks the key")),
    })
}

/// Notes the tombstones, and the records that newer ones hide.
fn note_outdated(newest_first: &mut [Part]) {
    let mut is_deleted = BTreeMap::new();
    for record in newest_first
        .iter_mut()
        .flat_map(|part| part.records.iter_mut().rev())
    {
        let newer = is_deleted.insert(record.key.clone(), record.value.is_none());
        record.is_outdated = newer.is_some();
        let note = match newer {
            Some(true) => Some("deleted"),
            Some(false) => Some("replaced"),
            None => record.value.is_none().then_some("tombstone"),
        };
        record.note = note.map(|words| Sign::Routine.mark(words));
    }
}

/// Returns the pages of a tree. A piece of a leaf has no values, so they come from the tree's `rows`.
fn pages(pieces: &[Piece], dirty: &[String], rows: Vec<Record>) -> Vec<Part> {
    let (mut rows, mut parts) = (rows.into_iter(), Vec::new());
    for piece in pieces {
        let (kind, records) = if piece.index.is_empty() {
            (
                PartKind::Leaf,
                rows.by_ref().take(piece.records.len()).collect(),
            )
        } else {
            (
                PartKind::Inner,
                piece.index.iter().map(|key| record(key, None)).collect(),
            )
        };
        parts.push(Part {
            is_dirty: dirty.contains(&piece.name),
            ..Part::new(kind, piece.name.clone(), records)
        });
    }
    assert!(rows.next().is_none(), "a row is in no leaf");
    parts
}
