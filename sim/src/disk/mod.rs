//! The disk interface, which gives each node a single directory of named files.
//!
//! The interface distinguishes *written* data from *durable* data. A write is visible to reads
//! immediately, but may be lost in a crash. A sync makes a file's contents durable when it
//! **completes**, not when it is called. Creating, renaming or removing a file becomes durable only
//! through [`Disk::sync_dir`]. These are exactly the guarantees of POSIX, so a protocol that is
//! safe here does not rely on the behaviour of a particular file system.
//!
//! There are two implementations. [`SimDisk`] is held in memory, uses virtual time and can crash,
//! while [`FileDisk`] is a real directory. An engine writes the same bytes to both.
//!
//! ```text
//!   append ─► written ──sync──► (time passes) ──► durable
//!                │                                   │
//!              crash                               crash
//!                ▼                                   ▼
//!         may be gone                             survives
//! ```
//!
//! # How the simulated disk tracks durability
//!
//! The live copy of a file holds the *written* data. An **undo log** for each file, and one for the
//! directory, leads back to the *durable* state. Each write appends a small undo record. A sync
//! records how much of the log it covers, and discards those records when it completes. A crash
//! undoes the remaining records, newest first.
//!
//! ```text
//!   changes     1    2    3    4    5        (numbered across the whole disk, each with its instant)
//!   undo log  [──────────────][──────]
//!              covered by a     not covered: undone by a crash
//!              sync that will
//!              complete at T:
//!              discarded at T, undone by a crash before T
//! ```
//!
//! Invariants:
//! - Undoing the whole log restores the state at the last completed sync, regardless of later
//!   changes.
//! - The device performs one sync at a time, so syncs complete in the order in which they were
//!   started.
//! - A handler is a single call in the host's program, but spans a period of virtual time during
//!   which a crash may occur. Nothing is therefore finalised while a crash could still precede it.
//! - A removed or replaced file is kept while it has an open handle or a crash could restore its
//!   name.
//!
//! The [`CrashPolicy`] determines what a crash leaves of the data that is not durable. By default
//! it leaves nothing, but it can leave any legal state. See [`images`] for details.
//!
//! Unlike a real disk, this one has no read cache, so every read is charged as a device read. A
//! directory sync also has the same cost regardless of the number of names.

mod chunks;
mod config;
mod crash;
mod directory;
#[cfg(not(target_family = "wasm"))]
mod file_disk;
mod handles;
pub mod images;
mod inode;
mod names;
mod sim_disk;
mod times;
mod trouble;

pub use config::{DiskConfig, FILE_BYTES_MAX, FailedSync, Syncs};
#[cfg(not(target_family = "wasm"))]
pub use file_disk::{FileDisk, ReadOnlyDisk};
pub use images::{CrashImages, CrashPolicy, RecordingDisk};
pub use sim_disk::SimDisk;
pub use times::DiskTimes;

use crate::{FileHandle, Span, SyncTicket};

/// The mode in which a file is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// Opens a file that must already exist.
    Existing,
    /// Creates an empty file, which must not already exist.
    CreateNew,
    /// Opens a file, or creates an empty one if it does not exist.
    OpenOrCreate,
}

/// The disk usage of the running handler so far.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Spent {
    /// The virtual time that the node has waited for its disk. It is always zero for a real
    /// directory.
    pub time: Span,
    /// The number of operations started.
    pub operations: u32,
}

/// Statistics on a disk's activity since it was created.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct DiskCounters {
    /// The number of read operations.
    pub reads: u64,
    /// The number of bytes read.
    pub read_bytes: u64,
    /// The number of append and write operations.
    pub writes: u64,
    /// The number of bytes appended and written.
    pub written_bytes: u64,
    /// The number of file syncs, both blocking and asynchronous.
    pub syncs: u64,
    /// The number of directory syncs.
    pub dir_syncs: u64,
    /// The current total size of all files, in bytes.
    pub stored_bytes: u64,
}

/// The reason why a disk operation failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DiskError {
    /// No file has this name, or the handle is not open.
    #[error("no file {0:?}")]
    NotFound(String),
    /// A file with this name already exists.
    #[error("the file {0:?} already exists")]
    AlreadyExists(String),
    /// The name is empty, longer than 255 bytes or reserved, or contains a path separator or NUL.
    #[error("{0:?} is not a valid file name")]
    BadName(String),
    /// A read failed.
    #[error("reading {file:?} failed: {reason}")]
    Read {
        /// The file's name.
        file: String,
        /// The reason given by the operating system or the injected fault.
        reason: String,
    },
    /// A write failed. The file's contents may be in any state that the crash rules allow.
    #[error("writing {file:?} failed: {reason}")]
    Write {
        /// The file's name.
        file: String,
        /// The reason given by the operating system or the injected fault.
        reason: String,
    },
    /// A sync failed. Data that was not yet durable must be considered lost, and the sync must not
    /// be retried.
    #[error("syncing {file:?} failed: {reason}")]
    Sync {
        /// The file's name, or `.` for the directory.
        file: String,
        /// The reason given by the operating system or the injected fault.
        reason: String,
    },
    /// Another disk is using the directory, either in this process or in a different one.
    #[error("the directory {0:?} is in use; stop the process that has it open")]
    InUse(String),
    /// No space is left.
    #[error("no space left for {0:?}")]
    Full(String),
    /// The node was killed during this operation. The caller should return immediately, because
    /// nothing that it does afterwards takes effect.
    #[error("the node was killed during a disk operation")]
    Killed,
}

