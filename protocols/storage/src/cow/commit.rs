//! Opening and committing, which move the file from one consistent state to the next.
//!
//! ```text
//!   commit n    pages of this epoch, list of free pages ──► sync ──► meta page n, in the slot of n − 2 ──► sync ──► seal n
//!                 a crash here recovers n − 1                          here: n − 1 or n                   here: n
//! ```
//!
//! The *seal* is a marker that records that a commit is durable. It makes it possible to
//! distinguish a meta page torn by a crash from one that was corrupted later. If the newest intact
//! meta page is older than the seal, the file is rejected. The seal is written after the commit's
//! sync and becomes durable with the next sync.
//!
//! A crash or a failed write may tear either the seal or the inactive meta page. It must never tear
//! both, because that would be indistinguishable from corruption. Two rules ensure this:
//!
//! - A commit begins with an intact seal. If the last write of the seal failed, the commit first
//!   writes it again, and fails if it cannot. Syncing the pages makes the seal durable before the
//!   meta page is written.
//! - The seal is not updated while the inactive meta page may be torn. An old seal is still
//!   correct, although it detects less corruption.
//!
//! A meta page may reach the disk even though its write failed, and it may then become the current
//! meta page after the next crash. The pages that it refers to must therefore stay intact. To
//! ensure this, no pages are overwritten until that meta page has been durably replaced with the
//! current state.

use seedbed_sim::{Disk, DiskError, OpenMode, SyncTicket};

use super::free::Freed;
use super::list::{FreeListPage, NewList};
use super::meta::{COW_KIND, FIRST_PAGES, Meta, SEAL_PAGE, next_number, read_seal, seal};
use super::store::{OtherMeta, Store, Tree};
use super::{dump, salvage};
use crate::frame::OnCorruption;
use crate::pages::file::PageFile;
use crate::pages::{Kind, PAGE_BYTES, Page, PageNo, ReadPages, Root, meta};
use crate::{EngineError, EngineOptions, Planted, Recovery};

