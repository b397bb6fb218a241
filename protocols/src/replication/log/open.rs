//! Reading a log back from its files.

use std::collections::VecDeque;

use seedbed_sim::Disk;

use super::begins::{Begins, is_there};
use super::segment::{FIRST, GOES_ON, Mark, Segment, file_name, note_mark};
use super::{Epoch, FILE_KIND, LogIndex, SEGMENT_KIND, codec, last_epoch, note_epoch};
use crate::storage::EngineError;
use crate::storage::frame::{BadEnd, FrameLog, FrameOptions, RecoveredLog};

/// What the files add up to.
pub(super) struct Found {
    pub(super) begins: Begins,
    /// At least one.
    pub(super) segments: VecDeque<Segment>,
    pub(super) written: LogIndex,
    pub(super) epochs: Vec<(Epoch, LogIndex)>,
    pub(super) report: RecoveredLog,
}

/// Reads all files, or makes the first. Where `looks_ahead`, there may be several.
pub(super) fn read(disk: &mut dyn Disk, looks_ahead: bool) -> Result<Found, EngineError> {
    let mut begins = Begins::AT_ONE;
    let mut reader = Reader::after(begins);
    let first = match reader.read(disk, FIRST, looks_ahead) {
        // It may say where a log begins that was cut at its front.
        Err(foreign @ EngineError::Format { .. }) => {
            begins = Begins::read(disk).map_err(|error| match error {
                EngineError::Format { .. } => foreign,
                other => other,
            })?;
            begins.remove_older(disk)?;
            reader = Reader::after(begins);
            reader.read(disk, begins.number, true)?
        }
        first => first?,
    };
    let mut segments = VecDeque::from([first]);
    while reader.goes_on {
        let number = segments[segments.len() - 1].number + 1;
        segments.push_back(reader.read(disk, number, true)?);
    }
    Ok(Found {
        begins,
        segments,
        written: reader.written,
        epochs: reader.epochs,
        report: reader.report,
    })
}

/// What was read so far.
struct Reader {
    written: LogIndex,
    epochs: Vec<(Epoch, LogIndex)>,
    /// Of the file that is being read.
    marks: Vec<Mark>,
    /// The file says that another one follows it.
    goes_on: bool,
    report: RecoveredLog,
}

impl Reader {
    fn after(begins: Begins) -> Self {
        let before = begins.before;
        let is_cut = before.index > LogIndex::ZERO;
        Self {
            written: before.index,
            epochs: Vec::from_iter(is_cut.then_some((before.epoch, before.index))),
            marks: Vec::new(),
            goes_on: false,
            report: RecoveredLog::default(),
        }
    }

    /// Reads the next file, or makes it.
    ///
    /// A file that another one follows was durable to its end before that one was made: where its end is bad, that is damage
    /// and no torn write.
    fn read(
        &mut self,
        disk: &mut dyn Disk,
        number: u32,
        looks_ahead: bool,
    ) -> Result<Segment, EngineError> {
        let is_followed = looks_ahead && is_there(disk, number + 1)?;
        let options = FrameOptions {
            bad_end: match is_followed {
                true => BadEnd::IsCorrupt,
                false => BadEnd::IsTorn,
            },
            ..FrameOptions::default()
        };
        let (name, before) = (file_name(number), self.written);
        let kind = match number {
            FIRST => FILE_KIND,
            _ => SEGMENT_KIND,
        };
        self.goes_on = false;
        let mut on_frame = |offset, payload: &[u8]| self.take(offset, payload);
        let (mut frames, found) = FrameLog::open(disk, &name, &kind, options, &mut on_frame)?;
        if is_followed && !self.goes_on {
            return Err(frames.corrupt(
                frames.end(),
                "another segment follows, but this one has no end marker",
            ));
        }
        if self.goes_on && !is_followed {
            // A crash came before the next file was made. This one gets no more frames, and must not have a torn end.
            frames.freeze(disk)?;
        }
        self.report = RecoveredLog {
            frames: self.report.frames + found.frames,
            read_bytes: self.report.read_bytes + found.read_bytes,
            torn_bytes: self.report.torn_bytes + found.torn_bytes,
            corrupt_bytes: self.report.corrupt_bytes + found.corrupt_bytes,
            end: found.end,
        };
        let marks = std::mem::take(&mut self.marks);
        Ok(Segment::new(number, before, frames, marks))
    }

    fn take(&mut self, offset: u64, payload: &[u8]) -> Result<(), String> {
        if self.goes_on {
            return Err("an entry follows the end marker".to_owned());
        }
        if payload == GOES_ON {
            self.goes_on = true;
            return Ok(());
        }
        note_mark(&mut self.marks, self.written.next(), offset);
        let mut rest = payload;
        while let Some(entry) = codec::next(&mut rest)? {
            if entry.index != self.written.next() {
                let written = self.written;
                return Err(format!("entry {} follows entry {written}", entry.index));
            }
            let last_epoch = last_epoch(&self.epochs);
            if entry.epoch < last_epoch {
                return Err(format!("epoch {} follows epoch {last_epoch}", entry.epoch));
            }
            note_epoch(&mut self.epochs, entry.epoch, entry.index);
            self.written = entry.index;
        }
        Ok(())
    }
}
