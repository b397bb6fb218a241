//! Recovery of a file of frames, which reads the intact frames and classifies the first invalid
//! one.

use std::ops::Range;

use super::window::Window;
use super::{
    BadEnd, FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FrameHead, FrameOptions, OnCorruption,
    RecoveredLog, begin_frame, finish_frame, is_whole, payload_of,
};
use crate::{EngineError, Planted};
use seedbed_sim::{Disk, DiskError, FileHandle, OpenMode};

/// A callback that receives each frame's offset and payload. An error describes what is wrong with
/// the payload.
pub type OnFrame<'a> = dyn FnMut(u64, &[u8]) -> Result<(), String> + 'a;

/// A scanner that finds the intact frames in a file, however damaged it is.
pub(super) struct Finder {
    pub(super) file: FileHandle,
    /// The length of the file.
    pub(super) len: u64,
    pub(super) window: Window,
    pub(super) planted: Planted,
}

/// The state of a file's recovery.
pub(super) struct Recoverer<'a> {
    pub(super) disk: &'a mut dyn Disk,
    pub(super) name: &'a str,
    pub(super) finder: Finder,
    pub(super) options: FrameOptions,
    pub(super) on_frame: &'a mut OnFrame<'a>,
}

/// The result of recovery, including the end offset of the frames and the file handle. After a
/// salvage, the handle refers to a new file.
pub(super) struct Recovered {
    pub(super) file: FileHandle,
    pub(super) report: RecoveredLog,
    /// The end of the last frame that has a payload.
    pub(super) data_end: u64,
    /// Whether the last frame records that all data before it was durable.
    pub(super) is_marked: bool,
}

/// Returns the highest durable offset recorded by any intact frame in the file `name`, ignoring
/// damaged frames. The file is not modified.
pub(crate) fn claimed_durable(
    disk: &mut dyn Disk,
    name: &str,
    options: FrameOptions,
) -> Result<u64, EngineError> {
    let file = disk.open(name, OpenMode::Existing)?;
    let mut finder = Finder::new(disk, file, options.planted)?;
    let (mut at, mut most) = (FILE_HEADER_BYTES, 0);
    while let Some((offset, head)) = finder.next_frame(disk, at)? {
        most = most.max(head.synced);
        at = offset + head.frame_bytes as u64;
    }
    disk.close(file)?;
    Ok(most)
}

/// Returns the temporary name that a file has before it is renamed to `name`.
pub(super) fn temporary_name(name: &str) -> String {
    [name, ".new"].concat()
}

impl Finder {
    pub(super) fn new(
        disk: &mut dyn Disk,
        file: FileHandle,
        planted: Planted,
    ) -> Result<Self, DiskError> {
        let len = disk.len(file)?;
        Ok(Self {
            file,
            len,
            window: Window::for_file_of(len),
            planted,
        })
    }

    /// Returns the header of the frame at `at`, if an intact frame begins there.
    fn frame_at(&mut self, disk: &mut dyn Disk, at: u64) -> Result<Option<FrameHead>, DiskError> {
        let bytes = self.window.ahead(disk, self.file, at, FRAME_HEADER_BYTES)?;
        if bytes.len() < FRAME_HEADER_BYTES {
            return Ok(None);
        }
        let Some(head) = FrameHead::read(bytes, at, self.len) else {
            return Ok(None);
        };
        let frame = self.window.ahead(disk, self.file, at, head.frame_bytes)?;
        let whole = frame.len() == head.frame_bytes && is_whole(frame, at, self.planted);
        Ok(whole.then_some(head))
    }

    /// Returns the first intact frame that begins at or after `from`.
    fn next_frame(
        &mut self,
        disk: &mut dyn Disk,
        from: u64,
    ) -> Result<Option<(u64, FrameHead)>, DiskError> {
        let mut at = from;
        while at + FRAME_HEADER_BYTES as u64 <= self.len {
            if let Some(head) = self.frame_at(disk, at)? {
                return Ok(Some((at, head)));
            }
            at += 1;
        }
        Ok(None)
    }

    /// Returns the payload of the frame at `at`, which must already have been verified.
    fn payload(
        &mut self,
        disk: &mut dyn Disk,
        at: u64,
        head: FrameHead,
    ) -> Result<&[u8], DiskError> {
        let frame = self.window.ahead(disk, self.file, at, head.frame_bytes)?;
        Ok(payload_of(frame))
    }
}

