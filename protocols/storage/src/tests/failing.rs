//! A disk that fails on demand.

use std::sync::atomic::{AtomicU64, Ordering};

use seedbed_sim::{
    Disk, DiskCounters, DiskError, FileHandle, OpenMode, SimDisk, Spent, SyncTicket,
};

/// A wrapper that can fail calls before they reach the simulated disk.
pub(crate) struct FailingDisk {
    pub(crate) disk: SimDisk,
    /// Whether the disk acts as if full, so that an append writes half of its data and then fails.
    pub(crate) fails_appends: bool,
    /// The number of file and directory syncs that succeed before all further syncs fail.
    pub(crate) syncs_left: usize,
    /// Whether reads can be predicted, as on a simulated disk. Otherwise, the disk behaves like a
    /// real directory.
    pub(crate) allows_peeking: bool,
    pub(crate) copied_bytes: AtomicU64,
}

impl FailingDisk {
    /// Wraps `disk` with no failures enabled.
    pub(crate) fn sound(disk: SimDisk) -> Self {
        Self {
            disk,
            fails_appends: false,
            syncs_left: usize::MAX,
            allows_peeking: false,
            copied_bytes: AtomicU64::new(0),
        }
    }

    /// Returns the number of bytes that the host has copied for reads and peeks.
    pub(crate) fn copied_bytes(&self) -> u64 {
        self.copied_bytes.load(Ordering::Relaxed)
    }

    fn count_copy(&self, buffer: &[u8]) {
        let bytes = buffer.len() as u64;
        self.copied_bytes.fetch_add(bytes, Ordering::Relaxed);
    }

    fn may_sync(&mut self) -> Result<(), DiskError> {
        self.syncs_left = self
            .syncs_left
            .checked_sub(1)
            .ok_or_else(|| DiskError::Sync {
                file: "it".to_owned(),
                reason: "input/output error".to_owned(),
            })?;
        Ok(())
    }
}

impl Disk for FailingDisk {
    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError> {
        self.disk.open(name, mode)
    }

    fn close(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.disk.close(file)
    }

    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError> {
        if self.fails_appends {
            self.disk.append(file, &bytes[..bytes.len() / 2])?;
            return Err(DiskError::Full("it".to_owned()));
        }
        self.disk.append(file, bytes)
    }

    fn write_at(&mut self, file: FileHandle, at: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.disk.write_at(file, at, bytes)
    }

    fn read_at(
        &mut self,
        file: FileHandle,
        at: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError> {
        self.count_copy(buffer);
        self.disk.read_at(file, at, buffer)
    }

    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError> {
        self.disk.len(file)
    }

    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError> {
        self.disk.truncate(file, len)
    }

    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.may_sync()?;
        self.disk.sync(file)
    }

    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.may_sync()?;
        self.disk.sync_later(file)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.disk.rename(from, to)
    }

    fn remove(&mut self, name: &str) -> Result<(), DiskError> {
        self.disk.remove(name)
    }

    fn list(&mut self) -> Result<Vec<String>, DiskError> {
        self.disk.list()
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.may_sync()?;
        self.disk.sync_dir()
    }

    fn spent(&self) -> Spent {
        self.disk.spent()
    }

    fn counters(&self) -> DiskCounters {
        self.disk.counters()
    }

    fn revision(&self, file: FileHandle) -> Option<u64> {
        self.disk.revision(file).filter(|_| self.allows_peeking)
    }

    fn peek_at(&self, file: FileHandle, at: u64, buffer: &mut [u8]) -> usize {
        self.count_copy(buffer);
        self.disk.peek_at(file, at, buffer)
    }

    fn skip_at(&mut self, file: FileHandle, at: u64, len: usize) -> Result<usize, DiskError> {
        self.disk.skip_at(file, at, len)
    }
}
