//! A disk backed by a real directory. This is the only module in the crate that uses the operating
//! system.

mod read_only;

use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::handles::HandleTable;
use super::names::{LOCK_NAME, check_name};
use super::{Disk, DiskCounters, DiskError, OpenMode, Spent};
use crate::{FileHandle, Span, SyncTicket};

pub use read_only::ReadOnlyDisk;

/// A disk backed by a real directory. An engine writes the same bytes to it as to a
/// [`SimDisk`](super::SimDisk).
///
/// Only one disk can use a directory at a time. The operating system releases the lock when the
/// disk is dropped or the process dies. Syncing a file uses fdatasync, which covers its contents
/// and length but not its modification time. Syncing the directory uses fsync. An asynchronous sync
/// is performed immediately, and its ticket is queued for [`take_completed`](Self::take_completed).
/// Operations take no virtual time.
///
/// Listings omit entries that are not files or whose names are not UTF-8. On Windows, a directory
/// cannot be synced, so the durability of names depends on the file system.
#[derive(Debug)]
pub struct FileDisk {
    directory: PathBuf,
    /// The lock file, which is kept open to hold the lock.
    _lock: File,
    handles: HandleTable<OpenFile>,
    counters: DiskCounters,
    operations: u32,
    tickets: u64,
    completed: Vec<SyncTicket>,
}

#[derive(Debug)]
struct OpenFile {
    file: File,
    /// The file's last known name, for error messages.
    name: Arc<str>,
}

impl FileDisk {
    /// The name of the lock file that keeps other processes out of the directory. No other file may
    /// use this name.
    pub const LOCK_NAME: &str = LOCK_NAME;

    /// Opens and locks the directory `path`, creating it if necessary. Returns [`DiskError::InUse`]
    /// if another disk in any process is using the directory.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, DiskError> {
        let directory = path.as_ref().to_owned();
        let shown = directory.display().to_string();
        let refused = |error| write_error(&shown, &error);
        make_directory(&directory).map_err(refused)?;
        let lock = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .open(directory.join(LOCK_NAME))
            .map_err(refused)?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(DiskError::InUse(shown)),
            Err(TryLockError::Error(error)) => return Err(refused(error)),
        }
        Ok(Self {
            directory,
            _lock: lock,
            handles: HandleTable::default(),
            counters: DiskCounters::default(),
            operations: 0,
            tickets: 0,
            completed: Vec::new(),
        })
    }

    /// Starts a handler. [`Disk::spent`] counts operations from this point.
    pub fn begin_handler(&mut self) {
        self.operations = 0;
    }

    /// Appends to `out` the tickets of all syncs requested since the last call. All of these syncs
    /// have completed.
    pub fn take_completed(&mut self, out: &mut Vec<SyncTicket>) {
        out.append(&mut self.completed);
    }

    fn path(&self, name: &str) -> Result<PathBuf, DiskError> {
        check_name(name)?;
        Ok(self.directory.join(name))
    }

    fn existing_path(&self, name: &str) -> Result<PathBuf, DiskError> {
        let path = self.path(name)?;
        match fs::symlink_metadata(&path) {
            Ok(_) => Ok(path),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Err(DiskError::NotFound(name.to_owned()))
            }
            Err(error) => Err(read_error(name, &error)),
        }
    }

    /// Returns the files in the directory with their sizes, in no particular order.
    fn entries(&self) -> Result<Vec<(String, u64)>, DiskError> {
        let failed = |error| read_error(".", &error);
        let mut entries = Vec::new();
        for entry in fs::read_dir(&self.directory).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let metadata = entry.metadata().map_err(failed)?;
            let Ok(name) = entry.file_name().into_string() else {
                continue;
            };
            if metadata.is_file() && check_name(&name).is_ok() {
                entries.push((name, metadata.len()));
            }
        }
        Ok(entries)
    }

    /// Writes all of `bytes` at `offset`, or at the end of the file if `offset` is `None`, and
    /// returns the offset used. If the write fails after growing the file, the file is truncated to
    /// its previous length.
    fn write_all(
        &mut self,
        file: FileHandle,
        offset: Option<u64>,
        bytes: &[u8],
    ) -> Result<u64, DiskError> {
        let OpenFile { file, name } = self.handles.get(file)?;
        let len_before = len_of(file, name)?;
        let offset = offset.unwrap_or(len_before);
        if let Err(error) = positioned::write_all_at(file, offset, bytes) {
            if len_of(file, name)? > len_before {
                file.set_len(len_before)
                    .map_err(|error| write_error(name, &error))?;
            }
            return Err(write_error(name, &error));
        }
        self.counters.writes += 1;
        self.counters.written_bytes += bytes.len() as u64;
        Ok(offset)
    }
}

