//! A handle to a node's disk that a library can keep.

#![allow(
    clippy::disallowed_types,
    reason = "a node's handle is shared, but only within its thread"
)]

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use seedbed_sim::{Disk, DiskError, FileHandle, OpenMode};

/// A node's files, for a library that owns its storage. The disk itself is lent only to a handler.
///
/// Reads come from a copy in memory. Changes and syncs are queued, and take effect in order when the
/// node calls [`flush`](Self::flush). Call that after each call of the library, and before sending
/// what the library has produced. As on any disk, a crash loses changes that were not
/// [synced](Self::sync), and new names until [`sync_dir`](Self::sync_dir).
///
/// ```
/// # use seedbed_search::*;
/// # fn boot(disk: &mut dyn Disk) -> Handled {
/// let files = SharedDisk::open(disk)?;
/// let library_storage = files.clone();
/// library_storage.append("log", b"entry");
/// library_storage.sync("log");
/// files.flush(disk)?;
/// # Ok(()) }
/// ```
#[derive(Clone, Default)]
pub struct SharedDisk(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    contents: BTreeMap<String, Vec<u8>>,
    handles: BTreeMap<String, FileHandle>,
    queue: VecDeque<(String, Change)>,
}

enum Change {
    Write(u64, Vec<u8>),
    Truncate(u64),
    Sync,
    Rename(String),
    Remove,
    SyncDirectory,
}

impl SharedDisk {
    /// Reads all files. Call this when the node boots.
    ///
    /// # Errors
    /// Returns the disk's error.
    pub fn open(disk: &mut dyn Disk) -> Result<Self, DiskError> {
        let mut state = State::default();
        for name in disk.list()? {
            let file = state.handle(&name, disk)?;
            let mut bytes = vec![0; disk.len(file)? as usize];
            disk.read_at(file, 0, &mut bytes)?;
            state.contents.insert(name, bytes);
        }
        Ok(Self(Arc::new(Mutex::new(state))))
    }

    /// Returns the contents of a file, or `None` if there is no such file.
    pub fn read(&self, name: &str) -> Option<Vec<u8>> {
        self.state().contents.get(name).cloned()
    }

    /// Returns the names of the files, in order.
    pub fn list(&self) -> Vec<String> {
        self.state().contents.keys().cloned().collect()
    }

    /// Appends to a file, which is created if necessary.
    pub fn append(&self, name: &str, bytes: &[u8]) {
        let length = self.state().contents.get(name).map_or(0, Vec::len);
        self.write_at(name, length as u64, bytes);
    }

    /// Writes at an offset in a file, which is created or padded with zeros if necessary.
    pub fn write_at(&self, name: &str, offset: u64, bytes: &[u8]) {
        let mut state = self.queue(name, Change::Write(offset, bytes.to_vec()));
        let contents = state.contents.entry(name.to_owned()).or_default();
        let (start, end) = (offset as usize, offset as usize + bytes.len());
        contents.resize(contents.len().max(end), 0);
        contents[start..end].copy_from_slice(bytes);
    }

    /// Sets the length of a file, which is created or padded with zeros if necessary.
    pub fn truncate(&self, name: &str, length: u64) {
        let mut state = self.queue(name, Change::Truncate(length));
        state
            .contents
            .entry(name.to_owned())
            .or_default()
            .resize(length as usize, 0);
    }

    /// Makes a file's contents durable, as a blocking call would: the node does nothing else until then.
    pub fn sync(&self, name: &str) {
        self.queue(name, Change::Sync)
            .contents
            .entry(name.to_owned())
            .or_default();
    }

    /// Makes the names of the files durable, as a blocking call would.
    pub fn sync_dir(&self) {
        drop(self.queue("", Change::SyncDirectory));
    }

    /// Renames a file atomically, and replaces any file with the new name.
    pub fn rename(&self, from: &str, to: &str) {
        let mut state = self.queue(from, Change::Rename(to.to_owned()));
        if let Some(contents) = state.contents.remove(from) {
            state.contents.insert(to.to_owned(), contents);
        }
    }

    /// Removes a file.
    pub fn remove(&self, name: &str) {
        self.queue(name, Change::Remove).contents.remove(name);
    }

    /// Performs the queued changes and syncs.
    ///
    /// # Errors
    /// Returns the first error, such as that of a missing file. The library has already gone on as if
    /// there were none, so the node must halt.
    pub fn flush(&self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        self.flush_first(usize::MAX, disk)
    }

    /// Returns the number of queued changes.
    #[doc(hidden)]
    pub fn queued(&self) -> usize {
        self.state().queue.len()
    }

    /// Performs up to `count` of the queued changes.
    #[doc(hidden)]
    pub fn flush_first(&self, count: usize, disk: &mut dyn Disk) -> Result<(), DiskError> {
        let mut state = self.state();
        for _ in 0..count {
            let Some((name, change)) = state.queue.pop_front() else {
                break;
            };
            state.perform(&name, change, disk)?;
        }
        Ok(())
    }

    /// Returns a file's handle on the disk itself.
    #[doc(hidden)]
    pub fn handle(&self, name: &str, disk: &mut dyn Disk) -> Result<FileHandle, DiskError> {
        self.state().handle(name, disk)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn queue(&self, name: &str, change: Change) -> MutexGuard<'_, State> {
        let mut state = self.state();
        state.queue.push_back((name.to_owned(), change));
        state
    }
}

impl State {
    fn handle(&mut self, name: &str, disk: &mut dyn Disk) -> Result<FileHandle, DiskError> {
        if let Some(file) = self.handles.get(name) {
            return Ok(*file);
        }
        let file = disk.open(name, OpenMode::OpenOrCreate)?;
        self.handles.insert(name.to_owned(), file);
        Ok(file)
    }

    fn perform(
        &mut self,
        name: &str,
        change: Change,
        disk: &mut dyn Disk,
    ) -> Result<(), DiskError> {
        match change {
            Change::Write(offset, bytes) => self
                .handle(name, disk)
                .and_then(|file| disk.write_at(file, offset, &bytes)),
            Change::Truncate(length) => self
                .handle(name, disk)
                .and_then(|file| disk.truncate(file, length)),
            Change::Sync => self.handle(name, disk).and_then(|file| disk.sync(file)),
            Change::SyncDirectory => disk.sync_dir(),
            Change::Rename(to) => {
                disk.rename(name, &to)?;
                let file = self.handles.remove(name).expect("every file is open");
                self.handles
                    .insert(to, file)
                    .map_or(Ok(()), |replaced| disk.close(replaced))
            }
            Change::Remove => {
                disk.remove(name)?;
                disk.close(self.handles.remove(name).expect("every file is open"))
            }
        }
    }
}

impl fmt::Debug for SharedDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("SharedDisk").field(&self.list()).finish()
    }
}
