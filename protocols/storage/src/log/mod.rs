//! The append-only log, a database that consists of two functions.
//!
//! Chapter 3 of *Designing Data-Intensive Applications* begins with the simplest possible database:
//! `db_set` appends a line to a file, and `db_get` finds the last line with the key. This engine is
//! a crash-safe version of that database. Writes are as fast as the disk allows, because nothing is
//! faster than appending. Reads are very slow because there is no index: `get` reads the log
//! backwards until it finds the key, and reads the whole log if the key is absent. The indexes of
//! all later engines are trade-offs against this baseline.
//!
//! ```text
//!   put a 1   put b 7   delete a   put c 4   put b 8
//!  ├─────────┼─────────┼──────────┼─────────┼─────────┤ end
//!                           ◄──────────────────────── get a: the newest record is a delete, so a is absent
//!                                            ◄─────── get b: 8, after one frame
//!                      ▲ a snapshot is a length: get b at it reads back from here, and finds 7
//! ```
//!
//! # File format
//!
//! The engine has one file, `PREFIXengine.log`, in the format described in [`frame`](super::frame),
//! with the magic `seedblog` and version 1. Each frame's payload is one batch of changes, in the
//! encoding shared by all engines that have a log:
//!
//! ```text
//!   put           1u8 · length of the key u32 · length of the value u32 · key · value     (numbers little-endian)
//!   delete        0u8 · length of the key u32 · key
//!   delete range  2u8 · length of from u32 · length of to u32 · from · to                 from ≤ keys < to
//!   delete from   3u8 · length of from u32 · from                                         from ≤ keys
//! ```
//!
//! A batch is atomic across a crash. Within a batch, the later change wins.
//!
//! # Costs
//!
//! The table assumes n keys with one record each, in a log of B bytes:
//!
//! | operation | disk | memory |
//! |---|---|---|
//! | write | one append | the batch |
//! | get | half the log on average for a present key, the whole log for an absent key | 64 KiB, or the longest frame |
//! | scan | the whole log for each page, regardless of the limit | the returned rows |
//! | open | the whole log | 64 KiB, or the longest frame |
//! | ship the log after a position | the shipped bytes, twice | the slice |
//! | space | every version ever written, because there is no compaction | |
//!
//! Reads move backwards in chunks that double from 4 KiB to 64 KiB, and verify every frame that
//! they pass. On a simulated disk, `get` and `scan` pay for these reads in virtual time but do not
//! copy or parse their bytes (`shortcut.rs`).
//!
//! # Invariants
//!
//! - The log's bytes never change once appended. A snapshot is therefore just a length, costs
//!   nothing and retains no extra data.
//! - A position ([`Lsn`]) is a count of batches. An engine that has applied another engine's log
//!   has the same positions, but its file may differ, because the file also reflects how often it
//!   was synced.
//! - `write` returns only after the whole frame is in the file. The frame is durable once a later
//!   sync completes.
//!
//! Unlike real systems, this engine does not start a new segment at a size limit, merge old
//! segments or keep an index in memory. The book's next engine, the hash-indexed log, does all
//! three.

mod newest;
mod shortcut;
#[cfg(test)]
mod tests;

use std::ops::{ControlFlow, Range};

use bytes::Bytes;
use seedbed_sim::{Disk, SyncTicket};

use self::newest::Newest;
use self::shortcut::Shortcut;
use super::batch::{self, ChangeView};
use super::frame::{FILE_HEADER_BYTES, FRAME_OVERHEAD_BYTES, FileKind, FrameLog};
use super::positions::Positions;
use super::salvage::{Salvage, each_payload};
use super::shipping::Payloads;
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineOptions, EngineStats, Inspection,
    LogFile, LogSlice, Lsn, Planted, Progress, Recovery, Row, ScanDirection, SnapshotId, Structure,
    bytes_of, check_batch,
};

/// The file kind recorded in the header of the engine's file.
pub(crate) const FILE_KIND: FileKind = FileKind {
    magic: *b"seedblog",
    version: 1,
    name: "an append-only log",
};