/// Opens or creates the engine's file. If salvage is enabled, this also verifies everything, and
/// rebuilds the tree from the remaining data if it finds corruption.
pub(super) fn open(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<(Store, Recovery), EngineError> {
    if options.on_corruption == OnCorruption::Refuse {
        return open_sound(disk, options);
    }
    let sound = open_sound(disk, options).and_then(|(mut store, recovery)| {
        dump::verify(&mut store, disk, &[])?;
        Ok((store, recovery))
    });
    match sound {
        Err(EngineError::Corrupt { .. }) => salvage::in_place(disk, options),
        other => other,
    }
}

/// Opens a file that has no damage other than writes torn by a crash.
pub(super) fn open_sound(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<(Store, Recovery), EngineError> {
    let name = format!("{}engine.cow", options.file_prefix);
    let file = match disk.open(&name, OpenMode::Existing) {
        Ok(file) => file,
        Err(DiskError::NotFound(_)) => return create(disk, options, &name),
        Err(error) => return Err(error.into()),
    };
    let mut file = PageFile::new(&name, file, options.planted);
    let (number, own) = meta::read(disk, &mut file, &COW_KIND)?;
    let mut newest = Meta::decode(number, &own);
    let has_before = meta::is_whole_before(disk, &mut file, &COW_KIND, number)?;
    let sealed = read_seal(disk, &mut file)?;
    match sealed {
        Some(sealed) if sealed > number => {
            let what = format!("commit {sealed} was durable, but its meta page is missing");
            return Err(file.corrupt(PageNo((sealed % 2) as u32), &what));
        }
        None if !has_before => {
            return Err(file.corrupt(SEAL_PAGE, "the seal and a meta page are damaged"));
        }
        _ => {}
    }
    // The process may have died and left pages that exist only in the operating system's cache.
    file.sync(disk)?;
    let listed = FreeListPage::read(disk, &mut file, &newest)?;
    newest.list = listed.iter().map(|page| page.no).collect();
    let mut store = Store::new(options, file, newest);
    store.pages.free = listed.iter().flat_map(FreeListPage::numbers).collect();
    store.listed = listed;
    if !has_before {
        store.other_meta = OtherMeta::Torn;
    }
    store.sealed = sealed;
    store.write_seal(disk)?;
    let recovery = Recovery {
        read_bytes: store.file.read_bytes,
        ..Recovery::default()
    };
    Ok((store, recovery))
}

/// Creates the file of an empty tree.
fn create(
    disk: &mut dyn Disk,
    options: &EngineOptions,
    name: &str,
) -> Result<(Store, Recovery), EngineError> {
    let root = Root {
        page: PageNo(FIRST_PAGES),
        height: 1,
    };
    let meta = |number| Meta {
        number,
        epoch: number,
        batches: 0,
        tree: Tree {
            root,
            page_count: FIRST_PAGES + 1,
            ..Tree::default()
        },
        list: Vec::new(),
    };
    let mut bytes = Vec::with_capacity(4 * PAGE_BYTES);
    for number in [0, 1] {
        bytes.extend_from_slice(&meta::encode(&COW_KIND, number, &meta(number).encode()));
    }
    bytes.extend_from_slice(&seal(1));
    bytes.resize(SEAL_PAGE.offset() as usize + PAGE_BYTES, 0);
    let mut leaf = Page::new(Kind::Leaf, 0);
    leaf.seal(root.page);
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
    let mut store = Store::new(options, file, meta(1));
    store.meta_before = Some(meta(0));
    store.sealed = Some(1);
    Ok((store, Recovery::default()))
}

/// Whether a commit blocks until it is durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Wait {
    ForIt,
    ForTheTicket,
}

impl Store {
    /// Makes all writes durable, and blocks until they are.
    pub(super) fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if self.positions.durable() == self.positions.end() && !self.is_dirty {
            return Ok(());
        }
        let is_committed = !self.is_dirty;
        if self.is_planted(Planted::AcknowledgesBeforeSync) {
            self.positions.synced();
            return Ok(());
        }
        if is_committed {
            // A commit is in progress, and nothing has been written since it began.
            self.sync_file(disk)?;
        } else {
            self.commit(disk, Wait::ForIt)?;
        }
        self.under_way = None;
        self.positions.synced();
        self.write_seal_if_possible(disk)
    }

    /// Starts making all writes durable.
    pub(super) fn sync_later(
        &mut self,
        disk: &mut dyn Disk,
    ) -> Result<Option<SyncTicket>, EngineError> {
        if self.positions.durable() == self.positions.end() && !self.is_dirty {
            return Ok(None);
        }
        let ticket = if self.is_dirty {
            let ticket = self.commit(disk, Wait::ForTheTicket)?;
            self.under_way = ticket;
            ticket
        } else {
            Some(self.sync_file_later(disk)?)
        };
        if let Some(ticket) = ticket {
            self.positions.sync_begun(ticket);
        }
        Ok(ticket)
    }

    fn sync_file(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let synced = self.file.sync(disk);
        synced.map_err(|error| self.noted(error.into()))
    }

    fn sync_file_later(&mut self, disk: &mut dyn Disk) -> Result<SyncTicket, EngineError> {
        let ticket = disk.sync_later(self.file.handle());
        ticket.map_err(|error| self.noted(error.into()))
    }

    /// Handles a completed sync.
    pub(super) fn on_synced(&mut self, ticket: SyncTicket) {
        self.positions.on_synced(ticket);
        if self.under_way == Some(ticket) {
            self.under_way = None;
        }
    }

    /// Writes the seal for the newest commit, if that commit is durable and writing the seal is
    /// safe.
    pub(super) fn write_seal(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let number = self.meta.number;
        let harms = self.under_way.is_some() || self.other_meta != OtherMeta::Whole;
        if self.sealed == Some(number) || harms {
            return Ok(());
        }
        self.sealed = None;
        self.file.write_raw(disk, SEAL_PAGE, &seal(number))?;
        self.sealed = Some(number);
        Ok(())
    }

    /// Writes the seal like `write_seal`, but ignores a failed write. The commit is still durable,
    /// and the next commit writes the seal.
    pub(super) fn write_seal_if_possible(
        &mut self,
        disk: &mut dyn Disk,
    ) -> Result<(), EngineError> {
        match self.write_seal(disk) {
            Err(EngineError::Disk(DiskError::Full(_) | DiskError::Write { .. })) => Ok(()),
            written => written,
        }
    }

    /// Ensures that a crash cannot resurrect a failed commit. The failed commit's meta page is
    /// overwritten with a copy of the current meta page, which is given the previous commit number.
    pub(super) fn repair_other_meta(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let forgets = self.is_planted(Planted::CowForgetsFailedMeta);
        if self.other_meta != OtherMeta::Unknown || forgets {
            return Ok(());
        }
        let number = self.meta.number - 1;
        let copy = Meta {
            number,
            ..self.meta.clone()
        };
        meta::write(disk, &mut self.file, &COW_KIND, number, &copy.encode())?;
        self.sync_file(disk)?;
        self.meta_before = Some(copy);
        self.other_meta = OtherMeta::Whole;
        self.release();
        Ok(())
    }

    /// Commits all writes since the last commit.
    fn commit(
        &mut self,
        disk: &mut dyn Disk,
        wait: Wait,
    ) -> Result<Option<SyncTicket>, EngineError> {
        self.repair_other_meta(disk)?;
        self.write_seal(disk)?;
        let page_count = self.tree.page_count;
        let list = NewList::make(self);
        if let Err(error) = self.write_commit(disk, &list) {
            list.give_back(self);
            self.tree.page_count = page_count;
            self.pages.free = self
                .pages
                .free
                .iter()
                .copied()
                .filter(|no| no.0 < page_count)
                .collect();
            return Err(error);
        }
        let ticket = match wait {
            Wait::ForIt => {
                self.sync_file(disk)?;
                None
            }
            Wait::ForTheTicket => Some(self.sync_file_later(disk)?),
        };
        self.committed(list);
        Ok(ticket)
    }

    /// Writes a commit up to and including its meta page, but does not sync the meta page.
    fn write_commit(&mut self, disk: &mut dyn Disk, list: &NewList) -> Result<(), EngineError> {
        let new = self.next_meta(list);
        let writes_meta_first = self.is_planted(Planted::CowWritesMetaBeforePages);
        if writes_meta_first {
            meta::write(disk, &mut self.file, &COW_KIND, new.number, &new.encode())?;
        }
        self.write_dirty(disk)?;
        let pages = list.content(self.epoch);
        let pages = pages.iter().map(|(no, page)| (*no, page));
        self.file.write(disk, pages, |_| {})?;
        if !writes_meta_first {
            self.sync_file(disk)?;
            self.under_way = None;
            self.other_meta = OtherMeta::Unknown;
            meta::write(disk, &mut self.file, &COW_KIND, new.number, &new.encode())?;
        }
        Ok(())
    }

    fn next_meta(&self, list: &NewList) -> Meta {
        Meta {
            number: next_number(self),
            epoch: self.epoch,
            batches: self.positions.end().0,
            tree: self.tree,
            list: list.numbers(),
        }
    }

    /// Starts a new epoch after the new meta page has been written.
    fn committed(&mut self, list: NewList) {
        let new = self.next_meta(&list);
        let old = std::mem::replace(&mut self.meta, new);
        let freed = self.epoch;
        let replaced = old.list.iter().filter(|no| !self.meta.list.contains(no));
        let replaced = replaced.map(|no| Freed {
            no: *no,
            born: old.epoch,
            freed,
        });
        self.pages.waiting.extend(replaced);
        self.pages.changes = Some(Vec::new());
        self.listed = list.into_pages();
        self.meta_before = Some(old);
        self.epoch += 1;
        self.is_dirty = false;
        self.other_meta = OtherMeta::Whole;
        self.release();
    }
}
