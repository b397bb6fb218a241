//! The write-ahead logs. Each memtable has its own log, which can be removed as soon as the
//! memtable has been flushed to a table.
//!
//! ```text
//!   lsm-00000007.log   frames of `frame`, magic "seedblsw", version 1
//!     first payload    0u8 · position of the log's beginning u64 · sequence before its first change u64 ·
//!                      number of the log before u64 · where the last frame with a payload ends there u64
//!     other payloads   1u8 · sequence of the first change u64 · the changes, as `batch` writes them
//! ```
//!
//! # Ordering across logs
//!
//! Recovery must produce a prefix of the writes, even across logs. If a crash tears the end of one
//! log, no later writes may survive in the next. Each log therefore records where its predecessor
//! ended. If the predecessor is now shorter, its end was not durable. In that case, nothing in the
//! newer log was acknowledged either, because `LsmEngine::sync_logs` syncs the older log first. The
//! newer log is therefore discarded along with the torn tail. However, if a frame in the newer log
//! proves that part of that log was durable, the older log is treated as corrupt rather than torn.

use std::ops::ControlFlow;

use seedbed_sim::{Disk, OpenMode, SyncTicket};

use super::{FileNumber, Sequence};
use crate::frame::{FILE_HEADER_BYTES, FileKind, FrameLog, FrameOptions, claimed_durable};
use crate::shipping::Payloads;
use crate::{Change, EngineError, Lsn, Planted, batch};

/// The header fields that identify a log file.
pub const LOG_KIND: FileKind = FileKind {
    magic: *b"seedblsw",
    version: 1,
    name: "a log of an LSM tree",
};

const TAG_BEGIN: u8 = 0;
const TAG_BATCH: u8 = 1;
const BEGIN_BYTES: usize = 1 + 4 * 8;
/// The number of bytes that precede a batch's changes.
pub(super) const BATCH_HEAD_BYTES: usize = 1 + 8;

/// The metadata in a log's first frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LogBegin {
    /// The position at which the log begins.
    pub(super) lsn: Lsn,
    /// The last sequence number before the log.
    pub(super) sequence: Sequence,
    /// The number of the previous log. `before_end` is the offset at which that log's last frame
    /// ends.
    pub(super) before: FileNumber,
    pub(super) before_end: u64,
}

impl LogBegin {
    fn encode(&self, out: &mut Vec<u8>) {
        out.push(TAG_BEGIN);
        for number in [self.lsn.0, self.sequence.0, self.before.0, self.before_end] {
            out.extend_from_slice(&number.to_le_bytes());
        }
    }

    fn decode(payload: &[u8]) -> Option<Self> {
        if payload.len() != BEGIN_BYTES {
            return None;
        }
        let number = |i: usize| {
            let at = 1 + 8 * i;
            u64::from_le_bytes(payload[at..at + 8].try_into().expect("eight bytes"))
        };
        Some(Self {
            lsn: Lsn(number(0)),
            sequence: Sequence(number(1)),
            before: FileNumber(number(2)),
            before_end: number(3),
        })
    }
}

/// The write-ahead log of one memtable.
#[derive(Clone, Debug)]
pub(super) struct Wal {
    pub(super) number: FileNumber,
    pub(super) frames: FrameLog,
    pub(super) begin: LogBegin,
    /// The number of batches in the log.
    pub(super) batches: u64,
}

impl Wal {
    /// Returns the position of the end of the log.
    pub(super) fn end(&self) -> Lsn {
        Lsn(self.begin.lsn.0 + self.batches)
    }

    /// Creates a log that follows another log.
    pub(super) fn create(
        disk: &mut dyn Disk,
        name: &str,
        number: FileNumber,
        begin: LogBegin,
        options: FrameOptions,
    ) -> Result<Self, EngineError> {
        let mut nothing = |_, _: &[u8]| Err("a newly created log is not empty".to_owned());
        let (frames, _) = FrameLog::open(disk, name, &LOG_KIND, options, &mut nothing)?;
        let mut wal = Self {
            number,
            frames,
            begin,
            batches: 0,
        };
        wal.frames.append_with(disk, |out| begin.encode(out))?;
        Ok(wal)
    }

    /// Appends a batch whose first change has the sequence number `first`.
    pub(super) fn append(
        &mut self,
        disk: &mut dyn Disk,
        first: Sequence,
        batch: &[Change],
    ) -> Result<(), EngineError> {
        self.frames.append_with(disk, |out| {
            out.push(TAG_BATCH);
            out.extend_from_slice(&first.0.to_le_bytes());
            batch::encode(batch, out);
        })?;
        self.batches += 1;
        Ok(())
    }

    /// Returns whether the whole log is known to be durable.
    pub(super) fn is_durable(&self) -> bool {
        self.frames.data_end() <= self.frames.durable()
    }

    /// Returns the metadata for a log that would begin directly after the current end of this one.
    pub(super) fn successor(&self, sequence: Sequence) -> LogBegin {
        LogBegin {
            lsn: self.end(),
            sequence,
            before: self.number,
            before_end: self.frames.data_end(),
        }
    }

    /// Handles a completed sync.
    pub(super) fn on_synced(&mut self, ticket: SyncTicket) {
        self.frames.on_synced(ticket);
    }

    /// Closes and removes the log.
    pub(super) fn remove(self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let name = self.frames.name().to_owned();
        self.frames.close(disk)?;
        Ok(disk.remove(&name)?)
    }
}

/// A decoded payload of a log frame.
pub(super) enum Payload<'a> {
    Begin(LogBegin),
    Batch(Sequence, &'a [u8]),
}

