//! A file of frames, open for appending and reading.

use std::collections::VecDeque;
use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use bytes::Bytes;
use seedbed_sim::{Disk, DiskError, FileHandle, OpenMode, SyncTicket};

use super::recover::{Finder, OnFrame, Recoverer, temporary_name};
use super::window::Window;
use super::{
    BadEnd, FILE_HEADER_BYTES, FRAME_HEADER_BYTES, FRAME_OVERHEAD_BYTES, FileKind, FrameHead,
    FrameOptions, PAYLOAD_BYTES_MAX, RecoveredLog, TRAILER_BYTES, begin_frame, check_file_header,
    file_header, finish_frame, frame_bytes, is_whole, payload_bytes, payload_of, u32_at,
};
use crate::{EngineError, Planted};

/// The maximum number of pending syncs that are tracked. Beyond this limit, the oldest are
/// forgotten. This is safe, because it can only cause the log to underestimate how much data is
/// durable.
const PENDING_SYNCS_MAX: usize = 256;

/// A file of frames. See the [module](super) documentation for its format and guarantees.
///
/// Offsets are in bytes from the start of the file. Methods take the disk as an argument, and must
/// always be given the same disk.
#[derive(Debug)]
pub struct FrameLog {
    name: Arc<str>,
    file: FileHandle,
    end: u64,
    /// The end of the last frame that has a payload.
    data_end: u64,
    durable: u64,
    /// The pending syncs, oldest first, each with the end of the data that it covers.
    pending: VecDeque<(SyncTicket, u64)>,
    poisoned: bool,
    planted: Planted,
    written_bytes: u64,
    /// The buffer for the frame being built, reused to avoid allocations.
    buffer: Vec<u8>,
    window: Window,
}

impl Clone for FrameLog {
    /// Clones the log for a fork of the simulation. The contents of the buffers are not needed.
    fn clone(&self) -> Self {
        Self {
            name: self.name.clone(),
            file: self.file,
            end: self.end,
            data_end: self.data_end,
            durable: self.durable,
            pending: self.pending.clone(),
            poisoned: self.poisoned,
            planted: self.planted,
            written_bytes: self.written_bytes,
            buffer: Vec::new(),
            window: self.window.clone(),
        }
    }
}

