//! Opens a page B-tree, either by creating its files or by redoing the logged changes that its
//! pages may lack.
//!
//! ```text
//!   meta page: "redo from S" ──► frames of batches after S, in order ──► images installed, cells and differences redone
//! ```
//!
//! Pages are installed or changed in the pool, and evicted pages are written to the file as usual.
//! A crash during recovery is therefore no different from any other crash, and the next recovery
//! starts at S again. It skips pages whose LSN shows that they are already up to date, and restores
//! torn pages from their images.

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, OpenMode};

use super::header::{Header, Meta, TREE_KIND};
use super::redo::{Payload, Record, records};
use super::segments::{FrameAt, Segments};
use super::store::Store;
use super::{dump, salvage};
use crate::frame::OnCorruption;
use crate::pages::file::PageFile;
use crate::pages::meta::{self, META_PAGES};
use crate::pages::{Kind, PAGE_BYTES, Page, PageNo, ReadPages, Root, chain};
use crate::{EngineError, EngineOptions, Planted, Recovery, batch};

/// Opens or creates the engine's files and runs recovery. If salvage is enabled, this also verifies
/// everything, and rebuilds the tree from the remaining data if it finds corruption.
pub(super) fn open(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<(Store, Recovery), EngineError> {
    if options.on_corruption == OnCorruption::Refuse {
        return open_sound(disk, options);
    }
    let sound = open_sound(disk, options).and_then(|(mut store, recovery)| {
        dump::verify(&mut store, disk)?;
        Ok((store, recovery))
    });
    match sound {
        Err(EngineError::Corrupt { .. }) => salvage::in_place(disk, options),
        other => other,
    }
}

/// Opens files that have no damage other than writes torn by a crash.
pub(super) fn open_sound(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<(Store, Recovery), EngineError> {
    let options = &EngineOptions {
        on_corruption: OnCorruption::Refuse,
        ..options.clone()
    };
    let name = format!("{}{}", options.file_prefix, super::FILE_NAME);
    let mut recovery = Recovery::default();
    let mut frames = Vec::new();
    let numbers = Segments::list(disk, options)?;
    let file = match disk.open(&name, OpenMode::Existing) {
        Ok(file) => file,
        Err(DiskError::NotFound(_)) => return create(disk, options, &name, &numbers),
        Err(error) => return Err(error.into()),
    };
    let mut file = PageFile::new(&name, file, options.planted);
    let (number, own) = meta::read(disk, &mut file, &TREE_KIND)?;
    let meta = Meta::decode(number, &own);
    let has_before = meta::is_whole_before(disk, &mut file, &TREE_KIND, number)?;
    let gone = |what: &str| file.corrupt(PageNo(0), what);
    if numbers.first().is_none_or(|first| *first > meta.redo) {
        return Err(gone("the redo log that it needs is missing"));
    }
    let needed = meta.redo.min(meta.header.shippable);
    let numbers = Segments::drop_needless(disk, options, numbers, needed)?;
    let log = Segments::open(
        disk,
        options,
        &numbers,
        meta.redo,
        &mut frames,
        &mut recovery,
    )?;
    if log.oldest() > meta.redo {
        return Err(gone("the redo log that it needs is missing"));
    }
    if log.positions.end().0 < meta.redo {
        return Err(gone("the redo log ends before the last checkpoint"));
    }
    // The process may have died and left pages that exist only in the operating system's cache.
    file.sync(disk)?;
    let mut store = Store::new(options, file, log, meta);
    store.is_other_meta_torn = !has_before;
    redo(&mut store, disk, &frames, &mut recovery)?;
    recovery.read_bytes += store.file.read_bytes;
    Ok((store, recovery))
}

/// Creates the files of an empty tree. The log is created first, so if a tree is ever found without
/// a log, the log must have been lost.
fn create(
    disk: &mut dyn Disk,
    options: &EngineOptions,
    name: &str,
    numbers: &[u64],
) -> Result<(Store, Recovery), EngineError> {
    let mut recovery = Recovery::default();
    let mut frames = Vec::new();
    let log = Segments::open(disk, options, numbers, 0, &mut frames, &mut recovery)?;
    if log.oldest() > 0 || !frames.is_empty() {
        return Err(EngineError::corrupt(
            name,
            0,
            "the file is missing, although its redo log exists",
        ));
    }
    let root = Root {
        page: PageNo(META_PAGES),
        height: 1,
    };
    let meta = Meta {
        number: 1,
        redo: 0,
        header: Header {
            root,
            page_count: META_PAGES + 1,
            ..Header::default()
        },
    };
    let mut leaf = Page::new(Kind::Leaf, 0);
    leaf.seal(root.page);
    let mut bytes = Vec::with_capacity(3 * PAGE_BYTES);
    for number in [0, 1] {
        bytes.extend_from_slice(&meta::encode(&TREE_KIND, number, &meta.encode()));
    }
    bytes.extend_from_slice(leaf.bytes());
    let new_name = format!("{name}.new");
    let mut file = PageFile::create(disk, &new_name, options.planted)?;
    file.append_raw(disk, &bytes)?;
    file.sync(disk)?;
    disk.rename(&new_name, name)?;
    if options.planted != Planted::SkipsDirectorySync {
        disk.sync_dir()?;
    }
    let file = file.renamed(name);
    Ok((Store::new(options, file, log, meta), recovery))
}

/// Redoes the changes in the given frames.
fn redo(
    store: &mut Store,
    disk: &mut dyn Disk,
    frames: &[FrameAt],
    recovery: &mut Recovery,
) -> Result<(), EngineError> {
    // This collects the parts of the next batch.
    let mut parts: Vec<(FrameAt, Bytes)> = Vec::new();
    for &at in frames {
        let bytes = store.log.read(disk, at)?;
        recovery.read_bytes += bytes.len() as u64;
        let malformed = |store: &Store, what: String| store.log.corrupt(at, &what);
        match Payload::read(&bytes).map_err(|what| malformed(store, what))? {
            Payload::Part { part, .. } => {
                // A failed batch can leave part frames behind, and the next batch then reuses the
                // failed batch's number.
                if part == 0 {
                    parts.clear();
                }
                parts.push((at, bytes.clone()));
            }
            Payload::Batch {
                number,
                parts: count,
                header,
                changes,
                records,
            } => {
                apply(store, disk, at, number, changes, records)?;
                if usize::from(count) > parts.len() {
                    return Err(malformed(
                        store,
                        "parts of the batch are missing".to_owned(),
                    ));
                }
                parts.truncate(usize::from(count));
                for (at, part) in parts.drain(..) {
                    let Ok(Payload::Part { records, .. }) = Payload::read(&part) else {
                        unreachable!("it was read as a part");
                    };
                    apply(store, disk, at, number, &[], records)?;
                }
                store.header = header;
                let changes = batch::check(changes).map_err(|what| malformed(store, what))?;
                recovery.records += changes;
            }
        }
    }
    Ok(())
}

/// Redoes the records of one frame.
fn apply(
    store: &mut Store,
    disk: &mut dyn Disk,
    at: FrameAt,
    number: u64,
    changes: &[u8],
    bytes: &[u8],
) -> Result<(), EngineError> {
    let mut leaves = Vec::new();
    for record in records(bytes, changes) {
        let record = record.map_err(|what| store.log.corrupt(at, &what))?;
        match record {
            Record::Image { no, mut page } => {
                page.set_lsn(number);
                store.restore(disk, no, *page)?;
            }
            Record::Chain { bytes, pages } => {
                for (no, mut page) in chain::pages(bytes, &pages) {
                    page.set_lsn(number);
                    store.restore(disk, no, page)?;
                }
            }
            Record::Difference { no, pieces } => {
                let ignores_lsn = store.is_planted(Planted::TreeRedoIgnoresLsn);
                let page = store.redo_page(disk, no)?;
                if page.lsn() < number || ignores_lsn {
                    for (from, piece) in pieces {
                        page.bytes_mut()[from..from + piece.len()].copy_from_slice(piece);
                    }
                    page.set_lsn(number);
                }
            }
            Record::Set { leaf, .. } | Record::Remove { leaf, .. } => {
                let ignores_lsn = store.is_planted(Planted::TreeRedoIgnoresLsn);
                let page = store.redo_page(disk, leaf)?;
                if page.lsn() >= number && !ignores_lsn {
                    continue;
                }
                redo_cell(page, &record).map_err(|what| store.log.corrupt(at, &what))?;
                // A leaf gets its LSN only after all of the batch's cells are set. It stays pinned
                // until then, because a partial batch must not reach the file.
                store.pin(leaf, true);
                leaves.push(leaf);
            }
        }
    }
    for leaf in leaves {
        store.redo_page(disk, leaf)?.set_lsn(number);
        store.pin(leaf, false);
    }
    Ok(())
}

/// Redoes the setting or removal of one cell.
pub(super) fn redo_cell(page: &mut Page, record: &Record<'_>) -> Result<(), String> {
    let (slots, is_leaf) = (page.count(), page.kind() == Some(Kind::Leaf));
    let done = match record {
        Record::Set {
            slot,
            replaces,
            cell,
            ..
        } => {
            let in_range = *slot < slots || (!replaces && *slot == slots);
            is_leaf && in_range && page.put_cell(*slot, *replaces, cell)
        }
        Record::Remove { slot, .. } if is_leaf && *slot < slots => {
            page.remove_cell(*slot);
            true
        }
        _ => false,
    };
    done.then_some(())
        .ok_or_else(|| "a change to a cell can't be redone".to_owned())
}
