//! Background work, which merges segments, writes hints and removes leftover files. The [parent
//! module](super) lists the steps of a merge.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use seedbed_sim::{Disk, DiskError};

use super::HashEngine;
use super::directory::{Location, WARM_KEYS};
use super::hint::{self, Entries, HintEntry, HintHeader};
use super::policy::{self, SegmentUsage};
use super::record::{self, Footer, Frame, Preamble};
use super::segment::{FileName, FileRole, Segment};
use crate::frame::{FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_OVERHEAD_BYTES};
use crate::{EngineError, Planted, Progress};

/// The approximate number of bytes that one step reads.
const STEP_BYTES: u64 = 64 * 1024;

/// The minimum number of dead bytes for which a segment is frozen early.
const DEAD_BYTES_MIN: u64 = 256 * 1024;

/// A background task in progress.
#[derive(Clone, Debug)]
pub(super) enum Task {
    /// A merge of a run of segments into one segment.
    Merge(Box<Merge>),
    /// The creation of a segment's hint.
    Hint(HintBuilder),
}

#[derive(Clone, Debug)]
pub(super) struct Merge {
    /// The segments in the run, oldest first.
    inputs: Vec<u32>,
    /// The index of the input that is being read. `offset` is the read position within it.
    input: usize,
    offset: u64,
    /// Whether the run starts with the oldest segment.
    is_oldest: bool,
    out: Segment,
    /// The hint entries for the records copied to `out`.
    copied: Entries,
    /// The original location of each copied record. The locations of tombstones are never used.
    from: Vec<Location>,
}

/// A segment's hint that is being built.
#[derive(Clone, Debug)]
pub(super) struct HintBuilder {
    number: u32,
    offset: u64,
    entries: Entries,
}

/// A record that has been read, with its location.
struct LocatedRecord<'a> {
    place: Location,
    is_put: bool,
    key: &'a [u8],
    record: &'a [u8],
}

impl<'a> LocatedRecord<'a> {
    /// Returns the hint entry for this record when it is stored at `offset`.
    fn entry(&self, offset: u64) -> HintEntry<'a> {
        HintEntry {
            is_put: self.is_put,
            offset,
            bytes: self.place.bytes,
            key: self.key,
        }
    }
}

impl Task {
    /// Returns how many input files the merge has and how many bytes it has written, or `None` if
    /// this task is not a merge.
    pub(super) fn progress(&self) -> Option<(u64, u64)> {
        match self {
            Self::Merge(merge) => Some((merge.inputs.len() as u64, merge.out.log.end())),
            Self::Hint(_) => None,
        }
    }

    /// Returns whether this task is merging `segment`.
    pub(super) fn reads(&self, segment: u32) -> bool {
        matches!(self, Self::Merge(merge) if merge.inputs.contains(&segment))
    }
}

impl HashEngine {
    /// Runs background steps until about `budget_bytes` bytes have been read and written, or no
    /// work remains.
    pub(super) fn work(
        &mut self,
        disk: &mut dyn Disk,
        budget_bytes: u64,
    ) -> Result<Progress, EngineError> {
        self.close_replaced(disk)?;
        let mut bytes = 0;
        loop {
            self.remove_garbage(disk)?;
            let Some(task) = self.next_task(disk)? else {
                return Ok(Progress {
                    bytes,
                    is_idle: true,
                });
            };
            bytes += match task {
                Task::Merge(merge) => self.step_merge(disk, merge)?,
                Task::Hint(making) => self.step_hint(disk, making)?,
            };
            if bytes >= budget_bytes {
                return Ok(Progress {
                    bytes,
                    is_idle: false,
                });
            }
        }
    }

    /// Returns the task in progress, or starts the next task if there is one.
    fn next_task(&mut self, disk: &mut dyn Disk) -> Result<Option<Task>, EngineError> {
        if let Some(task) = self.task.take() {
            return Ok(Some(task));
        }
        if self.is_mostly_dead() {
            self.roll(disk)?;
        }
        let frozen = &self.order[..self.order.len() - 1];
        let held = frozen.iter().map(|number| self.segments[number].held());
        self.held.clear();
        self.held.extend(held);
        if let Some(run) = policy::pick(&self.held, &self.options) {
            let inputs = frozen[run].to_vec();
            return self.begin_merge(disk, inputs).map(Some);
        }
        let lacks_hint = frozen
            .iter()
            .find(|number| self.segments[number].hint_bytes == 0);
        Ok(lacks_hint.map(|&number| {
            Task::Hint(HintBuilder {
                number,
                offset: FILE_HEADER_BYTES,
                entries: Entries::default(),
            })
        }))
    }

