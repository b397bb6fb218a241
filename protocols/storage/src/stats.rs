//! Storage engine statistics.

use super::{Durability, Lsn};

/// Statistics on an engine's contents and on its activity since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EngineStats {
    /// The mode that determines when writes become durable.
    pub durability: Durability,
    /// The end of the engine's log, as returned by the last write.
    pub written: Lsn,
    /// The position up to which the log is known to be durable.
    pub durable: Lsn,
    /// The number of live keys, if the engine knows it without a scan.
    pub keys: Option<u64>,
    /// The total size in bytes of the live keys and their values, if the engine knows it without a
    /// scan.
    pub live_bytes: Option<u64>,
    /// The total size in bytes of the keys and values passed to writes.
    pub user_bytes: u64,
    /// The number of bytes written to files, including those written by background work.
    pub written_bytes: u64,
    /// The total size of the engine's files, in bytes.
    pub stored_bytes: u64,
    /// The number of bytes read from files to serve reads.
    pub read_bytes: u64,
    /// The total size in bytes of the keys and values that reads returned.
    pub answered_bytes: u64,
    /// The number of files.
    pub files: u64,
    /// The estimated memory use in bytes of indexes, caches and memtables, or zero if there are
    /// none. It is based on the size of their contents, and excludes allocator overhead and buffers
    /// that are freed after each call.
    pub memory_bytes: u64,
}

/// Counters of significant events in an engine since it was opened. They are cheap to read, so a
/// caller can compare them before and after an event to see what happened. Counters that do not
/// apply to an engine stay at zero.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Milestones {
    /// The number of memtables flushed to tables.
    pub flushes: u64,
    /// The total size of the flushed tables, in bytes.
    pub flushed_bytes: u64,
    /// The number of table merges.
    pub merges: u64,
    /// The number of bytes written by merges.
    pub merged_bytes: u64,
    /// The number of tables moved to another level without being rewritten.
    pub moves: u64,
    /// The number of writes that waited for background work.
    pub stalls: u64,
    /// The total number of segments ever started.
    pub segments_begun: u64,
    /// The current number of segments.
    pub segments: u64,
    /// The number of checkpoints.
    pub checkpoints: u64,
    /// The sequence number of the meta page that identifies the current root. This applies to
    /// engines that commit by writing a meta page.
    pub commits: u64,
    /// The number of levels in the tree.
    pub height: u64,
    /// The number of pages in a tree that is updated in place.
    pub pages: u64,
}

/// Amplification factors, which measure the disk's work for each byte of user data.
impl EngineStats {
    /// Returns the bytes written to files per byte of user data written, or `None` before the first
    /// write.
    #[cfg(test)]
    pub(crate) fn write_amplification(&self) -> Option<f64> {
        ratio(self.written_bytes, Some(self.user_bytes))
    }

    /// Returns the bytes stored in files per byte of live keys and values, or `None` if there is no
    /// live data or its size is unknown without a scan.
    pub fn space_amplification(&self) -> Option<f64> {
        ratio(self.stored_bytes, self.live_bytes)
    }
}

fn ratio(bytes: u64, of: Option<u64>) -> Option<f64> {
    let of = of.filter(|&of| of > 0)?;
    Some(bytes as f64 / of as f64)
}