impl FrameLog {
    /// Opens or creates the file `name`, and passes each payload to `on_frame` in order, with the
    /// offset of its frame. `on_frame` can reject a payload by returning a description of the
    /// problem, which is then reported as corruption.
    ///
    /// All recovered data is durable when this function returns. The exception is a frozen file
    /// that was salvaged, which is durable only after the caller has synced the directory.
    pub fn open<'a>(
        disk: &'a mut dyn Disk,
        name: &'a str,
        kind: &FileKind,
        options: impl Into<FrameOptions>,
        on_frame: &'a mut OnFrame<'a>,
    ) -> Result<(Self, RecoveredLog), EngineError> {
        let options = options.into();
        let file = match disk.open(name, OpenMode::Existing) {
            Ok(file) => file,
            Err(DiskError::NotFound(_)) => create(disk, name, kind)?,
            Err(error) => return Err(error.into()),
        };
        let mut header = [0; FILE_HEADER_BYTES as usize];
        let got = disk.read_at(file, 0, &mut header)?;
        check_file_header(kind, name, &header[..got])?;
        let found = Recoverer {
            finder: Finder::new(disk, file, options.planted)?,
            disk: &mut *disk,
            name,
            options,
            on_frame,
        }
        .run()?;
        // A frozen file was made durable before it was given its final name.
        if options.bad_end == BadEnd::IsTorn {
            disk.sync(found.file)?;
            if options.planted != Planted::SkipsDirectorySync {
                disk.sync_dir()?;
            }
        }
        let mut log = Self {
            data_end: found.data_end,
            ..Self::at(found.file, name, found.report.end, options)
        };
        if !found.is_marked && options.bad_end == BadEnd::IsTorn {
            log.mark(disk)?;
        }
        let report = RecoveredLog {
            end: log.end,
            ..found.report
        };
        Ok((log, report))
    }

    /// Creates a file that contains only its header, under the temporary name for `name`.
    /// [`FrameLog::publish`] later gives it its final name. Any file left by an earlier attempt is
    /// removed.
    pub fn create_unpublished(
        disk: &mut dyn Disk,
        name: &str,
        kind: &FileKind,
        options: impl Into<FrameOptions>,
    ) -> Result<Self, EngineError> {
        let file = create_temporary(disk, name, kind)?;
        Ok(Self::at(file, name, FILE_HEADER_BYTES, options.into()))
    }

    /// Makes an unpublished file durable and renames it to its final name, replacing any existing
    /// file. The rename is not durable until the caller syncs the directory. Nothing may be
    /// appended afterwards.
    pub fn publish(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.freeze(disk)?;
        disk.rename(&temporary_name(&self.name), &self.name)?;
        Ok(())
    }

    /// Renames an unpublished file to its final name without syncing it, so any part of the file
    /// may be lost in a crash. This suits files that are useful but not required. Nothing may be
    /// appended afterwards.
    pub(crate) fn publish_unsynced(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        disk.rename(&temporary_name(&self.name), &self.name)?;
        Ok(())
    }

    /// Closes and removes an unpublished file after a disk error. Further errors are ignored,
    /// because a leftover file is harmless.
    pub fn abandon(self, disk: &mut dyn Disk) {
        let _ = disk.close(self.file);
        let _ = disk.remove(&temporary_name(&self.name));
    }

    /// Opens a frozen or published file of `end` bytes without reading its frames.
    ///
    /// # Errors
    /// Returns [`EngineError::Corrupt`] if the file has a different length.
    pub(crate) fn open_frozen(
        disk: &mut dyn Disk,
        name: &str,
        kind: &FileKind,
        end: u64,
        options: impl Into<FrameOptions>,
    ) -> Result<Self, EngineError> {
        let file = disk.open(name, OpenMode::Existing)?;
        let mut header = [0; FILE_HEADER_BYTES as usize];
        let got = disk.read_at(file, 0, &mut header)?;
        check_file_header(kind, name, &header[..got])?;
        let log = Self::at(file, name, end, options.into());
        let len = disk.len(file)?;
        if len != end {
            return Err(log.corrupt(
                len.min(end),
                "the file's length differs from what was written",
            ));
        }
        Ok(log)
    }

    /// Creates the state of a log of `end` bytes, all of which are durable.
    fn at(file: FileHandle, name: &str, end: u64, options: FrameOptions) -> Self {
        Self {
            name: name.into(),
            file,
            end,
            data_end: end,
            durable: end,
            pending: VecDeque::new(),
            poisoned: false,
            planted: options.planted,
            written_bytes: 0,
            buffer: Vec::new(),
            window: Window::default(),
        }
    }

    /// Makes the whole file durable without appending a durability mark. Nothing may be appended
    /// afterwards.
    pub fn freeze(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        disk.sync(self.file)
            .map_err(|error| self.poisoned_by(error))?;
        self.durable = self.end;
        Ok(())
    }

    /// Closes the file.
    pub fn close(self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        Ok(disk.close(self.file)?)
    }

    /// Frees the buffers. They are allocated again on the next use.
    pub fn shrink(&mut self) {
        self.buffer = Vec::new();
        self.window.shrink();
    }

    /// Fills `buffer` from `offset` with a single read, without verifying checksums. Returns the
    /// number of bytes read, which is smaller if the file ends first.
    pub(crate) fn read_raw(
        &mut self,
        disk: &mut dyn Disk,
        offset: u64,
        buffer: &mut [u8],
    ) -> Result<usize, EngineError> {
        self.check_poison()?;
        let got = disk.read_at(self.file, offset, buffer)?;
        self.window.read_bytes += got as u64;
        Ok(got)
    }

    /// Appends one frame with `payload` and returns the offset where the frame begins.
    pub fn append(&mut self, disk: &mut dyn Disk, payload: &[u8]) -> Result<u64, EngineError> {
        self.append_with(disk, |out| out.extend_from_slice(payload))
    }

    /// Appends one frame and returns its offset. `fill` appends the payload to the buffer that it
    /// receives, and must not modify the existing contents. An empty payload is allowed, but is
    /// skipped when reading.
    pub fn append_with(
        &mut self,
        disk: &mut dyn Disk,
        fill: impl FnOnce(&mut Vec<u8>),
    ) -> Result<u64, EngineError> {
        self.check_poison()?;
        begin_frame(&mut self.buffer);
        fill(&mut self.buffer);
        let payload_bytes = payload_bytes(&self.buffer);
        if payload_bytes > PAYLOAD_BYTES_MAX {
            return Err(EngineError::BatchTooLong(payload_bytes));
        }
        let offset = self.append_buffer(disk)?;
        self.data_end = self.end;
        Ok(offset)
    }

    /// Makes all frames durable, and blocks until they are.
    pub fn sync(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        if self.data_end <= self.durable {
            return Ok(());
        }
        if self.planted != Planted::AcknowledgesBeforeSync {
            disk.sync(self.file)
                .map_err(|error| self.poisoned_by(error))?;
        }
        self.durable = self.end;
        self.mark(disk)
    }

    /// Starts making all frames durable, or returns `None` if they already are. Call
    /// [`FrameLog::on_synced`] when the host returns the ticket.
    pub fn sync_later(&mut self, disk: &mut dyn Disk) -> Result<Option<SyncTicket>, EngineError> {
        self.check_poison()?;
        if self.data_end <= self.durable {
            return Ok(None);
        }
        let ticket = disk
            .sync_later(self.file)
            .map_err(|error| self.poisoned_by(error))?;
        if self.pending.len() == PENDING_SYNCS_MAX {
            self.pending.pop_front();
        }
        self.pending.push_back((ticket, self.end));
        Ok(Some(ticket))
    }

    /// Handles the completion of a sync started by [`FrameLog::sync_later`], and returns the number
    /// of bytes now known to be durable. A ticket for another file has no effect.
    pub fn on_synced(&mut self, ticket: SyncTicket) -> u64 {
        let covered = self.pending.iter().find(|(known, _)| *known == ticket);
        if let Some(&(_, covered)) = covered {
            self.durable = self.durable.max(covered);
            let durable = self.durable;
            self.pending.retain(|&(_, covered)| covered > durable);
        }
        self.durable
    }

    /// Appends a mark, which is a frame without a payload that records how much of the file is
    /// durable. Does nothing if a frame already records this. The mark proves that any damage
    /// before it is not a torn tail. [`FrameLog::sync`] appends a mark automatically, as does
    /// opening the file. After [`FrameLog::on_synced`], the next frame records the same
    /// information, so calling this method is worthwhile only if no frame will follow soon.
    pub fn mark(&mut self, disk: &mut dyn Disk) -> Result<(), EngineError> {
        self.check_poison()?;
        if self.durable < self.data_end || self.end > self.data_end {
            return Ok(());
        }
        begin_frame(&mut self.buffer);
        match self.append_buffer(disk) {
            // The mark cannot be written to a full disk, but the data is still durable.
            Ok(_) | Err(EngineError::Disk(DiskError::Full(_) | DiskError::Write { .. })) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Truncates the file to `end`, which must be the offset of a frame or the end of the file. The
    /// file is then synced, so that the removed data cannot reappear between frames appended later.
    pub fn truncate(&mut self, disk: &mut dyn Disk, end: u64) -> Result<(), EngineError> {
        self.check_poison()?;
        assert!(
            (FILE_HEADER_BYTES..=self.end).contains(&end),
            "cut to {end} a file of {}",
            self.end
        );
        self.cut(disk, end)
    }

    /// Reads the payload of the frame that begins at `offset`.
    pub fn read(&mut self, disk: &mut dyn Disk, offset: u64) -> Result<Bytes, EngineError> {
        self.check_poison()?;
        self.window.reset();
        let frame = self.frame_at(disk, offset)?;
        Ok(Bytes::copy_from_slice(payload_of(frame)))
    }

    /// Visits each frame from offset `from` to the end of the file. Stops early if `on_frame`
    /// breaks.
    pub fn walk<T>(
        &mut self,
        disk: &mut dyn Disk,
        from: u64,
        mut on_frame: impl FnMut(u64, &[u8]) -> ControlFlow<T>,
    ) -> Result<Option<T>, EngineError> {
        self.check_poison()?;
        self.window.reset();
        let mut at = from;
        while at < self.end {
            let frame = self.frame_at(disk, at)?;
            let next = at + frame.len() as u64;
            if frame.len() > FRAME_OVERHEAD_BYTES
                && let ControlFlow::Break(found) = on_frame(at, payload_of(frame))
            {
                return Ok(Some(found));
            }
            at = next;
        }
        Ok(None)
    }

    /// Visits the frames in reverse order, from the frame that ends at `end` back to the start of
    /// the file. Stops early if `on_frame` breaks.
    pub(crate) fn walk_back<T>(
        &mut self,
        disk: &mut dyn Disk,
        end: u64,
        mut on_frame: impl FnMut(u64, &[u8]) -> ControlFlow<T>,
    ) -> Result<Option<T>, EngineError> {
        self.check_poison()?;
        self.window.reset();
        let mut end = end;
        while end > FILE_HEADER_BYTES {
            let (at, frame) = self.frame_before(disk, end)?;
            if frame.len() > FRAME_OVERHEAD_BYTES
                && let ControlFlow::Break(found) = on_frame(at, payload_of(frame))
            {
                return Ok(Some(found));
            }
            end = at;
        }
        Ok(None)
    }

    /// Performs the same reads as a [`walk_back`](Self::walk_back) over the intact frames in
    /// `walked`, without examining their bytes. `frame_around` returns the extent of the frame that
    /// contains an offset.
    pub(crate) fn skip_back(
        &mut self,
        disk: &mut dyn Disk,
        walked: Range<u64>,
        frame_around: impl Fn(u64) -> Range<u64>,
    ) -> Result<(), EngineError> {
        self.check_poison()?;
        let (file, window) = (self.file, &mut self.window);
        window.reset();
        let mut held_from = walked.end;
        while held_from > walked.start {
            // A frame causes a disk read only if part of it lies outside the buffered window.
            let frame = frame_around(held_from - 1);
            window.skip_back(disk, file, frame.end - TRAILER_BYTES as u64, TRAILER_BYTES)?;
            let frame_bytes = (frame.end - frame.start) as usize;
            held_from = window.skip_back(disk, file, frame.start, frame_bytes)?;
        }
        Ok(())
    }

    /// Returns the [revision](Disk::revision) of the file.
    pub(crate) fn revision(&self, disk: &dyn Disk) -> Option<u64> {
        disk.revision(self.file)
    }

    /// Returns the payload of the frame at `at` [without any simulated cost](Disk::peek_at), or
    /// `None` if no intact frame begins there.
    pub(crate) fn peek<'a>(
        &self,
        disk: &dyn Disk,
        at: u64,
        frame: &'a mut Vec<u8>,
    ) -> Option<&'a [u8]> {
        let mut head = [0; FRAME_HEADER_BYTES];
        if disk.peek_at(self.file, at, &mut head) < head.len() {
            return None;
        }
        frame.resize(FrameHead::read(&head, at, self.end)?.frame_bytes, 0);
        let is_complete = disk.peek_at(self.file, at, frame) == frame.len();
        (is_complete && is_whole(frame, at, Planted::default())).then(|| payload_of(frame))
    }

    /// Returns bytes of the file [without any simulated cost](Disk::peek_at) and without verifying
    /// them.
    pub(crate) fn peek_bytes(&self, disk: &dyn Disk, extent: Range<u64>) -> Bytes {
        let mut bytes = vec![0; (extent.end - extent.start) as usize];
        disk.peek_at(self.file, extent.start, &mut bytes);
        bytes.into()
    }

    /// Reads the whole file, verifies every frame, and passes every payload to `on_frame` for
    /// checking.
    pub(crate) fn verify(
        &mut self,
        disk: &mut dyn Disk,
        kind: &FileKind,
        on_frame: &mut OnFrame<'_>,
    ) -> Result<(), EngineError> {
        self.check_poison()?;
        let mut header = [0; FILE_HEADER_BYTES as usize];
        let got = disk.read_at(self.file, 0, &mut header)?;
        check_file_header(kind, &self.name, &header[..got])?;
        let len = disk.len(self.file)?;
        if len != self.end {
            return Err(self.corrupt(
                len.min(self.end),
                "the file's length differs from what was written",
            ));
        }
        let bad = self.walk(disk, FILE_HEADER_BYTES, |at, payload| {
            on_frame(at, payload).map_or_else(
                |what| ControlFlow::Break((at, what)),
                |()| ControlFlow::Continue(()),
            )
        })?;
        match bad {
            None => Ok(()),
            Some((at, what)) => Err(self.corrupt(at, &what)),
        }
    }

    /// Returns the file's name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the end of the file, where the next frame will begin.
    pub fn end(&self) -> u64 {
        self.end
    }

    /// Returns the end of the last frame that has a payload.
    pub(crate) fn data_end(&self) -> u64 {
        self.data_end
    }

    /// Returns the number of bytes of the file that are known to be durable.
    pub fn durable(&self) -> u64 {
        self.durable
    }

    /// Returns whether a sync has failed. After a failed sync, every operation is rejected.
    pub(crate) fn is_poisoned(&self) -> bool {
        self.poisoned
    }

    /// Returns the number of bytes written to the file since it was opened.
    pub fn written_bytes(&self) -> u64 {
        self.written_bytes
    }

    /// Returns the number of bytes read from the file since it was opened, excluding recovery.
    pub(crate) fn read_bytes(&self) -> u64 {
        self.window.read_bytes
    }

    /// Returns the error that reports corruption at `offset` in this file.
    pub fn corrupt(&self, offset: u64, what: &str) -> EngineError {
        EngineError::corrupt(&self.name, offset, what)
    }

    fn check_poison(&self) -> Result<(), EngineError> {
        if self.poisoned {
            return Err(EngineError::Poisoned);
        }
        Ok(())
    }

    fn poisoned_by(&mut self, error: DiskError) -> EngineError {
        self.poisoned = self.planted != Planted::SwallowsFailedSyncs;
        error.into()
    }

    fn append_buffer(&mut self, disk: &mut dyn Disk) -> Result<u64, EngineError> {
        let offset = self.end;
        let synced = match self.planted {
            Planted::MarksTooMuch => offset,
            _ => self.durable,
        };
        let frame = finish_frame(&mut self.buffer, offset, synced);
        let frame_bytes = frame.len() as u64;
        match disk.append(self.file, frame) {
            Ok(at) if at == offset => {}
            Ok(_) => {
                self.poisoned = true;
                return Err(self.corrupt(offset, "another program has written to the file"));
            }
            Err(DiskError::Killed) => return Err(DiskError::Killed.into()),
            Err(error) if self.planted == Planted::LeavesTornAppends => return Err(error.into()),
            Err(error) => {
                self.cut(disk, offset)?;
                return Err(error.into());
            }
        }
        self.end += frame_bytes;
        self.written_bytes += frame_bytes;
        Ok(offset)
    }

    fn cut(&mut self, disk: &mut dyn Disk, end: u64) -> Result<(), EngineError> {
        let cut = disk
            .truncate(self.file, end)
            .and_then(|()| disk.sync(self.file));
        cut.map_err(|error| self.poisoned_by(error))?;
        self.end = end;
        self.data_end = self.data_end.min(end);
        self.durable = end;
        self.pending.clear();
        Ok(())
    }

    fn frame_at(&mut self, disk: &mut dyn Disk, at: u64) -> Result<&[u8], EngineError> {
        assert!(
            (FILE_HEADER_BYTES..self.end).contains(&at),
            "a frame at {at} in a file of {}",
            self.end
        );
        let bytes = self.window.ahead(disk, self.file, at, FRAME_HEADER_BYTES)?;
        let head = (bytes.len() == FRAME_HEADER_BYTES)
            .then(|| FrameHead::read(bytes, at, self.end))
            .flatten();
        let Some(head) = head else {
            return Err(self.corrupt(at, "no frame begins here"));
        };
        self.window.ahead(disk, self.file, at, head.frame_bytes)?;
        self.checked(at, head.frame_bytes)
    }

    fn frame_before(&mut self, disk: &mut dyn Disk, end: u64) -> Result<(u64, &[u8]), EngineError> {
        let trailer_at = end - TRAILER_BYTES as u64;
        let trailer = self
            .window
            .back(disk, self.file, trailer_at, TRAILER_BYTES)?;
        let frame_bytes = (trailer.len() == TRAILER_BYTES)
            .then(|| frame_bytes(u32_at(trailer, 0)))
            .flatten()
            .filter(|&frame_bytes| frame_bytes as u64 <= end - FILE_HEADER_BYTES);
        let Some(frame_bytes) = frame_bytes else {
            return Err(self.corrupt(trailer_at, "no frame ends here"));
        };
        let at = end - frame_bytes as u64;
        self.window.back(disk, self.file, at, frame_bytes)?;
        Ok((at, self.checked(at, frame_bytes)?))
    }

    /// Verifies and returns the frame of the given size at offset `at`. The frame must already be
    /// in the buffered window.
    fn checked(&self, at: u64, frame_bytes: usize) -> Result<&[u8], EngineError> {
        let frame = self.window.slice(at, frame_bytes);
        if frame.len() != frame_bytes || !is_whole(frame, at, self.planted) {
            return Err(self.corrupt(at, "the frame fails its checksum"));
        }
        Ok(frame)
    }
}

