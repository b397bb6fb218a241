//! The hash-indexed log, which appends records to a file and keeps the location of each key's
//! newest record in memory.
//!
//! Chapter 3 of *Designing Data-Intensive Applications* makes the append-only log practical by
//! adding a hash map from each key to the location of its newest record. This is the design of
//! Bitcask, Riak's default engine (Sheehy and Smith, *Bitcask: A Log-Structured Hash Table for Fast
//! Key/Value Data*, 2010). A write is one append. A read is one memory lookup and one disk read,
//! regardless of the size of the store. In return, all keys must fit in memory, and an ordered scan
//! must sort them because a hash map is unordered.
//!
//! ```text
//!   in memory: the key directory             on disk: segments, the oldest first; only the last is written
//!   ┌─────┬───────────────────────┐          ┌──────────────────┐┌─────────────────┐┌─────────────┐
//!   │ a   │ segment 1, at 61, 18  │──┐       │ frozen           ││ frozen          ││ active      │
//!   │ b   │ segment 3, at 61, 18  │─┐└─────► │ a=1 b=1 c=1      ││ b=2 -c          ││ b=3 …       │ ◄── put, delete
//!   └─────┴───────────────────────┘ │        └──────────────────┘└─────────────────┘└─────▲───────┘
//!                                   └─────────────────────────────────────────────────────┘
//! ```
//!
//! # Merging
//!
//! A record is dead if the directory does not point to it. Background work ([`Engine::maintain`])
//! picks a run of frozen segments with enough dead bytes, copies the live records into one new
//! segment, and replaces the run with that segment:
//!
//! ```text
//!   1. copy live records, and tombstones that are still needed,     into  hash-00000001-00000002.seg.new
//!   2. sync the active segment                                      or a crash could lose the records that replaced dead ones
//!   3. sync the new segment, rename it, sync the directory          the new segment now covers the run
//!   4. point the directory's entries to the copies                  unless a newer write has changed them meanwhile
//!   5. remove the run's files                                       any that survive a crash are removed at startup
//! ```
//!
//! Step 3 is a single rename, so the merge is atomic. *Step 2 is easy to forget.* An overwritten
//! value is dead only because of a newer record. If the newer record is not durable when the older
//! one is removed, a crash loses both.
//!
//! **A tombstone** records that a key was deleted, so that the key's records in older segments do
//! not reappear when the directory is rebuilt. It is dropped when the run starts with the oldest
//! segment, or when its key has a newer value. Dropping it any earlier would resurrect the deleted
//! key at the next start.
//!
//! A segment is frozen when it is full, or when it has more dead bytes than the whole store has
//! live bytes.
//!
//! The run to merge is chosen by a pure function of the segments' contents (see `policy`).
//!
//! # File format
//!
//! A segment `PREFIXhash-FIRST-LAST.seg` covers the segment numbers FIRST to LAST, each written
//! with at least 8 digits. A written segment covers one number, and a merged segment covers a
//! range. Together, the segments cover all numbers from 1 without gaps. A segment whose range lies
//! within another's is left over from a merge that a crash interrupted. All files use the format
//! described in [`frame`](super::frame), at version 1, with the magic `seedhash` for segments and
//! `seedhint` for hints. Numbers are little-endian. A frame's payload is one of the following:
//!
//! ```text
//!   preamble   1u8 · written 0u8 or merged 1u8 · id u64 · from u64 · to u64     the first frame of each segment
//!   batch      2u8 · records                                                    atomic across a crash
//!   footer     3u8 · to u64 · [needs u64]                                       the last frame of each frozen segment
//!
//!   record     CRC u32 (of the rest) · tombstone 0u8 or put 1u8 · key length u32 · value length u32 · key · value
//! ```
//!
//! `id` is unique among all segments that the store has ever had. `from` and `to` are positions
//! ([`Lsn`]), which count batches. A written segment holds all batches between them, and a merged
//! segment holds their surviving records. The preamble of a written segment stores its `from` in
//! both fields.
//!
//! `needs` appears only in merged segments, and not in stores written by older versions. It is the
//! store's write position at the time of the merge. The segment omits records that had been
//! overwritten by then, so a store that ends before `needs` must consist of files from different
//! times, and is rejected.
//!
//! Each record has its own CRC in addition to its frame's, so a read can verify the record without
//! reading the whole frame.
//!
//! A **hint** file, `PREFIXhash-FIRST-LAST.hint`, holds the directory information for a frozen
//! segment without the values, so that startup reads only keys. Hints are written in the
//! background, and no sync waits for them. They are optional. If a hint is damaged, or its id
//! belongs to another segment of the same name, it is ignored and the segment is read instead.
//!
//! ```text
//!   about      1u8 · id, length and `to` of the segment u64 each · number of entries u64       the first frame
//!   entries    2u8 · entries of: tombstone 0u8 or put 1u8 · offset u64 · bytes of the record u32 · key length u32 · key
//! ```
//!
//! # Recovery
//!
//! At startup, the engine reads the segments or their hints from oldest to newest, and each key's
//! newest record wins. A segment is synced with its footer before the next segment gets its name,
//! so only the last segment can have a torn tail, which is truncated. Anything else that is missing
//! (a footer, a file or a range of batches) counts as corruption, and the store is rejected without
//! being modified. A salvage reads the intact parts of each file and merges them into one new
//! segment. This can undetectably resurrect a deleted key whose tombstone was lost.
//!
//! # Costs
//!
//! | operation | disk | memory |
//! |---|---|---|
//! | write | one append, plus three syncs for a new segment every [`HashOptions::segment_bytes`] | the batch |
//! | get | one read of the record; none for an absent key | the record |
//! | scan | one read per row | every entry within the bounds, from which the page is selected and sorted: O(keys) per page |
//! | delete range | one tombstone per key in the range | those keys |
//! | open | every key from the hints; every byte of segments without a hint | 64 KiB, or the longest frame |
//! | snapshot | merged segments are kept until it is released | the directory pages that change while it is held |
//! | key directory | | the key plus about 25 bytes, per key: [`EngineStats::memory_bytes`] |
//!
//! # Invariants
//!
//! - Each directory entry points to the newest put record for its key, and that record is complete.
//! - Segment bytes never change. A snapshot is therefore a copy of the directory that shares its
//!   pages. Files that a merge has replaced stay open for as long as an earlier snapshot needs
//!   them.
//! - Every segment except the last is completely durable.
//! - A crash preserves a prefix of the batches. A later batch never survives without all earlier
//!   batches.
//!
//! Unlike real systems, this engine cannot expire keys, schedule merges for set hours, or let a
//! reader open a store alongside its writer.

