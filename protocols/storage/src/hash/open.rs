//! Opening a store, which involves finding its files and reading their contents.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use seedbed_sim::Disk;

use super::directory::{Directory, Location};
use super::hint::{self, Hint};
use super::record::{self, Footer, Frame, Preamble};
use super::segment::{FileName, FileRole, Segment};
use super::{HashEngine, SEGMENT_KIND, Scratch};
use crate::frame::{
    BadEnd, FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FrameLog, FrameOptions, OnCorruption,
};
use crate::positions::Positions;
use crate::snapshots::Snapshots;
use crate::{EngineError, EngineOptions, Lsn, Planted, Recovery};

/// A store that is being opened.
struct Opening<'a> {
    disk: &'a mut dyn Disk,
    options: &'a EngineOptions,
    engine: HashEngine,
    recovery: Recovery,
    /// The position at which the segments read so far end.
    end: Lsn,
    /// The position that the store must reach according to its merged segments, and the segment
    /// that requires it.
    needs: Option<(Lsn, FileName)>,
    /// Whether some of the store's data is permanently lost.
    is_damaged: bool,
}

/// The metadata found in a segment's frames, apart from the records.
#[derive(Default)]
struct SegmentMetadata {
    preamble: Option<Preamble>,
    footer: Option<Footer>,
    batches: u64,
}

/// The store's files, grouped by role.
#[derive(Default)]
struct Files {
    /// The segments that make up the store, oldest first.
    segments: Vec<FileName>,
    /// The files left over from crashes, which are to be removed.
    left_over: Vec<String>,
}

