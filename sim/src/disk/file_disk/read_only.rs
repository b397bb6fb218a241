//! A disk backed by a read-only directory.
//!
//! Engines write when they open a store, either to truncate incomplete data left by a crash or to
//! start a new log. This disk keeps such writes in memory, page by page, and leaves the directory
//! unchanged. A store on a read-only mount, or one that belongs to another user, can therefore be
//! read like any other.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};

use super::read_error;
use crate::disk::names::LOCK_NAME;
use crate::disk::{Disk, DiskCounters, DiskError, OpenMode, Spent};
use crate::{FileHandle, Span, SyncTicket};

const PAGE_BYTES: u64 = 4096;

/// A disk backed by a read-only directory. Writes are kept in memory, and are counted as on
/// any other disk.
pub struct ReadOnlyDisk {
    directory: PathBuf,
    /// The lock file, if there is one, which is kept open to hold the lock.
    _lock: Option<File>,
    names: BTreeMap<String, usize>,
    /// All files. They are never released, because a command opens only a few.
    files: Vec<Contents>,
    open: Vec<Option<usize>>,
    tickets: u64,
    counters: DiskCounters,
}

/// A real file, overlaid with the writes made to it.
struct Contents {
    name: String,
    base: Option<File>,
    /// The length of the initial part of the real file that is still valid.
    base_len: u64,
    len: u64,
    /// The pages that differ from the real file, by page number.
    pages: BTreeMap<u64, Vec<u8>>,
}

impl ReadOnlyDisk {
    /// Opens a directory with a shared lock, so that other processes may read it but none may write
    /// to it.
    pub fn open(directory: impl AsRef<Path>) -> Result<Self, DiskError> {
        let directory = directory.as_ref();
        let lock = File::open(directory.join(LOCK_NAME)).ok();
        if let Some(Err(TryLockError::WouldBlock)) = lock.as_ref().map(File::try_lock_shared) {
            return Err(DiskError::InUse(directory.display().to_string()));
        }
        let mut disk = Self {
            directory: directory.to_owned(),
            _lock: lock,
            names: BTreeMap::new(),
            files: Vec::new(),
            open: Vec::new(),
            tickets: 0,
            counters: DiskCounters::default(),
        };
        let failed = |error: io::Error| read_error(".", &error);
        for entry in fs::read_dir(directory).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let metadata = entry.metadata().map_err(failed)?;
            let Ok(name) = entry.file_name().into_string() else {
                continue;
            };
            if metadata.is_file() && name != LOCK_NAME {
                disk.add(&name, metadata.len());
            }
        }
        Ok(disk)
    }

    fn add(&mut self, name: &str, base_len: u64) -> usize {
        self.files.push(Contents {
            name: name.to_owned(),
            base: None,
            base_len,
            len: base_len,
            pages: BTreeMap::new(),
        });
        self.names.insert(name.to_owned(), self.files.len() - 1);
        self.files.len() - 1
    }

    fn file(&mut self, handle: FileHandle) -> Result<&mut Contents, DiskError> {
        let open = self.open.get(handle.0 as usize).copied().flatten();
        let index = open.ok_or_else(|| DiskError::NotFound(format!("{handle} (not open)")))?;
        let file = &mut self.files[index];
        if file.base.is_none() && file.base_len > 0 {
            let opened = File::open(self.directory.join(&file.name));
            file.base = Some(opened.map_err(|error| read_error(&file.name, &error))?);
        }
        Ok(file)
    }
}

impl Contents {
    /// Fills `buffer` from `offset`. If anything has been written to the file, the range must lie
    /// within one page.
    fn read_page(&mut self, offset: u64, buffer: &mut [u8]) -> Result<(), DiskError> {
        let within = (offset % PAGE_BYTES) as usize;
        if let Some(page) = self.pages.get(&(offset / PAGE_BYTES)) {
            buffer.copy_from_slice(&page[within..within + buffer.len()]);
            return Ok(());
        }
        buffer.fill(0);
        let real = self
            .base_len
            .saturating_sub(offset)
            .min(buffer.len() as u64) as usize;
        if let Some(mut file) = self.base.as_ref().filter(|_| real > 0) {
            let read = file.seek(SeekFrom::Start(offset));
            let read = read.and_then(|_| file.read_exact(&mut buffer[..real]));
            read.map_err(|error| read_error(&self.name, &error))?;
        }
        Ok(())
    }

    fn write(&mut self, mut offset: u64, mut bytes: &[u8]) -> Result<(), DiskError> {
        while !bytes.is_empty() {
            let within = (offset % PAGE_BYTES) as usize;
            let count = bytes.len().min(PAGE_BYTES as usize - within);
            let number = offset / PAGE_BYTES;
            let mut page = vec![0; PAGE_BYTES as usize];
            self.read_page(number * PAGE_BYTES, &mut page)?;
            page[within..within + count].copy_from_slice(&bytes[..count]);
            self.pages.insert(number, page);
            offset += count as u64;
            bytes = &bytes[count..];
        }
        self.len = self.len.max(offset);
        Ok(())
    }

    fn truncate(&mut self, len: u64) -> Result<(), DiskError> {
        if len < self.len {
            let (last, within) = (len / PAGE_BYTES, (len % PAGE_BYTES) as usize);
            let mut page = vec![0; PAGE_BYTES as usize];
            self.read_page(last * PAGE_BYTES, &mut page)?;
            page[within..].fill(0);
            self.pages.retain(|number, _| *number < last);
            self.pages.insert(last, page);
            self.base_len = self.base_len.min(len);
        }
        self.len = len;
        Ok(())
    }
}