mod describe;
mod directory;
mod hint;
mod merge;
mod open;
mod policy;
mod record;
mod salvage;
mod segment;
mod shard;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, SyncTicket};

use self::directory::{Directory, Location, WARM_KEYS};
use self::merge::Task;
use self::policy::SegmentUsage;
use self::record::{Footer, Frame, Preamble, RECORD_HEADER_BYTES};
use self::segment::{FileName, Segment};
pub(crate) use salvage::salvage;

use super::batch;
use super::frame::{FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FileKind};
use super::positions::Positions;
use super::shipping::Payloads;
use super::snapshots::Snapshots;
use super::{
    Bounds, Change, Durability, Engine, EngineError, EngineOptions, EngineStats, Inspection,
    LogSlice, Lsn, Milestones, Planted, Progress, Recovery, Row, ScanDirection, SnapshotId,
    check_batch, range_bounds,
};

/// The file kind recorded in a segment's header.
pub(crate) const SEGMENT_KIND: FileKind = FileKind {
    magic: *b"seedhash",
    version: 1,
    name: "a segment of a hash-indexed log",
};

/// The file kind recorded in a hint's header.
pub(crate) const HINT_KIND: FileKind = FileKind {
    magic: *b"seedhint",
    version: 1,
    name: "a hint of a hash-indexed log",
};

