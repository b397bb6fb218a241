//! Compaction, which makes the file as short as possible.
//!
//! Free pages at the end of the file are truncated. If many pages in the middle are free, the tree
//! is rewritten to a new file that replaces the old one. The alternative would be to move pages one
//! at a time, each together with its path from the root. Moving a multi-page value would then
//! require enough free pages earlier in the file to hold the whole value. Rewriting temporarily
//! needs space for both files, and a crash leaves one or the other.
//!
//! Pages held by snapshots cannot move, so while a snapshot is open, the file can be truncated but
//! not rewritten.

use seedbed_sim::Disk;

use super::commit::open_sound;
use super::meta::FIRST_PAGES;
use super::salvage::write_metas;
use super::store::Store;
use crate::EngineError;
use crate::pages::bulk;
use crate::pages::file::PageFile;
use crate::pages::{PageNo, is_worth_writing_anew};

impl Store {
    /// Compacts the file as described in the [module](self) documentation. All writes are durable
    /// when this method returns.
    pub(super) fn compact(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        // After three commits, neither meta page needs any page that was replaced earlier.
        for _ in 0..3 {
            self.is_dirty = true;
            self.pages.changes = None;
            self.sync(disk)?;
        }
        self.cut_off(disk)?;
        self.sync(disk)?;
        let free = self.pages.free.len() as u32;
        if self.held.is_empty() && is_worth_writing_anew(free, self.tree.page_count) {
            self.write_anew(disk)?;
        }
        Ok(())
    }

    /// Writes the tree to a new file, which then replaces the current one.
    fn write_anew(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let name = self.file.name().to_owned();
        let new_name = format!("{name}.new");
        let (root, batches) = (self.tree.root, self.positions.end().0);
        let mut file = PageFile::create(disk, &new_name, self.options.planted)?;
        let fill_percent = self.settings().bulk_fill_percent;
        let written =
            bulk::copy::<false, _>(self, root, &mut file, disk, FIRST_PAGES, fill_percent)
                .and_then(|loaded| write_metas(disk, &mut file, &loaded, batches));
        if let Err(error) = written.and_then(|()| Ok(disk.close(file.handle())?)) {
            return Err(file.given_up(disk, error));
        }
        disk.rename(&new_name, &name)?;
        self.poisoned = true;
        disk.sync_dir()?;
        disk.close(self.file.handle())?;
        let (mut store, _) = open_sound(disk, &self.options)?;
        store.file.read_bytes += self.file.read_bytes + file.read_bytes;
        store.file.written_bytes += self.file.written_bytes + file.written_bytes;
        *self = store;
        Ok(())
    }

    /// Truncates free pages at the end of the file.
    pub(super) fn cut_off(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.repair_other_meta(disk)?;
        self.write_seal_if_possible(disk)?;
        let mut page_count = self.tree.page_count;
        while page_count > 0 && self.pages.free.contains(&PageNo(page_count - 1)) {
            page_count -= 1;
        }
        if page_count < self.tree.page_count {
            disk.truncate(self.file.handle(), PageNo(page_count).offset())?;
            for no in page_count..self.tree.page_count {
                self.pages.is_cut_off(PageNo(no));
            }
            self.pool.forget_from(PageNo(page_count));
            self.tree.page_count = page_count;
            self.is_dirty = true;
        }
        Ok(())
    }
}