/// Opens the store, or creates a new one.
pub(super) fn open(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<(HashEngine, Recovery), EngineError> {
    let files = find(disk, options)?;
    let mut opening = Opening {
        disk,
        options,
        engine: HashEngine {
            prefix: options.file_prefix.as_str().into(),
            options: options.hash,
            durability: options.durability,
            planted: options.planted,
            directory: Directory::default(),
            segments: BTreeMap::new(),
            order: Vec::new(),
            next_number: 0,
            next_id: 1,
            positions: Positions::default(),
            snapshots: Snapshots::default(),
            task: None,
            garbage: Vec::new(),
            held: Vec::new(),
            scratch: Scratch::default(),
            is_poisoned: false,
            user_bytes: 0,
            answered_bytes: 0,
            written_bytes_before: 0,
            read_bytes_before: 0,
        },
        recovery: Recovery::default(),
        end: Lsn(0),
        needs: None,
        is_damaged: false,
    };
    opening.read_all(&files)?;
    opening.finish(files)
}

/// Returns the names of the existing segments, in no particular order.
pub(super) fn segments_of(
    disk: &mut dyn Disk,
    options: &EngineOptions,
) -> Result<Vec<FileName>, EngineError> {
    let names = disk.list()?;
    let parsed = names
        .iter()
        .filter_map(|name| FileName::parse(&options.file_prefix, name));
    let segments = parsed.filter(|(_, role)| *role == FileRole::Segment);
    Ok(segments.map(|(name, _)| name).collect())
}

/// Classifies the store's files without changing anything.
fn find(disk: &mut dyn Disk, options: &EngineOptions) -> Result<Files, EngineError> {
    let mut files = Files::default();
    let mut segments = Vec::new();
    let mut hints = Vec::new();
    for name in disk.list()? {
        match FileName::parse(&options.file_prefix, &name) {
            None => {}
            Some((_, FileRole::InTheMaking)) => files.left_over.push(name),
            Some((parsed, FileRole::Segment)) => segments.push(parsed),
            Some((parsed, FileRole::Hint)) => hints.push(parsed),
        }
    }
    // Among segments with the same first number, the one with the widest range sorts first, so that
    // it precedes the segments that it covers.
    segments.sort_by_key(|it| (it.first, std::cmp::Reverse(it.last)));
    for segment in segments {
        let covering = files.segments.last().filter(|last| segment.is_within(last));
        match covering {
            Some(_) if options.planted != Planted::HashKeepsCovered => {
                files.left_over.push(segment.segment());
            }
            _ => files.segments.push(segment),
        }
    }
    let strays = hints.iter().filter(|hint| !files.segments.contains(hint));
    files.left_over.extend(strays.map(FileName::hint));
    Ok(files)
}

impl Opening<'_> {
    fn salvages(&self) -> bool {
        self.options.on_corruption == OnCorruption::Salvage
    }

    /// Reads every segment, from oldest to newest.
    fn read_all(&mut self, files: &Files) -> Result<(), EngineError> {
        let mut next = 1;
        for (at, name) in files.segments.iter().enumerate() {
            if name.first != next && self.options.planted != Planted::HashKeepsCovered {
                let missing = FileName::new(&self.options.file_prefix, next, name.first - 1);
                self.damaged(&missing, 0, "the segments with these numbers are missing")?;
            }
            next = name.last + 1;
            let is_last = at + 1 == files.segments.len();
            match self.read_segment(name, is_last) {
                Ok(()) => {}
                Err(EngineError::Corrupt { .. } | EngineError::Format { .. })
                    if self.salvages() =>
                {
                    // Even the start of the segment is unreadable.
                    self.is_damaged = true;
                    let file = self
                        .disk
                        .open(&name.segment(), seedbed_sim::OpenMode::Existing)?;
                    self.recovery.corrupt_bytes += self.disk.len(file)?;
                    self.disk.close(file)?;
                }
                Err(error) => return Err(error),
            }
        }
        if let Some((needs, name)) = self.needs.take_if(|(needs, _)| *needs > self.end)
            && self.options.planted != Planted::HashBelievesMerged
        {
            let (needs, end) = (needs.0, self.end.0);
            let what = format!("it was merged after {needs} batches, but the log has only {end}");
            self.damaged(&name, FILE_HEADER_BYTES, &what)?;
        }
        Ok(())
    }

    fn needs(&mut self, name: &FileName, footer: Option<Footer>) {
        let needs = footer.and_then(|footer| footer.needs);
        if let Some(needs) = needs
            && self.needs.as_ref().is_none_or(|(most, _)| *most < needs)
        {
            self.needs = Some((needs, name.clone()));
        }
    }

    /// Records damage to the store, and returns an error unless this is a salvage.
    fn damaged(&mut self, name: &FileName, offset: u64, what: &str) -> Result<(), EngineError> {
        self.is_damaged = true;
        if self.salvages() {
            return Ok(());
        }
        Err(EngineError::corrupt(&name.segment(), offset, what))
    }

    fn read_segment(&mut self, name: &FileName, is_last: bool) -> Result<(), EngineError> {
        if !is_last
            && !self.salvages()
            && let Some(hint) = hint::read(self.disk, name, self.options.planted)?
            && let Some(segment) = self.open_by_hint(name, &hint)?
        {
            self.recovery.read_bytes += hint.bytes;
            return self.load_from_hint(name, segment, &hint);
        }
        self.read_frames(name, is_last)
    }

    /// Opens the segment named `name` if `hint` describes it, and returns `None` otherwise.
    fn open_by_hint(
        &mut self,
        name: &FileName,
        hint: &Hint,
    ) -> Result<Option<Segment>, EngineError> {
        let mut end = hint.about.segment_bytes;
        if self.options.planted == Planted::HashTrustsStaleHints {
            let file = self
                .disk
                .open(&name.segment(), seedbed_sim::OpenMode::Existing)?;
            end = self.disk.len(file)?;
            self.disk.close(file)?;
        }
        let options = FrameOptions::from(self.options);
        let opened = FrameLog::open_frozen(self.disk, &name.segment(), &SEGMENT_KIND, end, options);
        let Ok(mut log) = opened else {
            // The caller falls back to reading the whole segment, which will report the problem.
            return Ok(None);
        };
        let Ok(payload) = log.read(self.disk, FILE_HEADER_BYTES) else {
            log.close(self.disk)?;
            return Ok(None);
        };
        if matches!(record::parse(&payload), Ok(Frame::Preamble(it)) if it.is_merged) {
            let last = log.walk_back(self.disk, end, |_, payload| {
                ControlFlow::Break(match record::parse(payload) {
                    Ok(Frame::Footer(footer)) => Some(footer),
                    _ => None,
                })
            })?;
            self.needs(name, last.flatten());
        }
        log.shrink();
        match record::parse(&payload) {
            Ok(Frame::Preamble(preamble))
                if preamble.id == hint.about.id
                    || self.options.planted == Planted::HashTrustsStaleHints =>
            {
                let number = self.engine.next_number;
                Ok(Some(Segment::new(number, name, preamble, log)))
            }
            _ => {
                log.close(self.disk)?;
                Ok(None)
            }
        }
    }

    /// Loads a segment from its hint.
    fn load_from_hint(
        &mut self,
        name: &FileName,
        mut segment: Segment,
        hint: &Hint,
    ) -> Result<(), EngineError> {
        let number = segment.number;
        self.check_continuity(name, segment.from)?;
        segment.to = hint.about.to;
        segment.has_footer = true;
        segment.hint_bytes = hint.bytes;
        self.end = hint.about.to;
        self.engine.add_segment(segment);
        for entry in hint.entries() {
            let place = Location {
                segment: number,
                offset: entry.offset,
                bytes: entry.bytes,
            };
            self.engine.enter(entry.key, place, entry.is_put);
            self.recovery.records += 1;
        }
        Ok(())
    }

    /// Loads a segment by reading all of its frames.
    fn read_frames(&mut self, name: &FileName, is_last: bool) -> Result<(), EngineError> {
        let options = FrameOptions {
            bad_end: if is_last {
                BadEnd::IsTorn
            } else {
                BadEnd::IsCorrupt
            },
            ..FrameOptions::from(self.options)
        };
        let planted = self.options.planted;
        let number = self.engine.next_number;
        let mut read = SegmentMetadata::default();
        // The records are added to the directory only after the whole file has been verified.
        let mut entries: Vec<(Vec<u8>, Location, bool)> = Vec::new();
        let mut on_frame = |offset, payload: &[u8]| {
            match record::parse(payload)? {
                Frame::Preamble(preamble) if read.preamble.is_none() => {
                    read.preamble = Some(preamble);
                }
                Frame::Preamble(_) => return Err("a second preamble".to_owned()),
                _ if read.preamble.is_none() => {
                    return Err("no preamble comes before it".to_owned());
                }
                _ if read.footer.is_some() => return Err("a frame after the footer".to_owned()),
                Frame::Footer(footer) => read.footer = Some(footer),
                Frame::Batch(records) => {
                    read.batches += 1;
                    let at = offset + FRAME_HEADER_BYTES as u64 + 1;
                    for view in record::records(records, planted) {
                        let view = view?;
                        let place = Location {
                            segment: number,
                            offset: at + view.at,
                            bytes: view.bytes,
                        };
                        entries.push((view.key.to_vec(), place, view.value.is_some()));
                    }
                }
            }
            Ok(())
        };
        let (mut log, found) = FrameLog::open(
            self.disk,
            &name.segment(),
            &SEGMENT_KIND,
            options,
            &mut on_frame,
        )?;
        log.shrink();
        self.recovery.read_bytes += found.read_bytes;
        self.recovery.torn_bytes += found.torn_bytes;
        self.recovery.corrupt_bytes += found.corrupt_bytes;
        self.is_damaged |= found.corrupt_bytes > 0;
        let end = log.end();
        let Some(preamble) = read.preamble else {
            return Err(log.corrupt(FILE_HEADER_BYTES, "the segment's preamble is missing"));
        };
        if read.footer.is_none() && !is_last {
            self.damaged(name, end, "the segment's footer is missing")?;
        }
        self.check_continuity(name, preamble.from)?;
        let mut segment = Segment::new(number, name, preamble, log);
        if !preamble.is_merged {
            segment.to = Lsn(preamble.from.0 + read.batches);
            if read.footer.is_some_and(|footer| footer.to != segment.to) {
                self.damaged(name, end, "the segment's footer does not match its batches")?;
            }
        }
        self.needs(name, read.footer);
        segment.has_footer = read.footer.is_some();
        self.end = self.end.max(segment.to);
        self.engine.add_segment(segment);
        self.recovery.records += entries.len() as u64;
        for (key, place, is_put) in entries {
            self.engine.enter(&key, place, is_put);
        }
        Ok(())
    }

    /// Checks that a segment starts where the previous segment ends.
    fn check_continuity(&mut self, name: &FileName, from: Lsn) -> Result<(), EngineError> {
        if from == self.end || self.options.planted == Planted::HashKeepsCovered {
            return Ok(());
        }
        let what = format!(
            "it begins with batch {}, but the previous segment ends at {}",
            from.0, self.end.0
        );
        self.damaged(name, FILE_HEADER_BYTES, &what)
    }

    /// Makes the recovered data durable, and then removes the files left over from crashes.
    fn finish(self, files: Files) -> Result<(HashEngine, Recovery), EngineError> {
        let mut engine = self.engine;
        engine.positions = Positions::durable_to(self.end);
        let last = files.segments.last().map_or(0, |name| name.last);
        if self.is_damaged {
            engine.rewrite(self.disk, last.max(1))?;
            engine
                .garbage
                .extend(files.segments.iter().map(FileName::hint));
            let rewritten = FileName::new(&self.options.file_prefix, 1, last.max(1)).segment();
            let replaced = files.segments.iter().map(FileName::segment);
            engine
                .garbage
                .extend(replaced.filter(|name| *name != rewritten));
        }
        // The covering segment's name must be durable before the segments that it covers are
        // removed.
        if self.options.planted != Planted::SkipsDirectorySync {
            self.disk.sync_dir()?;
        }
        engine.garbage.extend(files.left_over);
        engine.remove_garbage(self.disk)?;
        match engine.order.last().copied() {
            Some(last) if !engine.segments[&last].has_footer => {}
            None => engine.begin_segment(self.disk)?,
            Some(last) => {
                // The segment was opened as if it might have a torn tail, and opening it that way
                // appends a durability mark after the footer.
                engine.segment_mut(last).log.freeze(self.disk)?;
                engine.begin_segment(self.disk)?;
            }
        }
        Ok((engine, self.recovery))
    }
}