impl Recoverer<'_> {
    /// Reads all frames and repairs the file if necessary. The caller must sync the file and the
    /// directory.
    pub(super) fn run(mut self) -> Result<Recovered, EngineError> {
        let mut found = Recovered {
            file: self.finder.file,
            report: RecoveredLog::default(),
            data_end: FILE_HEADER_BYTES,
            is_marked: true,
        };
        let mut at = FILE_HEADER_BYTES;
        while let Some(head) = self.finder.frame_at(self.disk, at)? {
            let has_payload = head.frame_bytes > super::FRAME_OVERHEAD_BYTES;
            if has_payload {
                self.deliver(at, at, head)?;
                found.report.frames += 1;
                found.data_end = at + head.frame_bytes as u64;
            }
            found.is_marked = !has_payload && head.synced >= found.data_end;
            at += head.frame_bytes as u64;
        }
        found.report.end = at;
        found.report.read_bytes = self.finder.window.read_bytes;
        if at == self.finder.len {
            return Ok(found);
        }
        let why = if self.options.bad_end == BadEnd::IsCorrupt {
            Some("no complete frame begins here, although the file was finished")
        } else if self.was_durable(at)? {
            Some(
                "no complete frame begins here, although later frames show that this part was durable",
            )
        } else {
            None
        };
        if let Some(why) = why {
            return match self.options.on_corruption {
                OnCorruption::Refuse => Err(self.corrupt(at, why)),
                OnCorruption::Salvage => self.salvage(found),
            };
        }
        found.report.torn_bytes = self.finder.len - at;
        found.report.read_bytes = self.finder.window.read_bytes;
        self.disk.truncate(self.finder.file, at)?;
        Ok(found)
    }

    /// Returns whether any frame after the invalid frame at offset `bad` records that the data at
    /// that offset was durable.
    fn was_durable(&mut self, bad: u64) -> Result<bool, DiskError> {
        let mut at = bad + 1;
        while let Some((offset, head)) = self.finder.next_frame(self.disk, at)? {
            if head.synced > bad {
                return Ok(true);
            }
            at = offset + head.frame_bytes as u64;
        }
        Ok(false)
    }

    /// Passes the payload of the verified frame at `at` to the callback, reporting its offset as
    /// `known_as`.
    fn deliver(&mut self, at: u64, known_as: u64, head: FrameHead) -> Result<(), EngineError> {
        let payload = self.finder.payload(self.disk, at, head)?;
        (self.on_frame)(known_as, payload).map_err(|what| self.corrupt(at, &what))
    }

    /// Writes all intact frames to a new file, which replaces the damaged one.
    fn salvage(mut self, mut found: Recovered) -> Result<Recovered, EngineError> {
        let new_name = temporary_name(self.name);
        super::log::remove_if_there(self.disk, &new_name)?;
        let new = self.disk.open(&new_name, OpenMode::CreateNew)?;
        let mut end = found.report.end;
        self.copy(new, end)?;
        let mut at = end;
        let mut buffer = Vec::new();
        while let Some((offset, head)) = self.finder.next_frame(self.disk, at)? {
            found.report.corrupt_bytes += offset - at;
            at = offset + head.frame_bytes as u64;
            if head.frame_bytes == super::FRAME_OVERHEAD_BYTES {
                continue;
            }
            self.deliver(offset, end, head)?;
            found.report.frames += 1;
            begin_frame(&mut buffer);
            buffer.extend_from_slice(self.finder.payload(self.disk, offset, head)?);
            let frame = finish_frame(&mut buffer, end, FILE_HEADER_BYTES);
            self.disk.append(new, frame)?;
            end += frame.len() as u64;
        }
        found.report.torn_bytes = self.finder.len - at;
        found.report.read_bytes = self.finder.window.read_bytes;
        self.disk.sync(new)?;
        self.disk.rename(&new_name, self.name)?;
        self.disk.close(self.finder.file)?;
        found.file = new;
        found.report.end = end;
        found.data_end = end;
        found.is_marked = false;
        Ok(found)
    }

    /// Copies the file up to `end` to the file `to`.
    fn copy(&mut self, to: FileHandle, end: u64) -> Result<(), DiskError> {
        let mut at = 0;
        while at < end {
            let want = (end - at).min(super::window::CHUNK_BYTES_MAX as u64) as usize;
            let bytes = self
                .finder
                .window
                .ahead(self.disk, self.finder.file, at, want)?
                .to_vec();
            self.disk.append(to, &bytes)?;
            at += want as u64;
        }
        Ok(())
    }

    fn corrupt(&self, offset: u64, what: &str) -> EngineError {
        EngineError::corrupt(self.name, offset, what)
    }
}

/// A read-only scanner that salvages the intact frames of a damaged file.
pub(crate) struct FrameScanner {
    finder: Finder,
    at: u64,
    /// The next frame, if it has already been found after a gap.
    found: Option<(u64, FrameHead)>,
}

/// The next piece of a damaged file.
#[derive(Debug)]
pub(crate) enum Piece<'a> {
    /// The payload of an intact frame.
    Payload(&'a [u8]),
    /// A range of the file that contains no intact frame.
    Gap(Range<u64>),
}

impl FrameScanner {
    pub(crate) fn open(
        disk: &mut dyn Disk,
        name: &str,
        planted: Planted,
    ) -> Result<Self, EngineError> {
        let file = disk.open(name, OpenMode::Existing)?;
        Ok(Self {
            finder: Finder::new(disk, file, planted)?,
            at: FILE_HEADER_BYTES,
            found: None,
        })
    }

    /// Returns the next piece, or closes the file and returns `None` at its end.
    pub(crate) fn next(&mut self, disk: &mut dyn Disk) -> Result<Option<Piece<'_>>, EngineError> {
        loop {
            let next = match self.found.take() {
                Some(found) => Some(found),
                None => self.finder.next_frame(disk, self.at)?,
            };
            let begin = next.map_or(self.finder.len, |(offset, _)| offset);
            if begin > self.at {
                let gap = self.at..begin;
                self.found = next;
                self.at = begin;
                return Ok(Some(Piece::Gap(gap)));
            }
            let Some((offset, head)) = next else {
                disk.close(self.finder.file)?;
                return Ok(None);
            };
            self.at = offset + head.frame_bytes as u64;
            // A durability mark has no payload.
            if head.frame_bytes > super::FRAME_OVERHEAD_BYTES {
                return Ok(Some(Piece::Payload(
                    self.finder.payload(disk, offset, head)?,
                )));
            }
        }
    }

    /// Reads the raw bytes of a gap.
    pub(crate) fn bytes(
        &mut self,
        disk: &mut dyn Disk,
        gap: &Range<u64>,
    ) -> Result<Vec<u8>, EngineError> {
        let mut bytes = vec![0; (gap.end - gap.start) as usize];
        let got = disk.read_at(self.finder.file, gap.start, &mut bytes)?;
        bytes.truncate(got);
        Ok(bytes)
    }
}
