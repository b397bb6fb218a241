//! Simulating a scan of the log without performing it.
//!
//! The engine has no index, and a simulated node must pay for that. The host need not: if it copied and checked every byte too, a run
//! would cost operations × keys of real time. So the host keeps an index that is no part of the model. The index predicts the result, and the
//! frame at which the scan stops. The engine then makes the scan's reads without receiving their bytes. Virtual time, counters, read
//! errors and crash points stay exactly the same.
//!
//! The index is built from the bytes on the disk, not from what the engine wrote, and is rebuilt when any of them change. There is no
//! prediction, and the scan is real, on a real directory, while reads may be stale, if a frame is damaged, and for a snapshot
//! that later writes have made out of date.

use std::ops::{Bound, Range};

use bytes::Bytes;
use imbl::{OrdMap, Vector};
use seedbed_sim::Disk;

use super::newest::take_rows;
use crate::batch::{self, ChangeView};
use crate::frame::{FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_OVERHEAD_BYTES, FrameLog};
use crate::{Bounds, Row, ScanDirection};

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
    /// The newest put or delete of each key, unless a later range has deleted the key.
    newest: OrdMap<Bytes, Location>,
    /// Oldest first.
    deleted_ranges: Vector<DeletedRange>,
}

#[derive(Clone, Debug)]
struct Location {
    /// The offset of the change's frame.
    frame: u64,
    /// The extent of the value in the file; `None` for a delete.
    value: Option<Range<u64>>,
}

/// The outcome of a search for one key.
pub(super) struct Prediction {
    /// The offset of the last frame that it reads.
    pub(super) stops_at: u64,
    pub(super) value: Option<Bytes>,
}

#[derive(Clone, Debug)]
struct DeletedRange {
    /// The offset of its frame.
    frame: u64,
    from: Bytes,
    to: Option<Bytes>,
}

impl Shortcut {
    /// The outcome of a search for `key` backwards from `end`; `None` if only a real search can tell.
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

    /// The rows of a scan of the whole log, and the key of the first row that is left out; `None` if only a real scan can tell.
    pub(super) fn predict_scan(
        &mut self,
        log: &FrameLog,
        disk: &dyn Disk,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
    ) -> Option<(Vec<Row>, Option<Bytes>)> {
        self.catch_up(log, disk)?;
        let live = self.within(bounds).filter_map(|(key, location)| {
            Some(Row {
                key: key.clone(),
                value: log.peek_bytes(disk, location.value.clone()?),
            })
        });
        let mut rows = Vec::new();
        let resume = match direction {
            ScanDirection::Forward => take_rows(live, limit, &mut rows),
            ScanDirection::Backward => take_rows(live.rev(), limit, &mut rows),
        };
        Some((rows, resume))
    }

    /// The extent of the indexed frame that contains `offset`.
    pub(super) fn frame_around(&self, offset: u64) -> Range<u64> {
        let (start, end) = self.frames.get_prev(&offset).expect("the log is indexed");
        *start..*end
    }

    /// Indexes the frames that are new; `None` if the log is short, or cannot be indexed to its end.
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
        let mut offset = self.frames.get_max().map_or(FILE_HEADER_BYTES, |it| it.1);
        let mut buffer = Vec::new();
        while !self.is_damaged && offset < log.end() {
            let payload = log.peek(disk, offset, &mut buffer);
            match payload.and_then(|payload| self.add_frame(offset, payload)) {
                Some(end) => offset = end,
                None => self.is_damaged = true,
            }
        }
        (!self.is_damaged).then_some(())
    }

    /// Indexes a frame and returns its end; `None` if its payload is malformed.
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
                    self.delete_range(DeletedRange { frame, from, to });
                    continue;
                }
            };
            let location = Location { frame, value };
            self.newest.insert(Bytes::copy_from_slice(key), location);
        }
        let end = frame + (payload.len() + FRAME_OVERHEAD_BYTES) as u64;
        self.frames.insert(frame, end);
        Some(end)
    }

    fn delete_range(&mut self, range: DeletedRange) {
        let keys = self.within(range.bounds()).map(|(key, _)| key.clone());
        for key in keys.collect::<Vec<_>>() {
            self.newest.remove(&key);
        }
        self.deleted_ranges.push_back(range);
    }

    fn within(&self, bounds: Bounds<'_>) -> impl DoubleEndedIterator<Item = (&Bytes, &Location)> {
        let from = bounds.from.unwrap_or_default();
        let to = bounds.to.map(|to| to.max(from));
        let to = to.map_or(Bound::Unbounded, Bound::Excluded);
        self.newest.range::<_, [u8]>((Bound::Included(from), to))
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
