//! Inspection of a page B-tree. This module verifies all invariants, dumps the files as text, and
//! describes the tree's shape for display in panels.

use seedbed_sim::{Disk, OpenMode};

use super::BTreeEngine;
use super::header::TREE_KIND;
use super::redo::{Payload, Record, records};
use super::store::{Store, list_entry};
use crate::batch;
use crate::inspection::{LogShape, PageShape, PoolShape, Structure, TreeShape};
use crate::pages::check::{
    Census, VisitedPages, check, check_current, count_by_scan, dump_page, same_in_file,
};
use crate::pages::file::PageFile;
use crate::pages::meta::{self, META_PAGES};
use crate::pages::{Kind, PAGE_BYTES, PageNo, PageRef, ReadPages};
use crate::{Engine, EngineError, Inspection, Planted};

/// Returns whether each page of the tree in the file `name` is damaged, without opening the engine.
/// The meta pages, and pages that were never written, count as intact.
///
/// # Errors
/// Returns an error if the file is missing or can't be read.
pub fn damaged_pages(disk: &mut dyn Disk, name: &str) -> Result<Vec<bool>, EngineError> {
    let handle = disk.open(name, OpenMode::Existing)?;
    let count = disk.len(handle)?.div_ceil(PAGE_BYTES as u64) as u32;
    let (mut file, mut damaged) = (PageFile::new(name, handle, Planted::default()), Vec::new());
    for no in (0..count).map(PageNo) {
        let is_written = file.read_raw(disk, no)?.iter().any(|byte| *byte != 0);
        damaged.push(no.0 >= META_PAGES && is_written && file.read(disk, no).is_err());
    }
    disk.close(handle)?;
    Ok(damaged)
}

/// Reads and verifies every page and every frame, and returns statistics on the tree's structure.
pub(super) fn verify(store: &mut Store, disk: &mut dyn Disk) -> Result<Census, EngineError> {
    let (number, is_torn) = (store.meta.number, store.is_other_meta_torn);
    meta::verify(disk, &mut store.file, &TREE_KIND, number, is_torn)?;
    let header = store.header;
    let mut met = VisitedPages::new(header.page_count);
    let census = check_current(store, disk, META_PAGES, &mut met)?;
    let used: Vec<PageNo> = met.pages().skip(META_PAGES as usize).collect();
    let listed = free_list(store, disk, &mut met)?;
    if listed != header.free_count {
        let what = format!(
            "the free page count is {}, but the free list has {listed}",
            header.free_count
        );
        return Err(store.corrupt(header.free_head, &what));
    }
    if let Some(lost) = met.missing() {
        return Err(store.corrupt(lost, "the page is neither in use nor free"));
    }
    for no in used {
        same_in_file(&store.pool, &mut store.file, disk, no)?;
    }
    count_by_scan(store, disk, header.root, &census)?;
    store
        .log
        .walk(disk, &mut |_, _, payload| check_payload(payload))?;
    Ok(census)
}

/// Marks the free-list pages and the pages that they list as visited, and returns their total
/// number.
fn free_list(
    store: &mut Store,
    disk: &mut dyn Disk,
    met: &mut VisitedPages,
) -> Result<u32, EngineError> {
    let (mut no, mut count) = (store.header.free_head, 0);
    while no.is_some() {
        met.meet(store, no)?;
        let list = PageRef::clone(store.page(disk, no)?);
        if list.kind() != Some(Kind::Free) {
            return Err(store.corrupt(no, "the free list continues on a page of the wrong type"));
        }
        for index in 0..list.count() {
            met.meet(store, PageNo(list_entry(&list, index)))?;
        }
        count += 1 + list.count() as u32;
        no = list.left();
    }
    Ok(count)
}

fn check_payload(payload: &[u8]) -> Result<(), String> {
    let (changes, bytes) = match Payload::read(payload)? {
        Payload::Part { records, .. } => (&[][..], records),
        Payload::Batch {
            changes, records, ..
        } => (changes, records),
    };
    batch::check(changes)?;
    records(bytes, changes).try_for_each(|record| record.map(|_| ()))
}

