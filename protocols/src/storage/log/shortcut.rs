//! Simulating the scan of a `get` without performing it.
//!
//! The engine has no index, and a simulated node must pay for that. The host need not: if it copied and checked every byte too, a run
//! would cost operations × keys of real time. So the host keeps an index that is no part of the model. The index predicts the frame at which
//! the scan stops, and the engine then makes the scan's reads without receiving their bytes. Virtual time, counters, read errors and
//! crash points stay exactly the same.
//!
//! The index is built from the bytes on the disk, not from what the engine wrote, and is rebuilt when any of them change. There is no
//! prediction, and the scan is real, on a real directory, while reads may be stale, and if a frame is damaged.

use std::ops::Range;

use bytes::Bytes;
use imbl::{OrdMap, Vector};
use seedbed_sim::Disk;
use xxhash_rust::xxh3::xxh3_64;

use super::newest_of;
use crate::storage::batch::{self, ChangeView};
use crate::storage::frame::{FILE_HEADER_BYTES, FRAME_OVERHEAD_BYTES, FrameLog};

/// A shorter log is scanned in less time than it is indexed.
const INDEXED_BYTES_MIN: u64 = 16 * 1024;

/// The host's index of a log. Forks share it.
#[derive(Clone, Debug, Default)]
pub(super) struct Shortcut {
    /// The revision of the file that the index describes.
    revision: u64,
    /// Whether the frame after the indexed ones is damaged.
    is_damaged: bool,
    /// The end of each frame, by its offset.
    frames: OrdMap<u64, u64>,
    /// The offset of the newest frame that puts or deletes a key, by the key's hash.
    newest: OrdMap<u64, u64>,
    /// Oldest first.
    deleted_ranges: Vector<DeletedRange>,
}

/// The outcome of a scan.
pub(super) struct Prediction {
    /// The offset of the last frame that it reads.
    pub(super) stops_at: u64,
    pub(super) value: Option<Bytes>,
}

#[derive(Clone, Debug)]
struct DeletedRange {
    /// The offset of its frame.
    offset: u64,
    from: Bytes,
    to: Option<Bytes>,
}

impl Shortcut {
    /// The outcome of a scan for `key` backwards from `end`; `None` if only a real scan can tell.
    pub(super) fn predict(
        &mut self,
        log: &FrameLog,
        disk: &dyn Disk,
        key: &[u8],
        end: u64,
    ) -> Option<Prediction> {
        if end < INDEXED_BYTES_MIN {
            return None;
        }
        let mut buffer = Vec::new();
        self.catch_up(log, disk, &mut buffer)?;
        let Some(stops_at) = self.newest_frame(key) else {
            return Some(Prediction {
                stops_at: FILE_HEADER_BYTES,
                value: None,
            });
        };
        // The key has changed since the snapshot that is being read.
        if stops_at >= end {
            return None;
        }
        // The frame lacks the key if another key has the same hash.
        let value = newest_of(log.peek(disk, stops_at, &mut buffer)?, key).ok()??;
        Some(Prediction {
            stops_at,
            value: value.map(Bytes::copy_from_slice),
        })
    }

    /// The extent of the indexed frame that contains `offset`.
    pub(super) fn frame_around(&self, offset: u64) -> Range<u64> {
        let (start, end) = self.frames.get_prev(&offset).expect("the log is indexed");
        *start..*end
    }

    /// Indexes the frames that are new; `None` if the log cannot be indexed to its end.
    fn catch_up(&mut self, log: &FrameLog, disk: &dyn Disk, buffer: &mut Vec<u8>) -> Option<()> {
        let revision = log.revision(disk)?;
        if revision != self.revision {
            *self = Self {
                revision,
                ..Self::default()
            };
        }
        let mut offset = self.frames.get_max().map_or(FILE_HEADER_BYTES, |it| it.1);
        while !self.is_damaged && offset < log.end() {
            let payload = log.peek(disk, offset, buffer);
            match payload.and_then(|payload| self.add_frame(offset, payload)) {
                Some(end) => offset = end,
                None => self.is_damaged = true,
            }
        }
        (!self.is_damaged).then_some(())
    }

    /// Indexes a frame and returns its end; `None` if its payload is malformed.
    fn add_frame(&mut self, offset: u64, payload: &[u8]) -> Option<u64> {
        for change in batch::changes(payload) {
            match change.ok()? {
                ChangeView::Put(key, _) | ChangeView::Delete(key) => {
                    self.newest.insert(xxh3_64(key), offset);
                }
                ChangeView::DeleteRange(from, to) => self.deleted_ranges.push_back(DeletedRange {
                    offset,
                    from: Bytes::copy_from_slice(from),
                    to: to.map(Bytes::copy_from_slice),
                }),
            }
        }
        let end = offset + (payload.len() + FRAME_OVERHEAD_BYTES) as u64;
        self.frames.insert(offset, end);
        Some(end)
    }

    /// The offset of the newest frame that changes `key`, or another key with its hash.
    fn newest_frame(&self, key: &[u8]) -> Option<u64> {
        let by_key = self.newest.get(&xxh3_64(key)).copied();
        let ranges = self.deleted_ranges.iter().rev();
        let mut newer = ranges.take_while(|range| Some(range.offset) > by_key);
        let covering = newer.find(|range| {
            let change = ChangeView::DeleteRange(&range.from, range.to.as_deref());
            change.leaves(key).is_some()
        });
        covering.map(|range| range.offset).or(by_key)
    }
}