impl Disk for FileDisk {
    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError> {
        self.operations += 1;
        let path = self.path(name)?;
        let mut options = OpenOptions::new();
        options.read(true).write(true);
        match mode {
            OpenMode::Existing => {}
            OpenMode::CreateNew => {
                options.create_new(true);
            }
            OpenMode::OpenOrCreate => {
                options.create(true).truncate(false);
            }
        }
        let file = options.open(path).map_err(|error| match error.kind() {
            ErrorKind::NotFound => DiskError::NotFound(name.to_owned()),
            ErrorKind::AlreadyExists => DiskError::AlreadyExists(name.to_owned()),
            _ => write_error(name, &error),
        })?;
        let name = name.into();
        Ok(self.handles.insert(OpenFile { file, name }))
    }

    fn close(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.operations += 1;
        self.handles.remove(file).map(drop)
    }

    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError> {
        self.operations += 1;
        self.write_all(file, None, bytes)
    }

    fn write_at(&mut self, file: FileHandle, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        self.operations += 1;
        self.write_all(file, Some(offset), bytes).map(drop)
    }

    fn read_at(
        &mut self,
        file: FileHandle,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError> {
        self.operations += 1;
        let OpenFile { file, name } = self.handles.get(file)?;
        let count =
            positioned::read_at(file, offset, buffer).map_err(|error| read_error(name, &error))?;
        self.counters.reads += 1;
        self.counters.read_bytes += count as u64;
        Ok(count)
    }

    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError> {
        self.operations += 1;
        let OpenFile { file, name } = self.handles.get(file)?;
        len_of(file, name)
    }

    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError> {
        self.operations += 1;
        let OpenFile { file, name } = self.handles.get(file)?;
        file.set_len(len).map_err(|error| write_error(name, &error))
    }

    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError> {
        self.operations += 1;
        let OpenFile { file, name } = self.handles.get(file)?;
        self.counters.syncs += 1;
        file.sync_data().map_err(|error| sync_error(name, &error))
    }

    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError> {
        self.sync(file)?;
        self.tickets += 1;
        let ticket = SyncTicket(self.tickets);
        self.completed.push(ticket);
        Ok(ticket)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.operations += 1;
        let (source, target) = (self.existing_path(from)?, self.path(to)?);
        fs::rename(source, target).map_err(|error| write_error(from, &error))?;
        let new_name: Arc<str> = to.into();
        for open in self.handles.iter_mut().filter(|open| &*open.name == from) {
            open.name = Arc::clone(&new_name);
        }
        Ok(())
    }

    fn remove(&mut self, name: &str) -> Result<(), DiskError> {
        self.operations += 1;
        let path = self.existing_path(name)?;
        fs::remove_file(path).map_err(|error| write_error(name, &error))
    }

    fn list(&mut self) -> Result<Vec<String>, DiskError> {
        self.operations += 1;
        let mut names: Vec<String> = self.entries()?.into_iter().map(|(name, _)| name).collect();
        names.sort_unstable();
        Ok(names)
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.operations += 1;
        self.counters.dir_syncs += 1;
        positioned::sync_directory(&self.directory).map_err(|error| sync_error(".", &error))
    }

    fn spent(&self) -> Spent {
        Spent {
            time: Span::ZERO,
            operations: self.operations,
        }
    }

    /// Returns the counters. `stored_bytes` covers only files that have names, and is 0 if the
    /// directory cannot be read.
    fn counters(&self) -> DiskCounters {
        let entries = self.entries().unwrap_or_default();
        DiskCounters {
            stored_bytes: entries.iter().map(|(_, len)| len).sum(),
            ..self.counters
        }
    }

    fn activity(&self) -> DiskCounters {
        self.counters
    }
}

/// Wrappers for the operations that differ between operating systems.
mod positioned {
    use std::fs::File;
    use std::io;
    use std::path::Path;