/// Dumps the engine's files as text.
pub(super) fn dump(
    store: &mut Store,
    disk: &mut dyn Disk,
    line: &mut dyn FnMut(&str),
) -> Result<(), EngineError> {
    let (header, meta) = (store.header, store.meta);
    line(&format!("{}: {}", store.file.name(), TREE_KIND.name));
    line(&format!(
        "meta page {}: redo after batch {}, root {}, height {}",
        meta.number, meta.redo, meta.header.root.page.0, meta.header.root.height
    ));
    line(&format!(
        "now: root {}, height {}, {} pages, {} of them free, {} keys",
        header.root.page.0, header.root.height, header.page_count, header.free_count, header.keys
    ));
    let mut free = VisitedPages::new(header.page_count);
    free_list(store, disk, &mut free)?;
    for no in (META_PAGES..header.page_count).map(PageNo) {
        if free.has(no) {
            line(&format!("page {}: free", no.0));
        } else {
            dump_page(no, store.page(disk, no)?, line);
        }
    }
    // Collecting the statistics reads every page, so it is done last to avoid delaying the start of
    // the output.
    let census = check(
        store,
        disk,
        header.root,
        &mut VisitedPages::new(header.page_count),
    )?;
    line(&census.to_string());
    let mut last = String::new();
    store.log.walk(disk, &mut |name, offset, payload| {
        if name != last {
            line(&format!("{name}: {}", super::LOG_KIND.name));
            name.clone_into(&mut last);
        }
        dump_payload(offset, payload, line)
    })
}

fn dump_payload(offset: u64, payload: &[u8], line: &mut dyn FnMut(&str)) -> Result<(), String> {
    let (changes, bytes) = match Payload::read(payload)? {
        Payload::Part {
            number,
            part,
            records,
        } => {
            line(&format!("{offset}: part {part} of batch {number}"));
            (&[][..], records)
        }
        Payload::Batch {
            number,
            changes,
            records,
            ..
        } => {
            line(&format!("{offset}: batch {number}"));
            (changes, records)
        }
    };
    for change in batch::changes(changes) {
        line(&format!("  {}", change?));
    }
    for record in records(bytes, changes) {
        line(&match record? {
            Record::Set {
                leaf,
                slot,
                replaces,
                ..
            } => {
                let how = if replaces { "replace" } else { "insert" };
                format!("  page {}: {how} slot {slot}", leaf.0)
            }
            Record::Remove { leaf, slot } => format!("  page {}: remove slot {slot}", leaf.0),
            Record::Chain { bytes, pages } => {
                format!(
                    "  {} bytes on a chain of {} pages",
                    bytes.len(),
                    pages.len()
                )
            }
            Record::Image { no, page } => {
                let kind = page
                    .kind()
                    .map_or("nothing".to_owned(), |it| format!("{it:?}"));
                let (kind, count) = (kind.to_lowercase(), page.count());
                format!("  page {}: image of {kind} with {count} slots", no.0)
            }
            Record::Difference { no, pieces } => {
                let bytes: usize = pieces.iter().map(|(_, piece)| piece.len()).sum();
                format!(
                    "  page {}: {bytes} other bytes in {} places",
                    no.0,
                    pieces.len()
                )
            }
        });
    }
    Ok(())
}

/// Describes the engine for display in panels.
pub(super) fn inspect(engine: &BTreeEngine) -> Inspection {
    let store = &engine.store;
    let header = &store.header;
    let used = header.page_count - META_PAGES - header.free_count;
    let checkpoint = engine.checkpoints.under_way.as_ref();
    Inspection {
        engine: "btree",
        stats: engine.stats(),
        structure: Structure::Tree(Box::new(TreeShape {
            file: store.file.name().to_owned(),
            root: header.root.page.0,
            height: header.root.height,
            page_count: header.page_count,
            free_pages: header.free_count,
            free_list: None,
            fill_per_mille: (header.live_bytes * 1000)
                .checked_div(u64::from(used) * PAGE_BYTES as u64)
                .unwrap_or(0),
            pool: PoolShape::of(&store.pool, store.settings().pool_pages),
            path: PageShape::of_path(&store.pool, &store.pool.trail),
            pages: PageShape::of_pool(&store.pool),
            meta_number: store.meta.number,
            snapshots: engine
                .snapshots
                .contents()
                .map(|frozen| frozen.at)
                .collect(),
            old_pages: store.versions.len() as u64,
            log: Some(LogShape {
                segments: store.log.count(),
                bytes: store.log.stored_bytes(),
                written_bytes: store.log.written_bytes(),
                redo_after: store.meta.redo,
                redo_bytes: store.log.bytes_since(store.meta.redo),
                checkpoints: engine.checkpoints.count,
                checkpoint_pages_left: checkpoint.map(|checkpoint| checkpoint.pages_left() as u64),
                full_page_images: store.settings().full_page_images,
            }),
        })),
    }
}
