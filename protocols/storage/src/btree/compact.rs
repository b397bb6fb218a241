//! Compaction, which rewrites the tree to a new file when many pages of the old file are free.
//!
//! The new file is written immediately after a checkpoint. The pages then include everything in the
//! log, so the new file can continue with the same log. A crash leaves either the old file or the
//! new one, and both are complete.

use seedbed_sim::Disk;

use super::header::{Header, Meta, TREE_KIND};
use super::store::Store;
use crate::EngineError;
use crate::pages::file::PageFile;
use crate::pages::meta::{self, META_PAGES};
use crate::pages::pool::Pool;
use crate::pages::{bulk, is_worth_writing_anew};

impl Store {
    /// Rewrites the tree if that is worthwhile. No snapshots may be open, and every page must
    /// already be in the file.
    pub(super) fn compact(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let header = self.header;
        if !is_worth_writing_anew(header.free_count, header.page_count) {
            return Ok(());
        }
        let name = self.file.name().to_owned();
        let new_name = format!("{name}.new");
        let mut file = PageFile::create(disk, &new_name, self.options.planted)?;
        let meta = match self.write_anew(disk, &mut file) {
            Ok(meta) => meta,
            Err(error) => return Err(file.given_up(disk, error)),
        };
        disk.rename(&new_name, &name)?;
        disk.sync_dir().map_err(|error| self.noted(error.into()))?;
        disk.close(self.file.handle())?;
        file.read_bytes += self.file.read_bytes;
        file.written_bytes += self.file.written_bytes;
        self.file = file.renamed(&name);
        self.pool = Pool::default();
        self.header = meta.header;
        self.meta = meta;
        self.is_other_meta_torn = false;
        Ok(())
    }

    /// Writes and syncs a complete new file, and returns the newer of its meta pages.
    fn write_anew(
        &mut self,
        disk: &mut dyn Disk,
        file: &mut PageFile,
    ) -> Result<Meta, EngineError> {
        let fill_percent = self.settings().bulk_fill_percent;
        let root = self.header.root;
        let loaded = bulk::copy::<true, _>(self, root, file, disk, META_PAGES, fill_percent)?;
        let header = Header {
            root: loaded.root,
            page_count: loaded.page_count,
            keys: loaded.keys,
            live_bytes: loaded.bytes,
            shippable: self.header.shippable,
            ..Header::default()
        };
        let meta = |number| Meta {
            number,
            redo: self.meta.redo,
            header,
        };
        for number in [0, 1] {
            meta::write(disk, file, &TREE_KIND, number, &meta(number).encode())?;
        }
        file.sync(disk)?;
        Ok(meta(1))
    }
}