    /// Returns whether the active segment has more dead bytes than the store has live bytes. Such a
    /// segment is frozen early so that it can be merged. Otherwise, a small store that is
    /// overwritten repeatedly would accumulate a whole segment of dead records.
    fn is_mostly_dead(&self) -> bool {
        let active = self.active();
        let dead = active.record_bytes - active.live_bytes;
        let live = || -> u64 { self.segments.values().map(|it| it.live_bytes).sum() };
        dead > DEAD_BYTES_MIN && dead > live()
    }

    fn begin_merge(&mut self, disk: &mut dyn Disk, inputs: Vec<u32>) -> Result<Task, EngineError> {
        let (oldest, newest) = (
            &self.segments[&inputs[0]],
            &self.segments[&inputs[inputs.len() - 1]],
        );
        let name = FileName::new(&self.prefix, oldest.first, newest.last);
        let preamble = Preamble {
            is_merged: true,
            id: self.next_id,
            from: oldest.from,
            to: newest.to,
        };
        let is_oldest =
            inputs[0] == self.order[0] || self.planted == Planted::HashDropsTombstonesEarly;
        let out = Segment::create(disk, &name, preamble, self.next_number, self.planted)?;
        self.next_number += 1;
        self.next_id += 1;
        Ok(Task::Merge(Box::new(Merge {
            inputs,
            input: 0,
            offset: FILE_HEADER_BYTES,
            is_oldest,
            out,
            copied: Entries::default(),
            from: Vec::new(),
        })))
    }

    /// Performs one step of a merge. On failure, abandons the merge and removes all traces of it.
    fn step_merge(
        &mut self,
        disk: &mut dyn Disk,
        mut merge: Box<Merge>,
    ) -> Result<u64, EngineError> {
        let stepped = if merge.input < merge.inputs.len() {
            self.copy_some(disk, &mut merge)
        } else {
            self.close_merge(disk, &mut merge)
        };
        match stepped {
            Ok(bytes) if merge.input <= merge.inputs.len() => {
                self.task = Some(Task::Merge(merge));
                Ok(bytes)
            }
            Ok(bytes) => {
                self.finish_merge(disk, *merge)?;
                Ok(bytes)
            }
            Err(error) => {
                merge.out.log.abandon(disk);
                Err(error)
            }
        }
    }

    /// Reads the next records and copies those that are still needed. Returns the number of bytes
    /// read and written.
    fn copy_some(&mut self, disk: &mut dyn Disk, merge: &mut Merge) -> Result<u64, EngineError> {
        let number = merge.inputs[merge.input];
        let mut payload = vec![record::BATCH];
        let (directory, is_oldest) = (&self.directory, merge.is_oldest);
        let out_at = merge.out.log.end() + FRAME_HEADER_BYTES as u64;
        let (copied, from) = (&mut merge.copied, &mut merge.from);
        let segment = self.segments.get_mut(&number).expect("an open segment");
        let next = segment.read_some(disk, merge.offset, self.planted, &mut |all| {
            for (at, found) in all.iter().enumerate() {
                if at % WARM_KEYS == 0 {
                    directory.warm(all[at..].iter().map(|found| found.key));
                }
                let held = directory.get(found.key);
                let is_needed = if found.is_put {
                    held == Some(found.place)
                } else {
                    held.is_none() && !is_oldest
                };
                if is_needed {
                    copied.push(found.entry(out_at + payload.len() as u64));
                    from.push(found.place);
                    payload.extend_from_slice(found.record);
                }
            }
        })?;
        let mut bytes = next.unwrap_or(segment.log.end()) - merge.offset;
        match next {
            Some(offset) => merge.offset = offset,
            None => {
                segment.log.shrink();
                merge.input += 1;
                merge.offset = FILE_HEADER_BYTES;
            }
        }
        if payload.len() > 1 {
            merge.out.log.append(disk, &payload)?;
            bytes += payload.len() as u64;
        }
        Ok(bytes)
    }

    /// Performs steps 2 and 3 of a merge. After these steps, a crash leaves the merge either fully
    /// applied or not applied at all.
    fn close_merge(&mut self, disk: &mut dyn Disk, merge: &mut Merge) -> Result<u64, EngineError> {
        let to = merge.out.to;
        let footer = Footer {
            to,
            needs: Some(self.positions.end()),
        };
        merge.out.append_footer(disk, footer)?;
        if self.planted != Planted::HashMergesWithoutSync {
            self.sync_active(disk)?;
        }
        if self.planted == Planted::HashRenamesBeforeSync {
            let name = merge.out.file_name(&self.prefix).segment();
            disk.rename(&format!("{name}.new"), &name)?;
        } else {
            merge.out.log.publish(disk)?;
        }
        merge.input += 1;
        Ok(0)
    }

