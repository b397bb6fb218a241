//! The tests that every engine must pass, and their helpers.
//!
//! - `golden`: scripts shared by all engines, and engine-specific scripts.
//! - `model`: random operations, compared with a standard library map.
//! - `cases`: specific edge cases.
//! - `trees`: all of the above for the two B-trees, with rows of every size.
//! - `faults`: disks that corrupt, misdirect or lose writes, or return stale data.
//! - `released`: files from every released version.
//! - `failing`: a disk whose calls fail on demand, for each engine's tests.
//!
//! `tests/src/engines` tests all engines against crashes, errors in any operation and flipped bits,
//! and runs the model for longer.

mod cases;
pub(crate) mod failing;
mod faults;
mod golden;
mod model;
pub(crate) mod poke;
mod released;
mod trees;

use bytes::Bytes;
use seedbed_sim::Disk;

use super::lsm::LsmOptions;
use super::*;

/// Returns options under which a few writes exercise every part of an engine.
pub(crate) fn tiny() -> EngineOptions {
    EngineOptions {
        hash: HashOptions {
            segment_bytes: 400,
            merge_dead_percent: 30,
        },
        lsm: LsmOptions::tiny(),
        btree: BTreeOptions {
            pool_pages: 4,
            checkpoint_log_bytes: 12_000,
            log_kept_bytes: 4000,
            ..BTreeOptions::default()
        },
        cow: CowOptions {
            pool_pages: 4,
            ..CowOptions::default()
        },
        ..EngineOptions::default()
    }
}

/// Returns the contents of an engine, scanning in pages of `page` rows.
pub(crate) fn scan_all(
    engine: &mut dyn Engine,
    disk: &mut dyn Disk,
    at: Option<SnapshotId>,
    page: usize,
) -> Result<Vec<Row>, EngineError> {
    let mut rows = Vec::new();
    let mut from: Option<Bytes> = None;
    loop {
        let bounds = Bounds {
            from: from.as_deref(),
            to: None,
        };
        from = engine.scan(disk, at, bounds, ScanDirection::Forward, page, &mut rows)?;
        if from.is_none() {
            return Ok(rows);
        }
    }
}