/// Creates the file `name` containing only its header. The header is durable before the file gets
/// its name, but the name is not durable until the caller syncs the directory.
fn create(disk: &mut dyn Disk, name: &str, kind: &FileKind) -> Result<FileHandle, DiskError> {
    let file = create_temporary(disk, name, kind)?;
    disk.sync(file)?;
    disk.rename(&temporary_name(name), name)?;
    Ok(file)
}

/// Creates a file that contains only its header, under the temporary name for `name`.
fn create_temporary(
    disk: &mut dyn Disk,
    name: &str,
    kind: &FileKind,
) -> Result<FileHandle, DiskError> {
    let new_name = temporary_name(name);
    remove_if_there(disk, &new_name)?;
    let file = disk.open(&new_name, OpenMode::CreateNew)?;
    match disk.append(file, &file_header(kind)) {
        Ok(_) => Ok(file),
        Err(error) => {
            // The disk has already failed, so if the file cannot be removed either, it is simply
            // ignored from now on.
            let _ = disk.close(file);
            let _ = disk.remove(&new_name);
            Err(error)
        }
    }
}

/// Removes a file left by an interrupted attempt, if it exists.
pub(crate) fn remove_if_there(disk: &mut dyn Disk, name: &str) -> Result<(), DiskError> {
    match disk.remove(name) {
        Err(DiskError::NotFound(_)) => Ok(()),
        other => other,
    }
}