    /// Performs the rest of step 3 and steps 4 and 5, once the new segment has been renamed.
    fn finish_merge(&mut self, disk: &mut dyn Disk, merge: Merge) -> Result<(), EngineError> {
        if self.planted != Planted::SkipsDirectorySync {
            // If this sync fails, it is unknown whether the old or the new segments would survive a
            // crash.
            disk.sync_dir().inspect_err(|_| self.is_poisoned = true)?;
        }
        let Merge {
            inputs,
            mut out,
            copied,
            from,
            ..
        } = merge;
        self.repoint(&mut out, &copied, &from);
        let number = out.number;
        let name = out.log.name().to_owned();
        let place = self
            .order
            .iter()
            .position(|it| *it == inputs[0])
            .expect("a run of the store");
        self.order.splice(place..place + inputs.len(), [number]);
        self.segments.insert(number, out);
        let taken = self.snapshots.taken();
        for number in inputs {
            let prefix = self.prefix.to_string();
            let segment = self.segment_mut(number);
            segment.replaced_at = Some(taken);
            segment.hint_bytes = 0;
            let file = segment.file_name(&prefix);
            if file.segment() != name {
                self.garbage.push(file.segment());
            }
            self.garbage.push(file.hint());
        }
        // The hint needs only the entries that were recorded during copying.
        self.task = Some(Task::Hint(HintBuilder {
            number,
            offset: self.segments[&number].log.end(),
            entries: copied,
        }));
        self.close_replaced(disk)?;
        self.remove_garbage(disk)
    }

    /// Performs step 4 of a merge. Each directory entry that still points to an original record is
    /// updated to point to that record's copy in `out`.
    fn repoint(&mut self, out: &mut Segment, copied: &Entries, from: &[Location]) {
        let mut ahead = copied.iter().map(|it| it.key);
        for (at, (it, from)) in copied.iter().zip(from).enumerate() {
            if at % WARM_KEYS == 0 {
                self.directory.warm(ahead.by_ref().take(WARM_KEYS));
            }
            let place = Location {
                segment: out.number,
                offset: it.offset,
                bytes: it.bytes,
            };
            let bytes = u64::from(it.bytes);
            out.record_bytes += bytes;
            if !it.is_put {
                out.tombstone_bytes += bytes;
                continue;
            }
            let is_there = if self.planted == Planted::HashRepointsBlindly {
                self.directory.insert(it.key, place);
                true
            } else {
                self.directory.repoint(it.key, *from, place)
            };
            if is_there {
                out.live_bytes += bytes;
                self.segment_mut(from.segment).live_bytes -= bytes;
            }
        }
    }

    /// Performs one step of building a hint.
    fn step_hint(
        &mut self,
        disk: &mut dyn Disk,
        mut making: HintBuilder,
    ) -> Result<u64, EngineError> {
        let planted = self.planted;
        let segment = self.segment_mut(making.number);
        if making.offset < segment.log.end() {
            let entries = &mut making.entries;
            let next = segment.read_some(disk, making.offset, planted, &mut |all| {
                all.iter()
                    .for_each(|found| entries.push(found.entry(found.place.offset)));
            })?;
            let end = next.unwrap_or(segment.log.end());
            let bytes = end - making.offset;
            if next.is_none() {
                segment.log.shrink();
            }
            making.offset = end;
            self.task = Some(Task::Hint(making));
            return Ok(bytes);
        }
        let about = HintHeader {
            id: segment.id,
            segment_bytes: segment.log.end(),
            to: segment.to,
            entries: making.entries.count,
        };
        let name = self.segments[&making.number].file_name(&self.prefix);
        let bytes = hint::write(disk, &name, about, making.entries.iter())?;
        self.written_bytes_before += bytes;
        self.segment_mut(making.number).hint_bytes = bytes;
        Ok(bytes)
    }

    /// Closes the files that a merge has replaced and that no snapshot needs any more.
    fn close_replaced(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let is_needed = |segment: &Segment| match (segment.replaced_at, self.snapshots.oldest()) {
            (None, _) => true,
            (Some(_), _) if self.planted == Planted::HashClosesUnderSnapshots => false,
            (Some(at), oldest) => oldest.is_some_and(|oldest| oldest.0 <= at),
        };
        let free = self.segments.values().filter(|segment| !is_needed(segment));
        let free: Vec<u32> = free.map(|segment| segment.number).collect();
        for number in free {
            if let Some(segment) = self.segments.remove(&number) {
                self.written_bytes_before += segment.log.written_bytes();
                self.read_bytes_before += segment.log.read_bytes();
                segment.log.close(disk)?;
            }
        }
        Ok(())
    }