/// A directory of named files. See the [module](self) documentation for what survives a crash.
///
/// As in POSIX, a handle stays valid when its file is renamed or removed. Offsets and lengths are
/// in bytes.
pub trait Disk: Send + Sync {
    /// Returns whether the last crash ended only the process, while its machine went on and
    /// [closed its connections](crate::Process::closing_message). It does not change what the disk kept.
    fn machine_survived(&self) -> bool {
        false
    }

    /// Opens the file `name`.
    fn open(&mut self, name: &str, mode: OpenMode) -> Result<FileHandle, DiskError>;

    /// Closes the handle. Written data is unaffected.
    fn close(&mut self, file: FileHandle) -> Result<(), DiskError>;

    /// Appends `bytes` to the file, and returns the offset at which they begin.
    fn append(&mut self, file: FileHandle, bytes: &[u8]) -> Result<u64, DiskError>;

    /// Writes `bytes` at `offset`. Any gap after the previous end of the file is filled with zeros.
    fn write_at(&mut self, file: FileHandle, offset: u64, bytes: &[u8]) -> Result<(), DiskError>;

    /// Fills `buffer` from `offset`, and returns the number of bytes read. Fewer bytes than
    /// requested are read only at the end of the file.
    fn read_at(
        &mut self,
        file: FileHandle,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, DiskError>;

    /// Returns the length of the file.
    fn len(&mut self, file: FileHandle) -> Result<u64, DiskError>;

    /// Sets the file's length to `len` bytes, by truncating it or padding it with zeros.
    fn truncate(&mut self, file: FileHandle, len: u64) -> Result<(), DiskError>;

    /// Makes the file's contents durable, and blocks until they are.
    fn sync(&mut self, file: FileHandle) -> Result<(), DiskError>;

    /// Starts making the file's current contents durable, without waiting. The host returns the
    /// ticket when the sync completes.
    fn sync_later(&mut self, file: FileHandle) -> Result<SyncTicket, DiskError>;

    /// Atomically renames `from` to `to`, replacing any existing file.
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError>;

    /// Removes the file `name` from the directory.
    fn remove(&mut self, name: &str) -> Result<(), DiskError>;

    /// Returns the names in the directory, in byte order.
    fn list(&mut self) -> Result<Vec<String>, DiskError>;

    /// Makes the directory's entries durable, and blocks until they are.
    fn sync_dir(&mut self) -> Result<(), DiskError>;

    /// Returns the disk usage of the running handler so far.
    fn spent(&self) -> Spent;

    /// Kills the node at this point in its handler, so that no later operation takes effect. This
    /// does nothing on a disk that is not simulated.
    fn die(&mut self) {}

    /// Returns statistics on the disk's activity since it was created.
    fn counters(&self) -> DiskCounters;

    /// Returns the [`counters`](Self::counters) with zero for the size of the files. This is cheap
    /// enough to call after every operation, whereas a real disk must list its directory to find the
    /// size.
    fn activity(&self) -> DiskCounters {
        DiskCounters {
            stored_bytes: 0,
            ..self.counters()
        }
    }

    /// Returns a number that changes whenever bytes of an open file are overwritten, corrupted or
    /// truncated. Appending does not change it.
    ///
    /// Together with [`peek_at`](Self::peek_at) and [`skip_at`](Self::skip_at), this lets a program
    /// be charged the virtual time for a long scan without actually performing the scan. The result
    /// is `None` if the disk cannot predict what a read returns, which is always the case for a
    /// real directory. The call does not count as an operation and takes no time.
    fn revision(&self, _file: FileHandle) -> Option<u64> {
        None
    }

    /// Fills `buffer` with the data that a successful [`read_at`](Self::read_at) would return, and
    /// returns the number of bytes. The call does not count as an operation and takes no time. The
    /// result is meaningful only while the file has a [`revision`](Self::revision).
    fn peek_at(&self, _file: FileHandle, _offset: u64, _buffer: &mut [u8]) -> usize {
        0
    }

    /// Reads `len` bytes from `offset` and discards them. The time, counters, errors and result are
    /// the same as for [`read_at`](Self::read_at).
    fn skip_at(&mut self, file: FileHandle, offset: u64, len: usize) -> Result<usize, DiskError> {
        self.read_at(file, offset, &mut vec![0; len])
    }
}
