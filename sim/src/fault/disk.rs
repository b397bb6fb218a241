//! Disk faults, represented as data.
//!
//! A disk fault is active from its injection until it is lifted, and affects the files of one node
//! that match its pattern. Two kinds, bit rot and truncation, occur only once, when the disk is
//! next used, and lifting them repairs nothing. If a fault has a [`Chance`], each eligible
//! operation draws from the fault's own random stream.
//!
//! | kind | name in files | what programs see |
//! |---|---|---|
//! | [`Crashes`] | `disk-crash-state` | a [`CrashPolicy`] determines what survives a crash |
//! | [`BitRot`] | `bit-rot` | bits are flipped, even in durable data |
//! | [`Truncation`] | `truncated-file` | the end of a file is lost |
//! | [`MisdirectedWrites`] | `misdirected-write` | a write goes to the wrong location but reports success |
//! | [`LostWrites`] | `lost-write` | a write reports success but is not stored |
//! | [`StaleReads`] | `stale-read` | a block reads as it was when the fault began |
//! | [`Full`] | `disk-full` | there is no space beyond a quota |
//! | [`ReadErrors`], [`WriteErrors`] | `read-error`, `write-error` | the operation fails; a prefix may have been written |
//! | [`SyncErrors`] | `sync-error` | the sync fails, the dirty data never becomes durable, and a later sync succeeds |
//! | [`LyingSyncs`] | `lying-sync` | the sync succeeds but makes nothing durable |
//! | [`Slow`] | `slow-disk`, `slow-sync` | operations take longer |
//! | [`Stall`] | `stalled-disk` | the device does not respond for a while |
//!
//! The list below describes what each fault models. Bit rot and misdirected, lost and torn writes
//! are the storage faults studied by Alagappan et al. (*Protocol-Aware Recovery for Consensus-Based
//! Storage*, FAST 2018, section 2.1), who found that a fault on one replica can corrupt a whole
//! cluster.
//!
//! - **Crash**: only part of the data that was not durable survives. See
//!   [`images`](crate::disk::images).
//! - **Bit rot**: data on the medium changes spontaneously. Bairavasundaram et al. (*An Analysis of
//!   Data Corruption in the Storage Stack*, FAST 2008) observed it on one in 150 nearline disks
//!   over 17 months. Only a checksum can detect it.
//! - **Truncation**: the end of a file is lost, as when a file system repair gives up on damaged
//!   metadata.
//! - **Misdirected write**: the drive writes the right bytes to the wrong location. The old data
//!   remains intact with a valid checksum, and other data is overwritten. To detect this, a
//!   checksum must also cover the location.
//! - **Lost write** (a phantom write): the drive reports success for a write that it never
//!   performed.
//! - **Stale read**: the drive returns an old version of a block, intact and with a valid checksum.
//!   The new version reappears when the fault is lifted.
//! - **Full disk**: every operation that extends a file fails. Another program may have filled the
//!   disk, and may free space again.
//! - **Read error**: a latent sector error. The drive detects that it cannot read the data, and
//!   reports an error.
//! - **Write error**: the write fails, but part of it may have been stored.
//! - **Sync error**: ext4 and XFS mark pages as clean after failing to write them, so the next sync
//!   has nothing to do and succeeds (Rebello et al., *Can Applications Recover from fsync
//!   Failures?*, ATC 2020, section 3).
//! - **Lying sync**: a drive with a volatile cache ignores the flush command. This is undetectable
//!   until the power fails.
//! - **Slow disk**: the drive is retrying operations, or a neighbour is using its bandwidth. **Slow
//!   syncs** model a full write cache or a journal that is catching up.
//! - **Stall**: the device does not respond for a while, as when its firmware collects garbage or
//!   its controller resets.
//!
//! [`Crashes`]: DiskFaultKind::Crashes
//! [`BitRot`]: DiskFaultKind::BitRot
//! [`Truncation`]: DiskFaultKind::Truncation
//! [`MisdirectedWrites`]: DiskFaultKind::MisdirectedWrites
//! [`LostWrites`]: DiskFaultKind::LostWrites
//! [`StaleReads`]: DiskFaultKind::StaleReads
//! [`Full`]: DiskFaultKind::Full
//! [`ReadErrors`]: DiskFaultKind::ReadErrors
//! [`WriteErrors`]: DiskFaultKind::WriteErrors
//! [`SyncErrors`]: DiskFaultKind::SyncErrors
//! [`LyingSyncs`]: DiskFaultKind::LyingSyncs
//! [`Slow`]: DiskFaultKind::Slow
//! [`Stall`]: DiskFaultKind::Stall

use std::fmt;
use std::sync::Arc;

use crate::{CrashPolicy, NodeId, Span};

/// A fault of one node's disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DiskFault {
    /// The node whose disk is faulty.
    pub node: NodeId,
    /// The affected files. The directory counts as a file named `.`. The pattern is ignored for the
    /// kinds that affect the whole disk: `Crashes`, `Full`, `Slow` and `Stall`.
    pub files: FilePattern,
    /// The kind of fault.
    pub kind: DiskFaultKind,
}