/// Settings of the hash-indexed log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct HashOptions {
    /// The size in bytes at which a segment is frozen before the next write. Default: 64 MiB.
    pub segment_bytes: u64,
    /// The percentage of dead bytes at which segments are merged. On average, the store's space
    /// overhead beyond its live data is half of this percentage. Default: 60, which is also
    /// Bitcask's merge threshold. Each random overwrite then copies two thirds of a row; at 40, it
    /// would copy one and a half.
    pub merge_dead_percent: u8,
}

impl Default for HashOptions {
    fn default() -> Self {
        Self {
            segment_bytes: 64 << 20,
            merge_dead_percent: 60,
        }
    }
}

/// The hash-indexed log engine. See the [module](self).
#[derive(Clone)]
pub(crate) struct HashEngine {
    prefix: Arc<str>,
    options: HashOptions,
    durability: Durability,
    planted: Planted,
    directory: Directory,
    /// All segments with an open file, keyed by a number that is never reused while the engine is
    /// open.
    segments: BTreeMap<u32, Segment>,
    /// The segments that make up the store, oldest first. The last is the active segment.
    order: Vec<u32>,
    /// The number to assign to the next segment.
    next_number: u32,
    /// The id to assign to the next segment's file.
    next_id: u64,
    /// The written and durable positions, counted in batches.
    positions: Positions,
    snapshots: Snapshots<Directory>,
    /// The background task in progress.
    task: Option<Task>,
    /// The names of files that are no longer needed.
    garbage: Vec<String>,
    /// The byte counts of the frozen segments when background work last checked them. Kept to reuse
    /// the allocation.
    held: Vec<SegmentUsage>,
    /// The buffer for the last record read. Kept to reuse the allocation.
    scratch: Scratch,
    is_poisoned: bool,
    user_bytes: u64,
    answered_bytes: u64,
    /// The number of bytes written to files that have since been closed.
    written_bytes_before: u64,
    read_bytes_before: u64,
}

/// A scratch buffer whose contents are not cloned.
#[derive(Default)]
struct Scratch(Vec<u8>);

impl Clone for Scratch {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl Scratch {
    /// The maximum size of a retained buffer. A larger buffer is freed at its next use.
    const KEPT_BYTES_MAX: usize = 64 * 1024;

    /// Returns a slice of the buffer that is `bytes` bytes long.
    fn of(&mut self, bytes: usize) -> &mut [u8] {
        if self.0.len() > Self::KEPT_BYTES_MAX {
            self.0 = Vec::new();
        }
        if self.0.len() < bytes {
            self.0 = vec![0; bytes];
        }
        &mut self.0[..bytes]
    }
}

/// A record that a write is about to append.
struct PlannedRecord<'a> {
    key: Cow<'a, [u8]>,
    /// The value, or `None` for a tombstone.
    value: Option<&'a [u8]>,
    /// The record's offset in its frame's payload, once it is known.
    at: u64,
}

impl PlannedRecord<'_> {
    fn bytes(&self) -> u32 {
        let value_bytes = self.value.map_or(0, <[u8]>::len);
        (RECORD_HEADER_BYTES + self.key.len() + value_bytes) as u32
    }
}

impl HashEngine {
    /// Opens and recovers the engine's files, or creates the first file. All recovered data is
    /// durable when this function returns.
    pub(crate) fn open(
        disk: &mut dyn Disk,
        options: &EngineOptions,
    ) -> Result<(Self, Recovery), EngineError> {
        open::open(disk, options)
    }

    fn check(&self) -> Result<(), EngineError> {
        if self.is_poisoned || self.active().log.is_poisoned() {
            return Err(EngineError::Poisoned);
        }
        Ok(())
    }

