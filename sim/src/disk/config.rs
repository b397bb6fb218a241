//! The configuration of a simulated disk, including its costs and capacity.

use super::images::CrashPolicy;
use crate::Span;

/// The maximum size of a file on a simulated disk, which is 16 GiB.
pub const FILE_BYTES_MAX: u64 = 16 << 30;

/// The costs, capacity and failure behaviour of a [`SimDisk`](super::SimDisk). The default
/// resembles an NVMe SSD with an operating system page cache for writes, so writes go to memory and
/// are cheap, while syncs wait for the device. Reads are always charged as device reads, because
/// the simulator does not model what an operating system would have cached.
///
/// An operation costs its latency plus an amount for each KiB transferred. Opening, closing,
/// renaming, removing, truncating and listing each cost the write latency. Querying a length and
/// starting an asynchronous sync are free.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct DiskConfig {
    /// The fixed cost of a read. Default: 80 µs.
    pub read_latency: Span,
    /// The cost of each KiB read. Default: 300 ns (about 3 GB/s).
    pub read_per_kib: Span,
    /// The fixed cost of a write to the page cache or of a directory operation. Default: 2 µs.
    pub write_latency: Span,
    /// The cost of each KiB written to the page cache. Default: 100 ns (about 10 GB/s).
    pub write_per_kib: Span,
    /// The fixed cost of a sync once the device starts it. The device performs one sync at a time.
    /// Default: 200 µs.
    pub sync_latency: Span,
    /// The cost of each KiB that a sync writes to the device. Default: 500 ns (about 2 GB/s).
    pub sync_per_kib: Span,
    /// The maximum total size of all files in bytes, or `None` for no limit. Default: `None`.
    pub capacity_bytes: Option<u64>,
    /// The threshold for automatic writeback. When a file has this many bytes that no sync covers,
    /// the disk starts a sync itself, as an operating system does when its memory fills with dirty
    /// pages. This bounds the simulator's memory use. Default: 64 MiB.
    pub writeback_bytes: u64,
    /// The policy that determines how much non-durable data survives a crash. Default: none
    /// survives.
    pub crash: CrashPolicy,
    /// Whether syncs really make data durable. Default: they do.
    pub syncs: Syncs,
    /// The data that reads return after a failed sync. Default: the written data.
    pub failed_sync: FailedSync,
}

/// Whether a disk's syncs really make data durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Syncs {
    /// Data covered by a successful sync survives every crash.
    #[default]
    Honest,
    /// Syncs take their usual time and succeed, but make nothing durable. This models a drive with
    /// a volatile cache that ignores flushes.
    Lying,
}

/// The data that programs read after a failed sync. In both cases, the data that the sync covered
/// never becomes durable (Rebello et al., ATC 2020, table 1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum FailedSync {
    /// Reads return the written data until a crash. This models ext4 and XFS, which keep the pages
    /// and mark them as clean.
    #[default]
    StaysVisible,
    /// Reads return the previously durable data. This models Btrfs, which drops the pages.
    Reverts,
}

impl DiskConfig {
    /// Returns the configuration of a disk that takes no time, so that a sync completes at the
    /// instant it is called.
    pub const fn instant() -> Self {
        Self {
            read_latency: Span::ZERO,
            read_per_kib: Span::ZERO,
            write_latency: Span::ZERO,
            write_per_kib: Span::ZERO,
            sync_latency: Span::ZERO,
            sync_per_kib: Span::ZERO,
            capacity_bytes: None,
            writeback_bytes: 64 << 20,
            crash: CrashPolicy::Drop,
            syncs: Syncs::Honest,
            failed_sync: FailedSync::StaysVisible,
        }
    }
}

impl Default for DiskConfig {
    fn default() -> Self {
        Self {
            read_latency: Span::from_micros(80),
            read_per_kib: Span::from_nanos(300),
            write_latency: Span::from_micros(2),
            write_per_kib: Span::from_nanos(100),
            sync_latency: Span::from_micros(200),
            sync_per_kib: Span::from_nanos(500),
            ..Self::instant()
        }
    }
}

/// Returns the cost of an operation that transfers `bytes` bytes.
#[inline]
pub(super) fn cost(latency: Span, per_kib: Span, bytes: u64) -> Span {
    let moved = per_kib.as_nanos().saturating_mul(bytes) / 1024;
    latency + Span::from_nanos(moved)
}
