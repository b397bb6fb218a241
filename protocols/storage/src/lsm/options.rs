//! Tuning options for the LSM tree.

use super::policy::Policy;

/// Tuning options for an LSM tree. The defaults suit stores of a few hundred megabytes on a real
/// machine. A simulated world with many replicas should use [`LsmOptions::tiny`]. Any directory can
/// be opened with any options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LsmOptions {
    /// The size in bytes at which a memtable is frozen for flushing.
    pub memtable_bytes: u64,
    /// The maximum number of frozen memtables. Beyond this, the writer waits for a flush (a write
    /// stall).
    pub frozen_max: usize,
    /// The uncompressed size in bytes at which a data block is finished.
    pub block_bytes: usize,
    /// The number of entries between restart points, which are the entries that store their key in
    /// full.
    pub restart_interval: usize,
    /// The number of Bloom filter bits per key, or 0 to disable filters.
    pub bloom_bits_per_key: u32,
    /// The compression applied to blocks.
    pub compression: Compression,
    /// The first level whose tables are compressed. New tables are soon merged again, so
    /// compressing them would cost more than it saves.
    pub compression_from_level: u32,
    /// The capacity of the block cache, in bytes.
    pub cache_bytes: usize,
    /// The size in bytes at which compaction starts a new table.
    pub table_bytes: u64,
    /// The approximate number of bytes that background work reads or writes at a time.
    pub transfer_bytes: usize,
    /// The compaction policy, which determines which tables are merged and when.
    pub policy: Policy,
    /// The number of sorted runs at which the writer waits for compaction (a write stall). The
    /// limit exists because reads must search every run.
    pub stall_runs: usize,
    /// The maximum total size in bytes of flushed logs that are kept for log shipping. The newest
    /// logs are kept.
    pub kept_log_bytes: u64,
}

/// The compression applied to blocks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Compression {
    /// No compression.
    None,
    /// LZ4 compression, in the block format.
    #[default]
    Lz4,
}

impl Default for LsmOptions {
    fn default() -> Self {
        Self {
            memtable_bytes: 32 << 20,
            frozen_max: 2,
            block_bytes: 4096,
            restart_interval: 16,
            bloom_bits_per_key: 10,
            compression: Compression::Lz4,
            compression_from_level: 1,
            cache_bytes: 32 << 20,
            table_bytes: 8 << 20,
            transfer_bytes: 256 << 10,
            policy: Policy::default(),
            stall_runs: 12,
            kept_log_bytes: 0,
        }
    }
}

impl LsmOptions {
    /// Returns options with 1 KiB memtables, 256-byte blocks and a 4 KiB cache. They suit a world
    /// with a thousand replicas, and tests that need to exercise every code path within a few
    /// writes.
    pub fn tiny() -> Self {
        Self {
            memtable_bytes: 1024,
            block_bytes: 256,
            restart_interval: 4,
            cache_bytes: 4096,
            table_bytes: 2048,
            transfer_bytes: 1024,
            policy: Policy::tiny_levelled(),
            stall_runs: 6,
            ..Self::default()
        }
    }
}