    fn active_number(&self) -> u32 {
        *self.order.last().expect("an active segment")
    }

    fn active(&self) -> &Segment {
        &self.segments[&self.active_number()]
    }

    fn active_mut(&mut self) -> &mut Segment {
        let number = self.active_number();
        self.segment_mut(number)
    }

    fn segment_mut(&mut self, number: u32) -> &mut Segment {
        self.segments.get_mut(&number).expect("an open segment")
    }

    fn directory_at(&self, at: Option<SnapshotId>) -> Result<&Directory, EngineError> {
        match at {
            None => Ok(&self.directory),
            Some(id) => self.snapshots.get(id),
        }
    }

    /// Reads the value from the record for `key` at `place`.
    fn read_value(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        place: Location,
    ) -> Result<Bytes, EngineError> {
        let planted = self.planted;
        let segment = self.segments.get_mut(&place.segment);
        let log = &mut segment.expect("an open segment").log;
        let buffer = self.scratch.of(place.bytes as usize);
        let got = log.read_raw(disk, place.offset, buffer)?;
        let record = &buffer[..got];
        let value = record::value_in(record, key, planted)
            .map_err(|what| log.corrupt(place.offset, &what))?;
        self.answered_bytes += (key.len() + value.len()) as u64;
        Ok(Bytes::copy_from_slice(&record[value]))
    }

