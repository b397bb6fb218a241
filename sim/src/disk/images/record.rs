//! A disk that records its state before each operation that could affect the outcome of a crash.

use crate::disk::{Disk, DiskCounters, DiskError, OpenMode, SimDisk, Spent};
use crate::{FileHandle, SyncTicket};

/// A [`SimDisk`] that saves a copy of itself before each operation that changes its state. These
/// points are called boundaries. They cover every point at which a crash could have a different
/// outcome, so tests can crash a program at each of them.
///
/// Reads and rejected operations do not create boundaries. The copies share their common data.
#[derive(Clone, Debug)]
pub struct RecordingDisk {
    disk: SimDisk,
    /// The recorded states, or `None` if recording is off.
    boundaries: Option<Vec<SimDisk>>,
}

impl RecordingDisk {
    /// Wraps a disk and starts recording.
    pub fn new(disk: SimDisk) -> Self {
        Self {
            disk,
            boundaries: Some(Vec::new()),
        }
    }

    /// Wraps a disk without recording. To record again, create a new wrapper.
    pub fn silent(disk: SimDisk) -> Self {
        Self {
            disk,
            boundaries: None,
        }
    }

    /// Returns the disk in its current state.
    pub fn disk(&self) -> &SimDisk {
        &self.disk
    }

    /// Returns the disk for host operations. Changes made through this reference do not create
    /// boundaries.
    pub fn disk_mut(&mut self) -> &mut SimDisk {
        &mut self.disk
    }

    /// Returns the disk states recorded since the last call, oldest first. Each is the state just
    /// before an operation.
    pub fn take_boundaries(&mut self) -> Vec<SimDisk> {
        let boundaries = self.boundaries.as_mut();
        boundaries.map(std::mem::take).unwrap_or_default()
    }

    fn changing<T>(
        &mut self,
        operation: impl FnOnce(&mut SimDisk) -> Result<T, DiskError>,
    ) -> Result<T, DiskError> {
        let Some(boundaries) = &mut self.boundaries else {
            return operation(&mut self.disk);
        };
        let before = self.disk.clone();
        let result = operation(&mut self.disk)?;
        boundaries.push(before);
        Ok(result)
    }
}

impl Disk for RecordingDisk {
    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError> {
        match mode {
            OpenMode::Existing => self.disk.open(name, mode),
            OpenMode::CreateNew | OpenMode::OpenOrCreate => {
                self.changing(|disk| disk.open(name, mode))
            }
        }
    }

    fn close(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.disk.close(file)
    }

    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError> {
        self.changing(|disk| disk.append(file, bytes))
    }

    fn write_at(&mut self, file: FileHandle, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.changing(|disk| disk.write_at(file, offset, bytes))
    }

    fn read_at(
        &mut self,
        file: FileHandle,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError> {
        self.disk.read_at(file, offset, buffer)
    }

    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError> {
        self.disk.len(file)
    }

    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError> {
        self.changing(|disk| disk.truncate(file, len))
    }

    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.changing(|disk| disk.sync(file))
    }

    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.changing(|disk| disk.sync_later(file))
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.changing(|disk| disk.rename(from, to))
    }

    fn remove(&mut self, name: &str) -> Result<(), DiskError> {
        self.changing(|disk| disk.remove(name))
    }

    fn list(&mut self) -> Result<Vec<String>, DiskError> {
        self.disk.list()
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.changing(Disk::sync_dir)
    }

    fn spent(&self) -> Spent {
        self.disk.spent()
    }

    fn counters(&self) -> DiskCounters {
        self.disk.counters()
    }
}