/// The kind of a disk fault. See the [module](self).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DiskFaultKind {
    /// The given policy replaces the disk's own policy for determining what survives a crash.
    Crashes(CrashPolicy),
    /// Bits are flipped once.
    BitRot {
        /// The number of bits to flip, each chosen uniformly from all bits of the files.
        bits: u32,
        /// The offset of the byte in which to flip the bits, counted from 0 in each file, or `None`
        /// for any byte.
        offset: Option<u64>,
    },
    /// Each file is truncated once.
    Truncation {
        /// The number of bytes to remove. A shorter file is emptied.
        bytes: u64,
    },
    /// A write goes to another, randomly chosen sector of the disk's files. The intended location
    /// keeps its old contents, or reads as zeros if it had none.
    MisdirectedWrites(Chance),
    /// A write is not stored. The intended location keeps its old contents, or reads as zeros if it
    /// had none.
    LostWrites(Chance),
    /// Reads return 4 KiB blocks as they were when the fault began. The probability applies
    /// separately to each block of each read.
    StaleReads(Chance),
    /// The disk's capacity is limited to the space in use when the fault began, plus `free_bytes`.
    Full {
        /// The free space in bytes when the fault begins.
        free_bytes: u64,
    },
    /// Reads fail.
    ReadErrors(Chance),
    /// Writes fail, but a random prefix of the data is still written.
    WriteErrors(Chance),
    /// Syncs of files and of the directory fail. Data in the file that was not durable never
    /// becomes durable, even after later syncs. The disk's [`FailedSync`](crate::FailedSync)
    /// setting determines whether that data can still be read.
    SyncErrors(Chance),
    /// Syncs succeed without making anything durable. A later sync that the fault does not affect
    /// makes the data durable.
    LyingSyncs(Chance),
    /// Operations take longer.
    Slow {
        /// The operations that are slowed.
        operations: SlowOperations,
        /// The duration as a percentage of the normal duration. For example, 1,000 means ten times
        /// as long.
        percent: u32,
    },
    /// Reads and syncs are blocked until `span` after the fault began. Operations that the device
    /// had already started still finish. Writes go to memory and do not block.
    Stall {
        /// The duration of the stall.
        span: Span,
    },
}

/// The operations that a slow disk affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum SlowOperations {
    /// All operations.
    All,
    /// Only syncs of files and of the directory.
    Syncs,
}

/// The rate at which a fault affects eligible operations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Chance {
    /// The probability for each operation, in parts per million.
    pub per_million: u32,
    /// The maximum number of times that the fault occurs, or `None` for no limit.
    pub count_max: Option<u32>,
}

impl Chance {
    /// A fault that affects every eligible operation.
    pub const ALWAYS: Self = Self {
        per_million: 1_000_000,
        count_max: None,
    };

    /// A fault that affects only the next eligible operation.
    pub const ONCE: Self = Self {
        per_million: 1_000_000,
        count_max: Some(1),
    };
}

/// A pattern for file names, in which `*` matches any text.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct FilePattern(Arc<str>);

impl FilePattern {
    /// Creates a pattern from its text.
    pub fn new(pattern: &str) -> Self {
        Self(pattern.into())
    }

    /// Returns a pattern that matches all files.
    pub fn any() -> Self {
        Self::new("*")
    }

    /// Returns whether the pattern matches the file name.
    pub fn matches(&self, name: &str) -> bool {
        let mut parts = self.0.split('*');
        let first = parts.next().unwrap_or_default();
        let Some(mut rest) = name.strip_prefix(first) else {
            return false;
        };
        let Some(last) = parts.next_back() else {
            return rest.is_empty();
        };
        for part in parts {
            let Some(at) = rest.find(part) else {
                return false;
            };
            rest = &rest[at + part.len()..];
        }
        rest.ends_with(last)
    }
}

impl fmt::Display for FilePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for FilePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl DiskFaultKind {
    /// Returns the fault's rate, if it occurs at random.
    pub const fn chance(&self) -> Option<Chance> {
        match self {
            Self::MisdirectedWrites(chance)
            | Self::LostWrites(chance)
            | Self::StaleReads(chance)
            | Self::ReadErrors(chance)
            | Self::WriteErrors(chance)
            | Self::SyncErrors(chance)
            | Self::LyingSyncs(chance) => Some(*chance),
            _ => None,
        }
    }

    /// Returns whether the fault affects specific files rather than the whole disk.
    pub const fn is_about_files(&self) -> bool {
        !matches!(
            self,
            Self::Crashes(_) | Self::Full { .. } | Self::Slow { .. } | Self::Stall { .. }
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_names_files_by_their_parts() {
        let names = |pattern, name| FilePattern::new(pattern).matches(name);
        assert!(names("engine.log", "engine.log"));
        assert!(!names("engine.log", "engine.log.new"));
        assert!(!names("engine.log", "2-engine.log"));
        assert!(names("*", ""));
        assert!(names("*", "anything"));
        assert!(names("seg-*", "seg-12"));
        assert!(!names("seg-*", "old-seg-12"));
        assert!(names("*.log", "engine.log"));
        assert!(names("a*b*c", "a-b-b-c"));
        assert!(!names("a*b*c", "a-c-b"));
        assert!(!names("aa*aa", "aaa"));
    }
}