    /// Returns the records to write for a batch. An absent key needs no tombstone.
    fn plan<'a>(&self, batch: &'a [Change]) -> Vec<PlannedRecord<'a>> {
        let mut planned: Vec<PlannedRecord<'a>> = Vec::with_capacity(batch.len());
        let record = |key: &'a Bytes, value: Option<&'a Bytes>| PlannedRecord {
            key: Cow::Borrowed(key),
            value: value.map(|value| &value[..]),
            at: 0,
        };
        for change in batch {
            match change {
                Change::Put(key, value) => planned.push(record(key, Some(value))),
                Change::Delete(key) => {
                    if batch.len() > 1 || self.directory.get(key).is_some() {
                        planned.push(record(key, None));
                    }
                }
                Change::DeleteRange { from, to } => {
                    let bounds = range_bounds(from, to.as_ref());
                    let held = self.directory.iter().map(|(key, _)| key);
                    let put_before = planned.iter().filter(|it| it.value.is_some());
                    let mut keys: Vec<Vec<u8>> = held
                        .chain(put_before.map(|it| &it.key[..]))
                        .filter(|key| bounds.contains(key))
                        .map(<[u8]>::to_vec)
                        .collect();
                    keys.sort_unstable();
                    keys.dedup();
                    planned.extend(keys.into_iter().map(|key| PlannedRecord {
                        key: Cow::Owned(key),
                        value: None,
                        at: 0,
                    }));
                }
            }
        }
        planned
    }

    /// Appends the records as one frame and adds them to the directory.
    fn append(
        &mut self,
        disk: &mut dyn Disk,
        planned: &mut [PlannedRecord<'_>],
    ) -> Result<(), EngineError> {
        let log = &mut self.active_mut().log;
        let frame = log.append_with(disk, |out| {
            let begin = out.len();
            out.push(record::BATCH);
            for it in &mut *planned {
                it.at = (out.len() - begin) as u64;
                record::push(out, &it.key, it.value);
            }
        })?;
        let payload_at = frame + FRAME_HEADER_BYTES as u64;
        let number = self.active_number();
        for (at, it) in planned.iter().enumerate() {
            if at % WARM_KEYS == 0 && planned.len() > 1 {
                self.directory.warm(planned[at..].iter().map(|it| &*it.key));
            }
            let place = Location {
                segment: number,
                offset: payload_at + it.at,
                bytes: it.bytes(),
            };
            self.enter(&it.key, place, it.value.is_some());
        }
        Ok(())
    }

    /// Updates the directory and the byte counts for a record that is newer than all earlier
    /// records.
    fn enter(&mut self, key: &[u8], place: Location, is_put: bool) {
        let bytes = u64::from(place.bytes);
        let segment = self.segment_mut(place.segment);
        segment.record_bytes += bytes;
        let before = if is_put {
            segment.live_bytes += bytes;
            self.directory.insert(key, place)
        } else {
            segment.tombstone_bytes += bytes;
            self.directory.remove(key)
        };
        if let Some(before) = before {
            self.segment_mut(before.segment).live_bytes -= u64::from(before.bytes);
        }
    }

    /// Advances the position after a batch has been appended, and syncs if every write must be
    /// durable.
    fn appended(&mut self, disk: &mut dyn Disk, user_bytes: u64) -> Result<Lsn, EngineError> {
        self.user_bytes += user_bytes;
        self.positions.advance(1);
        if self.durability == Durability::EachWrite {
            self.sync_active(disk)?;
        }
        Ok(self.positions.end())
    }

    fn sync_active(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.active_mut().log.sync(disk)?;
        self.positions.synced();
        Ok(())
    }

    /// Freezes the active segment and starts a new one if the active segment is full.
    fn make_room(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        if self.active().log.end() < self.options.segment_bytes {
            return Ok(());
        }
        self.roll(disk)
    }

    /// Freezes the active segment and starts a new one.
    fn roll(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let (end, planted) = (self.positions.end(), self.planted);
        let active = self.active_mut();
        let footer = Footer {
            to: end,
            needs: None,
        };
        active.append_footer(disk, footer)?;
        if planted != Planted::HashRollsWithoutSync {
            active.log.freeze(disk)?;
        }
        active.to = end;
        self.positions.synced();
        self.begin_segment(disk)
    }

    /// Creates a new active segment after all existing segments, which must be durable.
    fn begin_segment(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let number_in_name = self
            .order
            .last()
            .map_or(1, |last| self.segments[last].last + 1);
        let preamble = Preamble {
            is_merged: false,
            id: self.next_id,
            from: self.positions.end(),
            to: self.positions.end(),
        };
        let name = FileName::new(&self.prefix, number_in_name, number_in_name);
        let mut segment = Segment::create(disk, &name, preamble, self.next_number, self.planted)?;
        if let Err(error) = segment.log.publish(disk) {
            segment.log.abandon(disk);
            return Err(error);
        }
        if self.planted != Planted::SkipsDirectorySync {
            disk.sync_dir().inspect_err(|_| self.is_poisoned = true)?;
        }
        self.add_segment(segment);
        Ok(())
    }

    fn add_segment(&mut self, segment: Segment) {
        self.next_id = self.next_id.max(segment.id + 1);
        self.next_number = self.next_number.max(segment.number + 1);
        self.order.push(segment.number);
        self.segments.insert(segment.number, segment);
    }

    /// Returns the segments that make up the store, oldest first.
    fn in_order(&self) -> impl DoubleEndedIterator<Item = &Segment> {
        self.order.iter().map(|number| &self.segments[number])
    }

    /// Returns the position at which the last merged segment ends. The log is still complete from
    /// that position onwards.
    fn oldest_position(&self) -> Lsn {
        let merged = self.in_order().filter(|segment| segment.is_merged);
        merged.map(|segment| segment.to).max().unwrap_or_default()
    }
}

