//! Simulates a scan of the log without performing it.
//!
//! The engine has no index, so a simulated node must pay the cost of scanning the log. The host
//! need not pay that cost in real time. If it also copied and checked every byte, a run would take
//! real time proportional to operations × keys. The host therefore keeps its own index, outside the
//! model, which predicts the result of a scan and the frame at which the scan stops. The engine
//! then issues the scan's reads without receiving their bytes. Virtual time, counters, read errors
//! and crash points are exactly the same as in a real scan.
//!
//! The index is built from the bytes on the disk rather than from what the engine wrote, and is
//! rebuilt when any of those bytes change. The engine falls back to a real scan in four cases: when
//! it runs on a real directory, when reads may be stale, when a frame is corrupt, and when it reads
//! from a snapshot that later writes have made out of date.

use std::ops::Range;

use bytes::Bytes;
use imbl::Vector;
use seedbed_sim::{ChunkedVec, Disk};

use crate::batch::{self, ChangeView};
use crate::frame::{FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_OVERHEAD_BYTES, FrameLog};
use crate::memory::tree::Tree;
use crate::{Bounds, Row, ScanDirection};

/// The minimum size at which a log is indexed. Scanning a shorter log is faster than indexing it.
const INDEXED_BYTES_MIN: u64 = 512;

/// The host's index of a log, which is shared between forks.
#[derive(Clone, Debug, Default)]
pub(super) struct Shortcut {
    /// The revision of the file that the index describes.
    revision: u64,
    /// Whether the frame after the last indexed frame is corrupt.
    is_damaged: bool,
    /// The end offset of each frame.
    frame_ends: ChunkedVec<u64>,
    /// The newest put or delete of each key, unless a later range delete covers the key.
    newest: Tree<Location>,
    /// The range deletes, oldest first.
    deleted_ranges: Vector<DeletedRange>,
    /// Space for the frame that is being indexed. It is empty between calls.
    buffer: Vec<u8>,
}

#[derive(Clone, Debug, Default)]
struct Location {
    /// The offset of the frame that contains the change.
    frame: u64,
    /// The byte range of the value in the file, or `None` for a delete.
    value: Option<Range<u64>>,
}

/// The predicted outcome of a search for one key.
pub(super) struct Prediction {
    /// The offset of the last frame that the search reads.
    pub(super) stops_at: u64,
    pub(super) value: Option<Bytes>,
}

#[derive(Clone, Debug)]
struct DeletedRange {
    /// The offset of the frame that contains the range delete.
    frame: u64,
    from: Bytes,
    to: Option<Bytes>,
}

impl Shortcut {
    /// Predicts the outcome of searching backwards from `end` for `key`. Returns `None` if a real
    /// search is needed.
    pub(super) fn predict_get(
        &mut self,
        log: &FrameLog,
        disk: &dyn Disk,
        key: &[u8],
        end: u64,
    ) -> Option<Prediction> {
        self.catch_up(log, disk)?;
        let (stops_at, value) = match self.newest.get(key) {
            Some(location) => (location.frame, location.value.clone()),
            None => {
                let mut ranges = self.deleted_ranges.iter().rev();
                let covering = ranges.find(|range| range.bounds().contains(key));
                (covering.map_or(FILE_HEADER_BYTES, |it| it.frame), None)
            }
        };
        (stops_at < end).then(|| Prediction {
            stops_at,
            value: value.map(|extent| log.peek_bytes(disk, extent)),
        })
    }

    /// Predicts the rows of a scan of the whole log, and the key of the first omitted row. Returns
    /// `None` if a real scan is needed.
    pub(super) fn predict_scan(
        &mut self,
        log: &FrameLog,
        disk: &dyn Disk,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
    ) -> Option<(Vec<Row>, Option<Bytes>)> {
        self.catch_up(log, disk)?;
        let (mut rows, mut resume) = (Vec::new(), None);
        self.newest.visit(bounds, direction, &mut |key, location| {
            match location.value.clone() {
                None => {}
                Some(_) if rows.len() == limit => resume = Some(key.clone()),
                Some(extent) => rows.push(Row {
                    key: key.clone(),
                    value: log.peek_bytes(disk, extent),
                }),
            }
            resume.is_none()
        });
        Some((rows, resume))
    }

    /// Returns the byte range of the indexed frame that contains `offset`.
    pub(super) fn frame_around(&self, offset: u64) -> Range<u64> {
        let index = self.frame_ends.partition_point(|end| *end <= offset);
        self.frame_start(index)..self.frame_start(index + 1)
    }

    /// Returns the offset that follows the first `index` frames.
    fn frame_start(&self, index: usize) -> u64 {
        let end = |before| *self.frame_ends.get(before).expect("the log is indexed");
        index.checked_sub(1).map_or(FILE_HEADER_BYTES, end)
    }

    /// Indexes any new frames. Returns `None` if the log is too short or cannot be indexed to its
    /// end.
    fn catch_up(&mut self, log: &FrameLog, disk: &dyn Disk) -> Option<()> {
        if log.end() < INDEXED_BYTES_MIN {
            return None;
        }
        let revision = log.revision(disk)?;
        if revision != self.revision {
            *self = Self {
                revision,
                ..Self::default()
            };
        }
        let mut offset = self.frame_start(self.frame_ends.len());
        let mut buffer = std::mem::take(&mut self.buffer);
        while !self.is_damaged && offset < log.end() {
            let payload = log.peek(disk, offset, &mut buffer);
            match payload.and_then(|payload| self.add_frame(offset, payload)) {
                Some(end) => offset = end,
                None => self.is_damaged = true,
            }
        }
        buffer.clear();
        self.buffer = buffer;
        (!self.is_damaged).then_some(())
    }

    /// Indexes a frame and returns its end offset, or `None` if its payload is malformed.
    fn add_frame(&mut self, frame: u64, payload: &[u8]) -> Option<u64> {
        let extent = |value: &[u8]| {
            let within = value.as_ptr().addr() - payload.as_ptr().addr();
            let start = frame + (FRAME_HEADER_BYTES + within) as u64;
            start..start + value.len() as u64
        };
        for change in batch::changes(payload) {
            let (key, value) = match change.ok()? {
                ChangeView::Put(key, value) => (key, Some(extent(value))),
                ChangeView::Delete(key) => (key, None),
                ChangeView::DeleteRange(from, to) => {
                    let (from, to) = (Bytes::copy_from_slice(from), to.map(Bytes::copy_from_slice));
                    let range = DeletedRange { frame, from, to };
                    self.newest.remove_range(range.bounds());
                    self.deleted_ranges.push_back(range);
                    continue;
                }
            };
            let location = Location { frame, value };
            if let Some(known) = self.newest.get_mut(key) {
                *known = location;
            } else {
                self.newest.insert(Bytes::copy_from_slice(key), location);
            }
        }
        let end = frame + (payload.len() + FRAME_OVERHEAD_BYTES) as u64;
        self.frame_ends.push(end);
        Some(end)
    }
}

impl DeletedRange {
    fn bounds(&self) -> Bounds<'_> {
        Bounds {
            from: Some(&self.from),
            to: self.to.as_deref(),
        }
    }
}