/// The append-only log engine. See the [module](self).
#[derive(Clone, Debug)]
pub(crate) struct LogEngine {
    log: FrameLog,
    durability: Durability,
    planted: Planted,
    /// The written and durable positions, counted in batches.
    positions: Positions,
    /// The open snapshots, each stored as the length of the log when it was taken.
    snapshots: Snapshots<u64>,
    shortcut: Shortcut,
    user_bytes: u64,
    answered_bytes: u64,
}

impl LogEngine {
    /// Opens and recovers the engine's file, or creates it. All recovered data is durable when this
    /// function returns.
    pub(crate) fn open(
        disk: &mut dyn Disk,
        options: &EngineOptions,
    ) -> Result<(Self, Recovery), EngineError> {
        let name = format!("{}engine.log", options.file_prefix);
        let mut records = 0;
        let mut count = |_, payload: &[u8]| batch::check(payload).map(|changes| records += changes);
        let (log, found) = FrameLog::open(disk, &name, &FILE_KIND, options, &mut count)?;
        let engine = Self {
            log,
            durability: options.durability,
            planted: options.planted,
            positions: Positions::durable_to(Lsn(found.frames)),
            snapshots: Snapshots::default(),
            shortcut: Shortcut::default(),
            user_bytes: 0,
            answered_bytes: 0,
        };
        let recovery = Recovery {
            records,
            read_bytes: found.read_bytes,
            torn_bytes: found.torn_bytes,
            corrupt_bytes: found.corrupt_bytes,
        };
        Ok((engine, recovery))
    }

    fn end_at(&self, at: Option<SnapshotId>) -> Result<u64, EngineError> {
        match at {
            None => Ok(self.log.end()),
            Some(_) if self.planted == Planted::LogReadsPastSnapshots => Ok(self.log.end()),
            Some(id) => self.snapshots.get(id).copied(),
        }
    }

    /// Reads the log backwards from `end` until it finds the newest change of `key`.
    fn search(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        end: u64,
    ) -> Result<Option<Bytes>, EngineError> {
        let newest =
            self.log
                .walk_back(disk, end, |offset, payload| match newest_of(payload, key) {
                    Ok(None) => ControlFlow::Continue(()),
                    Ok(Some(newest)) => ControlFlow::Break(Ok(newest.map(Bytes::copy_from_slice))),
                    Err(what) => ControlFlow::Break(Err((offset, what))),
                })?;
        let value = newest.unwrap_or(Ok(None));
        value.map_err(|(offset, what)| self.log.corrupt(offset, &what))
    }

    /// Performs the disk reads of a backward traversal whose outcome `Shortcut` has already
    /// predicted.
    fn pay_for_walk(&mut self, disk: &mut dyn Disk, walked: Range<u64>) -> Result<(), EngineError> {
        let frame_around = |offset| self.shortcut.frame_around(offset);
        self.log.skip_back(disk, walked, frame_around)
    }

    /// Advances the position after a batch has been appended, and syncs if every write must be
    /// durable.
    fn appended(&mut self, disk: &mut dyn Disk, user_bytes: u64) -> Result<Lsn, EngineError> {
        self.user_bytes += user_bytes;
        self.positions.advance(1);
        if self.durability == Durability::EachWrite {
            self.log.sync(disk)?;
            self.positions.synced();
        }
        Ok(self.positions.end())
    }

    /// Returns the offset of the frame that contains the first batch after `from`. `from` must not
    /// be past the end of the log. Searches backwards, because the caller usually has almost all of
    /// the log already.
    fn offset_of(&mut self, disk: &mut dyn Disk, from: Lsn) -> Result<u64, EngineError> {
        let end = self.log.end();
        let mut newer = self.positions.end().0 - from.0;
        let mut found = end;
        self.log.walk_back(disk, end, |offset, _| {
            if newer == 0 {
                return ControlFlow::Break(());
            }
            newer -= 1;
            found = offset;
            ControlFlow::Continue(())
        })?;
        Ok(found)
    }
}