    /// Removes files that are no longer needed. A removal that fails is retried later.
    pub(super) fn remove_garbage(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        while let Some(name) = self.garbage.last() {
            match disk.remove(name) {
                Ok(()) | Err(DiskError::NotFound(_)) => {}
                Err(error) => return Err(error.into()),
            }
            self.garbage.pop();
        }
        Ok(())
    }

    /// Merges all segments of a damaged store into one segment that covers the numbers up to
    /// `last`, and starts a new active segment.
    pub(super) fn rewrite(&mut self, disk: &mut dyn Disk, last: u64) -> Result<(), EngineError> {
        let name = FileName::new(&self.prefix, 1, last);
        let preamble = Preamble {
            is_merged: true,
            id: self.next_id,
            from: crate::Lsn(0),
            to: self.positions.end(),
        };
        let out = Segment::create(disk, &name, preamble, self.next_number, self.planted)?;
        self.next_number += 1;
        self.next_id += 1;
        let mut merge = Merge {
            inputs: self.order.clone(),
            input: 0,
            offset: FILE_HEADER_BYTES,
            is_oldest: true,
            out,
            copied: Entries::default(),
            from: Vec::new(),
        };
        while merge.input < merge.inputs.len() {
            self.copy_some(disk, &mut merge)?;
        }
        let to = merge.out.to;
        merge.out.append_footer(disk, Footer { to, needs: None })?;
        merge.out.log.publish(disk)?;
        if merge.inputs.is_empty() {
            disk.sync_dir()?;
            let number = merge.out.number;
            self.order.push(number);
            self.segments.insert(number, merge.out);
            return Ok(());
        }
        self.finish_merge(disk, merge)
    }

    /// Asserts that the files on disk are exactly those that the engine knows about.
    pub(super) fn check_files(&self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        let mut expected: BTreeSet<String> = self.garbage.iter().cloned().collect();
        for segment in self.in_order() {
            let name = segment.file_name(&self.prefix);
            assert_eq!(segment.log.name(), name.segment(), "a segment by its name");
            expected.insert(name.segment());
            expected.insert(name.hint());
        }
        let mut missing: BTreeSet<String> = self
            .in_order()
            .map(|segment| segment.log.name().to_owned())
            .collect();
        for name in disk.list()? {
            missing.remove(&name);
            let is_foreign = match FileName::parse(&self.prefix, &name) {
                None | Some((_, FileRole::InTheMaking)) => false,
                Some(_) => !expected.contains(&name),
            };
            if is_foreign {
                return Err(EngineError::corrupt(
                    &name,
                    0,
                    "this file does not belong to the store",
                ));
            }
        }
        match missing.pop_first() {
            None => Ok(()),
            Some(file) => Err(EngineError::corrupt(&file, 0, "the file is missing")),
        }
    }
}

impl Segment {
    fn held(&self) -> SegmentUsage {
        SegmentUsage {
            live: self.live_bytes,
            tombstones: self.tombstone_bytes,
            dead: self.record_bytes - self.live_bytes - self.tombstone_bytes,
        }
    }

    /// Reads the next few frames, and passes each frame's records to `on_records` together. Returns
    /// the offset of the next frame, or `None` at the end.
    fn read_some(
        &mut self,
        disk: &mut dyn Disk,
        from: u64,
        planted: Planted,
        on_records: &mut dyn FnMut(&[LocatedRecord<'_>]),
    ) -> Result<Option<u64>, EngineError> {
        let number = self.number;
        let stopped = self.log.walk(disk, from, |offset, payload| {
            let frame = match record::parse(payload) {
                Ok(frame) => frame,
                Err(what) => return ControlFlow::Break(Err((offset, what))),
            };
            if let Frame::Batch(records) = frame {
                let at = offset + FRAME_HEADER_BYTES as u64 + 1;
                let mut found = Vec::new();
                for view in record::records(records, planted) {
                    let view = match view {
                        Ok(view) => view,
                        Err(what) => return ControlFlow::Break(Err((offset, what))),
                    };
                    let begin = view.at as usize;
                    found.push(LocatedRecord {
                        place: Location {
                            segment: number,
                            offset: at + view.at,
                            bytes: view.bytes,
                        },
                        is_put: view.value.is_some(),
                        key: view.key,
                        record: &records[begin..begin + view.bytes as usize],
                    });
                }
                on_records(&found);
            }
            let next = offset + (payload.len() + FRAME_OVERHEAD_BYTES) as u64;
            if next - from >= STEP_BYTES {
                return ControlFlow::Break(Ok(next));
            }
            ControlFlow::Continue(())
        })?;
        match stopped {
            None => Ok(None),
            Some(Ok(next)) => Ok((next < self.log.end()).then_some(next)),
            Some(Err((offset, what))) => Err(self.log.corrupt(offset, &what)),
        }
    }
}
