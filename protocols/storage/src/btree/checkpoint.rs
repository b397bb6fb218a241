//! Checkpoints, which limit how much of the log redo must replay.
//!
//! A checkpoint is *fuzzy*: it runs in slices, and writes continue between them.
//!
//! ```text
//!   begin     the log is synced and a new segment is started, after S batches.
//!             From now on, the first change to a page logs its image.
//!   slices    the pages that were dirty at S are written in their current state; later changes are in the log after S
//!   end       the file is synced · the meta page records "redo from S" · it is synced · old segments are removed
//! ```

use seedbed_sim::Disk;

use super::header::{Header, Meta, TREE_KIND};
use super::store::Store;
use crate::pages::{PAGE_BYTES, PageNo, PageRef, ReadPages, meta};
use crate::{EngineError, Planted, Progress};

/// The file size above which the log may grow to the size of the file before a checkpoint is due.
const SMALL_FILE_BYTES: u64 = 16 * 1024 * 1024;

/// A checkpoint in progress.
#[derive(Clone, Debug)]
pub(super) struct Checkpoint {
    /// The number of batches that precede the checkpoint.
    start: u64,
    /// The tree header at the start of the checkpoint.
    header: Header,
    /// The pages that were dirty at the start and may not have been written since. The last page in
    /// the list is written next.
    todo: Vec<PageNo>,
}

impl Checkpoint {
    /// Begins a checkpoint.
    pub(super) fn begin(store: &mut Store, disk: &mut dyn Disk) -> Result<Self, EngineError> {
        let options = store.options.clone();
        let rotated = store.log.rotate(disk, &options);
        rotated.map_err(|error| store.noted(error))?;
        let start = store.log.positions.end().0;
        if !store.is_planted(Planted::TreeOmitsImages) {
            store.checkpoint_start = start;
        }
        let mut todo = store.pool.dirty();
        todo.reverse();
        Ok(Self {
            start,
            header: store.header,
            todo,
        })
    }

    /// Returns the number of pages that remain to be written.
    pub(super) fn pages_left(&self) -> usize {
        self.todo.len()
    }

    /// Writes approximately `budget_bytes` of pages.
    pub(super) fn slice(
        &mut self,
        store: &mut Store,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<u64, EngineError> {
        let most = (budget_bytes / PAGE_BYTES as u64).max(1) as usize;
        let mut pages: Vec<(PageNo, PageRef)> = Vec::new();
        let from = self.todo.len().saturating_sub(most);
        for no in self.todo[from..].iter().rev() {
            if let Some(frame) = store.pool.peek(*no)
                && frame.is_dirty()
            {
                pages.push((*no, PageRef::clone(&frame.page)));
            }
        }
        store.make_durable(disk, &pages)?;
        store.write_pages(disk, &pages)?;
        self.todo.truncate(from);
        Ok((pages.len() * PAGE_BYTES) as u64)
    }

    /// Completes the checkpoint. All of its pages must have been written.
    pub(super) fn end(self, store: &mut Store, disk: &mut dyn Disk) -> Result<(), EngineError> {
        assert!(
            self.todo.is_empty(),
            "{} pages are to be written",
            self.todo.len()
        );
        if !store.is_planted(Planted::TreeForgetsToSyncPages) {
            let synced = store.file.sync(disk);
            synced.map_err(|error| store.noted(error.into()))?;
        }
        let meta = Meta {
            number: store.meta.number + 1,
            redo: self.start,
            header: self.header,
        };
        if store.is_planted(Planted::TreeDropsLogEarly) {
            store.log.drop_before(disk, self.start, 0)?;
        }
        store.write_meta(disk, meta)?;
        let kept = store.settings().log_kept_bytes;
        store.log.drop_before(disk, self.start, kept)
    }
}

impl Store {
    /// Writes a meta page and makes it durable.
    pub(super) fn write_meta(
        &mut self,
        disk: &mut dyn Disk,
        meta: Meta,
    ) -> Result<(), EngineError> {
        self.is_other_meta_torn = true;
        meta::write(
            disk,
            &mut self.file,
            &TREE_KIND,
            meta.number,
            &meta.encode(),
        )?;
        let synced = self.file.sync(disk);
        synced.map_err(|error| self.noted(error.into()))?;
        self.meta = meta;
        self.is_other_meta_torn = false;
        Ok(())
    }
}

/// The checkpoint state of an engine.
#[derive(Clone, Debug, Default)]
pub(super) struct Checkpoints {
    pub(super) under_way: Option<Checkpoint>,
    /// The number of completed checkpoints.
    pub(super) count: u64,
}

impl Checkpoints {
    /// Returns the number of log bytes after which a checkpoint is due. The limit grows with the
    /// file, so that page images do not make up the whole log.
    fn due_after_bytes(store: &Store) -> u64 {
        let settings = store.settings();
        let file_bytes = store.file_bytes();
        let for_file = if file_bytes > SMALL_FILE_BYTES {
            file_bytes.min(settings.checkpoint_log_bytes_max)
        } else {
            1
        };
        settings.checkpoint_log_bytes.max(for_file)
    }

    /// Returns whether a checkpoint is due.
    fn is_due(store: &Store) -> bool {
        store.log.bytes_since(store.checkpoint_start) >= Self::due_after_bytes(store)
    }

    /// Performs one slice of a checkpoint that is in progress or due.
    pub(super) fn maintain(
        &mut self,
        store: &mut Store,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<Progress, EngineError> {
        let mut progress = Progress::IDLE;
        if self.under_way.is_none() {
            if !Self::is_due(store) {
                return Ok(progress);
            }
            self.under_way = Some(Checkpoint::begin(store, disk)?);
        }
        progress.is_idle = false;
        let checkpoint = self.under_way.as_mut().expect("one is under way");
        while checkpoint.pages_left() > 0 && progress.bytes <= budget_bytes {
            progress.bytes += checkpoint.slice(store, disk, budget_bytes - progress.bytes)?;
            if progress.bytes == budget_bytes {
                break;
            }
        }
        if checkpoint.pages_left() == 0 && progress.bytes <= budget_bytes {
            self.finish(store, disk)?;
            progress.is_idle = !Self::is_due(store);
        }
        Ok(progress)
    }

    fn finish(&mut self, store: &mut Store, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if let Some(checkpoint) = self.under_way.clone() {
            checkpoint.end(store, disk)?;
            self.under_way = None;
            self.count += 1;
        }
        Ok(())
    }

    /// Finishes the checkpoint in progress, or performs a complete checkpoint if there is none.
    pub(super) fn run(
        &mut self,
        store: &mut Store,
        disk: &mut dyn Disk,
    ) -> Result<(), EngineError> {
        if self.under_way.is_none() {
            self.under_way = Some(Checkpoint::begin(store, disk)?);
        }
        while let Some(checkpoint) = &mut self.under_way {
            if checkpoint.pages_left() == 0 {
                return self.finish(store, disk);
            }
            checkpoint.slice(store, disk, u64::MAX)?;
        }
        Ok(())
    }

    /// Forces a checkpoint if the log has grown far too long because maintenance is not being run.
    pub(super) fn keep_up(
        &mut self,
        store: &mut Store,
        disk: &mut dyn Disk,
    ) -> Result<(), EngineError> {
        let bound = Self::due_after_bytes(store).saturating_mul(2);
        if store.log.bytes_since(store.meta.redo) > bound {
            self.run(store, disk)?;
        }
        Ok(())
    }
}