impl Engine for LogEngine {
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        let end = self.end_at(at)?;
        let value = match self.shortcut.predict_get(&self.log, disk, key, end) {
            Some(prediction) => {
                self.pay_for_walk(disk, prediction.stops_at..end)?;
                prediction.value
            }
            None => self.search(disk, key, end)?,
        };
        let bytes = value.as_ref().map_or(0, |value| key.len() + value.len());
        self.answered_bytes += bytes as u64;
        Ok(value)
    }

    fn scan(
        &mut self,
        disk: &mut dyn Disk,
        at: Option<SnapshotId>,
        bounds: Bounds<'_>,
        direction: ScanDirection,
        limit: usize,
        out: &mut Vec<Row>,
    ) -> Result<Option<Bytes>, EngineError> {
        let end = self.end_at(at)?;
        if end == self.log.end()
            && let Some((mut rows, resume)) = self
                .shortcut
                .predict_scan(&self.log, disk, bounds, direction, limit)
        {
            self.pay_for_walk(disk, FILE_HEADER_BYTES..end)?;
            self.answered_bytes += bytes_of(&rows);
            out.append(&mut rows);
            return Ok(resume);
        }
        let mut newest = Newest::new(bounds, direction, limit);
        let bad =
            self.log
                .walk_back(disk, end, |offset, payload| match newest.take_in(payload) {
                    Ok(()) => ControlFlow::Continue(()),
                    Err(what) => ControlFlow::Break((offset, what)),
                })?;
        if let Some((offset, what)) = bad {
            return Err(self.log.corrupt(offset, &what));
        }
        let before = out.len();
        let resume = newest.finish(out);
        self.answered_bytes += bytes_of(&out[before..]);
        Ok(resume)
    }

    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        let user_bytes = check_batch(batch)?;
        if batch.is_empty() {
            return Ok(self.positions.end());
        }
        if self.planted == Planted::LogSplitsBatches {
            for change in batch {
                let change = std::slice::from_ref(change);
                self.log
                    .append_with(disk, |out| batch::encode(change, out))?;
                self.positions.advance(1);
            }
            return Ok(self.positions.end());
        }
        self.log
            .append_with(disk, |out| batch::encode(batch, out))?;
        self.appended(disk, user_bytes)
    }

    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if self.durability != Durability::Never {
            self.log.sync(disk)?;
            self.positions.synced();
        }
        Ok(())
    }

    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        if self.durability == Durability::Never {
            return Ok(None);
        }
        let ticket = self.log.sync_later(disk)?;
        if let Some(ticket) = ticket {
            self.positions.sync_begun(ticket);
        }
        Ok(ticket)
    }

    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn {
        self.log.on_synced(ticket);
        self.positions.on_synced(ticket);
        if self.planted == Planted::AcknowledgesTooMuch {
            self.positions.synced();
        }
        self.positions.durable()
    }

    fn snapshot(&mut self) -> SnapshotId {
        self.snapshots.take(self.log.end())
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
    }

    /// Does nothing. The engine never drops data, so it has no background work.
    fn maintain(&mut self, _: &mut dyn Disk, _: u64) -> Result<Progress, EngineError> {
        Ok(Progress::IDLE)
    }

    fn log_since(
        &mut self,
        disk: &mut dyn Disk,
        from: Lsn,
        max_bytes: usize,
    ) -> Result<LogSlice, EngineError> {
        self.positions.check_from(from, Lsn(0))?;
        let offset = self.offset_of(disk, from)?;
        let mut payloads = Payloads::default();
        let mut to = from;
        self.log.walk(disk, offset, |_, payload| {
            if !payloads.has_room_for(payload.len(), max_bytes) {
                return ControlFlow::Break(());
            }
            payloads.push(payload);
            to.0 += 1;
            ControlFlow::Continue(())
        })?;
        Ok(LogSlice::new(&FILE_KIND, from, to, payloads.into_bytes()))
    }

    fn apply_log(&mut self, disk: &mut dyn Disk, slice: &LogSlice) -> Result<Lsn, EngineError> {
        let end = self.positions.end();
        slice.check(&FILE_KIND, end)?;
        let known = match self.planted {
            Planted::LogAppliesTwice => 0,
            _ => end.0 - slice.from.0,
        };
        for payload in Payloads::iter(&slice.bytes).skip(known as usize) {
            let payload = payload?;
            let user_bytes = user_bytes(payload).map_err(|_| EngineError::LogDamaged)?;
            self.log.append(disk, payload)?;
            self.appended(disk, user_bytes)?;
        }
        Ok(self.positions.end())
    }

    /// Returns the engine's statistics. The number of keys is omitted, because counting them needs
    /// a scan.
    fn stats(&self) -> EngineStats {
        EngineStats {
            durability: self.durability,
            written: self.positions.end(),
            durable: self.positions.durable(),
            keys: None,
            live_bytes: None,
            user_bytes: self.user_bytes,
            written_bytes: self.log.written_bytes(),
            stored_bytes: self.log.end(),
            read_bytes: self.log.read_bytes(),
            answered_bytes: self.answered_bytes,
            files: 1,
            memory_bytes: 0,
        }
    }

    fn inspect(&self) -> Inspection {
        Inspection {
            engine: "log",
            stats: self.stats(),
            structure: Structure::Log(LogFile {
                file: self.log.name().to_owned(),
                bytes: self.log.end(),
                durable_bytes: self.log.durable(),
                batches: self.positions.end().0,
                snapshots: self.snapshots.contents().copied().collect(),
            }),
        }
    }

    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let mut batches = 0;
        self.log.verify(disk, &FILE_KIND, &mut |_, payload| {
            batches += 1;
            batch::check(payload).map(|_| ())
        })?;
        let end = self.positions.end();
        assert_eq!(Lsn(batches), end, "batches in the file and batches counted");
        Ok(())
    }

    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        line(&format!("{}: {}", self.log.name(), FILE_KIND.name));
        let bad = self.log.walk(disk, FILE_HEADER_BYTES, |offset, payload| {
            let bytes = payload.len() + FRAME_OVERHEAD_BYTES;
            line(&format!("{offset}: a frame of {bytes} bytes"));
            match dump_batch(payload, line) {
                Ok(()) => ControlFlow::Continue(()),
                Err(what) => ControlFlow::Break((offset, what)),
            }
        })?;
        match bad {
            None => Ok(()),
            Some((offset, what)) => Err(self.log.corrupt(offset, &what)),
        }
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}