impl Engine for HashEngine {
    fn get(
        &mut self,
        disk: &mut dyn Disk,
        key: &[u8],
        at: Option<SnapshotId>,
    ) -> Result<Option<Bytes>, EngineError> {
        self.check()?;
        let directory = self.directory_at(at)?;
        let Some(likely) = directory.get_likely(key) else {
            return Ok(None);
        };
        let read = self.read_value(disk, key, likely);
        if !matches!(read, Err(EngineError::Corrupt { .. })) {
            return read.map(Some);
        }
        // The record is damaged, or belongs to another key with the same hash.
        match self.directory_at(at)?.get(key) {
            None => Ok(None),
            Some(place) if place == likely => read.map(Some),
            Some(place) => self.read_value(disk, key, place).map(Some),
        }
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
        self.check()?;
        let directory = self.directory_at(at)?.clone();
        let mut within: Vec<(&[u8], Location)> = directory
            .iter()
            .filter(|(key, _)| bounds.contains(key))
            .collect();
        let order = |a: &(&[u8], Location), b: &(&[u8], Location)| match direction {
            ScanDirection::Forward => a.0.cmp(b.0),
            ScanDirection::Backward => b.0.cmp(a.0),
        };
        let mut resume = None;
        if limit < within.len() {
            let (_, first_left_out, _) = within.select_nth_unstable_by(limit, order);
            resume = Some(Bytes::copy_from_slice(first_left_out.0));
            within.truncate(limit);
        }
        within.sort_unstable_by(order);
        let before = out.len();
        out.reserve(within.len());
        for (key, place) in within {
            match self.read_value(disk, key, place) {
                Ok(value) => out.push(Row {
                    key: Bytes::copy_from_slice(key),
                    value,
                }),
                Err(error) => {
                    out.truncate(before);
                    return Err(error);
                }
            }
        }
        Ok(resume)
    }

    fn write(&mut self, disk: &mut dyn Disk, batch: &[Change]) -> Result<Lsn, EngineError> {
        self.check()?;
        let user_bytes = check_batch(batch)?;
        if batch.is_empty() {
            return Ok(self.positions.end());
        }
        self.make_room(disk)?;
        let mut planned = self.plan(batch);
        self.append(disk, &mut planned)?;
        self.appended(disk, user_bytes)
    }

    fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check()?;
        if self.durability == Durability::Never {
            return Ok(());
        }
        self.sync_active(disk)
    }

    fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        self.check()?;
        if self.durability == Durability::Never {
            return Ok(None);
        }
        let ticket = self.active_mut().log.sync_later(disk)?;
        if let Some(ticket) = ticket {
            self.positions.sync_begun(ticket);
        }
        Ok(ticket)
    }

    fn on_synced(&mut self, ticket: SyncTicket) -> Lsn {
        self.active_mut().log.on_synced(ticket);
        self.positions.on_synced(ticket);
        if self.planted == Planted::AcknowledgesTooMuch {
            self.positions.synced();
        }
        self.positions.durable()
    }

    fn snapshot(&mut self) -> SnapshotId {
        self.snapshots.take(self.directory.clone())
    }

    fn release(&mut self, snapshot: SnapshotId) {
        self.snapshots.release(snapshot);
    }

    fn maintain(
        &mut self,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<Progress, EngineError> {
        self.check()?;
        self.work(disk, budget_bytes)
    }

    /// Merges every segment that contains dead records, including the newest.
    fn compact(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        self.check()?;
        let mut bytes = self.work(disk, u64::MAX)?.bytes;
        if self.active().record_bytes > 0 && self.segments.values().any(Segment::has_waste) {
            self.roll(disk)?;
        }
        let percent = std::mem::replace(&mut self.options.merge_dead_percent, 1);
        let worked = self.work(disk, u64::MAX);
        self.options.merge_dead_percent = percent;
        bytes += worked?.bytes;
        Ok(bytes)
    }

    fn log_since(
        &mut self,
        disk: &mut dyn Disk,
        from: Lsn,
        max_bytes: usize,
    ) -> Result<LogSlice, EngineError> {
        self.check()?;
        self.positions.check_from(from, self.oldest_position())?;
        let mut payloads = Payloads::default();
        let mut to = from;
        let written = self.in_order().filter(|segment| !segment.is_merged);
        let numbers: Vec<u32> = written.map(|segment| segment.number).collect();
        for number in numbers {
            let planted = self.planted;
            let segment = self.segment_mut(number);
            let mut at = segment.from;
            let full = segment
                .log
                .walk(disk, FILE_HEADER_BYTES, |offset, payload| {
                    let Ok(Frame::Batch(records)) = record::parse(payload) else {
                        return ControlFlow::Continue(());
                    };
                    let begin = at;
                    at.0 += 1;
                    if begin < to {
                        return ControlFlow::Continue(());
                    }
                    match record::to_changes(records, planted) {
                        Err(what) => return ControlFlow::Break(Some((offset, what))),
                        Ok(changes) => {
                            let mut shipped = Vec::new();
                            batch::encode(&changes, &mut shipped);
                            if !payloads.has_room_for(shipped.len(), max_bytes) {
                                return ControlFlow::Break(None);
                            }
                            payloads.push(&shipped);
                        }
                    }
                    to = at;
                    ControlFlow::Continue(())
                })?;
            segment.log.shrink();
            match full {
                None => {}
                Some(None) => break,
                Some(Some((offset, what))) => return Err(segment.log.corrupt(offset, &what)),
            }
        }
        Ok(LogSlice::new(
            &SEGMENT_KIND,
            from,
            to,
            payloads.into_bytes(),
        ))
    }

    fn apply_log(&mut self, disk: &mut dyn Disk, slice: &LogSlice) -> Result<Lsn, EngineError> {
        self.check()?;
        let end = self.positions.end();
        slice.check(&SEGMENT_KIND, end)?;
        let known = end.0 - slice.from.0;
        for payload in Payloads::iter(&slice.bytes).skip(known as usize) {
            let changes: Result<Vec<Change>, String> = batch::changes(payload?)
                .map(|change| change.map(batch::ChangeView::to_change))
                .collect();
            let changes = changes.map_err(|_| EngineError::LogDamaged)?;
            let user_bytes = check_batch(&changes)?;
            self.make_room(disk)?;
            let mut planned = self.plan(&changes);
            self.append(disk, &mut planned)?;
            self.appended(disk, user_bytes)?;
        }
        Ok(self.positions.end())
    }

    fn stats(&self) -> EngineStats {
        let keys = self.directory.len();
        let sum = |of: fn(&Segment) -> u64| self.segments.values().map(of).sum::<u64>();
        let live_records: u64 = sum(|segment| segment.live_bytes);
        EngineStats {
            durability: self.durability,
            written: self.positions.end(),
            durable: self.positions.durable(),
            keys: Some(keys),
            live_bytes: Some(live_records - keys * RECORD_HEADER_BYTES as u64),
            user_bytes: self.user_bytes,
            written_bytes: self.written_bytes_before + sum(|segment| segment.log.written_bytes()),
            stored_bytes: sum(|segment| segment.log.end() + segment.hint_bytes),
            read_bytes: self.read_bytes_before + sum(|segment| segment.log.read_bytes()),
            answered_bytes: self.answered_bytes,
            files: sum(|segment| 1 + u64::from(segment.hint_bytes > 0)),
            memory_bytes: self.directory.memory_bytes(),
        }
    }

    fn milestones(&self) -> Milestones {
        Milestones {
            segments_begun: u64::from(self.next_number),
            segments: self.order.len() as u64,
            ..Milestones::default()
        }
    }

    fn inspect(&self) -> Inspection {
        self.inspection()
    }

    fn verify(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.verify_all(disk)
    }

    fn dump(&mut self, disk: &mut dyn Disk, line: &mut dyn FnMut(&str)) -> Result<(), EngineError> {
        self.dump_all(disk, line)
    }

    fn pieces(&mut self, disk: &mut dyn Disk, _: &[u8]) -> Result<Vec<crate::Piece>, EngineError> {
        self.list_pieces(disk)
    }

    fn clone_box(&self) -> Box<dyn Engine> {
        Box::new(self.clone())
    }
}