impl Disk for ReadOnlyDisk {
    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError> {
        let index = match (self.names.get(name), mode) {
            (Some(_), OpenMode::CreateNew) => {
                return Err(DiskError::AlreadyExists(name.to_owned()));
            }
            (Some(index), _) => *index,
            (None, OpenMode::Existing) => return Err(DiskError::NotFound(name.to_owned())),
            (None, _) => self.add(name, 0),
        };
        self.open.push(Some(index));
        Ok(FileHandle(self.open.len() as u32 - 1))
    }

    fn close(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.file(file)?;
        self.open[file.0 as usize] = None;
        Ok(())
    }

    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError> {
        let offset = self.len(file)?;
        self.write_at(file, offset, bytes)?;
        Ok(offset)
    }

    fn write_at(&mut self, file: FileHandle, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.file(file)?.write(offset, bytes)?;
        self.counters.writes += 1;
        self.counters.written_bytes += bytes.len() as u64;
        Ok(())
    }

    fn read_at(
        &mut self,
        file: FileHandle,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError> {
        let file = self.file(file)?;
        let count = file.len.saturating_sub(offset).min(buffer.len() as u64) as usize;
        let mut done = 0;
        while done < count {
            let at = offset + done as u64;
            // A file that has not been written to can be read in a single step.
            let room = if file.pages.is_empty() {
                count
            } else {
                (PAGE_BYTES - at % PAGE_BYTES) as usize
            };
            let next = (done + room).min(count);
            file.read_page(at, &mut buffer[done..next])?;
            done = next;
        }
        self.counters.reads += 1;
        self.counters.read_bytes += count as u64;
        Ok(count)
    }

    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError> {
        Ok(self.file(file)?.len)
    }

    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError> {
        self.file(file)?.truncate(len)
    }

    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.file(file)?;
        self.counters.syncs += 1;
        Ok(())
    }

    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.sync(file)?;
        self.tickets += 1;
        Ok(SyncTicket(self.tickets))
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let index = self.names.remove(from);
        let index = index.ok_or_else(|| DiskError::NotFound(from.to_owned()))?;
        self.names.insert(to.to_owned(), index);
        Ok(())
    }

    fn remove(&mut self, name: &str) -> Result<(), DiskError> {
        let removed = self.names.remove(name);
        removed
            .map(drop)
            .ok_or_else(|| DiskError::NotFound(name.to_owned()))
    }

    fn list(&mut self) -> Result<Vec<String>, DiskError> {
        Ok(self.names.keys().cloned().collect())
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.counters.dir_syncs += 1;
        Ok(())
    }

    fn spent(&self) -> Spent {
        Spent {
            time: Span::ZERO,
            operations: 0,
        }
    }

    fn counters(&self) -> DiskCounters {
        let lengths = self.names.values().map(|index| self.files[*index].len);
        DiskCounters {
            stored_bytes: lengths.sum(),
            ..self.counters
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FileDisk;

    /// Checks that operations give the same results as on a real disk with a copy of the same
    /// files, and that the directory is unchanged.
    #[test]
    fn it_behaves_like_a_disk_and_changes_nothing() {
        let [real, kept] = [(); 2].map(|()| tempfile::tempdir().expect("a directory"));
        let contents: Vec<u8> = (0..10_000_u32).map(|it| it as u8).collect();
        for folder in [&real, &kept] {
            fs::write(folder.path().join("a"), &contents).expect("it is written");
        }
        let mut real = FileDisk::open(real.path()).expect("a disk");
        let mut overlay = ReadOnlyDisk::open(kept.path()).expect("a disk");
        let mut seen = Vec::new();
        for disk in [&mut real as &mut dyn Disk, &mut overlay] {
            let file = disk.open("a", OpenMode::Existing).expect("it is there");
            let mut told = Vec::new();
            let mut look = |disk: &mut dyn Disk| {
                for offset in [0, 4_090, 8_190, 12_000, 20_000] {
                    let mut buffer = [7; 5_000];
                    let count = disk.read_at(file, offset, &mut buffer).expect("a read");
                    told.push((disk.len(file), buffer[..count].to_vec()));
                }
            };
            look(disk);
            disk.write_at(file, 4_000, &[1; 300]).expect("a write");
            look(disk);
            disk.truncate(file, 4_100).expect("a cut");
            look(disk);
            disk.truncate(file, 9_000).expect("zeros");
            look(disk);
            disk.append(file, &[2; 9_000]).expect("an end");
            disk.write_at(file, 21_000, &[3]).expect("a gap");
            look(disk);
            disk.rename("a", "b").expect("another name");
            assert!(disk.open("a", OpenMode::Existing).is_err());
            let made = disk.open("c", OpenMode::CreateNew).expect("it is new");
            disk.append(made, b"c").expect("a write");
            disk.remove("b").expect("it is gone");
            // A removed file is still readable through an open handle.
            look(disk);
            disk.sync(made).expect("a sync");
            disk.sync_dir().expect("a sync");
            seen.push((told, disk.list(), disk.counters()));
        }
        assert!(seen[0] == seen[1], "they differ");
        assert_eq!(
            fs::read(kept.path().join("a")).expect("it is there"),
            contents
        );
        assert_eq!(fs::read_dir(kept.path()).expect("a directory").count(), 1);
    }
}