/// Finds the last change in `payload` that affects `key`, if any, and returns the resulting value.
/// The inner option is `None` for a delete.
fn newest_of<'a>(payload: &'a [u8], key: &[u8]) -> Result<Option<Option<&'a [u8]>>, String> {
    let mut newest = None;
    for change in batch::changes(payload) {
        newest = change?.leaves(key).or(newest);
    }
    Ok(newest)
}

/// Returns the total size in bytes of the keys and values in a payload.
fn user_bytes(payload: &[u8]) -> Result<u64, String> {
    let mut bytes = 0;
    for change in batch::changes(payload) {
        bytes += match change? {
            ChangeView::Put(key, value) => key.len() + value.len(),
            ChangeView::Delete(key) => key.len(),
            ChangeView::DeleteRange(from, to) => from.len() + to.map_or(0, <[u8]>::len),
        };
    }
    Ok(bytes as u64)
}

fn dump_batch(payload: &[u8], line: &mut dyn FnMut(&str)) -> Result<(), String> {
    for change in batch::changes(payload) {
        line(&format!("  {}", change?));
    }
    Ok(())
}

/// Recovers every change that is in an intact frame.
pub(super) fn salvage(salvage: &mut Salvage<'_>) -> Result<(), EngineError> {
    let name = salvage.name("engine.log");
    each_payload(salvage, &name, |payload, on_change| {
        // A payload with a valid checksum is well formed.
        let mut changes = batch::changes(payload).map_while(Result::ok);
        changes.try_for_each(|change| on_change(change.to_change()))
    })
}