/// Decodes the payload of a log frame.
pub(super) fn decode(payload: &[u8]) -> Result<Payload<'_>, String> {
    let bad = || "a log record is malformed".to_owned();
    match payload.first() {
        Some(&TAG_BEGIN) => LogBegin::decode(payload)
            .map(Payload::Begin)
            .ok_or_else(bad),
        Some(&TAG_BATCH) => {
            let (head, changes) = payload.split_at_checked(BATCH_HEAD_BYTES).ok_or_else(bad)?;
            let first = u64::from_le_bytes(head[1..].try_into().expect("eight bytes"));
            Ok(Payload::Batch(Sequence(first), changes))
        }
        _ => Err(bad()),
    }
}

/// A callback that receives each batch's first sequence number and its changes. An error describes
/// what is wrong with the batch.
pub(super) type OnBatch<'a> = dyn FnMut(Sequence, &[u8]) -> Result<(), String> + 'a;

/// The result of recovering one log.
pub(super) struct RecoveredWal {
    /// The recovered log, or `None` if the log was emptied because none of its writes had been
    /// acknowledged.
    pub(super) wal: Option<Wal>,
    pub(super) torn_bytes: u64,
    pub(super) corrupt_bytes: u64,
    pub(super) read_bytes: u64,
}

/// Opens a log and passes its batches to `on_batch`. If the previous log still exists, it is passed
/// as `before`, and this log must continue from its end. `lost` lists the logs whose contents were
/// completely lost.
pub(super) fn recover(
    disk: &mut dyn Disk,
    name: &str,
    number: FileNumber,
    before: Option<&Wal>,
    lost: &[FileNumber],
    options: FrameOptions,
    on_batch: &mut OnBatch<'_>,
) -> Result<RecoveredWal, EngineError> {
    let is_salvage = options.on_corruption == crate::frame::OnCorruption::Salvage;
    let mut begin = None;
    let mut batches = 0;
    let mut is_torn_off = false;
    let mut on_frame = |_, payload: &[u8]| match decode(payload)? {
        Payload::Begin(said) => {
            begin = Some(said);
            if is_salvage || options.planted == Planted::LsmTrustsNextLog {
                return Ok(());
            }
            let is_next = before.is_none_or(|before| before.number == said.before);
            let is_short = before.is_some_and(|before| before.frames.data_end() < said.before_end);
            is_torn_off = lost.contains(&said.before) || is_next && is_short;
            if is_next && !is_torn_off {
                Ok(())
            } else {
                Err("the previous log is missing".to_owned())
            }
        }
        Payload::Batch(first, changes) => {
            if begin.is_none() && !is_salvage {
                return Err("a log lacks its start record".to_owned());
            }
            batches += 1;
            on_batch(first, changes)
        }
    };
    let opened = FrameLog::open(disk, name, &LOG_KIND, options, &mut on_frame);
    if is_torn_off {
        return cut_off(disk, name, options);
    }
    let (frames, found) = opened?;
    if begin.is_none() && batches > 0 {
        // The log lost its first frame and is being salvaged, so assume that it follows the
        // previous log.
        begin = Some(
            before
                .map(|before| before.successor(Sequence(0)))
                .unwrap_or_default(),
        );
    }
    let wal = begin.map(|begin| Wal {
        number,
        frames,
        begin,
        batches,
    });
    Ok(RecoveredWal {
        wal,
        torn_bytes: found.torn_bytes,
        corrupt_bytes: found.corrupt_bytes,
        read_bytes: found.read_bytes,
    })
}

/// Empties a log whose predecessor has lost its tail. If this log proves that the lost tail was
/// durable, reports corruption instead.
fn cut_off(
    disk: &mut dyn Disk,
    name: &str,
    options: FrameOptions,
) -> Result<RecoveredWal, EngineError> {
    if claimed_durable(disk, name, options)? > FILE_HEADER_BYTES {
        return Err(EngineError::corrupt(
            name,
            FILE_HEADER_BYTES,
            "the previous log has lost its end, although this one shows that it was durable",
        ));
    }
    let file = disk.open(name, OpenMode::Existing)?;
    let torn_bytes = disk.len(file)? - FILE_HEADER_BYTES;
    disk.truncate(file, FILE_HEADER_BYTES)?;
    disk.sync(file)?;
    disk.close(file)?;
    Ok(RecoveredWal {
        wal: None,
        torn_bytes,
        corrupt_bytes: 0,
        read_bytes: torn_bytes,
    })
}

impl Wal {
    /// Appends the batches after `to` to `payloads`, and advances `to`. Returns `false` once no
    /// more batches fit.
    pub(super) fn ship(
        &mut self,
        disk: &mut dyn Disk,
        to: &mut Lsn,
        payloads: &mut Payloads,
        max_bytes: usize,
    ) -> Result<bool, EngineError> {
        let mut passed = to.0 - self.begin.lsn.0;
        let shipped = self
            .frames
            .walk(disk, FILE_HEADER_BYTES, |offset, payload| {
                let changes = match decode(payload) {
                    Ok(Payload::Batch(_, changes)) => changes,
                    Ok(Payload::Begin(_)) => return ControlFlow::Continue(()),
                    Err(what) => return ControlFlow::Break(Some((offset, what))),
                };
                if passed > 0 {
                    passed -= 1;
                    return ControlFlow::Continue(());
                }
                if !payloads.has_room_for(changes.len(), max_bytes) {
                    return ControlFlow::Break(None);
                }
                payloads.push(changes);
                to.0 += 1;
                ControlFlow::Continue(())
            })?;
        match shipped {
            None => Ok(true),
            Some(None) => Ok(false),
            Some(Some((offset, what))) => Err(self.frames.corrupt(offset, &what)),
        }
    }
}