    /// Fills `buffer` from `offset`, stopping early at the end of the file.
    pub(super) fn read_at(file: &File, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        while filled < buffer.len() {
            match read_some_at(
                file,
                offset.saturating_add(filled as u64),
                &mut buffer[filled..],
            ) {
                Ok(0) => break,
                Ok(count) => filled += count,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(filled)
    }

    pub(super) fn write_all_at(file: &File, offset: u64, mut bytes: &[u8]) -> io::Result<()> {
        let mut offset = offset;
        while !bytes.is_empty() {
            match write_some_at(file, offset, bytes) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(count) => {
                    bytes = &bytes[count..];
                    offset += count as u64;
                }
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    #[cfg(unix)]
    fn read_some_at(file: &File, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        // The system call takes a signed offset, and no data can exist beyond the largest such
        // offset.
        if i64::try_from(offset).is_err() {
            return Ok(0);
        }
        std::os::unix::fs::FileExt::read_at(file, buffer, offset)
    }

    #[cfg(unix)]
    fn write_some_at(file: &File, offset: u64, bytes: &[u8]) -> io::Result<usize> {
        std::os::unix::fs::FileExt::write_at(file, bytes, offset)
    }

    #[cfg(unix)]
    pub(super) fn sync_directory(path: &Path) -> io::Result<()> {
        File::open(path)?.sync_all()
    }

    #[cfg(windows)]
    fn read_some_at(file: &File, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        std::os::windows::fs::FileExt::seek_read(file, buffer, offset)
    }

    #[cfg(windows)]
    fn write_some_at(file: &File, offset: u64, bytes: &[u8]) -> io::Result<usize> {
        std::os::windows::fs::FileExt::seek_write(file, bytes, offset)
    }

    /// Does nothing, because Windows cannot open a directory as a file. The file system journals
    /// names itself.
    #[cfg(windows)]
    pub(super) fn sync_directory(_path: &Path) -> io::Result<()> {
        Ok(())
    }
}

/// Creates the directory and any missing ancestors, and makes them durable.
fn make_directory(directory: &Path) -> io::Result<()> {
    let above = directory
        .ancestors()
        .filter(|path| !path.as_os_str().is_empty());
    let missing: Vec<&Path> = above.take_while(|path| !path.exists()).collect();
    fs::create_dir_all(directory)?;
    for path in missing {
        let parent = path.parent().filter(|p| !p.as_os_str().is_empty());
        positioned::sync_directory(parent.unwrap_or(Path::new(".")))?;
    }
    Ok(())
}

/// Returns the length of a file. Seeking to the end is several times faster than fetching the
/// metadata, and positioned reads and writes do not depend on the file cursor.
fn len_of(mut file: &File, name: &str) -> Result<u64, DiskError> {
    file.seek(SeekFrom::End(0))
        .map_err(|error| read_error(name, &error))
}

fn read_error(name: &str, error: &io::Error) -> DiskError {
    DiskError::Read {
        file: name.to_owned(),
        reason: error.to_string(),
    }
}

fn sync_error(name: &str, error: &io::Error) -> DiskError {
    DiskError::Sync {
        file: name.to_owned(),
        reason: error.to_string(),
    }
}

fn write_error(name: &str, error: &io::Error) -> DiskError {
    match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => DiskError::Full(name.to_owned()),
        _ => DiskError::Write {
            file: name.to_owned(),
            reason: error.to_string(),
        },
    }
}
